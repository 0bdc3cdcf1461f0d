//! Cohorts before format version 4: an instance is in the cohort if the hash of its id, its *rank*, is below a threshold.
//! They know no service groups and no pace. A rollout that began in this way ends in this way.

use crate::judging::{GroupVerdict, StageEvidence};
use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, count};
use crate::thresholds::stages::WIDENINGS_MAX;
use domain::{CohortPlacement, Rollout};
use std::collections::BTreeSet;

/// The rank thresholds that the present stage has had.
#[derive(Debug, Default)]
pub(super) struct PlacementMemory(BTreeSet<u64>);

/// Rule `threshold_cohort`: the threshold of a stage covers its share of the healthy instances that are present.
pub(super) fn placement(evidence: &StageEvidence<'_>, stage_index: usize) -> CohortPlacement {
    let rollout = evidence.moment.rollout;
    let stage = &evidence.moment.plan.stages[stage_index];
    let present = || evidence.survey.instances().filter(|instance| instance.history.is_present());
    let rank_of = |instance: &ClassifiedInstance| {
        stage
            .selects(&instance.report().identity.labels)
            .then(|| Rollout::rank(rollout.revision, instance.name()))
    };

    let has_healthy = present().any(ClassifiedInstance::is_healthy_by_itself);
    let ranks = present()
        .filter(|instance| instance.is_healthy_by_itself() || !has_healthy)
        .filter_map(rank_of)
        .collect();
    let threshold_so_far = rollout.stages.get(stage_index).map_or(0, |begun| begun.threshold);
    let threshold = threshold(ranks, stage.percent, evidence.leader.may_lack_instances).max(threshold_so_far);

    let cohort = present()
        .filter(|instance| instance.is_in_cohort() || rank_of(instance).is_some_and(|rank| rank < threshold));
    CohortPlacement { after: rollout.stepped, stage: stage_index, threshold, expected: count(cohort.count()) }
}

impl PlacementMemory {
    pub(super) fn observe(&mut self, moment: &RolloutMoment<'_>) {
        self.0.extend(moment.rollout.stages.last().map(|begun| begun.threshold));
    }

    /// The placement that the present stage needs before it can pass, if any.
    pub(super) fn correction(&self, evidence: &StageEvidence<'_>) -> Option<CohortPlacement> {
        let moment = evidence.moment;
        let stage = moment.stage_index();
        let Some(begun) = moment.rollout.stages.last() else { return Some(placement(evidence, stage)) };

        let was_empty = begun.expected == 0;
        if was_empty || self.must_widen(evidence) {
            let wider = placement(evidence, stage);
            return (wider.expected > 0 && (was_empty || wider.threshold > begun.threshold)).then_some(wider);
        }

        moment.is_stage_start_in_future().then_some(CohortPlacement {
            after: moment.rollout.stepped,
            stage,
            threshold: begun.threshold,
            expected: begun.expected,
        })
    }

    fn must_widen(&self, evidence: &StageEvidence<'_>) -> bool {
        let mut cohort = evidence.survey.instances().filter(|instance| instance.is_in_cohort());
        let has_left = !evidence.leader.may_lack_instances
            && cohort.all(|instance| instance.is_gone || instance.is_lost);

        has_left && self.0.len() <= WIDENINGS_MAX && !evidence.verdicts().any(GroupVerdict::is_suspicious)
    }
}

/// If instances may be missing, the first of a few known ones can rank behind most of the fleet. The threshold then covers
/// at most twice the stage's share of all ranks, which end at half of `u64::MAX`.
fn threshold(mut ranks: Vec<u64>, percent: u8, may_lack_instances: bool) -> u64 {
    if percent == 100 {
        return u64::MAX;
    }

    ranks.sort_unstable();
    ranks.truncate((ranks.len() * usize::from(percent)).div_ceil(100));

    let ceiling = if may_lack_instances { u64::MAX / 100 * u64::from(percent) } else { u64::MAX };
    ranks.last().map_or(0, |rank| rank + 1).min(ceiling)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_known_instances_do_not_open_a_small_stage_to_the_rest() {
        let last = u64::MAX / 2;
        assert!(threshold(vec![last], 1, false) > last);
        assert!(threshold(vec![last], 1, true) < last / 40);
    }
}
