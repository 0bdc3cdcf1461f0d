//! Requests from this node to endpoints that users name, and the log of these attempts.

use super::identity::IdentityError;
use async_trait::async_trait;
use domain::{Revision, Timestamp, WebhookSecret};
use std::pin::Pin;
use std::time::Duration;

/// The most attempts that the log retains for one webhook.
pub const ATTEMPTS_RETAINED_MAX: u32 = 500;
/// For how long the log retains an attempt, in milliseconds: 30 days.
pub const ATTEMPT_LIFETIME_MS: i64 = 30 * 24 * 60 * 60 * 1000;

/// A JSON message to sign and to post.
#[derive(Clone, Debug)]
pub struct OutgoingMessage {
    /// The same for every attempt at this message.
    pub id: String,
    /// The time of this attempt.
    pub at: Timestamp,
    pub body: String,
    /// The message gets one signature for each.
    pub secrets: Vec<WebhookSecret>,
    /// The deadline of the whole attempt, from the name lookup to the status.
    pub timeout: Duration,
}

/// What an endpoint responded to a message.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PostReply {
    pub status: u16,
    /// The pause that the endpoint asks for.
    pub retry_after: Option<Duration>,
}

/// Why an endpoint gave no status. The texts are shown to users, and never quote a response or the path of the URL.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum EgressError {
    /// The text is no URL that can be posted to.
    #[error("{0}")]
    InvalidUrl(String),
    /// The URL leads to an address that the operator does not allow.
    #[error("{0}")]
    NotAllowed(String),
    /// The name lookup, the connection or the exchange failed, or took too long.
    #[error("{0}")]
    Unreachable(String),
}

/// Work that outlasts the call that starts it.
pub type DetachedTask = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Posts messages to allowed addresses.
#[async_trait]
pub trait Egress: Send + Sync {
    /// A new signing secret.
    fn secret(&self) -> WebhookSecret;

    /// Checks the form of a URL and its present addresses, without connecting. A name that does not resolve within a few
    /// seconds passes, because [`Self::post`] checks again.
    async fn check(&self, url: &str) -> Result<(), EgressError>;

    /// Posts the message once. Follows no redirect and reads no body.
    async fn post(&self, url: &str, message: &OutgoingMessage) -> Result<PostReply, EgressError>;

    /// Runs the task beside its caller, so that a slow endpoint delays nothing else.
    fn detach(&self, task: DetachedTask);
}

/// Why a message was sent.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum AttemptCause {
    Event,
    Test,
    Redelivery,
}

impl AttemptCause {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Event => "event",
            Self::Test => "test",
            Self::Redelivery => "redelivery",
        }
    }

    /// The cause with this name.
    pub fn parse(text: &str) -> Option<Self> {
        [Self::Event, Self::Test, Self::Redelivery].into_iter().find(|cause| cause.as_str() == text)
    }
}

/// One attempt to deliver a message.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DeliveryAttempt {
    pub event_id: String,
    pub event_type: String,
    pub cause: AttemptCause,
    /// When the attempt began.
    pub at: Timestamp,
    pub duration_ms: u64,
    /// The status of the response, or why there was none.
    pub result: Result<u16, String>,
}

impl DeliveryAttempt {
    pub fn is_delivered(&self) -> bool {
        matches!(self.result, Ok(200..=299))
    }
}

/// The attempts of each webhook. No decision depends on them. A webhook is named by the revision that created it, which
/// is unique across projects and restores.
#[async_trait]
pub trait AttemptLog: Send + Sync {
    /// Adds an attempt. Removes those of this webhook beyond [`ATTEMPTS_RETAINED_MAX`], and those of any webhook that
    /// are [`ATTEMPT_LIFETIME_MS`] older than this one.
    async fn record(&self, webhook: Revision, attempt: &DeliveryAttempt) -> Result<(), IdentityError>;

    /// At most `limit` attempts with their positions, the last recorded first; with `before`, only earlier positions.
    async fn list(
        &self,
        webhook: Revision,
        before: Option<u64>,
        limit: u32,
    ) -> Result<Vec<(u64, DeliveryAttempt)>, IdentityError>;
}
