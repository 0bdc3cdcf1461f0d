//! The audit: paged search, forward reads and file export.

use super::actors::add_emails;
use crate::convert::audit::{CSV_HEAD, audit_record_body, verified_body, write_csv};
use crate::export_stream;
use crate::extract::{AuditFormat, AuditSearch, AuditStart, Caller, PageQuery, ProjectPath, Query};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::tenant_limits::ExportSlot;
use application::RequestContext;
use application::identity::{Audit, BulkRead, StreamStart, UnversionedPage};
use application::ports::Freshness;
use application::ports::identity::{AuditCursor, AuditQuery, AuditRecord};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use bytes::Bytes;
use domain::ProjectName;
use guardian_api::{AuditEventsBody, AuditRecordBody, AuditResumptionBody};
use http::header::CONTENT_DISPOSITION;
use http::{HeaderValue, StatusCode, Uri};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io;

/// Maximum number of records in a file.
const FILE_RECORDS_MAX: usize = 100_000;
/// Records per read.
const BATCH: u32 = 1000;

pub(super) fn routes() -> Router<Api> {
    routes![
        search_audit,
        search_project_audit,
        list_audit_events,
        list_project_audit_events,
        verify_audit,
        resume_audit
    ]
}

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

async fn list_audit_events(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(start): Query<AuditStart>,
    Query(search): Query<AuditSearch>,
) -> Result<Response, Problem> {
    events(&api, &ctx, &uri, start.after, &search, None).await
}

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

async fn verify_audit(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let found = api.app.identity()?.audit.verify(&ctx).await?;
    Ok(Reply::json(StatusCode::OK, &verified_body(found))?.done())
}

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
