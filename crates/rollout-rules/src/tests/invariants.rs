//! Each invariant can be violated, and is then reported.

use super::harness::*;
use crate::Invariant::{self, *};
use crate::invariant_checks::check_step;
use crate::judging::StageEvidence;
use crate::{InstanceHistory, NextStep, Observations, decide};
use domain::{CohortTag, CohortWave};

/// Decides about damaged histories, at a moment at which the first wave is due.
fn decide_after(scenario: Scenario, damage: fn(&mut InstanceHistory)) -> Option<Invariant> {
    let mut scenario = scenario.rollout(|rollout| rollout.is_paused = false);
    let memory = std::mem::take(&mut scenario.memory);
    let mut observations = scenario.observations();
    observations.environments[0].instances.iter_mut().for_each(damage);

    let decision = decide(observations, memory);
    let broken = decision.verdict.broken_invariant();
    assert_eq!(decision.step.is_none(), broken.is_some());
    assert_eq!(decision.verdict.code() == "internal_error", broken.is_some());
    broken
}

/// Checks a step that the rules would not choose.
fn force(mut scenario: Scenario, step: &NextStep) -> Result<(), Invariant> {
    let mut memory = std::mem::take(&mut scenario.memory);
    let Observations { moment, leader, .. } = scenario.observations();
    let survey = scenario.survey();

    let groups = memory.judge_groups(&survey, &moment);
    check_step(step, &StageEvidence { moment: &moment, leader, survey: &survey, groups: &groups })
}

#[test]
fn a_violation_holds_the_rollout_without_a_step() {
    let ready = || web(4).pause().at(0);
    // A wave that admits one instance then admits all.
    let same_tag = |instance: &mut InstanceHistory| instance.tag = CohortTag(0);
    cases! {
        "nothing is wrong": decide_after(ready(), |_| ()) => None;
        "no stage": decide_after(ready().plan(|plan| plan.stages.clear()), |_| ()) => Some(StagesWithinPlan);
        "no process": decide_after(ready(), |instance| instance.processes.clear()) => Some(EveryInstanceHasAProcess);
        "all in a stage of 25 %": decide_after(ready(), same_tag) => Some(WaveWithinShare);
        "all at a pace of 25 %": decide_after(ready().percent(100), same_tag) => Some(WaveWithinPace);
    }
}

#[test]
fn a_wrong_step_is_reported() {
    let at = |second| web(2).manual().at(second);
    let unbegun = web(2).pause().at(0).rollout(|rollout| rollout.is_paused = false);
    let begin = |stage| NextStep::Admit(Box::new(CohortWave { stage, ..CohortWave::default() }));
    let open = NextStep::Admit(Box::new(CohortWave { opens: true, ..CohortWave::default() }));
    cases! {
        "the next stage after the bake": force(at(60), &begin(1)) => Ok(());
        "during the bake": force(at(59), &begin(1)) => Err(EveryGroupHasPassed);
        "in a pause": force(at(60).pause(), &begin(1)) => Err(NoStepWhilePaused);
        "a stage beyond the plan": force(at(60), &begin(2)) => Err(StagesWithinPlan);
        "applying during the bake": force(at(59), &NextStep::Apply) => Err(EveryGroupHasPassed);
        "skipping bakes beside readers": force(unbegun, &NextStep::SkipBakes) => Err(NoSkipWithReaders);
        "growing without a suspicion": force(at(25), &open) => Ok(());
        "with one": force(at(0).cohort(1, FallsSilent).at(25), &open) => Err(SuspiciousGroupDoesNotGrow);
    }
}
