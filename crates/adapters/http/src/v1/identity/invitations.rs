//! Invitations.

use crate::convert::user::{invitation_body, invite_request, invited_body};
use crate::extract::{Caller, InvitationPath, JsonBody};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{InvitationBody, List};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![list_invitations, invite, revoke_invitation]
}

async fn list_invitations(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let invitations = api.app.identity()?.invitations.list(&ctx).await?;
    let items = invitations.iter().map(invitation_body).collect();
    Ok(Reply::json(StatusCode::OK, &List::<InvitationBody>::whole(items))?.done())
}

async fn invite(State(api): State<Api>, Caller(ctx): Caller, bytes: JsonBody) -> Result<Response, Problem> {
    let request = invite_request(&bytes.parse().await?)?;
    let invited = api.app.identity()?.invitations.create(&ctx, request).await?;
    Ok(Reply::json(StatusCode::CREATED, &invited_body(&invited))?.done())
}

async fn revoke_invitation(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: InvitationPath,
) -> Result<Response, Problem> {
    api.app.identity()?.invitations.revoke(&ctx, &path.invitation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
