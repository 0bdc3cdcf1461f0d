//! The right to write a base is not the right to remove the schemas of the environments above it.

use crate::layered::*;
use crate::world::*;
use application::{
    BaseChange, BindConfigs, CommitMode, CreateApiKey, DeleteConfig, Error, KeyFilter, PutConfig,
    RequestContext, Rollback, UpdateEnvironment, WriteOutcome,
};
use domain::Permission::{DocumentDelete, DocumentRead, DocumentWrite, EnvironmentRead, EnvironmentWrite};
use domain::access::Denial;
use domain::{
    Actor, BindingChange, KeyLabel, LayerMode, Message, Outcome, Permission, Precondition, Proposal,
    Rejection, Version,
};

impl World {
    /// `default` binds the config `a`; `prod` and `eu` inherit the binding.
    async fn bound_below() -> Self {
        let world = Self::layered().await;
        for name in ["s", "loose"] {
            world.create_schema(name, "{}").await.expect("created");
        }
        world.put_with("a", "{}", follow("s"), Precondition::Absent).await.expect("valid");
        world
    }

    /// An API key for the documents and settings of these environments.
    async fn writer_of(&self, names: &[&str]) -> RequestContext {
        let request = CreateApiKey {
            project: project("p"),
            name: KeyLabel::parse("key").expect("a label"),
            permissions: [DocumentRead, DocumentWrite, DocumentDelete, EnvironmentRead, EnvironmentWrite]
                .into(),
            environments: Some(names.iter().map(|name| environment(name).name).collect()),
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        let created = self.test.application.access.create(&self.test.admin, request).await;
        context(Actor::ApiKey(created.expect("permitted").item.key.key))
    }

    async fn rebind(&self, ctx: &RequestContext, name: &str, binding: BindingChange) -> Result<(), Error> {
        let put = put_request("a", r#"{"n":1}"#, binding, Precondition::Any);
        let put = PutConfig { id: of(name, "a"), mode: Some(LayerMode::Replace), ..put };
        self.test.application.configs.put(ctx, put).await.map(drop)
    }
}

#[track_caller]
fn is_denied<T: std::fmt::Debug>(result: &Result<T, Error>) {
    let Err(Error::Rejected(rejection)) = result else { panic!("{result:?}") };
    let rejection =
        if let Rejection::Operation { rejection, .. } = rejection { rejection } else { rejection };
    assert_eq!(*rejection, Rejection::Denied(Denial::InheritedBinding(config("a").key)));
}

#[tokio::test]
async fn a_writer_of_a_base_cannot_remove_or_replace_an_inherited_binding() {
    let world = World::bound_below().await;
    let app = &world.test.application;
    let message = Message::default;
    // The second key lacks only `eu`.
    for key in [world.writer_of(&["default"]).await, world.writer_of(&["default", "prod"]).await] {
        for binding in [BindingChange::Set(None), BindingChange::Inherit, follow("loose"), pin("s", 1)] {
            is_denied(&world.rebind(&key, "default", binding).await);
        }
        let deletion = DeleteConfig { id: config("a"), expected: Precondition::Present, message: message() };
        is_denied(&app.configs.delete(&key, deletion).await);
        let environment = environment("default");
        let filter = KeyFilter::prefix("");
        let unbind = BindConfigs {
            environment,
            filter,
            binding: None,
            message: message(),
            portion: application::Portion::Whole,
        };
        is_denied(&app.transactions.bind(&key, unbind).await);
        world.rebind(&key, "default", follow("s")).await.expect("the binding stays");
    }
}

#[tokio::test]
async fn a_writer_in_the_middle_cannot_cut_off_a_binding() {
    let world = World::bound_below().await;
    let key = world.writer_of(&["prod"]).await;
    let app = &world.test.application;
    is_denied(&world.rebind(&key, "prod", BindingChange::Set(None)).await);
    world.layer("prod", "a", LayerMode::Hide, "").await.expect("the administrator may");
    world.rebind(&key, "prod", BindingChange::Inherit).await.expect("`eu` gains a binding");
    let id = of("prod", "a");
    let expected = Precondition::Any;
    let message = Message::default();
    is_denied(
        &app.configs
            .rollback(
                &key,
                Rollback {
                    id,
                    to_version: Version(1),
                    expected,
                    secrets: application::RollbackSecrets::default(),
                    message,
                },
            )
            .await,
    );

    let id = environment("prod");
    let base = BaseChange::Set(None);
    let detach = UpdateEnvironment { id, expected: None, base, is_abstract: None, description: None };
    let refused = app.projects.update_environment(&key, detach.clone()).await;
    assert!(
        matches!(refused, Err(Error::Rejected(Rejection::Denied(Denial::InheritedBindings)))),
        "{refused:?}"
    );
    app.projects
        .update_environment(&world.writer_of(&["prod", "eu"]).await, detach)
        .await
        .expect("permitted");
}

#[tokio::test]
async fn rights_to_schemas_or_to_all_who_inherit_are_enough() {
    let world = World::bound_below().await;
    let base = world.writer_of(&["default"]).await;
    let key = world.key(&[DocumentDelete, Permission::SchemaWrite]).await;
    let deletion =
        DeleteConfig { id: config("a"), expected: Precondition::Present, message: Message::default() };
    world.test.application.configs.delete(&key, deletion).await.expect("permitted");
    for key in [world.writer_of(&["default", "prod", "eu"]).await, world.key(&[DocumentWrite]).await] {
        world.rebind(&base, "default", follow("s")).await.expect("any writer may add a binding");
        world.rebind(&key, "default", BindingChange::Set(None)).await.expect("permitted");
    }
    world.rebind(&base, "default", follow("s")).await.expect("any writer may add a binding");
    // Once `prod` has a binding of its own, no environment inherits that of `default`.
    world.rebind(&world.test.admin, "prod", follow("s")).await.expect("valid");
    world.rebind(&base, "default", BindingChange::Set(None)).await.expect("permitted");
}

/// Format 2 accepted the command, so a replay of its log must too.
#[tokio::test]
async fn the_replicated_state_enforces_the_rule_from_format_version_3() {
    for (version, is_accepted) in [(2, true), (3, false)] {
        let world = World::bound_below().await;
        world.test.node.set_format(version);
        let actor = world.writer_of(&["default"]).await.actor;
        let mut unbinding = Proposal { actor, ..world.rival_write(config("a"), "{}") };
        unbinding.command.writes_mut()[0].binding = BindingChange::Set(None);
        assert_eq!(matches!(world.test.node.apply(&unbinding), Outcome::Accepted { .. }), is_accepted);
    }
}

#[tokio::test]
async fn a_dry_run_counts_the_inherited_documents_that_the_caller_may_not_read() {
    let world = World::bound_below().await;
    let dry_run = RequestContext { dry_run: true, ..world.writer_of(&["default"]).await };
    let put = put_request("a", r#"{"n":1}"#, BindingChange::Keep, Precondition::Any);
    let planned = world
        .test
        .application
        .configs
        .put(&dry_run, put)
        .await
        .and_then(WriteOutcome::changed)
        .expect("valid");
    let CommitMode::DryRun(effects) = planned.mode else { panic!("{:?}", planned.mode) };
    let shown: Vec<_> = effects
        .iter()
        .map(|effect| (effect.name.as_str(), effect.unreadable, effect.after.is_some()))
        .collect();
    assert_eq!(shown, [("p/default/a", 0, true), ("p/*", 2, false)]);
}
