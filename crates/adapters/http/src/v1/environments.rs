//! Environments of a project.

use super::outcome::{gone, make, respond};
use crate::convert::environment::{environment_body, environment_update, new_environment};
use crate::extract::{
    Caller, ChangeContext, EnvironmentPath, EnvironmentPrecondition, InheritedQuery, JsonBody, PageQuery,
    ProjectPath, Query, ReadQuery,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{EnvironmentId, EnvironmentName};
use guardian_api::{EnvironmentChange, NewEnvironment};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_environments, create_environment, get_environment, update_environment, delete_environment]
}

async fn list_environments(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) =
        list.request(&page, read.freshness(), |text| EnvironmentName::parse(text).ok())?;
    let page = api.app.projects.environments(&ctx, &path.project, request, freshness).await?;
    let items: Vec<_> = page.items.iter().map(environment_body).collect();
    let next = page.next.as_ref().map(EnvironmentName::as_str);
    list.answer(items, next, page.revision, freshness, page.stale_for_ms)
}

async fn create_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let new = new_environment(&bytes.parse::<NewEnvironment>().await?, path.project)?;
    let outcome = make!(api, project, change.with(&bytes), |ctx| api
        .app
        .projects
        .create_environment(&ctx, new.clone()));
    respond(outcome, |changed| {
        let EnvironmentId { project, name } = &changed.item.id;
        Ok(Reply::changed(StatusCode::CREATED, &environment_body(&changed.item), changed)?
            .etag(changed.item.version)
            .location(format!("/api/v1/projects/{project}/environments/{name}"))
            .done())
    })
}

async fn get_environment(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: EnvironmentPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let environment = api.app.projects.environment(&ctx, &path.id(), freshness).await?;
    let reply = Reply::json(StatusCode::OK, &environment_body(&environment.item))?;
    Ok(reply
        .etag(environment.item.version)
        .seen(environment.revision, freshness, environment.stale_for_ms)
        .done())
}

async fn update_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    EnvironmentPrecondition(expected): EnvironmentPrecondition,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let request = environment_update(&bytes.parse::<EnvironmentChange>().await?, path.id(), expected)?;
    let outcome = make!(api, project, change.with(&bytes), |ctx| api
        .app
        .projects
        .update_environment(&ctx, request.clone()));
    respond(outcome, |changed| {
        let reply = Reply::changed(StatusCode::OK, &environment_body(&changed.item), changed)?;
        Ok(reply.etag(changed.item.version).done())
    })
}

async fn delete_environment(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnvironmentPath,
    Query(query): Query<InheritedQuery>,
) -> Result<Response, Problem> {
    let id = path.id();
    let outcome = make!(api, id.project, change.alone(), |ctx| api.app.projects.delete_environment(
        &ctx,
        id.clone(),
        query.inherited
    ));
    respond(outcome, gone)
}
