//! The changes of a project as Server-Sent Events, without documents.

use super::watching::{BUFFERING, EVENT_STREAM, enter};
use crate::convert::overview::event_body;
use crate::extract::{Caller, EventsQuery, LastEventId, ProjectPath, Query};
use crate::openapi::{COMMON, IN_PROJECT, READ, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::watchers::{WatchSlot, event_text};
use application::overview::{ProjectChanges, ProjectFollower};
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use guardian_api::ProjectEventBody;
use http::{HeaderValue, StatusCode};
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

/// The time between two looks at the state, which bounds the rate of events.
const INTERVAL: Duration = Duration::from_millis(250);

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(watch_project))
}

refusals! {
    EventRefusals: COMMON, READ, IN_PROJECT, &[Code::QuotaExceeded, Code::TooManyWatchers];
}

/// Follow a project
///
/// A stream of Server-Sent Events that say what to read again, without documents. It starts with a `bookmark`. A
/// `change` sums up a quarter of a second, for all environments and keys that the caller may read. A `bookmark` follows
/// a time without changes. Each event has its revision as `id`. The stream counts as a watcher. It ends when the
/// credential expires or is revoked, and when the node stops.
#[utoipa::path(get, path = "/api/v1/projects/{project}/events", tag = "configs",
    extensions(("x-handling" = json!("watch"))),
    params(ProjectPath, EventsQuery,
        ("Last-Event-ID" = Option<String>, Header, pattern = "^[0-9]{1,19}$", example = "1",
            description = "Resume after this revision")),
    responses((status = 200, description = "The stream of events. The schema describes the `data` of an event",
        body = ProjectEventBody, content_type = "text/event-stream"), EventRefusals))]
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
