//! Applies the rules to one service group, in the order of [`GROUP_RULES`].

use super::bake::BakeMemory;
use super::calls::{CallMemory, add_earlier_rates, stopped_job};
use super::group_facts::GroupFacts;
use super::group_judgement::GroupJudgement;
use super::group_verdict::{GroupVerdict, RuleFinding};
use super::idle_cohort::IdleMemory;
use super::measures::MeasureMemory;
use super::restarts::{ExitMemory, earlier_ends, is_recycled};
use super::{progress, restart_limits, unheard_node, work};
use crate::observations::{LOGS_SIGNAL, RolloutMoment};
use crate::survey::{ClassifiedInstance, PaceRoom, ServiceGroup};
use crate::thresholds::measures::SHOWN_EVENTS_MIN;
use crate::time::SteadyTime;
use crate::verdict::ComparedCalls;
use RuleCondition::{Always, UnlessFailed, UnlessSuspicious, WithoutObjection};
use domain::{CohortTag, GroupBaseline, Measure, MeasurePoint, MeasureResult, MeasureVerdict, SignalResult};

/// The rules run from top to bottom. The verdict is the gravest one that they find, in the order of [`GroupVerdict`]. Of
/// equally grave ones the first counts, and a service group passes if no rule objects.
///
/// The first column says whether a rule runs after what the rules above it have found. If not, its memory stays as it is.
const GROUP_RULES: &[(RuleCondition, GroupRule)] = &[
    (Always, |_, facts| unheard_node::judge(facts)),
    // `unexplained_crashes` and `outage`, which only hold the stage.
    (Always, |_, facts| facts.unusual.crashes.judge()),
    // The comparison of calls, and the switch back. It sees the end of the bake before the rules below move it.
    (Always, |memory, facts| {
        memory.calls.judge(facts, &memory.baseline.signals, memory.bake.end(), memory.measures.is_repair())
    }),
    // `worse_measure` and `confirmed_measure`.
    (Always, |memory, facts| memory.measures.judge(facts, memory.bake.end(), &memory.calls)),
    (Always, |memory, facts| stopped_job(facts, memory.bake.end())),
    // `bake_begins_again`, `restart_loop`, `repeated_bakes` and `too_many_replacements`.
    (UnlessFailed, |memory, facts| {
        restart_limits::judge(facts, &mut memory.bake, memory.baseline.replacements)
    }),
    // `repeated_exits` and `last_stable_instance`.
    (UnlessFailed, |memory, facts| memory.exits.judge(facts)),
    // `untested_group`, `bake_begins`, `most_must_run` and the rules of `passing.rs`. The bake goes on during a suspicion.
    (UnlessFailed, |memory, facts| progress::judge(facts, &mut memory.bake, memory.calls.signal_events())),
    // `too_little_work` and `refused_idleness`.
    (WithoutObjection, |memory, facts| work::judge(facts, &memory.measures, &mut memory.idle)),
    // `idle_cohort`. A suspicious service group admits nobody, so its idle instances cannot be exchanged.
    (UnlessSuspicious, |memory, facts| memory.idle.judge(facts, &mut memory.bake)),
];

type GroupRule = fn(&mut GroupMemory, &GroupFacts<'_>) -> RuleFinding;

#[derive(Clone, Copy, Debug)]
enum RuleCondition {
    Always,
    UnlessFailed,
    /// Nor after a failure.
    UnlessSuspicious,
    /// Only if the service group would pass so far.
    WithoutObjection,
}

impl RuleCondition {
    fn is_met(self, so_far: &GroupVerdict) -> bool {
        match self {
            Always => true,
            UnlessFailed => !matches!(so_far, GroupVerdict::Failed(_)),
            UnlessSuspicious => !matches!(so_far, GroupVerdict::Failed(_) | GroupVerdict::Suspicious(_)),
            WithoutObjection => *so_far == GroupVerdict::Passed,
        }
    }
}

/// What the leader remembers about one service group.
#[derive(Debug)]
pub(crate) struct GroupMemory {
    /// How it behaved before the change. Each wave replicates it.
    baseline: GroupBaseline,
    calls: CallMemory,
    measures: MeasureMemory,
    bake: BakeMemory,
    exits: ExitMemory,
    idle: IdleMemory,
    /// If it is a pool: its part of the cohort.
    pooled: Vec<CohortTag>,
}

impl GroupMemory {
    pub(crate) fn new(group: &ServiceGroup, moment: &RolloutMoment<'_>) -> Self {
        let is_among_first =
            moment.cohort().is_none_or(|cohort| cohort.groups.is_empty() && moment.rollout.stages.len() == 1);
        let mut baseline = GroupBaseline {
            churn: earlier_ends(group, moment.now),
            // A service group also appears when a single instance of the cohort gets company. That one is not late.
            has_baked: is_among_first || group.in_cohort().next().is_some(),
            ..GroupBaseline::default()
        };
        add_earlier_rates(&mut baseline.signals, group);

        Self {
            baseline,
            calls: CallMemory::default(),
            measures: MeasureMemory::default(),
            bake: BakeMemory::new(moment.now),
            exits: ExitMemory::default(),
            idle: IdleMemory::default(),
            pooled: Vec::new(),
        }
    }

    /// Rule `pooled_past`: a single instance of the cohort that gets company keeps the earlier error rates of its pool.
    /// The new instances show no past, and the change may be harming them already.
    pub(crate) fn continue_from_pool<'a>(
        mut self,
        group: &ServiceGroup,
        mut known: impl Iterator<Item = &'a Self>,
    ) -> Self {
        let had_instance =
            |other: &&Self| group.in_cohort().any(|instance| other.pooled.contains(&instance.tag()));
        if let Some(pool) = known.find(had_instance) {
            self.baseline.signals.clone_from(&pool.baseline.signals);
        }
        self
    }

    pub(crate) fn begin_stage(&mut self, now: SteadyTime) {
        self.bake = BakeMemory::new(now);
        self.exits = ExitMemory::default();
        self.idle = IdleMemory::default();
        self.calls.begin_stage();
        self.measures.begin_stage();
    }

    pub(crate) fn signal_results(&self) -> impl Iterator<Item = SignalResult> {
        self.calls.signal_results()
    }

    pub(crate) fn comparison(&self) -> Option<(&ComparedCalls, &[MeasurePoint])> {
        self.calls.comparison()
    }

    /// An application that counts no work shows by its signals that its errors pass.
    pub(crate) fn measure_results(&self) -> Vec<MeasureResult> {
        let of_errors = |signal: &SignalResult| {
            Measure::of_signal(&signal.name) == Measure::Errors && signal.name.as_str() != LOGS_SIGNAL
        };
        let events =
            self.calls.signal_results().filter(of_errors).map(|signal| signal.events).max().unwrap_or(0);

        let mut results: Vec<_> = self.measures.results().collect();
        for result in results.iter_mut().filter(|result| result.verdict != MeasureVerdict::Ignored) {
            let is_open = matches!(result.verdict, MeasureVerdict::Pending | MeasureVerdict::Untested);
            if let Some(verdict) = self.calls.verdict_of(result.measure) {
                result.verdict = verdict;
            } else if is_open && result.measure == Measure::Errors && events >= SHOWN_EVENTS_MIN {
                result.verdict = MeasureVerdict::Passing;
                result.events = result.events.max(events);
            }
        }
        results
    }

    pub(crate) fn judge<'a>(
        &mut self,
        group: &'a ServiceGroup,
        pace: &'a [PaceRoom],
        moment: &'a RolloutMoment<'a>,
    ) -> GroupJudgement<'a> {
        self.update_baseline(group, moment);
        let facts = GroupFacts::new(group, pace, &self.baseline, self.bake.has_unusual_ends(), moment);
        self.idle.observe(&facts);
        if group.is_pool && moment.rules.keeps_pooled_past() {
            self.pooled = group.in_cohort().map(ClassifiedInstance::tag).collect();
        }

        let mut found = RuleFinding::NOTHING;
        for (condition, rule) in GROUP_RULES {
            if condition.is_met(&found.verdict) {
                found = found.followed_by(rule(self, &facts));
            }
        }
        if found.verdict == GroupVerdict::Passed {
            self.bake.record_pass(moment.now);
        }

        GroupJudgement {
            group,
            verdict: found.verdict,
            baseline: self.baseline.clone(),
            bake_end: self.bake.end(),
            skips_bake: facts.skips_bake,
            has_unusual_ends: self.bake.has_unusual_ends(),
            admissions_max: found.admissions_max,
            idle: self.idle.leaving(&facts),
            hang: self.measures.recent_hang(moment.now),
            switch: found.switch,
            failures: facts.failures,
            has_signals: self.calls.signal_events().is_some(),
            earliest_abort: found.earliest_abort,
        }
    }

    fn update_baseline(&mut self, group: &ServiceGroup, moment: &RolloutMoment<'_>) {
        // The stages may have been days ago, and the processes with the earlier value show what is usual now.
        let replicated = moment.cohort().and_then(|cohort| cohort.groups.get(&group.tag));
        if moment.concerns_only_starts() {
            // But a job has no such processes any more.
            if let Some(replicated) = replicated.filter(|_| self.baseline.churn.observed_ms == 0) {
                self.baseline.churn = replicated.churn;
            }
            return;
        }

        if let Some(replicated) = replicated {
            // The first instance of a late service group has baked. If the stage goes on, its whole share must too.
            if replicated.has_baked && !self.baseline.has_baked {
                self.bake = BakeMemory::new(moment.now);
            }
            self.baseline.clone_from(replicated);
        }

        // A service that started during the rollout has no past, and shows its usual restart rate only now.
        let rollout_began = moment.rollout_began();
        let has_no_past =
            group.instances.iter().all(|instance| instance.history.first_seen() > rollout_began);
        if has_no_past && !moment.is_cohort_open() && is_recycled(group) {
            // Only the last processes of an instance are remembered, so an old one that is often recycled looks new
            // too. Its processes have all had the candidate, and must not replace what is known from before.
            let ends = earlier_ends(group, moment.now);
            if ends.observed_ms >= self.baseline.churn.observed_ms {
                self.baseline.churn = ends;
            }
        }
    }
}
