//! The table of instances on one node, with the number of silent watchers. All ages are measured on the steady clock.

use super::admission::AdmissionCheck;
use super::held_back::carry_running_revision;
use super::peers::FleetPeer;
use super::plausibility::drop_implausible;
use super::quota::FleetQuota;
use super::record::{InstanceRecord, LastReport};
use super::rows::{FORGOTTEN_AFTER, FleetRows, InstanceKey, InstanceRow};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::request::Env;
use domain::{
    Actor, ChangeRequest, ChangeRequestId, CohortTag, Ending, EnvironmentId, InstanceName, Revision, State,
};
use parking_lot::{Mutex, MutexGuard};
use rollout_rules::{InstanceHistory, InstanceReport, KnownInstance, OVERDUE, RuleSet, SteadyTime};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// After this time, a node no longer waits for the tables of its peers.
const WARM_AFTER: Duration = Duration::from_secs(3);

/// A peer that is silent for this long may have reports that this node lacks, even if no pull has failed yet.
const PEER_SILENCE: Duration = Duration::from_secs(20);

/// The instances of all environments, as far as this node knows them.
pub struct FleetTable {
    env: Env,
    started: Duration,
    origin: OnceLock<u64>,
    pub(crate) rows: Mutex<FleetRows>,
    /// The other members, by node id.
    pub(crate) peers: Mutex<BTreeMap<u64, FleetPeer>>,
    pub(crate) readers: Mutex<super::readers::ReaderRows>,
    /// Called after a change that the other members should learn at once.
    pub(crate) subscribers: Mutex<Vec<Box<dyn Fn() + Send>>>,
    reports: Mutex<ReportCounts>,
    pub(super) turns: Mutex<BTreeMap<EnvironmentId, ReturnTurns>>,
}

debug_by_name!(FleetTable);

/// The instances of an environment that had to wait for their turn to restart, at one moment.
pub(super) struct ReturnTurns {
    pub(super) at: SteadyTime,
    pub(super) revision: Revision,
    pub(super) waiting: BTreeSet<CohortTag>,
}

/// Why a report was not stored.
#[derive(Debug, thiserror::Error)]
pub enum ReportRefusal {
    #[error("{0}; instances that say goodbye make room at once, lost ones after 5 minutes")]
    Quota(FleetQuota),
    #[error(transparent)]
    Failed(#[from] Error),
}

/// The numbers of reports that this node has received from instances since its start.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ReportCounts {
    pub changed: u64,
    pub repeated: u64,
    /// Refused because of a quota.
    pub refused: u64,
}

/// Counts a watcher that does not report, until it is dropped.
#[derive(Debug)]
pub struct WatcherMark {
    table: Arc<FleetTable>,
    environment: EnvironmentId,
}

pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl FleetTable {
    pub fn new(env: Env) -> Self {
        Self {
            started: env.clock.steady(),
            env,
            origin: OnceLock::new(),
            rows: Mutex::default(),
            peers: Mutex::default(),
            readers: Mutex::default(),
            subscribers: Mutex::default(),
            reports: Mutex::default(),
            turns: Mutex::default(),
        }
    }

    /// The instances of the environment, sorted by id, with those that left in the last hour. An instance whose API key
    /// or enrolment is no longer valid counts as left.
    pub fn instances(&self, state: &State, environment: &EnvironmentId) -> Vec<KnownInstance> {
        self.collect(state, environment, |seen, _, _| Some(seen))
    }

    /// As [`Self::instances`], with their processes.
    pub(crate) fn histories(&self, state: &State, environment: &EnvironmentId) -> Vec<InstanceHistory> {
        let peers = locked(&self.peers);
        let heard: BTreeMap<_, _> = peers.values().map(|peer| (peer.cursor.origin, peer.heard_at)).collect();
        let unheard: BTreeSet<_> =
            peers.values().filter(|peer| self.is_unheard(peer)).map(|peer| peer.cursor.origin).collect();
        drop(peers);

        let was_aborted = |number| {
            let request = state.change(&ChangeRequestId { project: environment.project.clone(), number });
            request.and_then(|request| request.end.as_ref()).is_none_or(|end| end.ending != Ending::Applied)
        };
        let taken_back = |number| {
            let request = state.change(&ChangeRequestId { project: environment.project.clone(), number });
            request.filter(|request| request.is_undone() || (request.end.is_some() && was_aborted(number)))
        };
        let undone_at = state
            .harmful_changes(&environment.project)
            .filter(|request| request.is_undone() && request.environments.contains(&environment.name))
            .filter_map(|request| Some(request.guard()?.revision))
            .max();

        self.collect(state, environment, |mut seen, row, now| {
            let arrival = row.record.last.as_ref()?.arrival;
            let is_unheard = seen.silent >= OVERDUE
                && !seen.has_left
                && unheard.contains(&arrival.origin)
                && arrival.at + OVERDUE > heard[&arrival.origin];
            seen.has_left |= is_unheard && !RuleSet::general().waits_for_unheard_nodes();
            let node_heard = if seen.has_left {
                heard.values().filter(|at| **at + PEER_SILENCE > now - seen.silent).min()
            } else {
                heard.get(&arrival.origin)
            };

            let processes = row.record.processes(&seen, &heard, now);
            let attempts = processes.last()?.attempts.clone();
            let mut history = InstanceHistory {
                latest: seen,
                tag: row.tag,
                processes,
                earlier_counters: row
                    .record
                    .marks
                    .as_ref()
                    .map(|marks| marks.earlier_counters(was_aborted, undone_at)),
                is_node_unheard: is_unheard,
                known_until: node_heard.copied().unwrap_or(now),
                work: row.record.work.clone(),
                harmful_keys: Vec::new(),
            };
            let tried = attempts.keys().filter_map(|number| taken_back(*number));
            let harmful = tried.filter(|request| history.is_harmed_by(request.id.number));
            history.harmful_keys =
                harmful.flat_map(ChangeRequest::changed_layers).map(|layer| layer.key.clone()).collect();
            Some(history)
        })
    }

    fn collect<T>(
        &self,
        state: &State,
        environment: &EnvironmentId,
        convert: impl Fn(KnownInstance, &InstanceRow, SteadyTime) -> Option<T>,
    ) -> Vec<T> {
        let Some(created) = state.environment(environment).map(|stored| stored.revision) else {
            return Vec::new();
        };
        let now = self.now();
        let rows = locked(&self.rows);
        let Some(rows) = rows.instances.get(environment) else { return Vec::new() };

        let mut admission = AdmissionCheck::new(state, self.env.clock.now());
        let instances = rows.iter().filter_map(|(key, row)| {
            let mut instance = row.record.instance(&key.1, now)?;
            instance.has_left |= !admission.admits(&key.0, &key.1, row.record.last.as_ref()?.enrolment);
            // A row may be left from a deleted environment of the same name, or wait for the next sweep.
            let is_current = row.record.created == created && instance.silent < FORGOTTEN_AFTER;
            if is_current { convert(instance, row, now) } else { None }
        });
        let mut all = Vec::with_capacity(rows.len());
        all.extend(instances);
        all
    }

    /// The time since the table was created.
    pub fn uptime(&self) -> Duration {
        self.env.clock.steady().saturating_sub(self.started)
    }

    /// Whether the node has the tables of its peers, or has waited long enough for them.
    pub fn is_warm(&self) -> bool {
        self.uptime() >= WARM_AFTER || self.is_complete()
    }

    /// Whether the node has the tables of all other members, and still hears from them.
    pub fn is_complete(&self) -> bool {
        locked(&self.peers).values().all(|peer| peer.is_heard)
    }

    /// The time since this node last heard any of the members that it no longer hears.
    pub(crate) fn since_loss_of_peer(&self) -> Option<Duration> {
        let peers = locked(&self.peers);
        peers.values().filter(|peer| self.is_unheard(peer)).map(|peer| self.now().since(peer.heard_at)).min()
    }

    fn is_unheard(&self, peer: &FleetPeer) -> bool {
        !peer.is_heard || self.now().since(peer.heard_at) > PEER_SILENCE
    }

    /// Whether this table, or one that it has read, is old enough to have a report of every instance.
    pub(crate) fn has_everyone(&self) -> bool {
        self.uptime() >= OVERDUE
            || locked(&self.peers).values().any(|peer| peer.is_heard && peer.uptime >= OVERDUE)
    }

    /// Counts a watch without an instance.
    pub fn watching(self: &Arc<Self>, environment: &EnvironmentId) -> WatcherMark {
        let mut rows = locked(&self.rows);
        *rows.watchers.entry(environment.clone()).or_default() += 1;
        rows.watchers_changed = rows.next_position();
        WatcherMark { table: self.clone(), environment: environment.clone() }
    }

    /// The watches without an instance, on this node and on the members that it hears.
    pub fn silent_watchers(&self, environment: &EnvironmentId) -> u64 {
        let own = locked(&self.rows).watchers.get(environment).copied().unwrap_or_default();
        let peers = locked(&self.peers);
        let heard = peers.values().filter(|peer| peer.is_heard);
        own + heard.filter_map(|peer| peer.watchers.get(environment)).sum::<u64>()
    }

    pub fn report_counts(&self) -> ReportCounts {
        *locked(&self.reports)
    }

    /// The environments that have instances.
    pub(super) fn environments(&self) -> Vec<EnvironmentId> {
        let mut rows = locked(&self.rows);
        rows.sweep(self.now());
        rows.instances.keys().cloned().collect()
    }

    /// Stores a report, and returns it as stored. `created` is the revision that created the environment.
    pub(super) fn accept(
        &self,
        key: InstanceKey,
        created: Revision,
        mut report: InstanceReport,
        enrolment: Option<Revision>,
    ) -> Result<Arc<InstanceReport>, ReportRefusal> {
        let origin = self.origin();
        let mut rows = locked(&self.rows);
        let now = self.now();
        let urgent = rows.urgent;
        let arrival = rows.arrival(&key, origin, now);
        rows.share_parts(&key, &mut report);
        let known = rows.row(&key).filter(|row| row.record.created == created);
        let last = known.and_then(|row| row.record.last.as_ref());

        let earlier = last.filter(|last| last.report.boot_id == report.boot_id);
        if let Some(earlier) = earlier {
            carry_running_revision(&mut report, &earlier.report);
        }
        let elapsed = earlier.map_or_default(|earlier| now.since(earlier.arrival.at));
        drop_implausible(&mut report.vitals, earlier.map(|earlier| &earlier.report.vitals), elapsed);
        let report = Arc::new(report);

        let is_repeated = last.is_some_and(|last| last.report == report && last.enrolment == enrolment);
        let stored = if is_repeated {
            rows.repeat(key, arrival);
            Ok(())
        } else {
            let last = LastReport::new(report.clone(), enrolment, arrival, last);
            rows.merge(key, InstanceRecord::of_report(created, last), None, now)
        };

        let is_urgent = rows.urgent != urgent;
        drop(rows);
        if is_urgent {
            self.wake();
        }

        let mut counts = locked(&self.reports);
        match stored {
            Ok(()) if is_repeated => counts.repeated += 1,
            Ok(()) => counts.changed += 1,
            Err(_) => counts.refused += 1,
        }
        stored.map(|()| report).map_err(ReportRefusal::Quota)
    }

    /// Records a goodbye, even of an unknown instance: its report may be on the way from another node.
    pub(super) fn leave(&self, key: InstanceKey, created: Revision, boot_id: Option<&str>) {
        let origin = self.origin();
        let mut rows = locked(&self.rows);
        let now = self.now();
        let record = InstanceRecord::of_goodbye(created, boot_id, rows.arrival(&key, origin, now));
        // At a quota, the goodbye of an unknown instance is dropped.
        _ = rows.merge(key, record, None, now);
        drop(rows);
        self.wake();
    }

    /// The credentials that have reported with this id.
    pub(super) fn credentials(&self, environment: &EnvironmentId, name: &InstanceName) -> Vec<Actor> {
        let rows = locked(&self.rows);
        let Some(rows) = rows.instances.get(environment) else { return Vec::new() };
        let named = rows.range((name.clone(), Actor::System)..).take_while(|(key, _)| key.0 == *name);
        named.filter(|(_, row)| row.record.last.is_some()).map(|(key, _)| key.1.clone()).collect()
    }

    /// Whether the instance has said goodbye, or has lived long enough for a routine report. Both name its used keys.
    pub(crate) fn has_named_keys(
        &self,
        environment: &EnvironmentId,
        name: &InstanceName,
        actor: &Actor,
    ) -> bool {
        const ROUTINE_UPTIME_MS: u64 = 30_000;

        let rows = locked(&self.rows);
        let key = InstanceKey(environment.clone(), (name.clone(), actor.clone()));
        let Some(record) = rows.row(&key).map(|row| &row.record) else { return false };
        let measures = record.last.as_ref().and_then(|last| last.report.vitals.measures.as_ref());
        record.has_left() || measures.is_some_and(|measures| measures.uptime_ms >= ROUTINE_UPTIME_MS)
    }

    pub(crate) fn now(&self) -> SteadyTime {
        SteadyTime::START + self.uptime()
    }

    /// Identifies this process among all that ever were members. Never 0.
    pub(crate) fn origin(&self) -> u64 {
        *self.origin.get_or_init(|| {
            let mut hasher = DefaultHasher::new();
            (self.env.ids.request_id(), self.env.clock.now().0, self.started).hash(&mut hasher);
            hasher.finish().max(1)
        })
    }

    pub(crate) fn wake(&self) {
        for notify in &*locked(&self.subscribers) {
            notify();
        }
    }
}

impl Drop for WatcherMark {
    fn drop(&mut self) {
        let mut rows = locked(&self.table.rows);
        match rows.watchers.get_mut(&self.environment) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = rows.watchers.remove(&self.environment),
        }
        rows.watchers_changed = rows.next_position();
    }
}
