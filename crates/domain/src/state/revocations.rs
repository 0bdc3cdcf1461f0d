//! The revocations that a restore or a recovery loses, and repeats. Their source is not trusted, so none can grant
//! anything. Each becomes an ordinary command, which every member decides in the same way.

use super::State;
use crate::{
    Actor, ApiKeyId, Command, EnrolmentCommand, EnrolmentRule, Event, InstanceName, KeyRef, Message, Outcome,
    ProjectName, Proposal, Provenance, Reason, Rejection, RequestId, SuspensionChange, Timestamp, UserId,
    WebhookCommand, WebhookId,
};

/// One change that takes access away.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Revocation {
    ApiKey(KeyRef),
    Instance {
        project: ProjectName,
        name: InstanceName,
    },
    /// The instances that the token has enrolled stay.
    JoinToken {
        project: ProjectName,
        id: ApiKeyId,
    },
    TrustRule {
        project: ProjectName,
        name: String,
    },
    Webhook(WebhookId),
    Suspension {
        project: ProjectName,
        reason: Reason,
    },
    UserLock(UserId),
}

/// What a restore or a recovery repeats.
#[derive(Clone, Debug, Default)]
pub struct LostRevocations {
    pub steps: Vec<Revocation>,
    /// Tells the audit where the steps come from, or why there are none.
    pub message: Option<Message>,
}

/// An accepted command that repeats a revocation.
#[derive(Clone, Debug)]
pub struct RepeatedRevocation {
    pub proposal: Proposal<Command>,
    pub events: Vec<Event>,
}

impl Revocation {
    /// The command that takes the access away; `None` if the state does not give it.
    pub fn command(&self, state: &State) -> Option<Command> {
        match self.clone() {
            Self::ApiKey(key) => state.api_key(&key).is_some().then_some(Command::RevokeApiKey { key }),
            Self::Instance { project, name } => {
                let is_enrolled = state.enrolled_in(&project).any(|instance| instance.id.name == name);
                is_enrolled.then_some(Command::Enrolment(EnrolmentCommand::Deregister { project, name }))
            }
            Self::JoinToken { project, id } => {
                let key = KeyRef { project: Some(project.clone()), id: id.clone() };
                let terms = state.enrolment_rule(&key).and_then(EnrolmentRule::join)?;
                let deletion = EnrolmentCommand::DeleteJoinToken { project, id, deregister: false };
                (!terms.is_deleted).then_some(Command::Enrolment(deletion))
            }
            Self::TrustRule { project, name } => {
                let exists = state.trust_rule(&project, &name).is_some();
                exists.then_some(Command::Enrolment(EnrolmentCommand::DeleteTrustRule { project, name }))
            }
            Self::Webhook(id) => {
                state.webhook(&id).is_some().then_some(Command::Webhook(WebhookCommand::Delete { id }))
            }
            Self::UserLock(user) => {
                (!state.has_user_lock(&user)).then_some(Command::SetUserLock { user, on: true })
            }
            Self::Suspension { project, reason } => {
                let is_open = state.project(&project)?.suspension.is_none();
                is_open.then_some(Command::Suspension(SuspensionChange { project, reason: Some(reason) }))
            }
        }
    }
}

impl LostRevocations {
    /// The origin of the restore or the recovery, and of each step.
    pub fn provenance(&self) -> Provenance {
        Provenance { message: self.message.clone(), ..Provenance::default() }
    }

    /// Decides the steps, one after another, on a copy of the state that was just restored or recovered. Leaves out
    /// those that have nothing left to take away. Fails if one is refused.
    pub fn decide(
        &self,
        mut state: State,
        at: Timestamp,
        request_id: &RequestId,
    ) -> Result<Vec<RepeatedRevocation>, Rejection> {
        let mut repeated = Vec::new();
        for step in &self.steps {
            let Some(command) = step.command(&state) else { continue };
            let proposal = Proposal {
                command,
                actor: Actor::System,
                request_id: request_id.clone(),
                at,
                idempotency: None,
                user_rights: None,
                provenance: self.provenance(),
            };

            // Each step is applied, so that the next one sees what it has already taken away.
            let applied = state.apply(&proposal);
            if let Outcome::Rejected { rejection, .. } = applied.outcome {
                return Err(rejection);
            }
            let events = applied.committed.map_or_default(|commit| commit.events);
            repeated.push(RepeatedRevocation { proposal, events });
        }
        Ok(repeated)
    }
}
