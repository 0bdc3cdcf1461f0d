//! The check of a plan: each step sees those before it, and nothing is left behind.

use crate::fixture::project;
use serde_json::{Value, json};
use testkit::{Answer, Project};

async fn check(project: &Project, steps: &[Value]) -> Answer {
    project.client.post(&project.path("/plan-checks")).json(&json!({ "steps": steps })).send().await
}

fn schema(name: &str, schema: &Value) -> Value {
    json!({ "put_schema": { "name": name, "schema": schema } })
}

fn put(key: &str, content: &Value, schema: &str) -> Value {
    json!({ "transaction": { "operations": [{ "op": "put", "environment": "default", "key": key,
        "content": content, "schema": { "name": schema }, "expected_version": "any" }] } })
}

#[tokio::test]
async fn documents_are_checked_against_the_planned_schemas() {
    let project = project().await;
    project.create_schema("port", &json!({ "type": "integer" })).await;
    let wider = schema("port", &json!({ "type": ["integer", "string"], "nullable": true }));
    let list = schema("ports", &json!({ "items": { "$ref": "schema:port" } }));
    let good =
        [wider.clone(), list.clone(), put("a", &json!("http"), "port"), put("b", &json!(["http"]), "ports")];
    let checked = check(&project, &good).await.is(200).json();
    assert_eq!((&checked["schemas"][0]["warnings_total"], &checked["schemas"][1]), (&json!(1), &json!({})));
    assert_eq!(checked["transaction_operations_max"], 2000);
    let bad = [wider.clone(), list, put("b", &json!([true]), "ports")];
    let refused = check(&project, &bad).await.refused(422, "validation_failed");
    assert_eq!((&refused["pointer"], &refused["operation"]), (&json!("/steps/2"), &json!(0)));

    // Nothing was committed, and the planned version 2 is in no cache.
    assert!(project.all(&project.configs("")).await.is_empty());
    let real = json!({ "schema": { "type": "boolean" } });
    assert_eq!(project.client.put(&project.path("/schemas/port")).json(&real).send().await.is(200).etag(), 2);
    project.create_bound("a", "port", &json!(true)).await;

    check(&project, &[wider.clone(), wider.clone()]).await.refused(422, "invalid_body");
    assert_eq!(check(&project, &[json!({})]).await.refused(422, "invalid_body")["pointer"], "/steps/0");
    let writer = project.key_with(&["config:document:write"]).await;
    assert_eq!(check(&writer, &[wider]).await.refused(403, "forbidden")["pointer"], "/steps/0");
}
