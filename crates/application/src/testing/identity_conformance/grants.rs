//! The conformance tests of [`RoleStore::grants`](crate::ports::identity::RoleStore::grants).

use super::{Stores, at, binding, group_name, in_project, roles::custom, user_id};
use crate::ports::identity::{GrantHorizon, PutMode, RoleScope, Subject, UserChange, UserStatus};
use domain::{BuiltInRole, EnvironmentName, Permission, UserId};
use std::collections::BTreeSet;

/// Runs all checks of grants.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_grants_contain_their_scope(&open().await).await;
    check_all_sources_of_roles(&open().await).await;
    check_organisations_follow_their_projects(&open().await).await;
    check_future_projects_of_organisations(&open().await).await;
    check_unknown_and_deactivated_users(&open().await).await;
}

/// The project and role of each grant as `project:role`, with `*` for the platform.
async fn shown(stores: &Stores, user: &UserId) -> Vec<String> {
    let grants = stores.roles.grants(user, GrantHorizon::Now).await.expect("grants");
    check_holders_agree(stores, user, &grants).await;
    let project = |grant: &domain::Grant| grant.project.as_ref().map_or("*".to_owned(), ToString::to_string);
    grants.iter().map(|grant| format!("{}:{}", project(grant), grant.role)).collect()
}

/// Every way to ask for the holders of roles must find exactly the grants of the user.
async fn check_holders_agree(stores: &Stores, user: &UserId, grants: &[domain::Grant]) {
    let projects = ["shop", "bank", "mill", "yard"].map(super::project);
    for project in projects.iter().map(Some).chain([None]) {
        for only in [None, Some(user)] {
            let mut found = stores.holders.holders(project, only, 100).await.expect("holders");
            found.retain(|holder| only.is_some() || holder.user == *user);
            assert!(found.iter().all(|holder| holder.user == *user && grants.contains(&holder.grant)));
            for grant in grants {
                let is_wanted = grant.project.is_none()
                    || grant.project.as_ref() == project
                    || (project.is_none() && only.is_some());
                assert_eq!(found.iter().any(|holder| holder.grant == *grant), is_wanted, "{grant:?}");
            }
        }
    }
}

async fn check_grants_contain_their_scope(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let mut narrow = binding(Subject::User(ada.clone()), "editor", in_project("shop"));
    narrow.environments = Some(BTreeSet::from([EnvironmentName::parse("dev").expect("a constant")]));
    narrow.key_prefixes = Some(BTreeSet::from(["app.".to_owned()]));
    stores.roles.bind(&narrow).await.expect("granted");
    stores
        .roles
        .put_custom(&custom("watcher", &[Permission::ClusterRead]), &PutMode::REPLACE)
        .await
        .expect("a role");
    stores.bind(Subject::User(ada.clone()), "watcher", RoleScope::Platform).await;
    let grants = stores.roles.grants(&ada, GrantHorizon::Now).await.expect("grants");
    assert_eq!(grants.len(), 2);
    check_holders_agree(stores, &ada, &grants).await;
    assert_eq!((grants[0].role.as_str(), &grants[0].project), ("watcher", &None));
    assert_eq!(grants[0].permissions, BTreeSet::from([Permission::ClusterRead]));
    assert_eq!(grants[1].permissions, BuiltInRole::Editor.permissions());
    assert_eq!(grants[1].project, Some(super::project("shop")));
    assert_eq!(
        (grants[1].environments.clone(), grants[1].key_prefixes.clone()),
        (narrow.environments, narrow.key_prefixes)
    );
}

async fn check_all_sources_of_roles(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let bob = stores.new_user("bob").await;
    // Three nested groups; the user is a member of the innermost.
    stores.group("top", None).await;
    stores.group("middle", Some("top")).await;
    let leaf = stores.group("leaf", Some("middle")).await;
    stores.groups.add(&leaf, &ada).await.expect("added");
    let top = stores.group("top", None).await;
    stores.groups.add(&top, &bob).await.expect("added");

    let acme = stores.organisation("acme", &["mill", "yard"]).await;
    stores.bind(Subject::User(ada.clone()), "viewer", in_project("shop")).await;
    stores.bind(Subject::Group(group_name("leaf")), "editor", in_project("shop")).await;
    stores.bind(Subject::Group(group_name("top")), "admin", in_project("bank")).await;
    stores.bind(Subject::Group(group_name("middle")), "viewer", RoleScope::Organisation(acme)).await;

    assert_eq!(
        shown(stores, &ada).await,
        ["bank:admin", "mill:viewer", "shop:editor", "shop:viewer", "yard:viewer"]
    );
    assert_eq!(
        shown(stores, &bob).await,
        ["bank:admin"],
        "the outer group does not have the roles of the inner ones"
    );
    let direct = stores.holders.direct_rights(&ada).await.expect("rights");
    assert_eq!(direct.roles.into_keys().collect::<Vec<_>>(), [in_project("shop")]);
    assert_eq!(direct.groups, BTreeSet::from([leaf.clone()]));

    assert!(stores.groups.remove(&leaf, &ada).await.expect("removed"));
    assert_eq!(shown(stores, &ada).await, ["shop:viewer"]);
}

async fn check_organisations_follow_their_projects(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let acme = stores.organisation("acme", &["mill"]).await;
    let other = stores.organisation("other", &[]).await;
    stores.bind(Subject::User(ada.clone()), "editor", RoleScope::Organisation(acme.clone())).await;
    assert_eq!(shown(stores, &ada).await, ["mill:editor"]);
    stores.drain().await;
    stores.organisations.own(&super::project("yard"), None, Some(&acme)).await.expect("owned");
    stores.expect_raised("another project of the organisation", &[&ada]).await;
    assert_eq!(shown(stores, &ada).await, ["mill:editor", "yard:editor"]);
    stores.organisations.own(&super::project("mill"), Some(&acme), Some(&other)).await.expect("owned");
    stores.expect_raised("a project that moved to another organisation", &[&ada]).await;
    assert_eq!(shown(stores, &ada).await, ["yard:editor"]);
    stores.organisations.own(&super::project("yard"), Some(&acme), None).await.expect("no owner");
    stores.expect_raised("a project without an owner", &[&ada]).await;
    assert!(shown(stores, &ada).await.is_empty());
}

async fn check_future_projects_of_organisations(stores: &Stores) {
    let ada = stores.new_user("ada").await;
    let empty = stores.organisation("empty", &[]).await;
    let acme = stores.organisation("acme", &["mill", "yard"]).await;
    stores.bind(Subject::User(ada.clone()), "editor", RoleScope::Organisation(empty)).await;
    let crew = stores.group("crew", None).await;
    stores.groups.add(&crew, &ada).await.expect("added");
    stores.bind(Subject::Group(crew), "viewer", RoleScope::Organisation(acme)).await;
    stores.bind(Subject::User(ada.clone()), "admin", in_project("shop")).await;
    assert_eq!(shown(stores, &ada).await, ["mill:viewer", "shop:admin", "yard:viewer"]);
    let ever = stores.roles.grants(&ada, GrantHorizon::Ever).await.expect("grants");
    let ever: Vec<_> = ever.iter().map(|grant| (grant.project.is_some(), grant.role.as_str())).collect();
    assert_eq!(ever, [(false, "editor"), (false, "viewer"), (true, "admin")]);
}

async fn check_unknown_and_deactivated_users(stores: &Stores) {
    assert!(shown(stores, &user_id("nobody")).await.is_empty());
    let ada = stores.new_user("ada").await;
    stores.bind(Subject::User(ada.clone()), "viewer", in_project("shop")).await;
    let off = UserChange { status: Some(UserStatus::Deactivated), ..UserChange::default() };
    stores.users.change(&ada, &off, at(1)).await.expect("a change");
    assert_eq!(stores.holders.direct_rights(&ada).await.expect("rights").roles.len(), 1);
    assert!(shown(stores, &ada).await.is_empty());
}
