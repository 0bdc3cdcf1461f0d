//! An administrator shuts a user out while the identity database is unavailable.

use crate::world::*;
use application::ports::identity::AuditQuery;

#[tokio::test]
async fn a_lock_needs_no_database_and_outlasts_its_return() {
    let world = World::new().await;
    let admin = &world.test.admin;
    let identity = world.identity();
    let (ann, ctx) = world.member("ann", "admin", in_project("a")).await;
    let tried = world.signed("ann").await;
    let kept = world.signed("ann").await;
    let query = AuditQuery { project: Some("a".to_owned()), ..AuditQuery::default() };
    identity.audit.search(&ctx, query.clone(), None, 1).await.expect("permitted");

    world.id.store.set_unavailable(true);
    identity.users.lock(admin, &ann.id).await.expect("locked");
    world.id.store.set_unavailable(false);

    identity.audit.search(&ctx, query, None, 1).await.expect_err("the token is outdated");
    assert_eq!(refused(identity.sign_in.refresh(&caller(), refresh(&tried.refresh)).await), "SessionOver");
    assert_eq!(refused(identity.sign_in.login(&caller(), login("ann", PASSWORD)).await), "UserLocked");
    assert_eq!(identity.users.locked(admin, None, 10).await.expect("a page").items[0].id, ann.id);

    identity.users.confirm(admin, &ann.id).await.expect("unlocked");
    assert_eq!(refused(identity.sign_in.refresh(&caller(), refresh(&kept.refresh)).await), "SessionOver");
    world.signed("ann").await;
}

#[tokio::test]
async fn only_another_administrator_of_the_platform_locks_a_user() {
    let world = World::new().await;
    let users = &world.identity().users;
    let (_, ann) = world.member("ann", "admin", in_project("a")).await;
    let root = world.ctx("root").await;
    let domain::Actor::User(id) = &root.actor else { panic!("root is a user") };

    assert_eq!(refused(users.lock(&ann, id).await), "Forbidden");
    assert_eq!(refused(users.lock(&root, id).await), "Invalid");
    assert!(!world.test.node.state().has_user_lock(id));
}
