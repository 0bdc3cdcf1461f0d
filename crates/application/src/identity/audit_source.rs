//! Decides whether the audit log follows this cluster, so that the projector may continue it.
//!
//! The log has one position, the last revision that it has copied. A second cluster with the same database, such as a
//! copy that was restored for practice, moves that position into its own history. Two signs show this:
//!
//! - A running cluster records its use of the database every few seconds. No other cluster begins to write meanwhile.
//! - The newest change before the position must be one of this cluster, and none of its changes may be missing there.
//!   This also holds for a log of an earlier release, which recorded no use.

use super::entry_records::records_of;
use super::views::newest_view;
use crate::error::{AuditStop, Error};
use crate::ports::identity::{AuditLog, CopiedChange, DatabaseUse, UseKind};
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use domain::{Revision, State, Timestamp};
use std::sync::Arc;

/// A running cluster renews its use of the database after this time, in milliseconds.
const USE_RENEWAL_MS: u64 = 2000;
/// A cluster counts as running for this long after its last use of the database, in milliseconds. This covers an
/// election, and clocks that differ by a few seconds.
pub const DATABASE_USE_MS: u64 = 10_000;
/// Entries of the audit chain that are read at a time.
const ENTRIES_PER_READ: usize = 16;

/// How the audit log relates to this cluster.
pub(super) enum AuditLogStatus {
    /// The log is at `position`, and needs the entries of `view` that come after the revision `after`.
    Follows {
        view: View,
        position: Revision,
        after: Revision,
    },
    Stopped(AuditStop),
    /// This node has no cluster yet, or may be behind the log and cannot ask a leader.
    Unknown,
}

/// Whose change is the newest one that the log has, up to some revision.
enum NewestChange {
    Own(Revision),
    Foreign,
    /// The log has none (revision 0), or the audit chain has pruned the entry of this revision.
    NotComparable(Revision),
}

/// Compares the audit log with the audit chain of this node.
#[derive(Clone)]
pub(super) struct AuditSource {
    pub(super) replica: LocalReplica,
    pub(super) log: Arc<dyn AuditLog>,
}

impl AuditSource {
    pub(super) async fn log_status(&self) -> Result<AuditLogStatus, Error> {
        // The position is read before the view, so that a view which a leader confirms includes it.
        let position = self.log.projected().await?.revision;
        let mut view = self.replica.view(Freshness::STALE).await?;
        if view.state.header().cluster_id.is_none() {
            return Ok(AuditLogStatus::Unknown);
        }

        let other = self.use_by_other(&view.state).await?;
        if let Some(stop) = other.as_ref().and_then(|other| self.stop_if_running(other)) {
            return Ok(AuditLogStatus::Stopped(stop));
        }

        if position > view.state.revision() {
            let (newest, is_unconfirmed) = newest_view(&self.replica).await?;
            if position > newest.state.revision() {
                let stopped = AuditLogStatus::Stopped(AuditStop::OtherHistory);
                return Ok(if is_unconfirmed { AuditLogStatus::Unknown } else { stopped });
            }
            view = newest;
        }

        // A restored cluster succeeds only a cluster that had ended by then.
        if let Some(other) = &other
            && position.0 < view.state.header().gaps.resumed_at()
            && is_after_restore(&view, other.at)?
        {
            return Ok(AuditLogStatus::Stopped(AuditStop::OtherHistory));
        }

        let is_lost = !view.state.header().gaps.has(position.0);
        let after = match self.newest_change(&view, position).await? {
            NewestChange::Own(newest) if !has_change(&view, newest, position)? => position,
            NewestChange::NotComparable(_) => position,
            // The log had fallen behind the backup from which this cluster was restored.
            NewestChange::Own(newest) if is_lost => newest,
            NewestChange::Own(_) | NewestChange::Foreign => {
                return Ok(AuditLogStatus::Stopped(AuditStop::OtherHistory));
            }
        };
        Ok(AuditLogStatus::Follows { view, position, after })
    }

    /// The stop that another running cluster causes, if there is one.
    pub(super) async fn running_other(&self) -> Result<Option<AuditStop>, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let other = self.use_by_other(&view.state).await?;
        Ok(other.and_then(|other| self.stop_if_running(&other)))
    }

    /// Records that this cluster uses the database. A node without a leader does not: it may be the last member of a
    /// cluster that serves stale reads until its successor is restored.
    pub(super) async fn renew_use(&self, kind: UseKind) -> Result<(), Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        if view.stale_for_ms.is_none() || view.is_cut_off() {
            return Ok(());
        }
        let now = self.replica.now();
        let is_recent = self.log.last_use(kind).await?.is_some_and(|last| {
            last.cluster == name_of(&view.state) && now.0.abs_diff(last.at.0) < USE_RENEWAL_MS
        });
        if is_recent { Ok(()) } else { self.record_use(kind, &view.state).await }
    }

    pub(super) async fn record_use(&self, kind: UseKind, state: &State) -> Result<(), Error> {
        Ok(self
            .log
            .record_use(kind, &DatabaseUse { cluster: name_of(state), at: self.replica.now() })
            .await?)
    }

    /// The revision up to which the log has the changes of this cluster. They were copied in order, so a binary search
    /// finds it.
    pub(super) async fn complete_through(&self, view: &View) -> Result<Revision, Error> {
        let mut complete = Revision(0);
        let mut low = 0;
        let mut high = view.state.revision().0;
        while low < high {
            let middle = low + (high - low).div_ceil(2);
            match self.newest_change(view, Revision(middle)).await? {
                NewestChange::Own(newest) | NewestChange::NotComparable(newest) => {
                    complete = newest;
                    low = middle;
                }
                NewestChange::Foreign => high = middle - 1,
            }
        }
        Ok(complete)
    }

    async fn use_by_other(&self, state: &State) -> Result<Option<DatabaseUse>, Error> {
        let own = name_of(state);
        // A cluster gets its incarnation with format version 3, and its nodes apply that one after the other.
        let is_own = |name: &str| name == own || name == cluster_id(&own) || cluster_id(name) == own;
        Ok(self
            .log
            .last_use(UseKind::Audited)
            .await?
            .filter(|last| !own.is_empty() && !is_own(&last.cluster)))
    }

    fn stop_if_running(&self, other: &DatabaseUse) -> Option<AuditStop> {
        let is_running = self.replica.now().0.abs_diff(other.at.0) < DATABASE_USE_MS;
        is_running.then(|| AuditStop::DatabaseInUse(other.cluster.clone()))
    }

    /// Passes over the revisions that a restore has lost, and over those of which this cluster has no record to copy.
    async fn newest_change(&self, view: &View, mut through: Revision) -> Result<NewestChange, Error> {
        let header = view.state.header();
        loop {
            let copied =
                self.log.newest_changes(Revision(header.gaps.member(header.gaps.rank(through.0)))).await?;
            let revision = copied.first().map_or(Revision(0), |change| change.revision);
            if revision <= header.audit_pruned() {
                return Ok(NewestChange::NotComparable(revision));
            }

            through = Revision(revision.0 - 1);
            let entry = view.archive.audit_entries(through, 1)?.pop();
            let entry = entry.filter(|entry| entry.revision == revision && header.gaps.has(revision.0));
            if let Some(record) =
                entry.as_ref().map(records_of).transpose()?.and_then(|mut records| records.pop())
            {
                let own = CopiedChange { revision, request_id: record.request_id, at: record.at };
                return Ok(if copied.contains(&own) {
                    NewestChange::Own(revision)
                } else {
                    NewestChange::Foreign
                });
            }
        }
    }
}

/// The name under which the cluster records its use of the database; empty while it has no id.
fn name_of(state: &State) -> String {
    let header = state.header();
    let id = header.cluster_id.as_ref().map_or_default(ToString::to_string);
    match header.incarnation {
        Some(incarnation) => format!("{id}/{}", incarnation.id),
        None => id,
    }
}

fn cluster_id(name: &str) -> &str {
    name.split_once('/').map_or(name, |(id, _)| id)
}

/// Whether the time is clearly after the last restore or recovery of this cluster.
fn is_after_restore(view: &View, time: Timestamp) -> Result<bool, Error> {
    let before = Revision(view.state.header().gaps.resumed_at().saturating_sub(1));
    let restored_at = view.archive.audit_entries(before, 1)?.first().and_then(domain::AuditEntry::at);
    Ok(restored_at.is_some_and(|at| time.0 > at.0.saturating_add_unsigned(DATABASE_USE_MS)))
}

/// Whether the cluster has an audited change after the revision `after`, up to `through`.
fn has_change(view: &View, mut after: Revision, through: Revision) -> Result<bool, Error> {
    let gaps = &view.state.header().gaps;
    while after < through {
        let entries = view.archive.audit_entries(after, ENTRIES_PER_READ)?;
        for entry in entries.iter().filter(|entry| entry.revision <= through && gaps.has(entry.revision.0)) {
            if !records_of(entry)?.is_empty() {
                return Ok(true);
            }
        }
        after = entries.last().map_or(through, |entry| entry.revision);
    }
    Ok(false)
}
