//! The innermost middleware: size limits, rate limits, timeout and panics. A refusal is returned as a
//! response, so that the outer middleware, such as CORS headers, applies to it too.

use super::negotiate;
use crate::console::RedirectedRefusal;
use crate::cookie;
use crate::extract::{asked_wait, check_parameters, has_credential};
use crate::limit::Class;
use crate::operation::Handling;
use crate::problem::{Code, Problem};
use crate::request_info::RequestInfo;
use crate::state::Api;
use application::ports::identity::AUTHORIZATION_CODE_BYTES_MAX;
use axum::extract::{MatchedPath, Request};
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use futures::future::BoxFuture;
use http::header::COOKIE;
use std::convert::Infallible;
use std::panic::AssertUnwindSafe;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::time::error::Elapsed;
use tokio::time::timeout;
use tower::{Layer, Service};
use tracing::{Instrument as _, Span, trace_span};

/// Maximum length of path and query, in bytes.
const URI_BYTES_MAX: usize = 8 * 1024;
/// Maximum size of all headers, in bytes, with four bytes of punctuation per header.
const HEADER_BYTES_MAX: usize = 16 * 1024;

/// Request extension: the connection exceeds the connection limits; only probes are served.
#[derive(Clone, Copy, Debug)]
pub struct ProbesOnly;

/// Wraps a service in a [`Guard`].
#[derive(Clone)]
pub(crate) struct GuardLayer(pub(crate) Api);

impl<S> Layer<S> for GuardLayer {
    type Service = Guard<S>;

    fn layer(&self, inner: S) -> Guard<S> {
        Guard { api: self.0.clone(), inner }
    }
}

/// A service with limits and a timeout.
#[derive(Clone)]
pub(crate) struct Guard<S> {
    api: Api,
    inner: S,
}

impl<S> Service<Request> for Guard<S>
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

    fn call(&mut self, request: Request) -> Self::Future {
        let info = match RequestInfo::of(request.extensions()) {
            Ok(info) => info.clone(),
            Err(problem) => return Box::pin(async move { Ok(problem.into_response()) }),
        };
        let handling = info.handling();
        let api = self.api.clone();

        let admitted = admit(&request, handling)
            .and_then(|()| count(&api, &request, &info))
            .and_then(|()| refuse_insecure_page(&request, &info))
            .and_then(|()| accept(&request, &info))
            .and_then(|()| match info.operation {
                // Authenticated operations check their parameters later, after the caller's rate limit.
                Some(operation) if !operation.identifies => check_parameters(operation, request.uri()),
                _ => Ok(()),
            });
        if let Err(problem) = admitted {
            // `count` skips requests with a token, because they count only if they fail, as this one has.
            let counted =
                if handling.takes_token() { count_address(&api, &info, Class::SignIn) } else { Ok(()) };
            let problem = counted.err().unwrap_or(problem);
            return Box::pin(async move { Ok(problem.into_response()) });
        }

        let read_only = request.method().is_safe() || info.drop_in.is_some();
        let import = handling == Handling::Import;
        // The time that a read asks to wait for a change does not count against its timeout.
        let wait = || info.wait(|| asked_wait(request.uri()));
        let limit = handling.timeout().unwrap_or_else(|| self.api.ports.request_timeout + wait());

        let answering = self.inner.call(request);
        let progress = InProgress(info.clone());
        // A change continues after a disconnect or a timeout. Release its slot only when it has really ended.
        let answering = async move {
            let answer = answering.await;
            drop(progress);
            answer
        };

        Box::pin(async move {
            let operation = info.operation.map(|operation| operation.id);
            // Create the span only for a traced request, to save an allocation on all other requests.
            let span = if Span::current().is_none() {
                Span::none()
            } else {
                trace_span!(target: "spans", "use case", otel.name = operation)
            };
            let answering = answering.instrument(span);
            let answering = AssertUnwindSafe(answering).catch_unwind().map(Result::ok);

            // Unlike other changes, an import stops when its client disconnects.
            let answer = if read_only || import {
                timeout(limit, answering).await
            } else {
                to_its_end(answering, limit).await
            };
            let response = match answer {
                Ok(Some(Ok(response))) => response,
                Ok(None) => Problem::internal("a handler panicked").into_response(),
                Err(_elapsed) => too_slow(read_only).into_response(),
            };

            match count_failure(&api, &info, &response) {
                Ok(()) => Ok(response),
                Err(rate_limited) => Ok(rate_limited.into_response()),
            }
        })
    }
}

/// A request in progress. Dropping it releases the slot of the request.
struct InProgress(Arc<RequestInfo>);

impl Drop for InProgress {
    fn drop(&mut self) {
        self.0.release_slot();
    }
}

/// Runs a change to completion. The change continues after a timeout or a disconnect, because it may have two steps,
/// such as a change to a user and its audit record.
async fn to_its_end<T: Send + 'static>(
    change: impl Future<Output = T> + Send + 'static,
    limit: Duration,
) -> Result<T, Elapsed> {
    timeout(limit, DetachOnDrop(Some(change.boxed()))).await
}

/// A future that moves to a spawned task if a timeout or a disconnect drops it before completion.
struct DetachOnDrop<T: Send + 'static>(Option<BoxFuture<'static, T>>);

impl<T: Send + 'static> Future for DetachOnDrop<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        let rest = self.0.as_mut().expect("a future is not polled after completion");
        let polled = rest.as_mut().poll(cx);
        if polled.is_ready() {
            self.0 = None;
        }
        polled
    }
}

impl<T: Send + 'static> Drop for DetachOnDrop<T> {
    fn drop(&mut self) {
        // There is no runtime while the process shuts down.
        if let Some(rest) = self.0.take()
            && let Ok(runtime) = Handle::try_current()
        {
            runtime.spawn(rest);
        }
    }
}

/// Refuses a request that is too large, or that exceeds the connection limits.
fn admit(request: &Request, handling: Handling) -> Result<(), Problem> {
    if request.extensions().get::<ProbesOnly>().is_some() && handling != Handling::Probe {
        let detail =
            "too many connections to this node or from your address; close some, or use another node";
        return Err(Problem::new(Code::Overloaded, detail).with("limit", "connections"));
    }
    negotiate::host(request)?;

    let uri_bytes = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    // The limit belongs to the route, so that a wrong method is refused as such.
    let is_callback =
        request.extensions().get::<MatchedPath>().is_some_and(|route| route.as_str().ends_with("/callback"));
    let code_bytes = if is_callback { AUTHORIZATION_CODE_BYTES_MAX } else { 0 };
    let uri_bytes_max = URI_BYTES_MAX + code_bytes;
    if uri_bytes > uri_bytes_max {
        let detail = format!("the URL has {uri_bytes} bytes, at most {uri_bytes_max} are allowed");
        return Err(Problem::new(Code::UriTooLong, detail).with("limit_bytes", uri_bytes_max));
    }

    let headers = request.headers();
    let header_bytes: usize = headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 4).sum();
    if header_bytes > HEADER_BYTES_MAX {
        let detail = format!("the headers have {header_bytes} bytes, at most {HEADER_BYTES_MAX} are allowed");
        return Err(Problem::new(Code::HeadersTooLarge, detail).with("limit_bytes", HEADER_BYTES_MAX));
    }
    Ok(())
}

/// Applies the rate limit of the client address. Skips requests that `Caller` will authenticate: it applies their
/// limit.
fn count(api: &Api, request: &Request, info: &RequestInfo) -> Result<(), Problem> {
    let authenticates = || info.operation.is_some_and(|operation| operation.identifies);
    let class = match info.handling() {
        Handling::Token | Handling::Callback | Handling::Probe => return Ok(()),
        Handling::SignIn | Handling::Login => Class::SignIn,
        _ if has_credential(request.headers(), request.extensions()) && authenticates() => return Ok(()),
        _ => Class::Anonymous,
    };

    match count_address(api, info, class) {
        Err(problem) if info.handling() == Handling::Login => {
            // Only store the refusal. The handler returns it, unless the user recently signed in from this address.
            let _ = info.over_limit.set(problem);
            Ok(())
        }
        counted => counted,
    }
}

/// Applies the rate limits that [`count`] leaves until a request has failed: those of tokens and of password sign-ins.
fn count_failure(api: &Api, info: &RequestInfo, response: &Response) -> Result<(), Problem> {
    // A failed sign-in can be answered with a redirect to the console, and is still a failure.
    let redirected = response.extensions().get::<RedirectedRefusal>();
    let status = redirected.map_or(response.status(), |refusal| refusal.0.status());
    if !status.is_client_error() {
        return Ok(());
    }

    if info.handling().takes_token() {
        return count_address(api, info, Class::SignIn);
    }
    info.over_limit.get().cloned().map_or(Ok(()), Err)
}

fn count_address(api: &Api, info: &RequestInfo, class: Class) -> Result<(), Problem> {
    let counted = api.limits.address(class, info.client.address);
    if let Some(limit_state) = counted.map_err(|exceeded| info.rate_limited(exceeded))? {
        // Ignore the error: if a value is already set, it stays.
        let _ = info.limit_state.set(limit_state);
    }
    Ok(())
}

/// Refuses HTTPS requests that a browser sends from a plain-HTTP page. Sign-ins and requests with cookies
/// count as browser requests.
fn refuse_insecure_page(request: &Request, info: &RequestInfo) -> Result<(), Problem> {
    let headers = request.headers();
    let by_browser = info.class == Class::SignIn || headers.contains_key(COOKIE);
    if by_browser && cookie::is_of_unsafe_page(headers, request.uri(), info.client.https) {
        return Err(Problem::new(Code::CsrfFailed, "the request comes from a page without TLS"));
    }
    Ok(())
}

/// Refuses a request early if its `Accept` header rules out the response.
fn accept(request: &Request, info: &RequestInfo) -> Result<(), Problem> {
    match info.operation {
        Some(operation) if info.drop_in.is_none() && operation.handling != Handling::Probe => {
            negotiate::accept(request.headers(), &operation.produces)
        }
        _ => Ok(()),
    }
}

/// The response after the timeout. A change goes on and may still be committed, so it must not be reported as failed.
fn too_slow(read_only: bool) -> Problem {
    if read_only {
        Problem::new(Code::Unavailable, "the response was not ready in time; try again")
    } else {
        let detail = "the change was not confirmed in time and may still happen; \
                      repeat it with the same Idempotency-Key, or read the state before you try again";
        Problem::new(Code::OutcomeUnknown, detail)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicBool, Ordering};

    #[tokio::test(start_paused = true)]
    async fn a_change_completes_after_a_timeout_or_a_disconnect() {
        let done = Arc::new(AtomicBool::new(false));
        let change = |done: Arc<AtomicBool>| async move {
            tokio::time::sleep(Duration::from_secs(3)).await;
            done.store(true, Ordering::Relaxed);
        };
        to_its_end(change(done.clone()), Duration::from_secs(1))
            .await
            .expect_err("the change takes longer than the timeout");
        assert!(!done.load(Ordering::Relaxed));
        tokio::time::sleep(Duration::from_secs(3)).await;
        assert!(done.swap(false, Ordering::Relaxed), "the change continued after the timeout");
        {
            let mut waiting = Box::pin(to_its_end(change(done.clone()), Duration::from_secs(10)));
            assert!(futures::poll!(&mut waiting).is_pending());
        }
        tokio::time::sleep(Duration::from_secs(4)).await;
        assert!(done.load(Ordering::Relaxed), "the change continued after the disconnect");
    }
}
