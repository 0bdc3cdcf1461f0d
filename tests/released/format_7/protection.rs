//! Stored policies, orders, contracts and rotations still refuse what they refused.

use crate::area::ArchivedArea;
use crate::users::post;
use serde_json::json;

pub async fn start_in_order(area: &ArchivedArea<'_>) {
    let stages = area.step("ordered", "apply").await.is(200).json()["plan"]["stages"].take();
    let mut order: Vec<_> =
        stages.as_array().expect("stages").iter().map(|stage| &stage["environments"]).collect();
    order.dedup();
    assert_eq!(json!(order), json!([["staging"], ["prod", "prod-eu"], ["prod-us"], null]), "{stages}");
    area.step("ordered", "abort").await.is(200);
}

pub async fn check_policies(area: &ArchivedArea<'_>) {
    // Only a policy by name lets a plain write pass that no instance reads.
    area.put("prod", "new", &json!(1)).await.is(201);
    area.put("prod-us", "new", &json!(1)).await.refused(409, "approval_required");

    // The contract is one of the base.
    let path = area.project.path("/environments/staging/configs/limit?overwrite=true");
    let layer = area.project.client.put(&path).json(&json!({ "content": "many", "mode": "replace" }));
    layer.send().await.refused(422, "contract_violated");

    let put = json!({ "op": "put", "environment": "prod-eu", "key": "price", "content": 1, "expected_version": "any" });
    let proposal =
        area.project.client.post(&area.project.path("/changes")).json(&json!({ "operations": [put] }));
    let plan = proposal.send().await.is(201).json()["plan"].take();
    assert_eq!(plan["stages"], area.get("/environments/prod-eu/policy").await["min_plan"]["stages"]);
}

/// The exception has followed its key, and the key of a pipeline still reaches an abstract base.
pub async fn check_rules(area: &ArchivedArea<'_>) {
    area.put("moves", "cost", &json!(2)).await.refused(409, "approval_required");
    area.with_token(&area.handles["pipeline"]).put("common", "web", &json!(2)).await.is(200);
}

pub async fn check_ended_work(area: &ArchivedArea<'_>) {
    let request = area.get(&area.change("request")).await;
    assert!(request["reason"].as_str().is_some_and(|reason| reason.contains("rotated")), "{request}");
    let assistant = area.with_token(&area.handles["assistant"]).project;
    assistant.client.get(&assistant.configs("")).send().await.is(401);

    let body = json!({
        "email": area.handles["email"],
        "name": "Invited",
        "password": area.node.archive.manifest.credentials.password,
        "invitation": area.handles["invitation"],
    });
    post(area.node, "/register", &body).await.refused(403, "registration_closed");
}
