//! The result of both tests, for crashes and for shutdowns.

use super::cohort_ends::CohortEnds;
use super::crashes::UnusualCrashes;
use super::shutdowns::UnusualShutdowns;
use super::usual_rate::ExpectedEnds;
use crate::observations::RolloutMoment;
use crate::survey::{ServiceGroup, names_of};
use crate::thresholds::restarts::CONSTANT_TURNOVER_ENDS;
use crate::verdict::NameSample;
use domain::{ChurnCounts, InstanceName};
use std::time::Duration;

#[derive(Debug, Default)]
pub(crate) struct UnusualEnds<'a> {
    pub(crate) crashes: UnusualCrashes<'a>,
    pub(crate) shutdowns: UnusualShutdowns<'a>,
    pub(crate) has_constant_turnover: bool,
}

impl<'a> UnusualEnds<'a> {
    /// `earlier` are the ends from before the rollout.
    pub(crate) fn find(
        group: &'a ServiceGroup,
        earlier: ChurnCounts,
        bake: Duration,
        moment: &RolloutMoment<'_>,
    ) -> Self {
        let cohort = CohortEnds::collect(group, moment, bake);
        let certain_ends = cohort.crashes.len() + cohort.shutdowns.len();
        if certain_ends == 0 && cohort.overdue.is_empty() {
            return Self::default();
        }

        let expected = ExpectedEnds::of(group, &cohort, earlier, moment);
        Self {
            crashes: UnusualCrashes::find(group, &cohort, expected.crashes),
            shutdowns: UnusualShutdowns::find(group, cohort.shutdowns, expected.shutdowns, bake),
            has_constant_turnover: certain_ends >= CONSTANT_TURNOVER_ENDS,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.crashes.ends.is_empty() && self.shutdowns.ends.is_empty()
    }

    pub(crate) fn instances(&self) -> NameSample<InstanceName> {
        let ends = self.shutdowns.ends.iter().chain(&self.crashes.ends);
        names_of(&ends.map(|end| end.instance).collect::<Vec<_>>())
    }
}
