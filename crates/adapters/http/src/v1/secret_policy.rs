//! The maximum age of secret values.

use crate::convert::secret_policy::{max_age_ms, secret_policy_body};
use crate::extract::{Caller, ChangeContext, JsonBody, ProjectPath, Query, ReadQuery};
use crate::openapi::{BODY, CHANGE, COMMON, IN_PROJECT, READ, refusals};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{SecretPolicyBody, SecretPolicyChange};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(get_secret_policy, put_secret_policy))
}

refusals! {
    ReadRefusals: COMMON, READ, IN_PROJECT;
    PutRefusals: COMMON, CHANGE, BODY, IN_PROJECT;
}

/// Read the secret policy
///
/// The maximum age of secret values, and the values that are older. The list follows a change after about 20 seconds.
#[utoipa::path(get, path = "/api/v1/projects/{project}/secret-policy", tag = "projects",
    params(ProjectPath, ReadQuery),
    responses((status = 200, description = "The policy", body = SecretPolicyBody), ReadRefusals))]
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

/// Set the secret policy
///
/// A secret value past the maximum age opens an alert, and stays valid.
#[utoipa::path(put, path = "/api/v1/projects/{project}/secret-policy", tag = "projects", params(ProjectPath),
    request_body = SecretPolicyChange,
    responses((status = 200, description = "The policy", body = SecretPolicyBody), PutRefusals))]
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
