//! Probes, metrics, the API document, and behaviour common to all paths.

use crate::fixture::{admin, everywhere, project};
use reqwest::Method;
use serde_json::json;
use testkit::{EVENTUALLY, Metrics, TestClient, api_spec, until, workspace};

async fn metrics(client: &TestClient) -> Metrics {
    let answer = client.anonymous().get("/metrics").send().await.is(200);
    assert!(answer.header("content-type").is_some_and(|kind| kind.starts_with("text/plain; version=0.0.4")));
    Metrics::parse(answer.text())
}

#[tokio::test]
async fn probes_need_no_credential() {
    for client in everywhere().await {
        let client = client.anonymous();
        for path in ["/livez", "/readyz", "/startupz"] {
            assert_eq!(client.get(path).send().await.is(200).json()["status"], "ok", "{path}");
        }
        for path in ["/live", "/ready", "/health"] {
            client.get(path).undocumented().send().await.is(200);
        }
        let checks = client.get("/readyz").send().await.json()["checks"].as_array().expect("a list").clone();
        assert!(!checks.is_empty() && checks.iter().all(|check| check["ok"] == true), "{checks:?}");
    }
}

#[tokio::test]
async fn requests_are_counted_by_route_template() {
    let project = project().await;
    let name = "guardian_http_requests_total";
    let route = r#"route="/api/v1/projects/{project}/environments/{environment}/configs/{key}""#;
    let before = metrics(&project.client).await;
    project.create_config("counted.key", &json!(1)).await;
    project.client.get(&project.config("counted.none")).send().await.is(404);
    project.client.get("/raw/path/nobody/knows").undocumented().send().await.is(404);
    let after = metrics(&project.client).await;
    let moved = |labels: &[&str]| after.sum(name, labels) - before.sum(name, labels);
    assert!(moved(&[route, r#"method="PUT""#, r#"status="201""#]) >= 1.0);
    assert!(moved(&[route, r#"method="GET""#, r#"status="404""#]) >= 1.0);
    assert!(moved(&[r#"route="unmatched""#, r#"status="404""#]) >= 1.0);
    // These metrics may be updated after the response.
    for name in ["guardian_raft_applied_index", "guardian_raft_commits_total"] {
        let grown =
            async || (metrics(&project.client).await.sum(name, &[]) > before.sum(name, &[])).then_some(());
        until(&format!("{name} grows"), EVENTUALLY, grown).await;
    }
    for series in after.series() {
        assert!(series.starts_with("guardian_") || series.starts_with("process_"), "{series}");
        for raw in ["counted", "nobody", &project.name] {
            assert!(!series.contains(raw), "a raw path is a label: {series}");
        }
    }
    assert!(after.has("guardian_http_request_duration_seconds") && after.has("guardian_raft_term"));
    assert!(after.series().any(|series| series.starts_with("guardian_config")), "config series");
}

#[tokio::test]
async fn exactly_one_node_reports_that_it_is_the_leader() {
    // A pause of the machine may cause an election.
    until("exactly one node reports that it leads", EVENTUALLY, async || {
        let mut leaders = 0;
        for client in everywhere().await {
            let state = metrics(&client).await.sum("guardian_raft_state", &[]);
            leaders += usize::from((state - 2.0).abs() < 0.5);
        }
        (leaders == 1).then_some(())
    })
    .await;
}

#[tokio::test]
async fn the_served_document_is_the_committed_one() {
    let served = admin().await.anonymous().get("/openapi.yaml").send().await.is(200);
    let committed = std::fs::read_to_string(workspace().join("openapi.yaml")).expect("openapi.yaml exists");
    assert!(
        served.text() == committed,
        "openapi.yaml differs from the served document: regenerate it with `guardian openapi`"
    );
}

#[tokio::test]
async fn the_documentation_page_needs_no_external_resources() {
    let client = admin().await.anonymous();
    let page = client.get("/docs").send().await.is(200);
    assert!(
        page.header("content-security-policy").is_some_and(|policy| policy.contains("default-src 'none'"))
    );
    assert!(!page.text().contains("//cdn") && !page.text().contains("https://unpkg"));
    for part in ["/docs/app.js", "/docs/style.css", "/docs/openapi.json"] {
        assert!(
            page.text().contains(&format!("\"{}\"", &part[1..])) || part.ends_with("json"),
            "the page uses {part}"
        );
        client.get(part).undocumented().send().await.is(200);
    }
}

#[tokio::test]
async fn unknown_paths_and_methods_are_problems() {
    let client = admin().await;
    for path in ["/api", "/api/v1", "/api/v2/projects", "/api/v1/projects/p/none", "/%ff", "/metrics/x"] {
        client.get(path).undocumented().send().await.refused(404, "route_not_found");
    }
    for (_, path) in api_spec().operations() {
        let documented = |method: &str| api_spec().operations().contains(&(method.to_owned(), path.clone()));
        let other = ["PUT", "DELETE", "PATCH", "POST"].into_iter().find(|method| !documented(method));
        let Some(other) = other else { continue };
        let method = Method::from_bytes(other.as_bytes()).expect("a method");
        let concrete = path.replace("{version}", "1").replace(['{', '}'], "");
        let answer = client.call(method, &concrete).undocumented().send().await;
        assert!(answer.header("allow").is_some(), "{other} {path}: no Allow header");
        answer.refused(405, "method_not_allowed");
    }
}

#[tokio::test]
async fn a_request_id_is_returned_or_generated() {
    let client = admin().await;
    let plain = reqwest::Client::new();
    let url = format!("{}/livez", client.url());
    let id = |response: reqwest::Response| {
        response.headers().get("x-request-id").and_then(|id| id.to_str().ok().map(str::to_owned))
    };
    let sent = plain.get(&url).header("X-Request-ID", "mine-1").send().await.expect("a response");
    assert_eq!(id(sent).as_deref(), Some("mine-1"));
    let made = plain.get(&url).send().await.expect("a response");
    assert!(id(made).is_some_and(|id| !id.is_empty()));
    let bad = plain.get(&url).header("X-Request-ID", "a b\u{7f}").send().await;
    let long = plain.get(&url).header("X-Request-ID", "x".repeat(129)).send().await.expect("a response");
    assert!(bad.is_err() || bad.is_ok_and(|answer| id(answer).is_some_and(|id| !id.contains(' '))));
    assert!(id(long).is_some_and(|id| id.len() <= 128));
}
