//! All that is known about a stage once each service group is judged.

use super::group_judgement::GroupJudgement;
use super::group_verdict::GroupVerdict;
use crate::observations::{LeaderKnowledge, RolloutMoment};
use crate::survey::FleetSurvey;

#[derive(Clone, Copy, Debug)]
pub(crate) struct StageEvidence<'a> {
    pub(crate) moment: &'a RolloutMoment<'a>,
    pub(crate) leader: LeaderKnowledge,
    pub(crate) survey: &'a FleetSurvey,
    pub(crate) groups: &'a [GroupJudgement<'a>],
}

impl StageEvidence<'_> {
    pub(crate) fn verdicts(&self) -> impl Iterator<Item = &GroupVerdict> {
        self.groups.iter().map(|judgement| &judgement.verdict)
    }

    pub(crate) fn any_group_is(&self, wanted: &GroupVerdict) -> bool {
        self.verdicts().any(|verdict| verdict == wanted)
    }

    /// Whether every service group of the stage reads the change only at its start.
    pub(crate) fn skips_bake(&self) -> bool {
        let mut tested = self.groups.iter().filter(|group| group.verdict != GroupVerdict::Untested);
        self.survey.at_start.are_all && !self.is_untested() && tested.all(|group| group.skips_bake)
    }

    /// Whether no instance tests the change in this stage.
    pub(crate) fn is_untested(&self) -> bool {
        self.verdicts().all(|verdict| *verdict == GroupVerdict::Untested)
    }
}
