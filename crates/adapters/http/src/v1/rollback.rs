//! Rollback of a config to an earlier version.

use super::configs::written;
use super::outcome::{make, respond};
use crate::extract::{ChangeContext, ConfigPath, JsonBody, Query, RollbackPrecondition};
use crate::openapi::{BODY, CHANGE, COMMON, IN_ENVIRONMENT, LAYERS, PRECONDITION, refusals};
use crate::problem::{Code, Problem};
use crate::state::Api;
use application::{Rollback, RollbackSecrets};
use axum::extract::State;
use axum::response::Response;
use domain::Version;
use guardian_api::{ConfigBody, RollbackBody};
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(rollback_config))
}

refusals! {
    RollbackRefusals: COMMON, CHANGE, BODY, PRECONDITION, IN_ENVIRONMENT, LAYERS, &[Code::ConfigNotFound,
        Code::VersionNotFound, Code::HistoryPruned, Code::NewerSecret, Code::QuotaExceeded, Code::UnknownSchema];
}

/// What a rollback does with newer secrets.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(super) struct RollbackQuery {
    /// `keep`: secrets that were changed since stay. `restore`: they get their earlier values. By default they stay, but
    /// the rollback is refused if one was changed together with other values.
    #[param(value_type = Option<String>, pattern = "^(keep|restore)$", example = "keep")]
    secrets: Option<SecretsChoice>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum SecretsChoice {
    Keep,
    Restore,
}

impl RollbackQuery {
    pub(super) fn secrets(&self) -> RollbackSecrets {
        match self.secrets {
            None => RollbackSecrets::KeepOrRefuse,
            Some(SecretsChoice::Keep) => RollbackSecrets::Keep,
            Some(SecretsChoice::Restore) => RollbackSecrets::Restore,
        }
    }
}

/// Roll back a config
///
/// Creates a version with the document of an earlier version. A kill and newer secrets stay. The document must satisfy
/// the current schema. `If-None-Match: *` restores a deleted config, which then follows the newest version of its
/// schema.
#[utoipa::path(post, path = "/api/v1/projects/{project}/environments/{environment}/configs/{key}/rollback",
    tag = "configs", params(ConfigPath, RollbackQuery,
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
    Query(query): Query<RollbackQuery>,
    RollbackPrecondition(expected): RollbackPrecondition,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let project = path.project.clone();
    let body: RollbackBody = bytes.parse().await?;
    let request = Rollback {
        id: path.id(),
        to_version: Version(body.to_version),
        expected,
        secrets: query.secrets(),
        message: change.message(body.message.as_deref())?,
    };
    let outcome =
        make!(api, project, change.with(&bytes), |ctx| api.app.configs.rollback(&ctx, request.clone()));
    respond(outcome, written)
}
