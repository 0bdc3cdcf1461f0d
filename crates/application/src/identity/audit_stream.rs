//! Reads the audit log forwards from a cursor.
//!
//! Writers number their records under one lock, so a record never appears behind one that was read. A cursor has the
//! hash of its record, because a restored database gives the same numbers to other records.

use super::audit::Audit;
use super::personal_values;
use crate::error::Error;
use crate::ports::identity::{AuditQuery, AuditRecord, ChainPosition, NewAuditRecord, StreamCursor};
use crate::request::RequestContext;

/// Maximum number of records that one read examines.
const EXAMINED_MAX: u32 = 1000;

/// Where a forward read begins.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum StreamStart {
    /// At the oldest retained record.
    #[default]
    Oldest,
    /// After the newest record.
    Now,
    After(StreamCursor),
}

/// The result of a forward read.
#[derive(Clone, Debug)]
pub struct AuditBatch {
    /// The oldest first.
    pub records: Vec<AuditRecord>,
    /// The last record that was examined, whether or not it matched.
    pub cursor: StreamCursor,
    pub has_more: bool,
}

impl Audit {
    /// The matching records among the next thousand. Requires the permission of [`Self::search`].
    pub async fn events(
        &self,
        ctx: &RequestContext,
        query: AuditQuery,
        start: StreamStart,
    ) -> Result<AuditBatch, Error> {
        let query = self.permitted(ctx, query).await?;
        let mut batch = self.read_forwards(start).await?;
        batch.records.retain(|stored| is_match(&query, &stored.record));
        Ok(batch)
    }

    /// The cursor before the oldest retained record.
    pub(crate) async fn oldest_cursor(&self) -> Result<StreamCursor, Error> {
        Ok(StreamCursor(self.trail.log.chain(0, 0).await?.pruned))
    }

    /// The next records, without a check of permissions.
    pub(crate) async fn read_forwards(&self, start: StreamStart) -> Result<AuditBatch, Error> {
        let log = self.trail.log.as_ref();
        let mut page = match start {
            StreamStart::Oldest => log.chain(0, EXAMINED_MAX),
            StreamStart::Now => log.chain(0, 0),
            StreamStart::After(cursor) => log.chain(cursor.0.number, EXAMINED_MAX),
        }
        .await?;
        let from: ChainPosition = match start {
            StreamStart::Oldest => page.pruned,
            StreamStart::Now => page.end,
            StreamStart::After(cursor) if cursor.0.number < page.pruned.number => {
                return Err(Error::AuditCursorPruned { through: page.pruned.number });
            }
            StreamStart::After(cursor) => {
                let is_known = [page.pruned, page.end].contains(&cursor.0)
                    || page.records.first().map(StreamCursor::of) == Some(cursor);
                is_known.then_some(cursor.0).ok_or(Error::AuditCursorUnknown)?
            }
        };
        page.records.retain(|stored| stored.number > from.number);
        personal_values::fill(log, &mut page.records).await?;
        let last = page.records.last().map(StreamCursor::of);
        Ok(AuditBatch {
            cursor: last.unwrap_or(StreamCursor(from)),
            has_more: last.is_some_and(|last| last.0.number < page.end.number),
            records: page.records,
        })
    }
}

fn is_match(query: &AuditQuery, record: &NewAuditRecord) -> bool {
    let AuditQuery { actor, action, resource, project, outcome, from, until } = query;
    let fits = |pattern: &str, text: &str| {
        pattern.strip_suffix('*').map_or(pattern == text, |start| text.starts_with(start))
    };
    actor.as_deref().is_none_or(|actor| actor == &*record.actor)
        && action.as_deref().is_none_or(|action| fits(action, &record.action))
        && resource.as_deref().is_none_or(|resource| fits(resource, &record.resource))
        && (project.is_none() || *project == record.project)
        && outcome.is_none_or(|outcome| outcome == record.outcome)
        && from.is_none_or(|from| record.at >= from)
        && until.is_none_or(|until| record.at < until)
}
