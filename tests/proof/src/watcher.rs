//! The events that a watcher received.

use crate::answer::{name, number};
use crate::document::digest;
use crate::operation::SchemaRef;
use crate::plan::{Scene, joined, split};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A watcher and its events over all connections.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Watcher {
    pub number: usize,
    /// The prefix of the watched keys. Like a key, it may begin with an environment: `other:many.`.
    pub prefix: String,
    /// The events, in order.
    pub records: Vec<WatchRecord>,
    path: String,
    resume: Option<u64>,
}

/// An event or an action of a watcher.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum WatchRecord {
    /// Opened a watch.
    Opened {
        node: String,
        /// The revision to resume after; `None` to start with the current state.
        after: Option<u64>,
    },
    /// The whole state.
    Reset {
        revision: u64,
        /// Its configs.
        items: Vec<WatchedVersion>,
    },
    Change {
        changed: WatchedVersion,
        /// Whether it is the last change in its revision.
        complete: bool,
    },
    /// Everything up to the revision was sent.
    Bookmark { revision: u64 },
    /// An event that the API description does not permit.
    Odd {
        /// The error, as text.
        why: String,
    },
}

/// A version of a config in an event.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct WatchedVersion {
    pub key: String,
    pub version: u64,
    /// The revision that made it.
    pub revision: u64,
    /// The schema version that it was checked against.
    pub schema: Option<SchemaRef>,
    /// SHA-256 of the document's compact text; `None` for a deletion.
    pub digest: Option<String>,
}

impl Watcher {
    /// A watcher that has received no events yet.
    pub fn new(number: usize, scene: &Scene, prefix: &str) -> Self {
        let (environment, own) = split(prefix);
        let path = scene.path(&format!("/environments/{environment}/watch?prefix={own}&snapshot=one"));
        Self { number, prefix: prefix.to_owned(), records: Vec::new(), path, resume: None }
    }

    /// The path of the watch.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// The revision to resume after (`Last-Event-ID`).
    pub fn resume(&self) -> Option<u64> {
        self.resume
    }

    /// Discards the resume position, so that the next watch starts with the current state. The records are
    /// kept.
    pub fn forget(&mut self) {
        self.resume = None;
    }

    /// Records an opened watch.
    pub fn opened(&mut self, node: &str) {
        self.records.push(WatchRecord::Opened { node: node.to_owned(), after: self.resume });
    }

    /// Records an event, given as its text.
    pub fn hear(&mut self, text: &str) {
        let parsed = parse(text, split(&self.prefix).0);
        if let Ok((_, Some(id))) = &parsed {
            self.resume = Some(*id);
        }
        self.records.push(parsed.map_or_else(|why| WatchRecord::Odd { why }, |(record, _)| record));
    }
}

/// The record of an event, and its id.
fn parse(text: &str, environment: &str) -> Result<(WatchRecord, Option<u64>), String> {
    let field = |name: &str| text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
    let id: Option<u64> =
        field("id").map(str::parse).transpose().map_err(|_| format!("an invalid id: {text}"))?;
    let data: Value = serde_json::from_str(field("data").unwrap_or_default())
        .map_err(|error| format!("data that is not JSON: {error}: {text}"))?;
    let event = field("event").unwrap_or_default();
    let record = match event {
        "put" | "delete" => {
            let changed = changed(&data, environment)?;
            if changed.digest.is_some() != (event == "put") || id.is_some_and(|id| id != changed.revision) {
                return Err(format!("an event that contradicts itself: {text}"));
            }
            WatchRecord::Change { changed, complete: id.is_some() }
        }
        "reset" => {
            let items = data["items"].as_array().ok_or("a reset without items")?;
            let items = items.iter().map(|item| changed(item, environment)).collect::<Result<_, _>>()?;
            WatchRecord::Reset { revision: number(&data, "revision")?, items }
        }
        "bookmark" => WatchRecord::Bookmark { revision: number(&data, "revision")? },
        _ => return Err(format!("an event of an unknown kind: {text}")),
    };
    let own = match &record {
        WatchRecord::Reset { revision, .. } | WatchRecord::Bookmark { revision } => Some(*revision),
        _ => id,
    };
    if own == id { Ok((record, id)) } else { Err(format!("an id that differs from the revision: {text}")) }
}

fn changed(data: &Value, environment: &str) -> Result<WatchedVersion, String> {
    let schema = match &data["schema"] {
        Value::Null => None,
        schema => {
            Some(SchemaRef { name: name(schema, "name")?.to_owned(), version: number(schema, "version")? })
        }
    };
    Ok(WatchedVersion {
        key: joined(environment, name(data, "key")?),
        version: number(data, "version")?,
        revision: number(data, "revision")?,
        schema,
        digest: data.get("content").map(digest),
    })
}
