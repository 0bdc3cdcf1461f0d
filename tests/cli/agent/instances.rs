//! The Rust client as an instance.

use super::fleet::Operator;
use super::link::{Link, Network};
use super::machine::Machine;
use crate::dev_cluster::cluster;
use crate::shell::Shell;
use guardian_client::{Client, InstanceClient, InstanceOptions, InstanceSnapshot, Selection, SnapshotState};
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use testkit::{DevCluster, EVENTUALLY, until};
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

#[path = "../../../crates/client/examples/instance.rs"]
#[expect(dead_code, reason = "its main function is not used here")]
mod example;

pub async fn next(instance: &mut InstanceClient) -> InstanceSnapshot {
    timeout(EVENTUALLY, instance.next()).await.expect("a snapshot")
}

fn documents(state: &SnapshotState) -> Value {
    state.iter().map(|(key, item)| (key, item.content.parse::<Value>().expect("JSON"))).collect()
}

#[tokio::test]
async fn the_example_runs_only_the_limits_that_it_accepts() {
    let operator = Operator::of(&Shell::new().await).await;
    let revision = operator.set("limits", json!({"max_items": 20})).await;
    let applied = watch::Sender::new(Vec::new());
    let (stop, stopped) = oneshot::channel();
    let apply = |limit| applied.send_modify(|applied| applied.push(limit));
    let serve = example::serve(operator.environment.clone(), "web-1", apply, async {
        stopped.await.expect("a stop");
    });
    let operate = async {
        operator.sees_current(revision).await;
        let id = operator.roll_out(json!({"limits": {"max_items": 201}})).await;
        assert_eq!(operator.sees_candidate(id, "rejected").await, "max_items must be between 1 and 200");
        operator.step(id, "abort").await;
        let id = operator.roll_out(json!({"limits": {"max_items": 30}})).await;
        operator.sees_candidate(id, "applied").await;
        operator.finish(id).await;
        operator.sees("is on stable", |instance| instance["changes"].is_null()).await;
        operator.set("limits", json!("many")).await;
        let instance = operator.sees("rejects", |instance| instance["state"] == "rejected").await;
        assert_eq!(instance["rejected"][0]["key"], "limits");
        stop.send(()).expect("it runs");
    };
    tokio::join!(serve, operate).0.expect("the example");
    operator.sees_nobody().await;
    assert_eq!(*applied.borrow(), [20, 20, 30, 30]);
}

#[tokio::test]
async fn a_later_rejection_brings_stable_back_without_a_node_and_spares_an_older_candidate() {
    let cluster = DevCluster::start().await;
    let shell = Shell::in_new_project(&cluster);
    let operator = Operator::in_cluster(&cluster, &shell);
    let link = Link::to(cluster.url(1)).await;
    for key in ["a", "b", "c"] {
        operator.set(key, json!(1)).await;
    }
    let client = Client::builder().endpoints([&link.url]).api_key(cluster.api_key()).build();
    let environment = client.expect("a client").environment(shell.variable("GUARDIAN_PROJECT"), "default");
    let mut instance =
        environment.instance(InstanceOptions::new("web-1"), Selection::all()).await.expect("a watch");
    let stable = next(&mut instance).await;
    stable.accept();
    operator.sees_current(stable.revision()).await;

    let first = operator.roll_out(json!({"a": 2, "b": null})).await;
    let snapshot = next(&mut instance).await;
    assert_eq!((snapshot.candidates(), documents(&snapshot)), (&[first][..], json!({"a": 2, "c": 1})));
    assert_eq!(documents(snapshot.stable()), documents(&stable));
    snapshot.accept();
    let second = operator.roll_out(json!({"c": 3})).await;
    let both = next(&mut instance).await;
    assert_eq!(both.candidates(), [first, second]);
    both.reject("no 3");
    let snapshot = next(&mut instance).await;
    assert_eq!((snapshot.candidates(), documents(&snapshot)), (&[first][..], json!({"a": 2, "c": 1})));
    snapshot.accept();
    assert_eq!(operator.sees_candidate(second, "rejected").await, "no 3");
    operator.sees_candidate(first, "applied").await;

    link.set(Network::Closed);
    snapshot.reject("it crashed");
    assert_eq!(documents(&*next(&mut instance).await), documents(&stable));
    link.lead_to(cluster.url(2));
    assert_eq!(operator.sees_candidate(first, "rejected").await, "it crashed");
    // The new connection offers the candidates again, and they stay rejected.
    operator.set("d", json!(4)).await;
    assert_eq!(documents(&*next(&mut instance).await), json!({"a": 1, "b": 1, "c": 1, "d": 4}));
}

#[tokio::test]
async fn an_instance_without_the_permission_is_told_once_and_goes_on_reading() {
    let shell = Shell::new().await;
    let operator = Operator::of(&shell).await;
    let created: Value = serde_json::from_str(
        &shell.run_line("api-key create reader --permission config:document:read -o json").ok(),
    )
    .expect("JSON");
    let reports = Arc::new(AtomicUsize::new(0));
    let notices = watch::Sender::new(Vec::new());
    let counter = reports.clone();
    let collector = notices.clone();
    let client = Client::builder().endpoints([cluster().await.url(0)]).on_attempt(move |attempt| {
        counter.fetch_add(usize::from(attempt.path.ends_with("/instances/web-1")), Ordering::Relaxed);
    });
    let client = client.api_key(created["key"].as_str().expect("the key")).build().expect("a client");
    let environment = client.environment(shell.variable("GUARDIAN_PROJECT"), "default");
    let options = InstanceOptions::new("web-1")
        .on_notice(move |text| collector.send_modify(|all| all.push(text.to_owned())));
    // The node may not know the new key yet.
    let start = async || environment.instance(options.clone(), Selection::all()).await.ok();
    let mut instance = until("the watch opens", EVENTUALLY, start).await;
    next(&mut instance).await.accept();
    for value in 0..3 {
        let before = reports.load(Ordering::Relaxed);
        operator.set("web", json!(value)).await;
        let snapshot = next(&mut instance).await;
        assert_eq!(documents(&snapshot), json!({"web": value}));
        snapshot.accept();
        until("it reports", EVENTUALLY, async || (reports.load(Ordering::Relaxed) > before).then_some(()))
            .await;
    }
    let notices = notices.borrow();
    assert!(
        matches!(&notices[..], [one] if one.contains("fleet:instance:report") && one.contains("--for-instance")),
        "{notices:?}"
    );
}

#[tokio::test]
async fn a_revoked_key_takes_the_client_and_the_agent_back_to_stable() {
    let mut machine = Machine::new("[instance]\n[[file]]\nkey = 'web'\npath = 'web.json'\n").await;
    let operator = Operator::of(&machine.shell).await;
    operator.set("web", json!(1)).await;
    let created = machine.shell.run_line("api-key create hosts --for-instance -o json").ok();
    let created: Value = serde_json::from_str(&created).expect("JSON");
    let key = created["key"].as_str().expect("the key");
    machine.shell.write("agent.key", key);
    machine.shell.write("agent.toml", machine.text("agent.toml").replace("admin.key", "agent.key"));
    let client =
        Client::builder().endpoints([cluster().await.url(0)]).api_key(key).build().expect("a client");
    let environment = client.environment(machine.shell.variable("GUARDIAN_PROJECT"), "default");
    let start = async || environment.instance(InstanceOptions::new("web-1"), Selection::all()).await.ok();
    let mut instance = until("the watch opens", EVENTUALLY, start).await;
    next(&mut instance).await.accept();
    operator.sees_current(1).await;
    machine.start();
    let both =
        async || (machine.shell.run_line("instance list -o name").ok().lines().count() == 2).then_some(());
    until("the agent reports too", EVENTUALLY, both).await;
    operator.roll_out(json!({"web": 2})).await;
    let candidate = next(&mut instance).await;
    assert_eq!(documents(&candidate), json!({"web": 2}));
    // At the pace, the agent may have to wait for this answer.
    candidate.accept();
    machine.has("web.json", "2\n").await;
    machine.shell.run(&["api-key", "revoke", created["id"].as_str().expect("an id")]).ok();
    assert_eq!(documents(&*next(&mut instance).await), json!({"web": 1}));
    machine.has("web.json", "1\n").await;
}
