//! The limits of plans, and minimum plans.

use super::*;

fn careful() -> Value {
    json!({ "guard_seconds": 60, "max_unavailable_percent": 10, "min_events": 5, "signals": true, "untested": "refuse",
        "stages": [{ "environments": ["default"], "bake_seconds": 0 }, { "percent": 5, "bake_seconds": 0 }] })
}

fn stages(percents: &[u8]) -> Value {
    percents.iter().map(|percent| json!({ "percent": percent, "bake_seconds": 0 })).collect()
}

#[tokio::test]
async fn a_bad_plan_is_refused_with_its_cause() {
    let site = RolloutSite::new().await;
    for (member, value, cause) in [
        ("stages", json!([{ "environments": ["prd"], "bake_seconds": 0 }]), "prd"),
        ("stages", stages(&[1; 10_000]), "1 to 11 stages"),
        ("max_unavailable_percent", json!(0), "1 to 100"),
        ("guard_seconds", json!(604_801), "guard_seconds"),
        ("min_events", json!(1_000_000_001), "min_events"),
        ("signals", json!(false), "needs signals"),
        ("ignore", json!(["memory"]), "`memory`; the measures are errors, hang, 4xx, cpu, duration, traffic"),
    ] {
        let plan = with(careful(), member, value);
        let policy = site.policy(json!({ "approvals": 0, "min_plan": plan })).await;
        for refused in [site.submit(&[put("prod/own", 2)], plan).await, policy] {
            assert_says(&refused.is_problem(422, "invalid_body")["detail"], cause);
        }
    }
}

#[tokio::test]
async fn a_plan_meets_every_member_of_the_minimum() {
    let site = RolloutSite::new().await;
    let min = with(careful(), "stages", stages(&[5, 50]));
    let policy = site.policy(json!({ "approvals": 0, "min_plan": min })).await.is(200).json();
    let change = [put("default/shared", 2)];
    for (member, value) in [
        ("stages", stages(&[1, 1])),
        ("guard_seconds", json!(59)),
        ("max_unavailable_percent", json!(11)),
        ("min_events", json!(0)),
        ("untested", json!("allow")),
        ("signals", json!(false)),
    ] {
        let mut plan = with(min.clone(), member, value);
        if member == "signals" {
            plan["min_events"] = json!(0);
        }
        site.policy(json!({ "approvals": 0, "min_plan": plan })).await.is_problem(409, "approval_required");
        // A request gets the stages that it lacks.
        if member != "stages" {
            assert_says(
                &site.submit(&change, plan).await.is_problem(422, "plan_too_loose")["detail"],
                member,
            );
        }
    }
    assert_eq!(site.submit(&change, Value::Null).await.is(201).json()["plan"], policy["min_plan"]);
}

#[tokio::test]
async fn a_new_base_needs_an_approval_in_place_of_the_plan() {
    let site = RolloutSite::new().await;
    site.environment("between").await;
    site.policy(json!({ "approvals": 0, "min_plan": quick() })).await.is(200);
    let request = site.send("PATCH", "/environments/prod?propose=true", json!({ "base": "between" })).await;
    site.post("/changes/1/apply").await.is_problem(409, "approval_required");
    site.approve(&site.user("admin").await, &request.is(202).json()).await;
    site.post("/changes/1/apply").await.is(200);
}

#[tokio::test]
async fn a_policy_keeps_its_exceptions_unless_the_request_has_the_member() {
    let site = RolloutSite::new().await;
    let rules = json!({ "approvals": 0, "min_plan": careful(), "exceptions": [{ "keys": ["shared"] }] });
    site.policy(rules).await.is(200);
    let after = site.policy(json!({ "approvals": 1, "min_plan": careful() })).await.is(200).json();
    assert_eq!(after["exceptions"], json!([{ "keys": ["shared"] }]));
    let whole = json!({ "approvals": 1, "min_plan": quick(), "exceptions": [] });
    let replaced = site.send("PUT", &format!("{POLICY}?emergency=outage"), whole).await.is(200).json();
    assert_eq!(json!([replaced["min_plan"]["guard_seconds"], replaced["exceptions"]]), json!([null, null]));
}

#[tokio::test]
async fn unknown_members_of_a_plan_are_refused_in_requests_and_skipped_in_responses() {
    fn skips<T: serde::de::DeserializeOwned + serde::Serialize>(body: &Value) {
        let later = ["\"stages\":", "\"bake_seconds\":"]
            .iter()
            .fold(body.to_string(), |text, known| text.replace(known, &format!("\"later\":1,{known}")));
        assert_eq!(json!(serde_json::from_str::<T>(&later).expect("a body")), *body);
    }
    let site = RolloutSite::new().await;
    let exceptions = json!([{ "keys": ["shared"], "min_plan": careful() }]);
    let rules = json!({ "approvals": 0, "min_plan": careful(), "exceptions": exceptions });
    skips::<guardian_api::PolicyBody>(&site.policy(rules).await.is(200).json());
    let change = [put("prod/own", 2)];
    skips::<guardian_api::ChangeRequestBody>(&site.submit(&change, Value::Null).await.is(201).json());
    let refused = site.submit(&change, with(careful(), "later", json!(1))).await;
    assert_says(&refused.is_problem(422, "unknown_field")["detail"], "later");
}

#[tokio::test]
async fn a_plan_that_is_too_loose_learns_what_is_demanded() {
    let site = RolloutSite::new().await;
    let change = [put("prod/own", 2)];
    let plan = json!({ "stages": stages(&[1, 6]) });
    site.submit(&change, plan).await.is(201);
    site.policy(json!({ "approvals": 0, "min_plan": { "stages": stages(&[5, 50]) } })).await.is(200);
    let demand = "before stage 3 (100%), its stages need one of 50% that bakes for at least 0 s";
    assert_says(&site.post("/changes/1/apply").await.is_problem(422, "plan_too_loose")["detail"], demand);
}
