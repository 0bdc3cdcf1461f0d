//! Exports: a file of lines, generated while it is sent.

use crate::compress::{self, AcceptedEncoding, Coding};
use crate::convert::transfer::write_line;
use crate::export_stream;
use crate::extract::{Caller, EnvironmentPath, OwnLayerQuery, ProjectPath, Query, ReadQuery, RevealQuery};
use crate::media_type::{NDJSON, OCTET_STREAM};
use crate::openapi::{COMMON, IN_ENVIRONMENT, IN_PROJECT, READ, REVEAL, refusals};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::state::Api;
use crate::tenant_limits::ExportSlot;
use application::identity::BulkRead;
use application::{Export, RequestContext};
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use domain::ProjectName;
use guardian_api::ExportLineBody;
use http::header::ACCEPT;
use http::{HeaderMap, HeaderValue, StatusCode};
use std::io;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

/// Size of a chunk of lines, in bytes.
const CHUNK_BYTES: usize = 64 * 1024;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(export_project)).routes(routes!(export_environment))
}

refusals! {
    ProjectRefusals: COMMON, READ, REVEAL, IN_PROJECT;
    EnvironmentRefusals: COMMON, READ, REVEAL, IN_ENVIRONMENT;
}

/// Export a project
///
/// All environments, all versions of all schemas and all configs at one revision, one JSON object per line. The
/// last line, `end`, has the counts: a file without it is incomplete. Needs a credential that may read the
/// whole project.
#[utoipa::path(get, path = "/api/v1/projects/{project}/export", tag = "transfer",
    params(ProjectPath, ReadQuery, RevealQuery),
    responses((status = 200, description = "The file. Both types have the same bytes; `application/x-ndjson` is the default",
        content((String = "application/octet-stream"), (ExportLineBody = "application/x-ndjson"))),
        ProjectRefusals))]
async fn export_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    AcceptedEncoding(coding): AcceptedEncoding,
    headers: HeaderMap,
    path: ProjectPath,
    Query(read): Query<ReadQuery>,
    Query(form): Query<RevealQuery>,
) -> Result<Response, Problem> {
    let ctx = form.of(ctx);
    let export = api.app.transfer.export_project(&ctx, &path.project, read.freshness()).await?;
    let slot = api.transfer_slots.export(&ctx.actor, Some(&path.project))?;
    noted(&api, &ctx, BulkRead::Project(path.project.clone()), &path.project).await;
    Ok(sent(export, slot, &read, media_type(&headers), coding))
}

/// Export an environment
///
/// The configs, and all versions of the schemas that they are bound to, in the format of a project export. An
/// environment with a base is exported with its effective documents or, with `layer=own`, with its own layers.
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/export", tag = "transfer",
    params(EnvironmentPath, OwnLayerQuery, ReadQuery, RevealQuery),
    responses((status = 200, description = "The file. Both types have the same bytes; `application/x-ndjson` is the default",
        content((String = "application/octet-stream"), (ExportLineBody = "application/x-ndjson"))),
        EnvironmentRefusals))]
async fn export_environment(
    State(api): State<Api>,
    Caller(ctx): Caller,
    AcceptedEncoding(coding): AcceptedEncoding,
    headers: HeaderMap,
    path: EnvironmentPath,
    Query(which): Query<OwnLayerQuery>,
    Query(read): Query<ReadQuery>,
    Query(form): Query<RevealQuery>,
) -> Result<Response, Problem> {
    let id = path.id();
    let ctx = form.of(ctx);
    let export = api.app.transfer.export_environment(&ctx, &id, which.layer, read.freshness()).await?;
    let slot = api.transfer_slots.export(&ctx.actor, Some(&id.project))?;
    noted(&api, &ctx, BulkRead::Environment(id.clone()), &id.project).await;
    Ok(sent(export, slot, &read, media_type(&headers), coding))
}

/// Records the read in the audit log, if the node has an audit log.
async fn noted(api: &Api, ctx: &RequestContext, what: BulkRead, project: &ProjectName) {
    if let Ok(identity) = api.app.identity() {
        identity.audit.record_bulk_read(ctx, what, Some(project)).await;
    }
}

/// The file is NDJSON, unless the first type that the client accepts is a file of bytes.
fn media_type(headers: &HeaderMap) -> HeaderValue {
    let accepted = headers.get(ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let first = accepted.split(',').next().unwrap_or_default().trim();
    HeaderValue::from_static(if first.eq_ignore_ascii_case(OCTET_STREAM) { OCTET_STREAM } else { NDJSON })
}

/// The response with the file. The stream is aborted when the caller loses the permission.
fn sent(
    export: Export,
    slot: ExportSlot,
    read: &ReadQuery,
    kind: HeaderValue,
    coding: Option<Coding>,
) -> Response {
    let revision = export.revision();
    let stale_for_ms = export.stale_for_ms();
    let chunks = futures::stream::try_unfold(export, async |mut export| {
        export.still_allowed().await.map_err(io::Error::other)?;
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        while chunk.len() < CHUNK_BYTES {
            let Some(item) = export.next().await.map_err(io::Error::other)? else { break };
            write_line(&mut chunk, &item).map_err(|_| io::Error::other("a document could not be read"))?;
        }
        Ok::<_, io::Error>((!chunk.is_empty()).then(|| (Bytes::from(chunk), export)))
    });
    let reply =
        Reply::body(StatusCode::OK, kind, export_stream::body(slot, compress::stream(chunks, coding)));
    let mut response = reply.seen(revision, read.freshness(), stale_for_ms).done();
    compress::mark(response.headers_mut(), coding);
    response
}
