//! Security keys and passkeys: adding and removing them, and the second step of a sign-in with one.

use super::sign_in::signed_with;
use crate::convert::auth::security_key_body;
use crate::extract::{Anonymous, Caller, JsonBody, ModeQuery, Query, RequestHead, SecurityKeyPath};
use crate::problem::Problem;
use crate::reply::Reply;
use crate::routes::routes;
use crate::state::Api;
use application::identity::{AnswerChallenge, FactorAnswer};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use domain::KeyLabel;
use guardian_api::{
    AddedSecurityKeyBody, Document, EnrolmentRequestBody, KeyChallengeBody, KeyChallengeRequestBody,
    KeyOptionsBody, KeyResponseBody, NewSecurityKeyBody, SecondFactorsBody,
};
use http::StatusCode;

pub(super) fn routes() -> Router<Api> {
    routes![
        list_security_keys,
        add_security_key,
        begin_security_key,
        remove_security_key,
        challenge_security_key,
        verify_security_key
    ]
}

async fn list_security_keys(State(api): State<Api>, Caller(ctx): Caller) -> Result<Response, Problem> {
    let methods = api.app.identity()?.factors.methods(&ctx).await?;
    let body = SecondFactorsBody {
        security_keys: methods.keys.iter().map(security_key_body).collect(),
        totp: methods.has_totp,
        security_keys_available: methods.keys_available,
    };
    Ok(Reply::json(StatusCode::OK, &body)?.done())
}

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
