//! The order of environments, and the stages that a plan gets by itself.

use super::*;

/// `prod`, `prod-us`, `staging` and `dev` inherit from `default`. The first two are protected.
async fn with_instances_in(environments: &[&str]) -> RolloutSite {
    let site = RolloutSite::new().await;
    for name in ["prod-us", "staging", "dev"] {
        site.environment(name).await;
    }
    let plan = json!({ "stages": [{ "percent": 5, "bake_seconds": 60 }] });
    for name in ["prod", "prod-us"] {
        site.send(
            "PUT",
            &format!("/environments/{name}/policy"),
            json!({ "approvals": 0, "min_plan": plan }),
        )
        .await
        .is(200);
    }
    for name in environments {
        let report = json!({ "boot_id": "1", "applied_revision": 1 });
        site.send("PUT", &format!("/environments/{name}/instances/web"), report).await.is(204);
    }
    site
}

async fn follow(site: &RolloutSite, name: &str, after: Value) -> Answer {
    let path = format!("/environments/{name}/policy");
    let plan = site.send("GET", &path, Value::Null).await.json()["min_plan"].take();
    site.send("PUT", &path, json!({ "approvals": 0, "min_plan": plan, "after": after })).await
}

/// Such as `staging 5, 100`.
fn stages(request: &Value) -> String {
    let stage = |stage: &Value| {
        let names = stage["environments"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let words: Vec<_> = names.map(str::to_owned).chain([stage["percent"].to_string()]).collect();
        words.join(" ")
    };
    request["plan"]["stages"].as_array().expect("stages").iter().map(stage).collect::<Vec<_>>().join(", ")
}

async fn stages_of(site: &RolloutSite, plan: Value) -> String {
    stages(&site.submit(&[put("default/shared", 2)], plan).await.is(201).json())
}

#[tokio::test]
async fn production_comes_last_and_a_policy_adds_to_the_order() {
    let site = with_instances_in(&["staging", "prod", "prod-us"]).await;
    assert_eq!(stages_of(&site, Value::Null).await, "staging 5, staging 100, prod prod-us 5, 100");

    follow(&site, "prod-us", json!(["prod"])).await.is(200);
    assert_eq!(
        stages_of(&site, Value::Null).await,
        "staging 5, staging 100, prod 5, prod 100, prod-us 5, 100"
    );
    let own = json!({ "stages": [{ "percent": 1, "bake_seconds": 60 }] });
    assert_eq!(stages_of(&site, own).await, "staging 1, staging 100, prod 1, prod 100, prod-us 1, 100");
    let placed =
        json!({ "stages": [{ "percent": 5, "bake_seconds": 60, "environments": ["prod", "prod-us"] }] });
    assert_eq!(stages_of(&site, placed).await, "prod prod-us 5, 100", "a plan with its own order");

    let expected = json!({ "environments": [["staging"], ["prod"], ["prod-us"]], "bake_seconds": 360, "skipped": ["dev"] });
    for query in ["dry_run=true", "dry_run=true&propose=true"] {
        let body = json!({ "operations": [put("default/shared", 3)] });
        let preview = site.send("POST", &format!("/transactions?{query}"), body).await.json();
        assert_eq!(preview["impact"]["readers"]["order"], expected, "{query}");
    }
    let request = site.get("/changes/2").await;
    assert_eq!(request["impact"]["readers"]["order"], expected);
    assert_eq!(stages(&json!({ "plan": request["given_plan"] })), "5, 100");
}

#[tokio::test]
async fn an_environment_without_instances_adds_no_stage() {
    assert_eq!(stages_of(&with_instances_in(&["prod"]).await, Value::Null).await, "5, 100");
    let site = with_instances_in(&["staging", "prod"]).await;
    assert_eq!(stages_of(&site, Value::Null).await, "staging 5, staging 100, prod prod-us 5, 100");
}

#[tokio::test]
async fn protected_production_keeps_its_turn_without_instances() {
    let site = with_instances_in(&["staging"]).await;
    assert_eq!(stages_of(&site, Value::Null).await, "staging 5, staging 100, prod prod-us 5, 100");

    let site = with_instances_in(&["prod"]).await;
    follow(&site, "prod-us", json!(["prod"])).await.is(200);
    assert_eq!(stages_of(&site, Value::Null).await, "prod 5, prod 100, prod-us 5, 100");
}

#[tokio::test]
async fn a_new_protected_environment_does_not_hold_an_ordered_change() {
    let site = with_instances_in(&["staging", "prod"]).await;
    stages_of(&site, Value::Null).await;
    site.environment("prod-ap").await;
    let plan = json!({ "stages": [{ "percent": 5, "bake_seconds": 60 }] });
    site.send("PUT", "/environments/prod-ap/policy", json!({ "approvals": 0, "min_plan": plan }))
        .await
        .is(200);

    site.start(1).await;
    assert_eq!(site.get("/changes/1").await["state"], "rolling");
}

#[tokio::test]
async fn instances_that_leave_staging_do_not_hold_the_change() {
    let site = with_instances_in(&["staging", "prod"]).await;
    let number = site.submit(&[put("default/shared", 2)], Value::Null).await.is(201).json()["id"].take();
    site.send("DELETE", "/environments/staging/instances/web", Value::Null).await.is(204);
    site.server.test.clock.advance(DAY_MS);
    site.start(number.as_u64().expect("an id")).await;

    let mut job = site.server.test.application.rollouts.job();
    for _ in 0..40 {
        site.report(json!({})).await;
        site.run(&mut *job, 5000).await;
    }
    assert_eq!(site.get("/changes/1").await["rollout"]["stage"], 3);
}

#[tokio::test]
async fn a_retry_is_put_in_order_once() {
    let site = with_instances_in(&["staging", "prod"]).await;
    let first = stages_of(&site, Value::Null).await;
    site.post("/changes/1/withdraw").await.is(200);
    follow(&site, "prod-us", json!(["prod"])).await.is(200);
    site.send("PUT", "/environments/prod-us/instances/web", json!({ "boot_id": "1", "applied_revision": 1 }))
        .await
        .is(204);

    let second = stages(&site.post("/changes/1/retry").await.is(201).json());
    assert_eq!(first, "staging 5, staging 100, prod prod-us 5, 100");
    assert_eq!(second, "staging 5, staging 100, prod 5, prod 100, prod-us 5, 100");
}

#[tokio::test]
async fn a_circle_is_refused_and_removing_an_order_loosens_the_policy() {
    let site = with_instances_in(&[]).await;
    follow(&site, "prod-us", json!(["prod"])).await.is(200);
    for (name, earlier, cause) in [
        ("prod", "prod-us", "circle"),
        ("prod", "prod", "circle"),
        ("staging", "prod", "production follows"),
        ("prod", "typo", "does not exist"),
    ] {
        assert_says(
            &follow(&site, name, json!([earlier])).await.is_problem(422, "invalid_body")["detail"],
            cause,
        );
    }

    assert_eq!(follow(&site, "prod-us", Value::Null).await.is(200).json()["after"], json!(["prod"]));
    follow(&site, "prod-us", json!([])).await.is_problem(409, "approval_required");
}

#[tokio::test]
async fn a_plan_gets_the_stage_that_it_lacks_but_no_longer_bake() {
    let site = with_instances_in(&[]).await;
    let plan = |percent: u8, bake: u32| json!({ "stages": [{ "percent": percent, "bake_seconds": bake }] });
    assert_eq!(stages_of(&site, plan(50, 60)).await, "5, 50, 100");
    assert_eq!(stages_of(&site, plan(100, 60)).await, "5, 100");
    site.submit(&[put("default/shared", 2)], plan(5, 59)).await.is_problem(422, "plan_too_loose");
}
