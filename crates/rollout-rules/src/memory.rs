//! What the leader remembers about one rollout between two decisions. Each part belongs to the module of its rules.

use crate::choosing::StepMemory;
use crate::judging::{
    ActivityMemory, CheckMemory, CrashMemory, GroupJudgement, GroupMemory, GuardOrderMemory, StartMemory,
    WaitMemory,
};
use crate::observations::{CheckAnswer, LeaderKnowledge, RefusedStep, RolloutMoment};
use crate::survey::{FleetSurvey, InstanceMemory};
use crate::thresholds::stages::REPORT_TRANSIT_TIME;
use crate::time::SteadyTime;
use crate::verdict::ComparedCalls;
use domain::{CohortTag, CohortWave, MeasurePoint, MeasureResult, MetricResult, Revision, SignalResult};
use std::collections::BTreeMap;

/// Rule `new_leader`: this is not replicated. A new leader starts with the default, so its bakes, timeouts and
/// measurements begin again. It has the cohort and the reports, and so acts on rejections at once.
#[derive(Debug, Default)]
pub struct RolloutMemory {
    /// The first decision at which the leader had the tables of the other nodes.
    informed_since: Option<SteadyTime>,
    groups: BTreeMap<CohortTag, GroupMemory>,
    pub(crate) instances: InstanceMemory,
    pub(crate) waits: WaitMemory,
    pub(crate) stage: StageMemory,
    pub(crate) activity: ActivityMemory,
    pub(crate) starts: StartMemory,
    /// The last stop of another change, since which the guard judges afresh.
    last_stop: Option<Revision>,
}

/// What begins afresh with each stage, and with the guard.
#[derive(Debug, Default)]
pub(crate) struct StageMemory {
    /// `None` before the first decision.
    number: Option<usize>,
    began: SteadyTime,
    /// When this leader first saw it.
    pub(crate) watched_since: SteadyTime,
    pub(crate) checks: Vec<CheckMemory>,
    pub(crate) steps: StepMemory,
    pub(crate) guard_order: GuardOrderMemory,
    pub(crate) crashes: CrashMemory,
}

impl RolloutMemory {
    /// The moment with the start of its stage as this leader first saw it, which a jump of the wall clock does not move.
    pub fn with_known_start<'a>(&self, moment: RolloutMoment<'a>) -> RolloutMoment<'a> {
        RolloutMoment { stage_began: self.stage.began, ..moment }
    }

    /// The last result of each metric check.
    pub fn check_results(&self) -> Vec<MetricResult> {
        self.stage.checks.iter().map(|check| check.result().clone()).collect()
    }

    /// The signals of each service group that has any.
    pub fn signal_results(&self) -> BTreeMap<CohortTag, Vec<SignalResult>> {
        let results =
            self.groups.iter().map(|(tag, group)| (*tag, group.signal_results().collect::<Vec<_>>()));
        results.filter(|(_, signals)| !signals.is_empty()).collect()
    }

    /// The measures of each service group, if the rollout is judged by them.
    pub fn measure_results(&self) -> BTreeMap<CohortTag, Vec<MeasureResult>> {
        let results = self.groups.iter().map(|(tag, group)| (*tag, group.measure_results()));
        results.filter(|(_, measures)| !measures.is_empty()).collect()
    }

    /// For each service group with trouble: its gravest, with the shares of bad calls over time.
    pub fn comparisons(&self) -> impl Iterator<Item = (CohortTag, &ComparedCalls, &[MeasurePoint])> {
        self.groups
            .iter()
            .filter_map(|(tag, group)| group.comparison().map(|(calls, history)| (*tag, calls, history)))
    }

    /// Takes in what has become of the earlier actions. What belongs to an earlier stage is dropped.
    pub(crate) fn catch_up(
        &mut self,
        moment: &RolloutMoment<'_>,
        answers: Vec<CheckAnswer>,
        refused: Option<RefusedStep>,
    ) {
        let is_same_stage = self.stage.number == Some(moment.stage_number());
        if !is_same_stage {
            self.begin_stage(moment);
        }

        self.stage.steps.observe(refused.filter(|_| is_same_stage));
        for answer in answers.into_iter().filter(|answer| answer.query.stage_number == moment.stage_number())
        {
            if let Some(check) = self.stage.checks.get_mut(answer.query.check) {
                check.record(answer);
            }
        }
    }

    /// Drops the evidence of a guard when another change is stopped, because that change may have caused it.
    pub(crate) fn forget_before_stop(&mut self, survey: &FleetSurvey, moment: &RolloutMoment<'_>) {
        let last_stop = survey.last_stop.map(|stop| stop.revision);
        if last_stop > self.last_stop {
            self.last_stop = last_stop;
            self.groups.clear();
            self.begin_stage(moment);
        }
    }

    /// Forgets the service groups that no longer exist.
    pub(crate) fn judge_groups<'a>(
        &mut self,
        survey: &'a FleetSurvey,
        moment: &'a RolloutMoment<'a>,
    ) -> Vec<GroupJudgement<'a>> {
        let mut known = std::mem::take(&mut self.groups);
        if moment.is_before_first_stage() {
            // The baselines are measured anew until the first wave replicates them.
            known.clear();
        }

        let mut judgements = Vec::new();
        for group in &survey.groups {
            let mut memory = known
                .remove(&group.tag)
                .unwrap_or_else(|| GroupMemory::new(group, moment).continue_from_pool(group, known.values()));
            judgements.push(memory.judge(group, &survey.pace, moment));
            self.groups.insert(group.tag, memory);
        }
        judgements
    }

    /// Whether the reports from before this leader's first decision have reached it. Until then it takes no step.
    pub(crate) fn await_reports(&mut self, leader: LeaderKnowledge, now: SteadyTime) -> bool {
        leader.has_read_peers && now.since(*self.informed_since.get_or_insert(now)) >= REPORT_TRANSIT_TIME
    }

    pub(crate) fn record_wave(&mut self, wave: &CohortWave, survey: &FleetSurvey, now: SteadyTime) {
        self.stage.steps.record_wave(now);

        let removed = survey
            .instances()
            .filter(|instance| instance.is_healthy_by_itself() && wave.removed.contains(&instance.tag()));
        let admissions = removed.filter_map(|instance| Some((instance.tag(), instance.membership.admitted?)));
        self.instances.record_removals(admissions, now);
    }

    fn begin_stage(&mut self, moment: &RolloutMoment<'_>) {
        let checks = moment.plan.checks.iter().enumerate();
        self.stage = StageMemory {
            number: Some(moment.stage_number()),
            began: moment.stage_began,
            watched_since: moment.now,
            checks: checks.map(|(index, check)| CheckMemory::new(index, check)).collect(),
            steps: StepMemory::new(moment.now),
            guard_order: GuardOrderMemory::default(),
            crashes: CrashMemory::default(),
        };

        self.instances.begin_stage();
        self.waits.begin_stage();
        for group in self.groups.values_mut() {
            group.begin_stage(moment.now);
        }
    }
}
