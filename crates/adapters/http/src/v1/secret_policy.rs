//! The maximum age of secret values.

use crate::convert::secret_policy::{max_age_ms, secret_policy_body};
use crate::extract::{Caller, ChangeContext, JsonBody, ProjectPath, Query, ReadQuery};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::SecretPolicyChange;
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![get_secret_policy, put_secret_policy]
}

async fn get_secret_policy(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: ProjectPath,
    Query(read): Query<ReadQuery>,
) -> Result<Response, Problem> {
    let freshness = read.freshness();
    let policy = api.app.warnings.secret_policy(&ctx, &path.project, freshness).await?;
    let reply = Reply::json(StatusCode::OK, &secret_policy_body(policy.item))?;
    Ok(reply.seen(policy.revision, freshness, policy.stale_for_ms).done())
}

async fn put_secret_policy(
    State(api): State<Api>,
    change: ChangeContext,
    path: ProjectPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: SecretPolicyChange = bytes.parse().await?;
    let changed =
        api.app.warnings.set_secret_policy(&change.with(&bytes), path.project, max_age_ms(&body)?).await?;
    Ok(Reply::changed(StatusCode::OK, &body, &changed)?.done())
}
