//! Rollback of a config to an earlier version.

use super::configs::written;
use super::outcome::respond;
use crate::extract::{ChangeContext, ConfigPath, JsonBody, RollbackPrecondition};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, PRECONDITION, refusals};
use crate::problem::{Code, Problem};
use crate::state::Api;
use application::Rollback;
use axum::extract::State;
use axum::response::Response;
use domain::Version;
use guardian_api::{ConfigBody, RollbackBody};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(rollback_config))
}

refusals! {
    RollbackRefusals: COMMON, CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound,
        Code::VersionNotFound, Code::HistoryPruned, Code::QuotaExceeded, Code::UnknownSchema];
}

/// Roll back a config
///
/// Creates a version with the document of an earlier version. The document must satisfy the current
/// schema. `If-None-Match: *` restores a deleted config, which then follows the newest version of its
/// schema.
#[utoipa::path(post, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/rollback",
    tag = "configs", params(ConfigPath,
        ("If-Match" = Option<String>, Header, pattern = "layered entity tag", example = "*",
            description = "The expected version in quotes, or `*` for any version"),
        ("If-None-Match" = Option<String>, Header, pattern = "^[*]$",
            description = "`*`: restore a deleted config")),
    request_body = RollbackBody,
    responses((status = 201, description = "The restored config", body = ConfigBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"),
            ("Location" = String, description = "The URL of the new resource"))), (status = 200, description = "The config after the change", body = ConfigBody,
        headers(("ETag" = String, description = "The entity tag: the version in quotes"))), RollbackRefusals))]
async fn rollback_config(
    State(api): State<Api>,
    change: ChangeContext,
    path: ConfigPath,
    RollbackPrecondition(expected): RollbackPrecondition,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: RollbackBody = bytes.parse().await?;
    let request = Rollback {
        id: path.id(),
        to_version: Version(body.to_version),
        expected,
        message: change.message(body.message.as_deref())?,
    };
    respond(api.app.configs.rollback(&change.with(&bytes), request).await?, written)
}
