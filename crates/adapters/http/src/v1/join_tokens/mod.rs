//! Join tokens, trust rules and enrolled instances of a project.

mod admission;

use crate::convert::enrolment::{
    enrolled_instance_body, join_token_body, join_token_request, trust_rule_body, trust_rule_request,
};
use crate::extract::{
    Caller, ChangeContext, DeregisterQuery, EnrolledPath, JoinTokenPath, JsonBody, PageQuery, ProjectPath,
    Query, ReadQuery, TrustRulePath, enrolments,
};
use crate::openapi::{BODY, CHANGE, COMMON, IN_PROJECT, LIST, READ, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ApiKeyId, InstanceName};
use guardian_api::{
    CreatedJoinTokenBody, EnrolledInstanceBody, JoinTokenBody, List, NewJoinTokenBody, NewTrustRuleBody,
    TrustRuleBody,
};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_join_tokens, create_join_token))
        .routes(routes!(get_join_token, delete_join_token))
        .routes(routes!(list_trust_rules, create_trust_rule))
        .routes(routes!(get_trust_rule, delete_trust_rule))
        .routes(routes!(list_enrolled_instances))
        .routes(routes!(deregister_instance))
        .merge(admission::routes())
}

const ENROLMENT: &[Code] = &[Code::EnrolmentUnavailable];
const CREATION: &[Code] =
    &[Code::GrantExceedsOwn, Code::QuotaExceeded, Code::ApiKeyExists, Code::EnvironmentNotFound];

refusals! {
    ListRefusals: COMMON, READ, LIST, IN_PROJECT, ENROLMENT;
    CreateTokenRefusals: COMMON, CHANGE, BODY, IN_PROJECT, ENROLMENT, CREATION, &[Code::SecretShownOnce];
    ReadTokenRefusals: COMMON, READ, IN_PROJECT, ENROLMENT, &[Code::JoinTokenNotFound];
    DeleteTokenRefusals: COMMON, CHANGE, IN_PROJECT, ENROLMENT, &[Code::JoinTokenNotFound];
    CreateRuleRefusals: COMMON, CHANGE, BODY, IN_PROJECT, ENROLMENT, CREATION, &[Code::TrustRuleExists];
    ReadRuleRefusals: COMMON, READ, IN_PROJECT, ENROLMENT, &[Code::TrustRuleNotFound];
    DeleteRuleRefusals: COMMON, CHANGE, IN_PROJECT, ENROLMENT, &[Code::TrustRuleNotFound];
    DeregisterRefusals: COMMON, CHANGE, IN_PROJECT, ENROLMENT, &[Code::InstanceNotFound];
}

/// List join tokens
///
/// Sorted by id, without their texts. A spent or expired token is listed while it has enrolled instances.
#[utoipa::path(get, path = "/api/v1/projects/{project}/join-tokens", tag = "api-keys",
    params(ProjectPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of join tokens", body = List<JoinTokenBody>), ListRefusals))]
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

/// Create a join token
///
/// A host spends it to enrol a key pair of its own. Only this response contains the text, as `token`.
#[utoipa::path(post, path = "/api/v1/projects/{project}/join-tokens", tag = "api-keys", params(ProjectPath),
    request_body = NewJoinTokenBody,
    responses((status = 201, description = "The join token with its text", body = CreatedJoinTokenBody,
        headers(("Location" = String, description = "The URL of the new resource"))), CreateTokenRefusals))]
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

/// Read a join token
///
/// Without its text.
#[utoipa::path(get, path = "/api/v1/projects/{project}/join-tokens/{join_token}", tag = "api-keys",
    params(JoinTokenPath, ReadQuery),
    responses((status = 200, description = "The join token", body = JoinTokenBody), ReadTokenRefusals))]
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

/// Delete a join token
///
/// No further instance can enrol with it. Those that have enrolled stay, unless `deregister` is set.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/join-tokens/{join_token}", tag = "api-keys",
    params(JoinTokenPath, DeregisterQuery), responses((status = 204, description = "Deleted"), DeleteTokenRefusals))]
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

/// List trust rules
///
/// Sorted by id.
#[utoipa::path(get, path = "/api/v1/projects/{project}/trust-rules", tag = "api-keys",
    params(ProjectPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of trust rules", body = List<TrustRuleBody>), ListRefusals))]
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

/// Create a trust rule
///
/// A pod or a CI job whose own token satisfies the rule can exchange it for a short-lived token. The issuer is not
/// contacted before the first exchange.
#[utoipa::path(post, path = "/api/v1/projects/{project}/trust-rules", tag = "api-keys", params(ProjectPath),
    request_body = NewTrustRuleBody,
    responses((status = 201, description = "The trust rule", body = TrustRuleBody,
        headers(("Location" = String, description = "The URL of the new resource"))), CreateRuleRefusals))]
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

/// Read a trust rule
///
/// Without the issuer's keys.
#[utoipa::path(get, path = "/api/v1/projects/{project}/trust-rules/{trust_rule}", tag = "api-keys",
    params(TrustRulePath, ReadQuery),
    responses((status = 200, description = "The trust rule", body = TrustRuleBody), ReadRuleRefusals))]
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

/// Delete a trust rule
///
/// The tokens that it has issued end immediately, and so do their watches.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/trust-rules/{trust_rule}", tag = "api-keys",
    params(TrustRulePath), responses((status = 204, description = "Deleted"), DeleteRuleRefusals))]
async fn delete_trust_rule(
    State(api): State<Api>,
    change: ChangeContext,
    path: TrustRulePath,
) -> Result<Response, Problem> {
    let changed = enrolments(&api)?.delete_trust_rule(&change.alone(), path.project, path.trust_rule).await?;
    Ok(Reply::gone(&changed)?.done())
}

/// List enrolled instances
///
/// Sorted by id. Instances under a trust rule are not enrolled one by one, and are not listed.
#[utoipa::path(get, path = "/api/v1/projects/{project}/enrolled-instances", tag = "api-keys",
    params(ProjectPath, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of enrolled instances", body = List<EnrolledInstanceBody>), ListRefusals))]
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

/// Deregister an instance
///
/// Its tokens, certificates and watches end immediately. The id can then be enrolled again.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/enrolled-instances/{instance}", tag = "api-keys",
    params(EnrolledPath), responses((status = 204, description = "Deregistered"), DeregisterRefusals))]
async fn deregister_instance(
    State(api): State<Api>,
    change: ChangeContext,
    path: EnrolledPath,
) -> Result<Response, Problem> {
    Ok(Reply::gone(&enrolments(&api)?.deregister(&change.alone(), path.project, path.instance).await?)?
        .done())
}
