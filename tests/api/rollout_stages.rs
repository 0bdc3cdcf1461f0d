//! How a rollout advances, holds and aborts. What needs 45 s of silence is in `rollout_churn`.

use crate::change_fixture::{READ, each};
use crate::fleet_fixture::{Farm, FarmHost, INSTANCES, assert_mentions, with, zone_first};
use crate::protection_paths::put;
use serde_json::{Value, json};

/// The ids of the instances that read 2.
async fn cohort(hosts: &[FarmHost]) -> Vec<String> {
    let mut ids = Vec::new();
    for host in hosts {
        if host.sees().await["own"] == 2 {
            ids.push(host.id.clone());
        }
    }
    ids
}

fn states(request: &Value) -> Value {
    each(&request["rollout"]["stages"], "state")
}

/// Returns the request once the leader counts this many instances that run the candidate.
async fn counted(farm: &Farm, request: &Value, applied: u32) -> Value {
    farm.once(request, "the reports are counted", |found| found["rollout"]["counts"]["applied"] == applied)
        .await
}

#[tokio::test]
async fn cohorts_grow_to_their_share_in_waves() {
    let farm = Farm::new().await;
    let zone = |n| if n < 4 { "a" } else { "b" };
    let hosts: Vec<_> = (0..20).map(|n| farm.host(&format!("web-{n}"), zone(n))).collect();
    farm.join(&hosts.iter().collect::<Vec<_>>()).await;
    // It would hold up every stage if it counted.
    farm.host("unrelated", "a").report(json!({ "keys": ["shared"] })).await;
    let stage = |terms: Value| with(json!({ "bake_seconds": 0 }), terms);
    let stages = [
        stage(json!({ "percent": 1, "selector": { "zone": "a" } })),
        stage(json!({ "selector": { "zone": "a" } })),
        stage(json!({ "percent": 50, "selector": { "zone": "b" } })),
    ];
    let request =
        farm.submit(&[put("prod", "own", 2)], json!({ "plan": { "stages": stages } })).await.is(201).json();
    let readers = farm.desk.change(&request).await["impact"]["readers"].take();
    assert_eq!((&readers["instances"], &readers["stages"]), (&json!(20), &json!([1, 4, 12, 20])));
    assert_eq!(cohort(&hosts).await, [""; 0], "an open request has no candidate");

    farm.start(&request).await;
    let mut before = Vec::new();
    for (stage, share, size) in [(1, 1, 1), (2, 4, 4), (3, 12, 9), (3, 12, 12), (4, 20, 17), (4, 20, 20)] {
        let is_admitted =
            |found: &Value| found["rollout"]["counts"]["pending"] != 0 && found["stage"] == stage;
        let found = farm.once(&request, "the next wave is admitted", is_admitted).await;
        let members = cohort(&hosts).await;
        assert_eq!(
            (members.len(), &found["rollout"]["stages"][stage - 1]["expected"]),
            (size, &json!(share))
        );
        assert!(before.iter().all(|id| members.contains(id)), "{before:?} is not within {members:?}");
        assert_eq!(farm.desk.content("prod/own").await["n"], 1);
        // The leader sees the answers of a wave together, so that the next wave has a known size.
        farm.desk.act(&request, "pause").send().await.is(200);
        for host in hosts.iter().filter(|host| members.contains(&host.id) && !before.contains(&host.id)) {
            assert_eq!(host.zone, if stage < 3 { "a" } else { "b" });
        }
        for host in &hosts {
            host.follows().await;
        }
        farm.desk.act(&request, "resume").send().await.is(200);
        before = members;
    }
    assert_eq!(
        states(&farm.ends(&request, "applied").await),
        json!(["passed", "passed", "passed", "passed"])
    );
    let history = farm.desk.list("/environments/prod/configs/own/history").await;
    assert_eq!(
        (each(&history, "version"), &history[0]["review"]["change_request"]),
        (json!([2, 1]), &json!(1))
    );
}

#[tokio::test]
async fn a_rejection_aborts_and_says_who_and_why() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let plan = json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 3600 }] });
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    // An instance outside the cohort has no say.
    other.rejects(&request, "never saw it").await;
    canary.applies(&request).await;
    let baking = farm.in_phase(&request, "baking").await;
    assert!(baking["rollout"]["bake_ends_at"].is_string(), "{baking}");
    let runs = each(&farm.desk.list(&format!("{INSTANCES}?key=own")).await, "runs");
    assert_eq!(each(&runs, "change_request"), json!([1, null]));
    assert_eq!(each(&farm.desk.list("/changes?state=rolling").await, "stage"), json!([1]));
    assert_eq!(each(&farm.desk.list("/changes?state=open").await, "id"), json!([1]));

    canary.rejects(&request, "the pool is <empty>").await;
    let aborted = farm.ends(&request, "aborted").await;
    assert_mentions(&aborted["reason"], &["canary", "the pool is <empty>"]);
    assert_eq!((&aborted["closed_by"], states(&aborted)), (&json!("system"), json!(["stopped", "pending"])));
    let group = &baking["rollout"]["groups"][0]["name"];
    let failed = json!([{ "id": "canary", "environment": "prod", "group": group,
        "state": "rejected", "reason": "the pool is <empty>" }]);
    assert_eq!((&aborted["rollout"]["instances"], &aborted["rollout"]["phase"]), (&failed, &json!("ended")));
    assert_eq!(canary.sees().await["own"], 1);
    assert_eq!(each(&farm.desk.list("/changes?state=aborted").await, "id"), json!([1]));
    assert_eq!(farm.desk.apply(&request).await.refused(409, "change_closed")["state"], "aborted");
    let alerts = farm.alerts("rollout_aborted").await;
    assert_eq!(json!([alerts.len(), alerts[0]["change_request"], alerts[0]["state"]]), json!([1, 1, "open"]));

    // An instance that still runs the candidate is not current.
    other.applies(&request).await;
    assert_eq!(farm.desk.get(&other.path()).await.is(200).json()["state"], "behind");

    // The old reports neither abort nor pass the next attempt. The same change is refused until the config has changed.
    for n in [7, 1] {
        farm.write(&[put("prod", "own", n)], "").await.is(200);
    }
    let again = farm.roll_own().await;
    farm.finish(&again, &canary, &other).await;
}

#[tokio::test]
async fn a_restart_in_the_cohort_aborts_and_other_restarts_do_not() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let shaky = farm.host("shaky", "a");
    farm.join(&[&shaky, &shaky.booted("before the start")]).await;
    let plan = json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": 3600 }] });
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    other.booted("outside").report(json!({})).await;
    canary.leaves().await;
    canary.booted("after a goodbye").applies(&request).await;
    farm.in_phase(&request, "baking").await;
    assert_eq!(shaky.sees().await["own"], 1, "a sick instance is no canary");

    canary.booted("after a crash").applies(&request).await;
    let aborted = farm.ends(&request, "aborted").await;
    assert_mentions(&aborted["reason"], &["canary", "restart"]);
    assert_eq!(each(&aborted["rollout"]["instances"], "state"), json!(["restarted", "sick", "sick"]));
}

#[tokio::test]
async fn failures_below_the_limit_of_the_plan_do_not_abort() {
    let farm = Farm::new().await;
    let hosts = ["first", "second", "third"].map(|id| farm.host(id, "a"));
    farm.join(&hosts.each_ref()).await;
    let plan = with(zone_first(), json!({ "abort_after_failures": 2, "max_unavailable_percent": 100 }));
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    hosts[1].applies(&request).await;
    for _ in 0..3 {
        hosts[0].rejects(&request, "no").await;
    }
    let found =
        farm.once(&request, "one has failed", |found| found["rollout"]["counts"]["rejected"] == 1).await;
    assert_eq!(found["state"], "rolling");
    hosts[1].booted("again").report(json!({})).await;
    let aborted = farm.ends(&request, "aborted").await;
    assert_eq!(each(&aborted["rollout"]["instances"], "id"), json!(["first", "second"]));
}

#[tokio::test]
async fn silence_and_an_empty_cohort_never_pass() {
    let farm = Farm::new().await;
    let (canary, _) = farm.pair().await;
    // A newer revision alone says nothing about a candidate, and a caller who may not report is no instance.
    let reader = FarmHost { desk: farm.desk.key(&[READ]).await.1, ..farm.host("reader", "c") };
    let _watch = reader.watch("").watch().await;
    let mut requests = Vec::new();
    for (key, terms) in [
        ("silent", json!({})),
        ("nobody", json!({ "stages": [{ "selector": { "zone": "c" }, "bake_seconds": 0 }] })),
        ("unenrolled", json!({ "enrolled_only": true })),
    ] {
        let plan = with(with(zone_first(), json!({ "timeout_seconds": 2 })), terms);
        let request = farm.submit(&[put("prod", key, 2)], json!({ "plan": plan })).await.is(201).json();
        requests.push(request);
    }
    for answer in <[_; 3]>::from(tokio::join!(
        farm.desk.apply(&requests[0]),
        farm.desk.apply(&requests[1]),
        farm.desk.apply(&requests[2])
    )) {
        answer.is(200);
    }
    assert!(canary.sees().await.get("unenrolled").is_none());
    canary.applies(&requests[2]).await;
    for request in &requests {
        let aborted = farm.ends(request, "aborted").await;
        assert_eq!(states(&aborted), json!(["stopped", "pending"]), "{aborted}");
        assert_mentions(&aborted["reason"], &["instance"]);
    }
    assert_eq!(canary.sees().await, json!({ "own": 1, "shared": 1 }));
}

#[tokio::test]
async fn instances_may_come_and_go_during_a_stage() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let [leaving, newcomer] = ["leaving", "newcomer"].map(|id| farm.host(id, "a"));
    farm.join(&[&leaving]).await;
    let plan = with(zone_first(), json!({ "max_unavailable_percent": 100 }));
    let request = farm.roll(&[put("prod", "own", 2)], plan).await;
    assert_eq!(newcomer.sees().await["own"], 1, "the leader has not chosen it yet");
    newcomer.report(json!({})).await;
    farm.once(&request, "it is admitted", |found| found["rollout"]["counts"]["pending"] == 3).await;
    assert_eq!(newcomer.sees().await["own"], 2);
    leaving.leaves().await;
    canary.applies(&request).await;
    let found = counted(&farm, &request, 1).await;
    assert_eq!(json!([found["stage"], found["rollout"]["counts"]["pending"]]), json!([1, 1]), "{found}");
    newcomer.applies(&request).await;
    farm.reaches(&request, 2).await;
    assert_eq!(farm.host("stranger", "c").sees().await["own"], 2, "the last stage is open");
    other.leaves().await;
    farm.ends(&request, "applied").await;
}

#[tokio::test]
async fn a_cohort_that_has_left_does_not_pass() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let request = farm.roll_own().await;
    farm.once(&request, "the canary is awaited", |found| found["rollout"]["counts"]["pending"] == 1).await;
    canary.leaves().await;
    let found =
        farm.once(&request, "nobody is awaited", |found| found["rollout"]["counts"]["pending"] == 0).await;
    assert_eq!(json!([found["stage"], found["rollout"]["phase"]]), json!([1, "waiting"]), "{found}");
    assert_eq!(other.sees().await["own"], 1);
    farm.finish(&request, &farm.host("replacement", "a"), &other).await;
}

#[tokio::test]
async fn a_manual_stage_waits_for_a_person_who_cannot_skip_its_bake_time() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let plan = |bake: u32| json!({ "stages": [{ "selector": { "zone": "a" }, "bake_seconds": bake, "manual": true }, { "bake_seconds": 0 }] });
    let slow = farm.roll(&[put("prod", "own", 2)], plan(3600)).await;
    canary.applies(&slow).await;
    farm.in_phase(&slow, "baking").await;
    farm.desk.act(&slow, "advance").send().await.refused(409, "rollout_state");
    farm.abort(&slow).await;

    let request = farm.roll(&[put("prod", "own", 2)], plan(0)).await;
    canary.applies(&request).await;
    assert_eq!(farm.in_phase(&request, "manual").await["stage"], 1);
    let actions = farm.desk.change(&request).await["actions"].to_string();
    assert!(["advance", "pause", "abort"].iter().all(|verb| actions.contains(verb)), "{actions}");
    farm.desk.act(&request, "advance").send().await.is(200);
    farm.reaches(&request, 2).await;
    farm.desk.act(&request, "advance").send().await.refused(409, "rollout_state");
    other.applies(&request).await;
    farm.ends(&request, "applied").await;
}

#[tokio::test]
async fn a_pause_holds_the_stage_and_still_aborts() {
    let farm = Farm::new().await;
    let (canary, other) = farm.pair().await;
    let request = farm.roll_own().await;
    let act = async |verb: &str| farm.desk.act(&request, verb).send().await.is(200).json();
    assert_eq!(act("pause").await["rollout"]["phase"], "paused");
    canary.applies(&request).await;
    let found = counted(&farm, &request, 1).await;
    assert_eq!(json!([found["stage"], found["rollout"]["phase"]]), json!([1, "paused"]));
    assert_eq!((canary.sees().await["own"].take(), other.sees().await["own"].take()), (json!(2), json!(1)));
    act("resume").await;
    farm.reaches(&request, 2).await;
    act("pause").await;
    other.rejects(&request, "no").await;
    assert_eq!(states(&farm.ends(&request, "aborted").await), json!(["passed", "stopped"]));
    assert_eq!(canary.sees().await["own"], 1);
}

#[tokio::test]
async fn steps_need_a_rolling_request_and_a_right() {
    let farm = Farm::new().await;
    farm.pair().await;
    let request = farm.submit(&[put("prod", "own", 2)], json!({ "plan": zone_first() })).await.is(201).json();
    let verbs = ["pause", "resume", "advance", "abort"];
    for verb in verbs {
        farm.desk.act(&request, verb).send().await.refused(409, "rollout_state");
    }
    farm.desk.act(&request, "apply?dry_run=true").send().await.is(200);
    assert_eq!(farm.desk.change(&request).await["state"], "open");
    farm.start(&request).await;
    for verb in verbs {
        farm.reporter.act(&request, verb).send().await.refused(403, "forbidden");
    }
    // A second apply must not skip the stages.
    farm.desk.apply(&request).await.is(409);
    assert_eq!(farm.desk.content("prod/own").await["n"], 1);
    let aborted = farm.desk.act(&request, "abort?message=wrong%20day").send().await.is(200).json();
    assert_mentions(&aborted["reason"], &["wrong day"]);
    for verb in verbs {
        farm.desk.act(&request, verb).send().await.refused(409, "change_closed");
    }
}

#[tokio::test]
async fn bad_plans_are_refused_with_their_cause() {
    let farm = Farm::new().await;
    let stage = |terms: Value| json!({ "stages": [with(json!({ "bake_seconds": 0 }), terms)] });
    let check = |terms: Value| {
        with(
            zone_first(),
            json!({ "checks": [with(json!({ "name": "errors", "server": "main", "query": "up" }), terms)] }),
        )
    };
    for (plan, cause) in [
        (json!({ "stages": [] }), "stage"),
        (json!({ "stages": vec![json!({ "percent": 1, "bake_seconds": 0 }); 11] }), "stage"),
        (stage(json!({ "percent": 0 })), "percent"),
        (stage(json!({ "percent": 101 })), "percent"),
        (stage(json!({ "bake_seconds": 604_801 })), "bake"),
        (stage(json!({ "selector": { "Zone": "a" } })), "label name"),
        (with(zone_first(), json!({ "abort_after_failures": 0 })), "abort_after_failures"),
        (with(zone_first(), json!({ "timeout_seconds": 0 })), "timeout"),
        (check(json!({})), "max"),
        (check(json!({ "max": 1 })), "main"),
    ] {
        let answer = farm.submit(&[put("prod", "own", 2)], json!({ "plan": plan })).await.is(422);
        assert!(answer.text().contains(cause), "{plan}: {}", answer.text());
    }
    let plan = format!("plan={}", zone_first());
    for query in [format!("?{plan}"), "?propose=true&plan=5%25".to_owned(), "?waive=a".to_owned()] {
        farm.write(&[put("prod", "own", 2)], &query).await.refused(400, "invalid_parameter");
    }
    // Only documents can be rolled out.
    let policy = farm.desk.policy("prod", &json!({ "approvals": 0 }), &format!("?propose=true&{plan}")).await;
    assert!([400, 422].contains(&policy.status) && policy.text().contains("plan"), "{}", policy.text());
    assert_eq!(farm.desk.list("/changes").await, json!([]));
}
