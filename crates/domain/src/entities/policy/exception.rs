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
    /// Whether the plan of the policy applies in place of `min_plan`. Stored rules have `Some(true)` or `None`. For a write,
    /// see [`PolicyRules::settle_exception_plans`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keeps_plan: Option<bool>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub keys: BTreeSet<ConfigKey>,
    /// Without it and without `keeps_plan`, the keys need no rollout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_plan: Option<RolloutPlan>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub prefixes: BTreeSet<String>,
    /// With keys or prefixes, a config must match both.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema: Option<SchemaName>,
}

impl PolicyException {
    /// Whether its keys need no rollout, whatever the policy demands.
    pub fn skips_rollout(&self) -> bool {
        self.min_plan.is_none() && self.keeps_plan != Some(true)
    }

    /// The minimum plan of its keys.
    pub(crate) fn plan_under<'a>(&'a self, rules: &'a PolicyRules) -> Option<&'a RolloutPlan> {
        self.min_plan.as_ref().or(rules.min_plan.as_ref().filter(|_| self.keeps_plan == Some(true)))
    }

    pub(super) fn has_scope_of(&self, other: &Self) -> bool {
        self.keys == other.keys && self.prefixes == other.prefixes && self.schema == other.schema
    }

    /// Whether it matches the config with its present binding.
    pub(crate) fn matches(&self, state: &State, id: &ConfigId) -> bool {
        let is_bound = |name| state.stack(id).binding().map(|binding| &binding.schema) == Some(name);
        self.has_key(&id.key) && self.schema.as_ref().is_none_or(is_bound)
    }

    /// Whether it would match a config with this key and this schema.
    pub(super) fn covers(&self, key: &ConfigKey, schema: Option<&SchemaName>) -> bool {
        self.has_key(key) && self.schema.as_ref().is_none_or(|own| schema == Some(own))
    }

    fn has_key(&self, key: &ConfigKey) -> bool {
        !self.names_keys()
            || self.keys.contains(key)
            || self.prefixes.iter().any(|prefix| key.as_str().starts_with(prefix))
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
    /// Prepares the exceptions of a write for the state. One that says nothing of rollouts keeps the plan of the policy,
    /// unless its counterpart in `old` needs no rollout.
    pub fn settle_exception_plans(&mut self, old: &Self, state: &State) {
        for exception in self.exceptions.iter_mut().flatten() {
            let has_skipped =
                old.exceptions().iter().any(|old| old.has_scope_of(exception) && old.skips_rollout());
            let keeps_plan = exception.min_plan.is_none() && exception.keeps_plan.unwrap_or(!has_skipped);
            exception.keeps_plan = None;
            if keeps_plan && state.has_edits() {
                exception.keeps_plan = Some(true);
            } else if keeps_plan {
                // A member of the previous release would not know the field.
                exception.min_plan.clone_from(&self.min_plan);
            }
        }
    }

    /// The keys of the environment and its bases that have a layer with the schema of an exception.
    pub fn keys_with_schemas<'a>(
        &self,
        state: &'a State,
        environment: &EnvironmentId,
    ) -> BTreeSet<&'a ConfigKey> {
        let chain = state.chain(environment);
        let schemas: BTreeSet<_> =
            self.exceptions().iter().filter_map(|exception| exception.schema.clone()).collect();
        let bound = |name| state.bound.get(&SchemaId { project: environment.project.clone(), name });
        let is_in_chain = |layer: &&ConfigId| chain.iter().any(|below| below.name == layer.environment);
        schemas.into_iter().filter_map(bound).flatten().filter(is_in_chain).map(|layer| &layer.key).collect()
    }

    /// Why the exceptions cannot be used; `None` if they can.
    pub fn exception_fault(&self) -> Option<String> {
        if self.exceptions().len() > EXCEPTIONS_PER_POLICY_MAX {
            return Some(format!("a policy has at most {EXCEPTIONS_PER_POLICY_MAX} exceptions"));
        }
        self.exceptions()
            .iter()
            .zip(1..)
            .find_map(|(exception, number)| Some(format!("exception {number} {}", exception.fault()?)))
    }
}
