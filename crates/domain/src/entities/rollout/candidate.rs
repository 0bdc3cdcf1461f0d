//! The state that a rollout would leave, from which each node derives the candidates.

use crate::entities::rules::Decision;
use crate::state::evolve;
use crate::{
    Actor, Authority, BindingChange, ChangeRequest, Command, Commit, Message, Operation, Proposal,
    Provenance, Rejection, RequestId, ReviewRefusal, Revision, State, Timestamp,
};

impl State {
    /// A copy of the state with the stored command of a rolling request applied, and the events of that. Quotas, holds
    /// and preconditions on other configs play no part, so every node gets the same documents at every revision of the
    /// rollout.
    pub fn with_candidate(
        &self,
        request: &ChangeRequest,
        command: &Command,
    ) -> Result<(Self, Commit), Rejection> {
        let rollout = request.rollout.as_ref().ok_or(ReviewRefusal::NotRolling(request.id.number))?;
        let (operations, message): (Vec<Operation>, &Message) = match command {
            Command::PutConfig { write, message } => (vec![Operation::Put(write.clone())], message),
            Command::DeleteConfig(gone) => {
                (vec![Operation::Delete { id: gone.id.clone(), expected: gone.expected }], &gone.message)
            }
            Command::Transact { operations, message } => (operations.clone(), message),
            _ => return Err(ReviewRefusal::NotOfDocuments.into()),
        };

        self.with_operations(request, rollout.started_at, operations, message)
    }

    /// The same for the operations that take back a guarded request, which a switch back gives to some instances.
    pub fn with_inverse(
        &self,
        request: &ChangeRequest,
        operations: Vec<Operation>,
    ) -> Result<(Self, Commit), Rejection> {
        let end = request.end.as_ref().ok_or(ReviewRefusal::NotGuarded(request.id.number))?;
        self.with_operations(request, end.at, operations, &Message::default())
    }

    fn with_operations(
        &self,
        request: &ChangeRequest,
        at: Timestamp,
        operations: Vec<Operation>,
        message: &Message,
    ) -> Result<(Self, Commit), Rejection> {
        let proposal = Proposal {
            // A placeholder: the operations are decided one by one, and none of them reads this command.
            command: Command::Migrate,
            actor: Actor::System,
            request_id: RequestId::parse("candidate").expect("a word is an id"),
            // Every hold has ended by then.
            at: Timestamp(i64::MAX),
            idempotency: None,
            user_rights: None,
            provenance: Provenance::default(),
        };
        // No change is newer than this revision. The locks of the rollout keep the inputs of the real check fixed.
        let checked = Some(Revision(u64::MAX));
        let decision = Decision {
            state: self,
            proposal: &proposal,
            authority: Authority::Granted,
            checked,
            overwrites: None,
        };

        let mut events = Vec::new();
        let writes = operations.into_iter().filter(|operation| !matches!(operation, Operation::Check { .. }));
        for mut operation in writes {
            // The stored command names the schema version at its submission, which may no longer be the newest. The
            // start of the rollout has validated the document again.
            if let Operation::Put(write) = &mut operation {
                let binding = match &write.binding {
                    BindingChange::Keep => self.config(&write.id).and_then(|config| config.binding.as_ref()),
                    BindingChange::Set(binding) => binding.as_ref(),
                    BindingChange::Inherit => None,
                };
                write.checked = self.effective_schema(&write.id, binding)?;
            }
            events.extend(decision.operation(&operation, message)?);
        }

        // A new config got the artificial time of the proposal above.
        for event in &mut events {
            if let crate::Event::ConfigPut(new) = event {
                new.created_at = new.created_at.min(at);
            }
        }

        let mut commit = Commit {
            revision: self.revision().next(),
            at,
            actor: request.author.clone(),
            request_id: proposal.request_id,
            provenance: proposal.provenance,
            events,
            rules: self.rules(),
            touched: Vec::new(),
        };
        let mut after = self.clone();
        evolve(&mut after, &mut commit);
        Ok((after, commit))
    }
}
