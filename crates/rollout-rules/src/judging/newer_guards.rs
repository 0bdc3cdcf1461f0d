//! Several guards that watch one environment. They see the same failures, and only one change may be the cause.

use super::evidence::StageEvidence;
use crate::observations::{NewerGuards, RolloutMoment};
use crate::survey::ClassifiedInstance;
use crate::thresholds::guards::{FRESH_JUDGEMENT_TIME, NEWER_GUARD_WAIT};
use crate::time::SteadyTime;
use crate::verdict::{HoldReason, StageVerdict};

#[derive(Debug, Default)]
pub(crate) struct GuardOrderMemory {
    first_failure: Option<SteadyTime>,
}

impl GuardOrderMemory {
    /// Rule `newest_guard_first`: a guard does not undo its change while a newer one fails too, or may be about to.
    pub(crate) fn yield_to(
        &mut self,
        newer: NewerGuards,
        verdict: StageVerdict,
        moment: &RolloutMoment<'_>,
    ) -> StageVerdict {
        if !matches!(verdict, StageVerdict::Abort(_)) {
            return verdict;
        }

        let has_failed_for = moment.now.since(*self.first_failure.get_or_insert(moment.now));
        let yields = match newer {
            NewerGuards::Absent => false,
            NewerGuards::Calm => has_failed_for < NEWER_GUARD_WAIT,
            NewerGuards::Failing => true,
        };
        if yields { StageVerdict::Hold(HoldReason::NewerGuard) } else { verdict }
    }
}

/// Whether the guard has only just begun to judge afresh. The stopped change may have been the wrong suspect, so the guard
/// must not pass yet. The timeout keeps a series of stops from prolonging it for ever.
pub(super) fn judges_afresh(evidence: &StageEvidence<'_>) -> bool {
    let moment = evidence.moment;
    evidence.survey.last_stop.is_some_and(|stop| {
        moment.now < (stop.recovered_at + FRESH_JUDGEMENT_TIME).min(moment.guard_end() + moment.timeout())
    })
}

/// Whether an instance fails under a newer candidate. If it still fails after the abort of that rollout, the guarded change
/// is the cause, so the guard must not pass yet.
pub(super) fn awaits_newer_rollout(evidence: &StageEvidence<'_>) -> bool {
    let moment = evidence.moment;
    let fails_with_other = |instance: &ClassifiedInstance| {
        let mut others = instance.report().candidates().filter(|number| *number != moment.candidate());
        let work = instance.history.work.as_ref();
        instance.other_changes.explain_present
            && work.is_some_and(|work| others.any(|number| work.is_worse_than_before(number)))
    };
    moment.now < moment.guard_end() + moment.timeout() && evidence.survey.instances().any(fails_with_other)
}
