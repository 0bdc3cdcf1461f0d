//! Rollback of a config to an earlier version.

use super::configs::written;
use super::outcome::{make, respond};
use crate::extract::{ChangeContext, ConfigPath, JsonBody, Query, RollbackPrecondition};
use crate::problem::Problem;
use crate::routes::routes;
use crate::state::Api;
use application::{Rollback, RollbackSecrets};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::Version;
use guardian_api::RollbackBody;
use serde::Deserialize;

pub(super) fn routes() -> Router<Api> {
    routes![rollback_config]
}

/// What a rollback does with newer secrets.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RollbackQuery {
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
