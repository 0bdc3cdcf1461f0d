//! Recovery keys, the way back after all credentials are lost. Only the system actor creates one, so no client can.
//!
//! The command is an ordinary creation of a key. The key may manage keys that have more rights than it.

use crate::limits::RECOVERY_API_KEY_LIFETIME_MS;
use crate::{
    Actor, ApiKey, ApiKeyId, Command, Digest, KeyLabel, NewApiKey, Permission, Proposal, State, Timestamp,
};

/// How the id of a recovery key begins.
const ID_PREFIX: &str = "recovery-";

/// Enough to see what happened, to end a maintenance or an upgrade, and to replace keys.
const PERMISSIONS: [Permission; 5] = [
    Permission::AuditRead,
    Permission::ClusterRead,
    Permission::ClusterWrite,
    Permission::KeyRead,
    Permission::KeyWrite,
];

impl NewApiKey {
    /// A recovery key for the secret with this digest and these first characters.
    pub fn for_recovery(hash: Digest, prefix: String, now: Timestamp) -> Self {
        let id = format!("{ID_PREFIX}{}", now.0.unsigned_abs());
        Self {
            id: ApiKeyId::parse(&id).expect("a word and a number are an id"),
            name: KeyLabel::parse("recovery of access").expect("the constant is valid"),
            hash,
            prefix,
            permissions: PERMISSIONS.into(),
            environments: None,
            key_prefixes: None,
            expires_at: Some(Timestamp(now.0.saturating_add(RECOVERY_API_KEY_LIFETIME_MS))),
            networks: None,
        }
    }
}

impl ApiKey {
    /// Whether this is a recovery key.
    pub fn is_for_recovery(&self) -> bool {
        self.created_by == Actor::System
            && self.key.project.is_none()
            && self.key.id.as_str().starts_with(ID_PREFIX)
    }
}

impl State {
    /// Whether the proposal creates a recovery key. Neither a read-only cluster nor the limit of keys refuses that,
    /// because lifting either needs a credential.
    pub(crate) fn recovers_access(&self, proposal: &Proposal<Command>) -> bool {
        let Command::CreateApiKey { project: None, key } = &proposal.command else { return false };
        self.era().has_replaceable_keys()
            && proposal.actor == Actor::System
            && key.id.as_str().starts_with(ID_PREFIX)
    }

    pub(super) fn is_recovery_key(&self, actor: &Actor) -> bool {
        matches!(actor, Actor::ApiKey(key) if self.api_key(key).is_some_and(ApiKey::is_for_recovery))
    }
}
