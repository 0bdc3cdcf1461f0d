//! An instance: a reader that reports what it runs, and takes part in rollouts.

mod ledger;
mod options;
mod reporter;
mod status;

use crate::snapshot::{Snapshot, SnapshotState};
use ledger::{ConfigOffer, OfferLedger};
use std::fmt::Display;
use std::ops::Deref;
use std::sync::{Arc, Weak};
use tokio::sync::watch;
use tokio::task::JoinHandle;

pub use options::InstanceOptions;
pub use reporter::InstanceReporter;
pub use status::InstanceStatus;

/// Follows configs as a member of the fleet. The application accepts or rejects each snapshot, and the cluster learns
/// the answer. In the cohort of a rollout, the snapshots have its candidates.
///
/// Dropping it without [`Self::goodbye`] looks like a crash to the cluster, and can abort a rollout.
///
/// ```no_run
#[doc = include_str!("../../examples/instance.rs")]
/// ```
#[derive(Debug)]
pub struct InstanceClient {
    state: Arc<InstanceLink>,
    ledger: watch::Receiver<OfferLedger>,
    /// The number of the offer that `next` returned last.
    delivered: u64,
    task: JoinHandle<()>,
}

/// Connects the answers of the application with the reports.
#[derive(Debug)]
struct InstanceLink {
    ledger: watch::Sender<OfferLedger>,
    reporter: InstanceReporter,
}

/// The configs that an instance should run. It has the methods of [`SnapshotState`].
#[derive(Clone, Debug)]
pub struct InstanceSnapshot {
    offer: ConfigOffer,
    instance: Weak<InstanceLink>,
}

impl InstanceClient {
    pub(crate) fn start(
        options: InstanceOptions,
        mut snapshot: Snapshot,
        reporter: InstanceReporter,
    ) -> Self {
        let (sender, ledger) = watch::channel(OfferLedger::default());
        let state = Arc::new(InstanceLink { ledger: sender, reporter });
        state.receive(snapshot.view());
        let link = state.clone();
        let task = tokio::spawn(async move {
            let mut is_refused = false;
            loop {
                let view = snapshot.changed().await;
                match view.error() {
                    Some(error) if !is_refused => {
                        options
                            .notify(&format!("the instance {} cannot follow configs: {error}", options.id()));
                    }
                    None if is_refused => {
                        options.notify(&format!("the instance {} follows configs again", options.id()));
                    }
                    _ => {}
                }
                is_refused = view.error().is_some();
                link.receive(view);
            }
        });
        Self { state, ledger, delivered: 0, task }
    }

    /// Waits for configs that differ from those that it returned last. The first call returns at once. Snapshots that
    /// were replaced meanwhile are skipped. The wait can be cancelled and repeated.
    pub async fn next(&mut self) -> InstanceSnapshot {
        let delivered = self.delivered;
        // The wait cannot fail, because `self` has the sender.
        drop(self.ledger.wait_for(|ledger| ledger.offer.number > delivered).await);
        let offer = self.ledger.borrow().offer.clone();
        self.delivered = offer.number;
        InstanceSnapshot { offer, instance: Arc::downgrade(&self.state) }
    }

    /// Leaves the fleet. Waits at most 4 s for the cluster.
    pub async fn goodbye(self) {
        self.task.abort();
        self.state.reporter.goodbye().await;
    }
}

impl Drop for InstanceClient {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl InstanceLink {
    fn receive(&self, state: Arc<SnapshotState>) {
        self.ledger.send_modify(|ledger| {
            if ledger.receive(state) {
                self.reporter.advance(ledger.status.revision);
            }
            self.reporter.report(ledger.status.clone());
        });
    }

    fn answer(&self, answer: impl FnOnce(&mut OfferLedger)) {
        self.ledger.send_modify(|ledger| {
            answer(ledger);
            self.reporter.report(ledger.status.clone());
        });
    }
}

impl InstanceSnapshot {
    /// The change requests whose candidates it has; empty if all its configs are stable.
    pub fn candidates(&self) -> &[u64] {
        &self.offer.candidates
    }

    /// The same configs without the candidates.
    pub fn stable(&self) -> &SnapshotState {
        &self.offer.stable
    }

    /// Reports that the application runs these configs.
    pub fn accept(&self) {
        if let Some(instance) = self.instance.upgrade() {
            instance.answer(|ledger| ledger.accept(&self.offer));
        }
    }

    /// Reports that the application cannot run these configs. It may have accepted them before.
    ///
    /// If candidates are to blame, [`InstanceClient::next`] returns the configs without them at once, even if no node
    /// can be reached, and does not offer them again. After a stable change, the application should keep what it has.
    /// Users who may read the configs see the first 500 bytes of the reason. If any selected config has secret
    /// values, the reason is not sent, and they see the code `details_withheld`.
    pub fn reject(&self, reason: impl Display) {
        if let Some(instance) = self.instance.upgrade() {
            let reason = reason.to_string();
            instance.answer(|ledger| ledger.reject(&self.offer, &reason));
        }
    }
}

impl Deref for InstanceSnapshot {
    type Target = SnapshotState;

    fn deref(&self) -> &SnapshotState {
        &self.offer.configs
    }
}
