//! E-mail addresses in place of ids: who can resolve which, and what the audit does with them.

use crate::world::*;
use application::identity::{PutRole, StreamStart};
use application::ports::identity::AuditQuery;
use domain::Permission;

#[tokio::test]
async fn an_address_is_resolved_only_for_those_who_can_see_it() {
    let world = World::new().await;
    let lister = PutRole {
        name: role("lister"),
        description: String::new(),
        permissions: [Permission::MemberRead].into(),
    };
    world.identity().roles.put(&world.test.admin, lister).await.expect("permitted");
    let (ann, admin) = world.member("ann", "admin", in_project("a")).await;
    let (_, lister) = world.member("lea", "lister", in_project("a")).await;
    let (bob, editor) = world.member("bob", "editor", in_project("b")).await;
    let find = async |ctx, place, name| {
        world.identity().emails.user_id(ctx, Some(&project(place)), &email(name)).await
    };

    assert_eq!(find(&admin, "a", "bob").await.expect("a future member"), bob.id);
    assert_eq!(find(&lister, "a", "ann").await.expect("a member"), ann.id);
    assert_eq!(refused(find(&lister, "a", "bob").await), "NotFound");
    assert_eq!(refused(find(&admin, "a", "nobody").await), "NotFound");
    assert_eq!(refused(find(&admin, "b", "bob").await), "Forbidden");
    assert_eq!(refused(find(&editor, "b", "ann").await), "Forbidden");
}

#[tokio::test]
async fn an_audit_search_resolves_or_refuses_its_actor() {
    let world = World::new().await;
    let (ann, _) = world.member("ann", "admin", in_project("a")).await;
    let audit = &world.identity().audit;
    let by = |actor: &str| AuditQuery { actor: Some(actor.to_owned()), ..AuditQuery::default() };
    let search = async |actor: &str| audit.search(&world.test.admin, by(actor), None, 10).await;

    let expected = search(&format!("user:{}", ann.id)).await.expect("an actor").items;
    assert!(!expected.is_empty());
    assert_eq!(search("Ann@example.org").await.expect("an address").items, expected);
    let events = audit.events(&world.test.admin, by("ann@example.org"), StreamStart::Oldest).await;
    assert_eq!(events.expect("an address").records.len(), expected.len());
    assert_eq!(refused(search("nobody@example.org").await), "NotFound");
    assert_eq!(refused(search(ann.id.as_str()).await), "Invalid");
}
