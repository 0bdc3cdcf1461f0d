//! The work that one page of the search or the feed of all projects may do.

use crate::bases::counted;
use crate::world::*;
use application::EffectiveChange;
use application::overview::{ActivityOptions, ActivityPosition, ConfigSelection};
use application::ports::Freshness;
use domain::{LayerMode, Revision};

/// Small documents need no wait, so only the yields let other requests run on the same thread.
#[tokio::test]
async fn a_search_yields_after_each_config() {
    let world = World::new().await;
    for n in 0..100 {
        world.put(&format!("k{n}"), "1").await;
    }

    let selection = ConfigSelection::default();
    let overview = &world.test.application.overview;
    let search = overview.search_all_projects(
        &world.test.admin,
        &selection,
        "none",
        page(10, None, None),
        Freshness::LINEARIZABLE,
    );
    let (found, polls) = counted(search).await;
    assert!(found.expect("allowed").items.is_empty());
    assert!(polls >= 100, "{polls} polls");
}

impl World {
    /// The revisions of the changed layers on a page of the feed, the next position, and how often the read has yielded.
    async fn feed_page(
        &self,
        size: usize,
        after: Option<ActivityPosition>,
    ) -> (Vec<u64>, Option<ActivityPosition>, usize) {
        let (selection, options) = (ConfigSelection::default(), ActivityOptions::default());
        let overview = &self.test.application.overview;
        let feed =
            overview.feed(&self.test.admin, &selection, &options, page(size, after, None), Freshness::STALE);
        let (page, polls) = counted(feed).await;
        let page = page.expect("allowed");
        let layers = page.items.iter().filter_map(|item| match &item.change {
            EffectiveChange::Layer(layer) => Some(layer.revision.0),
            EffectiveChange::Base { .. } => None,
        });
        (layers.collect(), page.next, polls)
    }

    async fn whole_feed(&self, size: usize) -> Vec<u64> {
        let (mut all, mut next, _) = self.feed_page(size, None).await;
        while next.is_some() {
            let (revisions, after, _) = self.feed_page(size, next).await;
            all.extend(revisions);
            next = after;
        }
        all
    }
}

#[tokio::test]
async fn a_page_of_the_feed_does_not_grow_with_the_configs_and_needs_no_log() {
    let world = World::layered().await;
    let mut revisions = Vec::new();
    for n in 0..600 {
        revisions.push(world.put(&format!("k{}", n % 300), &n.to_string()).await.0);
    }
    revisions.reverse();

    let (_, middle, _) = world.feed_page(350, None).await;
    let (found, _, polls) = world.feed_page(5, middle.clone()).await;
    assert_eq!(found, revisions[350..355]);
    assert!(polls < 20, "{polls} polls");

    for pruned in [0, revisions[400], revisions[0]] {
        world.test.node.archive().prune_changes(Revision(pruned));
        assert_eq!(world.whole_feed(130).await, revisions, "pruned up to {pruned}");
    }
    assert!(world.feed_page(5, middle).await.2 > 100, "without the log, each config is examined");
}

#[tokio::test]
async fn a_search_finds_a_value_only_where_no_layer_overrides_it() {
    let world = World::layered().await;
    world.put("db", r#"{"host":"old.example","pool":{"max":1}}"#).await;
    world.layer("eu", "db", LayerMode::Merge, r#"{"host":"new.example"}"#).await.expect("accepted");

    let overview = &world.test.application.overview;
    for (text, within, expected) in [
        ("old.ex", &[][..], "default prod"),
        ("new.ex", &[], "eu"),
        ("db.pool.max", &[], "default prod eu"),
        ("old.ex", &["prod", "eu"], "prod"),
        ("none", &[], ""),
    ] {
        let environments = within.iter().map(|name| environment(name).name).collect();
        let selection = ConfigSelection { environments, prefix: String::new() };
        let search = overview.search_all_projects(
            &world.test.admin,
            &selection,
            text,
            page(10, None, None),
            Freshness::STALE,
        );
        let found = search.await.expect("allowed").items;
        let names = found.iter().flat_map(|(_, config)| &config.values).flat_map(|value| &value.environments);
        assert_eq!(names.map(ToString::to_string).collect::<Vec<_>>().join(" "), expected, "{text}");
    }
}
