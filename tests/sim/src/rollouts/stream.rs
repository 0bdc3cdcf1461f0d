//! A reader's copy of its configs, kept by a watch that moves from node to node.

use super::board::SightSource;
use super::cases::RolloutCase;
use super::client::{FleetClient, introduced};
use super::scene::{ReaderKind, ServedConfigs, SimReader, path};
use crate::watch::EventStream;
use proof::Request;
use serde_json::Value;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Duration of a connection during the faults, and the pause after it, in virtual milliseconds.
const STAY_MS: Range<u64> = 300..7000;
const PAUSE_MS: Range<u64> = 1..400;
/// Duration of a connection after the faults: longer than any run.
const FOREVER: Duration = Duration::from_hours(1);

pub(super) struct WatchedCopy<'a> {
    client: &'a FleetClient,
    reader: &'a Rc<SimReader>,
    served: ServedConfigs,
    /// The last id that was received.
    revision: Option<u64>,
}

impl<'a> WatchedCopy<'a> {
    pub(super) fn new(client: &'a FleetClient, reader: &'a Rc<SimReader>) -> Self {
        Self { client, reader, served: ServedConfigs::default(), revision: None }
    }

    /// Watches up to the last revision of the run, and passes on the copy at each complete revision.
    pub(super) async fn follow(mut self, on_revision: impl Fn(u64, &ServedConfigs)) {
        while !self.is_complete() {
            self.client.roam();
            // It does not matter why the connection ended: the next connection resumes the watch.
            let _ = self.session(&on_revision).await;
            self.client.pause(PAUSE_MS).await;
        }
    }

    fn is_complete(&self) -> bool {
        self.client.board.last_revision.get().is_some_and(|last| self.revision >= Some(last))
    }

    async fn session(&mut self, on_revision: &impl Fn(u64, &ServedConfigs)) -> Option<()> {
        let client = self.client;
        let board = &self.client.board;
        let was_settled = board.is_settled();
        let stay = if was_settled { FOREVER } else { Duration::from_millis(client.within(STAY_MS)) };
        let mut stream = EventStream::open(client.caller(), &self.request()).await?;
        if was_settled && self.reader.kind == ReaderKind::Instance {
            board.connected.borrow_mut().insert(self.reader.name.clone());
        }
        if !self.served.requests.is_empty() {
            board.cases.count(RolloutCase::ResumedWithCandidate);
        }
        let end = Instant::now() + stay;
        let mut next = self.served.clone();
        while board.is_settled() == was_settled && !self.is_complete() {
            let event = timeout_at(end, stream.next()).await.ok()??;
            let Some(revision) = hear(&event, &mut next) else { continue };
            let source = match field(&event, "event") {
                Some("reset" | "synced") => SightSource::Watch,
                _ => SightSource::WatchEvent { applied: board.applied_by(client.machine()) },
            };
            if self.revision != Some(revision) || self.served != next {
                self.revision = Some(revision);
                self.served.clone_from(&next);
                board.saw(self.reader, source, revision, next.clone());
                on_revision(revision, &next);
            }
        }
        Some(())
    }

    fn request(&self) -> Request {
        let SimReader { environment, prefix, .. } = **self.reader;
        let form = self.client.pick(&["", "&snapshot=one"]);
        let watch =
            Request::new("GET", path(&format!("environments/{environment}/watch?prefix={prefix}{form}")));
        let watch = introduced(self.reader, watch);
        match self.revision {
            Some(revision) => watch.header("last-event-id", revision.to_string()),
            None => watch,
        }
    }
}

fn field<'a>(event: &'a str, name: &str) -> Option<&'a str> {
    event.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
}

/// Applies an event; returns its id.
fn hear(event: &str, served: &mut ServedConfigs) -> Option<u64> {
    let data: Value = serde_json::from_str(field(event, "data")?).expect("the data of an event is JSON");
    let list = |name: &str| data[name].as_array().into_iter().flatten();
    match field(event, "event")? {
        "reset" => {
            served.documents.clear();
            served.requests = list("change_requests").filter_map(Value::as_u64).collect();
            for item in list("items") {
                served.put(item);
            }
        }
        "put" => served.put(&data),
        "delete" => drop(served.documents.remove(data["key"].as_str()?)),
        _ => {}
    }
    field(event, "id")?.parse().ok()
}
