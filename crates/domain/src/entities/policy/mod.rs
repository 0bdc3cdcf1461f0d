//! Policies: what an environment demands of every change that reaches it. The gate enforces
//! them.

mod by_name;
mod clause;
mod exception;
mod moves;
mod rules;
mod shadow;
mod weekly;

pub use clause::PolicyClause;
pub use exception::PolicyException;
pub use moves::{FollowedMoves, LoweringMove};
pub use shadow::ShadowedException;
pub use weekly::{WeekTime, WeeklyFreeze, ZoneOffset};

use crate::entities::rollout::minimum::PlanPlace;
use crate::{Actor, EnvironmentId, EnvironmentName, Reason, Revision, RolloutPlan, Timestamp, UserId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Maximum number of adjoining freezes that count as one. Weekly freezes may leave no free moment at all.
const ADJOINING_FREEZES_MAX: usize = 128;

/// The policy of a protected environment.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Policy {
    pub id: EnvironmentId,
    pub rules: PolicyRules,
    /// The revision of the last change. It serves as the version.
    pub revision: Revision,
    pub updated_at: Timestamp,
    pub updated_by: Actor,
    /// Whether the environment was created with it. It then demands only stages, and only of what instances read.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_by_name: bool,
}

/// The demands of a policy. The audit chain records them, so the fields are in alphabetical order.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct PolicyRules {
    /// The environments that get a change before this one, if it reaches them too. In a write, `None` keeps the stored ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<BTreeSet<EnvironmentName>>,
    /// With 0 and no `min_plan`, changes need no request.
    pub approvals: u32,
    /// The only users whose approvals count; `None` for all who have the permission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvers: Option<BTreeSet<UserId>>,
    /// See [`Self::is_automatic`]. Stored rules have `Some(true)` or `None`. In a write, `None` keeps the stored value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub automatic: Option<bool>,
    /// `None` in rules from before format version 4, whose minimum plans are compared as they were then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exceptions: Option<Vec<PolicyException>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub freezes: Vec<Freeze>,
    /// Changes to documents need a rollout whose plan is at least as careful.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_plan: Option<RolloutPlan>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weekly_freezes: Option<Vec<WeeklyFreeze>>,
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
    /// Whether the demanded rollouts start by themselves, and changes that stages cannot make safer skip them.
    pub fn is_automatic(&self) -> bool {
        self.automatic == Some(true)
    }

    /// Whether one person may do all that concerns documents, even acknowledge their own emergency change.
    pub(crate) fn suits_one_person(&self) -> bool {
        self.is_automatic() && self.most_approvals() == 0
    }

    pub fn exceptions(&self) -> &[PolicyException] {
        self.exceptions.as_deref().unwrap_or_default()
    }

    pub fn weekly_freezes(&self) -> &[WeeklyFreeze] {
        self.weekly_freezes.as_deref().unwrap_or_default()
    }

    /// The minimum plans of the policy and of its exceptions.
    pub fn plans(&self) -> impl Iterator<Item = &RolloutPlan> {
        self.min_plan
            .iter()
            .chain(self.exceptions().iter().filter_map(|exception| exception.min_plan.as_ref()))
    }

    /// Takes from `old` the exceptions, and the optional members of the minimum plan, that these rules lack.
    pub fn keep_members_of(&mut self, old: &Self) {
        self.exceptions.get_or_insert_with(|| old.exceptions().to_vec());
        if let Some((new, old)) = self.min_plan.as_mut().zip(old.min_plan.as_ref()) {
            new.keep_members_of(old);
        }
    }

    /// Gives each minimum plan without `ignore` that of its counterpart in `old`.
    pub fn keep_ignored_of(&mut self, old: &Self) {
        if let Some(plan) = &mut self.min_plan {
            plan.keep_ignored_of(old.min_plan.as_ref());
        }
        for exception in self.exceptions.iter_mut().flatten() {
            let counterpart = old.exceptions().iter().find(|old| old.has_scope_of(exception));
            if let Some(plan) = &mut exception.min_plan {
                plan.keep_ignored_of(counterpart.and_then(|old| old.min_plan.as_ref()));
            }
        }
    }

    /// The most approvals that any change needs.
    pub(crate) fn most_approvals(&self) -> u32 {
        self.exceptions().iter().filter_map(|exception| exception.approvals).fold(self.approvals, u32::max)
    }

    /// The freeze at this time; of several, the one that ends last.
    pub fn freeze_at(&self, at: Timestamp) -> Option<Freeze> {
        let weekly = self.next_weekly_freeze(at).filter(|freeze| freeze.from <= at);
        weekly.into_iter().chain(self.dated_freeze_at(at).cloned()).max_by_key(|freeze| freeze.until)
    }

    /// As [`Self::freeze_at`], but it lasts until the first moment that no freeze covers.
    pub fn unbroken_freeze_at(&self, at: Timestamp) -> Option<Freeze> {
        let first = self.freeze_at(at)?;
        let ends = std::iter::successors(Some(first.until), |end| Some(self.freeze_at(*end)?.until));
        Some(Freeze { until: ends.take(ADJOINING_FREEZES_MAX).last()?, ..first })
    }

    /// The period of a weekly freeze that is in force and ends last, or else the next one.
    pub fn next_weekly_freeze(&self, at: Timestamp) -> Option<Freeze> {
        let periods = self.weekly_freezes().iter().filter_map(|weekly| weekly.period_from(at));
        periods.min_by_key(|freeze| (freeze.from.max(at), std::cmp::Reverse(freeze.until)))
    }

    fn dated_freeze_at(&self, at: Timestamp) -> Option<&Freeze> {
        self.freezes
            .iter()
            .filter(|freeze| (freeze.from..freeze.until).contains(&at))
            .max_by_key(|freeze| freeze.until)
    }

    pub fn counts(&self, user: &UserId) -> bool {
        self.approvers.as_ref().is_none_or(|listed| listed.contains(user))
    }

    /// Whether these rules refuse every change that `old` would refuse from the time `at` on.
    pub fn is_as_strict_as(&self, old: &Self, environment: &EnvironmentName, at: Timestamp) -> bool {
        let place = PlanPlace { environment, is_alone: false, era: self.era() };
        let has_no_new_approver = match (&self.approvers, &old.approvers) {
            (_, None) => true,
            (None, Some(_)) => old.most_approvals() == 0,
            (Some(new), Some(listed)) => old.most_approvals() == 0 || new.is_subset(listed),
        };
        // Several adjoining freezes may cover an old one together. The part that has passed need not be covered.
        let stays_frozen = |freeze: &Freeze| {
            let ends =
                std::iter::successors(Some(freeze.from.max(at)), |at| Some(self.dated_freeze_at(*at)?.until));
            ends.last() >= Some(freeze.until)
        };
        let keeps_plan = old
            .min_plan
            .as_ref()
            .is_none_or(|old| self.min_plan.as_ref().is_some_and(|new| new.shortfall(old, place).is_none()));
        let stays_frozen_weekly =
            |old: &WeeklyFreeze| self.weekly_freezes().iter().any(|new| new.includes(old, at));

        // Every change to the exceptions counts as a loosening.
        self.approvals >= old.approvals
            && keeps_plan
            && old
                .after
                .iter()
                .flatten()
                .all(|name| self.after.as_ref().is_some_and(|own| own.contains(name)))
            && (old.is_automatic() || !self.is_automatic())
            && self.exceptions() == old.exceptions()
            && has_no_new_approver
            && old.freezes.iter().all(stays_frozen)
            && old.weekly_freezes().iter().all(stays_frozen_weekly)
    }
}

/// Sets or deletes the policy of an environment.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PolicyCommand {
    pub id: EnvironmentId,
    /// `None` deletes the policy.
    pub rules: Option<PolicyRules>,
    /// The revision that the policy must have; 0 if there must be none that somebody has set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<Revision>,
}

/// The policy of an environment was set, or deleted if `rules` is `None`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PolicyEvent {
    pub id: EnvironmentId,
    pub rules: Option<PolicyRules>,
}
