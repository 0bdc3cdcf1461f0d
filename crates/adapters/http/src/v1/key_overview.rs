//! The overview of the keys of all members.

use crate::extract::Caller;
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use crate::times::rfc3339;
use application::key_rotation::{
    KeyGroup, KeyNeed, KeyOverview, KeyOverviewEntry, NeedExtent, PlatformKeyAge,
};
use application::ports::{Freshness, HeldKeyKind, KeyStage};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{KeyGroupBody, KeyNeedBody, KeyOverviewBody, KeyStandingBody, PlatformKeyAgeBody};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![get_cluster_keys]
}

async fn get_cluster_keys(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let overview = api.app.key_rotations.overview(&ctx).await?;
    let KeyOverview { kinds, platform_keys, unreported, omissions } = overview.item;
    let body = KeyOverviewBody {
        kinds: kinds.into_iter().map(group_body).collect(),
        platform_keys: platform_keys.iter().map(age_body).collect(),
        unreported,
        omissions,
    };
    Ok(Reply::json(StatusCode::OK, &body)?
        .seen(overview.revision, Freshness::STALE, overview.stale_for_ms)
        .done())
}

fn group_body(group: KeyGroup) -> KeyGroupBody {
    let kind = match group.kind {
        HeldKeyKind::Signing => "signing",
        HeldKeyKind::Pepper => "pepper",
        HeldKeyKind::Cluster => "cluster",
        HeldKeyKind::Root => "root",
        HeldKeyKind::Backup => "backup",
        HeldKeyKind::PeerCa => "peer_ca",
        HeldKeyKind::ServerCa => "https_ca",
    };
    KeyGroupBody {
        kind: kind.to_owned(),
        keys: group.keys.into_iter().map(entry_body).collect(),
        differing_members: group.differing_members,
        next_step: group.next_step,
    }
}

fn entry_body(entry: KeyOverviewEntry) -> KeyStandingBody {
    let state = match entry.key.stage {
        KeyStage::Current => "current",
        KeyStage::Next => "next",
        KeyStage::Old => "old",
        KeyStage::Missing => "missing",
    };
    KeyStandingBody {
        name: entry.key.name,
        fingerprint: entry.key.fingerprint,
        created_at: entry.key.created_at.map(rfc3339),
        state: state.to_owned(),
        held_by: entry.held_by,
        used_by: entry.used_by,
        needed_by: entry.needs.into_iter().map(need_body).collect(),
        keep_because: entry.keep_because,
        users: entry.users,
    }
}

fn need_body(need: KeyNeed) -> KeyNeedBody {
    let body = KeyNeedBody { what: need.what.name().to_owned(), count: None, until: None };
    match need.extent {
        NeedExtent::Count(count) => KeyNeedBody { count: Some(count), ..body },
        NeedExtent::Until(end) => KeyNeedBody { until: Some(rfc3339(end)), ..body },
        NeedExtent::NotCounted => body,
    }
}

fn age_body(key: &PlatformKeyAge) -> PlatformKeyAgeBody {
    PlatformKeyAgeBody {
        id: key.id.to_string(),
        name: key.name.as_str().to_owned(),
        secret_created_at: key.secret_created_at.map(rfc3339),
        expires_at: key.expires_at.map(rfc3339),
        previous_expires_at: key.previous_expires_at.map(rfc3339),
    }
}
