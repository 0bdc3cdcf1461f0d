//! The state stream as Server-Sent Events: states when they differ, and heartbeats between them.

use super::state_text::EventPieces;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::state::Api;
use crate::v1::watching::{BUFFERING, ENVIRONMENT_REVISION, EVENT_STREAM, enter};
use crate::watchers::{EncodedPuts, FirstStateQueue, WatchSlot};
use application::ports::{Consistency, Freshness};
use application::{OpenWatch, RequestContext, StateMark, StateWatch};
use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use guardian_api::{
    HEARTBEAT_HEADER, HeartbeatBody, NEWEST_REPORT_VERSION, REPORT_AFTER_HEADER, REPORT_VERSION_HEADER,
};
use http::{HeaderValue, StatusCode};
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, Sleep, sleep};

/// The interval of heartbeats while an abort or an undo may come, and while the node has no leader.
const URGENT_HEARTBEAT: Duration = Duration::from_secs(2);
/// The longest time in which an idle stream does not check whether the node has a leader.
const LEADER_CHECK: Duration = Duration::from_secs(5);
/// The reply to a report may ask for the next one sooner.
const REPORT_AFTER_MS: u64 = 15_000;

pub(super) async fn respond(
    api: &Api,
    ctx: &RequestContext,
    request: OpenWatch,
    known: Option<StateMark>,
    is_backlogged: bool,
) -> Result<Response, Problem> {
    let project = request.environment.project.clone();
    let freshness = if request.after.is_some() {
        Freshness::STALE
    } else {
        Freshness { consistency: request.consistency, min_revision: None }
    };
    let watch = api.app.watches.open_state(ctx, request, known).await?;
    // Take the slot after authorisation: unauthorised callers must not learn anything about the project.
    let slot = enter(api, &ctx.actor, &project).await?;
    let (revision, stale_for_ms) = watch.opened_at();
    let created_at = watch.environment_revision();

    // Two kinds of stream skip the queue. A resumed stream is cheap, and may bring the abort of a rollout. A stale
    // start is the last resort of its client.
    let queue = (freshness.consistency != Consistency::Stale)
        .then(|| api.watchers.first_states.join(&project, is_backlogged));
    let events = StateEvents {
        watch,
        slot,
        queue,
        puts: api.watchers.puts.clone(),
        unsent: EventPieces::default(),
        heartbeat: api.watchers.heartbeat,
        is_current: false,
        sent_at: None,
        due: Instant::now(),
        timer: Box::pin(sleep(LEADER_CHECK)),
    };
    let heartbeat_ms = events.interval_ms();
    let body = futures::stream::unfold(Box::new(events), async |mut events| {
        let ended = |problem: &Problem| tracing::debug!(code = problem.code().as_str(), "watch ended");
        let text = events.next().await.inspect_err(ended).ok()??;
        Some((Ok::<_, Infallible>(text), events))
    });

    let reply = Reply::body(StatusCode::OK, EVENT_STREAM, Body::from_stream(body));
    let mut response = reply.seen(revision, freshness, stale_for_ms).staged(&[]).done();
    let headers = response.headers_mut();
    headers.insert(BUFFERING, HeaderValue::from_static("no"));
    headers.insert(ENVIRONMENT_REVISION, created_at.0.into());
    headers.insert(HEARTBEAT_HEADER, heartbeat_ms.into());
    headers.insert(REPORT_AFTER_HEADER, REPORT_AFTER_MS.into());
    headers.insert(REPORT_VERSION_HEADER, NEWEST_REPORT_VERSION.into());
    Ok(response)
}

struct StateEvents {
    watch: StateWatch,
    slot: WatchSlot,
    /// Where a new stream waits for its first state.
    queue: Option<Arc<FirstStateQueue>>,
    puts: Arc<EncodedPuts>,
    unsent: EventPieces,
    /// The interval of heartbeats in the settings.
    heartbeat: Duration,
    /// Whether the last read has reached the newest state, so that the next one must wait.
    is_current: bool,
    sent_at: Option<Instant>,
    /// The time by which the reader was promised the next event.
    due: Instant,
    /// Ends the wait for a change. Moving one timer is cheaper than starting one for each event.
    timer: Pin<Box<Sleep>>,
}

impl StateEvents {
    /// The next piece of an event; `None` if the node is stopping.
    async fn next(&mut self) -> Result<Option<Bytes>, Problem> {
        // Only the first call has a queue. Its turn ends on return, so a client that reads slowly holds none.
        let queue = self.queue.take();
        let _turn = match &queue {
            Some(queue) => Box::pin(self.first_turn(queue)).await,
            None => None,
        };

        loop {
            // Nothing new is read until the last event is sent. A slow client thus costs the memory of one event.
            if let Some(piece) = self.unsent.pop() {
                return Ok(Some(piece));
            }

            let is_stopping = self.is_current && !self.wait().await;
            if is_stopping || self.slot.is_stopped() {
                return Ok(None);
            }

            // `read` is not cancel-safe, so only the end of the stream may interrupt it.
            let part = tokio::select! {
                biased;
                part = self.watch.read() => part?,
                () = self.slot.stopped() => return Ok(None),
            };
            self.is_current = part.as_ref().is_none_or(|part| part.is_newest);
            if let Some(part) = part {
                let is_complete = !part.has_more;
                let heartbeat_ms = self.interval_ms();
                self.unsent.text("event: state\ndata: ");
                self.unsent.state(part, heartbeat_ms, &self.puts)?;
                self.end_event("state", is_complete);
                continue;
            }

            // A heartbeat follows only a read that found nothing new, so it never vouches for a state that this node
            // knows to be outdated.
            if Instant::now() >= self.heartbeat_due() {
                let mut body = HeartbeatBody::default();
                body.revision = self.watch.mark().revision.0;
                body.leaderless = self.watch.is_leaderless();
                body.heartbeat_ms = self.interval_ms();
                self.unsent.text("event: heartbeat\ndata: ");
                self.unsent.json(&body)?;
                self.end_event("heartbeat", true);
            }
        }
    }

    /// Waits until the first state may be made, or the node stops.
    async fn first_turn(&mut self, queue: &FirstStateQueue) -> Option<OwnedSemaphorePermit> {
        let promised = self.interval();
        let turn = tokio::select! {
            biased;
            turn = queue.turn(promised) => turn,
            () = self.slot.stopped() => None,
        };
        // A candidate may have been aborted meanwhile.
        self.watch.skip_to_newest();
        turn
    }

    /// Waits until there may be something to send. Returns `false` if the node is stopping.
    async fn wait(&mut self) -> bool {
        let until = self.heartbeat_due().min(Instant::now() + LEADER_CHECK);
        self.timer.as_mut().reset(until);
        tokio::select! {
            biased;
            goes_on = self.watch.changed() => goes_on,
            () = &mut self.timer => true,
            () = self.slot.stopped() => false,
        }
    }

    /// The time that the last event promised, or an earlier one if the interval has become shorter since.
    fn heartbeat_due(&self) -> Instant {
        self.sent_at.map_or(self.due, |at| self.due.min(at + self.interval()))
    }

    fn interval(&self) -> Duration {
        let is_urgent = self.watch.is_urgent() || self.watch.is_leaderless();
        if is_urgent { self.heartbeat.min(URGENT_HEARTBEAT) } else { self.heartbeat }
    }

    fn interval_ms(&self) -> u64 {
        u64::try_from(self.interval().as_millis()).unwrap_or(u64::MAX)
    }

    /// Only an event after which the reader has a complete state gets an id.
    fn end_event(&mut self, name: &'static str, is_complete: bool) {
        if is_complete {
            self.unsent.format(format_args!("\nid: {}", self.watch.mark()));
        }
        self.unsent.text("\n\n");
        self.slot.sent(name);
        self.due = *self.sent_at.insert(Instant::now()) + self.interval();
    }
}
