//! One page of a walk over the keys of several environments, at the revision of the first page.

use super::reach::Reach;
use super::{Overview, ProjectPart};
use crate::documents::history::Instant;
use crate::documents::{ConfigList, require_retained};
use crate::error::Error;
use crate::layers::{ResolvedConfig, candidate_keys, content_bytes, past};
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use crate::request::{Page, PageRequest, RequestContext};
use domain::ConfigKey;
use std::collections::BTreeSet;

/// Number of keys of each environment that are looked up at a time.
const BATCH_KEYS: usize = 256;
/// A page ends early after this many lookups of configs and versions.
const READS_MAX: usize = 20_000;
/// A page ends early once documents of this size were examined, in bytes.
const EXAMINED_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The walk. It visits only keys that the caller may read, because the last key is in the token of the next page.
pub(super) struct KeyWalk<'a> {
    replica: &'a LocalReplica,
    ctx: &'a RequestContext,
    pub(super) view: View,
    pub(super) instant: Instant,
    pub(super) reaches: Vec<Reach>,
    size: usize,
    last: Option<ConfigKey>,
    batch: BTreeSet<ConfigKey>,
    /// Whether keys may follow the batch.
    has_more: bool,
    reads: usize,
    bytes: usize,
}

impl Overview {
    pub(super) async fn walk<'a>(
        &'a self,
        ctx: &'a RequestContext,
        part: &ProjectPart,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<KeyWalk<'a>, Error> {
        let freshness = Freshness { min_revision: freshness.min_revision.max(page.at), ..freshness };
        let view = self.replica.view(freshness).await?;
        let mut reaches = part.reaches(ctx, &view, self.replica.now())?;
        let revision = page.at.unwrap_or(view.state.revision());
        require_retained(&view, revision)?;
        reaches.retain(|reach| {
            view.state.environment(&reach.id).is_some_and(|environment| environment.revision <= revision)
        });
        Ok(KeyWalk {
            replica: &self.replica,
            ctx,
            view,
            instant: Instant { revision, time: None },
            reaches,
            size: page.size,
            last: page.after,
            batch: BTreeSet::new(),
            has_more: true,
            reads: 0,
            bytes: 0,
        })
    }
}

impl KeyWalk<'_> {
    /// The next key for a page that has `items` so far; `None` if the page is complete.
    pub(super) fn next(&mut self, items: usize) -> Result<Option<ConfigKey>, Error> {
        if self.batch.is_empty() && self.has_more {
            self.refill()?;
        }
        if items >= self.size || self.reads > READS_MAX || self.bytes > EXAMINED_BYTES_MAX {
            return Ok(None);
        }
        let key = self.batch.pop_first();
        self.last = key.clone().or(self.last.take());
        Ok(key)
    }

    fn refill(&mut self) -> Result<(), Error> {
        let mut end: Option<ConfigKey> = None;
        for reach in &self.reaches {
            let Some(filter) = reach.keys.clone() else { continue };
            let list = ConfigList { filter, ..ConfigList::default() };
            let found =
                candidate_keys(&self.view, &reach.id, &list, self.last.as_ref(), self.instant, BATCH_KEYS)?;
            if let Some(last) = found.keys.last().filter(|_| found.cut) {
                end = end.filter(|end| end < last).or(Some(last.clone()));
            }
            self.batch.extend(found.keys);
        }
        self.has_more = end.is_some();
        self.batch.retain(|key| end.as_ref().is_none_or(|end| key <= end));
        Ok(())
    }

    /// The config with this key in each environment; `None` if it is missing, or if the caller may not read it.
    pub(super) async fn configs(&mut self, key: &ConfigKey) -> Result<Vec<Option<ResolvedConfig>>, Error> {
        let mut configs = Vec::new();
        for reach in &self.reaches {
            self.reads += 1;
            let config = if reach.covers(key) {
                let id = reach.id.config(key);
                let merger = self.replica.merger(self.ctx);
                past(&self.view, &id, self.instant, Some(merger), &mut self.reads).await?
            } else {
                None
            };
            self.bytes += content_bytes(config.as_ref().map(|found| &found.config));
            configs.push(config);
        }
        Ok(configs)
    }

    pub(super) fn into_page<T>(self, items: Vec<T>) -> Page<T, ConfigKey> {
        let next = self.last.filter(|_| !self.batch.is_empty());
        Page { items, next, revision: self.instant.revision, stale_for_ms: self.view.stale_for_ms }
    }
}
