//! `schema infer` prints a schema that its documents satisfy, by the `jsonschema` library and by the server.

use crate::shell::Shell;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

/// Infers a schema from files, checks them with the library, and stores the schema. Returns it with the remarks.
#[track_caller]
fn infer(shell: &Shell, documents: &[Value]) -> (String, String) {
    let mut line = "schema infer --closed".to_owned();
    for (at, document) in documents.iter().enumerate() {
        shell.write(&format!("{at}.json"), document.to_string());
        line = format!("{line} @{at}.json");
    }
    let output = shell.run_line(&line);
    let remarks = output.err.clone();
    let schema = output.ok();
    let validator =
        jsonschema::validator_for(&serde_json::from_str(&schema).expect("JSON")).expect("a schema");
    for document in documents {
        assert!(validator.is_valid(document), "{document} breaks {schema}");
    }
    assert_eq!(shell.run_with(&schema, &["schema", "set", "s", "-"]).fails(0), "", "no warnings");
    (schema, remarks)
}

fn random(rng: &mut StdRng, depth: u32) -> Value {
    const NAMES: [&str; 7] = ["a", "b", "", "$ref", "type", "é/~\"", "properties"];
    match rng.random_range(0..if depth == 0 { 5 } else { 10 }) {
        0 => Value::Null,
        1 => json!(rng.random_bool(0.5)),
        2 => json!(-77_700),
        3 => json!(777.5),
        4 => json!("secret 777"),
        5 | 6 => (0..rng.random_range(0..4)).map(|_| random(rng, depth - 1)).collect(),
        _ => {
            let names: Vec<&str> = NAMES.into_iter().filter(|_| rng.random_bool(0.5)).collect();
            names.into_iter().map(|name| (name, random(rng, depth - 1))).collect()
        }
    }
}

#[tokio::test]
async fn random_documents_satisfy_their_schema_and_do_not_appear_in_it() {
    let seed = std::env::var("GUARDIAN_SEED")
        .map_or_else(|_| rand::random(), |seed| seed.parse().expect("a number"));
    testkit::print(format_args!("schema infer: GUARDIAN_SEED={seed}"));
    let shell = Shell::new().await;
    let mut rng = StdRng::seed_from_u64(seed);
    for count in [1, 2, 3, 5, 8, 40] {
        let (schema, _) = infer(&shell, &(0..count).map(|_| random(&mut rng, 4)).collect::<Vec<_>>());
        assert!(!schema.contains("777"), "{schema}");
    }
}

#[tokio::test]
async fn a_schema_stays_within_the_limits_of_the_server() {
    let shell = Shell::new().await;
    let object =
        |count: usize, value: Value| (0..count).map(|n| (format!("k{n}"), value.clone())).collect::<Value>();
    for (document, remark) in [
        ((0..63).fold(json!(1), |inner, _| json!({ "a": inner })), "below level 31"),
        (object(100, object(100, json!(1))), "below level 1 "),
        (json!({ "table": object(5000, json!(1)) }), "more than 1000 different names"),
    ] {
        let (_, remarks) = infer(&shell, &[document]);
        assert!(remarks.contains(remark), "{remarks}");
    }
}

#[tokio::test]
async fn configs_are_read_by_key_or_prefix_across_environments() {
    let shell = Shell::new().await;
    for line in [
        "env create common --abstract",
        "env create prod --unprotected --base common",
        r#"set app.a {"port":80} -e common"#,
        r#"set app.a {"rate":1,"hosts":["h"]} --merge -e prod"#,
        r#"set app.b {"port":81,"rate":0.5,"hosts":[],"note":null}"#,
        "set other true",
    ] {
        shell.run_line(line).ok();
    }
    let output = shell.run_line("schema infer --prefix app. --all-envs -o raw");
    assert!(output.err.contains("Skipped common") && output.err.contains("2 documents"), "{output:?}");
    let schema = output.ok();
    let expected = json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "type": "object",
        "properties": {
            "port": { "type": "integer" },
            "rate": { "type": "number" },
            "hosts": { "type": "array", "items": { "type": "string" } },
            "note": { "type": "null" }
        },
        "required": ["port", "rate", "hosts"]
    });
    assert_eq!(serde_json::from_str::<Value>(&schema).expect("JSON"), expected);
    assert_eq!(shell.run_line("schema infer app.a -k app.b --from default --from prod -o raw").ok(), schema);
    shell.run(&["schema", "set", "app", &schema]).ok();
    shell.run_line("schema bind app --prefix app.").ok();
    shell.run_line("schema bind app --key app.a -e common").ok();
    shell.run_line(r#"set app.b "80" --pointer /port"#).fails(5);
    assert!(shell.run_line("schema infer other app.c").fails(3).contains("no config app.c in default"));
    assert!(shell.run_line("schema infer other --prefix x").fails(3).contains("no key begins with `x`"));
}

#[test]
fn files_need_no_server() {
    let shell = Shell::empty();
    shell.write("a.yaml", "port: 80\n");
    let schema = shell
        .run_with(r#"{"port": "x"}"#, &["schema", "infer", "@a.yaml", "-", "--closed", "-o", "raw"])
        .ok();
    let end = r#"{"port":{"type":["integer","string"]}},"required":["port"],"additionalProperties":false}"#;
    assert!(schema.ends_with(end), "{schema}");
    assert!(shell.run_line("schema infer @a.yaml @missing.yaml").fails(2).contains("missing.yaml"));
}
