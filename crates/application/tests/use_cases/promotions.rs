//! Comparisons of environments, and promotions from one to another.

use crate::layered::*;
use crate::world::*;
use application::ports::{Freshness, StateReader as _};
use application::{
    ChangeResult, ChangeRoute, CommitMode, CompareEnvironments, DeleteConfig, Error, KeyFilter, Moment,
    Promote, PromotionStrategy, RequestContext, TransactionResult, WriteOutcome,
};
use domain::{
    BindingChange, ChangeKind, Content, LayerMode, Message, Permission, Precondition, Rejection, Revision,
    Version,
};
use std::collections::{BTreeMap, BTreeSet};

/// A promotion from `staging` to `prod`; both have the base `default`.
pub fn promote(keys: &[&str]) -> Promote {
    let keys: BTreeSet<_> = keys.iter().map(|key| config(key).key).collect();
    let prefixes = if keys.is_empty() { BTreeSet::from([String::new()]) } else { BTreeSet::new() };
    Promote {
        from: environment("staging"),
        to: environment("prod"),
        filter: KeyFilter::new(keys, prefixes),
        since: None,
        strategy: None,
        exclude: BTreeSet::new(),
        keep: BTreeMap::new(),
        deletes: false,
        expected: None,
        portion: application::Portion::Whole,
        message: Message::default(),
    }
}

impl World {
    pub async fn staged() -> Self {
        let world = Self::new().await;
        for name in ["staging", "prod"] {
            world.environment(name, Some("default"), false).await.expect("created");
        }
        world.put("db", r#"{"pool":5}"#).await;
        world
    }

    pub async fn promoted(&self, request: Promote) -> Result<ChangeResult<TransactionResult>, Error> {
        self.test
            .application
            .transactions
            .promote(&self.test.admin, request)
            .await
            .and_then(WriteOutcome::changed)
    }

    async fn merge_layer(&self, name: &str, text: &str) {
        self.layer(name, "db", LayerMode::Merge, text).await.expect("accepted");
    }
}

/// The keys of the results.
pub fn keys(done: &ChangeResult<TransactionResult>) -> Vec<String> {
    done.item.results.iter().map(|result| result.id.key.to_string()).collect()
}

#[tokio::test]
async fn a_promotion_applies_changes_and_preserves_other_values() {
    let world = World::staged().await;
    world.merge_layer("staging", r#"{"pool":9,"trace":true}"#).await;
    world.merge_layer("prod", r#"{"url":"prod"}"#).await;
    assert_eq!(keys(&world.promoted(promote(&[])).await.expect("no conflict")), ["db"]);
    assert_eq!(world.show("prod", "db").await.as_deref(), Some(r#"{"pool":9,"url":"prod","trace":true}"#));
    let again = world.promoted(promote(&[])).await.expect("nothing is left");
    assert!(again.item.results.is_empty(), "{again:?}");
    // Only changes since the last promotion are promoted, so the target keeps its own changes to other values.
    world.merge_layer("prod", r#"{"url":"prod","pool":50,"trace":true}"#).await;
    world.merge_layer("staging", r#"{"pool":9}"#).await;
    world.promoted(promote(&["db"])).await.expect("no conflict");
    assert_eq!(world.show("prod", "db").await.as_deref(), Some(r#"{"pool":50,"url":"prod"}"#));
    let configs = &world.test.application.configs;
    let made =
        configs.version(&world.test.admin, &of("prod", "db"), Version(4), FRESH).await.expect("exists");
    let staging = environment("staging").name;
    assert_eq!(made.item.kind, ChangeKind::Promote { environment: staging, from: Version(2) });
}

#[tokio::test]
async fn a_value_that_both_changed_needs_a_decision() {
    let world = World::staged().await;
    world.merge_layer("staging", r#"{"url":"staging","pool":9}"#).await;
    world.merge_layer("prod", r#"{"url":"prod"}"#).await;
    let refused = world.promoted(promote(&[])).await;
    let Err(Error::PromotionConflicts(found)) = refused else { panic!("{refused:?}") };
    assert_eq!((found.total, found.conflicts[0].pointer.as_str()), (1, "/url"));
    assert_eq!(found.conflicts[0].to.as_deref(), Some(r#""prod""#));
    let excluded = Promote { exclude: BTreeSet::from(["/url".to_owned()]), ..promote(&[]) };
    for (request, expected) in [
        (excluded, r#"{"pool":9,"url":"prod"}"#),
        (Promote { strategy: Some(PromotionStrategy::To), ..promote(&[]) }, r#"{"pool":9,"url":"prod"}"#),
        (
            Promote { strategy: Some(PromotionStrategy::From), ..promote(&[]) },
            r#"{"pool":9,"url":"staging"}"#,
        ),
    ] {
        let dry_run = RequestContext { dry_run: true, ..world.test.admin.clone() };
        let planned = world
            .test
            .application
            .transactions
            .promote(&dry_run, request)
            .await
            .and_then(WriteOutcome::changed)
            .expect("decided");
        let CommitMode::DryRun(effects) = planned.mode else { panic!("{:?}", planned.mode) };
        assert_eq!(effects[0].after.as_ref().map(Content::as_str), Some(expected));
    }
    let copy = Promote { strategy: Some(PromotionStrategy::Copy), ..promote(&[]) };
    world.merge_layer("prod", r#"{"url":"prod","own":1}"#).await;
    world.promoted(copy).await.expect("decided");
    assert_eq!(world.show("prod", "db").await.as_deref(), Some(r#"{"pool":9,"url":"staging"}"#));
}

#[tokio::test]
async fn deletions_are_promoted_on_request() {
    let world = World::staged().await;
    world.layer("staging", "new", LayerMode::Replace, "1").await.expect("accepted");
    world.promoted(promote(&["new"])).await.expect("no conflict");
    world.layer("prod", "own", LayerMode::Replace, "1").await.expect("accepted");
    world.layer("staging", "own", LayerMode::Replace, "1").await.expect("accepted");
    for key in ["new", "own"] {
        world.delete_layer("staging", key).await.expect("accepted");
    }
    assert!(world.promoted(promote(&[])).await.expect("nothing to do").item.results.is_empty());
    let deletes = Promote { deletes: true, ..promote(&[]) };
    let done = world.promoted(deletes).await.expect("no conflict");
    assert_eq!(keys(&done), ["new"], "`own` never came from `staging`");
    assert_eq!((world.show("prod", "new").await, world.show("prod", "own").await.is_some()), (None, true));
    world.layer("staging", "new", LayerMode::Replace, "2").await.expect("accepted");
    world.promoted(promote(&["new"])).await.expect("created again on both sides");
    // If the target itself deleted the config, a promotion does not silently recreate it.
    world.delete_layer("prod", "new").await.expect("accepted");
    world.layer("staging", "new", LayerMode::Replace, "3").await.expect("accepted");
    let refused = world.promoted(promote(&["new"])).await;
    assert!(matches!(refused, Err(Error::PromotionConflicts(_))), "{refused:?}");
}

#[tokio::test]
async fn a_config_that_was_hidden_gets_the_binding_of_the_source() {
    let world = World::staged().await;
    world.create_schema("s", "{}").await.expect("created");
    let mode = Some(LayerMode::Replace);
    let expected = Precondition::Any;
    world.layer_with("staging", "db", mode, "{}", follow("s"), expected).await.expect("valid");
    world.layer("prod", "db", LayerMode::Hide, "").await.expect("accepted");
    let copy = Promote { strategy: Some(PromotionStrategy::Copy), ..promote(&["db"]) };
    world.promoted(copy).await.expect("no conflict");
    let state = world.test.node.state();
    let binding = state.config(&of("prod", "db")).expect("exists").binding.clone();
    assert_eq!(BindingChange::Set(binding), follow("s"));
}

#[tokio::test]
async fn a_config_without_a_binding_inherits_that_of_the_target() {
    for is_hidden in [false, true] {
        let world = World::staged().await;
        world.create_schema("s", r#"{"required":["pool"]}"#).await.expect("created");
        world.put_with("db", r#"{"pool":5}"#, follow("s"), at(1)).await.expect("valid");
        world.environment("dev", None, false).await.expect("created");
        world.layer("dev", "db", LayerMode::Replace, "{}").await.expect("accepted");
        if is_hidden {
            world.layer("prod", "db", LayerMode::Hide, "").await.expect("accepted");
        }
        let from = environment("dev");
        let strategy = Some(PromotionStrategy::Copy);
        let refused = world.promoted(Promote { from, strategy, ..promote(&["db"]) }).await;
        assert!(
            matches!(refused, Err(Error::ChangeBreaksDocuments(_) | Error::StepsInvalid(_))),
            "{refused:?}"
        );
    }
}

#[tokio::test]
async fn a_hidden_config_is_promoted_even_if_the_base_has_lost_it() {
    let world = World::staged().await;
    world.layer("staging", "db", LayerMode::Hide, "").await.expect("accepted");
    world.delete_layer("default", "db").await.expect("accepted");
    assert_eq!(keys(&world.promoted(promote(&["db"])).await.expect("no conflict")), ["db"]);
    world.put("db", "1").await;
    assert_eq!(world.show("prod", "db").await, None);
}

/// The target has its own value, which the deletion would remove.
#[tokio::test]
async fn a_promoted_deletion_conflicts_with_changes_of_the_target() {
    let world = World::staged().await;
    world.merge_layer("staging", r#"{"pool":9,"x":1}"#).await;
    world.promoted(promote(&["db"])).await.expect("no conflict");
    world.merge_layer("prod", r#"{"pool":50,"x":1}"#).await;
    world.delete_layer("staging", "db").await.expect("accepted");
    let deletes = |strategy| Promote { deletes: true, strategy, ..promote(&["db"]) };
    let refused = world.promoted(deletes(None)).await;
    let Err(Error::PromotionConflicts(found)) = refused else { panic!("{refused:?}") };
    assert_eq!((found.total, &found.conflicts[0].key), (1, &config("db").key));
    let kept = world.promoted(deletes(Some(PromotionStrategy::To))).await.expect("decided");
    assert!(kept.item.results.is_empty(), "{kept:?}");
    // Reordering members is not a change.
    world.merge_layer("prod", r#"{"x":1,"pool":9}"#).await;
    assert_eq!(keys(&world.promoted(deletes(None)).await.expect("no conflict")), ["db"]);
    world.merge_layer("staging", r#"{"pool":9}"#).await;
    world.promoted(promote(&["db"])).await.expect("created again on both sides");
    world.merge_layer("prod", r#"{"pool":50}"#).await;
    world.delete_layer("staging", "db").await.expect("accepted");
    let done = world.promoted(deletes(Some(PromotionStrategy::From))).await.expect("decided");
    assert_eq!(keys(&done), ["db"]);
}

#[tokio::test]
async fn a_plan_can_be_promoted_exactly() {
    let world = World::staged().await;
    world.merge_layer("staging", r#"{"pool":9}"#).await;
    let planned = world.test.node.state().revision();
    // A change to the base alters the effects of the plan.
    world.put("db", r#"{"pool":5,"x":1}"#).await;
    let refused = world.promoted(Promote { expected: Some(planned), ..promote(&[]) }).await;
    assert!(matches!(refused, Err(Error::PlanOutdated { .. })), "{refused:?}");
    let planned = world.test.node.state().revision();
    world.put("other", "1").await;
    world.promoted(Promote { expected: Some(planned), ..promote(&[]) }).await.expect("nothing changed since");
}

/// Another request changes the base after the promotion has compared its plan with the current state.
#[tokio::test]
async fn a_change_directly_before_the_commit_outdates_a_plan() {
    let world = World::staged().await;
    world.merge_layer("staging", r#"{"pool":9}"#).await;
    let planned = Some(world.test.node.state().revision());
    world.test.node.inject_before_next_proposal(world.rival_write(config("db"), r#"{"pool":5,"x":1}"#));
    let refused = world.promoted(Promote { expected: planned, ..promote(&[]) }).await;
    assert!(matches!(refused, Err(Error::PlanOutdated { .. })), "{refused:?}");
}

/// A planned config is deleted in the source, so the promotion would make fewer changes than the plan showed.
#[tokio::test]
async fn a_deletion_in_the_source_outdates_a_plan() {
    let world = World::staged().await;
    for key in ["a", "b"] {
        world.layer("staging", key, LayerMode::Replace, "1").await.expect("accepted");
    }
    let planned = Some(world.test.node.state().revision());
    world.delete_layer("staging", "b").await.expect("accepted");
    let refused = world.promoted(Promote { expected: planned, ..promote(&[]) }).await;
    assert!(matches!(refused, Err(Error::PlanOutdated { .. })), "{refused:?}");
}

/// The target has no base from which it could inherit the schema.
#[tokio::test]
async fn a_promoted_config_stays_bound_to_its_inherited_schema() {
    let world = World::staged().await;
    world.environment("alone", None, false).await.expect("created");
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.put_with("a", r#"{"x":1}"#, follow("s"), Precondition::Absent).await.expect("valid");
    world.layer("staging", "a", LayerMode::Replace, r#"{"x":2}"#).await.expect("valid");
    world.promoted(Promote { to: environment("alone"), ..promote(&["a"]) }).await.expect("no conflict");
    let state = world.test.node.state();
    let made = state.config(&of("alone", "a")).expect("created").binding.as_ref();
    assert_eq!(made.map(|binding| &binding.schema), Some(&schema("s").name));
}

#[tokio::test]
async fn a_promotion_is_refused_as_a_whole() {
    let world = World::staged().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.layer("staging", "a", LayerMode::Replace, "1").await.expect("accepted");
    world.layer("staging", "b", LayerMode::Replace, r#"{"y":1}"#).await.expect("accepted");
    let bound = Some(LayerMode::Replace);
    world.layer_with("prod", "b", bound, r#"{"x":1}"#, follow("s"), Precondition::Any).await.expect("valid");
    let copy = Promote { strategy: Some(PromotionStrategy::Copy), ..promote(&[]) };
    let refused = world.promoted(copy).await;
    let Err(Error::ChangeBreaksDocuments(found)) = refused else { panic!("{refused:?}") };
    assert_eq!((found.total, &found.failures[0].id), (1, &of("prod", "b")));
    assert_eq!(world.show("prod", "a").await, None);
    let itself = world.promoted(Promote { to: environment("staging"), ..promote(&[]) }).await;
    assert!(matches!(itself, Err(Error::Invalid { field: "to", .. })), "{itself:?}");
    let missing = world.promoted(promote(&["never"])).await;
    assert!(matches!(missing, Err(Error::NotFound { .. })), "{missing:?}");
    let reader = world.key(&[Permission::DocumentRead]).await;
    let refused = world.test.application.transactions.promote(&reader, promote(&[])).await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
}

/// Neither environment has a base. The first promotion creates the whole document in the target.
#[tokio::test]
async fn environments_without_a_base_are_promoted_too() {
    let world = World::new().await;
    world.environment("prod", None, false).await.expect("created");
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.put_with("a", r#"{"x":1,"url":"dev"}"#, follow("s"), Precondition::Absent).await.expect("valid");
    let request = || Promote { from: environment("default"), ..promote(&["a"]) };
    world.promoted(request()).await.expect("no conflict");
    let state = world.test.node.state();
    let made = state.config(&of("prod", "a")).expect("created");
    assert_eq!(made.binding.as_ref().map(|binding| &binding.schema), Some(&schema("s").name));
    world.layer("prod", "a", LayerMode::Replace, r#"{"x":1,"url":"prod"}"#).await.expect("valid");
    world.put_with("a", r#"{"x":2,"url":"dev"}"#, BindingChange::Keep, at(1)).await.expect("valid");
    world.promoted(request()).await.expect("no conflict");
    assert_eq!(world.show("prod", "a").await.as_deref(), Some(r#"{"x":2,"url":"prod"}"#));
    let merge = world.layer("default", "a", LayerMode::Merge, "{}").await;
    assert!(matches!(merge, Err(Error::Rejected(Rejection::BaseRequired(_)))), "{merge:?}");
}

#[tokio::test]
async fn environments_are_compared_page_by_page() {
    let world = World::staged().await;
    for key in ["a", "b", "c", "d"] {
        world.put(key, "1").await;
    }
    world.layer("staging", "a", LayerMode::Replace, "2").await.expect("accepted");
    world.layer("staging", "c", LayerMode::Hide, "").await.expect("accepted");
    world.layer("prod", "e", LayerMode::Replace, "1").await.expect("accepted");
    let configs = &world.test.application.configs;
    let admin = &world.test.admin;
    let compared = async |own: bool, after: Option<&str>, at: Option<Revision>| {
        let request = CompareEnvironments {
            from: environment("staging"),
            to: environment("prod"),
            filter: KeyFilter::prefix(""),
            own,
            moment: Moment::Now,
        };
        let wanted = page(2, after.map(|key| config(key).key), at);
        let found = configs.compare(admin, &request, wanted, FRESH).await.expect("permitted");
        let side = |is_there: bool, name: &'static str| if is_there { name } else { "" };
        let items = found.page.items.iter().map(|config| {
            format!("{}{}{}", config.key, side(config.from.is_some(), "<"), side(config.to.is_some(), ">"))
        });
        let next = found.page.next.map(|key| key.to_string());
        (items.collect::<Vec<_>>().join(" "), next, found.equal, found.page.revision)
    };
    let (items, next, equal, revision) = compared(false, None, None).await;
    // Three configs are equal: `b`, `d` and `db`. `d` and `db` are counted on this page because they come before the
    // next differing config.
    assert_eq!((items.as_str(), next.as_deref(), equal), ("a<> c>", Some("db"), 3));
    world.layer("prod", "f", LayerMode::Replace, "1").await.expect("accepted");
    let (items, next, equal, _) = compared(false, Some("db"), Some(revision)).await;
    assert_eq!((items.as_str(), next, equal), ("e>", None, 0), "at the revision of the first page");
    assert_eq!(compared(true, None, None).await.0, "a< c<");
}

#[tokio::test]
async fn the_audit_names_the_source_of_a_promotion() {
    let world = World::staged().await;
    world.merge_layer("staging", r#"{"pool":9}"#).await;
    let revision = world.promoted(promote(&["db"])).await.expect("promoted").revision;
    let view = world.test.node.view(Freshness::STALE).await.expect("a view");
    let entries = view.archive.audit_entries(Revision(revision.0 - 1), 1).expect("readable");
    let record: serde_json::Value = serde_json::from_str(&entries[0].record).expect("JSON");
    let change = &record["changes"][0];
    assert!(change["from_environment"] == "staging" && change["from_version"] == 1, "{record}");
}

#[tokio::test]
async fn a_promotion_that_is_too_large_for_one_command_is_refused() {
    let world = World::staged().await;
    let document = format!("\"{}\"", "x".repeat(1_000_000));
    for n in 0..9 {
        world.layer("staging", &format!("large{n}"), LayerMode::Replace, &document).await.expect("accepted");
    }
    let refused = world.promoted(promote(&[])).await.map(drop);
    let Err(Error::Document(application::DocumentFault::TooLarge { bytes_max, .. })) = refused else {
        panic!("{refused:?}");
    };
    assert_eq!(bytes_max, 8 * 1024 * 1024);
    assert_eq!(world.show("prod", "large0").await, None);
}

#[tokio::test]
async fn the_retry_of_a_proposed_promotion_gets_its_request_after_the_source_is_gone() {
    let world = World::staged().await;
    let app = &world.test.application;
    let admin = &world.test.admin;
    let id = of("staging", "new");
    let put = application::PutConfig {
        id: id.clone(),
        content: content("1"),
        mode: None,
        binding: BindingChange::Keep,
        expected: Precondition::Absent,
        message: Message::default(),
    };
    app.configs.put(admin, put).await.expect("written");
    let ctx = RequestContext { route: ChangeRoute::Propose(Box::default()), ..world.keyed("once") };
    let propose = async || match app.transactions.promote(&ctx, promote(&["new"])).await {
        Ok(WriteOutcome::Proposed(request)) => request,
        other => panic!("{other:?}"),
    };
    let first = propose().await;
    assert!(matches!(first.mode, CommitMode::Committed));
    let deletion = DeleteConfig { id, expected: Precondition::Present, message: Message::default() };
    app.configs.delete(admin, deletion).await.expect("deleted");
    app.projects.delete_environment(admin, environment("staging"), true).await.expect("deleted");
    let again = propose().await;
    assert!(matches!(again.mode, CommitMode::Replayed));
    assert_eq!(again.item.request.id, first.item.request.id);
}

#[tokio::test]
async fn the_targeting_of_a_flag_is_one_conflict_that_names_a_kill() {
    let flag = |rule: &str| {
        format!(
            r#"{{"state":"ENABLED","variants":{{"on":true,"off":false}},"defaultVariant":"off","targeting":{rule}}}"#
        )
    };
    let split = flag(r#"{"fractional":[["on",1],["off",9]]}"#);
    let killed = flag(r#"{"if":["killed","off",null]}"#);
    let killed_split = flag(r#"{"if":["killed","off",{"fractional":[["on",1],["off",9]]}]}"#);
    for (strategy, wanted) in [(PromotionStrategy::From, &killed_split), (PromotionStrategy::To, &killed)] {
        let world = World::staged().await;
        for (name, text) in [("staging", &split), ("prod", &killed)] {
            let binding = follow(domain::FLAG_SCHEMA);
            world.layer_with(name, "f", None, text, binding, Precondition::Any).await.expect("a flag");
        }

        let refused = world.promoted(promote(&["f"])).await;
        let Err(Error::PromotionConflicts(found)) = refused else { panic!("{refused:?}") };
        assert_eq!((found.total, found.conflicts[0].pointer.as_str()), (1, "/targeting"));
        assert_eq!(found.conflicts[0].killed_in, [environment("prod").name]);

        world.promoted(Promote { strategy: Some(strategy), ..promote(&["f"]) }).await.expect("resolved");
        assert_eq!(world.show("prod", "f").await.as_ref(), Some(wanted));
    }
}
