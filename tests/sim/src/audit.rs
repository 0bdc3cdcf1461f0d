//! The audit chain in the simulation: its retention, and a copy of the whole chain in place of the identity database.
//!
//! The copy shows that pruning loses nothing, removes only expired entries, and does not stop. It also gives the other
//! checks the entries that the nodes have pruned.

use crate::node::Machine;
use crate::platform::BEGIN_MS;
use crate::trace::Trace;
use adapter_raft::RaftNode;
use application::{AuditCopy, Cluster, Error, RequestContext};
use async_trait::async_trait;
use domain::{Actor, AuditEntry, ChainAnchor, FORMAT_VERSION_MAX, Header, RequestId, Revision};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Interval at which the copy reads new entries, in virtual milliseconds.
const COPY_INTERVAL_MS: u64 = 100;
/// While faults are injected, the copy stalls for `STALL_MS` in each `STALL_EVERY_MS`, as a database that is too slow.
const STALL_MS: u64 = 3000;
const STALL_EVERY_MS: u64 = 8000;
/// Interval at which a leader checks that the retention is set.
const SET_INTERVAL: Duration = Duration::from_millis(250);

/// What the nodes know of the audit in this run.
#[derive(Debug, Default)]
pub struct AuditPlan {
    /// The retention in milliseconds; `None` leaves the default, which no run reaches.
    retention_ms: Option<i64>,
    /// The revision up to which the copy is complete.
    copied: AtomicU64,
}

impl AuditPlan {
    pub fn new(retention_ms: Option<i64>) -> Self {
        Self { retention_ms, copied: AtomicU64::new(0) }
    }

    /// Sets the retention when this node leads. Calls the use case, because the HTTP API accepts only whole days.
    pub async fn set_retention(self: Arc<Self>, node: Arc<RaftNode>, cluster: Cluster) {
        let ctx = RequestContext::new(Actor::System, RequestId::parse("retention").expect("an id"));
        while self.retention_ms.is_some() && node.header().audit_retention_ms != self.retention_ms {
            if node.stats().leads() {
                // After a failure, the loop tries again.
                drop(cluster.set_audit_retention(&ctx, self.retention_ms).await);
            }
            tokio::time::sleep(SET_INTERVAL).await;
        }
    }
}

#[async_trait]
impl AuditCopy for AuditPlan {
    async fn copied(&self) -> Result<Revision, Error> {
        Ok(Revision(self.copied.load(Ordering::Relaxed)))
    }
}

/// The whole audit chain. The entry of revision `n` has the index `n - 1`: a run skips no revisions.
pub struct ChainCopy {
    plan: Arc<AuditPlan>,
    entries: Vec<AuditEntry>,
    /// The newest anchor that a node had.
    anchor: ChainAnchor,
}

impl ChainCopy {
    pub fn new(plan: Arc<AuditPlan>) -> Self {
        Self { plan, entries: Vec::new(), anchor: ChainAnchor::default() }
    }

    /// Checks the anchors of all nodes, then copies new entries. Must be called after each step of the virtual time.
    pub fn step(&mut self, machines: &[Arc<Machine>], trace: &mut Trace, inject: bool) {
        if !trace.now_ms.is_multiple_of(COPY_INTERVAL_MS) {
            return;
        }
        for machine in machines {
            if let Some(wrong) = machine.node().and_then(|node| self.check(&node.header(), trace).err()) {
                trace.violation(format_args!("{} {wrong}", machine.host()));
            }
        }
        if !inject || trace.now_ms % STALL_EVERY_MS < STALL_EVERY_MS - STALL_MS {
            self.copy(machines, trace);
        }
    }

    /// Copies the entries that any node has applied.
    pub fn copy(&mut self, machines: &[Arc<Machine>], trace: &mut Trace) {
        for machine in machines {
            let Some(node) = machine.node().filter(|node| node.applied().revision > self.end()) else {
                continue;
            };
            let entries = match node.audit_entries(self.end(), usize::MAX) {
                Ok(entries) => entries,
                Err(error) => return trace.violation(format_args!("{}: {error:?}", machine.host())),
            };
            for entry in entries {
                let next = self.end().next();
                let head = self.entries.last().map(|last| last.head);
                if entry.revision != next || !entry.follows(head.unwrap_or_default()) {
                    let name = machine.host();
                    return trace.violation(format_args!("the audit chain of {name} lacks revision {next}"));
                }
                self.entries.push(entry);
            }
            self.plan.copied.store(self.end().0, Ordering::Relaxed);
        }
    }

    /// A node uses the newest format, and its anchor is a copied entry that had expired at the node's newest change.
    fn check(&mut self, header: &Header, trace: &mut Trace) -> Result<(), String> {
        if header.cluster_id.is_some() && header.active_version != FORMAT_VERSION_MAX {
            return Err(format!("uses format version {}", header.active_version));
        }
        let Some(anchor) = header.chain_anchor else { return Ok(()) };
        let revision = anchor.revision;
        let entry =
            self.entry(revision).ok_or_else(|| format!("pruned revision {revision} before it was copied"))?;
        if (entry.head, entry.at()) != (anchor.head, Some(anchor.at)) {
            return Err(format!("has an anchor that is not the audit entry of revision {revision}"));
        }
        let age_ms = header.time.unwrap_or_default().0 - anchor.at.0;
        if self.plan.retention_ms.is_none_or(|retention_ms| age_ms < retention_ms) {
            return Err(format!("pruned revision {revision} after only {age_ms} ms"));
        }
        if revision > self.anchor.revision {
            trace.line(format_args!("the audit chain is pruned up to revision {revision}"));
            self.anchor = anchor;
        }
        Ok(())
    }

    /// Whether the leader has pruned the entries that were overdue by its clock at the virtual time `at_ms`. With so
    /// short a retention, pruning starts when an entry is twice as old.
    pub fn is_pruned(&self, machines: &[Arc<Machine>], at_ms: u64) -> bool {
        let Some(retention_ms) = self.plan.retention_ms else { return true };
        machines.iter().any(|machine| {
            let Some(leader) = machine.node().filter(|node| node.stats().leads()) else { return false };
            let now = BEGIN_MS + at_ms.cast_signed() + machine.clock.wrong_by_ms.load(Ordering::Relaxed);
            let oldest = self.entry(leader.header().audit_pruned().next()).and_then(AuditEntry::at);
            oldest.is_some_and(|oldest| oldest.0 > now - 2 * retention_ms)
        })
    }

    /// The number of pruned entries.
    pub fn pruned(&self) -> u64 {
        self.anchor.revision.0
    }

    pub fn entries(&self) -> &[AuditEntry] {
        &self.entries
    }

    pub fn records(&self) -> Vec<String> {
        self.entries.iter().map(|entry| entry.record.clone()).collect()
    }

    fn end(&self) -> Revision {
        Revision(self.entries.len() as u64)
    }

    fn entry(&self, revision: Revision) -> Option<&AuditEntry> {
        self.entries.get(usize::try_from(revision.0).ok()?.checked_sub(1)?)
    }
}
