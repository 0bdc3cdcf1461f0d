//! Follows a change request until it has reached a goal or a deadline, and shows its progress.

use crate::interruption::interruptible;
use crate::invocation::Invocation;
use crate::output::{
    LiveStatus, RolloutView, comment_text, is_in_progress, needs_confirmation, note, parse_time,
    request_status,
};
use crate::readers::ChangedConfigs;
use crate::temporary;
use crate::verdict::ending;
use guardian_client::api::{ChangeRequestBody, Code, operations};
use guardian_client::{Error, ProjectClient};
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::pauses::doubling;
use operating_system::signals::SignalDeferral;
use std::time::Duration;
use time::OffsetDateTime;
use tokio::time::Instant;

/// Minimum and maximum pause between two reads of the request.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// The pause while the request rolls out.
const PAUSE_ROLLING: Duration = Duration::from_millis(500);
/// How much longer than its bake time and its timeout a stage may last, because it is paused, manual or blocked.
const STAGE_GRACE: Duration = Duration::from_hours(24);
/// A rollout often waits for a moment. Only after this time does the progress say what for.
const EXPLAINED_AFTER: Duration = Duration::from_secs(15);
/// How long the wait goes on after the expiry, so that the cluster can report the end even if its clock differs.
const EXPIRY_GRACE: Duration = Duration::from_mins(1);

/// Reads a request with its progress, without its diffs and comments.
pub async fn brief_request(
    project: &ProjectClient,
    id: u64,
) -> std::result::Result<ChangeRequestBody, Error> {
    project.request(operations::get_change(id)).query("brief", true).json().await
}

/// How far a request must get before a wait is over. Its failure always ends the wait.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum WaitGoal {
    Started,
    Applied,
    /// Its guard has ended too.
    Guarded,
}

/// The wait for the end of a change request and of its guard.
#[derive(Debug)]
pub struct RequestWait<'a> {
    invocation: &'a Invocation,
    pub(super) project: ProjectClient,
    /// The request as it was last read.
    pub request: ChangeRequestBody,
    /// Whether to let the request start by itself, if it does not yet.
    pub applies: bool,
    /// How long the request may wait for its turn.
    pub start_timeout: Option<Duration>,
    goal: WaitGoal,
    began: Instant,
    /// Lasts between two goals, so that a signal is always explained.
    deferral: Option<SignalDeferral>,
    /// The limit that the user gave.
    timeout: Option<Duration>,
    /// When the rollout was last seen in another phase than `waiting`.
    waiting_since: Instant,
    /// Whether the present hold for a route was explained.
    has_named_route: bool,
}

impl<'a> RequestWait<'a> {
    /// A wait that only follows the request.
    pub fn new(
        invocation: &'a Invocation,
        project: ProjectClient,
        request: ChangeRequestBody,
        timeout: Option<Duration>,
    ) -> Self {
        Self {
            invocation,
            project,
            request,
            applies: false,
            start_timeout: None,
            goal: WaitGoal::Guarded,
            began: Instant::now(),
            deferral: None,
            timeout,
            waiting_since: Instant::now(),
            has_named_route: false,
        }
    }

    /// Waits and prints the result. Fails unless the request was applied, and its guard has found no failure.
    pub async fn run(mut self) -> Result {
        self.until(WaitGoal::Guarded).await?;
        self.print_end(true).await
    }

    /// From now on, a signal ends the wait with advice. Must precede the first line that says that the command waits.
    pub fn defer_signals(&mut self) {
        self.deferral.get_or_insert_with(SignalDeferral::begin);
    }

    /// Waits, without printing how the request has ended.
    pub async fn until(&mut self, goal: WaitGoal) -> Result {
        self.goal = goal;
        let deferral = self.deferral.take().unwrap_or_else(SignalDeferral::begin);
        self.poll(&deferral).await?;
        self.deferral = (goal == WaitGoal::Started).then_some(deferral);
        Ok(())
    }

    /// Prints how the request has ended. The readers of a rollout have answered by then.
    pub(super) async fn print_end(&self, awaits_readers: bool) -> Result {
        let Invocation { target, out, hints, .. } = self.invocation;
        let request = &self.request;
        let id = self.request.id.to_string();
        if let Some(failure) = ending(request, hints) {
            if !out.is_text() {
                // The exit status must say how the request ended, even if the output is closed.
                let _ = out.value(request, &id, String::new);
            }
            return Err(failure);
        }

        let printed = out.value(request, &id, || format!("Change request {id} {}.", request_status(request)));
        if request.for_seconds.is_some() {
            temporary::note_new_end(self.invocation, &self.project, Some(request.id)).await;
        }

        let changed = ChangedConfigs::of_request(request).filter(|_| awaits_readers);
        if let Some(view) = RolloutView::of(request, hints) {
            for line in view.summary() {
                note(&line);
            }
            if let Some(changed) = changed {
                changed.note_missing_readers(&self.project).await;
            }
            return printed;
        }

        let Some(changed) = changed else { return printed };
        match changed.await_readers(target, &self.project, self.timeout).await {
            Ok(reached) if reached.is_empty() => printed,
            Ok(reached) => printed.and_then(|()| out.remark(&reached.text())),
            // The rights to propose and to apply a request are enough to wait for it.
            Err(failure) if failure.code == Some(Code::Forbidden) => {
                note(&format!("warning: {}", failure.message()));
                printed
            }
            Err(failure) => Err(failure),
        }
    }

    fn has_ended(&self) -> bool {
        match self.request.state.as_str() {
            "open" => self.request.stale,
            "rolling" => self.goal == WaitGoal::Started,
            _ => !(self.goal == WaitGoal::Guarded && is_in_progress(&self.request)),
        }
    }

    /// Reads the request until it has ended or is stale. Outlasts outages of the cluster, until the deadline.
    async fn poll(&mut self, deferral: &SignalDeferral) -> Result {
        let id = self.request.id;
        let mut status = LiveStatus::new(!self.invocation.target.is_verbose());
        let mut pauses = doubling(PAUSE_MIN, PAUSE_MAX);
        let mut is_away = false;
        let mut stage_started = Instant::now();

        while !self.has_ended() {
            let stage = self.request.stage;
            let read = interruptible(deferral, brief_request(&self.project, id)).await;
            let stepped = match read.map_err(|interrupted| interrupted.advise(self.resume_advice()))? {
                Ok(request) => self.step(request, &mut status).await,
                Err(error) => Err(error),
            };
            let outage = match stepped {
                Ok(()) if self.has_ended() => break,
                Ok(()) => None,
                Err(error) if is_outage(&error) => Some(Failure::from(error)),
                Err(error) => {
                    let failure = Failure::from(error).during(format_args!("change request {id}"));
                    return Err(failure.or_advise(self.resume_advice()));
                }
            };

            if self.request.stage != stage {
                stage_started = Instant::now();
            }
            if let Some(overdue) = self.overdue(stage_started) {
                let unknown = format!("the end of change request {id} is not known");
                // During an outage the request may have ended unseen, so the outage is the failure to report.
                return Err(outage.map_or(overdue, |failure| failure.during(unknown)));
            }

            if let Some(failure) = outage.as_ref().filter(|_| !is_away) {
                status
                    .note(&format!("warning: {}; still waiting for change request {id}", failure.message()));
            }
            is_away = outage.is_some();

            let longest =
                if is_in_progress(&self.request) || self.request.ready { PAUSE_ROLLING } else { PAUSE_MAX };
            let pause = pauses.next().unwrap_or(longest).min(longest);
            let slept = interruptible(deferral, tokio::time::sleep(pause)).await;
            slept.map_err(|interrupted| interrupted.advise(self.resume_advice()))?;
        }
        Ok(())
    }

    fn resume_advice(&self) -> String {
        let id = self.request.id;
        let what = match self.request.state.as_str() {
            "open" if self.request.starts_by_itself && self.request.ends.is_none() => {
                return format!(
                    "the request stays open, and starts by itself. To withdraw it: guardian change withdraw {id}; to wait \
                     again: guardian change wait {id}"
                );
            }
            "open" => "request stays open",
            "rolling" => "rollout goes on",
            _ => "change is applied, and its guard goes on",
        };
        format!("the {what}; to wait again: guardian change wait {id}")
    }

    /// The failure if the wait has reached a deadline.
    fn overdue(&self, stage_started: Instant) -> Option<Failure> {
        let ChangeRequestBody { id, state, expires_at, plan, .. } = &self.request;
        if state == "open" {
            let Some(expiry) = parse_time(expires_at) else {
                return Some(Failure::new(
                    exit::FAILED,
                    format!("the server sent the invalid time {expires_at}"),
                ));
            };
            if OffsetDateTime::now_utc() > expiry + EXPIRY_GRACE {
                let message = format!("change request {id} was not applied by {expires_at}");
                return Some(Failure::new(exit::EXPIRED, message));
            }
        }

        let is_overdue = match (self.timeout.or(self.start_timeout.filter(|_| state == "open")), plan) {
            (Some(timeout), _) => self.began.elapsed() >= timeout,
            (None, Some(plan)) if state != "open" => {
                let bake = plan.stages.iter().map(|stage| stage.bake_seconds).max().unwrap_or_default();
                let planned = [Some(bake), plan.timeout_seconds, plan.guard_seconds]
                    .into_iter()
                    .flatten()
                    .map(u64::from)
                    .sum();
                stage_started.elapsed() > Duration::from_secs(planned) + STAGE_GRACE
            }
            _ => false,
        };

        is_overdue.then(|| {
            let message =
                format!("the wait has timed out; change request {id} {}", request_status(&self.request));
            Failure::new(exit::TIMED_OUT, message).advise(self.resume_advice())
        })
    }

    /// Reports what is new in the request as it was just read.
    async fn step(
        &mut self,
        request: ChangeRequestBody,
        status: &mut LiveStatus,
    ) -> std::result::Result<(), Error> {
        let id = self.request.id;
        let before = std::mem::replace(&mut self.request, request);
        if self.request.comment_count > before.comment_count {
            self.print_comments(before.comment_count, status).await;
        }

        if self.request.state == "open" && !self.request.stale {
            if self.applies && !self.request.starts_by_itself && !needs_confirmation(&self.request) {
                self.enqueue().await?;
            } else if request_status(&self.request) != request_status(&before) {
                status.note(&format!("Change request {id} {}.", request_status(&self.request)));
            }
        }

        if self.request.rollout.as_ref().is_none_or(|rollout| rollout.phase != "waiting") {
            self.waiting_since = Instant::now();
        }
        if let Some(view) =
            RolloutView::of(&self.request, &self.invocation.hints).filter(|_| !self.has_ended())
        {
            // The status would break or cut the option in this sentence, and soon erase it.
            let hold = view.route_hold();
            if let Some(sentence) = hold.as_ref().filter(|_| !self.has_named_route) {
                status.note(sentence);
            }
            self.has_named_route = hold.is_some();

            let is_stalled = self.waiting_since.elapsed() > EXPLAINED_AFTER;
            let line = view.line(is_stalled);
            status.show(view.state(is_stalled), &line, std::slice::from_ref(&line));
        }
        Ok(())
    }

    async fn enqueue(&mut self) -> std::result::Result<(), Error> {
        let call = self.project.request(operations::apply_change(self.request.id));
        match call.query("apply", "when_ready").json().await {
            Ok(request) => self.request = request,
            // The request has changed since the read, or the members have no queue yet. The next read goes on.
            Err(error)
                if matches!(
                    error.code(),
                    Some(
                        Code::ChangeStale
                            | Code::ChangeClosed
                            | Code::RolloutState
                            | Code::RolloutInProgress
                            | Code::ApprovalRequired
                            | Code::Frozen
                    )
                ) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Prints the comments after the first `known` ones. They include why a scheduled request was not applied.
    async fn print_comments(&self, known: u64, status: &mut LiveStatus) {
        let Ok(whole) = self.project.change_request(self.request.id).await else { return };
        let numbered = (0..self.request.comment_count).zip(whole.comments.iter().flatten());
        for (_, comment) in numbered.filter(|(at, _)| *at >= known) {
            status.note(&comment_text(&whole.names, comment));
        }
    }
}
