//! `guardian dev` starts on an overloaded machine, where a request can time out although it has taken effect.

use crate::shell::Shell;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use testkit::{DevCluster, guardian, until};
use tokio::net::TcpListener;

/// Stands between `guardian dev` and its node, and loses the first response to each request of the set-up.
#[derive(Clone)]
struct LossyProxy {
    node: String,
    client: reqwest::Client,
    /// The idempotency keys of the requests that have lost a response.
    lost: Arc<Mutex<BTreeSet<String>>>,
}

async fn forward(State(proxy): State<LossyProxy>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let key = head.headers.get("idempotency-key").and_then(|key| key.to_str().ok()).unwrap_or_default();
    let (is_lost, lost_count) = {
        let mut lost = proxy.lost.lock();
        (key.starts_with("dev-") && lost.insert(key.to_owned()), lost.len())
    };

    let request = proxy.client.request(head.method, format!("{}{}", proxy.node, head.uri));
    let body = to_bytes(body, usize::MAX).await.expect("a whole request");
    let Ok(response) = request.headers(head.headers).body(body).send().await else {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    };

    if !is_lost {
        axum::http::Response::from(response).map(Body::new)
    } else if lost_count % 2 == 0 {
        StatusCode::GATEWAY_TIMEOUT.into_response()
    } else {
        // The connection ends before the promised body.
        let broken = tokio_stream::once(Err::<&[u8], _>(std::io::Error::other("lost")));
        Body::from_stream(broken).into_response()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_demo_is_made_once_although_responses_are_lost() {
    let mut cluster = DevCluster::single().await;
    cluster.stop().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    let client = reqwest::Client::builder().no_proxy().build().expect("a client");
    let proxy = LossyProxy { node: cluster.url(0).to_owned(), client, lost: Arc::default() };
    tokio::spawn(
        axum::serve(listener, axum::Router::new().fallback(forward).with_state(proxy.clone())).into_future(),
    );

    // Without the context, the whole set-up is repeated.
    let dir = cluster.dir();
    fs::remove_file(dir.join("config.toml")).expect("the context exists");
    let settings = dir.join("node1/guardian.toml");
    let text = fs::read_to_string(&settings).expect("the settings");
    fs::write(&settings, text.replace(cluster.url(0), &url)).expect("the settings are writable");

    let shell = Shell::empty().with("GUARDIAN__LIMITS__SIGN_IN_PER_MINUTE", "0");
    let parent = std::process::id().to_string();
    let arguments =
        ["dev", "--demo", "--data-dir", dir.to_str().expect("UTF-8"), "--die-with-parent", &parent];
    let log = fs::File::create(shell.path("log")).expect("a log");
    let mut command = tokio::process::Command::from(shell.command(guardian(), &arguments));
    command.stdout(log.try_clone().expect("a second handle")).stderr(log).kill_on_drop(true);
    let mut dev = command.spawn().expect("guardian can be run");
    until("guardian dev is ready", DevCluster::READY_WITHIN, async || {
        let has_ended = dev.try_wait().expect("a status").is_some();
        assert!(!has_ended, "{}", fs::read_to_string(shell.path("log")).expect("the log"));
        dir.join("dev.json").exists().then_some(())
    })
    .await;

    assert!(proxy.lost.lock().len() > 20);
    let company = include_str!("../../crates/server/admin/src/dev/company.json");
    let company: Value = serde_json::from_str(company).expect("JSON");
    let planned = |name: &str| company[name].as_array().expect("a list").len();
    let shell = Shell::of(&cluster);
    let made = |path: &str| {
        let list: Value = serde_json::from_str(&shell.run(&["api", "GET", path]).ok()).expect("JSON");
        list["items"].as_array().expect("a list").len()
    };
    assert_eq!(made("projects/shop/api-keys"), planned("api_keys"));
    assert_eq!(made("projects/shop/members"), planned("users"));
    assert_eq!(made("users"), planned("users") + 1);
}
