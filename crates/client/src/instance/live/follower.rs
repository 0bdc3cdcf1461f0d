//! The task that connects, passes the offers of an instance to the running configs, and answers them.

use super::cache::StableCache;
use super::crash::{CrashGuard, record_panics};
use super::document::LiveDocument;
use super::outage::OutageStart;
use super::running::{CandidateDocuments, RunningConfigs};
use super::slot::InstanceSlot;
use super::values::{DocumentSet, ReasonsByKey};
use super::{ConfigSource, Guardian, GuardianStatus, LiveCore};
use crate::environment::EnvironmentClient;
use crate::error::Error;
use crate::instance::link::InstanceLink;
use crate::instance::lock::locked;
use crate::instance::routes::RouteFile;
use crate::instance::{InstanceClient, InstanceOptions, InstanceReporter, InstanceSnapshot};
use crate::panics::caught_async;
use crate::patience::patient;
use crate::snapshot::Snapshot;
use crate::watch::{NodeRounds, Selection, WatchCalls};
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, OptionFuture};
use guardian_api::{Code, WatchPut};
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime};
use tokio::time::{sleep, timeout};

/// How long a start without a limit waits for a node with a leader.
const START_TIMEOUT: Duration = Duration::from_secs(5);
/// Leaves a margin within the 2 s of `close`.
const GOODBYE_TIMEOUT: Duration = Duration::from_millis(1900);
/// The pause before an offer is tried again after a panic.
const PANIC_PAUSE: Duration = Duration::from_secs(1);
const CACHE_RETRY_PAUSE: Duration = Duration::from_secs(15);
const WRONG_PATH: &str =
    "there is no API at this URL: check the path in GUARDIAN_SERVER or the option `servers`";

/// What the handles need of the instance.
#[derive(Default)]
pub(super) struct FleetLink {
    pub(super) instance: Weak<InstanceLink>,
    rounds: NodeRounds,
    pub(super) source: ConfigSource,
    /// The offer that was answered last.
    answered: Option<InstanceSnapshot>,
    is_changing: bool,
    /// A rejection that arrived during a change, and is meant for it.
    deferred: Option<String>,
}

pub(super) struct OfferFollower {
    pub(super) options: InstanceOptions,
    pub(super) slot: InstanceSlot,
    /// `None` if there is no folder for caches.
    pub(super) routes: Option<RouteFile>,
}

/// Lives in the task of the follower, which a runtime that shuts down drops without a word.
struct FollowedCore(Arc<LiveCore>);

impl OfferFollower {
    /// Takes the first state, or else stale configs or the cache, and starts the task. `limit` is the user's timeout.
    pub(super) async fn open(
        self,
        environment: EnvironmentClient,
        selection: Selection,
        cache: StableCache,
        limit: Option<Duration>,
    ) -> Result<Guardian, Error> {
        let origin = format!("environment {} of project {}", environment.name(), environment.project());
        let rounds = NodeRounds::default();
        let calls = environment.instance_calls(&self.options, &selection)?;
        let calls = WatchCalls { wants_state: true, rounds: Some(rounds.clone()), ..calls };
        let target = environment.clone();
        let reporter = InstanceReporter::start(&self.options, &selection, move || target.clone())?;
        let options = self.options.clone();
        let signals = reporter.signals();
        if let Some(file) = &self.routes {
            file.resume(signals.routes(), SystemTime::now());
        }

        let mut connecting = Snapshot::start(calls.clone(), |_| {}).boxed();
        let stale = async {
            if let Some(limit) = limit {
                // The stream may win until the limit, even if the stale configs have arrived.
                tokio::join!(environment.stale_configs_within(selection.clone(), limit), sleep(limit)).0
            } else {
                rounds.start_overdue(START_TIMEOUT).await;
                environment.stale_configs(selection.clone()).await
            }
        };
        let first = tokio::select! {
            biased;
            snapshot = &mut connecting => Ok(snapshot),
            stale = stale => Err(stale),
        };

        let guardian;
        let instance = match first {
            Ok(snapshot) => {
                let snapshot = snapshot.map_err(|error| refused_start(error, &origin))?;
                let mut instance =
                    InstanceClient::start(environment.clone(), options.clone(), snapshot, reporter);
                let mut running = RunningConfigs::new(options, selection, DocumentSet::default());
                running.fallbacks = cache.read().map_or_default(|cached| cached.fallbacks());
                guardian = Guardian::new(running, signals);
                *locked(&guardian.core.cache) = Some(cache);
                self.take(&guardian.core, instance.next().await).await;
                std::future::ready(instance).boxed()
            }
            Err(stale) => {
                let waited = limit.unwrap_or(START_TIMEOUT);
                let outage = OutageStart { waited, stale, cached: cache.read() };
                let (running, source) = outage.choose(options.clone(), selection)?;
                guardian = Guardian::new(running, signals);
                locked(&guardian.core.fleet).source = source;
                *locked(&guardian.core.cache) = Some(cache);
                connect(connecting, calls, environment.clone(), options, reporter).boxed()
            }
        };
        guardian.core.running.lock().await.values.origin = origin;
        locked(&guardian.core.fleet).rounds = rounds;

        record_panics();
        let guard = CrashGuard {
            environment,
            id: self.options.id().to_owned(),
            demand: guardian.stop.0.subscribe(),
            instance: locked(&guardian.core.fleet).instance.upgrade(),
        };
        tokio::spawn(self.run(FollowedCore(guardian.core.clone()), instance, guard));
        Ok(guardian)
    }

    async fn run(
        self,
        followed: FollowedCore,
        connecting: BoxFuture<'static, InstanceClient>,
        mut guard: CrashGuard,
    ) {
        let core = &followed.0;
        let mut connected = None;
        let follow = async {
            let instance = connected.insert(connecting.await);
            guard.instance = Some(instance.state.clone());
            loop {
                let mut offer = instance.next().await;
                while !self.try_take(core, offer.clone()).await {
                    offer = timeout(PANIC_PAUSE, instance.next()).await.unwrap_or(offer);
                }
            }
        };
        // In this order, an instance that has reported is never dropped without a goodbye.
        tokio::select! {
            biased;
            () = follow => {}
            () = repeat_failed_writes(core) => {}
            _ = guard.demand.changed() => {}
        }
        core.signals.faults().note_closed("the client is closed, because all its handles were dropped");

        if !guard.has_failed() {
            guard.instance = None;
            let mut cache = locked(&core.cache).take();
            let flush = OptionFuture::from(cache.as_mut().map(|cache| cache.flush(&core.signals)));
            let goodbye = OptionFuture::from(connected.map(InstanceClient::goodbye));
            let leave = async { tokio::join!(goodbye, flush, self.save_routes(core)) };
            // Without the goodbye, the instance counts as lost later.
            let _ = timeout(patient(GOODBYE_TIMEOUT), leave).await;
        }
        // Callbacks may hold handles, which hold the callbacks.
        let callbacks = std::mem::take(&mut *locked(&core.published.callbacks));
        drop(callbacks);
        drop(self.slot);
    }

    async fn save_routes(&self, core: &LiveCore) {
        let Some(file) = self.routes.clone() else { return };
        let signals = core.signals.clone();
        let saved = tokio::task::spawn_blocking(move || file.save(signals.routes(), SystemTime::now())).await;
        if let Ok(Err(text)) = saved {
            self.options.notify(&text);
        }
    }

    /// Returns false after a panic, such as that of a value's destructor.
    async fn try_take(&self, core: &LiveCore, offer: InstanceSnapshot) -> bool {
        let instance = offer.instance.upgrade();
        let result = caught_async(Box::pin(self.take(core, offer))).await;
        if result.is_err() {
            core.running.lock().await.forget_trials();
        }

        let masked = |cause: String| instance.map(|link| link.ledger.borrow().mask.apply(&cause));
        let result = result.map_err(|cause| masked(cause).unwrap_or_default());
        core.signals.faults().note_step("takes changes", result).is_some()
    }

    async fn take(&self, core: &LiveCore, offer: InstanceSnapshot) {
        let mut running = core.running.lock().await;
        if !locked(&core.fleet).begin(&offer) {
            return;
        }
        let stable = offer.stable();
        let candidates = candidates_of(&offer);
        running.note_state(stable);
        running.take_stable(DocumentSet::of(stable), &candidates).await;
        for (request, documents) in candidates {
            if let Err(reason) = running.take_candidate(request, documents).await {
                self.options
                    .notify(&format!("the application rejects the change request {request}: {reason}"));
                locked(&core.fleet).reject_candidate(request, &reason);
            }
        }

        #[cfg(feature = "flags")]
        core.flags.publish(&running);

        let rejections = running.rejections();
        let earlier = locked(&core.fleet).status().rejected;
        for (_, reason) in rejections.iter().filter(|(key, reason)| earlier.get(*key) != Some(reason)) {
            self.options.notify(&format!("the application rejects {reason}"));
        }
        core.store(&running);
        locked(&core.fleet).answer(offer, &running, rejections);
    }
}

impl Drop for FollowedCore {
    fn drop(&mut self) {
        self.0.signals.faults().note_closed("the client is closed, because its runtime has shut down");
        locked(&self.0.fleet).rounds.note_leader(false);
    }
}

impl FleetLink {
    /// Whether the configs may be outdated, because no node with a leader is heard.
    #[cfg(feature = "open-feature")]
    pub(super) fn is_stale(&self) -> bool {
        const OUTAGE_MIN: Duration = Duration::from_secs(5);
        matches!(self.source, ConfigSource::Stale | ConfigSource::Cache) || self.rounds.outage() >= OUTAGE_MIN
    }

    pub(super) fn reject(&mut self, reason: String) {
        match &self.answered {
            Some(offer) if !self.is_changing || !offer.candidates().is_empty() => offer.reject(reason),
            _ if self.is_changing => self.deferred = Some(reason),
            _ => {}
        }
    }

    pub(super) fn reject_candidate(&self, request: u64, reason: &str) {
        if let Some(instance) = self.instance.upgrade() {
            instance.record(|ledger, _| ledger.reject_candidate(request, reason));
        }
    }

    /// Reports what a bind or a read has changed.
    pub(super) fn describe(&self, running: &RunningConfigs, refused: ReasonsByKey) {
        if let Some(instance) = self.instance.upgrade() {
            instance.reporter.report_used(running.held_keys(), false);
            instance.record(|ledger, _| {
                ledger.refused = refused;
                ledger.usage = Arc::new(running.usage());
            });
        }
    }

    /// Why the cluster withholds documents; `None` without a connection.
    pub(super) fn unreadable(&self) -> Option<ReasonsByKey> {
        let state = self.instance.upgrade()?.ledger.borrow().newest.clone();
        Some(state.unreadable().map(|config| (config.key.clone(), config.detail.clone())).collect())
    }

    pub(super) fn status(&self) -> GuardianStatus {
        let status = self.instance.upgrade().map_or_default(|link| link.ledger.borrow().status());
        let candidates = status.changes.into_iter().filter_map(|(id, verdict)| Some((id, verdict.err()?)));
        GuardianStatus {
            revision: status.revision,
            source: self.source,
            from_cache: self.source == ConfigSource::Cache,
            connection_error: self.rounds.failure(),
            cache_error: None,
            rejected: status.rejected,
            rejected_candidates: candidates.collect(),
        }
    }

    /// Returns false if a candidate of the offer was rejected meanwhile. Another offer follows then.
    fn begin(&mut self, offer: &InstanceSnapshot) -> bool {
        self.instance = offer.instance.clone();
        self.source = ConfigSource::Cluster;
        self.is_changing = true;
        self.instance.upgrade().is_some_and(|link| !link.ledger.borrow().has_rejected_candidate(&offer.offer))
    }

    fn answer(&mut self, offer: InstanceSnapshot, running: &RunningConfigs, refused: ReasonsByKey) {
        if let Some(instance) = self.instance.upgrade() {
            instance.reporter.report_used(running.held_keys(), false);
            instance.record(|ledger, condition| {
                ledger.refused = refused;
                ledger.usage = Arc::new(running.usage());
                ledger.accept(&offer.offer, condition);
                if let Some(reason) = self.deferred.take() {
                    ledger.reject(&offer.offer, &reason, condition);
                }
            });
        }
        self.answered = Some(offer);
        self.is_changing = false;
    }
}

/// Never returns.
async fn repeat_failed_writes(core: &LiveCore) {
    loop {
        sleep(CACHE_RETRY_PAUSE).await;
        if let Some(cache) = locked(&core.cache).as_mut() {
            cache.repeat_failed_write(&core.signals);
        }
    }
}

/// Makes a refusal name the settings that may be wrong.
fn refused_start(mut error: Error, origin: &str) -> Error {
    let hint = (error.code() == Some(Code::RouteNotFound)).then_some(WRONG_PATH);
    if let Error::Refused(problem) = &mut error {
        problem.detail = format!("cannot read {origin}: {}", hint.unwrap_or(problem.detail.as_str()));
    }
    error
}

/// Goes on connecting after a start from stale configs or the cache, also after a refusal.
async fn connect(
    first: BoxFuture<'static, Result<Snapshot, Error>>,
    calls: WatchCalls,
    environment: EnvironmentClient,
    options: InstanceOptions,
    reporter: InstanceReporter,
) -> InstanceClient {
    let mut result = first.await;
    if let Err(error) = &result {
        options.notify(&format!("the instance {} cannot follow configs: {error}", options.id()));
    }
    loop {
        if let Ok(snapshot) = result {
            return InstanceClient::start(environment, options, snapshot, reporter);
        }
        sleep(NodeRounds::longest_pause()).await;
        result = Snapshot::start(calls.clone(), |_| {}).await;
    }
}

fn candidates_of(offer: &InstanceSnapshot) -> BTreeMap<u64, CandidateDocuments> {
    let documents = |request| {
        let configs = offer.stable().candidates().configs(request);
        let document =
            |put: &Arc<WatchPut>| LiveDocument::with_schema(put.content.clone(), put.meta.schema.as_ref());
        configs.map(|(key, put)| (key.to_owned(), put.map(document))).collect()
    };
    offer.candidates().iter().map(|request| (*request, documents(*request))).collect()
}
