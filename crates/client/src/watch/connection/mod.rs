//! The connection of a watch, which is opened again after a failure. It is a state stream, or a stream of changes.

mod state;

use super::candidates::MixedSnapshot;
use super::delivered::DeliveredConfigs;
use super::silence::{LastArrival, Silence};
use super::state_link::StateLink;
use super::{ConfigOrigin, WatchCalls, WatchExtras, WatchUpdate};
use crate::answer::Download;
use crate::call::Call;
use crate::error::Error;
use crate::pages::PAGE_SIZE_MAX;
use crate::secrets::{REVEAL, SecretReading, explained};
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use futures_util::StreamExt as _;
use futures_util::stream::BoxStream;
use guardian_api::{Code, ResetCandidates, WatchEvent, WatchPut};
use reqwest::Response;
use serde::Deserialize;
use sse_stream::{Sse, SseByteStream};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(5);

type ServerEvents = BoxStream<'static, Result<Sse, sse_stream::Error>>;

/// A watch with its position.
pub(super) struct WatchConnection {
    calls: WatchCalls,
    delivered: DeliveredConfigs,
    /// Belongs to the last complete state.
    extras: WatchExtras,
    /// Present while the stream is a state stream.
    link: Option<StateLink>,
    /// The id of the last complete state, if it came from a state stream.
    state_id: Option<String>,
    /// The number of nodes in a row that were left because they lack a leader or the root key.
    moves: usize,
    /// The snapshot that is being received, if it has candidates.
    mixed: Option<MixedSnapshot>,
    ready: VecDeque<WatchUpdate>,
    stream: Option<ServerEvents>,
    silence: Silence,
    arrival: LastArrival,
    pauses: ExponentialBackoff,
}

/// The member that marks a config as a candidate.
#[derive(Deserialize)]
struct CandidateMark {
    change_request: Option<u64>,
}

impl WatchConnection {
    pub(super) fn new(calls: WatchCalls, arrival: LastArrival) -> Self {
        Self {
            calls,
            delivered: DeliveredConfigs::default(),
            extras: WatchExtras::default(),
            link: None,
            state_id: None,
            moves: 0,
            mixed: None,
            ready: VecDeque::new(),
            stream: None,
            silence: Silence::new(),
            arrival,
            pauses: pauses(),
        }
    }

    pub(super) fn extras(&self) -> WatchExtras {
        self.extras.clone()
    }

    pub(super) async fn connect(&mut self) -> Result<(), Error> {
        if self.calls.wants_state {
            Box::pin(self.connect_state()).await
        } else {
            self.connect_changes().await
        }
    }

    /// Resumes the stream after the last complete revision. Starts a new watch if the cluster does not have that
    /// revision.
    async fn connect_changes(&mut self) -> Result<(), Error> {
        let mut answer = self.open().await;
        if matches!(&answer, Err(error) if error.code() == Some(Code::Behind)) {
            // No node has reached the resume point, so the cluster was restored from a backup. Start a new watch. This
            // is safe even if the nodes were merely lagging: opening a new watch needs a leader, so its state cannot be
            // outdated.
            self.delivered.forget_revisions();
            answer = self.open().await;
        }
        let mut response = answer?.response;
        let mut origin = ConfigOrigin::of(response.headers());
        if self.delivered.is_from_other_cluster(&origin) {
            self.delivered.forget_revisions();
            response = self.open().await?.response;
            origin = ConfigOrigin::of(response.headers());
        }
        self.delivered.set_origin(origin);
        self.attach(response);
        Ok(())
    }

    /// Takes the next events from this response.
    fn attach(&mut self, response: Response) {
        let arrival = self.arrival.clone();
        let bytes = response.bytes_stream().inspect(move |_| arrival.set(Some(Instant::now())));
        self.stream = Some(SseByteStream::new(bytes).boxed());
        self.silence = Silence::new();
    }

    fn open(&self) -> impl Future<Output = Result<Download, Error>> + Send + use<> {
        let call = match self.delivered.synced() {
            Some(revision) => self.calls.watch.clone().header("Last-Event-ID", revision),
            None => self.calls.watch.clone(),
        };
        let secrets = self.calls.secrets;
        async move { Ok(secrets.read(call, Call::download).await?.0) }
    }

    /// The next event. Reconnects as often as necessary. Fails only if the server refuses the watch
    /// permanently.
    pub(super) async fn next(&mut self) -> Result<WatchUpdate, Error> {
        loop {
            if let Some(event) = self.ready.pop_front() {
                return Ok(event);
            }
            let Some(stream) = &mut self.stream else {
                sleep(self.calls.pause(self.pauses.next().unwrap_or(PAUSE_MAX))).await;
                match self.connect().await {
                    // A proxy may show a page with the status 200 during maintenance.
                    Err(Error::InvalidAnswer { status: 200, .. }) => continue,
                    Err(error) if !is_outage(&error) => return Err(error),
                    _ => continue,
                }
            };
            let limit = self.link.as_ref().map_or_else(|| self.silence.limit(), StateLink::silence_limit);
            let began = Instant::now();
            let Some(event) = next_event(stream, &self.arrival, limit).await else {
                // The stream ended, the connection broke, or the idle timeout passed.
                let fails_again = self.calls.rounds.as_ref().is_some_and(|rounds| rounds.failure().is_some());
                self.note_failure(Some("the stream has ended, or is silent"));
                if fails_again || self.arrival.elapsed().unwrap_or_else(|| began.elapsed()) >= limit {
                    self.leave_node();
                }
                self.disconnect();
                continue;
            };
            if let Some(revision) = self.receive(&event)? {
                match Box::pin(self.complete_mixed(revision)).await {
                    Err(error) if is_outage(&error) => self.disconnect(),
                    completed => completed?,
                }
            }
        }
    }

    fn disconnect(&mut self) {
        self.link = None;
        self.stream = None;
        self.mixed = None;
        self.arrival.set(None);
        self.delivered.interrupt();
    }

    /// Delivers the stable part of a snapshot with candidates. The stable configs behind the candidates are read first,
    /// so an instance never has a candidate without the config to return to.
    async fn complete_mixed(&mut self, revision: u64) -> Result<(), Error> {
        let (Some(mixed), Some(list)) = (self.mixed.take(), self.calls.stable.clone()) else { return Ok(()) };
        let list = list.query("include", "content").query("page_size", PAGE_SIZE_MAX);
        let list = list.query("consistency", "stale").query("min_revision", revision);
        let listed = stable_configs(list, self.calls.secrets).await?;
        let (stable, candidates) = mixed.separate(revision, listed, &self.extras.candidates);
        for put in stable {
            self.delivered.receive(WatchEvent::Put(put), None, &mut self.ready);
        }
        self.delivered.complete(revision, &mut self.ready);
        self.extras.candidates = Arc::new(candidates);
        Ok(())
    }

    /// Processes an event. If it ends a snapshot with candidates, returns the revision.
    fn receive(&mut self, event: &Sse) -> Result<Option<u64>, Error> {
        let (Some(name), Some(data)) = (&event.event, &event.data) else { return Ok(None) };
        let invalid = |error: serde_json::Error| Error::InvalidAnswer {
            status: 200,
            detail: format!("the event `{name}` of a watch: {error}"),
        };
        let id = event.id.as_ref().and_then(|id| id.parse().ok());
        self.silence.end(name == "bookmark");
        self.calls.watch.endpoints().note_contact();
        if let Some(link) = &mut self.link {
            match link.receive(name, data) {
                Ok(Some(news)) => {
                    self.pauses = pauses();
                    self.note_failure(None);
                    self.receive_news(news, event.id.as_deref());
                }
                Ok(None) => {}
                Err(error) if self.calls.rounds.is_none() => return Err(invalid(error)),
                Err(_) => {
                    self.note_failure(Some("an event of the stream is invalid"));
                    self.leave_node();
                }
            }
            return Ok(None);
        }
        self.pauses = pauses();
        match (WatchEvent::parse(name, data).map_err(invalid)?, &mut self.mixed) {
            (Some(WatchEvent::Bookmark(_)), _) if name == "reset" => {
                let requests =
                    serde_json::from_str::<ResetCandidates>(data).map_err(invalid)?.change_requests;
                let is_mixed = !requests.is_empty() && self.calls.stable.is_some();
                self.mixed = is_mixed.then(|| MixedSnapshot::new(requests));
                self.delivered.begin_snapshot();
            }
            (Some(event), Some(mixed)) => {
                if let WatchEvent::Put(put) = event {
                    mixed.add(
                        put,
                        serde_json::from_str::<CandidateMark>(data).map_err(invalid)?.change_request,
                    );
                }
                return Ok(id);
            }
            (Some(event), None) => {
                if id.is_some() && self.delivered.is_in_snapshot() {
                    self.extras.candidates = Arc::default();
                }
                self.delivered.receive(event, id, &mut self.ready);
            }
            // Ignore an unknown event from a newer server.
            (None, _) => {}
        }
        Ok(None)
    }
}

/// Whether the watch waits for the end of this failure. A key that no node has is reported instead: the cluster looks
/// healthy, so nothing else would tell the application why it gets no changes.
fn is_outage(error: &Error) -> bool {
    error.is_temporary() && error.code() != Some(Code::SecretKeyUnavailable)
}

/// Reads a list with documents. Unlike a watch, a list does not refuse sealed documents, but returns their ciphertext.
async fn stable_configs(list: Call, secrets: SecretReading) -> Result<Vec<WatchPut>, Error> {
    let listed: Vec<WatchPut> = secrets.first(list.clone()).pages().all().await?;
    if secrets == SecretReading::OnDemand && listed.iter().any(|put| !put.content.secrets().is_empty()) {
        return list.query(REVEAL, true).pages().all().await.map_err(explained);
    }
    Ok(listed)
}

/// The next event; `None` if the stream ends or fails, or if no bytes arrive for `limit`.
async fn next_event(stream: &mut ServerEvents, arrival: &LastArrival, limit: Duration) -> Option<Sse> {
    let mut left = limit;
    while !left.is_zero() {
        if let Ok(event) = timeout(left, stream.next()).await {
            return event?.ok();
        }
        left = limit.saturating_sub(arrival.elapsed()?);
    }
    None
}

fn pauses() -> ExponentialBackoff {
    let pauses = ExponentialBuilder::new().with_min_delay(PAUSE_MIN).with_max_delay(PAUSE_MAX);
    pauses.with_jitter().without_max_times().build()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Client, Method};
    use futures_util::stream;
    use reqwest::Body;

    const BYTE_PAUSE: Duration = Duration::from_secs(10);

    /// A watch whose connection receives this text byte by byte, and then stays silent.
    fn slow_connection(text: &'static str) -> WatchConnection {
        let bytes = stream::iter(text.bytes()).then(|byte| async move {
            sleep(BYTE_PAUSE).await;
            Ok::<_, std::io::Error>(vec![byte])
        });
        let body = Body::wrap_stream(bytes.chain(stream::pending()));
        let client =
            Client::builder().endpoints(["http://127.0.0.1:1".to_owned()]).build().expect("a client");
        let calls = WatchCalls {
            watch: client.call(Method::GET, &["projects"]),
            stable: None,
            secrets: SecretReading::OnDemand,
            wants_state: false,
            rounds: None,
        };
        let mut connection = WatchConnection::new(calls, LastArrival::default());
        connection.attach(Response::from(axum::http::Response::new(body)));
        connection
    }

    #[tokio::test(start_paused = true)]
    async fn an_event_may_take_longer_than_the_idle_timeout() {
        let mut connection = slow_connection("event: bookmark\nid: 7\ndata: {\"revision\":7}\n\n");
        let update = timeout(BYTE_PAUSE * 50, connection.next()).await.expect("in time");
        assert!(matches!(update, Ok(WatchUpdate::Synced { revision: 7, .. })), "{update:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn the_idle_timeout_begins_at_the_last_byte() {
        let mut connection = slow_connection("eve");
        let began = Instant::now();
        let limit = connection.silence.limit();
        let events = connection.stream.as_mut().expect("a stream");
        assert!(next_event(events, &connection.arrival, limit).await.is_none());
        assert_eq!(began.elapsed().as_secs(), (BYTE_PAUSE * 3 + limit).as_secs());
    }
}
