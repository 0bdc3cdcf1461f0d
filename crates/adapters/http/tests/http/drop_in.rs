//! The drop-in endpoints have the limits and the metrics of native reads.

use crate::support::{CONFIGS, PROJECT, Server, until};
use adapter_http::{EdgeRules, LimitRules, RateLimit};
use axum::body::Body;
use bytes::Bytes;
use http::Request;
use serde_json::{Value, json};
use std::convert::Infallible;
use std::sync::atomic::Ordering;
use tower::ServiceExt as _;

const ALL_FLAGS: &str = "/compat/ofrep/demo/default/ofrep/v1/evaluate/flags";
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

/// A server whose rate of large work is gone after the first such work, with small flags and configs.
async fn with_flags(targeting: &Value, count: usize) -> Server {
    let server = server(EdgeRules { large_bytes_per_second: 1, ..EdgeRules::default() }).await;
    let flag =
        json!({"state": "ENABLED", "variants": {"true": true, "false": false}, "targeting": targeting});
    let body = json!({"content": flag, "schema": {"name": "guardian.flag"}}).to_string();
    for number in 0..count {
        server.put(&format!("flag{number}"), ("if-none-match", "*"), &body).await.is(201);
    }
    server
}

#[tokio::test(start_paused = true)]
async fn flags_that_are_prepared_cost_their_tenant_nothing_more() {
    let users: Vec<_> = (0..2000).map(|number| format!("user-{number}")).collect();
    let server = with_flags(&json!({"in": [{"var": "targetingKey"}, users]}), 10).await;
    for (user, is_listed) in [("user-7", true), ("ann", false), ("user-1999", true)] {
        let body = json!({"context": {"targetingKey": user}}).to_string();
        assert_eq!(server.post(ALL_FLAGS, &body).await.is(200).json()["flags"][10]["value"], is_listed);
        assert_eq!(
            server.post(&format!("{ALL_FLAGS}/flag3"), &body).await.is(200).json()["value"],
            is_listed
        );
        // Base64 is light work, so the 250 KB of the same configs need no turn either.
        server.get("/compat/consul/demo/default/v1/kv/?recurse").await.is(200);
    }
}

#[tokio::test(start_paused = true)]
async fn a_rule_costs_its_tenant_the_work_that_it_does_for_a_context() {
    let searches: Vec<_> =
        (0..50).map(|number| json!({"in": [number.to_string(), {"var": "text"}]})).collect();
    let server = with_flags(&json!({"or": searches}), 1).await;
    let context = |letter: &str| json!({"context": {"text": letter.repeat(30_000)}}).to_string();
    for path in [ALL_FLAGS, &format!("{ALL_FLAGS}/flag0")] {
        server.post(path, &context("0")).await.is(200);
    }

    assert_eq!(server.post(ALL_FLAGS, &context("x")).await.is(200).json()["flags"][1]["value"], false);
    for path in [ALL_FLAGS, &format!("{ALL_FLAGS}/flag0")] {
        assert_eq!(server.post(path, &context("x")).await.is(503).json()["code"], "overloaded");
        server.post(path, &context("0")).await.is(200);
    }
}
