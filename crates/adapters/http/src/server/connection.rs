//! One client connection: idle timeout, maximum age, eviction.

use super::access::AccessLog;
use super::connection_table::{ConnectionSlot, ConnectionState};
use super::grouped_socket::GroupedSocket;
use super::response_flow::{ChunkedBody, ResponseFlow, StreamExecutor};
use super::timed_socket::TimedSocket;
use super::tls::{TlsSource, accept};
use super::{Backlogged, ConnectionRules, EarlyClose, RequestSpans};
use crate::client_address::TlsConnection;
use crate::edge::ProbesOnly;
use crate::tenant_limits::ResponseReservation;
use axum::Router;
use axum::extract::ConnectInfo;
use hyper::body::Incoming;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use hyper_util::server::conn::auto::Builder;
use std::convert::Infallible;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;
use tokio_util::sync::CancellationToken;
use tower::Service as _;
use tracing::Instrument as _;

/// Timeout for reading the head of the first request.
const HEADER_READ_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time for a graceful close of an idle connection.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Minimum and maximum interval between two checks of a connection that is new or near a limit.
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(25);
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(5);
/// Maximum lifetime of a connection that only serves health probes.
const PROBES_ONLY_MAX: Duration = Duration::from_secs(5);
/// Number of write timeouts after which a connection is dropped if its client reads nothing. More than one, so that a
/// stalled HTTP/2 stream is reset first, without dropping the whole connection.
const STALLED_TIMES: u32 = 2;
/// The maximum age of a connection varies by up to one eighth, so that connections opened together do not close
/// together.
const AGE_SPREAD: u32 = 8;

/// Shared state of connections.
#[derive(Clone)]
pub(super) struct ConnectionServer {
    pub(super) router: Router,
    /// `None` without TLS.
    pub(super) tls: Option<Arc<dyn TlsSource>>,
    pub(super) builder: Arc<Builder<StreamExecutor>>,
    pub(super) stop: CancellationToken,
    pub(super) rules: ConnectionRules,
    pub(super) log: Arc<AccessLog>,
}

/// The result of a check.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Verdict {
    /// The connection stays open.
    Keep,
    /// The connection accepts no new requests and closes when all responses are sent.
    Retire,
    /// The connection is closed gracefully; no response is pending.
    Close,
    /// The connection is dropped immediately.
    Drop,
}

impl ConnectionServer {
    pub(super) async fn connection(
        self,
        tcp: TcpStream,
        entry: ConnectionSlot,
        backlogged: Option<Backlogged>,
    ) {
        if let Err(error) = tcp.set_nodelay(true) {
            tracing::debug!(%error, "client connection lost");
            return;
        }
        let state = entry.state().clone();
        let early_close = EarlyClose::of(&tcp);
        let rules = self.rules;
        let stop = self.stop;

        // A connection in its handshake counts as idle, so it can be evicted here too.
        let (stream, tls) = tokio::select! {
            opened = secured(self.tls, tcp) => match opened {
                Ok(opened) => opened,
                Err(error) => {
                    tracing::debug!(%error, "TLS handshake with a client failed");
                    return;
                }
            },
            () = state.evicted.cancelled() => return,
        };

        let service =
            service(self.router, state.clone(), tls, early_close, backlogged, self.log, rules.spans);
        let socket = TokioIo::new(GroupedSocket::new(TimedSocket::new(stream, rules.write_timeout)));
        let mut connection = pin!(self.builder.serve_connection(socket, service));

        let age_max = spread(rules.age_max, &state);
        let every = check_interval(&rules);
        let mut retired = false;
        loop {
            let pause = time_to_limit(&state, &rules, age_max).max(every);
            let verdict = tokio::select! {
                ended = connection.as_mut() => {
                    if let Err(error) = ended {
                        tracing::debug!(%error, "client connection failed");
                    }
                    return;
                }
                // A cancelled token stays ready. Without the condition, the loop would spin until the last response.
                () = stop.cancelled(), if !retired => Verdict::Retire,
                () = state.evicted.cancelled() => Verdict::Drop,
                () = tokio::time::sleep(pause) => check(&state, &rules, age_max),
            };

            match verdict {
                Verdict::Drop => return,
                Verdict::Close => {
                    connection.as_mut().graceful_shutdown();
                    // Best effort: no response is pending.
                    let _ = tokio::time::timeout(CLOSE_TIMEOUT, connection).await;
                    return;
                }
                Verdict::Retire if !retired => {
                    retired = true;
                    connection.as_mut().graceful_shutdown();
                }
                Verdict::Keep | Verdict::Retire => {}
            }
        }
    }
}

/// The stream for requests: the socket itself, or TLS over it once the handshake is complete. The state of
/// TLS is boxed, because the future of every connection would otherwise reserve space for it several times.
async fn secured(
    tls: Option<Arc<dyn TlsSource>>,
    tcp: TcpStream,
) -> io::Result<(Either<TcpStream, Box<TlsStream<TcpStream>>>, Option<TlsConnection>)> {
    let Some(tls) = tls else { return Ok((Either::Left(tcp), None)) };
    let (stream, client) = tokio::time::timeout(HEADER_READ_TIMEOUT, Box::pin(accept(&*tls, tcp))).await??;
    Ok((Either::Right(Box::new(stream)), Some(client)))
}

/// The service of a connection; it tracks the responses.
fn service(
    router: Router,
    state: Arc<ConnectionState>,
    tls: Option<TlsConnection>,
    early_close: Option<EarlyClose>,
    backlogged: Option<Backlogged>,
    log: Arc<AccessLog>,
    spans: Option<RequestSpans>,
) -> impl hyper::service::Service<
    Request<Incoming>,
    Response = Response<ChunkedBody<axum::body::Body>>,
    Error = Infallible,
    Future = impl Future<Output = Result<Response<ChunkedBody<axum::body::Body>>, Infallible>> + Send + 'static,
> {
    hyper::service::service_fn(move |mut request: Request<Incoming>| {
        // This comes before `ResponseFlow::new`, which counts the request.
        if let Some(backlogged) = backlogged.filter(|_| !state.had_request()) {
            request.extensions_mut().insert(backlogged);
        }
        let flow = ResponseFlow::new(state.clone(), log.clone());

        request.extensions_mut().insert(flow.access());
        request.extensions_mut().insert(ConnectInfo(state.client()));
        if let Some(tls) = &tls {
            request.extensions_mut().insert(tls.clone());
        }
        if let Some(early_close) = early_close {
            request.extensions_mut().insert(early_close);
        }
        if state.probes_only {
            request.extensions_mut().insert(ProbesOnly);
        }

        let span = spans.map_or_else(tracing::Span::none, |spans| spans.open(&mut request));
        let answering = router.clone().call(request).instrument(span.clone());
        async move {
            // Only this future runs in the task of an HTTP/2 stream. The code above runs in that of the connection.
            flow.enter_stream();
            let mut response = answering.await?;
            if let Some(spans) = spans {
                spans.complete(&span, &flow.access(), &mut response);
            }
            if let Some(hold) = response.extensions_mut().remove::<ResponseReservation>() {
                flow.keep(hold);
            }
            Ok(response.map(|body| ChunkedBody::new(body, flow)))
        }
    })
}

fn check(state: &ConnectionState, rules: &ConnectionRules, age_max: Duration) -> Verdict {
    let age = state.age();
    let is_expired_probe = state.probes_only && age >= PROBES_ONLY_MAX;
    let is_stalled = || state.stalled().is_some_and(|stalled| stalled >= rules.write_timeout * STALLED_TIMES);
    if is_expired_probe || is_stalled() {
        return Verdict::Drop;
    }

    match state.idle() {
        Some(_) if !state.had_request() && age >= HEADER_READ_TIMEOUT.min(rules.idle_timeout) => {
            Verdict::Close
        }
        Some(idle) if state.had_request() && idle >= rules.idle_timeout => Verdict::Close,
        Some(_) if age >= age_max => Verdict::Close,
        None if age >= age_max => Verdict::Retire,
        _ => Verdict::Keep,
    }
}

/// The shortest time until the connection can reach a limit, whatever its client does. A fleet has two connections for
/// each instance, and waking them all every few seconds would be wasted work.
fn time_to_limit(state: &ConnectionState, rules: &ConnectionRules, age_max: Duration) -> Duration {
    if state.probes_only || !state.had_request() {
        return Duration::ZERO;
    }
    let idle = rules.idle_timeout.saturating_sub(state.idle().unwrap_or_default());
    let stalled = (rules.write_timeout * STALLED_TIMES).saturating_sub(state.stalled().unwrap_or_default());
    age_max.saturating_sub(state.age()).min(idle).min(stalled)
}

/// The check interval: a quarter of the shortest limit, within bounds.
fn check_interval(rules: &ConnectionRules) -> Duration {
    let shortest = rules.idle_timeout.min(rules.age_max).min(rules.write_timeout);
    (shortest / 4).clamp(CHECK_INTERVAL_MIN, CHECK_INTERVAL_MAX)
}

/// The maximum age of this connection. The client's port stands in for a random number.
fn spread(age_max: Duration, state: &ConnectionState) -> Duration {
    age_max.saturating_sub((age_max / AGE_SPREAD) * u32::from(state.client().port() % 16) / 16)
}

#[cfg(test)]
mod tests {
    use super::super::connection_table::{ConnectionLimits, ConnectionTable};
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_connection_is_checked_when_it_can_first_reach_a_limit() {
        let rules = super::super::tests::rules();
        let table = ConnectionTable::new(ConnectionLimits { total: 1, per_address: None, probes: 1 });
        let slot = table.enter(([10, 0, 0, 1], 4000).into()).expect("a slot");
        let state = slot.state();
        let left_after = async |seconds| {
            tokio::time::advance(Duration::from_secs(seconds)).await;
            time_to_limit(state, &rules, Duration::from_secs(200)).as_secs()
        };
        assert_eq!(left_after(0).await, 0, "it is new");
        state.request_began();
        assert_eq!(left_after(10).await, 60, "it may become idle now");
        state.chunk_handed_over();
        assert_eq!(left_after(100).await, 20, "its client reads nothing");
        state.chunk_sent();
        state.request_ended();
        assert_eq!(left_after(15).await, 45, "it is idle");
        state.request_began();
        assert_eq!(left_after(70).await, 5, "it is old");
    }
}
