//! The middleware for tower, and so for axum. It counts requests, and changes no response.

use super::signals::{InstanceSignals, WorkTimer};
use super::work::WorkOutcome;
use futures_util::future::BoxFuture;
use http::header::USER_AGENT;
use http::{HeaderMap, Request, Response, StatusCode};
use http_body::{Body, Frame, SizeHint};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tower::{Layer, Service};

const SIGNAL: &str = "http";
const SLOW_AFTER: Duration = Duration::from_secs(1);
/// How the `User-Agent` of probes and scrapers begins. Their requests would make an idle instance look busy.
const PROBES: [&str; 12] = [
    "kube-probe/",
    "Prometheus/",
    "ELB-HealthChecker/",
    "GoogleHC/",
    "Consul Health Check",
    "Envoy/HC",
    "Amazon-Route53-Health-Check-Service",
    "Blackbox Exporter/",
    "Blackbox-Exporter/",
    "vm_promscrape",
    "Datadog Agent/",
    "guardian-health/",
];

/// Counts requests as work, and in the signals `http` and `http_slow`. A status from 500 on, an error and a panic are
/// failures, also in the body. Make it the outermost layer, so that it sees the responses of the others.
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
        // `None` if the response was already counted as failed.
        response: Option<StartedResponse>,
    }
}

/// Counts a response in the signal when its body is dropped.
#[derive(Debug)]
struct StartedResponse {
    signals: InstanceSignals,
    is_probe: bool,
    is_cut_off: bool,
}

impl InstanceSignals {
    /// The middleware for an HTTP server that is built on tower.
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
        let signals = self.layer.signals.clone();
        let is_probe = is_probe(request.headers());
        let timer = if is_probe {
            WorkTimer::of_probe(&signals, SIGNAL)
        } else {
            WorkTimer::begin(&signals, SIGNAL, Some(self.layer.slow_after))
        };

        let handling = self.inner.call(request);
        Box::pin(async move {
            let result = handling.await;
            let outcome =
                result.as_ref().map_or(WorkOutcome::Failed, |response| outcome_of(response.status()));
            timer.end(outcome);

            let response = (outcome != WorkOutcome::Failed).then(|| StartedResponse {
                signals,
                is_probe,
                is_cut_off: false,
            });
            Ok(result?.map(|inner| CountedBody { inner, response }))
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
        let Some(response) = body.response.as_mut().filter(|response| !response.is_cut_off) else {
            return body.inner.poll_frame(context);
        };

        // This stays if the body panics.
        response.is_cut_off = true;
        let frame = body.inner.poll_frame(context);
        response.is_cut_off = matches!(frame, Poll::Ready(Some(Err(_))));
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

impl Drop for StartedResponse {
    fn drop(&mut self) {
        if self.is_cut_off || !self.is_probe {
            self.signals.observe(SIGNAL, !self.is_cut_off);
        }
        if self.is_cut_off && !self.is_probe {
            self.signals.work().cut_off();
        }
    }
}

fn is_probe(headers: &HeaderMap) -> bool {
    let Some(agent) = headers.get(USER_AGENT) else { return false };
    PROBES.iter().any(|probe| agent.as_bytes().starts_with(probe.as_bytes()))
}

fn outcome_of(status: StatusCode) -> WorkOutcome {
    match status.as_u16() {
        ..400 => WorkOutcome::Good,
        429 => WorkOutcome::Throttled,
        400..500 => WorkOutcome::ClientError,
        500.. => WorkOutcome::Failed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::InstanceOptions;
    use axum::body::Bytes;
    use std::convert::Infallible;
    use std::future::poll_fn;
    use tower::{ServiceExt as _, service_fn};

    /// Announces seven bytes, and has only trailers.
    struct TrailingBody(Option<HeaderMap>);

    impl Body for TrailingBody {
        type Data = Bytes;
        type Error = Infallible;

        fn poll_frame(
            mut self: Pin<&mut Self>,
            _: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
            Poll::Ready(self.0.take().map(|trailers| Ok(Frame::trailers(trailers))))
        }

        fn is_end_stream(&self) -> bool {
            self.0.is_none()
        }

        fn size_hint(&self) -> SizeHint {
            SizeHint::with_exact(7)
        }
    }

    #[tokio::test]
    async fn bodies_and_upgrades_pass_unchanged() -> Result<(), Infallible> {
        let signals = InstanceSignals::new(InstanceOptions::new("web"));
        let trailers = HeaderMap::from_iter([(USER_AGENT, 1.into())]);
        let service = service_fn(|request: Request<()>| {
            let mut response = Response::new(TrailingBody(Some(trailers.clone())));
            *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
            // A server hands over the connection in an extension.
            response.extensions_mut().clone_from(request.extensions());
            std::future::ready(Ok::<_, Infallible>(response))
        });
        let mut request = Request::new(());
        request.extensions_mut().insert("the connection");

        let response = signals.layer().layer(service).oneshot(request).await?;
        assert_eq!(response.extensions().get(), Some(&"the connection"));
        let mut body = response.into_body();
        assert_eq!((body.size_hint().exact(), body.is_end_stream()), (Some(7), false));
        let frame = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await.expect("a frame")?;
        assert_eq!((frame.trailers_ref(), body.is_end_stream()), (Some(&trailers), true));

        drop(body);
        assert_eq!(signals.read().signals[SIGNAL].bad, 0);
        Ok(())
    }
}
