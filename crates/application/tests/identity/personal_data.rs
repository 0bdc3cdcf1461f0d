//! The export and the erasure of a user's data.

use crate::world::*;
use application::ports::identity::{RoleScope, UserChange, UserStatus};
use domain::DisplayName;

#[tokio::test]
async fn the_address_of_a_change_waits_for_the_database() {
    let world = World::new().await;
    let root = world.ctx("root").await;
    let ctx = application::RequestContext { origin: from("2001:db8::7").origin, ..root };
    world.id.store.set_unavailable(true);
    world
        .test
        .application
        .projects
        .create(&ctx, project("c"), DisplayName::default())
        .await
        .expect("created");
    world.identity().audit.flush().await.expect_err("no database");
    world.id.store.set_unavailable(false);
    world.identity().projector.run().await.expect("copied");
    assert_eq!(world.audited("project.create").await[0].record.address, "");
    assert_eq!(world.identity().audit.verify(&ctx).await.expect("read").first_bad, None);
    world.identity().audit.flush().await.expect("stored");
    assert_eq!(world.audited("project.create").await[0].record.address, "2001:db8::7");
}

#[tokio::test]
async fn an_export_has_each_record_once_and_no_address_of_others() {
    let world = World::new().await;
    let users = &world.identity().users;
    let (ann, ctx) = world.member("ann", "viewer", in_project("a")).await;
    users.reset_password(&world.ctx("root").await, &ann.id).await.expect("issued");
    let first = users.export(&ctx, None, None, 2).await.expect("a page").audit;
    let rest = users.export(&ctx, None, first.next, 100).await.expect("a page").audit;
    let all = first
        .items
        .iter()
        .chain(&rest.items)
        .map(|entry| (&*entry.record.action, entry.record.address.as_str()));
    assert_eq!(
        all.collect::<Vec<_>>(),
        [("user.reset_password", ""), ("auth.login", "192.0.2.7"), ("user.create", "")]
    );
}

#[tokio::test]
async fn an_erasure_is_by_another_user_and_can_be_repeated_but_not_undone() {
    let world = World::new().await;
    let users = &world.identity().users;
    let (ann, own) = world.member("ann", "platform-admin", RoleScope::Platform).await;
    assert_eq!(refused(users.erase(&own, &ann.id, false).await), "Invalid");
    let root = world.ctx("root").await;
    for revoke_keys in [false, true] {
        users.erase(&root, &ann.id, revoke_keys).await.expect("erased");
    }
    let change = UserChange { status: Some(UserStatus::Active), ..UserChange::default() };
    assert_eq!(refused(users.change(&root, &ann.id, change, false).await), "Invalid");
    let addresses: Vec<_> =
        world.audited("auth.login").await.into_iter().map(|entry| entry.record.address).collect();
    assert_eq!(addresses, ["192.0.2.7", ""], "another user keeps the same address");
}
