//! A change request after its submission: prints it, waits for its end, and applies it.

use crate::advice::{self, is_certificate_refused};
use crate::context::Target;
use crate::exit;
use crate::failure::{Failure, Result};
use crate::output::{Output, comment_text, note, parse_time, request_status};
use guardian_client::api::{ChangeRequestBody, Code};
use guardian_client::{Error, Method, ProjectClient};
use std::time::Duration;
use time::OffsetDateTime;

/// Minimum and maximum pause between two reads of the request.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// How long the wait goes on after the expiry, so that the cluster can report the end even if its clock differs.
const EXPIRY_GRACE: Duration = Duration::from_mins(1);

/// Prints a new request with its link. With `wait`, applies it once it is approved.
pub async fn announce(target: &Target, out: &Output, request: ChangeRequestBody, wait: bool) -> Result {
    let (id, link) = (request.id, target.console_url(&request.console_path)?);
    let text = format!("Proposed change request {id}. It {}.\n{link}", request_status(&request));
    warn_of_expiry(&request);
    if !wait {
        return out.value(&request, &id.to_string(), || text);
    }
    // A closed output ends other commands with success, which here would claim that the request was applied.
    if out.remark(&text).is_err() {
        note(&text);
    }
    let project = target.client()?.project(&request.project);
    RequestWait { project, request, applies: true }.run(out).await
}

/// Warns if a freeze holds the request for as long as it is open.
fn warn_of_expiry(request: &ChangeRequestBody) {
    let ChangeRequestBody { id, expires_at, .. } = request;
    let freezes = request.impact.policies.iter().filter_map(|policy| policy.freeze.as_ref());
    if let Some(until) = freezes.map(|freeze| &freeze.until).max_by_key(|until| parse_time(until))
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
pub struct RequestWait {
    pub project: ProjectClient,
    /// The request as it was last read.
    pub request: ChangeRequestBody,
    /// Whether to apply the request once it is ready. A scheduled one is always left to the cluster.
    pub applies: bool,
}

impl RequestWait {
    /// Waits and prints the result. Fails unless the request was applied.
    pub async fn run(mut self, out: &Output) -> Result {
        let id = self.request.id;
        self.poll().await?;
        let request = &self.request;
        let text = format!("Change request {id} {}.", request_status(request));
        let Some(failure) = ending(request) else { return out.value(request, &id.to_string(), || text) };
        if !out.is_text() {
            // The exit status must say how the request ended, even if the output is closed.
            let _ = out.value(request, &id.to_string(), String::new);
        }
        Err(failure)
    }

    /// Reads the request until it has ended or is stale. Outlasts outages of the cluster, until the request expires.
    async fn poll(&mut self) -> Result {
        let (id, expires_at) = (self.request.id, self.request.expires_at.clone());
        let expiry = parse_time(&expires_at).ok_or_else(|| {
            Failure::new(exit::FAILED, format!("the server sent the invalid time {expires_at}"))
        })?;
        let resume = format!("the request stays open; to wait again: guardian change wait {id}");
        let (mut pause, mut is_away) = (PAUSE_MIN, false);
        loop {
            let outage = match self.step().await {
                Ok(()) if self.request.state != "open" || self.request.stale => return Ok(()),
                Ok(()) => None,
                Err(error) if is_outage(&error) => Some(Failure::from(error)),
                Err(error) => {
                    return Err(Failure::from(error)
                        .during(format_args!("change request {id}"))
                        .or_advise(resume));
                }
            };
            if OffsetDateTime::now_utc() > expiry + EXPIRY_GRACE {
                return Err(match outage {
                    Some(failure) => {
                        failure.during(format_args!("the end of change request {id} is not known"))
                    }
                    None => Failure::new(
                        exit::EXPIRED,
                        format!("change request {id} was not applied by {expires_at}"),
                    ),
                });
            }
            if let Some(failure) = outage.as_ref().filter(|_| !is_away) {
                note(&format!("warning: {}; still waiting for change request {id}", failure.message()));
            }
            is_away = outage.is_some();
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    /// Reads the request, reports what is new, and applies the request if it is ready.
    async fn step(&mut self) -> std::result::Result<(), Error> {
        let id = self.request.id;
        let call = self.project.call(Method::GET, &["changes", &id.to_string()]).query("brief", true);
        let before = std::mem::replace(&mut self.request, call.json().await?);
        if self.request.comment_count > before.comment_count {
            self.print_comments(before.comment_count).await;
        }
        if self.request.state != "open" || self.request.stale {
            return Ok(());
        }
        if self.applies && self.request.ready && self.request.not_before.is_none() {
            match self.project.apply_change(id).await {
                Ok(applied) => self.request = applied,
                Err(error) => match error.code() {
                    Some(Code::ChangeStale) => self.request.stale = true,
                    // The request or a policy has changed since the read. The next read says how.
                    Some(Code::ChangeClosed | Code::ApprovalRequired | Code::Frozen) => {}
                    _ => return Err(error),
                },
            }
        } else if request_status(&self.request) != request_status(&before) {
            note(&format!("Change request {id} {}.", request_status(&self.request)));
        }
        Ok(())
    }

    /// Prints the comments after the first `known` ones. They include why a scheduled request was not applied.
    async fn print_comments(&self, known: u64) {
        let Ok(whole) = self.project.change_request(self.request.id).await else { return };
        let numbered = (0..self.request.comment_count).zip(whole.comments.iter().flatten());
        for (_, comment) in numbered.filter(|(at, _)| *at >= known) {
            note(&comment_text(&whole.names, comment));
        }
    }
}

/// Whether the same call may succeed later.
fn is_outage(error: &Error) -> bool {
    let is_limited = matches!(error, Error::InvalidAnswer { status: 429, .. });
    (error.is_temporary() || is_limited) && !is_certificate_refused(error)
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
        _ => Some(failure(exit::FAILED)),
    }
}
