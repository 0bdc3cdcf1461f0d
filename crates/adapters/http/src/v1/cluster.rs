//! The cluster and its members.

use crate::convert::cluster::{
    audit_retention_body, audit_retention_request, cluster_body, member_body, member_id, new_member,
    transfer_to, update_member_request,
};
use crate::extract::{Caller, JsonBody, MemberPath};
use crate::openapi::{BODY, CHANGE, COMMON, refusals};
use crate::ports::LogControl;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::ports::Freshness;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{
    ActiveVersionBody, AuditRetentionBody, AuditRetentionChange, ClusterBody, DiagnosticsBody, LeaderBody,
    List, LogFilterBody, LogFilterChange, MemberBody, MemberChange, NewMemberBody, ReadOnlyChange,
    TransferBody,
};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(get_cluster))
        .routes(routes!(list_members, add_member))
        .routes(routes!(update_member, remove_member))
        .routes(routes!(transfer_leadership))
        .routes(routes!(get_log_filter, set_log_filter))
        .routes(routes!(get_diagnostics))
        .routes(routes!(set_read_only))
        .routes(routes!(get_audit_retention, set_audit_retention))
        .routes(routes!(activate_version))
        .routes(routes!(write_snapshot))
}

refusals! {
    ReadRefusals: COMMON, &[Code::Unavailable];
    LogRefusals: COMMON, BODY, &[Code::Unavailable];
    AddRefusals: COMMON, CHANGE, BODY, &[Code::QuotaExceeded, Code::Contended, Code::MemberExists,
        Code::MemberNotJoining, Code::MemberRemoved, Code::MemberBehind, Code::MemberUnreachable,
        Code::MemberNotFound, Code::LastVoter, Code::QuorumAtRisk];
    UpdateRefusals: COMMON, CHANGE, BODY, &[Code::InvalidName, Code::MemberNotFound, Code::Contended,
        Code::MemberExists,
        Code::MemberNotJoining, Code::MemberRemoved, Code::MemberUnreachable];
    RemoveRefusals: COMMON, CHANGE, &[Code::InvalidName, Code::MemberNotFound, Code::Contended, Code::LastVoter,
        Code::QuorumAtRisk, Code::QuotaExceeded];
    SwitchRefusals: COMMON, CHANGE, BODY;
    ActivateRefusals: COMMON, CHANGE, &[Code::MemberUnreachable];
    TransferRefusals: COMMON, CHANGE, BODY, &[Code::MemberNotFound, Code::Contended, Code::NoSuccessor];
}

/// Read the state of the cluster
///
/// The state as the answering node sees it. Works without a leader. Ids are strings, because they may exceed 2^53.
#[utoipa::path(get, path = "/api/v1/cluster", tag = "cluster",
    responses((status = 200, description = "The cluster", body = ClusterBody), ReadRefusals))]
async fn get_cluster(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (status, view) = api.app.cluster.status(&ctx).await?;
    let reply = Reply::json(StatusCode::OK, &cluster_body(&status, &view))?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

/// List the members of the cluster
///
/// The members as the answering node sees them, sorted by id. The list always has one page.
#[utoipa::path(get, path = "/api/v1/cluster/members", tag = "cluster",
    responses((status = 200, description = "The members", body = List<MemberBody>), ReadRefusals))]
async fn list_members(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (status, view) = api.app.cluster.status(&ctx).await?;
    let members: Vec<MemberBody> = status.members.iter().map(member_body).collect();
    let reply = Reply::json(StatusCode::OK, &List::whole(members))?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

/// Add a member to the cluster
///
/// The new node must be running, with `cluster.join` and an empty data folder. It catches up as a learner, then becomes
/// a voter unless `learner` is true. The response waits for these steps. After 503 `member_behind`, the leader finishes
/// the addition itself. A retry is always safe. The id of a removed member cannot be used again.
#[utoipa::path(post, path = "/api/v1/cluster/members", tag = "cluster", request_body = NewMemberBody,
    responses(
        (status = 201, description = "The new member", body = MemberBody,
            headers(("Location" = String, description = "The URL of the new resource"))),
        (status = 200, description = "The member already existed, with the same name and addresses", body = MemberBody),
        AddRefusals))]
async fn add_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let body: NewMemberBody = body.parse().await?;
    let new = new_member(&body)?;
    let location = format!("/api/v1/cluster/members/{}", new.id);
    let replaces = body.replaces.map(|text| member_id("replaces", &text)).transpose()?;
    let added = api.app.cluster.add_member(&ctx, new, body.learner, replaces).await?;
    let body = member_body(&added.member);
    let reply = if added.created {
        Reply::json(StatusCode::CREATED, &body)?.location(location)
    } else {
        Reply::json(StatusCode::OK, &body)?
    };
    Ok(reply.revision(added.revision).done())
}

/// Change the addresses of a member
///
/// The member must already run at the new address (`peer.listen` in its settings) and be reachable by the
/// leader. Addresses that are left out do not change.
#[utoipa::path(patch, path = "/api/v1/cluster/members/{member}", tag = "cluster", params(MemberPath),
    request_body = MemberChange,
    responses((status = 200, description = "The member", body = MemberBody), UpdateRefusals))]
async fn update_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: MemberPath,
    body: JsonBody,
) -> Result<Response, Problem> {
    let change = update_member_request(&body.parse().await?, path.member)?;
    let member = api.app.cluster.update_member(&ctx, change).await?;
    Ok(Reply::json(StatusCode::OK, &member_body(&member.item))?.revision(member.revision).done())
}

/// Remove a member from the cluster
///
/// The id can never be used again. If the member is the leader, it transfers the leadership first. Refused if the
/// member is the last voter, or if the other reachable voters are no majority.
#[utoipa::path(delete, path = "/api/v1/cluster/members/{member}", tag = "cluster", params(MemberPath),
    responses((status = 204, description = "Removed"), RemoveRefusals))]
async fn remove_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: MemberPath,
) -> Result<Response, Problem> {
    let revision = api.app.cluster.remove_member(&ctx, path.member).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).revision(revision).done())
}

/// Transfer the leadership
///
/// The target must be a voter that is reachable and has caught up. Writes pause for a moment.
#[utoipa::path(post, path = "/api/v1/cluster/leadership-transfer", tag = "cluster", request_body = TransferBody,
    responses((status = 200, description = "The new leader", body = LeaderBody), TransferRefusals))]
async fn transfer_leadership(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let to = transfer_to(&body.parse().await?)?;
    let transferred = api.app.transfer_leadership(&ctx, to).await?;
    let reply = Reply::json(StatusCode::OK, &LeaderBody { leader_id: transferred.leader.to_string() })?;
    Ok(reply.revision(transferred.revision).done())
}

/// Make the cluster read-only, or writable again
///
/// For maintenance. A read-only cluster refuses changes with 503 `read_only`, except pruning, membership changes, and
/// revoking API keys or user rights.
#[utoipa::path(put, path = "/api/v1/cluster/read-only", tag = "cluster", request_body = ReadOnlyChange,
    responses((status = 204, description = "Set"), SwitchRefusals))]
async fn set_read_only(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let ReadOnlyChange { read_only } = body.parse().await?;
    let revision = api.app.cluster.set_read_only(&ctx, read_only).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).revision(revision).done())
}

/// Read the retention of the audit chain
///
/// Every member and every backup holds the audit chain, with one entry for each revision.
#[utoipa::path(get, path = "/api/v1/cluster/audit-retention", tag = "cluster",
    responses((status = 200, description = "The retention", body = AuditRetentionBody), ReadRefusals))]
async fn get_audit_retention(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let view = api.app.cluster.audit_retention(&ctx).await?;
    let reply = Reply::json(StatusCode::OK, &audit_retention_body(view.state.header()))?;
    Ok(reply.seen(view.state.revision(), Freshness::LINEARIZABLE, None).done())
}

/// Set the retention of the audit chain
///
/// Older entries are pruned permanently, once the identity database has them. The searchable records in that database
/// have their own retention (`identity.audit_kept_days`).
#[utoipa::path(put, path = "/api/v1/cluster/audit-retention", tag = "cluster", request_body = AuditRetentionChange,
    responses((status = 204, description = "Set"), SwitchRefusals))]
async fn set_audit_retention(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let age_ms = audit_retention_request(&body.parse().await?)?;
    let revision = api.app.cluster.set_audit_retention(&ctx, age_ms).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).revision(revision).done())
}

/// Activate the newest format version
///
/// Activates the newest format version of this node. All members must be up and support it. Afterwards, no member can
/// return to a release without this version. The leader also activates it automatically after an upgrade
/// (`upgrade.activate_after_minutes`).
#[utoipa::path(post, path = "/api/v1/cluster/activation", tag = "cluster",
    responses((status = 200, description = "The active version", body = ActiveVersionBody), ActivateRefusals))]
async fn activate_version(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let active = api.app.cluster.activate_version(&ctx).await?;
    let body = ActiveVersionBody { active_version: active.item };
    Ok(Reply::json(StatusCode::OK, &body)?.revision(active.revision).done())
}

/// Write a snapshot on this node
///
/// The response does not wait for the snapshot. Afterwards, the node deletes the log entries that no member needs any
/// more. Nodes also write snapshots automatically (`raft.snapshot_every_entries`). Works without a leader.
#[utoipa::path(post, path = "/api/v1/cluster/snapshot", tag = "cluster",
    responses((status = 202, description = "Started"), ReadRefusals))]
async fn write_snapshot(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let revision = api.app.cluster.snapshot(&ctx).await?;
    Ok(Reply::empty(StatusCode::ACCEPTED).revision(revision).done())
}

/// Read the log filter of this node
///
/// Applies to the answering node only.
#[utoipa::path(get, path = "/api/v1/cluster/log-filter", tag = "cluster",
    responses((status = 200, description = "The filter", body = LogFilterChange), ReadRefusals))]
async fn get_log_filter(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (_, view) = api.app.cluster.status(&ctx).await?;
    let filter = log(&api)?.filter().ok_or_else(no_log)?;
    let reply = Reply::json(StatusCode::OK, &LogFilterBody { filter })?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

/// Set the log filter of this node
///
/// Applies to the answering node only, until it stops or reloads its settings (SIGHUP). Works without a leader.
#[utoipa::path(put, path = "/api/v1/cluster/log-filter", tag = "cluster", request_body = LogFilterChange,
    responses((status = 200, description = "The new filter", body = LogFilterChange), LogRefusals))]
async fn set_log_filter(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let LogFilterChange { filter } = body.parse().await?;
    let revision = api.app.cluster.may_operate(&ctx).await?.state.revision();
    let set = log(&api)?.set(&filter);
    set.map_err(|detail| Problem::new(Code::InvalidBody, detail).with("field", "filter"))?;
    if let Ok(identity) = api.app.identity() {
        identity.audit.record_log_filter(&ctx, &filter).await;
    }
    Ok(Reply::json(StatusCode::OK, &LogFilterBody { filter })?.revision(revision).done())
}

/// Read the diagnostics of this node
///
/// For support: the settings without secrets, and the newest lines of the log. Works without a leader.
#[utoipa::path(get, path = "/api/v1/cluster/diagnostics", tag = "cluster",
    responses((status = 200, description = "The diagnostics", body = DiagnosticsBody), ReadRefusals))]
async fn get_diagnostics(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let view = api.app.cluster.may_operate(&ctx).await?;
    let body = DiagnosticsBody {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        log: log(&api)?.recent(),
        settings: api.ports.edge.settings.clone(),
    };
    let reply = Reply::json(StatusCode::OK, &body)?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

fn log(api: &Api) -> Result<&dyn LogControl, Problem> {
    api.ports.edge.log.0.as_deref().ok_or_else(no_log)
}

fn no_log() -> Problem {
    Problem::new(Code::Unavailable, "logging is not set up in this process")
}
