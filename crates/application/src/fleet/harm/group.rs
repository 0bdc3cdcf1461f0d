//! One service group: its recent work and exits, and the changes that are being watched in it.

use super::exits::GroupExits;
use super::symptoms::{EarlierWork, RecentWork};
use super::timeline::{GroupWork, SPANS, WATCHED_FOR, WorkTimeline};
use domain::{CohortTag, HarmSymptom, KeyFilter, Revision};
use rollout_rules::{InstanceHistory, InstanceReport, SteadyTime};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A version counts as good if it was written at least this long before the harm showed.
const PROVEN_AFTER: Duration = Duration::from_secs(30);

/// One look of the leader at an environment.
#[derive(Clone, Copy)]
pub(super) struct HarmRound {
    pub(super) at: SteadyTime,
    pub(super) revision: Revision,
}

pub(super) struct WatchedGroup {
    /// Its label `service`.
    pub(super) service: Option<String>,
    pub(super) reads: Arc<KeyFilter>,
    pub(super) first_seen: SteadyTime,
    pub(super) timeline: WorkTimeline,
    pub(super) exits: GroupExits,
    /// The past before this time is unknown, or belongs to a harm that is over.
    known_from: SteadyTime,
    /// The reports up to which work is counted.
    counted: BTreeMap<CohortTag, Arc<InstanceReport>>,
    /// The oldest first.
    changes: Vec<RecentChange>,
}

/// The writes between two rounds.
struct RecentChange {
    before: HarmRound,
    work: EarlierWork,
    processes: usize,
}

pub(super) struct HarmFinding {
    pub(super) symptom: HarmSymptom,
    /// The changes after this revision may be the cause.
    pub(super) after: Revision,
    /// The versions up to this revision have run well for a while.
    pub(super) proven: Revision,
}

impl WatchedGroup {
    pub(super) fn new(service: Option<String>, reads: Arc<KeyFilter>, now: SteadyTime) -> Self {
        Self {
            service,
            reads,
            first_seen: now,
            timeline: WorkTimeline::default(),
            exits: GroupExits::default(),
            known_from: now,
            counted: BTreeMap::new(),
            changes: Vec::new(),
        }
    }

    /// Keeps the past for a change after this round. Must be called before [`Self::follow`].
    pub(super) fn watch(&mut self, before: HarmRound) {
        let work = EarlierWork::before(&self.timeline, before.at);
        self.changes.push(RecentChange { before, work, processes: self.exits.running_since(before.at) });
    }

    /// Takes note of what has happened since the round at `last_at`.
    pub(super) fn follow(&mut self, instances: &[InstanceHistory], last_at: SteadyTime, now: SteadyTime) {
        if self.counted.is_empty() {
            // The records of processes reach back to before this leader.
            let processes = instances.iter().flat_map(|instance| &instance.processes);
            self.known_from = processes.map(|process| process.began).fold(now, SteadyTime::min);
        }

        let mut work = GroupWork::default();
        for instance in instances {
            let report = instance.report();
            let earlier =
                self.counted.get(&instance.tag).map(Arc::as_ref).filter(|old| old.boot_id == report.boot_id);
            let has_news = match earlier {
                Some(earlier) => !std::ptr::eq(earlier, report),
                None => instance.processes.last().is_some_and(|process| process.began > last_at),
            };
            // The harm of a candidate is a matter for its rollout.
            let is_in_rollout =
                instance.is_victim || has_candidate(report) || earlier.is_some_and(has_candidate);
            if has_news && !is_in_rollout {
                work.add(&GroupWork::of_process(earlier, report));
            }
        }

        self.counted =
            instances.iter().map(|instance| (instance.tag, instance.latest.report.clone())).collect();
        self.timeline.push(now, work);
        self.exits.follow(instances, now);
        self.changes.retain(|change| last_at.since(change.before.at) <= WATCHED_FOR);
    }

    /// The harm since the oldest change before which the group was better.
    pub(super) fn finding(&self, round: HarmRound) -> Option<HarmFinding> {
        let oldest = self.changes.first()?.before.at;
        let spans = SPANS.into_iter().filter(|span| round.at - *span >= oldest);
        let recent: Vec<_> = spans.map(|span| RecentWork::of(&self.timeline, round.at, span)).collect();

        self.changes.iter().find_map(|change| {
            let HarmRound { at: changed, revision: after } = change.before;
            let finding_of = |symptom, began: SteadyTime| {
                let mut rounds = self.changes.iter().map(|watched| watched.before);
                let unproven = rounds.find(|before| before.at > began - PROVEN_AFTER);
                HarmFinding { symptom, after, proven: unproven.unwrap_or(round).revision.max(after) }
            };

            if let Some(symptom) = self.exits.symptom(self.known_from, changed, change.processes, round.at) {
                return Some(finding_of(symptom, self.exits.first_after(changed).unwrap_or(changed)));
            }
            let mut since_change = recent.iter().filter(|work| work.began >= changed);
            since_change.find_map(|work| Some(finding_of(work.symptom(&change.work)?, work.began)))
        })
    }

    pub(super) fn stop_watching(&mut self) {
        self.changes.clear();
    }

    /// Forgets a harm that is over, so that it does not excuse the next one.
    pub(super) fn forget_until(&mut self, time: SteadyTime) {
        self.known_from = time;
        self.timeline.forget_until(time);
        self.changes.retain(|change| change.before.at > time);
    }
}

fn has_candidate(report: &InstanceReport) -> bool {
    !report.changes.is_empty() || !report.vitals.pending.is_empty()
}
