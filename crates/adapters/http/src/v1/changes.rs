//! Change requests.

use super::names::add_names;
use crate::convert::api_key::timestamp;
use crate::convert::change_request::{change_body, change_detail_body, change_location};
use crate::convert::rollout::{rollout_plan, waived};
use crate::convert::transaction::steps;
use crate::extract::{
    BriefQuery, Caller, ChangeContext, ChangeListQuery, ChangePath, InboxQuery, JsonBody, PageQuery,
    ProjectPath, Query, ReadQuery, TransactionBytes,
};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::ports::Freshness;
use application::{ChangeResult, ChangeSummary, RequestContext, Transact};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ChangeWindow, CommentText, Digest, RequestTerms};
use guardian_api::{List, NewApprovalBody, NewChangeRequestBody, NewCommentBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_inbox,
        list_changes,
        submit_change,
        get_change,
        approve_change,
        comment_change,
        apply_change,
        reject_change,
        withdraw_change
    ]
}

/// The response to a change of a request.
pub(super) async fn reply(
    api: &Api,
    ctx: &RequestContext,
    status: StatusCode,
    mut changed: ChangeResult<ChangeSummary>,
) -> Result<Reply, Problem> {
    // The body has the impact already, also in a dry run. Only the readers and the warnings are new.
    if let Some(impact) = changed.impact.take() {
        changed.item.impact.readers = impact.readers;
    }
    changed.item.warnings.clone_from(&changed.warnings);
    let mut body = [change_body(&changed.item)];
    add_names(api, ctx, Some(&changed.item.request.id.project), Freshness::LINEARIZABLE, &mut body).await;
    Reply::changed(status, &body[0], &changed)
}

async fn list_inbox(
    State(api): State<Api>,
    Caller(ctx): Caller,
    Query(query): Query<InboxQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let found = api.app.changes.inbox(&ctx, query.select, freshness).await?;
    let mut items: Vec<_> = found.item.iter().map(change_body).collect();
    add_names(&api, &ctx, None, freshness, &mut items).await;
    Ok(Reply::json(StatusCode::OK, &List::whole(items))?
        .seen(found.revision, freshness, found.stale_for_ms)
        .done())
}

async fn list_changes(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(filter): Query<ChangeListQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let filter = filter.filter();
    let list = Listing::new(uri.path(), &format!("{filter:?}"));
    let (request, freshness) = list.request(&page, read.freshness(), |text| text.parse().ok())?;
    let page = api.app.changes.list(&ctx, &path.project, &filter, request, freshness).await?;
    let mut items: Vec<_> = page.items.iter().map(change_body).collect();
    add_names(&api, &ctx, Some(&path.project), freshness, &mut items).await;
    let next = page.next.map(|id| id.to_string());
    list.answer(items, next.as_deref(), page.revision, freshness, page.stale_for_ms)
}

async fn submit_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: TransactionBytes,
) -> Result<Response, Problem> {
    let converted = bytes.convert(move |body: NewChangeRequestBody| {
        let time = |field, text: Option<&str>| text.map(|text| timestamp(field, text)).transpose();
        let window = ChangeWindow {
            not_before: time("not_before", body.not_before.as_deref())?,
            not_after: time("not_after", body.not_after.as_deref())?,
        };
        let plan = body.plan.as_ref().map(|plan| rollout_plan("plan", plan)).transpose()?;
        let terms = RequestTerms {
            window,
            replaces: body.replaces,
            plan,
            waive: waived(body.waive.iter().map(String::as_str))?,
            ..RequestTerms::default()
        };
        Ok((steps(body.operations, &path.project)?, body.message, terms))
    });
    let (steps, message, mut terms) = converted.await?;

    let transaction = Transact { steps, message: change.message(message.as_deref())? };
    let ctx = change.with(&bytes);
    terms.start = ctx.asked_start();
    let changed = api.app.changes.submit(&ctx, transaction, terms).await?;
    let location = change_location(&changed.item);
    Ok(reply(&api, &ctx, StatusCode::CREATED, changed).await?.location(location).done())
}

async fn get_change(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ChangePath,
    Query(form): Query<BriefQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let id = path.id();
    let (body, revision, stale_for_ms) = if form.brief {
        let found = api.app.changes.get(&ctx, &id, freshness).await?;
        (change_body(&found.item), found.revision, found.stale_for_ms)
    } else {
        let found = api.app.changes.detail(&ctx, &id, freshness).await?;
        (change_detail_body(found.item, ctx.request_id.as_str())?, found.revision, found.stale_for_ms)
    };
    let mut body = [body];
    add_names(&api, &ctx, Some(&id.project), freshness, &mut body).await;
    Ok(Reply::json(StatusCode::OK, &body[0])?.compressible().seen(revision, freshness, stale_for_ms).done())
}

async fn approve_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: NewApprovalBody = bytes.parse().await?;
    let malformed =
        || Problem::new(Code::InvalidBody, "digest must be 64 hexadecimal digits").with("field", "digest");
    let digest = Digest::parse(&body.digest).ok_or_else(malformed)?;
    let ctx = change.with(&bytes);
    let changed = api.app.changes.approve(&ctx, &path.id(), digest).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn comment_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: NewCommentBody = bytes.parse().await?;
    let ctx = change.with(&bytes);
    let changed = api.app.changes.comment(&ctx, &path.id(), CommentText::parse(&body.text)?).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn apply_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = if ctx.write_options().turn.is_some() {
        api.app.changes.apply_when_ready(&ctx, &path.id()).await?
    } else {
        api.app.changes.apply(&ctx, &path.id()).await?
    };
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn reject_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.changes.reject(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}

async fn withdraw_change(
    State(api): State<Api>,
    change: ChangeContext,
    path: ChangePath,
) -> Result<Response, Problem> {
    let ctx = change.alone();
    let changed = api.app.changes.withdraw(&ctx, &path.id()).await?;
    Ok(reply(&api, &ctx, StatusCode::OK, changed).await?.done())
}
