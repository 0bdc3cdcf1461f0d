//! The rows of the fleet's table, and the log that orders them by their last change. A peer needs only its position in
//! this log, so there is no queue for each peer.

use super::arrival::Arrival;
use super::quota::{FleetLoads, FleetQuota, QuotaScope};
use super::record::{InstanceRecord, RecordChange};
use domain::{Actor, CohortTag, EnvironmentId, InstanceName, ProjectName};
use rollout_rules::SteadyTime;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// An instance that is silent for this long is removed.
pub(crate) const FORGOTTEN_AFTER: Duration = Duration::from_hours(1);
/// An instance that is silent for this long makes room for others when a quota is reached.
const EVICTABLE_AFTER: Duration = Duration::from_mins(5);
const SWEEP_INTERVAL: Duration = Duration::from_mins(1);
/// The pause after a search for room that found nothing.
const EVICTION_PAUSE: Duration = Duration::from_secs(1);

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
    /// The position of the last change that every peer must get from this node.
    changed: u64,
    /// The peer that has told the changes after a position: its origin, and that position.
    teller: Option<(u64, u64)>,
    /// The position of the last progress that a peer has told. The node that has the report tells the others itself.
    overheard: u64,
}

impl InstanceRow {
    /// Whether the peer with this origin, which has read everything up to `complete`, needs the record. With `relay`,
    /// that peer does not hear all members.
    pub(crate) fn is_news_for(&self, origin: u64, complete: u64, relay: bool) -> bool {
        let own = self.teller.filter(|(teller, _)| *teller == origin && complete > 0);
        own.map_or(self.changed, |(_, since)| since) > complete || relay && self.overheard > complete
    }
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
    loads: FleetLoads,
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

    /// Merges a record into the table. `peer` is the origin of the node that sent it, which has admitted the instance.
    pub(crate) fn merge(
        &mut self,
        key: InstanceKey,
        record: InstanceRecord,
        peer: Option<u64>,
        now: SteadyTime,
    ) -> Result<(), FleetQuota> {
        let is_of_peer = peer.is_some();
        self.sweep(now);
        if let Err(quota) = self.check(&key, &record, is_of_peer) {
            self.evict(&key, quota.scope, now);
            self.check(&key, &record, is_of_peer)?;
        }
        let rows = self.instances.entry(key.0.clone()).or_default();
        let (old, change, row) = if let Some(row) = rows.get_mut(&key.1) {
            ([1, row.bytes], row.record.merge(record), row)
        } else {
            let tag = CohortTag::of_instance(&key.0.name, &key.1.1, &key.1.0);
            let row =
                InstanceRow { record, tag, bytes: 0, position: 0, changed: 0, teller: None, overheard: 0 };
            ([0, 0], RecordChange::Content, rows.entry(key.1.clone()).or_insert(row))
        };
        row.bytes = row.record.bytes();
        self.loads.replace(&key.0.project, &key.1.1, old, [1, row.bytes]);
        if row.record.has_left() && old[0] > 0 {
            self.searched.remove(&key.0.project);
        }
        self.append(key, change, peer);
        Ok(())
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
        let Some(row) = self.row_mut(&key) else { return };
        let before = std::mem::replace(&mut row.position, position);
        match change {
            RecordChange::None | RecordChange::Contact => {}
            RecordChange::Counters | RecordChange::Progress if peer.is_some() => row.overheard = position,
            RecordChange::Counters | RecordChange::Progress | RecordChange::Content => {
                let told = row.teller.filter(|(teller, _)| Some(*teller) == peer);
                row.teller = told.or(peer.map(|peer| (peer, row.changed)));
                row.changed = position;
                if change != RecordChange::Counters {
                    self.urgent = position;
                }
            }
        }
        self.log.remove(&before);
        self.log.insert(position, key);
    }

    /// Removes expired rows, at most once in [`SWEEP_INTERVAL`].
    pub(super) fn sweep(&mut self, now: SteadyTime) {
        if self.swept.is_some_and(|swept| now.since(swept) < SWEEP_INTERVAL) {
            return;
        }
        self.swept = Some(now);
        self.searched.clear();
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
