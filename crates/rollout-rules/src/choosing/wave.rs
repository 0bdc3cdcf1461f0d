//! Joins the parts of all service groups into one wave, and decides whether it is time for it.

use super::group_wave::GroupWave;
use crate::judging::{StageEvidence, add_earlier_rates, own_earlier_rates};
use crate::observations::RolloutMoment;
use crate::survey::{ClassifiedInstance, PaceRoom, count, has_recovered};
use crate::thresholds::stages::SMALL_WAVE_PAUSE;
use crate::time::SteadyTime;
use domain::{CohortSeat, CohortTag, CohortWave, Sickness};
use std::collections::BTreeSet;

/// The next wave of the stage with this index; `None` if the stage has begun, and needs none now.
pub(super) fn next_wave(
    evidence: &StageEvidence<'_>,
    stage_index: usize,
    last_wave: SteadyTime,
) -> Option<CohortWave> {
    let moment = evidence.moment;
    let mut removed = unknown_instances(evidence);
    if evidence.leader.may_lack_instances && !removed.is_empty() {
        // They may still run the candidate, so their places are not free.
        return None;
    }

    let mut pace = evidence.survey.pace.clone();
    let mut parts: Vec<_> = evidence
        .groups
        .iter()
        .map(|judgement| GroupWave::choose(judgement, stage_index, &mut pace, moment))
        .collect();
    removed.extend(parts.iter().flat_map(|part| &part.removed).map(|instance| instance.tag()));

    let mut wave = CohortWave {
        after: moment.rollout.stepped,
        stage: stage_index,
        expected: count(parts.iter().map(|part| part.expected).sum()),
        opens: stage_index + 1 == moment.plan.stages.len() && may_open(evidence, &parts, &pace),
        removed,
        environments: evidence.survey.changed_environments.clone(),
        ..CohortWave::default()
    };
    for part in &mut parts {
        part.admitted
            .extend(part.group.instances.iter().filter(|instance| needs_record(instance, &wave, moment)));
    }
    if !is_due(&wave, &parts, last_wave, moment) {
        return None;
    }

    for GroupWave { group, mut baseline, admitted, .. } in parts {
        add_earlier_rates(&mut baseline.signals, group);
        for instance in admitted {
            let signals = own_earlier_rates(instance, &baseline.signals);
            let admission =
                CohortSeat { at: moment.wall_time, sickness: instance.membership.unhealthy, signals };
            wave.admitted.insert(instance.tag(), admission);
        }
        wave.groups.insert(group.tag, baseline);
    }
    Some(wave)
}

/// Rule `small_waves`: each wave is a command in the cluster's log. One that uses little of the pace waits five seconds
/// for more room, unless the bake waits for it.
fn is_due(
    wave: &CohortWave,
    parts: &[GroupWave<'_>],
    last_wave: SteadyTime,
    moment: &RolloutMoment<'_>,
) -> bool {
    let begins_stage = wave.stage == moment.rollout.stages.len();
    let is_urgent = begins_stage
        || wave.opens
        || moment.is_stage_start_in_future()
        || parts.iter().any(|part| part.is_urgent);

    let changes_cohort = !wave.removed.is_empty() || parts.iter().any(|part| !part.admitted.is_empty());
    is_urgent || (changes_cohort && moment.now.since(last_wave) >= SMALL_WAVE_PAUSE)
}

/// Rule `open_cohort`: once the last stage has admitted every healthy instance, the cohort opens. The unhealthy ones then
/// get the candidate too, and new ones get it from their start.
fn may_open(evidence: &StageEvidence<'_>, parts: &[GroupWave<'_>], pace: &[PaceRoom]) -> bool {
    if evidence.moment.is_cohort_open() || evidence.leader.may_lack_instances {
        return false;
    }

    // With nobody there, a whole service could start on a change that nothing has tested.
    let has_instances = parts.iter().any(|part| part.expected > 0);
    // One early crash makes an instance unhealthy, but it may serve again. It then waits for room like the others.
    let lacks_room = |part: &GroupWave<'_>| {
        let mut recovered = part.group.outside_cohort().filter(|instance| has_recovered(&instance.history));
        !part.group.is_all_unhealthy && recovered.any(|instance| pace[instance.pace.service].free == 0)
    };
    has_instances && parts.iter().all(|part| part.admits_everyone && !lacks_room(part))
}

/// Whether the wave must record the health of an instance that it has not chosen. In an open cohort, an instance without
/// such a record counts as healthy.
fn needs_record(instance: &ClassifiedInstance, wave: &CohortWave, moment: &RolloutMoment<'_>) -> bool {
    let unhealthy = instance.membership.unhealthy;

    // One that was removed in this stage may be a victim of the change, so it must not return as already unhealthy.
    if wave.opens && instance.membership.former.is_none() {
        return if instance.was_healthy_when_last_heard() {
            !instance.is_in_cohort() && !instance.is_gone
        } else {
            !instance.is_in_cohort() || wave.removed.contains(&instance.tag())
        };
    }

    // The stage has gone on without it, which a later leader must know.
    unhealthy == Some(Sickness::Stuck)
        && moment.is_cohort_open()
        && moment.place_of(instance.tag()).is_none_or(|place| place.sickness.is_none())
}

/// The instances of the cohort that the leader has no report of, or that no longer read a changed key.
fn unknown_instances(evidence: &StageEvidence<'_>) -> BTreeSet<CohortTag> {
    let StageEvidence { moment, survey, .. } = evidence;
    let Some(cohort) = moment.cohort().filter(|_| !moment.is_cohort_open()) else { return BTreeSet::new() };
    if survey.instances().filter(|instance| instance.is_in_cohort()).count() == cohort.members.len() {
        return BTreeSet::new();
    }

    let known: BTreeSet<_> = survey.instances().map(ClassifiedInstance::tag).collect();
    cohort.members.keys().filter(|tag| !known.contains(tag)).copied().collect()
}
