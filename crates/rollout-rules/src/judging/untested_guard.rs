//! A guard that found no failure only because there was nothing to watch.

use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, FleetSurvey, StartRole};
use crate::thresholds::guards::{BUSY_EVENTS_PER_SECOND, IDLE_AFTER};
use crate::time::SteadyTime;
use domain::{Measure, UntestedGuard};

#[derive(Debug, Default)]
pub(crate) struct ActivityMemory {
    /// The last report of any reader that had finished work.
    last_work: Option<SteadyTime>,
}

impl ActivityMemory {
    pub(crate) fn observe(&mut self, survey: &FleetSurvey) {
        let working = survey.instances().filter(|instance| {
            instance.history.has_work() && instance.start_role() != Some(StartRole::Earlier)
        });
        self.last_work = self.last_work.max(working.map(|instance| instance.process().last_report).max());
    }

    /// Rule `untested_guard`: a guard is untested if no instance runs at its end, or if its instances count their work
    /// and had none. Readers that were busy must still have work at the end; for others, any work in the guard will do.
    pub(crate) fn untested_guard(
        &self,
        survey: &FleetSurvey,
        moment: &RolloutMoment<'_>,
    ) -> Option<UntestedGuard> {
        let was_busy = earlier_work_per_second(survey, moment) >= BUSY_EVENTS_PER_SECOND
            && !moment.plan.ignores(Measure::Traffic)
            && !moment.concerns_only_starts();
        let is_tested_by_checks = !moment.plan.checks.is_empty() && !was_busy;
        if is_tested_by_checks {
            return None;
        }

        let recently = moment.now - IDLE_AFTER;
        let needs_work_since = if was_busy { recently } else { recently.min(moment.stage_began) };
        let lacks_work = survey.instances().any(counts_work) && self.last_work < Some(needs_work_since);

        let has_instances = survey.instances().any(|instance| instance.history.is_present());
        (!has_instances || lacks_work).then_some(UntestedGuard {
            has_instances,
            was_busy,
            lacks_start: false,
        })
    }
}

fn counts_work(instance: &ClassifiedInstance) -> bool {
    instance.history.work.as_ref().is_some_and(|work| work.total().work_elapsed_ms > 0)
}

/// Of all readers together, before they took the candidate.
fn earlier_work_per_second(survey: &FleetSurvey, moment: &RolloutMoment<'_>) -> f64 {
    let takers = survey.instances().filter(|instance| instance.history.has_tried(moment.candidate()));
    let pasts = takers.filter_map(|instance| instance.history.work.as_ref()?.without(moment.candidate()));
    pasts.map(|past| past.per_second(past.work.finished)).sum()
}
