//! A client that queues edits behind a rollout, ends that rollout, and checks what the leaders make of the queue. Each
//! round has a key of its own.

use crate::client::SimCaller;
use crate::nemesis::SKEW_MS;
use crate::platform::BEGIN_MS;
use crate::stage::Stage;
use domain::Timestamp;
use proof::{Caller as _, Request, Response};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const PROJECT: &str = "/api/v1/projects/queue";
/// The plan of a rollout that waits for instances in vain: `{"stages":[{"bake_seconds":0}]}`.
const ENDLESS_PLAN: &str = "%7B%22stages%22:%5B%7B%22bake_seconds%22:0%7D%5D%7D";
const PATIENCE: Duration = Duration::from_millis(1200);
const PAUSE: Duration = Duration::from_millis(120);
/// How long a healthy cluster may take to work off the queue.
const QUEUE_TIME: Duration = Duration::from_secs(12);
/// How long the client waits for the end of a temporary change. The clock of the next leader may be far behind.
const END_TIME: Duration = Duration::from_secs(3);

/// What the client saw.
#[derive(Default)]
pub struct QueueLog {
    /// Requests that were applied without the aborted change on which they were built.
    pub rebased: Cell<u64>,
    /// Requests that an emergency change has stopped.
    pub stopped: Cell<u64>,
    /// Temporary changes that the leader has ended on time.
    pub ended: Cell<u64>,
    pub faults: RefCell<Vec<String>>,
}

struct QueueClient<'a> {
    stage: &'a Stage,
    callers: Vec<SimCaller>,
    random: StdRng,
    node: usize,
    /// The number of requests so far, which gives each its idempotency key.
    sent: u64,
}

/// Plays rounds until the faults have ended, and then one of each kind.
pub async fn play_queue(stage: Rc<Stage>, callers: Vec<SimCaller>, random: StdRng) {
    while !stage.playing.get() && !stage.judging.get() {
        sleep(PAUSE).await;
    }
    stage.busy.set(stage.busy.get() + 1);
    let mut client = QueueClient { stage: &stage, callers, random, node: 0, sent: 0 };
    client.send(Request::new("POST", "/api/v1/projects").json(json!({ "name": "queue" }))).await;

    let mut last_rounds = vec![false, true];
    for round in 0.. {
        let is_emergency = if stage.reviews.is_healed.get() {
            last_rounds.pop()
        } else {
            Some(client.random.random_bool(0.3))
        };
        let Some(is_emergency) = is_emergency else { break };
        if let Err(fault) = Box::pin(client.round(&format!("k{round}"), is_emergency)).await {
            stage.queue.faults.borrow_mut().push(format!("k{round}: {fault}"));
            break;
        }
    }
    stage.busy.set(stage.busy.get() - 1);
}

impl QueueClient<'_> {
    async fn round(&mut self, key: &str, is_emergency: bool) -> Result<(), String> {
        let config = format!("{PROJECT}/environments/default/configs/{key}");
        let first = json!({ "content": { "a": 0, "b": 0, "c": 0, "log": "info" } });
        self.send(Request::new("PUT", format!("{config}?overwrite=true")).json(first)).await;

        // A leader with a wrong clock may end the rollout early, so an edit may also be written at once.
        let rolling = self
            .patch(&config, &format!("propose=true&apply=when_ready&plan={ENDLESS_PLAN}"), json!({ "c": 1 }))
            .await?;
        let rolling = rolling.body["id"].as_u64().ok_or("the rollout is no request")?;
        let mut queued = Vec::new();
        for (more, patch) in [
            ("", json!({ "a": 1 })),
            ("", json!({ "a": 2, "b": 2 })),
            ("&for_seconds=1", json!({ "log": "debug" })),
        ] {
            queued.extend(
                self.patch(&config, &format!("apply=when_ready{more}"), patch).await?.body["id"].as_u64(),
            );
        }

        let expected = if is_emergency {
            let stop = self.patch(&config, "emergency=stop", json!({ "c": 9 })).await?;
            let revision = stop.body["revision"].as_u64();
            for id in queued {
                let request = self.ended(id).await?;
                if request["applied_revision"].as_u64() > revision {
                    return Err(format!("request {id} was applied after the emergency change"));
                }
                count(&self.stage.queue.stopped, request["overtaken_by"]["kind"] == "emergency");
            }
            let mut left = stop.body["content"].clone();
            left["log"] = json!("info");
            left
        } else {
            self.until(rolling, |request| request["state"] != "open").await?;
            self.send(Request::new("POST", format!("{PROJECT}/changes/{rolling}/undo"))).await;
            // The second edit must not pass the first.
            if let Some(id) = queued.get(1) {
                self.send(Request::new("POST", format!("{PROJECT}/changes/{id}/apply"))).await;
            }
            for id in queued {
                let request = self.ended(id).await?;
                if request["state"] != "applied" {
                    return Err(format!("request {id} was not applied: {request}"));
                }
                count(&self.stage.queue.rebased, true);
            }
            json!({ "a": 2, "b": 2, "c": 0, "log": "info" })
        };

        self.end_temporary_change().await?;
        let found = self.send(Request::new("GET", config)).await.body;
        if found["content"] == expected { Ok(()) } else { Err(format!("it has {found}, not {expected}")) }
    }

    /// Waits for the end, and brings it about if the clock of the leader is behind.
    async fn end_temporary_change(&mut self) -> Result<(), String> {
        let open = self.send(Request::new("GET", format!("{PROJECT}/changes?state=open"))).await.body;
        let Some(end) =
            open["items"].as_array().into_iter().flatten().find(|request| request["ends"].is_object())
        else {
            return Ok(());
        };
        let id = end["id"].as_u64().unwrap_or_default();
        // No clock of a run gets beyond its first day. A time that is too far away has no text.
        let last = Timestamp(BEGIN_MS + 24 * SKEW_MS).to_string();
        if end["not_before"].as_str().is_none_or(|time| time.is_empty() || *time >= *last) {
            return Err(format!("the end is never due: {end}"));
        }

        let deadline = Instant::now() + END_TIME;
        let request =
            self.until(id, |request| request["state"] != "open" || Instant::now() > deadline).await?;
        count(&self.stage.queue.ended, request["state"] == "applied");
        if request["state"] == "open" {
            self.send(Request::new("POST", format!("{PROJECT}/changes/{id}/undo"))).await;
        }
        self.ended(id).await.map(drop)
    }

    async fn patch(&mut self, config: &str, query: &str, patch: Value) -> Result<Response, String> {
        let request = Request::new("PATCH", format!("{config}?{query}")).header("if-match", "*");
        let answer =
            self.send(request.header("content-type", "application/merge-patch+json").json(patch)).await;
        if answer.status < 300 { Ok(answer) } else { Err(format!("{query} is refused: {}", answer.body)) }
    }

    async fn ended(&mut self, id: u64) -> Result<Value, String> {
        self.until(id, |request| !matches!(request["state"].as_str(), Some("open" | "rolling"))).await
    }

    async fn until(&mut self, id: u64, is_done: impl Fn(&Value) -> bool) -> Result<Value, String> {
        // The time counts from the first answer of the healed cluster, because one call can outlast a fault.
        let mut deadline = None;
        loop {
            let request =
                self.send(Request::new("GET", format!("{PROJECT}/changes/{id}?brief=true"))).await.body;
            if is_done(&request) {
                return Ok(request);
            }
            if self.stage.reviews.is_healed.get()
                && Instant::now() > *deadline.get_or_insert(Instant::now() + QUEUE_TIME)
            {
                return Err(format!("request {id} does not go on: {request}"));
            }
            sleep(PAUSE).await;
        }
    }

    /// Sends a request until a node has decided it.
    async fn send(&mut self, mut request: Request) -> Response {
        self.sent += 1;
        if request.method != "GET" {
            request = request.header("idempotency-key", format!("queue-{}", self.sent));
        }
        loop {
            match timeout(PATIENCE, self.callers[self.node].call(request.clone())).await {
                Ok(Ok(answer))
                    if answer.status < 500
                        && !matches!(answer.status, 401 | 408 | 429)
                        && answer.code() != Some("contended") =>
                {
                    return answer;
                }
                _ => self.node = self.random.random_range(0..self.callers.len()),
            }
            sleep(PAUSE).await;
        }
    }
}

fn count(counter: &Cell<u64>, happened: bool) {
    counter.set(counter.get() + u64::from(happened));
}
