//! The pods of a workload that are not ready. The workload's own status does not tell a crash from a slow start.

use crate::Result;
use crate::account::{ServiceAccount, answer, stored_object};
use crate::restart::is_ready;
use reqwest::{Method, StatusCode};
use serde_json::Value;

/// How many pods of a workload are read.
const PODS_MAX: usize = 500;

/// A pod that should run, and is not ready.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct UnreadyPod {
    pub name: String,
    /// Whether it has the annotation that was asked for.
    pub is_updated: bool,
    /// If a container has ended and does not run now: how often it was restarted.
    pub restarts: Option<u64>,
    /// Why that or another container does not run, such as `CrashLoopBackOff, exit status 1`.
    pub cause: Option<String>,
}

impl ServiceAccount {
    /// The unready ones among the first 500 pods with these labels. Updated pods have the annotation `key` with this
    /// value. Needs the right to list pods.
    pub async fn unready_pods(&self, selector: &str, key: &str, value: &str) -> Result<Vec<UnreadyPod>> {
        // Kubernetes allows no character in a label that a query would have to escape.
        let path = format!("pods?labelSelector={selector}&limit={PODS_MAX}");
        let response = self.request(Method::GET, "api/v1", &path).send().await?;
        let list = stored_object(answer(response, "pods", selector).await?, "pods", selector)?;
        let pods = list["items"].as_array().into_iter().flatten();
        Ok(pods.filter_map(|pod| unready(pod, key, value)).collect())
    }

    /// Whether this pod exists, and the readiness probe of its container `guardian` uses HTTP without TLS.
    pub async fn is_probed_without_tls(&self, name: &str) -> Result<bool> {
        let response = self.request(Method::GET, "api/v1", &format!("pods/{name}")).send().await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(false);
        }
        let pod = answer(response, "Pod", name).await?;
        let mut containers = pod["spec"]["containers"].as_array().into_iter().flatten();
        Ok(containers
            .any(|own| own["name"] == "guardian" && own["readinessProbe"]["httpGet"]["scheme"] == "HTTP"))
    }
}

fn unready(pod: &Value, key: &str, value: &str) -> Option<UnreadyPod> {
    let metadata = &pod["metadata"];
    let status = &pod["status"];
    let has_ended = status["phase"] == "Failed" || status["phase"] == "Succeeded";
    if is_ready(pod) || has_ended || metadata["deletionTimestamp"].is_string() {
        return None;
    }

    let lists = [&status["containerStatuses"], &status["initContainerStatuses"]];
    let containers = lists.into_iter().filter_map(Value::as_array).flatten();
    let stopped = containers.filter(|own| own["ready"] != true && !own["state"]["running"].is_object());
    let worst = stopped.max_by_key(|own| (exit_status(own).is_some(), own["restartCount"].as_u64()));
    Some(UnreadyPod {
        name: metadata["name"].as_str()?.to_owned(),
        is_updated: metadata["annotations"][key] == value,
        restarts: worst.and_then(|own| exit_status(own).and(own["restartCount"].as_u64())),
        cause: worst.and_then(cause),
    })
}

fn exit_status(container: &Value) -> Option<i64> {
    let of = |state: &str| container[state]["terminated"]["exitCode"].as_i64();
    of("state").or_else(|| of("lastState"))
}

/// Leaves out the container's own message, which may quote a secret.
fn cause(container: &Value) -> Option<String> {
    let of = |state: &str| container["state"][state]["reason"].as_str();
    let reason = of("waiting").or_else(|| of("terminated"))?;
    let exit = exit_status(container).map(|status| format!(", exit status {status}"));
    Some(format!("{}{}", reason.escape_debug(), exit.unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(container: &Value) -> Value {
        json!({
            "metadata": {"name": "web-1", "annotations": {"digest": "new"}},
            "status": {"phase": "Running", "containerStatuses": [container]},
        })
    }

    fn crashed() -> Value {
        json!({"ready": false, "restartCount": 2, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 1, "message": "password"}}})
    }

    #[test]
    fn only_a_container_that_has_ended_and_does_not_run_has_crashed() {
        let check = |pod: &Value, restarts: Option<u64>, cause: Option<&str>| {
            let found = unready(pod, "digest", "new").expect("an unready pod");
            assert_eq!((found.restarts, found.cause.as_deref()), (restarts, cause), "{pod}");
        };
        check(&pod(&crashed()), Some(2), Some("CrashLoopBackOff, exit status 1"));

        let mut running = crashed();
        running["state"] = json!({"running": {}});
        check(&pod(&running), None, None);

        let mut waiting =
            pod(&json!({"restartCount": 0, "state": {"waiting": {"reason": "PodInitializing"}}}));
        check(&waiting, None, Some("PodInitializing"));
        waiting["status"]["initContainerStatuses"] = json!([crashed()]);
        check(&waiting, Some(2), Some("CrashLoopBackOff, exit status 1"));
    }

    #[test]
    fn a_pod_that_is_ready_evicted_or_being_deleted_is_left_out() {
        for (part, member, value) in [
            ("status", "conditions", json!([{"type": "Ready", "status": "True"}])),
            ("status", "phase", json!("Failed")),
            ("metadata", "deletionTimestamp", json!("2026-01-01T00:00:00Z")),
        ] {
            let mut pod = pod(&crashed());
            pod[part][member] = value;
            assert_eq!(unready(&pod, "digest", "new"), None, "{member}");
        }
    }
}
