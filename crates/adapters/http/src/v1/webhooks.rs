//! The webhooks of a project.

use crate::convert::webhook::{
    attempt_body, changed_webhook_body, webhook_body, webhook_settings, webhook_update,
};
use crate::extract::{
    Caller, ChangeContext, JsonBody, OverlapQuery, PageQuery, ProjectPath, Query, ReadQuery, WebhookPath,
};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::Webhooks;
use application::ports::Freshness;
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use guardian_api::{List, RedeliveryBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_webhooks,
        create_webhook,
        get_webhook,
        update_webhook,
        delete_webhook,
        rotate_webhook,
        list_webhook_attempts,
        test_webhook,
        skip_webhook_event,
        redeliver_webhook_event
    ]
}

fn webhooks(api: &Api) -> Result<&Webhooks, Problem> {
    api.app.webhooks.as_ref().ok_or_else(|| Problem::new(Code::Unavailable, "this node has no webhooks"))
}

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

async fn delete_webhook(
    State(api): State<Api>,
    change: ChangeContext,
    path: WebhookPath,
) -> Result<Response, Problem> {
    Ok(Reply::gone(&webhooks(&api)?.delete(&change.alone(), path.id()).await?)?.done())
}

async fn rotate_webhook(
    State(api): State<Api>,
    change: ChangeContext,
    path: WebhookPath,
    Query(overlap): Query<OverlapQuery>,
) -> Result<Response, Problem> {
    let changed = webhooks(&api)?.rotate(&change.alone(), &path.id(), overlap.overlap_ms()).await?;
    Ok(Reply::changed(StatusCode::OK, &changed_webhook_body(&changed.item), &changed)?.done())
}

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

async fn test_webhook(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: WebhookPath,
) -> Result<Response, Problem> {
    let sent = webhooks(&api)?.test(&ctx, &path.id()).await?;
    Ok(Reply::json(StatusCode::OK, &attempt_body(&sent.item))?.revision(sent.revision).done())
}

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
