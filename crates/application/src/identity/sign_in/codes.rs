//! Sign-in codes: a user who has just signed in opens a second session, where a security key cannot be used.
//!
//! A code works once, for ten minutes, and only while the session that made it is open. A new code replaces the old one.

use super::{SessionTokens, SignIn};
use crate::error::Error;
use crate::identity::audit_trail::{AuditedAction, cut};
use crate::identity::callers::BY_CODE;
use crate::identity::challenge::{FirstStep, text};
use crate::identity::pending_steps::{STEP_VALIDITY, StepId};
use crate::identity::throttle::TokenGuess;
use crate::identity::{AnonymousCaller, AuditAction};
use crate::ports::identity::{PendingStep, PresentedCredentials, SealedFor};
use crate::request::RequestContext;
use domain::{SessionId, UserId};
use secrecy::{ExposeSecret, SecretString};
use serde::{Deserialize, Serialize};

/// A new code.
#[derive(Clone, Debug)]
pub struct SignInCode {
    /// Returned only once.
    pub code: SecretString,
    /// Its validity, in seconds.
    pub expires_in_s: u64,
}

/// The sealed content of a code.
#[derive(Deserialize, Serialize)]
struct CodeContent {
    user: UserId,
    session: SessionId,
    id: String,
}

impl CodeContent {
    fn step(&self) -> StepId<'_> {
        StepId { user: &self.user, kind: PendingStep::SignInCode, owner: &self.id }
    }
}

impl SignIn {
    /// Makes a code. Needs a recent sign-in, so that a stolen session cannot be extended.
    pub async fn create_code(&self, ctx: &RequestContext) -> Result<SignInCode, Error> {
        let user = self.callers.require_enrolled_user(ctx).await?.id;
        let session = self.callers.require_recent_sign_in(ctx, &user, "a sign-in code").await?.id;
        let content =
            CodeContent { user, session, id: self.callers.replica.env.ids.request_id().to_string() };
        self.steps.factors.pending.begin(content.step(), String::new()).await?;
        self.guard.audit.audit_action(ctx, AuditedAction::done(AuditAction::AuthCode, &content.user)).await;
        let code = self.steps.challenges.sealer.seal(SealedFor::SignInCode, &text(&content));
        Ok(SignInCode { code, expires_in_s: STEP_VALIDITY.as_secs() })
    }

    /// Opens a session with a code.
    pub async fn redeem_code(
        &self,
        caller: &AnonymousCaller,
        code: &SecretString,
        device: &str,
    ) -> Result<SessionTokens, Error> {
        let opened = self.steps.challenges.sealer.open(SealedFor::SignInCode, code.expose_secret());
        let content = opened.and_then(|text| serde_json::from_str::<CodeContent>(&text).ok());
        if let Some(content) = &content
            && self.steps.factors.pending.finish(content.step()).await?.is_some()
            && self.callers.sessions.is_live(&content.session, self.callers.now()).await?
        {
            let user = self.callers.user(&content.user).await?;
            // A new second factor ends all other sessions, so the open session has passed it.
            let credentials = PresentedCredentials { password: None, second_factor: true };
            let step = FirstStep { method: BY_CODE.to_owned(), device: cut(device).to_owned() };
            return self.steps.sessions.open(caller, &user, credentials, step).await;
        }
        self.guard.throttling.count_bad_token(TokenGuess::Challenge, &caller.origin.address).await?;
        let user = content.as_ref().map(|content| &content.user);
        let act = AuditedAction::failed(AuditAction::AuthLogin, user.map_or("unknown", UserId::as_str));
        self.guard.audit_failure(caller, user, act.with("method", BY_CODE)).await;
        Err(Error::Invalid {
            field: "code",
            message: "the sign-in code is wrong, used or expired; make a new one".to_owned(),
        })
    }
}
