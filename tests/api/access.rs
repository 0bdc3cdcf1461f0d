//! Who may do what, on real nodes: every kind of principal is found, with its grant.

use crate::fixture::project;
use crate::users::root;
use serde_json::{Value, json};

const READ: &str = "config:document:read";
const WRITE: &str = "config:document:write";

#[tokio::test]
async fn the_readers_and_writers_of_an_environment_are_listed_with_their_grants() {
    let root = root().await;
    let project = project().await;
    let name = &project.name;
    let create = async |path: &str, body: Value| root.post(path).json(&body).send().await.is(201).json();
    let put = async |path: &str, body: Value| root.put(path).json(&body).send().await.is(200);
    create(&project.path("/environments"), json!({ "name": "prod", "base": "default", "unprotected": true }))
        .await;
    let user = create("/api/v1/users", json!({ "email": "access@example.org", "name": "A" })).await;
    let group = format!("/api/v1/groups/{name}");
    put(&group, json!({ "display_name": "Team" })).await;
    root.put(&format!("{group}/members/{}", user["id"].as_str().expect("an id"))).send().await.is(204);
    put(&project.path(&format!("/members/group:{name}")), json!({ "role": "editor" })).await;
    let (_, writer) = project
        .create_key(&json!({ "name": "base", "permissions": [WRITE], "environments": ["default"] }))
        .await;
    create(&project.path("/join-tokens"), json!({ "name": "hosts" })).await;
    let rule = json!({ "name": "ci", "issuer": "https://ci.invalid", "audience": "guardian",
        "claims": { "sub": "ci" }, "permissions": [READ] });
    create(&project.path("/trust-rules"), rule).await;

    let path = |rest: &str| format!("/api/v1/access?project={name}&environment={rest}");
    let who = async |permission: &str| {
        let report = root.get(&path(&format!("prod&permission={permission}"))).send().await.is(200).json();
        assert_eq!(report["withheld"], json!([]));
        let items = report["items"].as_array().expect("items").clone();
        let (platform, own): (Vec<_>, Vec<_>) =
            items.into_iter().partition(|grant| grant["project"].is_null());
        assert!(platform.iter().any(|grant| grant["name"] == "root@example.org"));
        assert!(platform.iter().any(|grant| grant["kind"] == "api_key"));
        let shown = |grant: &Value| json!([grant["kind"], grant["group"], grant["through_bases"][0]["base"]]);
        own.iter().map(shown).collect::<Value>()
    };
    assert_eq!(
        who(READ).await,
        json!([["user", name, null], ["trust_rule", null, null], ["join_token", null, null]])
    );
    assert_eq!(who(WRITE).await, json!([["user", name, null], ["api_key", null, "default"]]));
    project.through(writer).create_config("a", &json!(1)).await;
    root.get(&project.path("/environments/prod/configs/a")).send().await.is(200);

    let auditor = project.key_with(&["project:member:read", "project:environment:read"]).await;
    let report = auditor.client.get(&path("prod")).send().await.is(200).json();
    assert_eq!(report["items"], json!([]));
    assert_eq!(report["withheld"].as_array().map(Vec::len), Some(6), "{report}");
    root.get(&path("prd")).send().await.refused(404, "environment_not_found");
    root.get(&path("prod&permission=write")).send().await.refused(400, "invalid_parameter");
}
