//! Exports: a file of lines, generated while it is sent.

use crate::compress::{self, AcceptedEncoding, Coding};
use crate::convert::transfer::write_line;
use crate::export_stream;
use crate::extract::{Caller, EnvironmentPath, OwnLayerQuery, ProjectPath, Query, ReadQuery, RevealQuery};
use crate::media_type::{NDJSON, OCTET_STREAM};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::tenant_limits::ExportSlot;
use application::identity::BulkRead;
use application::{Export, RequestContext};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use domain::ProjectName;
use http::header::ACCEPT;
use http::{HeaderMap, HeaderValue, StatusCode};
use std::io;

/// Size of a chunk of lines, in bytes.
const CHUNK_BYTES: usize = 64 * 1024;

pub(super) fn routes() -> Router<Api> {
    routes![export_project, export_environment]
}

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
