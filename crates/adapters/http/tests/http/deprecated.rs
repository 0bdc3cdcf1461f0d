//! Requests as programs for commit 2733500 send them, and the members that they read in the responses.

use crate::support::{CONFIGS, PROJECT, Server};
use adapter_http::EdgeRules;
use application::identity::{IdentityRules, RegistrationMode};
use serde_json::{Value, json};

const GROUP: &str = "/api/v1/groups/ops";

/// Asserts that each old member has the value of its replacement.
#[track_caller]
fn check_members(body: &Value, names: &[(&str, &str)]) {
    for (old, new) in names {
        assert!(!body[old].is_null() && body[old] == body[new], "{old} of {body}");
    }
}

async fn first_item(server: &Server, path: &str) -> Value {
    server.get(path).await.is(200).json()["items"][0].clone()
}

#[tokio::test]
async fn groups_have_people() {
    let server = Server::with_users().await;
    let ann = server.new_user("ann@example.com", None).await;
    server.send("PUT", GROUP, &[], r#"{"display_name":"Ops"}"#).await.is(200);
    server.send("PUT", &format!("{GROUP}/people/{ann}"), &[], "").await.is(204);
    for list in ["people", "members"] {
        assert_eq!(first_item(&server, &format!("{GROUP}/{list}")).await, json!({ "user": ann }));
    }
    server.send("DELETE", &format!("{GROUP}/people/{ann}"), &[], "").await.is(204);
    assert_eq!(first_item(&server, &format!("{GROUP}/members")).await, Value::Null);
}

#[tokio::test]
async fn groups_and_organisations_have_a_label() {
    let server = Server::with_users().await;
    for list in ["/api/v1/groups", "/api/v1/organisations"] {
        let path = format!("{list}/ops");
        let put = server.send("PUT", &path, &[], r#"{"label":"O\"p}s"}"#).await.is(200).json();
        for body in [put, first_item(&server, list).await] {
            assert_eq!((&body["label"], &body["display_name"]), (&json!("O\"p}s"), &json!("O\"p}s")));
        }
        let both = server.send("PUT", &path, &[], r#"{"label":"A","display_name":"B"}"#).await;
        both.is_problem(400, "invalid_json");
    }
}

#[tokio::test]
async fn a_diff_has_from_and_to_and_keeps_the_text_of_numbers() {
    let server = Server::new().await;
    let numbers = "[1.10,1E30,123456789012345678901234567890]";
    server.create("a", "0").await;
    // The second diff is large enough for a blocking thread.
    for content in [numbers.to_owned(), format!("{:?}", "x".repeat(70_000))] {
        server.put("a", ("if-match", "*"), &format!(r#"{{"content":{content}}}"#)).await.is(200);
    }
    let diff = async |query: &str| server.get(&format!("{CONFIGS}/a/diff?{query}")).await;
    let large = diff("%66rom=1&to=3").await.is(200).json();
    assert_eq!((&large["from"], &large["to"]), (&json!(1), &json!(3)));
    check_members(&large, &[("from", "from_version"), ("to", "to_version")]);
    let both = diff("from=1&from_version=2").await.is_problem(400, "invalid_parameter");
    assert_eq!(both["detail"], "from is the deprecated name of from_version: send only one of them");
    diff("to=x").await.is_problem(400, "invalid_parameter");

    let small = diff("from=1&to=2").await.is(200);
    let text = String::from_utf8_lossy(&small.body);
    assert!(
        text.contains(&format!(r#""value":{numbers}"#)) && text.ends_with(r#""from":1,"to":2}"#),
        "{text}"
    );
}

#[tokio::test]
async fn sessions_have_their_old_names() {
    let server = Server::with_users().await;
    let ann = server.new_user("ann@example.com", None).await;
    server.login("ann@example.com").await;
    let signed = server.login("ann@example.com").await;
    let own = server.as_user(&signed, "GET", "/api/v1/auth/sessions", "").await.is(200).json();
    let sessions = format!("/api/v1/users/{ann}/sessions");
    for session in [&own["items"][1], &first_item(&server, &sessions).await] {
        check_members(session, &[("present", "current"), ("used_at", "last_used_at")]);
    }
    let others = server.as_user(&signed, "DELETE", "/api/v1/auth/sessions?keep_present=true", "").await;
    assert_eq!(others.is(200).json(), json!({ "ended": 1, "revoked": 1 }));
    assert_eq!(first_item(&server, &sessions).await["id"], signed["session"]);
    assert_eq!(server.send("DELETE", &sessions, &[], "").await.is(200).json()["ended"], 1);
}

#[tokio::test]
async fn roles_and_invitations_name_their_creator() {
    let rules = IdentityRules { registration: RegistrationMode::Invitation, ..IdentityRules::default() };
    let server = Server::with_users_by(rules, EdgeRules::default()).await;
    let ann = server.new_user("ann@example.com", None).await;
    server.send("PUT", "/api/v1/organisations/acme", &[], r#"{"display_name":"Acme"}"#).await.is(200);
    for (place, role) in
        [("/api/v1", "platform-admin"), ("/api/v1/organisations/acme", "viewer"), (PROJECT, "viewer")]
    {
        let list = format!("{place}/members");
        let one = format!("{place}/members/{ann}");
        let put = server.send("PUT", &one, &[], &json!({ "role": role }).to_string()).await.is(200).json();
        for body in [put, server.get(&one).await.json(), first_item(&server, &list).await] {
            check_members(&body, &[("given_by", "created_by"), ("given_at", "created_at")]);
        }
    }
    let invited = server.post("/api/v1/invitations", r#"{"email":"bob@example.com"}"#).await.is(201).json();
    for body in [invited, first_item(&server, "/api/v1/invitations").await] {
        check_members(&body, &[("invited_by", "created_by")]);
    }
}

#[tokio::test]
async fn audit_records_have_at_in_every_format() {
    let server = Server::with_users().await;
    server.new_user("ann@example.com", Some(("viewer", "projects/demo"))).await;
    for path in ["/api/v1/audit".to_owned(), format!("{PROJECT}/audit")] {
        let file = async |kind| {
            String::from_utf8(server.send("GET", &path, &[("accept", kind)], "").await.is(200).body)
                .expect("text")
        };
        let line = file("application/x-ndjson").await;
        let line = serde_json::from_str(line.lines().next().expect("a line")).expect("JSON");
        for record in [line, first_item(&server, &path).await] {
            check_members(&record, &[("at", "created_at")]);
        }
        let csv = file("text/csv").await;
        let rows: Vec<Vec<&str>> = csv.lines().map(|row| row.split(',').collect()).collect();
        assert_eq!((rows[0][1], rows[0].last()), ("created_at", Some(&"at")));
        assert_eq!(rows[1].last(), Some(&rows[1][1]));
    }
}

#[tokio::test]
async fn an_unknown_action_matches_no_record() {
    let server = Server::with_users().await;
    server.new_user("ann@example.com", None).await;
    assert_eq!(first_item(&server, "/api/v1/audit?action=user.create").await["action"], "user.create");
    assert_eq!(server.get("/api/v1/audit?action=user.creat").await.is(200).json()["items"], json!([]));
}

#[tokio::test]
async fn old_operations_ignore_accept() {
    let server = Server::new().await;
    server.create("a", "1").await;
    for (path, accept) in [
        (format!("{CONFIGS}/a/content"), "text/plain"),
        (format!("{PROJECT}/export"), "application/json"),
        ("/metrics".to_owned(), "application/json"),
    ] {
        server.send("GET", &path, &[("accept", accept)], "").await.is(200);
    }
}

#[tokio::test]
async fn versions_may_have_leading_zeros() {
    let server = Server::new().await;
    server.create("a", "1").await;
    server.put("a", ("if-match", "\"01\""), r#"{"content":2}"#).await.is(200);
    server.put("a", ("if-match", "\"01\""), r#"{"content":3}"#).await.is_problem(412, "version_conflict");
    assert_eq!(server.get(&format!("{CONFIGS}/a/history/002")).await.is(200).json()["content"], 2);
    server.get(&format!("{CONFIGS}/a/history/00")).await.is_problem(400, "invalid_name");
}

#[tokio::test]
async fn a_conflict_has_null_for_what_it_cannot_name() {
    let server = Server::new().await;
    let refused = server.put("a", ("if-match", "*"), r#"{"content":1}"#).await;
    let problem = refused.is_problem(412, "version_conflict");
    for name in ["expected_version", "updated_by", "updated_at"] {
        assert_eq!(problem.get(name), Some(&Value::Null), "{name} of {problem}");
    }
}
