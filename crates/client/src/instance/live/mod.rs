//! Typed configs that are always current. This layer answers the offers of an [`InstanceClient`](super::InstanceClient)
//! for the application, and adds the settings, the cache and the fake of `sdks/conformance/behaviour.md`.

mod builder;
mod cache;
mod cache_file;
mod callback;
mod config;
mod crash;
mod defaults;
mod document;
mod fake;
#[cfg(feature = "flags")]
mod flag_table;
#[cfg(feature = "flags")]
mod flags;
mod follower;
mod offline;
mod outage;
#[cfg(feature = "open-feature")]
mod provider;
mod running;
mod slot;
mod start;
mod status;
mod values;

use super::lock::locked;
use super::{InstanceSignals, WorkLayer};
use crate::error::Error;
use cache::StableCache;
use crash::{ConnectionDemand, StopSwitch};
use document::is_key;
#[cfg(feature = "flags")]
use flag_table::PublishedFlags;
use follower::FleetLink;
use parking_lot::Mutex;
use running::RunningConfigs;
use serde::de::DeserializeOwned;
use std::convert::Infallible;
use std::fmt::{self, Display};
use std::sync::Arc;
use tokio::sync::MutexGuard;
use values::{AnyValue, BoundType, PublishedValues};

pub use builder::GuardianBuilder;
pub use config::{LiveConfig, LiveSnapshot};
pub use fake::FakeGuardian;
#[cfg(feature = "flags")]
pub use flags::GuardianFlags;
pub use offline::{VARIABLE as OFFLINE_FILE_VARIABLE, offline_configs};
#[cfg(feature = "open-feature")]
pub use provider::GuardianProvider;
pub use status::{ConfigSource, GuardianStatus};

/// An application's configs as typed values that are always current. It takes part in rollouts, and rejects a change
/// that a type, a check or a callback refuses.
///
/// Clones share the connection. It ends with [`Self::close`], or when all clones and their [`LiveConfig`]s are dropped.
/// A panic that unwinds out of `main` is reported as a crash.
///
/// ```no_run
#[doc = include_str!("../../../examples/live.rs")]
/// ```
#[derive(Clone)]
pub struct Guardian {
    core: Arc<LiveCore>,
    /// Asks the follower to end. It has the only receiver.
    stop: Arc<StopSwitch>,
}

/// What the handles share with the follower.
struct LiveCore {
    published: Arc<PublishedValues>,
    #[cfg(feature = "flags")]
    flags: PublishedFlags,
    /// Locked for the whole of a change, with its callbacks.
    running: tokio::sync::Mutex<RunningConfigs>,
    fleet: Mutex<FleetLink>,
    /// `None` in a fake, and after the end.
    cache: Mutex<Option<StableCache>>,
    signals: InstanceSignals,
}

impl Guardian {
    /// The settings of a connection. Those that are not set come from the `GUARDIAN_*` variables.
    pub fn builder() -> GuardianBuilder {
        GuardianBuilder::default()
    }

    fn new(running: RunningConfigs, signals: InstanceSignals) -> Self {
        let published = running.values.published.clone();
        #[cfg(feature = "flags")]
        let flags = PublishedFlags::default();
        #[cfg(feature = "flags")]
        flags.publish(&running);

        let core = LiveCore {
            published,
            #[cfg(feature = "flags")]
            flags,
            running: running.into(),
            fleet: Mutex::default(),
            cache: Mutex::default(),
            signals,
        };
        Self { core: Arc::new(core), stop: Arc::default() }
    }

    /// Binds a key to a type, for the life of the connection. A change that deletes the config, or that the type
    /// refuses, is then rejected. Fails if the stable config is missing, or if neither it nor the cached version has the
    /// type. A flag and a config with secret values never return to a cached version while a node answers.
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
        self.bind_type(BoundType::new(key, check)).await
    }

    async fn bind_type<T: Send + Sync + 'static>(&self, bound: BoundType) -> Result<LiveConfig<T>, Error> {
        let core = self.core.clone();
        // A task, so that a cancelled call cannot stop between two callbacks.
        let index = tokio::spawn(async move { core.bind(bound).await }).await;
        let index = index.unwrap_or_else(|error| Err(error.to_string())).map_err(Error::Invalid)?;
        Ok(LiveConfig::new(self.clone(), index))
    }

    /// Reads a value that the application uses only at its start, such as the size of a pool. It is never a candidate.
    /// A later change is rejected if the type refuses it, and shows the instance as needing a restart. Fails as
    /// [`Self::bind`] does.
    pub async fn at_start<T: DeserializeOwned + Send + Sync + 'static>(&self, key: &str) -> Result<T, Error> {
        self.at_start_checked(key, |_| Ok::<_, Infallible>(())).await
    }

    /// As [`Self::at_start`], with a check of each value. The check must not block.
    pub async fn at_start_checked<T: DeserializeOwned + Send + Sync + 'static, E: Display>(
        &self,
        key: &str,
        check: impl Fn(&T) -> Result<(), E> + Send + Sync + 'static,
    ) -> Result<T, Error> {
        let value = self.read_type(BoundType::new(key, check)).await?;
        Ok(value.expect("a new value of this type"))
    }

    /// `None` if the default applies.
    async fn read_type<T: Send + Sync + 'static>(&self, bound: BoundType) -> Result<Option<T>, Error> {
        let core = self.core.clone();
        // A task, as in `bind_type`.
        let value = tokio::spawn(async move { core.at_start(bound).await }).await;
        let value = value.unwrap_or_else(|error| Err(error.to_string())).map_err(Error::Invalid)?;
        Ok(value.downcast().ok().and_then(Arc::into_inner))
    }

    /// The feature flags in the client's selection. Keep the result, and clone it where it is needed.
    #[cfg(feature = "flags")]
    pub fn flags(&self) -> GuardianFlags {
        GuardianFlags::new(self)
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

    /// The middleware for axum, tonic, and other servers that are built on tower.
    pub fn layer(&self) -> WorkLayer {
        self.core.signals.layer()
    }

    /// See [`InstanceSignals::log_layer`].
    #[cfg(feature = "tracing-subscriber")]
    pub fn log_layer(&self) -> super::LogLayer {
        self.core.signals.log_layer()
    }

    /// See [`InstanceSignals::job`].
    pub async fn job<T, E>(&self, job: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        self.core.signals.job(job).await
    }

    /// See [`InstanceSignals::named_job`].
    pub async fn named_job<T, E>(&self, name: &str, job: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        self.core.signals.named_job(name, job).await
    }

    /// The revision, the state of the connection and of the cache, and the rejections.
    pub fn status(&self) -> GuardianStatus {
        let faults = self.core.signals.faults();
        let status = locked(&self.core.fleet).status();
        GuardianStatus {
            revision: self.snapshot().revision(),
            connection_error: faults.connection_error().or(status.connection_error),
            cache_error: faults.cache_error(),
            ..status
        }
    }

    /// Leaves the fleet within 2 s. It may be repeated, and the values stay readable. An exit without it looks like a
    /// crash to the cluster, and can abort a rollout.
    pub async fn close(&self) {
        self.core.signals.faults().note_closed("the client is closed");
        self.stop.0.send_replace(ConnectionDemand::Close);
        self.stop.0.closed().await;
    }
}

impl LiveCore {
    async fn bind(&self, bound: BoundType) -> Result<usize, String> {
        let mut running = self.begin_read().await;
        running.fall_back(&bound);
        let mut result = running.values.bind(&bound);
        if let Err(reason) = &result
            && let Some(request) = running.candidate_with(&bound.key)
        {
            locked(&self.fleet).reject_candidate(request, reason);
            self.drop_candidate(&mut running, request).await;
            result = running.values.bind(&bound);
        }
        self.end_read(running, &bound.key, result.as_ref().err()).await;
        result
    }

    async fn at_start(&self, bound: BoundType) -> Result<AnyValue, String> {
        let mut running = self.begin_read().await;
        let result = running.read_for_start(&bound);
        if let Some(request) = running.candidate_with(&bound.key) {
            let candidate = running.values.documents.get(&bound.key).cloned();
            if let Err(reason) = running.check_for_start(&bound.key, candidate.as_ref()) {
                locked(&self.fleet).reject_candidate(request, &reason);
                self.drop_candidate(&mut running, request).await;
            }
        }
        self.end_read(running, &bound.key, result.as_ref().err()).await;
        result
    }

    async fn drop_candidate(&self, running: &mut RunningConfigs, request: u64) {
        running.drop_candidate(request).await;
        #[cfg(feature = "flags")]
        self.flags.publish(running);
    }

    async fn begin_read(&self) -> MutexGuard<'_, RunningConfigs> {
        let mut running = self.running.lock().await;
        if let Some(unreadable) = locked(&self.fleet).unreadable() {
            running.values.withheld = running.left_out.clone().into_iter().chain(unreadable).collect();
        }
        running
    }

    /// Tells the cluster and the cache about the first read of a key.
    async fn end_read(
        &self,
        mut running: MutexGuard<'_, RunningConfigs>,
        key: &str,
        failure: Option<&String>,
    ) {
        let Some(instance) = locked(&self.fleet).instance.upgrade() else { return };
        let rejections = running.rejections();
        locked(&self.fleet).describe(&running, rejections);

        match failure {
            None => {
                instance.reporter.bind_succeeded(key);
                self.store(&running);
            }
            Some(reason) if running.values.is_selected(key) && is_key(key) => {
                drop(running);
                instance.reporter.bind_failed(key, reason).await;
            }
            Some(_) => {}
        }
    }

    fn store(&self, running: &RunningConfigs) {
        if let Some(cache) = locked(&self.cache).as_mut() {
            cache.write(running, &self.signals);
        }
    }
}

impl fmt::Debug for Guardian {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Guardian").field(&self.status()).finish()
    }
}
