//! Tests of acceptance, refusal and error reporting in the engine. Hostile input is tested in separate files.

mod attacks;
mod exact;
mod first_release;
mod hostile;
mod references;
mod suite;

use crate::JsonSchemaEngine;
use application::ports::{CompiledSchema, Freshness, SchemaEngine, SchemaFault, StateReader as _, Violation};
use application::testing::{SingleNode, conformance};
use domain::{Content, Dialect, ProjectName, SchemaId, SchemaName};

fn content(text: &str) -> Content {
    Content::from_compact(text).expect("the text is small")
}

fn id(name: &str) -> SchemaId {
    let project = ProjectName::parse("conformance-schema").expect("a name");
    SchemaId { project, name: SchemaName::parse(name).expect("a name") }
}

/// Compiles a schema in an empty project.
async fn offered(schema: &str) -> Result<CompiledSchema, SchemaFault> {
    let view = SingleNode::new().view(Freshness::STALE).await.expect("the node has no injected fault");
    JsonSchemaEngine::new().compile(&id("own"), &content(schema), &view).await
}

/// The violations of a refused schema; empty if it is accepted.
async fn refusals(schema: &str) -> Vec<Violation> {
    match offered(schema).await {
        Ok(_) => Vec::new(),
        Err(SchemaFault::Invalid(violations)) => violations,
        Err(other) => panic!("unexpected {other:?}"),
    }
}

#[track_caller]
fn assert_refused(schema: &str, violations: &[Violation], pointer: &str, message: &str) {
    let found = violations.iter().any(|v| v.pointer == pointer && v.message.contains(message));
    assert!(found, "{schema:.200}: expected {message:?} at {pointer:?}, got {violations:#?}");
}

async fn check_refused(schema: &str, pointer: &str, message: &str) {
    assert_refused(schema, &refusals(schema).await, pointer, message);
}

async fn violations(schema: &str, document: &str) -> Vec<Violation> {
    let compiled = offered(schema).await.unwrap_or_else(|fault| panic!("{schema:.200}: {fault:?}"));
    compiled.validator.violations(&content(document)).await.expect("the check ends")
}

async fn check(schema: &str, document: &str, valid: bool) {
    let found = violations(schema, document).await;
    assert_eq!(found.is_empty(), valid, "{schema:.200} on {document:.200}: {found:?}");
}

async fn check_dialect(uri: &str, dialect: Dialect, rule: &str, good: &str, bad: &str) {
    let rest = uri.split_once(':').expect("an address").1;
    for (scheme, end) in [("http", ""), ("http", "#"), ("https", ""), ("https", "#")] {
        let schema = format!("{{\"$schema\":\"{scheme}:{rest}{end}\",{rule}}}");
        assert_eq!(offered(&schema).await.expect("a schema").dialect, dialect, "{schema}");
        check(&schema, good, true).await;
        check(&schema, bad, false).await;
    }
}

/// For each dialect, tests one rule that the other dialects interpret differently.
#[tokio::test]
async fn every_dialect_has_its_own_rules() {
    let draft = |number: u8| format!("http://json-schema.org/draft-0{number}/schema");
    let exclusive = "\"minimum\":1,\"exclusiveMinimum\":true";
    check_dialect(&draft(4), Dialect::Draft4, exclusive, "2", "1").await;
    check_dialect(&draft(6), Dialect::Draft6, "\"const\":1,\"if\":false,\"else\":false", "1", "2").await;
    check_dialect(&draft(7), Dialect::Draft7, "\"if\":{\"const\":1},\"then\":false", "2", "1").await;
    let uri = "https://json-schema.org/draft/2019-09/schema";
    let rule = "\"items\":[{\"type\":\"string\"}],\"unevaluatedItems\":false";
    check_dialect(uri, Dialect::Draft201909, rule, "[\"a\"]", "[\"a\",1]").await;
    let uri = "https://json-schema.org/draft/2020-12/schema";
    let rule = "\"prefixItems\":[{\"type\":\"string\"}],\"items\":false";
    check_dialect(uri, Dialect::Draft202012, rule, "[\"a\"]", "[\"a\",1]").await;
    assert_eq!(offered("{}").await.expect("a schema").dialect, Dialect::Draft202012);
}

#[tokio::test]
async fn unknown_dialects_are_refused() {
    for uri in ["\"http://json-schema.org/draft-03/schema#\"", "\"https://example.com/mine\"", "7", "\"\""] {
        check_refused(&format!("{{\"$schema\":{uri}}}"), "/$schema", "dialect").await;
    }
    let inner = "{\"$defs\":{\"a\":{\"$id\":\"urn:a\",\"$schema\":\"urn:mine\"}}}";
    check_refused(inner, "/$defs/a/$schema", "dialect").await;
}

#[tokio::test]
async fn errors_name_the_place_in_an_invalid_schema() {
    check_refused("{\"type\":12}", "/type", "12").await;
    check_refused("{\"properties\":{\"a\":{\"minLength\":-1}}}", "/properties/a/minLength", "-1").await;
    check_refused("{\"required\":\"a\"}", "/required", "").await;
    check_refused("12", "", "object or a boolean").await;
    check_refused("{\"$ref\":1}", "/$ref", "").await;
    check_refused("{\"$ref\":\"#/$defs/none\"}", "/$ref", "no schema in this document").await;
    check_refused("{\"$ref\":\"#none\"}", "/$ref", "no schema in this document").await;
    check_refused("{\"pattern\":\"(\"}", "/pattern", "").await;
    check("true", "1", true).await;
    check("false", "1", false).await;
}

#[tokio::test]
async fn violations_have_a_place_and_a_message() {
    let schema = "{\"properties\":{\"a/b\":{\"items\":{\"type\":\"integer\"}}},\"required\":[\"c\"]}";
    let found = violations(schema, "{\"a/b\":[1,\"x\"]}").await;
    let assert_violation = |pointer: &str, schema_pointer: &str, keyword: &str| {
        let same = |v: &&Violation| v.pointer == pointer && v.schema_pointer == schema_pointer;
        assert_eq!(found.iter().find(same).map(|v| v.keyword.as_str()), Some(keyword), "{found:#?}");
    };
    assert_violation("/a~1b/1", "/properties/a~1b/items/type", "type");
    assert_violation("", "/required", "required");
    assert_eq!(found.len(), 2);
    let many = format!("[{}1]", "1,".repeat(5000));
    let long = format!("\"{}\"", "é".repeat(300_000));
    assert_eq!(violations("{\"items\":{\"type\":\"string\"}}", &many).await.len(), 100);
    let found = violations("{\"maxLength\":1}", &long).await;
    assert_eq!(found.len(), 1);
    assert!(found[0].message.chars().count() <= 200, "{}", found[0].message);
}

#[tokio::test]
async fn an_optional_object_has_its_own_violations() {
    let object = r#"{"properties":{"host":{"pattern":"^db"}}}"#;
    for alternatives in [format!(r#"{object},{{"type":"null"}}"#), format!(r#"{{"type":"null"}},{object}"#)] {
        let schema = format!(r#"{{"anyOf":[{alternatives}]}}"#);
        let found = violations(&schema, r#"{"host":"x"}"#).await;
        let places: Vec<_> = found.iter().map(|one| (one.pointer.as_str(), one.keyword.as_str())).collect();
        assert_eq!(places, [("/host", "pattern")]);
        check(&schema, "null", true).await;
    }
}

#[tokio::test]
async fn formats_are_asserted() {
    for dialect in ["draft-04", "draft-07"] {
        let schema =
            format!("{{\"$schema\":\"http://json-schema.org/{dialect}/schema#\",\"format\":\"ipv4\"}}");
        check(&schema, "\"10.0.0.1\"", true).await;
        check(&schema, "\"10.0.0.256\"", false).await;
    }
    check("{\"format\":\"date-time\"}", "\"2026-11-21T09:00:00Z\"", true).await;
    check("{\"format\":\"date-time\"}", "\"yesterday\"", false).await;
    check("{\"format\":\"idn-email\"}", "\"f\u{fc}r@b\u{fc}cher.example\"", true).await;
    check("{\"format\":\"idn-email\"}", "\"no address\"", false).await;
    check("{\"format\":\"house-number\"}", "\"no such format is ignored\"", true).await;
}

#[tokio::test]
async fn references_within_the_document_work() {
    let tree = "{\"properties\":{\"v\":{\"type\":\"integer\"},\"kids\":{\"items\":{\"$ref\":\"#\"}}}}";
    check(tree, "{\"kids\":[{\"v\":1,\"kids\":[{\"v\":2}]}]}", true).await;
    check(tree, "{\"kids\":[{\"v\":1,\"kids\":[{\"v\":\"2\"}]}]}", false).await;
    let anchor = "{\"$ref\":\"#a\",\"$defs\":{\"x\":{\"$anchor\":\"a\",\"type\":\"string\"}}}";
    check(anchor, "1", false).await;
    let embedded = "{\"$id\":\"https://a.example/root\",\"$ref\":\"part#/$defs/n\",\"$defs\":{\"p\":\
                    {\"$id\":\"part\",\"$defs\":{\"n\":{\"type\":\"number\"}}}}}";
    check(embedded, "1", true).await;
    check(embedded, "\"1\"", false).await;
    let escaped = "{\"$ref\":\"#/$defs/a~1b%25\",\"$defs\":{\"a/b%\":{\"type\":\"null\"}}}";
    check(escaped, "null", true).await;
    check(escaped, "1", false).await;
    let meta = "{\"$ref\":\"https://json-schema.org/draft/2020-12/schema\"}";
    check(meta, "{\"type\":\"string\"}", true).await;
    check(meta, "{\"type\":12}", false).await;
    let dynamic =
        "{\"$dynamicAnchor\":\"n\",\"type\":\"object\",\"additionalProperties\":{\"$dynamicRef\":\"#n\"}}";
    check(dynamic, "{\"a\":{\"b\":{}}}", true).await;
    check(dynamic, "{\"a\":{\"b\":1}}", false).await;
}

/// Data that resembles a reference or a pattern is not interpreted.
#[tokio::test]
async fn data_is_not_interpreted_as_a_schema() {
    let remote = "{\"$ref\":\"http://127.0.0.1:9/x\",\"pattern\":\"(?=a)\"}";
    for keyword in ["const", "default", "x-note"] {
        check(&format!("{{\"{keyword}\":{remote}}}"), remote, true).await;
    }
    for keyword in ["enum", "examples"] {
        check(&format!("{{\"{keyword}\":[{remote}]}}"), remote, true).await;
    }
    let named = "{\"properties\":{\"$ref\":{\"type\":\"string\"},\"pattern\":{\"type\":\"integer\"}}}";
    check(named, "{\"$ref\":\"http://127.0.0.1:9/x\",\"pattern\":1}", true).await;
    check(named, "{\"$ref\":1}", false).await;
}

/// A committed version is read from the archive and compiled once. The cached version stays usable if the archive
/// fails.
#[tokio::test]
async fn committed_versions_are_cached() {
    let node = SingleNode::new();
    conformance::check_all(&node, &node).await;
    let state = node.state();
    let id =
        state.schemas(&id("own").project).next().expect("the conformance tests register a schema").id.clone();
    let engine = JsonSchemaEngine::new();
    let second = domain::SchemaVersion(2);
    let validator = engine.committed(&id, second, &**node.archive()).await.expect("it compiles");
    assert!(validator.violations(&content("{}")).await.expect("it ends").is_empty());
    assert!(!validator.violations(&content("1")).await.expect("it ends").is_empty());
    let missing = engine.committed(&id, domain::SchemaVersion(9), &**node.archive()).await;
    assert!(matches!(missing, Err(SchemaFault::Missing(_, 9))));
    node.archive().set_broken(true);
    assert!(engine.committed(&id, second, &**node.archive()).await.is_ok());
    let first = engine.committed(&id, domain::SchemaVersion(1), &**node.archive()).await;
    assert!(matches!(first, Err(SchemaFault::Archive(_))));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_short_checks_run_on_the_thread_of_the_request() {
    let numbers = |count| format!("[{}0]", "0,".repeat(count));
    let nested = format!("{}{}", "[".repeat(40), "]".repeat(40));
    for (schema, document, is_short) in [
        (r#"{"items": {"minimum": 0}}"#, numbers(10), true),
        (r#"{"pattern": "^a+$"}"#, r#""aaa""#.to_owned(), true),
        ("true", numbers(2000), false),
        (r#"{"items": {"minimum": 0, "maximum": 9}}"#, numbers(900), false),
        (r##"{"items": {"$ref": "#"}}"##, nested, false),
        (r#"{"pattern": "[a-z]{1,900}"}"#, format!("\"{}\"", "a".repeat(50)), false),
        (r#"{"format": "regex"}"#, r#""a""#.to_owned(), false),
    ] {
        let documents = [crate::closure::ClosureSchema::first(
            content(schema),
            crate::closure::SchemaOrigin::Submitted,
            &[],
        )];
        let Ok(crate::compile::CompileStep::Done(compiled)) = crate::compile::compile(&documents) else {
            panic!("{schema} does not compile");
        };
        assert_eq!(compiled.passes_short_check(&content(&document)), is_short, "{schema}");
        check(schema, &document, true).await;
    }
}
