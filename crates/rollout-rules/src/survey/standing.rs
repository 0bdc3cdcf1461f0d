//! How an instance is shown in the progress of a rollout. No decision depends on this.

use super::instance::{ClassifiedInstance, CohortRole};
use crate::observations::{EndKind, OVERDUE, RolloutMoment};
use domain::{CohortStanding, Sickness};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum StandingCause<'a> {
    /// The words of the instance. They may quote a document.
    OwnWords(&'a str),
    Symptom(Sickness),
}

impl ClassifiedInstance {
    /// `None` if it has left without a failure.
    pub fn standing(
        &self,
        moment: &RolloutMoment<'_>,
    ) -> Option<(CohortStanding, Option<StandingCause<'_>>)> {
        let is_running = self.is_in_cohort() && self.silent_for() < OVERDUE && self.is_ready_with_change();
        let lasting_symptom = self.membership.unhealthy.filter(|_| !(self.is_judged && is_running));

        Some(if self.role() == CohortRole::Rejecting {
            let words = self.rejection.as_deref().filter(|words| !words.is_empty());
            (CohortStanding::Rejected, words.map(StandingCause::OwnWords))
        } else if self.has_crashed(EndKind::CrashAndRestart, moment) {
            (CohortStanding::Restarted, self.report().vitals.crash.as_deref().map(StandingCause::OwnWords))
        } else if self.is_gone {
            return None;
        } else if self.is_lost && self.has_crashed(EndKind::Silence, moment) {
            (CohortStanding::Lost, None)
        } else if let Some(symptom) = lasting_symptom {
            (CohortStanding::Sick, Some(StandingCause::Symptom(symptom)))
        } else if !self.is_in_cohort() {
            (CohortStanding::Stable, None)
        } else if self.history.latest.is_duplicate {
            (CohortStanding::Restarted, Some(StandingCause::Symptom(Sickness::Duplicate)))
        } else if self.is_lost {
            (CohortStanding::Sick, Some(StandingCause::Symptom(Sickness::Silent)))
        } else if is_running {
            (CohortStanding::Applied, None)
        } else {
            (CohortStanding::Pending, None)
        })
    }

    /// Whether a process ended in this way in the present stage, with the change.
    fn has_crashed(&self, kind: EndKind, moment: &RolloutMoment<'_>) -> bool {
        self.is_judged
            && self.runs().any(|(process, run)| {
                process.end.is_some_and(|end| end.kind == kind && end.at >= moment.stage_began)
                    && run.is_some_and(|run| !run.is_uncertain || kind == EndKind::Silence)
            })
    }
}
