//! API keys, the credentials of programs.

mod administrator;
mod alarm;
mod assistant;
mod commands;
mod events;
mod monitor;
mod recovery;
mod table;

pub use alarm::{Alarm, AlarmArrival, AlarmDelivery, AlarmNotice, MonitorState};
pub use assistant::AssistantGrant;

use crate::access::Scope;
use crate::{
    Actor, ApiKeyId, Digest, EnvironmentName, KeyLabel, KeyRef, Networks, Permission, Revision, Timestamp,
    UserId,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// An API key, the credential of a program. Only a digest of its secret is stored.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ApiKey {
    pub key: KeyRef,
    pub name: KeyLabel,
    /// SHA-256 of the secret. A fast digest is enough, because the secret has 178 random bits.
    pub hash: Digest,
    /// The first characters of the secret, for display.
    pub prefix: String,
    pub permissions: BTreeSet<Permission>,
    /// The environments in its scope; `None` means all environments of its project.
    pub environments: Option<BTreeSet<EnvironmentName>>,
    /// The prefixes of config keys in its scope; `None` means all keys.
    pub key_prefixes: Option<BTreeSet<String>>,
    /// The expiry time; `None` means that the key never expires.
    pub expires_at: Option<Timestamp>,
    pub created_at: Timestamp,
    pub created_by: Actor,
    /// For a key that another key created: the user who created the first key of the chain. `None` if no user did, or
    /// if the key was created under format version 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<UserId>,
    /// Further users who may know the secret: those who rotated the key, and those behind a key that created or rotated
    /// it. Recorded from format version 3 on.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub holders: BTreeSet<UserId>,
    /// The revision that created it or last rotated its secret.
    pub revision: Revision,
    /// The previous secret, which may still be valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<PreviousSecret>,
    /// The time of its last rotation without an overlap. The invitations that it had sent until then are invalid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secrets_ended_at: Option<Timestamp>,
    /// The networks from which it can be used; `None` means all. They never change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub networks: Option<Networks>,
    /// For the key of an assistant: the rights of its creator. One of them must allow an action, beside the key's own
    /// permissions and scope.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assistant: Option<Vec<AssistantGrant>>,
    /// For the key of a monitor, which only sends alarms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitor: Option<Box<MonitorState>>,
}

/// A secret that was replaced by a rotation.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PreviousSecret {
    /// SHA-256 of the secret.
    pub hash: Digest,
    /// The time at which the previous secret expires.
    pub ends_at: Timestamp,
}

impl ApiKey {
    /// Whether the secret with this digest is valid at the time `at`. Ignores the expiry of the key itself.
    pub fn is_opened_by(&self, hash: &Digest, at: Timestamp) -> bool {
        self.hash == *hash
            || self.previous.as_ref().is_some_and(|previous| previous.hash == *hash && at < previous.ends_at)
    }

    pub fn is_assistant(&self) -> bool {
        self.assistant.is_some()
    }

    /// Whether it is the key of an assistant that this actor has created.
    pub fn is_assistant_of(&self, creator: &Actor) -> bool {
        self.is_assistant() && self.created_by == *creator
    }

    /// Whether its scope, or one of an assistant's grants, lists the environment.
    pub(crate) fn names_environment(&self, name: &EnvironmentName) -> bool {
        let of_grants = self.assistant.iter().flatten().filter_map(|grant| grant.environments.as_ref());
        self.environments.iter().chain(of_grants).any(|named| named.contains(name))
    }

    /// The key prefixes that limit any of its rights.
    pub fn named_prefixes(&self) -> impl Iterator<Item = &String> {
        let of_grants = self.assistant.iter().flatten().filter_map(|grant| grant.key_prefixes.as_ref());
        self.key_prefixes.iter().chain(of_grants).flatten()
    }

    /// Whether the key was made together with a cluster, by its first start or by a restore.
    pub fn is_first_administrator(&self) -> bool {
        self.created_by == Actor::System && self.key.project.is_none()
    }

    /// Whether the key can be used only from where `parent` can.
    pub(crate) fn is_within_networks_of(&self, parent: &Self) -> bool {
        parent
            .networks
            .as_ref()
            .is_none_or(|outer| self.networks.as_ref().is_some_and(|own| own.is_within(outer)))
    }

    /// The scope of its permissions.
    pub fn scope(&self) -> Scope<'_> {
        Scope {
            project: self.key.project.as_ref(),
            environments: self.environments.as_ref(),
            key_prefixes: self.key_prefixes.as_ref(),
        }
    }
}

/// A new API key: its permissions and scope, and the digest of its secret.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewApiKey {
    /// The generated id.
    pub id: ApiKeyId,
    pub name: KeyLabel,
    /// SHA-256 of the secret.
    pub hash: Digest,
    /// The first characters of the secret, for display.
    pub prefix: String,
    pub permissions: BTreeSet<Permission>,
    /// The environments in its scope; `None` means all.
    pub environments: Option<BTreeSet<EnvironmentName>>,
    /// The prefixes of config keys in its scope; `None` means all keys.
    pub key_prefixes: Option<BTreeSet<String>>,
    /// The expiry time; `None` means that the key never expires.
    pub expires_at: Option<Timestamp>,
    /// The networks from which it can be used; `None` means all. They never change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub networks: Option<Networks>,
}

/// The new secret of an API key.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct KeyRotation {
    pub key: KeyRef,
    /// SHA-256 of the new secret.
    pub hash: Digest,
    /// The first characters of the new secret, for display.
    pub prefix: String,
    /// How long the previous secret stays valid, in milliseconds.
    #[serde(default)]
    pub overlap_ms: u64,
}

/// The secret of an API key after a rotation.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct NewKeySecret {
    pub key: KeyRef,
    pub hash: Digest,
    pub prefix: String,
    /// When the previous secret expires; `None` if it became invalid immediately.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_until: Option<Timestamp>,
}

/// Further permissions for an API key.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct KeyExtension {
    pub key: KeyRef,
    pub permissions: BTreeSet<Permission>,
}
