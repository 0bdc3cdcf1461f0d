//! Checks of one-time passwords, security keys and recovery codes.

use super::FactorAnswer;
use super::pending_steps::{PendingSteps, StepId};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    OpaqueTokens, PendingStep, RelyingParty, SecondFactor, SecondFactorStore, SecurityKeyStore, TokenKind,
    Totp, User,
};
use crate::request::Env;
use secrecy::ExposeSecret;
use std::sync::Arc;

#[derive(Clone)]
pub(super) struct FactorChecks {
    pub(super) env: Env,
    pub(super) factors: Arc<dyn SecondFactorStore>,
    pub(super) keys: Arc<dyn SecurityKeyStore>,
    pub(super) relying_party: Option<Arc<dyn RelyingParty>>,
    pub(super) pending: PendingSteps,
    pub(super) totp: Arc<dyn Totp>,
    pub(super) opaque: Arc<dyn OpaqueTokens>,
}

debug_by_name!(FactorChecks);

impl FactorChecks {
    /// Whether the answer is a code that this node cannot check, because it cannot decrypt the secret.
    pub(super) fn lacks_key(&self, user: &User, factor: &SecondFactor, answer: &FactorAnswer) -> bool {
        matches!(answer, FactorAnswer::Code(_))
            && !factor.sealed.is_empty()
            && !self.totp.can_open(&user.id, &factor.sealed)
    }

    /// Checks and consumes the code. Returns its kind; `None` if it is wrong. `sign_in` is the id of the challenge.
    pub(super) async fn check_factor(
        &self,
        user: &User,
        factor: &SecondFactor,
        answer: &FactorAnswer,
        sign_in: &str,
    ) -> Result<Option<&'static str>, Error> {
        match answer {
            FactorAnswer::Code(code) => {
                let step =
                    self.totp.check(&user.id, &factor.sealed, code.expose_secret(), self.env.clock.now());
                let Some(step) = step else { return Ok(None) };
                Ok(self.factors.use_step(&user.id, step).await?.then_some("totp"))
            }
            FactorAnswer::Key(response) => {
                let step = StepId { user: &user.id, kind: PendingStep::KeySignIn, owner: sign_in };
                let (Some(party), Some(state)) = (&self.relying_party, self.pending.finish(step).await?)
                else {
                    return Ok(None);
                };
                let keys = self.keys.list(&user.id).await?;
                let Ok(key) = party.finish_sign_in(&state, &keys, response) else { return Ok(None) };
                Ok(self.keys.record_use(&user.id, &key, self.env.clock.now()).await?.then_some("webauthn"))
            }
            FactorAnswer::Recovery(code) => {
                let digest = self.opaque.digest(TokenKind::Recovery, code.expose_secret());
                let Some(digest) = digest else { return Ok(None) };
                Ok(self.factors.use_recovery(&user.id, &digest).await?.then_some("recovery"))
            }
        }
    }
}
