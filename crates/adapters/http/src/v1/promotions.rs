//! Comparison of two environments, and promotion from one to the other.

use super::outcome::{make, respond};
use crate::convert::promotion::{difference_body, promotion};
use crate::convert::transaction::transaction_answer;
use crate::extract::{
    BatchQuery, Caller, ChangeContext, CompareQuery, JsonBody, KeyQuery, PageQuery, ProjectPath, Query,
    ReadQuery,
};
use crate::page::Listing;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::tenant_limits::Tenant;
use application::{CompareEnvironments, ComparedConfig};
use axum::Router;
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ConfigKey, EnvironmentId};
use guardian_api::{DifferenceList, PromotionAnswer, PromotionBody, SecretPlaceBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![compare_environments, promote]
}

async fn compare_environments(
    State(api): State<Api>,
    Caller(ctx): Caller,
    OriginalUri(uri): OriginalUri,
    path: ProjectPath,
    Query(which): Query<CompareQuery>,
    Query(keys): Query<KeyQuery>,
    Query(page): Query<PageQuery>,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let [from, to] = which.environments()?;
    let list = Listing::new(uri.path(), &format!("{}\0{from}\0{to}\0{}", keys.text(), which.layer));
    let (request, freshness) = list.request(&page, read.freshness(), |text| ConfigKey::parse(text).ok())?;

    let id = |name| EnvironmentId { project: path.project.clone(), name };
    let compared = CompareEnvironments {
        from: id(from.clone()),
        to: id(to.clone()),
        filter: keys.filter()?,
        own: which.layer,
        moment: which.moment(),
    };
    let comparison = api.app.configs.compare(&ctx, &compared, request, freshness).await?;

    let revision = comparison.page.revision;
    let stale_for_ms = comparison.page.stale_for_ms;
    let next = comparison.page.next.as_ref().map(ConfigKey::as_str);
    let next_page_token = list.token(next, revision)?;

    // Even small documents can be slow to compare, so this never runs on the runtime's threads.
    let bytes = comparison.page.items.iter().map(ComparedConfig::bytes).sum();
    let threads = api.document_threads.of(&Tenant::in_project(&ctx, &path.project));
    let comparing = threads.detached(bytes, move || {
        let items = comparison.page.items.iter().map(|config| difference_body(config, [&from, &to]));
        let items = items.collect::<Result<_, Problem>>()?;
        let equal = which.include.then_some(comparison.equal);
        Reply::json(StatusCode::OK, &DifferenceList { items, next_page_token, equal })
    });
    let reply = comparing.await??;
    Ok(reply.compressible().seen(revision, freshness, stale_for_ms).done())
}

async fn promote(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    Query(batch): Query<BatchQuery>,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let body: PromotionBody = bytes.parse().await?;
    let message = change.message(body.message.as_deref())?;
    let request = promotion(body, &path.project, batch.portion()?, message)?;
    let outcome =
        make!(api, project, change.with(&bytes), |ctx| api.app.transactions.promote(&ctx, request.clone()));
    respond(outcome, |changed| {
        let place = |(key, pointer): &(ConfigKey, String)| SecretPlaceBody {
            key: key.to_string(),
            pointer: pointer.clone(),
        };
        let answer = PromotionAnswer {
            transaction: transaction_answer(changed.revision.0, &changed.item),
            secrets_left_out: changed.item.secrets_left_out.iter().map(place).collect(),
        };
        Ok(Reply::changed(StatusCode::OK, &answer, changed)?.done())
    })
}
