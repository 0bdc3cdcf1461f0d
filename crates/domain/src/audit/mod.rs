//! The audit chain: one entry for each accepted command, linked by hashes.
//!
//! An entry's record is canonical JSON (RFC 8785): sorted fields, no spaces. No further normalisation is needed,
//! because all field names are ASCII and all numbers are integers. Documents appear only as digests.
//! `head = SHA-256(0x01 || previous head || record)`; the first previous head is 32 zero bytes.
//! Equal heads at equal revisions mean equal histories.

pub(crate) mod change;
pub(crate) mod reader;

use crate::upgrade::era::Era;
use crate::{
    Actor, ChainAnchor, ChangeAction, ChangeEvent, Commit, Digest, Event, Revision, Timestamp, TraceId,
};
use change::AuditChange;
use serde::{Deserialize, Serialize, Serializer};
use std::net::IpAddr;

/// The prefix that separates chain digests from other uses of SHA-256.
const CHAIN_DOMAIN: &[u8] = &[0x01];

/// The size of the record of one write.
const RECORD_BYTES_EXPECTED: usize = 640;

/// Maximum number of configs that the record of a proposal names. A replay needs this number unchanged.
const PROPOSED_CONFIGS_MAX: usize = 100;

/// One entry of the chain.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AuditEntry {
    /// The revision of the command.
    pub revision: Revision,
    /// The record as canonical JSON text.
    pub record: String,
    /// The head of the chain after this entry.
    pub head: Digest,
}

impl AuditEntry {
    /// Creates the entry for `committed`, chained to the head `previous`, as this format version records it.
    pub fn seal(previous: Digest, committed: &Commit, format_version: u32) -> Self {
        let record = canonical(committed, format_version);
        let head = link(previous, &record);
        Self { revision: committed.revision, record, head }
    }

    /// Whether this entry is unaltered and its predecessor's head is `previous`.
    pub fn follows(&self, previous: Digest) -> bool {
        link(previous, &self.record) == self.head
    }

    /// The recorded time of the command; `None` if the record is malformed.
    pub fn at(&self) -> Option<Timestamp> {
        #[derive(Deserialize)]
        struct EntryTime {
            at: Timestamp,
        }
        serde_json::from_str(&self.record).ok().map(|EntryTime { at }| at)
    }

    /// Whether this entry records the pruning that set this anchor. No text of a user can imitate that change, because
    /// the quotes in texts are escaped.
    pub fn records_anchor(&self, through: ChainAnchor) -> bool {
        self.record.contains(ChangeAction::AuditPrune.as_str())
            && serde_json::to_string(&change(&Event::AuditPruned { through }))
                .is_ok_and(|change| self.record.contains(&change))
    }
}

fn change(event: &Event) -> Option<AuditChange<'_>> {
    event.rules(|rules| rules.audit())
}

/// The change of an event, with only what every member of this format version records.
fn recorded_change<'a>(event: &'a Event, committed: &Commit, format_version: u32) -> Option<AuditChange<'a>> {
    let mut change = change(event)?.under(committed.rules);
    if let Event::ApiKeyRotated(secret) = event
        && Era::of_version(format_version).records_overlaps()
    {
        change.overlap_ms = Some(secret.previous_until.map_or(0, |end| end.0.saturating_sub(committed.at.0)));
    }
    if let Event::Change(ChangeEvent::Submitted { request, .. }) = event
        && Era::of_version(format_version).records_proposed_configs()
    {
        change.config_count = Some(request.layers().count()).filter(|count| *count > 0);
        let names = request.layers().map(|id| format!("{}/{}", id.environment, id.key));
        change.configs = names.take(PROPOSED_CONFIGS_MAX).collect();
    }
    if change.author.is_some() && Era::of_version(format_version).attributes_to_authors() {
        change.applied_by = Some(committed.actor.to_string());
    }
    Some(change)
}

fn link(previous: Digest, record: &str) -> Digest {
    Digest::of(&[CHAIN_DOMAIN, &previous.0, record.as_bytes()])
}

/// The content of an entry. The fields are in alphabetical order, as canonical JSON requires.
#[derive(Serialize)]
struct EntryContent<'a> {
    #[serde(serialize_with = "as_text")]
    actor: &'a Actor,
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<IpAddr>,
    #[serde(skip_serializing_if = "Option::is_none")]
    address_digest: Option<Digest>,
    at: i64,
    changes: RecordedChanges<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<&'a str>,
    request_id: &'a str,
    revision: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace_id: Option<&'a TraceId>,
}

fn as_text<S: Serializer>(actor: &Actor, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(actor)
}

/// The changes of a commit. Each is large, so they are built one at a time while they are written.
struct RecordedChanges<'a> {
    committed: &'a Commit,
    format_version: u32,
}

impl Serialize for RecordedChanges<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { committed, format_version } = *self;
        serializer.collect_seq(
            committed.events.iter().filter_map(|event| recorded_change(event, committed, format_version)),
        )
    }
}

fn canonical(committed: &Commit, format_version: u32) -> String {
    let record = EntryContent {
        actor: &committed.actor,
        address: committed.provenance.address,
        address_digest: committed.provenance.address_digest,
        at: committed.at.0,
        changes: RecordedChanges { committed, format_version },
        message: committed.provenance.message.as_ref().map(crate::Message::as_str),
        request_id: committed.request_id.as_str(),
        revision: committed.revision.0,
        trace_id: committed.provenance.trace_id.as_ref(),
    };
    let mut text = Vec::with_capacity(RECORD_BYTES_EXPECTED);
    serde_json::to_writer(&mut text, &record).expect("strings and integers always serialise");
    String::from_utf8(text).expect("JSON is UTF-8")
}
