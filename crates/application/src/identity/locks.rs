//! Notices an identity database that is older than the cluster, and locks the users whose changes it lacks.
//!
//! The database has a counter, its rights version. After a change of rights, a node raises the counter and then records
//! the new value in the replicated state, with the users concerned. The database is written first and read last, so its
//! version is below that of the state only if it has lost changes.

use super::audit_trail::{AuditTrail, AuditedAction};
use super::erased_account::erased_account;
use super::restore_check::has_record;
use super::views::newest_view;
use super::{AnonymousCaller, AuditAction};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{IdentityError, LockStore, LostRightsChanges, Observation, UserLockStatus};
use crate::ports::{Freshness, Overload, View};
use crate::replica::LocalReplica;
use crate::request::Origin;
use domain::{Actor, Epoch, RightsVersion, UserId};
use parking_lot::{Mutex, MutexGuard};
use std::sync::Arc;

/// Maximum number of attempts to bring the database to the version of the state. An attempt is repeated only if another
/// node changes the version meanwhile.
const ATTEMPTS_MAX: usize = 4;
/// Maximum number of audit records that are written in one transaction.
const RECORDS_MAX: usize = 500;

/// Compares the identity database with the replicated state.
#[derive(Clone)]
pub struct UserLocks {
    pub(super) replica: LocalReplica,
    pub(super) store: Arc<dyn LockStore>,
    pub(super) audit: AuditTrail,
    /// The highest version of the database since this process last compared it with a view that a leader confirmed.
    /// `None` before the first such comparison.
    pub(super) seen: Arc<Mutex<Option<RightsVersion>>>,
}

debug_by_name!(UserLocks);

impl UserLocks {
    /// Compares the database with the state and with the audit anchor, and reports the locks as metrics. Every node must
    /// call this about every second. Sign-ins do not depend on it: each makes its own comparison.
    pub async fn watch(&self) -> Result<(), Error> {
        let is_first = self.seen().is_none();
        let (view, unconfirmed) = if is_first {
            newest_view(&self.replica).await?
        } else {
            (self.replica.view(Freshness::STALE).await?, true)
        };
        let status = self.compare(&view, None).await?;
        self.remember(status.version, unconfirmed);
        self.compare_anchor(&view).await?;
        self.audit.observer.observe(Observation::Locks(self.store.summary().await?));
        Ok(())
    }

    /// Fails with `UserLocked` if the user is locked. With `None`, only makes sure that the comparison has run.
    ///
    /// A view that no leader confirmed may lack the changes that the database has lost. The call then fails with
    /// `NoLeader`, unless this process has seen for itself that the database did not go back.
    pub(super) async fn admit(&self, user: Option<&UserId>) -> Result<(), Error> {
        let (view, unconfirmed) = newest_view(&self.replica).await?;
        self.admit_in(&view, unconfirmed, user).await
    }

    /// As [`Self::admit`], with a result of [`newest_view`].
    pub(super) async fn admit_in(
        &self,
        view: &View,
        unconfirmed: bool,
        user: Option<&UserId>,
    ) -> Result<(), Error> {
        if user.is_some_and(|user| view.state.has_user_lock(user)) {
            return Err(Error::UserLocked);
        }
        let seen = *self.seen();
        let status = self.compare(view, user).await?;
        self.remember(status.version, unconfirmed);
        if unconfirmed && seen.is_none_or(|seen| status.version < seen) {
            return Err(Error::NoLeader);
        }
        if status.is_locked { Err(Error::UserLocked) } else { Ok(()) }
    }

    /// Whether the rights of the user must not be used in this epoch. Call it after reading the rights: the database
    /// may be replaced between any two reads.
    pub(super) async fn is_locked(&self, user: &UserId, epoch: Epoch) -> Result<bool, Error> {
        // A state with this epoch has all changes that matter. A later change ends the epoch.
        let mut view = self.replica.view(Freshness::STALE).await?;
        if view.state.epoch(user) < epoch {
            view = newest_view(&self.replica).await?.0;
        }
        Ok(view.state.has_user_lock(user) || self.compare(&view, Some(user)).await?.is_locked)
    }

    /// Raises the version of the database and returns it.
    pub(super) async fn advance(&self) -> Result<RightsVersion, Error> {
        // With a stale view, an older database could count up to the version of the state, and so pass as current.
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        for _ in 0..ATTEMPTS_MAX {
            if let Some(version) = self.store.advance(known_version(&view)).await? {
                self.remember(version, false);
                return Ok(version);
            }
            self.compare(&view, None).await?;
        }
        Err(Error::Overloaded(Overload::IdentityDatabase))
    }

    /// The lock status of a user, in a database that has at least the version of the view.
    async fn compare(&self, view: &View, user: Option<&UserId>) -> Result<UserLockStatus, Error> {
        let to = known_version(view);
        for _ in 0..ATTEMPTS_MAX {
            let status = self.store.lock_status(user).await?;
            if status.version >= to {
                return Ok(status);
            }
            let users = view.state.users_changed_after(status.version).cloned().collect();
            let lost = LostRightsChanges { from: status.version, to, users, at: self.replica.now() };
            // Before the lock, which ends the comparison: an interrupted erasure is then tried again.
            for user in &lost.users {
                if view.state.is_erased(user) {
                    Box::pin(self.erase_again(user)).await?;
                }
            }
            if let Some(locked) = self.store.lock(&lost).await? {
                self.report(&lost, &locked).await;
            }
        }
        Err(Error::Overloaded(Overload::IdentityDatabase))
    }

    /// Repeats an erasure that the database has lost. If that fails, as for its last administrator, the user is only
    /// locked, and cannot be confirmed.
    async fn erase_again(&self, user: &UserId) -> Result<(), Error> {
        if self.audit.log.is_erased(user).await? {
            return Ok(());
        }
        let account = erased_account(user, self.replica.now())?;
        let act = match self.audit.log.erase(&account).await {
            Ok(()) => AuditedAction::done(AuditAction::UserErase, user),
            Err(IdentityError::Missing(_)) => return Ok(()),
            Err(error) => {
                tracing::error!(%user, %error, "an older identity database has an erased user: erase the user again");
                AuditedAction::failed(AuditAction::UserErase, user)
            }
        };
        self.record(&[act.with("cause", AuditAction::DatabaseOlder.as_str())]).await;
        Ok(())
    }

    async fn report(&self, lost: &LostRightsChanges, locked: &[UserId]) {
        let missing = lost.users.len() - locked.len();
        tracing::error!(
            database_version = lost.from.0,
            cluster_version = lost.to.0,
            locked = locked.len(),
            missing,
            "identity database is older than the cluster: users whose rights changed since are locked, and all \
             sessions and invitations are ended; see 'guardian user locked'"
        );
        let older = AuditedAction::failed(AuditAction::DatabaseOlder, "platform")
            .with("database_version", lost.from)
            .with("cluster_version", lost.to)
            .with("locked_users", locked.len())
            .with("missing_users", missing);
        let locks = locked.iter().map(|user| AuditedAction::done(AuditAction::UserLock, user));
        self.record(&[older].into_iter().chain(locks).collect::<Vec<_>>()).await;
    }

    /// Notices a database that has lost audit records, even if it has all changes of rights.
    async fn compare_anchor(&self, view: &View) -> Result<(), Error> {
        let Some(anchor) = view.state.header().audit_anchor else { return Ok(()) };
        let record = anchor.end.number;
        let now = self.replica.now();
        if has_record(&*self.audit.log, anchor.end).await?
            || !self.store.note_lost_record(record, now).await?
        {
            return Ok(());
        }
        tracing::error!(
            record,
            "identity database is older than the cluster, or was altered: it lacks an audit record that the \
             cluster has confirmed"
        );
        let older =
            AuditedAction::failed(AuditAction::DatabaseOlder, "platform").with("missing_record", record);
        self.record(&[older]).await;
        Ok(())
    }

    /// Audits actions of the system. Records that cannot be written are queued.
    async fn record(&self, acts: &[AuditedAction]) {
        let caller =
            AnonymousCaller { request_id: self.replica.env.ids.request_id(), origin: Origin::default() };
        for acts in acts.chunks(RECORDS_MAX) {
            let record = |act: &AuditedAction| self.audit.record(&caller, Some(&Actor::System), act.clone());
            let records: Vec<_> = acts.iter().map(record).collect();
            if self.audit.append(&records).await.is_err() {
                for record in records {
                    self.audit.enqueue(record);
                }
            }
        }
    }

    fn remember(&self, version: RightsVersion, unconfirmed: bool) {
        let mut seen = self.seen();
        *seen = if unconfirmed { seen.map(|seen| seen.max(version)) } else { Some(version) };
    }

    fn seen(&self) -> MutexGuard<'_, Option<RightsVersion>> {
        self.seen.lock()
    }
}

fn known_version(view: &View) -> RightsVersion {
    view.state.header().rights_version.unwrap_or_default()
}
