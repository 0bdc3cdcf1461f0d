//! The rows of the fleet's table, and the log that orders them by their last change. A peer needs only its position in
//! this log, so there is no queue for each peer.

use super::arrival::Arrival;
use super::asked_routes::AskedRoutes;
use super::common_parts::CommonParts;
use super::quota::{FleetLoads, FleetQuota, QuotaScope};
use super::record::{InstanceRecord, RecordChange};
use super::row_changes::RowChanges;
use domain::{Actor, CohortTag, EnvironmentId, InstanceName, ProjectName};
use rollout_rules::{InstanceReport, SteadyTime};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// An instance that is silent for this long is removed.
pub(crate) const FORGOTTEN_AFTER: Duration = Duration::from_hours(1);
/// An instance that is silent for this long makes room for others when a quota is reached.
const EVICTABLE_AFTER: Duration = Duration::from_mins(5);
const SWEEP_INTERVAL: Duration = Duration::from_mins(1);
/// The pause after a search for room that found nothing.
const EVICTION_PAUSE: Duration = Duration::from_secs(1);
/// In an environment with more rows, progress and harmless changes go to the peers in batches.
const UNBATCHED_ROWS_MAX: usize = 500;

/// Identifies an instance.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct InstanceKey(pub(super) EnvironmentId, pub(super) (InstanceName, Actor));

#[derive(Debug)]
pub(crate) struct InstanceRow {
    pub(crate) record: InstanceRecord,
    pub(crate) bytes: usize,
    pub(super) tag: CohortTag,
    /// Its position in the log.
    position: u64,
    pub(crate) changes: RowChanges,
}

#[derive(Debug, Default)]
pub(crate) struct FleetRows {
    pub(super) instances: BTreeMap<EnvironmentId, BTreeMap<(InstanceName, Actor), InstanceRow>>,

    /// The watchers of this node that do not report.
    pub(crate) watchers: BTreeMap<EnvironmentId, u64>,
    /// The position of the last change to `watchers`.
    pub(crate) watchers_changed: u64,
    /// Every instance, once.
    pub(crate) log: BTreeMap<u64, InstanceKey>,
    /// The last position that was given out.
    pub(crate) position: u64,
    /// The last position that peers should learn at once.
    pub(crate) urgent: u64,
    /// The last position that somebody may wait for, but that goes in a batch.
    pub(crate) awaited: u64,
    pub(super) asked: AskedRoutes,
    loads: FleetLoads,
    common: CommonParts,
    swept: Option<SteadyTime>,
    /// When a search for room last found nothing for a project, unless an instance of it has left since.
    searched: BTreeMap<ProjectName, SteadyTime>,
}

impl FleetRows {
    pub(crate) fn row(&self, key: &InstanceKey) -> Option<&InstanceRow> {
        self.instances.get(&key.0)?.get(&key.1)
    }

    fn row_mut(&mut self, key: &InstanceKey) -> Option<&mut InstanceRow> {
        self.instances.get_mut(&key.0)?.get_mut(&key.1)
    }

    pub(crate) fn next_position(&mut self) -> u64 {
        self.position += 1;
        self.position
    }

    /// An arrival at this node. It is later than all that the node knows of the instance.
    pub(super) fn arrival(&mut self, key: &InstanceKey, origin: u64, now: SteadyTime) -> Arrival {
        let elsewhere =
            self.row(key).and_then(|row| row.record.newest()).filter(|known| known.origin != origin);
        let at = elsewhere.map_or(now, |known| now.max(known.at + Duration::from_micros(1)));
        Arrival { origin, sequence: self.next_position(), at }
    }

    /// Records that the last report of a known instance arrived again.
    pub(crate) fn repeat(&mut self, key: InstanceKey, arrival: Arrival) {
        let change = self.row_mut(&key).map_or(RecordChange::None, |row| row.record.repeat(arrival));
        self.append(key, change, None);
    }

    /// Replaces parts of a report by equal ones that the table already has.
    pub(super) fn share_parts(&mut self, key: &InstanceKey, report: &mut InstanceReport) {
        let last = self.instances.get(&key.0).and_then(|rows| rows.get(&key.1)?.record.last.as_ref());
        self.common.share_report(report, last.map(|last| &*last.report));
    }

    /// Merges a record into the table. `peer` is the origin of the node that sent it, which has admitted the instance.
    pub(crate) fn merge(
        &mut self,
        mut key: InstanceKey,
        mut record: InstanceRecord,
        peer: Option<u64>,
        now: SteadyTime,
    ) -> Result<(), FleetQuota> {
        let is_of_peer = peer.is_some();
        self.sweep(now);
        if let Err(quota) = self.check(&key, &record, is_of_peer) {
            self.evict(&key, quota.scope, now);
            self.check(&key, &record, is_of_peer)?;
        }

        if let Some(report) = record.last.as_mut().and_then(|last| Arc::get_mut(&mut last.report)) {
            self.share_parts(&key, report);
        }

        let rows = self.instances.entry(key.0.clone()).or_default();
        if let Some(last) = &record.last {
            self.asked.note(&key.0, rows.len(), &last.report, last.arrival.at);
        }
        let (old, change, row) = if let Some(row) = rows.get_mut(&key.1) {
            ([1, row.bytes], row.record.merge(record), row)
        } else {
            self.common.share_names(&mut key.0, &mut key.1.1);
            let tag = CohortTag::of_instance(&key.0.name, &key.1.1, &key.1.0);
            let change = record.as_change();
            let row = InstanceRow { record, tag, bytes: 0, position: 0, changes: RowChanges::default() };
            ([0, 0], change, rows.entry(key.1.clone()).or_insert(row))
        };

        row.bytes = row.record.bytes();
        self.loads.replace(&key.0.project, &key.1.1, old, [1, row.bytes]);
        if row.record.has_left() && old[0] > 0 {
            // An instance that has left can be evicted, so the next search for room need not wait.
            self.searched.remove(&key.0.project);
        }
        self.append(key, change, peer);
        Ok(())
    }

    /// Passes on what the process `origin` has told after its position `complete`, because a peer has lost it there.
    pub(crate) fn pass_on(&mut self, origin: u64, complete: u64) {
        let mut keys = Vec::new();
        for (environment, rows) in &self.instances {
            let withheld = rows.iter().filter(|(_, row)| row.changes.withholds(origin, complete));
            keys.extend(withheld.map(|(key, _)| InstanceKey(environment.clone(), key.clone())));
        }
        for key in keys {
            self.append(key, RecordChange::Content, Some(origin));
        }
    }

    fn check(&self, key: &InstanceKey, record: &InstanceRecord, is_of_peer: bool) -> Result<(), FleetQuota> {
        let row = self.row(key);
        let bytes = record.bytes();
        let more = row.map_or([1, bytes], |row| [0, bytes.saturating_sub(row.bytes)]);
        self.loads.exceeded(&key.0.project, &key.1.1, more, is_of_peer || row.is_some()).map_or(Ok(()), Err)
    }

    /// Moves a changed row to the end of the log.
    fn append(&mut self, key: InstanceKey, change: RecordChange, peer: Option<u64>) {
        if change == RecordChange::None {
            return;
        }
        let position = self.next_position();
        let Some(rows) = self.instances.get_mut(&key.0) else { return };
        let is_large = rows.len() > UNBATCHED_ROWS_MAX;
        let Some(row) = rows.get_mut(&key.1) else { return };

        let arrival = row.record.last.as_ref().map(|last| last.arrival.id());
        if row.changes.note(change, position, peer, arrival) {
            match change {
                RecordChange::None | RecordChange::Contact | RecordChange::Counters => {}
                RecordChange::Progress | RecordChange::Harmless if is_large => self.awaited = position,
                RecordChange::Progress | RecordChange::Harmless | RecordChange::Content => {
                    self.urgent = position;
                }
            }
        }

        let before = std::mem::replace(&mut row.position, position);
        // The key in the log shares its names with other rows.
        let key = self.log.remove(&before).unwrap_or(key);
        self.log.insert(position, key);
    }

    /// Removes expired rows, at most once in [`SWEEP_INTERVAL`].
    pub(super) fn sweep(&mut self, now: SteadyTime) {
        if self.swept.is_some_and(|swept| now.since(swept) < SWEEP_INTERVAL) {
            return;
        }
        self.swept = Some(now);
        self.searched.clear();
        self.asked.sweep(now);
        self.remove(|_| true, |_, record| record.silent(now) >= FORGOTTEN_AFTER);
    }

    /// Removes the instances in the scope of a quota that have left or are long lost.
    fn evict(&mut self, key: &InstanceKey, scope: QuotaScope, now: SteadyTime) {
        if self.searched.get(&key.0.project).is_some_and(|searched| now.since(*searched) < EVICTION_PAUSE) {
            return;
        }
        let rows_before = self.log.len();
        self.remove(
            |environment| scope == QuotaScope::Node || environment.project == key.0.project,
            |credential, record| {
                (scope != QuotaScope::Credential || *credential == key.1.1)
                    && (record.has_left() || record.silent(now) >= EVICTABLE_AFTER)
            },
        );
        if self.log.len() == rows_before {
            self.searched.insert(key.0.project.clone(), now);
        }
    }

    fn remove(
        &mut self,
        is_searched: impl Fn(&EnvironmentId) -> bool,
        is_removed: impl Fn(&Actor, &InstanceRecord) -> bool,
    ) {
        for (environment, rows) in
            self.instances.iter_mut().filter(|(environment, _)| is_searched(environment))
        {
            for ((_, credential), row) in rows.extract_if(.., |key, row| is_removed(&key.1, &row.record)) {
                self.log.remove(&row.position);
                self.loads.replace(&environment.project, &credential, [1, row.bytes], [0, 0]);
            }
        }
        self.instances.retain(|_, rows| !rows.is_empty());
    }
}
