//! Reads the audit records of a few actions, without reading the many others.

use crate::ports::identity::{
    AuditLog, AuditOutcome, AuditQuery, AuditRecord, IdentityError, NewAuditRecord,
};
use domain::{ChangeAction, Revision};
use serde_json::Value;

/// Records that are read at a time.
const RECORDS_BATCH: u32 = 500;

/// The changes with these actions after a revision, the oldest first. Refused attempts are left out.
pub(super) async fn changes_after(
    log: &dyn AuditLog,
    actions: &[ChangeAction],
    after: Revision,
) -> Result<Vec<NewAuditRecord>, IdentityError> {
    let mut found = Vec::new();
    for action in actions {
        let query = AuditQuery {
            action: Some(action.as_str().to_owned()),
            outcome: Some(AuditOutcome::Success),
            ..AuditQuery::default()
        };
        found.extend(newest_first(log, &query, after).await?);
    }
    found.sort_by_key(|stored| stored.number);
    Ok(found.into_iter().map(|stored| stored.record).filter(|record| record.revision.is_some()).collect())
}

/// The matching records. Stops at the first one with a revision up to `after`.
pub(super) async fn newest_first(
    log: &dyn AuditLog,
    query: &AuditQuery,
    after: Revision,
) -> Result<Vec<AuditRecord>, IdentityError> {
    let mut found: Vec<AuditRecord> = Vec::new();
    loop {
        let page = log.search(query, found.last().map(|stored| stored.number), RECORDS_BATCH).await?;
        if page.is_empty() {
            return Ok(found);
        }
        for stored in page {
            if stored.record.revision.is_some_and(|(revision, _)| revision <= after) {
                return Ok(found);
            }
            found.push(stored);
        }
    }
}

/// A text in the details of a record.
pub(super) fn detail(record: &NewAuditRecord, name: &str) -> Option<String> {
    let details: Value = serde_json::from_str(&record.detail).ok()?;
    details.get(name)?.as_str().map(str::to_owned)
}
