//! Conditional requests (RFC 9110 section 13).

use crate::support::{CONFIGS, Server};
use serde_json::json;

const BODY: &str = r#"{"content":2}"#;

#[tokio::test]
async fn a_change_needs_exactly_one_precondition() {
    let server = Server::new().await;
    server.create("a", "1").await;
    let path = format!("{CONFIGS}/a");
    server.send("PUT", &path, &[], BODY).await.is_problem(428, "precondition_required");
    server.send("DELETE", &path, &[], "").await.is_problem(428, "precondition_required");
    let both = [("if-match", "\"1\""), ("if-none-match", "*")];
    server.send("PUT", &path, &both, BODY).await.is_problem(400, "invalid_precondition");
    let twice = [("if-match", "\"1\""), ("if-match", "\"2\"")];
    server.send("PUT", &path, &twice, BODY).await.is_problem(400, "invalid_precondition");
}

#[tokio::test]
async fn malformed_preconditions_are_refused() {
    let server = Server::new().await;
    server.create("a", "1").await;
    for (header, value) in [
        ("if-match", "1"),
        ("if-match", "W/\"1\""),
        ("if-match", "\"1\", \"2\""),
        ("if-match", "\"x\""),
        ("if-match", "\"+1\""),
        ("if-match", "\"\""),
        ("if-match", "\"99999999999999999999\""),
        ("if-none-match", "\"1\""),
    ] {
        let problem = server.put("a", (header, value), BODY).await.is_problem(400, "invalid_precondition");
        assert_eq!(problem["header"].as_str().unwrap_or_default().to_lowercase(), header, "{value}");
    }
    let path = format!("{CONFIGS}/a");
    let absent = [("if-none-match", "*")];
    server.send("DELETE", &path, &absent, "").await.is_problem(400, "invalid_precondition");
}

#[tokio::test]
async fn a_version_conflict_states_the_current_version() {
    let server = Server::new().await;
    server.create("a", "1").await;
    let problem = server.put("a", ("if-match", "\"7\""), BODY).await.is_problem(412, "version_conflict");
    assert_eq!((&problem["expected_version"], &problem["current_version"]), (&json!(7), &json!(1)));
    assert_eq!(problem["updated_by"], "api-key:ak-admin");
    assert_eq!(problem["updated_at"], "2026-01-01T00:00:00.000Z");
    server.put("a", ("if-none-match", "*"), BODY).await.is_problem(412, "version_conflict");
    let path = format!("{CONFIGS}/a");
    let stale = [("if-match", "\"7\"")];
    server.send("DELETE", &path, &stale, "").await.is_problem(412, "version_conflict");
    let rollback = server.send("POST", &format!("{path}/rollback"), &stale, r#"{"to_version":1}"#).await;
    rollback.is_problem(412, "version_conflict");
    let problem = server.put("b", ("if-match", "*"), BODY).await.is_problem(412, "version_conflict");
    assert_eq!(problem["current_version"], 0);
    assert_eq!(problem["updated_by"], json!(null));
    let gone = server.send("DELETE", &format!("{CONFIGS}/b"), &[("if-match", "*")], "").await;
    gone.is_problem(404, "config_not_found");
}

#[tokio::test]
async fn a_read_with_the_current_entity_tag_returns_304() {
    let server = Server::new().await;
    server.create("a", "1").await;
    for path in [format!("{CONFIGS}/a"), format!("{CONFIGS}/a/content")] {
        for known in ["\"1\"", "W/\"1\"", "\"0\", \"1\"", "*"] {
            let answer = server.send("GET", &path, &[("if-none-match", known)], "").await.is(304);
            assert!(answer.body.is_empty(), "{known}");
            assert_eq!(answer.header("etag"), "\"1\"");
            assert_eq!(answer.header("guardian-revision"), "3");
            assert_eq!(answer.header("cache-control"), "private, no-cache");
        }
        for unknown in ["\"2\"", "1", "nonsense", "W/*", "\"\", W/*"] {
            server.send("GET", &path, &[("if-none-match", unknown)], "").await.is(200);
        }
    }
}

/// The header is refused before the body or the resource is looked at, so one request fits all operations.
#[tokio::test]
async fn no_change_ignores_a_precondition_header() {
    let server = Server::new().await;
    let description = openapi::expanded();
    let mut refused = 0;
    for (path, item) in description["paths"].as_object().expect("paths") {
        for method in ["put", "post", "patch", "delete"] {
            let operation = &item[method];
            if operation["security"].is_null() {
                continue;
            }
            let path = path.replace(['{', '}'], "");
            let parameters = operation["parameters"].to_string();
            for (name, value) in [
                ("If-Match", "\"1\""),
                ("If-None-Match", "\"1\""),
                ("If-Unmodified-Since", "Sun, 06 Nov 1994 08:49:37 GMT"),
            ] {
                if !parameters.contains(&format!("\"name\":\"{name}\"")) {
                    let answer = server.send(&method.to_uppercase(), &path, &[(name, value)], "{}").await;
                    assert_eq!(
                        answer.is_problem(400, "invalid_precondition")["header"],
                        name,
                        "{method} {path}"
                    );
                    refused += 1;
                }
            }
        }
    }
    assert!(refused > 150, "{refused}");
}

#[tokio::test]
async fn a_star_passes_unless_it_would_allow_an_overwrite() {
    let server = Server::new().await;
    let all = "/api/v1/projects";
    let one = "/api/v1/projects/star";
    server.send("POST", all, &[("if-none-match", "*")], r#"{"name":"star"}"#).await.is(201);
    server.send("POST", all, &[("if-match", "*")], r#"{"name":"other"}"#).await.is(201);
    server.send("DELETE", one, &[("if-none-match", "*")], "").await.is_problem(400, "invalid_precondition");
    server.send("DELETE", one, &[("if-match", "*")], "").await.is(204);
}

#[tokio::test]
async fn a_creation_never_replaces_an_organisation_a_group_or_a_role() {
    let server = Server::with_users().await;
    let create = [("if-none-match", "*")];
    for (kind, first, second) in [
        ("organisations", r#"{"display_name":"A","second_factor_required":true}"#, r#"{"display_name":"A"}"#),
        ("groups", r#"{"display_name":"A"}"#, r#"{"display_name":"B"}"#),
        ("roles", r#"{"permissions":["config:document:read"]}"#, r#"{"permissions":["config:schema:read"]}"#),
    ] {
        let list = format!("/api/v1/{kind}");
        let path = format!("{list}/one");
        server.send("PUT", &path, &create, first).await.is(200);
        let before = server.get(&list).await.is(200).json();

        server.send("PUT", &path, &create, second).await.is_problem(412, "already_exists");
        let tag = [("if-none-match", "\"1\"")];
        server.send("PUT", &path, &tag, second).await.is_problem(400, "invalid_precondition");
        let both = [("if-none-match", "*"), ("if-match", "*")];
        server.send("PUT", &path, &both, second).await.is_problem(400, "invalid_precondition");
        assert_eq!(server.get(&list).await.json(), before, "{kind}");

        server.send("PUT", &path, &[], second).await.is(200);
        assert_ne!(server.get(&list).await.json(), before, "{kind}");
    }
}

#[tokio::test]
async fn a_version_has_no_leading_zeros() {
    let server = Server::new().await;
    server.create("a", "1").await;
    server.put("a", ("if-match", "\"01\""), r#"{"content":2}"#).await.is_problem(400, "invalid_precondition");
    server.get(&format!("{CONFIGS}/a/history/01")).await.is_problem(400, "invalid_name");
}

#[tokio::test]
async fn a_conflict_leaves_out_what_it_cannot_name() {
    let server = Server::new().await;
    let refused = server.put("a", ("if-match", "*"), r#"{"content":1}"#).await;
    let problem = refused.is_problem(412, "version_conflict");
    for name in ["expected_version", "updated_by", "updated_at"] {
        assert_eq!(problem.get(name), None, "{name} of {problem}");
    }
}
