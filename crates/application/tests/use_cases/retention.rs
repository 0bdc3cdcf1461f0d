//! Automatic pruning: by the project's retention, and near its quota.

use crate::layered::of;
use crate::world::*;
use application::ChangeProject;
use domain::limits::{HISTORY_ROW_BYTES, RETENTION_VERSIONS_DEFAULT};
use domain::{HistorySize, LayerMode, PolicyRules, Quotas, Retention, Version};

impl World {
    pub async fn set_bounds(&self, quotas: Quotas, retention: Option<Retention>) {
        let change =
            ChangeProject { name: project("p"), display_name: None, quotas: Some(quotas), retention };
        self.test.application.projects.change(&self.test.admin, change).await.expect("permitted");
    }

    async fn prune_now(&self) -> u64 {
        self.test.application.housekeeping.prune().await.expect("it is pruned")
    }

    fn retained_history(&self) -> HistorySize {
        self.test.node.state().usage(&project("p")).history
    }

    fn oldest_of(&self, key: &str) -> Version {
        self.test.node.state().oldest_retained(&config(key))
    }
}

#[tokio::test]
async fn the_default_retention_limits_the_number_of_versions() {
    let world = World::new().await;
    for n in 0..RETENTION_VERSIONS_DEFAULT + 5 {
        world.put("a", &n.to_string()).await;
    }
    assert_eq!(world.prune_now().await, 5);
    assert_eq!(world.oldest_of("a"), Version(6));
    assert_eq!(world.prune_now().await, 0);
}

#[tokio::test]
async fn the_size_of_pruned_versions_is_computed_exactly() {
    let world = World::new().await;
    let large = format!("\"{}\"", "x".repeat(998));
    world.put("a", &large).await;
    world.put("a", "1").await;
    world.put("a", "2").await;
    world.put("a", "3").await;
    assert_eq!(world.retained_history(), HistorySize { versions: 3, bytes: 1002 + 3 * HISTORY_ROW_BYTES });
    let retention = Retention { versions: Some(3), age_ms: None };
    world.set_bounds(Quotas::default(), Some(retention)).await;
    assert_eq!(world.prune_now().await, 1);
    assert_eq!(world.retained_history(), HistorySize { versions: 2, bytes: 2 + 2 * HISTORY_ROW_BYTES });
}

#[tokio::test]
async fn a_nearly_full_history_is_pruned_unless_the_project_set_a_retention() {
    let world = World::new().await;
    let quotas = Quotas { history_versions: Some(40), ..Quotas::default() };
    world.set_bounds(quotas, Some(Retention { versions: Some(1000), age_ms: None })).await;
    for n in 0..31 {
        world.put("a", &n.to_string()).await;
    }
    assert_eq!(
        (world.retained_history().versions, world.prune_now().await),
        (30, 0),
        "the retention of the project keeps them"
    );
    world.set_bounds(quotas, Some(Retention::default())).await;
    assert!(world.prune_now().await > 0);
    let kept = world.retained_history().versions;
    assert!((15..=21).contains(&kept), "{kept} of 40 are left");
    assert_eq!(world.prune_now().await, 0, "enough space now");
    // Writes never exhaust the quota.
    for n in 0..100 {
        world.put("a", &n.to_string()).await;
        world.prune_now().await;
    }
}

#[tokio::test]
async fn a_busy_environment_prunes_no_history_of_a_protected_one() {
    let world = World::new().await;
    world.set_bounds(Quotas { history_versions: Some(40), ..Quotas::default() }, None).await;
    for name in ["quiet", "busy"] {
        world.environment(name, None, false).await.expect("created");
        let policies = &world.test.application.policies;
        policies.set(&world.test.admin, environment(name), PolicyRules::default(), None).await.expect("set");
    }
    let write = async |name: &str, count: u32| {
        for n in 0..count {
            world.layer(name, "a", LayerMode::Replace, &n.to_string()).await.expect("within the quota");
            world.prune_now().await;
        }
    };
    let is_pruned = |name: &str| world.test.node.state().oldest_retained(&of(name, "a")) > Version(1);

    write("quiet", 10).await;
    write("default", 50).await;
    assert_eq!(["default", "quiet"].map(is_pruned), [true, false]);
    write("busy", 50).await;
    assert_eq!(["busy", "quiet"].map(is_pruned), [true, false]);
}
