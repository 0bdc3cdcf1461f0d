//! Schemas that refer to other schemas of their project.

use crate::world::*;
use application::Error;
use application::ports::Freshness;
use domain::{Command, Precondition, Rejection, SchemaUpdate, SchemaUse, SchemaVersion};

const USES_BASE: &str = "{\"$ref\":\"schema:base\"}";

fn used(name: &str, version: u64, newest: bool) -> SchemaUse {
    SchemaUse { name: schema(name).name, version: SchemaVersion(version), newest }
}

/// A world with the schema `base`, which requires `x`.
async fn with_base() -> World {
    let world = World::new().await;
    world.create_schema("base", "{\"required\":[\"x\"]}").await.expect("created");
    world
}

fn next_version_of_base(world: &World, text: &str) -> Command {
    Command::UpdateSchema(SchemaUpdate {
        id: schema("base"),
        schema: content(text),
        dialect: domain::Dialect::Draft202012,
        mode: None,
        expected: None,
        checked: world.test.node.state().revision(),
        uses: Vec::new(),
    })
}

impl World {
    fn rival(&self, command: Command) {
        self.test.node.inject_before_next_proposal(self.test.ports.env.proposal(&self.test.admin, command));
    }
}

#[tokio::test]
async fn documents_must_satisfy_referenced_schemas() {
    let world = with_base().await;
    let made = world.create_schema("s", USES_BASE).await.expect("base exists");
    assert_eq!(made.version.uses, [used("base", 1, true)]);
    let refused = world.put_with("a", "{}", follow("s"), Precondition::Absent).await;
    assert!(matches!(refused, Err(Error::ValidationFailed { .. })), "{refused:?}");
    world.put_with("a", "{\"x\":1}", follow("s"), Precondition::Absent).await.expect("valid");
    // A newer version of the schema `base` has no effect until `s` is registered again.
    world.update_schema("base", "{\"required\":[\"y\"]}").await.expect("no config is bound to base");
    world.put_with("b", "{\"x\":1}", follow("s"), Precondition::Absent).await.expect("valid");
    let refused = world.update_schema("s", USES_BASE).await;
    assert!(matches!(refused, Err(Error::SchemaBreaksDocuments(_))), "{refused:?}");
    let fixed = world.update_schema("s", "{\"$ref\":\"schema:base@1\"}").await.expect("valid");
    assert_eq!(fixed.version.uses, [used("base", 1, false)]);
    let schemas = &world.test.application.schemas;
    let id = schema("s");
    let version = Some(SchemaVersion(1));
    let first = schemas.get(&world.test.admin, &id, version, Freshness::LINEARIZABLE);
    assert_eq!(first.await.expect("retained").version.uses, [used("base", 1, true)]);
}

#[tokio::test]
async fn a_reference_without_a_version_resolves_at_the_commit() {
    let world = with_base().await;
    world.rival(next_version_of_base(&world, "{\"required\":[\"y\"]}"));
    let made = world.create_schema("s", USES_BASE).await.expect("the reference is resolved again");
    assert_eq!(made.version.uses, [used("base", 2, true)]);
    world.put_with("a", "{\"y\":1,\"z\":1}", follow("s"), Precondition::Absent).await.expect("valid");
    // Documents are checked against the version that the reference finally resolves to.
    world.rival(next_version_of_base(&world, "{\"required\":[\"w\"]}"));
    let refused = world.update_schema("s", USES_BASE).await;
    assert!(matches!(refused, Err(Error::SchemaBreaksDocuments(_))), "{refused:?}");
    world.update_schema("base", "{\"required\":[\"z\"]}").await.expect("no config is bound to base");
    let made = world.update_schema("s", USES_BASE).await.expect("the document has z");
    assert_eq!(made.version.uses, [used("base", 4, true)]);
}

#[tokio::test]
async fn a_reference_to_a_concurrently_deleted_schema_is_refused() {
    let world = with_base().await;
    world.rival(Command::DeleteSchema { id: schema("base"), expected: None });
    let refused = world.create_schema("s", USES_BASE).await;
    let Err(Error::SchemaInvalid(violations)) = refused else { panic!("{refused:?}") };
    assert_eq!(violations[0].pointer, "/$ref");
}

#[tokio::test]
async fn a_referenced_schema_cannot_be_deleted() {
    let world = with_base().await;
    world.create_schema("s", USES_BASE).await.expect("base exists");
    world.update_schema("s", "{}").await.expect("version 1 still refers to base");
    let schemas = &world.test.application.schemas;
    let refused = schemas.delete(&world.test.admin, schema("base"), None).await;
    let Err(Error::Rejected(Rejection::SchemaUsed { by, .. })) = refused else { panic!("{refused:?}") };
    assert_eq!(by, [schema("s").name]);
    schemas.delete(&world.test.admin, schema("s"), None).await.expect("no schema refers to it");
    schemas.delete(&world.test.admin, schema("base"), None).await.expect("an unused schema");
}
