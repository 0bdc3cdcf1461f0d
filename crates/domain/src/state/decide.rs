//! Deciding a command: the rules of its entity, then the rules for all commands. Only reads the state, and returns
//! every refusal as a value.

use crate::access::authorize;
use crate::entities::config::inherited_bindings::REBIND_RULE_VERSION;
use crate::entities::rules::Decision;
use crate::{Actor, Command, CommandWeight, Event, Permission, Proposal, Rejection, Resource, State};

/// Returns the events of a command, or the rejection. Checks the permission again, because an API key may
/// have been revoked since the request was admitted.
pub fn decide(state: &State, proposal: &Proposal<Command>) -> Result<Vec<Event>, Rejection> {
    let events = Decision { state, proposal, checked: None, overwrites: None }.events(&proposal.command)?;
    if state.header.active_version >= REBIND_RULE_VERSION {
        state.may_rebind(proposal, &events)?;
    }
    // This check comes last, so that unauthorised callers do not learn that the cluster is read-only.
    if state.header.read_only && proposal.command.properties().weight != CommandWeight::Upkeep {
        Err(Rejection::ReadOnly)
    } else {
        Ok(events)
    }
}

impl Decision<'_> {
    pub(crate) fn events(&self, command: &Command) -> Result<Vec<Event>, Rejection> {
        command.rules(|rules| rules.decide(self))
    }

    pub(crate) fn require(&self, permission: Permission, resource: Resource<'_>) -> Result<(), Rejection> {
        authorize(self.state, self.proposal.principal(), permission, resource, self.proposal.at)
            .map_err(Rejection::Denied)
    }

    pub(crate) fn require_system(&self) -> Result<(), Rejection> {
        match self.proposal.actor {
            Actor::System => Ok(()),
            Actor::ApiKey(_) | Actor::User(_) => Err(Rejection::Denied(crate::access::Denial::OutOfScope)),
        }
    }
}
