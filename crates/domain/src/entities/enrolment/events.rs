//! The events of enrolment.

use super::{EnrolledId, EnrolledInstance, EnrolmentRule, EnrolmentTerms, JoinTerms};
use crate::audit::change::{AuditChange, GrantContent};
use crate::entities::rules::EntityEvent;
use crate::{
    ApiKey, ChangeAction, Commit, Digest, EffectAction, Event, EventEffect, KeyLabel, KeyRef, Permission,
    ProjectName, Receipt, Resource, ResourceKind, State,
};
use serde::{Deserialize, Serialize};
use std::fmt::Display;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EnrolmentEvent {
    /// A join token or a trust rule was created.
    Created {
        key: Box<ApiKey>,
        rule: Box<EnrolmentRule>,
    },
    JoinTokenDeleted(KeyRef),
    TrustRuleDeleted {
        key: KeyRef,
        name: KeyLabel,
    },
    Enrolled(Box<EnrolledInstance>),
    /// A join token was presented with another public key.
    Reused(KeyRef),
    Deregistered(EnrolledId),
    /// A join token that nothing needs any more was removed with its API key.
    Removed(KeyRef),
}

/// What an event does, for the audit chain and for a dry run.
struct EnrolmentChange<'a> {
    action: ChangeAction,
    effect: EffectAction,
    kind: ResourceKind,
    project: &'a ProjectName,
    path: String,
}

impl EnrolmentEvent {
    /// The project whose watchers must check their credentials again.
    pub fn wakes(&self) -> Option<&ProjectName> {
        match self {
            Self::TrustRuleDeleted { key, .. } | Self::Deregistered(EnrolledId { key, .. }) => {
                key.project.as_ref()
            }
            Self::Created { .. }
            | Self::JoinTokenDeleted(_)
            | Self::Enrolled(_)
            | Self::Reused(_)
            | Self::Removed(_) => None,
        }
    }

    fn change(&self) -> Option<EnrolmentChange<'_>> {
        use {ChangeAction as A, EffectAction as E, ResourceKind as K};
        let (action, effect, kind, key, name): (_, _, _, _, &dyn Display) = match self {
            Self::Created { key, rule } if rule.join().is_some() => {
                (A::JoinTokenCreate, E::Create, K::JoinToken, &key.key, &key.key.id)
            }
            Self::Created { key, .. } => {
                (A::TrustRuleCreate, E::Create, K::TrustRule, &key.key, &key.name.as_str())
            }
            Self::JoinTokenDeleted(key) => (A::JoinTokenDelete, E::Delete, K::JoinToken, key, &key.id),
            Self::TrustRuleDeleted { key, name } => {
                (A::TrustRuleDelete, E::Delete, K::TrustRule, key, &name.as_str())
            }
            Self::Enrolled(new) => (A::InstanceEnrol, E::Create, K::Instance, &new.id.key, &new.id.name),
            Self::Deregistered(id) => (A::InstanceDeregister, E::Delete, K::Instance, &id.key, &id.name),
            Self::Reused(_) | Self::Removed(_) => return None,
        };

        let collection = match kind {
            K::JoinToken => "join-tokens",
            K::TrustRule => "trust-rules",
            _ => "enrolled-instances",
        };
        let project = key.project.as_ref()?;
        Some(EnrolmentChange {
            action,
            effect,
            kind,
            project,
            path: format!("{project}/{collection}/{name}"),
        })
    }
}

impl<'a> EntityEvent<'a> for &'a EnrolmentEvent {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            EnrolmentEvent::Created { key, rule } => {
                state.insert_api_key(ApiKey::clone(key));
                state.enrolment_rules.insert(rule.key.clone(), EnrolmentRule::clone(rule));
            }
            EnrolmentEvent::JoinTokenDeleted(key) => {
                change_token(state, key, |terms| terms.is_deleted = true);
            }
            EnrolmentEvent::Enrolled(new) => {
                change_token(state, &new.id.key, |terms| terms.used += 1);
                state.enrolled.insert(new.id.clone(), EnrolledInstance::clone(new));
            }
            EnrolmentEvent::Reused(key) => {
                change_token(state, key, |terms| terms.reused_at = Some(committed.at));
            }
            EnrolmentEvent::Deregistered(id) => drop(state.enrolled.remove(id)),
            EnrolmentEvent::TrustRuleDeleted { key, .. } | EnrolmentEvent::Removed(key) => {
                state.remove_api_key(key);
                state.remove_enrolment_rule(key);
            }
        }
    }

    /// The `author` of a new token or rule is the actor that its credentials will have in later entries.
    fn audit(&self) -> Option<AuditChange<'a>> {
        let change = self.change()?;
        let mut entry = AuditChange::new(change.action, &change.path);
        if let EnrolmentEvent::Created { key, rule } = *self {
            let terms = serde_json::to_vec(rule).expect("strings and integers always serialise");
            entry.author = Some(crate::Actor::ApiKey(key.key.clone()).to_string());
            entry.description = rule.trust().map(|terms| terms.issuer.as_str());
            entry.grant = Some(GrantContent::of(key));
            entry.digest = Some(Digest::of(&[&terms]));
        } else if let EnrolmentEvent::Enrolled(new) = *self {
            entry.digest = Some(new.fingerprint());
        }
        Some(entry)
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let change = EnrolmentEvent::change(self)?;
        let needs = Some((Permission::EnrolmentWrite, Resource::Project(change.project)));
        Some(EventEffect::new(change.effect, change.kind, &change.path, needs))
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        let EnrolmentEvent::Created { key, .. } = *self else { return None };
        Some(Receipt::ApiKey(ApiKey::clone(key)))
    }
}

fn change_token(state: &mut State, key: &KeyRef, change: impl FnOnce(&mut JoinTerms)) {
    if let Some(EnrolmentRule { terms: EnrolmentTerms::Join(terms), .. }) = state.enrolment_rules.get_mut(key)
    {
        change(terms);
    }
}
