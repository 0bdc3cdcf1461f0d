//! The protection that a production environment has from its creation.

use super::*;

/// As [`RolloutSite::new`], but `prod` does not decline its protection.
async fn protected() -> RolloutSite {
    let site = RolloutSite { server: Server::with_users().await };
    site.send("POST", "/environments", json!({ "name": "prod", "base": "default" })).await.is(201);
    site.write(&[put("default/shared", 1), put("prod/own", 1)]).await.is(200);
    site
}

#[tokio::test]
async fn the_name_decides_unless_the_creator_declines() {
    let site = protected().await;
    let policy = site.get(POLICY).await;
    assert_eq!([&policy["by_name"], &policy["automatic"]], [true, true]);
    assert_eq!(policy["min_plan"]["stages"][0]["percent"], 5);
    assert_eq!(policy["version"], site.get("/environments/prod").await["revision"], "one command");

    for (new, status) in [
        (json!({ "name": "eu-live" }), 200),
        (json!({ "name": "prod-us", "unprotected": true }), 404),
        (json!({ "name": "pre-prod" }), 404),
    ] {
        let path = format!("/environments/{}/policy", new["name"].as_str().expect("a name"));
        site.send("POST", "/environments", new).await.is(201);
        site.send("GET", &path, Value::Null).await.is(status);
    }
}

#[tokio::test]
async fn only_what_an_instance_reads_needs_stages() {
    let site = protected().await;
    site.report(json!({ "keys": ["own", "shared"] })).await;
    for config in ["prod/own", "default/shared"] {
        let refusal = site.write(&[put(config, 2)]).await.is_problem(409, "approval_required");
        assert_eq!(refusal["automatic"], true);
    }
    site.write(&[put("prod/own", 1), put("prod/unread", 1), put("default/other", 1)]).await.is(200);

    let write = async |config: &str, query: &str| {
        site.send("POST", &format!("/transactions?{query}"), json!({ "operations": [put(config, 2)] })).await
    };
    assert_eq!(write("prod/own", "dry_run=true").await.is(200).json()["impact"]["automatic"], true);
    assert_eq!(write("prod/unread", "dry_run=true").await.is(200).json()["impact"]["policies"], json!([]));
    write("prod/unread", "apply=if_ready").await.is(200);
    assert_eq!(write("prod/own", "apply=if_ready").await.is(202).json()["state"], "rolling");
}

#[tokio::test]
async fn a_base_is_free_until_instances_read_from_it() {
    let site = protected().await;
    site.send("POST", "/environments", json!({ "name": "other" })).await.is(201);
    let rebase = async |base: &str, query: &str| {
        site.send("PATCH", &format!("/environments/prod{query}"), json!({ "base": base })).await
    };
    site.report(json!({ "keys": ["own"] })).await;
    rebase("other", "").await.is(200);

    site.report(json!({ "keys": ["shared"] })).await;
    assert_eq!(rebase("default", "").await.is_problem(409, "unsafe_change")["allow"], "in_use");
    rebase("default", "?allow=in_use").await.is(200);
}

#[tokio::test]
async fn it_demands_nothing_of_other_changes_and_yields_to_a_policy() {
    let site = protected().await;
    site.send("PATCH", "", json!({ "retention": { "versions": 5 } })).await.is(200);
    site.send("POST", "/environments", json!({ "name": "live", "base": "default" })).await.is(201);
    site.send("DELETE", "/environments/live?inherited=true", Value::Null).await.is(204);

    let path = format!("{PROJECT}{POLICY}");
    let create =
        async || site.server.send("PUT", &path, &[("if-match", "\"0\"")], r#"{"approvals":1}"#).await;
    assert_eq!(create().await.is(200).json()["by_name"], Value::Null);
    create().await.is_problem(412, "version_conflict");
    site.write(&[put("prod/unread", 1)]).await.is_problem(409, "approval_required");
}

#[tokio::test]
async fn an_empty_environment_is_deleted_unless_its_policy_needs_another_user() {
    let site = RolloutSite::new().await;
    for (name, base, approvals, status) in
        [("empty", None, 0, 204), ("approved", None, 1, 409), ("heir", Some("default"), 0, 409)]
    {
        site.send("POST", "/environments", json!({ "name": name, "base": base })).await.is(201);
        let rules = json!({ "approvals": approvals, "min_plan": quick() });
        site.send("PUT", &format!("/environments/{name}/policy"), rules).await.is(200);
        site.send("DELETE", &format!("/environments/{name}?inherited=true"), Value::Null).await.is(status);
    }
}
