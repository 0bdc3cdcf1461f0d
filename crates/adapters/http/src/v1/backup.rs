//! Backups of the cluster, streamed while they are made.

use crate::export_stream;
use crate::extract::{Caller, Query, ReadQuery};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::identity::BulkRead;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use http::{HeaderValue, StatusCode};
use std::io;

pub(super) fn routes() -> Router<Api> {
    routes![backup_cluster]
}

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
