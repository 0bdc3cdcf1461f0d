//! The exceptions of a policy: other demands for the documents of some keys.

use super::PolicyRules;
use crate::limits::{EXCEPTIONS_PER_POLICY_MAX, KEYS_PER_EXCEPTION_MAX};
use crate::{ConfigId, ConfigKey, EnvironmentId, RolloutPlan, SchemaId, SchemaName, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ops::Bound;

/// The audit chain records it, so the fields are in alphabetical order.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct PolicyException {
    /// `None` for those of the policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvals: Option<u32>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub keys: BTreeSet<ConfigKey>,
    /// `None` if the keys need no rollout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_plan: Option<RolloutPlan>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub prefixes: BTreeSet<String>,
    /// With keys or prefixes, a config must match both.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema: Option<SchemaName>,
}

impl PolicyException {
    pub(super) fn has_scope_of(&self, other: &Self) -> bool {
        self.keys == other.keys && self.prefixes == other.prefixes && self.schema == other.schema
    }

    /// Whether it matches the config with its present binding.
    pub(crate) fn matches(&self, state: &State, id: &ConfigId) -> bool {
        let has_key = !self.names_keys()
            || self.keys.contains(&id.key)
            || self.prefixes.iter().any(|prefix| id.key.as_str().starts_with(prefix));
        let is_bound = |name| state.stack(id).binding().map(|binding| &binding.schema) == Some(name);
        has_key && self.schema.as_ref().is_none_or(is_bound)
    }

    /// Whether it matches a config that the environment has.
    pub fn matches_any(&self, state: &State, environment: &EnvironmentId) -> bool {
        let is_match = |key: &ConfigKey| {
            let id = environment.config(key);
            self.matches(state, &id) && state.stack(&id).exists()
        };
        if let Some(name) = self.schema.clone() {
            let bound = state.bound.get(&SchemaId { project: environment.project.clone(), name });
            return bound.into_iter().flatten().any(|layer| is_match(&layer.key));
        }
        let chain = state.chain(environment);
        let has_prefix = |prefix: &String| {
            let start =
                ConfigKey::parse(prefix.trim_end_matches(|last: char| !last.is_ascii_alphanumeric())).ok();
            state
                .layer_keys(&chain, start.as_ref().map_or(Bound::Unbounded, Bound::Included))
                .skip_while(|key| key.as_str() < prefix.as_str())
                .take_while(|key| key.as_str().starts_with(prefix))
                .any(is_match)
        };
        self.keys.iter().any(is_match) || self.prefixes.iter().any(has_prefix)
    }

    pub(super) fn names_keys(&self) -> bool {
        !self.keys.is_empty() || !self.prefixes.is_empty()
    }

    fn fault(&self) -> Option<String> {
        let begins_key = |prefix: &String| {
            ConfigKey::parse(prefix).is_ok()
                || (!prefix.is_empty() && ConfigKey::parse(&format!("{prefix}a")).is_ok())
        };
        if !self.names_keys() && self.schema.is_none() {
            Some("needs keys, prefixes or a schema".to_owned())
        } else if self.keys.len().max(self.prefixes.len()) > KEYS_PER_EXCEPTION_MAX {
            Some(format!("has more than {KEYS_PER_EXCEPTION_MAX} keys or prefixes"))
        } else {
            (!self.prefixes.iter().all(begins_key))
                .then(|| "has a prefix that is empty, or with which no key can begin".to_owned())
        }
    }
}

impl PolicyRules {
    /// Why the exceptions cannot be used; `None` if they can.
    pub(super) fn exception_fault(&self) -> Option<String> {
        if self.exceptions().len() > EXCEPTIONS_PER_POLICY_MAX {
            return Some(format!("a policy has at most {EXCEPTIONS_PER_POLICY_MAX} exceptions"));
        }
        self.exceptions()
            .iter()
            .zip(1..)
            .find_map(|(one, number)| Some(format!("exception {number} {}", one.fault()?)))
    }
}
