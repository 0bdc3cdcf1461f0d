//! Role grants: isolation of projects, organisations, groups, and the last administrator.

use crate::world::*;
use application::identity::*;
use application::ports::identity::{RoleScope, Subject, UserChange};
use domain::{DisplayName, EnvironmentName};

#[tokio::test]
async fn a_project_administrator_cannot_manage_another_project() {
    let world = World::new().await;
    let (ann, of_a) = world.member("ann", "admin", in_project("a")).await;
    let (bob, _) = world.member("bob", "admin", in_project("b")).await;
    let cid = world.new_user("cid").await;
    let members = &world.identity().members;
    world.give(&of_a, &cid.id, "editor", in_project("a")).await.expect("the administrator's own project");
    world
        .give(&of_a, &cid.id, "admin", in_project("a"))
        .await
        .expect("all of the administrator's own rights");
    for scope in [in_project("b"), RoleScope::Platform, RoleScope::Organisation(organisation("o"))] {
        let bobs = Subject::User(bob.id.clone());
        let anns = Subject::User(ann.id.clone());
        assert_eq!(refused(members.list(&of_a, &scope, None, 10).await), "Forbidden", "{scope:?}");
        assert_eq!(refused(members.get(&of_a, &scope, &bobs).await), "Forbidden", "{scope:?}");
        assert_eq!(refused(world.give(&of_a, &ann.id, "viewer", scope.clone()).await), "Forbidden");
        assert_eq!(refused(members.delete(&of_a, &scope, &bobs).await), "Forbidden", "{scope:?}");
        assert_eq!(refused(members.delete(&of_a, &scope, &anns).await), "Forbidden", "{scope:?}");
        let invite = CreateInvitation { email: email("x"), role: Some((role("viewer"), scope.clone())) };
        assert_eq!(
            refused(world.identity().invitations.create(&of_a, invite).await),
            "Forbidden",
            "{scope:?}"
        );
    }
    assert_eq!(refused(world.identity().users.list(&of_a, None, 10).await), "Forbidden");
    assert_eq!(refused(world.identity().users.get(&of_a, &bob.id).await), "Forbidden");
    assert_eq!(refused(world.identity().groups.list(&of_a, None, 10).await), "Forbidden");
    assert_eq!(refused(world.identity().organisations.list(&of_a, None, 10).await), "Forbidden");
    assert_eq!(refused(world.identity().roles.list(&of_a).await), "Forbidden");
}

#[tokio::test]
async fn a_project_administrator_sees_and_revokes_only_the_invitations_of_that_project() {
    let world = World::new().await;
    let (_, of_a) = world.member("ann", "admin", in_project("a")).await;
    let (_, of_b) = world.member("bob", "admin", in_project("b")).await;
    let (_, editor) = world.member("cid", "editor", in_project("a")).await;
    let invitations = &world.identity().invitations;
    let invite = CreateInvitation { email: email("x"), role: Some((role("viewer"), in_project("a"))) };
    let token = invitations.create(&of_a, invite).await.expect("an invitation").invitation.token;

    assert_eq!(invitations.list(&of_a).await.expect("a list").len(), 1);
    assert_eq!(invitations.list(&of_b).await.expect("a list").len(), 0);
    assert_eq!(refused(invitations.list(&editor).await), "Forbidden");
    assert_eq!(refused(invitations.revoke(&of_b, &token).await), "Forbidden");
    invitations.revoke(&of_a, &token).await.expect("the project's own invitation");
    assert_eq!(invitations.list(&of_a).await.expect("a list").len(), 0);
}

#[tokio::test]
async fn viewers_and_editors_cannot_manage_members() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    for name in ["viewer", "editor"] {
        let (_, ctx) = world.member(name, name, in_project("a")).await;
        let members = &world.identity().members;
        assert_eq!(refused(members.list(&ctx, &in_project("a"), None, 10).await), "Forbidden");
        assert_eq!(refused(world.give(&ctx, &ann.id, "viewer", in_project("a")).await), "Forbidden");
        let subject = Subject::User(ann.id.clone());
        assert_eq!(refused(members.delete(&ctx, &in_project("a"), &subject).await), "Forbidden");
    }
}

#[tokio::test]
async fn an_administrator_with_a_limited_scope_cannot_grant_roles() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let narrow = PutMember {
        scope: in_project("a"),
        subject: Subject::User(ann.id.clone()),
        role: role("admin"),
        environments: Some([EnvironmentName::parse("dev").expect("a name")].into()),
        key_prefixes: None,
        kept: KeptLimits::default(),
    };
    world.identity().members.put(&world.test.admin, narrow.clone()).await.expect("permitted");
    let ctx = world.ctx("ann").await;
    let wide = world.give(&ctx, &ann.id, "admin", in_project("a")).await;
    assert_eq!(refused(wide), "Forbidden", "managing members needs rights in the whole project");
}

#[tokio::test]
async fn roles_are_granted_only_in_scopes_that_allow_them() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let key = &world.test.admin;
    let give = async |name: &str, scope: RoleScope| refused(world.give(key, &ann.id, name, scope).await);
    assert_eq!(give("admin", RoleScope::Platform).await, "Invalid");
    assert_eq!(give("platform-admin", in_project("a")).await, "Invalid");
    assert_eq!(give("no-such", in_project("a")).await, "NotFound");
    assert_eq!(give("viewer", in_project("missing")).await, "NotFound");
    assert_eq!(give("viewer", RoleScope::Organisation(organisation("missing"))).await, "NotFound");
    let nobody = domain::UserId::parse("nobody").expect("an id");
    assert_eq!(refused(world.give(key, &nobody, "viewer", in_project("a")).await), "NotFound");
    let missing = world.identity().members.delete(key, &in_project("a"), &Subject::User(ann.id)).await;
    assert_eq!(refused(missing), "NotFound");
}

#[tokio::test]
async fn the_role_of_platform_administrators_cannot_be_limited() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let whole = PutMember {
        scope: RoleScope::Platform,
        subject: Subject::User(ann.id),
        role: role("platform-admin"),
        environments: None,
        key_prefixes: None,
        kept: KeptLimits::default(),
    };
    let dev = EnvironmentName::parse("dev").expect("a name");
    let some = PutMember { environments: Some([dev].into()), ..whole.clone() };
    let keys = PutMember { key_prefixes: Some(["app.".to_owned()].into()), ..whole.clone() };
    for (narrow, wrong) in [(some, "environments"), (keys, "key_prefixes")] {
        let error = world.identity().members.put(&world.test.admin, narrow).await.expect_err("refused");
        assert!(matches!(error, application::Error::Invalid { field, .. } if field == wrong), "{error:?}");
    }
    world.identity().members.put(&world.test.admin, whole).await.expect("no limits");
}

#[tokio::test]
async fn members_are_listed_in_pages() {
    let world = World::new().await;
    for name in ["ann", "bob", "cid"] {
        let user = world.new_user(name).await;
        world.give(&world.test.admin, &user.id, "viewer", in_project("a")).await.expect("permitted");
    }
    let members = &world.identity().members;
    let first = members.list(&world.test.admin, &in_project("a"), None, 2).await.expect("permitted");
    assert_eq!((first.items.len(), first.next.is_some()), (2, true));
    let rest =
        members.list(&world.test.admin, &in_project("a"), first.next.as_ref(), 2).await.expect("permitted");
    assert_eq!((rest.items.len(), rest.next.is_some()), (1, false));
    let one = members.get(&world.test.admin, &in_project("a"), &rest.items[0].binding.subject).await;
    assert_eq!(one.expect("exists"), rest.items[0]);
}

#[tokio::test]
async fn the_last_administrator_cannot_be_removed() {
    let world = World::new().await;
    let root = world.ctx("root").await;
    let me = world.identity().account.me(&root).await.expect("known").user;
    let users = &world.identity().users;
    let members = &world.identity().members;
    let mine = Subject::User(me.id.clone());
    assert_eq!(refused(members.delete(&root, &RoleScope::Platform, &mine).await), "LastAdministrator");
    assert_eq!(refused(users.deactivate(&world.test.admin, &me.id, false).await), "LastAdministrator");
    assert_eq!(refused(users.deactivate(&root, &me.id, false).await), "Invalid", "own account");
    let (ann, _) = world.member("ann", "platform-admin", RoleScope::Platform).await;
    members.delete(&root, &RoleScope::Platform, &mine).await.expect("another administrator remains");
    let anns = Subject::User(ann.id.clone());
    let last = members.delete(&world.test.admin, &RoleScope::Platform, &anns).await;
    assert_eq!(refused(last), "LastAdministrator");
    assert_eq!(world.audited("role.unbind").await.len(), 1, "only completed changes are audited");
}

#[tokio::test]
async fn groups_give_roles_and_only_platform_administrators_change_them() {
    let world = World::new().await;
    let key = &world.test.admin;
    let groups = &world.identity().groups;
    let put = |name: &str, parent: Option<&str>| PutGroup {
        name: group(name),
        label: label(name),
        parent: parent.map(group),
    };
    groups.put(key, put("outer", None)).await.expect("permitted");
    groups.put(key, put("inner", Some("outer"))).await.expect("permitted");
    assert_eq!(refused(groups.put(key, put("outer", Some("inner"))).await), "Invalid", "a circle");
    let (ann, before) = world.member("ann", "viewer", in_project("a")).await;
    let subject = Subject::Group(group("outer"));
    let given = PutMember {
        scope: in_project("b"),
        subject: subject.clone(),
        role: role("editor"),
        environments: None,
        key_prefixes: None,
        kept: KeptLimits::default(),
    };
    world.identity().members.put(key, given).await.expect("permitted");
    groups.add(key, &group("inner"), &ann.id).await.expect("permitted");
    assert_eq!(refused(world.identity().account.me(&before).await), "Unauthenticated");
    let ctx = world.ctx("ann").await;
    assert_eq!(ctx.user_rights.as_ref().expect("a user").grants.len(), 2);
    let inside = groups.members(key, &group("inner"), None, 10).await.expect("permitted").items;
    assert_eq!(inside, std::slice::from_ref(&ann.id));
    groups.remove(key, &group("inner"), &ann.id).await.expect("permitted");
    assert_eq!(refused(groups.remove(key, &group("inner"), &ann.id).await), "NotFound");
    assert_eq!(world.ctx("ann").await.user_rights.as_ref().expect("a user").grants.len(), 1);
    assert_eq!(refused(groups.add(key, &group("missing"), &ann.id).await), "NotFound");

    let helper = PutRole {
        name: role("helper"),
        description: String::new(),
        permissions: [domain::Permission::GroupRead, domain::Permission::GroupWrite].into(),
    };
    world.identity().roles.put(key, helper).await.expect("permitted");
    let (bob, helper) = world.member("bob", "helper", RoleScope::Platform).await;
    groups.list(&helper, None, 10).await.expect("permitted");
    assert_eq!(refused(groups.add(&helper, &group("outer"), &bob.id).await), "BeyondOwnRights");
    assert_eq!(refused(groups.put(&helper, put("own", None)).await), "BeyondOwnRights");
    assert_eq!(refused(groups.delete(&helper, &group("outer")).await), "BeyondOwnRights");
}

#[tokio::test]
async fn roles_in_an_organisation_apply_to_its_projects() {
    let world = World::new().await;
    let key = &world.test.admin;
    let organisations = &world.identity().organisations;
    let request =
        PutOrganisation { name: organisation("o"), label: label("O"), second_factor_required: false };
    organisations.put(key, request).await.expect("permitted");
    organisations.own(key, &project("a"), &organisation("o")).await.expect("permitted");
    let scope = RoleScope::Organisation(organisation("o"));
    let (ann, before) = world.member("ann", "admin", scope.clone()).await;
    let projects = |ctx: &application::RequestContext| -> Vec<String> {
        let grants = &ctx.user_rights.as_ref().expect("a user").grants;
        grants.iter().map(|grant| grant.project.as_ref().expect("a project").to_string()).collect()
    };
    assert_eq!(projects(&before), ["a"]);
    organisations.own(key, &project("b"), &organisation("o")).await.expect("permitted");
    assert_eq!(refused(world.identity().account.me(&before).await), "Unauthenticated");
    let ctx = world.ctx("ann").await;
    assert_eq!(projects(&ctx), ["a", "b"]);
    let bob = world.new_user("bob").await;
    world.give(&ctx, &bob.id, "admin", in_project("b")).await.expect("an administrator of the project");
    assert_eq!(refused(world.give(&ctx, &bob.id, "admin", scope).await), "Forbidden");
    assert_eq!(
        refused(organisations.remove_project(&ctx, &project("b"), &organisation("o")).await),
        "Forbidden"
    );

    // A caller that may change organisations cannot gain administrator rights in a project by moving that project.
    let helper = PutRole {
        name: role("helper"),
        description: String::new(),
        permissions: [domain::Permission::OrganisationRead, domain::Permission::OrganisationWrite].into(),
    };
    world.identity().roles.put(key, helper).await.expect("permitted");
    let (_, helper) = world.member("cid", "helper", RoleScope::Platform).await;
    let moved = organisations.own(&helper, &project("b"), &organisation("o")).await;
    assert_eq!(refused(moved), "BeyondOwnRights");
    let without_factor =
        PutOrganisation { name: organisation("o"), label: label("O"), second_factor_required: false };
    assert_eq!(refused(organisations.put(&helper, without_factor).await), "BeyondOwnRights");
    let own =
        PutOrganisation { name: organisation("own"), label: label("Own"), second_factor_required: true };
    organisations.put(&helper, own.clone()).await.expect("no user has a role in it");
    organisations.put(&helper, own).await.expect("unchanged");
    assert_eq!(refused(organisations.delete(&helper, &organisation("o")).await), "BeyondOwnRights");
    organisations.delete(key, &organisation("o")).await.expect("permitted");
    assert!(world.ctx("ann").await.user_rights.as_ref().expect("a user").grants.is_empty());
    assert_eq!(refused(organisations.own(key, &project("a"), &organisation("o")).await), "NotFound");
    drop(ann);
}

#[tokio::test]
async fn changing_the_owner_of_a_project_needs_the_rights_of_its_administrators() {
    let world = World::new().await;
    let key = &world.test.admin;
    let organisations = &world.identity().organisations;
    for name in ["acme", "globex"] {
        let request =
            PutOrganisation { name: organisation(name), label: label(name), second_factor_required: false };
        organisations.put(key, request).await.expect("permitted");
    }
    let [acme, globex] = ["acme", "globex"].map(organisation);
    let owned = async || organisations.projects(key, &globex).await.expect("permitted");
    organisations.own(key, &project("a"), &globex).await.expect("a project without an owner");
    organisations.own(key, &project("a"), &globex).await.expect("the organisation owns the project already");
    assert_eq!(refused(organisations.remove_project(key, &project("a"), &acme).await), "NotFound");
    assert_eq!(refused(organisations.remove_project(key, &project("b"), &globex).await), "NotFound");
    assert_eq!(owned().await, [project("a")]);

    world.member("ann", "admin", RoleScope::Organisation(globex.clone())).await;
    let helper = PutRole {
        name: role("helper"),
        description: String::new(),
        permissions: [domain::Permission::OrganisationRead, domain::Permission::OrganisationWrite].into(),
    };
    world.identity().roles.put(key, helper).await.expect("permitted");
    let (_, helper) = world.member("cid", "helper", RoleScope::Platform).await;
    let moved = organisations.own(&helper, &project("a"), &acme).await;
    assert_eq!(
        refused(moved),
        "BeyondOwnRights",
        "the administrators of the other organisation would lose the project"
    );
    let taken = organisations.remove_project(&helper, &project("a"), &globex).await;
    assert_eq!(refused(taken), "BeyondOwnRights");
    assert_eq!(owned().await, [project("a")]);
    organisations
        .own(&helper, &project("b"), &acme)
        .await
        .expect("no previous owner, and no administrators in the new one");
    organisations.own(key, &project("a"), &acme).await.expect("permitted");
    assert!(owned().await.is_empty());
    organisations.remove_project(key, &project("a"), &acme).await.expect("permitted");
    assert_eq!(world.audited("organisation.own").await.len(), 4, "only completed changes");
}

#[tokio::test]
async fn a_recreated_project_has_no_members() {
    let world = World::new().await;
    let (ann, before) = world.member("ann", "admin", in_project("a")).await;
    let projects = &world.test.application.projects;
    projects.delete(&world.test.admin, project("a")).await.expect("empty");
    projects.create(&world.test.admin, project("a"), DisplayName::default()).await.expect("created again");
    // The identity services were not notified of the deletion. They detect it at the latest when the next role is
    // granted.
    let bob = world.new_user("bob").await;
    world.give(&world.test.admin, &bob.id, "viewer", in_project("a")).await.expect("permitted");
    let members = world
        .identity()
        .members
        .list(&world.test.admin, &in_project("a"), None, 10)
        .await
        .expect("permitted");
    let subjects: Vec<_> = members.items.into_iter().map(|member| member.binding.subject).collect();
    assert_eq!(subjects, [Subject::User(bob.id)]);
    assert_eq!(refused(world.identity().account.me(&before).await), "Unauthenticated");
    assert!(world.ctx("ann").await.user_rights.as_ref().expect("a user").grants.is_empty());
    while world.identity().projector.run().await.expect("runs") {}
    let members = world
        .identity()
        .members
        .list(&world.test.admin, &in_project("a"), None, 10)
        .await
        .expect("permitted");
    assert_eq!(members.items.len(), 1, "the later role stays");
    drop(ann);
}

#[tokio::test]
async fn forget_project_removes_the_roles_of_a_deleted_project() {
    let world = World::new().await;
    world.member("ann", "admin", in_project("a")).await;
    let organisations = &world.identity().organisations;
    organisations.forget_project(&project("a")).await.expect("it exists, so nothing changes");
    assert_eq!(world.ctx("ann").await.user_rights.as_ref().expect("a user").grants.len(), 1);
    world.test.application.projects.delete(&world.test.admin, project("a")).await.expect("empty");
    organisations.forget_project(&project("a")).await.expect("forgotten");
    assert!(world.ctx("ann").await.user_rights.as_ref().expect("a user").grants.is_empty());
}

#[tokio::test]
async fn a_user_can_be_created_with_a_required_second_factor() {
    let world = World::new().await;
    for (name, password) in [("ann", Some(PASSWORD.into())), ("bob", None)] {
        let request =
            CreateUser { email: email(name), name: label(name), password, second_factor_required: true };
        let made = world.identity().users.create(&world.test.admin, request).await.expect("permitted");
        assert!(made.second_factor_required);
    }
    assert!(world.signed("ann").await.must_enrol);
}

#[tokio::test]
async fn users_are_listed_and_renamed() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let change = UserChange { name: Some(label("Ann B.")), ..UserChange::default() };
    let changed =
        world.identity().users.change(&world.test.admin, &ann.id, change, false).await.expect("permitted");
    assert_eq!(changed.user.name, label("Ann B."));
    assert_eq!(world.epoch(&ann.id), 0, "no rights were revoked");
    let page = world.identity().users.list(&world.test.admin, None, 1).await.expect("permitted");
    let rest =
        world.identity().users.list(&world.test.admin, page.next.as_ref(), 1).await.expect("permitted");
    assert_eq!((page.items.len(), rest.items.len(), rest.next), (1, 1, None));
    let nobody = domain::UserId::parse("nobody").expect("an id");
    assert_eq!(refused(world.identity().users.get(&world.test.admin, &nobody).await), "NotFound");
}
