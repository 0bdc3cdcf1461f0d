//! What the rules know about one service group at this moment, apart from what they remember.

use super::failed_instances::GroupFailures;
use super::restarts::UnusualEnds;
use crate::observations::{IgnoredRoutes, RolloutMoment};
use crate::survey::{ClassifiedInstance, CohortPlaces, CohortRole, PaceRoom, ServiceGroup};
use crate::thresholds::instances::CRASH_LOOP_PAUSE_MAX;
use crate::thresholds::stages::{LIFETIME_ENDS_MIN, LIFETIME_PERCENT};
use crate::time::{SteadyTime, seconds};
use domain::{ChurnCounts, GroupBaseline, SwitchBack};
use std::time::Duration;

#[derive(Debug)]
pub(crate) struct GroupFacts<'a> {
    pub(super) moment: &'a RolloutMoment<'a>,
    pub(super) group: &'a ServiceGroup,
    /// The room in each service.
    pub(super) pace: &'a [PaceRoom],
    pub(super) places: CohortPlaces<'a>,
    /// The instances that the stage must hear from.
    pub(super) testers: Vec<&'a ClassifiedInstance>,
    pub(super) unusual: UnusualEnds<'a>,
    pub(super) failures: GroupFailures<'a>,
    pub(super) bake_time: Duration,
    pub(super) skips_bake: bool,
    /// For how long one process must run the candidate to have had a whole bake.
    pub(super) whole_run: Duration,
    /// Whether the stage selects an instance. One that is gone still counts if the change may have ended it.
    pub(super) is_in_stage: bool,
}

impl<'a> GroupFacts<'a> {
    /// `had_unusual_ends` is what the previous decision found.
    pub(super) fn new(
        group: &'a ServiceGroup,
        pace: &'a [PaceRoom],
        baseline: &GroupBaseline,
        had_unusual_ends: bool,
        moment: &'a RolloutMoment<'a>,
    ) -> Self {
        let places = CohortPlaces::of(group, moment.stage(), baseline.has_baked, moment);

        // A late service group makes up for the first stage.
        let missed_bake = if places.is_late { moment.plan.stages[0].bake_seconds } else { 0 };
        let testers = group.with_role(CohortRole::Tester);
        let skips_bake = skips_bake(&testers, moment);
        let bake_time = seconds(if skips_bake { 0 } else { moment.stage().bake_seconds.max(missed_bake) });
        let whole_run = usual_lifetime(baseline.churn)
            .map_or(bake_time, |lifetime| bake_time.min(lifetime * LIFETIME_PERCENT / 100));

        let unusual = UnusualEnds::find(group, baseline.churn, bake_time, moment);
        let failures = GroupFailures::of(group, &unusual.crashes, moment.rules);
        let is_in_stage = group
            .selected_by(moment.stage())
            .any(|instance| !instance.is_gone || instance.is_in_cohort() || had_unusual_ends);
        Self {
            moment,
            group,
            pace,
            places,
            testers,
            unusual,
            failures,
            bake_time,
            skips_bake,
            whole_run,
            is_in_stage,
        }
    }

    /// Whether the stage takes fewer than all the instances that it selects.
    pub(super) fn takes_only_a_part(&self) -> bool {
        self.moment.stage().percent < 100 || self.places.is_late
    }

    /// What other changes are meant to break in this service.
    pub(super) fn routes_ignored_by_others(&self) -> impl Iterator<Item = &IgnoredRoutes> {
        let nearby = self.moment.routes_ignored_nearby.iter();
        nearby
            .filter(|ignored| self.group.in_cohort().any(|instance| ignored.reach(&instance.report().reads)))
    }

    /// The oldest first.
    pub(super) fn switch_backs(&self) -> impl DoubleEndedIterator<Item = &'a SwitchBack> {
        self.moment.rollout.switch_backs.iter().filter(|switch| switch.group == self.group.tag)
    }

    pub(super) fn open_switch_back(&self) -> Option<&'a SwitchBack> {
        self.switch_backs().next_back().filter(|switch| switch.ended_at.is_none())
    }

    /// Whether a change without stages had reached this service by this time.
    pub(super) fn follows_unstaged_change(&self, time: SteadyTime) -> bool {
        let mut earlier =
            self.moment.unstaged_changes.iter().filter(|change| self.moment.steady(change.at) <= time);
        self.moment.rules.suspects_unstaged_changes()
            && earlier.any(|change| {
                self.group.in_cohort().any(|instance| instance.report().reads.covers(&change.key))
            })
    }

    /// Rule `untested_group`: a service group that cannot test the change does not hold the stage.
    pub(super) fn is_untested(&self) -> bool {
        let Self { moment, group, .. } = self;
        let is_gone = group.size() == 0;

        if group.has_tried_candidate || !self.unusual.shutdowns.ends.is_empty() {
            // The change may have ended its processes. Only a service that stays away was scaled to zero.
            let mut last_reports = group.instances.iter().map(|instance| instance.process().last_report);
            return is_gone && last_reports.all(|at| moment.now.since(at) > CRASH_LOOP_PAUSE_MAX);
        }

        let has_no_cohort_yet = moment.is_before_first_stage() && self.testers.is_empty();
        let takes_no_change = group.is_all_unhealthy && self.places.is_complete();
        is_gone || has_no_cohort_yet || takes_no_change
    }
}

/// Rule `start_values_need_no_bake`: a cohort that reads the change only at its start has shown all that it can once it has
/// accepted the candidate.
fn skips_bake(testers: &[&ClassifiedInstance], moment: &RolloutMoment<'_>) -> bool {
    let mut holders = testers.iter().filter(|tester| tester.is_ready_with_change()).peekable();
    moment.may_skip_bake()
        && holders.peek().is_some()
        && holders.all(|holder| holder.reads_only_at_start(moment))
}

fn usual_lifetime(earlier: ChurnCounts) -> Option<Duration> {
    let ends = u64::from(earlier.goodbyes) + u64::from(earlier.deaths);
    (ends >= LIFETIME_ENDS_MIN).then(|| Duration::from_millis(earlier.observed_ms / ends))
}
