//! Backups of the cluster, streamed while they are made.

use crate::export_stream;
use crate::extract::{Caller, Query, ReadQuery};
use crate::openapi::{COMMON, READ, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::identity::BulkRead;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use http::{HeaderValue, StatusCode};
use std::io;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(backup_cluster))
}

refusals! {
    BackupRefusals: COMMON, READ, &[Code::DiskFull];
}

/// Back up the cluster
///
/// A file for `guardian restore`: all projects with their history, API keys and the audit chain at one revision. Users
/// are in the identity database, which has its own backups. Requires the permissions to read members, documents,
/// schemas, API keys and audit records on the whole platform. `consistency=stale` works without a leader.
#[utoipa::path(get, path = "/api/v1/cluster/backup", tag = "cluster", params(ReadQuery),
    responses((status = 200, description = "The file", body = String, content_type = "application/octet-stream"),
        BackupRefusals))]
async fn backup_cluster(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let (backup, stale_for_ms) = api.app.cluster.back_up(&ctx, read.freshness()).await?;
    let slot = api.transfer_slots.export(&ctx.actor, None)?;
    if let Ok(identity) = api.app.identity() {
        identity.audit.record_bulk_read(&ctx, BulkRead::Cluster(backup.revision), None).await;
    }
    let revision = backup.revision;
    let content = backup.content;
    let chunks = futures::stream::try_unfold((api, ctx, content), async |(api, ctx, mut content)| {
        api.app.cluster.may_still_back_up(&ctx).await.map_err(io::Error::other)?;
        let chunk = content.next().await.map_err(io::Error::other)?;
        Ok::<_, io::Error>(chunk.map(|chunk| (Bytes::from(chunk), (api, ctx, content))))
    });
    let kind = HeaderValue::from_static("application/octet-stream");
    let reply = Reply::body(StatusCode::OK, kind, export_stream::body(slot, chunks));
    Ok(reply.seen(revision, read.freshness(), stale_for_ms).done())
}
