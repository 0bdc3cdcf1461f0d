//! Users on real nodes with a shared database: sign-in, invitation, roles, refusals, and their audit records.

use crate::fixture::{BOOTSTRAP_TOKEN, admin, cluster, everywhere, project};
use serde_json::{Value, json};
use testkit::{Answer, EVENTUALLY, Project, TestClient, until, wait_applied};
use tokio::sync::OnceCell;

const PASSWORD: &str = "seven quiet otters by the river";
static FIRST: OnceCell<()> = OnceCell::const_new();

async fn post(client: &TestClient, path: &str, body: &Value) -> Answer {
    client.post(path).json(body).send().await
}

/// Signs in at this node; returns the response and a client with the access token.
async fn sign_in(node: &TestClient, email: &str) -> (Value, TestClient) {
    let body = json!({ "email": email, "password": PASSWORD, "device": "test" });
    let signed = post(&node.anonymous(), "/api/v1/auth/login", &body).await.is(200).json();
    let client = node.with_key(signed["access_token"].as_str().expect("a token"));
    (signed, client)
}

/// The first administrator, signed in.
pub async fn root() -> TestClient {
    let node = admin().await;
    FIRST
        .get_or_init(async || {
            let body = json!({ "token": BOOTSTRAP_TOKEN, "email": "root@example.org", "name": "Root",
                "password": PASSWORD });
            post(&node.anonymous(), "/api/v1/auth/bootstrap", &body).await.is(201);
            let again = post(&node.anonymous(), "/api/v1/auth/bootstrap", &body).await;
            again.refused(403, "registration_closed");
        })
        .await;
    sign_in(&node, "root@example.org").await.1
}

/// Invites and registers a user with a role in the project; returns the id.
async fn invited(root: &TestClient, project: &Project, email: &str, role: &str) -> String {
    let body = json!({ "email": email, "role": { "role": role, "project": project.name } });
    let invitation = post(root, "/api/v1/invitations", &body).await.is(201).json();
    let body = json!({ "email": email, "name": "Somebody", "password": PASSWORD,
        "invitation": invitation["token"] });
    let user = post(&root.anonymous(), "/api/v1/auth/register", &body).await.is(201).json();
    post(&root.anonymous(), "/api/v1/auth/register", &body).await.refused(403, "registration_closed");
    user["id"].as_str().expect("an id").to_owned()
}

#[tokio::test]
async fn a_change_of_role_takes_effect_at_once_on_every_node() {
    let root = root().await;
    let project = project().await;
    project.create_config("a", &json!(1)).await;
    let id = invited(&root, &project, "ed@example.org", "editor").await;
    let (_, ed) = sign_in(&everywhere().await[1], "ed@example.org").await;
    project.through(ed.clone()).write("a", &json!(2)).await;
    let shown = project.read("a").await;
    assert_eq!(shown["updated_by"], format!("user:{id}"));
    // An editor may read neither the members nor another project.
    ed.get(&project.path("/members")).send().await.refused(403, "forbidden");
    let other = crate::fixture::project().await;
    ed.get(&other.path("")).send().await.refused(403, "forbidden");
    let path = project.path(&format!("/members/{id}"));
    root.put(&path).json(&json!({ "role": "viewer" })).send().await.is(200);
    // The role change is committed, so each node refuses the old token as soon as it has applied the change.
    let revision = project.client.get(&project.config("a")).send().await.is(200).revision();
    for node in everywhere().await {
        wait_applied(&node, revision).await;
        let old = node.with_key(ed.key().expect("a token"));
        old.get(&project.config("a?consistency=stale")).send().await.refused(401, "unauthenticated");
    }
    let (_, vi) = sign_in(&everywhere().await[2], "ed@example.org").await;
    let own = project.through(vi.clone());
    assert_eq!(own.read("a").await["content"], 2);
    let put = vi.put(&own.config("a")).if_any().json(&json!({ "content": 3 }));
    put.send().await.refused(403, "forbidden");

    // Sign-ins, changes and refusals are in one audit chain.
    let wanted = ["auth.login", "auth.register", "config.put"];
    let mine = format!("/api/v1/audit?actor=user:{id}&page_size=1000");
    until("the audit to contain the changes", EVENTUALLY, async || {
        let records = root.get(&mine).send().await.is(200).json();
        let actions: Vec<_> =
            records["items"].as_array()?.iter().filter_map(|record| record["action"].as_str()).collect();
        let refused = records["items"].as_array()?.iter().any(|record| record["outcome"] == "denied");
        (refused && wanted.iter().all(|action| actions.contains(action))).then_some(())
    })
    .await;
    assert_eq!(root.get("/api/v1/audit/verification").send().await.is(200).json()["intact"], true);
    let of_project = until("the nodes to store the addresses", EVENTUALLY, async || {
        let page = root.get(&project.path("/audit?action=config.put")).send().await.is(200).json();
        page["items"].as_array()?.iter().all(|record| record["address"] != "").then_some(page)
    })
    .await;
    assert_eq!(of_project["items"].as_array().map(Vec::len), Some(2), "each change once: {of_project}");
    for record in of_project["items"].as_array().expect("records") {
        assert_eq!(record["address"], "127.0.0.1", "{record}");
        assert_eq!(record["trace_id"].as_str().map(str::len), Some(32), "{record}");
    }
}

#[tokio::test]
async fn concurrent_refreshes_share_a_successor_and_reuse_ends_the_session() {
    let root = root().await;
    let project = project().await;
    invited(&root, &project, "ria@example.org", "viewer").await;
    let nodes = everywhere().await;
    let (signed, _) = sign_in(&nodes[0], "ria@example.org").await;
    let first = signed["refresh_token"].clone();
    let refresh = |node: TestClient, token: Value| async move {
        post(&node.anonymous(), "/api/v1/auth/refresh", &json!({ "refresh_token": token })).await
    };
    let many = (0..50).map(|n| tokio::spawn(refresh(nodes[n % nodes.len()].clone(), first.clone())));
    let mut next = Vec::new();
    for answer in many.collect::<Vec<_>>() {
        let answer = answer.await.expect("a response").is(200).json();
        next.push(answer["refresh_token"].as_str().expect("a token").to_owned());
    }
    next.sort_unstable();
    next.dedup();
    assert_eq!(next.len(), 1, "one successor for all retries of the client within the grace period");
    let second = refresh(nodes[1].clone(), json!(next[0])).await.is(200).json();
    // The first token is two refreshes old. Its reuse indicates that it was copied, so the session ends.
    refresh(nodes[2].clone(), first).await.refused(401, "session_over");
    refresh(nodes[0].clone(), second["refresh_token"].clone()).await.refused(401, "session_over");
    let old = nodes[1].with_key(second["access_token"].as_str().expect("a token"));
    until("the node to apply the change", EVENTUALLY, async || {
        (old.get("/api/v1/auth/me").send().await.status == 401).then_some(())
    })
    .await;
}

#[tokio::test]
async fn failed_sign_ins_do_not_reveal_accounts() {
    let root = root().await;
    let answers = async |email: &str| {
        let body = json!({ "email": email, "password": "not the password at all" });
        let mut problem =
            post(&root.anonymous(), "/api/v1/auth/login", &body).await.refused(401, "sign_in_failed");
        problem["instance"] = json!("");
        problem
    };
    assert_eq!(answers("root@example.org").await, answers("nobody@example.org").await);
}

#[tokio::test]
async fn the_last_administrator_cannot_be_removed() {
    let root = root().await;
    let me = root.get("/api/v1/auth/me").send().await.is(200).json();
    let id = me["user"]["id"].as_str().expect("an id");
    let user = format!("/api/v1/users/{id}");
    root.delete(&user).send().await.refused(422, "invalid_body");
    admin().await.delete(&user).send().await.refused(409, "last_administrator");
    let by_key = admin().await.delete(&format!("/api/v1/members/{id}")).send().await;
    by_key.refused(409, "last_administrator");
}

#[tokio::test]
async fn secrets_and_documents_are_in_no_logs_metrics_or_other_responses() {
    let root = root().await;
    let project = project().await;
    let document = "a text that is only in documents";
    project.create_schema("s", &json!({ "type": "object" })).await;
    project.create_bound("a", "s", &json!({ "text": document })).await;
    let put = |body: String| project.client.put(&project.config("a")).if_any().text("application/json", body);
    put(format!("{{\"content\":\"{document}\"}}")).send().await.refused(422, "validation_failed");
    put(format!("{{\"content\":\"{document}")).send().await.is(400);
    let (signed, _) = sign_in(&admin().await, "root@example.org").await;
    let secrets = [
        document,
        PASSWORD,
        BOOTSTRAP_TOKEN,
        signed["refresh_token"].as_str().expect("a token"),
        signed["access_token"].as_str().expect("a token"),
        cluster().await.admin_key(),
    ];
    let metrics = root.get("/metrics").send().await.is(200).text().to_owned();
    let users = root.get("/api/v1/users").send().await.is(200).text().to_owned();
    let audit = root.get("/api/v1/audit?page_size=1000").send().await.is(200).text().to_owned();
    for at in 0..cluster().await.size() {
        let log = cluster().await.node(at).log_text();
        for (what, text) in [("log", &log), ("metrics", &metrics), ("users", &users), ("audit", &audit)] {
            for secret in secrets {
                assert!(!text.contains(secret), "{what} of node {at}");
            }
        }
    }
    assert!(metrics.contains("guardian_sign_ins_total{outcome=\"success\"}"), "{metrics}");
}
