//! The events of API keys.

use crate::audit::change::{AuditChange, GrantContent};
use crate::entities::ApiKeyEvents;
use crate::entities::rules::EntityEvent;
use crate::{
    Actor, AlarmArrival, ChangeAction, Commit, EffectAction, EnvironmentName, Event, EventEffect, KeyRef,
    NewKeySecret, Permission, PreviousSecret, Receipt, Resource, ResourceKind, State, UserId,
};
use std::collections::BTreeSet;

impl<'a> EntityEvent<'a> for ApiKeyEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::ApiKeyCreated { key } | Self::ApiKeyExtended { key } => state.insert_api_key(key.clone()),
            Self::ApiKeyRevoked { key } => {
                state.retire_admin_secret(key, committed.revision);
                state.remove_api_key(key);
                state.remove_enrolment_rule(key);
            }
            Self::ApiKeyRotated(secret) => rotate_api_key(state, committed, secret),
            Self::ApiKeyNarrowed { key, environment } => state.narrow_api_key(key, environment),
            Self::AlarmsReceived(AlarmArrival { key, monitor, .. }) => {
                if let Some(key) = state.api_keys.get_mut(key) {
                    key.monitor = Some(Box::new(monitor.clone()));
                }
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::ApiKeyCreated { key } => AuditChange {
                digest: Some(key.hash),
                grant: Some(GrantContent::of(key)),
                ..AuditChange::new(ChangeAction::ApiKeyCreate, &key.key)
            },
            Self::ApiKeyExtended { key } => AuditChange {
                grant: Some(GrantContent::of(key)),
                ..AuditChange::new(ChangeAction::ApiKeyGrant, &key.key)
            },
            Self::ApiKeyRevoked { key } => AuditChange::new(ChangeAction::ApiKeyRevoke, key),
            Self::ApiKeyRotated(NewKeySecret { key, hash, .. }) => {
                AuditChange { digest: Some(*hash), ..AuditChange::new(ChangeAction::ApiKeyRotate, key) }
            }
            Self::ApiKeyNarrowed { key, environment } => AuditChange {
                environment: Some(environment),
                ..AuditChange::new(ChangeAction::ApiKeyNarrow, key)
            },
            Self::AlarmsReceived(AlarmArrival { key, raised, .. }) => {
                let alarm = raised.as_ref()?;
                AuditChange {
                    environment: Some(&alarm.environment),
                    message: Some(&alarm.name),
                    ..AuditChange::new(ChangeAction::ApiKeyAlarm, key)
                }
            }
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (action, key) = match *self {
            Self::ApiKeyCreated { key } => (EffectAction::Create, &key.key),
            Self::ApiKeyExtended { key } => (EffectAction::Update, &key.key),
            Self::ApiKeyRevoked { key } => (EffectAction::Delete, key),
            Self::AlarmsReceived(_) => return None,
            Self::ApiKeyRotated(NewKeySecret { key, .. }) | Self::ApiKeyNarrowed { key, .. } => {
                (EffectAction::Update, key)
            }
        };
        let owner = key.project.as_ref().map_or(Resource::Platform, Resource::Project);
        Some(EventEffect::new(action, ResourceKind::ApiKey, &key.id, Some((Permission::KeyRead, owner))))
    }

    fn receipt(&self, after: &State, _: &[Event]) -> Option<Receipt> {
        match *self {
            Self::ApiKeyCreated { key } => Some(Receipt::ApiKey(key.clone())),
            Self::ApiKeyRotated(secret) => after.api_key(&secret.key).cloned().map(Receipt::ApiKey),
            Self::ApiKeyRevoked { .. }
            | Self::ApiKeyExtended { .. }
            | Self::ApiKeyNarrowed { .. }
            | Self::AlarmsReceived(_) => None,
        }
    }
}

fn rotate_api_key(state: &mut State, committed: &Commit, secret: &NewKeySecret) {
    let holders = state.new_holders(&committed.actor);
    state.retire_admin_secret(&secret.key, committed.revision);
    if let Some(mut key) = state.remove_api_key(&secret.key) {
        key.holders.extend(holders);
        key.previous = secret.previous_until.map(|ends_at| PreviousSecret { hash: key.hash, ends_at });
        if key.previous.is_none() && state.ends_work_with_secret() {
            key.secrets_ended_at = Some(committed.at);
        }
        key.hash = secret.hash;
        key.prefix.clone_from(&secret.prefix);
        key.revision = committed.revision;
        state.insert_api_key(key);
    }
}

impl State {
    /// The users who learn a secret that this actor gets.
    pub(super) fn new_holders(&self, actor: &Actor) -> BTreeSet<UserId> {
        if self.era().records_key_holders() { self.users_behind(actor) } else { BTreeSet::new() }
    }

    /// Removes an environment from the scope of an API key.
    fn narrow_api_key(&mut self, key: &KeyRef, environment: &EnvironmentName) {
        if let Some(mut narrowed) = self.remove_api_key(key) {
            let of_grants =
                narrowed.assistant.iter_mut().flatten().filter_map(|grant| grant.environments.as_mut());
            for named in narrowed.environments.iter_mut().chain(of_grants) {
                named.remove(environment);
            }
            self.insert_api_key(narrowed);
        }
    }
}
