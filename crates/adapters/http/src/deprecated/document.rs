//! Adds the deprecated forms to the `OpenAPI` document, each as a marked copy of what replaces it.

use super::{OPERATIONS, PARAMETERS, REQUEST_MEMBERS, RESPONSE_MEMBERS, Renaming, reduced};
use crate::path_item::operations;
use crate::problem::CONFLICT_NULLS;
use serde_json::json;
use utoipa::openapi::path::{HttpMethod, Operation, ParameterBuilder};
use utoipa::openapi::{Deprecated, OpenApi as Document, RefOr};
use yaml_serde::Value;

/// The paragraph of the introduction about forms that have no place of their own in the document.
const INTRODUCTION: &str = "\n\nDeprecated, but still supported: leading zeros in a version, in `If-Match` or in a \
    path. The column `at` of the audit as CSV. Most operations ignore `Accept`; do not rely on this.";

/// Adds the deprecated operations and query parameters.
pub(crate) fn add_operations(document: &mut Document) {
    document.info.description.get_or_insert_default().push_str(INTRODUCTION);
    for (route, (old, new)) in OPERATIONS {
        let (method, operation) = find(document, new);
        let mut copy = operation.clone();
        copy.operation_id = Some(old.to_owned());
        copy.description = Some(advice(new));
        copy.deprecated = Some(Deprecated::True);
        document.paths.add_path_operation(route, vec![method], copy);
    }

    for (id, names) in PARAMETERS {
        let parameters = find(document, id).1.parameters.get_or_insert_default();
        for (old, new) in names {
            let current = parameters.iter().find_map(|parameter| match parameter {
                RefOr::T(parameter) if parameter.name == *new => Some(parameter.clone()),
                _ => None,
            });
            let copy = ParameterBuilder::from(current.expect("a deprecated parameter has a replacement"))
                .name(*old)
                .description(Some(advice(new)))
                .deprecated(Some(Deprecated::True))
                .example(None);
            parameters.push(RefOr::T(copy.build()));
        }
    }
}

/// Adds the deprecated members to the schemas, which have their published names.
pub(crate) fn add_schema_members(schemas: &mut Value) {
    for (name, renaming @ (old, new)) in REQUEST_MEMBERS {
        let schema = &mut schemas[name];
        copy_member(schema, renaming);
        // A condition, and not `oneOf`: client generators turn `oneOf` into a union of types.
        schema["if"] = value(&json!({ "required": [old] }));
        schema["then"] = value(&json!({ "not": { "required": [new] } }));
        schema["else"] = value(&json!({ "required": [new] }));
        required(schema).retain(|member| member != new);
        if let Some(members) = schema.as_mapping_mut() {
            members.retain(|key, value| key != "required" || value.get(0).is_some());
        }
    }

    for (name, names) in RESPONSE_MEMBERS {
        let schema = &mut schemas[name];
        // A composed schema gets the members from its part.
        if schema.get("allOf").is_some() {
            continue;
        }
        for renaming @ (old, new) in names {
            copy_member(schema, *renaming);
            required(schema).push((*old).into());
            if let Some(example) = schema.get_mut("example") {
                example[old] = example[new].clone();
            }
        }
    }

    for name in CONFLICT_NULLS {
        let kind = &mut schemas["Problem"]["properties"][name]["type"];
        *kind = vec![kind.clone(), "null".into()].into();
    }

    for name in reduced::SCHEMAS {
        schemas[name]["properties"]["withheld"] = value(&json!({
            "type": "array", "items": { "type": "string" }, "description": reduced::DESCRIPTION,
        }));
    }
}

fn advice(replacement: &str) -> String {
    format!("Use `{replacement}` instead.")
}

/// The operation with this id, and its method.
fn find<'a>(document: &'a mut Document, id: &str) -> (HttpMethod, &'a mut Operation) {
    let mut all = document.paths.paths.values_mut().flat_map(operations);
    let (method, operation) = all
        .find(|(_, operation)| operation.operation_id.as_deref() == Some(id))
        .expect("the tables name operations that exist");
    let method = serde_json::from_value(method.as_str().to_lowercase().into());
    (method.expect("an operation has a method of OpenAPI"), operation)
}

fn copy_member(schema: &mut Value, (old, new): Renaming) {
    let mut copy = schema["properties"].get(new).expect("a deprecated member has a replacement").clone();
    copy["description"] = advice(new).into();
    copy["deprecated"] = true.into();
    schema["properties"][old] = copy;
}

fn required(schema: &mut Value) -> &mut Vec<Value> {
    schema["required"].as_sequence_mut().expect("the replacement of a deprecated member is required")
}

fn value(json: &serde_json::Value) -> Value {
    yaml_serde::to_value(json).expect("JSON is YAML")
}
