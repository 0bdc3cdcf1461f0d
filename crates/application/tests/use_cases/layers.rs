//! Environments with a base: reading, writing and watching their documents.

use crate::layered::*;
use crate::world::*;
use application::ports::Consistency;
use application::{
    BaseChange, ConfigList, EffectiveChange, Error, KeyFilter, Moment, OpenWatch, RestoreEnvironment,
    Rollback, WatchPart, WriteOutcome, WrittenConfig,
};
use domain::{
    BindingChange, ChangeKind, Command, Content, DeletionRequest, LayerMode, LayerTag, Message, Precondition,
    Rejection, Revision, Version,
};

#[tokio::test]
async fn layers_replace_merge_and_hide() {
    let world = World::layered().await;
    world.put("a", r#"{"n":1.10,"db":{"url":"x","pool":5}}"#).await;
    let same = world.show("default", "a").await;
    assert_eq!((world.show("prod", "a").await, world.show("eu", "a").await), (same.clone(), same));
    let merged = world.layer("prod", "a", LayerMode::Merge, r#"{"db":{"pool":50,"url":null},"m":2}"#).await;
    let merged = merged.expect("accepted");
    let expected = r#"{"n":1.10,"db":{"pool":50},"m":2}"#;
    assert!(!merged.created, "the environment showed the config before");
    assert_eq!(merged.document.item.content.as_ref().map(Content::as_str), Some(expected));
    assert_eq!(world.show("eu", "a").await.as_deref(), Some(expected));
    world.layer("eu", "a", LayerMode::Replace, "[1]").await.expect("accepted");
    assert_eq!(world.show("eu", "a").await.as_deref(), Some("[1]"));
    world.layer("prod", "a", LayerMode::Hide, "").await.expect("accepted");
    assert_eq!((world.show("prod", "a").await, world.show("eu", "a").await.as_deref()), (None, Some("[1]")));
    world.delete_layer("eu", "a").await.expect("accepted");
    assert_eq!(world.show("eu", "a").await, None, "hidden below");
    world.delete_layer("prod", "a").await.expect("accepted");
    assert_eq!(world.show("eu", "a").await, world.show("default", "a").await);
    let inherited = world.delete_layer("prod", "a").await;
    assert!(matches!(inherited, Err(Error::Rejected(Rejection::Inherited(_)))), "{inherited:?}");
}

#[tokio::test]
async fn a_write_never_ends_inheritance_by_accident() {
    let world = World::layered().await;
    world.put("a", "{}").await;
    let put =
        |name, expected| world.layer_with(name, "a", None, r#"{"own":1}"#, BindingChange::Keep, expected);
    for _ in 0..2 {
        let refused = put("prod", Precondition::Any).await;
        assert!(matches!(refused, Err(Error::LayerModeRequired(_))), "{refused:?}");
        world.layer("prod", "a", LayerMode::Merge, "{}").await.expect("accepted");
    }
    world.layer("prod", "a", LayerMode::Replace, "{}").await.expect("accepted");
    put("prod", at(2)).await.expect("the layer keeps the mode replace");
    let created = world.layer_with("prod", "new", None, "1", BindingChange::Keep, Precondition::Absent).await;
    assert!(created.expect("nothing to inherit").created);
}

#[tokio::test]
async fn only_objects_are_merged() {
    let world = World::layered().await;
    world.put("a", "[1]").await;
    let is_refused = |result: Result<WrittenConfig, Error>| matches!(result, Err(Error::MergeNeedsObject(_)));
    assert!(is_refused(world.layer("prod", "a", LayerMode::Merge, "{}").await));
    world.put("a", "{}").await;
    assert!(is_refused(world.layer("prod", "a", LayerMode::Merge, "1").await));
    world.layer("prod", "a", LayerMode::Merge, "{}").await.expect("accepted");
    assert!(is_refused(world.put_with("a", "[1]", BindingChange::Keep, at(2)).await), "a change to the base");
    let none = world.layer("default", "a", LayerMode::Merge, "{}").await;
    assert!(matches!(none, Err(Error::Rejected(Rejection::BaseRequired(_)))), "{none:?}");
}

#[tokio::test]
async fn a_patch_changes_the_own_layer() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1,"o":{"k":1}}"#).await;
    for _ in 0..2 {
        world.patch_layer("prod", "a", r#"{"x":null,"o":{"j":2}}"#).await.expect("accepted");
        assert_eq!(world.show("prod", "a").await.as_deref(), Some(r#"{"o":{"k":1,"j":2}}"#));
    }
    world.patch_layer("prod", "a", r#"[{"op":"remove","path":"/x"}]"#).await.expect("accepted");
    assert_eq!(world.show("prod", "a").await.as_deref(), Some(r#"{"x":1,"o":{"k":1,"j":2}}"#));
    let operations = world.patch_layer("eu", "a", r#"[{"op":"remove","path":"/x"}]"#).await;
    assert!(matches!(operations, Err(Error::LayerModeRequired(_))), "{operations:?}");
    world.patch_layer("prod", "a", r#"{"o":1}"#).await.expect("accepted");
    let inexpressible = world.patch_layer("prod", "a", r#"{"o":{"j":2}}"#).await;
    assert!(matches!(inexpressible, Err(Error::Invalid { field: "patch", .. })), "{inexpressible:?}");
}

/// Hiding a config removes the binding of its layer.
#[tokio::test]
async fn a_rollback_of_a_hidden_config_restores_its_binding() {
    let world = World::layered().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put("a", "{}").await;
    let bound = || {
        let state = world.test.node.state();
        state.config(&of("prod", "a")).expect("exists").binding.as_ref().map(|found| found.schema.clone())
    };
    let mode = Some(LayerMode::Replace);
    let expected = Precondition::Any;
    world.layer_with("prod", "a", mode, "{}", follow("s"), expected).await.expect("valid");
    let to_revision = world.test.node.state().revision();
    world.layer("prod", "a", LayerMode::Hide, "").await.expect("accepted");
    assert_eq!(bound(), None);
    let application = &world.test.application;
    let admin = &world.test.admin;
    let message = Message::default();
    let one = Rollback {
        id: of("prod", "a"),
        to_version: Version(1),
        expected,
        secrets: application::RollbackSecrets::default(),
        message: message.clone(),
    };
    application.configs.rollback(admin, one).await.expect("valid");
    assert_eq!(bound(), Some(schema("s").name));
    world.layer("prod", "a", LayerMode::Hide, "").await.expect("accepted");
    let all = RestoreEnvironment::new(environment("prod"), to_revision, message);
    application.transactions.restore(admin, all).await.expect("valid");
    assert_eq!(bound(), Some(schema("s").name));
}

#[tokio::test]
async fn a_rollback_after_a_concurrent_deletion_restores_the_binding() {
    let world = World::layered().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put("a", "{}").await;
    let id = of("prod", "a");
    let expected = Precondition::Present;
    let message = Message::default();
    world
        .layer_with("prod", "a", Some(LayerMode::Replace), "{}", follow("s"), expected)
        .await
        .expect("valid");
    let delete =
        Command::DeleteConfig(DeletionRequest { id: id.clone(), expected, message: message.clone() });
    world.test.node.inject_before_next_proposal(world.rival_checked(delete));
    let request = Rollback {
        id: id.clone(),
        to_version: Version(1),
        expected,
        secrets: application::RollbackSecrets::default(),
        message,
    };
    let made = world
        .test
        .application
        .configs
        .rollback(&world.test.admin, request)
        .await
        .and_then(WriteOutcome::changed)
        .expect("valid");
    let state = world.test.node.state();
    let binding = state.config(&id).expect("exists").binding.clone();
    assert_eq!(BindingChange::Set(binding), follow("s"));
    assert_eq!(made.item.document.item.kind, ChangeKind::Undelete { from: Version(1) });
}

#[tokio::test]
async fn a_config_that_is_deleted_and_restored_at_once_follows_its_earlier_schema() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put_with("a", "{}", follow("s"), Precondition::Absent).await.expect("valid");
    world.put_with("a", "1", BindingChange::Set(None), at(1)).await.expect("accepted");
    let id = config("a");
    let message = Message::default();
    let delete =
        Command::DeleteConfig(DeletionRequest { id: id.clone(), expected: at(2), message: message.clone() });
    world.test.node.inject_before_next_proposal(world.rival_checked(delete));
    let request = Rollback {
        id,
        to_version: Version(1),
        expected: Precondition::Absent,
        secrets: application::RollbackSecrets::default(),
        message,
    };
    let made = world
        .test
        .application
        .configs
        .rollback(&world.test.admin, request)
        .await
        .and_then(WriteOutcome::changed)
        .expect("valid");
    assert!(made.item.document.item.schema.is_some(), "{made:?}");
}

#[tokio::test]
async fn a_rollback_of_an_environment_accepts_a_concurrent_deletion_of_a_layer() {
    let world = World::layered().await;
    world.put("a", "1").await;
    let to_revision = world.test.node.state().revision();
    world.layer("prod", "a", LayerMode::Replace, "2").await.expect("accepted");
    let message = Message::default();
    let delete = Command::DeleteConfig(DeletionRequest {
        id: of("prod", "a"),
        expected: at(1),
        message: message.clone(),
    });
    world.test.node.inject_before_next_proposal(world.rival_checked(delete));
    let all = RestoreEnvironment::new(environment("prod"), to_revision, message);
    let done = world
        .test
        .application
        .transactions
        .restore(&world.test.admin, all)
        .await
        .and_then(WriteOutcome::changed)
        .expect("accepted");
    assert!(done.item.results.is_empty(), "{done:?}");
}

#[tokio::test]
async fn a_rollback_hides_a_config_that_the_base_has_lost() {
    let world = World::layered().await;
    world.put("a", "1").await;
    world.layer("prod", "a", LayerMode::Hide, "").await.expect("accepted");
    let to_revision = world.test.node.state().revision();
    world.layer("prod", "a", LayerMode::Replace, "2").await.expect("accepted");
    world.delete_layer("default", "a").await.expect("accepted");
    let application = &world.test.application;
    let admin = &world.test.admin;
    let message = Message::default();
    let all = RestoreEnvironment::new(environment("prod"), to_revision, message.clone());
    application.transactions.restore(admin, all).await.expect("accepted");
    assert_eq!(world.show("prod", "a").await, None);
    world.layer("prod", "a", LayerMode::Replace, "3").await.expect("accepted");
    let id = of("prod", "a");
    let to_version = Version(1);
    let expected = Precondition::Any;
    application
        .configs
        .rollback(
            admin,
            Rollback { id, to_version, expected, secrets: application::RollbackSecrets::default(), message },
        )
        .await
        .expect("accepted");
    assert_eq!(world.show("prod", "a").await, None);
}

#[tokio::test]
async fn a_tag_guards_all_layers() {
    let world = World::layered().await;
    world.put("a", "{}").await;
    let tag = world.test.node.state().layer_tag(&of("eu", "a")).expect("exists");
    let put = |tag: LayerTag| {
        let expected = Precondition::Tag(tag);
        world.layer_with("eu", "a", Some(LayerMode::Merge), "{}", BindingChange::Keep, expected)
    };
    world.put("a", r#"{"x":1}"#).await;
    let refused = put(tag).await;
    assert!(matches!(refused, Err(Error::Rejected(Rejection::VersionConflict { .. }))), "{refused:?}");
    let tag = world.test.node.state().layer_tag(&of("eu", "a")).expect("exists");
    let written = put(tag).await.expect("nothing changed since");
    assert_eq!(written.document.item.version, Version(1));
    let shown = written.document.item.tag().to_string();
    let read =
        world.test.application.configs.get(&world.test.admin, &of("eu", "a"), Moment::Now, FRESH).await;
    assert_eq!(
        read.expect("exists").item.tag().to_string(),
        shown,
        "later reads return the same tag as the response"
    );
}

#[tokio::test]
async fn a_change_of_a_base_is_an_event_above() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1}"#).await;
    world.layer("eu", "pinned", LayerMode::Replace, "1").await.expect("accepted");
    let start = world.put("pinned", "0").await;
    let filter = KeyFilter::prefix("");
    let consistency = Consistency::Linearizable;
    let open = OpenWatch { environment: environment("eu"), filter, after: Some(start), consistency };
    let mut watch = world.test.application.watches.open(&world.test.admin, open).await.expect("permitted");
    let changed = world.put("a", r#"{"x":2}"#).await;
    world.put("pinned", "3").await;
    world.layer("prod", "a", LayerMode::Hide, "").await.expect("accepted");
    let mut events = async || {
        let mut found = Vec::new();
        loop {
            found.push(match watch.idle().await.expect("the watch continues") {
                WatchPart::Bookmark(_) => return found,
                WatchPart::Changed(change) => {
                    let text = change.config.content.as_ref().map(|text| text.as_str().to_owned());
                    format!("{}@{}={text:?}", change.config.id.key, change.position.revision)
                }
                WatchPart::ResetBegins(at) => format!("reset {at}"),
                WatchPart::ResetItems(items) => format!("{} items", items.len()),
                WatchPart::ResetEnds(_) => ".".to_owned(),
            });
        }
    };
    let hidden = Revision(changed.0 + 2);
    assert_eq!(
        events().await,
        [format!("a@{changed}=Some(\"{{\\\"x\\\":2}}\")"), format!("a@{hidden}=None")]
    );
    world
        .update_environment("prod", BaseChange::Set(None), None)
        .await
        .expect_err("a hidden config needs a base");
    world.update_environment("eu", BaseChange::Set(None), None).await.expect("accepted");
    let now = world.test.node.state().revision();
    assert_eq!(events().await, [format!("reset {now}"), "1 items".to_owned(), ".".to_owned()]);
}

#[tokio::test]
async fn a_list_shows_inherited_configs() {
    let world = World::layered().await;
    for key in ["a", "b", "c"] {
        world.put(key, "{}").await;
    }
    world.layer("prod", "b", LayerMode::Hide, "").await.expect("accepted");
    world.layer("prod", "d", LayerMode::Replace, "1").await.expect("accepted");
    let configs = &world.test.application.configs;
    let admin = &world.test.admin;
    let list = async |own: bool, after: Option<&str>| {
        let list = ConfigList { own, ..ConfigList::default() };
        let after = after.map(|key| config(key).key);
        let found = configs.list(admin, &environment("prod"), &list, page(2, after, None), FRESH).await;
        let found = found.expect("permitted");
        let keys: Vec<_> = found.items.iter().map(|item| item.id.key.to_string()).collect();
        (keys.join(" "), found.next.map(|key| key.to_string()))
    };
    assert_eq!(list(false, None).await, ("a c".to_owned(), Some("c".to_owned())));
    assert_eq!(list(false, Some("c")).await, ("d".to_owned(), None));
    assert_eq!(list(true, None).await, ("b d".to_owned(), None));
}

#[tokio::test]
async fn the_fingerprint_of_a_list_covers_the_inherited_configs_of_a_page() {
    let world = World::layered().await;
    for key in ["a", "b", "c"] {
        world.put(key, "1").await;
    }
    let configs = &world.test.application.configs;
    let list = ConfigList::default();
    let print = async || {
        configs.fingerprint(&world.test.admin, &environment("eu"), &list, 1).await.expect("permitted")
    };
    let before = print().await;
    world.put("c", "2").await;
    assert_eq!(print().await, before, "the key is after the page");
    world.put("a", "2").await;
    assert_ne!(print().await, before);
}

#[tokio::test]
async fn the_effective_history_names_the_layer_of_each_change() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1}"#).await;
    world.layer("prod", "a", LayerMode::Merge, r#"{"x":2}"#).await.expect("accepted");
    // A layer overrides this member, so the documents of `prod` and `eu` do not change.
    world.put("a", r#"{"x":3}"#).await;
    world.put("a", r#"{"x":3,"y":1}"#).await;
    world.layer("eu", "a", LayerMode::Hide, "").await.expect("accepted");
    world.delete_layer("eu", "a").await.expect("accepted");
    let history = async |size: usize, after: Option<Revision>| {
        let configs = &world.test.application.configs;
        let admin = &world.test.admin;
        let found = configs.effective_history(admin, &of("eu", "a"), page(size, after, None), FRESH).await;
        let found = found.expect("permitted");
        let name = |change: &EffectiveChange| match change {
            EffectiveChange::Layer(layer) => format!("{}@{}", layer.id.environment, layer.version),
            EffectiveChange::Base { environment, .. } => format!("{} moved", environment.name),
        };
        (found.items.iter().map(name).collect::<Vec<_>>().join(" "), found.next)
    };
    let all = "eu@2 eu@1 default@3 prod@1 default@1";
    assert_eq!(history(10, None).await, (all.to_owned(), None));
    let (first, next) = history(3, None).await;
    assert_eq!(
        (first.as_str(), history(3, next).await.0.as_str()),
        ("eu@2 eu@1 default@3", "prod@1 default@1")
    );
    world.update_environment("eu", BaseChange::Set(None), None).await.expect("accepted");
    assert_eq!(history(1, None).await.0, "eu moved");
}
