//! The use cases on this engine, in a project with a schema and a number of the first release.

use super::*;
use application::testing::{TestApplication, application_with};
use application::{
    ConfigRecord, CreateEnvironment, CreateSchema, Error, ExportHeader, ExportRecord, ImportMode,
    ImportRequest, PageRequest, PutConfig, Rollback, SchemaRecord, UpdateSchema,
};
use domain::{
    Binding, BindingChange, ConfigId, ConfigKey, Description, DisplayName, EnvironmentId, EnvironmentName,
    LayerMode, Message, Precondition, Revision, SchemaMode, SchemaVersion, Version,
};
use std::sync::Arc;

const OLD_SCHEMA: &str = r#"{"properties":{"name":{"pattern":"(?i)^abc$"}}}"#;
const OLD_DOCUMENT: &str = r#"{"name":"ABC","tiny":1e-2000}"#;

fn environment(name: &str) -> EnvironmentId {
    EnvironmentId { project: id("old").project, name: EnvironmentName::parse(name).expect("a name") }
}

fn config(key: &str) -> ConfigId {
    environment("default").config(&ConfigKey::parse(key).expect("a key"))
}

fn binding() -> Binding {
    Binding { schema: id("old").name, pinned: None }
}

/// Imports the schema `old` and the config `a` that follows it.
async fn imported() -> TestApplication {
    let test = application_with(Arc::new(JsonSchemaEngine::new()));
    let project = id("old").project;
    let created =
        test.application.projects.create(&test.admin, project.clone(), DisplayName::default()).await;
    created.expect("the project is new");

    let source =
        ExportHeader { project: project.clone(), environment: None, revision: Revision(1), own: true };
    let request = ImportRequest {
        project,
        mode: ImportMode::Merge,
        change_bases: false,
        source,
        message: Message::default(),
    };
    let mut import = test.application.transfer.import(&test.admin, request).await.expect("permitted");

    let name = id("old").name;
    let version = SchemaVersion(1);
    let mode = SchemaMode::Strict;
    let schema = SchemaRecord { name, version, mode, schema: content(OLD_SCHEMA), newest: None };
    import.add(1, ExportRecord::Schema(schema)).await;

    let config = ConfigRecord {
        environment: config("a").environment,
        key: config("a").key,
        binding: Some(binding()),
        inherits_binding: false,
        mode: LayerMode::Replace,
        content: content(OLD_DOCUMENT),
    };
    import.add(2, ExportRecord::Config(config)).await;

    let report = import.finish(None).await;
    assert_eq!((report.schemas.created, report.configs.created), (1, 1), "{report:?}");
    test
}

/// The keyword of the first violation; `None` if the put is accepted.
async fn put(test: &TestApplication, key: &str, document: &str) -> Option<String> {
    let binding = BindingChange::Set(Some(binding()));
    let expected = Precondition::Any;
    let request = PutConfig {
        id: config(key),
        content: content(document),
        mode: None,
        binding,
        expected,
        message: Message::default(),
    };
    match test.application.configs.put(&test.admin, request).await {
        Ok(_) => None,
        Err(Error::ValidationFailed { violations, .. }) => Some(violations[0].keyword.clone()),
        Err(Error::ChangeBreaksDocuments(broken)) => Some(broken.failures[0].violations[0].keyword.clone()),
        Err(other) => panic!("unexpected {other:?}"),
    }
}

async fn check_writes(test: &TestApplication) {
    assert_eq!(put(test, "a", r#"{"name":"abc","tiny":1e-2000}"#).await, None);
    assert_eq!(put(test, "a", r#"{"name":"xyz","tiny":1e-2000}"#).await.as_deref(), Some("pattern"));
    assert_eq!(put(test, "a", r#"{"tiny":1e-2000,"new":1e-2001}"#).await.as_deref(), Some("number"));
    assert_eq!(put(test, "b", OLD_DOCUMENT).await.as_deref(), Some("number"));
    assert_eq!(put(test, "a", "{}").await, None);
    let to_version = Version(1);
    let expected = Precondition::Any;
    let message = Message::default();
    let rollback = Rollback {
        id: config("a"),
        to_version,
        expected,
        secrets: application::RollbackSecrets::default(),
        message,
    };
    test.application.configs.rollback(&test.admin, rollback).await.expect("the number is stored");
}

#[tokio::test]
async fn stored_numbers_can_be_written_again_and_new_ones_cannot() {
    check_writes(&Box::pin(imported()).await).await;
}

#[tokio::test]
async fn the_same_holds_in_a_base() {
    let test = Box::pin(imported()).await;
    let id = environment("above");
    let base = Some(environment("default").name);
    let above = CreateEnvironment {
        id,
        base,
        is_abstract: false,
        description: Description::default(),
        is_unprotected: true,
    };
    test.application.projects.create_environment(&test.admin, above).await.expect("the number is stored");
    check_writes(&test).await;
}

#[tokio::test]
async fn a_stored_number_is_no_failure_and_blocks_no_schema_version() {
    let test = Box::pin(imported()).await;
    let schemas = &test.application.schemas;
    let page = PageRequest { size: 10, after: None, at: None };
    let failures = schemas.failures(&test.admin, &id("old"), page, Freshness::LINEARIZABLE).await;
    assert_eq!(failures.expect("the schema compiles").page.items.len(), 0);
    let update = |text| UpdateSchema { id: id("old"), schema: content(text), mode: None, expected: None };
    let broken = schemas.update(&test.admin, update(r#"{"required":["other"]}"#)).await;
    assert!(matches!(broken, Err(Error::SchemaBreaksDocuments(_))), "{broken:?}");
    schemas.update(&test.admin, update(r#"{"required":["tiny"]}"#)).await.expect("the document satisfies it");
}

#[tokio::test]
async fn a_new_schema_may_refer_to_an_old_one_but_stays_strict() {
    let test = Box::pin(imported()).await;
    let create = async |text| {
        let request = CreateSchema { id: id("new"), schema: content(text), mode: SchemaMode::Strict };
        test.application.schemas.create(&test.admin, request).await
    };
    assert!(create(OLD_SCHEMA).await.is_err());
    assert!(create(r#"{"$ref":"schema:old","pattern":"(?i)^abc$"}"#).await.is_err());
    create(r#"{"$ref":"schema:old"}"#).await.expect("the reference is valid");
}
