//! What the replicated state knows of users: their epochs, their locks, and the versions of the identity database that
//! have the changes to their rights. The users themselves are in that database.

use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent, within};
use crate::entities::{UserCommands, UserEvents};
use crate::limits::{EPOCHS_MAX, EPOCHS_RAISED_MAX};
use crate::{
    ChangeAction, CommandProperties, CommandWeight, Commit, EffectAction, Epoch, Event, EventEffect, Limit,
    Permission, Receipt, Rejection, Resource, ResourceKind, RightsVersion, State, UserId,
};
use std::collections::BTreeSet;

impl<'a> EntityCommand<'a> for UserCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        CommandProperties::new(None, CommandWeight::Upkeep)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::RaiseEpochs { users } => decision.raise_epochs(users),
            // The limit on epochs also bounds the table of erased users.
            Self::RecordErasure { user } => {
                let raised = decision.raise_epochs(std::slice::from_ref(user))?;
                Ok(raised.into_iter().chain([Event::UserErased { user: user.clone() }]).collect())
            }
            Self::RecordRightsChange { users, version } => {
                let changed = Event::RightsChanged { users: users.clone(), version: *version };
                Ok(decision.raise_epochs(users)?.into_iter().chain([changed]).collect())
            }
            Self::SetUserLock { user, on } => decision.set_user_lock(user, *on),
        }
    }
}

impl Decision<'_> {
    /// Every locked user has an epoch, so the limit of the epochs also bounds the locks.
    fn set_user_lock(&self, user: &UserId, on: bool) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::UserWrite, Resource::Platform)?;
        if !self.state.epochs.contains_key(user) {
            within(Limit::Epochs, self.state.epochs.len(), EPOCHS_MAX)?;
        }
        Ok(vec![
            Event::UserLockSet { user: user.clone(), on },
            Event::EpochRaised { user: user.clone(), epoch: self.state.epoch(user).next() },
        ])
    }

    /// Raises each user's epoch once, even if the command lists the user several times.
    fn raise_epochs(&self, users: &[UserId]) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;
        let users: BTreeSet<&UserId> = users.iter().collect();
        let new = users.iter().filter(|user| !self.state.epochs.contains_key(**user)).count();
        within(Limit::Epochs, self.state.epochs.len() + new, EPOCHS_MAX + 1)?;
        if users.len() > EPOCHS_RAISED_MAX {
            let limit = Limit::EpochsRaised;
            let max = EPOCHS_RAISED_MAX as u64;
            return Err(Rejection::LimitReached { limit, max });
        }
        let raised = users
            .into_iter()
            .map(|user| Event::EpochRaised { user: user.clone(), epoch: self.state.epoch(user).next() });
        Ok(raised.collect())
    }
}

impl<'a> EntityEvent<'a> for UserEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::EpochRaised { user, epoch } => {
                state.epochs.insert(user.clone(), *epoch);
            }
            Self::RightsChanged { users, version } => state.record_rights_change(users, *version),
            Self::UserErased { user } => {
                state.erased_users.insert(user.clone(), committed.revision);
            }
            Self::UserLockSet { user, on: true } => {
                state.user_locks.insert(user.clone(), committed.revision);
            }
            Self::UserLockSet { user, on: false } => {
                state.user_locks.remove(user);
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::EpochRaised { user, epoch } => AuditChange::new(ChangeAction::UserEpoch, user).at(epoch.0),
            Self::UserLockSet { user, on: true } => AuditChange::new(ChangeAction::UserLockCreate, user),
            Self::UserLockSet { user, on: false } => AuditChange::new(ChangeAction::UserLockDelete, user),
            // The erasure itself is audited in the identity database.
            Self::UserErased { .. } => return None,
            // The raised epochs name the users.
            Self::RightsChanged { version, .. } => {
                AuditChange::new(ChangeAction::RightsVersion, "platform").at(version.0)
            }
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        match *self {
            Self::EpochRaised { user, .. } => {
                Some(EventEffect::new(EffectAction::Update, ResourceKind::User, user, None))
            }
            Self::RightsChanged { .. } | Self::UserErased { .. } | Self::UserLockSet { .. } => None,
        }
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}

impl State {
    /// The current epoch of a user; 0 if it was never raised. A restore raises the epochs of all users, because the
    /// backup may lack recent epoch changes.
    pub fn epoch(&self, user: &UserId) -> Epoch {
        self.epochs.get(user).copied().unwrap_or_default().max(Epoch(self.header.gaps.resumed_at()))
    }

    /// Whether an administrator has locked the user.
    pub fn has_user_lock(&self, user: &UserId) -> bool {
        self.user_locks.contains_key(user)
    }

    /// The users whom an administrator has locked, sorted by id.
    pub fn users_with_locks(&self) -> impl Iterator<Item = &UserId> {
        self.user_locks.keys()
    }

    /// Whether the user was erased. Erasures before format version 5 are not known.
    pub fn is_erased(&self, user: &UserId) -> bool {
        self.erased_users.contains_key(user)
    }

    /// The users whose epochs were raised.
    pub fn users_with_epochs(&self) -> impl Iterator<Item = &UserId> {
        self.epochs.keys()
    }

    /// The users with changes of rights that an identity database of this version lacks.
    pub fn users_changed_after(&self, version: RightsVersion) -> impl Iterator<Item = &UserId> {
        self.rights_versions.iter().filter(move |(_, changed)| **changed > version).map(|(user, _)| user)
    }

    /// Never lowers a version, because the proposals of two nodes may arrive in any order.
    fn record_rights_change(&mut self, users: &[UserId], version: RightsVersion) {
        self.header.rights_version = self.header.rights_version.max(Some(version));
        for user in users {
            let known = self.rights_versions.get(user).copied().unwrap_or_default();
            self.rights_versions.insert(user.clone(), known.max(version));
        }
    }
}
