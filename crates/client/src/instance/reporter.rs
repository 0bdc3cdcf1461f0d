//! Sends the reports of an instance: after each change, at an interval, and a goodbye at the end.

use super::options::InstanceOptions;
use super::status::InstanceStatus;
use crate::environment::EnvironmentClient;
use crate::error::Error;
use crate::watch::Selection;
use guardian_api::{CandidateReportBody, CandidateStateBody, Code, InstanceReportBody, RejectedKeyBody};
use reqwest::Method;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;
use uuid::Uuid;

/// The longest time between two reports. The cluster counts an instance as lost after three times as long.
const INTERVAL: Duration = Duration::from_secs(15);
/// The first pause after a report that no node has taken.
const RETRY_MIN: Duration = Duration::from_millis(500);
/// The time for one report. After it, the next attempt goes to another node.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// The time for the last report, and for the goodbye. A process that stops must not wait long for a cluster.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);
/// The limits of a report.
const ITEMS_MAX: usize = 16;
const REASON_BYTES_MAX: usize = 500;

/// Reports an instance to the cluster, until this is dropped. [`InstanceClient`](crate::InstanceClient) has one; a
/// program that reads configs in another way can use its own.
#[derive(Debug)]
pub struct InstanceReporter {
    wanted: watch::Sender<ReportOrder>,
    /// The number of the last order that the task has carried out, with or without success.
    done: watch::Receiver<u64>,
}

/// What the task is asked to send.
#[derive(Clone, Debug, Default)]
struct ReportOrder {
    number: u64,
    status: Option<InstanceStatus>,
    is_goodbye: bool,
}

struct ReportTask<F> {
    options: InstanceOptions,
    /// The parts of a report that never change.
    fixed: InstanceReportBody,
    environment: F,
    /// The kind of the refusal that was announced last.
    refusal: Option<(u16, Option<Code>)>,
}

impl InstanceReporter {
    /// Starts a reporter for an instance that reads the selected configs. It sends nothing before the first
    /// [`Self::report`]. `environment` is called for each report, so the client may be replaced.
    pub fn start(
        options: &InstanceOptions,
        selection: &Selection,
        environment: impl Fn() -> EnvironmentClient + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        options.check()?;
        let mut fixed = InstanceReportBody::new(Uuid::now_v7().to_string(), 0);
        fixed.labels.clone_from(&options.labels);
        fixed.consumers = options.consumers.iter().cloned().collect();
        if !selection.prefixes.iter().any(String::is_empty) {
            fixed.keys.clone_from(&selection.keys);
            fixed.prefixes.clone_from(&selection.prefixes);
        }
        let ((wanted, orders), (progress, done)) =
            (watch::channel(ReportOrder::default()), watch::channel(0));
        let task = ReportTask { options: options.clone(), fixed, environment, refusal: None };
        tokio::spawn(task.run(orders, progress));
        Ok(Self { wanted, done })
    }

    /// Reports a status at once, unless it is the present one.
    pub fn report(&self, status: InstanceStatus) {
        self.wanted.send_if_modified(|order| {
            let is_new = order.status.as_ref() != Some(&status);
            order.number += u64::from(is_new);
            order.status = Some(status);
            is_new
        });
    }

    /// Sends the present status again at once, for example after an outage.
    pub fn repeat(&self) {
        self.wanted.send_modify(|order| order.number += 1);
    }

    /// Raises the revision of the next report, after revisions that changed none of the selected configs.
    pub fn advance(&self, revision: u64) {
        self.wanted.send_if_modified(|order| {
            if let Some(status) = &mut order.status {
                status.revision = revision;
            }
            false
        });
    }

    /// Waits until the present status has been sent, for at most 2 s.
    pub async fn flush(&self) {
        let (number, mut done) = (self.wanted.borrow().number, self.done.clone());
        // A cluster that misses the report counts the instance as lost later.
        let _ = timeout(CLOSE_TIMEOUT, done.wait_for(|done| *done >= number)).await;
    }

    /// Sends the present status and then a goodbye, so that the instance does not count as lost. Waits at most 2 s for
    /// each. No reports follow.
    pub async fn goodbye(&self) {
        self.flush().await;
        self.wanted.send_modify(|order| (order.number, order.is_goodbye) = (order.number + 1, true));
        self.flush().await;
    }
}

impl<F: Fn() -> EnvironmentClient> ReportTask<F> {
    /// Carries out orders, one at a time so that none overtakes another, until the reporter is dropped.
    async fn run(mut self, mut orders: watch::Receiver<ReportOrder>, done: watch::Sender<u64>) {
        let mut retry = RETRY_MIN;
        loop {
            let ReportOrder { number, status, is_goodbye } = orders.borrow_and_update().clone();
            let mut pause = INTERVAL;
            match status {
                Some(_) if is_goodbye => {
                    let call = (self.environment)().call(Method::DELETE, &["instances", self.options.id()]);
                    // After a failure, the instance counts as lost later.
                    let _ = call.timeout(CLOSE_TIMEOUT).send().await;
                }
                Some(status) => {
                    if self.send(status).await {
                        retry = RETRY_MIN;
                    } else {
                        (pause, retry) = (retry, (retry * 2).min(INTERVAL / 3));
                    }
                }
                None => {}
            }
            done.send_replace(number);
            if is_goodbye || matches!(timeout(jittered(pause), orders.changed()).await, Ok(Err(_))) {
                return;
            }
        }
    }

    /// Sends a report. Returns whether the cluster has answered it, be it with a refusal.
    async fn send(&mut self, status: InstanceStatus) -> bool {
        let (environment, id) = ((self.environment)(), self.options.id());
        let call = environment.call(Method::PUT, &["instances", id]).body(&body(&self.fixed, status));
        let error = match call.timeout(REPORT_TIMEOUT).send().await {
            Err(error) if error.is_temporary() => return false,
            sent => sent.err(),
        };
        let kind = |error: &Error| (error.problem().map_or(0, |problem| problem.status), error.code());
        let refusal = error.as_ref().map(kind);
        if refusal != self.refusal {
            let instance = format!("the instance {id} of the environment {}", environment.name());
            self.options.notify(&match &error {
                Some(error) if error.problem().is_none_or(|problem| problem.status == 401) => {
                    format!("{instance} cannot report: {}", cause(error))
                }
                Some(error) => format!("{instance} cannot report, but goes on reading: {}", cause(error)),
                None => format!("{instance} reports again"),
            });
            self.refusal = refusal;
        }
        true
    }
}

/// Why a report was refused.
fn cause(error: &Error) -> String {
    match error.code() {
        Some(Code::RouteNotFound) => "the server is of a release without a fleet".to_owned(),
        _ => error.problem().map_or_else(|| error.to_string(), |problem| problem.detail.clone()),
    }
}

fn body(fixed: &InstanceReportBody, status: InstanceStatus) -> InstanceReportBody {
    let mut body = fixed.clone();
    body.applied_revision = status.revision;
    let rejected = status.rejected.into_iter().take(ITEMS_MAX);
    body.rejected = rejected.map(|(key, reason)| RejectedKeyBody::new(key, one_line(&reason))).collect();
    for (id, verdict) in status.changes.into_iter().take(ITEMS_MAX) {
        let state = if verdict.is_ok() { CandidateStateBody::Applied } else { CandidateStateBody::Rejected };
        let mut change = CandidateReportBody::new(id, state);
        change.reason = verdict.err().map(|reason| one_line(&reason));
        body.changes.push(change);
    }
    body
}

/// A reason in the form that a report allows.
fn one_line(reason: &str) -> String {
    let mut line = reason.replace(char::is_control, " ").trim().to_owned();
    let end = (0..=REASON_BYTES_MAX).rev().find(|end| line.is_char_boundary(*end));
    line.truncate(end.unwrap_or_default());
    if line.is_empty() { "no reason was given".to_owned() } else { line }
}

/// Between 80 and 100 % of a pause, so that instances that started together drift apart.
fn jittered(pause: Duration) -> Duration {
    pause.mul_f64(1.0 - 0.2 * f64::from(Uuid::now_v7().as_bytes()[15]) / 255.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_stays_within_the_limits() {
        let rejected = (0..20).map(|at| (format!("k{at}"), format!("a\n\u{1b}{}", "é".repeat(400))));
        let changes = [(7, Err(String::new()))].into();
        let status = InstanceStatus { revision: 1, rejected: rejected.collect(), changes };
        let body = body(&InstanceReportBody::new("b", 0), status);
        assert_eq!(body.rejected.len(), 16);
        assert_eq!(body.rejected[0].reason, format!("a  {}", "é".repeat(248)));
        assert_eq!(body.changes[0].reason.as_deref(), Some("no reason was given"));
    }
}
