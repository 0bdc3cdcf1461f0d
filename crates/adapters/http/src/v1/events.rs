//! The changes of a project as Server-Sent Events, without documents.

use super::watching::{BUFFERING, EVENT_STREAM, enter};
use crate::convert::overview::event_body;
use crate::extract::{Caller, EventsQuery, LastEventId, ProjectPath, Query};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::watchers::{WatchSlot, event_text};
use application::overview::{ProjectChanges, ProjectFollower};
use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use http::{HeaderValue, StatusCode};
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The time between two looks at the state, which bounds the rate of events.
const INTERVAL: Duration = Duration::from_millis(250);

pub(super) fn routes() -> Router<Api> {
    routes![watch_project]
}

async fn watch_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    Query(query): Query<EventsQuery>,
    LastEventId(last): LastEventId,
) -> Result<Response, Problem> {
    let follower = api.app.overview.follow(&ctx, path.project.clone(), last.or(query.after_revision)).await?;
    let slot = enter(&api, &ctx.actor, &path.project).await?;
    let revision = follower.revision();
    let events =
        ProjectEvents { follower, slot, heartbeat: api.watchers.heartbeat, bookmark_at: Instant::now() };
    let body = futures::stream::unfold(Box::new(events), async |mut events| {
        let text = events.next().await?;
        Some((Ok::<_, Infallible>(text), events))
    });
    let mut response =
        Reply::body(StatusCode::OK, EVENT_STREAM, Body::from_stream(body)).revision(revision).done();
    response.headers_mut().insert(BUFFERING, HeaderValue::from_static("no"));
    Ok(response)
}

struct ProjectEvents {
    follower: ProjectFollower,
    slot: WatchSlot,
    heartbeat: Duration,
    bookmark_at: Instant,
}

impl ProjectEvents {
    /// The next event; `None` at the end.
    async fn next(&mut self) -> Option<Bytes> {
        let (name, changes) = loop {
            if self.bookmark_at <= Instant::now() {
                let revision = self.follower.revision();
                break ("bookmark", ProjectChanges { revision, configs: Vec::new(), topics: Vec::new() });
            }
            tokio::select! {
                () = self.slot.stopped() => return None,
                () = sleep(INTERVAL) => {}
            }
            let polled =
                self.follower.poll().await.inspect_err(|error| tracing::debug!(%error, "events ended"));
            if let Some(changes) = polled.ok()? {
                break ("change", changes);
            }
        };
        self.bookmark_at = Instant::now() + self.heartbeat;
        self.slot.sent(name);
        let body = event_body(changes);
        Some(event_text(name, Some(body.revision), &serde_json::to_vec(&body).ok()?))
    }
}
