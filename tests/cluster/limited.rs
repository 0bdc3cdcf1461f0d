//! An operator sees on any node who is limited on the others, and lifts a sign-in delay there.

use serde_json::json;
use testkit::{EVENTUALLY, Options, Project, TestCluster, until};

#[tokio::test]
async fn limits_are_seen_and_lifted_through_another_node() {
    let settings = [
        ("limits.watch_open_per_second", "1"),
        ("identity.database", "sqlite:../identity.db"),
        ("identity.bcrypt_cost", "10"),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    let cluster = TestCluster::with(Options { settings, ..Options::default() }).await;
    let operator = cluster.client(0);
    let project = Project::create(operator.clone()).await;
    // The key may not watch, so each request ends at once.
    let (key, busy) =
        project.create_key(&json!({ "name": "busy", "permissions": ["project:project:read"] })).await;
    for node in cluster.clients() {
        let busy = node.with_key(busy.key().expect("a key"));
        let refusal = async || (busy.get(&project.watched("")).send().await.status == 429).then_some(());
        until("the rate limit is reached", EVENTUALLY, refusal).await;
    }
    let list = until("the refusals of all nodes are counted", EVENTUALLY, async || {
        let list = operator.get("/api/v1/cluster/limited-principals").send().await.is(200).json();
        (list["items"][0]["refused"] == 3 && list["unreported_members"] == 0).then_some(list)
    })
    .await;
    assert_eq!(list["items"][0]["principal"], format!("api-key:{}", key["id"].as_str().expect("an id")));
    assert_eq!(list["items"][0]["limit"], "watch-open");

    let password = "seven quiet otters by the river";
    let new = json!({ "email": "ann@example.org", "name": "Ann", "password": password });
    let user = operator.post("/api/v1/users").json(&new).send().await.is(201).json();
    let sign_in = async |password: &str| {
        let body = json!({ "email": "ann@example.org", "password": password });
        cluster.client(1).anonymous().post("/api/v1/auth/login").json(&body).send().await
    };
    let delay = format!("/api/v1/users/{}/sign-in-delay", user["id"].as_str().expect("an id"));
    until("the account has a delay", EVENTUALLY, async || {
        sign_in("not the password").await;
        (operator.get(&delay).send().await.is(200).json()["delay_seconds"] != 0).then_some(())
    })
    .await;
    operator.delete(&delay).send().await.is(204);
    assert_eq!(
        operator.get(&delay).send().await.is(200).json(),
        json!({ "failures": 0, "delay_seconds": 0 })
    );
    sign_in(password).await.is(200);

    cluster.kill(2);
    until("the lost member is reported", EVENTUALLY, async || {
        let list = operator.get("/api/v1/cluster/limited-principals").send().await.is(200).json();
        (list["unreported_members"] == 1).then_some(())
    })
    .await;
}
