//! Policies: what an environment demands of every change that reaches it. [The gate](crate::state::gate) enforces
//! them.

use super::rules::{Decision, EntityCommand, EntityEvent, within};
use crate::audit::change::AuditChange;
use crate::limits::{APPROVALS_MAX, APPROVERS_MAX, FREEZES_MAX, REVIEW_FORMAT_VERSION};
use crate::{
    Actor, ChangeAction, CommandProperties, CommandWeight, Commit, EffectAction, EnvironmentId,
    EnvironmentName, Event, EventEffect, Limit, Permission, ProjectName, Reason, Receipt, Rejection,
    Resource, ResourceKind, ReviewRefusal, Revision, State, Timestamp, UserId,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The policy of a protected environment.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Policy {
    pub id: EnvironmentId,
    pub rules: PolicyRules,
    /// The revision of the last change. It serves as the version.
    pub revision: Revision,
    pub updated_at: Timestamp,
    pub updated_by: Actor,
}

/// The demands of a policy. The audit chain records them, so the fields are in alphabetical order.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct PolicyRules {
    /// With 0, changes need no request.
    pub approvals: u32,
    /// The only users whose approvals count; `None` for all who have the permission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvers: Option<BTreeSet<UserId>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub freezes: Vec<Freeze>,
}

/// A time in which only emergency changes are accepted. The fields are in alphabetical order.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Freeze {
    pub from: Timestamp,
    pub reason: Reason,
    /// The end, exclusive.
    pub until: Timestamp,
}

impl PolicyRules {
    /// The freeze at this time; of several, the one that ends last.
    pub fn freeze_at(&self, at: Timestamp) -> Option<&Freeze> {
        self.freezes.iter().filter(|one| (one.from..one.until).contains(&at)).max_by_key(|one| one.until)
    }

    pub fn counts(&self, user: &UserId) -> bool {
        self.approvers.as_ref().is_none_or(|listed| listed.contains(user))
    }

    /// Whether these rules refuse every change that `old` would refuse from the time `at` on.
    pub(crate) fn is_as_strict_as(&self, old: &Self, at: Timestamp) -> bool {
        let has_no_new_approver = match (&self.approvers, &old.approvers) {
            (_, None) => true,
            (None, Some(_)) => old.approvals == 0,
            (Some(new), Some(listed)) => old.approvals == 0 || new.is_subset(listed),
        };
        let stays_frozen = |freeze: &Freeze| {
            let ends =
                std::iter::successors(Some(freeze.from.max(at)), |at| Some(self.freeze_at(*at)?.until));
            ends.last() >= Some(freeze.until)
        };
        self.approvals >= old.approvals && has_no_new_approver && old.freezes.iter().all(stays_frozen)
    }

    fn check(&self) -> Result<(), Rejection> {
        let (approvals, listed) = (self.approvals as usize, self.approvers.as_ref().map(BTreeSet::len));
        for (limit, count, max) in [
            (Limit::Approvals, approvals, APPROVALS_MAX),
            (Limit::Approvers, listed.unwrap_or(0), APPROVERS_MAX),
            (Limit::Freezes, self.freezes.len(), FREEZES_MAX),
        ] {
            within(limit, count.saturating_sub(1), max)?;
        }
        if listed.is_some_and(|listed| listed < approvals.max(1)) {
            return Err(ReviewRefusal::TooFewApprovers { approvals: self.approvals.max(1) }.into());
        }
        if self.freezes.iter().any(|freeze| freeze.until <= freeze.from) {
            return Err(ReviewRefusal::EmptyFreeze.into());
        }
        Ok(())
    }
}

/// Sets or deletes the policy of an environment.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PolicyCommand {
    pub id: EnvironmentId,
    /// `None` deletes the policy.
    pub rules: Option<PolicyRules>,
    /// The revision that the policy must have; 0 if there must be none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<Revision>,
}

/// The policy of an environment was set, or deleted if `rules` is `None`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PolicyEvent {
    pub id: EnvironmentId,
    pub rules: Option<PolicyRules>,
}

impl<'a> EntityCommand<'a> for &'a PolicyCommand {
    fn properties(&self) -> CommandProperties<'a> {
        CommandProperties::new(Some(&self.id.project), CommandWeight::Steady, REVIEW_FORMAT_VERSION)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let PolicyCommand { id, rules, expected } = *self;
        decision.require(Permission::PolicyWrite, Resource::Environment(id))?;
        decision.existing_environment(id)?;
        let current = decision.state.policy(id).map(|policy| policy.revision);
        if expected.is_some_and(|expected| expected != current.unwrap_or_default()) {
            return Err(ReviewRefusal::PolicyConflict(id.name.clone()).into());
        }
        match rules {
            Some(rules) => rules.check()?,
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
        let (revision, updated_at, updated_by) =
            (committed.revision, committed.at, committed.author().clone());
        let policy = Policy { id: self.id.clone(), rules, revision, updated_at, updated_by };
        state.policies.insert(self.id.clone(), policy);
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let action = if self.rules.is_some() { ChangeAction::PolicySet } else { ChangeAction::PolicyDelete };
        Some(AuditChange { policy: self.rules.as_ref(), ..AuditChange::new(action, &self.id) })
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
        self.policies.range(start..).map(|(_, one)| one).take_while(move |one| one.id.project == *project)
    }
}
