//! Changes without effect, unconditional changes, and restored configs.

use crate::world::*;
use application::ports::Freshness;
use application::{BindConfigs, ConfigList, Error, KeyFilter, Moment, RequestContext, WriteOutcome};
use domain::{
    Binding, BindingChange, ChangeKind, ConfigKey, Message, Permission, Precondition, Rejection, Version,
};

const KEEP: BindingChange = BindingChange::Keep;

#[tokio::test]
async fn a_put_of_the_same_document_creates_no_version() {
    let world = World::new().await;
    let made = world.put_with("a", "1", KEEP, Precondition::Absent).await.expect("created");
    let revision = world.test.node.state().revision();
    for expected in [at(1), Precondition::Present, Precondition::Any] {
        let same = world.put_with("a", "1", KEEP, expected).await.expect("permitted");
        assert!(same.unchanged && !same.created);
        assert_eq!(same.document.item, made.document.item);
    }
    assert_eq!(world.test.node.state().revision(), revision);
    let refused = world.put_with("a", "1", KEEP, at(7)).await;
    assert!(matches!(refused, Err(Error::Rejected(Rejection::VersionConflict { .. }))), "{refused:?}");
    let other = world.put_with("a", "2", KEEP, at(1)).await.expect("permitted");
    assert!(!other.unchanged && other.document.item.version == Version(2));
}

/// A caller without read permission must not be able to confirm a guess at a document.
#[tokio::test]
async fn only_readers_learn_that_a_document_is_unchanged() {
    let world = World::new().await;
    world.put("a", "1").await;
    let put = async |ctx: &RequestContext| {
        let request = put_request("a", "1", KEEP, Precondition::Any);
        world
            .test
            .application
            .configs
            .put(ctx, request)
            .await
            .and_then(WriteOutcome::changed)
            .expect("permitted")
            .item
    };
    let writer = world.key(&[Permission::DocumentWrite]).await;
    let tried = put(&RequestContext { dry_run: true, ..writer.clone() }).await;
    assert!(!tried.unchanged && tried.document.item.version == Version(2));
    assert!(!put(&writer).await.unchanged);
    let reader = world.key(&[Permission::DocumentRead, Permission::DocumentWrite]).await;
    assert!(put(&RequestContext { dry_run: true, ..reader.clone() }).await.unchanged);
    assert!(put(&reader).await.unchanged);
}

#[tokio::test]
async fn a_put_without_a_precondition_accepts_any_state() {
    let world = World::new().await;
    let put = async |text: &str| world.put_with("a", text, KEEP, Precondition::Any).await.expect("permitted");
    let put_text = async |text: &str| {
        let written = put(text).await;
        (written.created, written.document.item.version.0)
    };
    assert_eq!(put_text("1").await, (true, 1));
    assert_eq!(put_text("2").await, (false, 2));
    world.delete("a").await;
    assert_eq!(put_text("3").await, (true, 4));
}

#[tokio::test]
async fn a_rollback_restores_a_deleted_config() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put_with("a", "1", follow("s"), Precondition::Absent).await.expect("valid");
    world.delete("a").await;
    for expected in [at(2), Precondition::Present] {
        let refused = world.rollback("a", 1, expected).await;
        assert!(matches!(&refused, Err(Error::ConfigDeleted(_))), "{refused:?}");
    }
    let back = world.rollback("a", 1, Precondition::Absent).await.expect("it was deleted");
    let shown = back.document.item;
    assert!(back.created && shown.kind == ChangeKind::Undelete { from: Version(1) }, "{shown:?}");
    assert_eq!(
        (shown.version, shown.schema.as_ref().map(|schema| schema.name.clone())),
        (Version(3), Some(schema("s").name))
    );
    let refused = world.rollback("a", 1, Precondition::Absent).await;
    assert!(matches!(refused, Err(Error::Rejected(Rejection::VersionConflict { .. }))), "{refused:?}");
    let never = world.rollback("b", 1, Precondition::Absent).await;
    assert!(matches!(never, Err(Error::NotFound { .. })), "{never:?}");
}

fn keys(keys: &[&str], prefixes: &[&str]) -> KeyFilter {
    let keys = keys.iter().map(|key| ConfigKey::parse(key).expect("a key"));
    KeyFilter::new(keys.collect(), prefixes.iter().map(|prefix| (*prefix).to_owned()).collect())
}

impl World {
    async fn keys_of(&self, list: &ConfigList, size: usize) -> Vec<String> {
        let configs = &self.test.application.configs;
        let environment = environment("default");
        let mut all = Vec::new();
        let mut after = None;
        let mut at = None;
        loop {
            let page = page(size, after, at);
            let found =
                configs.list(&self.test.admin, &environment, list, page, Freshness::LINEARIZABLE).await;
            let found = found.expect("permitted");
            all.extend(found.items.iter().map(|item| item.id.key.to_string()));
            after = found.next;
            at = Some(found.revision);
            if after.is_none() {
                return all;
            }
        }
    }
}

#[tokio::test]
async fn a_list_selects_several_keys_and_prefixes() {
    let world = World::new().await;
    let all = ["App", "a", "a+b/c", "a-b", "a.b", "a/+", "a/0", "a/B:1", "a/b", "a0", "team/x@1", "z~z"];
    let valid: Vec<&str> = all.into_iter().filter(|key| ConfigKey::parse(key).is_ok()).collect();
    for key in &valid {
        world.put(key, "1").await;
    }
    let check = async |filter: KeyFilter| {
        let expected: Vec<&str> = valid
            .iter()
            .copied()
            .filter(|key| filter.covers(&ConfigKey::parse(key).expect("a key")))
            .collect();
        let list = ConfigList { filter, ..ConfigList::default() };
        for size in [1, 2, 100] {
            assert_eq!(world.keys_of(&list, size).await, expected, "{list:?}");
        }
    };
    check(KeyFilter::default()).await;
    for prefix in ["", "a", "a/", "a.", "a+", "A", "t", "team/", "a/b", "zz", "/", "a//"] {
        check(KeyFilter::prefix(prefix)).await;
    }
    check(keys(&["z~z", "a", "none"], &[])).await;
    check(keys(&["a-b", "team/x@1", "a/b"], &["a/", "a/B"])).await;
}

#[tokio::test]
async fn deleted_configs_are_listed() {
    let world = World::new().await;
    for key in ["a", "b", "c", "d"] {
        world.put(key, "1").await;
    }
    world.delete("b").await;
    world.delete("d").await;
    let list = ConfigList { deleted: true, ..ConfigList::default() };
    assert_eq!(world.keys_of(&list, 1).await, ["b", "d"]);
    world.put("d", "2").await;
    assert_eq!(world.keys_of(&list, 9).await, ["b"]);
    let configs = &world.test.application.configs;
    let environment = environment("default");
    let first = page(1, None, None);
    let found = configs.list(&world.test.admin, &environment, &list, first, Freshness::LINEARIZABLE).await;
    let found = found.expect("permitted").items;
    assert_eq!(
        (&found[0].kind, found[0].version, &found[0].content),
        (&ChangeKind::Delete, Version(2), &None)
    );
}

#[tokio::test]
async fn the_fingerprint_of_a_list_shows_changes() {
    let world = World::new().await;
    world.put("a.1", "1").await;
    let list = ConfigList { filter: KeyFilter::prefix("a."), ..ConfigList::default() };
    let configs = &world.test.application.configs;
    let print = async || {
        configs.fingerprint(&world.test.admin, &environment("default"), &list, 10).await.expect("permitted")
    };
    let before = print().await;
    world.put("b.1", "1").await;
    assert_eq!(print().await, before, "the filter excludes the key");
    world.put("a.1", "2").await;
    let changed = print().await;
    assert_ne!(changed, before);
    world.put("a.2", "2").await;
    assert_ne!(print().await, changed);
    world.delete("a.2").await;
    assert_eq!(print().await, changed);
}

#[tokio::test]
async fn configs_are_bound_by_prefix() {
    let world = World::new().await;
    world.create_schema("s", r#"{"required":["a"]}"#).await.expect("created");
    for key in ["app/1", "app/2", "other"] {
        world.put(key, r#"{"a":1}"#).await;
    }
    let bind = async |filter: KeyFilter, to: Option<&str>| {
        let binding = to.map(|name| Binding { schema: schema(name).name, pinned: None });
        let message = Message::parse("bound from now on").expect("text");
        let request = BindConfigs {
            environment: environment("default"),
            filter,
            binding,
            portion: application::Portion::Whole,
            message,
        };
        let done = world
            .test
            .application
            .transactions
            .bind(&world.test.admin, request)
            .await
            .and_then(WriteOutcome::changed);
        done.map(|done| {
            done.item.results.into_iter().map(|result| result.id.key.to_string()).collect::<Vec<_>>()
        })
    };
    assert_eq!(
        bind(KeyFilter::prefix("app/"), Some("s")).await.expect("the documents are valid"),
        ["app/1", "app/2"]
    );
    assert_eq!(world.test.node.state().bound_count(&schema("s")), 2);
    assert_eq!(
        bind(KeyFilter::prefix("app/"), Some("s")).await.expect("the configs are bound already"),
        [""; 0]
    );
    world.put("app/3", "{}").await;
    let refused = bind(KeyFilter::prefix("app/"), Some("s")).await;
    assert!(matches!(&refused, Err(Error::StepsInvalid(failures)) if failures.len() == 1), "{refused:?}");
    let unknown = bind(KeyFilter::prefix("app/"), Some("none")).await.expect_err("the schema does not exist");
    assert!(unknown.to_string().contains("project p has no schema none"), "{unknown}");
    assert_eq!(
        bind(KeyFilter::prefix("app/"), None).await.expect("the documents are valid"),
        ["app/1", "app/2"]
    );
    let configs = &world.test.application.configs;
    let id = config("app/1");
    let found =
        configs.get(&world.test.admin, &id, Moment::Now, Freshness::LINEARIZABLE).await.expect("exists");
    assert_eq!((found.item.message.as_str(), &found.item.schema), ("bound from now on", &None));
}
