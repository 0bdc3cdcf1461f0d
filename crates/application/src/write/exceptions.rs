//! Finds exceptions that do not apply as their authors meant, and refuses a change after which a policy would demand less
//! of a config.

use super::protection::ProtectionCheck;
use crate::commit::{ChangeWarning, WarningCode, apply_to_copy};
use crate::error::{Error, Hazard};
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{
    BindingChange, Command, ConfigId, ConfigWrite, EnvironmentId, LoweringMove, Operation, Permission,
    Policy, PolicyClause, PolicyRules, Proposal, Provenance, Resource, SchemaName, ShadowedException, State,
    Timestamp,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Number of configs that are examined before other tasks get a turn.
const CONFIGS_PER_TURN: usize = 100;

/// The exceptions that an earlier one keeps from applying: to something that they name, or to a present config that the
/// caller may read.
pub(crate) async fn hidden_exceptions(
    ctx: &RequestContext,
    view: &View,
    id: &EnvironmentId,
    rules: &PolicyRules,
    now: Timestamp,
) -> Vec<ShadowedException> {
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
    shadowed.into_values().collect()
}

/// One warning for each exception that matches no config. Empty unless the caller may read all configs there.
pub(super) async fn unmatched_exceptions(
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

impl ProtectionCheck<'_> {
    /// Refuses a move that no exception follows, and a new binding, if a policy then demands less of the config.
    pub(super) async fn keep_protection(self, command: &Command) -> Result<(), Error> {
        let state = &self.view.state;
        let has_exceptions = |policy: &Policy| !policy.rules.exceptions().is_empty();
        let is_concerned = self.ctx.refuses(Hazard::LessProtection)
            && command
                .properties()
                .project
                .is_some_and(|project| state.policies(project).any(has_exceptions))
            && may_move_or_rebind(state, command);
        if is_concerned { Box::pin(self.compare_protection(command)).await } else { Ok(()) }
    }

    async fn compare_protection(self, command: &Command) -> Result<(), Error> {
        let Self { ctx, view, now } = self;
        let proposal = Arc::new(Proposal {
            command: command.clone(),
            actor: ctx.actor.clone(),
            request_id: ctx.request_id.clone(),
            at: now,
            idempotency: None,
            user_rights: ctx.user_rights.as_ref().map(|rights| Arc::new(rights.about(command))),
            provenance: Provenance::default(),
        });
        // If the copy refuses the command, so will the commit.
        let (after, applied) = apply_to_copy(ctx, view, &proposal, ctx.route.authority()).await?;
        let Some(committed) = applied.committed else { return Ok(()) };

        let left = view.state.follow_moves(&committed.events).left;
        // A commit often deletes one config and adds an unrelated one.
        if let Some(&LoweringMove { policy, from, to, before, after, .. }) =
            left.iter().find(|lowering| !lowering.is_guess)
        {
            let change =
                format!("need {}, but under the key {to} they need {}", demands(before), demands(after));
            return Err(self.less_protection(&policy.id.config(from), &change));
        }

        for (number, layer) in command.layers().into_iter().enumerate() {
            if number.is_multiple_of(CONFIGS_PER_TURN) {
                yield_now().await;
            }
            for id in view.state.subtree(&layer.environment_id()) {
                let config = id.config(&layer.key);
                let policy = view.state.policy(&id);
                if let Some(change) =
                    policy.and_then(|policy| rebinding(&view.state, &after, policy, &config))
                {
                    return Err(self.less_protection(&config, &change));
                }
            }
        }
        Ok(())
    }

    /// `config` is in the protected environment. `change` continues the words `changes to KEY`.
    fn less_protection(self, config: &ConfigId, change: &str) -> Error {
        let environment = config.environment_id();
        if self.may_read(config) && self.may(Permission::EnvironmentRead, Resource::Environment(&environment))
        {
            let cause = format!("in {}, changes to {} {change}", config.environment, config.key);
            Error::unsafe_change(Hazard::LessProtection, Some(config), cause)
        } else {
            let cause = "a policy demands less of a config under its new key or with its new schema";
            Error::unsafe_change(Hazard::LessProtection, None, cause)
        }
    }
}

fn may_move_or_rebind(state: &State, command: &Command) -> bool {
    let may_rebind = |write: &ConfigWrite| {
        write.binding != BindingChange::Keep
            || state.config(&write.id).is_none_or(|old| old.mode != write.mode)
    };
    match command.unlayered() {
        Command::PutConfig { write, .. } => may_rebind(write),
        Command::DeleteConfig(_) => true,
        Command::Transact { operations, .. } => operations.iter().any(|operation| match operation {
            Operation::Put(write) => may_rebind(write),
            Operation::Delete { .. } => true,
            Operation::Check { .. } => false,
        }),
        _ => false,
    }
}

/// How the demands fall with the new schema of a config; `None` if they do not. For a new config, only an exception counts
/// that seems meant for it, and that its schema hides.
fn rebinding(old: &State, new: &State, policy: &Policy, config: &ConfigId) -> Option<String> {
    let Policy { id, rules, .. } = policy;
    let existed = old.stack(config).exists();
    let schema = schema_of(new, config);
    let before = rules.clause_for(&config.key, schema_of(old, config).filter(|_| existed));
    let after = rules.clause_for(&config.key, schema);

    let is_lower = new.stack(config).exists()
        && after.demands_less_than(before, &id.name)
        && (existed || !rules.shadowed_for(&id.name, &config.key, schema).is_empty());
    is_lower
        .then(|| format!("need {}, but with the new binding they need {}", demands(before), demands(after)))
}

fn schema_of<'a>(state: &'a State, id: &ConfigId) -> Option<&'a SchemaName> {
    state.stack(id).binding().map(|binding| &binding.schema)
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
