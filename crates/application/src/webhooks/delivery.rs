//! The deliveries to one endpoint: one message at a time, in order, until one fails.

use super::Webhooks;
use super::chat::combined;
use super::events::{WebhookMessage, messages};
use crate::error::Error;
use crate::jobs::Leadership;
use crate::ports::{AttemptCause, DeliveryAttempt, Freshness, View};
use crate::request::yield_now;
use domain::{Revision, Timestamp, Webhook, WebhookFormat};
use parking_lot::{Mutex, MutexGuard};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

/// The deadline of one attempt.
pub(super) const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(15);
/// The shortest time between two messages to a chat. A chat service may block a sender that is faster.
const CHAT_PAUSE: Duration = Duration::from_secs(1);
/// The longest pause that an endpoint can ask for.
pub(super) const ASKED_PAUSE_MAX: Duration = Duration::from_hours(1);
/// Number of audit entries that are read before yielding to other tasks.
pub(super) const ENTRIES_PER_READ: usize = 64;
/// Maximum number of attempts of one endpoint that wait to be logged. A slow database must not slow deliveries.
const UNLOGGED_MAX: usize = 256;

/// How far the deliveries to an endpoint have come in this term.
#[derive(Debug, Default)]
pub(super) struct DeliveryProgress {
    /// All events up to this revision are delivered.
    pub(super) position: Revision,
    /// The changes of the next entry before this index are delivered.
    pub(super) sent: usize,
    /// The revision of the webhook that the fields below belong to.
    pub(super) seen: Revision,
    /// The failures since the last success.
    pub(super) failures: u32,
    pub(super) failing_since: Option<Timestamp>,
    /// The uptime at which the job noticed the last failure.
    pub(super) paused_at: Option<Duration>,
    /// The steady time before which the endpoint gets no event.
    pub(super) not_before: Duration,
    pub(super) is_gone: bool,
    /// Whether something was delivered since the cursor was committed.
    pub(super) has_delivered: bool,
    pub(super) is_busy: bool,
}

/// The state of one endpoint, shared by the job and the task that delivers.
#[derive(Debug, Default)]
pub(super) struct EndpointState {
    state: Mutex<DeliveryProgress>,
    /// The attempts that wait to be logged. The first is being written.
    unlogged: Mutex<VecDeque<DeliveryAttempt>>,
}

impl EndpointState {
    fn unlogged(&self) -> MutexGuard<'_, VecDeque<DeliveryAttempt>> {
        self.unlogged.lock()
    }

    pub(super) fn state(&self) -> MutexGuard<'_, DeliveryProgress> {
        self.state.lock()
    }
}

/// One round of deliveries to an endpoint. Dropping it allows the next.
pub(super) struct DeliveryRound {
    pub(super) own: Webhooks,
    pub(super) endpoint: Arc<EndpointState>,
    pub(super) webhook: Webhook,
    /// The last revision to deliver.
    pub(super) through: Revision,
    pub(super) leadership: Arc<dyn Leadership>,
    pub(super) term: Option<u64>,
}

impl Drop for DeliveryRound {
    fn drop(&mut self) {
        self.endpoint.state().is_busy = false;
    }
}

impl DeliveryRound {
    pub(super) async fn run(self) {
        if let Err(error) = self.deliver_all().await {
            let project = self.webhook.id.project.as_str();
            let webhook = self.webhook.id.number;
            tracing::warn!(%error, project, webhook, "webhook events not read: they are retried");
            self.endpoint.state().failures += 1;
        }
    }

    async fn deliver_all(&self) -> Result<(), Error> {
        loop {
            let position = self.endpoint.state().position;
            let Some(view) = self.view().await?.filter(|_| position < self.through) else { return Ok(()) };
            if let Some(anchor) = view.state.header().chain_anchor.filter(|anchor| anchor.revision > position)
            {
                // The entries up to this revision are pruned, so the endpoint is told that it may have missed events.
                if !self.deliver(&WebhookMessage::gap(&self.webhook, position, anchor)).await? {
                    return Ok(());
                }
                self.reach(anchor.revision);
                continue;
            }

            let entries = view.archive.audit_entries(position, ENTRIES_PER_READ)?;
            let state = view.state;
            // The view of the archive would keep files open while an endpoint is slow.
            drop(view.archive);
            if entries.is_empty() {
                return Ok(());
            }

            for entry in &entries {
                let due = messages(entry, &self.webhook, &state)?;
                // An entry can have several messages. A retry skips those that the endpoint has accepted.
                let sent = self.endpoint.state().sent;
                let due = combined(due.into_iter().filter(|(index, _)| *index >= sent), &self.webhook);
                for (index, message) in &due {
                    if !self.deliver(message).await? {
                        return Ok(());
                    }
                    self.endpoint.state().sent = index + 1;
                }
                self.reach(entry.revision);
            }
            yield_now().await;
        }
    }

    fn reach(&self, revision: Revision) {
        let mut state = self.endpoint.state();
        state.position = revision;
        state.sent = 0;
    }

    /// The present view; `None` once this node no longer leads, or the webhook was changed.
    async fn view(&self) -> Result<Option<View>, Error> {
        let view = self.own.replica.view(Freshness::STALE).await?;
        let is_same = |now: &Webhook| now.revision == self.webhook.revision && now.disabled.is_none();
        let goes_on =
            self.leadership.term() == self.term && view.state.webhook(&self.webhook.id).is_some_and(is_same);
        Ok(goes_on.then_some(view))
    }

    /// Returns whether the next message may follow: the endpoint accepted this one, or a user skipped it.
    async fn deliver(&self, message: &WebhookMessage) -> Result<bool, Error> {
        if self.webhook.skipped.contains(&message.id) {
            self.endpoint.state().has_delivered = true;
            return Ok(true);
        }

        let clock = &self.own.replica.env.clock;
        let is_early = clock.steady() < self.endpoint.state().not_before;
        if is_early || self.view().await?.is_none() {
            return Ok(false);
        }

        let (attempt, asked) =
            self.own.send(&self.webhook, message, AttemptCause::Event, ATTEMPT_TIMEOUT).await;

        let mut state = self.endpoint.state();
        let is_delivered = attempt.is_delivered();
        let asked = asked.filter(|_| !is_delivered).map(|pause| pause.min(ASKED_PAUSE_MAX));
        let pace = (self.webhook.settings.format == WebhookFormat::Chat).then_some(CHAT_PAUSE);
        state.not_before = asked.max(pace).map_or(Duration::ZERO, |pause| clock.steady() + pause);
        if is_delivered {
            state.failures = 0;
            state.failing_since = None;
            state.has_delivered = true;
        } else {
            state.failures += 1;
            state.failing_since.get_or_insert(attempt.at);
            state.is_gone = attempt.result == Ok(410);
        }
        drop(state);
        self.log(attempt);
        Ok(is_delivered)
    }

    /// One task writes the attempts, so that they keep their order.
    fn log(&self, attempt: DeliveryAttempt) {
        let mut waiting = self.endpoint.unlogged();
        if waiting.len() >= UNLOGGED_MAX {
            tracing::warn!(event = attempt.event_id, "webhook attempt not logged: the database is too slow");
            return;
        }
        let mut next = waiting.is_empty().then(|| attempt.clone());
        waiting.push_back(attempt);
        drop(waiting);
        if next.is_none() {
            return;
        }
        let own = self.own.clone();
        let endpoint = self.endpoint.clone();
        let webhook = self.webhook.created_revision;
        self.own.ports.egress.detach(Box::pin(async move {
            while let Some(attempt) = next {
                own.record(webhook, &attempt).await;
                let mut waiting = endpoint.unlogged();
                waiting.pop_front();
                next = waiting.front().cloned();
            }
        }));
    }
}
