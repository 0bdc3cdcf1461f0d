//! An endpoint on loopback that records its requests, and responds as the test says.

use super::RETRIED_WITHIN;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::{Router, routing};
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use testkit::until;
use tokio::net::TcpSocket;
use tokio::sync::watch;

pub const PATH: &str = "/hooks/path-with-a-token";
/// The body of every response that may have one.
pub const RESPONSE: &str = "words of the endpoint";

/// A request.
#[derive(Clone, Debug)]
pub struct Received {
    pub headers: BTreeMap<String, String>,
    pub body: String,
    /// The status of the response; `None` if there was none.
    pub status: Option<u16>,
    /// Alive while the node waits for the response.
    pub pending: Weak<()>,
}

impl Received {
    pub fn id(&self) -> &str {
        &self.headers["webhook-id"]
    }

    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).expect("the body is JSON")
    }
}

struct Recorder {
    received: Mutex<Vec<Received>>,
    /// With `None`, requests wait.
    status: watch::Sender<Option<u16>>,
}

pub struct Endpoint {
    port: u16,
    /// Holds the port while it refuses connections.
    socket: Mutex<Option<TcpSocket>>,
    recorder: Arc<Recorder>,
}

impl Endpoint {
    /// Refuses connections until [`Self::listen`].
    pub fn down() -> Self {
        let socket = TcpSocket::new_v4().expect("a socket");
        socket.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
        let recorder =
            Arc::new(Recorder { received: Mutex::default(), status: watch::Sender::new(Some(204)) });
        Self { port: socket.local_addr().expect("an address").port(), socket: Some(socket).into(), recorder }
    }

    /// Responds with 204.
    pub fn up() -> Self {
        let endpoint = Self::down();
        endpoint.listen();
        endpoint
    }

    /// Reads requests, and leaves them without a response until [`Self::respond`].
    pub fn hanging() -> Self {
        let endpoint = Self::up();
        endpoint.recorder.status.send_replace(None);
        endpoint
    }

    pub fn listen(&self) {
        let socket = self.socket.lock().take().expect("the endpoint is down");
        let router = Router::new().route(PATH, routing::post(receive)).with_state(self.recorder.clone());
        tokio::spawn(axum::serve(socket.listen(64).expect("a listener"), router).into_future());
    }

    pub fn respond(&self, status: u16) {
        self.recorder.status.send_replace(Some(status));
    }

    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}{PATH}", self.port)
    }

    /// All requests in the order of their arrival.
    pub fn received(&self) -> Vec<Received> {
        self.recorder.received.lock().clone()
    }

    /// Waits until an event of this config key is accepted. Returns the accepted events in order, without repetitions:
    /// delivery is at least once. Asserts that requests with one id have one body.
    pub async fn events_through(&self, key: &str) -> Vec<Received> {
        let is_accepted = |delivery: &Received| delivery.status == Some(204);
        let mut all = until(&format!("the event of {key} is delivered"), RETRIED_WITHIN, async || {
            Some(self.received()).filter(|all| {
                all.iter().any(|delivery| is_accepted(delivery) && delivery.json()["data"]["key"] == key)
            })
        })
        .await;
        let mut bodies = BTreeMap::new();
        for delivery in &all {
            assert_eq!(
                bodies.entry(delivery.id()).or_insert(&delivery.body).as_str(),
                delivery.body,
                "{}",
                delivery.id()
            );
        }
        let mut seen = BTreeSet::new();
        all.retain(|delivery| is_accepted(delivery) && seen.insert(delivery.id().to_owned()));
        all
    }
}

async fn receive(
    State(recorder): State<Arc<Recorder>>,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, &'static str) {
    let headers =
        headers.iter().map(|(name, value)| (name.to_string(), value.to_str().expect("ASCII").to_owned()));
    // The server drops this future when the node closes the connection.
    let pending = Arc::new(());
    let at = {
        let mut received = recorder.received.lock();
        received.push(Received {
            headers: headers.collect(),
            body,
            status: None,
            pending: Arc::downgrade(&pending),
        });
        received.len() - 1
    };
    let status = *recorder.status.subscribe().wait_for(Option::is_some).await.expect("the sender is alive");
    recorder.received.lock()[at].status = status;
    let status = StatusCode::from_u16(status.expect("it is set")).expect("a status");
    (status, if status == StatusCode::NO_CONTENT { "" } else { RESPONSE })
}
