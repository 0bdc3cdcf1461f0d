//! What follows every change to users and their rights.

use super::audit_trail::{AuditTrail, AuditedAction};
use super::epochs::Epochs;
use crate::request::RequestContext;

/// The steps after every change to users and their rights: invalidating the users' access tokens (by raising their
/// epochs) and auditing the change.
#[derive(Clone, Debug)]
pub(super) struct Changes {
    pub(super) epochs: Epochs,
    pub(super) audit: AuditTrail,
}

impl Changes {
    /// Raises the epochs of the affected users, and then audits the change.
    pub(super) async fn record(&self, ctx: &RequestContext, act: AuditedAction) {
        self.epochs.flush_epochs().await;
        self.audit.audit_action(ctx, act).await;
    }
}
