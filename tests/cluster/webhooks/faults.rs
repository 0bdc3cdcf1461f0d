//! No event is lost, and none overtakes another, when an endpoint or the leader fails.

use super::endpoint::Endpoint;
use super::{Hook, metrics, options, summaries, text};
use serde_json::{Value, json};
use std::process::Command;
use testkit::{EVENTUALLY, Options, ProcessClock, Project, TestCluster, guardian, until};

/// The summaries of the creation of the configs `k0`, `k1` and so on.
fn puts(count: usize) -> Vec<String> {
    (0..count).map(|n| format!("config.put default k{n}")).collect()
}

/// Creates the config `k<n>`, also across an election.
async fn put(project: &Project, n: usize) {
    until("the config is created", EVENTUALLY, async || {
        let answer = super::put(project, "default", &format!("k{n}"), "").await;
        // 412: an interrupted attempt has created it.
        assert!(answer.is_interrupted() || matches!(answer.status, 201 | 412), "{}", answer.text());
        (!answer.is_interrupted()).then_some(())
    })
    .await;
}

/// Waits until the endpoint has accepted the event of the last of `count` configs, and asserts that it has all.
async fn expect_puts(hook: &Hook, count: usize) {
    let events = hook.endpoint.events_through(&format!("k{}", count - 1)).await;
    assert_eq!(summaries(&events), puts(count));
}

async fn open_alerts(project: &Project) -> Vec<Value> {
    project.all(&project.path("/alerts?state=open")).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hanging_endpoint_and_a_killed_leader_delay_only_their_own_events() {
    let cluster = TestCluster::with(options(3)).await;
    let project = Project::create(cluster.client(0)).await;
    let hanging = Hook::create(&project, Endpoint::hanging(), json!({})).await;
    let healthy = Hook::create(&project, Endpoint::up(), json!({})).await;
    put(&project, 0).await;
    let waiting = async || {
        let last = async || hanging.endpoint.received().pop().filter(|last| last.pending.strong_count() > 0);
        until("a request waits for its response", EVENTUALLY, last).await
    };

    // A write and its delivery to the other endpoint happen within one attempt at the hanging endpoint.
    let attempt = waiting().await;
    put(&project, 1).await;
    expect_puts(&healthy, 2).await;
    assert!(
        attempt.pending.strong_count() > 0,
        "the other endpoint gets its events only between two attempts"
    );

    let interrupted = waiting().await;
    let leader = cluster.leader().await;
    cluster.kill(leader);
    let project = project.through(cluster.client((leader + 1) % 3));
    for n in 2..5 {
        put(&project, n).await;
    }
    expect_puts(&healthy, 5).await;
    until("the killed leader's connection ends", EVENTUALLY, async || {
        (interrupted.pending.strong_count() == 0).then_some(())
    })
    .await;
    waiting().await;
    assert!(
        hanging.endpoint.received().iter().all(|delivery| delivery.id() == interrupted.id()),
        "the first event comes first"
    );
    hanging.endpoint.respond(204);
    expect_puts(&hanging, 5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_endpoint_may_be_down_for_hours_but_not_for_three_days() {
    let Some(clock) = ProcessClock::new("webhooks that fail for a long time") else { return };
    let cluster = TestCluster::with(Options { env: clock.variables(), ..options(1) }).await;
    let project = Project::create(cluster.client(0)).await;
    let filter = || json!({ "events": ["config.*"] });
    let hours = Hook::create(&project, Endpoint::down(), filter()).await;
    let days = Hook::create(&project, Endpoint::down(), filter()).await;
    let healthy = Hook::create(&project, Endpoint::up(), filter()).await;
    put(&project, 0).await;
    let first = hours.attempts("an attempt fails", |all| !all.is_empty()).await.pop().expect("an attempt");
    assert!(text(&first["error"]).ends_with("connection refused"), "{first}");
    days.attempts("an attempt fails", |all| !all.is_empty()).await;

    clock.set("+2h");
    put(&project, 1).await;
    put(&project, 2).await;
    expect_puts(&healthy, 3).await;
    let later = text(&healthy.endpoint.received().pop().expect("an event").json()["timestamp"]);
    hours.attempts("an attempt fails hours later", |all| text(&all[0]["created_at"]) > later).await;
    hours.endpoint.listen();
    expect_puts(&hours, 3).await;
    assert_eq!(hours.endpoint.received()[0].id(), first["event_id"]);
    hours.attempts("a delivery is recorded", |all| all[0]["delivered"] == true).await;
    assert_eq!(open_alerts(&project).await, Vec::<Value>::new());

    clock.set("+4d");
    let disabled = days.becomes("disabled").await;
    let alerts = open_alerts(&project).await;
    assert_eq!(alerts.iter().map(|alert| &alert["webhook"]).collect::<Vec<_>>(), [&disabled["id"]]);
    days.endpoint.listen();
    days.enable(true).await;
    expect_puts(&days, 3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_410_disables_a_webhook_until_it_is_enabled_again() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let gone = Hook::create(&project, Endpoint::up(), json!({ "events": ["config.put"] })).await;
    let witness = Hook::create(&project, Endpoint::up(), json!({})).await;
    put(&project, 0).await;
    expect_puts(&gone, 1).await;
    gone.endpoint.respond(410);
    put(&project, 1).await;
    let disabled = gone.becomes("disabled").await;
    assert!(text(&disabled["reason"]).contains("410"), "{disabled}");
    let [alert] = &open_alerts(&project).await[..] else { panic!("one alert is open") };
    assert_eq!((&alert["kind"], &alert["webhook"]), (&json!("webhook_disabled"), &disabled["id"]));
    let now = metrics(&cluster).await;
    assert_eq!(now.sum("guardian_alerts_open", &[r#"kind="webhook""#]).to_string(), "1");
    assert_eq!(now.sum("guardian_webhooks", &[r#"state="disabled""#]).to_string(), "1");

    let requests = gone.endpoint.received().len();
    put(&project, 2).await;
    assert!(summaries(&witness.endpoint.events_through("k2").await).contains(&"alert.open".to_owned()));
    assert_eq!(gone.endpoint.received().len(), requests, "a disabled webhook gets nothing");
    gone.endpoint.respond(204);
    gone.enable(true).await;
    expect_puts(&gone, 3).await;
    assert_eq!(open_alerts(&project).await, Vec::<Value>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_cluster_sends_nothing_until_its_webhooks_are_enabled() {
    let old = TestCluster::with(options(1)).await;
    let project = Project::create(old.client(0)).await;
    let hook = Hook::create(&project, Endpoint::down(), json!({ "events": ["config.put"] })).await;
    put(&project, 0).await;
    let file = old.home().join("state.backup").display().to_string();
    let mut backup = Command::new(guardian());
    backup.args(["cluster", "backup", "--to", &file]).env_clear().env("HOME", old.home());
    let output =
        backup.env("GUARDIAN_SERVER", old.node(0).url()).env("GUARDIAN_TOKEN", old.admin_key()).output();
    assert!(output.as_ref().is_ok_and(|output| output.status.success()), "{output:?}");
    old.kill(0);
    hook.endpoint.listen();

    let keys = old.node(0).folder().join("secrets").display().to_string();
    let restore = vec![
        format!("--from={file}"),
        format!("--set=secrets.key_dir={keys}"),
        "--skip-revocations".to_owned(),
    ];
    let mut options = Options { restore, ..options(1) };
    options.settings.push(("secrets.key_dir".to_owned(), keys));
    let new = TestCluster::with(options).await;
    let hook = Hook { project: project.through(new.client(0)), ..hook };
    let disabled = hook.becomes("disabled").await;
    assert_eq!(open_alerts(&hook.project).await[0]["webhook"], disabled["id"]);
    put(&hook.project, 1).await;
    assert!(hook.endpoint.received().is_empty());
    hook.enable(true).await;
    expect_puts(&hook, 2).await;
}
