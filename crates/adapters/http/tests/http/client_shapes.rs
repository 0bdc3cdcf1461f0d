//! The `OpenAPI` document has none of the shapes that break generated clients. `scripts/clients` runs the generators
//! themselves.

use serde_json::Value;
use std::collections::BTreeSet;

/// The optional lists and maps of requests that mean the same whether they are empty or absent.
const EMPTY_MEANS_ABSENT: [(&str, &str); 18] = [
    ("Alarm", "labels"),
    ("Alarms", "labels"),
    ("Bindings", "keys prefixes"),
    ("ConfigPut", "secrets unseal"),
    (
        "InstanceReport",
        "at_start changes consumers held_back keys labels needs_restart pending prefixes rejected signals unused used",
    ),
    ("NewApiKey", "permissions"),
    ("NewChangeRequest", "waive"),
    ("NewJoinToken", "labels"),
    ("NewTrustRule", "labels"),
    ("NewWebhook", "environments events"),
    ("OffboardingRequest", "hand_over"),
    ("PolicyException", "keys prefixes"),
    ("PolicyPut", "freezes"),
    ("Promotion", "exclude keep keys"),
    ("RolloutPlan", "checks"),
    ("Routes", "items unknown"),
    ("Stage", "environments selector"),
    ("TransactionOperation", "secrets unseal"),
];

fn document() -> Value {
    yaml_serde::from_str(adapter_http::OPENAPI_YAML).expect("YAML")
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or_default(Vec::as_slice)
}

/// The value and all values below it, except examples.
fn parts(value: &Value) -> Vec<&Value> {
    let own = members(value).filter(|(name, _)| *name != "example").map(|(_, member)| member);
    own.chain(items(value)).flat_map(parts).chain([value]).collect()
}

fn resolved<'a>(document: &'a Value, part: &'a Value) -> &'a Value {
    let pointer = part["$ref"].as_str().and_then(|reference| reference.strip_prefix('#'));
    pointer.map_or(part, |pointer| document.pointer(pointer).expect("a reference has a target"))
}

fn operations(document: &Value) -> impl Iterator<Item = &Value> {
    members(&document["paths"]).flat_map(|(_, item)| members(item)).map(|(_, operation)| operation)
}

fn has_type(schema: &Value, kind: &str) -> bool {
    schema["type"] == kind
        || items(&schema["type"]).iter().any(|name| name == kind)
        || items(&schema["oneOf"]).iter().any(|alternative| has_type(alternative, kind))
}

/// The optional members of all schemas that requests use, each with its name: `Schema.member`.
fn optional_request_members(document: &Value) -> Vec<(String, &Value)> {
    let mut open: Vec<&Value> = operations(document).map(|operation| &operation["requestBody"]).collect();
    let mut seen = BTreeSet::new();
    let mut found = Vec::new();
    while let Some(next) = open.pop() {
        for part in parts(next) {
            let name = part["$ref"].as_str().and_then(|reference| reference.rsplit('/').next());
            let Some(name) = name.filter(|name| seen.insert(*name)) else { continue };
            let schema = resolved(document, part);
            open.push(schema);
            for (member, value) in members(&schema["properties"]) {
                if !items(&schema["required"]).iter().any(|required| required == member) {
                    found.push((format!("{name}.{member}"), value));
                }
            }
        }
    }
    found
}

/// oapi-codegen would send `null`, which removes the schema of a config or the base of an environment.
#[test]
fn a_member_that_may_be_null_is_left_out_when_it_is_not_set() {
    let document = document();
    let mut nullable = optional_request_members(&document);
    nullable.retain(|(_, schema)| has_type(schema, "null"));

    assert!(nullable.iter().any(|(name, _)| name == "ConfigPut.schema"));
    for (name, schema) in nullable {
        assert_eq!(schema["x-omitempty"], true, "{name}");
    }
}

/// The Java client of openapi-generator sends an unset list as an empty one, unless the list may be `null`.
#[test]
fn a_list_may_be_null_unless_an_empty_one_means_the_same_as_none() {
    let document = document();
    let is_collection = |schema: &Value| has_type(schema, "array") || has_type(schema, "object");
    let sent_empty: BTreeSet<String> = optional_request_members(&document)
        .into_iter()
        .filter(|(_, schema)| is_collection(schema) && !has_type(schema, "null"))
        .map(|(name, _)| name)
        .collect();

    let harmless: BTreeSet<String> = EMPTY_MEANS_ABSENT
        .into_iter()
        .flat_map(|(schema, names)| names.split(' ').map(move |name| format!("{schema}.{name}")))
        .collect();
    let different: Vec<_> = sent_empty.symmetric_difference(&harmless).collect();
    assert!(different.is_empty(), "let these be null, or correct EMPTY_MEANS_ABSENT: {different:?}");
}

/// The TypeScript client of openapi-generator would not compile.
#[test]
fn the_references_of_a_union_have_no_description() {
    let document = document();
    let mut unions = 0;
    for (name, schema) in members(&document["components"]["schemas"]) {
        for part in parts(schema) {
            let alternatives = items(&part["oneOf"]).iter().chain(items(&part["anyOf"]));
            let references: Vec<_> =
                alternatives.filter(|alternative| alternative["$ref"].is_string()).collect();
            if references.len() > 1 {
                unions += 1;
                assert!(references.iter().all(|reference| reference["description"].is_null()), "{name}");
            }
        }
    }
    assert!(unions > 0);
}

/// For the schema `X`, the Go client of openapi-generator declares `NewX`, `NewXWithDefaults` and `NullableX`.
#[test]
fn a_schema_whose_name_is_taken_in_go_has_a_mapping() {
    let document = document();
    let settings = include_str!("../../../../../tests/clients/go-names.yaml");
    let settings: Value = yaml_serde::from_str(settings).expect("YAML");
    let mappings = &settings["modelNameMappings"];
    let schemas = &document["components"]["schemas"];
    assert!(members(mappings).all(|(name, _)| schemas[name].is_object()), "a mapping has no schema");

    let mut declared = BTreeSet::new();
    for (name, _) in members(schemas) {
        let name = mappings[name].as_str().unwrap_or(name);
        let derived = [format!("New{name}"), format!("New{name}WithDefaults"), format!("Nullable{name}")];
        for identifier in derived.into_iter().chain([name.to_owned()]) {
            assert!(declared.insert(identifier.clone()), "add {identifier} to tests/clients/go-names.yaml");
        }
    }
}

/// The `content` objects below a value that describe a file. They are YAML, which keeps the order of members.
fn files(value: &yaml_serde::Value) -> Vec<&yaml_serde::Mapping> {
    let Some(members) = value.as_mapping() else { return Vec::new() };
    let is_file =
        members.contains_key("application/x-ndjson") || members.contains_key("application/octet-stream");
    if is_file && !members.contains_key("application/json") {
        return vec![members];
    }
    members.values().flat_map(files).collect()
}

/// Generators decode a body by its first media type, and take the schema of a line for that of the whole body.
#[test]
fn the_first_type_of_a_file_is_a_binary_string() {
    let document = yaml_serde::from_str(adapter_http::OPENAPI_YAML).expect("YAML");
    let files = files(&document);
    assert!(!files.is_empty());
    for content in files {
        let (kind, first) = content.iter().next().expect("a media type");
        assert_eq!(kind.as_str(), Some("application/octet-stream"), "{content:?}");
        assert!(first["schema"]["type"] == "string" && first["schema"]["format"] == "binary", "{content:?}");
    }
}

/// Some generators know one type of success. The manual shows how to read one other type, the request of a proposal.
#[test]
fn only_a_proposal_has_a_second_type_of_success() {
    let document = document();
    for operation in operations(&document) {
        let id = &operation["operationId"];
        let mut types = BTreeSet::new();
        for (status, response) in members(&operation["responses"]) {
            let response = resolved(&document, response);
            let schema = &response["content"]["application/json"]["schema"];
            if status == "202" && schema["$ref"] == "#/components/schemas/ChangeRequest" {
                assert!(response["headers"]["Location"].is_object(), "{id}");
            } else if status.starts_with('2') && schema.is_object() {
                types.insert(schema.to_string());
            }
        }
        assert!(types.len() <= 1, "{id}: {types:?}");
    }
}
