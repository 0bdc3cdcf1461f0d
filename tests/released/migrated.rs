//! The one intended change to released data: a project of format 1 gets an explicit unlimited retention.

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
