//! Writing documents: preconditions, repeated checks, rollback.

use crate::world::*;
use application::ports::Freshness;
use application::{Error, Moment, ResourceKind};
use domain::{
    BindingChange, ChangeKind, Command, Content, Dialect, Precondition, Rejection, SchemaUpdate,
    SchemaVersion, Version,
};

/// A concurrent update of schema `s` by another node.
fn rival_update(world: &World, text: &str) -> domain::Proposal<Command> {
    let schema_text = Content::from_compact(text).expect("small");
    let command = Command::UpdateSchema(SchemaUpdate {
        id: schema("s"),
        schema: schema_text,
        dialect: Dialect::Draft202012,
        mode: None,
        expected: None,
        checked: world.test.node.state().revision(),
        uses: Vec::new(),
    });
    world.test.ports.env.proposal(&world.test.admin, command)
}

#[tokio::test]
async fn a_failed_precondition_is_a_version_conflict() {
    let world = World::new().await;
    let put = |expected| world.put_with("a", "1", BindingChange::Keep, expected);
    let conflict = |result: Result<application::WrittenConfig, Error>,
                    expected: Option<u64>,
                    current: u64| {
        let Err(Error::Rejected(Rejection::VersionConflict { expected: e, current: c, .. })) = result else {
            panic!("expected a conflict, got {result:?}");
        };
        assert_eq!((e, c), (expected.map(Version), Version(current)));
    };
    conflict(put(Precondition::Present).await, None, 0);
    conflict(put(at(1)).await, Some(1), 0);
    let created = put(Precondition::Absent).await.expect("the config does not exist");
    assert!(created.created && created.document.item.kind == ChangeKind::Create);
    conflict(put(Precondition::Absent).await, None, 1);
    conflict(put(at(2)).await, Some(2), 1);
    let put = |expected| world.put_with("a", "2", BindingChange::Keep, expected);
    let changed = put(at(1)).await.expect("version 1 is current");
    assert!(!changed.created && changed.document.item.kind == ChangeKind::Update);
    assert!(world.put_with("a", "3", BindingChange::Keep, Precondition::Present).await.is_ok());
    assert_eq!(world.test.node.state().config(&config("a")).map(|found| found.version), Some(Version(3)));
}

#[tokio::test]
async fn the_response_of_a_write_equals_a_later_read() {
    let world = World::new().await;
    world.create_schema("s", "{\"required\":[\"a\"]}").await.expect("created");
    let written = world.put_with("a", "{\"a\":1}", follow("s"), Precondition::Absent).await.expect("valid");
    let configs = &world.test.application.configs;
    let read = configs
        .get(&world.test.admin, &config("a"), Moment::Now, Freshness::LINEARIZABLE)
        .await
        .expect("exists");
    assert_eq!(read.item, written.document.item);
    let written = world.put_with("a", "{\"a\":2}", BindingChange::Keep, at(1)).await.expect("valid");
    let read = configs.version(&world.test.admin, &config("a"), Version(2), Freshness::STALE).await;
    assert_eq!(read.expect("exists").item, written.document.item.config);
    let written = world.rollback("a", 1, at(2)).await.expect("valid");
    let read = configs
        .get(&world.test.admin, &config("a"), Moment::Now, Freshness::LINEARIZABLE)
        .await
        .expect("exists");
    assert_eq!(read.item, written.document.item);
}

#[tokio::test]
async fn a_document_must_satisfy_its_schema() {
    let world = World::new().await;
    world.create_schema("s", "{\"required\":[\"a\"]}").await.expect("created");
    let refused = world.put_with("a", "{}", follow("s"), Precondition::Absent).await;
    let Err(Error::ValidationFailed { schema, violations }) = refused else { panic!("{refused:?}") };
    assert_eq!((schema.as_str(), violations.len()), ("schema s version 1", 1));
    let unknown = world.put_with("a", "{}", follow("none"), Precondition::Absent).await;
    assert!(matches!(unknown, Err(Error::Rejected(Rejection::BindingUnknown { .. }))));
    let unknown = world.put_with("a", "{}", pin("s", 2), Precondition::Absent).await;
    assert!(matches!(unknown, Err(Error::Rejected(Rejection::BindingUnknown { .. }))));
}

#[tokio::test]
async fn a_put_is_checked_again_when_its_schema_changes_meanwhile() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.test.node.inject_before_next_proposal(rival_update(&world, "{\"required\":[\"a\"]}"));
    let before = world.test.node.proposals();
    let written = world.put_with("a", "{\"a\":1}", follow("s"), Precondition::Absent).await.expect("valid");
    assert_eq!(world.test.node.proposals() - before, 2);
    assert_eq!(written.document.item.config.schema.map(|found| found.version), Some(SchemaVersion(2)));
    world.test.node.inject_before_next_proposal(rival_update(&world, "{\"required\":[\"b\"]}"));
    let request = put_request("b", "{\"a\":1}", follow("s"), Precondition::Absent);
    let refused = world.test.application.configs.put(&world.test.admin, request).await;
    assert!(matches!(refused, Err(Error::ValidationFailed { .. })), "the new version is stricter");
    assert!(world.test.node.state().config(&config("b")).is_none());
}

#[tokio::test]
async fn a_put_fails_when_its_schema_keeps_changing() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    for _ in 0..40 {
        world.test.node.inject_before_next_proposal(rival_update(&world, "{}"));
    }
    let refused = world.put_with("a", "{}", follow("s"), Precondition::Absent).await;
    assert!(matches!(refused, Err(Error::Contended)), "{refused:?}");
}

/// A node that is behind still checks documents against the current state.
#[tokio::test]
async fn a_node_that_is_behind_checks_against_the_current_schema() {
    let world = World::new().await;
    world.create_schema("s", "{\"required\":[\"old\"]}").await.expect("created");
    world.test.node.freeze_stale_views();
    world.update_schema("s", "{\"required\":[\"new\"]}").await.expect("no followers");
    assert!(world.put_with("a", "{\"new\":1}", follow("s"), Precondition::Absent).await.is_ok());
    let refused = world.put_with("b", "{\"old\":1}", follow("s"), Precondition::Absent).await;
    assert!(matches!(refused, Err(Error::ValidationFailed { .. })), "{refused:?}");
    world.create_schema("late", "{}").await.expect("created");
    assert!(world.put_with("c", "{}", follow("late"), Precondition::Absent).await.is_ok());
}

#[tokio::test]
async fn a_rollback_is_checked_against_the_current_schema() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put_with("a", "{\"v\":1}", follow("s"), Precondition::Absent).await.expect("valid");
    world.put_with("a", "{\"v\":2,\"a\":1}", BindingChange::Keep, at(1)).await.expect("valid");
    world.update_schema("s", "{\"required\":[\"a\"]}").await.expect("the bound config satisfies it");
    let refused = world.rollback("a", 1, at(2)).await;
    assert!(matches!(refused, Err(Error::ValidationFailed { .. })), "{refused:?}");
    world.update_schema("s", "{}").await.expect("a weaker schema");
    let back = world.rollback("a", 1, at(2)).await.expect("valid again").document.item.config;
    assert_eq!((back.version, back.kind), (Version(3), ChangeKind::Rollback { from: Version(1) }));
    assert_eq!(back.content.as_ref().map(Content::as_str), Some("{\"v\":1}"));
    assert_eq!(back.schema.map(|found| found.version), Some(SchemaVersion(3)));
}

#[tokio::test]
async fn a_rollback_needs_a_version_with_a_document() {
    let world = World::new().await;
    world.put("a", "1").await;
    world.delete("a").await;
    let gone = world.rollback("a", 1, Precondition::Present).await;
    assert!(matches!(gone, Err(Error::ConfigDeleted(_))));
    world.put("a", "3").await;
    let deletion = world.rollback("a", 2, at(3)).await;
    assert!(matches!(deletion, Err(Error::Invalid { field: "to_version", .. })));
    let never = world.rollback("a", 9, at(3)).await;
    assert!(matches!(never, Err(Error::NotFound { what: ResourceKind::Version, .. })));
    assert!(matches!(world.rollback("a", 1, at(1)).await, Err(Error::Rejected(_))));
    assert!(world.rollback("a", 1, at(3)).await.is_ok());
}
