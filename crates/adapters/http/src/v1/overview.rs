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
use crate::openapi::{COMMON, IN_ENVIRONMENT, LIST, READ, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::overview::{ActivityFilter, Matrix, ProjectPart};
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::ConfigKey;
use guardian_api::{
    ActionItem, ActivityItem, BlameBody, List, MatrixBody, SearchItem, SegmentUseBody, SegmentUsesBody,
};
use http::{StatusCode, Uri};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(get_matrix))
        .routes(routes!(search_configs))
        .routes(routes!(list_activity))
        .routes(routes!(blame_config))
        .routes(routes!(get_segment_uses))
        .routes(routes!(list_actions))
}

refusals! {
    WalkRefusals: COMMON, READ, LIST, IN_ENVIRONMENT, &[Code::HistoryPruned];
    ActivityRefusals: COMMON, READ, LIST, IN_ENVIRONMENT;
    BlameRefusals: COMMON, READ, IN_ENVIRONMENT, &[Code::ConfigNotFound, Code::HistoryPruned];
    SegmentUseRefusals: COMMON, READ, IN_ENVIRONMENT, &[Code::ConfigNotFound, Code::Contended];
    ActionRefusals: COMMON, READ;
}

/// The list of a part of a project. `rest` is the rest of its filter.
pub(super) fn listing(uri: &Uri, part: &ProjectPart, rest: &str) -> Listing {
    let environments: Vec<&str> = part.environments.iter().map(domain::EnvironmentName::as_str).collect();
    Listing::new(uri.path(), &format!("{}\0{}\0{rest}", environments.join(" "), part.prefix))
}

/// Read the matrix
///
/// The keys of the project by its environments, at one revision. It has the keys that the caller may read in some
/// environment. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of documents.
#[utoipa::path(get, path = "/api/v1/projects/{project}/matrix", tag = "configs",
    params(ProjectPath, MatrixQuery, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of the matrix", body = MatrixBody), WalkRefusals))]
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

/// Search keys and values
///
/// Searches the keys and the effective documents that the caller may read, at one revision. Sorted by key. Secret
/// values are not searched. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of documents.
#[utoipa::path(get, path = "/api/v1/projects/{project}/search", tag = "configs",
    params(ProjectPath, SearchQuery, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of matches", body = List<SearchItem>), WalkRefusals))]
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

/// List the activity
///
/// The retained changes to configs and bases that the caller may read, the newest first, without documents. The changes
/// of one transaction have the same `revision`. A page may be short or empty although more follow.
#[utoipa::path(get, path = "/api/v1/projects/{project}/activity", tag = "configs",
    params(ProjectPath, ActivityQuery, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of changes", body = List<ActivityItem>), ActivityRefusals))]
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

/// Read the origin of each value
///
/// For each value of the effective document: the layer that it comes from, and the change that last gave it this text.
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/blame", tag = "configs",
    params(ConfigPath, BlameQuery, ReadQuery),
    responses((status = 200, description = "The values and their changes", body = BlameBody), BlameRefusals))]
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

/// Read which flags use a segment
///
/// The layers of flags that have a copy of the segment, also in the environments that inherit it. A config that is no
/// segment has none.
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/used-by", tag = "configs",
    params(ConfigPath, ReadQuery),
    responses((status = 200, description = "The flags", body = SegmentUsesBody), SegmentUseRefusals))]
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

/// List the allowed actions
///
/// Every permission, and whether the caller has it on a resource, with the reason if not. A permission on a larger
/// part is checked against that part, such as `config:schema:write` against the project of a config. The resource need
/// not exist.
#[utoipa::path(get, path = "/api/v1/auth/actions", tag = "auth", params(ActionsQuery, ReadQuery),
    responses((status = 200, description = "The permissions", body = List<ActionItem>), ActionRefusals))]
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
