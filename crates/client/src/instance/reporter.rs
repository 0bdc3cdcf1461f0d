//! The handle through which a program says what its reports contain.

use super::condition::{InstanceCondition, ProcessStage};
use super::content::{InstanceEnd, ReportContent, ReportOrder};
use super::cpu::CpuClock;
use super::lock::locked;
use super::options::InstanceOptions;
use super::sender::{CLOSE_TIMEOUT, ReportProgress, ReportSender};
use super::signals::InstanceSignals;
use super::status::InstanceStatus;
use super::used_keys::today;
use crate::environment::EnvironmentClient;
use crate::error::Error;
use crate::patience::patient;
use crate::watch::{ReportAllowance, Selection};
use guardian_api::{HealthStateBody, InstanceReportBody};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout, timeout_at};

/// The longest time for which a candidate, or the error of a bind, waits for the report that announces it.
const ANNOUNCEMENT_TIMEOUT: Duration = Duration::from_secs(1);
/// An application restarts without the permission if no node has answered for this time.
const RESTART_TIMEOUT: Duration = Duration::from_secs(15);
/// The time between two health checks, and the same while the application starts.
const CHECK_PAUSE: Duration = Duration::from_secs(1);
const START_CHECK_PAUSE: Duration = Duration::from_millis(250);

/// Reports an instance to the cluster, until this is dropped. [`InstanceClient`](crate::InstanceClient) has one; a
/// program that reads configs in another way can use its own.
#[derive(Debug)]
pub struct InstanceReporter {
    wanted: watch::Sender<ReportOrder>,
    progress: watch::Receiver<ReportProgress>,
    content: Arc<ReportContent>,
    check_wanted: Arc<Notify>,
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
        let sender = ReportSender::new(options.clone(), selection, Box::new(environment));
        let (wanted, orders) = watch::channel(ReportOrder::default());
        let reporter = Self {
            wanted,
            progress: sender.progress.subscribe(),
            content: sender.content.clone(),
            check_wanted: sender.check_wanted.clone(),
        };
        sender.spawn(orders);
        Ok(reporter)
    }

    /// Lets later reports wait as long as the watch allows, if their only news is that a healthy application without
    /// candidates has applied a higher revision. Call it before each [`Self::report`] or [`Self::advance`].
    pub fn allow(&self, allowance: ReportAllowance) {
        self.wanted.send_if_modified(|order| {
            order.allowance = allowance;
            false
        });
    }

    /// Reports a status, unless it is the present one. It goes at once, except after [`Self::allow`].
    pub fn report(&self, status: InstanceStatus) {
        self.amend(|order| order.status = Some(status));
    }

    /// Reads or changes the condition of the application. A change that matters to a rollout is reported at once. The
    /// function must not use the reporter.
    pub fn condition<T>(&self, change: impl FnOnce(&mut InstanceCondition) -> T) -> T {
        self.amend(|order| change(&mut order.condition))
    }

    /// Reports the keys of the running candidates that the application does not use. A rollout calls them untested.
    pub fn report_unused(&self, keys: BTreeSet<String>) {
        self.amend(|order| Arc::make_mut(&mut order.usage).unused = keys);
    }

    /// Sets the keys that the application uses from now on, and whether it may use others too. Later reports name each
    /// key once a day. Without this call, the server cannot tell whether the keys that the instance reads are in use.
    pub fn report_used(&self, keys: BTreeSet<String>, uses_more: bool) {
        self.content.used_keys().hold(keys, uses_more);
    }

    /// See [`InstanceSignals::observe`].
    pub fn observe(&self, name: &str, ok: bool) {
        self.content.signals.observe(name, ok);
    }

    /// A handle that counts events on other tasks and threads.
    pub fn signals(&self) -> InstanceSignals {
        self.content.signals.clone()
    }

    /// Sets the source of the application's total CPU time, which is read now and for each report. Without it, reports
    /// have no CPU time.
    pub fn measure_cpu(&self, total: impl Fn() -> Option<Duration> + Send + 'static) {
        *locked(&self.content.cpu) = Some(CpuClock::start(Box::new(total)));
    }

    /// Reports that the process was asked to stop. Its end then counts as a goodbye, even if it is killed.
    pub fn stopping(&self) {
        self.condition(|condition| condition.stage = ProcessStage::Stopping);
    }

    /// Sends the present status again at once, for example after an outage.
    pub fn repeat(&self) {
        self.wanted.send_modify(|order| {
            order.number += 1;
            order.hurry();
        });
    }

    /// Raises the revision of the next report, after revisions that changed none of the selected configs.
    pub fn advance(&self, revision: u64) {
        self.wanted.send_if_modified(|order| {
            let Some(status) = &mut order.status else { return false };
            let earlier = std::mem::replace(&mut status.revision, revision);
            let ends_wait = order.urgent_number < order.number && order.allowance.after(earlier).is_none();
            if ends_wait {
                order.hurry();
            }
            ends_wait
        });
    }

    /// Waits until the cluster knows of the candidates of [`InstanceCondition::take`], for at most 1 s from that call.
    /// If a candidate kills the process, the cluster can then tell why it died.
    pub async fn announced(&self) {
        let taken_at = self.wanted.borrow().condition.last_taken_at();
        let limit = patient(ANNOUNCEMENT_TIMEOUT);
        if let Some(at) = taken_at.filter(|at| at.elapsed() < limit) {
            let _ = timeout_at(at + limit, self.flush()).await;
        }
    }

    /// Waits until the next health check is due: a second after the previous one has `ended`, and earlier during a
    /// start or when a report needs a new result.
    pub async fn check_due(&self, ended: Instant) {
        let is_starting = self.wanted.borrow().condition.state() == HealthStateBody::Starting;
        let pause = if is_starting { START_CHECK_PAUSE } else { CHECK_PAUSE };
        let _ = timeout_at(ended + pause, self.check_wanted.notified()).await;
    }

    /// Waits until the application may restart for the configs of this revision: when the cluster allows it, when no
    /// node has answered for 15 s, or when the application is not healthy. The wait can be cancelled and repeated.
    pub async fn restart_turn(&self, revision: u64) {
        let mut progress = self.progress.clone();
        let mut orders = self.wanted.subscribe();
        loop {
            let known = *progress.borrow_and_update();
            let Some(answered_at) = known.answered_at else { return };
            let Some(request) = self.condition(|condition| condition.ask_to_restart(revision)) else {
                return;
            };
            if known.allowed == Some(request) {
                return;
            }
            let changed = async {
                tokio::select! { changed = progress.changed() => changed, changed = orders.changed() => changed }
            };
            if !matches!(timeout_at(answered_at.max(request.at) + RESTART_TIMEOUT, changed).await, Ok(Ok(())))
            {
                return;
            }
        }
    }

    /// Ends the delay of a report, and waits until the present status has been sent, for at most 2 s.
    pub async fn flush(&self) {
        let number = self.wanted.borrow().number;
        self.wanted.send_modify(ReportOrder::hurry);
        let mut progress = self.progress.clone();
        // A cluster that misses the report counts the instance as lost later.
        let _ = timeout(patient(CLOSE_TIMEOUT), progress.wait_for(|progress| progress.done >= number)).await;
    }

    /// Sends the present status and then a goodbye, so that the instance does not count as lost. Waits at most 2 s for
    /// each. No reports follow.
    pub async fn goodbye(&self) {
        self.flush().await;
        self.end(InstanceEnd::Goodbye);
        self.flush().await;
    }

    /// Reports that a failure ends the application, and waits at most 2 s. Neither reports nor a goodbye follow. The
    /// reason must not quote secret values.
    pub async fn crash(&self, reason: &str) {
        self.end(InstanceEnd::Crash(reason.to_owned()));
        self.flush().await;
    }

    /// Ends the reports, and returns that of a crash, for a caller whose runtime can no longer send it.
    pub(super) fn crash_report(&self, reason: String) -> InstanceReportBody {
        self.end(InstanceEnd::Silence);
        let order = ReportOrder { end: Some(InstanceEnd::Crash(reason)), ..self.wanted.borrow().clone() };
        self.content.prepare(&order).body
    }

    /// Reports why a key cannot be bound, and waits at most 1 s, because the process may end with this error.
    pub(super) async fn bind_failed(&self, key: &str, reason: &str) {
        self.content.used_keys().refresh(today(), [key.to_owned()]);
        locked(&self.content.failed_binds).insert(key.to_owned(), reason.to_owned());
        self.repeat();
        let _ = timeout(patient(ANNOUNCEMENT_TIMEOUT), self.flush()).await;
    }

    /// The reason of a bind that has failed since the last routine report.
    pub(super) fn recent_bind_failure(&self) -> Option<String> {
        locked(&self.content.failed_binds).values().next().cloned()
    }

    pub(super) fn bind_succeeded(&self, key: &str) {
        let failure = locked(&self.content.failed_binds).remove(key);
        if failure.is_some() {
            self.repeat();
        }
    }

    fn end(&self, end: InstanceEnd) {
        self.wanted.send_modify(|order| {
            order.number += 1;
            order.hurry();
            order.end.get_or_insert(end);
        });
    }

    /// Changes the order in one step, so that no report has half of the change.
    pub(super) fn amend<T>(&self, change: impl FnOnce(&mut ReportOrder) -> T) -> T {
        let mut result = None;
        self.wanted.send_if_modified(|order| {
            let earlier = order.clone();
            result = Some(change(order));
            if let Some(status) = order.status.as_ref().filter(|status| status.rejected.is_empty()) {
                order.complete_revision = status.revision;
            }

            order.note_news(&earlier) || order.condition.passed_at() != earlier.condition.passed_at()
        });
        result.expect("the channel has called the function")
    }
}
