//! What the replicated state knows of users: their epochs, and the versions of the identity database that have the
//! changes to their rights. The users themselves are in that database.

use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent, within};
use crate::entities::{UserCommands, UserEvents};
use crate::limits::{EPOCHS_MAX, EPOCHS_RAISED_MAX};
use crate::{
    ChangeAction, CommandProperties, CommandWeight, Commit, EffectAction, Epoch, Event, EventEffect, Limit,
    Receipt, Rejection, ResourceKind, RightsVersion, State, UserId,
};
use std::collections::BTreeSet;

impl<'a> EntityCommand<'a> for UserCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        let version = match self {
            Self::RaiseEpochs { .. } => 1,
            Self::RecordRightsChange { .. } => RightsVersion::FORMAT_VERSION,
        };
        CommandProperties::new(None, CommandWeight::Upkeep, version)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::RaiseEpochs { users } => decision.raise_epochs(users),
            Self::RecordRightsChange { users, version } => {
                let changed = Event::RightsChanged { users: users.clone(), version: *version };
                Ok(decision.raise_epochs(users)?.into_iter().chain([changed]).collect())
            }
        }
    }
}

impl Decision<'_> {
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
    fn evolve(&self, state: &mut State, _: &Commit) {
        match *self {
            Self::EpochRaised { user, epoch } => {
                state.epochs.insert(user.clone(), *epoch);
            }
            Self::RightsChanged { users, version } => state.record_rights_change(users, *version),
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::EpochRaised { user, epoch } => AuditChange::new(ChangeAction::UserEpoch, user).at(epoch.0),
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
            Self::RightsChanged { .. } => None,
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
