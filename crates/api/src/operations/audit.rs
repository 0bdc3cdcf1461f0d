//! The operations on the audit.

use super::parameters::{AUDIT_SEARCH, AUDIT_START, PAGE_QUERY};
use super::refusals::{IDENTITY, IN_PROJECT, LIST};
use crate::operation::response::{BodyForm, BodySchema, status};
use crate::operation::{InCluster, InProject, operations};
use crate::{AuditEventsBody, AuditRecordBody, AuditResumptionBody, AuditVerificationBody, Code, List};

/// The refusals of the filter `actor`.
const ACTOR: &[Code] = &[Code::InvalidBody, Code::UserNotFound];

const RECORDS: &[BodyForm] = &[
    BodyForm::new("application/json", BodySchema::Declared),
    BodyForm::new("application/x-ndjson", BodySchema::Named("AuditRecordBody")),
    BodyForm::new("text/csv", BodySchema::Text),
];

operations! {
    tag "audit";

    /// Search the audit
    ///
    /// Newest first. With `Accept: application/x-ndjson` or `text/csv` the response is a file with every matching
    /// record, at most 100,000. In CSV, cells that a spreadsheet would read as a formula begin with an apostrophe.
    GET "/api/v1/audit"
    search_audit(InCluster) -> List<AuditRecordBody> {
        parameters: &[AUDIT_SEARCH, PAGE_QUERY],
        responses: &[status(200, "A page of audit records, or a file").content(RECORDS)],
        refusals: &[IDENTITY, ACTOR, LIST, &[Code::NotAcceptable, Code::Overloaded]],
    }

    /// Search the audit of a project
    ///
    /// As `GET /api/v1/audit`, with the records of the project only.
    GET "/api/v1/projects/{project}/audit"
    search_project_audit(InProject) -> List<AuditRecordBody> {
        parameters: &[AUDIT_SEARCH, PAGE_QUERY],
        responses: &[status(200, "A page of audit records, or a file").content(RECORDS)],
        refusals: &[IDENTITY, ACTOR, LIST, IN_PROJECT, &[Code::NotAcceptable, Code::Overloaded]],
    }

    /// Read the audit forwards
    ///
    /// Oldest first, without gaps or repetitions. One request examines at most 1000 records, and returns those that
    /// match. Store `cursor`, and repeat while `has_more` is true, even after an empty page. If a cursor is refused
    /// after a pruning or a restore, continue with `after=start`, and skip the records whose `head` you have.
    GET "/api/v1/audit/events"
    list_audit_events(InCluster) -> AuditEventsBody {
        parameters: &[AUDIT_START, AUDIT_SEARCH],
        responses: &[status(200, "The next records")],
        refusals: &[IDENTITY, ACTOR, &[Code::AuditCursorPruned, Code::AuditCursorUnknown]],
    }

    /// Read the audit of a project forwards
    ///
    /// As `GET /api/v1/audit/events`, with the records of the project only.
    GET "/api/v1/projects/{project}/audit/events"
    list_project_audit_events(InProject) -> AuditEventsBody {
        parameters: &[AUDIT_START, AUDIT_SEARCH],
        responses: &[status(200, "The next records")],
        refusals: &[IDENTITY, ACTOR, IN_PROJECT, &[Code::AuditCursorPruned, Code::AuditCursorUnknown]],
    }

    /// Verify the hash chain of the audit
    ///
    /// Starts at the oldest record. The `head` of each record is a hash of the record and the previous `head`. If the
    /// chain is intact but the audit has stopped, the response is `audit_stopped`.
    GET "/api/v1/audit/verification"
    verify_audit(InCluster) -> AuditVerificationBody {
        responses: &[status(200, "The result")],
        refusals: &[IDENTITY, &[Code::AuditStopped]],
    }

    /// Resume a stopped audit
    ///
    /// The audit stops if another cluster has used the identity database. It continues after the last change that it has
    /// of this cluster. The roles in projects and environments that this cluster lacks are removed. Refused while the other
    /// cluster runs.
    POST "/api/v1/audit/resume"
    resume_audit(InCluster) -> AuditResumptionBody {
        responses: &[status(200, "The result")],
        refusals: &[IDENTITY, &[Code::AuditStopped, Code::Overloaded]],
    }
}
