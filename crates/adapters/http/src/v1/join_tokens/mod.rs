//! Join tokens, trust rules and enrolled instances of a project.

mod admission;

use crate::convert::enrolment::{
    enrolled_instance_body, join_token_body, join_token_request, trust_rule_body, trust_rule_request,
};
use crate::extract::{
    Caller, ChangeContext, DeregisterQuery, EnrolledPath, JoinTokenPath, JsonBody, PageQuery, ProjectPath,
    Query, ReadQuery, TrustRulePath, enrolments,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ApiKeyId, InstanceName};
use guardian_api::CreatedJoinTokenBody;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_join_tokens,
        create_join_token,
        get_join_token,
        delete_join_token,
        list_trust_rules,
        create_trust_rule,
        get_trust_rule,
        delete_trust_rule,
        list_enrolled_instances,
        deregister_instance
    ]
    .merge(admission::routes())
}

async fn list_join_tokens(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) = list.request(&page, read.freshness(), |text| ApiKeyId::parse(text).ok())?;
    let page = enrolments(&api)?.join_tokens(&ctx, &path.project, request, freshness).await?;
    let items = page.items.iter().map(join_token_body).collect::<Result<Vec<_>, _>>()?;
    list.answer(items, page.next.as_ref().map(ApiKeyId::as_str), page.revision, freshness, page.stale_for_ms)
}

async fn create_join_token(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let (request, uses, expires_at) = join_token_request(bytes.parse().await?, path.project.clone())?;
    let changed =
        enrolments(&api)?.create_join_token(&change.with(&bytes), request, uses, expires_at).await?;
    let (detail, token) = &changed.item;
    let body = CreatedJoinTokenBody { item: join_token_body(detail)?, token: token.as_str().into() };
    let location = format!("/api/v1/projects/{}/join-tokens/{}", path.project, body.item.id);
    Ok(Reply::changed(StatusCode::CREATED, &body, &changed)?.location(location).done())
}

async fn get_join_token(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: JoinTokenPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = enrolments(&api)?.join_token(&ctx, &path.project, &path.join_token, freshness).await?;
    let reply = Reply::json(StatusCode::OK, &join_token_body(&found.item)?)?;
    Ok(reply.seen(found.revision, freshness, found.stale_for_ms).done())
}

async fn delete_join_token(
    State(api): State<Api>,
    change: ChangeContext,
    path: JoinTokenPath,
    Query(query): Query<DeregisterQuery>,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed =
        enrolments(&api)?.delete_join_token(&ctx, path.project, path.join_token, query.deregister).await?;
    Ok(Reply::gone(&changed)?.done())
}

async fn list_trust_rules(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) = list.request(&page, read.freshness(), |text| ApiKeyId::parse(text).ok())?;
    let page = enrolments(&api)?.trust_rules(&ctx, &path.project, request, freshness).await?;
    let items = page.items.iter().map(trust_rule_body).collect::<Result<Vec<_>, _>>()?;
    list.answer(items, page.next.as_ref().map(ApiKeyId::as_str), page.revision, freshness, page.stale_for_ms)
}

async fn create_trust_rule(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let (request, terms) = trust_rule_request(bytes.parse().await?, path.project.clone())?;
    let changed = enrolments(&api)?.create_trust_rule(&change.with(&bytes), request, terms).await?;
    let body = trust_rule_body(&changed.item)?;
    let location = format!("/api/v1/projects/{}/trust-rules/{}", path.project, body.name);
    Ok(Reply::changed(StatusCode::CREATED, &body, &changed)?.location(location).done())
}

async fn get_trust_rule(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: TrustRulePath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = enrolments(&api)?.trust_rule(&ctx, &path.project, &path.trust_rule, freshness).await?;
    let reply = Reply::json(StatusCode::OK, &trust_rule_body(&found.item)?)?;
    Ok(reply.seen(found.revision, freshness, found.stale_for_ms).done())
}

async fn delete_trust_rule(
    State(api): State<Api>,
    change: ChangeContext,
    path: TrustRulePath,
) -> Result<Response, Problem> {
    let changed = enrolments(&api)?.delete_trust_rule(&change.alone(), path.project, path.trust_rule).await?;
    Ok(Reply::gone(&changed)?.done())
}

async fn list_enrolled_instances(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (request, freshness) =
        list.request(&page, read.freshness(), |text| InstanceName::parse(text).ok())?;
    let page = enrolments(&api)?.instances(&ctx, &path.project, request, freshness).await?;
    let items: Vec<_> = page.items.iter().map(enrolled_instance_body).collect();
    list.answer(
        items,
        page.next.as_ref().map(InstanceName::as_str),
        page.revision,
        freshness,
        page.stale_for_ms,
    )
}

async fn deregister_instance(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnrolledPath,
) -> Result<Response, Problem> {
    Ok(Reply::gone(&enrolments(&api)?.deregister(&change.alone(), path.project, path.instance).await?)?
        .done())
}
