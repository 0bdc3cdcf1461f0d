//! Partial updates of configs.

use super::configs::written;
use super::outcome::{make, respond};
use crate::convert::config::secret_places;
use crate::extract::{ChangeContext, ConfigPath, IfMatch, PatchBody, Query, SealQuery};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, PRECONDITION, refusals};
use crate::problem::{Code, Problem};
use crate::state::Api;
use application::PatchConfig;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{ConfigBody, JsonPatch};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(patch_config))
}

refusals! {
    PatchRefusals: COMMON, CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound,
        Code::HistoryPruned, Code::PatchFailed, Code::QuotaExceeded, Code::UnknownSchema];
}

/// Patch a config
///
/// Changes parts of the document and keeps the text of the rest, including the digits of numbers. The body is a
/// merge patch (RFC 7396) or a list of at most 128 operations (RFC 6902), applied in order, all or none. The
/// result must satisfy the limits and the schema, as for a write. `If-Match: *` patches any version.
#[utoipa::path(patch, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}",
    tag = "configs", params(ConfigPath, SealQuery,
        ("If-Match" = String, Header, pattern = "layered entity tag", example = "*",
            description = "The expected version in quotes, or `*` for any version")),
    request_body(content(
        (serde_json::Value = "application/merge-patch+json",
            example = json!({"max_items": 30, "burst": null})),
        (JsonPatch = "application/json-patch+json",
            example = json!([{"op": "test", "path": "/max_items", "value": 20},
                {"op": "replace", "path": "/max_items", "value": 30}])))),
    responses((status = 200, description = "The config after the change", body = ConfigBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))), PatchRefusals))]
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
