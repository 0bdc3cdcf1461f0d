//! References between the schemas of a project.

use super::*;
use application::ports::View;
use application::testing::EPOCH_MS;
use domain::{
    Actor, Command, DisplayName, Outcome, Proposal, RequestId, Revision, SchemaCreation, SchemaMode,
    SchemaUpdate, SchemaUse, SchemaVersion, Timestamp,
};

/// A project that registers its schemas in the same way as the use cases do.
struct Registry {
    node: SingleNode,
    engine: JsonSchemaEngine,
}

impl Registry {
    fn new() -> Self {
        let registry = Self { node: SingleNode::new(), engine: JsonSchemaEngine::new() };
        let name = id("own").project;
        registry.apply(Command::CreateProject { name, display_name: DisplayName::default() });
        registry
    }

    fn apply(&self, command: Command) {
        let outcome = self.node.apply(&Proposal {
            command,
            actor: Actor::System,
            request_id: RequestId::parse("req").expect("an id"),
            at: Timestamp(EPOCH_MS),
            idempotency: None,
            user_rights: None,
            provenance: domain::Provenance::default(),
        });
        assert!(matches!(outcome, Outcome::Accepted { .. }), "{outcome:?}");
    }

    async fn view(&self) -> View {
        self.node.view(Freshness::STALE).await.expect("the node has no injected fault")
    }

    async fn offer(&self, name: &str, schema: &str) -> Result<CompiledSchema, SchemaFault> {
        self.engine.compile(&id(name), &content(schema), &self.view().await).await
    }

    /// Registers the next version of a schema.
    async fn register(&self, name: &str, schema: &str) -> Vec<SchemaUse> {
        let offered =
            self.offer(name, schema).await.unwrap_or_else(|fault| panic!("{schema:.200}: {fault:?}"));
        let id = id(name);
        let schema = content(schema);
        let uses = offered.uses.clone();
        let dialect = offered.dialect;
        let exists = self.view().await.state.schema(&id).is_some();
        self.apply(if exists {
            let mode = None;
            let expected = None;
            let checked = Revision(u64::MAX);
            Command::UpdateSchema(SchemaUpdate { id, schema, dialect, mode, expected, checked, uses })
        } else {
            Command::CreateSchema(SchemaCreation { id, schema, dialect, mode: SchemaMode::Strict, uses })
        });
        offered.uses
    }

    async fn check(&self, name: &str, version: u64, document: &str, valid: bool) {
        // A new engine with an empty cache.
        let engine = JsonSchemaEngine::new();
        let view = self.view().await;
        let validator = engine.committed(&id(name), SchemaVersion(version), &*view.archive).await;
        let found = validator.expect("it was registered").violations(&content(document)).await;
        let found = found.expect("the check ends");
        assert_eq!(found.is_empty(), valid, "{name}@{version} on {document}: {found:?}");
    }

    async fn check_refused(&self, schema: &str, pointer: &str, message: &str) {
        match self.offer("own", schema).await {
            Err(SchemaFault::Invalid(violations)) => assert_refused(schema, &violations, pointer, message),
            other => panic!("{schema:.200}: {other:?}"),
        }
    }
}

fn used(name: &str, version: u64, newest: bool) -> SchemaUse {
    SchemaUse { name: id(name).name, version: SchemaVersion(version), newest }
}

#[tokio::test]
async fn references_of_a_committed_version_never_change() {
    let registry = Registry::new();
    registry.register("port", "{\"type\":\"integer\"}").await;
    let newest = "{\"properties\":{\"p\":{\"$ref\":\"schema:port\"}}}";
    assert_eq!(registry.register("own", newest).await, [used("port", 1, true)]);
    registry.register("port", "{\"type\":\"string\"}").await;
    registry.check("own", 1, "{\"p\":1}", true).await;
    registry.check("own", 1, "{\"p\":\"x\"}", false).await;
    assert_eq!(registry.register("own", newest).await, [used("port", 2, true)]);
    registry.check("own", 2, "{\"p\":\"x\"}", true).await;
    registry.check("own", 2, "{\"p\":1}", false).await;
    let fixed = "{\"properties\":{\"p\":{\"$ref\":\"schema:port@1\"},\"q\":{\"$ref\":\"schema:port\"}}}";
    assert_eq!(registry.register("own", fixed).await, [used("port", 1, false), used("port", 2, true)]);
    registry.check("own", 3, "{\"p\":1,\"q\":\"x\"}", true).await;
    registry.check("own", 3, "{\"p\":\"x\"}", false).await;
}

/// The same schema name can resolve to two versions: `own` uses version 2 of `base`, while `middle` keeps version 1.
#[tokio::test]
async fn references_of_referenced_schemas_never_change() {
    let registry = Registry::new();
    registry.register("base", "{\"type\":\"integer\"}").await;
    registry.register("middle", "{\"items\":{\"$ref\":\"schema:base\"}}").await;
    registry.register("base", "{\"type\":\"string\"}").await;
    let own = "{\"properties\":{\"m\":{\"$ref\":\"schema:middle\"},\"b\":{\"$ref\":\"schema:base\"}}}";
    registry.register("own", own).await;
    registry.check("own", 1, "{\"m\":[1],\"b\":\"x\"}", true).await;
    registry.check("own", 1, "{\"m\":[\"x\"]}", false).await;
    registry.check("own", 1, "{\"b\":1}", false).await;
}

#[tokio::test]
async fn references_to_other_schemas_may_have_a_fragment() {
    let registry = Registry::new();
    let library = "{\"$defs\":{\"port\":{\"$anchor\":\"p\",\"maximum\":9},\"a/b\":{\"type\":\"null\"},\
                   \"list\":{\"items\":{\"$ref\":\"#/$defs/port\"}}}}";
    let named = library.replacen('{', "{\"$id\":\"https://a.example/library\",", 1);
    for (name, text) in [("plain", library), ("named", named.as_str())] {
        registry.register(name, text).await;
        for (fragment, good, bad) in [
            ("#/$defs/port", "9", "10"),
            ("@1#/$defs/list", "[9]", "[10]"),
            ("#p", "9", "10"),
            ("@1#/$defs/a~1b", "null", "1"),
            ("#", "1", ""),
        ] {
            let schema = format!("{{\"$ref\":\"schema:{name}{fragment}\"}}");
            let offered = registry.offer("own", &schema).await.unwrap_or_else(|f| panic!("{schema}: {f:?}"));
            for (document, valid) in [(good, true), (bad, false)] {
                let found = offered.validator.violations(&content(document)).await.expect("it ends");
                assert!(document.is_empty() || found.is_empty() == valid, "{schema} on {document}");
            }
        }
    }
    registry.check_refused("{\"$ref\":\"schema:plain#/$defs/none\"}", "/$ref", "refers to no schema").await;
    registry.check_refused("{\"$ref\":\"schema:named#none\"}", "/$ref", "refers to no schema").await;
}

#[tokio::test]
async fn schemas_refer_only_to_schemas_of_their_dialect() {
    for draft in ["draft-04", "draft-06", "draft-07"] {
        let registry = Registry::new();
        let dialect = format!("\"$schema\":\"http://json-schema.org/{draft}/schema#\"");
        registry
            .register("a", &format!("{{{dialect},\"definitions\":{{\"n\":{{\"type\":\"null\"}}}}}}"))
            .await;
        let own = format!("{{{dialect},\"items\":{{\"$ref\":\"schema:a#/definitions/n\"}}}}");
        registry.register("own", &own).await;
        registry.check("own", 1, "[null]", true).await;
        registry.check("own", 1, "[1]", false).await;
        registry.check_refused("{\"$ref\":\"schema:a\"}", "/$ref", "dialect differs").await;
    }
}

#[tokio::test]
async fn references_to_missing_schemas_are_refused() {
    let registry = Registry::new();
    registry.register("a", "{}").await;
    let at = "{\"properties\":{\"x\":{\"items\":{\"$ref\":\"REF\"}}}}";
    for (reference, message) in [
        ("schema:none", "does not exist in the project"),
        ("schema:a@2", "version 2 of a"),
        ("schema:none@1", "does not exist in the project"),
        ("schema:a@0", "not of the form"),
        ("schema:a@01", "not of the form"),
        ("schema:a@+1", "not of the form"),
        ("schema:a@", "not of the form"),
        ("schema:", "not of the form"),
        ("schema:UP", "not of the form"),
        ("schema:a/b", "not of the form"),
        ("schema:a?x", "not of the form"),
        ("SCHEMA:a", "refers outside of this document"),
        ("schema://a", "not of the form"),
        ("json-schema:///a@1/", "refers outside of this document"),
        ("https://example.com/a", "refers outside of this document"),
        ("a", "refers outside of this document"),
    ] {
        registry.check_refused(&at.replace("REF", reference), "/properties/x/items/$ref", message).await;
    }
    registry.check_refused("{\"$dynamicRef\":\"schema:a\"}", "/$dynamicRef", "only $ref").await;
    registry.check_refused("{\"$id\":\"schema:a\"}", "/$id", "reserved for the schemas of the project").await;
    let data = "{\"const\":{\"$ref\":\"schema:none\"}}";
    assert!(registry.offer("own", data).await.expect("data is not a reference").uses.is_empty());
}

#[tokio::test]
async fn cycles_are_refused() {
    let registry = Registry::new();
    registry.check_refused("{\"$ref\":\"schema:own\"}", "/$ref", "refers back").await;
    registry.register("own", "{}").await;
    registry.register("b", "{\"$ref\":\"schema:own\"}").await;
    registry.register("c", "{\"not\":{\"$ref\":\"schema:b@1\"}}").await;
    for name in ["own", "own@1", "b", "c", "c#/not"] {
        let schema = format!("{{\"$ref\":\"schema:{name}\"}}");
        registry.check_refused(&schema, "/$ref", "refers back").await;
    }
}

#[tokio::test]
async fn limits_apply_to_a_schema_with_its_references() {
    let registry = Registry::new();
    registry.register("s00", "{}").await;
    for n in 1..=32 {
        let schema = format!("{{\"items\":{{\"$ref\":\"schema:s{:02}\"}}}}", n - 1);
        registry.register(&format!("s{n:02}"), &schema).await;
    }
    registry.check_refused("{\"$ref\":\"schema:s32\"}", "/$ref", "more than 32 others").await;
    registry.offer("own", "{\"$ref\":\"schema:s31\"}").await.expect("32 are allowed");

    let numbers = vec!["1"; 6000].join(",");
    registry.register("half", &format!("{{\"enum\":[{numbers}]}}")).await;
    let both = format!("{{\"$ref\":\"schema:half\",\"not\":{{\"enum\":[{numbers}]}}}}");
    registry.check_refused(&both, "/$ref", "more than 10000 values").await;

    let references = vec!["{\"$ref\":\"#/$defs/a\"}"; 300].join(",");
    let many = format!("{{\"prefixItems\":[{references}],\"$defs\":{{\"a\":{{}}}}}}");
    registry.register("many", &many).await;
    let twice = many.replacen("{\"$ref\":\"#/$defs/a\"}", "{\"$ref\":\"schema:many\"}", 1);
    match registry.offer("own", &twice).await {
        Err(SchemaFault::Invalid(found)) => assert!(found[0].message.contains("500 references"), "{found:?}"),
        other => panic!("{other:?}"),
    }

    // Eight levels that each double the evaluations, applied three times.
    registry.register("d00", "true").await;
    for n in 1..=10 {
        let inner = format!("{{\"$ref\":\"schema:d{:02}\"}}", n - 1);
        registry.register(&format!("d{n:02}"), &format!("{{\"allOf\":[{inner},{inner}]}}")).await;
        if n == 8 {
            break;
        }
    }
    let costly =
        "{\"allOf\":[{\"$ref\":\"schema:d08\"},{\"$ref\":\"schema:d08\"},{\"$ref\":\"schema:d08\"}]}";
    match registry.offer("own", costly).await {
        Err(SchemaFault::Invalid(found)) => {
            assert!(found[0].message.contains("more than 2000 times"), "{found:?}");
        }
        other => panic!("{other:?}"),
    }
}

/// Two documents with one URI are refused: references to it would be ambiguous.
#[tokio::test]
async fn documents_with_the_same_uri_are_refused() {
    let registry = Registry::new();
    let a = "{\"$id\":\"https://a.example/x\",\"$ref\":\"#/$defs/v\",\"$defs\":{\"v\":{\"type\":\"TYPE\"}}}";
    registry.register("a", &a.replace("TYPE", "integer")).await;
    registry.register("a", &a.replace("TYPE", "string")).await;
    registry.register("own", "{\"$ref\":\"schema:a\"}").await;
    registry.check("own", 1, "\"x\"", true).await;
    registry.check("own", 1, "1", false).await;
    let both = "{\"anyOf\":[{\"$ref\":\"schema:a@1\"},{\"$ref\":\"schema:a@2\"}]}";
    match registry.offer("own", both).await {
        Err(SchemaFault::Invalid(found)) => {
            assert!(found[0].message.contains("the same URI"), "{found:?}");
        }
        other => panic!("{other:?}"),
    }
    registry
        .check_refused("{\"$id\":\"https://a.example/x\",\"$ref\":\"schema:a\"}", "/$ref", "same URI")
        .await;
}
