//! Comparison of two environments, and promotion from one to the other.

use super::outcome::{make, respond};
use crate::convert::promotion::{difference_body, promotion};
use crate::convert::transaction::transaction_answer;
use crate::extract::{
    BatchQuery, Caller, ChangeContext, CompareQuery, JsonBody, KeyQuery, PageQuery, ProjectPath, Query,
    ReadQuery,
};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, LIST, READ, refusals};
use crate::page::Listing;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use crate::tenant_limits::Tenant;
use application::{CompareEnvironments, ComparedConfig};
use axum::extract::{OriginalUri, State};
use axum::response::Response;
use domain::{ConfigKey, EnvironmentId};
use guardian_api::{DifferenceList, PromotionAnswer, PromotionBody, SecretPlaceBody, TransactionAnswer};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(compare_environments)).routes(routes!(promote))
}

refusals! {
    CompareRefusals: COMMON, READ, LIST, IN_ENVIRONMENT, &[Code::FutureRevision, Code::HistoryPruned];
    PromoteRefusals: COMMON, CHANGE, BODY, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound, Code::HistoryPruned,
        Code::PromotionConflicts, Code::QuotaExceeded, Code::TooManyChanges, Code::UnknownSchema, Code::VersionConflict];
}

/// Compare two environments
///
/// The configs that differ, sorted by key, with the changes that turn the first document into the second. All pages
/// show the same revision. Requires the permission to read the configs in both environments.
#[utoipa::path(get, path = "/api/v1/projects/{project}/compare", tag = "configs",
    params(ProjectPath, CompareQuery, KeyQuery, PageQuery, ReadQuery),
    responses((status = 200, description = "A page of differences", body = DifferenceList), CompareRefusals))]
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

/// Promote changes
///
/// Copies the changes in `from` since the last promotion into `to`. This is a three-way merge: values changed only in
/// `to` are kept. A promotion is one transaction of at most 2,000 configs and 8 MiB;
/// see `batch` for more. It is refused if both environments changed a
/// value, or if a valid document in `to` or in an inheriting environment would become invalid. Use `dry_run=true` to
/// see the effects first, and `expected_revision` to promote exactly those changes. Secret values are left out.
#[utoipa::path(post, path = "/api/v1/projects/{project}/promotions", tag = "configs",
    params(ProjectPath, BatchQuery),
    request_body = PromotionBody,
    responses((status = 200, description = "The result of each operation", body = TransactionAnswer), PromoteRefusals))]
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
