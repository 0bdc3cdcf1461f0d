//! The middleware for tower, and so for axum and tonic. It counts requests, and changes no response.

mod head;
mod request;
#[cfg(test)]
mod tests;

use super::routes::FAILED;
use super::signals::{InstanceSignals, WorkTimer};
use futures_util::future::BoxFuture;
use head::{CallEnd, CountedHead};
use http::{Request, Response};
use http_body::{Body, Frame, SizeHint};
use request::CountedRequest;
use std::future::poll_fn;
use std::mem;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;
use tower::{Layer, Service};

pub(super) use head::is_probe_agent;

pub(super) const SIGNAL: &str = "http";
pub(super) const SLOW_AFTER: Duration = Duration::from_secs(1);

/// Counts requests as work, by route, and in the signals `http` and `http_slow`. A status from 500 on, an error and a
/// panic are failures, also in the body. A `grpc-status` counts like an HTTP status. Make it the outermost layer, so
/// that it sees the responses of the others.
///
/// With the feature `axum` and under `Router::layer`, a route is the pattern of the router. Otherwise it is the first two
/// segments of the path.
#[derive(Clone, Debug)]
#[must_use]
pub struct WorkLayer {
    signals: InstanceSignals,
    slow_after: Duration,
}

/// A service inside a [`WorkLayer`].
#[derive(Clone, Debug)]
pub struct WorkService<S> {
    inner: S,
    layer: WorkLayer,
}

pin_project_lite::pin_project! {
    /// The body of a response from a [`WorkService`].
    #[derive(Debug)]
    pub struct CountedBody<B> {
        #[pin]
        inner: B,
        // `None` once the request is counted.
        request: Option<CountedRequest>,
    }
}

impl InstanceSignals {
    /// The middleware for an HTTP or gRPC server that is built on tower.
    pub fn layer(&self) -> WorkLayer {
        self.work().is_used = true;
        WorkLayer { signals: self.clone(), slow_after: SLOW_AFTER }
    }
}

impl WorkLayer {
    /// The time without a response after which a request is bad in `http_slow`. The default is 1 s.
    pub fn slow_after(self, slow_after: Duration) -> Self {
        Self { slow_after, ..self }
    }
}

impl<S> Layer<S> for WorkLayer {
    type Service = WorkService<S>;

    fn layer(&self, inner: S) -> WorkService<S> {
        WorkService { inner, layer: self.clone() }
    }
}

impl<S, RequestBody, B> Service<Request<RequestBody>> for WorkService<S>
where
    S: Service<Request<RequestBody>, Response = Response<B>>,
    S::Future: Send + 'static,
{
    type Response = Response<CountedBody<B>>;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<Self::Response, S::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<RequestBody>) -> Self::Future {
        let signals = &self.layer.signals;
        let head = CountedHead::of(&request);
        let timer = if head.is_probe {
            WorkTimer::of_probe(signals, SIGNAL)
        } else {
            WorkTimer::begin(signals, SIGNAL, Some(self.layer.slow_after))
        };
        let mut counted = CountedRequest::new(signals.clone(), head, timer);

        let handling = self.inner.call(request);
        Box::pin(async move {
            let mut handling = pin!(handling);
            let result =
                poll_fn(|context| counted.evaluations.within(|| handling.as_mut().poll(context))).await;
            let outcome = match &result {
                Ok(response) => counted.respond(response.status(), response.headers()),
                Err(_) => counted.fail(),
            };
            counted.end_work(outcome);

            let request = counted.has_started.then_some(counted);
            Ok(result?.map(|inner| CountedBody { inner, request }))
        })
    }
}

impl<B: Body> Body for CountedBody<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let body = self.project();
        let Some(request) = body.request.as_mut().filter(|request| !request.end.is_failure()) else {
            return body.inner.poll_frame(context);
        };

        // This stays if the body panics.
        let earlier = mem::replace(&mut request.end, CallEnd::Status(FAILED));
        let frame = request.evaluations.within(|| body.inner.poll_frame(context));
        let end = match &frame {
            Poll::Ready(Some(Err(_))) => Some(CallEnd::Status(FAILED)),
            Poll::Ready(Some(Ok(frame))) => frame.trailers_ref().and_then(CallEnd::of_grpc),
            Poll::Ready(None) | Poll::Pending => None,
        };

        request.end = end.unwrap_or(earlier);
        if end.is_some() {
            // The result is counted before the caller has it, and so before that of the caller's next call.
            *body.request = None;
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}
