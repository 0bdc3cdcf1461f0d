//! An API key for a base alone cannot remove the schema of the environments that inherit from it.

use crate::fixture::project;
use serde_json::json;
use testkit::Answer;

#[track_caller]
fn is_refused(answer: Answer) {
    let problem = answer.refused(403, "forbidden");
    let detail = problem["detail"].as_str().expect("a detail");
    assert!(detail.contains("inherit the schema binding of db"), "{problem}");
}

#[tokio::test]
async fn a_key_for_the_base_cannot_remove_the_schema_of_production() {
    let project = project().await;
    for new in [json!({ "name": "prod", "base": "default", "unprotected": true }), json!({ "name": "draft" })]
    {
        project.client.post(&project.path("/environments")).json(&new).send().await.is(201);
    }
    let created = project.create_schema("db", &json!({ "properties": { "pool": { "maximum": 100 } } })).await;
    let empty = created.revision();
    project.create_bound("db", "db", &json!({ "pool": 5 })).await;
    let permissions = [
        "project:environment:read",
        "config:schema:read",
        "config:document:read",
        "config:document:write",
        "config:document:delete",
    ];
    let scoped = json!({ "name": "base", "permissions": permissions, "environments": ["default", "draft"] });
    let (_, key) = project.create_key(&scoped).await;
    let db = project.config("db");

    let unbound = json!({ "content": { "pool": 9999 }, "schema": null });
    is_refused(key.put(&db).if_any().json(&unbound).send().await);
    is_refused(key.put(&format!("{db}?dry_run=true")).if_any().json(&unbound).send().await);
    is_refused(key.delete(&db).if_any().send().await);
    let delete = json!({ "op": "delete", "environment": "default", "key": "db", "expected_version": 1 });
    is_refused(
        key.post(&project.path("/transactions")).json(&json!({ "operations": [delete] })).send().await,
    );
    let rollback = key.post(&project.path("/environments/default/rollback"));
    is_refused(rollback.json(&json!({ "to_revision": empty })).send().await);

    let draft = project.path("/environments/draft/configs/db");
    let written = key.put(&draft).if_absent().json(&json!({ "content": { "pool": 5 } })).send().await.is(201);
    let since = written.revision();
    key.delete(&draft).if_any().send().await.is(204);
    let promotion =
        json!({ "from": "draft", "to": "default", "keys": ["db"], "deletes": true, "after_revision": since });
    is_refused(key.post(&project.path("/promotions")).json(&promotion).send().await);

    let file = key.get(&project.path("/environments/default/export")).send().await.is(200);
    let file = file.text().replace(r#""schema":{"name":"db"},"#, "");
    let import =
        key.post(&project.path("/import?mode=merge")).text("application/x-ndjson", file).send().await;
    assert!(import.text().contains("inherit the schema binding of db"), "{}", import.text());

    let prod = project.client.get(&project.path("/environments/prod/configs/db")).send().await.is(200).json();
    assert_eq!((&prod["content"], &prod["schema"]["name"]), (&json!({ "pool": 5 }), &json!("db")));

    let dry_run = key.put(&format!("{db}?dry_run=true")).if_any().json(&json!({ "content": { "pool": 6 } }));
    let effects = dry_run.send().await.is(200).json()["effects"].take();
    let name = format!("{}/*", project.name);
    let text = "inherited documents that change and that you may not read: 1";
    assert_eq!(effects[1], json!({ "action": "update", "kind": "environment", "name": name, "text": text }));
}
