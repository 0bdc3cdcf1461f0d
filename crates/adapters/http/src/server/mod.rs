//! The HTTP server for clients: HTTP/1.1 and HTTP/2 on one port, with or without TLS, with limits on connections
//! and requests, and a graceful stop. The router is passed in.

mod access;
mod arrivals;
mod connection;
mod connection_table;
mod descriptors;
mod early_close;
mod grouped_socket;
mod redirect;
mod response_flow;
mod rules;
#[cfg(test)]
mod tests;
mod timed_socket;
mod tls;
#[cfg(test)]
mod tls_tests;
mod traced;

pub use access::AccessLog;
pub use arrivals::Backlogged;
pub use descriptors::descriptor_limit;
pub use early_close::EarlyClose;
pub use redirect::redirects;
pub use rules::ConnectionRules;
pub use tls::TlsSource;
pub use traced::RequestSpans;

use arrivals::ConnectionArrivals;
use axum::Router;
use connection::ConnectionServer;
use connection_table::ConnectionTable;
use descriptors::slots;
use hyper_util::rt::TokioTimer;
use hyper_util::server::conn::auto::Builder;
use response_flow::StreamExecutor;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Timeout for the head of each request after the first on HTTP/1.1, including the idle time before it. It is longer
/// than the pause between two reports of an instance, which would otherwise need a new connection and a TLS handshake
/// each.
const NEXT_HEADER_TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum size of a request head, in bytes. Larger than the API's limits (16 KiB of headers, 8 KiB of URL),
/// so that the API's limits apply first and the refusal is a problem document.
const HEAD_BYTES_MAX: u32 = 32 * 1024;
/// Maximum number of concurrent streams of an HTTP/2 connection.
const STREAMS_MAX: u32 = 100;
/// Maximum HTTP/2 send buffer per stream, in bytes.
const SEND_BUFFER_BYTES: usize = 64 * 1024;
/// Limits against "rapid reset" attacks. `RESETS_MAX` limits pending streams that the client has reset.
/// `ERROR_RESETS_MAX` limits streams that the server reset after client errors. Above either limit, the connection is
/// closed.
const RESETS_MAX: usize = 20;
const ERROR_RESETS_MAX: usize = 256;
/// Interval and timeout of HTTP/2 keep-alive pings.
const KEEP_ALIVE: Duration = Duration::from_secs(30);
/// Pause after a failed `accept`, for example if no file descriptor is free.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);
/// Pause while closed connections have not released their descriptors yet.
const CLOSING_RETRY: Duration = Duration::from_millis(5);

/// Maximum number of connections that the operating system holds until they are accepted. When this backlog is full,
/// other clients retry only after a second or more. It is therefore large, so that a fleet fits into it. Linux
/// reduces it to `net.core.somaxconn`.
pub const BACKLOG: u32 = 16_384;

/// Binds the port for clients.
pub fn listen(addr: SocketAddr) -> io::Result<TcpListener> {
    bind(addr)?.listen(BACKLOG)
}

/// Binds an address without listening, so connections are still refused.
pub fn bind(addr: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if addr.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // Set `SO_REUSEADDR`, as `TcpListener::bind` does, so that a restarted node can bind immediately.
    socket.set_reuseaddr(true)?;
    socket.bind(addr)?;
    Ok(socket)
}

/// A running server.
#[derive(Debug)]
pub struct HttpServer {
    addr: SocketAddr,
    tasks: TaskTracker,
    stop: CancellationToken,
    abort: CancellationToken,
}

impl HttpServer {
    /// Starts accepting connections on a bound listener, with TLS if `tls` is given.
    pub fn start(
        listener: TcpListener,
        router: Router,
        tls: Option<Arc<dyn TlsSource>>,
        rules: ConnectionRules,
        log: AccessLog,
    ) -> io::Result<Self> {
        let addr = listener.local_addr()?;
        let stop = CancellationToken::new();
        let abort = CancellationToken::new();
        let tasks = TaskTracker::new();

        let slots = slots(&rules);
        let serve = ConnectionServer {
            router,
            tls,
            builder: Arc::new(builder(&rules)),
            stop: stop.clone(),
            rules,
            log: Arc::new(log),
        };
        let accepting = AcceptLoop {
            serve,
            table: ConnectionTable::new(slots),
            tasks: tasks.clone(),
            abort: abort.clone(),
        };

        // An evicted connection leaves the table at once, but keeps its descriptor until its task ends. So the number
        // of tasks has a bound too.
        let open_max = slots.total + slots.probes;
        let stopped = stop.clone();
        tasks.spawn(async move { stopped.run_until_cancelled(accepting.run(listener, open_max)).await });
        Ok(Self { addr, tasks, stop, abort })
    }

    /// The bound address.
    pub fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Stops accepting, finishes pending requests, and closes the remaining connections after `drain`.
    pub async fn stop(self, drain: Duration) {
        self.stop.cancel();
        self.tasks.close();
        if tokio::time::timeout(drain, self.tasks.wait()).await.is_err() {
            tracing::warn!(
                connections = self.tasks.len(),
                "drain timeout: closing connections with requests in progress"
            );
            self.abort.cancel();
            self.tasks.wait().await;
        }
    }
}

fn builder(rules: &ConnectionRules) -> Builder<StreamExecutor> {
    let mut builder = Builder::new(StreamExecutor { write_timeout: rules.write_timeout });
    builder
        .http1()
        .timer(TokioTimer::new())
        .header_read_timeout(NEXT_HEADER_TIMEOUT)
        .max_buf_size(HEAD_BYTES_MAX as usize);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_header_list_size(HEAD_BYTES_MAX)
        .max_concurrent_streams(STREAMS_MAX)
        .max_send_buf_size(SEND_BUFFER_BYTES)
        .max_pending_accept_reset_streams(RESETS_MAX)
        .max_local_error_reset_streams(ERROR_RESETS_MAX)
        .keep_alive_interval(KEEP_ALIVE)
        .keep_alive_timeout(KEEP_ALIVE);
    builder
}

struct AcceptLoop {
    serve: ConnectionServer,
    table: Arc<ConnectionTable>,
    tasks: TaskTracker,
    abort: CancellationToken,
}

impl AcceptLoop {
    async fn run(self, listener: TcpListener, open_max: usize) {
        let mut arrivals = ConnectionArrivals::new(listener);
        loop {
            // `>` rather than `>=`, because the accept loop itself is one of the tasks.
            while self.tasks.len() > open_max {
                tokio::time::sleep(CLOSING_RETRY).await;
            }

            match arrivals.accept().await {
                Ok((tcp, client)) => {
                    let Some(entry) = self.table.enter(client) else { continue };
                    // The future is large. Without the box, the spawned task would reserve space for it twice.
                    let connection =
                        Box::pin(self.serve.clone().connection(tcp, entry, arrivals.backlogged()));
                    let abort = self.abort.clone();
                    self.tasks.spawn(async move { abort.run_until_cancelled(connection).await });
                }
                Err(error) => {
                    tracing::warn!(%error, "client connection not accepted");
                    tokio::time::sleep(ACCEPT_RETRY).await;
                }
            }
        }
    }
}
