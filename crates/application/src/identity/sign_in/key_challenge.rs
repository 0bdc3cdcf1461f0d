//! The challenge for a security key, between the two steps of a sign-in.

use super::SignIn;
use crate::error::Error;
use crate::identity::AnonymousCaller;
use crate::identity::pending_steps::StepId;
use crate::identity::throttle::TokenGuess;
use crate::ports::identity::PendingStep;
use secrecy::SecretString;

/// How a sign-in can be completed.
#[derive(Clone, Debug)]
pub struct KeyChallenge {
    /// The options for the browser, as JSON; `None` if no key can be used.
    pub options: Option<String>,
    /// Whether the user has one-time passwords.
    pub has_totp: bool,
}

impl SignIn {
    /// Makes a challenge for the keys of the user whose first step gave `challenge`. It replaces an earlier one.
    pub async fn key_challenge(
        &self,
        caller: &AnonymousCaller,
        challenge: &SecretString,
    ) -> Result<KeyChallenge, Error> {
        let challenges = &self.steps.challenges;
        let checks = &self.steps.factors;
        let Some(pending) = challenges.open_challenge(challenge) else {
            self.guard.throttling.count_bad_token(TokenGuess::Challenge, &caller.origin.address).await?;
            return Err(Error::SecondFactorFailed);
        };
        let (user, factor, _) =
            challenges.challenge_subject(&pending).await?.ok_or(Error::SecondFactorFailed)?;
        let keys = checks.keys.list(&user.id).await?;
        let has_totp = !factor.sealed.is_empty();
        let Some(party) = checks.relying_party.as_ref().filter(|_| !keys.is_empty()) else {
            return Ok(KeyChallenge { options: None, has_totp });
        };
        let ceremony = party.begin_sign_in(&keys).map_err(|reason| Error::Internal(reason.into()))?;
        let step = StepId { user: &user.id, kind: PendingStep::KeySignIn, owner: &pending.id };
        checks.pending.begin(step, ceremony.state).await?;
        Ok(KeyChallenge { options: Some(ceremony.options), has_totp })
    }
}
