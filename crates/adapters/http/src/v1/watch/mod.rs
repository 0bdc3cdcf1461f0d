//! Watches of an environment as Server-Sent Events. Events are written as fast as the client reads.

mod state;
mod state_text;

use super::watching::{BUFFERING, ENVIRONMENT_REVISION, EVENT_STREAM, enter};
use crate::convert::watch::changed;
use crate::extract::{
    EnvironmentPath, KeyQuery, LastEventId, LastStateMark, Query, ReadingCaller, RevealQuery, SnapshotForm,
    WatchQuery,
};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::server::{Backlogged, EarlyClose};
use crate::state::Api;
use crate::watchers::{WatchSlot, event_text};
use application::ports::{Consistency, Freshness};
use application::{ActiveWatch, OpenWatch, WatchPart};
use axum::Router;
use axum::body::Body;
use axum::extract::{Extension, State};
use axum::response::Response;
use bytes::Bytes;
use domain::{ConfigRevision, Revision};
use guardian_api::WatchBookmark;
use http::{HeaderValue, StatusCode};
use std::convert::Infallible;
use std::pin::Pin;
use tokio::time::{Instant, Sleep, sleep};

pub(super) fn routes() -> Router<Api> {
    routes![watch_configs]
}

#[expect(clippy::too_many_arguments, reason = "each is an extractor")]
async fn watch_configs(
    State(api): State<Api>,
    ReadingCaller(ctx): ReadingCaller,
    path: EnvironmentPath,
    Query(keys): Query<KeyQuery>,
    Query(query): Query<WatchQuery>,
    Query(form): Query<RevealQuery>,
    last: Result<LastEventId, Problem>,
    LastStateMark(known): LastStateMark,
    early_close: Option<Extension<EarlyClose>>,
    backlogged: Option<Extension<Backlogged>>,
) -> Result<Response, Problem> {
    if early_close.is_some() {
        // Nobody would read even a refusal. The connection drops this request when it reads the end of its input, or
        // else the request's timeout does.
        return std::future::pending().await;
    }

    let ctx = form.of(ctx);
    // The id of a state is not a plain revision, so the error in `last` counts only if the header is no such id. The
    // header wins over the query, because a browser reconnects with its original URL.
    let after = match known.filter(|_| query.is_state) {
        Some(known) => Some(known.revision),
        None => last?.0.or(query.after_revision),
    };
    let consistency = query.consistency;
    let environment = path.id();
    let project = environment.project.clone();
    let request = OpenWatch { environment, filter: keys.filter()?, after, consistency };
    if query.is_state {
        return Box::pin(state::respond(&api, &ctx, request, known, backlogged.is_some())).await;
    }

    let watch = api.app.watches.open(&ctx, request).await?;
    // Take the slot after authorisation: unauthorised callers must not learn anything about the project.
    let slot = enter(&api, &ctx.actor, &project).await?;

    let (revision, stale_for_ms) = watch.opened_at();
    let created_at = watch.environment_revision();
    // A resumed watch needs no leader: it only waits until this node has reached its resume point.
    let asked = if after.is_some() { Consistency::Stale } else { consistency };
    let freshness = Freshness { consistency: asked, min_revision: after };

    let snapshot = query.snapshot;
    let silence = Box::pin(sleep(api.watchers.heartbeat));
    let events =
        EventSource { api, silence, watch, slot, snapshot, items: 0, is_mid_revision: false, stopped: false };
    // The next event is read only when the connection asks for it, so a slow client builds up no queue.
    let body = futures::stream::unfold(Box::new(events), async |mut events| {
        let text = events.next().await?;
        Some((Ok::<_, Infallible>(text), events))
    });

    let reply = Reply::body(StatusCode::OK, EVENT_STREAM, Body::from_stream(body));
    let mut response = reply.seen(revision, freshness, stale_for_ms).staged(&[]).done();
    response.headers_mut().insert(BUFFERING, HeaderValue::from_static("no"));
    response.headers_mut().insert(ENVIRONMENT_REVISION, HeaderValue::from(created_at.0));
    Ok(response)
}

/// The event stream of one watch.
struct EventSource {
    api: Api,
    watch: ActiveWatch,
    slot: WatchSlot,
    /// Ends when a bookmark is due. Moving one timer is cheaper than starting one for each event.
    silence: Pin<Box<Sleep>>,
    /// The form of the initial state.
    snapshot: SnapshotForm,
    /// The number of items already sent in the reset.
    items: usize,
    /// Whether more events of the current revision follow.
    is_mid_revision: bool,
    /// Whether the node is stopping and the last event was sent.
    stopped: bool,
}

impl EventSource {
    /// The next piece of the stream; `None` at the end.
    async fn next(&mut self) -> Option<Bytes> {
        if self.stopped {
            return None;
        }

        loop {
            self.silence.as_mut().reset(Instant::now() + self.api.watchers.heartbeat);
            let part = tokio::select! {
                biased;
                // Never stop mid-revision: a resumed watch would receive that revision's events again.
                () = self.slot.stopped(), if !self.is_mid_revision => {
                    self.stopped = true;
                    return self.text(WatchPart::Bookmark(self.watch.resume_point()?)).ok();
                }
                next = self.watch.next() => next.transpose()?,
                () = &mut self.silence => self.watch.idle().await,
            };

            match part.map_err(Problem::from).and_then(|part| self.text(part)) {
                Ok(text) if text.is_empty() => {}
                Ok(text) => return Some(text),
                Err(problem) => {
                    // The status was already sent, so the stream can only end. If the cause lasts, the client gets the
                    // refusal when it reconnects.
                    tracing::debug!(code = problem.code().as_str(), "watch ended");
                    return None;
                }
            }
        }
    }

    fn text(&mut self, part: WatchPart) -> Result<Bytes, Problem> {
        Ok(match part {
            // With `snapshot=many`, only `synced` has an id, so a client cannot resume after half a snapshot.
            WatchPart::ResetBegins(revision) if self.snapshot == SnapshotForm::Many => {
                self.slot.sent("reset");
                event_text(
                    "reset",
                    None,
                    format!("{{\"revision\":{revision}{}}}", self.candidates()).as_bytes(),
                )
            }
            WatchPart::ResetItems(configs) if self.snapshot == SnapshotForm::Many => self.puts(&configs)?,
            WatchPart::ResetEnds(revision) if self.snapshot == SnapshotForm::Many => {
                self.slot.sent("synced");
                revision_event("synced", Some(revision), revision)?
            }

            // With `snapshot=one`, the three kinds of part are pieces of a single event. The node never has to hold all
            // of it in memory.
            WatchPart::ResetBegins(revision) => {
                self.items = 0;
                let head = format!(
                    "event: reset\nid: {revision}\ndata: {{\"revision\":{revision}{},\"items\":[",
                    self.candidates()
                );
                Bytes::from(head)
            }
            WatchPart::ResetItems(configs) => self.reset_items(&configs)?,
            WatchPart::ResetEnds(_) => {
                self.slot.sent("reset");
                Bytes::from_static(b"]}\n\n")
            }

            WatchPart::Changed(change) => {
                self.is_mid_revision = !change.last_of_revision;
                self.slot.sent(if change.config.content.is_some() { "put" } else { "delete" });
                self.api.watchers.text(&change)?
            }
            WatchPart::Bookmark(revision) => {
                self.slot.sent("bookmark");
                revision_event("bookmark", Some(revision), revision)?
            }
        })
    }

    /// The member `change_requests` of a reset, after a comma; empty if the snapshot has no candidates.
    fn candidates(&self) -> String {
        let numbers: Vec<String> = self.watch.candidates().iter().map(u64::to_string).collect();
        if numbers.is_empty() {
            String::new()
        } else {
            format!(",\"change_requests\":[{}]", numbers.join(","))
        }
    }

    /// Events of a snapshot. They have no ids, so an aborted snapshot starts again on resume.
    fn puts(&self, configs: &[ConfigRevision]) -> Result<Bytes, Problem> {
        let mut text = Vec::new();
        for config in configs {
            let (event, data) = changed(config)?;
            text.extend_from_slice(&event_text(event, None, &data));
            self.slot.sent(event);
        }
        Ok(Bytes::from(text))
    }

    fn reset_items(&mut self, configs: &[ConfigRevision]) -> Result<Bytes, Problem> {
        let mut text = Vec::new();
        for config in configs {
            if self.items > 0 {
                text.push(b',');
            }
            text.extend_from_slice(&changed(config)?.1);
            self.items += 1;
        }
        Ok(Bytes::from(text))
    }
}

/// An event with only a revision.
fn revision_event(event: &str, id: Option<Revision>, revision: Revision) -> Result<Bytes, Problem> {
    let data = serde_json::to_vec(&WatchBookmark { revision: revision.0 }).map_err(Problem::internal)?;
    Ok(event_text(event, id.map(|id| id.0), &data))
}
