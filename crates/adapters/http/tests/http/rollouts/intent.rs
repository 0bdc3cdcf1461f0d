//! Requests and policies that would not do what their author meant.

use super::schedules::{HOUR_MS, hour};
use super::*;

/// Empty without warnings.
fn warnings(answer: &Answer) -> String {
    let all = answer.headers.get_all("guardian-warning");
    all.iter().map(|text| text.to_str().expect("ASCII")).collect::<Vec<_>>().join("\n")
}

fn freeze(from: i64, until: i64) -> Value {
    json!({ "from": hour(from), "until": hour(until), "reason": "the sale" })
}

fn sale() -> Value {
    json!({
        "operations": [put("prod/own", 2)],
        "message": "the sale",
        "not_before": hour(5),
        "not_after": hour(9),
        "plan": quick(),
    })
}

fn weekly(from: &str, until: &str) -> Value {
    json!({ "from": from, "until": until, "time_zone": "UTC", "reason": "quiet" })
}

#[tokio::test]
async fn a_retry_keeps_the_times_that_are_ahead() {
    let site = RolloutSite::new().await;
    let first = site.send("POST", "/changes", sale()).await.is(201).json();
    site.post("/changes/1/withdraw").await.is(200);

    let retry = site.post("/changes/1/retry").await.is(201).json();
    for member in ["message", "not_before", "not_after", "plan"] {
        assert_eq!(retry[member], first[member], "{member}");
    }
    site.post("/changes/2/apply").await.is_problem(409, "change_not_due");

    site.server.test.clock.advance(10 * HOUR_MS);
    let late = site.post("/changes/2/retry").await.is(201);
    assert_eq!(late.json()["ready"], true);
    assert!(late.json()["not_after"].is_null(), "an expiry that has passed is dropped");
}

#[tokio::test]
async fn a_step_is_retried_only_after_the_same_steps() {
    let site = RolloutSite::new().await;
    site.schedule(put("prod/own", 2), 2).await.is(201);
    site.schedule(put("prod/own", 1), 3).await.is(201);
    site.post("/changes/2/withdraw").await.is(200);
    assert_eq!(site.post("/changes/2/retry").await.is(201).json()["follows"], json!([1]));

    site.post("/changes/1/withdraw").await.is(200);
    site.post("/changes/2/retry").await.is_problem(409, "change_stale");
    site.schedule(put("prod/own", 7), 1).await.is(201);
    site.post("/changes/1/retry").await.is_problem(409, "change_stale");
}

#[tokio::test]
async fn a_replacement_keeps_the_times_and_the_plan() {
    let site = RolloutSite::new().await;
    site.send("POST", "/changes", sale()).await.is(201);
    let same = site.send("POST", "/changes", with(sale(), "replaces", json!(1))).await.is(201);
    assert_eq!(warnings(&same), "");

    let bare = json!({ "operations": [put("prod/own", 3)], "replaces": 2 });
    let corrected = site.send("POST", "/changes", bare).await.is(201);
    assert_eq!(warnings(&corrected), "");
    for term in ["not_before", "expires_at", "plan"] {
        assert!(!same.json()[term].is_null(), "{term}");
        assert_eq!(corrected.json()[term], same.json()[term], "{term}");
    }
}

#[tokio::test]
async fn a_stale_step_shows_its_own_change() {
    let site = RolloutSite::new().await;
    for (n, hours) in [(10, 1), (50, 2), (100, 3)] {
        site.schedule(put("prod/own", n), hours).await.is(201);
    }
    site.write(&[put("prod/own", 7)]).await.is(200);

    for (number, before) in [(1, 1), (2, 10), (3, 50)] {
        let request = site.get(&format!("/changes/{number}")).await;
        assert_eq!(request["stale"], true);
        assert_eq!(request["effects"][0]["before"]["n"], before);
    }
}

#[tokio::test]
async fn a_request_meets_the_freezes_of_its_time_until_the_first_free_moment() {
    let site = RolloutSite::new().await;
    let freezes = [freeze(0, 2), freeze(1, 3), freeze(3, 4), freeze(6, 8)];
    site.policy(json!({ "approvals": 0, "freezes": freezes })).await.is(200);
    assert_eq!(site.write(&[put("prod/own", 2)]).await.is_problem(409, "frozen")["until"], hour(4));

    for (number, hours, is_free) in [(1, 4, true), (2, 7, false)] {
        site.schedule(put("prod/own", number + 1), hours).await.is(201);
        let request = site.get(&format!("/changes/{number}")).await;
        let checks = request["checks"].as_array().expect("checks");
        let check = checks.iter().find(|check| check["name"] == "freeze").expect("a check");
        assert_eq!(check["passed"], is_free, "{check}");
    }
}

#[tokio::test]
async fn weekly_freezes_without_a_free_moment_still_answer() {
    let site = RolloutSite::new().await;
    let always = [weekly("mon 00:00", "thu 00:00"), weekly("thu 00:00", "mon 00:00")];
    site.policy(json!({ "approvals": 0, "weekly_freezes": always })).await.is(200);
    site.write(&[put("prod/own", 2)]).await.is_problem(409, "frozen");
}

#[tokio::test]
async fn an_exception_that_never_applies_is_refused() {
    let site = RolloutSite::new().await;
    let ui = json!({ "prefixes": ["ui."] });
    let pay = json!({ "prefixes": ["db.", "ui.pay."] });
    let key = json!({ "keys": ["ui.pay.limit"] });
    let flags = json!({ "schema": "guardian.flag" });
    let ui_flags = json!({ "prefixes": ["ui."], "schema": "guardian.flag" });
    for (exceptions, scope) in [
        ([&ui, &pay], Some("the prefix ui.pay.")),
        ([&ui, &key], Some("the key ui.pay.limit")),
        ([&ui, &ui_flags], Some("the prefix ui.")),
        ([&flags, &ui_flags], Some("the schema guardian.flag")),
        ([&pay, &ui], None),
        ([&key, &pay], None),
        ([&ui_flags, &pay], None),
        ([&ui_flags, &flags], None),
    ] {
        let rules = json!({ "approvals": 0, "exceptions": exceptions });
        let tried = site.send("PUT", &format!("{POLICY}?dry_run=true"), rules).await;
        if let Some(scope) = scope {
            let cause = format!("exception 2 never applies to {scope}, because exception 1 matches first");
            assert_says(&tried.is_problem(422, "invalid_body")["detail"], &cause);
        } else {
            tried.is(200);
        }
    }
}

#[tokio::test]
async fn an_oversized_list_never_enters_the_log() {
    let site = RolloutSite::new().await;
    let names: Vec<_> = (0..1000).map(|number| format!("name{number}")).collect();
    let before = site.server.test.node.proposals();
    for rules in [
        json!({ "approvals": 0, "exceptions": [{ "keys": names }] }),
        json!({ "approvals": 0, "freezes": vec![freeze(1, 2); 200] }),
    ] {
        for route in ["", "?propose=true", "?emergency=now"] {
            let answer = site.send("PUT", &format!("{POLICY}{route}"), rules.clone()).await;
            assert!(answer.json()["code"].is_string(), "{route}");
        }
    }
    let waiving = site.send("POST", "/changes", with(sale(), "waive", json!(names))).await;
    assert!(waiving.json()["code"].is_string());
    assert_eq!(site.server.test.node.proposals(), before);
}

#[tokio::test]
async fn a_rollback_cannot_go_before_the_creation_of_the_environment() {
    let site = RolloutSite::new().await;
    let created = site.get("/environments/prod").await["revision"].as_u64().expect("a revision");
    let rollback = |to: u64| site.send("POST", "/environments/prod/rollback", json!({ "to_revision": to }));
    assert_eq!(rollback(created - 1).await.is(422).json()["field"], "to_revision");
    site.get(OWN).await;
    rollback(created).await.is(200);
}

#[tokio::test]
async fn a_correction_of_all_configs_resolves_the_alert_of_an_abort() {
    let site = RolloutSite::new().await;
    site.roll(&[put("prod/own", 2), put("prod/other", 2)], quick()).await;
    site.post("/changes/1/abort").await.is(200);
    site.roll(&[put("prod/own", 3)], Value::Null).await;
    let correction = site.roll(&[put("prod/own", 4), put("prod/other", 4)], quick()).await;
    assert_eq!(site.open_alerts().await, json!(["rollout_aborted"]));

    site.settle(correction).await;
    assert_eq!(site.open_alerts().await, json!([]));
}

#[tokio::test]
async fn an_empty_environment_is_no_difference() {
    let site = RolloutSite::new().await;
    site.send("POST", "/environments", json!({ "name": "empty" })).await.is(201);
    let matrix = site.get("/matrix?differences=true").await;
    let keys: Vec<_> = matrix["items"].as_array().expect("rows").iter().map(|row| &row["key"]).collect();
    assert_eq!(keys, ["own"]);
}

#[tokio::test]
async fn a_retry_adds_to_what_its_plan_ignores_if_the_policy_allows_that() {
    let site = RolloutSite::new().await;
    site.submit(&[put("prod/own", 2)], with(quick(), "ignore", json!(["cpu"]))).await.is(201);
    site.submit(&[put("prod/own", 3)], Value::Null).await.is(201);
    site.submit(&[put("prod/own", 4)], quick()).await.is(201);
    for number in 1..=3 {
        site.post(&format!("/changes/{number}/withdraw")).await.is(200);
    }

    let query = "ignore=4xx&ignore_route=GET%20/a,b&ignore_route=job";
    let plan = site.post(&format!("/changes/1/retry?{query}")).await.is(201).json()["plan"].take();
    assert_eq!(plan["ignore"], json!(["4xx", "cpu"]));
    assert_eq!(plan["ignore_routes"], json!(["GET /a,b", "job"]));

    for bad in ["ignore=memory", "ignore_route=", "ignore_route=a%0Ab"] {
        site.post(&format!("/changes/1/retry?{bad}")).await.is_problem(400, "invalid_parameter");
    }
    let many: Vec<_> = (0..51).map(|number| format!("ignore_route=r{number}")).collect();
    let refused = site.post(&format!("/changes/1/retry?{}", many.join("&"))).await;
    assert_says(&refused.is(422).json()["detail"], "at most 50 routes");
    let refused = site.post("/changes/2/retry?ignore_route=job").await;
    assert_says(&refused.is_problem(422, "invalid_body")["detail"], "has no plan");

    site.policy(json!({ "approvals": 0, "min_plan": quick(), "automatic": false })).await.is(200);
    site.post("/changes/3/retry?ignore_route=job").await.is_problem(422, "plan_too_loose");
}
