//! Named conditions of one node that tests wait for.

use crate::{TestClient, wait};
use serde_json::Value;
use std::time::Duration;

/// The deadline of a condition that an idle machine reaches at once or in a few seconds. It only ends a test that would
/// hang, and says nothing about speed.
pub const EVENTUALLY: Duration = Duration::from_mins(1);
/// Time limit of one question to a node. A paused node accepts the connection and never responds.
const ASKED_WITHIN: Duration = Duration::from_secs(2);

/// Waits until the client's node responds to `/readyz` with 200. Its port need not be open yet.
pub async fn wait_ready(client: &TestClient) {
    let what = format!("{} is ready", client.url());
    wait::until(&what, EVENTUALLY, async || is_ready(client).await.then_some(())).await;
}

/// Waits until the client's node has applied `revision` or a later one; returns its view of the cluster at that moment.
/// The client must be allowed to read `/api/v1/cluster`.
pub async fn wait_applied(client: &TestClient, revision: u64) -> Value {
    let what = format!("{} applies revision {revision}", client.url());
    wait::until(&what, EVENTUALLY, async || {
        view(client).await.filter(|view| view["revision"].as_u64().expect("a revision") >= revision)
    })
    .await
}

/// Waits until the client's node has opened its identity database. A node is ready before that.
pub(crate) async fn wait_identity(client: &TestClient) {
    let what = format!("{} opens its identity database", client.url());
    wait::until(&what, EVENTUALLY, async || {
        let health = client.get("/readyz").try_send().await.ok()?.json();
        let is_open = |check: &Value| check["name"] == "identity" && check["ok"] == true;
        health["checks"].as_array()?.iter().any(is_open).then_some(())
    })
    .await;
}

pub(crate) async fn is_ready(client: &TestClient) -> bool {
    let answer = client.clone().timeout(ASKED_WITHIN).get("/readyz").try_send().await;
    answer.is_ok_and(|answer| answer.status == 200)
}

/// The node's view of the cluster; `None` if it gives none.
pub(crate) async fn view(client: &TestClient) -> Option<Value> {
    let answer = client.clone().timeout(ASKED_WITHIN).get("/api/v1/cluster").try_send().await;
    answer.ok().filter(|answer| answer.status == 200).map(|answer| answer.json())
}
