//! Throttling and auditing of attempts to sign in.

use super::audit_trail::{AuditTrail, AuditedAction};
use super::throttle::Throttling;
use super::{AnonymousCaller, AuditAction};
use crate::error::Error;
use crate::ports::identity::Observation;
use domain::{Actor, UserId};

/// The actions whose failures count as suspicious.
const GUESSABLE: [AuditAction; 2] = [AuditAction::AuthLogin, AuditAction::AuthSecondFactor];

/// Throttles attempts to sign in, and audits them.
#[derive(Clone, Debug)]
pub(super) struct SignInGuard {
    pub(super) throttling: Throttling,
    pub(super) audit: AuditTrail,
}

impl SignInGuard {
    /// Audits a failed attempt of an anonymous request, and alerts if its address fails suspiciously often.
    pub(super) async fn audit_failure(
        &self,
        caller: &AnonymousCaller,
        user: Option<&UserId>,
        act: AuditedAction,
    ) {
        let actor = user.cloned().map(Actor::User);
        let guess = GUESSABLE.contains(&act.action);
        self.audit.observer.observe(Observation::SignInFailed);
        let written = self.audit.append_or_enqueue(self.audit.record(caller, actor.as_ref(), act)).await;
        if written
            && guess
            && let Err(error) = self.alert_if_suspicious(caller).await
        {
            tracing::warn!(%error, "failed sign-ins not counted: suspicious addresses may be missed");
        }
    }

    /// Raises an alert if an address fails to sign in too often, at most once per window.
    async fn alert_if_suspicious(&self, caller: &AnonymousCaller) -> Result<(), Error> {
        let address = &*caller.origin.address;
        if !self.throttling.is_suspicious(address).await? {
            return Ok(());
        }
        let failures = self.throttling.suspicious_failures;
        let act = AuditedAction::failed(AuditAction::SecuritySuspicious, address).with("failures", failures);
        let record = self.audit.record(caller, Some(&Actor::System), act);
        self.audit.observer.observe(Observation::Suspicious);
        tracing::warn!(address, failures, "suspicious address: many failed sign-ins");
        Ok(self.audit.append(&[record]).await?)
    }
}
