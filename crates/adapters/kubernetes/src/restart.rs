//! Restarts the outdated pods of a `StatefulSet`, one at a time. Uses evictions, because the API server refuses an
//! eviction while another pod of the `PodDisruptionBudget` is not ready.

use crate::account::{ServiceAccount, answer};
use crate::{Error, Result};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const PODS: &str = "api/v1";

const SETS: &str = "apis/apps/v1";

/// The label with the revision of a pod.
const REVISION: &str = "controller-revision-hash";

/// Interval between polls of the pods.
const INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub struct PodRestarts<'a> {
    pub account: ServiceAccount,
    pub name: &'a str,
    /// Maximum duration of the restart of one pod.
    pub timeout: Duration,
}

/// The desired state of the `StatefulSet`.
struct DesiredState {
    /// The revision that its pods should have.
    revision: String,
    replicas: u64,
    /// How long a new pod must stay ready.
    settled: Duration,
}

impl PodRestarts<'_> {
    /// Calls `updated` with the name of each restarted pod. Returns their number.
    pub async fn run(&self, updated: impl Fn(&str)) -> Result<usize> {
        let mut restarted = 0;
        loop {
            // Read the `StatefulSet` again, because another update may have begun.
            let target = self.target().await?;
            let Some(pod) = self.next(&target).await? else {
                // An earlier run may have ended before its last pod was ready.
                for number in 0..target.replicas {
                    self.await_ready(&self.pod_name(number), &target.revision, Duration::ZERO).await?;
                }
                return Ok(restarted);
            };
            self.evict(&pod).await?;
            self.await_ready(&pod, &target.revision, target.settled).await?;
            updated(&pod);
            restarted += 1;
        }
    }

    async fn target(&self) -> Result<DesiredState> {
        let deadline = Instant::now() + self.timeout;
        loop {
            let response = self.account.request(Method::GET, SETS, &format!("statefulsets/{}", self.name));
            let set = answer(response.send().await?, "StatefulSet", self.name).await?;
            // Until the controller has seen an update, the status still describes the previous version.
            let is_seen = set["status"]["observedGeneration"] == set["metadata"]["generation"];
            if let (true, Some(revision)) = (is_seen, set["status"]["updateRevision"].as_str()) {
                return Ok(DesiredState {
                    revision: revision.to_owned(),
                    replicas: set["spec"]["replicas"].as_u64().unwrap_or(1),
                    settled: Duration::from_secs(set["spec"]["minReadySeconds"].as_u64().unwrap_or(0)),
                });
            }
            self.pause(deadline, "Kubernetes has not processed the StatefulSet").await?;
        }
    }

    /// The next outdated pod to restart. Pods that are not ready come first, then the pod with the highest number.
    async fn next(&self, target: &DesiredState) -> Result<Option<String>> {
        let mut next = None;
        for number in (0..target.replicas).rev() {
            let name = self.pod_name(number);
            let Some(pod) = self.pod(&name).await? else { continue };
            if pod["metadata"]["labels"][REVISION] == target.revision.as_str() {
                continue;
            }
            if !is_ready(&pod) {
                return Ok(Some(name));
            }
            next.get_or_insert(name);
        }
        Ok(next)
    }

    /// Stops a pod as soon as all other pods are ready.
    async fn evict(&self, pod: &str) -> Result<()> {
        let deadline = Instant::now() + self.timeout;
        let body = json!({ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": pod } });
        loop {
            let request = self.account.request(Method::POST, PODS, &format!("pods/{pod}/eviction"));
            let response = request.json(&body).send().await?;
            match response.status() {
                StatusCode::NOT_FOUND => return Ok(()),
                StatusCode::TOO_MANY_REQUESTS => {}
                _ => return answer(response, "Pod", pod).await.map(drop),
            }
            self.pause(deadline, &format!("{pod} cannot be stopped, because another pod is not ready"))
                .await?;
        }
    }

    /// Waits until a pod has the revision and has been ready for the duration `settled`.
    async fn await_ready(&self, name: &str, revision: &str, settled: Duration) -> Result<()> {
        let deadline = Instant::now() + self.timeout;
        let mut since: Option<Instant> = None;
        loop {
            let pod = self.pod(name).await?.unwrap_or_default();
            let is_new = pod["metadata"]["labels"][REVISION] == revision;
            if is_new && is_ready(&pod) {
                if since.get_or_insert_with(Instant::now).elapsed() >= settled {
                    return Ok(());
                }
            } else {
                since = None;
            }
            self.pause(deadline, &format!("{name} did not become ready")).await?;
        }
    }

    fn pod_name(&self, number: u64) -> String {
        format!("{}-{number}", self.name)
    }

    /// A pod; `None` if it does not exist.
    async fn pod(&self, name: &str) -> Result<Option<Value>> {
        let response = self.account.request(Method::GET, PODS, &format!("pods/{name}")).send().await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        answer(response, "Pod", name).await.map(Some)
    }

    /// Waits for the next poll, or fails with the reason after the deadline.
    async fn pause(&self, deadline: Instant, reason: &str) -> Result<()> {
        if Instant::now() >= deadline {
            return Err(Error::Failed(format!("{reason} (waited {} s)", self.timeout.as_secs())));
        }
        sleep(INTERVAL).await;
        Ok(())
    }
}

pub(crate) fn is_ready(pod: &Value) -> bool {
    let conditions = pod["status"]["conditions"].as_array();
    conditions
        .into_iter()
        .flatten()
        .any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::extract::{Path, State};
    use axum::routing::{get, post};
    use axum::{Json, Router};
    use parking_lot::Mutex;
    use std::collections::BTreeMap;
    use std::sync::Arc;
    use tokio::net::TcpListener;

    /// The pods by name, and the evicted pods in the order of their eviction.
    #[derive(Default)]
    struct Pods {
        all: BTreeMap<String, Value>,
        evicted: Vec<String>,
    }

    type SharedPods = Arc<Mutex<Pods>>;

    fn pod(revision: &str, ready: &str) -> Value {
        json!({ "metadata": { "labels": { REVISION: revision } },
            "status": { "conditions": [{ "type": "Ready", "status": ready }] } })
    }

    async fn set() -> Json<Value> {
        Json(json!({ "metadata": { "generation": 2 }, "spec": { "replicas": 4 },
            "status": { "observedGeneration": 2, "updateRevision": "new" } }))
    }

    async fn read(
        State(pods): State<SharedPods>,
        Path(name): Path<String>,
    ) -> std::result::Result<Json<Value>, StatusCode> {
        pods.lock().all.get(&name).cloned().map(Json).ok_or(StatusCode::NOT_FOUND)
    }

    /// The new pod is ready immediately.
    async fn evict(State(pods): State<SharedPods>, Path(name): Path<String>) -> Json<Value> {
        let mut pods = pods.lock();
        pods.all.insert(name.clone(), pod("new", "True"));
        pods.evicted.push(name);
        Json(json!({}))
    }

    #[tokio::test]
    async fn outdated_pods_are_restarted_and_broken_ones_first() {
        let pods = SharedPods::default();
        let all =
            [("g-0", "old", "True"), ("g-1", "old", "False"), ("g-2", "new", "True"), ("g-3", "old", "True")];
        pods.lock().all = all.map(|(name, revision, ready)| (name.to_owned(), pod(revision, ready))).into();
        let router = Router::new()
            .route("/apis/apps/v1/namespaces/test/statefulsets/g", get(set))
            .route("/api/v1/namespaces/test/pods/{name}", get(read))
            .route("/api/v1/namespaces/test/pods/{name}/eviction", post(evict))
            .with_state(pods.clone());
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        tokio::spawn(async move { axum::serve(listener, router).await });
        let http = reqwest::Client::builder().no_proxy().build().expect("a client");
        let account = ServiceAccount::new(http, url, "test".to_owned(), "token".to_owned());
        let mut rollout = PodRestarts { account, name: "g", timeout: Duration::from_secs(30) };
        assert_eq!(rollout.run(|_| ()).await.expect("all pods are updated"), 3);
        assert_eq!(pods.lock().evicted, ["g-1", "g-3", "g-0"]);
        assert_eq!(rollout.run(|_| ()).await.expect("nothing is outdated"), 0);
        // Simulates an earlier run that ended while waiting for this pod.
        pods.lock().all.insert("g-2".to_owned(), pod("new", "False"));
        rollout.timeout = Duration::ZERO;
        let failed = rollout.run(|_| ()).await.expect_err("a pod is not ready").to_string();
        assert!(failed.starts_with("g-2 did not become ready"), "{failed}");
    }
}
