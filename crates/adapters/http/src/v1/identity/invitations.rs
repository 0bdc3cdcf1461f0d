//! Invitations.

use crate::convert::user::{invitation_body, invite_request, invited_body};
use crate::extract::{Caller, InvitationPath, JsonBody};
use crate::openapi::{BODY, COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use axum::extract::State;
use axum::response::Response;
use guardian_api::{CreatedInvitationBody, InvitationBody, List, NewInvitationBody};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(list_invitations, invite)).routes(routes!(revoke_invitation))
}

refusals! {
    ListRefusals: COMMON, IDENTITY;
    CreateRefusals: COMMON, IDENTITY, BODY, &[Code::InvalidName, Code::RegistrationClosed, Code::Taken,
        Code::QuotaExceeded, Code::BeyondOwnRights, Code::RoleNotFound, Code::ProjectNotFound,
        Code::OrganisationNotFound, Code::ProjectSuspended];
    RevokeRefusals: COMMON, IDENTITY, &[Code::InvalidName, Code::InvitationNotFound];
}

/// List open invitations
///
/// Newest first, without tokens. A caller who may not read users gets those to the projects in which they may grant roles.
#[utoipa::path(get, path = "/api/v1/invitations", tag = "users",
    responses((status = 200, description = "The invitations", body = List<InvitationBody>), ListRefusals))]
async fn list_invitations(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let invitations = api.app.identity()?.invitations.list(&ctx).await?;
    let items = invitations.iter().map(invitation_body).collect();
    Ok(Reply::json(StatusCode::OK, &List::<InvitationBody>::whole(items))?.done())
}

/// Create an invitation
///
/// It can grant a role in a project or an organisation. Only this response contains the token.
#[utoipa::path(post, path = "/api/v1/invitations", tag = "users",
    request_body = NewInvitationBody,
    responses((status = 201, description = "The invitation with its token", body = CreatedInvitationBody),
        CreateRefusals))]
async fn invite(State(api): State<Api>, Caller(ctx): Caller, bytes: JsonBody) -> Result<Response, Problem> {
    let request = invite_request(&bytes.parse().await?)?;
    let invited = api.app.identity()?.invitations.create(&ctx, request).await?;
    Ok(Reply::json(StatusCode::CREATED, &invited_body(&invited))?.done())
}

/// Revoke an invitation
#[utoipa::path(delete, path = "/api/v1/invitations/{invitation}", tag = "users", params(InvitationPath),
    responses((status = 204, description = "Deleted"), RevokeRefusals))]
async fn revoke_invitation(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: InvitationPath,
) -> Result<Response, Problem> {
    api.app.identity()?.invitations.revoke(&ctx, &path.invitation).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}
