//! Reads across a project: matrix, search, activity, blame and allowed actions.

use super::actors::{authored, reviewed};
use super::history::name_segments;
use crate::convert::history::effective_item;
use crate::convert::overview::{
    action_item, activity_item, blame_body, column_body, position, position_text, row_body, search_item,
    with_effects,
};
use crate::extract::{
    ActionsQuery, ActivityQuery, BlameQuery, Caller, ConfigPath, MatrixQuery, PageQuery, ProjectPath, Query,
    ReadQuery, SearchQuery,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::overview::{ActivityFilter, Matrix, ProjectPart};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::ConfigKey;
use guardian_api::{ActivityItem, List, MatrixBody, SegmentUseBody, SegmentUsesBody};
use http::{StatusCode, Uri};

pub(super) fn routes() -> Router<Api> {
    routes![get_matrix, search_configs, list_activity, blame_config, get_segment_uses, list_actions]
}

/// The list of a part of a project. `rest` is the rest of its filter.
pub(super) fn listing(uri: &Uri, part: &ProjectPart, rest: &str) -> Listing {
    let environments: Vec<&str> = part.environments.iter().map(domain::EnvironmentName::as_str).collect();
    Listing::new(uri.path(), &format!("{}\0{}\0{rest}", environments.join(" "), part.prefix))
}

async fn get_matrix(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(query): Query<MatrixQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let part = ProjectPart { project: path.project, environments: query.environment, prefix: query.prefix };
    let list = listing(&uri, &part, if query.differences { "differences" } else { "" });
    let (request, freshness) = list.request(&page, read.freshness(), |text| ConfigKey::parse(text).ok())?;
    let Matrix { columns, page } =
        api.app.overview.matrix(&ctx, &part, query.differences, request, freshness).await?;
    let body = MatrixBody {
        revision: page.revision.0,
        environments: columns.iter().map(column_body).collect(),
        next_page_token: list.token(page.next.as_ref().map(ConfigKey::as_str), page.revision)?,
        items: page.items.into_iter().map(row_body).collect(),
    };
    Ok(Reply::json(StatusCode::OK, &body)?
        .compressible()
        .seen(page.revision, freshness, page.stale_for_ms)
        .done())
}

async fn search_configs(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(query): Query<SearchQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let text = query.text()?.to_owned();
    let part = ProjectPart { project: path.project, environments: query.environment, prefix: query.prefix };
    let list = listing(&uri, &part, &text);
    let (request, freshness) = list.request(&page, read.freshness(), |text| ConfigKey::parse(text).ok())?;
    let page = api.app.overview.search(&ctx, &part, &text, request, freshness).await?;
    let items = page.items.into_iter().map(search_item).collect();
    list.answer(items, page.next.as_ref().map(ConfigKey::as_str), page.revision, freshness, page.stale_for_ms)
}

async fn list_activity(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(query): Query<ActivityQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let options = query.options();
    let environments = query.environment.into_iter().collect();
    let part = ProjectPart { project: path.project, environments, prefix: query.prefix };
    // A page token is bound to the filter, if there is one.
    let filter = &options.filter;
    let rest = if *filter == ActivityFilter::default() { String::new() } else { format!("{filter:?}") };
    let list = listing(&uri, &part, &rest);
    let (request, freshness) = list.request(&page, read.freshness(), |text| position(&part.project, text))?;
    let page = api.app.overview.activity(&ctx, &part, &options, request, freshness).await?;

    let mut items: Vec<ActivityItem> = page.items.iter().map(|entry| activity_item(&entry.change)).collect();
    let versions: Vec<_> = page.items.iter().map(|entry| entry.change.layer()).collect();
    let changes = items.iter_mut().map(|item| &mut item.change).collect();
    name_segments(&api, &ctx, changes, &versions, page.revision).await?;
    let items = authored(&api, &ctx, &part.project, freshness, items).await;
    let items = with_effects(reviewed(items, versions.into_iter()), page.items);

    let next = page.next.as_ref().map(position_text);
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

async fn blame_config(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ConfigPath,
    Query(query): Query<BlameQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let id = path.id();
    let freshness = read.freshness();
    let blame = api.app.overview.blame(&ctx, &id, &query.pointer, freshness).await?;
    let changes = blame.item.changes.iter().map(effective_item).collect();
    let changes = authored(&api, &ctx, &id.project, freshness, changes).await;
    let changes = reviewed(changes, blame.item.changes.iter().map(application::EffectiveChange::layer));
    let body = blame_body(blame.item, changes);
    Ok(Reply::json(StatusCode::OK, &body)?
        .compressible()
        .seen(blame.revision, freshness, blame.stale_for_ms)
        .done())
}

async fn get_segment_uses(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ConfigPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let uses = api.app.overview.used_by(&ctx, &path.id(), freshness).await?;
    let items = uses
        .item
        .flags
        .iter()
        .map(|flag| SegmentUseBody { environment: flag.environment.to_string(), key: flag.key.to_string() });
    let body = SegmentUsesBody { items: items.collect(), hidden: uses.item.hidden as u64 };
    Ok(Reply::json(StatusCode::OK, &body)?.seen(uses.revision, freshness, uses.stale_for_ms).done())
}

async fn list_actions(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(query): Query<ActionsQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let actions = api.app.overview.actions(&ctx, &query.target()?, freshness).await?;
    let reply =
        Reply::json(StatusCode::OK, &List::whole(actions.item.into_iter().map(action_item).collect()))?;
    Ok(reply.compressible().seen(actions.revision, freshness, actions.stale_for_ms).done())
}
