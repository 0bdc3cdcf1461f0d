//! A change request after its submission: prints it, applies it, and follows it to its end.

use crate::change::ReviewArgs;
use crate::output::{LiveStatus, Output, RolloutView, comment_text, note, parse_time, request_status};
use crate::readers::{ChangedConfigs, applied_text};
use guardian_client::api::{ChangeRequestBody, Code};
use guardian_client::{Error, Method, ProjectClient};
use guardian_toolkit::advice::{self, is_outage};
use guardian_toolkit::context::Target;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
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
/// How long the wait goes on after the expiry, so that the cluster can report the end even if its clock differs.
const EXPIRY_GRACE: Duration = Duration::from_mins(1);

/// Prints a new request with its link. Applies it if it is ready and the user has not asked for a request, and with
/// `--wait` once it is approved.
pub async fn announce(
    target: &Target,
    out: &Output,
    mut request: ChangeRequestBody,
    review: &ReviewArgs,
) -> Result {
    let (id, link) = (request.id, target.console_url(&request.console_path)?);
    let project = target.client()?.project(&request.project);
    let starts = !review.only_proposes() && request.ready;
    if starts {
        request = project.apply_change(id).await.map_err(|error| {
            let later = format!("to apply it later: guardian change apply {id}");
            let advice = advice::of_locked_request(&error, id).unwrap_or(later);
            Failure::from(error).during(format_args!("change request {id}")).advise(advice)
        })?;
        if let Some(warning) = empty_cohort(&request) {
            note(&warning);
        }
    }
    let text = match request.state.as_str() {
        "open" => format!("Proposed change request {id}. It {}.\n{link}", request_status(&request)),
        _ if request.rollout.is_some() => format!("Started the rollout of change request {id}.\n{link}"),
        _ => return RequestWait::new(target, project, request, review).print_end(out, review.wait).await,
    };
    warn_of_expiry(&request);
    if !review.wait && request.state != "aborted" {
        return out.value(&request, &id.to_string(), || text);
    }
    // A closed output ends other commands with success, which here would claim that the request was applied.
    if out.remark(&text).is_err() {
        note(&text);
    }
    RequestWait::new(target, project, request, review).run(out).await
}

/// The warning about a rollout that has just started without an instance, most likely because of a misspelt label.
pub fn empty_cohort(request: &ChangeRequestBody) -> Option<String> {
    let (id, first) = (request.id, request.rollout.as_ref()?.stages.first()?);
    (first.state == "running" && first.expected == 0).then(|| {
        format!(
            "warning: no instance is in the first stage, which cannot pass without one; compare its labels with \
             `guardian instance list`, or give up with `guardian change abort {id}`"
        )
    })
}

/// Warns if a freeze holds the request for as long as it is open.
fn warn_of_expiry(request: &ChangeRequestBody) {
    let ChangeRequestBody { id, expires_at, .. } = request;
    let freezes = request.impact.policies.iter().filter_map(|policy| policy.freeze.as_ref());
    if request.state == "open"
        && let Some(until) = freezes.map(|freeze| &freeze.until).max_by_key(|until| parse_time(until))
        && parse_time(expires_at) <= parse_time(until)
    {
        note(&format!(
            "warning: change request {id} expires at {expires_at}, before the freeze ends; to outlast the freeze, \
             propose it again with --replaces {id} and a --not-after later than {until}"
        ));
    }
}

/// The wait for the end of a change request.
#[derive(Debug)]
pub struct RequestWait<'a> {
    pub target: &'a Target,
    pub project: ProjectClient,
    /// The request as it was last read.
    pub request: ChangeRequestBody,
    /// Whether to apply the request once it is ready. A scheduled one is always left to the cluster.
    pub applies: bool,
    /// The limit that the user gave.
    pub timeout: Option<Duration>,
}

impl<'a> RequestWait<'a> {
    fn new(
        target: &'a Target,
        project: ProjectClient,
        request: ChangeRequestBody,
        review: &ReviewArgs,
    ) -> Self {
        Self { target, project, request, applies: true, timeout: review.rollout.wait_timeout }
    }

    /// Waits and prints the result. Fails unless the request was applied.
    pub async fn run(mut self, out: &Output) -> Result {
        self.poll().await?;
        self.print_end(out, true).await
    }

    /// Prints how the request has ended. The readers of a rollout have answered by then.
    async fn print_end(&self, out: &Output, awaits_readers: bool) -> Result {
        let (request, id) = (&self.request, self.request.id.to_string());
        if let Some(failure) = ending(request) {
            if !out.is_text() {
                // The exit status must say how the request ended, even if the output is closed.
                let _ = out.value(request, &id, String::new);
            }
            return Err(failure);
        }
        let printed = out.value(request, &id, || format!("Change request {id} {}.", request_status(request)));
        let changed =
            ChangedConfigs::of_request(request).filter(|_| awaits_readers && request.rollout.is_none());
        let Some(changed) = changed else { return printed };
        match changed.await_readers(self.target, &self.project, self.timeout).await {
            Ok(0) => printed,
            Ok(applied) => printed.and_then(|()| out.remark(&applied_text(applied))),
            // The rights to propose and to apply a request are enough to wait for it.
            Err(failure) if matches!(failure.code, Some(Code::Forbidden | Code::RouteNotFound)) => {
                note(&format!("warning: {}", failure.message()));
                printed
            }
            Err(failure) => Err(failure),
        }
    }

    fn has_ended(&self) -> bool {
        !matches!(self.request.state.as_str(), "open" | "rolling") || self.request.stale
    }

    /// Reads the request until it has ended or is stale. Outlasts outages of the cluster, until the deadline.
    async fn poll(&mut self) -> Result {
        let (id, started) = (self.request.id, Instant::now());
        let mut status = LiveStatus::new(!self.target.is_verbose());
        let (mut pause, mut is_away, mut stage_started) = (PAUSE_MIN, false, started);
        while !self.has_ended() {
            let stage = self.request.stage;
            let outage = match self.step(&mut status).await {
                Ok(()) if self.has_ended() => break,
                Ok(()) => None,
                Err(error) if is_outage(&error) => Some(Failure::from(error)),
                Err(error) => {
                    let locked = advice::of_locked_request(&error, id);
                    let failure = Failure::from(error).during(format_args!("change request {id}"));
                    return Err(match locked {
                        Some(advice) => failure.advise(advice),
                        None => failure.or_advise(self.resume_advice()),
                    });
                }
            };
            if self.request.stage != stage {
                stage_started = Instant::now();
            }
            if let Some(overdue) = self.overdue(started, stage_started) {
                let unknown = format!("the end of change request {id} is not known");
                return Err(outage.map_or(overdue, |failure| failure.during(unknown)));
            }
            if let Some(failure) = outage.as_ref().filter(|_| !is_away) {
                status
                    .note(&format!("warning: {}; still waiting for change request {id}", failure.message()));
            }
            is_away = outage.is_some();
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(if self.request.state == "rolling" { PAUSE_ROLLING } else { PAUSE_MAX });
        }
        Ok(())
    }

    fn resume_advice(&self) -> String {
        let what = if self.request.state == "open" { "request stays open" } else { "rollout goes on" };
        format!("the {what}; to wait again: guardian change wait {}", self.request.id)
    }

    /// The failure if the wait has reached a deadline.
    fn overdue(&self, started: Instant, stage_started: Instant) -> Option<Failure> {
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
        let is_overdue = match (self.timeout, plan) {
            (Some(timeout), _) => started.elapsed() >= timeout,
            (None, Some(plan)) if state == "rolling" => {
                let bake = plan.stages.iter().map(|stage| stage.bake_seconds).max().unwrap_or_default();
                let planned = u64::from(bake) + u64::from(plan.timeout_seconds.unwrap_or_default());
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

    /// Reads the request, reports what is new, and applies the request if it is ready.
    async fn step(&mut self, status: &mut LiveStatus) -> std::result::Result<(), Error> {
        let id = self.request.id;
        let call = self.project.call(Method::GET, &["changes", &id.to_string()]).query("brief", true);
        let before = std::mem::replace(&mut self.request, call.json().await?);
        if self.request.comment_count > before.comment_count {
            self.print_comments(before.comment_count, status).await;
        }
        if self.request.state == "open" && !self.request.stale {
            if self.applies && self.request.ready && self.request.not_before.is_none() {
                self.apply().await?;
                if let Some(warning) = empty_cohort(&self.request) {
                    status.note(&warning);
                }
            } else if request_status(&self.request) != request_status(&before) {
                status.note(&format!("Change request {id} {}.", request_status(&self.request)));
            }
        }
        if let Some(view) = RolloutView::of(&self.request).filter(|_| !self.has_ended()) {
            status.show(view.state(), &view.line(), &view.block());
        }
        Ok(())
    }

    async fn apply(&mut self) -> std::result::Result<(), Error> {
        match self.project.apply_change(self.request.id).await {
            Ok(applied) => self.request = applied,
            Err(error) => match error.code() {
                Some(Code::ChangeStale) => self.request.stale = true,
                // The request or a policy has changed since the read. The next read says how.
                Some(Code::ChangeClosed | Code::RolloutState | Code::ApprovalRequired | Code::Frozen) => {}
                // Another user has started it.
                Some(Code::RolloutInProgress) if advice::locking_request(&error) == Some(self.request.id) => {
                }
                _ => return Err(error),
            },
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

/// The failure for a request that will never be applied; `None` if it was applied.
fn ending(request: &ChangeRequestBody) -> Option<Failure> {
    let id = request.id;
    let failure = |status| Failure::new(status, format!("change request {id} {}", request_status(request)));
    match request.state.as_str() {
        "applied" => None,
        "open" => Some(failure(exit::STALE).advise(advice::of_stale(id))),
        "rejected" | "withdrawn" => Some(failure(exit::REJECTED)),
        "expired" => Some(failure(exit::EXPIRED)),
        "aborted" => {
            let details = RolloutView::of(request).map(RolloutView::failures).unwrap_or_default();
            let advice =
                format!("the cohort returns to the stable configs; see more: guardian change show {id}");
            Some(details.into_iter().fold(failure(exit::ABORTED), Failure::detail).advise(advice))
        }
        _ => Some(failure(exit::FAILED)),
    }
}
