//! The rights in tokens, and how soon a change of rights takes effect.

use crate::world::*;
use application::identity::*;
use application::ports::Freshness;
use application::ports::identity::{RoleScope, Subject, UserChange};
use application::testing::identity::TOKEN_GRANTS_MAX;
use domain::{DisplayName, EnvironmentId, EnvironmentName, Permission};
use std::time::Duration;

#[tokio::test]
async fn tokens_from_before_a_change_of_roles_are_refused() {
    let world = World::new().await;
    let (ann, viewer) = world.member("ann", "viewer", in_project("a")).await;
    let projects = &world.test.application.projects;
    projects.get(&viewer, &project("a"), Freshness::LINEARIZABLE).await.expect("a viewer reads");
    let new = EnvironmentId { project: project("a"), name: EnvironmentName::parse("new").expect("a name") };
    assert_eq!(refused(projects.create_environment(&viewer, new.clone()).await), "Rejected");
    world.give(&world.test.admin, &ann.id, "admin", in_project("a")).await.expect("permitted");
    let get = projects.get(&viewer, &project("a"), Freshness::LINEARIZABLE).await;
    assert_eq!(refused(get), "Unauthenticated", "the next request with the old token");
    assert_eq!(refused(projects.create_environment(&viewer, new.clone()).await), "Rejected");
    let admin = world.ctx("ann").await;
    projects.create_environment(&admin, new).await.expect("an administrator of the project");
    world
        .identity()
        .members
        .delete(&world.test.admin, &in_project("a"), &Subject::User(ann.id))
        .await
        .expect("permitted");
    let get = projects.get(&admin, &project("a"), Freshness::STALE).await;
    assert_eq!(refused(get), "Unauthenticated");
    let nobody = world.ctx("ann").await;
    let get = projects.get(&nobody, &project("a"), Freshness::LINEARIZABLE).await;
    assert_eq!(refused(get), "Forbidden");
}

#[tokio::test]
async fn deactivation_takes_effect_at_once_and_retains_the_user() {
    let world = World::new().await;
    let (ann, ctx) = world.member("ann", "viewer", in_project("a")).await;
    world.identity().users.deactivate(&world.test.admin, &ann.id, false).await.expect("permitted");
    assert_eq!(refused(world.identity().account.me(&ctx).await), "Unauthenticated");
    assert!(world.sessions(&ann.id).await.is_empty());
    let kept = world.identity().users.get(&world.test.admin, &ann.id).await.expect("still exists");
    assert_eq!(kept.email, email("ann"));
    assert_eq!(world.audited("user.deactivate").await.len(), 1);
}

#[tokio::test]
async fn outdated_rights_in_a_token_are_looked_up_again() {
    let world = World::new().await;
    let (ann, _) = world.member("ann", "viewer", in_project("a")).await;
    let signed = world.signed("ann").await;
    // Granting the role directly in the store does not raise the user's epoch. So the new role is noticed only when the
    // rights in the token are too old and are looked up again.
    let binding = application::ports::identity::RoleBinding {
        subject: Subject::User(ann.id.clone()),
        role: role("editor"),
        scope: in_project("b"),
        environments: None,
        key_prefixes: None,
        granted_by: domain::Actor::System,
        granted_at: world.now(),
    };
    world.id.ports.roles.bind(&binding).await.expect("bound");
    world.test.clock.advance(10 * 60 * 1000 - 1);
    let grants = |ctx: &application::RequestContext| ctx.user_rights.as_ref().expect("a user").grants.len();
    assert_eq!(grants(&world.with_token(&signed).await.expect("valid")), 1);
    world.test.clock.advance(1);
    assert_eq!(grants(&world.with_token(&signed).await.expect("valid")), 2);
    // The result is cached, so the database is not queried for each request.
    world.id.store.set_unavailable(true);
    assert_eq!(grants(&world.with_token(&signed).await.expect("the cached grants")), 2);
    world.id.store.set_unavailable(false);
    world.test.clock.advance(5 * 60 * 1000);
    assert_eq!(refused(world.with_token(&signed).await), "Unauthenticated", "tokens end after 15 minutes");
    let nonsense = world.identity().sign_in.authenticate("nonsense").await;
    assert_eq!(refused(nonsense), "Unauthenticated");
    let fresh = world.signed("ann").await;
    world.test.clock.advance(10 * 60 * 1000);
    world.id.store.set_unavailable(true);
    assert_eq!(refused(world.with_token(&fresh).await), "IdentityUnavailable");
}

#[tokio::test]
async fn a_request_with_an_expired_token_is_refused() {
    let world = World::new().await;
    let (_, ctx) = world.member("ann", "viewer", in_project("a")).await;
    world.test.clock.advance(15 * 60 * 1000);
    assert_eq!(refused(world.identity().account.me(&ctx).await), "Unauthenticated");
}

#[tokio::test]
async fn a_token_never_outlives_its_session() {
    let world = World::with(IdentityRules { session_max: Duration::from_mins(20), ..rules() }).await;
    world.new_user("ann").await;
    let signed = world.signed("ann").await;
    assert_eq!(signed.expires_in_s, 900);
    world.test.clock.advance(15 * 60 * 1000);
    let caller = caller();
    let refreshed = world
        .identity()
        .sign_in
        .refresh(&caller, refresh(&signed.refresh))
        .await
        .expect("the session continues");
    assert_eq!(refreshed.expires_in_s, 300, "no longer than the session");
    let ctx = world.with_token(&refreshed).await.expect("valid");
    assert_eq!(ctx.expires_at, Some(refreshed.session.ends_at));
    world.test.clock.advance(5 * 60 * 1000);
    assert_eq!(refused(world.with_token(&refreshed).await), "Unauthenticated");
}

#[tokio::test]
async fn grants_beyond_the_limit_of_a_token_are_looked_up() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    for n in 0..TOKEN_GRANTS_MAX + 10 {
        let name = project(&format!("many-{n}"));
        let created =
            world.test.application.projects.create(&world.test.admin, name.clone(), DisplayName::default());
        created.await.expect("created");
        world.give(&world.test.admin, &ann.id, "viewer", RoleScope::Project(name)).await.expect("permitted");
    }
    let ctx = world.ctx("ann").await;
    assert_eq!(ctx.user_rights.as_ref().expect("a user").grants.len(), TOKEN_GRANTS_MAX + 10);
    let last = project(&format!("many-{}", TOKEN_GRANTS_MAX + 9));
    world
        .test
        .application
        .projects
        .get(&ctx, &last, Freshness::STALE)
        .await
        .expect("each project is visible to the user");
    // The rights are cached for ten minutes. After that, the lookup needs the database.
    let signed = world.signed("ann").await;
    world.id.store.set_unavailable(true);
    world.with_token(&signed).await.expect("looked up a moment ago");
    world.test.clock.advance(11 * 60_000);
    assert_eq!(refused(world.with_token(&signed).await), "IdentityUnavailable");
    world.id.store.set_unavailable(false);
    world.give(&world.test.admin, &ann.id, "platform-admin", RoleScope::Platform).await.expect("permitted");
    let ctx = world.ctx("ann").await;
    assert_eq!(ctx.user_rights.as_ref().expect("a user").grants.len(), 1, "one grant that covers all others");
}

#[tokio::test]
async fn managing_users_is_limited_to_the_rights_of_the_caller() {
    let world = World::new().await;
    let request = PutRole {
        name: role("user-admin"),
        description: String::new(),
        permissions: [
            Permission::UserRead,
            Permission::UserWrite,
            Permission::MemberWrite,
            Permission::MemberRead,
        ]
        .into(),
    };
    world.identity().roles.put(&world.test.admin, request).await.expect("permitted");
    let (_, helper) = world.member("helper", "user-admin", RoleScope::Platform).await;
    let (boss, _) = world.member("boss", "platform-admin", RoleScope::Platform).await;
    let ann = world.new_user("ann").await;
    let users = &world.identity().users;
    // A caller that changes a user's address or password can take over the account.
    let change = UserChange { email: Some(email("mine")), ..UserChange::default() };
    assert_eq!(refused(users.change(&helper, &boss.id, change.clone(), false).await), "BeyondOwnRights");
    assert_eq!(refused(users.reset_password(&helper, &boss.id).await), "BeyondOwnRights");
    assert_eq!(refused(users.deactivate(&helper, &boss.id, false).await), "BeyondOwnRights");
    assert_eq!(refused(users.revoke_sessions(&helper, &boss.id, None).await), "BeyondOwnRights");
    let factors = &world.identity().factors;
    assert_eq!(refused(factors.remove_of(&helper, &boss.id).await), "BeyondOwnRights");
    users.change(&helper, &ann.id, change, false).await.expect("no further rights");
    let given = world.give(&helper, &ann.id, "platform-admin", RoleScope::Platform).await;
    assert_eq!(refused(given), "BeyondOwnRights");
    let given = world.give(&helper, &boss.id, "user-admin", RoleScope::Platform).await;
    assert_eq!(refused(given), "BeyondOwnRights", "revoking a role of a user with more rights");
    let taken =
        world.identity().members.delete(&helper, &RoleScope::Platform, &Subject::User(boss.id.clone())).await;
    assert_eq!(refused(taken), "BeyondOwnRights");
    let invite = CreateInvitation { email: email("x"), role: Some((role("admin"), in_project("a"))) };
    assert_eq!(refused(world.identity().invitations.create(&helper, invite).await), "BeyondOwnRights");
    world
        .give(&helper, &ann.id, "user-admin", RoleScope::Platform)
        .await
        .expect("a role that the helper has");

    // Reactivation gives a user the old rights back, so the caller must have those rights too.
    users.deactivate(&world.test.admin, &boss.id, false).await.expect("permitted");
    let back = UserChange {
        status: Some(application::ports::identity::UserStatus::Active),
        ..UserChange::default()
    };
    assert_eq!(refused(users.change(&helper, &boss.id, back.clone(), false).await), "BeyondOwnRights");
    users.change(&world.test.admin, &boss.id, back, false).await.expect("permitted");
}

#[tokio::test]
async fn a_custom_role_needs_an_author_with_its_permissions() {
    let world = World::new().await;
    let make = |name: &str, permissions: &[Permission]| PutRole {
        name: role(name),
        description: "for tests".to_owned(),
        permissions: permissions.iter().copied().collect(),
    };
    let roles = &world.identity().roles;
    let key = &world.test.admin;
    for bad in [make("admin", &[Permission::DocumentRead]), make("none", &[])] {
        assert_eq!(refused(roles.put(key, bad).await), "Invalid");
    }
    let maker = [Permission::RoleRead, Permission::RoleWrite];
    let more = [Permission::DocumentWrite];
    roles.put(key, make("maker", &maker)).await.expect("permitted");
    roles.put(key, make("writer", &more)).await.expect("permitted");
    let (_, ctx) = world.member("ann", "maker", RoleScope::Platform).await;
    roles.put(&ctx, make("reader", &[Permission::RoleRead])).await.expect("within the caller's own rights");
    assert_eq!(refused(roles.put(&ctx, make("reader", &more)).await), "BeyondOwnRights");
    assert_eq!(refused(roles.put(&ctx, make("writer", &maker)).await), "BeyondOwnRights");
    assert_eq!(refused(roles.delete(&ctx, &role("writer")).await), "BeyondOwnRights");
    roles.delete(&ctx, &role("reader")).await.expect("within the caller's own rights");
    assert_eq!(refused(roles.get(&ctx, &role("reader")).await), "NotFound");
    // A change to a role takes effect immediately for the users who have it.
    roles.put(key, make("maker", &[Permission::RoleRead])).await.expect("permitted");
    assert_eq!(refused(roles.list(&ctx).await), "Unauthenticated");
    let ctx = world.ctx("ann").await;
    roles.list(&ctx).await.expect("reads are still permitted");
    assert_eq!(refused(roles.put(&ctx, make("reader", &[Permission::RoleRead])).await), "Forbidden");
}

#[tokio::test]
async fn dry_runs_are_refused() {
    let world = World::new().await;
    let mut ctx = world.ctx("root").await;
    ctx.dry_run = true;
    let request =
        CreateUser { email: email("ann"), name: label("ann"), password: None, second_factor_required: false };
    assert_eq!(refused(world.identity().users.create(&ctx, request).await), "Invalid");
    assert_eq!(refused(world.identity().account.end_all(&ctx, false).await), "Invalid");
    assert_eq!(refused(world.identity().sign_in.logout(&ctx).await), "Invalid");
    assert_eq!(refused(world.identity().factors.begin(&ctx, Some(&PASSWORD.into())).await), "Invalid");
}
