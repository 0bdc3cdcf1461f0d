//! Tests in which documents are written after a schema change was checked and before it is committed.

use crate::world::*;
use application::Error;
use domain::{
    BindingChange, ChangeKind, Command, ConfigWrite, Message, Precondition, Proposal, Revision, SchemaRef,
    SchemaUpdate, SchemaVersion,
};

impl World {
    fn rival_put(&self, expected: Precondition) -> Proposal<Command> {
        let command = Command::PutConfig {
            write: ConfigWrite {
                id: config("busy"),
                content: content("{\"x\":1}"),
                binding: follow("s"),
                checked: Some(SchemaRef { name: schema("s").name, version: SchemaVersion(1) }),
                expected,
                kind: ChangeKind::Update,
                keep_same: false,
                mode: domain::LayerMode::Replace,
                digest: None,
                sealing: domain::SealTerms::default(),
                edit: None,
            },
            message: Message::default(),
        };
        self.test.ports.env.proposal(&self.test.admin, command)
    }
}

/// A concurrent writer commits before every proposal, until the schema change takes a hold: a short lock that blocks
/// writes of bound documents.
#[tokio::test]
async fn a_schema_change_completes_despite_constant_writes() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.test.node.apply(&world.rival_put(Precondition::Absent));
    for _ in 0..100 {
        world.test.node.inject_before_next_proposal(world.rival_put(Precondition::Present));
    }
    let before = world.test.node.proposals();
    let updated = world.update_schema("s", "{\"required\":[\"x\"]}").await.expect("the writer waits");
    assert_eq!(updated.schema.latest, SchemaVersion(2));
    assert_eq!(
        world.test.node.proposals() - before,
        6,
        "four outdated updates, the hold, and the accepted update"
    );
    assert_eq!(world.test.node.state().schema(&schema("s")).and_then(|schema| schema.held_at), None);
}

#[tokio::test]
async fn a_failed_schema_change_releases_its_hold() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.test.node.apply(&world.rival_put(Precondition::Absent));
    for _ in 0..4 {
        world.test.node.inject_before_next_proposal(world.rival_put(Precondition::Present));
    }
    // The write that precedes the hold violates the new version.
    let mut bad = world.rival_put(Precondition::Absent);
    if let Command::PutConfig { write: ConfigWrite { id, content: text, .. }, .. } = &mut bad.command {
        *id = config("bad");
        *text = content("{}");
    }
    world.test.node.inject_before_next_proposal(bad);
    let refused = world.update_schema("s", "{\"required\":[\"x\"]}").await;
    assert!(matches!(refused, Err(Error::SchemaBreaksDocuments(_))), "{refused:?}");
    assert_eq!(world.test.node.state().schema(&schema("s")).and_then(|schema| schema.held_at), None);
    world.put_with("bad", "{}", BindingChange::Keep, at(1)).await.expect("accepted");
}

/// A writer waits for the end of a hold instead of being refused.
#[tokio::test]
async fn a_writer_waits_for_the_end_of_a_hold() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.test.node.apply(&world.rival_put(Precondition::Absent));
    let hold = Command::HoldSchema { id: schema("s"), hold: true };
    world.test.node.inject_before_next_proposal(world.test.ports.env.proposal(&world.test.admin, hold));
    let update = Command::UpdateSchema(SchemaUpdate {
        id: schema("s"),
        schema: content("{\"required\":[\"x\"]}"),
        dialect: domain::Dialect::Draft202012,
        mode: None,
        expected: None,
        checked: Revision(u64::MAX),
        uses: Vec::new(),
    });
    world.test.node.inject_before_next_proposal(world.test.ports.env.proposal(&world.test.admin, update));
    let refused = world.put_with("busy", "{}", BindingChange::Keep, at(1)).await;
    assert!(
        matches!(refused, Err(Error::ValidationFailed { .. })),
        "checked against the new version: {refused:?}"
    );
}
