//! Copies and moves of a config to another key.

use crate::layered::*;
use crate::world::*;
use application::{ChangeResult, CopyConfig, Error, Hazard, RequestContext, TransactionResult};
use domain::{Digest, FLAG_SCHEMA, Idempotency, LayerMode, Message, Permission, Precondition, Rejection};

pub const SPLIT: &str = r#"{"state":"ENABLED","variants":{"on":true,"off":false},"defaultVariant":"off","targeting":{"fractional":[["on",1],["off",9]]}}"#;

fn copying(from: &str, to: &str) -> CopyConfig {
    CopyConfig {
        project: project("p"),
        from: config(from).key,
        to: config(to).key,
        is_move: false,
        allows_new_buckets: false,
        expected: None,
        message: Message::default(),
    }
}

pub fn moving(from: &str, to: &str) -> CopyConfig {
    CopyConfig { is_move: true, ..copying(from, to) }
}

impl World {
    /// `default` has `db` with a pinned schema, `prod` merges a host over it, and `eu` hides it.
    async fn with_three_layers() -> Self {
        let world = Self::layered().await;
        world.create_schema("any", "{}").await.expect("created");
        world
            .put_with("db", r#"{"host":"test","pool":1.0}"#, pin("any", 1), Precondition::Any)
            .await
            .expect("put");
        world.layer("prod", "db", LayerMode::Merge, r#"{"host":"live"}"#).await.expect("merged");
        world.layer("eu", "db", LayerMode::Hide, "").await.expect("hidden");
        world
    }

    async fn copied(
        &self,
        ctx: &RequestContext,
        request: CopyConfig,
    ) -> Result<ChangeResult<TransactionResult>, Error> {
        Box::pin(self.test.application.transactions.copy(ctx, request)).await?.changed()
    }
}

#[tokio::test]
async fn every_layer_keeps_its_document_mode_and_binding() {
    for request in [copying("db", "database"), moving("db", "database")] {
        let world = World::with_three_layers().await;
        let before = world.test.node.state();
        let done = world.copied(&world.test.admin, request.clone()).await.expect("accepted");

        let after = world.test.node.state();
        for name in ["default", "prod", "eu"] {
            let old = before.config(&of(name, "db")).expect("a layer");
            let new = after.config(&of(name, "database")).expect("copied");
            assert_eq!(domain::LayerForm::from(new), domain::LayerForm::from(old), "{name}");
            assert_eq!(new.revision, done.revision);
            assert_eq!(after.config(&old.id).is_none(), request.is_move);
        }
        assert_eq!(world.show("prod", "database").await.as_deref(), Some(r#"{"host":"live","pool":1.0}"#));
        assert_eq!(world.show("eu", "database").await, None);
    }
}

#[tokio::test]
async fn a_refused_move_changes_nothing() {
    let world = World::with_three_layers().await;
    let planned = world.test.node.state().revision();
    world.layer("prod", "db", LayerMode::Merge, "{}").await.expect("changed");
    world.layer("eu", "taken", LayerMode::Replace, "1").await.expect("put");
    let writer = world.key(&[Permission::DocumentRead, Permission::DocumentWrite]).await;
    let blind = world.key(&[Permission::DocumentWrite, Permission::DocumentDelete]).await;
    let admin = &world.test.admin;
    let revision = world.test.node.state().revision();

    let taken = world.copied(admin, moving("db", "taken")).await;
    assert!(matches!(taken, Err(Error::Rejected(Rejection::VersionConflict { .. }))), "{taken:?}");
    let outdated = world.copied(admin, CopyConfig { expected: Some(planned), ..moving("db", "new") }).await;
    assert!(matches!(outdated, Err(Error::PlanOutdated { .. })), "{outdated:?}");
    assert!(matches!(world.copied(admin, moving("db", "db")).await, Err(Error::Invalid { .. })));
    assert!(matches!(world.copied(admin, moving("none", "new")).await, Err(Error::NotFound { .. })));
    assert!(matches!(world.copied(&writer, moving("db", "new")).await, Err(Error::Forbidden(_))));
    assert!(matches!(world.copied(&blind, moving("none", "new")).await, Err(Error::Forbidden(_))));
    assert_eq!(world.test.node.state().revision(), revision);
}

#[tokio::test]
async fn the_retry_of_a_move_gets_the_first_answer() {
    let world = World::with_three_layers().await;
    let idempotency = Some(Idempotency { key: Digest::of(&[b"key"]), request: Digest::of(&[b"move"]) });
    let ctx = RequestContext { idempotency, ..world.test.admin.clone() };

    let first = world.copied(&ctx, moving("db", "new")).await.expect("moved");
    let again = world.copied(&ctx, moving("db", "new")).await.expect("replayed");
    assert_eq!(again.revision, first.revision);
    assert_eq!(format!("{:?}", again.item), format!("{:?}", first.item));
}

#[tokio::test]
async fn a_split_is_moved_only_with_consent() {
    let world = World::new().await;
    world.put_with("cart", SPLIT, follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
    world.put("plain", SPLIT).await;
    let admin = &world.test.admin;

    world.copied(admin, copying("cart", "search")).await.expect("a copy is another flag");
    for ctx in [admin, &RequestContext { dry_run: true, ..admin.clone() }] {
        let refused = world.copied(ctx, moving("cart", "basket")).await;
        assert!(
            matches!(&refused, Err(Error::Unsafe(change)) if change.hazard == Hazard::NewBuckets),
            "{refused:?}"
        );
    }
    world
        .copied(admin, CopyConfig { allows_new_buckets: true, ..moving("cart", "basket") })
        .await
        .expect("allowed");
    world.copied(admin, moving("plain", "other")).await.expect("it is no flag");
}
