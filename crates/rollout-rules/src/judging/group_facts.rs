//! What the rules know about one service group at this moment, apart from what they remember.

use super::failed_instances::GroupFailures;
use super::restarts::UnusualEnds;
use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, CohortPlaces, CohortRole, ServiceGroup};
use crate::time::seconds;
use domain::{ChurnCounts, GroupBaseline};
use std::time::Duration;

/// Where processes are recycled before a bake is over, this share of their usual lifetime counts as a whole bake.
const LIFETIME_PERCENT: u32 = 60;
/// Fewer earlier ends give no usual lifetime.
const LIFETIME_ENDS_MIN: u64 = 3;

#[derive(Debug)]
pub(crate) struct GroupFacts<'a> {
    pub(super) moment: &'a RolloutMoment<'a>,
    pub(super) group: &'a ServiceGroup,
    pub(super) places: CohortPlaces<'a>,
    /// The instances that the stage must hear from.
    pub(super) testers: Vec<&'a ClassifiedInstance>,
    pub(super) unusual: UnusualEnds<'a>,
    pub(super) failures: GroupFailures<'a>,
    pub(super) bake_time: Duration,
    /// For how long one process must run the candidate to have had a whole bake.
    pub(super) whole_run: Duration,
}

impl<'a> GroupFacts<'a> {
    pub(super) fn new(
        group: &'a ServiceGroup,
        baseline: &GroupBaseline,
        moment: &'a RolloutMoment<'a>,
    ) -> Self {
        let places = CohortPlaces::of(group, moment.stage(), baseline.has_baked, moment);

        // A late service group makes up for the first stage.
        let missed_bake = if places.is_late { moment.plan.stages[0].bake_seconds } else { 0 };
        let bake_time = seconds(moment.stage().bake_seconds.max(missed_bake));
        let whole_run = usual_lifetime(baseline.churn)
            .map_or(bake_time, |lifetime| bake_time.min(lifetime * LIFETIME_PERCENT / 100));

        let unusual = UnusualEnds::find(group, baseline.churn, bake_time, moment);
        let failures = GroupFailures::of(group, &unusual.crashes);
        let testers = group.with_role(CohortRole::Tester);
        Self { moment, group, places, testers, unusual, failures, bake_time, whole_run }
    }
}

fn usual_lifetime(earlier: ChurnCounts) -> Option<Duration> {
    let ends = u64::from(earlier.goodbyes) + u64::from(earlier.deaths);
    (ends >= LIFETIME_ENDS_MIN).then(|| Duration::from_millis(earlier.observed_ms / ends))
}
