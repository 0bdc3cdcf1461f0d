//! Streams increments for continuous backups. An increment is a file with the log entries after a backup.

use super::{NodeState, RaftNode};
use crate::store::backup::BackupOrigin;
use crate::store::increment::IncrementWriter;
use crate::store::{IncrementOrigin, PublishedState};
use application::ports::{Archive as _, ArchiveError, BackupContent, BackupLog, BackupName, Increment};
use async_trait::async_trait;
use domain::{LogPosition, Revision, Timestamp};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Reads the start of a backup or an increment: the time of its state, and where it ends. `path` is for messages.
pub fn read_backup_head(
    bytes: &[u8],
    name: &BackupName,
    path: &Path,
) -> io::Result<(Timestamp, Option<LogPosition>)> {
    match name.after {
        None => BackupOrigin::read(bytes, path).map(|origin| (origin.at, origin.position)),
        Some(_) => IncrementOrigin::read(bytes, path).map(|origin| (origin.end.time, Some(origin.end))),
    }
}

#[async_trait]
impl BackupLog for RaftNode {
    fn position(&self) -> LogPosition {
        self.shared.store.published().position()
    }

    fn has_position(&self, position: &LogPosition) -> Result<bool, ArchiveError> {
        is_in_history(&self.shared.store.published(), position)
    }

    fn contradicts(&self, position: &LogPosition) -> Result<bool, ArchiveError> {
        let published = self.shared.store.published();
        let resumed_at = Revision(published.state.header().gaps.resumed_at());
        if !(resumed_at..=published.state.revision()).contains(&position.revision) {
            return Ok(true);
        }

        let before = Revision(position.revision.0.saturating_sub(1));
        let entries = published.audit_entries(before, 1)?;
        Ok(entries
            .iter()
            .any(|entry| entry.revision == position.revision && entry.head != position.audit_head))
    }

    async fn increment(&self, after: &LogPosition) -> Result<Option<Increment>, ArchiveError> {
        let published = self.shared.store.published();
        if !is_in_history(&published, after)? {
            return Ok(None);
        }

        let cluster_id = self.shared.cluster_id.clone();
        let end = published.position();
        #[cfg(feature = "simulation")]
        let after = if planted::is(planted::Fault::IncrementLate) && end.revision.0.is_multiple_of(3) {
            &end
        } else {
            after
        };
        let origin = IncrementOrigin { cluster_id, after: after.clone(), end: end.clone() };
        let mut content = IncrementContent {
            shared: self.shared.clone(),
            writer: Some(IncrementWriter::begin(&origin).map_err(failed)?),
            next: after.index + 1,
            end: end.index + 1,
        };

        // Read the first entries now, in order to return `None` if they are already purged. A later purge makes the
        // stream fail instead.
        let is_complete = content.add_entries().await.map_err(failed)?;
        Ok(is_complete.then(|| Increment { end: origin.end, content: Box::new(content) }))
    }
}

/// Whether the cluster's history contains this position.
fn is_in_history(published: &Arc<PublishedState>, position: &LogPosition) -> Result<bool, ArchiveError> {
    let resumed_at = published.state.header().gaps.resumed_at();
    if position.index > published.position().index || position.revision.0 < resumed_at {
        return Ok(false);
    }

    // In an idle cluster, the newest entry is pruned too. The anchor then stands for it.
    if let Some(anchor) = published.state.header().chain_anchor.filter(|at| at.revision == position.revision)
    {
        return Ok(anchor.head == position.audit_head);
    }

    let before = Revision(position.revision.0.saturating_sub(1));
    let entries = published.audit_entries(before, 1)?;
    Ok(entries
        .first()
        .is_some_and(|entry| (entry.revision, entry.head) == (position.revision, position.audit_head)))
}

fn failed(error: io::Error) -> ArchiveError {
    ArchiveError(error.into())
}

struct IncrementContent {
    shared: Arc<NodeState>,
    /// `None` after the end of the file.
    writer: Option<IncrementWriter>,
    /// The index of the next entry.
    next: u64,
    /// The index after the last entry.
    end: u64,
}

impl IncrementContent {
    /// Adds the next entries. Returns `false` if the log does not have them.
    async fn add_entries(&mut self) -> io::Result<bool> {
        let Some(writer) = &mut self.writer else { return Ok(true) };
        if self.next == self.end {
            return Ok(true);
        }
        let entries = self.shared.log.read(self.next, self.end).await?;
        if entries.first().is_none_or(|first| first.log_id.index != self.next) {
            return Ok(false);
        }
        self.next += entries.len() as u64;
        entries.into_iter().try_for_each(|entry| writer.entry(entry)).map(|()| true)
    }
}

#[async_trait]
impl BackupContent for IncrementContent {
    async fn next(&mut self) -> Result<Option<Vec<u8>>, ArchiveError> {
        let Some(writer) = &mut self.writer else { return Ok(None) };
        let is_last = self.next == self.end;
        if is_last {
            writer.finish().map_err(failed)?;
        }
        let bytes = writer.take();
        if is_last {
            self.writer = None;
        } else if !self.add_entries().await.map_err(failed)? {
            return Err(failed(io::Error::other("the log was purged while the increment was written")));
        }
        Ok(Some(bytes))
    }
}
