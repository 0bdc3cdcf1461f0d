//! A chat message says who must act, and what happens to readers.

use super::*;

/// A signed-in admin of the project, with the id.
async fn admin_named(project: &Project, name: &str) -> (String, Project) {
    let admin = &project.client;
    let login =
        json!({ "email": format!("{name}@example.com"), "password": "a long walk by the grey harbour" });
    let mut user = login.clone();
    user["name"] = name.into();
    let id = text(&admin.post("/api/v1/users").json(&user).send().await.is(201).json()["id"]);
    admin
        .put(&project.path(&format!("/members/{id}")))
        .json(&json!({ "role": "admin" }))
        .send()
        .await
        .is(200);
    let signed = admin.anonymous().post("/api/v1/auth/login").json(&login).send().await.is(200).json();
    (id, project.through(admin.with_key(&text(&signed["access_token"]))))
}

/// Waits for the message with this number, and returns its text without the link.
async fn message(hook: &Hook, number: usize) -> String {
    let sent =
        until("the message arrives", EVENTUALLY, async || hook.endpoint.received().into_iter().nth(number))
            .await;
    let whole = text(&sent.json()["text"]);
    whole.split_once(" <").expect("a link").0.to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_names_its_keys_and_who_must_act() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let (ada, author) = admin_named(&project, "Ada").await;
    let (ben, approver) = admin_named(&project, "Ben").await;
    let (cleo, _) = admin_named(&project, "Cleo").await;
    let policy = json!({ "approvals": 1, "approvers": [ada, ben, cleo] });
    project.client.put(&project.path("/environments/default/policy")).json(&policy).send().await.is(200);
    let hook =
        Hook::create(&project, Endpoint::up(), json!({ "format": "slack", "events": ["change.*"] })).await;

    let put = |key| json!({ "op": "put", "environment": "default", "key": key, "content": "value", "expected_version": 0 });
    let body = json!({ "operations": [put("cart"), put("db")] });
    let request = author.client.post(&project.path("/changes")).json(&body).send().await.is(201).json();
    let subject = format!("change request 1 for cart, db in {} (default)", project.name);
    assert_eq!(
        message(&hook, 0).await,
        format!("Ada proposed {subject}, which needs 1 approval from Ben or Cleo.")
    );

    let approval = json!({ "digest": request["digest"] });
    approver.client.post(&project.path("/changes/1/approvals")).json(&approval).send().await.is(200);
    assert_eq!(
        message(&hook, 1).await,
        format!("Ben approved {subject}, which now waits for Ada to apply it.")
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_override_is_no_deletion() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let (_, ada) = admin_named(&project, "Ada").await;
    let prod = json!({ "name": "prod", "base": "default", "unprotected": true });
    project.client.post(&project.path("/environments")).json(&prod).send().await.is(201);
    let path = |place: &str| project.path(&format!("/environments/{}", place.replace('/', "/configs/")));
    for (place, status) in [("default/db", 201), ("prod/db", 200), ("prod/own", 201), ("default/own", 201)] {
        let body = json!({ "content": place, "mode": "replace" });
        project.client.put(&(path(place) + "?overwrite=true")).json(&body).send().await.is(status);
    }
    let hook = Hook::create(&project, Endpoint::up(), json!({ "format": "slack" })).await;

    for place in ["prod/db", "default/own", "prod/own"] {
        ada.client.delete(&path(place)).if_any().send().await.is(204);
    }
    ada.client
        .put(&(path("prod/db") + "?overwrite=true"))
        .json(&json!({ "content": null, "mode": "hide" }))
        .send()
        .await
        .is(200);
    let sentences = [
        ("restored the inherited value of config db", "prod"),
        ("deleted the base's value of config own", "default, prod"),
        ("deleted config own", "prod"),
        ("hid config db", "prod"),
    ];
    for (number, (sentence, places)) in sentences.into_iter().enumerate() {
        assert_eq!(message(&hook, number).await, format!("Ada {sentence} in {} ({places}).", project.name));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_policy_names_its_approvers_and_nobody_is_asked_for_a_refused_apply() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let (ben, approver) = admin_named(&project, "Ben").await;
    let policy = async |name: &str, query: &str, rules: Value| {
        let path = project.path(&format!("/environments/{name}/policy{query}"));
        project.client.put(&path).json(&rules).send().await.is(200);
    };
    for (name, rules) in
        [("eu", json!({ "approvals": 1, "approvers": [ben] })), ("us", json!({ "approvals": 1 }))]
    {
        let environment = json!({ "name": name, "base": "default" });
        project.client.post(&project.path("/environments")).json(&environment).send().await.is(201);
        policy(name, "", rules).await;
    }
    let events = ["change.propose", "change.approve"];
    let hook = Hook::create(&project, Endpoint::up(), json!({ "format": "slack", "events": events })).await;

    let put =
        json!({ "op": "put", "environment": "default", "key": "db", "content": 1, "expected_version": 0 });
    let body = json!({ "operations": [put] });
    let request = project.client.post(&project.path("/changes")).json(&body).send().await.is(201).json();
    let needs =
        "which needs 1 approval for eu from Ben, and 1 approval for us from anyone else who may approve it.";
    let proposed = message(&hook, 0).await;
    assert!(proposed.ends_with(needs), "{proposed}");

    let stages = json!({ "stages": [{ "percent": 10, "bake_seconds": 60 }] });
    policy("us", "?emergency=stricter", json!({ "approvals": 1, "min_plan": stages })).await;
    let approval = json!({ "digest": request["digest"] });
    approver.client.post(&project.path("/changes/1/approvals")).json(&approval).send().await.is(200);
    let second = message(&hook, 1).await;
    assert!(second.ends_with("which needs no further approval, but cannot be applied now."), "{second}");
}
