//! Typed configs that are always current. This layer answers the offers of an [`InstanceClient`](super::InstanceClient)
//! for the application, and adds the settings, the cache and the fake of `sdks/conformance/behaviour.md`.

mod builder;
mod cache;
mod callback;
mod config;
mod fake;
mod follower;
mod lock;
mod running;
mod slot;
mod values;

use super::InstanceSignals;
use crate::error::Error;
use follower::FleetLink;
use lock::locked;
use running::RunningConfigs;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fmt::{self, Display};
use std::sync::{Arc, Mutex};
use tokio::sync::watch;
use values::{BoundType, PublishedValues};

pub use builder::GuardianBuilder;
pub use config::{LiveConfig, LiveSnapshot};
pub use fake::FakeGuardian;

/// An application's configs as typed values that are always current. It takes part in rollouts, and rejects a change
/// that a type, a check or a callback refuses.
///
/// Clones share the connection. It ends with [`Self::close`], or when all clones and their [`LiveConfig`]s are dropped.
///
/// ```no_run
#[doc = include_str!("../../../examples/live.rs")]
/// ```
#[derive(Clone)]
pub struct Guardian {
    core: Arc<LiveCore>,
    /// Asks the follower to end. It has the only receiver.
    stop: watch::Sender<()>,
}

/// The state of a [`Guardian`], for a health endpoint.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct GuardianStatus {
    /// The revision of the running configs.
    pub revision: u64,
    /// Whether it has started from the cache, and no node has answered since.
    pub from_cache: bool,
    /// Why no changes arrive at present.
    pub connection_error: Option<String>,
    /// The reasons for the rejected stable configs, by key.
    pub rejected: BTreeMap<String, String>,
    /// The reasons for the rejected candidates, by change request.
    pub rejected_candidates: BTreeMap<u64, String>,
}

/// What the handles share with the follower.
struct LiveCore {
    published: Arc<PublishedValues>,
    /// Locked for the whole of a change, with its callbacks.
    running: tokio::sync::Mutex<RunningConfigs>,
    fleet: Mutex<FleetLink>,
    signals: InstanceSignals,
}

impl Guardian {
    /// The settings of a connection. Those that are not set come from the `GUARDIAN_*` variables.
    pub fn builder() -> GuardianBuilder {
        GuardianBuilder::default()
    }

    fn new(running: RunningConfigs, signals: InstanceSignals) -> Self {
        let published = running.values.published.clone();
        let core = LiveCore { published, running: running.into(), fleet: Mutex::default(), signals };
        Self { core: Arc::new(core), stop: watch::Sender::default() }
    }

    /// Binds a key to a type, for the life of the connection. A change that deletes the config, or that the type
    /// refuses, is then rejected. Fails if the stable config is missing or does not have the type.
    pub async fn bind<T: DeserializeOwned + Send + Sync + 'static>(
        &self,
        key: &str,
    ) -> Result<LiveConfig<T>, Error> {
        self.bind_checked(key, |_| Ok::<_, Infallible>(())).await
    }

    /// As [`Self::bind`], with a check of each value. The check must not block.
    pub async fn bind_checked<T: DeserializeOwned + Send + Sync + 'static, E: Display>(
        &self,
        key: &str,
        check: impl Fn(&T) -> Result<(), E> + Send + Sync + 'static,
    ) -> Result<LiveConfig<T>, Error> {
        let core = self.core.clone();
        let bound = BoundType::new(key, check);
        // A task, so that a cancelled call cannot stop between two callbacks.
        let index = tokio::spawn(async move { core.bind(bound).await }).await;
        let index = index.unwrap_or_else(|error| Err(error.to_string())).map_err(Error::Invalid)?;
        Ok(LiveConfig::new(self.clone(), index))
    }

    /// The values of all bindings at one revision.
    pub fn snapshot(&self) -> LiveSnapshot {
        LiveSnapshot::of(&self.core.published)
    }

    /// Rejects the newest running candidate and returns to the stable configs, even if no node can be reached. Without
    /// a candidate, it reports the last stable change as rejected, and keeps its values.
    pub fn reject(&self, reason: impl Display) {
        let reason = reason.to_string();
        locked(&self.core.fleet).reject(reason);
    }

    /// See [`InstanceSignals::observe`].
    pub fn observe(&self, name: &str, ok: bool) {
        self.core.signals.observe(name, ok);
    }

    /// The revision, the state of the connection, and the rejections.
    pub fn status(&self) -> GuardianStatus {
        GuardianStatus { revision: self.snapshot().revision(), ..locked(&self.core.fleet).status() }
    }

    /// Leaves the fleet within 2 s. It may be repeated, and the values stay readable. An exit without it looks like a
    /// crash to the cluster, and can abort a rollout.
    pub async fn close(&self) {
        self.stop.send_replace(());
        self.stop.closed().await;
    }
}

impl LiveCore {
    async fn bind(&self, bound: BoundType) -> Result<usize, String> {
        let mut running = self.running.lock().await;
        if let Some(unreadable) = locked(&self.fleet).unreadable() {
            running.values.withheld = unreadable;
        }
        let result = running.values.bind(&bound);
        let (Err(reason), Some(request)) = (&result, running.candidate_with(&bound.key)) else {
            return result;
        };
        locked(&self.fleet).reject_candidate(request, reason);
        running.drop_candidate(request).await;
        running.values.bind(&bound)
    }
}

impl fmt::Debug for Guardian {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Guardian").field(&self.status()).finish()
    }
}
