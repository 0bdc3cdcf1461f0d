//! An instance: a reader that reports what it runs, and takes part in rollouts.

mod body;
mod condition;
mod content;
mod cpu;
mod delay;
mod difference;
mod evaluations;
mod faults;
mod flag_use;
mod job;
mod layer;
mod ledger;
mod link;
mod live;
mod lock;
mod log;
#[cfg(feature = "tracing-subscriber")]
mod log_layer;
mod mask;
mod observed;
mod options;
mod recovery;
mod reporter;
mod routes;
mod sender;
mod signals;
mod status;
mod usage;
mod used_keys;
mod work;

use crate::environment::EnvironmentClient;
use crate::error::Error;
use crate::panics::caught_async;
use crate::snapshot::{Snapshot, SnapshotState};
use crate::watch::{Selection, WatchCalls};
use ledger::{ConfigOffer, OfferLedger};
use link::InstanceLink;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::Deref;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;

pub use condition::{HealthFinding, InstanceCondition};
pub use layer::{CountedBody, WorkLayer, WorkService};
#[cfg(feature = "flags")]
pub use live::GuardianFlags;
#[cfg(feature = "open-feature")]
pub use live::GuardianProvider;
pub use live::{
    ConfigSource, FakeGuardian, Guardian, GuardianBuilder, GuardianStatus, LiveConfig, LiveSnapshot,
    OFFLINE_FILE_VARIABLE, offline_configs,
};
#[cfg(feature = "tracing-subscriber")]
pub use log_layer::LogLayer;
pub use mask::SecretMask;
pub use observed::ObservedRequest;
pub use options::InstanceOptions;
pub use reporter::InstanceReporter;
pub use signals::InstanceSignals;
pub use status::InstanceStatus;

/// How long the health function may fail before its first success.
const START_LIMIT: Duration = Duration::from_mins(1);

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
    /// The offer that `next` returned last.
    delivered: ConfigOffer,
    tasks: JoinSet<()>,
}

/// The configs that an instance should run. It has the methods of [`SnapshotState`].
#[derive(Clone, Debug)]
pub struct InstanceSnapshot {
    offer: ConfigOffer,
    instance: Weak<InstanceLink>,
}

impl EnvironmentClient {
    /// Follows the selected configs as an instance, which reports what it runs and takes part in rollouts. Returns once
    /// the initial state is loaded. Without the permission `fleet:instance:report`, it gets only stable configs.
    pub async fn instance(
        &self,
        options: InstanceOptions,
        selection: Selection,
    ) -> Result<InstanceClient, Error> {
        let calls = WatchCalls { wants_state: true, ..self.instance_calls(&options, &selection)? };
        let snapshot = Snapshot::start(calls, |_| {}).await?;
        let environment = self.clone();
        let reporter = InstanceReporter::start(&options, &selection, move || environment.clone())?;
        Ok(InstanceClient::start(self.clone(), options, snapshot, reporter))
    }
}

impl InstanceClient {
    pub(crate) fn start(
        environment: EnvironmentClient,
        options: InstanceOptions,
        mut snapshot: Snapshot,
        reporter: InstanceReporter,
    ) -> Self {
        let (sender, ledger) = watch::channel(OfferLedger::default());
        reporter.measure_cpu(cpu::of_this_process);
        reporter.condition(|condition| {
            condition.has_check = options.health.is_some();
            condition.take(&BTreeSet::new());
            condition.starting(START_LIMIT);
        });
        let state = Arc::new(InstanceLink { ledger: sender, reporter });
        state.receive(snapshot.view());
        let link = state.clone();
        let mut tasks = JoinSet::new();
        if let Some(health) = options.health.clone() {
            tasks.spawn(state.clone().check_health(health));
        }
        tasks.spawn(state.clone().recover_alone(environment, options.clone()));
        tasks.spawn(async move {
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
                // Each view is a whole state, so the next one makes up for a failure.
                let result = caught_async(async { link.receive(view) }).await;
                link.reporter.signals().faults().note_step("offers changes", result);
            }
        });
        Self { state, ledger, delivered: ConfigOffer::default(), tasks }
    }

    /// Waits for configs that differ from those that it returned last. The first call returns the present ones.
    /// Snapshots that were replaced meanwhile are skipped. A new candidate is first announced to the cluster, for at
    /// most 1 s. The wait can be cancelled and repeated.
    pub async fn next(&mut self) -> InstanceSnapshot {
        let delivered = self.delivered.number;
        let reporter = &self.state.reporter;
        // The wait cannot fail, because `self` has the sender.
        drop(self.ledger.wait_for(|ledger| ledger.offer.number > delivered).await);
        if reporter.condition(|condition| condition.is_stopping()) {
            return std::future::pending().await;
        }
        loop {
            let taken = self.ledger.borrow().offer.clone();
            reporter.condition(|condition| condition.take(&taken.candidates.iter().copied().collect()));
            reporter.announced().await;
            let offer = self.ledger.borrow().offer.clone();
            let replaced = offer.stable.candidates().replaced_since(taken.stable.candidates());
            if offer.candidates == taken.candidates && replaced.is_empty() {
                let change = offer.change_from(&self.delivered);
                reporter.signals().routes().with(|table, now| table.take_change(change, now));
                self.delivered = offer.clone();
                return InstanceSnapshot { offer, instance: Arc::downgrade(&self.state) };
            }
        }
    }

    /// See [`InstanceSignals::observe`].
    pub fn observe(&self, name: &str, ok: bool) {
        self.state.reporter.observe(name, ok);
    }

    /// A handle that counts events on other tasks and threads.
    pub fn signals(&self) -> InstanceSignals {
        self.state.reporter.signals()
    }

    /// Reports that the process was asked to stop. Call it at TERM, before the application drains. The end of the
    /// process then counts as a goodbye even if it is killed, and [`Self::next`] returns no further snapshot.
    pub fn stopping(&self) {
        self.state.reporter.stopping();
    }

    /// Leaves the fleet. Waits at most 4 s for the cluster.
    pub async fn goodbye(mut self) {
        self.tasks.abort_all();
        self.state.reporter.goodbye().await;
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

    /// Reports that the application runs these configs. With a health function, they count once that has succeeded.
    pub fn accept(&self) {
        if let Some(instance) = self.instance.upgrade() {
            instance.record(|ledger, condition| ledger.accept(&self.offer, condition));
        }
    }

    /// Reports that the application cannot run these configs. It may have accepted them before.
    ///
    /// Among candidates, the newest is blamed. [`InstanceClient::next`] returns the configs without it, even if no node
    /// can be reached, and does not offer it again. After a stable change, the application should keep what it has.
    /// Users who may read the configs see the start and the end of the reason, 500 bytes in all, after
    /// [`SecretMask::apply`].
    pub fn reject(&self, reason: impl Display) {
        if let Some(instance) = self.instance.upgrade() {
            let reason = reason.to_string();
            instance.record(|ledger, condition| ledger.reject(&self.offer, &reason, condition));
        }
    }
}

impl Deref for InstanceSnapshot {
    type Target = SnapshotState;

    fn deref(&self) -> &SnapshotState {
        &self.offer.configs
    }
}
