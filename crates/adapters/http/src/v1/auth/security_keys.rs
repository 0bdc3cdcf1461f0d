//! Security keys and passkeys: adding and removing them, and the second step of a sign-in with one.

use super::sign_in::signed_with;
use crate::convert::auth::security_key_body;
use crate::extract::{Anonymous, Caller, JsonBody, ModeQuery, Query, RequestHead, SecurityKeyPath};
use crate::openapi::{ANONYMOUS, BODY, COMMON, IDENTITY, refusals};
use crate::problem::{Code, Problem};
use crate::reply::Reply;
use crate::state::Api;
use application::identity::{AnswerChallenge, FactorAnswer};
use axum::extract::State;
use axum::response::Response;
use domain::KeyLabel;
use guardian_api::{
    AddedSecurityKeyBody, Document, EnrolmentRequestBody, KeyChallengeBody, KeyChallengeRequestBody,
    KeyOptionsBody, KeyResponseBody, NewSecurityKeyBody, SecondFactorsBody, SignInBody,
};
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list_security_keys, add_security_key))
        .routes(routes!(begin_security_key))
        .routes(routes!(remove_security_key))
        .routes(routes!(challenge_security_key))
        .routes(routes!(verify_security_key))
}

refusals! {
    ListRefusals: COMMON, IDENTITY;
    BeginRefusals: COMMON, IDENTITY, BODY, &[Code::SignInFailed, Code::TooManyAttempts];
    AddRefusals: COMMON, IDENTITY, BODY, &[Code::InvalidName, Code::Taken];
    RemoveRefusals: COMMON, IDENTITY, BODY, &[Code::InvalidName, Code::SecondFactorNotFound, Code::SignInFailed,
        Code::TooManyAttempts];
    SignInRefusals: ANONYMOUS, BODY, &[Code::SecondFactorFailed, Code::UserLocked];
}

/// List the caller's security keys
#[utoipa::path(get, path = "/api/v1/auth/security-keys", tag = "auth",
    responses((status = 200, description = "The forms of the second factor", body = SecondFactorsBody), ListRefusals))]
async fn list_security_keys(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let methods = api.app.identity()?.factors.methods(&ctx).await?;
    let body = SecondFactorsBody {
        security_keys: methods.keys.iter().map(security_key_body).collect(),
        totp: methods.has_totp,
        security_keys_available: methods.keys_available,
    };
    Ok(Reply::json(StatusCode::OK, &body)?.done())
}

/// Start the registration of a security key
///
/// The same session must finish it within ten minutes. Needs `http.public_url` with a host name.
#[utoipa::path(post, path = "/api/v1/auth/security-keys/options", tag = "auth", request_body = EnrolmentRequestBody,
    responses((status = 200, description = "The options for the browser", body = KeyOptionsBody), BeginRefusals))]
async fn begin_security_key(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: EnrolmentRequestBody = bytes.parse().await?;
    let options =
        api.app.identity()?.factors.begin_key(&ctx, body.password.as_ref().map(AsRef::as_ref)).await?;
    Ok(Reply::json(StatusCode::OK, &KeyOptionsBody { options: Document::from_checked(options.into()) })?
        .done())
}

/// Add a security key
///
/// From then on, sign-ins need the second factor. The first second factor revokes all other sessions of the user.
#[utoipa::path(post, path = "/api/v1/auth/security-keys", tag = "auth", request_body = NewSecurityKeyBody,
    responses((status = 201, description = "The security key", body = AddedSecurityKeyBody), AddRefusals))]
async fn add_security_key(
    State(api): State<Api>,
    Caller(ctx): Caller,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: NewSecurityKeyBody = bytes.parse().await?;
    let name = KeyLabel::parse(&body.name)?;
    let added = api.app.identity()?.factors.add_key(&ctx, name, body.credential.as_str()).await?;
    let recovery_codes = added.recovery_codes.into_iter().map(Into::into).collect();
    let body = AddedSecurityKeyBody { security_key: security_key_body(&added.key), recovery_codes };
    Ok(Reply::json(StatusCode::CREATED, &body)?.done())
}

/// Remove a security key
///
/// The only form of a second factor is not removed; remove the second factor instead.
#[utoipa::path(post, path = "/api/v1/auth/security-keys/{security_key}/removal", tag = "auth",
    params(SecurityKeyPath), request_body = EnrolmentRequestBody,
    responses((status = 204, description = "Deleted"), RemoveRefusals))]
async fn remove_security_key(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: SecurityKeyPath,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: EnrolmentRequestBody = bytes.parse().await?;
    let password = body.password.as_ref().map(AsRef::as_ref);
    api.app.identity()?.factors.remove_key(&ctx, &path.security_key, password).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).done())
}

/// Get the challenge for a security key
///
/// Between the two steps of a sign-in. Each challenge allows one response, and replaces the user's previous one.
#[utoipa::path(post, path = "/api/v1/auth/second-factor/key-options", tag = "auth", security(()),
    extensions(("x-handling" = json!("sign_in"))), request_body = KeyChallengeRequestBody,
    responses((status = 200, description = "The ways to complete the sign-in", body = KeyChallengeBody), SignInRefusals))]
async fn challenge_security_key(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    let body: KeyChallengeRequestBody = bytes.parse().await?;
    let challenge = api.app.identity()?.sign_in.key_challenge(&caller, body.challenge.as_ref()).await?;
    let options = challenge.options.map(|options| Document::from_checked(options.into()));
    Ok(Reply::json(StatusCode::OK, &KeyChallengeBody { options, totp: challenge.has_totp })?.done())
}

/// Complete a sign-in with a security key
#[utoipa::path(post, path = "/api/v1/auth/second-factor/key", tag = "auth", security(()),
    extensions(("x-handling" = json!("token"))), params(ModeQuery), request_body = KeyResponseBody,
    responses((status = 200, description = "The session", body = SignInBody), SignInRefusals))]
async fn verify_security_key(
    State(api): State<Api>,
    Anonymous(caller): Anonymous,
    Query(mode): Query<ModeQuery>,
    head: RequestHead,
    bytes: JsonBody,
) -> Result<Response, Problem> {
    if mode.browser() {
        head.check_origin(true)?;
    }
    let body: KeyResponseBody = bytes.parse().await?;
    let answer = FactorAnswer::Key(body.credential.as_str().to_owned());
    let request = AnswerChallenge { challenge: body.challenge.into(), answer };
    signed_with(&api.app.identity()?.sign_in.second_factor(&caller, request).await?, mode.browser())
}
