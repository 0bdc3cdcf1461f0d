//! Invalidates a user's access tokens on all nodes after the user's rights changed, by raising the user's epoch.
//!
//! The epoch is a counter in the replicated state; tokens with an older epoch are refused. The outbox is a queue in the
//! identity database. It lists the users whose epochs must still be raised.

use super::rights::Rights;
use crate::commit::Committer;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::Freshness;
use crate::ports::identity::{EpochOutbox, IdentityObserver, Observation};
use crate::replica::LocalReplica;
use domain::limits::EPOCHS_RAISED_MAX;
use domain::{Actor, ChangeCommand, Command, UserId, UserRights};
use std::sync::Arc;

/// Maximum number of outbox batches that are processed during the request that changed the rights. Housekeeping
/// processes the rest.
const FLUSH_BATCHES_MAX: usize = 2;

/// Raises the epochs of users whose rights changed.
#[derive(Clone)]
pub struct Epochs {
    replica: LocalReplica,
    committer: Committer,
    outbox: Arc<dyn EpochOutbox>,
    rights: Arc<Rights>,
    observer: Arc<dyn IdentityObserver>,
}

debug_by_name!(Epochs);

impl Epochs {
    pub(super) fn new(
        replica: LocalReplica,
        committer: Committer,
        outbox: Arc<dyn EpochOutbox>,
        rights: Rights,
        observer: Arc<dyn IdentityObserver>,
    ) -> Self {
        Self { replica, committer, outbox, rights: Arc::new(rights), observer }
    }

    /// Raises the epochs of at most 1000 users directly, bypassing the outbox. Also records the change in the
    /// cluster, so that a database without it is noticed.
    pub async fn raise(&self, users: &[UserId]) -> Result<(), Error> {
        let ctx = self.replica.system_context();
        let version = self.rights.locks.advance().await?;
        let command = Command::RecordRightsChange { users: users.to_vec(), version };
        self.committer.commit(&ctx, command).await.map(drop)
    }

    /// Records in the cluster that an invitation was revoked or replaced. Errors do not undo the change.
    pub(super) async fn record_revoked_invitation(&self) {
        if let Err(error) = self.raise(&[]).await {
            tracing::warn!(%error, "revoked invitation not recorded in the cluster: an older database would revive it");
        }
    }

    /// Raises one batch of at most 1000 pending epochs, and returns their number. Some node must call this about every
    /// second. This catches up on epochs that could not be raised immediately because there was no leader.
    pub async fn drain(&self) -> Result<u64, Error> {
        let limit = u32::try_from(EPOCHS_RAISED_MAX).unwrap_or(u32::MAX);
        let pending = self.outbox.pending(limit).await?;
        if pending.is_empty() {
            self.observer.observe(Observation::EpochsPending(0));
            return Ok(0);
        }
        let mut users: Vec<UserId> = pending.iter().map(|entry| entry.user.clone()).collect();
        users.sort();
        users.dedup();
        if let Err(error) = self.raise(&users).await {
            self.observer.observe(Observation::EpochsPending(users.len() as u64));
            return Err(error);
        }
        Box::pin(self.reassess(&users)).await?;
        let ids: Vec<i64> = pending.iter().map(|entry| entry.id).collect();
        self.outbox.done(&ids).await?;
        Ok(users.len() as u64)
    }

    /// Ends the change requests, approvals and assistants' keys for which these users no longer have the rights. Their
    /// epochs must be raised first, so that no further approval can come with the old rights.
    pub(super) async fn reassess(&self, users: &[UserId]) -> Result<(), Error> {
        let state = self.replica.view(Freshness::LINEARIZABLE).await?.state;
        let mut involved = std::collections::BTreeSet::new();
        let now = self.replica.now();
        let retained = state.projects_with_changes().flat_map(|project| state.changes(project));
        for request in state.open_changes().chain(retained.filter(|request| request.lends_approvals(now))) {
            let author = if let Actor::User(user) = &request.author { Some(user) } else { None };
            let all = request.approvals.iter().map(|approval| &approval.user).chain(author);
            involved.extend(all.filter(|user| users.contains(user)).map(|user| (user, &request.id.project)));
        }
        for key in state.assistant_keys() {
            if let (Actor::User(user), Some(project)) = (&key.created_by, &key.key.project) {
                involved.extend(users.contains(user).then_some((user, project)));
            }
        }

        for (user, project) in involved {
            let epoch = state.epoch(user);
            // A locked user has no rights, and the database may be unavailable.
            let mut rights = if state.has_user_lock(user) {
                UserRights { epoch, ..UserRights::default() }
            } else {
                self.rights.without_enrolment(user, epoch).await?
            };
            rights.grants.retain(|grant| grant.project.as_ref().is_none_or(|own| own == project));
            if !state.reassessment(project, user, &rights, self.replica.now()).is_empty() {
                let ctx = self.replica.system_context();
                let command =
                    ChangeCommand::Reassess { project: project.clone(), user: user.clone(), rights };
                self.committer.commit(&ctx, Command::Change(command)).await?;
            }
        }
        Ok(())
    }

    /// Processes the outbox entries of a change. Errors do not undo the change; the entries stay in the
    /// outbox.
    pub(super) async fn flush_epochs(&self) {
        for _ in 0..FLUSH_BATCHES_MAX {
            match self.drain().await {
                Ok(raised) if raised == EPOCHS_RAISED_MAX as u64 => {}
                Ok(_) => return,
                Err(error) => {
                    tracing::warn!(%error, "token epochs not raised yet: they stay in the outbox and are retried");
                    return;
                }
            }
        }
    }
}
