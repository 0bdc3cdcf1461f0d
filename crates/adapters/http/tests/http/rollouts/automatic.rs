//! The field `automatic` of a policy: what it tells a client, who may switch it on, and what one person may then do.

use super::*;

fn automatic() -> Value {
    json!({ "approvals": 0, "automatic": true, "min_plan": guarded() })
}

fn ignoring_cpu() -> Value {
    with(guarded(), "ignore", json!(["cpu"]))
}

#[tokio::test]
async fn a_refusal_says_automatic_only_if_a_client_may_go_on_alone() {
    let site = RolloutSite::new().await;
    site.environment("staging").await;
    site.policy(automatic()).await.is(200);
    let signal = async |config: &str| {
        let refusal = site.write(&[put(config, 2)]).await.is_problem(409, "approval_required");
        json!([refusal["automatic"], refusal["approvals_needed"]])
    };
    assert_eq!(signal("prod/own").await, json!([true, 0]));
    assert_eq!(signal("default/shared").await, json!([true, 0]));

    // A write to the base also reaches a policy that is not automatic.
    let manual = json!({ "approvals": 0, "min_plan": guarded(), "automatic": false });
    site.send("PUT", "/environments/staging/policy", manual).await.is(200);
    assert_eq!(signal("default/shared").await, json!([null, 0]));
    assert_eq!(signal("prod/own").await, json!([true, 0]));

    // No client removes the protection by itself.
    let removal = site.send("DELETE", POLICY, Value::Null).await.is_problem(409, "approval_required");
    assert_eq!(removal["automatic"], Value::Null);

    site.policy(with(automatic(), "approvals", json!(1))).await.is(200);
    assert_eq!(signal("prod/own").await, json!([null, 1]));
    let request = site.submit(&[put("prod/own", 2)], Value::Null).await.is(201).json();
    assert_eq!(request["impact"]["automatic"], true);
}

#[tokio::test]
async fn switching_it_on_loosens_a_policy_and_a_write_without_it_keeps_it() {
    let site = RolloutSite::new().await;
    let without_field = json!({ "approvals": 0, "min_plan": guarded() });
    assert_eq!(site.policy(without_field.clone()).await.is(200).json()["automatic"], true, "a new policy");
    site.policy(with(automatic(), "automatic", json!(false))).await.is(200);
    assert_eq!(site.policy(without_field.clone()).await.is(200).json()["automatic"], Value::Null);

    site.policy(automatic()).await.is_problem(409, "approval_required");
    site.send("PUT", &format!("{POLICY}?propose=true"), automatic()).await.is(202);
    site.post("/changes/1/apply").await.is(200);
    assert_eq!(site.policy(without_field).await.is(200).json()["automatic"], true);

    let tightened = site.policy(with(automatic(), "automatic", json!(false))).await.is(200).json();
    assert_eq!(tightened["automatic"], Value::Null);
}

#[tokio::test]
async fn a_request_may_ignore_a_measure_only_if_it_needs_no_approval() {
    let change = [put("prod/own", 2)];
    for (member, value, status) in
        [("automatic", json!(true), 201), ("automatic", json!(false), 422), ("approvals", json!(1), 422)]
    {
        let site = RolloutSite::new().await;
        site.policy(with(automatic(), member, value)).await.is(200);
        site.submit(&change, ignoring_cpu()).await.is(status);

        let unguarded = with(ignoring_cpu(), "guard_seconds", json!(0));
        site.submit(&change, unguarded).await.is_problem(422, "plan_too_loose");
    }
}

impl RolloutSite {
    async fn emergency(&self, user: &Value, path: &str, body: Value) {
        let path = format!("{PROJECT}{path}emergency=outage");
        self.server.as_user(user, "PUT", &path, &body.to_string()).await.is(200);
    }

    async fn hotfix(&self, user: &Value) {
        self.emergency(user, &format!("{OWN}?"), json!({ "content": { "n": 2 } })).await;
    }
}

#[tokio::test]
async fn someone_who_works_alone_acknowledges_their_own_emergency() {
    for (is_automatic, status) in [(true, 200), (false, 403)] {
        let site = RolloutSite::new().await;
        let admin = site.user("admin").await;
        site.policy(with(automatic(), "automatic", json!(is_automatic))).await.is(200);

        site.hotfix(&admin).await;
        site.post_as(&admin, "/alerts/1/acknowledge").await.is(status);
    }
}

#[tokio::test]
async fn an_emergency_that_removed_the_approvals_still_waits_for_another_user() {
    let site = RolloutSite::new().await;
    let admin = site.user("admin").await;
    site.policy(with(automatic(), "approvals", json!(1))).await.is(200);

    site.emergency(&admin, &format!("{POLICY}?"), automatic()).await;
    site.hotfix(&admin).await;
    site.post_as(&admin, "/alerts/1/acknowledge").await.is_problem(403, "self_approval");
}
