//! Partial updates of configs.

use super::configs::written;
use super::outcome::{make, respond};
use crate::convert::config::secret_places;
use crate::extract::{ChangeContext, ConfigPath, IfMatch, PatchBody, Query, SealQuery};
use crate::problem::Problem;
use crate::routes::routes;
use crate::state::Api;
use application::PatchConfig;
use axum::Router;
use axum::extract::State;
use axum::response::Response;

pub(super) fn routes() -> Router<Api> {
    routes![patch_config]
}

async fn patch_config(
    State(api): State<Api>,
    change: ChangeContext,
    path: ConfigPath,
    IfMatch(expected): IfMatch,
    Query(seal): Query<SealQuery>,
    body: PatchBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let message = change.message(None)?;
    let parsed = body.parse().await?.with_secrets(secret_places(&seal.secret, &seal.unseal)?);
    let request = PatchConfig { id: path.id(), patch: parsed, expected, message };
    let outcome = make!(api, project, change.with_received(&body.received), |ctx| api
        .app
        .configs
        .patch(&ctx, request.clone()));
    respond(outcome, written)
}
