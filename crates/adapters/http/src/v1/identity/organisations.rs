//! Organisations and their projects.

use crate::convert::group::{organisation_body, put_organisation_request};
use crate::extract::{
    Caller, CreateOnly, JsonBody, KeepHeader, OrganisationPath, OrganisationProjectPath, PageQuery, Query,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::OriginalUri;
use axum::extract::State;
use axum::response::Response;
use domain::OrganisationName;
use guardian_api::{List, OrganisationBody, OwnedProjectBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_organisations,
        put_organisation,
        delete_organisation,
        list_organisation_projects,
        add_organisation_project,
        remove_organisation_project
    ]
}

async fn list_organisations(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, after) = list.plain(&page, |text| OrganisationName::parse(text).ok())?;
    let found = api.app.identity()?.organisations.list(&ctx, after.as_ref(), size).await?;
    let items: Vec<OrganisationBody> = found.items.iter().map(organisation_body).collect();
    list.plain_answer(items, found.next.as_ref().map(OrganisationName::as_str))
}

async fn put_organisation(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
    keep: KeepHeader,
    CreateOnly(create_only): CreateOnly,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let mut ctx = keep.add_to(ctx, &["display_name", "second_factor_required"])?;
    ctx.create_only = create_only;
    let request = put_organisation_request(&bytes.parse().await?, path.organisation)?;
    let organisation = api.app.identity()?.organisations.put(&ctx, request).await?;
    Ok(Reply::json(StatusCode::OK, &organisation_body(&organisation))?.done())
}

async fn delete_organisation(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
) -> Result<Response, Problem> {
    api.app.identity()?.organisations.delete(&ctx, &path.organisation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn list_organisation_projects(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationPath,
) -> Result<Response, Problem> {
    let projects = api.app.identity()?.organisations.projects(&ctx, &path.organisation).await?;
    let items = projects.iter().map(|project| OwnedProjectBody { project: project.to_string() }).collect();
    Ok(Reply::json(StatusCode::OK, &List::<OwnedProjectBody>::whole(items))?.done())
}

async fn add_organisation_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationProjectPath,
) -> Result<Response, Problem> {
    api.app.identity()?.organisations.own(&ctx, &path.project, &path.organisation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

async fn remove_organisation_project(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: OrganisationProjectPath,
) -> Result<Response, Problem> {
    api.app.identity()?.organisations.remove_project(&ctx, &path.project, &path.organisation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
