//! How an instance is shown in the progress of a rollout. No decision depends on this.

use super::instance::{ClassifiedInstance, CohortRole};
use crate::observations::{EndKind, RolloutMoment};
use crate::thresholds::instances::OVERDUE;
use domain::{CohortStatus, Sickness};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum StatusCause<'a> {
    /// The words of the instance. They may quote a document.
    OwnWords(&'a str),
    Symptom(Sickness),
}

impl ClassifiedInstance {
    /// `None` if it has left without a failure.
    pub fn status(&self, moment: &RolloutMoment<'_>) -> Option<(CohortStatus, Option<StatusCause<'_>>)> {
        let is_running = self.is_in_cohort() && self.silent_for() < OVERDUE && self.is_ready_with_change();
        let lasting_symptom = self.membership.unhealthy.filter(|_| !(self.is_judged && is_running));

        Some(if self.role() == CohortRole::Rejecting {
            let words = self.rejection.as_deref().filter(|words| !words.is_empty());
            (CohortStatus::Rejected, words.map(StatusCause::OwnWords))
        } else if self.has_crashed(EndKind::CrashAndRestart, moment) {
            (CohortStatus::Restarted, self.report().vitals.crash.as_deref().map(StatusCause::OwnWords))
        } else if self.is_gone {
            return None;
        } else if self.is_lost && self.has_crashed(EndKind::Silence, moment) {
            (CohortStatus::Lost, None)
        } else if let Some(symptom) = lasting_symptom {
            (CohortStatus::Sick, Some(StatusCause::Symptom(symptom)))
        } else if !self.is_in_cohort() || self.is_switched_back {
            (CohortStatus::Stable, None)
        } else if self.history.latest.is_duplicate {
            (CohortStatus::Restarted, Some(StatusCause::Symptom(Sickness::Duplicate)))
        } else if self.is_lost {
            (CohortStatus::Sick, Some(StatusCause::Symptom(Sickness::Silent)))
        } else if is_running {
            (CohortStatus::Applied, None)
        } else {
            (CohortStatus::Pending, None)
        })
    }

    /// Whether a process ended in this way in the present stage, with the change.
    fn has_crashed(&self, kind: EndKind, moment: &RolloutMoment<'_>) -> bool {
        self.is_judged
            && self.runs().any(|(process, run)| {
                process.end.is_some_and(|end| {
                    end.kind == kind
                        && end.at >= moment.stage_began
                        && !self.other_changes.explain_end(end.at)
                }) && run.is_some_and(|run| !run.is_uncertain || kind == EndKind::Silence)
            })
    }
}
