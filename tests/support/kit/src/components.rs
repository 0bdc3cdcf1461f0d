//! Prepares the schemas of the API document for a strict validator.

use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// The schema of the JSON members that a dry run adds to a response.
pub(crate) const DRY_RUN: &str = "#/components/schemas/DryRun";

/// A schema with only the components that it refers to, because a validator copies and indexes its whole document.
pub(crate) fn standalone(schema: &Value, components: &Value) -> Value {
    let mut used = Map::new();
    let mut open = vec![schema];
    while let Some(value) = open.pop() {
        match value {
            Value::Object(members) => open.extend(members.values()),
            Value::Array(items) => open.extend(items),
            Value::String(text) => {
                if let Some(name) = text.strip_prefix("#/components/schemas/")
                    && !used.contains_key(name)
                    && let Some(component) = components["schemas"].get(name)
                {
                    used.insert(name.to_owned(), component.clone());
                    open.push(component);
                }
            }
            _ => {}
        }
    }
    json!({ "allOf": [schema], "components": { "schemas": used } })
}

/// Forbids undocumented members, in every schema that is not a part of another one.
pub(crate) fn close(components: &mut Value) {
    remove_dry_runs(components);
    let mut parts = BTreeSet::new();
    collect_parts(components, &mut parts);
    let schemas = components["schemas"].as_object_mut().expect("there are schemas");
    for (name, schema) in schemas {
        let is_object = schema["type"] == "object" || schema["allOf"].is_array();
        if is_object && !parts.contains(&format!("#/components/schemas/{name}")) {
            let members: &mut Map<String, Value> = schema.as_object_mut().expect("a schema is an object");
            members.insert("unevaluatedProperties".to_owned(), Value::Bool(false));
        }
    }
}

/// Removes the members of a dry run from the result of a change, because they are checked separately.
fn remove_dry_runs(components: &mut Value) {
    for schema in components["schemas"].as_object_mut().expect("there are schemas").values_mut() {
        if let Some([body, dry_run]) = schema["allOf"].as_array().map(Vec::as_slice)
            && dry_run["$ref"] == DRY_RUN
        {
            *schema = body.clone();
        }
    }
}

/// Collects the schemas that others are composed of.
fn collect_parts(value: &Value, parts: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => {
            let all = members.get("allOf").and_then(Value::as_array).into_iter().flatten();
            parts.extend(all.filter_map(|part| part["$ref"].as_str()).map(str::to_owned));
            members.values().for_each(|inner| collect_parts(inner, parts));
        }
        Value::Array(items) => items.iter().for_each(|inner| collect_parts(inner, parts)),
        _ => {}
    }
}
