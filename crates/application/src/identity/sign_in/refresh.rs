//! Refreshing and ending sessions.

use super::{Refresh, SessionTokens, SignIn};
use crate::error::Error;
use crate::identity::audit_trail::AuditedAction;
use crate::identity::callers::refuse_dry_run;
use crate::identity::throttle::TokenGuess;
use crate::identity::{AnonymousCaller, AuditAction};
use crate::ports::identity::{Observation, Rotation, UserStatus};
use crate::request::RequestContext;
use domain::UserId;
use secrecy::SecretString;

impl SignIn {
    /// Exchanges a refresh token for new tokens. Presenting a used token ends its session. The exception is a retry by
    /// the same client within the grace period. That client gets the same new refresh token again, because the first
    /// response may have been lost.
    pub async fn refresh(&self, caller: &AnonymousCaller, request: Refresh) -> Result<SessionTokens, Error> {
        let address = &caller.origin.address;
        let (rotation, next) = match self.steps.sessions.rotate(caller, &request.token).await {
            Err(Error::SessionOver) => {
                self.guard.throttling.count_bad_token(TokenGuess::Refresh, address).await?;
                return self.refuse_refresh(caller, None, "this is not a refresh token").await;
            }
            rotated => rotated?,
        };

        match rotation {
            Rotation::Rotated { session, .. } => {
                let user = self.passwords.users.get(&session.user).await?;
                let active = user.filter(|user| user.status == UserStatus::Active);
                let Some(user) = active else {
                    return self
                        .refuse_refresh(caller, Some(&session.user), "the user was deactivated")
                        .await;
                };
                let id = user.id.clone();
                match self.steps.sessions.issue_tokens(caller, user, session, next).await {
                    Err(Error::UserLocked) => {
                        self.refuse_refresh(caller, Some(&id), "the user is locked").await
                    }
                    issued => issued,
                }
            }
            Rotation::Reused(session) => {
                self.steps.sessions.epochs.flush_epochs().await;
                self.guard.audit.observer.observe(Observation::RefreshReused);
                let act = AuditedAction::failed(AuditAction::AuthRefresh, &session.user)
                    .with("session", &session.id)
                    .with("reason", "the refresh token was used before; the session was ended");
                self.guard.audit_failure(caller, Some(&session.user), act).await;
                Err(Error::SessionOver)
            }
            Rotation::Unknown => {
                self.guard.throttling.count_bad_token(TokenGuess::Refresh, address).await?;
                self.refuse_refresh(caller, None, "the token belongs to no session").await
            }
        }
    }

    async fn refuse_refresh(
        &self,
        caller: &AnonymousCaller,
        user: Option<&UserId>,
        reason: &str,
    ) -> Result<SessionTokens, Error> {
        let act = AuditedAction::failed(AuditAction::AuthRefresh, user.map_or("unknown", UserId::as_str))
            .with("reason", reason);
        self.guard.audit_failure(caller, user, act).await;
        Err(Error::SessionOver)
    }

    /// Ends the session of the request.
    pub async fn logout(&self, ctx: &RequestContext) -> Result<(), Error> {
        refuse_dry_run(ctx)?;
        let (user, _) = self.callers.require_user(ctx).await?;
        if let Some(session) = &ctx.session
            && self.steps.sessions.store.end(&user, session).await?
        {
            self.steps.sessions.epochs.flush_epochs().await;
            self.guard
                .audit
                .audit_action(
                    ctx,
                    AuditedAction::done(AuditAction::AuthLogout, &user).with("session", session),
                )
                .await;
        }
        Ok(())
    }

    /// Ends the session of a refresh token, for clients whose access token has expired. Does nothing if there
    /// is no such session.
    pub async fn logout_by_refresh(
        &self,
        caller: &AnonymousCaller,
        token: &SecretString,
    ) -> Result<(), Error> {
        let session = match self.steps.sessions.rotate(caller, token).await {
            Ok((Rotation::Rotated { session, .. } | Rotation::Reused(session), _)) => session,
            Ok((Rotation::Unknown, _)) | Err(Error::SessionOver) => return Ok(()),
            Err(error) => return Err(error),
        };
        self.steps.sessions.store.end(&session.user, &session.id).await?;
        self.steps.sessions.epochs.flush_epochs().await;
        let act = AuditedAction::done(AuditAction::AuthLogout, &session.user).with("session", &session.id);
        self.guard.audit.audit_token_use(caller, &session.user, act).await;
        Ok(())
    }
}
