//! Invalid input is refused with a specific code, and no data is lost. The HTTP tests cover every kind of invalid
//! input; these tests use real connections.

use crate::fixture::project;
use serde_json::json;

/// Sends the body as a change to a config; asserts the refusal and that the config is unchanged.
async fn check_put(body: impl Into<Vec<u8>>, status: u16, code: &str) -> serde_json::Value {
    let project = project().await;
    let before = project.create_config("a", &json!({ "n": 1 })).await.json();
    let put = project.client.put(&project.config("a")).if_any();
    let problem = put.text("application/json", body).send().await.refused(status, code);
    assert_eq!(project.read("a").await, before, "nothing changed");
    assert_eq!(project.all(&project.config("a/history")).await.len(), 1, "nothing was added");
    problem
}

#[tokio::test]
async fn malformed_json_is_refused() {
    let problem = check_put("{\"content\": ", 400, "invalid_json").await;
    assert!(problem["line"].is_u64() && problem["column"].is_u64(), "{problem}");
    check_put("", 400, "invalid_json").await;
    check_put(b"{\"content\": \"\xff\xfe\"}".to_vec(), 400, "invalid_json").await;
}

/// The client receives the refusal although it is still sending.
#[tokio::test]
async fn large_bodies_are_refused() {
    let body = format!("{{\"content\": \"{}\"}}", "x".repeat(2 * 1024 * 1024));
    assert_eq!(check_put(body, 413, "body_too_large").await["limit_bytes"], 2_097_152);
}

/// Guardian's limits apply before those of the HTTP library, which does not return problem documents.
#[tokio::test]
async fn long_urls_and_headers_are_refused() {
    let project = project().await;
    let list = project.client.get(&project.configs(&format!("?prefix={}", "a".repeat(9000))));
    list.send().await.refused(414, "uri_too_long");
    let list = project.client.get(&project.configs("")).header("X-Long", &"x".repeat(17_000));
    assert_eq!(list.send().await.refused(431, "headers_too_large")["limit_bytes"], 16_384);
}
