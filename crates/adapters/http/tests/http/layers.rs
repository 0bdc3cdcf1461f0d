//! Environments with a base: bodies, entity tags and refusals.

use crate::support::{PROJECT, Server, until};
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

const PROD: &str = "/api/v1/projects/demo/environments/prod";

/// A server with the environment `prod`, whose base `default` has the config `a`.
async fn layered() -> Server {
    let server = Server::new().await;
    server.create("a", r#"{"n":1.10,"pool":5}"#).await;
    let new = r#"{"name":"prod","base":"default","description":"the shops","unprotected":true}"#;
    let made = server.send("POST", &format!("{PROJECT}/environments"), &[], new).await.is(201).json();
    assert_eq!((&made["base"], &made["description"]), (&json!("default"), &json!("the shops")));
    server
}

#[tokio::test]
async fn an_inherited_config_names_its_layers() {
    let server = layered().await;
    let read = server.get(&format!("{PROD}/configs/a")).await.is(200);
    let body = read.json();
    assert_eq!((&body["version"], &body["inherited"]), (&json!(0), &json!(true)));
    assert_eq!(body["layers"], json!([{"environment": "default", "version": 1, "mode": "replace"}]));
    let path = format!("{PROD}/configs/a");
    let tag = read.header("etag").to_owned();
    assert_eq!(tag, format!("\"0.{}\"", body["revision"]));
    server.send("GET", &path, &[("if-none-match", &tag)], "").await.is(304);
    server.get(&format!("{path}?layer=own")).await.is_problem(404, "config_not_found");
    server.send("DELETE", &path, &[("if-match", "*")], "").await.is_problem(409, "inherited");

    let merge = r#"{"content":{"pool":50},"mode":"merge"}"#;
    let merged = server.send("PUT", &path, &[("if-match", &tag)], merge).await.is(200);
    assert_eq!(merged.json()["content"], json!({"n": 1.10, "pool": 50}));
    server.send("PUT", &path, &[("if-match", &tag)], merge).await.is_problem(412, "version_conflict");
    let content = server.get(&format!("{path}/content")).await.is(200);
    assert_eq!(content.header("etag"), merged.header("etag"));
    let own = server.get(&format!("{path}?layer=own")).await.is(200).json();
    assert_eq!((&own["content"], &own["mode"]), (&json!({"pool": 50}), &json!("merge")));
    let whole = r#"{"content":{}}"#;
    let refused = server.send("PUT", &format!("{path}?overwrite=true"), &[], whole).await;
    refused.is_problem(422, "layer_mode_required");
}

#[tokio::test]
async fn a_change_of_a_base_can_be_refused() {
    let server = layered().await;
    let change = async |body: &str| server.send("PATCH", PROD, &[("if-match", "\"1\"")], body).await;
    change(r#"{"base":"prod"}"#).await.is_problem(422, "base_cycle");
    change(r#"{"base":"none"}"#).await.is_problem(422, "unknown_base");
    change("{}").await.is_problem(422, "invalid_body");
    for (tag, status, code) in [("\"0\"", 412, "version_conflict"), ("\"1.5\"", 400, "invalid_precondition")]
    {
        let refused = server.send("PATCH", PROD, &[("if-match", tag)], r#"{"base":null}"#).await;
        refused.is_problem(status, code);
    }
    let default = format!("{PROJECT}/environments/default");
    server.send("DELETE", &default, &[], "").await.is_problem(409, "environment_is_base");
    server.send("DELETE", PROD, &[], "").await.is_problem(409, "inherited");
    let changed = change(r#"{"base":null}"#).await.is(200);
    assert_eq!((changed.header("etag"), changed.json().get("base")), ("\"2\"", None));
    change(r#"{"base":"default"}"#).await.is_problem(412, "version_conflict");
    server.get(&format!("{PROD}/configs/a")).await.is_problem(404, "config_not_found");
    server.send("DELETE", PROD, &[], "").await.is(204);
}

#[tokio::test]
async fn refusals_of_layers_name_the_reason() {
    let server = layered().await;
    server.create("list", "[1]").await;
    let default = format!("{PROJECT}/environments/default");
    let put =
        async |path: &str, body: &str| server.send("PUT", &format!("{path}?overwrite=true"), &[], body).await;
    let merge = r#"{"mode":"merge","content":{}}"#;
    let hide = r#"{"mode":"hide","content":null}"#;
    put(&format!("{default}/configs/a"), merge).await.is_problem(422, "base_required");
    put(&format!("{PROD}/configs/list"), merge).await.is_problem(422, "merge_needs_object");
    put(&format!("{PROD}/configs/nothing"), hide).await.is_problem(404, "config_not_found");
    put(&format!("{PROD}/configs/a"), r#"{"mode":"hide","content":1}"#).await.is_problem(422, "invalid_body");
    for (number, base) in ["prod", "e0", "e1"].iter().enumerate() {
        let body = json!({ "name": format!("e{number}"), "base": base }).to_string();
        let made = server.post(&format!("{PROJECT}/environments"), &body).await;
        if number < 2 {
            made.is(201);
        } else {
            assert_eq!(made.is_problem(403, "quota_exceeded")["limit"], "environments_per_chain");
        }
    }
    let keys: Vec<String> = (0..2001).map(|number| format!("k{number}")).collect();
    let body = json!({ "from": "default", "to": "prod", "keys": keys }).to_string();
    let refused = server.post(&format!("{PROJECT}/promotions"), &body).await;
    assert_eq!(refused.is_problem(422, "invalid_body")["limit"], 2000);
}

/// A new layer in a base changes the entity tags of the documents that inherit from it.
#[tokio::test]
async fn a_layer_that_appears_below_changes_the_tag() {
    let server = layered().await;
    server.post(&format!("{PROJECT}/environments"), r#"{"name":"eu","base":"prod"}"#).await.is(201);
    let path = format!("{PROJECT}/environments/eu/configs/a");
    let tag = server.get(&path).await.is(200).header("etag").to_owned();
    let merge = r#"{"mode":"merge","content":{}}"#;
    let below = format!("{PROD}/configs/a?overwrite=true");
    server.send("PUT", &below, &[], merge).await.is(200);
    server.send("GET", &path, &[("if-none-match", &tag)], "").await.is(200);
    server.send("PUT", &path, &[("if-match", &tag)], merge).await.is_problem(412, "version_conflict");
}

#[tokio::test]
async fn a_read_waits_for_a_change_to_the_base() {
    let server = layered().await;
    let path = format!("{PROD}/configs/a");
    let tag = server.get(&path).await.is(200).header("etag").to_owned();
    let path = format!("{path}?wait=60s");
    let known = [("if-none-match", tag.as_str())];
    let waiting = server.send("GET", &path, &known, "");
    let changing = async {
        until(|| server.world.watchers.load(Ordering::SeqCst) == 1).await;
        server.put("a", ("if-match", "*"), r#"{"content":2}"#).await.is(200);
    };
    let (answer, ()) = tokio::join!(waiting, changing);
    assert_eq!(answer.is(200).json()["content"], 2);
}

#[tokio::test]
async fn an_environment_without_a_base_has_no_layer_members() {
    let server = Server::new().await;
    server.create("a", "1").await;
    let environment = server.get(&format!("{PROJECT}/environments/default")).await.is(200).json();
    let names: Vec<&String> = environment.as_object().expect("an object").keys().collect();
    assert_eq!(names, ["created_at", "name", "project", "revision"]);
    let config = server.get(&format!("{PROJECT}/environments/default/configs/a")).await.is(200);
    assert_eq!(config.header("etag"), "\"1\"");
    for member in ["layers", "inherited", "mode"] {
        assert_eq!(config.json().get(member), None, "{member}");
    }
}

#[tokio::test]
async fn a_transaction_can_guard_the_whole_document() {
    let server = layered().await;
    let tag = server.get(&format!("{PROD}/configs/a")).await.is(200).header("etag").to_owned();
    let transact = async |etag: &str, version: Value| {
        let body = json!({ "operations": [{ "op": "put", "environment": "prod", "key": "a", "mode": "merge",
            "content": { "pool": 6 }, "expected_version": version, "expected_etag": etag }] });
        server.post(&format!("{PROJECT}/transactions"), &body.to_string()).await
    };
    transact("7.1", json!(0)).await.is_problem(422, "invalid_body");
    transact(&tag, json!(3)).await.is_problem(422, "invalid_body");
    transact("\"0.1\"", json!(0)).await.is_problem(412, "version_conflict");
    transact(&tag, json!(0)).await.is(200);
    transact(&tag, json!("any")).await.is_problem(412, "version_conflict");
}

#[tokio::test]
async fn the_history_of_the_document_names_environments() {
    let server = layered().await;
    let path = format!("{PROD}/configs/a/history");
    server.get(&path).await.is_problem(404, "config_not_found");
    let listed = server.get(&format!("{path}?layer=effective")).await.is(200).json();
    let item = &listed["items"][0];
    assert_eq!((&item["environment"], &item["kind"]), (&json!("prod"), &json!("base")));
    server
        .send(
            "PUT",
            &format!("{PROJECT}/environments/default/configs/a"),
            &[("if-match", "*")],
            r#"{"content":2}"#,
        )
        .await
        .is(200);
    let listed = server.get(&format!("{path}?layer=effective&page_size=1")).await.is(200).json();
    let item = &listed["items"][0];
    assert_eq!((&item["environment"], &item["version"]), (&json!("default"), &json!(2)));
    let token = listed["next_page_token"].as_str().expect("another page");
    let next = server.get(&format!("{path}?layer=effective&page_token={token}")).await.is(200).json();
    assert_eq!(next["items"][0]["kind"], "base");
    server.get(&format!("{path}?page_token={token}")).await.is_problem(400, "invalid_page_token");
}

#[tokio::test]
async fn environments_are_compared_and_promoted() {
    let server = layered().await;
    let new = r#"{"name":"staging","base":"default"}"#;
    server.post(&format!("{PROJECT}/environments"), new).await.is(201);
    let staging = format!("{PROJECT}/environments/staging/configs/a?overwrite=true");
    server.send("PUT", &staging, &[], r#"{"content":{"pool":9},"mode":"merge"}"#).await.is(200);
    let compare = async |query: &str| server.get(&format!("{PROJECT}/compare?{query}")).await;
    compare("from=staging").await.is_problem(400, "invalid_parameter");
    let found = compare("from=staging&to=prod&include=equal").await.is(200).json();
    let item = &found["items"][0];
    assert_eq!((&item["state"], &item["patch"][0]["value"]), (&json!("different"), &json!(5)));
    assert_eq!((&item["from"]["version"], &item["to"]["version"]), (&json!(1), &json!(0)));
    assert_eq!(found["equal"], 0);

    let promotions = format!("{PROJECT}/promotions");
    let body = r#"{"from":"staging","to":"prod","keys":["a"]}"#;
    let plan = server.post(&format!("{promotions}?dry_run=true"), body).await.is(200);
    let planned = plan.json();
    let effect = &planned["effects"][0];
    assert_eq!(
        (&effect["name"], &effect["after"]),
        (&json!("demo/prod/a"), &json!({ "n": 1.10, "pool": 9 }))
    );
    let guarded = format!(
        r#"{{"from":"staging","to":"prod","prefix":"","expected_revision":{}}}"#,
        plan.header("guardian-revision")
    );
    let done = server.post(&promotions, &guarded).await.is(200).json();
    assert_eq!(done["results"], json!([{ "op": "put", "environment": "prod", "key": "a", "version": 1 }]));
    let made = server.get(&format!("{PROD}/configs/a/history/1")).await.is(200).json();
    let kind = (&made["kind"], &made["from_environment"], &made["from_version"]);
    assert_eq!(kind, (&json!("promote"), &json!("staging"), &json!(1)));
    assert!(
        server.post(&promotions, body).await.is(200).json()["results"].as_array().is_some_and(Vec::is_empty)
    );
    server.send("PUT", &staging, &[], r#"{"content":{"pool":10},"mode":"merge"}"#).await.is(200);
    let own = format!("{PROD}/configs/a?overwrite=true");
    server.send("PUT", &own, &[], r#"{"content":{"pool":11},"mode":"merge"}"#).await.is(200);
    server.post(&promotions, &guarded).await.is_problem(412, "version_conflict");
    server.post(&promotions, body).await.is_problem(409, "promotion_conflicts");
    for wrong in [r#"{"from":"staging","to":"prod"}"#, r#"{"from":"prod","to":"prod","prefix":""}"#] {
        server.post(&promotions, wrong).await.is_problem(422, "invalid_body");
    }
}
