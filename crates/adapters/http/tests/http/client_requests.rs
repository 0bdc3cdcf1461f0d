//! Requests as generated clients send them: with `null` or an empty list for what is not set, with their own form of
//! times, and with files as bytes.

use crate::support::{Answer, CONFIGS, PROJECT, Server};
use axum::body::Body;
use serde_json::{Value, json};

const WEB: &str = "/environments/default/configs/web";
const OCTET_STREAM: &str = "application/octet-stream";

async fn send(server: &Server, method: &str, path: &str, body: Value) -> Answer {
    server.send(method, &format!("{PROJECT}{path}"), &[], &body.to_string()).await
}

/// A project in which `default/web` has a schema, and `prod` inherits from `default`.
async fn server() -> Server {
    let server = Server::with_users().await;
    send(&server, "POST", "/schemas", json!({ "name": "web", "schema": { "type": "object" } })).await.is(201);
    send(&server, "POST", "/environments", json!({ "name": "prod", "base": "default", "unprotected": true }))
        .await
        .is(201);
    let bound = json!({ "content": { "n": 1 }, "schema": { "name": "web" } });
    send(&server, "PUT", &format!("{WEB}?overwrite=true"), bound).await.is(201);
    server
}

#[tokio::test]
async fn only_its_own_member_removes_the_filter_of_a_webhook() {
    let server = server().await;
    let new = json!({ "url": "https://a.example/hook", "environments": ["prod"], "events": ["config.*"] });
    let id = send(&server, "POST", "/webhooks", new).await.is(201).json()["id"].take();
    let path = format!("/webhooks/{id}");

    for (filter, name) in [("environments", "prod"), ("events", "config.*")] {
        for unset in [json!(null), json!([])] {
            let kept =
                send(&server, "PATCH", &path, json!({ "enabled": false, filter: unset })).await.is(200);
            assert_eq!(kept.json()[filter], json!([name]));
        }

        let all = format!("all_{filter}");
        send(&server, "PATCH", &path, json!({ all.as_str(): true, filter: [name] }))
            .await
            .is_problem(422, "invalid_body");
        assert_eq!(
            send(&server, "PATCH", &path, json!({ all: true })).await.is(200).json()[filter],
            json!([])
        );
    }
}

#[tokio::test]
async fn an_offset_may_lack_its_colon() {
    let server = server().await;
    server
        .get(&format!("{CONFIGS}/web?at=2090-01-01T00:00:00.000000%2B0000"))
        .await
        .is_problem(400, "future_revision");

    for (offset, expected) in [("%2B0000", "12:00"), ("%2B0130", "10:30"), ("-0500", "17:00")] {
        let path = format!("{WEB}?overwrite=true&propose=true&not_after=2026-01-03T12:00:00{offset}");
        let request =
            send(&server, "PUT", &path, json!({ "content": { "at": expected } })).await.is(202).json();
        assert_eq!(request["expires_at"], format!("2026-01-03T{expected}:00.000Z"));
    }

    let key = json!({ "name": "k", "permissions": ["config:document:read"], "expires_at": "2026-02-01T01:00:00+0100" });
    let key = send(&server, "POST", "/api-keys", key).await.is(201).json();
    assert_eq!(key["expires_at"], "2026-02-01T00:00:00.000Z");
}

#[tokio::test]
async fn the_refusal_of_a_time_names_its_own_cause() {
    let server = server().await;
    for (time, cause) in [
        ("2026-01-01T00:00:00+01:00", "write a + as %2B"),
        ("2026-01-01T00:00:00+0100", "write a + as %2B"),
        ("2026-01-01T00:00:00.000000", "has no time zone"),
        ("2026-01-01T00:00:00%2B010", "must be an RFC 3339 time"),
        ("2026-01-01T000Z", "must be an RFC 3339 time"),
        ("%E2%82%AC", "must be an RFC 3339 time"),
    ] {
        let read = server.get(&format!("{CONFIGS}/web?at={time}")).await;
        let path = format!("{WEB}?overwrite=true&propose=true&not_before={time}");
        let proposed = send(&server, "PUT", &path, json!({ "content": {} })).await;
        for answer in [read, proposed] {
            let problem = answer.is_problem(400, "invalid_parameter");
            let detail = problem["detail"].as_str().expect("a detail");
            assert!(detail.contains(cause), "{time}: {detail}");
            assert_eq!(detail.contains("%2B"), cause.contains("%2B"), "{time}: {detail}");
        }
    }
}

#[tokio::test]
async fn an_export_and_an_import_can_be_files_of_bytes() {
    let server = server().await;
    let export = format!("{PROJECT}/export");
    let lines = server.get(&export).await.is(200);
    assert_eq!(lines.header("content-type"), "application/x-ndjson");
    let bytes = server.send("GET", &export, &[("accept", OCTET_STREAM)], "").await.is(200);
    assert_eq!(bytes.header("content-type"), OCTET_STREAM);
    assert_eq!(bytes.body, lines.body);

    server.post("/api/v1/projects", r#"{"name": "copy"}"#).await.is(201);
    let headers = [("x-api-key", server.test.admin_secret.as_str()), ("content-type", OCTET_STREAM)];
    server.raw("POST", "/api/v1/projects/copy/import", &headers, Body::from(bytes.body)).await.is(200);
    server.get("/api/v1/projects/copy/environments/prod/configs/web").await.is(200);
}
