//! What happens to a change that no instance tests.

use super::evidence::StageEvidence;
use crate::thresholds::stages::READER_WAIT;
use crate::verdict::{AbortReason, EmptyCohort, NameSample};
use domain::UntestedRule;

/// Rule `empty_cohort`: a stage without instances passes only where nothing changes, or if the plan allows untested keys
/// and it is certain that nobody reads them. Where Guardian has chosen the order, the later stages still test the change.
pub(super) fn empty_cohort(evidence: &StageEvidence<'_>) -> Option<EmptyCohort> {
    let StageEvidence { moment, survey, leader, .. } = evidence;
    if moment.is_guard() || moment.is_before_first_stage() || !evidence.is_untested() {
        return None;
    }

    let stage = moment.stage();
    let changes_nothing = !survey.changed_environments.iter().any(|name| stage.reaches(name));
    if changes_nothing {
        return None;
    }

    if survey.groups.iter().any(|group| group.is_all_unhealthy && group.share(stage) > 0) {
        Some(EmptyCohort::OnlyUnhealthy)
    } else if survey.read_environments.iter().any(|name| stage.reaches(name)) {
        (!moment.is_before_production()).then_some(EmptyCohort::NoneSelected)
    } else if moment.plan.untested != Some(UntestedRule::Allow) && !moment.is_ordered_stage() {
        let keys = moment.request.changed_layers().map(|layer| &layer.key);
        Some(EmptyCohort::NoReaders(NameSample::of(keys.collect())))
    } else if leader.hears_all_nodes || (moment.is_automatic && leader.is_settled_for >= READER_WAIT) {
        None
    } else {
        Some(EmptyCohort::NodesUnheard)
    }
}

/// Rule `refused_untested_keys`: with `untested: refuse`, the first stage does not begin if any key is untested.
/// A stage does not pass either if a key has stayed unused.
pub(crate) fn refused_untested_keys(evidence: &StageEvidence<'_>, has_passed: bool) -> Option<AbortReason> {
    let StageEvidence { moment, survey, .. } = evidence;
    let keys = if moment.is_before_first_stage() {
        &survey.untested
    } else if has_passed {
        &survey.unused
    } else {
        return None;
    };

    (moment.plan.untested == Some(UntestedRule::Refuse) && !keys.is_empty())
        .then(|| AbortReason::UntestedKeys(NameSample::of(keys.iter().map(|id| &id.key).collect())))
}
