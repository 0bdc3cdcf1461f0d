//! The warnings about a write whose key also exists in other environments.

use crate::layered::of;
use crate::world::{World, context, environment, follow, project, put_request};
use application::{CreateApiKey, PutConfig, RequestContext, WriteOutcome};
use domain::{Actor, BindingChange, KeyLabel, LayerMode, Permission, Precondition};

/// The environments `dev` and `prod`, without bases, beside the empty `default`.
async fn world() -> World {
    let world = World::new().await;
    for name in ["dev", "prod"] {
        world.environment(name, None, false).await.expect("created");
    }
    world
}

/// A key that may read and write only in these environments.
async fn limited(world: &World, names: &[&str]) -> RequestContext {
    let request = CreateApiKey {
        project: project("p"),
        name: KeyLabel::parse("key").expect("a label"),
        permissions: [Permission::DocumentRead, Permission::DocumentWrite].into(),
        environments: Some(names.iter().map(|name| environment(name).name).collect()),
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let created = world.test.application.access.create(&world.test.admin, request).await;
    context(Actor::ApiKey(created.expect("permitted").item.key.key))
}

/// Each warning of the write as its code and its message.
async fn write(world: &World, ctx: &RequestContext, name: &str, key: &str, text: &str) -> Vec<String> {
    let request =
        PutConfig { id: of(name, key), ..put_request(key, text, BindingChange::Keep, Precondition::Any) };
    let written = Box::pin(world.test.application.configs.put(ctx, request)).await;
    let warnings = written.and_then(WriteOutcome::changed).expect("accepted").warnings;
    warnings.iter().map(|warning| format!("{}: {}", warning.code.as_str(), warning.message)).collect()
}

fn dry(ctx: &RequestContext) -> RequestContext {
    RequestContext { dry_run: true, ..ctx.clone() }
}

async fn bind(world: &World, name: &str, text: &str) {
    let bound = world.layer_with(name, "limits", None, text, follow("bounds"), Precondition::Any);
    Box::pin(bound).await.expect("accepted");
}

#[tokio::test]
async fn a_preview_without_a_schema_warns_once_for_each_change_to_the_bound_config() {
    let world = world().await;
    let admin = &world.test.admin;
    world.create_schema("bounds", r#"{"type":"integer"}"#).await.expect("created");
    let expected = [
        "schema_missing: prod/limits has no schema, so any document is accepted, but dev checks it with the schema bounds",
    ];

    bind(&world, "dev", "5").await;
    let stranger = dry(&limited(&world, &["prod"]).await);
    assert!(write(&world, &stranger, "prod", "limits", r#""lots""#).await.is_empty());
    assert_eq!(write(&world, &dry(admin), "prod", "limits", r#""lots""#).await, expected);
    assert!(write(&world, admin, "prod", "limits", r#""lots""#).await.is_empty(), "it is no preview");
    assert!(write(&world, &dry(admin), "prod", "limits", "6").await.is_empty());

    bind(&world, "dev", "7").await;
    assert_eq!(write(&world, &dry(admin), "prod", "limits", "7").await, expected);

    bind(&world, "prod", "8").await;
    bind(&world, "dev", "9").await;
    assert!(write(&world, &dry(admin), "prod", "limits", "9").await.is_empty());
}

#[tokio::test]
async fn a_base_needs_no_schema_if_its_heirs_have_one() {
    let world = World::layered().await;
    world.create_schema("bounds", r#"{"type":"object"}"#).await.expect("created");
    world.put("limits", r#"{"max":1}"#).await;
    let merge = Some(LayerMode::Merge);
    let bound =
        world.layer_with("prod", "limits", merge, r#"{"min":1}"#, follow("bounds"), Precondition::Any);
    Box::pin(bound).await.expect("accepted");

    assert!(write(&world, &dry(&world.test.admin), "default", "limits", r#"{"max":2}"#).await.is_empty());
}
