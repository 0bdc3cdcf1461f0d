//! One decision about one rollout, from the observations to the actions.

use crate::choosing::NextStep;
use crate::invariant_checks::{check_observations, check_step};
use crate::judging::{
    BakeSkip, CheckMemory, StageEvidence, StageTimes, WorkingControl, judge_stage, orphaned_switch_back,
    refused_untested_keys, skipped_bakes, step_of_waiting_guard, watch_of_starts, working_control,
};
use crate::memory::RolloutMemory;
use crate::observations::{CheckQuery, Observations, RolloutMoment};
use crate::survey::{ClassifiedInstance, FleetSurvey, has_ended_long_life};
use crate::time::SteadyTime;
use crate::verdict::{Blocker, HoldReason, StageVerdict};
use domain::{StartStep, SwitchStep, UntestedGuard};

#[derive(Debug)]
pub struct RolloutDecision {
    pub verdict: StageVerdict,
    /// The step to commit. An abort has none.
    pub step: Option<NextStep>,
    /// The start or the end of a switch back. It takes the place of a step, and nothing blocks it.
    pub switch: Option<SwitchStep>,
    /// `Some` if the step ends a guard that has tested nothing.
    pub untested_guard: Option<UntestedGuard>,
    /// The queries to send. Each must get an answer, if only one without data.
    pub queries: Vec<CheckQuery>,
    /// For the next decision.
    pub memory: RolloutMemory,
    pub times: StageTimes,
    /// The instances on which the verdict rests.
    pub survey: FleetSurvey,
}

/// Decides what a rollout or its guard does now. A step or an abort that could not be committed is simply decided again.
pub fn decide(observations: Observations<'_>, mut memory: RolloutMemory) -> RolloutDecision {
    let validity = check_observations(&observations);
    let Observations { moment, environments, leader, check_answers, blocker, refused_step } = observations;
    memory.catch_up(&moment, check_answers, refused_step);
    if let Err(invariant) = validity {
        return RolloutDecision::without_evidence(HoldReason::BrokenInvariant(invariant), memory);
    }

    if moment.request.awaits_start() {
        // The next watch judges afresh, but an outage may explain what it finds.
        let mut afresh = RolloutMemory::default();
        afresh.instances.outage_ends = memory.instances.outage_ends;
        let survey = FleetSurvey::new(environments, &moment, &afresh.instances, leader.has_led_for);
        afresh.instances.outage_ends.clone_from(&survey.outage_ends);

        let step = step_of_waiting_guard(&survey, &moment).filter(|_| leader.has_read_peers);
        let untested_guard = (step == Some(NextStep::PassGuard)).then_some(UntestedGuard::WITHOUT_START);
        let waiting = RolloutDecision::without_evidence(HoldReason::AwaitingStart, afresh);
        return RolloutDecision { step, untested_guard, survey, ..waiting };
    }

    // Classify the instances.
    let moment = &memory.with_known_start(moment);
    let survey = FleetSurvey::new(environments, moment, &memory.instances, leader.has_led_for);
    let long_lived = survey.instances().filter(|instance| has_ended_long_life(instance, moment));
    memory.instances.long_lived.extend(long_lived.map(ClassifiedInstance::tag));
    let crashed = survey.instances().filter(|instance| instance.membership.has_crashed_before);
    memory.instances.crashed_before.extend(crashed.map(ClassifiedInstance::tag));
    memory.instances.outage_ends.clone_from(&survey.outage_ends);
    memory.activity.observe(&survey);
    memory.starts.observe(&survey, moment);
    memory.forget_before_stop(&survey, moment);

    // Judge each service group, then the stage.
    let groups = memory.judge_groups(&survey, moment);
    let evidence = StageEvidence { moment, leader, survey: &survey, groups: &groups };
    let mut stage = judge_stage(
        &evidence,
        memory.stage.watched_since,
        &memory.stage.checks,
        &mut memory.stage.crashes,
        &mut memory.waits,
    );
    for instance in stage.tolerated {
        memory.instances.mark_stuck(instance);
    }
    if moment.is_guard() && !moment.rules.judges_guard() {
        stage.verdict = StageVerdict::Pass;
    }
    let verdict = memory.stage.guard_order.yield_to(moment.newer_guards, stage.verdict, moment);

    // Choose the actions.
    let queries = due_queries(&evidence, stage.times.bake_end, &mut memory.stage.checks);
    let (verdict, step) = choose_step(verdict, &evidence, blocker, &mut memory);
    let switch = groups.iter().find_map(|group| group.switch.clone());
    let switch =
        switch.or_else(|| orphaned_switch_back(&survey, moment).filter(|_| !leader.may_lack_instances));
    let switch = switch.filter(|_| !matches!(verdict, StageVerdict::Abort(_)));
    let step = step.filter(|_| switch.is_none());
    if let Some(NextStep::Admit(wave)) = &step {
        memory.record_wave(wave, &survey, moment.now);
    }
    let (step, untested_guard) = match step {
        Some(NextStep::PassGuard) => end_of_watch(&survey, moment, &memory),
        None if matches!(verdict, StageVerdict::Hold(_)) => (watch_of_starts(&survey, moment), None),
        other => (other, None),
    };

    RolloutDecision { verdict, step, switch, untested_guard, queries, memory, times: stage.times, survey }
}

/// A guard that has found no failure in its time ends, unless a service has yet to start with the change.
fn end_of_watch(
    survey: &FleetSurvey,
    moment: &RolloutMoment<'_>,
    memory: &RolloutMemory,
) -> (Option<NextStep>, Option<UntestedGuard>) {
    let awaited = memory.starts.untested(survey, moment);
    if awaited.is_empty() {
        (Some(NextStep::PassGuard), memory.activity.untested_guard(survey, moment))
    } else {
        (Some(NextStep::AwaitStart(StartStep::Wait(awaited))), None)
    }
}

/// Metric checks run from the moment at which there is something to measure.
fn due_queries(
    evidence: &StageEvidence<'_>,
    bake_end: Option<SteadyTime>,
    checks: &mut [CheckMemory],
) -> Vec<CheckQuery> {
    let runs_change =
        |instance: &ClassifiedInstance| instance.is_in_cohort() && instance.is_ready_with_change();
    if bake_end.is_none() && !evidence.survey.instances().any(runs_change) {
        return Vec::new();
    }

    checks.iter_mut().filter_map(|check| check.start_query(bake_end, evidence.moment)).collect()
}

/// Returns the step, if one may be taken. If something prevents it, that replaces the verdict.
fn choose_step(
    verdict: StageVerdict,
    evidence: &StageEvidence<'_>,
    blocker: Option<Blocker>,
    memory: &mut RolloutMemory,
) -> (StageVerdict, Option<NextStep>) {
    let StageEvidence { moment, leader, survey, .. } = *evidence;
    let hold = |reason| (StageVerdict::Hold(reason), None);

    let has_passed = verdict == StageVerdict::Pass;
    let has_reports = memory.await_reports(leader, moment.now);
    if let Some(reason) = refused_untested_keys(evidence, has_passed) {
        let is_certain = has_reports && !leader.may_lack_instances;
        return (if is_certain { StageVerdict::Abort(reason) } else { verdict }, None);
    }
    if matches!(verdict, StageVerdict::Abort(_)) || moment.rollout.is_paused {
        return (verdict, None);
    }

    let (verdict, step) = match skipped_bakes(evidence, memory.stage.watched_since) {
        Some(BakeSkip::AfterWait) => return hold(HoldReason::AwaitingReaders),
        _ if !has_reports => (verdict, None),
        Some(BakeSkip::Now) => (StageVerdict::Pass, Some(NextStep::SkipBakes)),
        None => (verdict, memory.stage.steps.choose(evidence, has_passed)),
    };
    let Some(step) = step else {
        let needs_node = has_passed && survey.instances().any(ClassifiedInstance::is_cut_off);
        return if needs_node { hold(HoldReason::NextStepNeedsNode) } else { (verdict, None) };
    };

    // Rule `blocked_step`: a step that the cluster would refuse, as in a freeze, waits. An abort never does.
    if let Some(blocker) = blocker.or(memory.stage.steps.recent_refusal(moment.now)) {
        return hold(HoldReason::Blocked(blocker));
    }
    match check_step(&step, evidence) {
        Ok(()) => (verdict, Some(step)),
        Err(invariant) => hold(HoldReason::BrokenInvariant(invariant)),
    }
}

impl RolloutDecision {
    /// Whether it has found a failure, or something that can become one.
    pub fn suspects_failure(&self) -> bool {
        matches!(self.verdict, StageVerdict::Abort(_) | StageVerdict::Hold(HoldReason::NewerGuard))
            || self.times.earliest_abort.is_some()
    }

    pub fn working_control(&self, moment: &RolloutMoment<'_>) -> WorkingControl {
        working_control(&self.survey, moment)
    }

    fn without_evidence(reason: HoldReason, memory: RolloutMemory) -> Self {
        Self {
            verdict: StageVerdict::Hold(reason),
            step: None,
            switch: None,
            untested_guard: None,
            queries: Vec::new(),
            memory,
            times: StageTimes::default(),
            survey: FleetSurvey::default(),
        }
    }
}
