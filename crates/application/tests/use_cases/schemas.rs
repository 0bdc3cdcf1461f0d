//! Schemas: registration, and the check of existing documents.

use crate::world::*;
use application::Error;
use application::ResourceKind;
use application::ports::Freshness;
use domain::{
    BindingChange, ChangeKind, Command, ConfigWrite, Message, Precondition, Rejection, SchemaRef,
    SchemaVersion,
};

#[tokio::test]
async fn an_update_that_breaks_documents_lists_them() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    for key in ["a", "b", "c"] {
        let text = if key == "b" { "{\"x\":1}" } else { "{}" };
        world.put_with(key, text, follow("s"), Precondition::Absent).await.expect("valid");
    }
    let refused = world.update_schema("s", "{\"required\":[\"x\"]}").await;
    let Err(Error::SchemaBreaksDocuments(breaks)) = refused else { panic!("{refused:?}") };
    let keys: Vec<_> = breaks.failures.iter().map(|failure| failure.id.key.as_str()).collect();
    assert_eq!((breaks.total, keys), (2, vec!["a", "c"]));
    assert!(breaks.failures.iter().all(|failure| failure.violations.len() == 1));
    let latest = world.test.node.state().schema(&schema("s")).map(|found| found.latest);
    assert_eq!(latest, Some(SchemaVersion(1)));
}

#[tokio::test]
async fn all_failures_are_counted_and_the_first_are_listed() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    for number in 0..105 {
        let key = format!("k{number:03}");
        world.put_with(&key, "{}", follow("s"), Precondition::Absent).await.expect("valid");
    }
    let refused = world.update_schema("s", "{\"required\":[\"x\"]}").await;
    let Err(Error::SchemaBreaksDocuments(breaks)) = refused else { panic!("{refused:?}") };
    assert_eq!((breaks.total, breaks.failures.len()), (105, 100));
}

#[tokio::test]
async fn pinned_documents_do_not_block_a_new_version() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put_with("a", "{}", pin("s", 1), Precondition::Absent).await.expect("valid");
    let updated =
        world.update_schema("s", "{\"required\":[\"x\"]}").await.expect("no config follows the schema");
    assert_eq!((updated.schema.latest, updated.bound_documents), (SchemaVersion(2), 1));
    world.put_with("a", "{\"v\":2}", BindingChange::Keep, at(1)).await.expect("checked against version 1");
    let followed = world.put_with("a", "{}", follow("s"), at(2)).await;
    assert!(matches!(followed, Err(Error::ValidationFailed { .. })));
    let deleted = world.test.application.schemas.delete(&world.test.admin, schema("s"), None).await;
    assert!(matches!(deleted, Err(Error::Rejected(Rejection::SchemaInUse { .. }))));
}

/// A document that is bound between check and commit is checked too.
#[tokio::test]
async fn documents_bound_during_the_check_are_checked_too() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    let rival = |key: &str, text: &str| {
        let command = Command::PutConfig {
            write: ConfigWrite {
                id: config(key),
                content: content(text),
                binding: follow("s"),
                checked: Some(SchemaRef { name: schema("s").name, version: SchemaVersion(1) }),
                expected: Precondition::Absent,
                kind: ChangeKind::Update,
                keep_same: false,
                mode: domain::LayerMode::Replace,
                digest: None,
                sealing: domain::SealTerms::default(),
                edit: None,
            },
            message: Message::default(),
        };
        world
            .test
            .node
            .inject_before_next_proposal(world.test.ports.env.proposal(&world.test.admin, command));
    };
    rival("bad", "{}");
    let refused = world.update_schema("s", "{\"required\":[\"x\"]}").await;
    assert!(matches!(refused, Err(Error::SchemaBreaksDocuments(_))), "{refused:?}");
    world.delete("bad").await;
    rival("good", "{\"x\":1}");
    let before = world.test.node.proposals();
    world.update_schema("s", "{\"required\":[\"x\"]}").await.expect("the document satisfies it");
    assert_eq!(world.test.node.proposals() - before, 2);
}

#[tokio::test]
async fn invalid_schemas_are_refused() {
    let world = World::new().await;
    assert!(matches!(world.create_schema("s", "{\"required\":1}").await, Err(Error::SchemaInvalid(_))));
    world.create_schema("s", "{}").await.expect("created");
    assert!(matches!(world.update_schema("s", "7").await, Err(Error::SchemaInvalid(_))));
    let exists = world.create_schema("s", "{}").await;
    assert!(matches!(exists, Err(Error::Rejected(Rejection::SchemaExists(_)))));
    let missing = world.update_schema("none", "{}").await;
    assert!(matches!(missing, Err(Error::NotFound { what: ResourceKind::Schema, .. })));
}

#[tokio::test]
async fn a_recreated_schema_hides_its_earlier_versions() {
    let world = World::new().await;
    let schemas = &world.test.application.schemas;
    world.create_schema("s", "{}").await.expect("created");
    world.update_schema("s", "{\"required\":[]}").await.expect("no followers");
    schemas.delete(&world.test.admin, schema("s"), Some(SchemaVersion(2))).await.expect("unused");
    world.create_schema("s", "{}").await.expect("the name is free again");
    let id = schema("s");
    let get = |version: Option<u64>| {
        schemas.get(&world.test.admin, &id, version.map(SchemaVersion), Freshness::LINEARIZABLE)
    };
    assert_eq!(get(None).await.expect("exists").version.version, SchemaVersion(3));
    for version in [1, 2, 4] {
        assert!(matches!(get(Some(version)).await, Err(Error::NotFound { .. })), "version {version}");
    }
}
