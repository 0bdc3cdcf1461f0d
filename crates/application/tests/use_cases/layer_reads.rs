//! Reads of inherited configs: scopes of API keys, time, own layers. Limits of merged documents.

use crate::layered::*;
use crate::world::*;
use application::{BaseChange, CreateApiKey, Error, Moment, RequestContext, WrittenConfig};
use domain::{Actor, Content, KeyLabel, LayerMode, Permission};

impl World {
    /// The context of an API key that may read the documents of these environments, or of the whole project if the list
    /// is empty.
    async fn reader(&self, environments: &[&str]) -> RequestContext {
        let names = environments.iter().map(|name| environment(name).name).collect();
        let request = CreateApiKey {
            project: project("p"),
            name: KeyLabel::parse("reader").expect("a label"),
            permissions: [Permission::DocumentRead].into(),
            environments: (!environments.is_empty()).then_some(names),
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        let created = self.test.application.access.create(&self.test.admin, request).await;
        context(Actor::ApiKey(created.expect("permitted").item.key.key))
    }

    /// The document at a moment; `None` if the caller may not read it.
    async fn seen_by(&self, ctx: &RequestContext, name: &str, moment: Moment) -> Option<String> {
        match self.test.application.configs.get(ctx, &of(name, "a"), moment, FRESH).await {
            Ok(found) => found.item.content.as_ref().map(|text| text.as_str().to_owned()),
            Err(Error::Forbidden(_)) => None,
            Err(error) => panic!("{error:?}"),
        }
    }
}

/// The API key can read inherited values, but not the base environment itself.
#[tokio::test]
async fn a_scope_covers_the_inherited_configs_of_its_environments() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1}"#).await;
    let key = world.reader(&["prod"]).await;
    assert_eq!(world.seen_by(&key, "prod", Moment::Now).await.as_deref(), Some(r#"{"x":1}"#));
    for other in ["default", "eu"] {
        assert_eq!(world.seen_by(&key, other, Moment::Now).await, None, "{other}");
    }
}

/// A service must not read incomplete documents by accident.
#[tokio::test]
async fn an_abstract_environment_is_read_only_by_keys_that_name_it() {
    let world = World::new().await;
    world.environment("common", None, true).await.expect("created");
    world.environment("prod", Some("common"), false).await.expect("created");
    world.layer("common", "a", LayerMode::Replace, "1").await.expect("accepted");
    let all = world.reader(&[]).await;
    let named = world.reader(&["common"]).await;
    assert_eq!(world.seen_by(&all, "prod", Moment::Now).await.as_deref(), Some("1"));
    assert_eq!(world.seen_by(&all, "common", Moment::Now).await, None);
    assert_eq!(world.seen_by(&named, "common", Moment::Now).await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_read_by_time_uses_the_base_of_that_time() {
    let world = World::layered().await;
    world.environment("other", None, false).await.expect("created");
    world.put("a", "1").await;
    world.layer("other", "a", LayerMode::Replace, "2").await.expect("accepted");
    let before = world.test.ports.env.clock.now();
    world.test.clock.advance(1000);
    let base = BaseChange::Set(Some(environment("other").name));
    world.update_environment("eu", base, None).await.expect("accepted");
    let admin = &world.test.admin;
    assert_eq!(world.seen_by(admin, "eu", Moment::Now).await.as_deref(), Some("2"));
    assert_eq!(world.seen_by(admin, "eu", Moment::Time(before)).await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_difference_of_versions_compares_the_own_layer() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1,"y":1}"#).await;
    for layer in [r#"{"x":2}"#, r#"{"x":3}"#] {
        world.layer("prod", "a", LayerMode::Merge, layer).await.expect("accepted");
    }
    let configs = &world.test.application.configs;
    let admin = &world.test.admin;
    let found = configs.versions(admin, &of("prod", "a"), None, None, FRESH).await.expect("two versions");
    let text = |content: &Option<Content>| content.as_ref().map(|text| text.as_str().to_owned());
    assert_eq!(text(&found.item.from_content).as_deref(), Some(r#"{"x":2}"#));
    assert_eq!(text(&found.item.to_content).as_deref(), Some(r#"{"x":3}"#));
}

/// A document with one member of this size.
fn large(name: &str, kilobytes: usize) -> String {
    format!(r#"{{"{name}":"{}"}}"#, "x".repeat(kilobytes * 1024))
}

#[tokio::test]
async fn a_merged_document_has_the_size_limit_of_all_documents() {
    let world = World::layered().await;
    let is_refused =
        |result: Result<WrittenConfig, Error>| matches!(result, Err(Error::MergeTooLarge { .. }));
    world.put("a", &large("x", 600)).await;
    assert!(is_refused(world.layer("prod", "a", LayerMode::Merge, &large("y", 600)).await));
    world.put("a", "{}").await;
    world.layer("prod", "a", LayerMode::Merge, &large("y", 600)).await.expect("small enough");
    let change = world.layer("default", "a", LayerMode::Replace, &large("x", 600)).await;
    assert!(is_refused(change), "a change to the base");
}

#[tokio::test]
async fn a_new_base_must_have_documents_that_can_be_merged() {
    let world = World::layered().await;
    world.put("a", "{}").await;
    world.layer("prod", "a", LayerMode::Merge, "{}").await.expect("accepted");
    world.environment("lists", None, false).await.expect("created");
    world.layer("lists", "a", LayerMode::Replace, "[1]").await.expect("accepted");
    let moved =
        world.update_environment("prod", BaseChange::Set(Some(environment("lists").name)), None).await;
    assert!(matches!(moved, Err(Error::MergeNeedsObject(_))), "{moved:?}");
}
