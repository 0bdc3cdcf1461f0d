//! The policies of environments, and the alerts of a project.

use super::names::add_names;
use super::optional::optional;
use super::outcome::{gone, make, proposed, respond};
use crate::convert::alert::alert_body;
use crate::convert::policy::{policy_body, policy_rules};
use crate::extract::{
    AlertListQuery, AlertPath, Caller, ChangeContext, EnvironmentPath, JsonBody, PageQuery,
    PolicyPrecondition, ProjectPath, Query, ReadQuery,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::ports::Freshness;
use application::{RequestContext, WriteOutcome};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use guardian_api::{List, PolicyBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_policies, get_policy, put_policy, delete_policy, list_alerts, acknowledge_alert]
}

async fn with_warnings(api: &Api, ctx: &RequestContext, policy: &domain::Policy) -> PolicyBody {
    let too_few = optional(api, api.app.policies.approver_warning(ctx, policy)).await.flatten();
    PolicyBody {
        lacks_approvers: too_few.is_some(),
        warnings: too_few.into_iter().collect(),
        ..policy_body(policy, &api.app.policies)
    }
}

async fn list_policies(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = api.app.policies.list(&ctx, &path.project, freshness).await?;
    let mut items: Vec<_> = found.item.iter().map(|policy| policy_body(policy, &api.app.policies)).collect();
    add_names(&api, &ctx, Some(&path.project), freshness, &mut items).await;
    Ok(Reply::json(StatusCode::OK, &List::whole(items))?
        .seen(found.revision, freshness, found.stale_for_ms)
        .done())
}

async fn get_policy(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: EnvironmentPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let id = path.id();
    let found = api.app.policies.get(&ctx, &id, freshness).await?;
    let mut body = [with_warnings(&api, &ctx, &found.item).await];
    body[0].warnings.extend(api.app.policies.order_warnings(&ctx, &found.item).await);
    add_names(&api, &ctx, Some(&id.project), freshness, &mut body).await;
    let reply = Reply::json(StatusCode::OK, &body[0])?.etag(found.item.revision);
    Ok(reply.seen(found.revision, freshness, found.stale_for_ms).done())
}

async fn put_policy(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    PolicyPrecondition(expected): PolicyPrecondition,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let rules = policy_rules(&bytes.parse().await?)?;
    let ctx = change.with(&bytes);
    let id = path.id();
    let changed = match make!(api, id.project, ctx.clone(), |ctx| api.app.policies.set(
        &ctx,
        id.clone(),
        rules.clone(),
        expected
    )) {
        WriteOutcome::Changed(changed) => changed,
        WriteOutcome::Proposed(request) => return proposed(&request),
    };
    let mut body = [with_warnings(&api, &ctx, &changed.item).await];
    add_names(&api, &ctx, Some(&changed.item.id.project), Freshness::LINEARIZABLE, &mut body).await;
    Ok(Reply::changed(StatusCode::OK, &body[0], &changed)?.etag(changed.item.revision).done())
}

async fn delete_policy(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    PolicyPrecondition(expected): PolicyPrecondition,
) -> Result<Response, Problem> {
    let id = path.id();
    let outcome =
        make!(api, id.project, change.alone(), |ctx| api.app.policies.delete(&ctx, id.clone(), expected));
    respond(outcome, gone)
}

async fn list_alerts(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(filter): Query<AlertListQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), filter.state.map_or("", domain::AlertState::name));
    let (request, freshness) = list.request(&page, read.freshness(), |text| text.parse().ok())?;
    let page = api.app.alerts.list(&ctx, &path.project, filter.state, request, freshness).await?;
    let mut items: Vec<_> = page.items.iter().map(alert_body).collect();
    add_names(&api, &ctx, Some(&path.project), freshness, &mut items).await;
    let next = page.next.map(|id| id.to_string());
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

async fn acknowledge_alert(
    State(api): State<Api>,
    change: ChangeContext,
    path: AlertPath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let id = path.id();
    let changed = api.app.alerts.acknowledge(&ctx, &id).await?;
    let mut body = [alert_body(&changed.item)];
    add_names(&api, &ctx, Some(&id.project), Freshness::LINEARIZABLE, &mut body).await;
    Ok(Reply::changed(StatusCode::OK, &body[0], &changed)?.done())
}
