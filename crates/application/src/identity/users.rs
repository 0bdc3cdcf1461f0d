//! Use cases for administering users.

use super::audit_trail::AuditedAction;
use super::callers::{AuthorizedCaller, Callers, refuse_own_account};
use super::changes::Changes;
use super::password::Passwords;
use super::password_reset::PasswordResets;
use super::{AuditAction, CreatedKeys, UnversionedPage};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    IdentityError, NewUser, Session, SessionStore, User, UserChange, UserStatus, UserStore,
};
use crate::request::RequestContext;
use domain::access::Denial;
use domain::{Actor, Email, KeyLabel, Permission, Resource, ResourceKind, SessionId, Timestamp, UserId};
use secrecy::SecretString;
use std::sync::Arc;

/// Use cases for administering users.
#[derive(Clone)]
pub struct Users {
    pub(super) callers: Callers,
    pub(super) store: Arc<dyn UserStore>,
    pub(super) sessions: Arc<dyn SessionStore>,
    pub(super) passwords: Passwords,
    pub(super) resets: PasswordResets,
    pub(super) changes: Changes,
}

debug_by_name!(Users);

/// A user to create.
#[derive(Clone, Debug)]
pub struct CreateUser {
    pub email: Email,
    /// The display name.
    pub name: KeyLabel,
    /// The initial password. Without a password, the user signs in through a provider or uses a password reset.
    pub password: Option<SecretString>,
    /// Whether this user must use a second factor.
    pub second_factor_required: bool,
}

#[derive(Clone, Debug)]
pub struct ChangedUser {
    pub user: User,
    /// The API keys that the user created, if the change deactivated the user.
    pub keys: Option<CreatedKeys>,
}

#[derive(Clone, Debug)]
pub struct PasswordReset {
    /// The single-use token with which the user sets a password; returned only once.
    pub token: SecretString,
    pub expires_at: Timestamp,
}

impl Users {
    /// Creates a user.
    pub async fn create(&self, ctx: &RequestContext, request: CreateUser) -> Result<User, Error> {
        self.callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?;
        let CreateUser { email, name, password, second_factor_required } = request;
        let new = if let Some(password) = &password {
            self.passwords.new_user(email, name, password).await?
        } else {
            let id = self.callers.replica.env.ids.user_id();
            let at = self.callers.now();
            NewUser { id, email, name, password: None, identity: None, second_factor_required, at }
        };
        let user = self.store.create(&NewUser { second_factor_required, ..new }).await?;
        self.changes
            .record(ctx, AuditedAction::done(AuditAction::UserCreate, &user.id).with("email", &user.email))
            .await;
        Ok(user)
    }

    pub async fn get(&self, ctx: &RequestContext, user: &UserId) -> Result<User, Error> {
        self.callers.require(ctx, Permission::UserRead, Resource::Platform).await?;
        self.callers.user(user).await
    }

    /// The users, sorted by id.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        after: Option<&UserId>,
        size: u32,
    ) -> Result<UnversionedPage<User, UserId>, Error> {
        self.callers.require(ctx, Permission::UserRead, Resource::Platform).await?;
        let found = self.store.list(after, size.saturating_add(1)).await?;
        Ok(UnversionedPage::take(found, size, |user| user.id.clone()))
    }

    /// Changes a user. The caller must have all rights of the user. If the change deactivates the user, the result
    /// lists the API keys that the user created. With `revoke_keys`, these keys are revoked. A retry completes an
    /// interrupted revocation.
    pub async fn change(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        change: UserChange,
        revoke_keys: bool,
    ) -> Result<ChangedUser, Error> {
        let deactivated = change.status == Some(UserStatus::Deactivated);
        let changed = self.store_change(ctx, user, change).await?;
        let keys = if deactivated { Some(self.offboard_keys(ctx, user, revoke_keys).await?) } else { None };
        Ok(ChangedUser { user: changed, keys })
    }

    async fn store_change(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        change: UserChange,
    ) -> Result<User, Error> {
        let (caller, before) = self.other(ctx, user).await?;
        // The result contains the whole user, so read permission is needed.
        caller.ctx.require(&caller.view, Permission::UserRead, Resource::Platform, self.callers.now())?;

        if let Some(UserStatus::Deactivated) = change.status
            && ctx.actor == Actor::User(user.clone())
        {
            let message = "you cannot deactivate your own account".to_owned();
            return Err(Error::Invalid { field: "status", message });
        }
        if self.changes.audit.log.is_erased(user).await? {
            return Err(Error::Invalid { field: "user", message: "is erased; create a new user".to_owned() });
        }

        let changed = match self.store.change(user, &change, self.callers.now()).await {
            Err(IdentityError::Missing(ResourceKind::User)) => {
                return Err(Error::not_found(ResourceKind::User, user));
            }
            changed => changed?,
        };

        let deactivated = change.status == Some(UserStatus::Deactivated);
        let action = if deactivated { AuditAction::UserDeactivate } else { AuditAction::UserChange };
        let status = match changed.status {
            UserStatus::Active => "active",
            UserStatus::Deactivated => "deactivated",
        };
        let act = AuditedAction::done(action, user)
            .with("changed", fields(&before, &changed))
            .with("status", status);
        self.changes.record(ctx, act).await;
        Ok(changed)
    }

    /// Deactivates a user: ends all sessions and refuses sign-ins. The history and the audit still name the
    /// user.
    pub async fn deactivate(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        revoke_keys: bool,
    ) -> Result<ChangedUser, Error> {
        let status = Some(UserStatus::Deactivated);
        self.change(ctx, user, UserChange { status, ..UserChange::default() }, revoke_keys).await
    }

    /// The active users whom an administrator has locked, or whose changes the identity database lacks, sorted by id.
    pub async fn locked(
        &self,
        ctx: &RequestContext,
        after: Option<&UserId>,
        size: u32,
    ) -> Result<UnversionedPage<User, UserId>, Error> {
        self.callers.require(ctx, Permission::UserRead, Resource::Platform).await?;
        let locks = &self.callers.rights.locks;
        locks.admit(None).await?;
        let found = self.with_any_lock(after, size.saturating_add(1)).await?;
        Ok(UnversionedPage::take(found, size, |user| user.id.clone()))
    }

    /// Confirms that the rights of a user in the database are right, and removes the user's lock. The caller must have
    /// all rights of the user. Does nothing if the user is not locked.
    pub async fn confirm(&self, ctx: &RequestContext, user: &UserId) -> Result<(), Error> {
        let (administrator, _) = self.other(ctx, user).await?;
        if administrator.view.state.is_erased(user) && !self.changes.audit.log.is_erased(user).await? {
            let message =
                "was erased after this copy of the database was made; erase the user again".to_owned();
            return Err(Error::Invalid { field: "user", message });
        }
        let locks = &self.callers.rights.locks;
        // A locked user may still have an access token with rights.
        let caller = if let Actor::User(caller) = &ctx.actor { Some(caller) } else { None };
        locks.admit(caller).await.map_err(|error| match error {
            Error::UserLocked => Denial::Outdated.into(),
            other => other,
        })?;
        Box::pin(self.remove_manual_lock(ctx, user)).await?;
        if locks.store.unlock(user).await? {
            self.changes.audit.audit_action(ctx, AuditedAction::done(AuditAction::UserConfirm, user)).await;
        }
        Ok(())
    }

    /// The live sessions of a user, the newest first.
    pub async fn sessions(&self, ctx: &RequestContext, user: &UserId) -> Result<Vec<Session>, Error> {
        self.callers.require(ctx, Permission::UserRead, Resource::Platform).await?;
        self.callers.user(user).await?;
        Ok(self.sessions.list(user, self.callers.now()).await?)
    }

    /// Ends one session of a user, or all of them if `session` is `None`. Returns the number of ended sessions.
    pub async fn revoke_sessions(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        session: Option<&SessionId>,
    ) -> Result<u64, Error> {
        self.other(ctx, user).await?;
        let ended = match session {
            Some(session) if self.sessions.end(user, session).await? => 1,
            Some(session) => return Err(Error::not_found(ResourceKind::Session, session)),
            None => self.sessions.end_all(user, None).await?,
        };
        let act = match session {
            Some(session) => AuditedAction::done(AuditAction::SessionEnd, user).with("session", session),
            None => AuditedAction::done(AuditAction::SessionEndAll, user).with("ended", ended),
        };
        self.changes.record(ctx, act).await;
        Ok(ended)
    }

    /// Issues a token with which the user sets a new password. The administrator never learns that password.
    pub async fn reset_password(&self, ctx: &RequestContext, user: &UserId) -> Result<PasswordReset, Error> {
        let (_, other) = self.other(ctx, user).await?;
        refuse_own_account(ctx, user, "change your password instead of resetting it")?;
        if other.status == UserStatus::Deactivated {
            let message = "the user is deactivated".to_owned();
            return Err(Error::Invalid { field: "status", message });
        }
        let (token, expires_at) = self.resets.reset_token(ctx, user).await?;
        self.changes.audit.audit_action(ctx, AuditedAction::done(AuditAction::UserResetPassword, user)).await;
        Ok(PasswordReset { token, expires_at })
    }

    /// Checks that the caller may change this user, and has all rights of the user.
    pub(super) async fn other(
        &self,
        ctx: &RequestContext,
        user: &UserId,
    ) -> Result<(AuthorizedCaller, User), Error> {
        let caller = self.callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?;
        let other = self.callers.user(user).await?;
        self.callers.check_holds_rights_of(&caller, &other).await?;
        Ok((caller, other))
    }
}

/// The names of the changed fields, for the audit record.
fn fields(before: &User, after: &User) -> String {
    let fields = [
        ("email", before.email != after.email),
        ("name", before.name != after.name),
        ("status", before.status != after.status),
        ("second_factor_required", before.second_factor_required != after.second_factor_required),
    ];
    fields.into_iter().filter(|(_, changed)| *changed).map(|(name, _)| name).collect::<Vec<_>>().join(" ")
}
