//! Tests of the server with real connections, in process.

use super::*;
use axum::extract::ConnectInfo;
use axum::routing::get;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, advance, timeout};

/// The deadline of every wait. It only ends a test that would hang.
const DEADLINE: Duration = Duration::from_secs(30);
const WRITE_TIMEOUT: Duration = Duration::from_millis(300);

pub(super) fn rules() -> ConnectionRules {
    ConnectionRules {
        watchers_max: 0,
        per_address_max: None,
        idle_timeout: Duration::from_mins(1),
        age_max: Duration::from_hours(1),
        write_timeout: Duration::from_mins(1),
        descriptors: None,
        spans: None,
    }
}

/// Holds the requests to `/held` in their handler.
struct Gate {
    /// A permit for each request that has reached the handler.
    arrived: Semaphore,
    opened: CancellationToken,
}

impl Gate {
    fn router() -> (Router, Arc<Self>) {
        let gate = Arc::new(Self { arrived: Semaphore::new(0), opened: CancellationToken::new() });
        let own = gate.clone();
        let held = get(async move || {
            own.arrived.add_permits(1);
            own.opened.cancelled().await;
            "held"
        });
        (Router::new().route("/held", held), gate)
    }

    /// Sends a request; returns its connection once the handler holds the request.
    async fn hold(&self, server: &HttpServer) -> TcpStream {
        let client = asked(server, "GET /held HTTP/1.1\r\nHost: h\r\n\r\n").await;
        let arrived = timeout(DEADLINE, self.arrived.acquire()).await.expect("the request arrives");
        arrived.expect("the semaphore is open").forget();
        client
    }
}

/// Opens a connection and sends this text.
async fn asked(server: &HttpServer, head: &str) -> TcpStream {
    let mut client = TcpStream::connect(server.addr()).await.expect("a connection");
    client.write_all(head.as_bytes()).await.expect("sent");
    client
}

async fn answer(mut client: TcpStream) -> String {
    let mut text = String::new();
    // A reset after the response is not relevant.
    let _ = client.read_to_string(&mut text).await;
    text
}

#[tokio::test]
async fn requests_from_before_the_stop_are_completed() {
    let (router, gate) = Gate::router();
    let server = serving(router, rules()).await;
    let client = gate.hold(&server).await;
    let addr = server.addr();
    let stopping = tokio::spawn(server.stop(Duration::from_hours(1)));
    let closed = async { while TcpStream::connect(addr).await.is_ok() {} };
    timeout(DEADLINE, closed).await.expect("the port is closed");
    assert!(!stopping.is_finished(), "the stop waits for the request");
    gate.opened.cancel();
    assert!(answer(client).await.ends_with("held"));
    timeout(DEADLINE, stopping).await.expect("it stops").expect("no panic");
}

#[tokio::test]
async fn a_stop_ends_after_the_drain_timeout() {
    let (router, gate) = Gate::router();
    let server = serving(router, rules()).await;
    // Connections are accepted in order, so the server has this one when it holds the next.
    let silent = asked(&server, "").await;
    let never = gate.hold(&server).await;
    timeout(DEADLINE, server.stop(Duration::from_millis(100))).await.expect("it stops");
    assert_eq!(answer(never).await + &answer(silent).await, "");
}

#[tokio::test]
async fn the_router_receives_the_client_address() {
    let address = async |ConnectInfo(addr): ConnectInfo<SocketAddr>| addr.to_string();
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let router = Router::new().route("/", get(address));
    let server = HttpServer::start(listener, router, None, rules(), AccessLog::new(0, String::new()))
        .expect("a server");
    let client = asked(&server, "GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n").await;
    let own = client.local_addr().expect("an address").to_string();
    assert!(answer(client).await.ends_with(&own));
}

#[tokio::test]
async fn a_too_long_request_head_is_refused() {
    let server = serving(Router::new(), rules()).await;
    let head = format!("GET / HTTP/1.1\r\nHost: h\r\nX-Long: {}", "x".repeat(HEAD_BYTES_MAX as usize));
    let client = asked(&server, &head).await;
    let text = answer(client).await;
    assert!(text.starts_with("HTTP/1.1 431"), "{text}");
}

/// Whether the server closes the connection within this time.
async fn ended(client: &mut TcpStream, within: Duration) -> bool {
    let ended = async { while client.read_u8().await.is_ok() {} };
    timeout(within, ended).await.is_ok()
}

async fn serving(router: Router, rules: ConnectionRules) -> HttpServer {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    HttpServer::start(listener, router, None, rules, AccessLog::new(0, String::new())).expect("a server")
}

type H2Client = hyper::client::conn::http2::SendRequest<axum::body::Body>;

/// An HTTP/2 connection with this initial window, which is not enlarged automatically.
async fn h2(server: &HttpServer, window: u32) -> (H2Client, tokio::task::JoinHandle<()>) {
    let tcp = TcpStream::connect(server.addr()).await.expect("a connection");
    let mut builder = hyper::client::conn::http2::Builder::new(hyper_util::rt::TokioExecutor::new());
    builder.initial_stream_window_size(window).initial_connection_window_size(1_000_000);
    let (client, connection) = builder.handshake(hyper_util::rt::TokioIo::new(tcp)).await.expect("HTTP/2");
    let task = tokio::spawn(async move { drop(connection.await) });
    (client, task)
}

async fn get_h2(
    client: &mut H2Client,
    path: &str,
) -> Result<hyper::Response<hyper::body::Incoming>, hyper::Error> {
    let request = hyper::Request::get(format!("http://h{path}")).body(axum::body::Body::empty());
    client.send_request(request.expect("a request")).await
}

/// A connection whose first request has a response. On a slow machine, the short limits of a test can close a
/// connection before its first request, so this tries several connections.
async fn h2_after_request(server: &HttpServer, path: &str) -> (H2Client, tokio::task::JoinHandle<()>) {
    for _ in 0..10 {
        let (mut client, task) = h2(server, 65_535).await;
        if let Ok(answer) = get_h2(&mut client, path).await {
            assert_eq!(answer.status(), 200);
            return (client, task);
        }
    }
    panic!("no response to {path} on any connection");
}

#[tokio::test]
async fn an_idle_http2_connection_is_closed() {
    let router = Router::new().route("/", get(async || "here"));
    let server =
        serving(router, ConnectionRules { idle_timeout: Duration::from_millis(200), ..rules() }).await;
    let (_client, task) = h2_after_request(&server, "/").await;
    timeout(DEADLINE, task).await.expect("the connection is closed").expect("no panic");
    let (_silent, task) = h2(&server, 65_535).await;
    timeout(DEADLINE, task).await.expect("a silent connection is closed").expect("no panic");
}

#[tokio::test]
async fn an_old_connection_completes_its_requests_and_accepts_no_more() {
    let slow = get(async || {
        // In steps, so that one pause of the machine cannot cover both the maximum age and the end of the request.
        for _ in 0..15 {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        "slow"
    });
    let router = Router::new().route("/slow", slow);
    let server = serving(router, ConnectionRules { age_max: Duration::from_millis(300), ..rules() }).await;
    let (mut client, task) = h2_after_request(&server, "/slow").await;
    assert!(get_h2(&mut client, "/slow").await.is_err(), "the connection accepts no more requests");
    timeout(DEADLINE, task).await.expect("the connection is closed").expect("no panic");
}

#[tokio::test]
async fn idle_connections_are_evicted_and_probe_slots_stay_free() {
    let (router, gate) = Gate::router();
    let router = router.route(
        "/",
        get(
            async |request: axum::extract::Request| {
                if request.extensions().get::<crate::ProbesOnly>().is_some() { "probes" } else { "all" }
            },
        ),
    );
    let server = serving(router, ConnectionRules { per_address_max: Some(4), ..rules() }).await;
    let mut idle = Vec::new();
    for _ in 0..20 {
        idle.push(asked(&server, "").await);
    }
    let text = answer(asked(&server, "GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n").await).await;
    assert!(text.ends_with("all"), "{text}");
    assert!(ended(&mut idle[0], DEADLINE).await, "the oldest connection was evicted");
    let mut busy = Vec::new();
    for _ in 0..4 {
        busy.push(gate.hold(&server).await);
    }
    let text = answer(asked(&server, "GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n").await).await;
    assert!(text.ends_with("probes"), "{text}");
}

/// A router whose response has this many bytes. For each response, the receiver gets how long the server kept it.
fn large(bytes: usize) -> (Router, mpsc::Receiver<Duration>) {
    struct Guard(mpsc::Sender<Duration>, Instant, Vec<u8>);
    impl AsRef<[u8]> for Guard {
        fn as_ref(&self) -> &[u8] {
            &self.2
        }
    }
    impl Drop for Guard {
        fn drop(&mut self) {
            // The test may have ended.
            let _ = self.0.try_send(self.1.elapsed());
        }
    }
    let (sender, kept) = mpsc::channel(100);
    let large = async move || axum::body::Bytes::from_owner(Guard(sender, Instant::now(), vec![b'x'; bytes]));
    (Router::new().route("/large", get(large)), kept)
}

/// Lets paused time pass only by [`advance`], not while a test waits for a socket: a blocking task has this effect. It
/// ends when the result is dropped, or after [`DEADLINE`] in real time.
fn hold_time() -> std::sync::mpsc::SyncSender<()> {
    let (hold, dropped) = std::sync::mpsc::sync_channel(1);
    tokio::task::spawn_blocking(move || dropped.recv_timeout(DEADLINE));
    hold
}

/// Waits until the server drops a response; returns how long it kept the response.
async fn released(kept: &mut mpsc::Receiver<Duration>) -> Duration {
    timeout(DEADLINE, kept.recv()).await.expect("the response is dropped").expect("the server runs")
}

#[tokio::test(start_paused = true)]
async fn only_unread_streams_are_reset() {
    let _held = hold_time();
    let (router, mut kept) = large(1_000_000);
    let router = router.route("/", get(async || "here"));
    let server = serving(router, ConnectionRules { write_timeout: WRITE_TIMEOUT, ..rules() }).await;
    let (mut client, _task) = h2(&server, 0).await;
    let mut unread = Vec::new();
    for _ in 0..20 {
        unread.push(get_h2(&mut client, "/large").await.expect("its head"));
    }
    // The server runs just before the timeout, and again after it.
    advance(WRITE_TIMEOUT * 9 / 10).await;
    assert_eq!(get_h2(&mut client, "/").await.expect("a response").status(), 200);
    advance(WRITE_TIMEOUT / 2).await;
    for _ in &unread {
        assert!(released(&mut kept).await >= WRITE_TIMEOUT);
    }
    assert_eq!(get_h2(&mut client, "/").await.expect("the connection stays open").status(), 200);
}

#[tokio::test]
async fn an_unread_connection_is_closed() {
    let (router, mut kept) = large(20_000_000);
    let server = serving(router, ConnectionRules { write_timeout: WRITE_TIMEOUT, ..rules() }).await;
    let client = asked(&server, "GET /large HTTP/1.1\r\nHost: h\r\n\r\n").await;
    assert!(released(&mut kept).await >= WRITE_TIMEOUT);
    drop(client);
}

#[tokio::test(start_paused = true)]
async fn a_slow_reader_receives_the_whole_response() {
    let _held = hold_time();
    let (router, mut kept) = large(300_000);
    let server = serving(router, ConnectionRules { write_timeout: Duration::from_secs(1), ..rules() }).await;
    let (mut client, _task) = h2(&server, 65_535).await;
    let mut body = get_h2(&mut client, "/large").await.expect("its head").into_body();
    let mut bytes = 0;
    while let Some(frame) =
        std::future::poll_fn(|cx| hyper::body::Body::poll_frame(std::pin::Pin::new(&mut body), cx)).await
    {
        bytes += frame.expect("no connection reset").into_data().expect("data").len();
        // In steps, so that the server runs in between.
        for _ in 0..10 {
            advance(Duration::from_millis(10)).await;
        }
    }
    assert_eq!(bytes, 300_000);
    released(&mut kept).await;
}
