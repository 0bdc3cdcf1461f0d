//! Checks that no change can remove the last active administrator of the platform.

use super::{Stores, at, binding, group, in_project, refusal, roles::custom, together};
use crate::ports::identity::{
    GrantHorizon, PutMode, RoleBinding, RoleScope, Subject, UserChange, UserStatus,
};
use domain::{EnvironmentName, GroupName, Permission, UserId};
use std::collections::BTreeSet;

const LAST: &str = "last administrator";

/// Runs all checks of this rule.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_deactivating(&open().await).await;
    check_unbinding(&open().await).await;
    check_replacing_the_role(&open().await).await;
    check_limited_roles_do_not_count(&open().await).await;
    check_through_groups(&open().await).await;
    check_concurrent_removals(&open().await).await;
    check_concurrent_changes_of_different_kinds(&open().await).await;
}

fn off() -> UserChange {
    UserChange { status: Some(UserStatus::Deactivated), ..UserChange::default() }
}

async fn check_deactivating(stores: &Stores) {
    let root = stores.administrator("root").await;
    assert_eq!(refusal(stores.users.change(&root, &off(), at(1)).await), LAST);
    let other = stores.administrator("other").await;
    stores.users.change(&root, &off(), at(2)).await.expect("another administrator remains");
    assert_eq!(refusal(stores.users.change(&other, &off(), at(3)).await), LAST, "the first is deactivated");
    let simple = stores.new_user("simple").await;
    stores
        .users
        .change(&simple, &off(), at(4))
        .await
        .expect("users who are not administrators can be deactivated");
}

async fn check_unbinding(stores: &Stores) {
    let root = Subject::User(stores.administrator("root").await);
    assert_eq!(refusal(stores.roles.unbind(&root, &RoleScope::Platform).await), LAST);
    stores.administrator("other").await;
    assert!(stores.roles.unbind(&root, &RoleScope::Platform).await.expect("another administrator remains"));
}

async fn check_replacing_the_role(stores: &Stores) {
    let root = Subject::User(stores.administrator("root").await);
    stores
        .roles
        .put_custom(&custom("watcher", &[Permission::ClusterRead]), &PutMode::REPLACE)
        .await
        .expect("a role");
    let less = binding(root.clone(), "watcher", RoleScope::Platform);
    assert_eq!(refusal(stores.roles.bind(&less).await), LAST);
    stores.bind(root.clone(), "platform-admin", RoleScope::Platform).await;
    stores.bind(root, "viewer", in_project("shop")).await;
}

async fn check_limited_roles_do_not_count(stores: &Stores) {
    let root = Subject::User(stores.administrator("root").await);
    let other = Subject::User(stores.new_user("other").await);
    let crew = stores.group("crew", None).await;
    stores.groups.add(&crew, &stores.new_user("member").await).await.expect("added");
    let narrow = |subject: &Subject| {
        let of_some_keys = Some(BTreeSet::from(["app.".to_owned()]));
        RoleBinding {
            key_prefixes: of_some_keys,
            ..binding(subject.clone(), "platform-admin", RoleScope::Platform)
        }
    };
    let environment = EnvironmentName::parse("dev").expect("a constant");
    let of_one = RoleBinding {
        environments: Some(BTreeSet::from([environment])),
        ..binding(other.clone(), "platform-admin", RoleScope::Platform)
    };
    for less in [narrow(&other), narrow(&Subject::Group(crew)), of_one] {
        stores.roles.bind(&less).await.expect("granted");
        assert_eq!(refusal(stores.roles.unbind(&root, &RoleScope::Platform).await), LAST, "{less:?}");
    }
    assert_eq!(
        refusal(stores.roles.bind(&narrow(&root)).await),
        LAST,
        "a limited role cannot replace the unlimited role"
    );
}

/// The only administrator, `root`, is a member of the group `inner` within the group `administrators`.
async fn through_groups(stores: &Stores) -> (UserId, GroupName, GroupName) {
    let root = stores.new_user("root").await;
    let outer = stores.group("administrators", None).await;
    let inner = stores.group("inner", Some("administrators")).await;
    stores.groups.add(&inner, &root).await.expect("added");
    stores.bind(Subject::Group(outer.clone()), "platform-admin", RoleScope::Platform).await;
    (root, outer, inner)
}

async fn check_through_groups(stores: &Stores) {
    let (root, outer, inner) = through_groups(stores).await;
    assert_eq!(refusal(stores.groups.delete(&outer).await), LAST);
    assert_eq!(refusal(stores.groups.delete(&inner).await), LAST);
    assert_eq!(refusal(stores.groups.remove(&inner, &root).await), LAST);
    assert_eq!(
        refusal(stores.groups.put(&group("inner", None), &PutMode::REPLACE).await),
        LAST,
        "the inner group would leave the outer one"
    );
    assert_eq!(refusal(stores.groups.mirror(&root, std::slice::from_ref(&inner), &[]).await), LAST);
    assert_eq!(refusal(stores.users.change(&root, &off(), at(1)).await), LAST);
    assert_eq!(
        refusal(stores.roles.unbind(&Subject::Group(outer.clone()), &RoleScope::Platform).await),
        LAST
    );
    assert_eq!(
        stores.roles.grants(&root, GrantHorizon::Now).await.expect("grants").len(),
        1,
        "nothing was changed"
    );
    stores.administrator("other").await;
    assert!(stores.groups.delete(&outer).await.expect("another administrator remains"));
}

async fn administrators(stores: &Stores, members: &[UserId]) -> usize {
    let mut count = 0;
    for user in members {
        count += usize::from(!stores.roles.grants(user, GrantHorizon::Now).await.expect("grants").is_empty());
    }
    count
}

async fn check_concurrent_removals(stores: &Stores) {
    for round in 0..5 {
        let pair = [
            stores.administrator(&format!("one-{round}")).await,
            stores.administrator(&format!("two-{round}")).await,
        ];
        // Removes the administrators of the previous round, so that there are exactly two.
        if round > 0 {
            for name in ["one", "two"] {
                let before = Subject::User(super::user_id(&format!("{name}-{}", round - 1)));
                stores
                    .roles
                    .unbind(&before, &RoleScope::Platform)
                    .await
                    .expect("two other administrators remain");
            }
        }
        let results = together(pair.iter().map(|user| {
            let subject = Subject::User(user.clone());
            async move { stores.roles.unbind(&subject, &RoleScope::Platform).await }
        }));
        let done = results.await.into_iter().flatten().count();
        assert_eq!(done, 1, "one of two concurrent changes succeeds");
        assert_eq!(administrators(stores, &pair).await, 1);
    }
}

async fn check_concurrent_changes_of_different_kinds(stores: &Stores) {
    let (root, outer, _) = through_groups(stores).await;
    let other = stores.administrator("other").await;
    let (deleted, deactivated) = futures::join!(stores.groups.delete(&outer), async {
        stores.users.change(&other, &off(), at(1)).await
    });
    assert!(deleted.is_ok() != deactivated.is_ok(), "{deleted:?} {deactivated:?}");
    assert_eq!(administrators(stores, &[root, other]).await, 1);
}
