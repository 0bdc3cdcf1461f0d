//! Bodies of sign-ins and second factors. Each secret is returned only once.

use super::user::user_body;
use super::{email, invalid, label};
use crate::cookie::csrf_token;
use crate::problem::Problem;
use crate::request_info::printable;
use crate::times::rfc3339;
use application::identity::{
    AnswerChallenge, Bootstrap, Challenge, Enrolment, FactorAnswer, Login, RecoveryCodes, Register,
    SessionTokens, SignInEmail, SignInResult,
};
use application::ports::identity::SecurityKey;
use guardian_api::{
    BootstrapBody, EnrolmentBody, LoginBody, RecoveryCodesBody, RegisterBody, SecondFactorBody,
    SecondFactorChallengeBody, SecurityKeyBody, SignInBody, SignInResultBody,
};
use secrecy::{ExposeSecret, SecretString};

pub(crate) fn bootstrap_request(body: BootstrapBody) -> Result<Bootstrap, Problem> {
    let email = email(&body.email)?;
    let name = label(&body.name)?;
    Ok(Bootstrap { token: body.token.into(), email, name, password: body.password.into() })
}

pub(crate) fn register_request(body: RegisterBody) -> Result<Register, Problem> {
    let email = email(&body.email)?;
    let name = label(&body.name)?;
    Ok(Register { email, name, password: body.password.into(), invitation: body.invitation.map(Into::into) })
}

pub(crate) fn login_request(body: LoginBody) -> Result<Login, Problem> {
    let email = SignInEmail::parse(&body.email).map_err(|error| invalid("email", &error.to_string()))?;
    Ok(Login { email, password: body.password.into(), device: printable(&body.device) })
}

pub(crate) fn answer_challenge_request(body: SecondFactorBody) -> Result<AnswerChallenge, Problem> {
    let answer = match (body.code, body.recovery_code) {
        (Some(code), None) => FactorAnswer::Code(code.into()),
        (None, Some(code)) => FactorAnswer::Recovery(code.into()),
        _ => return Err(invalid("code", "is required unless recovery_code is given; do not give both")),
    };
    Ok(AnswerChallenge { challenge: body.challenge.into(), answer })
}

/// The body of a sign-in. A browser gets the tokens as cookies, not in the body.
pub(crate) fn signed_body(signed: &SessionTokens, browser: bool) -> SignInBody {
    let for_body = |secret: &SecretString| (!browser).then(|| secret.clone().into());
    SignInBody {
        access_token: for_body(&signed.access),
        refresh_token: for_body(&signed.refresh),
        csrf_token: browser.then(|| csrf_token(signed.refresh.expose_secret()).into()),
        token_type: if browser { "Cookie" } else { "Bearer" }.to_owned(),
        expires_in: signed.expires_in_s,
        second_factor_enrolment_required: signed.must_enrol,
        session: signed.session.id.to_string(),
        user: user_body(&signed.user),
    }
}

pub(crate) fn signed_in_body(signed: &SignInResult, browser: bool) -> SignInResultBody {
    match signed {
        SignInResult::Session(signed) => SignInResultBody::Signed(Box::new(signed_body(signed, browser))),
        SignInResult::Challenge(Challenge { challenge, expires_in_s }) => {
            SignInResultBody::Challenge(SecondFactorChallengeBody {
                second_factor_required: true,
                challenge: challenge.clone().into(),
                expires_in: *expires_in_s,
            })
        }
    }
}

pub(crate) fn security_key_body(key: &SecurityKey) -> SecurityKeyBody {
    SecurityKeyBody {
        id: key.id.to_string(),
        name: key.name.as_str().to_owned(),
        created_at: rfc3339(key.created_at),
        last_used_at: key.last_used_at.map(rfc3339),
    }
}

pub(crate) fn enrolment_body(enrolment: &Enrolment) -> EnrolmentBody {
    EnrolmentBody { secret: enrolment.secret.clone().into(), uri: enrolment.uri.clone().into() }
}

pub(crate) fn recovery_body(confirmed: &RecoveryCodes) -> RecoveryCodesBody {
    let codes = confirmed.recovery_codes.iter();
    RecoveryCodesBody { recovery_codes: codes.map(|code| code.clone().into()).collect() }
}
