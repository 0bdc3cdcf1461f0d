//! The conformance tests of [`OrganisationStore`](crate::ports::identity::OrganisationStore).

use super::{Stores, admissions, at, group_name, in_project, organisation, project, refusal};
use crate::ports::identity::{
    DeletedResource, GrantHorizon, Organisation, OwnerChange, PutMode, RoleBinding, RoleScope, Subject,
    UserChange,
};
use domain::{EnvironmentId, EnvironmentName, OrganisationName, UserId};
use std::collections::BTreeSet;

/// Runs all checks of this port.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_put_and_list(&open().await).await;
    check_projects(&open().await).await;
    check_deleting(&open().await).await;
    check_second_factor(&open().await).await;
    check_requiring_a_second_factor_raises_epochs(&open().await).await;
    check_forgetting_projects(&open().await).await;
    check_forgetting_environments(&open().await).await;
}

async fn check_put_and_list(stores: &Stores) {
    for name in ["b", "a-b", "ab"] {
        stores.organisation(name, &[]).await;
    }
    let changed = Organisation { label: super::label("Bees"), ..organisation("b", true) };
    stores.organisations.put(&changed, &PutMode::REPLACE).await.expect("a change");
    let again = stores.organisations.put(&organisation("b", false), &PutMode::CREATE).await;
    assert_eq!(refusal(again), "existing organisation");
    let first = stores.organisations.list(None, 2).await.expect("a page");
    assert_eq!(first, [organisation("a-b", false), organisation("ab", false)]);
    assert_eq!(stores.organisations.list(Some(&first[1].name), 2).await.expect("a page"), [changed]);
}

async fn check_projects(stores: &Stores) {
    let acme = stores.organisation("acme", &["yard", "mill"]).await;
    assert_eq!(stores.organisations.projects(&acme).await.expect("projects"), ["mill", "yard"].map(project));
    let other = stores.organisation("other", &[]).await;
    stores.drain().await;
    let own = async |from: Option<&OrganisationName>, to: Option<&OrganisationName>| {
        stores.organisations.own(&project("mill"), from, to).await.expect("a result")
    };
    for (from, to) in [(None, Some(&other)), (Some(&other), None), (None, None)] {
        assert_eq!(own(from, to).await, OwnerChange::By(Some(acme.clone())), "{from:?} is not its owner");
    }
    assert_eq!(stores.organisations.projects(&acme).await.expect("projects"), ["mill", "yard"].map(project));
    assert_eq!(own(Some(&acme), Some(&other)).await, OwnerChange::Moved);
    assert_eq!(own(Some(&acme), None).await, OwnerChange::By(Some(other.clone())));
    assert_eq!(stores.organisations.projects(&acme).await.expect("projects"), [project("yard")]);
    assert_eq!(stores.organisations.projects(&other).await.expect("projects"), [project("mill")]);
    let missing = organisation("missing", false).name;
    let refused = stores.organisations.own(&project("mill"), Some(&other), Some(&missing)).await;
    assert_eq!(refusal(refused), "missing organisation");
}

async fn check_deleting(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let acme = stores.organisation("acme", &["mill"]).await;
    let scope = RoleScope::Organisation(acme.clone());
    stores.bind(Subject::User(ada.clone()), "viewer", scope.clone()).await;
    let invited = admissions::invitation("t", "bob", Some(("viewer", scope.clone())));
    stores.admissions.invite(&invited).await.expect("an invitation");
    stores.drain().await;
    assert!(stores.organisations.delete(&acme).await.expect("deleted"));
    stores.expect_raised("deleting an organisation", &[&ada]).await;
    assert!(!stores.organisations.delete(&acme).await.expect("nothing to remove"));
    stores.organisation("acme", &[]).await;
    assert!(stores.organisations.projects(&acme).await.expect("projects").is_empty());
    assert!(stores.roles.members(&scope, None, 5).await.expect("members").is_empty());
    assert!(stores.admissions.invitations(at(1), 5).await.expect("a list").is_empty());
}

async fn check_second_factor(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let bob = stores.new_user("bob").await;
    let cy = stores.new_user("cy").await;
    let dan = stores.new_user("dan").await;

    let strict = organisation("strict", true);
    stores.organisations.put(&strict, &PutMode::REPLACE).await.expect("an organisation");
    stores.organisations.own(&project("vault"), None, Some(&strict.name)).await.expect("owned");
    let lax = stores.organisation("lax", &[]).await;
    stores.group("crew", None).await;
    stores.group("inner", Some("crew")).await;
    stores.groups.add(&group_name("inner"), &bob).await.expect("added");

    let scope = || RoleScope::Organisation(strict.name.clone());
    stores.bind(Subject::User(ada.clone()), "viewer", scope()).await;
    stores.bind(Subject::Group(group_name("crew")), "viewer", scope()).await;
    stores.bind(Subject::User(cy.clone()), "viewer", in_project("vault")).await;
    stores.bind(Subject::User(dan.clone()), "viewer", RoleScope::Organisation(lax)).await;

    for (user, expected, why) in [
        (&ada, true, "a role in the organisation"),
        (&bob, true, "a role through groups"),
        (&cy, true, "a role in one of its projects"),
        (&dan, false, "a role in an organisation without the requirement"),
    ] {
        assert_eq!(stores.factors.is_required(user).await.expect("a read"), expected, "{why}");
    }

    let change = UserChange { second_factor_required: Some(true), ..UserChange::default() };
    stores.users.change(&dan, &change, at(2)).await.expect("changed");
    assert!(stores.factors.is_required(&dan).await.expect("a read"), "the account requires it");
    let unknown = UserId::parse("nobody").expect("an id");
    assert!(!stores.factors.is_required(&unknown).await.expect("a read"), "an unknown user");
}

async fn check_requiring_a_second_factor_raises_epochs(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let bob = stores.new_user("bob").await;
    let cy = stores.new_user("cy").await;
    let dan = stores.new_user("dan").await;
    let acme = stores.organisation("acme", &["mill"]).await;
    let crew = stores.group("crew", None).await;
    let inner = stores.group("inner", Some("crew")).await;
    stores.groups.add(&inner, &bob).await.expect("added");
    stores.bind(Subject::User(ada.clone()), "viewer", RoleScope::Organisation(acme.clone())).await;
    stores.bind(Subject::Group(crew), "viewer", in_project("mill")).await;
    stores.bind(Subject::User(cy.clone()), "viewer", in_project("yard")).await;
    stores.bind(Subject::User(dan.clone()), "viewer", in_project("shop")).await;
    stores.drain().await;

    let put = async |required: bool| {
        stores.organisations.put(&organisation("acme", required), &PutMode::REPLACE).await.expect("a change");
    };
    put(false).await;
    stores.expect_raised("no change", &[]).await;
    put(true).await;
    stores
        .expect_raised("requiring a second factor in an organisation and its projects", &[&ada, &bob])
        .await;
    put(true).await;
    stores.expect_raised("requiring a second factor again", &[]).await;
    put(false).await;
    stores.expect_raised("no longer requiring a second factor", &[]).await;

    put(true).await;
    stores.drain().await;
    stores.organisations.own(&project("yard"), None, Some(&acme)).await.expect("owned");
    stores.expect_raised("moving a project into the organisation", &[&ada, &cy]).await;
    let lax = stores.organisation("lax", &[]).await;
    stores.organisations.own(&project("shop"), None, Some(&lax)).await.expect("owned");
    stores.expect_raised("moving a project to an owner without the requirement", &[]).await;
}

async fn check_forgetting_projects(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let bob = stores.new_user("bob").await;
    let acme = stores.organisation("acme", &["shop"]).await;
    stores.bind(Subject::User(ada.clone()), "admin", in_project("shop")).await;
    stores.bind(Subject::User(ada.clone()), "viewer", in_project("bank")).await;
    stores.bind(Subject::User(bob.clone()), "viewer", RoleScope::Organisation(acme.clone())).await;
    let invited = admissions::invitation("t", "cy", Some(("admin", in_project("shop"))));
    stores.admissions.invite(&invited).await.expect("an invitation");
    stores.drain().await;

    let named = stores.organisations.named_projects().await.expect("projects");
    assert_eq!(named, [(project("bank"), None), (project("shop"), Some(acme.clone()))]);

    stores.organisations.forget(&DeletedResource::Project(project("shop"))).await.expect("forgotten");
    stores.expect_raised("removing a project", &[&ada, &bob]).await;
    assert!(stores.organisations.projects(&acme).await.expect("projects").is_empty());
    assert!(stores.roles.members(&in_project("shop"), None, 5).await.expect("members").is_empty());
    assert_eq!(
        stores.roles.grants(&ada, GrantHorizon::Now).await.expect("grants").len(),
        1,
        "the other project is unchanged"
    );
    assert!(
        stores.admissions.invitations(at(1), 5).await.expect("a list").is_empty(),
        "the invitation is removed"
    );

    stores
        .organisations
        .forget(&DeletedResource::Project(project("shop")))
        .await
        .expect("removing again has no effect");
    stores.expect_raised("removing again", &[]).await;
    assert_eq!(stores.organisations.named_projects().await.expect("projects"), [(project("bank"), None)]);
}

async fn check_forgetting_environments(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let bob = stores.new_user("bob").await;
    let cy = stores.new_user("cy").await;
    let environments = |names: &[&str]| -> BTreeSet<EnvironmentName> {
        names.iter().map(|name| EnvironmentName::parse(name).expect("a name")).collect()
    };
    for (user, names) in [(&ada, Some(["dev", "prod"].as_slice())), (&bob, Some(&["dev"])), (&cy, None)] {
        let role = super::binding(Subject::User(user.clone()), "editor", in_project("shop"));
        let role = RoleBinding { environments: names.map(environments), ..role };
        stores.roles.bind(&role).await.expect("granted");
    }
    stores.drain().await;
    let id = EnvironmentId { project: project("shop"), name: EnvironmentName::parse("dev").expect("a name") };
    stores.organisations.forget(&DeletedResource::Environment(id.clone())).await.expect("forgotten");
    stores.expect_raised("removing an environment", &[&ada, &bob]).await;
    let members = stores.roles.members(&in_project("shop"), None, 5).await.expect("members");
    let left: Vec<_> = members.into_iter().map(|member| member.binding).collect();
    let of = |user: &UserId| left.iter().find(|binding| binding.subject == Subject::User(user.clone()));
    assert_eq!(of(&ada).map(|binding| &binding.environments), Some(&Some(environments(&["prod"]))));
    assert!(of(&bob).is_none(), "a role without environments is removed");
    assert_eq!(of(&cy).map(|binding| &binding.environments), Some(&None));
    stores
        .organisations
        .forget(&DeletedResource::Environment(id))
        .await
        .expect("removing again has no effect");
    stores.expect_raised("removing again", &[]).await;
}
