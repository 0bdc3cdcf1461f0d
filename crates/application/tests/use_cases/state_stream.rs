//! The state stream: when a report may wait, and what readers share.

use crate::fleet::members::{key, report};
use crate::fleet_time::{Campus, first, plan};
use crate::rollout_reasons::{guarded, reject};
use crate::world::{World, config, content, environment};
use application::fleet::InstanceReport;
use application::ports::Consistency;
use application::{
    BaseChange, KeyFilter, OpenWatch, RequestContext, StateEntry, StatePart, StateWatch, Step, Transact,
};
use domain::{BindingChange, ChangeKind, ConfigRevision, LayerMode, Message, Precondition};
use std::collections::BTreeSet;
use std::sync::Arc;

async fn open(world: &World, ctx: &RequestContext, within: &str, prefix: &str) -> StateWatch {
    let request = OpenWatch {
        environment: environment(within),
        filter: KeyFilter::prefix(prefix),
        after: None,
        consistency: Consistency::Linearizable,
    };
    Box::pin(world.test.application.watches.open_state(ctx, request, None)).await.expect("permitted")
}

async fn next(watch: &mut StateWatch) -> StatePart {
    watch.read().await.expect("the stream goes on").expect("a state")
}

async fn wait_ms(watch: &mut StateWatch) -> u64 {
    next(watch).await.report_within_ms
}

/// A stream that has had its first state.
async fn follow(world: &World, within: &str, prefix: &str) -> StateWatch {
    let mut watch = open(world, &world.test.admin, within, prefix).await;
    assert_eq!(wait_ms(&mut watch).await, 0);
    watch
}

/// Lets instances report that they read a prefix, or every second one that it reads the key of this name. The names of
/// different services alternate.
async fn service(world: &World, within: &str, name: &str, instances: usize) {
    let filters = [KeyFilter::prefix(name), KeyFilter::new([key(name)].into(), BTreeSet::new())];
    let test = &world.test;
    for (number, reads) in filters.into_iter().cycle().take(instances).enumerate() {
        let report = InstanceReport { reads: reads.into(), ..report(&format!("{number}-{name}"), "1") };
        test.application
            .fleet
            .report(&test.admin, &environment(within), report, &application::ReportedUses::default())
            .await
            .expect("stored");
    }
}

fn only_config(part: &StatePart) -> &Arc<ConfigRevision> {
    let entries: Vec<_> = part.stable.values().collect();
    let [StateEntry::Version(config)] = entries[..] else { panic!("{entries:?}") };
    config
}

#[tokio::test]
async fn the_wait_follows_the_live_readers_of_the_change() {
    let world = World::new().await;
    service(&world, "default", "a", 200).await;
    service(&world, "default", "b", 201).await;
    let mut watch = follow(&world, "default", "").await;
    for (key, expected) in [("a", 0), ("b", 201), ("b.x", 0), ("c", 0)] {
        world.put(key, "1").await;
        assert_eq!(wait_ms(&mut watch).await, expected, "{key}");
    }
    world.delete("b").await;
    assert_eq!(wait_ms(&mut watch).await, 201);

    world.test.clock.advance(45_000);
    world.put("b", "2").await;
    assert_eq!(wait_ms(&mut watch).await, 0, "the instances are lost");
}

#[tokio::test]
async fn a_transaction_counts_each_reader_once_and_only_its_last_part_has_the_wait() {
    let world = World::new().await;
    service(&world, "default", "a", 150).await;
    service(&world, "default", "b", 150).await;
    let mut watch = follow(&world, "default", "a").await;
    let keys = (0..70).map(|number| format!("a{number}")).chain(["a", "b"].map(str::to_owned));
    let steps = keys.map(|key| Step::Put {
        id: config(&key),
        content: content("1"),
        mode: None,
        binding: BindingChange::Keep,
        expected: Precondition::Any,
        kind: ChangeKind::Update,
    });
    let transact = Transact { steps: steps.collect(), message: Message::default() };
    let test = &world.test;
    Box::pin(test.application.transactions.transact(&test.admin, transact)).await.expect("accepted");
    assert_eq!([wait_ms(&mut watch).await, wait_ms(&mut watch).await], [0, 300]);
}

#[tokio::test]
async fn a_change_to_a_base_counts_the_environments_that_it_reaches() {
    let world = World::layered().await;
    for (within, instances) in [("default", 5), ("prod", 210), ("eu", 220)] {
        service(&world, within, "k", instances).await;
    }
    let mut small = follow(&world, "default", "").await;
    let mut large = follow(&world, "prod", "").await;
    world.put("k", "1").await;
    assert_eq!([wait_ms(&mut small).await, wait_ms(&mut large).await], [0, 435]);

    world.layer("eu", "k", LayerMode::Replace, "2").await.expect("written");
    world.put("k", "3").await;
    assert_eq!(wait_ms(&mut large).await, 215);

    world.update_environment("prod", BaseChange::Set(None), None).await.expect("updated");
    assert_eq!(wait_ms(&mut large).await, 210);
}

#[tokio::test]
async fn a_large_audience_is_estimated() {
    let world = World::new().await;
    service(&world, "default", "a", 1000).await;
    service(&world, "default", "b", 1000).await;
    let mut watch = follow(&world, "default", "").await;
    world.put("a", "1").await;
    let wait = wait_ms(&mut watch).await;
    assert!(wait.abs_diff(1000) < 50, "{wait}");
}

#[tokio::test]
async fn no_report_waits_with_a_candidate_or_at_its_end() {
    let mut campus = Campus::new(&["a1", "b1"]).await;
    campus.submit(Some(plan(300))).await.expect("submitted");
    campus.start().await;
    let world = &campus.world;
    let test = &world.test;
    service(world, "default", "x", 300).await;
    let ctx = RequestContext { instance: Some(Arc::new(campus.report("a1").identity)), ..test.admin.clone() };
    let mut inside = open(world, &ctx, "default", "").await;
    assert_eq!(next(&mut inside).await.candidates.len(), 1);
    let mut outside = follow(world, "default", "").await;

    world.put("x", "1").await;
    assert_eq!([wait_ms(&mut inside).await, wait_ms(&mut outside).await], [0, 302]);
    Box::pin(test.application.rollouts.abort(&test.admin, &first())).await.expect("aborted");
    for (text, expected) in [("2", 0), ("3", 302)] {
        world.put("x", text).await;
        assert_eq!(wait_ms(&mut inside).await, expected);
    }
}

#[tokio::test]
async fn no_report_waits_under_a_guard_or_after_its_undo() {
    let mut campus = guarded().await;
    service(&campus.world, "default", "x", 300).await;
    let mut watch = follow(&campus.world, "default", "").await;
    campus.world.put("x", "1").await;
    assert_eq!(wait_ms(&mut watch).await, 0);

    reject(&mut campus).await;
    assert!(campus.request().is_undone());
    service(&campus.world, "default", "k", 300).await;
    assert_eq!(wait_ms(&mut watch).await, 0);
    campus.world.put("k", "3").await;
    assert_eq!(wait_ms(&mut watch).await, 304);
}

#[tokio::test]
async fn readers_share_a_full_state_only_of_the_same_environment_keys_and_revision() {
    let world = World::layered().await;
    let admin = &world.test.admin;
    let old = world.put("a", "1").await;
    let other = world.put("b", "1").await;
    let start = async |within, prefix| next(&mut open(&world, admin, within, prefix).await).await;
    let [one, same] = [start("default", "a").await, start("default", "a").await];
    assert!(Arc::ptr_eq(only_config(&one), only_config(&same)));
    assert_eq!(only_config(&start("default", "b").await).revision, other);
    assert_eq!(only_config(&start("prod", "a").await).id.environment_id(), environment("prod"));

    let mut slow = open(&world, admin, "default", "a").await;
    let mut queued = open(&world, admin, "default", "a").await;
    let new = world.put("a", "2").await;
    let seen = |part: StatePart| (only_config(&part).revision, part.is_newest);
    assert_eq!(seen(next(&mut slow).await), (old, false));
    assert_eq!(seen(start("default", "a").await), (new, true));
    assert_eq!(seen(next(&mut slow).await), (new, true));
    queued.skip_to_newest();
    assert_eq!(seen(next(&mut queued).await), (new, true));
}
