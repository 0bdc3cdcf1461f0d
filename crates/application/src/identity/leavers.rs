//! What an offboarding needs of the identity database: the check of the caller, and what the user has there.

use super::audit_trail::AuditedAction;
use super::password_reset::RESET_VALIDITY;
use super::{AuditAction, Identity};
use crate::error::Error;
use crate::ports::Overload;
use crate::ports::identity::{AuditQuery, AuditRecord, DirectRights, User};
use crate::request::RequestContext;
use domain::{Permission, Resource, Timestamp, UserId};

/// Maximum number of batches of the audit chain that one request copies to the audit log.
const PROJECTION_BATCHES_MAX: usize = 50;

impl Identity {
    /// The user who leaves. The caller needs every permission, because the items can be anywhere, and a list with only
    /// the readable ones would look complete.
    pub(crate) async fn leaver(&self, ctx: &RequestContext, user: &UserId) -> Result<User, Error> {
        let callers = &self.users.callers;
        let caller = callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?;
        callers.check_holds_everything(&caller)?;
        callers.user(user).await
    }

    pub(crate) async fn direct_rights(&self, user: &UserId) -> Result<DirectRights, Error> {
        Ok(self.holders.store.direct_rights(user).await?)
    }

    /// Copies the newest changes to the audit log. Returns whether that log also still has the oldest ones.
    pub(crate) async fn complete_audit_log(&self) -> Result<bool, Error> {
        for _ in 0..PROJECTION_BATCHES_MAX {
            if !self.projector.run().await? {
                let is_pruned = self.audit.trail.log.chain(0, 0).await?.pruned.number > 0;
                let is_stopped = self.projector.stop().is_some();
                return Ok(!is_pruned
                    && !is_stopped
                    && !self.has_audited(AuditAction::AuditGap, None).await?);
            }
        }
        Err(Error::Overloaded(Overload::IdentityDatabase))
    }

    pub(crate) async fn has_audited(
        &self,
        action: AuditAction,
        actor: Option<String>,
    ) -> Result<bool, Error> {
        let query = AuditQuery { actor, action: Some(action.as_str().to_owned()), ..AuditQuery::default() };
        Ok(!self.audit.trail.log.search(&query, None, 1).await?.is_empty())
    }

    /// All records of a successful action that match the rest of the query, the newest first.
    pub(crate) async fn audited(&self, action: &str, query: AuditQuery) -> Result<Vec<AuditRecord>, Error> {
        self.audit.trail.successes(action, query).await
    }

    /// The records of the reset tokens that have not expired. The tokens themselves are not stored.
    pub(crate) async fn recent_resets(&self) -> Result<Vec<AuditRecord>, Error> {
        let validity_ms = RESET_VALIDITY.as_secs() * 1000;
        let from = Some(Timestamp(self.users.callers.now().0.saturating_sub_unsigned(validity_ms)));
        self.audited(AuditAction::UserResetPassword.as_str(), AuditQuery { from, ..AuditQuery::default() })
            .await
    }

    pub(crate) async fn record_offboarding(&self, ctx: &RequestContext, user: &UserId, is_complete: bool) {
        let act = if is_complete {
            AuditedAction::done(AuditAction::UserOffboard, user)
        } else {
            AuditedAction::failed(AuditAction::UserOffboard, user)
        };
        self.audit.trail.audit_action(ctx, act).await;
    }
}
