//! The connection of a watch, which is opened again after a failure.

use super::delivered::DeliveredConfigs;
use super::silence::Silence;
use super::{ConfigOrigin, WatchUpdate};
use crate::answer::Download;
use crate::call::Call;
use crate::error::Error;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use futures_util::StreamExt as _;
use futures_util::stream::BoxStream;
use guardian_api::{Code, WatchEvent};
use sse_stream::{Sse, SseByteStream};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// A watch with its position.
pub(super) struct WatchConnection {
    call: Call,
    delivered: DeliveredConfigs,
    ready: VecDeque<WatchUpdate>,
    stream: Option<BoxStream<'static, Result<Sse, sse_stream::Error>>>,
    silence: Silence,
    pauses: ExponentialBackoff,
}

impl WatchConnection {
    pub(super) fn new(call: Call) -> Self {
        Self {
            call,
            delivered: DeliveredConfigs::default(),
            ready: VecDeque::new(),
            stream: None,
            silence: Silence::new(),
            pauses: pauses(),
        }
    }

    /// Resumes the stream after the last complete revision. Starts a new watch if the cluster does not have that
    /// revision.
    pub(super) async fn connect(&mut self) -> Result<(), Error> {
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
        self.stream = Some(SseByteStream::new(response.bytes_stream()).boxed());
        self.silence = Silence::new();
        Ok(())
    }

    fn open(&self) -> impl Future<Output = Result<Download, Error>> + Send + use<> {
        let call = match self.delivered.synced() {
            Some(revision) => self.call.clone().header("Last-Event-ID", revision),
            None => self.call.clone(),
        };
        call.download()
    }

    /// The next event. Reconnects as often as necessary. Fails only if the server refuses the watch
    /// permanently.
    pub(super) async fn next(&mut self) -> Result<WatchUpdate, Error> {
        loop {
            if let Some(event) = self.ready.pop_front() {
                return Ok(event);
            }
            let Some(stream) = &mut self.stream else {
                sleep(self.pauses.next().unwrap_or(PAUSE_MAX)).await;
                match self.connect().await {
                    Err(error) if !error.is_temporary() => return Err(error),
                    _ => continue,
                }
            };
            if let Ok(Some(Ok(event))) = timeout(self.silence.limit(), stream.next()).await {
                self.receive(&event)?;
            } else {
                // The stream ended, the connection broke, or the idle timeout passed.
                self.stream = None;
                self.delivered.interrupt();
            }
        }
    }

    fn receive(&mut self, event: &Sse) -> Result<(), Error> {
        let (Some(name), Some(data)) = (&event.event, &event.data) else { return Ok(()) };
        let invalid = |error: serde_json::Error| Error::InvalidAnswer {
            status: 200,
            detail: format!("the event `{name}` of a watch: {error}"),
        };
        let id = event.id.as_ref().and_then(|id| id.parse().ok());
        self.silence.end(name == "bookmark");
        self.pauses = pauses();
        match WatchEvent::parse(name, data).map_err(invalid)? {
            Some(WatchEvent::Bookmark(_)) if name == "reset" => self.delivered.begin_snapshot(),
            Some(event) => self.delivered.receive(event, id, &mut self.ready),
            // Ignore an unknown event from a newer server.
            None => {}
        }
        Ok(())
    }
}

fn pauses() -> ExponentialBackoff {
    let pauses = ExponentialBuilder::new().with_min_delay(PAUSE_MIN).with_max_delay(PAUSE_MAX);
    pauses.with_jitter().without_max_times().build()
}
