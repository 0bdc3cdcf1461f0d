//! An agent in the rollout of a changed secret.

use super::{PERMISSION, assert_no_leak, database, file, machine, seal};
use crate::agent::link::Network;
use crate::dev_cluster::cluster;
use guardian_client::{CallPrecondition, ProposalOptions};
use serde_json::json;

const APPLICATION: &str = r#"
[instance]
health = ["sh", "-c", "! grep sick db.json"]

[[file]]
key = "db"
path = "db.json"
check = ["test", "!", "-e", "crashed"]
"#;

#[tokio::test]
async fn a_changed_secret_is_tried_taken_back_and_applied() {
    let (mut machine, operator) = machine(APPLICATION, true).await;
    let revision = seal(&operator, "db", "hunter1").await;
    machine.start();
    operator.sees_current(revision).await;
    let id = operator.roll_out(json!({"db": database("hunter-sick")})).await;
    assert!(operator.sees_candidate(id, "rejected").await.ends_with(r#"{"password":"***"}"#));
    machine.has("db.json", &file("hunter1")).await;
    machine.has_copy_with(&["rejections"]).await;
    assert_no_leak(&machine, &operator).await;
    operator.step(id, "abort").await;

    let id = operator.roll_out(json!({"db": database("hunter2")})).await;
    operator.sees_candidate(id, "applied").await;
    assert_eq!(machine.text("db.json"), file("hunter2"));
    assert_no_leak(&machine, &operator).await;
    operator.finish(id).await;
    machine.has_copy_with(&[r#""version":2"#]).await;
    assert_eq!(machine.text("db.json"), file("hunter2"));
    assert_no_leak(&machine, &operator).await;
}

#[tokio::test]
async fn after_a_kill_the_stable_secret_returns_with_a_node_and_without_a_check() {
    let (mut machine, operator) = machine(APPLICATION, true).await;
    let revision = seal(&operator, "db", "hunter1").await;
    machine.start();
    operator.sees_current(revision).await;
    machine.has_copy_with(&["db.json"]).await;
    let id = operator.roll_out(json!({"db": database("hunter2")})).await;
    operator.sees_candidate(id, "applied").await;
    machine.kill();
    operator.step(id, "abort").await;
    machine.shell.write("crashed", "");
    machine.link.set(Network::Closed);
    machine.start();
    machine.is_in("db.json", "rejected", "secrets_not_stored").await;
    assert_eq!(machine.text("db.json"), file("hunter2"));
    machine.link.lead_to(cluster().await.url(0));
    machine.has("db.json", &file("hunter1")).await;
}

#[tokio::test]
async fn a_candidate_with_the_first_secret_needs_the_permission() {
    for may_reveal in [true, false] {
        let (mut machine, operator) = machine(APPLICATION, may_reveal).await;
        let revision = operator.set("db", database("plain")).await;
        machine.start();
        operator.sees_current(revision).await;
        let plan = json!({"stages": [{"bake_seconds": 0, "manual": true}], "abort_after_failures": 2});
        let plan = serde_json::from_value(plan).expect("a plan");
        let options = ProposalOptions::default().plan(plan);
        let put =
            operator.environment.put("db", &database("hunter1"), CallPrecondition::Any).secret("/password");
        let id = put.propose(&options).await.expect("a request").expect("a change").id;
        operator.step(id, "apply").await;
        if may_reveal {
            machine.has("db.json", &file("hunter1")).await;
        } else {
            assert!(operator.sees_candidate(id, "rejected").await.contains(PERMISSION));
            assert_eq!(machine.text("db.json"), file("plain"));
        }
        operator.step(id, "abort").await;
        machine.has("db.json", &file("plain")).await;
        machine.is_in("db.json", "applied", "").await;
    }
}
