//! Reports a panic, or a failed bind, that ends the application.
//!
//! A hook cannot tell whether a panic will be caught, so it only keeps the message. The panic counts as a crash once it
//! has ended the runtime, or has dropped the last handle of the connection.

use crate::instance::link::InstanceLink;
use crate::instance::lock::locked;
use crate::instance::sender::CLOSE_TIMEOUT;
use crate::patience::patient;
use crate::{Client, Credential, EnvironmentClient};
use guardian_api::{InstanceReportBody, REPORT_VERSION_HEADER, ROUTES_REPORT_VERSION, operations};
use parking_lot::Mutex;
use std::sync::{Arc, Once};
use std::{panic, thread};
use tokio::sync::watch;
use tokio::time::timeout;

/// The last panic of the main thread outside any task.
static MAIN_PANIC: Mutex<Option<String>> = Mutex::new(None);

#[derive(Clone, Copy, Default, Eq, PartialEq)]
pub(super) enum ConnectionDemand {
    #[default]
    Follow,
    Close,
    Crash,
}

/// Tells the follower how to end. All handles of a connection share it.
#[derive(Default)]
pub(super) struct StopSwitch(pub(super) watch::Sender<ConnectionDemand>);

/// Lives in the task of the follower, and reports a crash if a panic ends that task.
pub(super) struct CrashGuard {
    pub(super) environment: EnvironmentClient,
    pub(super) id: String,
    pub(super) demand: watch::Receiver<ConnectionDemand>,
    /// `None` before the first state.
    pub(super) instance: Option<Arc<InstanceLink>>,
}

/// Adds a panic hook that calls the earlier one.
pub(super) fn record_panics() {
    static INSTALLATION: Once = Once::new();
    INSTALLATION.call_once(|| {
        let earlier = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            if thread::current().name() == Some("main") && tokio::task::try_id().is_none() {
                *locked(&MAIN_PANIC) = Some(panic.to_string());
            }
            earlier(panic);
        }));
    });
}

impl Drop for StopSwitch {
    fn drop(&mut self) {
        if *self.0.borrow() == ConnectionDemand::Follow && thread::panicking() {
            self.0.send_replace(ConnectionDemand::Crash);
        }
    }
}

impl CrashGuard {
    /// Whether the handles were dropped because of a failure, so that no goodbye must be sent.
    pub(super) fn has_failed(&self) -> bool {
        match *self.demand.borrow() {
            ConnectionDemand::Follow => self.failed_start().is_some(),
            ConnectionDemand::Close => false,
            ConnectionDemand::Crash => true,
        }
    }

    fn failed_start(&self) -> Option<String> {
        let reason = self.instance.as_ref()?.reporter.recent_bind_failure()?;
        Some(format!("the start has failed: {reason}"))
    }

    fn reason(&self) -> Option<String> {
        let panic = locked(&MAIN_PANIC).clone();
        match *self.demand.borrow() {
            ConnectionDemand::Follow => panic.or_else(|| self.failed_start()),
            ConnectionDemand::Close => None,
            ConnectionDemand::Crash => panic.or_else(|| Some("the application has panicked".to_owned())),
        }
    }

    /// Needs a runtime and a connection of its own, because those of the application are ending.
    fn send(&self, report: &InstanceReportBody) {
        let transport = &self.environment.transport;
        let (_, node) = transport.nodes.endpoints.current();
        let credential = match &transport.credential {
            Credential::ApiKey(key) => Credential::ApiKey(key.clone()),
            Credential::ApiKeyFile(file) => Credential::ApiKeyFile(file.clone()),
            Credential::ShortLived(source) => Credential::ShortLived(source.clone()),
            // A `GuardianBuilder` makes no other kind.
            _ => return,
        };
        let client = Client::builder().endpoints([node]).credential(credential);
        let Ok(client) = client.build() else { return };
        let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else { return };

        let environment = client.environment(self.environment.project(), self.environment.name());
        let call = environment.request(operations::report_instance(&self.id, report));
        let call = call.header(REPORT_VERSION_HEADER, ROUTES_REPORT_VERSION);
        // Without the report, the cluster notices the missing goodbye.
        drop(runtime.block_on(async { timeout(patient(CLOSE_TIMEOUT), Box::pin(call.send())).await }));
        runtime.shutdown_background();
    }
}

impl Drop for CrashGuard {
    fn drop(&mut self) {
        let Some(instance) = &self.instance else { return };
        let Some(reason) = self.reason() else { return };
        let reason = instance.ledger.borrow().mask.apply(&reason);
        let report = instance.reporter.crash_report(reason);

        thread::scope(|scope| {
            // A second panic must not reach this thread, where it would abort the process.
            if let Ok(sending) = thread::Builder::new().spawn_scoped(scope, || self.send(&report)) {
                drop(sending.join());
            }
        });
    }
}
