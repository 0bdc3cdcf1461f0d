//! State shared by watchers: slots, stop signal, encoded events and configs, and the queues of new state streams.

mod encoded_puts;
mod first_states;

pub(crate) use encoded_puts::EncodedPuts;
pub(crate) use first_states::FirstStateQueue;

use crate::convert::watch::changed;
use crate::ports::{HttpObserver, HttpPorts, WatcherLimits};
use crate::problem::{Code, Problem};
use application::ports::{ChangePosition, ConfigChange};
use bytes::Bytes;
use domain::{Actor, ConfigId, ProjectName};
use first_states::FirstStates;
use limiter::{Limiter, LimiterPortion, LimiterRules};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// A principal may always have this many watchers on a node, if its project's limit allows.
const WATCHERS_OF_ONE_MIN: usize = 8;
/// Maximum number of cached encoded events.
const TEXTS_MAX: usize = 64;
/// Maximum bytes of cached encoded events; one event may be larger.
const TEXTS_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The watchers of this node.
pub(crate) struct Watchers {
    limits: WatcherLimits,
    pub(crate) heartbeat: Duration,
    stopping: watch::Receiver<bool>,
    observer: Arc<dyn HttpObserver>,
    texts: Mutex<EventCache>,
    pub(crate) puts: Arc<EncodedPuts>,
    pub(crate) first_states: FirstStates,
    /// The watchers per project.
    projects: Limiter<ProjectName>,
    /// The watchers per principal in a project.
    actors: Limiter<(ProjectName, Actor)>,
}

/// An encoded event.
struct CachedEvent {
    position: ChangePosition,
    last_of_revision: bool,
    /// The config of the event. One change to a base causes events in several environments, all at the same position.
    id: ConfigId,
    text: Bytes,
}

/// A cache of the newest encoded events. All watchers of a key receive the same text.
#[derive(Default)]
struct EventCache {
    newest: VecDeque<CachedEvent>,
    bytes: usize,
}

/// A watcher slot, released on drop.
pub(crate) struct WatchSlot {
    _project: LimiterPortion<ProjectName>,
    _actor: LimiterPortion<(ProjectName, Actor)>,
    observer: Arc<dyn HttpObserver>,
    stopping: watch::Receiver<bool>,
}

impl Watchers {
    pub(crate) fn new(ports: &HttpPorts) -> Self {
        let rules = &ports.watch;
        let limits = WatcherLimits::of(rules.watchers_max);
        let slots = LimiterRules::new("watchers", limits.node, limits.node);
        Self {
            limits,
            heartbeat: rules.heartbeat,
            stopping: rules.stopping.clone(),
            observer: ports.observer.clone(),
            texts: Mutex::default(),
            puts: Arc::default(),
            first_states: FirstStates::default(),
            projects: ports.edge.limiters.add(Limiter::new(slots)),
            actors: Limiter::new(LimiterRules { node_max: LimiterRules::UNLIMITED, ..slots }),
        }
    }

    /// The quota of a project that sets none: half of the node's slots.
    pub(crate) fn default_quota(&self) -> u64 {
        (self.limits.node as u64 / 2).max(1)
    }

    /// Takes a watcher slot of a project, or refuses.
    ///
    /// - A project may use `quota` slots, but at most three quarters of the node's slots.
    /// - Without a quota, [`Self::default_quota`] applies.
    /// - A principal may use its [limit](WatcherLimits::of) or [`WATCHERS_OF_ONE_MIN`], whichever is more. The project's
    ///   limit still applies.
    pub(crate) fn enter(
        &self,
        actor: &Actor,
        project: &ProjectName,
        quota: Option<u64>,
    ) -> Result<WatchSlot, Problem> {
        // Whatever its quota, a project leaves a quarter of the slots to the other projects.
        let max = self.limits.node;
        let quota = quota.unwrap_or_else(|| self.default_quota());
        let project_max = usize::try_from(quota).unwrap_or(usize::MAX).min(max - max / 4);
        let exceeded = |detail: String, slots: usize| {
            Problem::new(Code::QuotaExceeded, detail)
                .with("limit", "watchers")
                .with("max", slots)
                .with("used", slots)
        };

        let of_project = self.projects.try_take_within(project, 1, |_| project_max).map_err(|refusal| {
            if refusal.is_of_node {
                let detail = format!("this node has reached its limit of {max} watchers; use another node");
                return Problem::new(Code::TooManyWatchers, detail).with("limit", max).at_limit(refusal.name);
            }
            exceeded(
                format!("project {project} has reached its limit of {project_max} watchers on this node"),
                project_max,
            )
        })?;

        // If a project has few slots, one principal may use all of them.
        let principal_max = project_max.min(self.limits.principal.max(WATCHERS_OF_ONE_MIN));
        let principal = (project.clone(), actor.clone());
        let of_actor = self.actors.try_take_within(&principal, 1, |_| principal_max).map_err(|_| {
            let detail = format!(
                "you have reached your limit of {principal_max} watchers of the project on this node"
            );
            exceeded(detail, principal_max)
        })?;

        self.observer.watch_opened();
        let observer = self.observer.clone();
        let stopping = self.stopping.clone();
        Ok(WatchSlot { _project: of_project, _actor: of_actor, observer, stopping })
    }

    /// The encoded event of a change. Only the last event of a revision has an id, because a watch can resume only
    /// between revisions.
    pub(crate) fn text(&self, change: &ConfigChange) -> Result<Bytes, Problem> {
        // A text with plaintext is for one watcher only.
        let is_shared = !change.config.content.as_ref().is_some_and(domain::Content::is_revealed);
        let is_change = |cached: &&CachedEvent| {
            cached.position == change.position
                && cached.last_of_revision == change.last_of_revision
                && cached.id == change.config.id
        };
        if is_shared {
            let texts = self.texts.lock();
            if let Some(cached) = texts.newest.iter().rev().find(is_change) {
                return Ok(cached.text.clone());
            }
        }

        // The lock is not held while a document is encoded. Two watchers may then encode the same event, but neither
        // blocks the watchers of other keys.
        let (event, data) = changed(&change.config)?;
        let id = change.last_of_revision.then_some(change.position.revision.0);
        let text = event_text(event, id, &data);
        if is_shared {
            self.texts.lock().keep(change, &text);
        }
        Ok(text)
    }
}

impl EventCache {
    fn keep(&mut self, change: &ConfigChange, text: &Bytes) {
        self.bytes += text.len();
        self.newest.push_back(CachedEvent {
            position: change.position,
            last_of_revision: change.last_of_revision,
            id: change.config.id.clone(),
            text: text.clone(),
        });
        while self.newest.len() > TEXTS_MAX || (self.bytes > TEXTS_BYTES_MAX && self.newest.len() > 1) {
            let Some(oldest) = self.newest.pop_front() else { return };
            self.bytes -= oldest.text.len();
        }
    }
}

impl WatchSlot {
    /// Waits until the node stops.
    pub(crate) async fn stopped(&mut self) {
        if self.stopping.wait_for(|stopping| *stopping).await.is_err() {
            // The sender was dropped, so the stop signal will never arrive.
            std::future::pending::<()>().await;
        }
    }

    pub(crate) fn is_stopped(&self) -> bool {
        *self.stopping.borrow()
    }

    /// Reports a sent event to the observer.
    pub(crate) fn sent(&self, event: &'static str) {
        self.observer.watch_sent(event);
    }
}

impl Drop for WatchSlot {
    fn drop(&mut self) {
        self.observer.watch_closed();
    }
}

/// Encodes an event. The data is one line, because encoded JSON has no line breaks.
pub(crate) fn event_text(event: &str, id: Option<u64>, data: &[u8]) -> Bytes {
    let id = id.map_or_else(String::new, |id| format!("id: {id}\n"));
    let parts = [b"event: ", event.as_bytes(), b"\ndata: ", data, b"\n", id.as_bytes(), b"\n"];
    Bytes::from(parts.concat())
}
