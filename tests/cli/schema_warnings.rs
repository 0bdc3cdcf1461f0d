//! A misspelt check refuses a schema. Any other keyword that checks nothing gets a warning.

use crate::dev_cluster::cluster;
use crate::shell::Shell;
use serde_json::{Value, json};
use testkit::TestClient;

const TYPO: &str = r#"{"properties":{"n":{"maximun":5}}}"#;

/// A client that checks responses against `openapi.yaml`, and the path of the shell's schemas.
async fn api(shell: &Shell) -> (TestClient, String) {
    let cluster = cluster().await;
    let path = format!("/api/v1/projects/{}/schemas", shell.variable("GUARDIAN_PROJECT"));
    (TestClient::new(cluster.url(0), Some(cluster.api_key())), path)
}

#[tokio::test]
async fn a_misspelt_check_is_refused_on_every_way_in() {
    let shell = Shell::new().await;
    shell.run_line("pull -f config").ok();
    shell.write("config/schemas/t.json", TYPO);
    shell.run_line("schema set s @config/schemas/t.json --allow unknown_keyword").ok();
    shell.write("export.jsonl", shell.run_line("export --all").ok());
    shell.run_line("schema set s true").ok();

    for line in [
        "schema set s @config/schemas/t.json",
        "plan -f config",
        "apply -f config --yes",
        "import export.jsonl",
    ] {
        let output = shell.run_line(line);
        assert_ne!(output.status, 0, "{line}");
        assert!(output.err.contains("did you mean `maximum`"), "{line}: {}", output.err);
        assert!(output.err.contains("--allow unknown_keyword"), "{line}: {}", output.err);
    }
    shell.run_line("import export.jsonl --allow unknown_keyword").ok();

    for schema in [r#"{"x-secret":"true"}"#, r#"{"format":"emial"}"#, r#"{"tyep":"string"}"#] {
        shell.run(&["schema", "set", "u", schema]).fails(4);
    }
    let real = r#"{"note":"n","example":1,"markdownDescription":"m","descripton":"d","format":"url"}"#;
    shell.run(&["schema", "set", "u", real]).ok();
}

#[tokio::test]
async fn the_commands_print_the_position_and_a_suggestion() {
    let shell = Shell::new().await;
    let warning =
        "/properties/n/maximun: `maximun` is not a keyword and checks nothing; did you mean `maximum`?\n";
    shell.write("typo-schema.json", TYPO);
    for options in [" --dry-run", "", " --dry-run -o json", " -o json"] {
        let output =
            shell.run_line(&format!("schema set s @typo-schema.json --allow unknown_keyword{options}"));
        assert_eq!(output.err, format!("warning: schema s: {warning}"));
        assert_eq!(output.ok().contains("\"suggestion\": \"maximum\""), options.contains("json"));
    }
    shell.run_line("pull -f config").ok();
    shell.write("config/schemas/t.json", TYPO);
    for command in ["plan -f config", "apply -f config --yes"] {
        let said = shell.run_line(&format!("{command} --allow unknown_keyword")).fails(0);
        assert_eq!(said.matches(&format!("schemas/t.json: {warning}")).count(), 1, "{command}: {said}");
    }
    let many: Value = (0..25).map(|n| (format!("k{n}"), n)).collect();
    let said = shell.run(&["schema", "set", "s", &many.to_string()]).fails(0);
    assert!(said.lines().count() == 21 && said.ends_with("and 5 more warnings\n"), "{said}");
}

#[tokio::test]
async fn a_replayed_response_has_the_warnings_and_a_read_has_none() {
    let (client, path) = api(&Shell::new().await).await;
    let body = json!({ "name": "s", "schema": { "requried": ["a"] } });
    let create = || {
        client
            .post(&format!("{path}?allow=unknown_keyword"))
            .header("Idempotency-Key", &path)
            .json(&body)
            .send()
    };
    let first = create().await.is(201).json();
    assert_eq!(
        (&first["warnings"][0]["suggestion"], &first["warnings_total"]),
        (&json!("required"), &json!(1))
    );
    assert_eq!(create().await.is(201).json(), first);
    assert_eq!(client.get(&format!("{path}/s")).send().await.is(200).json().get("warnings"), None);
}

#[tokio::test]
async fn only_keywords_of_schemas_that_check_nothing_are_listed() {
    let (client, path) = api(&Shell::new().await).await;
    let draft = |number: u8| format!("http://json-schema.org/draft-0{number}/schema#");
    let typo = json!({ "maximun": 1 });
    for (schema, expected) in [
        (
            json!({ "additionalproperties": false, "min_length": 1 }),
            "/additionalproperties additionalProperties, /min_length minLength",
        ),
        (json!({ "max": 1, "nullable": true, "ref": "#" }), "/max maximum, /nullable, /ref $ref"),
        (json!({ "anyOf": [{ "items": { "not": typo } }] }), "/anyOf/0/items/not/maximun maximum"),
        (json!({ "$defs": { "a/b": typo } }), "/$defs/a~1b/maximun maximum"),
        (json!({ "$ref": "#/parts/a", "parts": { "a": typo } }), "/parts/a/maximun maximum"),
        (json!({ "format": "datetime", "items": { "format": "int32" } }), "/format date-time"),
        (json!({ "additionalItems": false, "id": "a" }), "/additionalItems, /id $id"),
        (json!({ "$schema": draft(4), "const": 1, "id": "urn:a" }), "/const"),
        (
            json!({ "$schema": draft(7), "$ref": "#/$defs/a", "$defs": { "a": {} }, "title": "t", "maximum": 1 }),
            "/maximum",
        ),
        // Names of members and data are no keywords.
        (json!({ "properties": { "maximun": true }, "dependentRequired": { "maximun": ["a"] } }), ""),
        (json!({ "const": typo, "default": typo, "enum": [typo], "examples": [typo], "x-owner": typo }), ""),
        (json!({ "$comment": "c", "description": "d", "markdownDescription": "m", "readOnly": true }), ""),
        (json!(true), ""),
    ] {
        let call = client
            .post(&format!("{path}?dry_run=true&allow=unknown_keyword"))
            .json(&json!({ "name": "s", "schema": schema }));
        let answer = call.send().await.is(201).json();
        let text = |warning: &Value| {
            let parts = ["pointer", "suggestion"].into_iter().filter_map(|name| warning[name].as_str());
            parts.collect::<Vec<_>>().join(" ")
        };
        let mut found: Vec<String> = answer["warnings"].as_array().into_iter().flatten().map(text).collect();
        found.sort();
        assert_eq!(found.join(", "), expected, "{schema}");
    }
}

#[tokio::test]
async fn a_schema_that_names_no_draft_is_read_as_draft_7() {
    let shell = Shell::new().await;
    let schema = r#"{"$schema":"http://json-schema.org/schema#","items":[{"const":1}]}"#;
    let said = shell.run(&["schema", "set", "chart", schema]).fails(0);
    assert!(said.contains("/$schema: `$schema` names no draft, so draft 7 applies"), "{said}");
    shell.run_line("set values [1,2] --schema chart").ok();
    shell.run_line("set values [2]").fails(5);
}
