//! Events: an operation of a client, its outcome, and its start and end.

use crate::operation::{Operation, Part, SchemaRef};
use serde::{Deserialize, Serialize};

/// An operation of a client.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Event {
    /// The number of the operation, in order of start.
    pub number: usize,
    pub client: usize,
    /// The name of the node. If the pages of a list came from several nodes, their names are joined by `+`.
    pub node: String,
    /// The start, by the recorder's counter.
    pub begin: u64,
    /// The end; `None` if the driver dropped the operation.
    pub end: Option<u64>,
    /// The number of the idempotency key, which all attempts of one request share.
    pub token: Option<u64>,
    /// Whether the response states that it is a replay.
    pub replayed: bool,
    pub operation: Operation,
    pub outcome: Outcome,
}

/// Metadata of a version.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Meta {
    /// The revision that made it.
    pub revision: u64,
    /// The schema version it was checked against.
    pub schema: Option<SchemaRef>,
    /// The change message; the serial number for changes by this crate.
    pub message: String,
}

/// A version of a config in a response.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ReturnedVersion {
    pub key: String,
    pub version: u64,
    /// The metadata; `None` for a bare document.
    pub meta: Option<Meta>,
    /// The kind of change; only in histories.
    pub kind: Option<String>,
    /// SHA-256 of the document's compact text; `None` in lists without documents, and for deletions.
    pub digest: Option<String>,
}

/// A page of a list.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Page {
    /// The stated revision.
    pub revision: u64,
    pub items: Vec<ReturnedVersion>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// There is no response yet. If the test driver dropped the operation, there never will be one.
    Pending,
    /// The change was acknowledged.
    Written {
        revision: u64,
        /// The config after the change; `None` for a deletion.
        shown: Option<ReturnedVersion>,
    },
    /// The schema version was registered.
    Registered {
        revision: u64,
        version: u64,
        /// SHA-256 of the schema's compact text.
        digest: String,
    },
    /// The transaction was applied.
    Transacted {
        revision: u64,
        /// For each part: the config and its version afterwards.
        versions: Vec<(String, u64)>,
    },
    /// A config or a version of it.
    Found {
        /// The revision that the response reflects.
        revision: u64,
        shown: ReturnedVersion,
    },
    /// Not modified.
    Unchanged {
        /// The revision that the response reflects.
        revision: u64,
        /// The version that the client has.
        version: u64,
    },
    /// A list or its first pages.
    Listed {
        pages: Vec<Page>,
        /// Whether the last page was reached.
        complete: bool,
    },
    /// Refused: the response promises that nothing was changed.
    Refused {
        status: u16,
        /// The stable code.
        code: String,
        /// The revision that the response reflects, if stated.
        revision: Option<u64>,
        /// The current version (412).
        current: Option<u64>,
        /// The index of the refused part of a transaction, from 0.
        part: Option<usize>,
        /// Documents that violate a schema version, with their versions.
        failures: Vec<(String, u64)>,
    },
    /// The change may or may not have been applied, or the read has no response.
    Unknown {
        /// The reason, as text.
        why: String,
    },
    /// The request did not reach a server.
    Unsent {
        /// The reason, as text.
        why: String,
    },
    /// A response that the API description does not permit. A change may or may not have been applied.
    Odd {
        status: u16,
        /// The error, as text.
        why: String,
    },
}

impl Event {
    /// The event as one line of JSON.
    pub fn line(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Whether this attempt may have made the change.
    pub(crate) fn may_have_happened(&self) -> bool {
        self.operation.is_change() && (self.outcome.is_unknown() || self.outcome.is_acknowledged())
    }

    /// The key of the config that the response is about.
    pub(crate) fn subject(&self) -> Option<&str> {
        match (&self.operation, &self.outcome) {
            (Operation::Transact { parts, .. }, Outcome::Refused { part: Some(at), .. }) => {
                parts.get(*at).map(Part::key)
            }
            (operation, _) => operation.key(),
        }
    }
}

impl Outcome {
    /// The revision that the response reflects.
    pub fn revision(&self) -> Option<u64> {
        match self {
            Self::Written { revision, .. }
            | Self::Registered { revision, .. }
            | Self::Transacted { revision, .. }
            | Self::Found { revision, .. }
            | Self::Unchanged { revision, .. } => Some(*revision),
            Self::Listed { pages, .. } => pages.first().map(|page| page.revision),
            Self::Refused { revision, .. } => *revision,
            Self::Pending | Self::Unknown { .. } | Self::Unsent { .. } | Self::Odd { .. } => None,
        }
    }

    /// Whether a change with this outcome may have been applied although it was not acknowledged.
    pub fn is_unknown(&self) -> bool {
        matches!(self, Self::Pending | Self::Unknown { .. } | Self::Odd { .. })
    }

    /// Whether the change was acknowledged.
    pub fn is_acknowledged(&self) -> bool {
        matches!(self, Self::Written { .. } | Self::Registered { .. } | Self::Transacted { .. })
    }
}
