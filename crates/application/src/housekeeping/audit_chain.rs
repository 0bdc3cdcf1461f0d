//! Prunes the audit chain: the entries that are older than its retention, and that the audit log and all enabled
//! webhooks already have.
//!
//! The entries are verified before they are pruned, so pruning never hides that the chain was altered.

use super::Housekeeping;
use crate::error::Error;
use crate::identity::Projector;
use crate::ports::{Freshness, View};
use crate::request::yield_now;
use async_trait::async_trait;
use domain::{AuditEntry, ChainAnchor, Command, Rejection, Revision, Timestamp};
use std::fmt;
use std::sync::Arc;

/// Pruning starts when the oldest entry has been expired for this long, in milliseconds, or for the length of the
/// retention if that is shorter. Each pruning is an entry itself, so it must not follow every write.
const DELAY_MS_MAX: i64 = 60 * 60 * 1000;
/// Maximum number of entries that one command prunes.
const ENTRIES_PER_COMMAND_MAX: u64 = 10_000;
/// A command is full once its records reach this size, in bytes.
const BYTES_PER_COMMAND_MAX: usize = 16 * 1024 * 1024;
/// Maximum number of commands of one call. This bounds the work of the next checkpoint on every member.
const COMMANDS_MAX: usize = 10;
/// Number of entries that are read before yielding to other tasks.
const ENTRIES_PER_READ: usize = 64;

/// A copy of the audit chain, which must receive every entry before the entry is pruned.
#[async_trait]
pub trait AuditCopy: Send + Sync + fmt::Debug {
    /// The revision up to which the copy is complete. Fails if the copy is unavailable.
    async fn copied(&self) -> Result<Revision, Error>;
}

#[async_trait]
impl AuditCopy for Projector {
    async fn copied(&self) -> Result<Revision, Error> {
        self.projected().await
    }
}

#[derive(Debug, thiserror::Error)]
#[error("the audit chain of this node breaks at revision {0}")]
struct BrokenChain(Revision);

/// The entries that one command prunes.
#[derive(Default)]
struct ExpiredEntries {
    through: ChainAnchor,
    entries: u64,
    bytes: usize,
}

impl ExpiredEntries {
    fn is_full(&self) -> bool {
        self.entries >= ENTRIES_PER_COMMAND_MAX || self.bytes >= BYTES_PER_COMMAND_MAX
    }
}

impl Housekeeping {
    /// Makes pruning wait until this copy has the entries.
    #[must_use]
    pub fn with_audit_copy(self, copy: Arc<dyn AuditCopy>) -> Self {
        Self { audit_copy: Some(copy), ..self }
    }

    /// Prunes expired entries of the audit chain, at most 100,000, and returns their number. Fails if entries have
    /// expired and the copy is unavailable. The leader must call this regularly. It is safe to call it on any node, at
    /// any time.
    pub async fn prune_audit(&self) -> Result<u64, Error> {
        let mut pruned = 0;
        for _ in 0..COMMANDS_MAX {
            let view = self.replica.view(Freshness::STALE).await?;
            let Some(age_ms) = view.state.header().audit_retention_ms else { break };
            let until = Timestamp(self.replica.now().0.saturating_sub(age_ms));
            if pruned == 0 && !has_entry(&view, Timestamp(until.0.saturating_sub(age_ms.min(DELAY_MS_MAX))))?
            {
                break;
            }

            // Webhooks and the copy of the audit read the chain, so it keeps the entries that they still need.
            let last = match &self.audit_copy {
                Some(copy) => copy.copied().await?.min(view.state.delivered_revision()),
                None => view.state.delivered_revision(),
            };
            let batch = expired(&view, until, last).await?;
            if batch.entries == 0 {
                break;
            }

            let ctx = self.replica.system_context();
            match self.committer.commit(&ctx, Command::PruneAudit { through: batch.through }).await {
                Ok(_) => pruned += batch.entries,
                Err(Error::Rejected(Rejection::NothingToPrune)) => break,
                Err(error) => return Err(error),
            }
            if !batch.is_full() {
                break;
            }
        }
        Ok(pruned)
    }
}

/// Whether the oldest entry is from the time `until` or earlier. An entry without a time is as old as the next.
fn has_entry(view: &View, until: Timestamp) -> Result<bool, Error> {
    let oldest = view.archive.audit_entries(view.state.header().audit_pruned(), 2)?;
    let times: Vec<_> = oldest.iter().map(time).collect::<Result<_, _>>()?;
    Ok(times.into_iter().find(|at| at.is_known()).is_some_and(|at| at <= until))
}

/// Verifies the oldest entries, up to the time `until` and the revision `last`, until they fill a command.
async fn expired(view: &View, until: Timestamp, last: Revision) -> Result<ExpiredEntries, Error> {
    let through = view.state.header().chain_anchor.unwrap_or_default();
    let mut found = ExpiredEntries { through, ..ExpiredEntries::default() };
    loop {
        let entries = view.archive.audit_entries(found.through.revision, ENTRIES_PER_READ)?;
        for entry in &entries {
            let at = time(entry)?;
            if entry.revision > last || at > until || found.is_full() {
                return Ok(found);
            }
            if !entry.follows(found.through.head) {
                return Err(broken(entry));
            }
            found.through = ChainAnchor { revision: entry.revision, head: entry.head, at };
            found.entries += 1;
            found.bytes += entry.record.len();
        }
        if entries.is_empty() {
            return Ok(found);
        }
        yield_now().await;
    }
}

fn time(entry: &AuditEntry) -> Result<Timestamp, Error> {
    entry.at().ok_or_else(|| broken(entry))
}

fn broken(entry: &AuditEntry) -> Error {
    Error::Internal(Box::new(BrokenChain(entry.revision)))
}
