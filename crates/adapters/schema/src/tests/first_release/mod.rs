//! Schemas and numbers that only the first release accepted. The oracle is that release's engine: the `jsonschema`
//! library with the same options.

mod use_cases;

use super::*;
use application::ports::CheckFault;
use serde_json::{Value, json};

const DRAFT_4: &str = "http://json-schema.org/draft-04/schema#";
const DRAFT_7: &str = "http://json-schema.org/draft-07/schema#";
const DRAFT_2020: &str = "https://json-schema.org/draft/2020-12/schema";

async fn exported(schema: &str) -> Result<CompiledSchema, SchemaFault> {
    let view = SingleNode::new().view(Freshness::STALE).await.expect("the node has no injected fault");
    JsonSchemaEngine::new().compile_exported(&id("own"), &content(schema), &view).await
}

/// Checks that the schema is refused as a new one, and that it otherwise judges the documents as the library does. Some
/// of the documents must be valid, and some invalid.
async fn check_as_library(schema: &(impl ToString + ?Sized), documents: &[&str]) {
    let schema = schema.to_string();
    assert!(!refusals(&schema).await.is_empty(), "{schema} is accepted as a new schema");
    let parse = |text: &str| serde_json::from_str::<Value>(text).expect("JSON");
    let options = jsonschema::options().offline().with_pattern_options(jsonschema::PatternOptions::regex());
    let library = options.build(&parse(&schema)).unwrap_or_else(|error| panic!("{schema}: {error}"));
    let own = exported(&schema).await.unwrap_or_else(|fault| panic!("{schema}: {fault:?}")).validator;
    let mut verdicts = Vec::new();
    for text in documents {
        let found = own.violations_allowing(&content(text), &content(text)).await.expect("the check ends");
        assert_eq!(found.is_empty(), library.is_valid(&parse(text)), "{schema} on {text}: {found:?}");
        verdicts.push(found.is_empty());
    }
    assert!(verdicts.contains(&true) && verdicts.contains(&false), "{schema}: {verdicts:?}");
}

#[tokio::test]
async fn patterns_keep_their_meaning() {
    let texts = ["abc", "ABC", "a-b", "a]", ":]", "αβγ", "é abc", "éabc", "a\rc", "12", "١٢", "", "x"];
    let documents: Vec<String> = texts.iter().map(|text| json!(text).to_string()).collect();
    let documents: Vec<&str> = documents.iter().map(String::as_str).collect();
    for pattern in [
        r"(?i)^abc$",
        r"\Aabc\z",
        r"^a\-b$",
        r"^[[:alpha:]]$",
        r"^(?P<n>a)bc",
        r"^\p{Greek}+$",
        r"a]",
        r"(?i)\babc",
        r"(?i)^a.c$",
        r"\A\d+$",
        r"(?x) a b c",
    ] {
        check_as_library(&json!({ "pattern": pattern }), &documents).await;
    }
    let named = json!({ "patternProperties": { "(?i)^a": { "type": "integer" } } });
    check_as_library(&named, &[r#"{"A":1}"#, r#"{"A":"x"}"#, r#"{"b":"x"}"#]).await;
}

#[tokio::test]
async fn numbers_beyond_the_limits_count_as_doubles() {
    let long = format!("0.{}", "3".repeat(2000));
    let documents = ["0", "1", "-1", "0.3", "0.4", "1e-2000", "-1e-99999999999999999999", "0e5000", &long];
    for schema in [
        r#"{"minimum":1e-2000}"#,
        r#"{"exclusiveMinimum":1e-2000}"#,
        r#"{"const":1e-2000}"#,
        r#"{"type":"integer","default":1e-2000}"#,
        &format!(r#"{{"maximum":{long}}}"#),
    ] {
        check_as_library(schema, &documents).await;
    }
    check_as_library(r#"{"minLength":1.00000000000000000001}"#, &[r#""""#, r#""a""#]).await;
}

#[tokio::test]
async fn the_last_of_two_equal_names_counts() {
    let twice = |keyword: &str, name: &str, reference: &str| {
        json!({ "$ref": reference, "$defs": {
            "b": { keyword: name, "type": "string" },
            "a": { keyword: name, "type": "integer" },
        }})
    };
    let documents = ["1", r#""a""#, r#"{"a":1}"#, r#"{"a":"a"}"#, r#"{"b":1}"#];
    for schema in [
        twice("$id", "https://example.com/x", "https://example.com/x"),
        twice("$id", "https://example.com/x", "#/$defs/a"),
        twice("$anchor", "x", "#x"),
        json!({ "$schema": DRAFT_7, "properties": {
            "a": { "$id": "#x", "type": "integer" }, "b": { "$id": "#x", "type": "string" } } }),
        json!({ "$id": "https://example.com/x", "$defs": { "n": { "type": "integer" } },
            "properties": { "a": { "$id": "https://example.com/x", "$ref": "#/$defs/n" } } }),
    ] {
        check_as_library(&schema, &documents).await;
    }
}

#[tokio::test]
async fn sub_schemas_keep_their_dialects() {
    let documents = ["1", "1.0", "2", r#""a""#, "[1]", r#"["a"]"#];
    let old = json!({ "$schema": DRAFT_4, "$id": "https://example.com/x", "id": "https://example.com/x",
        "type": "integer", "const": 2 });
    for schema in [
        json!({ "allOf": [old] }),
        json!({ "$ref": "#/$defs/old", "$defs": { "old": old } }),
        json!({ "$ref": "https://example.com/x", "$defs": { "old": old } }),
        json!({ "$ref": "#/$defs/a/allOf/0", "$defs": { "a": { "$schema": DRAFT_4, "allOf": [{ "const": 2 }] } } }),
        json!({ "$schema": DRAFT_7, "allOf": [{ "$schema": DRAFT_2020, "prefixItems": [{ "type": "integer" }] }] }),
        json!({ "allOf": [{ "$schema": DRAFT_7, "$ref": "#/$defs/n", "minimum": 2 }],
            "$defs": { "n": { "type": "integer" } } }),
    ] {
        check_as_library(&schema, &documents).await;
    }
}

#[tokio::test]
async fn keywords_that_were_never_checked_are_ignored() {
    let target = json!({ "$ref": "#/parts/n", "parts": { "n": { "type": "integer", "title": 5 } } });
    check_as_library(&target, &["1", r#""a""#]).await;
    let counted = json!({ "$schema": DRAFT_7, "contains": { "const": 1 }, "minContains": -1 });
    check_as_library(&counted, &["[1]", "[2]"]).await;
}

#[tokio::test]
async fn the_limits_on_time_still_hold() {
    for schema in
        [json!({ "pattern": "(?i)(?=a)" }), json!({ "pattern": r"(?i)(a)\1" }), json!({ "$ref": "#" })]
    {
        assert!(matches!(exported(&schema.to_string()).await, Err(SchemaFault::Invalid(_))), "{schema}");
    }
    // A Unicode word boundary in text outside ASCII needs the slow matcher, whose steps are counted.
    let slow = exported(r#"{"pattern":"(?i)\\b[a-zé]{500}x"}"#).await.expect("a schema").validator;
    let checked = slow.violations(&content(&format!("\"{}\"", "é".repeat(400_000)))).await;
    assert!(matches!(checked, Err(CheckFault::TooExpensive { .. })), "{checked:?}");
}
