//! Checks the invariants, without the rules that are meant to keep them. The check of a step never holds up an abort.

use crate::choosing::NextStep;
use crate::invariant::Invariant;
use crate::judging::{GroupVerdict, StageEvidence};
use crate::observations::Observations;
use domain::CohortWave;

pub(crate) fn check_observations(observations: &Observations<'_>) -> Result<(), Invariant> {
    let moment = &observations.moment;
    require(moment.rollout.stages.len().max(1) <= moment.plan.stages.len(), Invariant::StagesWithinPlan)?;

    let mut instances = observations.environments.iter().flat_map(|environment| &environment.instances);
    require(instances.all(|instance| !instance.processes.is_empty()), Invariant::EveryInstanceHasAProcess)
}

pub(crate) fn check_step(step: &NextStep, evidence: &StageEvidence<'_>) -> Result<(), Invariant> {
    let moment = evidence.moment;
    if !moment.rules.checks_steps() {
        return Ok(());
    }

    require(!moment.rollout.is_paused, Invariant::NoStepWhilePaused)?;

    let ends_stage = match step {
        NextStep::Admit(wave) => wave.stage > moment.stage_index(),
        NextStep::Apply | NextStep::AwaitStart(_) | NextStep::PassGuard => true,
        NextStep::SkipBakes => {
            let is_unread = moment.is_before_first_stage() && evidence.survey.read_environments.is_empty();
            return require(is_unread, Invariant::NoSkipWithReaders);
        }
    };
    let have_passed =
        evidence.verdicts().all(|verdict| matches!(verdict, GroupVerdict::Passed | GroupVerdict::Untested));
    require(have_passed || !ends_stage, Invariant::EveryGroupHasPassed)?;

    if let NextStep::Admit(wave) = step { check_wave(wave, evidence) } else { Ok(()) }
}

fn check_wave(wave: &CohortWave, evidence: &StageEvidence<'_>) -> Result<(), Invariant> {
    let stage = evidence.moment.plan.stages.get(wave.stage).ok_or(Invariant::StagesWithinPlan)?;
    let mut pace = evidence.survey.pace.clone();

    for judgement in evidence.groups {
        let group = judgement.group;
        let newcomers: Vec<_> =
            group.outside_cohort().filter(|instance| wave.admitted.contains_key(&instance.tag())).collect();

        let grows = wave.opens || !newcomers.is_empty();
        require(!(grows && judgement.verdict.is_suspicious()), Invariant::SuspiciousGroupDoesNotGrow)?;
        require(stage.percent == 100 || newcomers.len() <= group.share(stage), Invariant::WaveWithinShare)?;

        for instance in
            newcomers.into_iter().filter(|instance| instance.is_healthy_by_itself() && !wave.opens)
        {
            let room = &mut pace[instance.pace.service];
            room.free = room.free.checked_sub(1).ok_or(Invariant::WaveWithinPace)?;
        }
    }
    Ok(())
}

fn require(holds: bool, invariant: Invariant) -> Result<(), Invariant> {
    if holds { Ok(()) } else { Err(invariant) }
}
