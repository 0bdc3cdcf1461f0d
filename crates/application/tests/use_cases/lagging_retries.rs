//! An idempotency key costs a first request no read barrier, and a retry at a lagging node still gets the first answer.

use crate::world::*;
use application::{
    BindConfigs, CommitMode, CreateSchema, Error, Patch, PatchConfig, Portion, RequestContext, Rollback,
    UpdateSchema, WriteOutcome,
};
use domain::{
    Actor, BindingChange, Digest, Idempotency, KeyFilter, Message, Permission, Precondition, Revision,
    SchemaMode, SchemaVersion, Version,
};

const WRITES: [&str; 7] = ["put", "patch", "rollback", "new schema", "schema version", "bind", "restore"];

impl World {
    /// `a` has two versions, and no schema.
    async fn before_retried_writes() -> (Self, Revision) {
        let world = Self::new().await;
        world.create_schema("any", "{}").await.expect("created");
        let first = world.put("a", "1").await;
        world.put("a", "2").await;
        (world, first)
    }

    /// Returns the revision, and whether the answer is a replay. A second such write would fail, or change nothing.
    async fn retried_write(
        &self,
        ctx: &RequestContext,
        name: &str,
        first: Revision,
    ) -> Result<(Revision, bool), Error> {
        fn answer<T>(outcome: WriteOutcome<T>) -> Result<(Revision, bool), Error> {
            outcome.changed().map(|changed| (changed.revision, matches!(changed.mode, CommitMode::Replayed)))
        }
        let application = &self.test.application;
        let (id, expected, message) = (config("a"), at(2), Message::default());
        match name {
            "put" => answer(
                application.configs.put(ctx, put_request("a", "3", BindingChange::Keep, expected)).await?,
            ),
            "patch" => {
                let patch = PatchConfig { id, patch: Patch::merge("3").expect("a patch"), expected, message };
                answer(application.configs.patch(ctx, patch).await?)
            }
            "rollback" => {
                let rollback = Rollback {
                    id,
                    to_version: Version(1),
                    expected,
                    secrets: application::RollbackSecrets::default(),
                    message,
                };
                answer(application.configs.rollback(ctx, rollback).await?)
            }
            "new schema" => {
                let create =
                    CreateSchema { id: schema("new"), schema: content("{}"), mode: SchemaMode::Strict };
                answer(application.schemas.create(ctx, create).await?)
            }
            "schema version" => {
                let text = content(r#"{"title": "second"}"#);
                let update = UpdateSchema {
                    id: schema("any"),
                    schema: text,
                    mode: None,
                    expected: Some(SchemaVersion(1)),
                };
                answer(application.schemas.update(ctx, update).await?)
            }
            "bind" => {
                let BindingChange::Set(binding) = follow("any") else { unreachable!() };
                let (filter, portion) = (KeyFilter::default(), Portion::default());
                let bind =
                    BindConfigs { environment: environment("default"), filter, binding, portion, message };
                answer(application.transactions.bind(ctx, bind).await?)
            }
            "restore" => answer(application.transactions.restore(ctx, back_to(first)).await?),
            _ => unreachable!(),
        }
    }
}

#[tokio::test]
async fn a_key_adds_no_read_barrier_to_a_first_request() {
    for name in WRITES {
        let mut barriers = Vec::new();
        for has_key in [false, true] {
            let (world, first) = World::before_retried_writes().await;
            let ctx = if has_key { world.keyed("one") } else { world.test.admin.clone() };
            let before = world.test.node.barriers();
            world.retried_write(&ctx, name, first).await.expect(name);
            barriers.push(world.test.node.barriers() - before);
        }
        assert_eq!(barriers[1], barriers[0], "{name}");
    }
}

#[tokio::test]
async fn a_retry_at_a_lagging_node_gets_the_first_answer() {
    for name in WRITES {
        let (world, first) = World::before_retried_writes().await;
        let (ctx, lagging) = (world.keyed("one"), world.test.node.state());
        let (revision, _) = world.retried_write(&ctx, name, first).await.expect(name);

        world.test.node.lag_at(lagging);
        assert_eq!(world.retried_write(&ctx, name, first).await.expect(name), (revision, true), "{name}");
        assert_eq!(world.test.node.state().revision(), revision, "{name}");
    }
}

#[tokio::test]
async fn a_retry_at_a_lagging_node_gets_the_first_answer_although_a_check_now_refuses_it() {
    let world = World::new().await;
    let (configs, ctx) = (&world.test.application.configs, world.keyed("one"));
    // The node lags so far that it knows neither the receipt nor the schema.
    let lagging = world.test.node.state();
    world.create_schema("s", "{}").await.expect("created");
    let put = || put_request("a", "1", follow("s"), Precondition::Any);
    let first = configs.put(&ctx, put()).await.and_then(WriteOutcome::changed).expect("put");
    world.put("a", r#"{"port": 1}"#).await;
    world.update_schema("s", r#"{"required": ["port"]}"#).await.expect("updated");
    assert!(configs.put(&world.keyed("two"), put()).await.is_err(), "a new request is refused");

    world.test.node.lag_at(lagging);
    let again = configs.put(&ctx, put()).await.and_then(WriteOutcome::changed).expect("a replay");
    assert!(matches!(again.mode, CommitMode::Replayed));
    assert_eq!((again.revision, again.item.document.item.version), (first.revision, Version(1)));
}

#[tokio::test]
async fn a_retry_at_a_lagging_node_needs_a_secret_that_is_still_valid() {
    let (world, first) = World::before_retried_writes().await;
    let mut ctx = world.key(&[Permission::DocumentRead, Permission::DocumentWrite]).await;
    let Actor::ApiKey(key) = ctx.actor.clone() else { unreachable!() };
    let access = &world.test.application.access;
    let rotate = || access.rotate(&world.test.admin, project("p"), key.id.clone(), 0);
    let secret = rotate().await.expect("rotated").item.secret;
    ctx.credential = Some(access.identify(&secret, None).await.expect("a valid secret").1);
    ctx.idempotency = Some(Idempotency::new(&ctx.actor, "one", Digest::of(&[b"one"])));

    let lagging = world.test.node.state();
    world.retried_write(&ctx, "put", first).await.expect("put");
    rotate().await.expect("rotated");
    world.test.node.lag_at(lagging);
    let refused = world.retried_write(&ctx, "put", first).await;
    assert!(matches!(refused, Err(Error::Unauthenticated(_))), "{refused:?}");
}
