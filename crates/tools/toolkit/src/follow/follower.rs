//! Follows an environment: applies complete revisions, and retries after every failure.

use super::outage::{OutageLog, next_event, obstacle};
use super::{ClusterAcceptance, Pattern, Replica};
use crate::exit;
use crate::failure::Failure;
use crate::output::note;
use backon::{BackoffBuilder as _, ExponentialBuilder};
use futures_util::future::{BoxFuture, select};
use futures_util::{FutureExt as _, StreamExt as _};
use guardian_client::api::Code;
use guardian_client::follow::{RevisionCollector, UpdateStream, WatchRevision};
use guardian_client::{
    EnvironmentClient, Error, InstanceOptions, InstanceReporter, Selection, StaleConfigs, WatchUpdate,
};
use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::error::Elapsed;
use tokio::time::{sleep, timeout};

/// Shortest pause before a failed watch is retried. Even a refused watch is retried, because the credential may have
/// been replaced in the meantime.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// Timeout for the next bytes of the initial snapshot. It is needed because the client's watch never gives up on an
/// unreachable cluster.
const FIRST_STATE_TIMEOUT: Duration = Duration::from_secs(30);

/// The events of a watch.
pub type Events = Box<dyn UpdateStream>;

/// The source of events: a Guardian cluster, or a fake in tests.
pub trait Upstream: Send + Sync {
    /// Opens a watch. It begins with the whole state.
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>>;

    /// See [`EnvironmentClient::stale_configs`]; `None` if the source has no nodes to ask.
    fn stale_configs(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        ready(None).boxed()
    }

    /// See [`EnvironmentClient::stale_configs_by_timeout`]; `None` if the source has no nodes to ask.
    fn stale_configs_by_timeout(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        ready(None).boxed()
    }

    /// The reason why no node answers; `None` if one does.
    fn obstacle(&self) -> BoxFuture<'_, Option<Failure>> {
        ready(None).boxed()
    }

    /// Completes when the watch must be opened again, because the way to connect has changed since this call.
    fn renewed(&self) -> BoxFuture<'_, ()> {
        pending().boxed()
    }

    /// Starts a reporter, if the watch is that of an instance.
    fn reporter(&self) -> Result<Option<InstanceReporter>, Error> {
        Ok(None)
    }
}

/// The selected configs of an environment in a cluster.
#[derive(Debug)]
pub struct ClusterUpstream {
    pub environment: EnvironmentClient,
    pub selection: Selection,
    /// Present if the reader takes part in rollouts.
    pub instance: Option<InstanceOptions>,
}

impl Upstream for ClusterUpstream {
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>> {
        let Self { environment, selection, instance } = self;
        let watch = async move {
            let watch = environment.watch_state(instance.as_ref(), selection.clone()).await?;
            Ok(Box::new(watch) as Events)
        };
        watch.boxed()
    }

    fn stale_configs(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        self.environment.stale_configs(self.selection.clone()).map(Some).boxed()
    }

    fn stale_configs_by_timeout(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        self.environment.stale_configs_by_timeout(self.selection.clone()).map(Some).boxed()
    }

    fn reporter(&self) -> Result<Option<InstanceReporter>, Error> {
        let environment = self.environment.clone();
        let start = |options| InstanceReporter::start(options, &self.selection, move || environment.clone());
        self.instance.as_ref().map(start).transpose()
    }

    fn obstacle(&self) -> BoxFuture<'_, Option<Failure>> {
        obstacle(&self.environment).boxed()
    }
}

/// Logs each later change of the replica's failure, until the follower ends.
pub fn log_outages(environment: String, mut replica: watch::Receiver<Replica>) -> impl Future<Output = ()> {
    let reason = replica.borrow_and_update().trouble.as_ref().map(|trouble| trouble.message().to_owned());
    let mut log = OutageLog { environment, reason };
    async move {
        while replica.changed().await.is_ok() {
            let trouble = replica.borrow_and_update().trouble.clone();
            log.update(trouble.as_deref());
        }
    }
}

/// Logs the configs that a server lacks and that are retained, now and after each change, until the follower ends. For
/// `step`, see [`super::ReplicaState::retained_among`].
pub fn log_retention(
    environment: String,
    mut replica: watch::Receiver<Replica>,
    step: String,
) -> impl Future<Output = ()> {
    let mut logged = None;
    let mut log = move |replica: &Replica| {
        let state = replica.state.as_ref().filter(|_| replica.is_answered());
        let reason = state.and_then(|state| state.doubted_among(&state.configs, &step));
        if reason != logged {
            let text = reason.as_deref().unwrap_or("no config is retained as possibly lost any more");
            note(&format!("the environment {environment}: {text}"));
            logged = reason;
        }
    };
    log(&replica.borrow_and_update().clone());
    async move {
        while replica.changed().await.is_ok() {
            let now = replica.borrow_and_update().clone();
            log(&now);
        }
    }
}

/// Keeps a [`Replica`] current.
#[derive(Debug)]
pub struct Follower<U> {
    /// The source of events.
    pub upstream: U,
    /// The patterns whose last config is retained even if the server deletes it; see [`super::ReplicaState::next`].
    pub protected: Vec<Pattern>,
    /// The replica. Receivers are notified when the configs or the failure change.
    pub replica: watch::Sender<Replica>,
    pub acceptance: Arc<ClusterAcceptance>,
}

impl<U: Upstream> Follower<U> {
    /// Follows the environment. Never returns.
    pub async fn run(self) {
        loop {
            let renewed = self.upstream.renewed();
            // An acceptance needs a new watch: the replica may still be from before a recovery, which keeps the id.
            let requested = self.acceptance.requested();
            tokio::select! { () = renewed => {}, () = requested => {}, () = self.retry() => {} }
        }
    }

    /// Opens the watch again after every failure. Never returns.
    async fn retry(&self) {
        let pauses =
            || ExponentialBuilder::new().with_min_delay(PAUSE_MIN).with_max_delay(PAUSE_MAX).with_jitter();
        let mut pause = pauses().without_max_times().build();
        loop {
            // The timeout of the watch is also the limit of a start, so the stale reads run beside its last part.
            let needs_configs = !self.replica.borrow().is_from_node();
            let mut opening = self.upstream.watch();
            let mut stale = self.upstream.stale_configs_by_timeout();
            let opened = tokio::select! {
                opened = &mut opening => opened,
                answer = &mut stale, if needs_configs => {
                    stale = ready(answer).boxed();
                    opening.await
                }
            };

            let trouble = match opened {
                Ok(events) => {
                    pause = pauses().without_max_times().build();
                    stale = self.upstream.stale_configs();
                    self.follow(events).await
                }
                Err(error) => {
                    // A watch that cannot reach any node fails long before its timeout.
                    let at_once = self.upstream.stale_configs();
                    stale = select(stale, at_once).map(|first| first.factor_first().0).boxed();
                    error.into()
                }
            };
            self.set_trouble(self.start_stale(trouble, stale).await);
            sleep(pause.next().unwrap_or(PAUSE_MAX)).await;
        }
    }

    /// Takes stale configs if an outage keeps the first ones away. If there are none, adds the failure of each node.
    async fn start_stale(
        &self,
        trouble: Failure,
        stale: BoxFuture<'_, Option<Result<StaleConfigs, Error>>>,
    ) -> Failure {
        if trouble.status != exit::UNAVAILABLE || self.replica.borrow().is_from_node() {
            return trouble;
        }
        match stale.await {
            Some(Ok(stale)) => {
                Replica::change(&self.replica, |replica| replica.start_stale(stale, &self.protected));
                trouble
            }
            Some(Err(failures)) => trouble.because(&failures.to_string()),
            None => trouble,
        }
    }

    /// Applies complete revisions until the watch ends. Returns the reason.
    async fn follow(&self, mut events: Events) -> Failure {
        let mut collector = RevisionCollector::default();
        loop {
            let event = if collector.has_snapshot() {
                Ok(next_event(&mut events, |events| events.is_connected(), || self.diagnose()).await)
            } else {
                next_update(&mut events, FIRST_STATE_TIMEOUT).await
            };
            let Ok(event) = event else {
                let seconds = FIRST_STATE_TIMEOUT.as_secs();
                return Failure::new(
                    exit::UNAVAILABLE,
                    format!("no node sent the configs within {seconds} s"),
                );
            };
            match collector.take(event, events.as_ref()) {
                Ok(Some(revision)) => self.apply(revision),
                Ok(None) => {}
                Err(error) => return error.into(),
            }
        }
    }

    /// Records why the watch has no connection, or that a node answers again.
    async fn diagnose(&self) {
        match self.upstream.obstacle().await {
            Some(trouble) => self.set_trouble(trouble),
            None => {
                Replica::change(&self.replica, |replica| replica.trouble.take().is_some());
            }
        }
    }

    fn apply(&self, revision: WatchRevision) {
        Replica::change(&self.replica, |replica| {
            replica.receive(revision, &self.protected, &self.acceptance)
        });
    }

    fn set_trouble(&self, trouble: Failure) {
        Replica::change(&self.replica, |replica| {
            let new = replica.trouble.as_ref().is_none_or(|known| known.message() != trouble.message());
            let is_refused = matches!(trouble.status, exit::FORBIDDEN | exit::NOT_FOUND)
                || matches!(trouble.code, Some(Code::SecretLost | Code::SecretKeyUnavailable));
            let is_withdrawn = is_refused && replica.withdraw();
            replica.trouble = Some(Arc::new(trouble));
            new || is_withdrawn
        });
    }
}

/// The next item of a watch. Fails if neither an item nor bytes arrive for `limit`. Bytes of a connection that has
/// failed since do not count, so a node that breaks every connection cannot extend the wait.
async fn next_update(
    events: &mut Events,
    limit: Duration,
) -> Result<Option<Result<WatchUpdate, Error>>, Elapsed> {
    let mut left = limit;
    loop {
        let update = timeout(left, events.next()).await;
        left = limit.saturating_sub(events.idle_time().unwrap_or(limit));
        if update.is_ok() || left.is_zero() {
            return update;
        }
    }
}

#[cfg(test)]
#[path = "follower_tests.rs"]
mod tests;
