//! Bodies of users' own accounts.

use super::api_key::api_key_body;
use super::user::user_body;
use crate::times::rfc3339;
use application::RequestContext;
use application::identity::{ChangePassword, Me, ResetPassword};
use application::ports::identity::Session;
use domain::{ApiKey, Grant, SessionId};
use guardian_api::{
    ApiKeyCallerBody, GrantBody, PasswordBody, PasswordResetBody, SessionBody, UserCallerBody,
};

pub(crate) fn key_me_body(key: &ApiKey, ctx: &RequestContext) -> ApiKeyCallerBody {
    let replaced = key.previous.as_ref().filter(|previous| ctx.credential == Some(previous.hash));
    let ends = replaced.map(|previous| previous.ends_at).into_iter().chain(key.expires_at).min();
    ApiKeyCallerBody { api_key: api_key_body(key), secret_expires_at: ends.map(rfc3339) }
}

pub(crate) fn change_password_request(body: PasswordBody) -> ChangePassword {
    ChangePassword { current: body.current_password.into(), new: body.new_password.into() }
}

pub(crate) fn reset_password_request(body: PasswordResetBody) -> ResetPassword {
    ResetPassword { token: body.token.into(), new: body.new_password.into() }
}

pub(crate) fn grant_body(grant: &Grant) -> GrantBody {
    GrantBody {
        role: grant.role.to_string(),
        project: grant.project.as_ref().map(ToString::to_string),
        environments: grant.environments.as_ref().map(|all| all.iter().map(ToString::to_string).collect()),
        key_prefixes: grant.key_prefixes.as_ref().map(|all| all.iter().cloned().collect()),
        permissions: grant.permissions.iter().map(|permission| permission.as_str().to_owned()).collect(),
    }
}

pub(crate) fn me_body(me: &Me, csrf_token: Option<String>) -> UserCallerBody {
    UserCallerBody {
        user: user_body(&me.user),
        session: me.session.as_ref().map(ToString::to_string),
        grants: me.user_rights.grants.iter().map(grant_body).collect(),
        second_factor: me.second_factor,
        recovery_codes_left: me.recovery_left,
        second_factor_enrolment_required: me.must_enrol,
        csrf_token: csrf_token.map(Into::into),
    }
}

pub(crate) fn session_body(session: &Session, current: Option<&SessionId>) -> SessionBody {
    SessionBody {
        id: session.id.to_string(),
        current: current == Some(&session.id),
        address: session.client.address.clone(),
        user_agent: session.client.user_agent.clone(),
        device: session.client.device.clone(),
        method: session.method.clone(),
        created_at: rfc3339(session.created_at),
        last_used_at: rfc3339(session.last_used_at),
        idle_expires_at: rfc3339(session.idle_at),
        expires_at: rfc3339(session.ends_at),
    }
}
