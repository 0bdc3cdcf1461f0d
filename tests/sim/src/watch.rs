//! Watchers in the simulation: each connects to one node after another and records the events.

use crate::client::SimCaller;
use crate::node::HTTP_PORT;
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use proof::{Request, Watcher};
use rand::RngExt as _;
use rand::rngs::StdRng;
use std::cell::RefCell;
use std::time::Duration;
use tokio::task::AbortHandle;
use tokio::time::{Instant, timeout};
use turmoil::net::TcpStream;

/// Timeout of a connection, and of a response head.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(7);
/// A node that is silent for this long is considered down; it sends a bookmark every [`HEARTBEAT`].
const SILENCE_MAX: Duration = Duration::from_secs(2);
/// Idle time after which the nodes send a bookmark.
pub const HEARTBEAT: Duration = Duration::from_millis(500);
/// Duration of a connection, in virtual milliseconds.
const STAY_MS: std::ops::Range<u64> = 100..6_000;
/// Pause between two connections, in virtual milliseconds.
const PAUSE_MS: std::ops::Range<u64> = 1..200;
/// Probability that a watcher starts again from the current state instead of resuming.
const FORGETS: f64 = 0.03;

/// Watches until the run has ended and everything up to the revision in `end` was received.
pub async fn watch(
    watcher: &RefCell<Watcher>,
    callers: &[SimCaller],
    random: &mut StdRng,
    end: impl Fn() -> Option<u64>,
) {
    let mut node = 0;
    loop {
        // At the end, the nodes take turns. By chance, a watcher could draw only removed members until its time is up.
        let drawn = random.random_range(0..callers.len());
        node = if end().is_some() { (node + 1) % callers.len() } else { drawn };
        let caller = &callers[node];
        if random.random_bool(FORGETS) && end().is_none() {
            watcher.borrow_mut().forget();
        }
        let until = Instant::now() + Duration::from_millis(random.random_range(STAY_MS));
        // It does not matter why the connection ended: the next connection resumes the watch.
        let _ = session(watcher, caller, until).await;
        if end().is_some_and(|end| watcher.borrow().resume() >= Some(end)) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(random.random_range(PAUSE_MS))).await;
    }
}

/// Runs one connection; returns `None` if it failed.
async fn session(watcher: &RefCell<Watcher>, caller: &SimCaller, until: Instant) -> Option<()> {
    let mut request = Request::new("GET", watcher.borrow().path());
    if let Some(revision) = watcher.borrow().resume() {
        request = request.header("last-event-id", revision.to_string());
    }
    let mut stream = EventStream::open(caller, &request).await?;
    watcher.borrow_mut().opened(&caller.host);
    while Instant::now() < until {
        let event = stream.next().await?;
        watcher.borrow_mut().hear(&event);
    }
    Some(())
}

/// The events of one connection.
pub struct EventStream {
    body: Incoming,
    /// The bytes after the last event that was returned.
    text: Vec<u8>,
    _connection: ConnectionTask,
}

/// Closes the connection when it is dropped.
struct ConnectionTask(AbortHandle);

impl Drop for ConnectionTask {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl EventStream {
    /// Sends the request of a watch; `None` if it fails or is refused.
    pub async fn open(caller: &SimCaller, request: &Request) -> Option<Self> {
        let connecting = TcpStream::connect((caller.host.as_str(), HTTP_PORT));
        let stream = timeout(CONNECT_TIMEOUT, connecting).await.ok()?.ok()?;
        let hands = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await;
        let (mut sender, connection) = hands.ok()?;
        let connection = ConnectionTask(tokio::spawn(connection).abort_handle());
        let answer = timeout(ANSWER_TIMEOUT, sender.send_request(caller.http(request))).await.ok()?.ok()?;
        (answer.status() == 200).then(|| Self {
            body: answer.into_body(),
            text: Vec::new(),
            _connection: connection,
        })
    }

    /// The text of the next event; `None` if the connection has ended or is silent.
    pub async fn next(&mut self) -> Option<String> {
        loop {
            if let Some(at) = self.text.windows(2).position(|two| two == b"\n\n") {
                let rest = self.text.split_off(at + 2);
                return Some(String::from_utf8_lossy(&std::mem::replace(&mut self.text, rest)).into_owned());
            }
            let frame = timeout(SILENCE_MAX, self.body.frame()).await.ok()??.ok()?;
            self.text.extend_from_slice(&frame.into_data().ok()?);
        }
    }
}
