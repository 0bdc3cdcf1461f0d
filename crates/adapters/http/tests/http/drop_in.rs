//! The drop-in endpoints have the limits and the metrics of native reads.

use crate::support::{CONFIGS, PROJECT, Server, until};
use adapter_http::{EdgeRules, LimitRules, RateLimit};
use axum::body::Body;
use bytes::Bytes;
use http::Request;
use std::convert::Infallible;
use std::sync::atomic::Ordering;
use tower::ServiceExt as _;

/// A read of the config `a` in each dialect: method, path, body.
const READS: [(&str, &str, &str); 4] = [
    ("GET", "/compat/spring/demo/a/default", ""),
    ("GET", "/compat/consul/demo/default/v1/kv/a", ""),
    ("POST", "/compat/ofrep/demo/default/ofrep/v1/evaluate/flags/a", r#"{"context":{}}"#),
    ("GET", "/compat/eso/demo/default/a", ""),
];

async fn server(edge: EdgeRules) -> Server {
    let mut server = Server::behind(EdgeRules { dialects: adapter_compat::dialects(), ..edge }).await;
    server.create("a", r#"{"v":1}"#).await;
    server.unchecked = true;
    server
}

/// The route and the code with which the last request was counted.
fn observed(server: &Server) -> (String, Option<&'static str>) {
    let (_, route, _, code) = server.world.observed.lock().last().cloned().expect("one");
    (route, code)
}

#[tokio::test(start_paused = true)]
async fn every_dialect_uses_up_the_reads_of_its_principal() {
    for (method, path, body) in READS {
        let read = Some(RateLimit { requests: 2, window_seconds: 10 });
        let limits = LimitRules { read, ..LimitRules::default() };
        let server = server(EdgeRules { limits, ..EdgeRules::default() }).await;
        server.get(PROJECT).await.is(200);
        server.send(method, path, &[], body).await.is(200);
        assert!(observed(&server).0.starts_with(&path[..11]), "{path}: {:?}", observed(&server));
        let refused = server.send(method, path, &[], body).await.is(429);
        assert_eq!(
            (refused.header("retry-after"), observed(&server).1),
            ("5", Some("rate_limited")),
            "{path}"
        );
        server.get(PROJECT).await.is_problem(429, "rate_limited");
    }
}

#[tokio::test]
async fn a_read_needs_a_slot_of_its_tenant() {
    let server = server(EdgeRules { requests_max: 1, ..EdgeRules::default() }).await;
    let body = Body::from_stream(futures::stream::pending::<Result<Bytes, Infallible>>());
    let request = Request::builder().method("PUT").uri(format!("{CONFIGS}/a"));
    let request = request.header("x-api-key", &server.test.admin_secret).header("if-match", "*");
    let request = request.header("content-type", "application/json").body(body).expect("a valid request");
    let change = tokio::spawn(server.router.clone().oneshot(request));
    until(|| server.world.in_flight.load(Ordering::SeqCst) == 1).await;
    for path in [READS[1].1, READS[3].1] {
        assert!(!server.get(path).await.status.is_success(), "{path}");
        assert_eq!(observed(&server).1, Some("overloaded"), "{path}");
    }
    server.get(&format!("{}?stale", READS[1].1)).await.is(200);
    change.abort();
}

#[tokio::test]
async fn a_blocking_query_is_a_watcher_and_holds_no_slot() {
    let server = server(EdgeRules { requests_max: 1, ..EdgeRules::default() }).await;
    server.send("PATCH", PROJECT, &[], r#"{"quotas":{"watchers":1}}"#).await.is(200);
    let index = server.get(READS[1].1).await.is(200).header("x-consul-index").to_owned();
    let path = format!("{}?raw&wait=50s&index={index}", READS[1].1);
    let request = Request::builder().uri(&path).header("x-consul-token", &server.test.admin_secret);
    let waiting = tokio::spawn(server.router.clone().oneshot(request.body(Body::empty()).expect("valid")));
    until(|| server.world.watchers.load(Ordering::SeqCst) == 1).await;
    assert!(!server.get(&path).await.status.is_success());
    assert_eq!(observed(&server).1, Some("quota_exceeded"));
    let fleet = server.get(&format!("{PROJECT}/environments/default/instances")).await.is(200).json();
    assert_eq!(
        (&fleet["silent_watchers"], &fleet["silent_readers"][0]["dialect"]),
        (&1.into(), &"consul".into())
    );
    server.put("a", ("if-match", "*"), r#"{"content":2}"#).await.is(200);
    let response = waiting.await.expect("no panic").expect("the router never fails");
    assert_ne!(response.headers()["x-consul-index"], index.as_str());
    assert_eq!(server.world.watchers.load(Ordering::SeqCst), 0);
}
