//! The webhooks of a project.

use crate::convert::webhook::{
    attempt_body, changed_webhook_body, webhook_body, webhook_settings, webhook_update,
};
use crate::extract::{
    Caller, ChangeContext, JsonBody, OverlapQuery, PageQuery, ProjectPath, Query, ReadQuery, WebhookPath,
};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, IN_PROJECT, LIST, READ, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::Webhooks;
use application::ports::Freshness;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use guardian_api::{
    List, NewWebhookBody, RedeliveryBody, WebhookAttemptBody, WebhookBody, WebhookChangeBody,
};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_webhooks, create_webhook))
        .routes(routes!(get_webhook, update_webhook, delete_webhook))
        .routes(routes!(rotate_webhook))
        .routes(routes!(list_webhook_attempts))
        .routes(routes!(test_webhook))
        .routes(routes!(skip_webhook_event))
        .routes(routes!(redeliver_webhook_event))
}

/// Refusals of all operations on webhooks.
const ANY: &[Code] = &[Code::Unavailable, Code::Behind];
const SEALING: &[Code] = &[Code::SecretKeyUnavailable];
const ONE: &[Code] = &[Code::InvalidName, Code::ProjectNotFound, Code::WebhookNotFound];

refusals! {
    ListRefusals: COMMON, ANY, READ, IN_PROJECT;
    CreateRefusals: COMMON, ANY, CHANGE, BODY, IN_ENVIRONMENT, ONE, SEALING, &[Code::AddressNotAllowed, Code::QuotaExceeded];
    ReadRefusals: COMMON, ANY, READ, ONE;
    UpdateRefusals: COMMON, ANY, CHANGE, BODY, IN_ENVIRONMENT, ONE, SEALING, &[Code::AddressNotAllowed];
    PlainRefusals: COMMON, ANY, CHANGE, ONE;
    RotateRefusals: COMMON, ANY, CHANGE, ONE, SEALING;
    SkipRefusals: COMMON, ANY, CHANGE, BODY, ONE, &[Code::EventNotFound];
    AttemptsRefusals: COMMON, ANY, READ, LIST, ONE, &[Code::IdentityUnavailable];
    TestRefusals: COMMON, ANY, ONE, &[Code::OutcomeUnknown];
    RedeliverRefusals: COMMON, ANY, BODY, ONE, &[Code::EventNotFound, Code::OutcomeUnknown];
}

fn webhooks(api: &Api) -> Result<&Webhooks, Problem> {
    api.app.webhooks.as_ref().ok_or_else(|| Problem::new(Code::Unavailable, "this node has no webhooks"))
}

/// List webhooks
///
/// The oldest first, on one page, without secrets.
#[utoipa::path(get, path = "/api/v1/projects/{project}/webhooks", tag = "webhooks", params(ProjectPath, ReadQuery),
    responses((status = 200, description = "The webhooks", body = List<WebhookBody>), ListRefusals))]
async fn list_webhooks(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = webhooks(&api)?.list(&ctx, &path.project, freshness).await?;
    let list = List::whole(found.item.iter().map(webhook_body).collect());
    Ok(Reply::json(StatusCode::OK, &list)?.seen(found.revision, freshness, found.stale_for_ms).done())
}

/// Create a webhook
///
/// It receives the events from now on: at least once, in order, signed as in Standard Webhooks. The caller must be
/// allowed to read all that it covers. Only this response contains the `secret`.
#[utoipa::path(post, path = "/api/v1/projects/{project}/webhooks", tag = "webhooks", params(ProjectPath),
    request_body = NewWebhookBody,
    responses((status = 201, description = "The webhook with its secret", body = WebhookBody,
        headers(("Location" = String, description = "The URL of the new resource"))), CreateRefusals))]
async fn create_webhook(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let settings = webhook_settings(bytes.parse().await?)?;
    let changed = webhooks(&api)?.create(&change.with(&bytes), path.project, settings).await?;
    let id = &changed.item.webhook.id;
    let reply = Reply::changed(StatusCode::CREATED, &changed_webhook_body(&changed.item), &changed)?;
    Ok(reply.location(format!("/api/v1/projects/{}/webhooks/{}", id.project, id.number)).done())
}

/// Read a webhook
///
/// Without its secret.
#[utoipa::path(get, path = "/api/v1/projects/{project}/webhooks/{webhook}", tag = "webhooks",
    params(WebhookPath, ReadQuery),
    responses((status = 200, description = "The webhook", body = WebhookBody), ReadRefusals))]
async fn get_webhook(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: WebhookPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = webhooks(&api)?.get(&ctx, &path.id(), freshness).await?;
    Ok(Reply::json(StatusCode::OK, &webhook_body(&found.item))?
        .seen(found.revision, freshness, found.stale_for_ms)
        .done())
}

/// Change a webhook
///
/// Any change ends the pause before the next retry.
#[utoipa::path(patch, path = "/api/v1/projects/{project}/webhooks/{webhook}", tag = "webhooks", params(WebhookPath),
    request_body = WebhookChangeBody,
    responses((status = 200, description = "The webhook", body = WebhookBody), UpdateRefusals))]
async fn update_webhook(
    State(api): State<Api>,
    change: ChangeContext,
    path: WebhookPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let update = webhook_update(bytes.parse().await?)?;
    let changed = webhooks(&api)?.update(&change.with(&bytes), &path.id(), update).await?;
    Ok(Reply::changed(StatusCode::OK, &changed_webhook_body(&changed.item), &changed)?.done())
}

/// Delete a webhook
///
/// Events that were not delivered yet are never sent.
#[utoipa::path(delete, path = "/api/v1/projects/{project}/webhooks/{webhook}", tag = "webhooks", params(WebhookPath),
    responses((status = 204, description = "Deleted"), PlainRefusals))]
async fn delete_webhook(
    State(api): State<Api>,
    change: ChangeContext,
    path: WebhookPath,
) -> Result<Response, Problem> {
    Ok(Reply::gone(&webhooks(&api)?.delete(&change.alone(), path.id()).await?)?.done())
}

/// Rotate the secret of a webhook
///
/// For `overlap_seconds`, messages are signed with both secrets. Only this response contains the new `secret`.
#[utoipa::path(post, path = "/api/v1/projects/{project}/webhooks/{webhook}/rotate", tag = "webhooks",
    params(WebhookPath, OverlapQuery),
    responses((status = 200, description = "The webhook with its secret", body = WebhookBody), RotateRefusals))]
async fn rotate_webhook(
    State(api): State<Api>,
    change: ChangeContext,
    path: WebhookPath,
    Query(overlap): Query<OverlapQuery>,
) -> Result<Response, Problem> {
    let changed = webhooks(&api)?.rotate(&change.alone(), &path.id(), overlap.overlap_ms()).await?;
    Ok(Reply::changed(StatusCode::OK, &changed_webhook_body(&changed.item), &changed)?.done())
}

/// List the attempts of a webhook
///
/// Newest first: at most the last 500, of the last 30 days. Attempts during an outage of the identity database are missing.
#[utoipa::path(get, path = "/api/v1/projects/{project}/webhooks/{webhook}/attempts", tag = "webhooks",
    params(WebhookPath, PageQuery),
    responses((status = 200, description = "A page of attempts", body = List<WebhookAttemptBody>), AttemptsRefusals))]
async fn list_webhook_attempts(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: WebhookPath,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let list = Listing::new(uri.path(), "");
    let (size, before) = list.plain(&page, |text| text.parse().ok())?;
    let mut found = webhooks(&api)?.attempts(&ctx, &path.id(), before, size + 1).await?;
    let has_more = found.item.len() > size as usize;
    found.item.truncate(size as usize);
    let next = found.item.last().filter(|_| has_more).map(|(position, _)| position.to_string());
    let items = found.item.iter().map(|(_, attempt)| attempt_body(attempt)).collect();
    list.answer(items, next.as_deref(), found.revision, Freshness::LINEARIZABLE, None)
}

/// Send a test message
///
/// Posts an event of the type `webhook.test` and waits up to 3 seconds. A failure of the endpoint is in the response.
#[utoipa::path(post, path = "/api/v1/projects/{project}/webhooks/{webhook}/test", tag = "webhooks", params(WebhookPath),
    responses((status = 200, description = "The attempt", body = WebhookAttemptBody), TestRefusals))]
async fn test_webhook(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: WebhookPath,
) -> Result<Response, Problem> {
    let sent = webhooks(&api)?.test(&ctx, &path.id()).await?;
    Ok(Reply::json(StatusCode::OK, &attempt_body(&sent.item))?.revision(sent.revision).done())
}

/// Deliver an event again
///
/// Posts it once, with its first id, and waits up to 3 seconds. A failure of the endpoint is in the response.
#[utoipa::path(post, path = "/api/v1/projects/{project}/webhooks/{webhook}/redeliver", tag = "webhooks",
    params(WebhookPath), request_body = RedeliveryBody,
    responses((status = 200, description = "The attempt", body = WebhookAttemptBody), RedeliverRefusals))]
async fn redeliver_webhook_event(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: WebhookPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: RedeliveryBody = bytes.parse().await?;
    let sent = webhooks(&api)?.redeliver(&ctx, &path.id(), &body.event_id).await?;
    Ok(Reply::json(StatusCode::OK, &attempt_body(&sent.item))?.revision(sent.revision).done())
}

/// Skip an event
///
/// The webhook stops trying to deliver it, and continues with the next. It can still be redelivered. Needs format
/// version 4.
#[utoipa::path(post, path = "/api/v1/projects/{project}/webhooks/{webhook}/skip", tag = "webhooks",
    params(WebhookPath), request_body = RedeliveryBody,
    responses((status = 200, description = "The webhook", body = WebhookBody), SkipRefusals))]
async fn skip_webhook_event(
    State(api): State<Api>,
    change: ChangeContext,
    path: WebhookPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: RedeliveryBody = bytes.parse().await?;
    let changed = webhooks(&api)?.skip(&change.with(&bytes), &path.id(), &body.event_id).await?;
    Ok(Reply::changed(StatusCode::OK, &changed_webhook_body(&changed.item), &changed)?.done())
}
