//! The leader's job that starts the requests of the queue, records expiries, reports missed schedules and forgotten
//! pauses, and removes old requests. Every step is a command that `decide` checks, so a repetition by the next leader does
//! no harm.

use super::ChangeRequests;
use super::apply::is_about_change;
use super::make::passes_with_time;
use crate::error::Error;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::Freshness;
use async_trait::async_trait;
use domain::{
    Actor, ChangeCommand, ChangeRequest, ChangeRequestId, Command, CommentText, Message, OvertakeKind,
    OvertakingChange, ProjectName, Rejection, ReviewRefusal, RolloutAction, RolloutCommand, State, Timestamp,
};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(250);
/// The pause after a request was refused. A schema or a quota may change again.
const RETRY_PAUSE: Duration = Duration::from_secs(30);
/// The pause after a request has met a lock.
const LOCK_PAUSE: Duration = Duration::from_secs(1);
/// How long the end of a temporary change waits for a rollout of its keys before it aborts that, in milliseconds.
const END_WAIT_MS: i64 = 10 * 60 * 1000;
/// The interval of the search for requests that ended long ago.
const SWEEP_INTERVAL: Duration = Duration::from_hours(1);

struct ScheduleJob {
    own: ChangeRequests,
    /// The uptime at which each open request was last refused, and how long it then rests.
    refused: BTreeMap<ChangeRequestId, (Duration, Duration)>,
    swept: Duration,
}

impl ChangeRequests {
    pub fn job(&self) -> Box<dyn Job> {
        Box::new(ScheduleJob { own: self.clone(), refused: BTreeMap::new(), swept: Duration::ZERO })
    }

    /// Opens the alert about a scheduled request, once.
    async fn report_missed(&self, request: &ChangeRequest, reason: &str) -> Result<(), Error> {
        if !is_unreported(&self.replica.view(Freshness::STALE).await?.state, request) {
            return Ok(());
        }
        let reason = Message::parse(reason).map_err(|error| Error::Internal(error.into()))?;
        let command = Command::Change(ChangeCommand::ReportMissed { id: request.id.clone(), reason });
        match self.committer.commit(&self.replica.system_context(), command).await {
            // It has ended meanwhile.
            Ok(_) | Err(Error::Rejected(Rejection::Review(_))) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Says why a request was not applied. A scheduled one stays, and gets a comment unless the system said the same last
    /// time. Any other is withdrawn, because it would hold up the queue.
    async fn explain(&self, request: &ChangeRequest, error: &Error) -> Result<(), Error> {
        // Whoever reads the request reads the comment, so it quotes neither a schema nor a stored value.
        let cause = match error {
            Error::Rejected(Rejection::Review(refusal))
                if let ReviewRefusal::Repeated { number, id } = &**refusal
                    && request.has_edits() =>
            {
                let (kind, layer, number) = (OvertakeKind::Repeated, id.clone(), Some(*number));
                let by =
                    OvertakingChange { kind, layer, pointer: String::new(), by: None, number, version: None };
                return self.stop(&request.id, Some(by), Message::default()).await;
            }
            Error::Rejected(Rejection::Review(refusal)) if matches!(**refusal, ReviewRefusal::Stale(_)) => {
                "the request is stale"
            }
            Error::Rejected(Rejection::Review(refusal))
                if matches!(**refusal, ReviewRefusal::RolloutInProgress(_)) =>
            {
                "a rollout locks what it changes"
            }
            Error::Rejected(Rejection::Review(_)) => return Ok(()),
            Error::ContractViolated(_) => "a consumer could not read a document",
            Error::Rejected(Rejection::QuotaExceeded { .. }) => "it would exceed a quota of the project",
            Error::Rejected(_) => "the present state refuses it",
            _ => "a document or a schema no longer passes validation",
        };

        if request.window.not_before.is_none() {
            let reason = Message::parse(&format!("it was refused in its turn: {cause}")).unwrap_or_default();
            return self.stop(&request.id, None, reason).await;
        }
        self.report_missed(request, cause).await?;
        let text = format!("Not applied on schedule: {cause}. The checks of the request have the details.");
        let last = request.comments.iter().rfind(|comment| comment.by == Actor::System);
        if last.is_some_and(|last| last.text.as_str() == text) {
            return Ok(());
        }
        let text = CommentText::parse(&text).map_err(|error| Error::Internal(error.into()))?;
        self.comment(&self.replica.system_context(), &request.id, text).await.map(drop)
    }
}

impl ScheduleJob {
    /// The requests whose turn has come, with one request of each project first.
    fn due_requests<'a>(&self, state: &'a State, time: JobTime) -> Vec<&'a ChangeRequest> {
        let is_due = |request: &&ChangeRequest| {
            request.starts_by_itself()
                && request
                    .window
                    .not_before
                    .map_or(!domain::is_queue_left_to_clients() && !state.is_stale(request), |start| {
                        start <= time.now
                    })
                && request.ending_at(time.now).is_none()
                && !request.is_rolling()
                && self.refused.get(&request.id).is_none_or(|(at, pause)| time.left(*at, *pause).is_zero())
                && !request.lacks_writer()
                && (request.awaited().next().is_none() || state.is_stale(request))
                && state.impact_of_change(request, time.now).refusal(true).is_none()
                && (request.edit.is_none()
                    || state.is_stale(request)
                    || state.queue_wait(request, time.now).is_none())
        };

        let mut due: Vec<_> = state.open_changes().filter(is_due).collect();

        // The projects take turns, so that many requests of one project do not delay the others.
        let mut turns: BTreeMap<&ProjectName, usize> = BTreeMap::new();
        due.sort_by_cached_key(|request| {
            *turns.entry(&request.id.project).and_modify(|turn| *turn += 1).or_default()
        });
        due.retain(|request| !state.header().read_only && !state.is_suspended(&request.id.project));
        due
    }

    fn projects_with_expiries(&self, state: &State, time: JobTime) -> BTreeSet<ProjectName> {
        let mut projects: BTreeSet<_> =
            expired(state, time.now).map(|request| request.id.project.clone()).collect();
        if time.left(self.swept, SWEEP_INTERVAL).is_zero() {
            let old = state
                .projects_with_changes()
                .filter(|project| !state.expiry_events(project, time.now).is_empty());
            projects.extend(old.cloned());
        }
        projects
    }
}

/// The rollouts that have kept the end of a temporary change waiting for too long, each with the number of that end.
fn overdue_rollouts(state: &State, now: Timestamp) -> impl Iterator<Item = (ChangeRequestId, u64)> {
    let is_overdue = move |end: &&ChangeRequest| {
        end.ends().is_some()
            && !end.is_rolling()
            && end.window.not_before.is_some_and(|start| start.0.saturating_add(END_WAIT_MS) <= now.0)
    };
    state.open_changes().filter(is_overdue).filter_map(|end| {
        let id = ChangeRequestId { number: state.locking_rollout(end)?, ..end.id.clone() };
        (state.change(&id)?.ends().is_none() && state.missed_alert(&end.id).is_none())
            .then_some((id, end.id.number))
    })
}

fn is_unreported(state: &State, request: &ChangeRequest) -> bool {
    state.missed_alert(&request.id).is_none()
}

/// The scheduled requests that are stale, and have no alert yet.
fn newly_stale(state: &State) -> impl Iterator<Item = &ChangeRequest> {
    state.open_changes().filter(|request| {
        request.window.not_before.is_some() && state.is_stale(request) && is_unreported(state, request)
    })
}

fn expired(state: &State, now: Timestamp) -> impl Iterator<Item = &ChangeRequest> {
    state.open_changes().filter(move |request| request.ending_at(now).is_some())
}

#[async_trait]
impl Job for ScheduleJob {
    fn plan(&self) -> JobPlan {
        let failure = "change requests not applied or expired";
        JobPlan { name: "change-requests", failure, is_of_leader: true, interval: INTERVAL }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        let state = self.own.replica.view(Freshness::STALE).await.ok()?.state;
        let has_work = state.rollouts().any(|request| request.is_forgotten(time.now))
            || expired(&state, time.now).next().is_some()
            || overdue_rollouts(&state, time.now).next().is_some()
            || newly_stale(&state).next().is_some()
            || !self.due_requests(&state, time).is_empty();

        let starts = state.open_changes().filter_map(|request| request.window.not_before);
        let next = starts.filter(|start| *start > time.now).min();
        let until_next =
            next.map_or(Duration::MAX, |next| Duration::from_millis(next.0.abs_diff(time.now.0)));
        Some(if has_work { Duration::ZERO } else { time.left(self.swept, SWEEP_INTERVAL).min(until_next) })
    }

    fn run<'a>(&'a mut self, time: JobTime, handle: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let state = self.own.replica.view(Freshness::STALE).await?.state;
            self.refused.retain(|id, _| state.change(id).is_some_and(|request| request.end.is_none()));
            let due = self.due_requests(&state, time);
            let mut applied = 0;
            let mut failure = None;

            for request in newly_stale(&state).collect::<Vec<_>>() {
                let reason = match state.lost_step(request) {
                    Some(step) => format!("it follows change request {step}, which cannot be applied"),
                    None => {
                        "it is stale, because what it changes was changed after its submission".to_owned()
                    }
                };
                failure = self.own.report_missed(request, &reason).await.err().or(failure);
            }

            for (request, done) in due.iter().zip(0..) {
                handle.report(done, Some(due.len() as u64), "change requests");
                // One request that fails must not hold up the others.
                match self.own.apply(&self.own.replica.system_context(), &request.id).await {
                    Ok(_) => applied += 1,
                    // It has lost a race, or has met a lock that the domain does not see, such as that of a segment.
                    Err(Error::Rejected(rejection))
                        if request.edit.is_some() && passes_with_time(&rejection, &request.id) =>
                    {
                        self.refused.insert(request.id.clone(), (time.uptime, LOCK_PAUSE));
                    }
                    Err(error) if is_about_change(&error) => {
                        self.refused.insert(request.id.clone(), (time.uptime, RETRY_PAUSE));
                        failure = self.own.explain(request, &error).await.err().or(failure);
                    }
                    Err(error) => failure = Some(error),
                }
            }

            for (id, end) in overdue_rollouts(&state, time.now).collect::<Vec<_>>() {
                let reason =
                    format!("change request {end} has waited for ten minutes to end a temporary change");
                let reason = Message::parse(&reason).unwrap_or_default();
                let action = RolloutAction::Abort { reason, findings: domain::StageFindings::default() };
                let (ctx, abort) =
                    (self.own.replica.system_context(), Command::Rollout(RolloutCommand { id, action }));
                failure = self.own.committer.commit(&ctx, abort).await.err().or(failure);
            }

            for request in state.rollouts() {
                if request.is_forgotten(time.now) {
                    let report =
                        RolloutCommand { id: request.id.clone(), action: RolloutAction::ReportPause };
                    let ctx = self.own.replica.system_context();
                    failure =
                        self.own.committer.commit(&ctx, Command::Rollout(report)).await.err().or(failure);
                }
            }

            for project in self.projects_with_expiries(&state, time) {
                let ctx = self.own.replica.system_context();
                self.own.committer.commit(&ctx, Command::Change(ChangeCommand::Tidy { project })).await?;
            }
            if time.left(self.swept, SWEEP_INTERVAL).is_zero() {
                self.swept = time.uptime;
            }

            let done = (applied > 0).then(|| format!("change requests applied: {applied}"));
            failure.map_or(Ok(done), |error| Err(error.into()))
        })
    }
}
