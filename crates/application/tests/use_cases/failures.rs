//! When a port fails, the use case reports an error and makes no false claim about the outcome.

use crate::world::*;
use application::ports::{Consistency, Freshness};
use application::testing::InjectedFault;
use application::{Error, Moment};
use domain::{BindingChange, Precondition, Revision};

#[tokio::test]
async fn each_failure_of_a_write_has_its_own_error() {
    let world = World::new().await;
    let put = |key: &'static str| world.put_with(key, "1", BindingChange::Keep, Precondition::Absent);
    world.test.node.set_fault(Some(InjectedFault::NoLeader));
    assert!(matches!(put("a").await, Err(Error::NoLeader)));
    world.test.node.set_fault(Some(InjectedFault::Overloaded));
    assert!(matches!(put("a").await, Err(Error::Overloaded(_))));
    world.test.node.set_fault(Some(InjectedFault::OutcomeUnknownLost));
    assert!(matches!(put("a").await, Err(Error::OutcomeUnknown)));
    assert!(world.test.node.state().config(&config("a")).is_none());
    let before = world.test.node.proposals();
    world.test.node.set_fault(Some(InjectedFault::OutcomeUnknownApplied));
    assert!(matches!(put("a").await, Err(Error::OutcomeUnknown)));
    assert_eq!(world.test.node.proposals() - before, 1, "a change whose outcome is unknown is not repeated");
    assert!(world.test.node.state().config(&config("a")).is_some());
}

#[tokio::test]
async fn each_failure_of_a_read_has_its_own_error() {
    let world = World::new().await;
    let revision = world.put("a", "1").await;
    let configs = &world.test.application.configs;
    let admin = &world.test.admin;
    let get = |consistency, min: Option<u64>| {
        let freshness = Freshness { consistency, min_revision: min.map(Revision) };
        async move { configs.get(admin, &config("a"), Moment::Now, freshness).await }
    };
    assert!(get(Consistency::Stale, Some(revision.0)).await.is_ok());
    let behind = get(Consistency::Stale, Some(revision.0 + 5)).await;
    assert!(matches!(behind, Err(Error::Behind { at, wanted }) if at == revision && wanted.0 == at.0 + 5));
    world.test.node.set_fault(Some(InjectedFault::NoLeader));
    assert!(matches!(get(Consistency::Linearizable, None).await, Err(Error::NoLeader)));
    let stale = get(Consistency::Stale, None).await.expect("stale reads still work");
    assert_eq!(stale.stale_for_ms, Some(0));
    let either = get(Consistency::LinearizableOrStale, None).await.expect("a stale read");
    assert_eq!(either.stale_for_ms, Some(0));
    assert!(world.test.application.cluster.status(&world.test.admin).await.is_ok(), "also without a leader");
    world.test.node.set_fault(None);
    let either = get(Consistency::LinearizableOrStale, None).await.expect("a linearizable read");
    assert_eq!(either.stale_for_ms, None);
    world.test.node.archive().set_broken(true);
    assert!(matches!(get(Consistency::Linearizable, None).await, Err(Error::Internal(_))));
}
