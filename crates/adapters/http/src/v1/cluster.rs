//! The cluster and its members.

use crate::convert::cluster::{
    audit_retention_body, audit_retention_request, cluster_body, member_body, member_id, new_member,
    transfer_to, update_member_request,
};
use crate::extract::{Caller, JsonBody, MemberPath};
use crate::ports::LogControl;
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::ports::Freshness;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{
    ActiveVersionBody, DiagnosticsBody, LeaderBody, List, LogFilterBody, LogFilterChange, MemberBody,
    NewMemberBody, ReadOnlyChange,
};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        get_cluster,
        list_members,
        add_member,
        update_member,
        remove_member,
        transfer_leadership,
        get_log_filter,
        set_log_filter,
        get_diagnostics,
        set_read_only,
        get_audit_retention,
        set_audit_retention,
        activate_version,
        write_snapshot
    ]
}

async fn get_cluster(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (status, view) = api.app.cluster.status(&ctx).await?;
    let reply = Reply::json(StatusCode::OK, &cluster_body(&status, &view))?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

async fn list_members(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (status, view) = api.app.cluster.status(&ctx).await?;
    let members: Vec<MemberBody> = status.members.iter().map(member_body).collect();
    let reply = Reply::json(StatusCode::OK, &List::whole(members))?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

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

async fn remove_member(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: MemberPath,
) -> Result<Response, Problem> {
    let revision = api.app.cluster.remove_member(&ctx, path.member).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).revision(revision).done())
}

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

async fn set_read_only(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let ReadOnlyChange { read_only } = body.parse().await?;
    let revision = api.app.cluster.set_read_only(&ctx, read_only).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).revision(revision).done())
}

async fn get_audit_retention(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let view = api.app.cluster.audit_retention(&ctx).await?;
    let reply = Reply::json(StatusCode::OK, &audit_retention_body(view.state.header()))?;
    Ok(reply.seen(view.state.revision(), Freshness::LINEARIZABLE, None).done())
}

async fn set_audit_retention(
    State(api): State<Api>,
    Caller(ctx): Caller,
    body: JsonBody,
) -> Result<Response, Problem> {
    let age_ms = audit_retention_request(&body.parse().await?)?;
    let revision = api.app.cluster.set_audit_retention(&ctx, age_ms).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).revision(revision).done())
}

async fn activate_version(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let active = api.app.cluster.activate_version(&ctx).await?;
    let body = ActiveVersionBody { active_version: active.item };
    Ok(Reply::json(StatusCode::OK, &body)?.revision(active.revision).done())
}

async fn write_snapshot(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let revision = api.app.cluster.snapshot(&ctx).await?;
    Ok(Reply::empty(StatusCode::ACCEPTED).revision(revision).done())
}

async fn get_log_filter(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let (_, view) = api.app.cluster.status(&ctx).await?;
    let filter = log(&api)?.filter().ok_or_else(no_log)?;
    let reply = Reply::json(StatusCode::OK, &LogFilterBody { filter })?;
    Ok(reply.seen(view.state.revision(), Freshness::STALE, view.stale_for_ms).done())
}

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
