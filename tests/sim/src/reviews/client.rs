//! The single requests of a client of protected environments. The API key uses the HTTP API, and users their
//! [own route](super::users).

use super::{EffectiveRead, ReviewStage, users};
use crate::client::SimCaller;
use domain::Timestamp;
use proof::{
    CallError, Caller as _, REVIEW_KEY_CREATOR, REVIEW_PROJECT, REVIEW_TREE, Request, Response, ReviewCase,
    ReviewEdit, ReviewIntent, ReviewRoute, ReviewRules,
};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a client waits for a response. A node may commit the change later.
const PATIENCE: Duration = Duration::from_millis(1200);
/// The number of attempts at a request, and the pause between them.
const ATTEMPTS: usize = 12;
const RETRY_PAUSE: Duration = Duration::from_millis(80);

#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Sender {
    /// The API key of the project.
    Key,
    User(&'static str),
    /// The API key that prepares the project.
    Operator,
}

/// A layer: environment and key.
pub(super) type LayerName = (&'static str, String);

/// A change. Only the API key imports and changes policies.
#[derive(Clone)]
pub(super) enum Wish {
    Put(Vec<LayerName>),
    Delete(LayerName),
    Import(LayerName),
    Policy(&'static str, Option<ReviewRules>),
}

/// A request that was proposed.
pub(super) struct OpenRequest {
    pub(super) id: u64,
    pub(super) digest: String,
    pub(super) author: Sender,
}

pub(super) struct ReviewClient<'a> {
    pub(super) stage: &'a ReviewStage,
    callers: &'a [SimCaller],
    random: RefCell<StdRng>,
    /// The node that served the last request.
    node: Cell<usize>,
}

impl<'a> ReviewClient<'a> {
    pub(super) fn new(stage: &'a ReviewStage, callers: &'a [SimCaller], random: StdRng) -> Self {
        Self { stage, callers, random: RefCell::new(random), node: Cell::new(0) }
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

    pub(super) fn count(&self, case: ReviewCase) {
        self.stage.model.borrow_mut().count(case);
    }

    /// Creates the project, its environments, its policies and its API key. May be called again after a failure.
    pub(super) async fn prepare(&self) -> Option<String> {
        let project = Request::new("POST", "/api/v1/projects").json(json!({ "name": REVIEW_PROJECT }));
        let environments = REVIEW_TREE.map(|(name, base)| {
            Request::new("POST", path("environments"))
                .json(json!({ "name": name, "base": base, "unprotected": true }))
        });
        let policies = [("prod", 2), ("solo", 1)].map(|(name, approvals)| {
            Request::new("PUT", path(&format!("environments/{name}/policy")))
                .json(json!({ "approvals": approvals }))
        });
        for request in [project].into_iter().chain(environments).chain(policies) {
            let answer = self.send(Sender::Operator, request).await?;
            (answer.status < 300 || matches!(answer.code(), Some("project_exists" | "environment_exists")))
                .then_some(())?;
        }
        let request = as_user(REVIEW_KEY_CREATOR, json!({ "action": "api-keys" }));
        Some(self.send(Sender::Operator, request).await?.body["secret"].as_str()?.to_owned())
    }

    /// Sends a change with a new label as its message and as its documents.
    pub(super) async fn change(&self, sender: Sender, wish: &Wish, route: ReviewRoute) -> Option<Response> {
        let label = self.label();
        let intent =
            ReviewIntent { edits: wish.edits(&label), route, is_import: matches!(wish, Wish::Import(_)) };
        self.stage.model.borrow_mut().intend(&label, intent);
        let request = match sender {
            Sender::User(user) => as_user(user, wish.of_user(&label, route)),
            Sender::Key | Sender::Operator => wish.of_key(&label, route),
        };
        let answer = self.send(sender, request).await?;
        if answer.code() == Some("approval_required") {
            self.count(match wish {
                Wish::Import(_) => ReviewCase::RefusedImport,
                Wish::Policy(..) => ReviewCase::RefusedPolicy,
                Wish::Put(layers) if layers.iter().all(|(name, _)| *name == "base") => {
                    ReviewCase::RefusedBaseWrite
                }
                Wish::Put(_) | Wish::Delete(_) => ReviewCase::RefusedWrite,
            });
        }
        Some(answer)
    }

    pub(super) async fn propose(
        &self,
        author: Sender,
        wish: &Wish,
        route: ReviewRoute,
    ) -> Option<OpenRequest> {
        let body = self.change(author, wish, route).await.filter(|answer| answer.status == 202)?.body;
        let id = body["id"].as_u64()?;
        self.stage.leftovers.borrow_mut().push_back(id);
        Some(OpenRequest { id, digest: body["digest"].as_str()?.to_owned(), author })
    }

    /// Returns whether the cluster says that the request now has enough approvals.
    pub(super) async fn approve(&self, sender: Sender, request: &OpenRequest) -> Option<bool> {
        let approval = action(sender, request.id, "approvals", Some(&request.digest), None);
        Some(self.send(sender, approval).await?.body["impact"]["approvals_needed"] == 0)
    }

    pub(super) async fn reject(&self, sender: Sender, id: u64) {
        if self.send(sender, action(sender, id, "reject", None, None)).await.is_some() {
            self.forget(id);
        }
    }

    /// Applies a request, with or without an idempotency key. Some first attempts are abandoned in mid-flight.
    pub(super) async fn apply(&self, sender: Sender, id: u64) {
        let key = self.chance(50).then(|| self.label());
        let request = action(sender, id, "apply", None, key.as_deref());
        let patience = if self.chance(25) { Duration::from_millis(self.within(5..30)) } else { PATIENCE };
        let mut answer = self.attempt(sender, request.clone(), patience).await;
        if let Err(error) = answer {
            if matches!(error, CallError::Unknown(_)) {
                self.count(ReviewCase::ApplyRetried);
            }
            answer = self.send(sender, request).await.ok_or(error);
        }
        let Ok(answer) = answer else { return };
        if let Some(revision) = answer.body["applied_revision"].as_u64() {
            self.stage.acknowledged.borrow_mut().push((id, revision));
        }
        if answer.status == 200 || answer.code() == Some("change_closed") {
            self.forget(id);
        } else if answer.code() == Some("approval_required") {
            self.count(ReviewCase::RefusedUnapproved);
        }
    }

    /// Reads the effective documents of an environment.
    pub(super) async fn read(&self, environment: &'static str) -> Option<()> {
        let list = path(&format!("environments/{environment}/configs?page_size=1000&include=content"));
        let answer = self.send(Sender::Key, Request::new("GET", list)).await?;
        let digest = |item: &Value| Some((item["key"].as_str()?.to_owned(), proof::digest(&item["content"])));
        let digests = answer.body["items"].as_array()?.iter().filter_map(digest).collect();
        let read = EffectiveRead { environment, revision: answer.revision()?, digests };
        self.stage.reads.borrow_mut().push(read);
        Some(())
    }

    fn forget(&self, id: u64) {
        self.stage.leftovers.borrow_mut().retain(|other| *other != id);
    }

    fn label(&self) -> String {
        self.stage.serial.set(self.stage.serial.get() + 1);
        format!("c{}", self.stage.serial.get())
    }

    /// Sends a request until a node serves it; `None` after too many attempts.
    async fn send(&self, sender: Sender, request: Request) -> Option<Response> {
        for _ in 0..ATTEMPTS {
            if let Ok(answer) = self.attempt(sender, request.clone(), PATIENCE).await {
                return Some(answer);
            }
            sleep(RETRY_PAUSE).await;
        }
        None
    }

    /// Sends a request once. After a failure, the client turns to a random node.
    async fn attempt(
        &self,
        sender: Sender,
        request: Request,
        patience: Duration,
    ) -> Result<Response, CallError> {
        let mut caller = self.callers[self.node.get()].clone();
        if sender == Sender::Key {
            caller.secret = self.stage.secret.borrow().clone().unwrap_or_default();
        }
        let answer = match timeout(patience, caller.call(request)).await {
            // A node that has not caught up does not know the API key.
            Ok(Ok(answer)) if matches!(answer.status, 401 | 408) => {
                Err(CallError::Unsent(answer.body.to_string()))
            }
            Ok(Ok(answer)) if answer.status >= 500 => Err(CallError::Unknown(answer.body.to_string())),
            Ok(answer) => answer,
            Err(late) => Err(CallError::Unknown(late.to_string())),
        };
        match answer.as_ref().map(Response::code) {
            Ok(Some("self_approval")) => self.count(ReviewCase::RefusedSelfApproval),
            Ok(Some("frozen")) => self.count(ReviewCase::RefusedFrozen),
            Ok(Some("change_stale")) => self.count(ReviewCase::RefusedStale),
            Ok(Some("change_not_due")) => self.count(ReviewCase::RefusedNotDue),
            Ok(Some("change_closed")) => self.count(ReviewCase::RefusedClosed),
            Ok(_) => {}
            Err(_) => self.node.set(self.random.borrow_mut().random_range(0..self.callers.len())),
        }
        answer
    }
}

impl Wish {
    fn edits(&self, label: &str) -> BTreeSet<ReviewEdit> {
        let edit = |(environment, key): &LayerName, digest| ReviewEdit::Layer {
            environment: (*environment).to_owned(),
            key: key.clone(),
            digest,
        };
        let put = |layer| edit(layer, Some(proof::digest(&json!(label))));
        match self {
            Self::Put(layers) => layers.iter().map(put).collect(),
            Self::Import(layer) => [put(layer)].into(),
            Self::Delete(layer) => [edit(layer, None)].into(),
            Self::Policy(name, rules) => {
                [ReviewEdit::Policy { environment: (*name).to_owned(), rules: rules.clone() }].into()
            }
        }
    }

    /// The operations of a transaction.
    fn operations(&self, label: &str) -> Vec<Value> {
        let put = |(environment, key): &LayerName| {
            json!({ "op": "put", "environment": environment, "key": key, "content": label, "mode": "replace",
                "expected_version": "any" })
        };
        match self {
            Self::Put(layers) => layers.iter().map(put).collect(),
            Self::Delete((environment, key)) => {
                vec![json!({ "op": "delete", "environment": environment, "key": key })]
            }
            Self::Import(_) | Self::Policy(..) => unreachable!("only the API key sends this change"),
        }
    }

    fn of_user(&self, label: &str, route: ReviewRoute) -> Value {
        let mut body = json!({ "action": "write", "operations": self.operations(label), "message": label,
            "idempotency_key": label });
        match route {
            ReviewRoute::Plain => {}
            ReviewRoute::Emergency => body["emergency"] = json!(label),
            ReviewRoute::Propose { not_before, not_after } => {
                body["propose"] = json!(true);
                body["not_before"] = json!(not_before);
                body["not_after"] = json!(not_after);
            }
        }
        body
    }

    fn of_key(&self, label: &str, route: ReviewRoute) -> Request {
        let time = |name, at: Option<i64>| at.map_or_default(|at| format!("&{name}={}", Timestamp(at)));
        let route = match route {
            ReviewRoute::Plain => String::new(),
            ReviewRoute::Emergency => format!("&emergency={label}"),
            ReviewRoute::Propose { not_before, not_after } => {
                format!("&propose=true{}{}", time("not_before", not_before), time("not_after", not_after))
            }
        };
        let request = |method, resource: &str, more: &str| {
            Request::new(method, path(&format!("{resource}?message={label}{route}{more}")))
        };
        let config = |(environment, key): &LayerName| format!("environments/{environment}/configs/{key}");
        let request = match self {
            Self::Import((environment, key)) => {
                let header = json!({ "export": { "format": 1, "project": REVIEW_PROJECT, "revision": 1 } });
                let line = json!({ "config": { "environment": environment, "key": key, "mode": "replace",
                    "content": label } });
                let import = request("POST", "import", "").header("content-type", "application/x-ndjson");
                return import.json(json!(format!("{header}\n{line}\n")));
            }
            Self::Put(layers) if layers.len() == 1 => request("PUT", &config(&layers[0]), "&overwrite=true")
                .json(json!({ "content": label, "mode": "replace" })),
            Self::Put(_) => {
                request("POST", "transactions", "").json(json!({ "operations": self.operations(label) }))
            }
            Self::Delete(layer) => request("DELETE", &config(layer), "").header("if-match", "*"),
            Self::Policy(name, None) => request("DELETE", &format!("environments/{name}/policy"), ""),
            Self::Policy(name, Some(rules)) => {
                let freezes = rules.freezes.iter().map(|freeze| {
                    let [from, until] = [freeze.from, freeze.until].map(|at| Timestamp(at).to_string());
                    json!({ "from": from, "until": until, "reason": "release" })
                });
                let body = json!({ "approvals": rules.approvals, "freezes": freezes.collect::<Vec<_>>() });
                request("PUT", &format!("environments/{name}/policy"), "").json(body)
            }
        };
        request.header("idempotency-key", label)
    }
}

/// An action on a change request.
fn action(sender: Sender, id: u64, action: &str, digest: Option<&str>, key: Option<&str>) -> Request {
    if let Sender::User(user) = sender {
        return as_user(
            user,
            json!({ "action": action, "id": id, "digest": digest, "idempotency_key": key }),
        );
    }
    Request {
        body: digest.map(|digest| json!({ "digest": digest })),
        headers: key.map(|key| ("idempotency-key", key.to_owned())).into_iter().collect(),
        ..Request::new("POST", path(&format!("changes/{id}/{action}")))
    }
}

fn as_user(user: &str, mut body: Value) -> Request {
    body["user"] = json!(user);
    Request::new("POST", users::PATH).json(body)
}

fn path(rest: &str) -> String {
    format!("/api/v1/projects/{REVIEW_PROJECT}/{rest}")
}
