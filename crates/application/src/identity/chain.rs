//! The hash chain of audit records: each record has a head, which is the hash of the previous head and the record.
//!
//! The anchor is a checkpoint of the chain's start and end in the replicated state. It reveals removed records.

use super::personal_values::first_altered;
use crate::ports::identity::{
    AuditLog, AuditRecord, ChainPage, ChainPosition, IdentityError, NewAuditRecord,
};
use domain::{AuditAnchor, Digest};
use serde::Serialize;

/// Records that the verification reads at a time.
const VERIFY_BATCH_MAX: u32 = 1000;
/// The size of the canonical form of one write.
const RECORD_BYTES_EXPECTED: usize = 640;

/// The canonical form of a record: JSON without white space, members in this (alphabetical) order.
#[derive(Serialize)]
struct Canonical<'a> {
    action: &'a str,
    actor: &'a str,
    address: &'a str,
    at: i64,
    detail: &'a str,
    number: u64,
    outcome: &'static str,
    project: Option<&'a str>,
    request_id: &'a str,
    resource: &'a str,
    revision: Option<(u64, u32)>,
    trace_id: &'a str,
    user_agent: &'a str,
}

/// Computes the head of the record with this number from the previous head.
pub fn next_head(before: Digest, number: u64, record: &NewAuditRecord) -> Digest {
    let canonical = Canonical {
        action: &record.action,
        actor: &record.actor,
        address: &record.address,
        at: record.at.0,
        detail: &record.detail,
        number,
        outcome: record.outcome.as_str(),
        project: record.project.as_deref(),
        request_id: &record.request_id,
        resource: &record.resource,
        revision: record.revision.map(|(revision, index)| (revision.0, index)),
        trace_id: &record.trace_id,
        user_agent: &record.user_agent,
    };
    let mut text = Vec::with_capacity(RECORD_BYTES_EXPECTED);
    serde_json::to_writer(&mut text, &canonical).expect("strings and integers always serialise");
    Digest::of(&[&[1], &before.0, &text])
}

/// The result of verifying the chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ChainVerification {
    /// The number of verified records.
    pub records: u64,
    /// The first record that is missing or does not match the chain; `None` if all records match.
    pub first_bad: Option<u64>,
    /// The last verified record, or the last pruned record if no record was verified.
    pub last: ChainPosition,
}

/// Verifies the chain from its oldest record to its end. Concurrent writes and pruning are allowed. With an anchor, the
/// log must contain every record after `anchor.cut`, up to `anchor.end`.
pub async fn verify_audit(
    log: &dyn AuditLog,
    anchor: Option<&AuditAnchor>,
) -> Result<ChainVerification, IdentityError> {
    let mut last = ChainPosition::default();
    let mut records = 0;
    loop {
        let page = log.chain(last.number + 1, VERIFY_BATCH_MAX).await?;
        if page.pruned.number > last.number {
            last = page.pruned;
            if let Some(missing) = anchor.and_then(|anchor| missing(anchor, last)) {
                return Ok(ChainVerification { records, first_bad: Some(missing), last });
            }
        }

        let altered = first_altered(log, &page.records).await?;
        for record in &page.records {
            let contradicts_anchor = anchor
                .is_some_and(|anchor| record.number == anchor.end.number && record.head != anchor.end.head);
            if contradicts_anchor || altered == Some(record.number) || !follows(last, record) {
                return Ok(ChainVerification { records, first_bad: Some(last.number + 1), last });
            }
            last = ChainPosition { number: record.number, head: record.head };
            records += 1;
        }

        if page.records.is_empty() {
            // Removing the newest records leaves no gap in the numbers. Only the stored end position or the anchor
            // reveals the removal.
            let first_bad = match page.end {
                end if end.number < last.number => Some(end.number + 1),
                end if end.number == last.number && end.head != last.head => Some(end.number),
                end if end.number > last.number => Some(last.number + 1),
                end => anchor.filter(|anchor| end.number < anchor.end.number).map(|_| end.number + 1),
            };
            return Ok(ChainVerification { records, first_bad, last });
        }
    }
}

/// Compares `pruned`, the last pruned record, with the anchor. If more records were pruned than the anchor allows,
/// returns the number of the first of them. If the head of `pruned` differs from the anchor, returns its number.
fn missing(anchor: &AuditAnchor, pruned: ChainPosition) -> Option<u64> {
    if pruned.number > anchor.cut.number {
        return Some(anchor.cut.number + 1);
    }
    (pruned.number == anchor.cut.number && pruned.head != anchor.cut.head).then_some(pruned.number)
}

/// Whether the start and the end of the log agree with the anchor.
pub(super) fn holds(anchor: &AuditAnchor, page: &ChainPage) -> bool {
    let cut = missing(anchor, page.pruned);
    let end = page.end;
    cut.is_none() && (end == anchor.end || end.number > anchor.end.number)
}

pub(super) fn follows(last: ChainPosition, record: &AuditRecord) -> bool {
    record.number == last.number + 1 && record.head == next_head(last.head, record.number, &record.record)
}
