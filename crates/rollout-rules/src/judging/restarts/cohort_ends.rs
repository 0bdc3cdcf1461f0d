//! The processes of a service group that ended while they had the change.

use crate::observations::{EndKind, RolloutMoment};
use crate::rule_set::RuleSet;
use crate::survey::{CandidateRun, ClassifiedInstance, ServiceGroup, is_left_to_newer_rollout};
use crate::thresholds::restarts::{COUNTED_BAKES, COUNTED_TIME_MIN, KNOWN_PAST};
use crate::time::SteadyTime;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(crate) struct CohortEnd<'a> {
    pub(crate) instance: &'a ClassifiedInstance,
    pub(crate) kind: EndKind,
    pub(crate) process_began: SteadyTime,
    pub(crate) at: SteadyTime,
    pub(crate) run: CandidateRun,
}

#[derive(Debug, Default)]
pub(super) struct CohortEnds<'a> {
    pub(super) counted_from: SteadyTime,
    /// The time for which all processes together have run the change since then.
    pub(super) running_time: Duration,
    pub(super) crashes: Vec<CohortEnd<'a>>,
    pub(super) shutdowns: Vec<CohortEnd<'a>>,
    /// The instances that may have crashed.
    pub(super) overdue: Vec<&'a ClassifiedInstance>,
}

impl<'a> CohortEnds<'a> {
    /// Rule `counted_ends`: ends count over the present stage. In a long one, only the last ten minutes or two bakes
    /// count, so that a burst stands out.
    pub(super) fn collect(group: &'a ServiceGroup, moment: &RolloutMoment<'_>, bake: Duration) -> Self {
        let counted_time = (COUNTED_BAKES * bake).clamp(COUNTED_TIME_MIN, KNOWN_PAST);
        let counted_from = moment.stage_began.max(moment.now - counted_time);
        let mut ends = Self { counted_from, ..Self::default() };

        for instance in group.instances.iter().filter(|instance| instance.is_judged) {
            for (process, run) in instance.runs() {
                let Some(run) = run else { continue };
                ends.running_time +=
                    process.ended_at().unwrap_or(moment.now).since(run.began.max(counted_from));

                if let Some(end) = process.end
                    && end.at >= counted_from
                    && !instance.other_changes.explain_end(end.at)
                    && !is_left_to_newer_rollout(&instance.history, process, moment)
                {
                    let end =
                        CohortEnd { instance, kind: end.kind, process_began: process.began, at: end.at, run };
                    ends.add(end, moment.rules);
                }
            }
        }

        // One instance may have crashed just before the rollout. For several, the change is the likelier cause.
        if ends.crashes.len() == 1 {
            ends.crashes.retain(|crash| !crash.run.is_uncertain);
        }
        ends
    }

    fn add(&mut self, end: CohortEnd<'a>, rules: RuleSet) {
        let counts =
            if end.kind == EndKind::Shutdown { rules.counts_shutdowns() } else { rules.counts_crashes() };
        if !counts {
            return;
        }

        match end.kind {
            EndKind::Shutdown => self.shutdowns.push(end),
            EndKind::CrashAndRestart => self.crashes.push(end),
            EndKind::Silence if end.instance.is_lost => self.crashes.push(end),
            EndKind::Silence | EndKind::Suspected => self.overdue.push(end.instance),
        }
    }
}
