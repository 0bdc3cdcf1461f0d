//! An identity database that is older than the cluster revives nobody, and no other database locks anybody.

use crate::world::*;
use application::Error;
use application::identity::*;
use application::ports::identity::{RoleScope, Subject};
use application::testing::InjectedFault;
use domain::{ClusterId, Digest, NewApiKey, Restore};
use std::collections::BTreeSet;

async fn sign_in(identity: &Identity, name: &str) -> Result<SignInResult, Error> {
    identity.sign_in.login(&caller(), login(name, PASSWORD)).await
}

async fn locked(world: &World) -> Vec<String> {
    let page = world.identity().users.locked(&world.test.admin, None, 100).await.expect("permitted");
    page.items.iter().map(|user| user.name.as_str().to_owned()).collect()
}

#[tokio::test]
async fn the_first_sign_in_after_a_restore_is_refused_until_the_user_is_confirmed() {
    let world = World::new().await;
    let admin = &world.test.admin;
    let users = &world.identity().users;
    let (ann, _) = world.member("ann", "admin", in_project("a")).await;
    let (_, helper) = world.member("cy", "viewer", in_project("a")).await;
    let dump = world.id.store.dump();
    world.give(admin, &ann.id, "viewer", in_project("a")).await.expect("permitted");
    world.id.store.restore(&dump);
    assert_eq!(refused(sign_in(world.identity(), "ann").await), "UserLocked");
    assert_eq!(locked(&world).await, ["ann"]);
    assert_eq!(world.audited("database.older").await.len(), 1);
    assert_eq!(world.audited("user.lock").await[0].record.resource, ann.id.as_str());
    assert_eq!(refused(users.confirm(&helper, &ann.id).await), "Forbidden");

    world.give(admin, &ann.id, "viewer", in_project("a")).await.expect("permitted");
    assert_eq!(refused(sign_in(world.identity(), "ann").await), "UserLocked", "a change is no confirmation");
    let root = world.ctx("root").await;
    for _ in 0..2 {
        users.confirm(&root, &ann.id).await.expect("permitted");
    }
    assert_eq!(world.audited("user.confirm").await.len(), 1);
    world.signed("ann").await;

    world.id.store.restore(&dump);
    assert_eq!(locked(&world).await, ["ann"], "the same dump again");
}

#[tokio::test]
async fn changes_after_a_restore_do_not_hide_it() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let bob = world.new_user("bob").await;
    let dump = world.id.store.dump();
    world.identity().users.deactivate(&world.test.admin, &ann.id, false).await.expect("permitted");
    world.id.store.restore(&dump);
    for _ in 0..3 {
        world.identity().epochs.raise(std::slice::from_ref(&bob.id)).await.expect("raised");
    }
    assert_eq!(locked(&world).await, ["ann"]);
}

#[tokio::test]
async fn neither_a_session_nor_a_valid_token_brings_rights_back() {
    let world = World::new().await;
    let (ann, _) = world.member("ann", "platform-admin", RoleScope::Platform).await;
    let revoked = world.signed("ann").await;
    let dump = world.id.store.dump();
    world.identity().users.revoke_sessions(&world.test.admin, &ann.id, None).await.expect("permitted");
    let strong = world.ctx("ann").await;
    world.id.store.restore(&dump);
    assert_eq!(refused(world.identity().users.confirm(&strong, &ann.id).await), "Unauthenticated");

    let subject = Subject::User(ann.id.clone());
    world.identity().users.confirm(&world.test.admin, &ann.id).await.expect("permitted");
    world
        .identity()
        .members
        .delete(&world.test.admin, &RoleScope::Platform, &subject)
        .await
        .expect("permitted");
    let weak = world.signed("ann").await;
    world.id.store.restore(&dump);
    let refreshed = world.identity().sign_in.refresh(&caller(), refresh(&revoked.refresh)).await;
    assert_eq!(refused(refreshed), "SessionOver");

    // The rights in a token are looked up again after a while.
    world.id.store.restore(&dump);
    world.test.clock.advance(i64::try_from(rules().roles_fresh.as_millis()).expect("minutes"));
    let ctx = world.with_token(&weak).await.expect("the token has not expired");
    assert!(ctx.user_rights.expect("a user").grants.is_empty());
}

#[tokio::test]
async fn a_revoked_invitation_stays_revoked() {
    let world = World::new().await;
    let admin = &world.test.admin;
    let invitations = &world.identity().invitations;
    let invited = invitations.create(admin, CreateInvitation { email: email("eve"), role: None }).await;
    let invited = invited.expect("permitted");
    let dump = world.id.store.dump();
    invitations.revoke(admin, &invited.invitation.token).await.expect("permitted");
    world.id.store.restore(&dump);
    let request = Register {
        email: email("eve"),
        name: label("eve"),
        password: PASSWORD.into(),
        invitation: Some(invited.token),
    };
    assert_eq!(refused(world.identity().sign_in.register(&caller(), request).await), "RegistrationClosed");
}

#[tokio::test]
async fn a_node_that_cannot_compare_issues_no_token() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    world.test.node.set_fault(Some(InjectedFault::NoLeader));
    sign_in(world.identity(), "ann").await.expect("the database has not gone back");
    world.test.node.set_fault(None);
    let dump = world.id.store.dump();
    world.test.node.freeze_stale_views();
    world.identity().users.deactivate(&world.test.admin, &ann.id, false).await.expect("permitted");
    world.id.store.restore(&dump);
    world.test.node.set_fault(Some(InjectedFault::NoLeader));
    let restarted = Identity::new(&world.test.ports, world.id.ports.clone(), rules());
    for node in [world.identity(), &*restarted] {
        assert_eq!(refused(sign_in(node, "ann").await), "NoLeader");
    }
    world.test.node.set_fault(None);
    assert_eq!(refused(sign_in(&restarted, "ann").await), "UserLocked");
}

#[tokio::test]
async fn lost_audit_records_are_reported_once() {
    let world = World::new().await;
    let dump = world.id.store.dump();
    world.signed("root").await;
    world.identity().pruner.prune().await.expect("anchors the audit");
    world.identity().locks.watch().await.expect("compared");
    assert!(world.audited("database.older").await.is_empty());
    world.id.store.restore(&dump);
    for _ in 0..2 {
        world.identity().locks.watch().await.expect("compared");
    }
    assert_eq!(world.audited("database.older").await.len(), 1);
    assert!(locked(&world).await.is_empty());
}

#[tokio::test]
async fn failed_proposals_and_a_restore_of_the_cluster_lock_nobody() {
    let world = World::new().await;
    let (ann, _) = world.member("ann", "viewer", in_project("a")).await;
    let backup = world.test.node.state();
    for fault in [Some(InjectedFault::OutcomeUnknownApplied), Some(InjectedFault::OutcomeUnknownLost), None] {
        world.test.node.set_fault(fault);
        world.give(&world.test.admin, &ann.id, "editor", in_project("a")).await.expect("stored");
        world.signed("ann").await;
    }
    let admin_key = NewApiKey {
        id: domain::ApiKeyId::parse("new").expect("an id"),
        name: label("new"),
        hash: Digest::of(&[b"another secret"]),
        prefix: String::new(),
        permissions: BTreeSet::new(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let cluster_id = ClusterId::parse("restored").expect("an id");
    let at = world.now();
    world.test.node.restore(
        backup,
        &Restore {
            cluster_id,
            admin_key,
            at,
            request_id: domain::RequestId::parse("restore").expect("an id"),
            invalid: Vec::new(),
            revocations: domain::LostRevocations::default(),
        },
    );
    world.identity().locks.watch().await.expect("compared");
    world.signed("ann").await;
    assert!(locked(&world).await.is_empty() && world.audited("database.older").await.is_empty());
}

#[tokio::test]
async fn erased_users_are_erased_again_whether_the_copy_has_them_active_or_not() {
    let world = World::new().await;
    let admin = &world.test.admin;
    let users = &world.identity().users;
    let ann = world.new_user("ann").await;
    let bob = world.new_user("bob").await;
    users.deactivate(admin, &bob.id, false).await.expect("permitted");
    let dump = world.id.store.dump();
    let later = world.new_user("cy").await;
    for user in [&ann, &bob, &later] {
        users.erase(admin, &user.id, false).await.expect("permitted");
    }

    world.id.store.restore(&dump);
    assert_eq!(refused(users.confirm(admin, &ann.id).await), "Invalid");
    sign_in(world.identity(), "ann").await.expect_err("erased");
    assert!(locked(&world).await.is_empty());
    for user in [&ann, &bob] {
        assert_eq!(users.get(admin, &user.id).await.expect("the id stays").name.as_str(), "Erased user");
    }
    let records = world.audited("user.erase").await;
    assert_eq!(records.iter().map(|stored| &*stored.record.actor).collect::<Vec<_>>(), ["system", "system"]);
}
