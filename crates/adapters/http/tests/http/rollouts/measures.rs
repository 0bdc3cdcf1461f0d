//! Measures in reports, in plans and in dry runs.

use super::*;

/// Ten good requests in each second.
fn measures(seconds: u64) -> Value {
    let mut durations = [0; 30];
    durations[3] = 10 * seconds;
    let work = json!({ "started": 10 * seconds, "finished": 10 * seconds, "failed": 0, "client_errors": 0,
        "throttled": 0, "oldest_open_ms": 0, "durations": durations });
    json!({ "uptime_ms": 1000 * seconds, "cpu_ms": seconds, "work": work })
}

fn ignoring(names: &[&str]) -> Value {
    with(quick(), "ignore", json!(names))
}

#[test]
fn clients_know_the_measures_of_the_server() {
    assert_eq!(guardian_api::MEASURES, domain::Measure::ALL.map(domain::Measure::name));
}

#[tokio::test]
async fn bad_measures_are_dropped_and_the_rest_of_the_report_counts() {
    let site = RolloutSite::new().await;
    for (pointer, value, cause) in [
        ("/work/durations", json!([1, 2]), "30 buckets, but has 2"),
        ("/work/failed", json!(-1), "whole number"),
        ("/work", json!({}), "missing"),
        ("", json!("much"), "whole number"),
        ("/work/started", json!(u64::MAX), "too large"),
        ("/work/finished", json!(601), "than started"),
        ("/work/throttled", json!(u64::MAX), "more outcomes"),
        ("/work/durations/3", json!(599), "backwards"),
        ("/uptime_ms", json!(1), "backwards"),
    ] {
        let good = site.report(json!({ "measures": measures(60) })).await;
        assert_eq!(good["measures"], measures(60));
        assert_eq!(good["measure_fault"], Value::Null);

        let mut bad = measures(60);
        *bad.pointer_mut(pointer).expect("a member") = value;
        let instance = site.report(json!({ "measures": bad, "health": { "state": "starting" } })).await;
        assert_says(&instance["measure_fault"], cause);
        assert_eq!(instance["measures"], Value::Null);
        assert_eq!(instance["health"]["state"], "starting");
    }

    let unknown = json!({ "boot_id": "1", "applied_revision": 1, "measures": 1, "later": 1 });
    site.send("PUT", INSTANCE, unknown).await.is_problem(422, "unknown_field");
}

#[tokio::test]
async fn the_signals_of_jobs_and_flags_take_no_slot() {
    let site = RolloutSite::new().await;
    for (names, status) in [("a b c d e f g h job flags", 204), ("a b c d e f g h i", 422)] {
        let signals: Value = names.split(' ').map(|name| (name, json!({ "total": 1, "bad": 0 }))).collect();
        let report = json!({ "boot_id": "1", "applied_revision": 1, "signals": signals });
        site.send("PUT", INSTANCE, report).await.is(status);
    }
}

#[tokio::test]
async fn an_instance_with_measures_reports_often_during_a_rollout() {
    let site = RolloutSite::new().await;
    site.roll(&[put("prod/own", 2)], quick()).await;
    let plain = json!({ "boot_id": "1", "applied_revision": 1 });
    for (report, pause) in [(plain.clone(), "15000"), (with(plain, "measures", measures(1)), "5000")] {
        let reply = site.send("PUT", INSTANCE, report).await.is(204);
        assert_eq!(reply.header("guardian-report-after-ms"), pause);
        assert_eq!(reply.header("guardian-report-version"), "4");
    }
}

#[tokio::test]
async fn a_policy_keeps_its_ignored_measures_until_an_empty_list_clears_them() {
    let site = RolloutSite::new().await;
    for (plan, kept) in
        [(ignoring(&["cpu"]), json!(["cpu"])), (quick(), json!(["cpu"])), (ignoring(&[]), Value::Null)]
    {
        let exceptions = json!([{ "keys": ["shared"], "min_plan": plan }]);
        let rules = json!({ "approvals": 0, "min_plan": plan, "exceptions": exceptions, "automatic": false });
        let policy = site.send("PUT", &format!("{POLICY}?emergency=test"), rules).await.is(200).json();
        assert_eq!(policy["min_plan"]["ignore"], kept);
        assert_eq!(policy["exceptions"][0]["min_plan"]["ignore"], kept);
    }

    let refused = site.submit(&[put("prod/own", 2)], ignoring(&["cpu"])).await;
    assert_says(&refused.is_problem(422, "plan_too_loose")["detail"], "ignore must not include cpu");
}

#[tokio::test]
async fn every_way_back_is_judged_only_on_errors_and_hangs() {
    let site = RolloutSite::new().await;
    let before = site.server.test.node.state().revision().0;
    site.submit(&[put("prod/own", 2)], Value::Null).await.is(201);
    site.start(1).await;
    site.policy(
        json!({ "approvals": 0, "min_plan": { "stages": [{ "bake_seconds": 60 }] }, "automatic": false }),
    )
    .await
    .is(200);
    site.report(json!({ "measures": measures(60) })).await;
    let forecast = async |number: u64| {
        site.get(&format!("/changes/{number}")).await["impact"]["readers"]["detection"][0].take()
    };

    site.submit(&[put("prod/own", 3)], Value::Null).await.is(201);
    let forward = forecast(2).await;
    assert_eq!(forward["events_per_second"], 10.0);
    assert_eq!(forward["detects"], json!(["errors", "hang", "4xx"]));

    site.post("/changes/1/undo?propose=true").await.is(202);
    site.post("/changes/3/withdraw").await.is(200);
    site.post("/changes/3/retry").await.is(201);
    site.send("POST", &format!("{OWN}/rollback?propose=true"), json!({ "to_version": 1 })).await.is(202);
    site.send("POST", "/environments/prod/rollback?propose=true", json!({ "to_revision": before }))
        .await
        .is(202);
    for number in 4..=6 {
        assert_eq!(forecast(number).await["detects"], json!(["errors", "hang"]), "request {number}");
    }
}
