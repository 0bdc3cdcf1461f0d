//! The commands of API keys.

use crate::access::{Denial, holds, identify, may_grant};
use crate::entities::ApiKeyCommands;
use crate::entities::rules::{Decision, EntityCommand};
use crate::limits::{API_KEY_OVERLAP_MS_MAX, API_KEYS_PER_PROJECT_DEFAULT};
use crate::upgrade::era::Era;
use crate::{
    Actor, ApiKey, BuiltInRole, CommandProperties, CommandWeight, EnrolmentRefusal, Event, KeyExtension,
    KeyRef, KeyRotation, Limit, NewApiKey, NewKeySecret, Permission, ProjectName, Rejection, Resource, State,
    Timestamp, UserId,
};

/// Maximum number of keys that the search for the origin of a new key follows. Only keys of format version 1 need more
/// than one step.
const CHAIN_KEYS_MAX: usize = 100;

impl<'a> EntityCommand<'a> for ApiKeyCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        let grows = CommandWeight::Grows { content_bytes: 0 };
        let (project, weight) = match *self {
            Self::CreateApiKey { project, .. } => (project.as_ref(), grows),
            Self::CreateAssistantKey { project, .. } | Self::CreateMonitorKey { project, .. } => {
                (Some(project), grows)
            }
            // Whatever stops a rollout is upkeep, so that it works on full disks and in a read-only cluster.
            Self::ReceiveAlarms(delivery) => (Some(&delivery.environment.project), CommandWeight::Upkeep),
            Self::RevokeApiKey { key } => (key.project.as_ref(), CommandWeight::Upkeep),
            Self::RotateApiKey(KeyRotation { key, .. }) | Self::ExtendApiKey(KeyExtension { key, .. }) => {
                (key.project.as_ref(), CommandWeight::Steady)
            }
        };
        let properties = CommandProperties::new(project, weight);
        if matches!(self, Self::CreateMonitorKey { .. } | Self::ReceiveAlarms(_)) {
            return CommandProperties { format_version: Era::ALARMS_VERSION, ..properties };
        }
        properties
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::CreateApiKey { project, key } => decision.create_api_key(project.as_ref(), key),
            Self::CreateAssistantKey { project, key } => decision.create_assistant_key(project, key),
            Self::CreateMonitorKey { project, key } => decision.create_monitor_key(project, key),
            Self::ReceiveAlarms(delivery) => decision.receive_alarms(delivery),
            Self::RevokeApiKey { key } => decision.revoke_api_key(key),
            Self::RotateApiKey(rotation) => decision.rotate_api_key(rotation),
            Self::ExtendApiKey(extension) => decision.extend_api_key(extension),
        }
    }
}

impl Decision<'_> {
    fn create_api_key(
        &self,
        project: Option<&ProjectName>,
        new: &NewApiKey,
    ) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::KeyWrite, owner(project))?;
        if let Some(name) = project {
            self.existing_project(name)?;
        }
        let key = self.free_api_key(project.cloned(), new)?;
        if !self.state.recovers_access(self.proposal) {
            self.room_for_api_key(project)?;
        }
        self.within_own_rights(&key)?;
        Ok(vec![Event::ApiKeyCreated { key }])
    }

    pub(super) fn room_for_api_key(&self, project: Option<&ProjectName>) -> Result<(), Rejection> {
        let used = self.state.plain_api_keys(project).count() as u64;
        let Some(project) = project.and_then(|name| self.state.project(name)) else {
            let limit = Limit::ApiKeys;
            let max = API_KEYS_PER_PROJECT_DEFAULT;
            return if used < max { Ok(()) } else { Err(Rejection::LimitReached { limit, max }) };
        };
        let max = project.quotas.api_keys();
        if used < max {
            return Ok(());
        }
        let project = project.name.clone();
        let limit = Limit::ApiKeys;
        Err(Rejection::QuotaExceeded { project, limit, max, used })
    }

    /// To revoke a key, the principal must have all rights that the key has, as for [`Self::rotate_api_key`]. The key
    /// of an assistant can also be revoked by its creator.
    fn revoke_api_key(&self, key: &KeyRef) -> Result<Vec<Event>, Rejection> {
        if let Some(own) = self.state.api_key(key).filter(|key| key.is_assistant_of(&self.proposal.actor)) {
            identify(self.state, self.proposal.principal(), self.proposal.at).map_err(Rejection::Denied)?;
            return Ok(self.state.revocation(own));
        }

        self.require(Permission::KeyWrite, owner(key.project.as_ref()))?;
        if let Some(name) = &key.project {
            self.existing_project(name)?;
        }

        let present = self.state.api_key(key).ok_or_else(|| Rejection::ApiKeyNotFound(key.id.clone()))?;
        if self.state.era().protects_stronger_keys() {
            self.within_own_rights(present)?;
        }
        // A restore or a recovery must be able to revoke every leaked key.
        if self.proposal.actor != Actor::System && self.state.is_last_administrator_key(present) {
            return Err(Rejection::LastAdministratorKey(key.id.clone()));
        }

        Ok(self.state.revocation(present))
    }

    /// The new secret grants all rights of the key, so the principal must already have these rights. A rotation without
    /// an overlap is the answer to a leak, so it ends all that a revocation would end beside the key.
    fn rotate_api_key(&self, rotation: &KeyRotation) -> Result<Vec<Event>, Rejection> {
        let KeyRotation { ref key, hash, ref prefix, overlap_ms } = *rotation;
        self.require(Permission::KeyWrite, owner(key.project.as_ref()))?;
        if let Some(name) = &key.project {
            self.existing_project(name)?;
        }

        let present = self.state.api_key(key).ok_or_else(|| Rejection::ApiKeyNotFound(key.id.clone()))?;
        if self.state.enrolment_rule(key).is_some() {
            return Err(EnrolmentRefusal::NoSecret.into());
        }
        if self.state.api_key_by_hash(&hash).is_some() {
            return Err(Rejection::ApiKeyExists(key.id.clone()));
        }
        self.within_own_rights(present)?;
        if overlap_ms > API_KEY_OVERLAP_MS_MAX {
            let limit = Limit::OverlapMs;
            let max = API_KEY_OVERLAP_MS_MAX;
            return Err(Rejection::LimitReached { limit, max });
        }

        let overlap = i64::try_from(overlap_ms).ok().filter(|overlap| *overlap > 0);
        let previous_until = overlap.map(|overlap| Timestamp(self.proposal.at.0.saturating_add(overlap)));
        let secret = NewKeySecret { key: key.clone(), hash, prefix: prefix.clone(), previous_until };
        let mut events = vec![Event::ApiKeyRotated(secret)];
        if previous_until.is_none() && self.state.ends_work_with_secret() {
            let author = Actor::ApiKey(key.clone());
            let requests = self.state.open_changes().filter(|request| request.author == author);
            let reason = "the API key of the author was rotated without an overlap";
            events.extend(requests.map(|request| request.withdrawn(reason)));

            let assistants = self.state.assistant_keys().filter(|other| other.created_by == author);
            events.extend(assistants.flat_map(|assistant| self.state.revocation(assistant)));
        }
        Ok(events)
    }

    /// The principal must be allowed to create the key as it will be. The key of an enrolment rule does not change.
    fn extend_api_key(&self, extension: &KeyExtension) -> Result<Vec<Event>, Rejection> {
        let KeyExtension { key, permissions } = extension;
        self.require(Permission::KeyWrite, owner(key.project.as_ref()))?;
        if let Some(name) = &key.project {
            self.existing_project(name)?;
        }
        let present = self.state.api_key(key).filter(|_| self.state.enrolment_rule(key).is_none());
        let mut key = present.ok_or_else(|| Rejection::ApiKeyNotFound(key.id.clone()))?.clone();
        if key.is_assistant() {
            return Err(Rejection::Denied(Denial::Assistant));
        }
        if key.is_monitor() {
            return Err(Rejection::Denied(Denial::Monitor));
        }
        key.permissions.extend(permissions);
        self.within_own_rights(&key)?;
        Ok(vec![Event::ApiKeyExtended { key }])
    }

    pub(crate) fn within_own_rights(&self, key: &ApiKey) -> Result<(), Rejection> {
        let state = self.state;
        let who = self.proposal.principal();
        let at = self.proposal.at;
        let may = if !state.era().has_replaceable_keys() {
            // Older members let the first administrator key grow like a built-in role.
            if key.is_first_administrator() && key.expires_at.is_none() {
                holds(state, who, &key.permissions, key.scope(), at)
            } else {
                may_grant(state, who, key, at)
            }
        } else if state.is_recovery_key(who.actor) {
            identify(state, who, at).map(|()| true)
        } else if key.is_monitor() {
            // Its alarms take changes back, which only a writer may do.
            may_grant(
                state,
                who,
                &ApiKey { permissions: [Permission::DocumentWrite].into(), ..key.clone() },
                at,
            )
        } else if key.is_for_recovery() {
            // Its secret leads to an administrator key, so it counts as one.
            let permissions = BuiltInRole::PlatformAdmin.permissions_in(state.era());
            may_grant(state, who, &ApiKey { permissions, expires_at: None, ..key.clone() }, at)
        } else {
            may_grant(state, who, key, at)
        };
        if may.map_err(Rejection::Denied)? { Ok(()) } else { Err(Rejection::GrantExceedsOwn) }
    }

    /// Builds the new key. Fails if its id or its secret is already in use.
    pub(crate) fn free_api_key(
        &self,
        project: Option<ProjectName>,
        new: &NewApiKey,
    ) -> Result<ApiKey, Rejection> {
        let key = self.api_key(project, new);
        if self.state.api_key(&key.key).is_some() || self.state.api_key_by_hash(&key.hash).is_some() {
            return Err(Rejection::ApiKeyExists(new.id.clone()));
        }
        Ok(key)
    }

    fn api_key(&self, project: Option<ProjectName>, new: &NewApiKey) -> ApiKey {
        ApiKey {
            key: KeyRef { project, id: new.id.clone() },
            name: new.name.clone(),
            hash: new.hash,
            prefix: new.prefix.clone(),
            permissions: new.permissions.clone(),
            environments: new.environments.clone(),
            key_prefixes: new.key_prefixes.clone(),
            expires_at: new.expires_at,
            created_at: self.proposal.at,
            created_by: self.proposal.actor.clone(),
            origin: self.origin(),
            holders: match self.proposal.actor {
                Actor::ApiKey(_) => self.state.new_holders(&self.proposal.actor),
                Actor::System | Actor::User(_) => std::collections::BTreeSet::new(),
            },
            revision: self.state.revision().next(),
            previous: None,
            secrets_ended_at: None,
            networks: new.networks.clone(),
            assistant: None,
            monitor: None,
        }
    }

    /// See [`ApiKey::origin`].
    pub(crate) fn origin(&self) -> Option<UserId> {
        if !self.state.era().records_key_origins() {
            return None;
        }
        let key_of = |actor: &Actor| match actor {
            Actor::ApiKey(key) => self.state.api_key(key),
            Actor::System | Actor::User(_) => None,
        };
        let chain = std::iter::successors(key_of(&self.proposal.actor), |key| key_of(&key.created_by));
        chain.take(CHAIN_KEYS_MAX).find_map(|key| match &key.created_by {
            Actor::User(user) => Some(user.clone()),
            Actor::System | Actor::ApiKey(_) => key.origin.clone(),
        })
    }
}

impl State {
    /// Whether a rotation without an overlap ends the requests, the invitations and the assistants of its key.
    pub fn ends_work_with_secret(&self) -> bool {
        self.era().ends_work_with_secret()
    }

    /// The events that revoke a key and the keys of its assistants, and withdraw their open requests.
    pub(super) fn revocation(&self, key: &ApiKey) -> Vec<Event> {
        let creator = Actor::ApiKey(key.key.clone());
        let assistants = self.assistant_keys().filter(|other| other.created_by == creator);

        let mut events = Vec::new();
        for ApiKey { key, .. } in [key].into_iter().chain(assistants) {
            events.push(Event::ApiKeyRevoked { key: key.clone() });
            events.extend(self.withdrawals_of(&Actor::ApiKey(key.clone())));
        }
        events
    }
}

fn owner(project: Option<&ProjectName>) -> Resource<'_> {
    project.map_or(Resource::Platform, Resource::Project)
}
