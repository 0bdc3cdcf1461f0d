//! The locks that administrators put on users. They are in the replicated state, so a user can be shut out while the
//! identity database is unavailable, and stays shut out when it returns.

use super::Users;
use crate::error::Error;
use crate::ports::Freshness;
use crate::ports::identity::{User, UserStatus};
use crate::request::RequestContext;
use domain::{Actor, Command, Permission, Resource, UserId};

impl Users {
    /// Locks a user until [`Self::confirm`]: refuses the user's tokens and sign-ins, and withdraws the user's change
    /// requests and approvals. A retry completes an interrupted withdrawal.
    ///
    /// It never reads the database, so it accepts any id. The user's rights are unknown too, so the caller needs every
    /// permission.
    pub async fn lock(&self, ctx: &RequestContext, user: &UserId) -> Result<(), Error> {
        self.require_lock_rights(ctx).await?;
        if ctx.actor == Actor::User(user.clone()) {
            let message = "you cannot lock your own account".to_owned();
            return Err(Error::Invalid { field: "user", message });
        }

        self.callers.committer.commit(ctx, Command::SetUserLock { user: user.clone(), on: true }).await?;
        Box::pin(self.changes.epochs.reassess(std::slice::from_ref(user))).await
    }

    /// Removes an administrator's lock, if there is one. The sessions end first, because one may have been stolen.
    pub(super) async fn remove_manual_lock(&self, ctx: &RequestContext, user: &UserId) -> Result<(), Error> {
        let (view, _) = super::views::newest_view(&self.callers.replica).await?;
        if !view.state.has_user_lock(user) {
            return Ok(());
        }
        self.require_lock_rights(ctx).await?;

        self.sessions.end_all(user, None).await?;
        self.changes.epochs.flush_epochs().await;
        let command = Command::SetUserLock { user: user.clone(), on: false };
        self.callers.committer.commit(ctx, command).await.map(drop)
    }

    /// The first `limit` active users after `after` with a lock of either kind, sorted by id.
    pub(super) async fn with_any_lock(&self, after: Option<&UserId>, limit: u32) -> Result<Vec<User>, Error> {
        let state = self.callers.replica.view(Freshness::STALE).await?.state;
        let ids: Vec<UserId> = state.users_with_locks().filter(|id| Some(*id) > after).cloned().collect();
        let mut found = Vec::new();
        for id in ids {
            found.extend(self.store.get(&id).await?.filter(|user| user.status == UserStatus::Active));
            if found.len() == limit as usize {
                break;
            }
        }

        found.extend(self.callers.rights.locks.store.locked(after, limit).await?);
        found.sort_by(|a, b| a.id.cmp(&b.id));
        found.dedup_by(|a, b| a.id == b.id);
        found.truncate(limit as usize);
        Ok(found)
    }

    async fn require_lock_rights(&self, ctx: &RequestContext) -> Result<(), Error> {
        let caller = self.callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?;
        self.callers.check_holds_everything(&caller)
    }
}
