//! Applies the rules to one service group. A failure goes before a suspicion, and a suspicion before all progress.

use super::bake::BakeMemory;
use super::group_facts::GroupFacts;
use super::group_verdict::{GroupJudgement, GroupVerdict};
use super::idle_cohort::IdleMemory;
use super::measures::MeasureMemory;
use super::passing::{judge_after_bake, reports_after_guard};
use super::restarts::{ExitMemory, Refill, earlier_ends, is_recycled};
use super::signals::{SignalMemory, add_earlier_rates};
use crate::observations::RolloutMoment;
use crate::planted::RolloutFault;
use crate::survey::{CRASH_LOOP_PAUSE_MAX, ServiceGroup, names_of};
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, Obstacle};
use domain::{GroupBaseline, Measure, MeasureResult, MeasureVerdict, SignalResult, SignalVerdict};

/// A stage may replace so many instances for each place, and [`EXTRA_REPLACEMENTS`] more.
const REPLACEMENTS_PER_PLACE: usize = 2;
const EXTRA_REPLACEMENTS: usize = 3;
/// A signal with fewer events has shown nothing.
const SHOWN_EVENTS_MIN: u64 = 5;

/// What the leader remembers about one service group.
#[derive(Debug)]
pub(crate) struct GroupMemory {
    /// How it behaved before the change. Each wave replicates it.
    baseline: GroupBaseline,
    signals: SignalMemory,
    measures: MeasureMemory,
    bake: BakeMemory,
    exits: ExitMemory,
    idle: IdleMemory,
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
            signals: SignalMemory::default(),
            measures: MeasureMemory::default(),
            bake: BakeMemory::new(moment.now),
            exits: ExitMemory::default(),
            idle: IdleMemory::default(),
        }
    }

    pub(crate) fn begin_stage(&mut self, now: SteadyTime) {
        self.bake = BakeMemory::new(now);
        self.exits = ExitMemory::default();
        self.idle = IdleMemory::default();
        self.signals.begin_stage();
        self.measures.begin_stage();
    }

    pub(crate) fn signal_results(&self) -> impl Iterator<Item = &SignalResult> {
        self.signals.results()
    }

    /// A measure is shown with the verdicts of its signals, which notice much smaller rises.
    pub(crate) fn measure_results(&self) -> Vec<MeasureResult> {
        let mut results: Vec<_> = self.measures.results().cloned().collect();
        for result in results.iter_mut().filter(|result| result.verdict != MeasureVerdict::Ignored) {
            for signal in
                self.signals.results().filter(|signal| Measure::of_signal(&signal.name) == result.measure)
            {
                let is_open = matches!(result.verdict, MeasureVerdict::Pending | MeasureVerdict::Untested);
                if matches!(signal.verdict, SignalVerdict::Failing | SignalVerdict::Shared) {
                    result.verdict = MeasureVerdict::Worse;
                } else if is_open && result.measure == Measure::Errors && signal.events >= SHOWN_EVENTS_MIN {
                    result.verdict = MeasureVerdict::Passing;
                    result.events = result.events.max(signal.events);
                }
            }
        }
        results
    }

    pub(crate) fn judge<'a>(
        &mut self,
        group: &'a ServiceGroup,
        moment: &'a RolloutMoment<'a>,
    ) -> GroupJudgement<'a> {
        self.update_baseline(group, moment);
        if moment.plan.judges_signals() && !RolloutFault::SignalsIgnored.is_planted() {
            self.signals.count_and_judge(group, &self.baseline.signals, moment);
        }
        let facts = GroupFacts::new(group, &self.baseline, moment);
        let is_in_stage = self.is_in_stage(&facts);
        if moment.plan.judges_signals() && moment.request.has_measure_rules() {
            self.measures.count_and_judge(&facts, self.bake.end());
        }

        let failure = self
            .signals
            .failure(group, moment)
            .or_else(|| self.measures.failure(&facts))
            .or_else(|| self.judge_restarts(&facts, is_in_stage));
        let mut admissions_max = usize::MAX;
        let mut verdict = match failure.map_or_else(|| self.judge_exits(&facts), Err) {
            Err(reason) => GroupVerdict::Failed(reason),
            Ok(refill) => {
                // The bake goes on during a suspicion.
                let mut progress = self.progress(&facts, is_in_stage);
                match refill {
                    Refill::Freely => {}
                    Refill::AtMost(instances) => admissions_max = instances,
                    Refill::Held(obstacle) => progress = GroupVerdict::Suspicious(obstacle),
                }
                self.suspicion(&facts).map_or(progress, GroupVerdict::Suspicious)
            }
        };

        if verdict == GroupVerdict::Passed && !moment.is_guard() {
            verdict = self.judge_work(&facts);
        }
        let idle = self.idle.leaving(&facts);
        if !idle.is_empty() && !matches!(verdict, GroupVerdict::Failed(_) | GroupVerdict::Suspicious(_)) {
            self.bake = BakeMemory::new(moment.now);
            verdict = GroupVerdict::Admitting;
        }
        if verdict == GroupVerdict::Passed {
            self.bake.record_pass(moment.now);
        }

        let aborts = [
            self.signals.earliest_abort(moment),
            self.measures.earliest_abort(moment),
            facts.unusual.crashes.earliest_abort(),
        ];
        GroupJudgement {
            group,
            verdict,
            baseline: self.baseline.clone(),
            bake_end: self.bake.end(),
            has_unusual_ends: self.bake.has_unusual_ends(),
            admissions_max,
            idle,
            hang: self.measures.recent_hang(moment.now),
            failures: facts.failures,
            has_signals: !self.signals.is_empty(),
            earliest_abort: aborts.into_iter().flatten().min(),
        }
    }

    fn update_baseline(&mut self, group: &ServiceGroup, moment: &RolloutMoment<'_>) {
        if let Some(replicated) = moment.cohort().and_then(|cohort| cohort.groups.get(&group.tag)) {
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
            self.baseline.churn = earlier_ends(group, moment.now);
        }
    }

    /// Whether the stage selects an instance. One that is gone still counts if the change may have ended it.
    fn is_in_stage(&self, facts: &GroupFacts<'_>) -> bool {
        let mut selected = facts.group.selected_by(facts.moment.stage());
        selected.any(|instance| !instance.is_gone || instance.is_in_cohort() || self.bake.has_unusual_ends())
    }

    fn judge_exits(&mut self, facts: &GroupFacts<'_>) -> Result<Refill, AbortReason> {
        let moment = facts.moment;
        let leaves_stable =
            (moment.stage().percent < 100 || facts.places.is_late) && !moment.is_cohort_open();
        let applies = leaves_stable
            && moment.request.has_measure_rules()
            && !facts.group.is_all_unhealthy
            && !is_untested(facts)
            && !RolloutFault::ExitsUnbounded.is_planted();
        if applies { self.exits.judge(facts) } else { Ok(Refill::Freely) }
    }

    /// The verdict on a service group that has shown its health.
    fn judge_work(&mut self, facts: &GroupFacts<'_>) -> GroupVerdict {
        let awaited = self.measures.awaited_work(facts);
        if awaited.is_none() && self.measures.is_cohort_idle() && facts.moment.judges(Measure::Traffic) {
            self.idle.dismiss(facts);
        }
        awaited
            .or_else(|| self.measures.demanded_work(facts))
            .map_or(GroupVerdict::Passed, GroupVerdict::Waiting)
    }

    /// Begins the bake again after unusual ends, and says when they abort the rollout. Single crashes do so in the
    /// judgement of the stage, which counts them over all service groups.
    fn judge_restarts(&mut self, facts: &GroupFacts<'_>, is_in_stage: bool) -> Option<AbortReason> {
        let GroupFacts { moment, places, unusual, .. } = facts;
        let can_compare = is_in_stage && (moment.stage().percent < 100 || places.is_late);
        let begins_again = !moment.is_guard() && self.bake.begin_again_after_ends(facts, can_compare);

        if unusual.shutdowns.is_restart_loop {
            Some(AbortReason::RestartLoop(unusual.instances()))
        } else if begins_again && self.bake.is_repeated_too_often(moment) {
            Some(AbortReason::RepeatedBakes(unusual.instances()))
        } else {
            too_many_replacements(facts, self.baseline.replacements)
        }
    }

    fn suspicion(&self, facts: &GroupFacts<'_>) -> Option<Obstacle> {
        unheard_node(facts)
            .or_else(|| facts.unusual.crashes.suspicion())
            .or_else(|| self.signals.suspicion(facts.group, facts.moment))
            .or_else(|| self.measures.suspicion(facts.group, facts.moment))
    }

    fn progress(&mut self, facts: &GroupFacts<'_>, is_in_stage: bool) -> GroupVerdict {
        if facts.moment.is_guard() {
            return reports_after_guard(facts);
        }
        if !is_in_stage || is_untested(facts) {
            return GroupVerdict::Untested;
        }

        let bake = self.bake.try_begin(facts);
        if facts.places.is_complete()
            && let Some(obstacle) = facts.failures.most_must_run(facts.testers.len())
        {
            return GroupVerdict::Waiting(obstacle);
        }

        match bake {
            Err(not_begun) => not_begun,
            Ok(end) if facts.moment.now < end => GroupVerdict::Baking,
            Ok(end) => judge_after_bake(facts, &self.bake, end, &self.signals),
        }
    }
}

/// Rule `too_many_replacements`: a stage that needs n instances may replace 2n + 3 of them for unusual reasons. This
/// bounds how far a change that ends its processes can walk through a service. `choosing/group_wave.rs` counts them.
fn too_many_replacements(facts: &GroupFacts<'_>, replacements: u32) -> Option<AbortReason> {
    let allowed = REPLACEMENTS_PER_PLACE * facts.places.share + EXTRA_REPLACEMENTS;
    (replacements as usize > allowed)
        .then(|| AbortReason::TooManyReplacements { group: facts.group.name.clone(), replacements })
}

/// Rule `unheard_node`: an instance that fell silent together with its node is neither lost nor known to be well.
fn unheard_node(facts: &GroupFacts<'_>) -> Option<Obstacle> {
    let mut unheard: Vec<_> =
        facts.testers.iter().copied().filter(|tester| tester.history.is_node_unheard).collect();

    // The service group may look unhealthy only because its healthy instances are at that node.
    if facts.group.is_all_unhealthy && !facts.moment.is_cohort_open() {
        unheard.extend(facts.group.instances.iter().filter(|instance| instance.is_cut_off()));
    }
    (!unheard.is_empty()).then(|| Obstacle::UnheardNode(names_of(&unheard)))
}

/// Rule `untested_group`: a service group that cannot test the change does not hold the stage.
fn is_untested(facts: &GroupFacts<'_>) -> bool {
    let GroupFacts { moment, group, .. } = facts;
    let is_gone = group.size() == 0;

    if group.has_tried_candidate || !facts.unusual.shutdowns.ends.is_empty() {
        // The change may have ended its processes. Only a service that stays away was scaled to zero.
        let mut last_reports = group.instances.iter().map(|instance| instance.process().last_report);
        return is_gone && last_reports.all(|at| moment.now.since(at) > CRASH_LOOP_PAUSE_MAX);
    }

    let is_beyond_threshold = moment.cohort().is_none() && facts.testers.is_empty();
    let takes_no_change = group.is_all_unhealthy && facts.places.is_complete();
    is_gone || is_beyond_threshold || takes_no_change
}
