//! The commands of enrolment, and their refusals.

use super::{EnrolledId, EnrolledInstance, EnrolmentEvent, EnrolmentRule, EnrolmentTerms, JoinTerms};
use crate::access::{Denial, identify};
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::{
    Actor, AlertCause, AlertKind, ApiKeyId, BuiltInRole, CommandProperties, CommandWeight, EnvironmentId,
    Event, InstanceName, KeyRef, Labels, Limit, NewApiKey, Permission, ProjectName, Rejection, Resource,
    Timestamp,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EnrolmentCommand {
    /// Creates a join token or a trust rule, with its API key.
    Create {
        project: ProjectName,
        key: Box<NewApiKey>,
        labels: Labels,
        terms: Box<EnrolmentTerms>,
    },
    /// The instances that the token has enrolled stay, unless `deregister` is set.
    DeleteJoinToken {
        project: ProjectName,
        id: ApiKeyId,
        deregister: bool,
    },
    DeleteTrustRule {
        project: ProjectName,
        name: String,
    },
    /// Spends a use of a join token. The actor is the token's API key; the proposer has checked the secret.
    Enrol {
        project: ProjectName,
        name: InstanceName,
        public_key: String,
    },
    /// Raises the alert that a join token was presented with another public key. System actor only.
    ReportReuse {
        key: KeyRef,
        name: InstanceName,
    },
    Deregister {
        project: ProjectName,
        name: InstanceName,
    },
}

/// The refusals of enrolment. Variants are only added.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum EnrolmentRefusal {
    #[error("join token {0} does not exist")]
    NoJoinToken(ApiKeyId),
    #[error("trust rule {0} does not exist")]
    NoTrustRule(String),
    #[error("trust rule {0} already exists")]
    TrustRuleExists(String),
    #[error("instance {0} is not enrolled")]
    NotEnrolled(InstanceName),
    #[error("the join token is unknown, deleted or expired")]
    UnknownToken,
    #[error("the join token expired at {0}")]
    Expired(Timestamp),
    #[error("the join token is spent: it was used with another key")]
    Spent,
    /// The same token has enrolled this name with this public key: the request is a retry.
    #[error("instance {0} is already enrolled with this key")]
    Repeated(InstanceName),
    #[error(
        "instance {name} is already enrolled with another key or join token; deregister it, or choose another id"
    )]
    NameTaken { name: InstanceName, by_same_token: bool },
    #[error("a join token cannot have the permission {}: it may only read, report and register contracts", .0.as_str())]
    NotForHosts(Permission),
    #[error("a trust rule cannot have the permission {}: a short-lived token could gain lasting access", .0.as_str())]
    Lasting(Permission),
    #[error("the key belongs to a join token or a trust rule, and has no secret to rotate")]
    NoSecret,
}

impl From<EnrolmentRefusal> for Rejection {
    fn from(refusal: EnrolmentRefusal) -> Self {
        Self::Enrolment(Box::new(refusal))
    }
}

impl<'a> EntityCommand<'a> for &'a EnrolmentCommand {
    fn properties(&self) -> CommandProperties<'a> {
        use EnrolmentCommand as C;
        let (project, weight) = match *self {
            C::Create { project, .. } | C::Enrol { project, .. } => {
                (Some(project), CommandWeight::Grows { content_bytes: 0 })
            }
            C::DeleteJoinToken { project, .. }
            | C::DeleteTrustRule { project, .. }
            | C::Deregister { project, .. } => (Some(project), CommandWeight::Upkeep),
            C::ReportReuse { key, .. } => (key.project.as_ref(), CommandWeight::Upkeep),
        };
        CommandProperties::new(project, weight)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let state = decision.state;
        match *self {
            EnrolmentCommand::Create { project, key, labels, terms } => {
                decision.create_enrolment_rule(project, key, labels, terms)
            }
            EnrolmentCommand::DeleteJoinToken { project, id, deregister } => {
                decision.may_manage_enrolment(project)?;
                let key = KeyRef { project: Some(project.clone()), id: id.clone() };
                // The instances of a token that is already deleted can still be deregistered together.
                let terms = state.enrolment_rule(&key).and_then(EnrolmentRule::join);
                terms
                    .filter(|terms| *deregister || !terms.is_deleted)
                    .ok_or_else(|| EnrolmentRefusal::NoJoinToken(id.clone()))?;
                Ok(state.join_token_deletion(&key, *deregister))
            }
            EnrolmentCommand::DeleteTrustRule { project, name } => {
                decision.may_manage_enrolment(project)?;
                let (_, key) = state
                    .trust_rule(project, name)
                    .ok_or_else(|| EnrolmentRefusal::NoTrustRule(name.clone()))?;
                let deleted =
                    EnrolmentEvent::TrustRuleDeleted { key: key.key.clone(), name: key.name.clone() };
                let author = Actor::ApiKey(key.key.clone());
                Ok([Event::Enrolment(deleted)].into_iter().chain(state.withdrawals_of(&author)).collect())
            }
            EnrolmentCommand::Enrol { project, name, public_key } => {
                decision.enrol(project, name, public_key)
            }
            EnrolmentCommand::ReportReuse { key, name } => decision.report_reuse(key, name),
            EnrolmentCommand::Deregister { project, name } => decision.deregister(project, name),
        }
    }
}

impl Decision<'_> {
    fn may_manage_enrolment(&self, project: &ProjectName) -> Result<(), Rejection> {
        self.require(Permission::EnrolmentWrite, Resource::Project(project))?;
        self.existing_project(project)
    }

    /// Also removes the join tokens of the project that have expired and that no instance needs.
    fn create_enrolment_rule(
        &self,
        project: &ProjectName,
        new: &NewApiKey,
        labels: &Labels,
        terms: &EnrolmentTerms,
    ) -> Result<Vec<Event>, Rejection> {
        let state = self.state;
        let at = self.proposal.at;
        self.may_manage_enrolment(project)?;
        terms.allows(&new.permissions)?;
        let key = self.free_api_key(Some(project.clone()), new)?;
        self.within_own_rights(&key)?;
        for name in new.environments.iter().flatten() {
            self.existing_environment(&EnvironmentId { project: project.clone(), name: name.clone() })?;
        }

        let rules = || state.enrolment_rules(project);
        match terms {
            EnrolmentTerms::Join(_) => {
                let usable = rules().filter_map(EnrolmentRule::join).filter(|terms| terms.is_usable(at));
                within(Limit::JoinTokens, usable.count(), EnrolmentRule::JOIN_TOKENS_MAX)?;
            }
            EnrolmentTerms::Trust(_) if state.trust_rule(project, key.name.as_str()).is_some() => {
                return Err(EnrolmentRefusal::TrustRuleExists(key.name.as_str().to_owned()).into());
            }
            EnrolmentTerms::Trust(_) => {
                within(
                    Limit::TrustRules,
                    rules().filter_map(EnrolmentRule::trust).count(),
                    EnrolmentRule::TRUST_RULES_MAX,
                )?;
            }
        }

        let rule =
            Box::new(EnrolmentRule { key: key.key.clone(), labels: labels.clone(), terms: terms.clone() });
        let expired = rules()
            .filter(|rule| rule.join().is_some_and(|terms| terms.has_uses() && terms.expires_at <= at))
            .filter(|rule| state.enrolled_by(&rule.key).next().is_none())
            .map(|rule| EnrolmentEvent::Removed(rule.key.clone()));
        let created = EnrolmentEvent::Created { key: Box::new(key), rule };
        Ok([created].into_iter().chain(expired).map(Event::Enrolment).collect())
    }

    fn enrol(
        &self,
        project: &ProjectName,
        name: &InstanceName,
        public_key: &str,
    ) -> Result<Vec<Event>, Rejection> {
        let state = self.state;
        let at = self.proposal.at;
        let Actor::ApiKey(key) = &self.proposal.actor else {
            return Err(Rejection::Denied(Denial::OutOfScope));
        };
        let terms = state.enrolment_rule(key).and_then(EnrolmentRule::join).filter(|_| {
            key.project.as_ref() == Some(project) && identify(state, self.proposal.principal(), at).is_ok()
        });
        let terms = terms.ok_or(EnrolmentRefusal::UnknownToken)?;

        // A retry is recognised first, because its first attempt may have spent the token's last use.
        let present = state.enrolled_in(project).find(|instance| instance.id.name == *name);
        let refusal = match present {
            Some(instance) if instance.id.key == *key && instance.public_key == public_key => {
                Some(EnrolmentRefusal::Repeated(name.clone()))
            }
            _ if terms.is_deleted => Some(EnrolmentRefusal::UnknownToken),
            // Before the expiry, so that a host that comes late still learns that its token was used.
            _ if terms.is_spent() => Some(EnrolmentRefusal::Spent),
            _ if terms.expires_at <= at => Some(EnrolmentRefusal::Expired(terms.expires_at)),
            Some(instance) => Some(EnrolmentRefusal::NameTaken {
                name: name.clone(),
                by_same_token: instance.id.key == *key,
            }),
            None => None,
        };
        refusal.map_or(Ok(()), Err)?;

        within(Limit::EnrolledInstances, state.enrolled_in(project).count(), EnrolmentRule::ENROLLED_MAX)?;
        Ok(vec![Event::Enrolment(EnrolmentEvent::Enrolled(Box::new(EnrolledInstance {
            id: EnrolledId { key: key.clone(), name: name.clone() },
            public_key: public_key.to_owned(),
            enrolled_at: at,
            revision: state.revision().next(),
        })))])
    }

    fn report_reuse(&self, key: &KeyRef, name: &InstanceName) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;
        let state = self.state;
        let (Some(project), Some(owned), Some(terms)) =
            (&key.project, state.api_key(key), state.enrolment_rule(key).and_then(EnrolmentRule::join))
        else {
            return Err(EnrolmentRefusal::UnknownToken.into());
        };
        if !terms.is_alert_due(self.proposal.at) {
            return Err(EnrolmentRefusal::Spent.into());
        }

        let only = owned.environments.as_ref().filter(|named| named.len() == 1).and_then(BTreeSet::first);
        let message = format!(
            "join token {} was presented again with another key, for instance {name}; check that the instances that \
             it has enrolled are yours",
            key.id
        );
        let cause = AlertCause::new(AlertKind::JoinTokenReused, only.cloned(), message);
        let reused = Event::Enrolment(EnrolmentEvent::Reused(key.clone()));
        Ok([reused].into_iter().chain(state.raise_alerts(project, &Actor::System, vec![cause])).collect())
    }

    /// Also removes the join token, if it is no longer usable and this was its last instance.
    fn deregister(&self, project: &ProjectName, name: &InstanceName) -> Result<Vec<Event>, Rejection> {
        let state = self.state;
        self.may_manage_enrolment(project)?;
        let enrolled = state.enrolled_in(project).find(|instance| instance.id.name == *name);
        let id = &enrolled.ok_or_else(|| EnrolmentRefusal::NotEnrolled(name.clone()))?.id;

        let is_usable = |terms: &JoinTerms| terms.is_usable(self.proposal.at);
        let is_needed = state.enrolment_rule(&id.key).and_then(EnrolmentRule::join).is_some_and(is_usable)
            || state.enrolled_by(&id.key).nth(1).is_some();
        let removed = (!is_needed).then(|| EnrolmentEvent::Removed(id.key.clone()));
        Ok([EnrolmentEvent::Deregistered(id.clone())]
            .into_iter()
            .chain(removed)
            .map(Event::Enrolment)
            .collect())
    }
}

impl EnrolmentTerms {
    fn allows(&self, permissions: &BTreeSet<Permission>) -> Result<(), EnrolmentRefusal> {
        use Permission as P;
        let refusal = |&permission: &Permission| match self {
            Self::Join(_) => {
                let is_for_hosts = permission.least_role() == BuiltInRole::Viewer
                    || matches!(permission, P::InstanceReport | P::ContractWrite | P::SecretRead);
                (!is_for_hosts).then_some(EnrolmentRefusal::NotForHosts(permission))
            }
            Self::Trust(_) => {
                let lasts = permission.least_role() == BuiltInRole::PlatformAdmin
                    || matches!(
                        permission,
                        P::KeyWrite | P::MemberWrite | P::EnrolmentWrite | P::WebhookWrite
                    );
                lasts.then_some(EnrolmentRefusal::Lasting(permission))
            }
        };
        permissions.iter().find_map(refusal).map_or(Ok(()), Err)
    }
}
