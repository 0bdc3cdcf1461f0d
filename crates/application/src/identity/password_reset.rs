//! Password resets: encrypted (sealed) tokens that an administrator issues. The server does not store these tokens.
//!
//! A token contains a digest of the stored password, so the token is single-use and any password change invalidates it.

use super::challenge::{bound_to, text};
use super::durations::later;
use super::issuer_rights::IssuerRights;
use super::views::newest_view;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{PasswordHash, SealedFor, Sealer, User, UserStatus, UserStore};
use crate::request::{Env, RequestContext};
use domain::{Actor, ApiKey, Digest, Timestamp, UserId};
use secrecy::{ExposeSecret, SecretString};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// The validity of a reset token.
pub(super) const RESET_VALIDITY: Duration = Duration::from_hours(24);

/// The content of a reset token.
#[derive(Debug, Deserialize, Serialize)]
struct PendingReset {
    user: UserId,
    /// The issuer, who must still have the right to reset the password when the token is used.
    issuer: Actor,
    /// If the issuer is an API key: the digest of its secret, which must still be valid too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    issuer_secret: Option<Digest>,
    expires_at: Timestamp,
    bound_to: Digest,
}

/// Issues and opens reset tokens.
#[derive(Clone)]
pub(super) struct PasswordResets {
    pub(super) env: Env,
    pub(super) sealer: Arc<dyn Sealer>,
    pub(super) users: Arc<dyn UserStore>,
    pub(super) issuers: IssuerRights,
}

debug_by_name!(PasswordResets);

impl PasswordResets {
    /// A token for resetting a user's password, and its time of expiry.
    pub(super) async fn reset_token(
        &self,
        ctx: &RequestContext,
        user: &UserId,
    ) -> Result<(SecretString, Timestamp), Error> {
        let expires_at = later(self.env.clock.now(), RESET_VALIDITY);
        let bound_to = bound_to(self.users.password(user).await?.as_ref(), None);
        let resetting = PendingReset {
            user: user.clone(),
            issuer: ctx.actor.clone(),
            issuer_secret: ctx.credential,
            expires_at,
            bound_to,
        };
        Ok((self.sealer.seal(SealedFor::PasswordReset, &text(&resetting)), expires_at))
    }

    /// Resolves a reset token to the user and the stored password hash. `None` if it is invalid, expired or
    /// used, or if its issuer has lost the right to reset.
    pub(super) async fn open_reset_token(
        &self,
        token: &SecretString,
    ) -> Result<Option<(User, Option<PasswordHash>)>, Error> {
        let opened = self.sealer.open(SealedFor::PasswordReset, token.expose_secret());
        let resetting: Option<PendingReset> = opened.and_then(|text| serde_json::from_str(&text).ok());
        let Some(resetting) = resetting.filter(|found| self.env.clock.now() < found.expires_at) else {
            return Ok(None);
        };
        let password = self.users.password(&resetting.user).await?;
        if bound_to(password.as_ref(), None) != resetting.bound_to {
            return Ok(None);
        }
        let user = self.users.get(&resetting.user).await?;
        let Some(user) = user.filter(|user| user.status == UserStatus::Active) else { return Ok(None) };
        if let (Actor::ApiKey(key), Some(secret)) = (&resetting.issuer, &resetting.issuer_secret) {
            let (view, _) = newest_view(&self.issuers.callers.replica).await?;
            let is_valid = |key: &ApiKey| key.is_opened_by(secret, self.env.clock.now());
            if !view.state.api_key(key).is_some_and(is_valid) {
                return Ok(None);
            }
        }
        let may = self.issuers.may_still_reset(&resetting.issuer, &user).await?;
        Ok(may.then_some((user, password)))
    }
}
