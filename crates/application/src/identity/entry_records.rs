//! Turns an entry of the replicated audit chain into records of the audit log.
//!
//! The audit log has a chain of its own, which an older copy of the database must reach again. So an entry must give the
//! same bytes in every release: the details of a record are JSON with sorted members, at every depth.

use super::personal_values::DIGESTS;
use crate::error::Error;
use crate::ports::identity::{ActionName, ActorName, AuditOutcome, NewAuditRecord};
use domain::{AuditEntry, ChangeAction, Revision, Timestamp};
use serde::{Deserialize, Serialize, Serializer, ser};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The size of the details of one write.
const DETAIL_BYTES_EXPECTED: usize = 192;

#[derive(Debug, thiserror::Error)]
#[error("the audit entry of revision {0} cannot be read")]
struct UnreadableEntry(Revision, #[source] serde_json::Error);

/// The record of an entry, in the form of [`domain::audit`].
#[derive(Deserialize)]
struct ChainRecord<'a> {
    #[serde(borrow)]
    actor: Cow<'a, str>,
    #[serde(borrow, default)]
    address: Cow<'a, str>,
    address_digest: Option<String>,
    at: i64,
    #[serde(borrow)]
    changes: Vec<ChangeMembers<'a>>,
    #[serde(borrow, default)]
    message: Option<&'a RawValue>,
    #[serde(borrow)]
    request_id: Cow<'a, str>,
    #[serde(borrow, default)]
    trace_id: Cow<'a, str>,
}

type ChangeMembers<'a> = BTreeMap<&'a str, &'a RawValue>;

/// What the records of a request's changes say about it.
struct AppliedRequest<'a> {
    author: String,
    number: Box<RawValue>,
    approvers: &'a RawValue,
    applied_by: &'a RawValue,
}

impl<'a> AppliedRequest<'a> {
    /// `None` unless the change has `applied_by`. Older entries lack it.
    fn of(change: &ChangeMembers<'a>) -> Option<Self> {
        let applied_by = change.get("applied_by")?;
        let number: u64 = text(change.get("resource")?)?.rsplit('/').next()?.parse().ok()?;
        Some(Self {
            author: text(change.get("author")?)?,
            number: to_raw_value(&number).ok()?,
            approvers: change.get("approvers")?,
            applied_by,
        })
    }

    fn details(&self) -> [(&str, &RawValue); 3] {
        [("change_request", &self.number), ("approvers", self.approvers), ("applied_by", self.applied_by)]
    }
}

/// One audit record for each change in an entry.
pub(super) fn records_of(entry: &AuditEntry) -> Result<Vec<NewAuditRecord>, Error> {
    read(entry).map_err(|source| Error::Internal(Box::new(UnreadableEntry(entry.revision, source))))
}

fn read(entry: &AuditEntry) -> serde_json::Result<Vec<NewAuditRecord>> {
    let record: ChainRecord<'_> = serde_json::from_str(&entry.record)?;
    let applied = record.changes.iter().rev().find_map(AppliedRequest::of);
    let digests =
        record.address_digest.map(|digest| to_raw_value(&json!({ "address": digest }))).transpose()?;

    let mut records = Vec::with_capacity(record.changes.len());
    for (change, index) in record.changes.into_iter().zip(0..) {
        let mut change: ChangeMembers<'_> = change;
        let action = change.remove("action").and_then(text).unwrap_or_default();
        let resource = change.remove("resource").and_then(text).unwrap_or_default();
        let known_action = ChangeAction::parse(&action);
        if let Some(message) = record.message {
            change.entry("message").or_insert(message);
        }

        // Whoever applies a request only carries it out. The address is theirs, so it stays with `change.apply`.
        let request = applied.as_ref().filter(|_| known_action.is_some_and(ChangeAction::is_by_author));
        change.extend(request.into_iter().flat_map(AppliedRequest::details));
        let actor = request.map_or(&*record.actor, |request| &request.author);
        let is_sender = actor == record.actor;
        if let Some(digests) = digests.as_deref().filter(|_| is_sender) {
            change.insert(DIGESTS, digests);
        }

        records.push(NewAuditRecord {
            at: Timestamp(record.at),
            actor: ActorName::stored(actor),
            address: if is_sender { record.address.as_ref().to_owned() } else { String::new() },
            user_agent: String::new(),
            project: known_action.and_then(|action| action.project_of(&resource).map(str::to_owned)),
            action: ActionName::stored(action),
            resource,
            outcome: AuditOutcome::Success,
            request_id: record.request_id.as_ref().to_owned(),
            trace_id: record.trace_id.as_ref().to_owned(),
            revision: Some((entry.revision, index)),
            detail: detail(&change)?,
        });
    }
    Ok(records)
}

/// `None` unless the value is a string.
fn text(value: &RawValue) -> Option<String> {
    serde_json::from_str(value.get()).ok()
}

fn detail(change: &ChangeMembers<'_>) -> serde_json::Result<String> {
    let mut text = Vec::with_capacity(DETAIL_BYTES_EXPECTED);
    let members = change.iter().map(|(name, value)| (name, SortedValue(value)));
    serde_json::Serializer::new(&mut text).collect_map(members)?;
    Ok(String::from_utf8(text).expect("JSON is UTF-8"))
}

/// Is written as its [`Value`] would be.
struct SortedValue<'a>(&'a RawValue);

impl Serialize for SortedValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let text = self.0.get();
        // A string without escapes has only one form.
        if text.starts_with('"') && !text.contains('\\') {
            return self.0.serialize(serializer);
        }
        serde_json::from_str::<Value>(text).map_err(ser::Error::custom)?.serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn details_are_sorted_at_every_depth_and_have_one_form_of_escapes() {
        let record = r#"{"actor":"user:ann","address_digest":"d1","at":5,"changes":[
            {"action":"policy.set","resource":"shop/prod","policy":{"z":[{"b":1,"a":null}],"a":"\u00e9"},"kind":"é"},
            {"action":"config.put","resource":"shop/prod/a","message":"\"\u0041\"\n","version":2}
        ],"message":"why","request_id":"r"}"#;
        let entry =
            AuditEntry { revision: Revision(7), record: record.to_owned(), head: domain::Digest::default() };
        let details: Vec<_> =
            records_of(&entry).expect("readable").into_iter().map(|record| record.detail).collect();
        assert_eq!(
            details,
            [
                r#"{"kind":"é","message":"why","personal":{"address":"d1"},"policy":{"a":"é","z":[{"a":null,"b":1}]}}"#,
                r#"{"message":"\"A\"\n","personal":{"address":"d1"},"version":2}"#,
            ]
        );
    }
}
