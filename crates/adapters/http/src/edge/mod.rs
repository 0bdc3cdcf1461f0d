//! The middleware around every route. The outermost layer is here: request id, problem documents, common
//! headers, audit of refusals, and metrics. Admission is in `guard`.

mod access_log;
mod audit;
mod dialect;
mod guard;
mod headers;
mod negotiate;
mod observe;
mod plain_cookies;

pub use access_log::{AccessRecord, LoggedRequest, LoggedResponse};
pub(crate) use guard::GuardLayer;
pub use guard::ProbesOnly;

use crate::client_address::{ClientAddress, is_forwarded};
use crate::compress::{self, Coding};
use crate::extract::asked_wait;
use crate::problem::{Code, Problem};
use crate::reply::REVISION;
use crate::request_info::RequestInfo;
use crate::state::Api;
use crate::tenant_limits::{ResponseBudget, ResponseReservation};
use audit::AuditedRequest;
use axum::body::HttpBody as _;
use axum::extract::Request;
use axum::response::{IntoResponse as _, Response};
use domain::RequestId;
use futures::future::BoxFuture;
use http::{HeaderMap, HeaderName, HeaderValue};
use limiter::RequestTimes;
use observe::RequestObserver;
use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use tower::{Layer, Service};

const CLUSTER_ID: HeaderName = HeaderName::from_static("guardian-cluster-id");
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// Wraps a service in an [`Edge`].
#[derive(Clone)]
pub(crate) struct EdgeLayer(pub(crate) Api);

impl<S> Layer<S> for EdgeLayer {
    type Service = Edge<S>;

    fn layer(&self, inner: S) -> Edge<S> {
        Edge { api: self.0.clone(), inner }
    }
}

/// The outermost service.
#[derive(Clone)]
pub(crate) struct Edge<S> {
    api: Api,
    inner: S,
}

impl<S> Service<Request> for Edge<S>
where
    S: Service<Request, Response = Response, Error = Infallible>,
    S::Future: Send + 'static,
{
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, mut request: Request) -> Self::Future {
        let ports = &self.api.ports;
        if ports.edge.trusted_proxies == 0 && is_forwarded(request.headers()) {
            ports.observer.forwarded_for_ignored();
        }

        // Only a route without a native operation can be a drop-in endpoint.
        let mut observer = RequestObserver::new(ports.observer.clone(), self.api.operations, &request);
        let mut drop_in = None;
        if observer.operation().is_none() {
            drop_in = dialect::planned(&ports.edge.dialects, observer.route(), &mut request);
            if let Some(route) = &drop_in {
                observer.set_operation(dialect::operation(&route.plan));
            }
        }
        let read_only = request.method().is_safe() || drop_in.is_some();
        let is_private = observer.route().starts_with("/api/") || drop_in.is_some();

        let has_plain_cookies =
            self.api.ports.edge.site.is_plain_loopback && plain_cookies::accept(request.headers_mut());
        let info = Arc::new(RequestInfo::new(
            request_id(&self.api, request.headers()),
            ClientAddress::of(&request, self.api.ports.edge.trusted_proxies),
            observer.operation(),
            request.method(),
            request.headers(),
            drop_in,
        ));

        // The inner service consumes the request, so everything that the response needs from it is taken now.
        let coding = Coding::of(request.headers());
        let audited = AuditedRequest::new(&self.api, &request, is_private);
        let access = AccessRecord::of(&request);
        if let Some(access) = &access {
            access.set_request(&request, &info);
        }
        let api = self.api.clone();
        request.extensions_mut().insert(info.clone());
        let deadline = limiter_deadline(&api, &info, request.uri());

        let answering = self.inner.call(request);
        Box::pin(limiter::with_deadline(deadline, async move {
            let Ok(response) = answering.await;
            // Compression comes first, so that the budget is charged for the bytes that stay in memory.
            let response = compress::whole(response, coding).await;
            let response = bounded(&api, &info, read_only, response).await;

            // The budget can turn a response into a refusal, and `finish` removes the problem from the extensions. So
            // refusals are recorded between the two.
            let code = response.extensions().get::<Problem>().map(Problem::code);
            if let Some(code) = code {
                audited.refused(&api, &info, code);
                count_limited(&api, &info, &response);
            }

            let mut response = finish(response, &info, observer, is_private);
            if has_plain_cookies {
                plain_cookies::add(response.headers_mut());
            }
            if let Some(id) = cluster_id(&api, response.headers()).await {
                response.headers_mut().insert(CLUSTER_ID, id);
            }
            if let Some(access) = &access {
                access.set_response(response.status(), code.map(Code::as_str));
            }
            Ok(response)
        }))
    }
}

/// The deadline for all waits of the request at limiters. It comes before the timeout, so that a change that waits too
/// long is refused, and its client learns that nothing was changed. `None` for a request with a timeout of its own,
/// such as an import.
fn limiter_deadline(api: &Api, info: &RequestInfo, uri: &http::Uri) -> Option<RequestTimes> {
    let wait = || info.wait(|| asked_wait(uri)) + api.ports.request_timeout * 3 / 4;
    info.handling().timeout().is_none().then(|| RequestTimes::new(wait(), api.ports.request_timeout / 4))
}

/// Counts a refusal at a limit for the caller.
fn count_limited(api: &Api, info: &RequestInfo, response: &Response) {
    if let Some(problem) = response.extensions().get::<Problem>()
        && let Some(actor) = info.actor.get()
        && let code @ (Code::RateLimited | Code::Overloaded | Code::TooManyWatchers | Code::SchemaChecksBusy) =
            problem.code()
    {
        let limit = if problem.limit().is_empty() { code.as_str() } else { problem.limit() };
        api.app.cluster.count_refusal(actor, limit);
    }
}

/// The cluster id. It is sent with every revision, because a revision is valid in one cluster only.
async fn cluster_id(api: &Api, headers: &HeaderMap) -> Option<HeaderValue> {
    if !headers.contains_key(REVISION) {
        return None;
    }
    if let Some(known) = api.cluster_id.get() {
        return Some(known.clone());
    }
    let id = api.app.cluster.id().await?;
    let value = HeaderValue::from_str(id.as_str()).ok()?;
    // The id never changes, so the first value stays valid.
    Some(api.cluster_id.get_or_init(|| value).clone())
}

/// The client's request id if it is valid, otherwise a new one.
fn request_id(api: &Api, headers: &HeaderMap) -> RequestId {
    let sent = headers.get(REQUEST_ID).and_then(|value| value.to_str().ok());
    sent.and_then(|text| RequestId::parse(text).ok()).unwrap_or_else(|| api.ports.ids.request_id())
}

/// Charges the response to the response budget until the client has read it. If the budget is exhausted, a read is
/// refused. A change still gets its response, because it was already applied.
async fn bounded(api: &Api, info: &RequestInfo, read_only: bool, mut response: Response) -> Response {
    // A stream has no exact size, and is not charged here. A list with documents brings its own reservation.
    let bytes = response.body().size_hint().exact().and_then(|bytes| usize::try_from(bytes).ok());
    let (Some(actor), Some(bytes)) = (info.actor.get(), bytes) else { return response };
    if !ResponseBudget::counts(bytes) || response.extensions().get::<ResponseReservation>().is_some() {
        return response;
    }

    let held = if read_only {
        api.response_budget.reserve(actor, info.tenant(), bytes).await
    } else {
        Ok(api.response_budget.take(actor, info.tenant(), bytes))
    };
    match held {
        Ok(held) => {
            response.extensions_mut().insert(held.shrunk(bytes));
            response
        }
        Err(problem) => problem.into_response(),
    }
}

/// Renders a problem, adds the common headers and notifies the observer.
fn finish(
    mut response: Response,
    info: &RequestInfo,
    observer: RequestObserver,
    is_private: bool,
) -> Response {
    let id = &info.id;
    let problem = response.extensions_mut().remove::<Problem>();
    if let Some(problem) = &problem {
        let headers = std::mem::take(response.headers_mut());
        response = problem.render(id.as_str(), headers);
        if let Some(route) = &info.drop_in {
            response = dialect::refused(route, problem, id.as_str(), &response);
        }
    }

    let headers = response.headers_mut();
    if let Ok(value) = HeaderValue::from_str(id.as_str()) {
        headers.insert(REQUEST_ID, value);
    }
    headers::harden(headers, info.client.https, is_private);
    if let Some(limit_state) = info.limit_state.get() {
        limit_state.write(headers);
    }

    observer.finished(response.status(), problem);
    response
}
