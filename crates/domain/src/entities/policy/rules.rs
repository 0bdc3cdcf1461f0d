//! The command and the event of policies, and their table.

use super::{Policy, PolicyCommand, PolicyEvent, PolicyRules};
use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent, within};
use crate::limits::{APPROVALS_MAX, APPROVERS_MAX, FREEZES_MAX};
use crate::upgrade::era::Era;
use crate::{
    ChangeAction, CommandProperties, CommandWeight, Commit, EffectAction, EnvironmentId, EnvironmentName,
    Event, EventEffect, Limit, Permission, ProjectName, Receipt, Rejection, Resource, ResourceKind,
    ReviewRefusal, Revision, RolloutPlan, State,
};
use std::collections::BTreeSet;

impl PolicyRules {
    fn check(&self, state: &State, id: &EnvironmentId) -> Result<(), Rejection> {
        let approvals = self.most_approvals() as usize;
        let listed = self.approvers.as_ref().map(BTreeSet::len);
        for (limit, count, max) in [
            (Limit::Approvals, approvals, APPROVALS_MAX),
            (Limit::Approvers, listed.unwrap_or(0), APPROVERS_MAX),
            (Limit::Freezes, self.freezes.len(), FREEZES_MAX),
        ] {
            within(limit, count.saturating_sub(1), max)?;
        }

        if listed.is_some_and(|listed| listed < approvals.max(1)) {
            return Err(ReviewRefusal::TooFewApprovers { approvals: self.most_approvals().max(1) }.into());
        }
        if self.freezes.iter().any(|freeze| freeze.until <= freeze.from) {
            return Err(ReviewRefusal::EmptyFreeze.into());
        }
        if let Some(fault) = self.exception_fault() {
            return Err(ReviewRefusal::InvalidException(fault).into());
        }
        if let Some(fault) = self.after.as_ref().and_then(|after| state.order_fault(id, after)) {
            return Err(ReviewRefusal::InvalidOrder(fault).into());
        }

        // An environment of a present plan may have been deleted. That must not prevent a freeze.
        let is_new = |plan: &&RolloutPlan| {
            state.policy(id).is_none_or(|old| old.rules.plans().all(|old| old != *plan))
        };
        Ok(self.plans().filter(is_new).try_for_each(|plan| state.check_plan(&id.project, plan))?)
    }
}

impl<'a> EntityCommand<'a> for &'a PolicyCommand {
    fn properties(&self) -> CommandProperties<'a> {
        let mut properties = CommandProperties::new(Some(&self.id.project), CommandWeight::Steady);
        let mut exceptions = self.rules.iter().flat_map(PolicyRules::exceptions);
        let has_order = self.rules.as_ref().is_some_and(|rules| rules.after.is_some());
        if has_order || exceptions.any(|exception| exception.keeps_plan.is_some()) {
            properties.format_version = Era::PROTECTION_VERSION;
        }
        properties
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let PolicyCommand { id, rules, expected } = *self;
        decision.require(Permission::PolicyWrite, Resource::Environment(id))?;
        decision.existing_environment(id)?;
        let current = decision.state.policy(id).map(|policy| policy.revision);
        let is_met = |expected: Revision| {
            expected == current.unwrap_or_default()
                || (expected.0 == 0 && decision.state.is_protected_by_name(id))
        };
        if !expected.is_none_or(is_met) {
            return Err(ReviewRefusal::PolicyConflict(id.name.clone()).into());
        }
        match rules {
            Some(rules) => rules.check(decision.state, id)?,
            None if current.is_none() => return Err(ReviewRefusal::NoPolicy(id.name.clone()).into()),
            None => {}
        }
        Ok(vec![Event::Policy(PolicyEvent { id: id.clone(), rules: rules.clone() })])
    }
}

impl<'a> EntityEvent<'a> for &'a PolicyEvent {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        let Some(rules) = self.rules.clone() else {
            state.policies.remove(&self.id);
            return;
        };
        let revision = committed.revision;
        let updated_at = committed.at;
        let updated_by = committed.author().clone();
        let is_by_name =
            state.environment(&self.id).is_some_and(|environment| environment.revision == revision);
        let policy = Policy { id: self.id.clone(), rules, revision, updated_at, updated_by, is_by_name };
        state.policies.insert(self.id.clone(), policy);
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let action = if self.rules.is_some() { ChangeAction::PolicySet } else { ChangeAction::PolicyDelete };
        // The record names the zones, and leaves out their long tables.
        let mut policy = self.rules.clone();
        for weekly in policy.iter_mut().filter_map(|rules| rules.weekly_freezes.as_mut()).flatten() {
            weekly.offsets.clear();
        }
        Some(AuditChange { policy: policy.map(Box::new), ..AuditChange::new(action, &self.id) })
    }

    fn effect(&self, before: &State) -> Option<EventEffect<'a>> {
        let action = match self.rules {
            Some(_) => EffectAction::of_write(before.policy(&self.id).is_some()),
            None => EffectAction::Delete,
        };
        let needs = Some((Permission::EnvironmentRead, Resource::Environment(&self.id)));
        Some(EventEffect::new(action, ResourceKind::Policy, &self.id, needs))
    }

    fn receipt(&self, after: &State, _: &[Event]) -> Option<Receipt> {
        // The rules are in the request, and may be large.
        let policy = after.policy(&self.id)?;
        Some(Receipt::Policy { updated_at: policy.updated_at })
    }
}

impl State {
    pub fn policy(&self, id: &EnvironmentId) -> Option<&Policy> {
        self.policies.get(id)
    }

    /// The policies of a project, sorted by environment.
    pub fn policies<'a>(&'a self, project: &'a ProjectName) -> impl Iterator<Item = &'a Policy> + 'a {
        let start = EnvironmentId { project: project.clone(), name: EnvironmentName::min() };
        self.policies
            .range(start..)
            .map(|(_, policy)| policy)
            .take_while(move |policy| policy.id.project == *project)
    }
}
