//! Changes of rights reach the replicated state, even after a failure.

use crate::world::*;
use application::ports::identity::{Observation, Subject};
use application::testing::InjectedFault;
use domain::UserId;

#[tokio::test]
async fn without_a_leader_epochs_stay_in_the_outbox() {
    let world = World::new().await;
    let (ann, ctx) = world.member("ann", "viewer", in_project("a")).await;
    let epoch = world.epoch(&ann.id);
    let root = world.ctx("root").await;
    world.test.node.set_fault(Some(InjectedFault::NoLeader));
    world.identity().users.deactivate(&root, &ann.id, false).await.expect("the change is stored");
    assert_eq!(world.epoch(&ann.id), epoch, "the epoch is not raised yet");
    assert_eq!(world.id.ports.outbox.pending(10).await.expect("the outbox").len(), 1);
    assert_eq!(refused(world.identity().epochs.drain().await), "NoLeader");
    assert!(world.id.observed.count(Observation::EpochsPending(1)) > 0);
    world.test.node.set_fault(None);
    world.identity().account.me(&ctx).await.expect("the old epoch is in force");
    assert_eq!(world.identity().epochs.drain().await.expect("epochs are raised"), 1);
    assert_eq!(refused(world.identity().account.me(&ctx).await), "Unauthenticated");
    assert!(world.id.ports.outbox.pending(10).await.expect("the outbox").is_empty());
    assert_eq!(world.identity().epochs.drain().await.expect("the outbox is empty"), 0);
}

#[tokio::test]
async fn epochs_with_an_unknown_outcome_are_raised_again() {
    let world = World::new().await;
    let (ann, _) = world.member("ann", "viewer", in_project("a")).await;
    let before = world.epoch(&ann.id);
    for fault in [InjectedFault::OutcomeUnknownApplied, InjectedFault::OutcomeUnknownLost] {
        world.test.node.set_fault(Some(fault));
        world
            .identity()
            .users
            .revoke_sessions(&world.test.admin, &ann.id, None)
            .await
            .expect("the sessions end");
        world.test.node.set_fault(None);
        world.signed("ann").await;
    }
    assert_eq!(world.identity().epochs.drain().await.expect("epochs are raised"), 1);
    assert!(world.epoch(&ann.id) > before);
    assert!(world.id.ports.outbox.pending(10).await.expect("the outbox").is_empty());
}

#[tokio::test]
async fn without_a_leader_rights_are_read_from_the_database() {
    let world = World::new().await;
    let (ann, ctx) =
        world.member("ann", "platform-admin", application::ports::identity::RoleScope::Platform).await;
    let bob = world.new_user("bob").await;
    world.test.node.set_fault(Some(InjectedFault::NoLeader));
    world.give(&ctx, &bob.id, "viewer", in_project("a")).await.expect("the role is in force");
    // Revoke the role while the cluster has no leader.
    let scope = application::ports::identity::RoleScope::Platform;
    world
        .identity()
        .members
        .delete(&world.test.admin, &scope, &Subject::User(ann.id.clone()))
        .await
        .expect("permitted");
    assert_eq!(refused(world.give(&ctx, &bob.id, "editor", in_project("a")).await), "Forbidden");
    world.id.ports.sessions.end_all(&ann.id, None).await.expect("ended");
    assert_eq!(refused(world.identity().account.me(&ctx).await), "Unauthenticated");
}

#[tokio::test]
async fn epochs_are_raised_in_batches() {
    let world = World::new().await;
    let off = application::ports::identity::UserChange {
        status: Some(application::ports::identity::UserStatus::Deactivated),
        ..Default::default()
    };
    let mut ids = Vec::new();
    for n in 0..1100 {
        let id = UserId::parse(&format!("many-{n}")).expect("an id");
        let new = application::ports::identity::NewUser {
            id: id.clone(),
            email: email(&format!("many-{n}")),
            name: label("many"),
            password: None,
            identity: None,
            second_factor_required: false,
            at: world.now(),
        };
        world.id.ports.users.create(&new).await.expect("created");
        world.id.ports.users.change(&id, &off, world.now()).await.expect("deactivated");
        ids.push(id);
    }
    assert_eq!(world.identity().epochs.drain().await.expect("epochs are raised"), 1000);
    assert_eq!(world.identity().epochs.drain().await.expect("epochs are raised"), 100);
    let state = world.test.node.state();
    assert!(ids.iter().all(|id| state.epoch(id).0 == 1));
}
