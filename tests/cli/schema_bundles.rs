//! `schema get --bundle`: an independent validator, given only the bundle, judges documents as the server does.

use crate::shell::Shell;
use serde_json::{Value, json};

fn set(shell: &Shell, name: &str, schema: &Value) {
    shell.run(&["schema", "set", name, &schema.to_string()]).ok();
}

/// Returns the bundle.
fn check(shell: &Shell, name: &str, good: &Value, bad: &[Value]) -> Value {
    let text = shell.run(&["schema", "get", name, "--bundle"]).ok();
    let bundle: Value = serde_json::from_str(&text).expect("JSON");
    let validator = jsonschema::validator_for(&bundle).expect("a schema that needs no other");
    for document in bad.iter().chain([good]) {
        assert_eq!(validator.is_valid(document), document == good, "{document} with {bundle}");
        let write = shell.run(&["set", "probe", &document.to_string(), "--schema", name, "--dry-run"]);
        write.fails(if document == good { 0 } else { 5 });
    }
    bundle
}

#[tokio::test]
async fn versions_anchors_ids_and_cycles_become_local_definitions() {
    let shell = Shell::new().await;
    set(&shell, "port", &json!({"maximum": 10}));
    let tree = json!({
        "$id": "https://example.org/tree",
        "properties": {"port": {"$ref": "schema:port"}, "next": {"$ref": "#"}, "part": {"$ref": "part#leaf"}},
        "$defs": {
            "a/b c": {"$anchor": "leaf", "type": "string"},
            "part": {"$id": "part", "$defs": {"leaf": {"$anchor": "leaf", "type": "null"}}}
        }
    });
    set(&shell, "tree", &tree);
    set(&shell, "port", &json!({"maximum": 20}));
    let properties = json!({
        "new": {"$ref": "schema:port"}, "old": {"$ref": "schema:port@1"}, "tree": {"$ref": "schema:tree"},
        "leaf": {"$ref": "schema:tree#leaf"}, "path": {"$ref": "schema:tree#/$defs/a~1b%20c"},
        "$id": {"const": {"$ref": "schema:data"}}, "own": {"allOf": [{"$ref": "#"}]}
    });
    set(&shell, "app", &json!({"properties": properties, "$defs": {"port": false}}));
    set(&shell, "port", &json!({"maximum": 30}));
    let good =
        json!({"new": 20, "old": 10, "tree": {"part": null}, "leaf": "a", "$id": {"$ref": "schema:data"}});
    let bad = [
        json!({"own": {"new": 21}}),
        json!({"old": 11}),
        json!({"tree": {"next": {"port": 11}}}),
        json!({"tree": {"part": "a"}}),
        json!({"leaf": null}),
        json!({"path": 1}),
        json!({"$id": 1}),
    ];
    let bundle = check(&shell, "app", &good, &bad);
    let names: Vec<_> = bundle["$defs"].as_object().expect("definitions").keys().collect();
    assert_eq!(names, ["port", "port_2", "port_3", "tree", "tree_a_b_c", "tree_leaf"]);
    assert_eq!(bundle["$defs"]["tree"]["properties"]["next"], json!({"$ref": "#/$defs/tree"}));
}

#[tokio::test]
async fn an_old_draft_keeps_its_keywords_and_numbers_stay_exact() {
    let shell = Shell::new().await;
    let draft = "http://json-schema.org/draft-04/schema#";
    set(&shell, "parts", &json!({"$schema": draft, "definitions": {"n": {"id": "#n", "type": "integer"}}}));
    set(&shell, "app", &json!({"$schema": draft, "items": [{"$ref": "schema:parts#n"}]}));
    let bundle = check(&shell, "app@1", &json!([1]), &[json!(["a"])]);
    assert_eq!(bundle["definitions"], json!({"parts_n": {"type": "integer"}}));
    let exact = r#"{"type":"number","maximum":123456789012345678901234567890.10}"#;
    shell.run(&["schema", "set", "exact", exact]).ok();
    assert!(shell.run_line("schema get exact --bundle").ok().contains(&exact[1..]));
}

#[tokio::test]
async fn a_dynamic_reference_needs_one_target() {
    let shell = Shell::new().await;
    set(&shell, "list", &json!({"$dynamicAnchor": "node", "items": {"$dynamicRef": "#node"}}));
    set(&shell, "short", &json!({"$dynamicAnchor": "node", "$ref": "schema:list", "maxItems": 1}));
    check(&shell, "short", &json!([[1]]), &[json!([[1, 2]])]);
    set(&shell, "both", &json!({"prefixItems": [{"$ref": "schema:list"}, {"$ref": "schema:short"}]}));
    let said = shell.run_line("schema get both --bundle").fails(1);
    assert!(said.contains("list@1 cannot be bundled: /items: $dynamicRef has several"), "{said}");
}
