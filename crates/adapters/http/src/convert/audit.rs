//! Bodies of audit records, as JSON and as CSV.

use crate::times::rfc3339;
use application::identity::ChainVerification;
use application::ports::identity::AuditRecord;
use guardian_api::{AuditRecordBody, AuditVerificationBody};

pub(crate) fn audit_record_body(stored: &AuditRecord) -> AuditRecordBody {
    let record = &stored.record;
    AuditRecordBody {
        number: stored.number,
        created_at: rfc3339(record.at),
        actor: record.actor.to_string(),
        actor_email: None,
        actor_name: None,
        address: record.address.clone(),
        user_agent: record.user_agent.clone(),
        action: record.action.to_string(),
        resource: record.resource.clone(),
        project: record.project.clone(),
        outcome: record.outcome.as_str().to_owned(),
        request_id: record.request_id.clone(),
        trace_id: record.trace_id.clone(),
        revision: record.revision.map(|(revision, _)| revision.0),
        detail: serde_json::from_str(&record.detail).unwrap_or_default(),
        head: stored.head.to_string(),
    }
}

pub(crate) fn verified_body(found: ChainVerification) -> AuditVerificationBody {
    AuditVerificationBody {
        intact: found.first_bad.is_none(),
        records: found.records,
        first_bad: found.first_bad,
        head: found.last.head.to_string(),
    }
}

/// The header row.
pub(crate) const CSV_HEAD: &str = "number,created_at,actor,address,user_agent,action,resource,project,outcome,request_id,trace_id,revision,detail,head,actor_email,actor_name\r\n";

/// Appends the record as a row (RFC 4180).
pub(crate) fn write_csv(body: &AuditRecordBody, row: &mut String) {
    let number = body.number.to_string();
    let revision = body.revision.map_or_default(|revision| revision.to_string());
    let detail = body.detail.to_string();
    let cells = [
        &number,
        &body.created_at,
        &body.actor,
        &body.address,
        &body.user_agent,
        &body.action,
        &body.resource,
        body.project.as_deref().unwrap_or_default(),
        &body.outcome,
        &body.request_id,
        &body.trace_id,
        &revision,
        &detail,
        &body.head,
        body.actor_email.as_deref().unwrap_or_default(),
        body.actor_name.as_deref().unwrap_or_default(),
    ];
    for (at, cell) in cells.into_iter().enumerate() {
        if at > 0 {
            row.push(',');
        }
        write_cell(cell, row);
    }
    row.push_str("\r\n");
}

/// Appends a quoted cell. Audit records contain client input, so text that looks like a spreadsheet formula is prefixed
/// with an apostrophe.
fn write_cell(text: &str, row: &mut String) {
    row.push('"');
    let formula =
        text.trim_start().starts_with(['=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}']);
    if formula || text.starts_with(['\t', '\r', '\n']) {
        row.push('\'');
    }
    for letter in text.chars() {
        if letter == '"' {
            row.push('"');
        }
        row.push(letter);
    }
    row.push('"');
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, cell: &str) {
        let mut row = String::new();
        write_cell(text, &mut row);
        assert_eq!(row, cell, "{text:?}");
    }

    #[test]
    fn cells_cannot_be_formulas() {
        check("plain", "\"plain\"");
        check("say \"a,b\"", "\"say \"\"a,b\"\"\"");
        check("=HYPERLINK(1)", "\"'=HYPERLINK(1)\"");
        check("  =1", "\"'  =1\"");
        check("@SUM(A1)", "\"'@SUM(A1)\"");
        check("-1", "\"'-1\"");
        check("\t=1", "\"'\t=1\"");
        check("\u{ff1d}1", "\"'\u{ff1d}1\"");
        check("a=1", "\"a=1\"");
    }
}
