//! Connects the answers and the health of an application with its reports.

use super::condition::InstanceCondition;
use super::ledger::OfferLedger;
use super::options::HealthFunction;
use super::reporter::InstanceReporter;
use crate::patience::patient;
use crate::snapshot::SnapshotState;
use futures_util::FutureExt as _;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct InstanceLink {
    pub(super) ledger: watch::Sender<OfferLedger>,
    pub(super) reporter: InstanceReporter,
}

impl InstanceLink {
    pub(super) fn receive(&self, state: Arc<SnapshotState>) {
        self.ledger.send_modify(|ledger| {
            self.reporter.allow(state.report_allowance);
            let replaced = state.candidates().replaced_since(ledger.newest.candidates());
            if !replaced.is_empty() {
                ledger.forget(&replaced);
                self.reporter.amend(|order| {
                    order.condition.forget(&replaced);
                    order.status = Some(ledger.status());
                });
            }
            if ledger.receive(state) {
                self.reporter.advance(ledger.status().revision);
            }
            self.reporter.report(ledger.status());
        });
    }

    /// Changes the ledger and the condition, and reports both together.
    pub(super) fn record(&self, change: impl FnOnce(&mut OfferLedger, &mut InstanceCondition)) {
        self.ledger.send_modify(|ledger| {
            self.reporter.amend(|order| {
                change(ledger, &mut order.condition);
                order.status = Some(ledger.status());
                order.usage = ledger.usage.clone();
            });
        });
    }

    /// Runs the health function after each answer of the application, and at an interval. Never returns.
    pub(super) async fn check_health(self: Arc<Self>, health: HealthFunction) {
        let mut ledger = self.ledger.subscribe();
        loop {
            // The waits cannot fail, because `self` has the sender.
            drop(ledger.wait_for(|ledger| ledger.offer_to_check().is_some()).await);
            let offer = ledger.borrow().offer_to_check();
            let began = Instant::now();
            let check = AssertUnwindSafe(async { health().await }).catch_unwind();
            let result = match timeout(patient(CHECK_TIMEOUT), check).await {
                Ok(Ok(result)) => result,
                Ok(Err(_)) => Err("it panicked".to_owned()),
                Err(_) => Err(format!("it did not end within {} s", CHECK_TIMEOUT.as_secs())),
            };
            self.record(|ledger, condition| match result {
                _ if ledger.offer_to_check() != offer => {}
                Ok(()) => ledger.passed(began, condition),
                Err(reason) => ledger.failed(&reason, condition),
            });
            tokio::select! {
                () = self.reporter.check_due(Instant::now()) => {}
                _ = ledger.wait_for(|ledger| ledger.offer_to_check() != offer) => {}
            }
        }
    }
}
