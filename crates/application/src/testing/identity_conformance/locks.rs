//! The conformance tests of [`LockStore`](crate::ports::identity::LockStore): the version only grows, and a lock lasts
//! until it is removed.

use super::{Stores, at};
use crate::ports::identity::{LockSummary, LostRightsChanges, UserChange, UserLockStatus, UserStatus};
use domain::{RightsVersion, UserId};

/// Runs all checks of this port.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_an_older_version_does_not_advance(&open().await).await;
    check_locks(&open().await).await;
}

async fn check_an_older_version_does_not_advance(stores: &Stores) {
    let advance = async |known| stores.locks.advance(RightsVersion(known)).await.expect("a change");
    assert_eq!(advance(0).await, Some(RightsVersion(1)));
    assert_eq!(advance(2).await, None);
    assert_eq!(advance(0).await, Some(RightsVersion(2)));
    assert_eq!(stores.locks.summary().await.expect("a read"), LockSummary::default());
    assert!(stores.locks.note_lost_record(7, at(1)).await.expect("a change"));
    assert!(!stores.locks.note_lost_record(7, at(2)).await.expect("a change"), "noted once");
    assert_eq!(stores.locks.summary().await.expect("a read").older_at, Some(at(1)));
}

async fn check_locks(stores: &Stores) {
    let ann = stores.new_user("a").await;
    let bob = stores.new_user("b").await;
    let cy = stores.new_user("c").await;
    let users = vec![ann.clone(), bob.clone(), UserId::parse("missing").expect("an id")];
    let lost = LostRightsChanges { from: RightsVersion(0), to: RightsVersion(5), users, at: at(3) };
    let locks = &stores.locks;
    assert_eq!(locks.lock(&lost).await.expect("a change"), Some(vec![ann.clone(), bob.clone()]));
    stores.expect_raised("locked users", &[&ann, &bob]).await;
    for (user, is_locked) in [(Some(&ann), true), (Some(&cy), false), (None, false)] {
        let expected = UserLockStatus { version: RightsVersion(5), is_locked };
        assert_eq!(locks.lock_status(user).await.expect("a read"), expected, "{user:?}");
    }
    let page = async |after: Option<UserId>, limit| {
        let users = locks.locked(after.as_ref(), limit).await.expect("a read");
        users.into_iter().map(|user| user.id.to_string()).collect::<Vec<_>>()
    };
    assert_eq!(page(None, 1).await, ["a"]);
    assert_eq!(page(Some(ann.clone()), 9).await, ["b"]);
    assert_eq!(locks.summary().await.expect("a read"), LockSummary { locked: 2, older_at: Some(at(3)) });
    assert!(locks.unlock(&ann).await.expect("a change"));
    assert!(!locks.unlock(&ann).await.expect("a change"));
    assert_eq!(locks.lock(&lost).await.expect("a change"), None, "a late node does not lock again");
    let off = UserChange { status: Some(UserStatus::Deactivated), ..UserChange::default() };
    stores.users.change(&bob, &off, at(4)).await.expect("a change");
    assert!(page(None, 9).await.is_empty(), "a deactivated user needs no confirmation");
    assert_eq!(locks.summary().await.expect("a read").locked, 0);
    assert!(
        locks.lock_status(Some(&bob)).await.expect("a read").is_locked,
        "the lock stays for a reactivation"
    );
}
