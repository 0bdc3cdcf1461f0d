//! Tries a call on one node after another, until there is a response or the deadline passes.

use crate::answer::ApiResponse;
use crate::credential::Credential;
use crate::disposition::{AttemptFailure, Disposition};
use crate::error::Error;
use crate::nodes::{Extra, Nodes, new_request_id};
use crate::request::Request;
use crate::slashes::SlashCheck;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use guardian_api::Code;
use reqwest::{Body, Response};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Minimum and maximum pause between attempts, before the jitter.
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// If no node accepts a connection for this time, the client assumes that none is running.
const UNREACHABLE_MAX: Duration = Duration::from_secs(3);
/// Maximum duration of an upload.
const UPLOAD_TIMEOUT: Duration = Duration::from_hours(1);

/// The nodes, the credential, and the time limits.
#[derive(Debug)]
pub(crate) struct Transport {
    pub(crate) nodes: Nodes,
    pub(crate) credential: Credential,
    /// The timeout for a whole call.
    pub(crate) timeout: Duration,
    /// The timeout for one attempt.
    pub(crate) attempt_timeout: Duration,
    pub(crate) slashes: SlashCheck,
}

/// The state of a call between its attempts.
struct RetryState<'a> {
    transport: &'a Transport,
    request: &'a Request,
    request_id: &'a str,
    deadline: Instant,
    pauses: ExponentialBackoff,
    /// Number of nodes that failed since the last pause.
    left: usize,
    /// Whether an earlier attempt may have taken effect.
    unsettled: bool,
    /// Since when all nodes have been unreachable.
    unreachable_since: Option<Instant>,
    /// Whether a new access token was fetched after a refusal.
    renewed: bool,
    /// The previous attempt's response, if it had one.
    answered: Option<AttemptFailure>,
}

impl Transport {
    /// Retries a call until `read` has processed a successful response.
    pub(crate) async fn run<T>(
        &self,
        request: &Request,
        read: impl AsyncFn(Response) -> Result<T, reqwest::Error>,
    ) -> Result<T, Error> {
        request.check_head()?;
        if self.nodes.is_urgent && self.nodes.endpoints.len() > 1 && request.may_overlap() {
            return Box::pin(self.race(request, &read)).await;
        }
        let request_id = new_request_id();
        self.retry(request, &request_id, self.deadline(request), &read).await.map(|(answer, _)| answer)
    }

    /// When a call that begins now gives up.
    pub(crate) fn deadline(&self, request: &Request) -> Instant {
        Instant::now() + request.timeout.unwrap_or(self.timeout)
    }

    /// Makes one attempt after another. Also returns the index of the node that has responded.
    pub(crate) async fn retry<T>(
        &self,
        request: &Request,
        request_id: &str,
        deadline: Instant,
        read: &impl AsyncFn(Response) -> Result<T, reqwest::Error>,
    ) -> Result<(T, usize), Error> {
        let mut attempts = RetryState::new(self, request, request_id, deadline);
        loop {
            let token =
                self.credential.token(&self.nodes).await.map_err(|error| attempts.credential_error(error))?;
            let (at, _) = self.nodes.endpoints.current();
            let limit = attempts.limit();
            let extra = || Extra { request_id, token: token.as_ref(), body: None, limit };
            let failure = if let Err(failure) = self.slashes.before(&self.nodes, request, extra()).await {
                failure
            } else {
                match self.nodes.attempt(request, extra(), read).await {
                    Ok(answer) => return Ok((answer, at)),
                    Err(failure) => failure,
                }
            };
            let failure = self.slashes.explain(&self.nodes, request, extra(), failure).await;
            // A token is refused after its user's permissions change; a new token has the new permissions.
            if failure.code() == Some(Code::Unauthenticated)
                && !attempts.renewed
                && let Some(token) = &token
                && self
                    .credential
                    .renew(&self.nodes, token)
                    .await
                    .map_err(|error| attempts.credential_error(error))?
            {
                attempts.renewed = true;
                continue;
            }
            attempts.next(failure, at).await?;
        }
    }

    /// Makes a call without retries, because its body can be read only once.
    pub(crate) async fn run_once(&self, request: &Request, body: Body) -> Result<ApiResponse, Error> {
        request.check_head()?;
        let request_id = new_request_id();
        let mut attempts = RetryState::new(self, request, &request_id, self.deadline(request));
        let token = self.credential.token(&self.nodes).await?;
        let extra =
            Extra { request_id: &request_id, token: token.as_ref(), body: Some(body), limit: UPLOAD_TIMEOUT };
        let sent = self.nodes.attempt(request, extra, &ApiResponse::read).await;
        sent.map_err(|failure| {
            attempts.unsettled = failure.disposition() == Disposition::Unknown;
            attempts.error(failure)
        })
    }
}

impl<'a> RetryState<'a> {
    fn new(transport: &'a Transport, request: &'a Request, request_id: &'a str, deadline: Instant) -> Self {
        let pauses = ExponentialBuilder::new().with_min_delay(PAUSE_MIN).with_max_delay(PAUSE_MAX);
        Self {
            transport,
            request,
            request_id,
            deadline,
            pauses: pauses.with_jitter().without_max_times().build(),
            left: 0,
            unsettled: false,
            unreachable_since: None,
            renewed: false,
            answered: None,
        }
    }

    /// The timeout for the next attempt.
    fn limit(&self) -> Duration {
        let left = self.deadline.saturating_duration_since(Instant::now());
        if self.request.timeout.is_some() { left } else { left.min(self.transport.attempt_timeout) }
    }

    /// Prepares the next attempt after a failure of the node at `at`, or returns the final error.
    async fn next(&mut self, failure: AttemptFailure, at: usize) -> Result<(), Error> {
        let change = self.request.is_change();
        self.unsettled |= change && failure.disposition() == Disposition::Unknown;
        let failure = self.most_telling(failure);
        let disposition = failure.disposition();
        match disposition {
            Disposition::Final => return Err(self.error(failure)),
            Disposition::Unknown if change && !self.request.is_repeatable => return Err(self.error(failure)),
            // A read that failed with an internal error would fail again.
            Disposition::Unknown if !change && failure.code() == Some(Code::Internal) => {
                return Err(self.error(failure));
            }
            _ => {}
        }
        let now = Instant::now();
        // The caller of a watch may have stored values to start with. Other calls wait for the proxy to find a node.
        let is_cut_off = matches!(failure, AttemptFailure::Foreign { status: 502 | 503, .. })
            && self.request.path().ends_with("/watch")
            && !change;
        if is_cut_off || matches!(failure, AttemptFailure::Transport { sent: false, .. }) {
            if now - *self.unreachable_since.get_or_insert(now) > UNREACHABLE_MAX {
                return Err(self.error(failure));
            }
        } else {
            self.unreachable_since = None;
        }
        if disposition != Disposition::Later {
            let endpoints = &self.transport.nodes.endpoints;
            endpoints.leave(at);
            self.left += 1;
            // While the others elect a leader, a frozen node would cost another timeout in each round. A call with its
            // own timeout, such as a report, keeps the order in which state streams go round the nodes.
            if self.answered.is_some() && self.request.timeout.is_none() {
                self.left += endpoints.skip_silent();
            }
            if self.left < endpoints.len() {
                return if now < self.deadline { Ok(()) } else { Err(self.error(failure)) };
            }
        }
        self.left = 0;
        let pause = self.pauses.next().unwrap_or(PAUSE_MAX) + failure.retry_after().unwrap_or_default();
        if now + pause >= self.deadline || failure.is_unconfigured() {
            let failure = failure.or_earlier(self.answered.take());
            return Err(self.error(failure));
        }
        sleep(pause).await;
        Ok(())
    }

    /// The failure to report. The last attempt may have too little time, which must not hide what a node or a proxy
    /// said before.
    fn most_telling(&mut self, failure: AttemptFailure) -> AttemptFailure {
        let earlier = self.answered.take();
        self.answered = match &failure {
            AttemptFailure::Transport { .. } if Instant::now() >= self.deadline => {
                return earlier.unwrap_or(failure);
            }
            AttemptFailure::Foreign { status, detail } => {
                Some(AttemptFailure::Foreign { status: *status, detail: detail.clone() })
            }
            AttemptFailure::Refused { problem, retry_after, advice, proxy } => {
                let problem = problem.clone();
                let proxy = proxy.clone();
                Some(AttemptFailure::Refused { problem, retry_after: *retry_after, advice: *advice, proxy })
            }
            // One node that is down must not hide the refusals of the others.
            AttemptFailure::Transport { .. } => earlier,
            AttemptFailure::DecodedSlash { .. } => None,
        };
        failure
    }

    /// The error of the call after its last failure.
    fn error(&self, failure: AttemptFailure) -> Error {
        let request_id = self.request_id.to_owned();
        if self.unsettled && !failure.settles_earlier_attempts() {
            return failure.into_unknown(request_id);
        }
        failure.into_error(self.transport.nodes.endpoints.list(), request_id)
    }

    /// The error of a call that gets no token. An earlier attempt may be the change that has ended the credential.
    fn credential_error(&self, error: Error) -> Error {
        if self.unsettled {
            Error::OutcomeUnknown { request_id: self.request_id.to_owned(), source: Box::new(error) }
        } else {
            error
        }
    }
}
