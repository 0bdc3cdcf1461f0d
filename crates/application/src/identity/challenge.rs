//! Challenges: encrypted (sealed) tokens for sign-ins that wait for the second factor. The server does not store
//! challenges.
//!
//! Challenges are sealed with the cluster key, so any node can process the next step. A challenge contains one digest
//! over three values: the password hash, the time step of the last used code, and the number of unused recovery codes.
//! It is valid only while these values are unchanged. A successful second step changes the time step or the number of
//! recovery codes, so each challenge is single-use. Any password change invalidates the challenge. A security key changes
//! neither value: its responses are single-use instead.

use super::durations::later;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    PasswordHash, SealedFor, Sealer, SecondFactor, SecondFactorStore, User, UserStatus, UserStore,
};
use crate::request::Env;
use domain::{Digest, Timestamp, UserId};
use secrecy::{ExposeSecret, SecretString};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

pub(super) const CHALLENGE_VALIDITY: Duration = Duration::from_mins(5);
/// Maximum number of attempts for one challenge.
pub(super) const CHALLENGE_ATTEMPTS_MAX: u32 = 5;

/// A successful first step of a sign-in.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct FirstStep {
    /// The authentication method: `password` or `oidc:<provider>`.
    pub(super) method: String,
    /// The device name given by the user; may be empty.
    pub(super) device: String,
}

/// The content of a challenge.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct PendingChallenge {
    pub(super) user: UserId,
    pub(super) first: FirstStep,
    expires_at: Timestamp,
    bound_to: Digest,
    /// Makes each challenge unique.
    pub(super) id: String,
}

/// Issues and opens challenges.
#[derive(Clone)]
pub(super) struct Challenges {
    pub(super) env: Env,
    pub(super) sealer: Arc<dyn Sealer>,
    pub(super) users: Arc<dyn UserStore>,
    pub(super) factors: Arc<dyn SecondFactorStore>,
}

debug_by_name!(Challenges);

impl Challenges {
    /// A challenge for a user whose first step succeeded. `password` is the stored hash.
    pub(super) fn challenge(
        &self,
        user: &User,
        password: Option<&PasswordHash>,
        factor: &SecondFactor,
        first: FirstStep,
    ) -> SecretString {
        let pending = PendingChallenge {
            user: user.id.clone(),
            first,
            expires_at: later(self.env.clock.now(), CHALLENGE_VALIDITY),
            bound_to: bound_to(password, Some(factor)),
            id: self.env.ids.request_id().to_string(),
        };
        self.sealer.seal(SealedFor::Challenge, &text(&pending))
    }

    /// The content of a challenge; `None` if it is invalid or expired.
    pub(super) fn open_challenge(&self, challenge: &SecretString) -> Option<PendingChallenge> {
        let text = self.sealer.open(SealedFor::Challenge, challenge.expose_secret())?;
        let pending: PendingChallenge = serde_json::from_str(&text).ok()?;
        (self.env.clock.now() < pending.expires_at).then_some(pending)
    }

    /// The user, the second factor and the stored password hash of a challenge. `None` if any of them changed since the
    /// challenge was issued.
    pub(super) async fn challenge_subject(
        &self,
        pending: &PendingChallenge,
    ) -> Result<Option<(User, SecondFactor, Option<PasswordHash>)>, Error> {
        let user = self.users.get(&pending.user).await?;
        let factor = self.factors.get(&pending.user).await?;
        let (Some(user), Some(factor)) = (user, factor) else { return Ok(None) };
        let password = self.users.password(&user.id).await?;
        let bound = bound_to(password.as_ref(), Some(&factor)) == pending.bound_to;
        let good = bound && factor.confirmed && user.status == UserStatus::Active;
        Ok(good.then_some((user, factor, password)))
    }
}

/// The digest of the credentials to which a sealed token is bound.
pub(super) fn bound_to(password: Option<&PasswordHash>, factor: Option<&SecondFactor>) -> Digest {
    let password = password.map_or("", |hash| hash.0.as_str());
    let progress = factor.map(|factor| format!("{:?} {}", factor.last_step, factor.recovery_left));
    Digest::of(&[password.as_bytes(), &[0], progress.unwrap_or_default().as_bytes()])
}

/// The JSON text of a sealed token.
pub(super) fn text(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("strings and integers always serialise")
}
