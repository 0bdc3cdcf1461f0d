//! Metrics of sign-ins and users. They contain counts and never names.

use domain::Revision;

/// A counted event.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Observation {
    /// A user signed in.
    SignedIn,
    SignInFailed,
    /// An attempt was refused by a throttle.
    Throttled,
    /// A used refresh token was presented again.
    RefreshReused,
    /// A client address had so many failures that it is considered suspicious.
    Suspicious,
    /// The security webhook passed over an event that its endpoint refuses.
    SecurityEventPassedOver,
    /// Number of audit records that were lost because the queue was full.
    AuditDropped(u64),
    /// The audit log lacks the changes after the revision `after`, up to `through`, and the audit chain has pruned them.
    AuditGap {
        after: Revision,
        through: Revision,
    },
    /// Number of users whose access tokens must still be invalidated by raising their epochs.
    EpochsPending(u64),
    /// The locks that the identity database has.
    Locks(super::LockSummary),
}

/// Counts events. Must not block and cannot fail.
pub trait IdentityObserver: Send + Sync {
    /// Counts an event.
    fn observe(&self, observation: Observation);
}
