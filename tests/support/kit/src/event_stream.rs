//! An open stream of watch events.

use crate::client::TransportError;
use crate::openapi::api_spec;
use reqwest::Response;
use serde_json::Value;
use std::time::Duration;

/// Maximum time between two events. The interval of heartbeats is shorter.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// The end of an event.
const END: &[u8] = b"\n\n";

#[derive(Clone, Debug, PartialEq)]
pub struct StreamEvent {
    /// `put`, `delete`, `bookmark` or `reset`.
    pub event: String,
    /// The revision after which a watch may be resumed; not on every event.
    pub id: Option<u64>,
    pub text: String,
}

impl StreamEvent {
    /// The data as JSON.
    pub fn data(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error}: {}", self.text))
    }
}

/// A stream of events. Nothing is read from the connection until the next event is requested.
#[derive(Debug)]
pub struct EventStream {
    response: Response,
    bytes: Vec<u8>,
}

impl EventStream {
    pub(crate) fn new(response: Response) -> Self {
        Self { response, bytes: Vec::new() }
    }

    /// The next event; `None` at a clean end, an error on a broken connection.
    pub async fn try_next(&mut self) -> Result<Option<StreamEvent>, TransportError> {
        let mut looked_at = 0;
        loop {
            let from = usize::saturating_sub(looked_at, END.len());
            if let Some(at) = self.bytes[from..].windows(END.len()).position(|two| two == END) {
                let rest = self.bytes.split_off(from + at + END.len());
                let event = std::mem::replace(&mut self.bytes, rest);
                return Ok(Some(parse(std::str::from_utf8(&event).expect("events are UTF-8"))));
            }
            looked_at = self.bytes.len();
            let chunk = tokio::time::timeout(SILENCE_MAX, self.response.chunk()).await;
            match chunk.expect("a heartbeat in time")? {
                Some(chunk) => self.bytes.extend_from_slice(&chunk),
                None => return Ok(None),
            }
        }
    }

    /// The next event, checked against the API description; panics if there is none.
    pub async fn next(&mut self) -> StreamEvent {
        let next = self.try_next().await.unwrap_or_else(|error| panic!("{}", error.message));
        let event = next.expect("the stream is open");
        let is_of_project = self.response.url().path().ends_with("/events");
        api_spec().check_event(if is_of_project { "project" } else { &event.event }, &event.data());
        event
    }

    /// The next event that is not a bookmark.
    pub async fn change(&mut self) -> StreamEvent {
        loop {
            let event = self.next().await;
            if event.event != "bookmark" {
                return event;
            }
        }
    }

    /// Waits for the clean end of the stream; panics on a change before it.
    pub async fn ended(&mut self) {
        let since = std::time::Instant::now();
        while let Some(event) = self.try_next().await.unwrap_or_else(|error| panic!("{}", error.message)) {
            assert_eq!(event.event, "bookmark", "only heartbeats before the end: {}", event.text);
            assert!(since.elapsed() < crate::EVENTUALLY, "the stream does not end");
        }
    }
}

fn parse(text: &str) -> StreamEvent {
    let field = |name: &str| {
        let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        line.map(str::to_owned)
    };
    let id = field("id").map(|id| id.parse().expect("an id is a revision"));
    let event = field("event").expect("an event has a name");
    let text = field("data").expect("an event has data");
    StreamEvent { event, id, text }
}
