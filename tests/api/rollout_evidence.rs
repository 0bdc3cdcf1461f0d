//! What a rollout accepts as evidence, what it does without any, and who may see it.

use crate::change_fixture::{READ, each, shared_node};
use crate::fleet_fixture::{Farm, FarmHost, INSTANCES, assert_mentions, with, zone_first, zone_held};
use crate::protection_paths::put;
use serde_json::{Value, json};
use testkit::{EVENTUALLY, until};

/// Starts a rollout that may end at once.
async fn launch(farm: &Farm, operations: &[Value], terms: Value) -> Value {
    let request = farm.submit(operations, json!({ "plan": with(zone_first(), terms) })).await.is(201).json();
    farm.desk.apply(&request).await.is(200);
    request
}

/// The line that the leader has logged about the failure of this request.
async fn logged_failure(request: &Value) -> Value {
    let cluster = shared_node().await;
    until("the leader logs the failure", EVENTUALLY, async || {
        let logs: Vec<_> = (0..cluster.size()).map(|node| cluster.node(node).log_text()).collect();
        logs.iter()
            .flat_map(|log| log.lines())
            .filter(|line| line.contains("a rollout has failed"))
            .filter_map(|line| serde_json::from_str::<Value>(line).ok())
            .find(|line| line["project"] == request["project"] && line["change"] == request["id"])
    })
    .await
}

#[tokio::test]
async fn a_key_without_a_reader_waits_unless_the_plan_refuses_or_allows_it() {
    let farm = Farm::new().await;
    farm.host("web", "a").report(json!({ "keys": ["own"] })).await;
    let unread = [put("prod", "flag", 2)];
    let waiting = launch(&farm, &unread, json!({})).await;
    let has_advice = |found: &Value| found["rollout"]["detail"].to_string().contains("--allow-untested");
    let found = farm.once(&waiting, "it says what to do", has_advice).await;
    assert_eq!(found["rollout"]["untested"], json!([{ "environment": "prod", "key": "flag" }]));
    farm.abort(&waiting).await;

    // The reader of another key does not test it.
    let both = [put("prod", "flag", 2), put("prod", "own", 2)];
    let refused = launch(&farm, &both, json!({ "untested": "refuse" })).await;
    let aborted = farm.ends(&refused, "aborted").await;
    assert_mentions(&aborted["reason"], &["no instance reads flag,"]);
    assert_eq!(each(&aborted["rollout"]["stages"], "started_at"), json!([null, null]));

    farm.ends(&launch(&farm, &unread, json!({ "untested": "allow" })).await, "applied").await;
    assert_eq!(farm.desk.content("prod/flag").await["n"], 2);
}

#[tokio::test]
async fn a_selector_that_selects_nobody_does_not_pass_as_untested() {
    let farm = Farm::new().await;
    farm.join(&[&farm.host("web", "b")]).await;
    let terms = json!({ "untested": "allow", "timeout_seconds": 1 });
    let aborted = farm.ends(&launch(&farm, &[put("prod", "own", 2)], terms).await, "aborted").await;
    assert_eq!(aborted["stage"], 1);
    assert_mentions(&aborted["reason"], &["labels of the stage"]);
}

#[tokio::test]
async fn counters_that_run_backwards_or_are_absurd_are_dropped() {
    let farm = Farm::new().await;
    let host = farm.host("web", "a");
    let counted = |total: i64, bad: i64| json!({ "signals": { "http": { "total": total, "bad": bad } } });
    host.report(counted(100, 10)).await;
    for (total, bad, cause) in [
        (99, 10, "backwards"),
        (200, 9, "backwards"),
        (200, 201, "more bad events"),
        (1_000_000_000_000, 10, "events a second"),
        (i64::MAX, 10, "at most"),
    ] {
        host.send(1, counted(total, bad)).await.is(204);
        let found = host.desk.get(&host.path()).await.is(200).json();
        assert_mentions(&found["measure_fault"], &[cause]);
        assert_eq!(found["signals"], counted(100, 10)["signals"]);
    }
    host.send(1, counted(-1, 0)).await.refused(422, "invalid_body");
    host.booted("second").report(counted(1, 0)).await;
}

#[tokio::test]
async fn a_late_goodbye_with_a_boot_id_leaves_the_successor_alone() {
    let farm = Farm::new().await;
    let host = farm.host("web", "a");
    farm.join(&[&host, &host.booted("second")]).await;
    let goodbye = |boot: &str| host.desk.delete(&format!("{}?boot_id={boot}", host.path()));
    goodbye("first").send().await.is(204);
    let found = farm.desk.get(&host.path()).await.is(200).json();
    assert_eq!(json!([found["boot_id"], found["restarts"]]), json!(["second", 0]));
    goodbye("second").send().await.is(204);
    farm.desk.get(&host.path()).await.refused(404, "instance_not_found");
}

#[tokio::test]
async fn an_aborted_request_lists_who_still_runs_it_until_nobody_does() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    let slow = farm.host("slow", "a");
    farm.join(&[&slow]).await;
    let plan = with(zone_first(), json!({ "max_unavailable_percent": 100 }));
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    canary.applies(&request).await;
    slow.report(json!({ "sdk": "test/1", "pending": [request["id"]] })).await;
    farm.abort(&request).await;
    let check = async |ids: &[&str], sentence: &str| {
        let rollout = farm.desk.change(&request).await["rollout"].take();
        let running = rollout["still_running"].as_array().into_iter().flatten();
        assert_eq!(running.map(|instance| instance["id"].clone()).collect::<Value>(), json!(ids));
        assert_mentions(&rollout["detail"], &[sentence]);
    };
    check(&["canary", "slow"], "2 instances still run").await;
    let revision = canary.list().await.revision();
    let asking = canary.send(revision, json!({ "restart_for": revision })).await.is(204);
    assert_eq!(asking.header("guardian-restart"), Some("now"));
    check(&["slow"], "1 instance still runs").await;
    slow.leaves().await;
    check(&[], "change retry").await;
}

#[tokio::test]
async fn groups_and_health_reasons_are_only_for_those_who_may_read_the_configs() {
    let farm = Farm::new().await;
    let scoped = async |scope: Value| {
        let body = with(json!({ "name": "k", "permissions": [READ] }), scope);
        farm.desk.by(&farm.desk.0.create_key(&body).await.1)
    };
    let (canary, _) = farm.pair().await;
    farm.join(&[&FarmHost { environment: "default", ..farm.host("base", "a") }]).await;
    let mut together = zone_held();
    together["stages"][0]["environments"] = json!(["default", "prod"]);
    let request = farm.roll(&[put("default", "shared", 2)], together).await;
    let outsider = scoped(json!({ "environments": ["default"] })).await;
    let groups = |found: Value| each(&found["rollout"]["groups"], "environment");
    assert_eq!(groups(farm.desk.change(&request).await), json!(["default", "prod"]));
    assert_eq!(groups(outsider.change(&request).await), json!(["default"]));

    canary.follows_with(json!({ "health": { "state": "failing", "reason": "only-for-readers" } })).await;
    let aborted = farm.ends(&request, "aborted").await;
    assert!(aborted.to_string().contains("only-for-readers"));
    assert_eq!(aborted["rollout"]["reason_code"], "rejected");

    let line = logged_failure(&aborted).await;
    assert_eq!(line["reason_code"], "rejected", "{line}");
    assert_eq!(line["detail"], "1 instance rejected the change: canary");
    let evidence: Value = serde_json::from_str(line["evidence"].as_str().expect("text")).expect("JSON");
    assert_eq!(evidence["instances"]["rejected"], 1, "{line}");
    assert!(!line.to_string().contains("only-for-readers"), "{line}");

    let found = outsider.change(&request).await;
    assert!(!found.to_string().contains("only-for-readers"), "{found}");
    assert_eq!(groups(found), json!(["default"]));

    let narrow = scoped(json!({ "key_prefixes": ["sha"] })).await;
    for rest in [INSTANCES.to_owned(), format!("{INSTANCES}?key=shared"), canary.path()] {
        assert!(farm.reporter.get(&rest).await.is(200).text().contains("only-for-readers"));
        let answer = narrow.get(&rest).await;
        assert!(!answer.text().contains("only-for-readers"), "{}", answer.text());
    }
}
