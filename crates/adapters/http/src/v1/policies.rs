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
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, IN_PROJECT, LIST, READ, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::ports::Freshness;
use application::{RequestContext, WriteOutcome};
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use guardian_api::{AlertBody, List, PolicyBody, PolicyPut};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_policies))
        .routes(routes!(get_policy, put_policy, delete_policy))
        .routes(routes!(list_alerts))
        .routes(routes!(acknowledge_alert))
}

refusals! {
    ListRefusals: COMMON, READ, IN_PROJECT;
    ReadRefusals: COMMON, READ, IN_ENVIRONMENT, &[Code::PolicyNotFound];
    PutRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, &[Code::VersionConflict, Code::IdentityUnavailable];
    DeleteRefusals: COMMON, CHANGE, IN_ENVIRONMENT, &[Code::VersionConflict, Code::PolicyNotFound];
    AlertListRefusals: COMMON, READ, LIST, IN_PROJECT;
    AcknowledgeRefusals: COMMON, CHANGE, IN_PROJECT,
        &[Code::AlertNotFound, Code::SelfApproval, Code::NotApprover, Code::Behind];
}

async fn with_warnings(api: &Api, ctx: &RequestContext, policy: &domain::Policy) -> PolicyBody {
    let too_few = optional(api, api.app.policies.approver_warning(ctx, policy)).await.flatten();
    PolicyBody { warnings: too_few.into_iter().collect(), ..policy_body(policy, &api.app.policies) }
}

/// List policies
///
/// Those of the environments that the caller may read, sorted by environment, on one page.
#[utoipa::path(get, path = "/api/v1/projects/{project}/policies", tag = "changes", params(ProjectPath, ReadQuery),
    responses((status = 200, description = "The policies", body = List<PolicyBody>), ListRefusals))]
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

/// Read the policy of an environment
#[utoipa::path(get, path = "/api/v1/projects/{project}/environments/{environment}/policy", tag = "changes",
    params(EnvironmentPath, ReadQuery),
    responses((status = 200, description = "The policy", body = PolicyBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))), ReadRefusals))]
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

/// Set the policy of an environment
///
/// From then on, every change that reaches the environment must meet the policy, also one to a base or a schema. The
/// present policy protects itself: unless the new one is at least as strict, it must be proposed. A policy with `by_name` is
/// simply replaced.
/// A body without `exceptions` keeps them, and keeps the guard, pace, signals and `untested` that its `min_plan` leaves out.
#[utoipa::path(put, path = "/api/v1/projects/{project}/environments/{environment}/policy", tag = "changes",
    params(EnvironmentPath, ("If-Match" = Option<String>, Header, pattern = "entity tag", example = "*",
        description = "The expected version in quotes; `\"0\"` if there must be no policy, or only one by name")),
    request_body = PolicyPut,
    responses((status = 200, description = "The policy", body = PolicyBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))), PutRefusals))]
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

/// Delete the policy of an environment
///
/// The policy protects itself, so the deletion must be proposed, or be an emergency change. One with `by_name` is simply deleted.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/environments/{environment}/policy", tag = "changes",
    params(EnvironmentPath, ("If-Match" = Option<String>, Header, pattern = "entity tag", example = "*",
        description = "The expected version in quotes")),
    responses((status = 204, description = "Deleted"), DeleteRefusals))]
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

/// List alerts
///
/// Newest first.
#[utoipa::path(get, path = "/api/v1/projects/{project}/alerts", tag = "changes",
    params(ProjectPath, AlertListQuery, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of alerts", body = List<AlertBody>), AlertListRefusals))]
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

/// Acknowledge an alert
///
/// Only a user can, and for an emergency change only one who did not make it. An alert that is not open stays as it is.
#[utoipa::path(post, path = "/api/v1/projects/{project}/alerts/{alert}/acknowledge", tag = "changes", params(AlertPath),
    responses((status = 200, description = "The alert", body = AlertBody), AcknowledgeRefusals))]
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
