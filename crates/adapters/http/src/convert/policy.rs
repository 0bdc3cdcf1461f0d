//! Bodies of policies and of their demands.

use super::api_key::{environments, timestamp};
use super::invalid;
use super::rollout::{checked_plan, readers_body, rollout_plan_body, unchecked_plan};
use super::weekly_freeze::{weekly_freeze_body, weekly_freezes};
use crate::problem::Problem;
use domain::{
    ConfigKey, Freeze, Impact, Policy, PolicyDemand, PolicyException, PolicyRules, Reason, SchemaName, UserId,
};
use guardian_api::{FreezeBody, ImpactBody, PolicyBody, PolicyDemandBody, PolicyExceptionBody, PolicyPut};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) fn policy_rules(body: &PolicyPut) -> Result<PolicyRules, Problem> {
    let user = |(at, text): (usize, &String)| {
        UserId::parse(text.strip_prefix("user:").unwrap_or(text))
            .map_err(|_| invalid(format!("approvers[{at}]"), "must be the id of a user"))
    };
    let freeze = |freeze: &FreezeBody| {
        let from = timestamp("freezes.from", &freeze.from)?;
        let until = timestamp("freezes.until", &freeze.until)?;
        Ok::<_, Problem>(Freeze { from, reason: Reason::parse(&freeze.reason)?, until })
    };
    Ok(PolicyRules {
        after: body.after.as_deref().map(environments).transpose()?,
        approvals: body.approvals,
        automatic: body.automatic,
        exceptions: body.exceptions.as_ref().map(|all| all.iter().map(exception).collect()).transpose()?,
        approvers: body
            .approvers
            .as_ref()
            .map(|all| all.iter().enumerate().map(user).collect())
            .transpose()?,
        freezes: body.freezes.iter().map(freeze).collect::<Result<_, _>>()?,
        weekly_freezes: body.weekly_freezes.as_deref().map(weekly_freezes).transpose()?,
        // The use case checks it, once it has the members that it keeps.
        min_plan: body.min_plan.as_ref().map(|plan| unchecked_plan("min_plan", plan)).transpose()?,
    })
}

fn exception(body: &PolicyExceptionBody) -> Result<PolicyException, Problem> {
    if body.rollout == Some(false) && body.min_plan.is_some() {
        return Err(invalid("exceptions.rollout", "cannot be false for an exception with a min_plan"));
    }
    Ok(PolicyException {
        approvals: body.approvals,
        keeps_plan: body.rollout,
        keys: body.keys.iter().map(|key| ConfigKey::parse(key)).collect::<Result<_, _>>()?,
        min_plan: body.min_plan.as_ref().map(|plan| checked_plan("exceptions.min_plan", plan)).transpose()?,
        prefixes: body.prefixes.iter().cloned().collect(),
        schema: body.schema.as_deref().map(SchemaName::parse).transpose()?,
    })
}

fn exception_body(exception: &PolicyException) -> PolicyExceptionBody {
    let mut body = PolicyExceptionBody::new();
    body.approvals = exception.approvals;
    body.keys = exception.keys.iter().map(ToString::to_string).collect();
    body.min_plan = exception.min_plan.as_ref().map(rollout_plan_body);
    body.rollout = exception.skips_rollout().then_some(false);
    body.prefixes = exception.prefixes.iter().cloned().collect();
    body.schema = exception.schema.as_ref().map(ToString::to_string);
    body
}

/// The rules as a client would send them.
pub(super) fn rules_body(rules: &PolicyRules) -> PolicyPut {
    let mut body = PolicyPut::new(rules.approvals);
    body.after = rules.after.as_ref().map(|names| names.iter().map(ToString::to_string).collect());
    body.automatic = rules.automatic;
    body.approvers = rules.approvers.as_ref().map(ids);
    body.freezes = rules.freezes.iter().map(freeze_body).collect();
    body.exceptions =
        (!rules.exceptions().is_empty()).then(|| rules.exceptions().iter().map(exception_body).collect());
    body.weekly_freezes =
        rules.weekly_freezes.as_ref().map(|all| all.iter().map(weekly_freeze_body).collect());
    body.min_plan = rules.min_plan.as_ref().map(rollout_plan_body);
    body
}

pub(crate) fn policy_body(policy: &Policy, policies: &application::Policies) -> PolicyBody {
    let PolicyPut { after, approvals, approvers, freezes, min_plan, exceptions, weekly_freezes, .. } =
        rules_body(&policy.rules);
    PolicyBody {
        environment: policy.id.name.to_string(),
        after: after.unwrap_or_default(),
        approvals,
        approvers,
        freezes,
        min_plan,
        version: policy.revision.0,
        exceptions: exceptions.unwrap_or_default(),
        weekly_freezes: weekly_freezes.unwrap_or_default(),
        automatic: policy.rules.is_automatic(),
        by_name: policy.is_by_name,
        next_weekly_freeze: policies.next_weekly_freeze(policy).as_ref().map(freeze_body),
        warnings: Vec::new(),
        lacks_approvers: false,
        updated_at: policy.updated_at.to_string(),
        updated_by: policy.updated_by.to_string(),
        names: BTreeMap::new(),
    }
}

pub(crate) fn impact_body(impact: &Impact) -> ImpactBody {
    let demand = |demand: &PolicyDemand| PolicyDemandBody {
        environment: demand.environment.name.to_string(),
        approvals_required: demand.required,
        approvals: demand.given,
        approvers: demand.approvers.as_ref().map(ids),
        freeze: demand.freeze.as_ref().map(freeze_body),
        min_plan: demand.min_plan.as_ref().map(rollout_plan_body),
    };
    ImpactBody {
        environments: impact.environments.iter().map(ToString::to_string).collect(),
        approvals_needed: impact.approvals_needed,
        automatic: impact.is_automatic,
        warnings: Vec::new(),
        warning_details: Vec::new(),
        policies: impact.demands.iter().map(demand).collect(),
        readers: impact.readers.as_ref().map(readers_body),
    }
}

fn freeze_body(freeze: &Freeze) -> FreezeBody {
    FreezeBody::new(freeze.from.to_string(), freeze.until.to_string(), freeze.reason.as_str())
}

fn ids(users: &BTreeSet<UserId>) -> Vec<String> {
    users.iter().map(ToString::to_string).collect()
}
