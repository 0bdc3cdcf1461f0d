//! Refusals and edge cases of bases and layers: wrong bases, rollbacks, quotas, pruned versions, resumed watches.

use crate::layered::*;
use crate::world::*;
use application::ports::Consistency;
use application::{
    BaseChange, CreateEnvironment, Error, KeyFilter, Moment, OpenWatch, RestoreEnvironment, WatchPart,
    WriteOutcome,
};
use domain::{
    Description, DisplayName, EnvironmentId, LayerMode, Limit, Message, Precondition, Quotas, Rejection,
    Retention, Revision,
};

#[tokio::test]
async fn an_environment_of_another_project_is_no_base() {
    let world = World::new().await;
    let projects = &world.test.application.projects;
    let admin = &world.test.admin;
    projects.create(admin, project("q"), DisplayName::default()).await.expect("created");
    let id = EnvironmentId { project: project("q"), ..environment("shared") };
    let new = CreateEnvironment {
        id,
        base: None,
        is_abstract: false,
        description: Description::default(),
        is_unprotected: true,
    };
    projects.create_environment(admin, new).await.expect("created");
    let refused = world.environment("prod", Some("shared"), false).await;
    let Err(Error::Rejected(Rejection::BaseUnknown(id))) = refused else { panic!("{refused:?}") };
    assert_eq!(id, environment("shared"), "looked up in the project `p`");
}

/// The node that receives the deletion is behind, and does not know yet that the environment has a base.
#[tokio::test]
async fn an_environment_with_inherited_configs_is_not_deleted_by_accident() {
    let world = World::new().await;
    world.put("a", "1").await;
    world.test.node.freeze_stale_views();
    world.environment("prod", Some("default"), false).await.expect("created");
    let projects = &world.test.application.projects;
    let admin = &world.test.admin;
    let refused = projects.delete_environment(admin, environment("prod"), false).await;
    assert!(matches!(refused, Err(Error::EnvironmentInherits(_))), "{refused:?}");
    projects.delete_environment(admin, environment("prod"), true).await.expect("intended");
}

#[tokio::test]
async fn a_rollback_that_empties_a_base_is_checked_above() {
    let world = World::layered().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    let empty = world.test.node.state().revision();
    world.put("a", r#"{"x":1}"#).await;
    let merge = Some(LayerMode::Merge);
    world.layer_with("prod", "a", merge, r#"{"y":1}"#, follow("s"), Precondition::Any).await.expect("valid");
    let restore = async || {
        let message = Message::default();
        let request = RestoreEnvironment::new(environment("default"), empty, message);
        world.test.application.transactions.restore(&world.test.admin, request).await
    };
    let refused = restore().await;
    let Err(Error::ChangeBreaksDocuments(found)) = refused else { panic!("{refused:?}") };
    assert_eq!(found.failures[0].id, of("eu", "a"));
    world.layer("prod", "a", LayerMode::Merge, r#"{"x":2}"#).await.expect("valid");
    restore().await.expect("complete without the base");
    assert_eq!(world.show("eu", "a").await.as_deref(), Some(r#"{"x":2}"#));
}

#[tokio::test]
async fn a_rollback_restores_a_layer_of_an_inherited_config() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1}"#).await;
    world.layer("prod", "a", LayerMode::Merge, r#"{"y":1}"#).await.expect("accepted");
    let to_revision = world.test.node.state().revision();
    world.delete_layer("prod", "a").await.expect("accepted");
    let request = RestoreEnvironment::new(environment("prod"), to_revision, Message::default());
    let restored = world
        .test
        .application
        .transactions
        .restore(&world.test.admin, request)
        .await
        .and_then(WriteOutcome::changed);
    assert_eq!(restored.expect("accepted").item.results.len(), 1);
    assert_eq!(world.show("prod", "a").await.as_deref(), Some(r#"{"x":1,"y":1}"#));
}

/// The count tells the user how many configs must be changed before the schema can be deleted.
#[tokio::test]
async fn a_schema_counts_the_configs_with_an_own_binding() {
    let world = World::layered().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put_with("a", "{}", follow("s"), Precondition::Absent).await.expect("valid");
    world.layer("prod", "a", LayerMode::Merge, "{}").await.expect("valid");
    let schemas = &world.test.application.schemas;
    let admin = &world.test.admin;
    assert_eq!(schemas.get(admin, &schema("s"), None, FRESH).await.expect("exists").bound_documents, 1);
    let refused = schemas.delete(admin, schema("s"), None).await;
    assert!(
        matches!(refused, Err(Error::Rejected(Rejection::SchemaInUse { bound_documents: 1, .. }))),
        "{refused:?}"
    );
}

#[tokio::test]
async fn inherited_configs_use_no_quota_of_documents() {
    let world = World::new().await;
    world.put("a", "{}").await;
    world.set_bounds(Quotas { documents: Some(2), ..Quotas::default() }, None).await;
    for name in ["prod", "eu", "us"] {
        world.environment(name, Some("default"), false).await.expect("nothing is stored");
    }
    world.layer("prod", "a", LayerMode::Merge, r#"{"x":1}"#).await.expect("the second document");
    let refused = world.layer("eu", "a", LayerMode::Merge, r#"{"x":1}"#).await;
    let limit = Limit::Documents;
    assert!(
        matches!(&refused, Err(Error::Rejected(Rejection::QuotaExceeded { limit: found, .. })) if *found == limit),
        "{refused:?}"
    );
}

#[tokio::test]
async fn a_read_of_the_past_names_the_pruned_layer() {
    let world = World::layered().await;
    let past = world.put("a", r#"{"x":1}"#).await;
    world.put("a", r#"{"x":2}"#).await;
    world.put("a", r#"{"x":3}"#).await;
    let retention = Retention { versions: Some(1), age_ms: None };
    world.set_bounds(Quotas::default(), Some(retention)).await;
    world.test.application.housekeeping.prune().await.expect("pruned");
    let configs = &world.test.application.configs;
    let read = configs.get(&world.test.admin, &of("eu", "a"), Moment::Revision(past), FRESH).await;
    let Err(Error::HistoryPruned { config, .. }) = read else { panic!("{read:?}") };
    assert_eq!(config, of("default", "a"));
    assert_eq!(world.show("eu", "a").await.as_deref(), Some(r#"{"x":3}"#));
}

#[tokio::test]
async fn a_watch_restarts_after_a_change_of_the_base() {
    let world = World::layered().await;
    world.environment("other", None, false).await.expect("created");
    let before = world.put("a", "1").await;
    let base = BaseChange::Set(Some(environment("other").name));
    world.update_environment("prod", base, None).await.expect("accepted");
    let first = async |after: Revision| {
        let filter = KeyFilter::prefix("");
        let consistency = Consistency::Linearizable;
        let open = OpenWatch { environment: environment("eu"), filter, after: Some(after), consistency };
        let watch = world.test.application.watches.open(&world.test.admin, open).await;
        watch.expect("permitted").idle().await.expect("the watch continues")
    };
    let now = world.test.node.state().revision();
    let reset = first(before).await;
    assert!(matches!(reset, WatchPart::ResetBegins(at) if at == now), "{reset:?}");
    let nothing = first(now).await;
    assert!(matches!(nothing, WatchPart::Bookmark(at) if at == now), "{nothing:?}");
}
