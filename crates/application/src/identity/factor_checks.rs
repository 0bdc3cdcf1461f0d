//! Checks of one-time passwords and recovery codes.

use super::{FactorAnswer, debug_by_name};
use crate::ports::identity::{OpaqueTokens, SecondFactor, SecondFactorStore, TokenKind, Totp, User};
use crate::{Env, Error};
use secrecy::ExposeSecret;
use std::sync::Arc;

#[derive(Clone)]
pub(super) struct FactorChecks {
    pub(super) env: Env,
    pub(super) factors: Arc<dyn SecondFactorStore>,
    pub(super) totp: Arc<dyn Totp>,
    pub(super) opaque: Arc<dyn OpaqueTokens>,
}

debug_by_name!(FactorChecks);

impl FactorChecks {
    /// Checks and consumes the code. Returns its kind; `None` if it is wrong.
    pub(super) async fn check_factor(
        &self,
        user: &User,
        factor: &SecondFactor,
        answer: &FactorAnswer,
    ) -> Result<Option<&'static str>, Error> {
        match answer {
            FactorAnswer::Code(code) => {
                let step =
                    self.totp.check(&user.id, &factor.sealed, code.expose_secret(), self.env.clock.now());
                let Some(step) = step else { return Ok(None) };
                Ok(self.factors.use_step(&user.id, step).await?.then_some("totp"))
            }
            FactorAnswer::Recovery(code) => {
                let digest = self.opaque.digest(TokenKind::Recovery, code.expose_secret());
                let Some(digest) = digest else { return Ok(None) };
                Ok(self.factors.use_recovery(&user.id, &digest).await?.then_some("recovery"))
            }
        }
    }
}
