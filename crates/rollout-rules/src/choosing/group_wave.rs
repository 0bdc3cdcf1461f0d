//! One service group's part of a wave: who joins the cohort, and who loses a place.

use crate::judging::{GroupJudgement, GroupVerdict};
use crate::observations::RolloutMoment;
use crate::rule_set::RuleSet;
use crate::survey::{
    ClassifiedInstance, CohortPlaces, PaceRoom, ServiceGroup, Workload, Workloads, count,
    serves_earlier_configs,
};
use domain::{GroupBaseline, Rollout};
use std::cmp::Reverse;

#[derive(Debug)]
pub(super) struct GroupWave<'a> {
    pub(super) group: &'a ServiceGroup,
    pub(super) baseline: GroupBaseline,
    pub(super) admitted: Vec<&'a ClassifiedInstance>,
    pub(super) removed: Vec<&'a ClassifiedInstance>,
    /// The size of its part of the cohort, once that is complete.
    pub(super) expected: usize,
    /// Whether it is worth a command at once.
    pub(super) is_urgent: bool,
    /// Whether no healthy instance is left to admit, and nothing speaks against further ones.
    pub(super) admits_everyone: bool,
}

impl<'a> GroupWave<'a> {
    /// Takes the room that it uses out of `pace`, which the service groups of one service share.
    pub(super) fn choose(
        judgement: &GroupJudgement<'a>,
        stage_index: usize,
        pace: &mut [PaceRoom],
        moment: &RolloutMoment<'a>,
    ) -> Self {
        let group = judgement.group;
        let begins_stage = stage_index == moment.rollout.stages.len();
        let baseline = next_baseline(judgement, begins_stage, moment);
        let mut places =
            CohortPlaces::of(group, &moment.plan.stages[stage_index], baseline.has_baked, moment);
        let mut wave = Self {
            group,
            admitted: Vec::new(),
            removed: Vec::new(),
            expected: places.taken + places.vacant,
            is_urgent: baseline.has_baked && !judgement.baseline.has_baked,
            admits_everyone: false,
            baseline,
        };
        if judgement.verdict.is_suspicious() {
            return wave;
        }

        // After an unusual end, the place is for the successor, whose fate tells a deploy from a restart loop.
        let awaits_successor = !begins_stage && judgement.has_unusual_ends && places.expects_successor;
        if !awaits_successor {
            let was_complete =
                !places.freed.is_empty() || judgement.bake_end.is_some() || judgement.has_unusual_ends;
            let is_replacing = was_complete && !begins_stage;
            if places.vacant > 0 {
                let workloads = Workloads::of(group);
                places.eligible.sort_by_cached_key(|instance| {
                    let is_successor = is_replacing
                        && judgement.has_unusual_ends
                        && instance.process().began > moment.stage_began;
                    let workload = (!is_successor).then(|| workloads.of_instance(instance));
                    admission_order(instance, workload, is_replacing, moment)
                });
            }
            if !begins_stage {
                places.vacant = places.vacant.min(judgement.admissions_max);
            }

            wave.fill(&places, pace, judgement.bake_end.is_some(), moment.rules);
            wave.baseline.replacements += unusual_replacements(&places, judgement.has_unusual_ends);
            wave.removed = places.freed;
        }
        wave.removed.extend(&judgement.idle);

        wave.admits_everyone =
            wave.admitted.len() == places.eligible.len() && !places.expects_more && !places.is_late;
        wave
    }

    fn fill(
        &mut self,
        places: &CohortPlaces<'a>,
        pace: &mut [PaceRoom],
        has_bake_begun: bool,
        rules: RuleSet,
    ) {
        for instance in &places.eligible {
            if self.admitted.len() == places.vacant {
                break;
            }

            // An instance that does not serve anyway needs no room.
            let room = &mut pace[instance.pace.service];
            let is_serving = instance.is_healthy_by_itself() || serves_earlier_configs(&instance.history);
            if is_serving && rules.keeps_to_pace() {
                let Some(left) = room.free.checked_sub(1) else { continue };
                room.free = left;
            }
            self.admitted.push(instance);

            let uses_half_of_pace = 2 * self.admitted.len() >= room.limit;
            let lets_bake_begin = self.admitted.len() == places.vacant && !has_bake_begun;
            self.is_urgent |= uses_half_of_pace || lets_bake_begin;
        }
    }
}

fn next_baseline(
    judgement: &GroupJudgement<'_>,
    begins_stage: bool,
    moment: &RolloutMoment<'_>,
) -> GroupBaseline {
    let mut baseline = judgement.baseline.clone();
    if begins_stage {
        baseline.replacements = 0;
    }

    let ends_its_stage = begins_stage
        && !moment.is_before_first_stage()
        && judgement.group.selected_by(moment.stage()).next().is_some();
    if judgement.verdict == GroupVerdict::Passed {
        baseline.has_baked = true;
    } else if ends_its_stage {
        // That stage has left it untested, so it is late from now on.
        baseline.has_baked = false;
    }
    baseline
}

/// Rule `admission_order`: instances without another candidate go first, so that a failure has one cause. The newest
/// process replaces an instance, because a deploy will not stop it again, but a failing liveness probe will. If none has
/// started during the rollout, the oldest does, because a scale-in stops the newest.
fn admission_order(
    instance: &ClassifiedInstance,
    workload: Option<Workload>,
    is_replacing: bool,
    moment: &RolloutMoment<'_>,
) -> impl Ord + use<> {
    let has_other_candidate = !instance.report().changes.is_empty();
    let began = instance.process().began;
    let is_new = began > moment.rollout_began();
    let recency = if instance.is_healthy_by_itself() {
        (is_replacing && is_new).then_some(began)
    } else {
        // Of unhealthy instances, the one that was heard last is the likeliest to take the change.
        Some(instance.process().last_report)
    };

    let random_rank = Rollout::rank(moment.rollout.revision, instance.name());
    (
        instance.membership.unhealthy,
        instance.membership.has_crashed_before,
        workload,
        has_other_candidate,
        Reverse(recency),
        is_replacing.then_some(began),
        random_rank,
    )
}

/// The replacements that count for the rule `too_many_replacements`: those during unusual ends, and those of instances
/// that vanished before they reported the candidate.
fn unusual_replacements(places: &CohortPlaces<'_>, has_unusual_ends: bool) -> u32 {
    let unusual = places.freed.iter().filter(|instance| {
        let has_vanished = !instance.has_shut_down() && instance.attempt.is_none();
        instance.is_healthy_by_itself() && (has_unusual_ends || has_vanished)
    });
    count(unusual.count().min(places.vacant))
}
