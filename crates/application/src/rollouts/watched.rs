//! What a leader remembers about one rollout, and one look at it: survey, judge, and choose the next step. A new leader
//! starts with only the replicated cohort and its own table, so its bakes and timeouts begin again.

use super::admission::WaveBasis;
use super::bake::{GroupBake, GroupVerdict};
use super::churn::{earlier_churn, is_recycled};
use super::group::{GroupWatch, MemberFailures};
use super::judge::{Judgement, StageEvidence};
use super::metric_checks::RunningCheck;
use super::service::Rollouts;
use super::signals::add_earlier_rates;
use super::thresholds;
use crate::candidates::AffectedKeys;
use crate::cohorts::{
    FleetSurvey, KeyReader, MemberMemory, RolloutMoment, RolloutPhase, StageNote, retained,
};
use crate::fleet::{Micros, SECOND};
use crate::planted::RolloutFault;
use domain::limits::COHORT_FORMAT_VERSION;
use domain::{CohortTag, CohortWave, Revision, RolloutAction, SignalResult, StageFindings, State, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// The first cohort is placed this long after the start, when the reports from before it have reached the leader.
const SETTLING: Micros = SECOND / 5;
/// The pause after a step was refused.
const RETRY_PAUSE: Micros = SECOND;
/// How often a stage with a threshold is widened because all its members have left.
const WIDENINGS_MAX: u32 = 3;

/// What the controller does about a rollout, in the order in which it does so.
pub(super) enum Move {
    /// Aborts the rollout, or undoes the change during its guard.
    Stop(String, StageFindings),
    Step(RolloutAction),
    PassGuard(StageFindings),
    Finish(Revision),
}

#[derive(Default)]
pub(super) struct WatchedRollout {
    first_seen: Option<Micros>,
    stage: WatchedStage,
    groups: BTreeMap<CohortTag, GroupWatch>,
    memory: MemberMemory,
    /// The number of members that never answered.
    tolerated: usize,
    /// When a step was last refused, and what users are told about it.
    pub(super) refused: Option<(Micros, &'static str)>,
    /// The instances of the last look.
    pub(super) instances: usize,
}

#[derive(Default)]
struct WatchedStage {
    /// The number of stages that have begun, with one more for the guard; `None` before the first look.
    number: Option<usize>,
    seen: Micros,
    began: Micros,
    deadline: Option<Micros>,
    last_wave: Micros,
    /// The most members that it has had.
    size: usize,
    /// The thresholds that it has had.
    thresholds: BTreeSet<u64>,
    checks: Vec<RunningCheck>,
    /// The wall clock less the steady one, in milliseconds. It is kept, so that the times in the note stay the same.
    offset: i64,
}

impl WatchedRollout {
    /// Publishes the progress, and returns what to do.
    pub(super) fn look(
        &mut self,
        rollouts: &Rollouts,
        state: &State,
        affected: &AffectedKeys,
        mut moment: RolloutMoment<'_>,
    ) -> Option<Move> {
        let cohorts = &rollouts.cohorts;
        self.follow_stage(&mut moment);
        let moment = &moment;
        let RolloutMoment { request, plan, rollout, now, .. } = *moment;
        let survey = cohorts.survey(state, affected, moment, &self.memory);
        self.follow_groups(&survey, state, moment);
        let present = &plan.stages[rollout.stages.len().saturating_sub(1)];
        let mut failures = MemberFailures::default();
        let verdicts: Vec<_> = (survey.groups.iter())
            .map(|group| {
                self.groups.entry(group.tag).or_default().judge(group, moment, present, &mut failures)
            })
            .collect();

        let ends =
            survey.groups.iter().zip(&verdicts).filter(|(_, verdict)| **verdict != GroupVerdict::Abstains);
        let earliest = self.stage.seen + Micros::from(present.bake_seconds) * SECOND;
        let bake_end = if moment.is_guard() {
            Some(moment.guard_end())
        } else {
            ends.map(|(group, _)| self.groups[&group.tag].bake.end)
                .try_fold(earliest, |latest, end| Some(latest.max(end?)))
        };
        let checks: Vec<_> = self.stage.checks.iter().map(RunningCheck::measured).collect();
        let mut evidence = StageEvidence {
            moment,
            stage: present,
            survey: &survey,
            verdicts: &verdicts,
            failures: &failures,
            checks: &checks,
            bake_end,
            has_signals: self.groups.values().any(|watch| !watch.signals.watches.is_empty()),
            is_partial: cohorts.has_partial_fleet(state, &request.id.project),
            is_complete: cohorts.fleet.is_complete(),
        };
        if rollout.stages.is_empty() || (!moment.is_guard() && evidence.empty_cohort().is_some()) {
            evidence.bake_end = None;
        }
        let mut judgement = evidence.judge(&mut self.stage.deadline, &mut self.tolerated, &mut self.memory);
        if evidence.bake_end.is_some()
            || survey.readers().any(|one| one.is_member() && one.has_applied(moment))
        {
            for (running, check) in self.stage.checks.iter().zip(&plan.checks) {
                running.poll(rollouts.metrics.as_ref(), moment, check, &survey, evidence.bake_end);
            }
        }
        let mut is_settled = cohorts.fleet.is_warm() && now - *self.first_seen.get_or_insert(now) >= SETTLING;
        if let Some(reason) = evidence.refusal() {
            if is_settled && !evidence.is_partial {
                judgement = Judgement::Abort(reason);
            }
            is_settled = false;
        }
        if moment.is_guard() && RolloutFault::BlindGuard.is_planted() {
            judgement = Judgement::Pass;
        }
        let has_passed = judgement == Judgement::Pass;
        let (mut phase, mut detail) = match judgement {
            Judgement::Abort(reason) => return Some(Move::Stop(reason, self.findings(&evidence, state))),
            Judgement::Hold(phase, detail) => (phase, detail),
            Judgement::Pass => {
                (RolloutPhase::Baking, "The bake has ended well, and the next step follows.".to_owned())
            }
        };
        let mut next =
            (is_settled && !rollout.is_paused).then(|| self.next(&evidence, state, has_passed)).flatten();
        if has_passed && next.is_none() && survey.readers().any(|one| super::seats::is_cut_off(one, moment)) {
            phase = RolloutPhase::Waiting;
            "It waits for instances whose node the leader does not hear; see `guardian cluster status`."
                .clone_into(&mut detail);
        }
        if next.is_some() {
            let refused = self.refused.filter(|(at, _)| now - at < RETRY_PAUSE).map(|(_, why)| why);
            if let Some(why) = blocker(state, moment).or(refused) {
                phase = RolloutPhase::Blocked;
                why.clone_into(&mut detail);
                next = None;
            }
        }
        if let Some(Move::Step(RolloutAction::Admit(wave))) = &next {
            self.remember(wave, &survey, now);
        }
        let as_time = |at: Micros| Timestamp(self.stage.offset.saturating_add(at / 1000));
        let note = StageNote {
            stepped: StageNote::step_of(request),
            phase,
            detail,
            bake_ends_at: evidence.bake_end.map(as_time),
            deadline_at: self.stage.deadline.map(as_time),
            checks: checks.into_iter().map(|check| check.last).collect(),
            signals: self.signals(),
        };
        cohorts.exchange.publish(&request.id, note.text());
        next
    }

    /// Starts afresh when a stage or the guard has begun.
    fn follow_stage(&mut self, moment: &mut RolloutMoment<'_>) {
        let number = Some(moment.rollout.stages.len() + usize::from(moment.is_guard()));
        if self.stage.number != number {
            let checks = moment.plan.checks.iter().map(RunningCheck::new).collect();
            let seen = moment.now;
            self.stage = WatchedStage {
                number,
                seen,
                began: moment.began,
                last_wave: seen,
                checks,
                ..WatchedStage::default()
            };
            self.refused = None;
            self.memory.former.clear();
            for watch in self.groups.values_mut() {
                watch.bake = GroupBake::new(seen);
                watch.signals.begin_stage();
            }
        }
        moment.began = self.stage.began;
        let offset = moment.time.0.saturating_sub(moment.now / 1000);
        if offset.abs_diff(self.stage.offset) > 1000 {
            self.stage.offset = offset;
        }
        self.stage.thresholds.extend(moment.rollout.stages.last().map(|begun| begun.threshold));
        // The timeout runs for each wave. A replacement does not start it again.
        let size = moment.cohort().map_or(0, |cohort| cohort.members.len());
        if size > self.stage.size {
            self.stage.size = size;
            self.stage.deadline = None;
        }
    }

    fn follow_groups(&mut self, survey: &FleetSurvey, state: &State, moment: &RolloutMoment<'_>) {
        self.instances = survey.readers().count();
        let mut known = std::mem::take(&mut self.groups);
        let is_first =
            moment.cohort().is_none_or(|cohort| cohort.groups.is_empty() && moment.rollout.stages.len() == 1);
        for group in &survey.groups {
            let old = known.remove(&group.tag).filter(|_| !moment.rollout.stages.is_empty());
            let is_new = old.is_none();
            let mut watch = old
                .unwrap_or_else(|| GroupWatch { bake: GroupBake::new(moment.now), ..GroupWatch::default() });
            if let Some(stored) = moment.cohort().and_then(|cohort| cohort.groups.get(&group.tag)) {
                // The first member of a late group has baked. Now its share must.
                if stored.has_baked && !watch.baseline.has_baked {
                    watch.bake = GroupBake::new(moment.now);
                }
                watch.baseline.clone_from(stored);
            } else if is_new {
                watch.baseline.churn = earlier_churn(group, moment);
                // A group also appears when a single instance gets company.
                watch.baseline.has_baked = is_first || group.readers.iter().any(KeyReader::is_member);
                add_earlier_rates(&mut watch.baseline.signals, group, state, moment);
            }
            // A group that began during the rollout has no past, and shows its background only now.
            let started = moment.started();
            if !moment.is_open()
                && group.readers.iter().all(|one| one.history.processes[0].began > started)
                && is_recycled(group)
            {
                watch.baseline.churn = earlier_churn(group, moment);
            }
            self.groups.insert(group.tag, watch);
        }
        if has_thresholds(state, moment) {
            for one in survey.readers().filter(|one| !one.is_member()) {
                self.memory.sick.remove(&one.history.tag);
                self.memory.sick.extend(one.sickness.map(|sickness| (one.history.tag, sickness)));
            }
        }
    }

    fn next(&self, evidence: &StageEvidence<'_>, state: &State, has_passed: bool) -> Option<Move> {
        let StageEvidence { moment, survey, verdicts, is_partial, .. } = *evidence;
        let RolloutMoment { request, plan, rollout, time, .. } = *moment;
        if let Some(guard) = request.guard() {
            return (has_passed && guard.ends_at <= time)
                .then(|| Move::PassGuard(self.findings(evidence, state)));
        }
        let begun = rollout.stages.len();
        let has_ended = has_passed && request.require_stage_ended(rollout.stepped, time).is_ok();
        let is_last = begun == plan.stages.len();
        if has_thresholds(state, moment) {
            let has_doubts = verdicts.iter().any(|verdict| matches!(verdict, GroupVerdict::Doubts(_)));
            let may_widen = self.stage.thresholds.len() <= WIDENINGS_MAX as usize && !has_doubts;
            let next =
                || (has_ended && !is_last).then(|| thresholds::placement(moment, survey, begun, is_partial));
            let placement = thresholds::repair(moment, survey, is_partial, may_widen).or_else(next);
            return placement
                .map(|one| Move::Step(RolloutAction::Place(one)))
                .or(has_ended.then_some(Move::Finish(rollout.stepped)));
        }
        let is_untested = verdicts.iter().all(|verdict| *verdict == GroupVerdict::Abstains);
        if has_ended && is_last && (moment.is_open() || is_untested) {
            return Some(Move::Finish(rollout.stepped));
        }
        let basis = WaveBasis {
            state,
            moment,
            survey,
            watches: &self.groups,
            verdicts,
            is_partial,
            last_wave: self.stage.last_wave,
        };
        let wave = basis.wave(if has_ended && !is_last { begun } else { begun.saturating_sub(1) })?;
        Some(Move::Step(RolloutAction::Admit(Box::new(wave))))
    }

    fn remember(&mut self, wave: &CohortWave, survey: &FleetSurvey, now: Micros) {
        self.stage.last_wave = now;
        self.memory.former.retain(|_, (_, removed)| now - *removed < 3600 * SECOND);
        for one in
            survey.readers().filter(|one| wave.removed.contains(&one.history.tag) && one.sickness.is_none())
        {
            self.memory.former.extend(one.admitted.map(|admitted| (one.history.tag, (admitted, now))));
        }
    }

    fn signals(&self) -> BTreeMap<CohortTag, Vec<SignalResult>> {
        let counting = self.groups.iter().filter(|(_, watch)| !watch.signals.watches.is_empty());
        counting
            .map(|(tag, watch)| {
                (*tag, watch.signals.watches.values().map(|one| one.result.clone()).collect())
            })
            .collect()
    }

    fn findings(&self, evidence: &StageEvidence<'_>, state: &State) -> StageFindings {
        let mut found = evidence.survey.findings(evidence.moment);
        found.checks = evidence.checks.iter().map(|check| check.last.clone()).collect();
        let mut signals = self.signals();
        for group in &mut found.groups {
            group.signals = signals.remove(&group.tag).unwrap_or_default();
        }
        retained(found, state)
    }
}

fn has_thresholds(state: &State, moment: &RolloutMoment<'_>) -> bool {
    moment.cohort().is_none()
        && (!moment.rollout.stages.is_empty() || state.header().active_version < COHORT_FORMAT_VERSION)
}

/// Why the state would refuse the next step.
fn blocker(state: &State, moment: &RolloutMoment<'_>) -> Option<&'static str> {
    if moment.is_guard() {
        return None;
    }
    let impact = state.impact_of_change(moment.request, moment.time);
    if state.header().read_only {
        Some("The cluster is read-only; the rollout goes on when it accepts changes again.")
    } else if state.is_suspended(&moment.request.id.project) {
        Some("The project is suspended; the rollout goes on when the project is resumed.")
    } else if impact.demands.iter().any(|demand| demand.freeze.is_some()) {
        Some("An environment that it reaches is frozen; the rollout goes on after the freeze.")
    } else if impact.approvals_needed > 0 {
        Some("It lacks approvals now; the rollout goes on once it has them.")
    } else {
        impact.refusal(true).map(
            |_| "A policy now demands a more careful plan; abort the rollout, and propose the change again.",
        )
    }
}
