//! How a `Guardian` shows the faults of its own tasks. The conformance suite has all that a server can cause.

use axum::Router;
use axum::body::Body;
use axum::http::StatusCode;
use axum::routing::get;
use futures_util::stream;
use guardian_client::Guardian;
use guardian_client::api::HEARTBEAT_HEADER;
use serde::Deserialize;
use serde_json::json;
use std::convert::Infallible;
use std::path::PathBuf;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// Panics when the value 1 is dropped.
#[derive(Deserialize)]
struct Fragile(u64);

impl Drop for Fragile {
    fn drop(&mut self) {
        assert!(self.0 != 1, "dropped");
    }
}

/// A client of a node whose config `a` is its revision.
struct Followed {
    guardian: Guardian,
    revision: watch::Sender<u64>,
    notices: watch::Receiver<Vec<String>>,
    cache_dir: PathBuf,
}

impl Followed {
    async fn open(service: &str) -> Self {
        let (revision, mut revisions) = watch::channel(1);
        revisions.mark_changed();
        let watch = async move || {
            let events = stream::unfold(revisions, async |mut revisions| {
                revisions.changed().await.ok()?;
                let event = state(*revisions.borrow_and_update());
                Some((Ok::<_, Infallible>(event), revisions))
            });
            ([(HEARTBEAT_HEADER, "600000"), ("content-type", "text/event-stream")], Body::from_stream(events))
        };
        let server = Router::new().fallback_service(get(watch).fallback(StatusCode::NO_CONTENT));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        tokio::spawn(axum::serve(listener, server).into_future());

        let (log, notices) = watch::channel(Vec::new());
        let cache_dir = std::env::temp_dir().join(format!("guardian-{service}-{}", std::process::id()));
        let builder = Guardian::builder().servers([url]).project("p").token("t").service(service);
        let builder = builder.on_notice(move |text| log.send_modify(|lines| lines.push(text.to_owned())));
        let guardian = builder.cache_dir(&cache_dir).timeout(Duration::from_mins(1)).open().await;
        Self { guardian: guardian.expect("a start"), revision, notices, cache_dir }
    }
}

impl Drop for Followed {
    fn drop(&mut self) {
        drop(std::fs::remove_dir_all(&self.cache_dir));
    }
}

fn state(revision: u64) -> String {
    let config = json!({
        "project": "p", "environment": "default", "key": "a", "version": revision, "revision": revision,
        "schema": null, "message": "", "created_at": "", "updated_at": "", "updated_by": "", "content": revision,
    });
    let state = json!({
        "revision": revision, "full": true, "more": false, "heartbeat_ms": 600_000,
        "put": [config], "delete": [], "errors": [], "candidates": [],
    });
    format!("event: state\nid: {revision}\ndata: {state}\n\n")
}

async fn until(condition: impl Fn() -> bool) {
    let wait = async {
        while !condition() {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_mins(1), wait).await.expect("in time");
}

#[tokio::test]
async fn changes_go_on_after_a_panic() {
    let followed = Followed::open("panic-test").await;
    let config = followed.guardian.bind::<Fragile>("a").await.expect("a value");

    followed.revision.send_replace(2);
    until(|| !followed.notices.borrow().is_empty()).await;
    assert_eq!(*followed.notices.borrow(), ["the task that takes changes has panicked: dropped"]);

    followed.revision.send_replace(3);
    until(|| config.get().0 == 3 && followed.guardian.status().connection_error.is_none()).await;
    followed.guardian.close().await;
}

#[test]
fn the_end_of_the_runtime_closes_the_client() {
    let followed = Runtime::new().expect("a runtime").block_on(Followed::open("runtime-test"));

    let text = "the client is closed, because its runtime has shut down";
    assert_eq!(followed.guardian.status().connection_error.as_deref(), Some(text));
    assert!(followed.notices.borrow().contains(&text.to_owned()));
}
