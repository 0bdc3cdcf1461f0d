//! Reads for the clients of other systems: what a selection has, when it counts as changed, and who sees flags.

use crate::world::*;
use application::drop_in::KeySelection;
use application::ports::Consistency;
use application::{CreateApiKey, Error, RequestContext};
use domain::{Actor, FLAG_SCHEMA, KeyLabel, LayerMode, Permission, Precondition, Rejection};

fn keys(selection: &KeySelection) -> Vec<&str> {
    selection.keys().iter().map(|selected| selected.key.as_str()).collect()
}

impl World {
    /// The selection of a prefix, or of the flags without one.
    async fn selected(
        &self,
        ctx: &RequestContext,
        name: &str,
        prefix: Option<&str>,
    ) -> Result<KeySelection, Error> {
        let id = environment(name);
        let reading =
            self.test.application.drop_in.open(ctx, "test", &id.project, Consistency::Stale).await?;
        match prefix {
            Some(prefix) => reading.select(&id.name, prefix).await,
            None => reading.select_flags(&id.name).await,
        }
    }

    async fn put_flag(&self, key: &str) -> Result<(), Error> {
        self.put_with(key, "{}", follow(FLAG_SCHEMA), Precondition::Absent).await.map(drop)
    }
}

#[tokio::test]
async fn a_prefix_changes_with_its_own_keys_only() {
    let world = World::layered().await;
    let select = async || world.selected(&world.test.admin, "prod", Some("app/")).await.expect("permitted");
    let written = world.put("app/a", "{}").await;
    world.put("other", "{}").await;
    assert_eq!((keys(&select().await), select().await.changed), (vec!["app/a"], written));
    world.layer("prod", "app/b", LayerMode::Replace, "{}").await.expect("accepted");
    let added = select().await;
    world.delete("app/a").await;
    let deleted = select().await;
    assert_eq!((keys(&added), keys(&deleted)), (vec!["app/a", "app/b"], vec!["app/b"]));
    assert!(written < added.changed && added.changed < deleted.changed, "{added:?} {deleted:?}");
}

#[tokio::test]
async fn a_scope_narrows_a_prefix_and_never_widens_it() {
    let world = World::new().await;
    for key in ["app/a", "app/secret/b", "other"] {
        world.put(key, "1").await;
    }
    let request = CreateApiKey {
        project: project("p"),
        name: KeyLabel::parse("narrow").expect("a label"),
        permissions: [Permission::DocumentRead].into(),
        environments: None,
        key_prefixes: Some(["app/a".to_owned()].into()),
        expires_at: None,
        networks: None,
    };
    let created = world.test.application.access.create(&world.test.admin, request).await;
    let narrow = context(Actor::ApiKey(created.expect("permitted").item.key.key));
    let part = world.selected(&narrow, "default", Some("")).await.expect("a part is permitted");
    assert_eq!((keys(&part), part.is_narrowed), (vec!["app/a"], true));
    let outside = world.selected(&narrow, "default", Some("app/secret")).await;
    assert!(matches!(outside, Err(Error::Forbidden(_))), "{outside:?}");
}

#[tokio::test]
async fn a_key_that_only_evaluates_sees_only_flags() {
    let world = World::layered().await;
    world.put("plain", "{}").await;
    for key in ["0", "flag", "unbound"] {
        world.put_flag(key).await.expect("accepted");
    }
    let unbound = domain::BindingChange::Set(None);
    world.put_with("unbound", "{}", unbound, Precondition::Present).await.expect("accepted");
    let public = world.key(&[Permission::FlagEvaluate]).await;
    assert_eq!(keys(&world.selected(&public, "prod", None).await.expect("permitted")), ["0", "flag"]);
    let listed = world.selected(&public, "prod", Some("")).await;
    assert!(matches!(listed, Err(Error::Forbidden(_))), "{listed:?}");
    assert_eq!(keys(&world.selected(&world.test.admin, "prod", None).await.expect("permitted")).len(), 4);
}

/// Earlier releases allowed a schema of this name. Its configs must not become readable with a published key.
#[tokio::test]
async fn a_schema_of_the_project_hides_the_built_in_one() {
    let world = World::new().await;
    world.put_flag("flag").await.expect("accepted");
    let refused = world.create_schema(FLAG_SCHEMA, "{}").await;
    assert!(matches!(refused, Err(Error::Rejected(Rejection::SchemaExists(_)))), "{refused:?}");
    world.delete("flag").await;
    world.create_schema(FLAG_SCHEMA, "{}").await.expect("nothing is bound");
    world.put_flag("own").await.expect("accepted");
    let public = world.key(&[Permission::FlagEvaluate]).await;
    assert!(keys(&world.selected(&public, "default", None).await.expect("permitted")).is_empty());
}
