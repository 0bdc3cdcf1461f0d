//! A transaction of 2,000 configs, on its way through the cluster.

use serde_json::{Value, json};
use testkit::{Answer, EVENTUALLY, Project, TestCluster, fresh_name, until};

/// Posts a change, and retries it as a client would if a busy machine takes too long.
async fn post(project: &Project, path: &str, body: &Value, key: &str) -> Answer {
    let send = async || {
        let call = project.client.post(&project.path(path)).header("Idempotency-Key", key).json(body);
        call.try_send().await.ok().filter(|answer| !matches!(answer.status, 503 | 504))
    };
    until("the change is served", EVENTUALLY, send).await.is(200)
}

#[tokio::test]
async fn the_largest_transaction_and_its_rollback_have_one_revision_each() {
    // Not the shared cluster: on a busy machine, an unoptimized leader applies this for so long that it is replaced.
    let cluster = TestCluster::start().await;
    let project = Project::create(cluster.client(0)).await;
    let empty = project.client.get(&project.configs("")).send().await.is(200).revision();
    let nodes: Vec<Project> = cluster.clients().into_iter().map(|client| project.through(client)).collect();
    let put = |number| {
        json!({ "op": "put", "environment": "default", "key": format!("k{number:04}"), "content": number,
            "expected_version": 0 })
    };
    let body = json!({ "operations": (0..2000).map(put).collect::<Vec<_>>() });
    let key = fresh_name("key");
    let mut watch = project.client.get(&project.watched("")).watch().await;
    assert_eq!(watch.next().await.event, "reset");
    let made = post(&nodes[1], "/transactions", &body, &key).await;
    let again = post(&nodes[2], "/transactions", &body, &key).await;
    assert_eq!((again.header("idempotent-replayed"), again.json()), (Some("true"), made.json()));
    for number in 0..2000 {
        let event = watch.change().await;
        assert_eq!(
            (&event.data()["content"], &event.data()["revision"]),
            (&json!(number), &json!(made.revision()))
        );
        assert_eq!(event.id.is_some(), number == 1999, "only the last event completes the revision");
    }

    let back = json!({ "to_revision": empty });
    let undone = post(&nodes[2], "/environments/default/rollback", &back, &fresh_name("key")).await;
    assert_eq!(undone.json()["results"].as_array().map(Vec::len), Some(2000));
    for (revision, configs) in [(undone.revision() - 1, 2000), (undone.revision(), 0)] {
        assert_eq!(nodes[0].all(&project.configs(&format!("?revision={revision}"))).await.len(), configs);
    }
}
