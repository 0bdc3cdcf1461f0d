//! The leader's job that drives rollouts. It observes and proposes; `decide` enforces the order and the minimum bake, so
//! a step that a deposed leader repeats is refused.

use super::judge::{Judgement, StageClocks, judge};
use super::metric_checks::{RunningCheck, cut};
use super::service::Rollouts;
use crate::cohorts::{
    CohortStatus, KeyReader, RolloutPhase, StageNote, StatusBasis, ages, cohort_status, findings,
    place_cohorts,
};
use crate::error::Error;
use crate::fleet::LOST_AFTER;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext};
use crate::review::is_about_change;
use async_trait::async_trait;
use domain::{
    ChangeRequest, ChangeRequestId, CohortPlacement, Command, Message, Rejection, Revision, Rollout,
    RolloutAction, RolloutCommand, RolloutPlan, StageStart, Timestamp,
};
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(250);
/// The pause between two looks at the rollouts in progress. Each thousand instances add [`PAUSE_PER_THOUSAND`].
const PAUSE: Duration = Duration::from_millis(100);
const PAUSE_PER_THOUSAND: Duration = Duration::from_millis(40);
/// The first cohort is placed this long after the start, when the reports from before it have reached the leader.
const SETTLING: Duration = Duration::from_millis(200);
/// The pause after a step was refused.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

struct RolloutJob {
    rollouts: Rollouts,
    /// The term in which this node leads, and the uptime since which it does.
    leading: Mutex<(Option<u64>, Duration)>,
    term: Option<u64>,
    watched: BTreeMap<(ChangeRequestId, Revision), WatchedRollout>,
    /// The instances of the last run.
    instances: u32,
}

/// What this leader remembers about a rollout.
#[derive(Default)]
struct WatchedRollout {
    first_seen: Duration,
    /// The stages that have begun, each with the uptime at which this leader first saw it.
    stages: Vec<(StageStart, Duration)>,
    clocks: StageClocks,
    /// The clocks as times, converted once so that the note stays the same.
    times: (Option<Timestamp>, Option<Timestamp>),
    checks: Vec<RunningCheck>,
    /// When a step was last refused, and what users are told about it.
    refused: Option<(Duration, String)>,
}

/// What the controller does about a rollout.
enum Move {
    Step(RolloutAction),
    Finish(Revision),
}

impl Rollouts {
    pub fn job(&self) -> Box<dyn Job> {
        Box::new(RolloutJob {
            rollouts: self.clone(),
            leading: Mutex::default(),
            term: None,
            watched: BTreeMap::new(),
            instances: 0,
        })
    }
}

impl WatchedRollout {
    /// Starts afresh if the cohort has changed. Returns the time since each stage began.
    fn follow(&mut self, plan: &RolloutPlan, rollout: &Rollout, time: JobTime) -> Vec<Duration> {
        let known = self.stages.iter().zip(&rollout.stages).take_while(|((old, _), new)| old == *new).count();
        if known < rollout.stages.len() {
            let was_empty = self.stages.get(known).is_none_or(|(old, _)| old.expected == 0);
            // Waiting for a first instance began before the first placement.
            let deadline =
                self.clocks.deadline.filter(|_| known == 0 && was_empty && rollout.stages[0].expected == 0);
            self.stages.truncate(known);
            self.stages.extend(rollout.stages[known..].iter().map(|begun| (*begun, time.uptime)));
            self.clocks = StageClocks { bake_end: None, deadline };
            self.refused = None;
            self.checks = plan.checks.iter().map(RunningCheck::new).collect();
        }
        // The wall clock may have jumped back, or be another one than that of the leader before.
        let own = self.stages.iter().map(|(_, seen)| time.uptime.saturating_sub(*seen));
        ages(rollout, time.now).into_iter().zip(own).map(|(wall, own)| wall.max(own)).collect()
    }

    fn note(
        &mut self,
        rollout: &Rollout,
        before: StageClocks,
        time: JobTime,
        phase: RolloutPhase,
        detail: String,
    ) -> StageNote {
        let millis = |span: Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
        let as_time = |at: Duration| Timestamp(time.now.0.saturating_add(millis(at) - millis(time.uptime)));
        let kept = |new: Option<Duration>, old, shown: Option<Timestamp>| {
            new.map(|at| shown.filter(|_| new == old).unwrap_or_else(|| as_time(at)))
        };
        self.times = (
            kept(self.clocks.bake_end, before.bake_end, self.times.0),
            kept(self.clocks.deadline, before.deadline, self.times.1),
        );
        let checks = self.checks.iter().map(|check| check.measured().last).collect();
        StageNote {
            stepped: rollout.stepped,
            phase,
            detail,
            bake_ends_at: self.times.0,
            deadline_at: self.times.1,
            checks,
        }
    }
}

/// The instances that read a changed key.
#[derive(Clone, Copy)]
struct KnownReaders<'a> {
    readers: &'a [KeyReader],
    /// Whether others may not have reported yet.
    is_partial: bool,
}

/// The placement of the stage with this index, for the live instances.
fn placement(
    plan: &RolloutPlan,
    rollout: &Rollout,
    stage: usize,
    known: KnownReaders<'_>,
) -> CohortPlacement {
    let earlier: Vec<u64> = rollout.stages.iter().take(stage).map(|begun| begun.threshold).collect();
    let (threshold, expected) =
        place_cohorts(plan, rollout.revision, &earlier, known.readers, known.is_partial)[stage];
    let threshold = threshold.max(rollout.stages.get(stage).map_or(0, |begun| begun.threshold));
    CohortPlacement { after: rollout.stepped, stage, threshold, expected }
}

/// The placement that the present stage needs before it can pass, if any.
fn repair(
    plan: &RolloutPlan,
    rollout: &Rollout,
    found: &CohortStatus,
    readers: KnownReaders<'_>,
    now: Timestamp,
) -> Option<CohortPlacement> {
    let Some(begun) = rollout.stages.last() else { return Some(placement(plan, rollout, 0, readers)) };
    let stage = rollout.stages.len() - 1;
    let has_left = found.counts.applied + found.counts.pending + found.counts.lost == 0
        && found.counts.failed() + found.gone >= begun.expected;
    if begun.expected == 0 || has_left {
        return Some(placement(plan, rollout, stage, readers)).filter(|wider| {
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
    (begun.at.0 > now.0.saturating_add(1000)).then_some(again)
}

/// Why the state would refuse the next step. Whoever reads the request reads this, so it names no environment.
fn blocker(view: &View, request: &ChangeRequest, now: Timestamp) -> Option<&'static str> {
    let impact = view.state.impact_of_change(request, now);
    if view.state.header().read_only {
        Some("The cluster is read-only.")
    } else if impact.demands.iter().any(|demand| demand.freeze.is_some()) {
        Some("An environment that it reaches is frozen.")
    } else if impact.approvals_needed > 0 {
        Some("It lacks approvals now.")
    } else {
        impact.refusal(true).map(|_| "A policy now demands a more careful plan.")
    }
}

fn abort(reason: &str, findings: domain::StageFindings) -> RolloutAction {
    let plain: String = reason.chars().filter(|one| !one.is_control()).collect();
    RolloutAction::Abort {
        reason: Message::parse(&cut(&plain, domain::limits::MESSAGE_BYTES_MAX)).unwrap_or_default(),
        findings,
    }
}

impl RolloutJob {
    /// For how long this node has led.
    fn led_for(&self, time: JobTime) -> Duration {
        let mut leading = self.leading.lock().unwrap_or_else(PoisonError::into_inner);
        if leading.0 != time.term {
            *leading = (time.term, time.uptime);
        }
        time.uptime.saturating_sub(leading.1)
    }

    /// Looks at one rollout, publishes its progress, and returns what to do.
    async fn observe(
        &mut self,
        view: &View,
        request: &ChangeRequest,
        time: JobTime,
    ) -> Result<Option<Move>, Error> {
        let cohorts = &self.rollouts.cohorts;
        let counts_losses = self.led_for(time) >= LOST_AFTER;
        let (plan, rollout) =
            request.require_rolling(time.now).map_err(|refusal| Error::Rejected(refusal.into()))?;
        let candidate =
            cohorts.candidates.candidate(&self.rollouts.replica.system_context(), view, request).await?;
        let readers = cohorts.readers_of(&view.state, &request.id.project, &candidate.keys);
        self.instances += u32::try_from(readers.len()).unwrap_or(0);
        let watched = self.watched.entry((request.id.clone(), rollout.revision));
        let watched = watched
            .or_insert_with(|| WatchedRollout { first_seen: time.uptime, ..WatchedRollout::default() });
        let ages = watched.follow(plan, rollout, time);
        let found = cohort_status(
            StatusBasis { number: request.id.number, plan, rollout, ages: &ages, counts_losses },
            &readers,
        );
        let results: Vec<_> = watched.checks.iter().map(RunningCheck::measured).collect();
        let before = watched.clocks;
        let judgement = judge(plan, rollout, &found, &results, time.uptime, &mut watched.clocks);
        for (running, check) in watched.checks.iter().zip(&plan.checks) {
            running.poll(
                self.rollouts.metrics.as_ref(),
                request,
                check,
                &found,
                time.uptime,
                watched.clocks.bake_end,
            );
        }
        let is_settled = cohorts.fleet.is_warm()
            && time.left(watched.first_seen, SETTLING).is_zero()
            && !rollout.is_paused;
        let is_partial = cohorts.has_partial_fleet(&view.state, &request.id.project);
        let known = KnownReaders { readers: &readers, is_partial };
        let repaired = repair(plan, rollout, &found, known, time.now).filter(|_| is_settled);
        let (mut shown, next) = match judgement {
            Judgement::Abort(reason) => {
                let checks = results.into_iter().map(|check| check.last).collect();
                return Ok(Some(Move::Step(abort(&reason, findings(&found, checks)))));
            }
            Judgement::Hold(phase, detail) => ((phase, detail), None),
            Judgement::Pass => {
                let next = match rollout.stages.len() {
                    stage if stage < plan.stages.len() => {
                        Move::Step(RolloutAction::Place(placement(plan, rollout, stage, known)))
                    }
                    _ => Move::Finish(rollout.stepped),
                };
                let has_ended = is_settled && request.require_stage_ended(rollout.stepped, time.now).is_ok();
                ((RolloutPhase::Baking, "The stage has passed.".to_owned()), has_ended.then_some(next))
            }
        };
        let mut next = repaired.map(|again| Move::Step(RolloutAction::Place(again))).or(next);
        if next.is_some() {
            let refused = watched.refused.as_ref().filter(|(at, _)| !time.left(*at, RETRY_PAUSE).is_zero());
            if let Some(why) = blocker(view, request, time.now).or(refused.map(|(_, why)| why.as_str())) {
                shown = (RolloutPhase::Blocked, why.to_owned());
                next = None;
            }
        }
        let (phase, detail) = shown;
        cohorts.exchange.publish(&request.id, watched.note(rollout, before, time, phase, detail).text());
        Ok(next)
    }

    async fn act(&self, id: &ChangeRequestId, next: Move) -> Result<(), Error> {
        let ctx = self.rollouts.replica.system_context();
        let action = match next {
            Move::Step(action) => action,
            Move::Finish(after) => {
                let finishing =
                    RequestContext { route: ChangeRoute::Finish(id.clone(), after), ..ctx.clone() };
                let cause = match self.rollouts.requests.check_and_commit(&finishing, id).await {
                    Err(Error::Rejected(Rejection::QuotaExceeded { .. })) => {
                        "it would exceed a quota of the project"
                    }
                    Err(error @ Error::Rejected(Rejection::Review(_))) => return Err(error),
                    Err(error) if is_about_change(&error) => {
                        "a precondition or a check of the change no longer holds"
                    }
                    done => return done.map(drop),
                };
                abort(
                    &format!("the change could not be applied after its last stage: {cause}"),
                    domain::StageFindings::default(),
                )
            }
        };
        self.rollouts
            .committer
            .commit(&ctx, Command::Rollout(RolloutCommand { id: id.clone(), action }))
            .await
            .map(drop)
    }
}

#[async_trait]
impl Job for RolloutJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "rollouts",
            failure: "a rollout could not take its next step",
            is_of_leader: true,
            interval: INTERVAL,
        }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        self.led_for(time);
        let state = self.rollouts.replica.view(Freshness::STALE).await.ok()?.state;
        let pause = PAUSE + PAUSE_PER_THOUSAND * (self.instances / 1000);
        state.has_rollouts().then(|| pause.saturating_sub(time.rested))
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let view = self.rollouts.replica.view(Freshness::STALE).await?;
            let is_same_term = std::mem::replace(&mut self.term, time.term) == time.term;
            self.watched.retain(|(id, _), _| {
                is_same_term && view.state.change(id).is_some_and(ChangeRequest::is_rolling)
            });
            let mut moves = Vec::new();
            let mut failure = None;
            let mut steps = 0;
            self.instances = 0;
            for request in view.state.rollouts() {
                match self.observe(&view, request, time).await {
                    Ok(next) => moves.extend(next.map(|next| (&request.id, next))),
                    Err(error) => failure = Some(error),
                }
            }
            // Aborts come first, and the validation before a last step holds up nothing else.
            moves.sort_by_key(|(_, next)| {
                (matches!(next, Move::Finish(_)), !matches!(next, Move::Step(RolloutAction::Abort { .. })))
            });
            for (id, next) in moves {
                let why = match Box::pin(self.act(id, next)).await {
                    Ok(()) => {
                        steps += 1;
                        continue;
                    }
                    // Somebody has changed the rollout or a policy meanwhile.
                    Err(Error::Rejected(Rejection::Review(_))) => continue,
                    Err(error) => {
                        let why = if matches!(error, Error::DiskFull) {
                            "A disk of the cluster is full."
                        } else {
                            "The cluster did not accept the next step. The leader tries again."
                        };
                        failure = Some(error);
                        why
                    }
                };
                for (_, watched) in self.watched.iter_mut().filter(|((own, _), _)| own == id) {
                    watched.refused = Some((time.uptime, why.to_owned()));
                }
            }
            failure.map_or(Ok((steps > 0).then(|| format!("steps of rollouts: {steps}"))), |error| {
                Err(error.into())
            })
        })
    }
}
