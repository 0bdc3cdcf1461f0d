//! How far a workload has replaced its pods, by the rules of `kubectl rollout status`.

use crate::account::ServiceAccount;
use crate::{KubernetesWorkload, Result};
use serde_json::Value;

/// A workload whose pod template should have an annotation.
#[derive(Clone, Debug)]
pub struct WorkloadStatus {
    /// It grows with each change of the workload's specification, such as a restart, a deploy or a scaling.
    pub generation: u64,
    pub progress: WorkloadProgress,
    /// A label selector for the pods of the present template.
    pub pod_selector: String,
}

/// The texts describe the state, and do not name the workload.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum WorkloadProgress {
    /// The status does not describe a template with the annotation yet.
    Unobserved(String),
    Rolling(String),
    /// The workload's controller has given up.
    Stalled(String),
    /// All pods are available, and so many of them have the annotation.
    RolledOut {
        pods: u64,
    },
}

impl ServiceAccount {
    /// How far a workload is in giving its pods the annotation `key` with this value.
    pub async fn workload_status(
        &self,
        workload: &KubernetesWorkload,
        key: &str,
        value: &str,
    ) -> Result<WorkloadStatus> {
        let object = self.workload(workload).await?;
        let labels = object["spec"]["template"]["metadata"]["labels"].as_object().into_iter().flatten();
        let terms: Vec<String> =
            labels.filter_map(|(name, label)| Some(format!("{name}={}", label.as_str()?))).collect();
        Ok(WorkloadStatus {
            generation: count(&object["metadata"]["generation"]),
            progress: progress(workload.kind, &object, key, value),
            pod_selector: terms.join(","),
        })
    }
}

fn progress(kind: &str, object: &Value, key: &str, value: &str) -> WorkloadProgress {
    let spec = &object["spec"];
    let status = &object["status"];
    if spec["template"]["metadata"]["annotations"][key] != value {
        return WorkloadProgress::Unobserved("it is not restarted yet".to_owned());
    }
    // Argo writes this number as a string.
    let observed = &status["observedGeneration"];
    let observed = observed.as_u64().or_else(|| observed.as_str()?.parse().ok());
    if observed.is_none_or(|observed| observed < count(&object["metadata"]["generation"])) {
        return WorkloadProgress::Unobserved("its controller has not seen the last change".to_owned());
    }

    let progress = match kind {
        "deployment" => of_deployment(spec, status),
        "statefulset" => of_stateful_set(spec, status),
        "daemonset" => of_daemon_set(status),
        _ => of_argo_rollout(spec, status),
    };
    match progress {
        WorkloadProgress::Rolling(state) if spec["paused"] == true => {
            WorkloadProgress::Rolling(format!("it is paused, and {state}"))
        }
        WorkloadProgress::Rolling(state) if spec["updateStrategy"]["type"] == "OnDelete" => {
            WorkloadProgress::Rolling(format!("its strategy is OnDelete, and {state}"))
        }
        progress => progress,
    }
}

fn of_deployment(spec: &Value, status: &Value) -> WorkloadProgress {
    let wanted = replicas(spec);
    let updated = count(&status["updatedReplicas"]);
    let old = count(&status["replicas"]).saturating_sub(updated);
    let state = if updated < wanted {
        format!("{updated} of {wanted} pods are updated")
    } else if old > 0 {
        format!("{old} of its old pods still run")
    } else if count(&status["availableReplicas"]) < updated {
        format!("{} of {updated} pods are available", count(&status["availableReplicas"]))
    } else {
        return WorkloadProgress::RolledOut { pods: wanted };
    };

    let mut conditions = status["conditions"].as_array().into_iter().flatten();
    if conditions.any(|condition| condition["reason"] == "ProgressDeadlineExceeded") {
        return WorkloadProgress::Stalled(format!("it has exceeded its progress deadline, and {state}"));
    }
    WorkloadProgress::Rolling(state)
}

fn of_stateful_set(spec: &Value, status: &Value) -> WorkloadProgress {
    let all = replicas(spec);
    let wanted = all.saturating_sub(count(&spec["updateStrategy"]["rollingUpdate"]["partition"]));
    by_counts(count(&status["updatedReplicas"]), wanted, count(&status["availableReplicas"]), all)
}

fn of_daemon_set(status: &Value) -> WorkloadProgress {
    let all = count(&status["desiredNumberScheduled"]);
    by_counts(count(&status["updatedNumberScheduled"]), all, count(&status["numberAvailable"]), all)
}

/// As `kubectl argo rollouts status`.
fn of_argo_rollout(spec: &Value, status: &Value) -> WorkloadProgress {
    let phase = status["phase"].as_str().unwrap_or("unknown");
    match phase {
        "Healthy" => WorkloadProgress::RolledOut { pods: replicas(spec) },
        "Degraded" => WorkloadProgress::Stalled(format!("its phase is {phase:?}")),
        _ => WorkloadProgress::Rolling(format!("its phase is {phase:?}")),
    }
}

/// `wanted` of `all` pods must be updated, and all must be available.
fn by_counts(updated: u64, wanted: u64, available: u64, all: u64) -> WorkloadProgress {
    if updated < wanted {
        WorkloadProgress::Rolling(format!("{updated} of {wanted} pods are updated"))
    } else if available < all {
        WorkloadProgress::Rolling(format!("{available} of {all} pods are available"))
    } else {
        WorkloadProgress::RolledOut { pods: updated }
    }
}

fn replicas(spec: &Value) -> u64 {
    spec["replicas"].as_u64().unwrap_or(1)
}

/// Kubernetes leaves out a count of zero.
fn count(number: &Value) -> u64 {
    number.as_u64().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Asserts the progress of a workload of three pods, whose present generation has the annotation and is observed.
    /// `spec` and `status` replace single members.
    fn check(kind: &str, spec: &Value, status: &Value, expected: &str) {
        let mut object = json!({
            "metadata": {"generation": 2},
            "spec": {"replicas": 3, "template": {"metadata": {"annotations": {"digest": "new"}}}},
            "status": {"observedGeneration": 2, "replicas": 3, "updatedReplicas": 3, "availableReplicas": 3,
                "desiredNumberScheduled": 3, "updatedNumberScheduled": 3, "numberAvailable": 3},
        });
        for (part, members) in [("spec", spec), ("status", status)] {
            for (name, value) in members.as_object().expect("an object") {
                object[part][name] = value.clone();
            }
        }
        let found = format!("{:?}", progress(kind, &object, "digest", "new"));
        assert!(found.starts_with(expected), "{kind} {spec} {status}: {found}");
    }

    #[test]
    fn the_status_of_other_content_does_not_count() {
        for kind in ["deployment", "statefulset", "daemonset"] {
            check(kind, &json!({}), &json!({}), "RolledOut { pods: 3 }");
            check(kind, &json!({"template": {}}), &json!({}), "Unobserved");
            check(kind, &json!({}), &json!({"observedGeneration": 1}), "Unobserved");
            check(kind, &json!({}), &json!({"observedGeneration": null}), "Unobserved");
        }
    }

    #[test]
    fn a_deployment_has_rolled_out_when_only_available_new_pods_remain() {
        let kind = "deployment";
        let usual = json!({});
        check(kind, &usual, &json!({"updatedReplicas": 1}), "Rolling(\"1 of 3 pods are updated");
        check(kind, &usual, &json!({"replicas": 4}), "Rolling(\"1 of its old pods");
        check(kind, &usual, &json!({"availableReplicas": null}), "Rolling(\"0 of 3 pods are available");
        check(kind, &json!({"paused": true}), &json!({"updatedReplicas": 0}), "Rolling(\"it is paused");
        let late = json!({"replicas": 4, "conditions": [{"reason": "ProgressDeadlineExceeded"}]});
        check(kind, &usual, &late, "Stalled");
        let empty = json!({"replicas": null, "updatedReplicas": null, "availableReplicas": null});
        check(kind, &json!({"replicas": 0}), &empty, "RolledOut { pods: 0 }");
    }

    #[test]
    fn the_other_kinds_have_their_own_counts() {
        let usual = json!({});
        let one = json!({"updatedReplicas": 1, "updatedNumberScheduled": 1});
        let unready = json!({"availableReplicas": 2, "numberAvailable": 2});
        let by_hand = json!({"updateStrategy": {"type": "OnDelete"}});
        for kind in ["statefulset", "daemonset"] {
            check(kind, &usual, &one, "Rolling(\"1 of 3 pods are updated");
            check(kind, &usual, &unready, "Rolling(\"2 of 3 pods are available");
            check(kind, &by_hand, &one, "Rolling(\"its strategy is OnDelete");
        }
        let partition = json!({"updateStrategy": {"rollingUpdate": {"partition": 2}}});
        check("statefulset", &partition, &one, "RolledOut { pods: 1 }");

        check("rollout", &usual, &json!({"observedGeneration": "1", "phase": "Healthy"}), "Unobserved");
        check("rollout", &usual, &json!({"observedGeneration": "2", "phase": "Healthy"}), "RolledOut");
        check("rollout", &usual, &json!({"phase": "Paused"}), "Rolling");
        check("rollout", &usual, &json!({"phase": "Degraded"}), "Stalled");
    }
}
