//! One service group: its recent work and exits, and the changes that are being watched in it.

use super::changes::ChangedLayer;
use super::exits::GroupExits;
use super::finding::REMEMBERED_FOR;
use super::requests::{CandidateSet, EnvironmentRequests, candidates_of, ignored_by};
use super::routes::GroupRoutes;
use super::symptoms::EarlierWork;
use super::timeline::{GroupWork, WorkTimeline};
use domain::{ChangeRequest, CohortTag, KeyFilter, Measure, Revision};
use rollout_rules::{InstanceHistory, InstanceReport, SteadyTime};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// One look of the leader at an environment.
#[derive(Clone, Copy)]
pub(super) struct HarmRound {
    pub(super) at: SteadyTime,
    pub(super) revision: Revision,
}

/// The time between two rounds.
#[derive(Clone, Copy)]
pub(super) struct RoundInterval {
    pub(super) last_at: SteadyTime,
    pub(super) now: SteadyTime,
    /// Whether a rollout was aborted so recently that its victims may only now begin to show.
    pub(super) follows_abort: bool,
}

pub(super) struct WatchedGroup {
    /// Its label `service`.
    pub(super) service: Option<String>,
    pub(super) reads: Arc<KeyFilter>,
    pub(super) first_seen: SteadyTime,
    /// The work with the stable configs.
    pub(super) timeline: WorkTimeline,
    pub(super) exits: GroupExits,
    pub(super) routes: GroupRoutes,
    /// The past before this time is unknown, or belongs to a harm that is over.
    pub(super) known_from: SteadyTime,
    /// The oldest first.
    pub(super) changes: Vec<RecentChange>,
    /// The work with candidates. Its harm is a matter for their rollouts, but once they are applied, it is the past.
    with_candidates: BTreeMap<CandidateSet, WorkTimeline>,
    /// The instances that have not recovered from an aborted rollout.
    victims: BTreeSet<CohortTag>,
    /// The reports up to which work is counted.
    counted: BTreeMap<CohortTag, Arc<InstanceReport>>,
}

/// The writes between two rounds, or a wave.
pub(super) struct RecentChange {
    pub(super) contact: ChangeContact,
    pub(super) before: HarmRound,
    /// The revision of the last write or step.
    pub(super) newest: Revision,
    pub(super) ignored: BTreeSet<Measure>,
    pub(super) work: EarlierWork,
    pub(super) processes: usize,
}

/// How a change can affect a service group.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum ChangeContact {
    Read,
    /// Only other groups read its keys.
    Nearby,
    /// The rollout of this change request has reached more instances of other groups.
    Wave(u64),
}

impl WatchedGroup {
    pub(super) fn new(service: Option<String>, reads: Arc<KeyFilter>, now: SteadyTime) -> Self {
        Self {
            service,
            reads,
            first_seen: now,
            timeline: WorkTimeline::default(),
            exits: GroupExits::default(),
            routes: GroupRoutes::default(),
            known_from: now,
            changes: Vec::new(),
            with_candidates: BTreeMap::new(),
            victims: BTreeSet::new(),
            counted: BTreeMap::new(),
        }
    }

    /// Makes the work with applied candidates a part of the past, and drops that with aborted ones. Must be called
    /// before a change is watched.
    pub(super) fn note_ended_rollouts(&mut self, requests: EnvironmentRequests<'_>) {
        for (candidates, work) in std::mem::take(&mut self.with_candidates) {
            if let Some(rolling) = requests.still_rolling(candidates) {
                self.timeline_with(rolling).append(work);
            }
        }
        self.changes.retain(|change| match change.contact {
            ChangeContact::Wave(number) => requests.is_in_force(number),
            ChangeContact::Read | ChangeContact::Nearby => true,
        });
    }

    /// Keeps the past for the layers that have changed after this round. Must be called before [`Self::follow`].
    pub(super) fn watch_layers(&mut self, before: HarmRound, layers: &[ChangedLayer]) {
        let (read, nearby): (Vec<_>, Vec<_>) =
            layers.iter().partition(|layer| self.reads.covers(&layer.id.key));
        for (contact, layers) in [(ChangeContact::Read, read), (ChangeContact::Nearby, nearby)] {
            if let Some(newest) = layers.iter().map(|layer| layer.revision).max() {
                let ignored = layers.iter().flat_map(|layer| &layer.ignored).copied().collect();
                self.watch(contact, before, newest, ignored);
            }
        }
    }

    /// The same for a wave.
    pub(super) fn watch_wave(&mut self, before: HarmRound, request: &ChangeRequest) {
        let newest = request.rollout.as_ref().map_or(before.revision, |rollout| rollout.stepped);
        self.watch(ChangeContact::Wave(request.id.number), before, newest, ignored_by(request).collect());
    }

    /// Takes note of what has happened since the last round.
    pub(super) fn follow(
        &mut self,
        instances: &[InstanceHistory],
        requests: EnvironmentRequests<'_>,
        interval: RoundInterval,
    ) {
        let RoundInterval { last_at, now, follows_abort } = interval;
        if self.counted.is_empty() {
            // The records of processes reach back to before this leader.
            let processes = instances.iter().flat_map(|instance| &instance.processes);
            self.known_from = processes.map(|process| process.began).fold(now, SteadyTime::min);
        }

        // An instance that once had an aborted candidate looks like a victim at any later harm too.
        let victims = instances.iter().filter(|instance| {
            instance.is_victim() && (follows_abort || self.victims.contains(&instance.tag))
        });
        self.victims = victims.map(|instance| instance.tag).collect();

        for (candidates, work) in self.new_work(instances, requests, last_at) {
            self.timeline_with(candidates).push(now, work);
        }
        self.counted =
            instances.iter().map(|instance| (instance.tag, instance.latest.report.clone())).collect();
        self.exits.follow(instances, requests, now);
        self.routes =
            GroupRoutes::of(instances.iter().filter(|instance| !self.victims.contains(&instance.tag)));

        // A rollout judges the groups that it has reached, also by their stable instances.
        let held: CandidateSet =
            instances.iter().flat_map(|instance| candidates_of(instance.report())).collect();
        self.changes.retain(|change| {
            let is_reached = matches!(change.contact, ChangeContact::Wave(number) if held.contains(&number));
            !is_reached && now.since(change.before.at) <= REMEMBERED_FOR
        });
    }

    pub(super) fn stop_watching(&mut self) {
        self.changes.clear();
    }

    /// Forgets a harm that is over, so that it does not excuse the next one.
    pub(super) fn forget_until(&mut self, time: SteadyTime) {
        self.known_from = time;
        self.timeline.forget_until(time);
        self.with_candidates.values_mut().for_each(|timeline| timeline.forget_until(time));
        self.changes.retain(|change| change.before.at > time);
    }

    fn watch(
        &mut self,
        contact: ChangeContact,
        before: HarmRound,
        newest: Revision,
        ignored: BTreeSet<Measure>,
    ) {
        let work = EarlierWork::before(&self.timeline, before.at);
        let processes = self.exits.running_since(before.at);
        self.changes.push(RecentChange { contact, before, newest, ignored, work, processes });
    }

    /// The work since the round at `last_at`, by the candidates with which it was done.
    fn new_work(
        &self,
        instances: &[InstanceHistory],
        requests: EnvironmentRequests<'_>,
        last_at: SteadyTime,
    ) -> BTreeMap<CandidateSet, GroupWork> {
        let mut work: BTreeMap<_, GroupWork> = BTreeMap::new();
        for instance in instances.iter().filter(|instance| !self.victims.contains(&instance.tag)) {
            let report = instance.report();
            let earlier =
                self.counted.get(&instance.tag).map(Arc::as_ref).filter(|old| old.boot_id == report.boot_id);
            let has_news = match earlier {
                Some(earlier) => !std::ptr::eq(earlier, report),
                None => instance.processes.last().is_some_and(|process| process.began > last_at),
            };

            let held = earlier.into_iter().chain([report]).flat_map(candidates_of);
            if has_news && let Some(candidates) = requests.still_rolling(held) {
                work.entry(candidates).or_default().add(&GroupWork::of_process(earlier, report));
            }
        }
        work
    }

    fn timeline_with(&mut self, candidates: CandidateSet) -> &mut WorkTimeline {
        if candidates.is_empty() {
            &mut self.timeline
        } else {
            self.with_candidates.entry(candidates).or_default()
        }
    }
}
