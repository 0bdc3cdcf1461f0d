//! The project of the rollouts, its readers and its changes, as the clients and the model both know them.

use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

pub const PROJECT: &str = "fleet";
/// The environments: `prod` inherits from `base`.
pub const BASE: &str = "base";
pub const PROD: &str = "prod";
/// The key prefixes of the two services. Only the instances of `job-` crash, come and go.
pub const WEB: &str = "web-";
pub const JOB: &str = "job-";
/// The configs that rollouts change. Each follows a schema with the name of its key.
pub const ROLLED: [LayerSlot; 3] =
    [LayerSlot::new(BASE, "web-a"), LayerSlot::new(PROD, "web-b"), LayerSlot::new(PROD, "job-a")];
/// The configs on which writes race with contracts.
pub const RACED: [LayerSlot; 2] = [LayerSlot::new(BASE, "web-x"), LayerSlot::new(PROD, "job-x")];

/// Values of a document's `limit`. Contracts and narrow schemas allow only the low one.
pub const LOW: u64 = 10;
pub const HIGH: u64 = 60;
/// The `maximum` of contracts and narrow schemas, and that of wide schemas.
pub const NARROW: u64 = 40;
pub const WIDE: u64 = 100;
/// The consumer of all contracts. They are in `prod`.
pub const CONSUMER: &str = "narrow";

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct LayerSlot {
    pub environment: &'static str,
    pub key: &'static str,
}

impl LayerSlot {
    pub const fn new(environment: &'static str, key: &'static str) -> Self {
        Self { environment, key }
    }

    /// A second config, without a schema, that a rollout may create or delete together with this one.
    pub fn companion(self) -> Self {
        let key = match self.key {
            "web-a" => "web-a2",
            "web-b" => "web-b2",
            _ => "job-a2",
        };
        Self { key, ..self }
    }

    pub fn has_schema(self) -> bool {
        ROLLED.iter().any(|slot| slot.key == self.key)
    }

    /// Whether the reader gets this layer, unless one above hides it.
    pub fn reaches(self, reader: &SimReader) -> bool {
        self.key.starts_with(reader.prefix) && [BASE, reader.environment].contains(&self.environment)
    }
}

/// What is wrong with a change. No schema detects it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Flaw {
    /// Instances reject it at once.
    Rejected,
    /// Instances apply it, and reject it a moment later.
    RejectedLater,
    /// Instances apply it, and restart a moment later.
    Crashing,
    /// Instances apply it, and a metric shows errors.
    Erring,
    /// Instances go on reporting, but never about this change.
    Hanging,
    /// Instances stop reporting.
    Mute,
}

impl Flaw {
    const ALL: [Self; 6] =
        [Self::Rejected, Self::RejectedLater, Self::Crashing, Self::Erring, Self::Hanging, Self::Mute];

    pub fn of(document: &Value) -> Option<Self> {
        Self::ALL.into_iter().find(|flaw| document["flaw"] == format!("{flaw:?}"))
    }
}

/// A document. Its label is unique.
pub fn document(label: &str, limit: u64, flaw: Option<Flaw>) -> Value {
    json!({ "flaw": flaw.map(|flaw| format!("{flaw:?}")), "label": label, "limit": limit })
}

pub fn schema(maximum: u64) -> Value {
    json!({ "properties": { "limit": { "maximum": maximum } }, "type": "object" })
}

/// New layers; `None` deletes one.
pub type LayerEdits = BTreeMap<LayerSlot, Option<Value>>;

/// A change request as its author meant it.
#[derive(Clone)]
pub struct RolloutIntent {
    pub edits: LayerEdits,
    /// The last one is everyone.
    pub stages: Vec<StageIntent>,
    pub timeout_seconds: u64,
    pub flaw: Option<Flaw>,
    pub waives: bool,
    /// Whether it runs after the faults, when the leader knows all its readers.
    pub is_calm: bool,
}

#[derive(Clone, Copy)]
pub struct StageIntent {
    pub percent: usize,
    pub zone: Option<&'static str>,
    pub bake_seconds: u64,
    pub is_manual: bool,
}

impl StageIntent {
    pub fn selects(self, reader: &SimReader) -> bool {
        self.zone.is_none_or(|zone| zone == reader.zone)
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ReaderKind {
    Instance,
    /// It does not send `Guardian-Instance`.
    Plain,
    /// It sends the header, but its API key may not report.
    Unentitled,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SimReader {
    pub name: String,
    pub kind: ReaderKind,
    pub environment: &'static str,
    pub prefix: &'static str,
    pub zone: &'static str,
}

/// What a reader gets: documents by key, each with its change request if it is a candidate.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ServedConfigs {
    pub documents: BTreeMap<String, (Value, Option<u64>)>,
    pub requests: BTreeSet<u64>,
}

impl ServedConfigs {
    /// Adds a config of a response or an event.
    pub fn put(&mut self, config: &Value) {
        let key = config["key"].as_str().unwrap_or_default().to_owned();
        self.documents.insert(key, (config["content"].clone(), config["change_request"].as_u64()));
    }
}

pub fn path(rest: &str) -> String {
    format!("/api/v1/projects/{PROJECT}/{rest}")
}
