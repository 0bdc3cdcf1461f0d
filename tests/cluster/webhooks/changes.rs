//! Webhooks through transactions, and through the deletion of an environment.

use super::*;

async fn transact(project: &Project, keys: &str) {
    let put = |key| json!({ "op": "put", "environment": "default", "key": key, "content": 1, "expected_version": 0 });
    let body = json!({ "operations": keys.split(' ').map(put).collect::<Vec<_>>() });
    project.client.post(&project.path("/transactions")).json(&body).send().await.is(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slack_gets_one_message_for_a_transaction_with_the_name_of_its_author() {
    let cluster = TestCluster::with(options(1)).await;
    let admin = cluster.client(0);
    let project = Project::create(admin.clone()).await;
    let hook = Hook::create(&project, Endpoint::up(), json!({ "format": "slack" })).await;
    let login = json!({ "email": "ada@example.com", "password": "a long walk by the grey harbour" });
    let mut user = login.clone();
    user["name"] = "Ada <!here>".into();
    let id = text(&admin.post("/api/v1/users").json(&user).send().await.is(201).json()["id"]);
    admin
        .put(&project.path(&format!("/members/{id}")))
        .json(&json!({ "role": "editor" }))
        .send()
        .await
        .is(200);
    let signed = admin.anonymous().post("/api/v1/auth/login").json(&login).send().await.is(200).json();
    transact(&project.through(admin.with_key(&text(&signed["access_token"]))), "a b c d e f g").await;
    let (_, key) = project
        .create_key(
            &json!({ "name": "deploy", "permissions": ["config:document:read", "config:document:write"] }),
        )
        .await;
    transact(&project.through(key), "last").await;
    let both = async || Some(hook.endpoint.received()).filter(|all| all.len() >= 2);
    let sent = until("two messages arrive", EVENTUALLY, both).await;
    let starts = [
        "Ada &lt;!here&gt; changed 7 configs (a, b, c, d, e, …) in ",
        "API key deploy changed config last in ",
    ];
    for (message, start) in sent.iter().zip(starts) {
        assert!(text(&message.json()["text"]).starts_with(start), "{}", message.body);
    }
    hook.redeliver(sent[0].id()).await.is(200);
    assert_eq!(hook.endpoint.received()[2].body, sent[0].body);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_skip_leaves_out_one_event_of_a_transaction() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    let hook = Hook::create(&project, Endpoint::up(), json!({})).await;
    hook.endpoint.respond(422);
    transact(&project, "a b c").await;
    let tried = async |key| {
        let last =
            async || hook.endpoint.received().pop().filter(|delivery| delivery.json()["data"]["key"] == key);
        until("the event is refused", EVENTUALLY, last).await
    };
    let body = json!({ "event_id": tried("a").await.id() });
    project.client.post(&format!("{}/skip", hook.path)).json(&body).send().await.is(200);
    tried("b").await;
    hook.endpoint.respond(204);
    assert_eq!(
        summaries(&hook.endpoint.events_through("c").await),
        ["config.put default b", "config.put default c"]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_environment_blocks_no_change() {
    let cluster = TestCluster::with(options(1)).await;
    let project = Project::create(cluster.client(0)).await;
    project.client.post(&project.path("/environments")).json(&json!({ "name": "old" })).send().await.is(201);
    let hook = Hook::create(&project, Endpoint::up(), json!({ "environments": ["old"] })).await;
    project.client.delete(&project.path("/environments/old")).send().await.is(204);
    let patch = async |body| project.client.patch(&hook.path).json(&body).send().await;
    let changed = patch(json!({ "url": hook.endpoint.url() + "?new" })).await.is(200);
    assert_eq!(changed.json()["environments"], json!(["old"]));
    patch(json!({ "environments": ["old", "default"] })).await.is(200);
    patch(json!({ "environments": ["old", "other"] })).await.refused(404, "environment_not_found");
}
