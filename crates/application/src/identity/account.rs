//! Use cases for a user's own account.

use super::audit_trail::AuditedAction;
use super::callers::Callers;
use super::changes::Changes;
use super::password::{Reauthentication, SetPassword};
use super::password_reset::PasswordResets;
use super::throttle::TokenGuess;
use super::{AnonymousCaller, AuditAction};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{SecondFactorStore, Session, SessionStore, User};
use crate::request::RequestContext;
use domain::{ResourceKind, SessionId, UserRights};
use secrecy::SecretString;
use std::sync::Arc;

/// Use cases for a user's own account.
#[derive(Clone)]
pub struct Account {
    pub(super) callers: Callers,
    pub(super) sessions: Arc<dyn SessionStore>,
    pub(super) factors: Arc<dyn SecondFactorStore>,
    pub(super) reauthentication: Reauthentication,
    pub(super) resets: PasswordResets,
    pub(super) changes: Changes,
}

debug_by_name!(Account);

/// The account of the caller.
#[derive(Clone, Debug)]
pub struct Me {
    pub user: User,
    /// The user's resolved rights.
    pub user_rights: Arc<UserRights>,
    /// The session of the request.
    pub session: Option<SessionId>,
    /// Whether the user has a confirmed second factor.
    pub second_factor: bool,
    /// The number of unused recovery codes.
    pub recovery_left: u32,
    /// Whether the user must set up a second factor before anything else.
    pub must_enrol: bool,
}

/// A change to the caller's password.
#[derive(Clone, Debug)]
pub struct ChangePassword {
    pub current: SecretString,
    pub new: SecretString,
}

/// A password reset that an administrator issued.
#[derive(Clone, Debug)]
pub struct ResetPassword {
    /// The token from [`super::Users::reset_password`].
    pub token: SecretString,
    pub new: SecretString,
}

impl Account {
    /// The account of the caller.
    pub async fn me(&self, ctx: &RequestContext) -> Result<Me, Error> {
        let (id, caller) = self.callers.require_user(ctx).await?;
        let user = self.callers.user(&id).await?;
        let factor = self.factors.get(&id).await?.filter(|factor| factor.confirmed);
        Ok(Me {
            must_enrol: factor.is_none() && self.factors.is_required(&id).await?,
            user,
            user_rights: caller.ctx.user_rights.unwrap_or_default(),
            session: ctx.session.clone(),
            second_factor: factor.is_some(),
            recovery_left: factor.map_or(0, |factor| factor.recovery_left),
        })
    }

    /// The live sessions of the caller, the newest first.
    pub async fn sessions(&self, ctx: &RequestContext) -> Result<Vec<Session>, Error> {
        let user = self.callers.require_enrolled_user(ctx).await?;
        Ok(self.sessions.list(&user.id, self.callers.now()).await?)
    }

    /// Ends a session of the caller.
    pub async fn revoke_session(&self, ctx: &RequestContext, session: &SessionId) -> Result<(), Error> {
        let user = self.callers.require_enrolled_user(ctx).await?;
        if !self.sessions.end(&user.id, session).await? {
            return Err(Error::not_found(ResourceKind::Session, session));
        }
        self.changes
            .record(ctx, AuditedAction::done(AuditAction::SessionEnd, &user.id).with("session", session))
            .await;
        Ok(())
    }

    /// Ends all sessions of the caller and returns their number. With `except_current`, the current session stays open.
    /// All earlier access tokens become invalid, so the current session must then refresh its tokens.
    pub async fn end_all(&self, ctx: &RequestContext, except_current: bool) -> Result<u64, Error> {
        let user = self.callers.require_enrolled_user(ctx).await?;
        let keep = ctx.session.as_ref().filter(|_| except_current);
        let ended = self.sessions.end_all(&user.id, keep).await?;
        self.changes
            .record(ctx, AuditedAction::done(AuditAction::SessionEndAll, &user.id).with("ended", ended))
            .await;
        Ok(ended)
    }

    /// Changes the caller's password and ends all other sessions. The current session must then refresh its tokens.
    pub async fn change_password(&self, ctx: &RequestContext, request: ChangePassword) -> Result<(), Error> {
        let user = self.callers.require_enrolled_user(ctx).await?;
        let action = AuditAction::UserPassword;
        let field = "current_password";
        let current =
            self.reauthentication.verify_password(ctx, &user, action, field, &request.current).await?;
        let set = SetPassword {
            user: &user,
            has_factor: self.has_factor(&user).await?,
            before: current.as_ref(),
            new: &request.new,
            keep: ctx.session.as_ref(),
        };
        if !self.reauthentication.passwords.set(set).await? {
            let message = "the password was changed by another request".to_owned();
            return Err(Error::Invalid { field: "current_password", message });
        }
        self.changes.record(ctx, AuditedAction::done(AuditAction::UserPassword, &user.id)).await;
        Ok(())
    }

    /// Sets a password with a single-use reset token that an administrator issued. Ends all sessions of the user.
    pub async fn reset_password(
        &self,
        caller: &AnonymousCaller,
        request: ResetPassword,
    ) -> Result<(), Error> {
        let guard = &self.reauthentication.guard;
        let over = || Error::Invalid { field: "token", message: "is no longer valid".to_owned() };
        let Some((user, before)) = self.resets.open_reset_token(&request.token).await? else {
            guard.throttling.count_bad_token(TokenGuess::Reset, &caller.origin.address).await?;
            guard
                .audit_failure(caller, None, AuditedAction::failed(AuditAction::AuthReset, "password"))
                .await;
            return Err(over());
        };

        let set = SetPassword {
            user: &user,
            has_factor: self.has_factor(&user).await?,
            before: before.as_ref(),
            new: &request.new,
            keep: None,
        };
        if !self.reauthentication.passwords.set(set).await? {
            return Err(over());
        }

        self.changes.epochs.flush_epochs().await;
        guard
            .audit
            .audit_token_use(caller, &user.id, AuditedAction::done(AuditAction::AuthReset, &user.id))
            .await;
        Ok(())
    }

    async fn has_factor(&self, user: &User) -> Result<bool, Error> {
        Ok(self.factors.get(&user.id).await?.is_some_and(|factor| factor.confirmed))
    }
}
