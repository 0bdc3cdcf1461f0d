//! The interface between the HTTP server and the drop-in endpoints, which are two adapters.
//!
//! A [`DropInDialect`] knows the paths, credentials and bodies of another system's protocol. The server authenticates
//! the caller, applies the limits of a native read, and writes metrics, the access log and the audit. For each request
//! it calls [`DropInDialect::plan`], and then [`DropInDialect::respond`] unless it refuses the request itself.

use application::drop_in::{DropInReads, EnvironmentFollower};
use application::ports::Consistency;
use application::{Error, RequestContext};
use async_trait::async_trait;
use axum::response::Response;
use bytes::Bytes;
use domain::{EnvironmentId, ProjectName};
use http::{HeaderMap, Method, StatusCode, Uri};
use std::any::Any;
use std::fmt;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

pub use guardian_api::Code;

/// The longest wait for a change within one response.
pub const WAIT_MAX: Duration = Duration::from_mins(1);
/// Maximum size of a request's body, in bytes.
pub const BODY_BYTES_MAX: usize = 32 * 1024;
/// How many bytes are copied, encoded, hashed or handled by a rule in the time that parsing one byte takes.
pub const LIGHT_BYTES_PER_BYTE: usize = 8;

/// The protocol of another system. It only reads.
#[async_trait]
pub trait DropInDialect: fmt::Debug + Send + Sync {
    /// Its route templates, for all methods. They are the label `route` of the metrics.
    fn routes(&self) -> &'static [&'static str];

    /// What the server must know before it admits a request. A bad request gets a default plan, and its refusal from
    /// [`Self::respond`].
    fn plan(&self, head: DropInHead<'_>) -> DropInPlan;

    /// Responds to an authenticated request. The caller's permissions are not yet checked.
    async fn respond(&self, call: DropInCall<'_>) -> Result<Response, DropInError>;

    /// The response for a refusal by the server or by [`Self::respond`]. The server adds `Retry-After`.
    fn refusal(&self, refusal: &DropInRefusal<'_>) -> Response;
}

/// The head of a request. The path is not decoded, and has no prefix of the public URL.
#[derive(Clone, Copy, Debug)]
pub struct DropInHead<'a> {
    pub method: &'a Method,
    pub uri: &'a Uri,
    pub headers: &'a HeaderMap,
}

/// What a request is about to do.
#[derive(Clone, Default)]
pub struct DropInPlan {
    /// A credential in a place of the dialect. It replaces the header `Authorization`; an empty one only removes it.
    /// With `None`, the native forms apply.
    pub credential: Option<String>,
    /// The project in the path, for fairness and the audit.
    pub project: Option<ProjectName>,
    /// The consistency of the first read, which decides what the request queues with.
    pub consistency: Consistency,
    /// How long the response may wait for a change, in addition to the timeout. At most [`WAIT_MAX`] counts.
    pub wait: Duration,
    /// Whether the response is an endless stream, which counts as an opened watch.
    pub is_stream: bool,
}

impl fmt::Debug for DropInPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DropInPlan").field("project", &self.project).finish_non_exhaustive()
    }
}

/// An admitted request.
#[derive(Debug)]
pub struct DropInCall<'a> {
    pub head: DropInHead<'a>,
    /// The body of a `POST`; empty for other methods.
    pub body: Bytes,
    pub ctx: &'a RequestContext,
    pub reads: &'a DropInReads,
    /// The path of the public URL, such as `/guardian`; may be empty.
    pub prefix: &'a str,
    pub host: &'a dyn DropInHost,
}

/// The limits of the server that apply in the course of one request.
#[async_trait]
pub trait DropInHost: fmt::Debug + Send + Sync {
    /// Reserves room for a response of about this size, before it is built. Waits for the caller's earlier responses.
    async fn reserve(&self, bytes: usize) -> Result<(), DropInError>;

    /// Exchanges the request's slot for that of a watcher. Call it only after a read that the caller was allowed.
    async fn watcher(&self, project: &ProjectName) -> Result<Box<dyn DropInWatcher>, DropInError>;
}

/// A watcher slot, released on drop.
#[async_trait]
pub trait DropInWatcher: Send {
    /// Waits until the node stops.
    async fn stopped(&mut self);

    /// The idle time after which a stream should send something.
    fn heartbeat(&self) -> Duration;
}

/// A request that waits for changes of an environment.
pub struct DropInWait {
    watcher: Box<dyn DropInWatcher>,
    follower: EnvironmentFollower,
}

/// Why a wait has ended.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum WaitEnd {
    /// The environment or the rights to read it may have changed.
    Changed,
    Elapsed,
    /// The node is stopping: respond now.
    Stopping,
}

impl DropInCall<'_> {
    /// Begins to wait. A change between an earlier read and this call wakes nobody, so read once more before waiting.
    pub async fn wait(&self, environment: &EnvironmentId) -> Result<DropInWait, DropInError> {
        let watcher = self.host.watcher(&environment.project).await?;
        Ok(DropInWait { watcher, follower: self.reads.follow(environment) })
    }

    /// Runs work on `bytes` of documents. Large work leaves the threads that serve requests, in the tenant's turn.
    pub async fn work<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, DropInError> {
        Ok(self.ctx.work(bytes, work).await?)
    }

    /// As [`Self::work`], but `bytes` is only an estimate. The tenant pays for the bytes that the work returns.
    pub async fn measured_work<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> (T, usize) + Send + 'static,
    ) -> Result<T, DropInError> {
        Ok(self.ctx.measured_work(bytes, work).await?)
    }
}

impl DropInWait {
    /// Waits for the next change, at most until the deadline.
    pub async fn until(&mut self, deadline: Instant) -> WaitEnd {
        tokio::select! {
            biased;
            () = self.watcher.stopped() => WaitEnd::Stopping,
            () = sleep_until(deadline) => WaitEnd::Elapsed,
            more = self.follower.signal.changed() => if more { WaitEnd::Changed } else { WaitEnd::Stopping },
        }
    }

    /// See [`DropInWatcher::heartbeat`].
    pub fn heartbeat(&self) -> Duration {
        self.watcher.heartbeat()
    }
}

impl fmt::Debug for DropInWait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DropInWait").finish_non_exhaustive()
    }
}

/// Why a dialect does not respond. The server turns it into a [`DropInRefusal`].
#[derive(Debug)]
pub enum DropInError {
    UseCase(Box<Error>),
    /// A refusal by the dialect, with the text for the client.
    Refused(Code, String),
    /// A refusal by the [`DropInHost`], which only the server understands.
    Host(Box<dyn Any + Send + Sync>),
}

impl From<Error> for DropInError {
    fn from(error: Error) -> Self {
        Self::UseCase(Box::new(error))
    }
}

/// A refusal, as the native API would give it.
#[derive(Clone, Copy, Debug)]
pub struct DropInRefusal<'a> {
    pub code: Code,
    pub status: StatusCode,
    pub detail: &'a str,
    pub request_id: &'a str,
    /// The path of the request, not decoded.
    pub path: &'a str,
}
