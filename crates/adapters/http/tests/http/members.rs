//! Membership changes: requests and responses. The effects are tested on real nodes.

use crate::support::{CONFIGS, Server};
use application::ports::MemberFault;
use application::testing::InjectedFault;
use serde_json::json;

const MEMBERS: &str = "/api/v1/cluster/members";
const TRANSFER: &str = "/api/v1/cluster/leadership-transfer";
const FOUR: &str = r#"{"id":"4","name":"n4","peer_addr":"h4:9080","api_url":"http://h4:8080/"}"#;

#[tokio::test]
async fn a_member_is_added_and_permanently_removed() {
    let server = Server::new().await;
    let added = server.post(MEMBERS, FOUR).await.is(201);
    assert_eq!(added.header("location"), format!("{MEMBERS}/4"));
    assert!(!added.header("guardian-revision").is_empty());
    assert_eq!(added.json()["api_url"], "http://h4:8080");
    server.post(MEMBERS, FOUR).await.is(200);
    server.post(MEMBERS, &FOUR.replace("h4:9080", "h5:9080")).await.is_problem(409, "member_exists");
    let list = server.get(MEMBERS).await.is(200).json();
    let ids: Vec<_> =
        list["items"].as_array().expect("items").iter().map(|member| member["id"].clone()).collect();
    assert_eq!((ids, &list["next_page_token"]), (vec![json!("1"), json!("4")], &json!("")));
    server.send("DELETE", &format!("{MEMBERS}/4"), &[], "").await.is(204);
    server.send("DELETE", &format!("{MEMBERS}/4"), &[], "").await.is_problem(404, "member_not_found");
    server.post(MEMBERS, FOUR).await.is_problem(409, "member_removed");
    server.send("DELETE", &format!("{MEMBERS}/1"), &[], "").await.is_problem(409, "last_voter");
}

#[tokio::test]
async fn a_learner_has_no_vote_until_it_is_added_again() {
    let server = Server::new().await;
    let learner = FOUR.replace('}', r#","learner":true}"#);
    let added = server.post(MEMBERS, &learner).await.is(201).json();
    assert_eq!((&added["role"], &added["voter"]), (&json!("learner"), &json!(false)));
    assert_eq!(server.post(MEMBERS, FOUR).await.is(200).json()["voter"], true);
}

#[tokio::test]
async fn a_read_only_cluster_refuses_changes_and_serves_reads() {
    let server = Server::new().await;
    server.create("a", "1").await;
    let switch = async |body: &str| server.send("PUT", "/api/v1/cluster/read-only", &[], body).await.is(204);
    switch(r#"{"read_only":true}"#).await;
    let any = ("if-match", "*");
    let refused = server.put("a", any, r#"{"content":2}"#).await;
    refused.is_problem(503, "read_only");
    assert_eq!(refused.header("retry-after"), "1");
    assert_eq!(server.get(&format!("{CONFIGS}/a")).await.is(200).json()["content"], 1);
    assert_eq!(server.get("/api/v1/cluster").await.is(200).json()["read_only"], true);
    switch(r#"{"read_only":false}"#).await;
    server.put("a", any, r#"{"content":2}"#).await.is(200);
}

#[tokio::test]
async fn the_retention_of_the_audit_chain_is_read_and_set() {
    const PATH: &str = "/api/v1/cluster/audit-retention";
    let server = Server::new().await;
    let read = async || server.get(PATH).await.is(200).json();
    let set = async |days: &str| server.send("PUT", PATH, &[], &format!(r#"{{"age_days":{days}}}"#)).await;
    let cluster = server.get("/api/v1/cluster").await.is(200).json();
    assert_eq!(
        read().await,
        serde_json::json!({ "age_days": 90, "entries": cluster["revision"], "anchor": null })
    );
    server.test.clock.advance(91 * 24 * 60 * 60 * 1000);
    server.test.application.housekeeping.prune_audit().await.expect("pruned");
    let revision = &cluster["revision"];
    let head = &cluster["audit_head"];
    let anchor =
        serde_json::json!({ "revision": revision, "head": head, "created_at": "2026-01-01T00:00:00.000Z" });
    assert_eq!(read().await, serde_json::json!({ "age_days": 90, "entries": 1, "anchor": anchor }));
    for days in ["1", "36500", "null"] {
        set(days).await.is(204);
        assert_eq!(read().await["age_days"].to_string(), days);
    }
    for days in ["0", "36501", "18446744073709551615"] {
        assert_eq!(set(days).await.is_problem(422, "invalid_body")["field"], "age_days");
    }
    server.send("PUT", PATH, &[], "{}").await.is(422);
}

#[tokio::test]
async fn the_newest_format_version_is_activated_after_an_upgrade() {
    let server = Server::new().await;
    server.test.node.lower_version();
    let before = server.test.node.state().header().active_version;
    let activated = server.post("/api/v1/cluster/activation", "").await.is(200).json();
    let cluster = server.get("/api/v1/cluster").await.is(200).json();
    assert_eq!(activated["active_version"], cluster["active_version"]);
    assert_eq!(cluster["members"][0]["release"], "1.2.3");
    assert!(activated["active_version"].as_u64() > Some(before.into()), "{activated}");
}

#[tokio::test]
async fn errors_name_the_invalid_member_field() {
    let server = Server::new().await;
    let check = async |from: &str, to: &str, code: &str, field: &str| {
        let problem = server.post(MEMBERS, &FOUR.replace(from, to)).await.is_problem(422, code);
        assert_eq!(problem["field"], field, "{to}");
    };
    check("\"4\"", "\"0\"", "invalid_body", "id").await;
    check("\"4\"", "\"04\"", "invalid_body", "id").await;
    check("\"4\"", "4", "invalid_body", "id").await;
    check("\"n4\"", "\"N 4\"", "invalid_body", "name").await;
    check("h4:9080", "h4", "invalid_body", "peer_addr").await;
    check("http://h4", "ftp://h4", "invalid_body", "api_url").await;
    check("http://h4", &format!("http://{}", "h".repeat(256)), "invalid_body", "api_url").await;
    check("\"name\"", "\"nick\"", "unknown_field", "nick").await;
    server.send("DELETE", &format!("{MEMBERS}/x"), &[], "").await.is_problem(400, "invalid_name");
}

#[tokio::test]
async fn each_refused_membership_change_has_its_code() {
    let server = Server::new().await;
    let check = async |fault: MemberFault, status: u16, code: &str| {
        server.test.node.refuse_members(Some(fault));
        let problem = server.post(MEMBERS, FOUR).await;
        problem.is_problem(status, code);
        assert_eq!(problem.header("retry-after").is_empty(), status != 503 && code != "contended", "{code}");
    };
    check(MemberFault::Exists, 409, "member_exists").await;
    check(MemberFault::TooMany, 403, "quota_exceeded").await;
    check(MemberFault::Unreachable, 503, "member_unreachable").await;
    check(MemberFault::NotJoining, 409, "member_not_joining").await;
    check(MemberFault::Behind, 503, "member_behind").await;
    check(MemberFault::Busy, 409, "contended").await;
    check(MemberFault::Outdated, 409, "upgrade_incomplete").await;
    server.test.node.refuse_members(Some(MemberFault::QuorumAtRisk));
    server.send("DELETE", &format!("{MEMBERS}/1"), &[], "").await.is_problem(409, "quorum_at_risk");
    server.test.node.refuse_members(None);
    server.test.node.set_fault(Some(InjectedFault::OutcomeUnknownLost));
    server.post(MEMBERS, FOUR).await.is_problem(504, "outcome_unknown");
    server.test.node.set_fault(Some(InjectedFault::NoLeader));
    server.post(MEMBERS, FOUR).await.is_problem(503, "no_leader");
    server.get(MEMBERS).await.is(200);
}

#[tokio::test]
async fn leadership_is_transferred_only_to_a_suitable_member() {
    let server = Server::new().await;
    assert_eq!(server.post(TRANSFER, r#"{"to":"1"}"#).await.is(200).json()["leader_id"], "1");
    server.post(TRANSFER, "{}").await.is_problem(503, "no_successor");
    server.post(TRANSFER, r#"{"to":"one"}"#).await.is_problem(422, "invalid_body");
}

#[tokio::test]
async fn leadership_transfers_are_audited() {
    let server = Server::with_users().await;
    server.post(TRANSFER, "{}").await.is_problem(503, "no_successor");
    server.post(TRANSFER, r#"{"to":"1"}"#).await.is(200);
    let found = server.get("/api/v1/audit?action=member.lead").await.is(200).json();
    let items = found["items"].as_array().expect("items");
    let seen: Vec<_> =
        items.iter().map(|record| [&record["actor"], &record["resource"], &record["outcome"]]).collect();
    assert_eq!(seen, [[&json!("api-key:ak-admin"), &json!("1"), &json!("success")]]);
}

#[tokio::test]
async fn a_project_key_cannot_manage_members() {
    let server = Server::new().await;
    let body =
        r#"{"name":"k","permissions":["cluster:member:read","cluster:member:write","project:key:read"]}"#;
    let key = server.post("/api/v1/projects/demo/api-keys", body).await.is(201).json();
    let key = key["key"].as_str().expect("a secret").to_owned();
    let headers = [("x-api-key", key.as_str()), ("content-type", "application/json")];
    for (method, path, body) in [
        ("POST", MEMBERS, FOUR),
        ("DELETE", "/api/v1/cluster/members/4", ""),
        ("POST", TRANSFER, "{}"),
        ("GET", MEMBERS, ""),
    ] {
        let answer = server.raw(method, path, &headers, axum::body::Body::from(body)).await;
        answer.is_problem(403, "forbidden");
    }
    assert!(server.get(MEMBERS).await.is(200).json()["items"][1].is_null());
}
