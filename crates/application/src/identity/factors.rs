//! Setting up and removing second factors.

use super::audit_trail::AuditedAction;
use super::callers::{Callers, refuse_dry_run, refuse_own_account};
use super::challenge::text;
use super::changes::Changes;
use super::factor_checks::FactorChecks;
use super::password::Reauthentication;
use super::security_keys::own_step;
use super::{AuditAction, RECOVERY_CODES};
use crate::error::Error;
use crate::ports::identity::{PendingStep, TokenKind, User};
use crate::request::RequestContext;
use domain::{Digest, Permission, Resource, ResourceKind, UserId};
use secrecy::{ExposeSecret, SecretString};

/// Use cases for second factors.
#[derive(Clone, Debug)]
pub struct Factors {
    pub(super) callers: Callers,
    pub(super) checks: FactorChecks,
    pub(super) reauthentication: Reauthentication,
    pub(super) changes: Changes,
}

/// An unconfirmed second factor.
#[derive(Clone, Debug)]
pub struct Enrolment {
    /// The secret in base32, for manual entry; returned only once.
    pub secret: SecretString,
    /// The `otpauth:` URI for an authenticator; returned only once.
    pub uri: SecretString,
}

/// A confirmed second factor.
#[derive(Clone, Debug)]
pub struct RecoveryCodes {
    /// The recovery codes, returned only once. Each code can be used once instead of the second factor.
    pub recovery_codes: Vec<SecretString>,
}

impl Factors {
    /// Begins to set up a second factor for the caller. Requires the password, so that a stolen session
    /// cannot lock out its user. A user without a password must have signed in recently.
    pub async fn begin(
        &self,
        ctx: &RequestContext,
        password: Option<&SecretString>,
    ) -> Result<Enrolment, Error> {
        refuse_dry_run(ctx)?;
        let (id, _) = self.callers.require_user(ctx).await?;
        let user = self.callers.user(&id).await?;
        self.prove(ctx, &user, AuditAction::FactorBegin, password).await?;
        let secret = self.checks.totp.generate(&id, user.email.as_str());
        if self.checks.factors.get(&id).await?.is_some_and(|factor| factor.sealed.is_empty()) {
            // The row of the second factor is in use for security keys, so the secret waits elsewhere.
            self.checks
                .pending
                .begin(own_step(ctx, &id, PendingStep::TotpEnrolment), text(&secret.sealed))
                .await?;
        } else {
            self.checks.factors.begin(&id, &secret.sealed, self.callers.now()).await?;
        }
        self.changes.audit.audit_action(ctx, AuditedAction::done(AuditAction::FactorBegin, &id)).await;
        Ok(Enrolment { secret: secret.base32, uri: secret.uri })
    }

    /// Confirms the second factor with a first code. From then on sign-ins require it.
    pub async fn confirm(&self, ctx: &RequestContext, code: &SecretString) -> Result<RecoveryCodes, Error> {
        refuse_dry_run(ctx)?;
        let (id, _) = self.callers.require_user(ctx).await?;
        let factor = self.checks.factors.get(&id).await?;
        let has_only_keys = factor.as_ref().is_some_and(|factor| factor.sealed.is_empty());
        let sealed: Option<Vec<u8>> = if has_only_keys {
            let state = self.checks.pending.state(own_step(ctx, &id, PendingStep::TotpEnrolment)).await?;
            state.and_then(|state| serde_json::from_str(&state).ok())
        } else {
            factor.filter(|factor| !factor.confirmed).map(|factor| factor.sealed)
        };
        let sealed = sealed.ok_or_else(|| Error::not_found(ResourceKind::SecondFactor, "to confirm"))?;
        if !self.checks.totp.can_open(&id, &sealed) {
            let message = "cannot be checked, because the cluster key has changed; begin the set-up again";
            return Err(Error::Invalid { field: "code", message: message.to_owned() });
        }
        let throttling = &self.reauthentication.guard.throttling;
        let attempt = throttling.confirm_attempt(ctx, &id);
        throttling.begin_attempt(&attempt).await?;
        let step = self.checks.totp.check(&id, &sealed, code.expose_secret(), self.callers.now());
        let Some(step) = step else {
            throttling.fail_attempt(&attempt).await;
            let act =
                AuditedAction::failed(AuditAction::FactorConfirm, &id).with("reason", "the code is wrong");
            self.changes.audit.audit_action(ctx, act).await;
            return Err(Error::Invalid { field: "code", message: "the code is wrong".to_owned() });
        };
        // Nothing may fail after the confirmation, because only its response has the recovery codes.
        throttling.succeed_attempt(&attempt).await?;

        let (codes, digests) = self.recovery();
        let is_confirmed = if has_only_keys {
            self.checks.keys.add_totp(&id, &sealed, step, &digests).await?
        } else {
            // Sessions that were opened without the second factor may be stolen, so end all other sessions in the same
            // transaction.
            self.checks.factors.confirm(&id, step, &digests, ctx.session.as_ref()).await?
        };
        if !is_confirmed {
            return Err(Error::not_found(ResourceKind::SecondFactor, "to confirm"));
        }
        self.changes.record(ctx, AuditedAction::done(AuditAction::FactorConfirm, &id)).await;
        Ok(RecoveryCodes { recovery_codes: codes })
    }

    /// Removes the caller's second factor. Requires the password. Accounts without a second factor need a longer
    /// password, so this fails if the current password is too short.
    pub async fn remove(&self, ctx: &RequestContext, password: &SecretString) -> Result<(), Error> {
        let user = self.callers.require_enrolled_user(ctx).await?;
        self.reauthentication
            .verify_password(ctx, &user, AuditAction::FactorRemove, "password", password)
            .await?;
        let min = self.reauthentication.passwords.rules.password_chars_min;
        if password.expose_secret().chars().count() < min {
            let message =
                format!("needs at least {min} characters without a second factor; change the password first");
            return Err(Error::Invalid { field: "password", message });
        }
        self.remove_factor(ctx, &user.id).await
    }

    /// Replaces the recovery codes. Requires the password.
    pub async fn regenerate(
        &self,
        ctx: &RequestContext,
        password: &SecretString,
    ) -> Result<RecoveryCodes, Error> {
        let user = self.callers.require_enrolled_user(ctx).await?;
        self.reauthentication
            .verify_password(ctx, &user, AuditAction::FactorRecovery, "password", password)
            .await?;
        let (codes, digests) = self.recovery();
        self.checks.factors.set_recovery(&user.id, &digests).await?;
        self.changes
            .audit
            .audit_action(ctx, AuditedAction::done(AuditAction::FactorRecovery, &user.id))
            .await;
        Ok(RecoveryCodes { recovery_codes: codes })
    }

    /// Removes another user's second factor (administrators only).
    pub async fn remove_of(&self, ctx: &RequestContext, user: &UserId) -> Result<(), Error> {
        let caller = self.callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?;
        let other = self.callers.user(user).await?;
        refuse_own_account(ctx, user, "to remove your second factor, enter your password")?;
        self.callers.check_holds_rights_of(&caller, &other).await?;
        self.remove_factor(ctx, user).await
    }

    /// Checks the password; for a user without one, that the sign-in was recent.
    pub(super) async fn prove(
        &self,
        ctx: &RequestContext,
        user: &User,
        action: AuditAction,
        password: Option<&SecretString>,
    ) -> Result<(), Error> {
        if self.reauthentication.passwords.users.password(&user.id).await?.is_none() {
            return self
                .callers
                .require_recent_sign_in(ctx, &user.id, "setting up a second factor")
                .await
                .map(drop);
        }
        let message = || "is required to set up a second factor".to_owned();
        let password = password.ok_or_else(|| Error::Invalid { field: "password", message: message() })?;
        self.reauthentication.verify_password(ctx, user, action, "password", password).await.map(drop)
    }

    async fn remove_factor(&self, ctx: &RequestContext, user: &UserId) -> Result<(), Error> {
        if !self.checks.factors.remove(user).await? {
            return Err(Error::not_found(ResourceKind::SecondFactor, "of this user"));
        }
        self.changes.record(ctx, AuditedAction::done(AuditAction::FactorRemove, user)).await;
        Ok(())
    }

    /// New recovery codes and their digests.
    pub(super) fn recovery(&self) -> (Vec<SecretString>, Vec<Digest>) {
        let mint = || self.checks.opaque.mint(TokenKind::Recovery);
        (0..RECOVERY_CODES).map(|_| mint()).map(|code| (code.secret, code.digest)).unzip()
    }
}
