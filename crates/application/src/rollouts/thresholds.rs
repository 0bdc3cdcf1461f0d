//! Cohorts before format version 4: an instance is a member if the hash of its id is below a threshold. They know no
//! groups and no pace. A rollout that began in this way ends in this way.

use crate::cohorts::{FleetSurvey, RolloutMoment, count};
use domain::{CohortPlacement, Rollout};

/// The placement of the stage with this index. It covers the stage's share of the instances that are present.
///
/// If `is_partial`, many instances may not have reported yet, and the first of a few known ones can rank behind most of
/// the fleet. A threshold then covers at most twice the stage's share of all ranks.
pub(super) fn placement(
    moment: &RolloutMoment<'_>,
    survey: &FleetSurvey,
    index: usize,
    is_partial: bool,
) -> CohortPlacement {
    let rollout = moment.rollout;
    let stage = &moment.plan.stages[index];
    let present = || survey.readers().filter(|one| one.history.is_present());
    let rank_of = |one: &crate::cohorts::KeyReader| {
        let identity = &one.report().identity;
        stage.selects(&identity.labels).then(|| Rollout::rank(rollout.revision, &identity.name))
    };
    let has_healthy = present().any(|one| one.sickness.is_none());
    let ranks = present().filter(|one| one.sickness.is_none() || !has_healthy).filter_map(rank_of).collect();
    let threshold = threshold(ranks, stage.percent, is_partial)
        .max(rollout.stages.get(index).map_or(0, |begun| begun.threshold));
    let members =
        present().filter(|one| one.is_member() || rank_of(one).is_some_and(|rank| rank < threshold));
    CohortPlacement { after: rollout.stepped, stage: index, threshold, expected: count(members.count()) }
}

fn threshold(mut ranks: Vec<u64>, percent: u8, is_partial: bool) -> u64 {
    if percent == 100 {
        return u64::MAX;
    }
    ranks.sort_unstable();
    ranks.truncate((ranks.len() * usize::from(percent)).div_ceil(100));
    let ceiling = if is_partial { u64::MAX / 100 * u64::from(percent) } else { u64::MAX };
    ranks.last().map_or(0, |rank| rank + 1).min(ceiling)
}

/// The placement that the present stage needs before it can pass, if any.
pub(super) fn repair(
    moment: &RolloutMoment<'_>,
    survey: &FleetSurvey,
    is_partial: bool,
    may_widen: bool,
) -> Option<CohortPlacement> {
    let rollout = moment.rollout;
    let Some(begun) = rollout.stages.last() else { return Some(placement(moment, survey, 0, is_partial)) };
    let stage = rollout.stages.len() - 1;
    let mut members = survey.readers().filter(|one| one.is_member());
    let has_left = !is_partial && members.all(|one| one.is_gone() || one.is_lost(moment));
    if begun.expected == 0 || (has_left && may_widen) {
        return Some(placement(moment, survey, stage, is_partial)).filter(|wider| {
            wider.expected > 0 && (begun.expected == 0 || wider.threshold > begun.threshold)
        });
    }
    // The clock of the leader before was ahead. The minimum bake would last until this one has caught up.
    let again = CohortPlacement {
        after: rollout.stepped,
        stage,
        threshold: begun.threshold,
        expected: begun.expected,
    };
    (begun.at.0 > moment.time.0.saturating_add(1000)).then_some(again)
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
