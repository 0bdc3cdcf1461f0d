//! The conformance tests of [`EpochOutbox`](crate::ports::identity::EpochOutbox): entries are returned until they are
//! removed.

use super::{Stores, at};
use crate::ports::identity::{UserChange, UserStatus};

/// Runs all checks of this port.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_oldest_first_until_done(&open().await).await;
    check_refused_changes_add_no_entries(&open().await).await;
}

async fn check_oldest_first_until_done(stores: &Stores) {
    let off = UserChange { status: Some(UserStatus::Deactivated), ..UserChange::default() };
    for name in ["c", "a", "b"] {
        let user = stores.new_user(name).await;
        stores.users.change(&user, &off, at(1)).await.expect("a change");
    }
    let pending = stores.outbox.pending(2).await.expect("entries");
    assert_eq!(pending.iter().map(|entry| entry.user.as_str()).collect::<Vec<_>>(), ["c", "a"]);
    assert_eq!(stores.outbox.pending(2).await.expect("entries"), pending, "reading removes nothing");
    stores.outbox.done(&[pending[0].id]).await.expect("done");
    stores.outbox.done(&[pending[0].id]).await.expect("removing twice has no effect");
    stores.outbox.done(&[]).await.expect("nothing done");
    let left = stores.outbox.pending(10).await.expect("entries");
    assert_eq!(left.iter().map(|entry| entry.user.as_str()).collect::<Vec<_>>(), ["a", "b"]);
}

async fn check_refused_changes_add_no_entries(stores: &Stores) {
    let root = stores.administrator("root").await;
    stores.drain().await;
    let off = UserChange { status: Some(UserStatus::Deactivated), ..UserChange::default() };
    super::refusal(stores.users.change(&root, &off, at(1)).await);
    stores.expect_raised("a refused change", &[]).await;
}
