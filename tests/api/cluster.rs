//! Cluster state, and permissions for membership changes.

use crate::fixture::{cluster, everywhere, project};
use serde_json::json;
use std::collections::BTreeSet;
use std::time::Duration;
use testkit::{EVENTUALLY, Metrics, Signal, until};

#[tokio::test]
async fn every_node_shows_the_same_cluster() {
    let cluster = cluster().await;
    // A busy member may miss the deadline of a probe, and a pause of the machine may cause an election.
    let views = until("all nodes reach all members and name one leader", EVENTUALLY, async || {
        let leader = cluster.leader().await;
        let mut views = Vec::new();
        for client in everywhere().await {
            let answer = client.get("/api/v1/cluster").send().await.is(200);
            let view = answer.json();
            assert_eq!(view["revision"], answer.revision());
            assert_eq!(view["audit_head"].as_str().map(str::len), Some(64));
            views.push(view);
        }
        let id = views[leader]["node_id"].clone();
        let agrees = |view: &serde_json::Value| {
            let members = view["members"].as_array().expect("members");
            let leaders: Vec<_> = members.iter().filter(|member| member["role"] == "leader").collect();
            members.iter().all(|member| member["reachable"] == true)
                && view["leader_id"] == id
                && leaders.len() == 1
                && leaders[0]["id"] == id
        };
        let is_agreed = views.iter().all(agrees);
        is_agreed.then_some(views)
    })
    .await;
    let ids: BTreeSet<_> =
        views.iter().map(|view| view["node_id"].as_str().expect("an id").to_owned()).collect();
    assert_eq!(ids.len(), 3);
    for view in &views {
        assert_eq!(view["cluster_id"], views[0]["cluster_id"]);
        let members = view["members"].as_array().expect("members");
        let shown: BTreeSet<_> =
            members.iter().map(|member| member["id"].as_str().expect("an id").to_owned()).collect();
        assert_eq!(shown, ids);
        assert!(members.iter().all(|member| member["voter"] == true), "{view}");
        let urls: BTreeSet<_> =
            members.iter().map(|member| member["api_url"].as_str().expect("a URL")).collect();
        assert_eq!(urls, (0..3).map(|at| cluster.node(at).url()).collect());
    }
}

const MEMBERS: &str = "/api/v1/cluster/members";
const WRITTEN_WITHIN: Duration = Duration::from_secs(20);
const TRANSFER: &str = "/api/v1/cluster/leadership-transfer";

#[tokio::test]
async fn the_list_of_members_equals_that_of_the_cluster_state() {
    for client in everywhere().await {
        let list = client.get(MEMBERS).send().await.is(200).json();
        let items = list["items"].as_array().expect("items").clone();
        let view = client.get("/api/v1/cluster").send().await.is(200).json();
        let of = |items: &[serde_json::Value], field: &str| -> Vec<String> {
            items.iter().map(|item| item[field].as_str().expect("a text").to_owned()).collect()
        };
        let members = view["members"].as_array().expect("members");
        for field in ["id", "name", "peer_addr", "api_url"] {
            assert_eq!(of(&items, field), of(members, field), "{field}");
        }
        assert_eq!(list["next_page_token"], "");
    }
}

#[tokio::test]
async fn a_node_writes_a_snapshot_on_request() {
    // Create a project, so that the state is not empty.
    let client = project().await.client;
    let written = async || {
        let metrics = client.get("/metrics").send().await.is(200);
        Metrics::parse(metrics.text()).sum("guardian_raft_snapshots_total", &[])
    };
    let before = written().await;
    client.post("/api/v1/cluster/snapshot").send().await.is(202);
    until("the snapshot is written", WRITTEN_WITHIN, async || (written().await > before).then_some(())).await;
}

#[tokio::test]
async fn only_platform_keys_can_change_members() {
    let project = project().await;
    let permissions = ["cluster:member:read", "cluster:member:write", "project:project:read"];
    let body = json!({ "name": "k", "permissions": permissions });
    let (_, scoped) = project.create_key(&body).await;
    let new =
        json!({ "id": "77", "name": "n77", "peer_addr": "127.0.0.1:1", "api_url": "http://127.0.0.1:2" });
    let own = project.client.get("/api/v1/cluster").send().await.json()["node_id"].clone();
    let own = own.as_str().expect("an id").to_owned();
    for (client, status, code) in
        [(scoped, 403, "forbidden"), (project.client.anonymous(), 401, "unauthenticated")]
    {
        client.get(MEMBERS).send().await.refused(status, code);
        client.post(MEMBERS).json(&new).send().await.refused(status, code);
        client.delete(&format!("{MEMBERS}/{own}")).send().await.refused(status, code);
        client.post(TRANSFER).json(&json!({ "to": own })).send().await.refused(status, code);
    }
}

#[tokio::test]
async fn the_log_filter_changes_while_the_node_runs() {
    let cluster = cluster().await;
    let path = "/api/v1/cluster/log-filter";
    let node = cluster.client(1);
    let filter = async || {
        let answer = node.get(path).send().await.is(200).json();
        answer["filter"].as_str().expect("a filter").to_owned()
    };
    let in_settings = filter().await;
    let other = format!("{in_settings},hyper=warn");
    node.put(path).json(&json!({ "filter": other })).send().await.is(200);
    assert_eq!(filter().await, other);
    cluster.node(1).signal(Signal::HUP).expect("the node runs");
    until("the settings apply again", EVENTUALLY, async || (filter().await == in_settings).then_some(()))
        .await;
}

#[tokio::test]
async fn invalid_members_are_refused() {
    let client = project().await.client;
    let list = client.get(MEMBERS).send().await.json();
    let there = list["items"][0].clone();
    let new =
        json!({ "id": "77", "name": "n77", "peer_addr": "127.0.0.1:1", "api_url": "http://127.0.0.1:2" });
    let with = |field: &str, value: &serde_json::Value| {
        let mut body = new.clone();
        body[field] = value.clone();
        body
    };
    for field in ["id", "name", "peer_addr", "api_url"] {
        client.post(MEMBERS).json(&with(field, &there[field])).send().await.refused(409, "member_exists");
        client
            .post(MEMBERS)
            .json(&with(field, &json!("no such thing")))
            .send()
            .await
            .refused(422, "invalid_body");
    }
    let same = json!({ "id": there["id"], "name": there["name"], "peer_addr": there["peer_addr"],
        "api_url": there["api_url"] });
    assert_eq!(client.post(MEMBERS).json(&same).send().await.is(200).json()["voter"], true);
    client.post(MEMBERS).json(&new).send().await.refused(503, "member_unreachable");
    client.delete(&format!("{MEMBERS}/0")).send().await.refused(400, "invalid_name");
    client.delete(&format!("{MEMBERS}/77")).send().await.refused(404, "member_not_found");
    client.post(TRANSFER).json(&json!({ "to": "77" })).send().await.refused(404, "member_not_found");
    client.post(TRANSFER).json(&json!({ "whom": "77" })).send().await.refused(422, "unknown_field");
}
