//! The audit: paged search, forward reads and file export.

use super::actors::add_emails;
use crate::convert::audit::{CSV_HEAD, audit_record_body, verified_body, write_csv};
use crate::export_stream;
use crate::extract::{AuditFormat, AuditSearch, AuditStart, Caller, PageQuery, ProjectPath, Query};
use crate::openapi::{COMMON, IDENTITY, IN_PROJECT, LIST, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::tenant_limits::ExportSlot;
use application::RequestContext;
use application::identity::{Audit, BulkRead, StreamStart, UnversionedPage};
use application::ports::Freshness;
use application::ports::identity::{AuditCursor, AuditQuery, AuditRecord};
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use bytes::Bytes;
use domain::ProjectName;
use guardian_api::{AuditEventsBody, AuditRecordBody, AuditResumptionBody, AuditVerificationBody, List};
use http::header::CONTENT_DISPOSITION;
use http::{HeaderValue, StatusCode, Uri};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

/// Maximum number of records in a file.
const FILE_RECORDS_MAX: usize = 100_000;
/// Records per read.
const BATCH: u32 = 1000;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(search_audit))
        .routes(routes!(search_project_audit))
        .routes(routes!(list_audit_events))
        .routes(routes!(list_project_audit_events))
        .routes(routes!(verify_audit))
        .routes(routes!(resume_audit))
}

/// The refusals of the filter `actor`.
const ACTOR: &[Code] = &[Code::InvalidBody, Code::UserNotFound];

refusals! {
    SearchRefusals: COMMON, IDENTITY, ACTOR, LIST, &[Code::NotAcceptable, Code::Overloaded];
    ProjectSearchRefusals: COMMON, IDENTITY, ACTOR, LIST, IN_PROJECT, &[Code::NotAcceptable, Code::Overloaded];
    EventRefusals: COMMON, IDENTITY, ACTOR, &[Code::AuditCursorPruned, Code::AuditCursorUnknown];
    ProjectEventRefusals: COMMON, IDENTITY, ACTOR, IN_PROJECT, &[Code::AuditCursorPruned, Code::AuditCursorUnknown];
    VerifyRefusals: COMMON, IDENTITY, &[Code::AuditStopped];
    ResumeRefusals: COMMON, IDENTITY, &[Code::AuditStopped, Code::Overloaded];
}

/// Search the audit
///
/// Newest first. With `Accept: application/x-ndjson` or `text/csv` the response is a file with every matching
/// record, at most 100,000. In CSV, cells that a spreadsheet would read as a formula begin with an apostrophe.
#[utoipa::path(get, path = "/api/v1/audit", tag = "audit", params(AuditSearch, PageQuery),
    responses((status = 200, description = "A page of audit records, or a file", content(
        (List<AuditRecordBody> = "application/json"), (AuditRecordBody = "application/x-ndjson"),
        (String = "text/csv"))), SearchRefusals))]
async fn search_audit(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    form: AuditFormat,
    Query(search): Query<AuditSearch>,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    answer(&api, ctx, &uri, form, &search, &page, None).await
}

/// Search the audit of a project
///
/// As `GET /api/v1/audit`, with the records of the project only.
#[utoipa::path(get, path = "/api/v1/projects/{project}/audit", tag = "audit",
    params(ProjectPath, AuditSearch, PageQuery),
    responses((status = 200, description = "A page of audit records, or a file", content(
        (List<AuditRecordBody> = "application/json"), (AuditRecordBody = "application/x-ndjson"),
        (String = "text/csv"))), ProjectSearchRefusals))]
async fn search_project_audit(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    form: AuditFormat,
    Query(search): Query<AuditSearch>,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    answer(&api, ctx, &uri, form, &search, &page, Some(&path.project)).await
}

/// Read the audit forwards
///
/// Oldest first, without gaps or repetitions. One request examines at most 1000 records, and returns those that match.
#[utoipa::path(get, path = "/api/v1/audit/events", tag = "audit", params(AuditStart, AuditSearch),
    responses((status = 200, description = "The next records", body = AuditEventsBody), EventRefusals))]
async fn list_audit_events(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(start): Query<AuditStart>,
    Query(search): Query<AuditSearch>,
) -> Result<Response, Problem> {
    events(&api, &ctx, &uri, start.after, &search, None).await
}

/// Read the audit of a project forwards
///
/// As `GET /api/v1/audit/events`, with the records of the project only.
#[utoipa::path(get, path = "/api/v1/projects/{project}/audit/events", tag = "audit",
    params(ProjectPath, AuditStart, AuditSearch),
    responses((status = 200, description = "The next records", body = AuditEventsBody), ProjectEventRefusals))]
async fn list_project_audit_events(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(start): Query<AuditStart>,
    Query(search): Query<AuditSearch>,
) -> Result<Response, Problem> {
    events(&api, &ctx, &uri, start.after, &search, Some(&path.project)).await
}

async fn events(
    api: &Api,
    ctx: &RequestContext,
    uri: &Uri,
    start: StreamStart,
    search: &AuditSearch,
    project: Option<&ProjectName>,
) -> Result<Response, Problem> {
    let audit = &api.app.identity()?.audit;
    let batch = audit.events(ctx, search.query(project), start).await?;
    // Only the beginning is audited. Otherwise each read would make the record for the next one.
    if !matches!(start, StreamStart::After(_)) {
        audit
            .record_bulk_read(ctx, BulkRead::Audit(uri.query().unwrap_or_default().to_owned()), project)
            .await;
    }
    let items = named_bodies(api, ctx, project, &batch.records).await;
    let body = AuditEventsBody { items, cursor: batch.cursor.to_string(), has_more: batch.has_more };
    Ok(Reply::json(StatusCode::OK, &body)?.compressible().done())
}

/// Verify the hash chain of the audit
///
/// Starts at the oldest record. The `head` of each record is a hash of the record and the previous `head`. If the
/// chain is intact but the audit has stopped, the response is `audit_stopped`.
#[utoipa::path(get, path = "/api/v1/audit/verification", tag = "audit",
    responses((status = 200, description = "The result", body = AuditVerificationBody), VerifyRefusals))]
async fn verify_audit(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let found = api.app.identity()?.audit.verify(&ctx).await?;
    Ok(Reply::json(StatusCode::OK, &verified_body(found))?.done())
}

/// Resume a stopped audit
///
/// The audit stops if another cluster has used the identity database. It continues after the last change that it has
/// of this cluster. The roles in projects and environments that this cluster lacks are removed. Refused while the other
/// cluster runs.
#[utoipa::path(post, path = "/api/v1/audit/resume", tag = "audit",
    responses((status = 200, description = "The result", body = AuditResumptionBody), ResumeRefusals))]
async fn resume_audit(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let resumed = api.app.identity()?.audit.resume(&ctx).await?;
    let body = AuditResumptionBody {
        was_stopped: resumed.was_stopped,
        after_revision: resumed.after.0,
        foreign_scopes: resumed.foreign_scopes,
    };
    Ok(Reply::json(StatusCode::OK, &body)?.done())
}

async fn answer(
    api: &Api,
    ctx: RequestContext,
    uri: &Uri,
    form: AuditFormat,
    search: &AuditSearch,
    page: &PageQuery,
    project: Option<&ProjectName>,
) -> Result<Response, Problem> {
    let audit = api.app.identity()?.audit.clone();
    let query = search.query(project);

    if form != AuditFormat::Json {
        let slot = api.transfer_slots.export(&ctx.actor, None)?;
        // The first batch is read before the response begins, so that a refusal still gets its own status.
        let first = audit.search(&ctx, query.clone(), None, BATCH).await?;
        audit
            .record_bulk_read(&ctx, BulkRead::AuditFile(uri.query().unwrap_or_default().to_owned()), project)
            .await;
        let (api, project) = (api.clone(), project.cloned());
        return Ok(file(
            form,
            slot,
            AuditExport { api, audit, project, ctx, query, next: Some(first), sent: 0 },
        ));
    }

    let list = Listing::new(uri.path(), &format!("{query:?}"));
    let (size, before) = list.plain(page, |text| text.parse::<AuditCursor>().ok())?;
    let first = before.is_none();
    let records = audit.search(&ctx, query, before, size).await?;
    // Only the first page is audited; later pages belong to the same read.
    if first {
        audit
            .record_bulk_read(&ctx, BulkRead::Audit(uri.query().unwrap_or_default().to_owned()), project)
            .await;
    }

    let items = named_bodies(api, &ctx, project, &records.items).await;
    list.plain_answer(items, records.next.map(|cursor| cursor.to_string()).as_deref())
}

/// The records with the addresses and names of their actors, as far as the caller may see them.
async fn named_bodies(
    api: &Api,
    ctx: &RequestContext,
    project: Option<&ProjectName>,
    records: &[AuditRecord],
) -> Vec<AuditRecordBody> {
    let mut items: Vec<AuditRecordBody> = records.iter().map(audit_record_body).collect();
    add_emails(api, ctx, project, Freshness::LINEARIZABLE, &mut items).await;

    // In the audit of the platform, an API key is looked up in the project of its record.
    let mut actors: BTreeMap<Option<String>, Vec<&mut AuditRecordBody>> = BTreeMap::new();
    for item in &mut items {
        actors.entry(item.project.clone()).or_default().push(item);
    }
    for (project, items) in actors {
        let project = project.and_then(|name| ProjectName::parse(&name).ok());
        let actors = items.iter().map(|item| item.actor.as_str()).collect();
        let names = api.app.overview.key_names(ctx, project.as_ref(), Freshness::LINEARIZABLE, actors).await;
        for item in items {
            item.actor_name = names.get(&item.actor).cloned();
        }
    }
    items
}

/// The state of a file export.
struct AuditExport {
    api: Api,
    audit: Audit,
    project: Option<ProjectName>,
    ctx: RequestContext,
    query: AuditQuery,
    /// The batch to send next; `None` at the end.
    next: Option<UnversionedPage<AuditRecord, AuditCursor>>,
    sent: usize,
}

/// The response with a file.
fn file(form: AuditFormat, slot: ExportSlot, export: AuditExport) -> Response {
    let chunks = futures::stream::try_unfold(export, move |mut export| async move {
        let Some(batch) = export.next.take() else { return Ok::<_, io::Error>(None) };

        let mut text = String::new();
        if form == AuditFormat::Csv && export.sent == 0 {
            text.push_str(CSV_HEAD);
        }
        for body in named_bodies(&export.api, &export.ctx, export.project.as_ref(), &batch.items).await {
            if form == AuditFormat::Csv {
                write_csv(&body, &mut text);
            } else {
                let line = serde_json::to_string(&body).map_err(io::Error::other)?;
                writeln!(text, "{line}").map_err(io::Error::other)?;
            }
        }

        export.sent += batch.items.len();
        if let Some(before) = batch.next.filter(|_| export.sent < FILE_RECORDS_MAX) {
            let more = export.audit.search(&export.ctx, export.query.clone(), Some(before), BATCH).await;
            export.next = Some(more.map_err(io::Error::other)?);
        }
        Ok(Some((Bytes::from(text), export)))
    });

    let (kind, name) = match form {
        AuditFormat::Csv => ("text/csv; charset=utf-8; header=present", "attachment; filename=\"audit.csv\""),
        _ => ("application/x-ndjson", "attachment; filename=\"audit.ndjson\""),
    };
    let reply =
        Reply::body(StatusCode::OK, HeaderValue::from_static(kind), export_stream::body(slot, chunks));
    let mut response = reply.done();
    response.headers_mut().insert(CONTENT_DISPOSITION, HeaderValue::from_static(name));
    response
}
