//! The history of a config, including a deleted one.

use super::actors::{authored, reviewed};
use crate::convert::history::{effective_item, history_item, history_version};
use crate::extract::{
    Caller, ConfigPath, ConfigVersionPath, HistoryQuery, PageQuery, Query, ReadQuery, RevealQuery,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::RequestContext;
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ConfigRevision, Revision, Version};
use guardian_api::HistoryItem;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_config_history, get_config_version]
}

async fn list_config_history(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ConfigPath,
    Query(which): Query<HistoryQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), if which.layer { "effective" } else { "" });
    let id = path.id();

    if which.layer {
        let (request, freshness) =
            list.request(&page, read.freshness(), |text| text.parse().ok().map(Revision))?;
        let page = api.app.configs.effective_history(&ctx, &id, request, freshness).await?;
        let mut items: Vec<HistoryItem> = page.items.iter().map(effective_item).collect();
        let versions: Vec<_> = page.items.iter().map(application::EffectiveChange::layer).collect();
        name_segments(&api, &ctx, items.iter_mut().collect(), &versions, page.revision).await?;
        let items = authored(&api, &ctx, &id.project, freshness, items).await;
        let items = reviewed(items, versions.into_iter());
        let next = page.next.map(|revision| revision.to_string());
        return list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms);
    }

    let (request, freshness) =
        list.request(&page, read.freshness(), |text| text.parse().ok().map(Version))?;
    let page = api.app.configs.history(&ctx, &id, request, freshness).await?;
    let mut items: Vec<HistoryItem> = page.items.iter().map(history_item).collect();
    let versions: Vec<_> = page.items.iter().map(Some).collect();
    name_segments(&api, &ctx, items.iter_mut().collect(), &versions, page.revision).await?;
    let items = authored(&api, &ctx, &id.project, freshness, items).await;
    let items = reviewed(items, versions.into_iter());
    let next = page.next.map(|version| version.to_string());
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

/// Adds to each item the segments that its version only refreshed. `versions` has one entry for each item.
pub(super) async fn name_segments(
    api: &Api,
    ctx: &RequestContext,
    items: Vec<&mut HistoryItem>,
    versions: &[Option<&ConfigRevision>],
    revision: Revision,
) -> Result<(), Problem> {
    let segments = Box::pin(api.app.configs.refreshed_segments(ctx, versions, revision)).await?;
    for (item, segments) in items.into_iter().zip(segments) {
        item.refreshed_segments = segments;
    }
    Ok(())
}

async fn get_config_version(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ConfigVersionPath,
    Query(form): Query<RevealQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let version = path.version;
    let id = path.id();
    let ctx = form.of(ctx);
    let document = api.app.configs.version(&ctx, &id, version, freshness).await?;

    let mut body = history_version(&document.item);
    name_segments(&api, &ctx, vec![&mut body.item], &[Some(&document.item)], document.revision).await?;
    let named = authored(&api, &ctx, &id.project, freshness, vec![body.item]).await.swap_remove(0);
    body.item = named.item;
    let review = document.item.review_outcome.as_deref().map(crate::convert::change_request::review_body);
    let reply = Reply::json(
        StatusCode::OK,
        &guardian_api::Authored { item: body, created_by_name: named.created_by_name, review },
    )?;
    Ok(reply.seen(document.revision, freshness, document.stale_for_ms).done())
}
