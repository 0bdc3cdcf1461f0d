//! Tokens that are redeemed later: invitations and password resets.

use crate::world::*;
use application::identity::*;
use application::ports::identity::{RoleScope, UserChange, UserStatus};
use application::{CreateApiKey, Error, RequestContext};
use domain::{Actor, BuiltInRole, KeyLabel, Permission};
use secrecy::SecretString;

async fn invited(
    world: &World,
    ctx: &RequestContext,
    name: &str,
    to: Option<(&str, RoleScope)>,
) -> SecretString {
    let role = to.map(|(name, scope)| (role(name), scope));
    let invited =
        world.identity().invitations.create(ctx, CreateInvitation { email: email(name), role }).await;
    invited.expect("permitted").token
}

async fn register(world: &World, name: &str, token: &SecretString) -> Result<(), Error> {
    let request = Register {
        email: email(name),
        name: label(name),
        password: PASSWORD.into(),
        invitation: Some(token.clone()),
    };
    world.identity().sign_in.register(&caller(), request).await.map(drop)
}

#[tokio::test]
async fn an_invitation_is_valid_while_its_issuer_may_grant_the_role() {
    let world = World::new().await;
    let (ann, of_a) = world.member("ann", "admin", in_project("a")).await;
    let token = invited(&world, &of_a, "bob", Some(("editor", in_project("a")))).await;
    let key = &world.test.admin;
    world.give(key, &ann.id, "viewer", in_project("a")).await.expect("permitted");
    assert_eq!(refused(register(&world, "bob", &token).await), "RegistrationClosed");
    world.give(key, &ann.id, "admin", in_project("a")).await.expect("permitted");
    register(&world, "bob", &token).await.expect("permitted again");

    let (helper, ctx) = world.member("helper", "platform-admin", RoleScope::Platform).await;
    let bare = invited(&world, &ctx, "cid", None).await;
    let into = invited(&world, &ctx, "dan", Some(("viewer", in_project("b")))).await;
    let change = |status| UserChange { status: Some(status), ..UserChange::default() };
    let users = &world.identity().users;
    let invitations = &world.identity().invitations;
    users.change(key, &helper.id, change(UserStatus::Deactivated), false).await.expect("permitted");
    assert!(invitations.list(key).await.expect("permitted").is_empty());
    users.change(key, &helper.id, change(UserStatus::Active), false).await.expect("permitted");
    for (name, token) in [("cid", &bare), ("dan", &into)] {
        assert_eq!(refused(register(&world, name, token).await), "RegistrationClosed", "{name}");
    }
    assert_eq!(&*world.audited("auth.register").await[0].record.actor, "anonymous");
}

#[tokio::test]
async fn an_invitation_without_a_role_needs_an_issuer_with_the_right_to_invite() {
    let world = World::new().await;
    let (helper, ctx) = world.member("helper", "platform-admin", RoleScope::Platform).await;
    let bare = invited(&world, &ctx, "cid", None).await;
    let mine = application::ports::identity::Subject::User(helper.id.clone());
    let key = &world.test.admin;
    world
        .identity()
        .members
        .delete(key, &RoleScope::Platform, &mine)
        .await
        .expect("root remains an administrator");
    assert_eq!(refused(register(&world, "cid", &bare).await), "RegistrationClosed");
}

#[tokio::test]
async fn an_invitation_of_an_api_key_ends_with_the_key_or_its_leaked_secret() {
    let world = World::new().await;
    let access = &world.test.application.access;
    let mut permissions = BuiltInRole::Viewer.permissions();
    permissions.extend([Permission::MemberRead, Permission::MemberWrite]);
    let request = CreateApiKey {
        project: project("a"),
        name: KeyLabel::parse("inviter").expect("a label"),
        permissions,
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let key = access.create(&world.test.admin, request).await.expect("permitted").item.key.key;
    let ctx = RequestContext::new(Actor::ApiKey(key.clone()), request_id());
    let first = invited(&world, &ctx, "ann", Some(("viewer", in_project("a")))).await;
    let second = invited(&world, &ctx, "bob", Some(("viewer", in_project("a")))).await;
    access.rotate(&world.test.admin, project("a"), key.id.clone(), 60_000).await.expect("rotated");
    register(&world, "ann", &first).await.expect("the rotation had an overlap");

    access.rotate(&world.test.admin, project("a"), key.id.clone(), 0).await.expect("rotated");
    assert_eq!(refused(register(&world, "bob", &second).await), "RegistrationClosed");
    assert!(world.identity().invitations.list(&world.test.admin).await.expect("permitted").is_empty());
    world.test.clock.advance(1);
    let later = invited(&world, &ctx, "dan", Some(("viewer", in_project("a")))).await;
    register(&world, "dan", &later).await.expect("it was sent with the new secret");

    let second = invited(&world, &ctx, "bob", Some(("viewer", in_project("a")))).await;
    access.revoke(&world.test.admin, project("a"), key.id).await.expect("revoked");
    assert_eq!(refused(register(&world, "bob", &second).await), "RegistrationClosed");
    let by_platform = invited(&world, &world.test.admin, "cid", None).await;
    register(&world, "cid", &by_platform).await.expect("the API key exists");
}

async fn reset(world: &World, token: &SecretString) -> Result<(), Error> {
    let request = ResetPassword { token: token.clone(), new: "another password, just as long".into() };
    world.identity().account.reset_password(&caller(), request).await
}

#[tokio::test]
async fn a_password_reset_is_valid_while_its_issuer_may_reset() {
    let world = World::new().await;
    let key = &world.test.admin;
    let user_admin = PutRole {
        name: role("user-admin"),
        description: String::new(),
        permissions: [Permission::UserRead, Permission::UserWrite].into(),
    };
    world.identity().roles.put(key, user_admin).await.expect("permitted");
    let (helper, ctx) = world.member("helper", "user-admin", RoleScope::Platform).await;
    let ann = world.new_user("ann").await;
    let users = &world.identity().users;
    let token = users.reset_password(&ctx, &ann.id).await.expect("no further rights").token;
    world.give(key, &ann.id, "viewer", in_project("a")).await.expect("permitted");
    assert_eq!(refused(reset(&world, &token).await), "Invalid", "the user has more rights now");
    let anns = application::ports::identity::Subject::User(ann.id.clone());
    world.identity().members.delete(key, &in_project("a"), &anns).await.expect("permitted");
    users.deactivate(key, &helper.id, false).await.expect("permitted");
    assert_eq!(refused(reset(&world, &token).await), "Invalid", "the issuer is deactivated");
    let back = UserChange { status: Some(UserStatus::Active), ..UserChange::default() };
    users.change(key, &helper.id, back, false).await.expect("permitted");
    reset(&world, &token).await.expect("permitted again");
    assert_eq!(refused(reset(&world, &token).await), "Invalid", "once");
}

#[tokio::test]
async fn roles_in_an_organisation_without_projects_limit_who_may_reset() {
    let world = World::new().await;
    let key = &world.test.admin;
    let request =
        PutOrganisation { name: organisation("o"), label: label("O"), second_factor_required: false };
    world.identity().organisations.put(key, request).await.expect("permitted");
    let user_admin = PutRole {
        name: role("user-admin"),
        description: String::new(),
        permissions: [Permission::UserRead, Permission::UserWrite].into(),
    };
    world.identity().roles.put(key, user_admin).await.expect("permitted");
    let (_, helper) = world.member("helper", "user-admin", RoleScope::Platform).await;
    let scope = RoleScope::Organisation(organisation("o"));
    let (ann, ctx) = world.member("ann", "admin", scope).await;
    assert!(ctx.user_rights.expect("a user").grants.is_empty(), "the organisation owns no project yet");
    let users = &world.identity().users;
    assert_eq!(refused(users.reset_password(&helper, &ann.id).await), "BeyondOwnRights");
    users.reset_password(key, &ann.id).await.expect("permitted");
}

#[tokio::test]
async fn revoking_or_replacing_an_invitation_needs_its_rights() {
    let world = World::new().await;
    let key = &world.test.admin;
    let user_admin = PutRole {
        name: role("user-admin"),
        description: String::new(),
        permissions: [Permission::UserRead, Permission::UserWrite, Permission::MemberWrite].into(),
    };
    world.identity().roles.put(key, user_admin).await.expect("permitted");
    let viewer = PutRole {
        name: role("user-reader"),
        description: String::new(),
        permissions: [Permission::UserRead].into(),
    };
    world.identity().roles.put(key, viewer).await.expect("permitted");
    let (_, helper) = world.member("helper", "user-admin", RoleScope::Platform).await;
    let invitations = &world.identity().invitations;
    let invite = |name: &str, to: Option<&str>| CreateInvitation {
        email: email(name),
        role: to.map(|name| (role(name), RoleScope::Platform)),
    };
    let strong = invitations.create(key, invite("ann", Some("platform-admin"))).await.expect("permitted");
    let taken_back = invitations.revoke(&helper, &strong.invitation.token).await;
    assert_eq!(refused(taken_back), "BeyondOwnRights");
    let replaced = invitations.create(&helper, invite("ann", Some("user-reader"))).await;
    assert_eq!(refused(replaced), "BeyondOwnRights");
    register(&world, "ann", &strong.token).await.expect("still valid");

    let weak = invitations.create(key, invite("bob", Some("user-reader"))).await.expect("permitted");
    invitations
        .create(&helper, invite("bob", Some("user-reader")))
        .await
        .expect("within the rights of the helper");
    assert_eq!(refused(register(&world, "bob", &weak.token).await), "RegistrationClosed", "replaced");
    let bare = invitations.create(&helper, invite("cid", None)).await.expect("permitted");
    invitations.revoke(&helper, &bare.invitation.token).await.expect("the invitation grants no role");
}

#[tokio::test]
async fn revoking_an_api_key_needs_its_rights() {
    let world = World::new().await;
    let access = &world.test.application.access;
    let request = |name: &str, permissions: &[Permission]| CreateApiKey {
        project: project("a"),
        name: KeyLabel::parse(name).expect("a label"),
        permissions: permissions.iter().copied().collect(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let keys = [Permission::KeyRead, Permission::KeyWrite];
    let strong = request("strong", &BuiltInRole::Admin.permissions().into_iter().collect::<Vec<_>>());
    let strong = access.create(&world.test.admin, strong).await.expect("permitted").item.key.key;
    let weak =
        access.create(&world.test.admin, request("weak", &keys)).await.expect("permitted").item.key.key;
    let own = access.create(&world.test.admin, request("own", &keys)).await.expect("permitted").item.key.key;
    let ctx = RequestContext::new(Actor::ApiKey(own.clone()), request_id());
    let exceeds = |error: Error| {
        assert!(matches!(error, Error::Rejected(domain::Rejection::GrantExceedsOwn)), "{error:?}");
    };
    exceeds(
        access
            .rotate(&ctx, project("a"), strong.id.clone(), 0)
            .await
            .map(drop)
            .expect_err("beyond the caller's rights"),
    );
    exceeds(
        access
            .revoke(&ctx, project("a"), strong.id.clone())
            .await
            .map(drop)
            .expect_err("beyond the caller's rights"),
    );
    access.revoke(&ctx, project("a"), weak.id).await.expect("within its own rights");
    access.revoke(&ctx, project("a"), own.id).await.expect("its own key");
    access.revoke(&world.test.admin, project("a"), strong.id).await.expect("permitted");
}
