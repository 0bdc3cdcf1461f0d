//! The refusals that concern secret values. None of them quotes a value.

use crate::ports::KeyFault;
use domain::{ConfigId, EnvironmentName, State};

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum SecretError {
    #[error("config {} has secret values: ask for reveal=true, or for their ciphertext with reveal=false", .0.key)]
    RevealRequired(ConfigId),
    #[error(
        "config {} has secrets of a base, but the base of environment {environment} was set without \
         config:secret:read; set it again with that permission", .config.key
    )]
    NotInherited { config: ConfigId, environment: EnvironmentName },
    /// A write cannot be sealed as it asks.
    #[error("the secret at {pointer:?} {rule}")]
    Invalid { pointer: String, rule: String },
    #[error("the secret at {pointer:?} cannot be unsealed, because {rule}")]
    CannotUnseal { pointer: String, rule: &'static str },
    /// A rollback must say whether it keeps or restores a secret.
    #[error("the secret of config {} at {pointers} has changed since, and {cause}; choose whether to keep the present secrets or to restore the earlier ones", .config.key)]
    Newer { config: ConfigId, pointers: String, cause: String },
    /// `pointer` is `None` if the caller may not read the config.
    #[error(
        "the document omits a secret of config {}{}, which would be lost; include it, or remove it by name with a patch",
        .config.key, .pointer.as_ref().map_or_default(|pointer| format!(" at {pointer:?}"))
    )]
    Omitted { config: ConfigId, pointer: Option<String> },
    #[error("secret values need a root key, and this node has none")]
    NotConfigured,
    #[error("this node cannot use the secrets of the project: {0}")]
    KeyUnavailable(KeyFault),
    #[error("a secret of config {} was sealed with a key that is lost; write all its secrets again", .0.key)]
    Lost(ConfigId),
    /// A rotation, or the discarding of a seed, is not safe now.
    #[error("{0}")]
    SeedChangeRefused(String),
}

fn shown(pointer: &str) -> String {
    pointer[..pointer.floor_char_boundary(domain::limits::SECRET_POINTER_BYTES_MAX)].to_owned()
}

impl SecretError {
    pub(crate) fn invalid(pointer: &str, rule: impl Into<String>) -> Self {
        Self::Invalid { pointer: shown(pointer), rule: rule.into() }
    }

    pub(crate) fn cannot_unseal(pointer: &str, rule: &'static str) -> Self {
        Self::CannotUnseal { pointer: shown(pointer), rule }
    }

    /// If the cluster has seeds, other nodes may have the key that this one lacks.
    pub(crate) fn of_key(fault: KeyFault, state: &State) -> Self {
        if fault == KeyFault::NotConfigured && state.seeds().next().is_none() {
            Self::NotConfigured
        } else {
            Self::KeyUnavailable(fault)
        }
    }
}
