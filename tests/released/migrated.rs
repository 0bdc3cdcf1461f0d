//! The intended changes to released responses: a project of format 1 gets an explicit unlimited retention, a running
//! rollout of format 3 starts again, every project shows the default quota of watchers that applies, and two warnings
//! are gone.

use serde_json::{Value, json};

/// The age that stands for an unlimited retention.
const UNLIMITED_DAYS: u64 = 36_500;

/// Changes the projects in a response of format 1 to what they must be now.
pub fn migrate_projects(value: &mut Value) {
    match value {
        Value::Object(project) if project.contains_key("retention") => {
            project["retention"]["age_days"] = json!(UNLIMITED_DAYS);
            // These are now those of the migration.
            project.remove("revision");
            project.remove("updated_at");
        }
        Value::Object(members) => members.values_mut().for_each(migrate_projects),
        Value::Array(items) => items.iter_mut().for_each(migrate_projects),
        _ => {}
    }
}

/// Changes a response of format 3 to what it must be once its rollouts are back at their start, without members.
pub fn restart_rollouts(path: &str, response: &mut Value) {
    match path.split_once("-rollouts/").map(|(_, rest)| rest) {
        Some("changes/2") => response["stage"] = json!(1),
        Some("environments/default/configs/rolling" | "environments/default/configs/paused") => {
            // These were read as a member of the cohort.
            *response = json!({ "content": 1 });
        }
        _ => {}
    }
}

/// The recording programs showed 10,000 for an unset quota, but enforced 5,000. No archive sets this quota.
pub fn correct_watchers(value: &mut Value) {
    if let Some(shown) = value.pointer_mut("/quotas/watchers").filter(|shown| **shown == 10_000) {
        *shown = json!(5000);
    }
    match value {
        Value::Object(members) => members.values_mut().for_each(correct_watchers),
        Value::Array(items) => items.iter_mut().for_each(correct_watchers),
        _ => {}
    }
}

/// Removes the warnings that are no longer given: `inherited_change`, and `unmatched_exception` outside a preview. No
/// recorded response has one of them beside another warning.
pub fn drop_warnings(response: &mut Value) {
    for (pointer, words) in [("/impact", " inherits this change: "), ("", " matches no config of ")] {
        let Some(Value::Object(members)) = response.pointer_mut(pointer) else { continue };
        let is_gone = |warning: &Value| warning.as_str().is_some_and(|text| text.contains(words));
        if members
            .get("warnings")
            .and_then(Value::as_array)
            .is_some_and(|all| all.iter().all(is_gone) && !all.is_empty())
        {
            members.remove("warnings");
            members.remove("warning_details");
        }
    }
}
