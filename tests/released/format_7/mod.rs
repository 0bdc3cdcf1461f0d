//! Uses what format 7 added to the archives. `scripts/lib/released_format_7.py` wrote it.

mod edits;
mod guards;
mod protection;

use crate::area::ArchivedArea;
use crate::node::UpgradedNode;
use serde_json::{Value, json};

/// Works once for each node.
pub async fn use_capabilities(node: &UpgradedNode) {
    let single = |name: &str| ArchivedArea::new(node, name.to_owned());
    guards::check_switch_backs(&single("switch-backs")).await;
    guards::check_crash(&single("crash")).await;
    protection::check_rules(&single("rules")).await;
    // A restore ends requests, rollouts and guards.
    if !node.is_restored {
        guards::start_with_change(&single("starts")).await;
    }

    for place in ["saved", "logged"] {
        let area = |name: &str| ArchivedArea::new(node, format!("{place}-{name}"));
        if !node.is_restored {
            guards::undo_by_alarm(&area("alarms")).await;
            edits::finish_queue(&area("queue")).await;
            edits::apply_merged(&area("merges")).await;
            edits::apply_folder(&area("folder")).await;
            protection::start_in_order(&area("protection")).await;
            guards::check_kept_guard(&area("alarms")).await;
        }
        edits::end_temporary_change(&area("temporary")).await;
        guards::check_monitor(&area("alarms")).await;
        protection::check_policies(&area("protection")).await;
        protection::check_ended_work(&area("secrets")).await;
    }
}

/// Reports as an instance that is current, with these further members.
async fn report(area: &ArchivedArea<'_>, environment: &str, mut members: Value) {
    let client = &area.project.client;
    members["boot_id"] = json!("1");
    members["applied_revision"] =
        client.get("/api/v1/cluster").send().await.is(200).json()["revision"].take();
    let path = area.project.path(&format!("/environments/{environment}/instances/new"));
    client.put(&path).json(&members).send().await.is(204);
}
