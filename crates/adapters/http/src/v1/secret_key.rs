//! The root keys and seeds that protect secret values.

use crate::extract::{Caller, JsonBody};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::ports::{Freshness, KeyReport, SeedState};
use application::{KeyStatus, RootKeyRotation};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::{ProjectName, ProjectSeed};
use guardian_api::{
    DiscardSeedBody, KeyRotationBody, MemberKeysBody, RotateSecretKeyBody, SecretKeyBody, SeedBody,
};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![get_secret_key, rotate_secret_key, discard_seed]
}

async fn get_secret_key(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let status = api.app.secret_keys.status(&ctx).await?;
    let KeyStatus { members, seeds } = status.item;
    let body = SecretKeyBody {
        member: members.own_name,
        state: member_state(&members.own).to_owned(),
        current_root_key: members.own.keys.current,
        seeds: seeds.into_iter().map(|(row, state)| seed_body(row, &state)).collect(),
        members: members.reports.into_iter().map(|(name, report)| member_body(name, report)).collect(),
        unreported: members.unreported,
    };
    Ok(Reply::json(StatusCode::OK, &body)?
        .seen(status.revision, Freshness::STALE, status.stale_for_ms)
        .done())
}

async fn rotate_secret_key(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let RotateSecretKeyBody { skip_unreported } = body.parse().await?;
    let done = api.app.secret_keys.rotate(&ctx, skip_unreported).await?;
    let RootKeyRotation { root_key, rewrapped, more, unavailable, warnings } = done.item;
    let unavailable = unavailable.iter().map(ToString::to_string).collect();
    let body = KeyRotationBody { root_key, rewrapped, more, unavailable, warnings };
    Ok(Reply::json(StatusCode::OK, &body)?.revision(done.revision).done())
}

async fn discard_seed(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let DiscardSeedBody { project, skip_unreported } = body.parse().await?;
    let project = ProjectName::parse(&project)
        .map_err(|error| Problem::new(Code::InvalidBody, error.to_string()).with("field", "project"))?;
    let revision = api.app.secret_keys.discard(&ctx, &project, skip_unreported).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).revision(revision).done())
}

fn member_state(report: &KeyReport) -> &'static str {
    match report {
        KeyReport { unavailable: 1.., .. } => "unavailable",
        KeyReport { cause: Some(_), .. } => "at_risk",
        KeyReport { pending: 1.., .. } => "pending",
        KeyReport { keys, .. } => match &keys.current {
            None => "not_configured",
            Some(current) if keys.has(current) => "ready",
            Some(_) => "pending",
        },
    }
}

fn member_body(name: String, report: KeyReport) -> MemberKeysBody {
    MemberKeysBody {
        name,
        state: member_state(&report).to_owned(),
        current_root_key: report.keys.current,
        root_keys: report.keys.usable,
        cause: report.cause,
    }
}

fn seed_body(row: ProjectSeed, state: &SeedState) -> SeedBody {
    let word = match state {
        SeedState::Open => "open",
        SeedState::Pending => "pending",
        SeedState::MemoryOnly(_) => "memory_only",
        SeedState::Unavailable(_) => "unavailable",
    };
    SeedBody {
        project: row.project.to_string(),
        root_key: row.seed.root_key,
        state: word.to_owned(),
        cause: state.fault().map(ToString::to_string),
    }
}
