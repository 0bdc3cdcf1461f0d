//! When the bake of a service group begins, and when it begins again.

use super::group_facts::GroupFacts;
use super::group_verdict::GroupVerdict;
use super::restarts::CohortEnd;
use crate::observations::RolloutMoment;
use crate::survey::{CohortPlaces, awaited, names_of};
use crate::thresholds::restarts::{HANG_DETECTION_TIME, REPETITIONS_MAX, SUCCESSOR_WAIT};
use crate::time::SteadyTime;
use crate::verdict::Obstacle;
use domain::CohortTag;
use std::collections::BTreeSet;
use std::time::Duration;

/// The bake of one service group in the present stage.
#[derive(Debug, Default)]
pub(super) struct BakeMemory {
    earliest_start: SteadyTime,
    state: BakeState,
    /// The processes whose ends have made it begin again, by instance and start.
    known_ends: BTreeSet<(CohortTag, SteadyTime)>,
    /// `None` unless it has begun again in this stage.
    repetitions: Option<BakeRepetitions>,
    has_unusual_ends: bool,
}

#[derive(Debug, Default)]
enum BakeState {
    /// The cohort lacks instances.
    #[default]
    Incomplete,
    /// These instances were in the cohort when it became complete, and have not applied the change yet. Later ones are
    /// not awaited, or the bake would never begin where processes come and go.
    Switching(BTreeSet<CohortTag>),
    Begun {
        end: SteadyTime,
    },
}

/// How often the bake has begun again since the service group last could pass.
#[derive(Clone, Copy, Debug)]
struct BakeRepetitions {
    since: SteadyTime,
    count: u32,
}

impl BakeMemory {
    pub(super) fn new(earliest_start: SteadyTime) -> Self {
        Self { earliest_start, ..Self::default() }
    }

    pub(super) fn end(&self) -> Option<SteadyTime> {
        if let BakeState::Begun { end } = self.state { Some(end) } else { None }
    }

    pub(super) fn has_begun_again(&self) -> bool {
        self.repetitions.is_some()
    }

    pub(super) fn has_unusual_ends(&self) -> bool {
        self.has_unusual_ends
    }

    /// Rule `bake_begins`: the bake begins when the service group's part of the cohort is complete and runs the
    /// candidate. Returns its end, or what it waits for.
    pub(super) fn try_begin(&mut self, facts: &GroupFacts<'_>) -> Result<SteadyTime, GroupVerdict> {
        let GroupFacts { moment, places, testers, .. } = facts;
        let awaits_successor = self.has_begun_again()
            && places.has_leavers
            && moment.now.since(self.earliest_start) < SUCCESSOR_WAIT;
        match self.state {
            BakeState::Begun { end } => return Ok(end),
            BakeState::Incomplete if places.is_complete() && !awaits_successor => {
                self.state = BakeState::Switching(testers.iter().map(|tester| tester.tag()).collect());
            }
            BakeState::Incomplete | BakeState::Switching(_) => {}
        }

        let (applied, mut pending): (Vec<_>, Vec<_>) =
            testers.iter().copied().partition(|tester| tester.is_ready_with_change());
        if let BakeState::Switching(switching) = &mut self.state {
            pending.retain(|tester| switching.contains(&tester.tag()));
            for tester in applied.iter().filter(|tester| switching.remove(&tester.tag())) {
                let applied_at = tester.attempt.and_then(|attempt| attempt.applied).unwrap_or(moment.now);
                self.earliest_start = self.earliest_start.max(applied_at);
            }
        }

        if !pending.is_empty() {
            return Err(GroupVerdict::Waiting(Obstacle::NotApplied(awaited(&pending))));
        }
        if applied.is_empty() || matches!(self.state, BakeState::Incomplete) {
            self.state = BakeState::Incomplete;
            return Err(vacancy(places));
        }

        let end = self.earliest_start + facts.bake_time;
        self.state = BakeState::Begun { end };
        Ok(end)
    }

    /// Rule `bake_begins_again`: after an unusual crash or shutdown, the successor must bake too. Returns whether the
    /// bake has begun again now.
    ///
    /// `can_compare` says whether the stage leaves stable instances, in which a deploy would show too.
    pub(super) fn begin_again_after_ends(&mut self, facts: &GroupFacts<'_>, can_compare: bool) -> bool {
        self.has_unusual_ends = !facts.unusual.is_empty();

        let mut ends =
            if can_compare { facts.unusual.shutdowns.ends.clone() } else { self.beyond_one_deploy(facts) };
        ends.retain(|shutdown| self.may_come_from_bake(shutdown, facts.whole_run));
        ends.extend(&facts.unusual.crashes.ends);

        let known_before = self.known_ends.len();
        self.known_ends.extend(ends.iter().map(|end| (end.instance.tag(), end.process_began)));
        if self.known_ends.len() == known_before {
            return false;
        }

        let now = facts.moment.now;
        self.earliest_start = now;
        self.state = BakeState::Incomplete;
        self.repetitions.get_or_insert(BakeRepetitions { since: now, count: 0 }).count += 1;
        true
    }

    /// Rule `repeated_bakes`: the rollout aborts when the bake begins again for the fourth time or more, and that has
    /// gone on for as long as the timeout.
    pub(super) fn is_repeated_too_often(&self, moment: &RolloutMoment<'_>) -> bool {
        let is_endless = self.repetitions.is_some_and(|repetitions| {
            repetitions.count >= REPETITIONS_MAX && moment.now.since(repetitions.since) >= moment.timeout()
        });
        is_endless && !moment.rollout.is_paused
    }

    /// Repetitions do not add up while a healthy service group waits for others, or for a person.
    pub(super) fn record_pass(&mut self, now: SteadyTime) {
        if let Some(repetitions) = &mut self.repetitions {
            *repetitions = BakeRepetitions { since: now, count: 0 };
        }
    }

    /// Rule `one_bake_per_deploy`: without stable instances, every deploy looks unusual. It costs one more bake, and a
    /// scale-in costs none. Returns the shutdowns that still count.
    fn beyond_one_deploy<'a>(&self, facts: &GroupFacts<'a>) -> Vec<CohortEnd<'a>> {
        let shutdowns = &facts.unusual.shutdowns;
        let first_shutdown = shutdowns.ends.iter().map(|shutdown| shutdown.at).min();

        let counts = |shutdown: &CohortEnd<'_>| {
            if self.has_begun_again() {
                shutdowns.repeated > 0 && first_shutdown.is_some_and(|first| shutdown.process_began >= first)
            } else {
                shutdowns.replaced > 0
            }
        };
        shutdowns.ends.iter().copied().filter(counts).collect()
    }

    /// A process that had a whole bake, and stopped well after it, says nothing against the change.
    fn may_come_from_bake(&self, shutdown: &CohortEnd<'_>, whole_run: Duration) -> bool {
        self.end().is_none_or(|end| shutdown.at < end + HANG_DETECTION_TIME)
            || shutdown.run.healthy_for.is_none_or(|run| run < whole_run)
    }
}

/// The verdict on a service group whose part of the cohort lacks instances.
pub(super) fn vacancy(places: &CohortPlaces<'_>) -> GroupVerdict {
    if places.vacant > 0 && !places.eligible.is_empty() {
        GroupVerdict::Admitting
    } else if !places.victims.is_empty() {
        GroupVerdict::Waiting(Obstacle::FailingVictims(names_of(&places.victims)))
    } else if places.expects_more {
        GroupVerdict::Waiting(Obstacle::BusyInstances)
    } else {
        GroupVerdict::Waiting(Obstacle::NoHealthyInstance)
    }
}
