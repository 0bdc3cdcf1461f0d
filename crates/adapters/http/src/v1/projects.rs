//! Projects.

use super::outcome::{gone, make, respond};
use crate::convert::project::{change_project_request, project_body, project_detail_body};
use crate::convert::reduced::reduced_project;
use crate::extract::{Caller, ChangeContext, JsonBody, KeepHeader, PageQuery, ProjectPath, Query, ReadQuery};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{DisplayName, ProjectName, Reason, SuspensionChange};
use guardian_api::{NewProject, ProjectBody, ProjectChange, SuspensionPut};
use http::StatusCode;

/// The members of the quotas and of the retention.
const BOUNDS: &[&str] = &[
    "documents",
    "bytes",
    "api_keys",
    "watchers",
    "history_bytes",
    "history_versions",
    "schema_versions",
    "schema_bytes",
    "effective_documents",
    "versions",
    "age_days",
];

pub(super) fn routes() -> Router<Api> {
    routes![
        list_projects,
        create_project,
        get_project,
        update_project,
        delete_project,
        suspend_project,
        resume_project
    ]
}

async fn list_projects(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) = list.request(&page, read.freshness(), |text| ProjectName::parse(text).ok())?;
    let page = api.app.projects.list(&ctx, request, freshness).await?;
    let items: Vec<ProjectBody> =
        page.items.iter().map(|project| project_body(project, api.watchers.default_quota())).collect();
    list.answer(
        items,
        page.next.as_ref().map(ProjectName::as_str),
        page.revision,
        freshness,
        page.stale_for_ms,
    )
}

async fn create_project(
    State(api): State<Api>,
    change: ChangeContext,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: NewProject = bytes.parse().await?;
    let name = ProjectName::parse(&body.name)?;
    let display_name = DisplayName::parse(body.display_name.as_deref().unwrap_or_default())?;
    let changed = api.app.projects.create(&change.with(&bytes), name, display_name).await?;
    Ok(Reply::changed(
        StatusCode::CREATED,
        &project_body(&changed.item, api.watchers.default_quota()),
        &changed,
    )?
    .location(format!("/api/v1/projects/{}", changed.item.name))
    .done())
}

async fn get_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let project = api.app.projects.get(&ctx, &path.project, freshness).await?;
    let reply =
        Reply::json(StatusCode::OK, &project_detail_body(&project.item, api.watchers.default_quota()))?;
    Ok(reply.seen(project.revision, freshness, project.stale_for_ms).done())
}

async fn update_project(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    keep: KeepHeader,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let ctx = keep.add_to(change.with(&bytes), BOUNDS)?;
    let body: ProjectChange = bytes.parse().await?;
    let request = change_project_request(body.clone(), path.project)?;
    let outcome = make!(api, project, ctx, |ctx| api.app.projects.change(&ctx, request.clone()));
    respond(outcome, |changed| {
        let project = project_body(&changed.item.project, api.watchers.default_quota());
        if !changed.item.is_readable {
            return Ok(Reply::changed(StatusCode::OK, &reduced_project(project, &body), changed)?.done());
        }
        Ok(Reply::changed(StatusCode::OK, &project, changed)?.done())
    })
}

async fn delete_project(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let outcome = make!(api, project, change.alone(), |ctx| api.app.delete_project(&ctx, project.clone()));
    respond(outcome, gone)
}

async fn suspend_project(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: SuspensionPut = bytes.parse().await?;
    let request = SuspensionChange { project: path.project, reason: Some(Reason::parse(&body.reason)?) };
    let changed = api.app.projects.set_suspension(&change.with(&bytes), request).await?;
    Ok(Reply::changed(StatusCode::OK, &project_body(&changed.item, api.watchers.default_quota()), &changed)?
        .done())
}

async fn resume_project(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
) -> Result<Response, Problem> {
    let request = SuspensionChange { project: path.project, reason: None };
    let changed = api.app.projects.set_suspension(&change.alone(), request).await?;
    Ok(Reply::changed(StatusCode::OK, &project_body(&changed.item, api.watchers.default_quota()), &changed)?
        .done())
}
