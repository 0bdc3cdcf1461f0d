//! The single requests of the operators and readers of rollouts.

use super::board::{FleetSecrets, RolloutBoard, SightSource};
use super::scene::{
    BASE, CONSUMER, LOW, LayerEdits, LayerSlot, NARROW, PROD, PROJECT, ROLLED, ReaderKind, ServedConfigs,
    SimReader, WIDE, document, path, schema,
};
use crate::client::SimCaller;
use proof::{Caller as _, Request, Response};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a client waits for a response. A node may commit the change later.
const PATIENCE: Duration = Duration::from_millis(1200);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Interval at which a client looks at the board.
const POLL_INTERVAL: Duration = Duration::from_millis(40);

pub(super) struct FleetClient {
    pub(super) board: Rc<RolloutBoard>,
    callers: Vec<SimCaller>,
    random: RefCell<StdRng>,
    /// The node that served the last request.
    node: Cell<usize>,
}

impl FleetClient {
    pub(super) fn new(board: Rc<RolloutBoard>, callers: Vec<SimCaller>, random: StdRng) -> Self {
        Self { board, callers, random: RefCell::new(random), node: Cell::new(0) }
    }

    /// Another client, with the same API key.
    pub(super) fn fork(&self) -> Self {
        let random = StdRng::seed_from_u64(self.random.borrow_mut().random());
        let client = Self::new(self.board.clone(), self.callers.clone(), random);
        client.roam();
        client
    }

    pub(super) fn with_secret(mut self, secret: &str) -> Self {
        for caller in &mut self.callers {
            secret.clone_into(&mut caller.secret);
        }
        self
    }

    pub(super) fn within(&self, range: Range<u64>) -> u64 {
        self.random.borrow_mut().random_range(range)
    }

    pub(super) fn chance(&self, percent: u64) -> bool {
        self.within(0..100) < percent
    }

    pub(super) fn pick<T: Copy>(&self, items: &[T]) -> T {
        *items.choose(&mut *self.random.borrow_mut()).expect("there are items")
    }

    pub(super) async fn pause(&self, ms: Range<u64>) {
        sleep(Duration::from_millis(self.within(ms))).await;
    }

    pub(super) fn roam(&self) {
        self.node.set(self.random.borrow_mut().random_range(0..self.callers.len()));
    }

    pub(super) fn turn_to(&self, machine: usize) {
        self.node.set(machine);
    }

    /// The present node. After the faults it is a member, because a removed node still serves its old state.
    pub(super) fn caller(&self) -> &SimCaller {
        if let Some(members) = self.board.members.get().filter(|members| !members.contains(&self.node.get()))
        {
            self.node.set(self.pick(members));
        }
        &self.callers[self.node.get()]
    }

    /// The number of the machine that [`Self::caller`] last returned.
    pub(super) fn machine(&self) -> usize {
        self.node.get()
    }

    /// Sends a request once. After a failure, the client turns to a random node.
    pub(super) async fn attempt(&self, request: Request) -> Option<Response> {
        let answer = timeout(PATIENCE, self.caller().call(request)).await.ok().and_then(Result::ok);
        // A node that has not caught up does not know the API key.
        let answer = answer.filter(|answer| answer.status < 500 && !matches!(answer.status, 401 | 408));
        match &answer {
            Some(answer) => {
                let is_wrong =
                    answer.status == 400 || matches!(answer.code(), Some("invalid_body" | "forbidden"));
                assert!(!is_wrong, "the clients send valid requests, but one got {}", answer.body);
            }
            None => self.roam(),
        }
        answer
    }

    /// Sends a request until a node serves it.
    pub(super) async fn send(&self, request: Request) -> Response {
        loop {
            if let Some(answer) = self.attempt(request.clone()).await {
                return answer;
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Waits until every member has caught up with the leader.
    pub(super) async fn await_members(&self) {
        for member in self.board.members.get().into_iter().flatten() {
            let read = Request::new("GET", path(&format!("environments/{PROD}")));
            loop {
                let answer = timeout(PATIENCE, self.callers[*member].call(read.clone())).await;
                if answer.is_ok_and(|answer| answer.is_ok_and(|answer| answer.status == 200)) {
                    break;
                }
                sleep(RETRY_PAUSE).await;
            }
        }
    }

    /// Creates the project with its environments, schemas, first documents and API keys.
    pub(super) async fn prepare(&self) -> FleetSecrets {
        self.send(Request::new("POST", "/api/v1/projects").json(json!({ "name": PROJECT }))).await;
        for (name, base) in [(BASE, None), (PROD, Some(BASE))] {
            self.send(post("environments", json!({ "name": name, "base": base, "unprotected": true }))).await;
        }
        for slot in ROLLED {
            self.send(post("schemas", json!({ "name": slot.key, "schema": self.noted(schema(WIDE)) }))).await;
            let edits = [slot, slot.companion()].map(|slot| (slot, Some(document(&self.label(), LOW, None))));
            self.send(post("transactions", json!({ "operations": self.operations(&edits.into()) }))).await;
        }
        let key = async |permissions: &[&str]| {
            self.send(post("api-keys", json!({ "name": "fleet", "permissions": permissions }))).await.body
        };
        let text = |value: &Value| value.as_str().expect("a new API key has an id and a secret").to_owned();
        let reporter = key(&["config:document:read", "fleet:instance:report"]).await;
        FleetSecrets {
            instances: text(&reporter["key"]),
            readers: text(&key(&["config:document:read"]).await["key"]),
            credential: format!("api-key:{}", text(&reporter["id"])),
        }
    }

    pub(super) fn label(&self) -> String {
        let serial = &mut self.board.log.borrow_mut().serial;
        *serial += 1;
        format!("r{serial}")
    }

    /// The operations of a transaction or a change request.
    pub(super) fn operations(&self, edits: &LayerEdits) -> Vec<Value> {
        let operation = |(slot, content): (&LayerSlot, &Option<Value>)| {
            let LayerSlot { environment, key } = *slot;
            let Some(content) = content else {
                return json!({ "op": "delete", "environment": environment, "key": key, "expected_version": "any" });
            };
            let mut put = json!({ "op": "put", "environment": environment, "key": key, "mode": "replace",
                "content": self.noted(content.clone()), "expected_version": "any" });
            if slot.has_schema() {
                put["schema"] = json!({ "name": key });
            }
            put
        };
        edits.iter().map(operation).collect()
    }

    /// A direct write of a document with this `limit`; `None` deletes.
    pub(super) fn write(&self, slot: LayerSlot, limit: Option<u64>, query: &str) -> Request {
        let edits = [(slot, limit.map(|limit| document(&self.label(), limit, None)))].into();
        post(&format!("transactions{query}"), json!({ "operations": self.operations(&edits) }))
    }

    pub(super) fn schema_version(&self, slot: LayerSlot, maximum: u64) -> Request {
        let body = json!({ "schema": self.noted(schema(maximum)) });
        Request::new("PUT", path(&format!("schemas/{}", slot.key))).json(body)
    }

    /// Reads one config or all that the reader reads, and records the result.
    pub(super) async fn read(&self, reader: &Rc<SimReader>) -> Option<()> {
        let readable: Vec<_> =
            ROLLED.into_iter().filter(|slot| slot.key.starts_with(reader.prefix)).collect();
        let slot = self.pick(&readable);
        let source = self.pick(&[
            SightSource::List,
            SightSource::List,
            SightSource::Get(slot.key),
            SightSource::Get(slot.key),
            SightSource::Get(slot.companion().key),
        ]);
        let consistency = self.pick(&["stale", "stale", "linearizable"]);

        self.roam();
        self.read_here(reader, source, consistency).await
    }

    /// Reads from the present node, and records the result.
    pub(super) async fn read_here(
        &self,
        reader: &Rc<SimReader>,
        source: SightSource,
        consistency: &str,
    ) -> Option<()> {
        let resource = match source {
            SightSource::Get(key) => format!("/{key}?"),
            SightSource::List | SightSource::Watch | SightSource::WatchEvent { .. } => {
                format!("?include=content&prefix={}&", reader.prefix)
            }
        };
        let configs =
            format!("environments/{}/configs{resource}consistency={consistency}", reader.environment);
        let answer = self.attempt(introduced(reader, Request::new("GET", path(&configs)))).await?;
        // A refusal names no revision.
        let revision = answer.revision().filter(|_| answer.status == 200)?;
        let mut served = ServedConfigs::default();
        for config in
            answer.body["items"].as_array().map_or(std::slice::from_ref(&answer.body), Vec::as_slice)
        {
            served.put(config);
        }
        let requests = answer.header("guardian-change-requests").unwrap_or_default();
        served.requests = requests.split(',').filter_map(|number| number.trim().parse().ok()).collect();
        self.board.saw(reader, source, revision, served);
        Some(())
    }

    /// Lets the model find a document or a schema by the digest in the audit chain.
    fn noted(&self, content: Value) -> Value {
        self.board.log.borrow_mut().contents.insert(proof::digest(&content), content.clone());
        content
    }
}

pub(super) async fn until(is_reached: impl Fn() -> bool) {
    while !is_reached() {
        sleep(POLL_INTERVAL).await;
    }
}

pub(super) fn post(resource: &str, body: Value) -> Request {
    Request::new("POST", path(resource)).json(body)
}

/// An action on a change request.
pub(super) fn action(number: u64, action: &str) -> Request {
    Request::new("POST", path(&format!("changes/{number}/{action}")))
}

pub(super) fn put_contract(slot: LayerSlot) -> Request {
    Request { method: "PUT", ..delete_contract(slot) }.json(json!({ "schema": schema(NARROW) }))
}

pub(super) fn delete_contract(slot: LayerSlot) -> Request {
    Request::new("DELETE", path(&format!("environments/{PROD}/configs/{}/contracts/{CONSUMER}", slot.key)))
}

/// Adds the header that names the reader, if it sends one.
pub(super) fn introduced(reader: &SimReader, request: Request) -> Request {
    if reader.kind == ReaderKind::Plain {
        return request;
    }
    request.header("guardian-instance", format!(r#""{}";zone="{}""#, reader.name, reader.zone))
}
