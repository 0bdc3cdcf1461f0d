//! Warns of exceptions that do not apply as their authors meant: when a policy changes, and when a config gets another
//! key or another schema.

use super::new_keys::CopiedLayer;
use super::protection::ProtectionCheck;
use crate::commit::{ChangeWarning, WarningCode};
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{
    BindingChange, ConfigId, ConfigWrite, EnvironmentId, LayerMode, Permission, Policy, PolicyClause,
    PolicyRules, Resource, SchemaName, ShadowedException, State, Timestamp,
};
use std::collections::{BTreeMap, BTreeSet};

/// Number of configs that are examined before other tasks get a turn.
const CONFIGS_PER_TURN: usize = 100;

/// One warning for each exception that an earlier one keeps from applying: to something that it names, or to a present
/// config that the caller may read.
pub(crate) async fn unreachable_exceptions(
    ctx: &RequestContext,
    view: &View,
    id: &EnvironmentId,
    rules: &PolicyRules,
    now: Timestamp,
) -> Vec<ChangeWarning> {
    if rules.exceptions().len() < 2 || rules.exception_fault().is_some() {
        return Vec::new();
    }
    let check = ProtectionCheck { ctx, view, now };
    let mut shadowed: BTreeMap<_, _> =
        rules.shadowed_exceptions().into_iter().map(|exception| (exception.number, exception)).collect();

    // Without a schema, the text of two exceptions already shows whether they overlap.
    for (number, key) in rules.keys_with_schemas(&view.state, id).into_iter().enumerate() {
        if number.is_multiple_of(CONFIGS_PER_TURN) {
            yield_now().await;
        }
        let config = id.config(key);
        for exception in rules.shadowed_for(&id.name, key, schema_of(&view.state, &config)) {
            if !shadowed.contains_key(&exception.number) && check.may_read(&config) {
                shadowed.insert(exception.number, exception);
            }
        }
    }
    shadowed.values().map(|exception| shadow_warning(id, exception)).collect()
}

/// One warning for each exception that matches no config. Empty unless the caller may read all configs there.
pub(crate) async fn unmatched_exceptions(
    ctx: &RequestContext,
    view: &View,
    id: &EnvironmentId,
    rules: &PolicyRules,
    now: Timestamp,
) -> Vec<ChangeWarning> {
    let mut warnings = Vec::new();
    if ctx.require(view, Permission::DocumentRead, Resource::Configs(id, ""), now).is_err()
        || rules.exception_fault().is_some()
    {
        return warnings;
    }
    for (exception, number) in rules.exceptions().iter().zip(1..) {
        if !exception.matches_any(&view.state, id) {
            let message = format!("exception {number} matches no config of {}", id.name);
            warnings
                .push(ChangeWarning::new(WarningCode::UnmatchedException, message).in_environment(&id.name));
        }
        yield_now().await;
    }
    warnings
}

impl<'a> ProtectionCheck<'a> {
    /// Names the policies that demand something else of the new key than of the old one.
    pub(super) fn exceptions_left(self, copy: &CopiedLayer<'_>) -> Vec<ChangeWarning> {
        let state = &self.view.state;
        let CopiedLayer { from, write, .. } = copy;

        let mut warnings = Vec::new();
        for Policy { id, rules, .. } in self.policies_above(from) {
            let old = id.config(&from.key);
            let new = id.config(&write.id.key);
            // A config may have several copied layers. Only the highest one gets the warning.
            let highest =
                state.chain(id).into_iter().find(|below| state.config(&below.config(&from.key)).is_some());
            if highest != Some(from.environment_id()) || !state.stack(&old).exists() || !self.may_read(&new) {
                continue;
            }

            let old_schema = schema_of(state, &old);
            let new_schema = match &write.binding {
                BindingChange::Set(binding) => binding.as_ref().map(|binding| &binding.schema),
                // The base is taken to get the new key too.
                _ => old_schema.filter(|_| state.config(from).is_some_and(|layer| layer.inherits_binding)),
            };
            let before = rules.clause_for(&old.key, old_schema);
            let after = rules.clause_for(&new.key, new_schema);
            if after.demands_less_than(before, &id.name) || before.demands_less_than(after, &id.name) {
                let message = format!(
                    "in {}, changes to {} need {}, but changes to {} need {}",
                    id.name,
                    old.key,
                    demands(before),
                    new.key,
                    demands(after)
                );
                warnings.push(ChangeWarning::new(WarningCode::ProtectionChanged, message).about(&new));
            }
        }
        warnings
    }

    /// Names the policies that demand less of a config once it has its new schema, and the exceptions that it then misses.
    pub(super) async fn rebinding_warnings(self, writes: &[&ConfigWrite]) -> Vec<ChangeWarning> {
        let state = &self.view.state;
        let names_schema =
            |policy: &Policy| policy.rules.exceptions().iter().any(|exception| exception.schema.is_some());
        if !writes.first().is_some_and(|first| state.policies(&first.id.project).any(names_schema)) {
            return Vec::new();
        }
        let bound = writes.iter().filter(|write| matches!(write.binding, BindingChange::Set(_)));
        let bound: BTreeSet<_> = bound.map(|write| &write.id).collect();
        let decides_binding = |layer: ConfigId| {
            bound.contains(&layer)
                || state
                    .config(&layer)
                    .is_some_and(|own| own.mode == LayerMode::Hide || !own.inherits_binding)
        };

        let mut warnings = Vec::new();
        for write in writes {
            if write.binding == BindingChange::Keep || write.mode == LayerMode::Hide {
                continue;
            }
            yield_now().await;
            let schema = state.binding_with(&write.id, &write.binding).map(|binding| &binding.schema);
            for policy in self.policies_above(&write.id) {
                let mut above = state
                    .chain(&policy.id)
                    .into_iter()
                    .take_while(|environment| environment.name != write.id.environment);
                if !above.any(|environment| decides_binding(environment.config(&write.id.key))) {
                    warnings.extend(rebound(state, policy, &policy.id.config(&write.id.key), schema));
                }
            }
        }
        warnings
    }

    /// The policies with exceptions that a layer reaches, if the caller may read them and the config there.
    fn policies_above(self, layer: &ConfigId) -> Vec<&'a Policy> {
        let state = &self.view.state;
        let reached = state.subtree(&layer.environment_id());
        let is_examined = |policy: &&Policy| {
            !policy.rules.exceptions().is_empty()
                && self.may(Permission::EnvironmentRead, Resource::Environment(&policy.id))
                && self.may_read(&policy.id.config(&layer.key))
        };
        reached.iter().filter_map(|id| state.policy(id)).filter(is_examined).collect()
    }
}

/// The warnings about a config of a protected environment that gets this schema.
fn rebound(
    state: &State,
    policy: &Policy,
    config: &ConfigId,
    schema: Option<&SchemaName>,
) -> Vec<ChangeWarning> {
    let Policy { id, rules, .. } = policy;
    let old_schema = schema_of(state, config);
    if old_schema == schema {
        return Vec::new();
    }
    let shadowed = rules.shadowed_for(&id.name, &config.key, schema);
    let mut warnings: Vec<_> = shadowed.iter().map(|exception| shadow_warning(id, exception)).collect();

    let before = rules.clause_for(&config.key, old_schema);
    let after = rules.clause_for(&config.key, schema);
    if state.stack(config).exists() && after.demands_less_than(before, &id.name) {
        let message = format!(
            "in {}, changes to {} need {}, but with the new binding they need {}",
            id.name,
            config.key,
            demands(before),
            demands(after)
        );
        warnings.push(ChangeWarning::new(WarningCode::ProtectionChanged, message).about(config));
    }
    warnings
}

fn schema_of<'a>(state: &'a State, id: &ConfigId) -> Option<&'a SchemaName> {
    state.stack(id).binding().map(|binding| &binding.schema)
}

fn shadow_warning(id: &EnvironmentId, shadowed: &ShadowedException) -> ChangeWarning {
    let ShadowedException { number, earlier, scope } = shadowed;
    let message = format!(
        "exception {number} of {} never applies to {scope}, because exception {earlier} matches first",
        id.name
    );
    ChangeWarning::new(WarningCode::UnreachableException, message).in_environment(&id.name)
}

/// Such as `2 approvals and a rollout (exception 1)`.
fn demands(clause: PolicyClause<'_>) -> String {
    let approvals = match clause.approvals {
        0 => "no approval".to_owned(),
        1 => "1 approval".to_owned(),
        count => format!("{count} approvals"),
    };
    let rollout = if clause.min_plan.is_some() { " and a rollout" } else { "" };
    match clause.exception {
        Some(number) => format!("{approvals}{rollout} (exception {number})"),
        None => format!("{approvals}{rollout} (no exception)"),
    }
}
