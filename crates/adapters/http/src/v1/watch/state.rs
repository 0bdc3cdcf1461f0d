//! The state stream as Server-Sent Events: states when they differ, and heartbeats between them.

use super::state_text::{EncodedPuts, EventPieces};
use super::{BUFFERING, ENVIRONMENT_REVISION, EVENT_STREAM, enter};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::state::Api;
use crate::watchers::WatchSlot;
use application::ports::Freshness;
use application::{OpenWatch, RequestContext, StateMark, StateWatch};
use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use guardian_api::{
    HEARTBEAT_HEADER, HeartbeatBody, REPORT_AFTER_HEADER, REPORT_VERSION, REPORT_VERSION_HEADER,
};
use http::{HeaderValue, StatusCode};
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, Sleep, sleep};

/// The interval of heartbeats while an abort or an undo may come, and while the node has no leader.
const URGENT_HEARTBEAT: Duration = Duration::from_secs(2);
/// The longest time in which an idle stream does not look whether the node has a leader.
const LEADER_CHECK: Duration = Duration::from_secs(5);
/// The reply to a report may ask for the next one sooner.
const REPORT_AFTER_MS: u64 = 15_000;

pub(super) async fn respond(
    api: &Api,
    ctx: &RequestContext,
    request: OpenWatch,
    known: Option<StateMark>,
) -> Result<Response, Problem> {
    let project = request.environment.project.clone();
    let freshness = if request.after.is_some() {
        Freshness::STALE
    } else {
        Freshness { consistency: request.consistency, min_revision: None }
    };
    let watch = api.app.watches.open_state(ctx, request, known).await?;
    let slot = enter(api, &ctx.actor, &project).await?;
    let (revision, stale_for_ms) = watch.opened_at();
    let created_at = watch.environment_revision();
    let events = StateEvents {
        watch,
        slot,
        puts: api.watchers.puts.clone(),
        unsent: EventPieces::default(),
        heartbeat: api.watchers.heartbeat,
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
    headers.insert(REPORT_VERSION_HEADER, REPORT_VERSION.into());
    Ok(response)
}

struct StateEvents {
    watch: StateWatch,
    slot: WatchSlot,
    puts: Arc<EncodedPuts>,
    unsent: EventPieces,
    /// The interval of heartbeats in the settings.
    heartbeat: Duration,
    sent_at: Option<Instant>,
    /// The time by which the reader was promised the next event.
    due: Instant,
    /// Ends the wait for a change. Moving one timer is cheaper than starting one for each event.
    timer: Pin<Box<Sleep>>,
}

impl StateEvents {
    /// The next piece of an event; `None` if the node is stopping.
    async fn next(&mut self) -> Result<Option<Bytes>, Problem> {
        loop {
            if let Some(piece) = self.unsent.pop() {
                return Ok(Some(piece));
            }
            if self.slot.is_stopped() {
                return Ok(None);
            }
            let part = tokio::select! {
                biased;
                part = self.watch.read() => part?,
                () = self.slot.stopped() => return Ok(None),
            };
            if let Some(part) = part {
                let is_complete = !part.has_more;
                let heartbeat_ms = self.interval_ms();
                self.unsent.text("event: state\ndata: ");
                self.unsent.state(part, heartbeat_ms, &self.puts)?;
                self.end_event("state", is_complete);
                continue;
            }
            let due = self.sent_at.map_or(self.due, |at| self.due.min(at + self.interval()));
            if Instant::now() >= due {
                let mut body = HeartbeatBody::default();
                body.revision = self.watch.mark().revision.0;
                body.leaderless = self.watch.is_leaderless();
                body.heartbeat_ms = self.interval_ms();
                self.unsent.text("event: heartbeat\ndata: ");
                self.unsent.json(&body)?;
                self.end_event("heartbeat", true);
                continue;
            }
            self.timer.as_mut().reset(due.min(Instant::now() + LEADER_CHECK));
            tokio::select! {
                () = self.slot.stopped() => return Ok(None),
                goes_on = self.watch.changed() => if !goes_on { return Ok(None) },
                () = &mut self.timer => {}
            }
        }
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
            self.unsent.text(&format!("\nid: {}", self.watch.mark()));
        }
        self.unsent.text("\n\n");
        self.slot.sent(name);
        self.due = *self.sent_at.insert(Instant::now()) + self.interval();
    }
}
