//! Throttling of failed attempts. Shared by all nodes.

use super::IdentityError;
use async_trait::async_trait;
use domain::Timestamp;

/// A limit on failures. After `free` failures, each further failure doubles the delay, from `delay_ms` up to
/// `delay_max_ms`. Failures older than `window_ms` do not count.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ThrottleRule {
    /// The number of failures without delay.
    pub free: u32,
    /// The first delay, in milliseconds.
    pub delay_ms: i64,
    /// The longest delay, in milliseconds.
    pub delay_max_ms: i64,
    /// The window in which failures count, in milliseconds.
    pub window_ms: i64,
}

/// Maximum time that an attempt may be pending before it counts as a failure, in milliseconds. After this time, the
/// node that began the attempt has probably stopped.
pub const PENDING_MS_MAX: i64 = 30_000;

/// An attempt that is limited by one or more rules.
#[derive(Clone, Debug)]
pub struct ThrottledAttempt {
    /// The keys of the failure counters that apply to the attempt, each with its rule. A key is a digest of kind, name
    /// and network, so it never reveals the name.
    pub keys: Vec<(String, ThrottleRule)>,
    /// The key whose failure count is reset if the attempt succeeds.
    pub reset_on_success: Option<String>,
    /// The time of the attempt.
    pub at: Timestamp,
    /// Whether `succeed`, `fail` or `withdraw` will report the outcome. If `false`, the attempt counts as failed.
    pub pending: bool,
}

/// The state of some failure counters.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ThrottleStatus {
    /// The most failures that one counter has.
    pub failures: u64,
    /// The longest remaining delay, in milliseconds.
    pub delay_ms: i64,
}

impl ThrottleStatus {
    /// The state of the counters of both.
    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self { failures: self.failures.max(other.failures), delay_ms: self.delay_ms.max(other.delay_ms) }
    }
}

/// Counts failures by key in a sliding window.
#[async_trait]
pub trait ThrottleStore: Send + Sync {
    /// Begins an attempt. It counts as failed until its outcome is reported.
    ///
    /// - If a key is throttled, returns the remaining delay in milliseconds and does not count the attempt.
    /// - Runs in one transaction, so concurrent attempts are all counted.
    /// - If a key is throttled only because of pending attempts, waits for their outcome, up to a deadline. Without
    ///   this wait, concurrent sign-ins with correct credentials would throttle each other.
    async fn begin(&self, attempt: &ThrottledAttempt) -> Result<Option<i64>, IdentityError>;

    /// Reports success: resets the key `reset_on_success`, and withdraws this attempt from the other keys.
    async fn succeed(&self, attempt: &ThrottledAttempt) -> Result<(), IdentityError>;

    /// Reports failure: the attempt is no longer pending.
    async fn fail(&self, attempt: &ThrottledAttempt) -> Result<(), IdentityError>;

    /// Withdraws an attempt that was not checked: it counts for none of its keys.
    async fn withdraw(&self, attempt: &ThrottledAttempt) -> Result<(), IdentityError>;

    /// The state of the keys that start with `prefix`, at the time `at`. Pending attempts count as failures.
    async fn status(
        &self,
        prefix: &str,
        rule: ThrottleRule,
        at: Timestamp,
    ) -> Result<ThrottleStatus, IdentityError>;

    /// Deletes the failures of the keys that start with `prefix`.
    async fn lift(&self, prefix: &str) -> Result<(), IdentityError>;

    /// Deletes at most `limit` keys whose last attempt was before `before`. Returns how many were deleted. The store
    /// does not know the rules, so the caller must choose a `before` that is older than the longest window.
    async fn prune(&self, before: Timestamp, limit: u32) -> Result<u64, IdentityError>;
}
