//! Purging deleted configs: what is freed, what stays, and what is refused afterwards.

use crate::layered::*;
use crate::world::*;
use application::{ConfigList, Error, Moment, PurgeReport, PurgeSelection, RequestContext, WriteOutcome};
use domain::limits::PURGED_CONFIGS_MAX;
use domain::{Command, HistorySize, LayerMode, Outcome, Permission, Rejection, Revision, Version};
use std::collections::BTreeSet;

const DAY_MS: i64 = 24 * 60 * 60 * 1000;

fn everything() -> PurgeSelection {
    PurgeSelection { project: project("p"), before: None, environments: BTreeSet::new() }
}

impl World {
    async fn purge(&self, selection: &PurgeSelection) -> PurgeReport {
        self.test
            .application
            .purges
            .purge(&self.test.admin, selection)
            .await
            .and_then(WriteOutcome::changed)
            .expect("permitted")
            .item
    }

    async fn put_and_delete(&self, key: &str) {
        self.put(key, "1").await;
        self.delete(key).await;
    }

    fn tombstones(&self) -> Vec<String> {
        self.test.node.state().tombstones(&project("p")).map(|(id, _)| id.key.to_string()).collect()
    }

    fn current_revision(&self) -> Revision {
        self.test.node.state().revision()
    }

    async fn expire(&self) -> u64 {
        self.test.application.housekeeping.purge().await.expect("accepted")
    }

    async fn listed_at(&self, name: &str, moment: Moment) -> Result<usize, Error> {
        let list = ConfigList { moment, ..ConfigList::default() };
        let configs = &self.test.application.configs;
        let found =
            configs.list(&self.test.admin, &environment(name), &list, page(10, None, None), FRESH).await;
        found.map(|found| found.items.len())
    }
}

#[tokio::test]
async fn a_purge_frees_the_history_and_versions_are_not_reused() {
    let world = World::new().await;
    world.put("a", "0").await;
    world.put_and_delete("a").await;
    world.put_and_delete("b").await;
    world.put("live", "1").await;
    assert_eq!(world.purge(&everything()).await, PurgeReport { purged: 2, kept: 0, more: false });
    assert_eq!(world.test.node.state().usage(&project("p")).history, HistorySize::default());
    let stored =
        application::ports::Archive::config_history(&**world.test.node.archive(), &config("a"), None, 10);
    assert_eq!(stored.expect("readable"), []);
    for key in ["a", "live"] {
        world.put(key, "2").await;
    }
    let state = world.test.node.state();
    let versions = ["a", "live"].map(|key| state.config(&config(key)).expect("live").version);
    assert_eq!(versions, [Version(4), Version(2)]);
    assert_eq!(state.usage(&project("p")).history.versions, 1, "the skipped numbers are no history");
}

#[tokio::test]
async fn the_past_before_a_purged_deletion_is_refused_and_the_later_past_stays() {
    let world = World::layered().await;
    world.put("live", "1").await;
    let early = world.put("a", "1").await;
    let time = world.test.ports.env.clock.now();
    world.test.clock.advance(10);
    world.delete("a").await;
    let deleted = world.current_revision();
    world.purge(&everything()).await;
    world.put("a", "2").await;
    let configs = &world.test.application.configs;
    let admin = &world.test.admin;
    let is_refused = |error: Option<Error>| matches!(error, Some(Error::HistoryPurged { revision, .. }) if revision == deleted);
    for moment in [Moment::Revision(early), Moment::Time(time)] {
        for name in ["default", "eu"] {
            assert!(is_refused(world.listed_at(name, moment).await.err()), "{name} at {moment:?}");
            assert!(is_refused(configs.get(admin, &of(name, "a"), moment, FRESH).await.err()));
            configs.get(admin, &of(name, "live"), moment, FRESH).await.expect("its history is whole");
        }
    }
    assert!(is_refused(world.test.application.transactions.diverged(admin, &back_to(early), 10).await.err()));
    assert_eq!(world.listed_at("eu", Moment::Revision(deleted)).await.expect("known"), 1);
    let diverged =
        world.test.application.transactions.diverged(admin, &back_to(deleted), 10).await.expect("known").item;
    assert!(matches!(&diverged[..], [one] if one.id == config("a") && one.wanted.is_none()), "{diverged:?}");
}

#[tokio::test]
async fn a_tombstone_stays_while_it_decides_an_entity_tag() {
    let world = World::layered().await;
    world.layer("prod", "a", LayerMode::Replace, r#"{"y":1}"#).await.expect("accepted");
    world.put("a", r#"{"x":1}"#).await;
    world.delete_layer("prod", "a").await.expect("accepted");
    let tag = world.test.node.state().layer_tag(&of("eu", "a"));
    assert_eq!(world.purge(&everything()).await, PurgeReport { purged: 0, kept: 1, more: false });
    assert_eq!(world.test.node.state().layer_tag(&of("eu", "a")), tag);
    world.delete("a").await;
    assert_eq!(world.purge(&everything()).await.purged, 2);
}

/// A layer is checked against the document of the base, which is then deleted and purged.
#[tokio::test]
async fn a_purge_does_not_hide_a_deletion_from_an_earlier_check() {
    let world = World::layered().await;
    world.put("b", "1").await;
    let checked = world.put("a", "1").await;
    world.delete("a").await;
    assert_eq!(world.purge(&everything()).await.purged, 1);
    let mut write = world.rival_write(of("prod", "a"), "2");
    let Command::Layered { checked: revision, .. } = &mut write.command else { panic!("{write:?}") };
    *revision = checked;
    let outcome = world.test.node.apply(&write);
    assert!(
        matches!(outcome, Outcome::Rejected { rejection: Rejection::LayersChanged(_), .. }),
        "{outcome:?}"
    );
    let state = world.test.node.state();
    let base = environment("default");
    assert!(
        state.keys_changed_after(&base, checked).any(|key| key.as_str() == "b"),
        "all keys are checked again"
    );
    assert_eq!(state.keys_changed_after(&base, state.revision()).count(), 0);
}

#[tokio::test]
async fn a_selection_limits_time_environment_and_number() {
    let world = World::new().await;
    world.environment("other", None, false).await.expect("created");
    world.put_and_delete("old").await;
    world.test.clock.advance(10);
    let before = Some(world.test.ports.env.clock.now());
    for n in 0..=PURGED_CONFIGS_MAX {
        world.put_and_delete(&format!("new{n}")).await;
    }
    let environments = [environment("other").name].into();
    assert_eq!(world.purge(&PurgeSelection { environments, ..everything() }).await.purged, 0);
    assert_eq!(world.purge(&PurgeSelection { before, ..everything() }).await.purged, 1);
    assert_eq!(world.purge(&everything()).await, PurgeReport { purged: 1000, kept: 0, more: true });
    assert_eq!(world.purge(&everything()).await, PurgeReport { purged: 1, kept: 0, more: false });
}

#[tokio::test]
async fn deleted_configs_expire_only_by_a_policy_or_with_their_project() {
    let world = World::new().await;
    let app = &world.test.application;
    let admin = &world.test.admin;
    world.put_and_delete("old").await;
    world.test.clock.advance(100 * DAY_MS);
    world.put_and_delete("new").await;
    assert_eq!(world.expire().await, 0);
    app.purges.set_policy(admin, project("p"), Some(DAY_MS)).await.expect("permitted");
    assert_eq!((world.expire().await, world.tombstones()), (1, vec!["new".to_owned()]));
    app.projects.delete(admin, project("p")).await.expect("it has no configs");
    world.test.clock.advance(29 * DAY_MS);
    let revision = world.current_revision();
    assert_eq!((world.expire().await, world.current_revision()), (0, revision));
    world.test.clock.advance(2 * DAY_MS);
    assert_eq!((world.expire().await, world.tombstones()), (1, vec![]));
}

#[tokio::test]
async fn a_purge_needs_its_permission_and_names_only_readable_configs() {
    let world = World::new().await;
    world.put_and_delete("a").await;
    let purges = &world.test.application.purges;
    let deleter = world.key(&[Permission::DocumentDelete, Permission::DocumentWrite]).await;
    assert!(purges.purge(&deleter, &everything()).await.is_err());
    let effects = async |ctx: RequestContext| {
        let tried = purges
            .purge(&RequestContext { dry_run: true, ..ctx }, &everything())
            .await
            .and_then(WriteOutcome::changed)
            .expect("permitted");
        let application::CommitMode::DryRun(effects) = tried.mode else { panic!("{tried:?}") };
        (tried.item.purged, effects.len())
    };
    assert_eq!(effects(world.test.admin.clone()).await, (1, 1));
    assert_eq!(effects(world.key(&[Permission::ProjectWrite]).await).await, (1, 0));
    assert_eq!(world.tombstones(), ["a"]);
}
