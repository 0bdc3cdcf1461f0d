//! Checking and setting passwords (NIST SP 800-63B-4 section 3.1.1): a minimum length and a blocklist, with no
//! composition rules.

use super::audit_trail::AuditedAction;
use super::sign_in_guard::SignInGuard;
use super::{AuditAction, IdentityRules};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    NewUser, PasswordError, PasswordHash, PasswordHasher, PasswordRules, PasswordVerdict, SessionsOnPassword,
    User, UserStore,
};
use crate::request::{Env, RequestContext};
use domain::{Email, KeyLabel, SessionId};
use secrecy::SecretString;
use std::sync::Arc;

/// Checks, hashes and stores passwords.
#[derive(Clone)]
pub(super) struct Passwords {
    pub(super) env: Env,
    pub(super) users: Arc<dyn UserStore>,
    pub(super) hasher: Arc<dyn PasswordHasher>,
    pub(super) blocklist: Arc<dyn PasswordRules>,
    pub(super) rules: Arc<IdentityRules>,
}

debug_by_name!(Passwords);

/// The owner of a new password.
struct PasswordOwner<'a> {
    email: &'a Email,
    name: &'a KeyLabel,
    has_factor: bool,
}

/// A request to replace a user's password.
pub(super) struct SetPassword<'a> {
    pub(super) user: &'a User,
    /// Whether the user has a second factor.
    pub(super) has_factor: bool,
    /// The stored hash that is replaced.
    pub(super) before: Option<&'a PasswordHash>,
    pub(super) new: &'a SecretString,
    /// The session that stays open.
    pub(super) keep: Option<&'a SessionId>,
}

impl Passwords {
    /// Checks a password against a stored hash. Takes the same time if there is no hash.
    pub(super) async fn check(
        &self,
        password: &SecretString,
        stored: Option<&PasswordHash>,
    ) -> Result<PasswordVerdict, PasswordError> {
        self.hasher.check(password, stored).await
    }

    /// A user to create, with a checked and hashed password.
    pub(super) async fn new_user(
        &self,
        email: Email,
        name: KeyLabel,
        password: &SecretString,
    ) -> Result<NewUser, Error> {
        let owner = PasswordOwner { email: &email, name: &name, has_factor: false };
        self.check_new_password(password, "password", &owner)?;
        let password = Some(self.hasher.hash(password).await?);
        let id = self.env.ids.user_id();
        let at = self.env.clock.now();
        Ok(NewUser { id, email, name, password, identity: None, second_factor_required: false, at })
    }

    /// Checks the new password, stores it, and ends all sessions except one. Returns false if the stored hash no longer
    /// equals `before`. Afterwards, the calling code must raise the user's epoch to invalidate older access tokens.
    pub(super) async fn set(&self, request: SetPassword<'_>) -> Result<bool, Error> {
        let SetPassword { user, has_factor, before, new, keep } = request;
        let owner = PasswordOwner { email: &user.email, name: &user.name, has_factor };
        self.check_new_password(new, "new_password", &owner)?;
        let hash = self.hasher.hash(new).await?;
        let sessions = keep.map_or(SessionsOnPassword::End, SessionsOnPassword::EndExcept);
        Ok(self.users.set_password(&user.id, before, &hash, sessions, self.env.clock.now()).await?)
    }

    /// Checks a new password; `field` names its field in the request.
    fn check_new_password(
        &self,
        password: &SecretString,
        field: &'static str,
        owner: &PasswordOwner<'_>,
    ) -> Result<(), Error> {
        let rules = &self.rules;
        let min =
            if owner.has_factor { rules.password_chars_min_with_factor } else { rules.password_chars_min };
        let context = [owner.email.as_str(), owner.name.as_str()];
        let judged = self.blocklist.acceptable(password, &context, min, rules.password_chars_max);
        judged.map_err(|fault| Error::Invalid { field, message: fault.to_string() })
    }

    /// Rehashes a verified password with the current hash parameters and stores it, unless the password has changed in
    /// the meantime. Returns the stored hash.
    pub(super) async fn rehash(
        &self,
        user: &User,
        password: &SecretString,
        checked: &PasswordHash,
    ) -> PasswordHash {
        let Ok(new) = self.hasher.hash(password).await else { return checked.clone() };
        let at = self.env.clock.now();
        match self.users.set_password(&user.id, Some(checked), &new, SessionsOnPassword::Stay, at).await {
            Ok(true) => new,
            Ok(false) => self.concurrently_rehashed(user, password).await.unwrap_or_else(|| checked.clone()),
            Err(error) => {
                tracing::warn!(%error, "password hash not updated to the current cost and pepper");
                checked.clone()
            }
        }
    }

    /// Called when the stored hash changed during a rehash. Returns the new stored hash if it still matches the
    /// password, which means that a concurrent sign-in has rehashed it.
    async fn concurrently_rehashed(&self, user: &User, password: &SecretString) -> Option<PasswordHash> {
        let stored = self.users.password(&user.id).await.ok()??;
        let verdict = self.hasher.check(password, Some(&stored)).await.ok()?;
        (verdict != PasswordVerdict::Wrong).then_some(stored)
    }
}

/// Checks the caller's password again, for actions that need more than a session.
#[derive(Clone, Debug)]
pub(super) struct Reauthentication {
    pub(super) passwords: Passwords,
    pub(super) guard: SignInGuard,
}

impl Reauthentication {
    /// Checks the password and returns the stored hash. Failures are throttled like sign-ins and audited as a
    /// failure of `action`; `field` names the field of the request.
    pub(super) async fn verify_password(
        &self,
        ctx: &RequestContext,
        user: &User,
        action: AuditAction,
        field: &'static str,
        password: &SecretString,
    ) -> Result<Option<PasswordHash>, Error> {
        let throttling = &self.guard.throttling;
        let attempt = throttling.prove_attempt(ctx, user);
        throttling.begin_attempt(&attempt).await?;

        let stored = self.passwords.users.password(&user.id).await?;
        if stored.as_ref().is_some_and(|hash| self.passwords.hasher.lacks_pepper(hash)) {
            throttling.withdraw_attempt(&attempt).await?;
            let message = "cannot be checked, because this node lacks its pepper; ask for a password reset";
            return Err(Error::Invalid { field, message: message.to_owned() });
        }
        let verdict = match self.passwords.check(password, stored.as_ref()).await {
            Ok(verdict) => verdict,
            Err(busy) => {
                // No password was tried, so the attempt must not count as a failure.
                throttling.withdraw_attempt(&attempt).await?;
                return Err(busy.into());
            }
        };

        if verdict == PasswordVerdict::Wrong {
            throttling.fail_attempt(&attempt).await;
            let act = AuditedAction::failed(action, &user.id).with("reason", "the password is wrong");
            self.guard.audit.audit_action(ctx, act).await;
            return Err(Error::Invalid { field, message: "the password is wrong".to_owned() });
        }
        throttling.succeed_attempt(&attempt).await?;
        Ok(stored)
    }
}
