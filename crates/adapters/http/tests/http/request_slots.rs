//! The limit of requests in progress.

use crate::support::{CONFIGS, PROJECT, Server, until};
use adapter_http::{AccessRecord, EdgeRules};
use axum::body::Body;
use bytes::Bytes;
use http::Request;
use std::convert::Infallible;
use std::sync::atomic::Ordering;
use tokio::task::JoinHandle;
use tower::ServiceExt as _;

/// A server with one slot.
async fn server() -> Server {
    Server::behind(EdgeRules { requests_max: 1, ..EdgeRules::default() }).await
}

/// Occupies the slot: sends a change whose body does not arrive.
async fn occupy(server: &Server) -> JoinHandle<()> {
    let body = Body::from_stream(futures::stream::pending::<Result<Bytes, Infallible>>());
    let request = Request::builder().method("PUT").uri(format!("{CONFIGS}/a"));
    let request = request.header("x-api-key", &server.test.admin_secret).header("if-none-match", "*");
    let request = request.header("content-type", "application/json").body(body).expect("a valid request");
    let answering = server.router.clone().oneshot(request);
    let change = tokio::spawn(async move { drop(answering.await) });
    until(|| server.world.in_flight.load(Ordering::SeqCst) == 1).await;
    server.get(PROJECT).await.is_problem(503, "overloaded");
    change
}

#[tokio::test]
async fn a_read_with_wait_needs_a_slot() {
    let server = server().await;
    let change = occupy(&server).await;
    for path in [format!("{CONFIGS}?wait=1s"), format!("{CONFIGS}/a?wait=1s")] {
        let refused = server.get(&path).await.is_problem(503, "overloaded");
        assert_eq!(refused["limit"], "requests", "{path}");
    }
    change.abort();
}

/// Stale reads must work without a leader. Changes and linearizable reads may then fill all their slots while they wait
/// for an election, so stale reads have separate slots.
#[tokio::test]
async fn a_stale_read_needs_no_slot_of_other_requests() {
    let server = server().await;
    let change = occupy(&server).await;
    for consistency in ["stale", "linearizable-or-stale"] {
        server.get(&format!("{CONFIGS}?consistency={consistency}")).await.is(200);
    }
    change.abort();
}

#[tokio::test]
async fn an_unread_response_occupies_no_slot() {
    let server = server().await;
    // A real connection keeps the access log record until the client has read the response.
    let record = AccessRecord::default();
    let request = Request::builder().uri(PROJECT).header("x-api-key", &server.test.admin_secret);
    let request = request.extension(record.clone()).body(Body::empty()).expect("a valid request");
    let unread = server.router.clone().oneshot(request).await.expect("the router never fails");
    assert!(unread.status() == 200 && record.request().is_some());
    server.get(PROJECT).await.is(200);
}

#[tokio::test(start_paused = true)]
async fn work_on_large_documents_counts_towards_a_rate() {
    let server = Server::behind(EdgeRules { large_bytes_per_second: 1, ..EdgeRules::default() }).await;
    let path = format!("{CONFIGS}/a");
    let headers = [("if-none-match", "*"), ("content-type", "application/json")];
    let body = |bytes: usize| format!(r#"{{"content":"{}"}}"#, "x".repeat(bytes));
    // Parsing uses up the rate, so the turn to compute the digest does not come.
    server.send("PUT", &path, &headers, &body(100_000)).await.is_problem(503, "overloaded");
    server.send("PUT", &path, &headers, &body(10_000)).await.is(201);
}
