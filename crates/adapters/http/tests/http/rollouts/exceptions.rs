//! The exceptions of policies.

use super::*;

fn bound(config: &str, schema: &str) -> Value {
    with(put(config, 1), "schema", json!({ "name": schema }))
}

#[tokio::test]
async fn each_key_meets_its_first_exception() {
    let site = RolloutSite::new().await;
    let exceptions = json!([{ "keys": ["ui.checkout"] }, { "prefixes": ["ui."], "approvals": 0, "rollout": false },
        { "keys": ["own"], "approvals": 1, "min_plan": guarded() }]);
    site.policy(json!({ "approvals": 2, "min_plan": quick(), "exceptions": exceptions })).await.is(200);
    site.write(&[put("prod/ui.banner", 1), put("default/ui.colour", 1)]).await.is(200);
    for (other, expected) in [
        ("prod/ui.checkout", json!([2, "allow", null])),
        ("prod/own", json!([1, "allow", 600])),
        ("default/shared", json!([2, "allow", null])),
    ] {
        let change = [put("prod/ui.banner", 2), put(other, 2)];
        site.write(&change).await.is_problem(409, "approval_required");
        let request = site.submit(&change, Value::Null).await.is(201).json();
        let plan = &request["plan"];
        assert_eq!(
            json!([request["impact"]["approvals_needed"], plan["untested"], plan["guard_seconds"]]),
            expected
        );
    }
    site.submit(&[put("prod/ui.banner", 2)], Value::Null).await.is(201);
    assert_eq!(site.post("/changes/4/apply").await.is(200).json()["state"], "applied");
}

#[tokio::test]
async fn an_exception_covers_only_documents() {
    let site = RolloutSite::new().await;
    site.schema("flag").await;
    site.schema("other").await;
    site.write(&[bound("default/dark", "flag")]).await.is(200);
    let exceptions = json!([{ "schema": "flag", "approvals": 0 }, { "keys": ["own"], "approvals": 0 }]);
    site.policy(json!({ "approvals": 1, "exceptions": exceptions })).await.is(200);
    site.write(&[put("default/dark", 2)]).await.is(200);
    let waiver = json!({ "operations": [put("prod/own", 2)], "waive": ["proxy"] });
    site.send("POST", "/changes", waiver).await.is(201);
    for refused in [
        site.write(&[bound("default/dark", "other")]).await,
        site.send(
            "POST",
            "/transactions?allow=less_protection",
            json!({ "operations": [bound("default/shared", "flag")] }),
        )
        .await,
        site.write(&[bound("prod/own", "other")]).await,
        site.send("PUT", "/schemas/flag", json!({ "schema": { "required": ["n"] } })).await,
        site.post("/changes/1/apply").await,
        site.policy(json!({ "approvals": 2, "exceptions": [] })).await,
    ] {
        refused.is_problem(409, "approval_required");
    }
    site.policy(json!({ "approvals": 1, "freezes": freezes() })).await.is(200);
    site.write(&[put("default/dark", 3)]).await.is_problem(409, "frozen");
}

#[tokio::test]
async fn a_stricter_exception_has_no_way_around_it() {
    let site = RolloutSite::new().await;
    site.schema("s").await;
    site.environment("between").await;
    site.policy(json!({ "approvals": 0, "exceptions": [{ "keys": ["own"], "approvals": 2 }] })).await.is(200);
    site.write(&[put("default/shared", 2)]).await.is(200);
    for refused in [
        site.write(&[put("prod/own", 2)]).await,
        site.write(&[bound("prod/own", "s")]).await,
        site.send("PATCH", "/environments/prod", json!({ "base": "between" })).await,
        site.send("DELETE", POLICY, Value::Null).await,
    ] {
        assert_eq!(refused.is_problem(409, "approval_required")["approvals_needed"], 2);
    }
}

#[tokio::test]
async fn bad_exceptions_are_refused_and_idle_ones_get_a_warning() {
    let site = RolloutSite::new().await;
    site.user("admin").await;
    for bad in [
        json!([{}]),
        json!([{ "prefixes": [""] }]),
        json!([{ "prefixes": ["ui.*"] }]),
        json!(vec![json!({ "keys": ["a"] }); 21]),
    ] {
        let refused = site.policy(json!({ "approvals": 1, "exceptions": bad })).await;
        assert_eq!(refused.is_problem(422, "invalid_body")["field"], "exceptions");
    }
    site.schema("s").await;
    site.write(&[bound("default/ui.dark", "s")]).await.is(200);
    let exceptions = json!([{ "keys": ["own"] }, { "prefixes": ["ui."] }, { "schema": "s" },
        { "keys": ["absent"] }, { "prefixes": ["own."] }, { "schema": "other" }]);
    let rules = json!({ "approvals": 1, "exceptions": exceptions });
    let tried = site.send("PUT", &format!("{POLICY}?dry_run=true"), rules.clone()).await.is(200).json();
    let expected = [4, 5, 6].map(|number| format!("exception {number} matches no config of prod"));
    assert_eq!(tried["impact"]["warnings"], json!(expected));
    assert!(!site.policy(rules).await.is(200).headers.contains_key("guardian-warning"));
}

#[tokio::test]
async fn an_exception_keeps_the_plan_of_its_policy_unless_it_declines() {
    let site = RolloutSite::new().await;
    let rules = |exceptions: Value| json!({ "approvals": 0, "min_plan": quick(), "exceptions": exceptions });
    let declining = json!([{ "keys": ["own"] }, { "keys": ["shared"], "rollout": false }]);
    site.policy(rules(declining.clone())).await.is(200);
    site.write(&[put("prod/own", 2)]).await.is_problem(409, "approval_required");
    site.write(&[put("default/shared", 2)]).await.is(200);

    // A program that does not know the member changes no stored exception.
    let again = site.policy(rules(json!([{ "keys": ["own"] }, { "keys": ["shared"] }]))).await.is(200);
    assert_eq!(again.json()["exceptions"], declining);
}
