//! Shows and lifts the delay after failed sign-ins to one account. The counter of a network is shared by all accounts,
//! so it is left alone.

use super::AuditAction;
use super::audit_trail::AuditedAction;
use super::callers::{Callers, refuse_own_account};
use super::sign_in_guard::SignInGuard;
use crate::error::Error;
use crate::ports::identity::ThrottleStatus;
use crate::request::RequestContext;
use domain::{Permission, Resource, UserId};

/// Use cases for the sign-in delays of accounts.
#[derive(Clone, Debug)]
pub struct SignInDelays {
    pub(super) callers: Callers,
    pub(super) guard: SignInGuard,
}

impl SignInDelays {
    /// The state of the account's counters for passwords and second factors, over all networks.
    pub async fn get(&self, ctx: &RequestContext, user: &UserId) -> Result<ThrottleStatus, Error> {
        self.callers.require(ctx, Permission::UserRead, Resource::Platform).await?;
        let throttling = &self.guard.throttling;
        let mut status = ThrottleStatus::default();
        for (prefix, rule) in throttling.counters_of(&self.callers.user(user).await?).await? {
            status = status.with(throttling.store.status(&prefix, rule, self.callers.now()).await?);
        }
        Ok(status)
    }

    /// Resets these counters. That allows more guesses, so the caller must have all rights of the user.
    pub async fn lift(&self, ctx: &RequestContext, user: &UserId) -> Result<(), Error> {
        let caller = self.callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?;
        let account = self.callers.user(user).await?;
        self.callers.check_holds_rights_of(&caller, &account).await?;
        refuse_own_account(ctx, user, "another administrator must lift its delay")?;
        for (prefix, _) in self.guard.throttling.counters_of(&account).await? {
            self.guard.throttling.store.lift(&prefix).await?;
        }
        self.guard.audit.audit_action(ctx, AuditedAction::done(AuditAction::UserLiftDelay, user)).await;
        Ok(())
    }
}
