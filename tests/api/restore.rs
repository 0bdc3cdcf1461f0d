//! Rollback of an environment.

use crate::fixture::project;
use serde_json::{Value, json};
use testkit::{Answer, Project, fresh_name};

async fn restore(project: &Project, query: &str, body: &Value) -> Answer {
    let path = project.path(&format!("/environments/default/rollback{query}"));
    project.client.post(&path).json(body).send().await
}

async fn contents(project: &Project) -> Value {
    let items = project.all(&project.configs("?include=content")).await;
    items.iter().map(|item| json!([item["key"], item["content"]])).collect()
}

#[tokio::test]
async fn an_environment_is_rolled_back_in_one_revision() {
    let project = project().await;
    for key in ["changed", "deleted", "same", "there.and.back"] {
        project.create_config(key, &json!(key)).await;
    }
    let before = contents(&project).await;
    let good = project.client.get(&project.configs("")).send().await.is(200).revision();
    project.write("changed", &json!("bad")).await;
    project.client.delete(&project.config("deleted")).if_any().send().await.is(204);
    project.create_config("new", &json!("bad")).await;
    project.write("there.and.back", &json!("bad")).await;
    project.write("there.and.back", &json!("there.and.back")).await;
    let bad = contents(&project).await;

    let body = json!({ "to_revision": good, "message": "undo" });
    let tried = restore(&project, "?dry_run=true", &body).await.is(200).json();
    let effects = tried["effects"].as_array().expect("a list");
    let short: Value = effects.iter().map(|e| json!([e["action"], e["name"]])).collect();
    let name = |key: &str| format!("{}/default/{key}", project.name);
    assert_eq!(
        short,
        json!([["update", name("changed")], ["create", name("deleted")], ["delete", name("new")]])
    );
    assert_eq!(contents(&project).await, bad);

    let answer = restore(&project, "", &body).await.is(200);
    assert_eq!(contents(&project).await, before);
    let results = answer.json()["results"].clone();
    let short: Value = results
        .as_array()
        .expect("a list")
        .iter()
        .map(|r| json!([r["op"], r["key"], r["version"]]))
        .collect();
    assert_eq!(short, json!([["put", "changed", 3], ["put", "deleted", 3], ["delete", "new", 2]]));
    let history = format!("{}/history", project.config("changed"));
    let newest = project.all(&history).await[0].clone();
    assert_eq!((&newest["kind"], &newest["from_version"]), (&json!("rollback"), &json!(1)));
    assert_eq!((&newest["revision"], &newest["message"]), (&json!(answer.revision()), &json!("undo")));
    assert_eq!(project.read("same").await["version"], 1);
    // A second rollback has nothing to change.
    assert_eq!(restore(&project, "", &body).await.is(200).json()["results"], json!([]));
}

#[tokio::test]
async fn restored_documents_must_satisfy_the_current_schema() {
    let project = project().await;
    project.create_schema("s", &json!({ "type": "number" })).await;
    let good = project.create_bound("a", "s", &json!(1)).await.revision();
    project
        .client
        .put(&project.config("a"))
        .if_any()
        .json(&json!({ "content": "x", "schema": null }))
        .send()
        .await
        .is(200);
    let strings = json!({ "schema": { "type": "string" } });
    project.client.put(&project.path("/schemas/s")).json(&strings).send().await.is(200);
    let rebind = json!({ "content": "x", "schema": { "name": "s" } });
    project.client.put(&project.config("a")).if_any().json(&rebind).send().await.is(200);
    let refused =
        restore(&project, "", &json!({ "to_revision": good })).await.refused(422, "validation_failed");
    assert_eq!(refused["errors"][0]["operation"], 0);
    assert_eq!(project.read("a").await["content"], "x");
}

#[tokio::test]
async fn impossible_rollbacks_are_refused() {
    let project = project().await;
    let future = json!({ "to_revision": 1_u64 << 60 });
    restore(&project, "", &future).await.refused(400, "future_revision");
    let reader = project.key_with(&["config:document:read"]).await;
    let now = project.create_config("one", &json!(1)).await.revision() - 1;
    restore(&reader, "", &json!({ "to_revision": now })).await.refused(403, "forbidden");
}

#[tokio::test]
async fn a_retried_rollback_gets_the_first_response() {
    let project = project().await;
    let good = project.create_config("a", &json!(1)).await.revision();
    project.write("a", &json!(2)).await;
    project.create_config("b", &json!(1)).await;
    let path = project.path("/environments/default/rollback");
    let key = fresh_name("key");
    let body = json!({ "to_revision": good });
    let post = || project.client.post(&path).header("Idempotency-Key", &key).json(&body).send();
    let first = post().await.is(200);
    project.write("a", &json!(3)).await;
    let again = post().await.is(200);
    assert_eq!(again.header("idempotent-replayed"), Some("true"));
    assert_eq!((again.json(), again.revision()), (first.json(), first.revision()));
    assert_eq!(project.read("a").await["content"], 3);
}

#[tokio::test]
async fn a_rollback_keeps_a_change_that_its_plan_did_not_have() {
    let project = project().await;
    project.create_config("db.pool", &json!(1)).await;
    let good = project.create_config("web.port", &json!(1)).await.revision();
    project.write("db.pool", &json!(2)).await;
    project.write("web.port", &json!(2)).await;
    let planned =
        restore(&project, "?dry_run=true", &json!({ "to_revision": good })).await.is(200).revision();
    let hotfix = project.create_config("web.hotfix", &json!(1)).await.revision();

    let mut body = json!({ "to_revision": good, "expected_revision": planned });
    let refused = restore(&project, "", &body).await.refused(412, "version_conflict");
    assert_eq!((&refused["key"], &refused["current_revision"]), (&json!("web.hotfix"), &json!(hotfix)));
    let call = project.client.post(&project.path("/environments/default/rollback")).if_match(planned);
    let refused =
        call.json(&json!({ "to_revision": good })).send().await.refused(400, "invalid_precondition");
    assert!(refused["detail"].as_str().is_some_and(|text| text.contains("expected_revision")), "{refused}");
    let future = json!({ "to_revision": good, "expected_revision": 1_u64 << 60 });
    restore(&project, "", &future).await.refused(400, "future_revision");

    // The hotfix is outside of the prefix, which is also all that this API key may change.
    let permissions = ["config:document:read", "config:document:write"];
    let key = json!({ "name": "db", "permissions": permissions, "key_prefixes": ["db."] });
    let scoped = project.through(project.create_key(&key).await.1);
    restore(&scoped, "", &body).await.refused(403, "forbidden");
    body["prefix"] = json!("db.");
    restore(&scoped, "", &body).await.is(200);
    for (key, content) in [("db.pool", 1), ("web.port", 2), ("web.hotfix", 1)] {
        assert_eq!(project.read(key).await["content"], content, "{key}");
    }
    body["prefix"] = json!("db!");
    assert_eq!(restore(&project, "", &body).await.refused(422, "invalid_body")["field"], "prefix");
    restore(&project, "?after_key=a", &json!({ "to_revision": good }))
        .await
        .refused(400, "invalid_parameter");
}
