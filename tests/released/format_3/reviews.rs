//! Stored policies and contracts still refuse changes, and stored requests and rollouts reach their ends.

use crate::area::ArchivedArea;
use crate::node::DEADLINE;
use serde_json::json;
use testkit::until;

pub async fn check_policies(area: &ArchivedArea<'_>) {
    area.put("default", "new", &json!(1)).await.refused(409, "approval_required");
    area.put("frozen", "new", &json!(1)).await.refused(409, "frozen");
    area.put("freed", "new", &json!(1)).await.is(201);

    let count = area.project.all(&area.project.path("/changes")).await.len();
    let propose = area.project.client.put(&area.project.config("new?propose=true")).if_absent();
    let id = propose.json(&json!({ "content": 1 })).send().await.is(202).json()["id"].as_u64();
    assert!(id > u64::try_from(count).ok(), "the number {id:?} is used again");
}

pub async fn apply_requests(area: &ArchivedArea<'_>) {
    let pia = area.as_user("pia").await;
    let root = area.as_user("root").await;
    area.step("approved", "apply").await.is(200);
    area.step("stale", "apply").await.refused(409, "change_stale");
    area.step("later", "apply").await.refused(409, "change_not_due");
    area.step("unapproved", "apply").await.refused(409, "approval_required");
    // Pia has rotated the API key of the author.
    pia.approve("by_rotated_key").await.refused(403, "self_approval");
    for handle in ["open", "by_rotated_key", "schema", "policy"] {
        root.approve(handle).await.is(200);
        assert_eq!(area.step(handle, "apply").await.is(200).json()["state"], "applied");
    }
    for key in ["approved", "open"] {
        assert_eq!(area.project.read(key).await["content"], 2, "{key}");
    }
    area.put("default", "port", &json!(100)).await.refused(422, "validation_failed");
    area.put("default", "port", &json!(99)).await.is(200);
    assert_eq!(pia.post("/alerts/2/acknowledge").await.is(200).json()["state"], "acknowledged");
}

/// The upgrade has taken both back to their start. They get a cohort of named members, and keep their plans.
pub async fn finish_rollouts(area: &ArchivedArea<'_>) {
    let project = &area.project;
    let keys = ["rolling", "paused"];
    let report = json!({
        "boot_id": "2",
        "labels": { "zone": "a" },
        "applied_revision": project.create_config("mark", &json!(1)).await.revision(),
        "changes": keys.map(|key| json!({ "id": area.handles[key], "state": "applied" })),
    });
    let instance = project.path("/environments/default/instances/web-1");
    assert_eq!(area.get(&area.change("paused")).await["rollout"]["phase"], "paused");
    area.step("paused", "resume").await.is(200);
    for key in keys {
        assert_eq!(project.read(key).await["content"], 1, "{key}");
        area.put("default", key, &json!(3)).await.refused(409, "rollout_in_progress");
        let read_as = async |instance: &str| {
            let call = project.client.get(&project.config(key));
            let call = call.header("Guardian-Instance", &format!("\"{instance}\";zone=\"a\""));
            call.send().await.is(200).json()["content"].clone()
        };
        until("the instance gets the candidate again", DEADLINE, async || {
            project.client.put(&instance).json(&report).send().await.is(204);
            (read_as("web-1").await == 2).then_some(())
        })
        .await;
        // A threshold would have covered it.
        assert_eq!(read_as("stranger").await, 1, "{key}");
        until("the manual stage is released", DEADLINE, async || {
            project.client.put(&instance).json(&report).send().await.is(204);
            (area.step(key, "advance").await.status == 200).then_some(())
        })
        .await;
        until("the rollout is applied", DEADLINE, async || {
            project.client.put(&instance).json(&report).send().await.is(204);
            (area.get(&area.change(key)).await["state"] == "applied").then_some(())
        })
        .await;
        assert_eq!(project.read(key).await["content"], 2, "{key}");
    }
    project.client.delete(&instance).send().await.is(204);
}

/// A restore ends open requests and rollouts, and unlocks their keys.
pub async fn check_ended(reviews: &ArchivedArea<'_>, rollouts: &ArchivedArea<'_>) {
    for handle in reviews.handles.as_object().expect("the open requests").keys() {
        assert_eq!(reviews.get(&reviews.change(handle)).await["state"], "withdrawn", "{handle}");
    }
    for key in ["rolling", "paused"] {
        assert_eq!(rollouts.get(&rollouts.change(key)).await["state"], "aborted", "{key}");
        assert_eq!(rollouts.project.read(key).await["content"], 1, "{key}");
        rollouts.put("default", key, &json!(3)).await.is(200);
    }
}

pub async fn check_contracts(area: &ArchivedArea<'_>) {
    for (key, content) in [("deleted", 6), ("waived", 6), ("waived", 5)] {
        area.put("default", key, &json!(content)).await.is(200);
    }
    area.wait_for("/environments/default/configs/waived/contracts/proxy", "suspended", &json!(false)).await;
    for key in ["kept", "resumed", "waived"] {
        area.put("default", key, &json!(6)).await.refused(422, "contract_violated");
    }
}
