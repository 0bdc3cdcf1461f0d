//! Sends the reports of an instance: after each change, when the server wants the next one, and a goodbye at the end.

use super::condition::RestartRequest;
use super::content::{InstanceEnd, ReportContent, ReportOrder};
use super::delay::{news_due, random_share};
use super::lock::locked;
use super::options::InstanceOptions;
use crate::answer::ApiResponse;
use crate::credential::Credential;
use crate::environment::EnvironmentClient;
use crate::error::Error;
use crate::nodes::{Extra, new_request_id};
use crate::panics::caught_async;
use crate::patience::patient;
use crate::request::Request;
use crate::watch::Selection;
use backon::{BackoffBuilder as _, ExponentialBuilder};
use guardian_api::{
    ALL_ROUTES_HEADER, Code, HealthStateBody, InstanceReportBody, REPORT_AFTER_HEADER, REPORT_VERSION_HEADER,
    RESTART_HEADER, ROUTES_HEADER, ROUTES_REPORT_VERSION, Secret, operations,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

/// The longest time between two reports. The cluster counts an instance as lost after three times as long.
const INTERVAL: Duration = Duration::from_secs(15);
const INTERVAL_MIN: Duration = Duration::from_millis(250);
/// The first and the longest pause after a report that no node has taken.
const RETRY_MIN: Duration = Duration::from_millis(500);
const RETRY_MAX: Duration = Duration::from_secs(5);
/// The time for one report. After it, the next attempt goes to another node.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest time for which a report that is due waits for a new health check.
const CHECK_WAIT: Duration = Duration::from_secs(1);
/// The time for the last report, and for the goodbye. A process that stops must not wait long for a cluster.
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);
/// The time for the last counters, which must leave enough for the goodbye.
const LAST_COUNTS_TIMEOUT: Duration = Duration::from_millis(700);

type EnvironmentSource = Box<dyn Fn() -> EnvironmentClient + Send + Sync>;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReportProgress {
    /// The number of the last order that was carried out, with or without success.
    pub(super) done: u64,
    /// The time of the last answer, if it accepted the report.
    pub(super) answered_at: Option<Instant>,
    /// The restart that the cluster has allowed last.
    pub(super) allowed: Option<RestartRequest>,
}

pub(super) struct ReportSender {
    pub(super) progress: watch::Sender<ReportProgress>,
    pub(super) content: Arc<ReportContent>,
    pub(super) check_wanted: Arc<Notify>,
    options: InstanceOptions,
    /// The sum of the counters in the last report that was answered.
    reported_events: u64,
    environment: EnvironmentSource,
    /// The node and the number of streams when the last report was accepted; `None` if it was not.
    accepted_at: Option<(usize, u64)>,
    /// The kind of the refusal that was announced last.
    refusal: Option<(u16, Option<Code>)>,
    /// The API key of the last report, if it is from a file.
    key: Option<Secret>,
}

impl ReportSender {
    pub(super) fn new(
        options: InstanceOptions,
        selection: &Selection,
        environment: EnvironmentSource,
    ) -> Self {
        Self {
            progress: watch::Sender::default(),
            content: Arc::new(ReportContent::new(&options, selection)),
            check_wanted: Arc::default(),
            options,
            reported_events: 0,
            environment,
            accepted_at: None,
            refusal: None,
            key: None,
        }
    }

    /// Carries out orders, one at a time so that none overtakes another, until the reporter is dropped.
    pub(super) fn spawn(self, orders: watch::Receiver<ReportOrder>) {
        tokio::spawn(self.run(orders));
    }

    async fn run(mut self, mut orders: watch::Receiver<ReportOrder>) {
        let backoff =
            ExponentialBuilder::new().with_min_delay(RETRY_MIN).with_max_delay(RETRY_MAX).without_max_times();
        let mut retries = backoff.build();
        loop {
            let order = orders.borrow_and_update().clone();
            let environment = (self.environment)();
            let mut pause = INTERVAL;
            let mut may_wait = false;
            let sent_binds = locked(&self.content.failed_binds).clone();
            match order.end {
                _ if order.status.is_none() => {}
                Some(InstanceEnd::Silence) => {}
                Some(InstanceEnd::Goodbye) => {
                    self.send_last_counts(&environment, &order).await;
                    self.say_goodbye(&environment).await;
                }
                None | Some(InstanceEnd::Crash(_)) => {
                    let wanted = tokio::select! {
                        wanted = caught_async(Box::pin(self.send(&environment, &order))) => wanted,
                        // The watch may have left a node that hangs.
                        () = environment.reconnected() => continue,
                    };
                    let wanted = self.content.signals.faults().note_step("reports", wanted).flatten();
                    may_wait = wanted.is_some() && self.refusal.is_none() && sent_binds.is_empty();
                    pause = wanted.unwrap_or_else(|| jittered(retries.next().unwrap_or(RETRY_MAX)));
                    if wanted.is_some() {
                        retries = backoff.build();
                    }
                }
            }
            self.progress.send_modify(|progress| progress.done = order.number);
            if order.end.is_some() {
                return;
            }

            let due = self.due(pause, orders.clone());
            let may_wait = || may_wait && !self.content.lists_routes();
            tokio::select! {
                next = news_due(&mut orders, order.number, may_wait) => if next.is_err() { return },
                () = due => locked(&self.content.failed_binds).retain(|key, _| !sent_binds.contains_key(key)),
                () = environment.reconnected() => {}
            }
        }
    }

    /// Waits for the pause, and during a rollout for a health check that begins after it.
    async fn due(&self, pause: Duration, mut orders: watch::Receiver<ReportOrder>) {
        sleep(if pause < INTERVAL { pause } else { jittered(pause) }).await;
        let condition = orders.borrow().condition.clone();
        if condition.has_check
            && condition.last_taken_at().is_some()
            && condition.state() == HealthStateBody::Ok
        {
            let now = Instant::now();
            self.check_wanted.notify_one();
            // Without a new result, the report proves less.
            let _ =
                timeout(CHECK_WAIT, orders.wait_for(|order| order.condition.passed_at() >= Some(now))).await;
        }
    }

    /// Sends a report. Returns the time until the next one if the cluster has answered, be it with a refusal.
    async fn send(&mut self, environment: &EnvironmentClient, order: &ReportOrder) -> Option<Duration> {
        self.follow_key(environment).await;
        let endpoints = &environment.transport.nodes.endpoints;
        let connection = endpoints.connection();
        if self.accepted_at.take() != Some(connection) {
            self.content.used_keys().repeat();
        }

        let report = Box::new(self.content.prepare(order));
        let (sent, has_more_keys) = match self.put(environment, &report.body).await {
            Err(error) if error.is_temporary() => return None,
            Err(error) => (Err(error), false),
            Ok(answer) => {
                self.accepted_at = Some(connection);
                (Ok(answer), self.content.used_keys().accepted(&report.body))
            }
        };
        let header = |name| sent.as_ref().ok().and_then(|answer| answer.header(name));
        self.content.signals.routes().with(|table, _| {
            table.ask(header(ROUTES_HEADER));
            table.ask_for_all(header(ALL_ROUTES_HEADER));
        });

        self.reported_events = report.events;
        self.note_refusal(environment, sent.as_ref().err());
        let after = sent.as_ref().ok().and_then(report_after);
        let must_wait = sent.as_ref().is_ok_and(|answer| answer.header(RESTART_HEADER) == Some("wait"));
        self.progress.send_modify(|progress| {
            progress.answered_at = sent.is_ok().then(Instant::now);
            if !must_wait {
                progress.allowed = order.condition.restart;
            }
        });
        let longest = if must_wait { RETRY_MAX } else { INTERVAL };
        Some(if has_more_keys {
            INTERVAL_MIN
        } else {
            after.unwrap_or(INTERVAL).clamp(INTERVAL_MIN, longest)
        })
    }

    async fn put(
        &self,
        environment: &EnvironmentClient,
        body: &InstanceReportBody,
    ) -> Result<ApiResponse, Error> {
        let mut call = environment.request(operations::report_instance(self.options.id(), body));
        if self.content.used_keys().is_known {
            call = call.header(REPORT_VERSION_HEADER, ROUTES_REPORT_VERSION);
        }
        let sent = Box::pin(call.timeout(patient(REPORT_TIMEOUT)).send()).await;

        if sent.as_ref().err().is_none_or(|error| error.problem().is_some()) {
            environment.transport.nodes.endpoints.note_contact();
        }
        sent
    }

    /// Reports the work and the used keys since the last report, which may be all that a short-lived process has done.
    async fn send_last_counts(&mut self, environment: &EnvironmentClient, order: &ReportOrder) {
        let has_due_keys = self.content.used_keys().is_due();
        if has_due_keys || self.content.signals.read().events() > self.reported_events {
            // The goodbye matters more.
            let _ = timeout(patient(LAST_COUNTS_TIMEOUT), self.send(environment, order)).await;
        }
    }

    /// After a failure, the instance counts as lost later.
    async fn say_goodbye(&mut self, environment: &EnvironmentClient) {
        self.follow_key(environment).await;
        let call = environment.request(operations::delete_instance(self.options.id()));
        let mut call = call.query("boot_id", &self.content.fixed.boot_id).timeout(patient(CLOSE_TIMEOUT));
        // A node may close a kept connection just now. A second goodbye removes nothing else, because it names the process.
        call.request.is_repeatable = true;
        let _ = Box::pin(call.send()).await;
    }

    /// Notices a new API key in the file of the credential. An empty file is being written.
    async fn follow_key(&mut self, environment: &EnvironmentClient) {
        let credential @ Credential::ApiKeyFile(_) = &environment.transport.credential else { return };
        let Ok(Some(key)) = Box::pin(credential.token(&environment.transport.nodes)).await else { return };
        if !key.expose().is_empty() && self.key.as_ref() != Some(&key) && self.retire_key(environment).await {
            self.key = Some(key);
        }
    }

    /// Says goodbye under an API key that was replaced, because each credential has its own instances. Returns false
    /// if that must be tried again.
    async fn retire_key(&self, environment: &EnvironmentClient) -> bool {
        let Some(key) = &self.key else { return true };
        let id = self.options.id();
        let scope = [environment.project(), environment.name()];
        let mut request = Request::declared(&scope, operations::delete_instance(id));
        request.query.push(("boot_id".to_owned(), self.content.fixed.boot_id.clone()));
        let request_id = new_request_id();
        let limit = patient(CLOSE_TIMEOUT);
        let extra = Extra { request_id: &request_id, token: Some(key), body: None, limit };
        let sent = Box::pin(environment.transport.nodes.attempt(&request, extra, &ApiResponse::read)).await;
        !sent.is_err_and(|failure| failure.into_error(String::new(), request_id).is_temporary())
    }

    /// Tells the program when the cluster begins or ceases to refuse the reports.
    fn note_refusal(&mut self, environment: &EnvironmentClient, error: Option<&Error>) {
        let refusal = error.map(|error| (error.problem().map_or(0, |problem| problem.status), error.code()));
        if refusal != self.refusal {
            let instance =
                format!("the instance {} of the environment {}", self.options.id(), environment.name());
            self.options.notify(&match error {
                Some(error) if error.problem().is_none_or(|problem| problem.status == 401) => {
                    format!("{instance} cannot report: {}", cause(error))
                }
                Some(error) => format!("{instance} cannot report, but goes on reading: {}", cause(error)),
                None => format!("{instance} reports again"),
            });
            self.refusal = refusal;
        }
    }
}

fn report_after(answer: &ApiResponse) -> Option<Duration> {
    answer.header(REPORT_AFTER_HEADER)?.parse().ok().map(Duration::from_millis)
}

/// Why a report was refused.
fn cause(error: &Error) -> String {
    let detail = error.problem().map_or_else(|| error.to_string(), |problem| problem.detail.clone());
    match error.code() {
        Some(Code::Forbidden) if detail.contains("fleet:instance:report") => {
            format!("{detail} (`guardian api-key create NAME --for-instance` grants it)")
        }
        _ => detail,
    }
}

/// Between 80 and 100 % of a pause, so that instances that started together drift apart.
fn jittered(pause: Duration) -> Duration {
    pause.mul_f64(1.0 - 0.2 * random_share())
}
