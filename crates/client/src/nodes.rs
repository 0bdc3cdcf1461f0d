//! Sends a request to one node, once. Retries are handled elsewhere.

use crate::answer::ApiResponse;
use crate::attempt::{Attempt, AttemptHook};
use crate::disposition::{AttemptFailure, Disposition};
use crate::endpoints::Endpoints;
use crate::patience::patient;
use crate::request::Request;
use crate::{flag, foreign, operation};
use guardian_api::{ProblemBody, Secret};
use reqwest::header::{HeaderValue, RETRY_AFTER};
use reqwest::{Body, Method, Response, StatusCode};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// How long a node may take to respond before the next one is asked, where no time may be lost.
pub(crate) const PROMPT_RESPONSE: Duration = Duration::from_secs(1);

/// The nodes, and the connections to them.
#[derive(Debug)]
pub(crate) struct Nodes {
    pub(crate) http: reqwest::Client,
    pub(crate) endpoints: Endpoints,
    /// Whether calls ask the next node after [`PROMPT_RESPONSE`].
    pub(crate) is_urgent: bool,
    pub(crate) on_attempt: Option<AttemptHook>,
    pub(crate) on_warning: Option<fn(&str)>,
    pub(crate) on_coded_warning: Option<fn(&str, &str)>,
}

/// The parts that one attempt adds to the request.
#[derive(Debug, Default)]
pub(crate) struct Extra<'a> {
    pub(crate) request_id: &'a str,
    pub(crate) token: Option<&'a Secret>,
    /// A body that can be read only once. It replaces the body of the request.
    pub(crate) body: Option<Body>,
    pub(crate) limit: Duration,
}

impl Nodes {
    /// The same connections, for requests to one node.
    pub(crate) fn only(&self, url: &str) -> Self {
        Self {
            http: self.http.clone(),
            endpoints: Endpoints::new(vec![url.to_owned()]),
            is_urgent: self.is_urgent,
            on_attempt: self.on_attempt.clone(),
            on_warning: self.on_warning,
            on_coded_warning: self.on_coded_warning,
        }
    }

    fn report_warnings(&self, headers: &reqwest::header::HeaderMap) {
        let texts = |name: &'static str| headers.get_all(name).into_iter().flat_map(HeaderValue::to_str);
        let mut codes = texts("guardian-warning-codes").flat_map(|list| list.split(','));
        for message in texts("guardian-warning") {
            if let Some(hook) = self.on_warning {
                hook(message);
            }
            if let Some(hook) = self.on_coded_warning {
                hook(codes.next().unwrap_or_default().trim(), message);
            }
        }
    }

    /// Moves on to a node that responds promptly, if there is one. This is for a request that must not be at two nodes
    /// at once, and cannot wait for a frozen one.
    pub(crate) async fn find_responsive(&self) {
        if self.endpoints.len() == 1 {
            return;
        }
        let request = Request::new(Method::GET, "/livez".to_owned());
        let request_id = new_request_id();
        for _ in 0..self.endpoints.len() {
            let (at, _) = self.endpoints.current();
            let extra =
                Extra { request_id: &request_id, limit: patient(PROMPT_RESPONSE), ..Extra::default() };
            match self.attempt(&request, extra, &ApiResponse::read).await {
                Err(AttemptFailure::Transport { .. }) => self.endpoints.leave(at),
                _ => return,
            }
        }
    }

    /// Sends a request to the node in use. If the response is successful, passes it to `read`.
    pub(crate) async fn attempt<T>(
        &self,
        request: &Request,
        extra: Extra<'_>,
        read: &impl AsyncFn(Response) -> Result<T, reqwest::Error>,
    ) -> Result<T, AttemptFailure> {
        let (at, endpoint) = self.endpoints.current();
        let started = Instant::now();
        let status = AtomicU16::new(0);
        let mut message = request.to(&self.http, endpoint).header("X-Request-ID", extra.request_id);
        if let Some(token) = extra.token {
            message = message.bearer_auth(token.expose());
        }
        if let Some(body) = extra.body {
            message = message.body(body);
        }
        let answer = timeout(extra.limit, async {
            let response = message.send().await?;
            status.store(response.status().as_u16(), Ordering::Relaxed);
            self.endpoints.note_response(at);
            let is_success =
                response.status().is_success() && !foreign::is_web_page(request.path(), &response);
            if is_success || response.status() == StatusCode::NOT_MODIFIED {
                self.report_warnings(response.headers());
                return Ok(read(response).await?);
            }
            Err(refusal(response, request, extra.request_id).await)
        });
        let answer = answer.await;
        if let Some(hook) = &self.on_attempt {
            let status = status.into_inner();
            hook.0(&Attempt {
                method: &request.method,
                endpoint,
                path: request.path(),
                request_id: extra.request_id,
                status: (status > 0).then_some(status),
                elapsed: started.elapsed(),
            });
        }
        let answer = answer.unwrap_or_else(|elapsed| {
            Err(AttemptFailure::Transport { source: Box::new(elapsed), sent: true })
        });
        if answer.as_ref().is_err_and(AttemptFailure::is_timeout) {
            self.endpoints.note_silence(at);
        }
        answer.inspect_err(|failure| self.endpoints.failures.record(endpoint, failure))
    }
}

impl From<reqwest::Error> for AttemptFailure {
    fn from(error: reqwest::Error) -> Self {
        let sent = !error.is_connect();
        // The error message of the call already contains the URL.
        Self::Transport { source: Box::new(error.without_url()), sent }
    }
}

/// The refusal in a response.
async fn refusal(response: Response, request: &Request, request_id: &str) -> AttemptFailure {
    let seconds = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
    let url = response.url().clone();
    let answer = match ApiResponse::read(response).await {
        Ok(answer) => answer,
        Err(error) => return error.into(),
    };
    let problem = serde_json::from_slice::<ProblemBody>(&answer.body).ok();
    let translated =
        || flag::problem(&answer, request_id).filter(|_| operation::is_evaluation(request.path()));
    if let Some(problem) = problem.or_else(translated) {
        return AttemptFailure::Refused {
            problem: Box::new(problem),
            retry_after: seconds.map(Duration::from_secs),
            advice: answer.header(guardian_api::RETRY_HEADER).and_then(Disposition::advised),
            proxy: foreign::sender("a proxy", &answer),
        };
    }
    AttemptFailure::Foreign { status: answer.status, detail: foreign::describe(&url, &answer) }
}

/// A value for `X-Request-ID`. It has no hyphens: with them, a node of 0.5.0 takes the caller for an outdated client, and
/// leaves members out of rollout plans.
pub(crate) fn new_request_id() -> String {
    uuid::Uuid::now_v7().simple().to_string()
}
