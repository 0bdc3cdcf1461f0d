//! State streams of a fleet that starts at once.

use crate::support::{PROJECT, Server};
use adapter_http::server::{Backlogged, EarlyClose};
use adapter_http::{EdgeRules, WatchRules};
use axum::body::Body;
use futures::{StreamExt as _, poll};
use http::{Request, Response};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;
use tower::ServiceExt as _;

/// Asks for a state stream on a connection that the server has marked.
async fn open(server: &Server, query: &str, mark: impl Clone + Send + Sync + 'static) -> Response<Body> {
    let request = Request::builder().uri(format!("{PROJECT}/environments/default/watch?form=state{query}"));
    let request = request.header("x-api-key", &server.test.admin_secret).extension(mark);
    let request = request.body(Body::empty()).expect("well formed");
    server.router.clone().oneshot(request).await.expect("the router never fails")
}

async fn first_event(response: Response<Body>) -> Option<String> {
    assert_eq!(response.status(), 200);
    let piece = response.into_body().into_data_stream().next().await?.expect("no error");
    Some(String::from_utf8_lossy(&piece).into_owned())
}

#[tokio::test(start_paused = true)]
async fn in_a_crowd_only_the_first_state_of_a_new_stream_waits() {
    let server = Server::behind(EdgeRules::default()).await;
    let revision = server.create("a", "1").await.json()["revision"].clone();
    let began = Instant::now();
    assert!(first_event(open(&server, "", ()).await).await.is_some());
    let waiting = open(&server, "", Backlogged).await;
    for query in ["&consistency=stale", &format!("&after_revision={revision}")] {
        assert!(first_event(open(&server, query, Backlogged).await).await.is_some());
    }
    assert_eq!(began.elapsed(), Duration::ZERO);

    let mut state = Box::pin(first_event(waiting));
    assert!(poll!(&mut state).is_pending());
    server.create("meanwhile", "2").await;
    let state = state.await.expect("a state");
    assert!(state.contains(r#""full":true"#) && state.contains("meanwhile"), "{state}");
    assert!(began.elapsed() > Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn a_stopping_node_ends_a_stream_that_waits() {
    let (stop, stopping) = watch::channel(false);
    let rules = WatchRules { stopping, ..WatchRules::default() };
    let server = Server::watched(|_| {}, Duration::from_secs(10), rules);
    server.post("/api/v1/projects", r#"{"name":"demo"}"#).await.is(201);
    let mut state = Box::pin(first_event(open(&server, "", Backlogged).await));
    assert!(poll!(&mut state).is_pending());
    let began = Instant::now();
    stop.send_replace(true);
    assert_eq!((state.await, began.elapsed()), (None, Duration::ZERO));
}

#[tokio::test(start_paused = true)]
async fn an_attempt_that_its_client_has_left_opens_no_stream() {
    let server = Server::behind(EdgeRules::default()).await;
    assert_eq!(open(&server, "", EarlyClose).await.status(), 503);
}
