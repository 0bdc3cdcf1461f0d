//! Rollouts and the fleet on nodes of their own: what they announce, the limits, and an operator's bad days.

use crate::change_fixture::{READ, each};
use crate::fleet_fixture::{Farm, INSTANCES, assert_mentions, zone_held};
use crate::protection_paths::put;
use axum::{Router, routing};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;
use testkit::{EVENTUALLY, Options, Project, TestCluster, until};

fn options(nodes: usize, settings: &[(&str, &str)]) -> Options {
    let settings = settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    Options { nodes, settings, ..Options::default() }
}

/// An endpoint on loopback. Returns its URL and the bodies that it has received.
async fn endpoint() -> (String, Arc<Mutex<Vec<Value>>>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("http://{}/", listener.local_addr().expect("an address"));
    let received = Arc::new(Mutex::new(Vec::new()));
    let bodies = received.clone();
    let receive = move |body: String| {
        bodies.lock().push(serde_json::from_str(&body).expect("JSON"));
        std::future::ready(())
    };
    tokio::spawn(axum::serve(listener, Router::new().route("/", routing::post(receive))).into_future());
    (url, received)
}

#[tokio::test]
async fn steps_and_contracts_reach_webhooks_and_reports_cost_no_revision() {
    let node = TestCluster::with(options(1, &[("egress.allow", "127.0.0.1/32")])).await;
    let farm = Farm::on(node.clients()).await;
    let before = farm.desk.get("").await.revision();
    let (canary, other) = farm.pair().await;
    other.leaves().await;
    other.booted("second").report(json!({})).await;
    assert_eq!(farm.desk.get("").await.revision(), before);

    let (url, received) = endpoint().await;
    let events = ["rollout.*", "contract.*", "change.abort", "alert.open"];
    farm.desk.post("/webhooks").json(&json!({ "url": url, "events": events })).send().await.is(201);
    let plan = json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 0, "manual": true }] });
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    for verb in ["pause", "resume", "advance"] {
        farm.desk.act(&request, verb).send().await.is(200);
    }
    assert_eq!(other.sees().await["own"], 1, "a released stage still waits for its cohort");
    canary.applies(&request).await;
    farm.reaches(&request, 2).await;
    canary.rejects(&request, "too much").await;
    farm.ends(&request, "aborted").await;
    let contract = "/environments/prod/configs/own/contracts/proxy";
    farm.desk.set(contract, &json!({ "schema": true })).send().await.is(200);
    farm.desk.delete(contract).send().await.is(204);

    let mut events = until("the events are delivered", EVENTUALLY, async || {
        let events = received.lock().clone();
        events.iter().any(|event| event["type"] == "contract.delete").then_some(events)
    })
    .await;
    // Delivery is at least once.
    events.dedup();
    let alert = farm.alerts("rollout_aborted").await[0]["id"].take();
    events.retain(|event| event["type"] != "alert.open" || event["data"]["alert"] == alert);
    let expected = "rollout.start rollout.stage rollout.pause rollout.resume rollout.release rollout.stage \
                    change.abort alert.open contract.register contract.delete";
    assert_eq!(each(&json!(events), "type"), expected.split_whitespace().collect::<Value>());
    for event in &events[..7] {
        assert_eq!(
            json!([event["data"]["change_request"], event["data"]["environments"]]),
            json!([1, ["prod"]]),
            "{event}"
        );
    }
    assert_mentions(&events[6]["data"]["reason"], &["canary"]);
    assert_eq!(json!([events[8]["data"]["environment"], events[8]["data"]["key"]]), json!(["prod", "own"]));
}

#[tokio::test]
async fn a_read_only_cluster_still_aborts_and_a_restore_revives_no_rollout() {
    let old = TestCluster::with(options(1, &[])).await;
    let farm = Farm::on(old.clients()).await;
    let (canary, other) = farm.pair().await;
    let stopped = farm.roll(&[put("prod", "new", 2)], zone_held()).await;
    canary.applies(&stopped).await;
    let rejected = farm.roll_own().await;
    let contract = "/environments/prod/configs/own/contracts/proxy";
    farm.desk.set(contract, &json!({ "schema": { "type": "object" } })).send().await.is(200);
    let file = old.home().join("state.backup").display().to_string();
    let mut backup = std::process::Command::new(testkit::guardian());
    backup.args(["cluster", "backup", "--to", &file]).env_clear().env("HOME", old.home());
    let output =
        backup.env("GUARDIAN_SERVER", old.node(0).url()).env("GUARDIAN_TOKEN", old.admin_key()).output();
    assert!(output.as_ref().is_ok_and(|output| output.status.success()), "{output:?}");

    old.client(0).put("/api/v1/cluster/read-only").json(&json!({ "read_only": true })).send().await.is(204);
    assert_eq!(canary.sees().await, json!({ "new": 2, "own": 2, "shared": 1 }));
    canary.follows().await;
    assert_eq!(farm.in_phase(&rejected, "blocked").await["stage"], 1);
    assert_eq!(other.sees().await["own"], 1);
    canary.rejects(&rejected, "no").await;
    farm.ends(&rejected, "aborted").await;
    farm.abort(&stopped).await;
    assert_eq!(canary.sees().await, json!({ "own": 1, "shared": 1 }));
    old.kill(0);

    let new =
        TestCluster::with(Options { restore: vec!["--from".to_owned(), file], ..options(1, &[]) }).await;
    let desk = farm.desk.by(&new.client(0));
    for request in [&rejected, &stopped] {
        let found = desk.change(request).await;
        assert_eq!(found["state"], "aborted");
        assert_mentions(&found["reason"], &["restore"]);
    }
    let canary = crate::fleet_fixture::FarmHost { desk: desk.clone(), ..canary };
    assert_eq!(canary.sees().await, json!({ "own": 1, "shared": 1 }));
    desk.put("prod/own", &json!("no object"), "").send().await.refused(422, "contract_violated");
    desk.put("prod/own", &json!({ "n": 3 }), "").send().await.is(200);
}

#[tokio::test]
async fn without_a_quorum_candidates_are_served_and_a_rejection_aborts_afterwards() {
    let cluster = TestCluster::with(options(3, &[])).await;
    let farm = Farm::on(cluster.clients()).await;
    let (canary, other) = farm.pair().await;
    let request = farm.roll_own().await;
    let revision = canary.list().await.revision();
    cluster.kill(1);
    cluster.kill(2);
    for (host, n) in [(&canary, 2), (&other, 1)] {
        assert_eq!(host.read("own?consistency=stale").send().await.is(200).json()["content"]["n"], n);
    }
    let rejection = json!({ "changes": [{ "id": request["id"], "state": "rejected", "reason": "no" }] });
    canary.send(revision, rejection).await.is(204);
    let list = until("the node misses its peers", EVENTUALLY, async || {
        Some(farm.desk.get(INSTANCES).await.is(200).json()).filter(|list| list["complete"] == false)
    })
    .await;
    assert_eq!(each(&list["items"], "state"), json!(["rejected", "current"]));

    // The restarted nodes have lost their tables, and either may become the leader.
    cluster.restart_together([1, 2]).await;
    for desk in farm.desks() {
        until("the node knows the abort and the fleet", EVENTUALLY, async || {
            let found = desk.get("/changes/1?brief=true").await;
            let fleet = desk.get(INSTANCES).await;
            (found.json()["state"] == "aborted" && fleet.json()["items"][1]["id"] == "other").then_some(())
        })
        .await;
    }
}

#[tokio::test]
async fn a_stage_waits_for_a_canary_whose_rejection_is_held_up_at_its_node() {
    let cluster = TestCluster::with(options(3, &[])).await;
    let leader = cluster.leader().await;
    let farm = Farm::on((0..3).map(|at| cluster.client((leader + at) % 3)).collect()).await;
    let (canary, other) = farm.pair().await;
    let canary = canary.at(&farm.nodes[1].clone().timeout(EVENTUALLY));
    let plan = json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 1 }] });
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    let revision = canary.list().await.revision();
    canary.applies(&request).await;
    farm.once(&request, "the leader knows", |found| found["rollout"]["counts"]["applied"] == 1).await;

    cluster.pause((leader + 1) % 3);
    let rejection = json!({ "changes": [{ "id": request["id"], "state": "rejected", "reason": "late" }] });
    let held = async {
        let is_held =
            |found: &Value| found["rollout"]["detail"].to_string().contains("after the bake: canary");
        farm.once(&request, "the bake is over", is_held).await;
        assert_eq!(other.sees().await["own"], 1);
        cluster.resume((leader + 1) % 3);
    };
    tokio::join!(canary.send(revision, rejection), held).0.is(204);
    assert_eq!(farm.ends(&request, "aborted").await["stage"], 1);
}

#[tokio::test]
async fn a_new_cluster_counts_the_requests_of_a_key_on_all_nodes_together() {
    let cluster = TestCluster::with(options(2, &[("limits.watch_open_per_second", "1")])).await;
    let project = Project::create(cluster.client(0)).await;
    let new_key = async || {
        let key = project.key_with(&[READ]).await.client;
        cluster.wait_applied(1, project.client.get(&project.path("")).send().await.revision()).await;
        [0, 1].map(|at| cluster.client(at).with_key(key.key().expect("a key")))
    };
    // A limit for each node never refuses the first request of a key there, however slow the machine is.
    let refusal = until("the second node knows what the first has admitted", EVENTUALLY, async || {
        let [first, second] = new_key().await;
        first.get(&project.watched("")).watch().await;
        tokio::time::sleep(Duration::from_millis(300)).await;
        second.get(&project.watched("")).try_watch().await.err()
    })
    .await;
    assert_eq!(refusal.message, "429 rate_limited");
    new_key().await[1].get(&project.watched("")).watch().await;
}
