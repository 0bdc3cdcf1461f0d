//! A client that changes and reads layers.

mod turn;

use super::{BOUND, EXTRA, KEYS, MOVES, ON, TREE, layer_scene, schema};
use crate::client::Step;
use crate::plan::Scene;
use crate::wire::{Caller, Request, Response};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value, json};

/// Probability that a client switches to another node between two operations. The client always switches after its node
/// could not serve a request.
const SWITCHES: f64 = 0.2;
/// Probability that a written layer has the required member.
const HAS_ON: f64 = 0.5;
/// Probability that a merge layer sets the required member to `null`, if `HAS_ON` did not give it a value. The `null`
/// removes the member from the effective document.
const REMOVES_ON: f64 = 0.1;
/// Probability that a written layer has the member that some versions of the schema forbid.
const HAS_EXTRA: f64 = 0.1;
/// Probability that a new version of the schema forbids that member.
const FORBIDS_EXTRA: f64 = 0.5;
/// Probability that a rollback covers a whole environment. `OLD_VERSIONS` is the highest version to which a single
/// config is rolled back.
const ROLLS_BACK_ALL: f64 = 0.3;
const OLD_VERSIONS: u64 = 6;

/// A document that an environment showed at a revision; `None` if there was none.
#[derive(Clone, Debug, PartialEq)]
pub struct LayerRead {
    pub(super) environment: &'static str,
    pub(super) key: &'static str,
    pub(super) revision: u64,
    pub(super) content: Option<Value>,
}

/// A client. It performs one operation at a time.
#[derive(Debug)]
pub struct LayerClient<C> {
    number: u64,
    callers: Vec<C>,
    caller: usize,
    scene: Scene,
    random: StdRng,
    /// The number of the last written layer. It makes documents unique.
    serial: u64,
    /// The largest revision in any response.
    revision: u64,
    results: LayerResults,
}

/// The observations of a client.
#[derive(Clone, Debug, Default)]
pub struct LayerResults {
    /// The documents that the client read.
    pub reads: Vec<LayerRead>,
    /// The revision and the new base of each acknowledged request that set the base of the environment `moving`.
    pub bases: Vec<(u64, &'static str)>,
    /// Responses that the API description does not permit.
    pub faults: Vec<String>,
}

impl<C: Caller> LayerClient<C> {
    /// A client of these nodes. `number` distinguishes its documents from those of the others.
    pub fn new(number: u64, callers: Vec<C>, random: StdRng) -> Self {
        let scene = layer_scene();
        let serial = number * 1_000_000;
        let results = LayerResults::default();
        Self { number, callers, caller: 0, scene, random, serial, revision: 1, results }
    }

    pub fn finish(self) -> LayerResults {
        self.results
    }

    /// Performs one operation. Refused changes are expected.
    pub async fn step(&mut self) -> Step {
        if self.random.random_bool(SWITCHES) {
            self.caller = self.random.random_range(0..self.callers.len());
        }
        let environment = self.pick(TREE);
        let key = self.pick(KEYS);
        let request = match self.random.random_range(0..100) {
            0..40 => self.put(environment, key),
            40..50 => {
                let path = self.scene.configs(environment, &format!("/{key}"));
                Request::new("DELETE", path).header("if-match", "*")
            }
            50..55 => self.rollback(environment, key),
            55..60 => {
                let schema = schema(self.random.random_bool(FORBIDS_EXTRA));
                let path = self.scene.path(&format!("/schemas/{ON}"));
                Request::new("PUT", path).json(json!({ "schema": schema }))
            }
            60..70 => self.transaction(key),
            70..80 => {
                let base = self.pick(MOVES);
                return self.move_to(base).await;
            }
            80..90 => return self.read(environment, key, None).await,
            _ => {
                let past = self.random.random_range(1..=self.revision);
                return self.read(environment, key, Some(past)).await;
            }
        };
        self.change(request).await
    }

    /// Allows the hazard `fragment`, which would refuse most changes that hide or delete the document of a base.
    async fn change(&mut self, mut request: Request) -> Step {
        request.path += if request.path.contains('?') { "&allow=fragment" } else { "?allow=fragment" };
        match self.call(request).await {
            Some(_) => Step::Served,
            None => Step::Unserved,
        }
    }

    fn pick<const N: usize>(&mut self, from: [&'static str; N]) -> &'static str {
        from[self.random.random_range(0..N)]
    }

    fn put(&mut self, environment: &str, key: &str) -> Request {
        let layer = self.layer(environment);
        self.put_layer(environment, key, layer)
    }

    fn put_layer(&self, environment: &str, key: &str, layer: Value) -> Request {
        let path = self.scene.configs(environment, &format!("/{key}?overwrite=true"));
        Request::new("PUT", path).json(layer)
    }

    /// Restores an earlier layer, or all layers of an environment.
    fn rollback(&mut self, environment: &str, key: &str) -> Request {
        if self.random.random_bool(ROLLS_BACK_ALL) {
            let path = self.scene.path(&format!("/environments/{environment}/rollback"));
            let to_revision = self.random.random_range(1..=self.revision);
            return Request::new("POST", path).json(json!({ "to_revision": to_revision }));
        }
        let path = self.scene.configs(environment, &format!("/{key}/rollback"));
        let to_version = self.random.random_range(1..=OLD_VERSIONS);
        Request::new("POST", path).header("if-match", "*").json(json!({ "to_version": to_version }))
    }

    /// Changes the layers of a key in two environments at once.
    fn transaction(&mut self, key: &str) -> Request {
        let first = self.random.random_range(0..TREE.len());
        let second = (first + self.random.random_range(1..TREE.len())) % TREE.len();
        let layers = [first, second].map(|at| (TREE[at], self.layer(TREE[at])));
        self.put_together(key, layers.into())
    }

    /// Writes the layers of a key in several environments at once.
    fn put_together(&self, key: &str, layers: Vec<(&str, Value)>) -> Request {
        let operation = |(environment, mut operation): (&str, Value)| {
            operation["op"] = "put".into();
            operation["environment"] = environment.into();
            operation["key"] = key.into();
            operation["expected_version"] = "any".into();
            if let Some(members) = operation.as_object_mut().filter(|members| members["mode"] == "hide") {
                members.remove("content");
            }
            operation
        };
        let operations: Vec<Value> = layers.into_iter().map(operation).collect();
        Request::new("POST", self.scene.path("/transactions")).json(json!({ "operations": operations }))
    }

    /// The mode, content and binding of a new layer.
    fn layer(&mut self, environment: &str) -> Value {
        let mode = match self.random.random_range(0..100) {
            _ if environment == "common" => "replace",
            0..60 => "merge",
            60..75 => "replace",
            _ => return hidden(),
        };
        let has_on = self.random.random_bool(HAS_ON);
        let mut layer = self.layer_with(environment, mode, has_on);
        if !has_on && mode == "merge" && self.random.random_bool(REMOVES_ON) {
            layer["content"][ON] = Value::Null;
        }
        if self.random.random_bool(HAS_EXTRA) {
            layer["content"][EXTRA] = self.serial.into();
        }
        layer
    }

    fn layer_with(&mut self, environment: &str, mode: &str, has_on: bool) -> Value {
        self.serial += 1;
        let mut content = json!({ "v": self.serial });
        if has_on {
            content[ON] = self.serial.into();
        }
        let mut layer = json!({ "mode": mode, "content": content });
        if BOUND.contains(&environment) {
            layer["schema"] = json!({ "name": ON });
        }
        layer
    }

    /// Changes the base of `moving`.
    async fn move_to(&mut self, base: &'static str) -> Step {
        let request = Request::new("PATCH", self.scene.path("/environments/moving"));
        let answer = self.call(request.header("if-match", "*").json(json!({ "base": base }))).await;
        let Some(answer) = answer else { return Step::Unserved };
        if let (200, Some(revision)) = (answer.status, answer.revision()) {
            self.results.bases.push((revision, base));
        }
        Step::Served
    }

    async fn read(&mut self, environment: &'static str, key: &'static str, past: Option<u64>) -> Step {
        let at = past.map_or(String::new(), |revision| format!("?revision={revision}"));
        let path = self.scene.configs(environment, &format!("/{key}{at}"));
        let Some(answer) = self.call(Request::new("GET", path)).await else { return Step::Unserved };
        let content = match (answer.status, answer.code()) {
            (200, _) => Some(answer.body["content"].clone()),
            (404, Some("config_not_found")) => None,
            _ => return Step::Served,
        };
        if let Some(revision) = past.or(answer.revision()) {
            self.results.reads.push(LayerRead { environment, key, revision, content });
        }
        Step::Served
    }

    /// Sends a request; `None` if the node could not serve it.
    async fn call(&mut self, request: Request) -> Option<Response> {
        let what = format!("{} {}", request.method, request.path);
        let answer = self.callers[self.caller].call(request).await.ok();
        if let Some(answer) = &answer {
            self.revision = self.revision.max(answer.revision().unwrap_or_default());
            if answer.status == 500 {
                self.results.faults.push(format!("{what}: {}", answer.body));
            }
        }
        let served = answer.filter(|answer| answer.status < 500);
        if served.is_none() {
            self.caller = self.random.random_range(0..self.callers.len());
        }
        served
    }
}

/// A layer that hides the config.
fn hidden() -> Value {
    json!({ "mode": "hide", "content": null })
}
