//! Conditional requests: preconditions of changes.

use crate::fixture::project;
use serde_json::json;

/// Sends a PUT with these headers to a config at version 2, and asserts the status and code of the response.
async fn check(headers: &[(&str, &str)], status: u16, code: &str) {
    let project = project().await;
    project.create_config("a", &json!({ "n": 1 })).await;
    project.write("a", &json!({ "n": 2 })).await;
    let put = project.client.put(&project.config("a"));
    let call = headers.iter().fold(put, |call, (name, value)| call.header(name, value));
    let answer = call.json(&json!({ "content": { "n": 3 } })).send().await;
    assert_eq!((answer.status, answer.code()), (status, code.to_owned()), "{headers:?}");
    let now = project.read("a").await;
    let expected = if status == 200 { (3, 3) } else { (2, 2) };
    assert_eq!(
        (&now["version"], &now["content"]["n"]),
        (&json!(expected.0), &json!(expected.1)),
        "{headers:?}"
    );
}

#[tokio::test]
async fn changes_check_their_preconditions() {
    check(&[], 428, "precondition_required").await;
    check(&[("If-Match", "\"2\"")], 200, "").await;
    check(&[("If-Match", "*")], 200, "").await;
    check(&[("If-Match", "\"1\"")], 412, "version_conflict").await;
    check(&[("If-Match", "\"3\"")], 412, "version_conflict").await;
    check(&[("If-None-Match", "*")], 412, "version_conflict").await;
}
