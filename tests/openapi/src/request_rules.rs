//! The rules of request bodies that the attributes of their types cannot state.

use domain::access::Scope;
use domain::limits::LABELS_MAX;
use domain::{LabelName, LabelValue, Permission};
use guardian_api::PERMISSIONS;
use serde_json::json;
use std::collections::BTreeSet;
use yaml_serde::Value;

/// Adds the rules to a document whose schemas still have the names of their Rust types.
pub(super) fn add(document: &mut Value) {
    let schemas = &mut document["components"]["schemas"];
    for (body, member) in [("InstanceReportBody", "labels"), ("StageBody", "selector")] {
        let labels = &mut schemas[body]["properties"][member];
        labels["propertyNames"]["pattern"] = LabelName::PATTERN.into();
        labels["additionalProperties"]["pattern"] = LabelValue::PATTERN.into();
    }
    let report = &mut schemas["InstanceReportBody"]["properties"];
    report["labels"]["maxProperties"] = LABELS_MAX.into();
    report["signals"]["propertyNames"]["pattern"] = LabelName::PATTERN.into();

    // An empty list removes the filter, and generated Java clients send one for an unset list that cannot be `null`.
    schemas["WebhookChangeBody"]["properties"]["environments"]["type"] = vec!["array", "null"].into();

    let mut platform_key = schemas["NewApiKeyBody"].clone();
    platform_key["description"] =
        "A new platform API key. Each permission must apply within its limits.".into();
    platform_key["required"] = vec!["name", "permissions"].into();
    if let Some(members) = platform_key["properties"].as_mapping_mut() {
        members.shift_remove("assistant");
        members.shift_remove("monitor");
    }
    require_usable_permissions(&mut platform_key);
    schemas["NewPlatformApiKeyBody"] = platform_key;

    let body = &mut document["paths"]["/api/v1/api-keys"]["post"]["requestBody"];
    body["content"]["application/json"]["schema"]["$ref"] =
        "#/components/schemas/NewPlatformApiKeyBody".into();
}

/// Uses conditions, because client generators turn `oneOf` into a union of types.
fn require_usable_permissions(schema: &mut Value) {
    let has = |member: &str| json!({ "required": [member], "properties": { member: { "type": "array" } } });
    let usable_in = |scope: Scope<'_>| {
        let is_usable =
            |name: &&str| Permission::parse(name).is_some_and(|permission| scope.can_use(permission));
        let names: Vec<&str> = PERMISSIONS.iter().copied().filter(is_usable).collect();
        json!({ "properties": { "permissions": { "items": { "enum": names } } } })
    };

    let whole = Scope { project: None, environments: None, key_prefixes: None };
    let with_prefixes = usable_in(Scope { key_prefixes: Some(&BTreeSet::new()), ..whole });
    let with_environments = usable_in(Scope { environments: Some(&BTreeSet::new()), ..whole });
    let otherwise = json!({ "if": has("environments"), "then": with_environments });

    for (name, part) in [("if", has("key_prefixes")), ("then", with_prefixes), ("else", otherwise)] {
        schema[name] = yaml_serde::to_value(part).expect("JSON is YAML");
    }
}
