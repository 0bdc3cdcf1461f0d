//! The health function and the signals of the Rust client.

use super::fleet::{Operator, one_stage};
use super::instances::next;
use crate::shell::Shell;
use guardian_client::{InstanceClient, InstanceOptions, Selection};
use serde_json::json;
use std::future::ready;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::interval;

/// Accepts the next snapshot, and puts its document into `running`.
async fn take(instance: &mut InstanceClient, running: &watch::Sender<u32>) -> u32 {
    let snapshot = next(instance).await;
    running.send_replace(snapshot.get("web").expect("a number").expect("the config"));
    snapshot.accept();
    *running.borrow()
}

#[tokio::test]
async fn the_health_function_rejects_what_the_application_has_accepted() {
    let operator = Operator::of(&Shell::new().await).await;
    let revision = operator.set("web", json!(1)).await;
    let (running, pool) = watch::channel(0);
    let health = move || ready(if *pool.borrow() == 0 { Err("no pool") } else { Ok(()) });
    let options = InstanceOptions::new("web-1").health(health);
    let mut instance = operator.environment.instance(options, Selection::all()).await.expect("an instance");
    operator.sees_health("starting").await;
    take(&mut instance, &running).await;
    operator.sees_current(revision).await;

    let id = operator.roll_out_by(json!({"web": 0}), one_stage(100, 0)).await;
    assert_eq!(take(&mut instance, &running).await, 0);
    assert_eq!(take(&mut instance, &running).await, 1);
    assert!(operator.sees_end(id, "aborted").await.contains("the health check failed: no pool"));
    operator.sees_health("ok").await;

    // The aborted value is refused until the config has changed.
    let revision = operator.set("web", json!(2)).await;
    take(&mut instance, &running).await;
    operator.sees_current(revision).await;
    operator.set("web", json!(0)).await;
    take(&mut instance, &running).await;
    assert_eq!(operator.sees_health("failing").await["rejected"][0]["key"], "web");
    running.send_replace(1);
    assert_eq!(operator.sees_health("ok").await["state"], "current");
    instance.stopping();
    operator.sees("is stopping", |instance| instance["stopping"] == true).await;
}

#[tokio::test]
async fn an_error_rate_alone_stops_a_rollout() {
    let operator = Operator::of(&Shell::new().await).await;
    operator.set("web", json!(0)).await;
    let harmed = watch::Sender::new(0);
    let mut tasks = JoinSet::new();
    for id in ["a", "b", "c"] {
        let options = InstanceOptions::new(id).service("shop");
        let mut instance =
            operator.environment.instance(options, Selection::all()).await.expect("an instance");
        let harmed = harmed.clone();
        tasks.spawn(async move {
            let mut traffic = interval(Duration::from_millis(50));
            let mut bad_of_ten = 0;
            loop {
                tokio::select! {
                    snapshot = instance.next() => {
                        bad_of_ten = snapshot.get("web").expect("a number").expect("the config");
                        harmed.send_modify(|count| *count += u32::from(bad_of_ten > 0));
                        snapshot.accept();
                    }
                    _ = traffic.tick() => (0..10).for_each(|at| instance.observe("checkouts", at >= bad_of_ten)),
                }
            }
        });
    }
    operator.sees_healthy(3).await;
    let id = operator.roll_out_by(json!({"web": 5}), one_stage(10, 600)).await;
    operator.sees_end(id, "aborted").await;
    let detail = operator.request(id).await["rollout"]["detail"].to_string();
    assert!(detail.contains("checkouts"), "{detail}");
    assert_eq!(*harmed.borrow(), 1);
}
