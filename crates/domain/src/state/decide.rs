//! Deciding a command: the rules of its entity, then the rules for all commands. Only reads the state, and returns
//! every refusal as a value.
//!
//! A command may break several rules, and the first check that fails gives the refusal. All replicas must compute the
//! same outcome, also when they run different releases, so the order of the checks must not change.

use crate::access::authorize;
use crate::entities::change::review_outcome;
use crate::entities::rollout::guard::undone;
use crate::entities::rules::Decision;
use crate::{Actor, Command, CommandWeight, Event, Permission, Proposal, Rejection, Resource, State};
use crate::{Authority, ReviewOutcome};

/// Returns the events of a command, or the rejection. Checks the permission again, because an API key may
/// have been revoked since the request was admitted.
pub fn decide(state: &State, proposal: &Proposal<Command>) -> Result<Vec<Event>, Rejection> {
    decide_as(state, proposal, None)
}

/// As [`decide`]. In a `preview`, the command has this authority, and policies do not refuse a plain change.
pub(super) fn decide_as(
    state: &State,
    proposal: &Proposal<Command>,
    preview: Option<Authority>,
) -> Result<Vec<Event>, Rejection> {
    let authority = preview.unwrap_or(Authority::Own);
    let decision = Decision { state, proposal, authority, checked: None, overwrites: None };
    let mut events = decision.events(&proposal.command)?;

    // The rules below examine the events, so they hold for every kind of command, however it is wrapped.
    if preview.is_none() {
        state.require_only_proposals(&proposal.actor, &events)?;
    }

    // A granted preview only serves a review or a check, such as that of an undo against the contracts.
    if authority != Authority::Granted {
        state.require_unsuspended(proposal, &events, preview.is_some())?;
    }

    // The right to change bindings was checked when the request was submitted. The actor that applies or undoes it need
    // not be its author.
    let is_request = matches!(review_outcome(&events), Some((_, ReviewOutcome::Request { .. })))
        || undone(&events).is_some();
    if state.era().checks_inherited_bindings() && !is_request && authority != Authority::Granted {
        state.may_rebind(proposal, &events)?;
    }

    // A dry run of a plain change reports what the policies demand, instead of being refused by them.
    if preview.is_none() || is_request {
        state.gate(proposal, &events)?;
    }

    if preview.is_none() {
        state.require_unlocked(&events)?;

        // Commands of many kinds can end a request, a guard or a pause. Their alerts change in the same revision.
        let mut ended = state.schedule_alerts(&proposal.command, &events);
        ended.extend(state.corrected_alerts(&events));
        // An exception that follows a moved config loosens nothing, so the gate need not see it.
        ended.extend(state.follow_moves(&events).events);
        if state.has_rollouts() || !state.guarding.is_empty() {
            ended.extend(state.overtaken_guards(&events, proposal.command.kept_guards()));
            ended.extend(state.ended_pauses(&events));
            // This includes the guards that `overtaken_guards` has just ended.
            ended.extend(state.ended_rollout_alerts(events.iter().chain(&ended)));
        }
        if !ended.is_empty() {
            // The review outcome must stay the last event, because `review_outcome` looks only there.
            let end = events.len() - usize::from(review_outcome(&events).is_some());
            events.splice(end..end, ended);
        }

        // A preview skips this check: the proposer needs its events to learn which contracts to validate.
        state.keep_contracts(proposal, &mut events)?;
    }

    // This check comes last, so that unauthorised callers do not learn that the cluster is read-only.
    if state.header.read_only
        && proposal.command.properties().weight != CommandWeight::Upkeep
        && !state.recovers_access(proposal)
        && !state.only_disables_webhook(&proposal.command)
    {
        Err(Rejection::ReadOnly)
    } else {
        Ok(events)
    }
}

impl Decision<'_> {
    /// The events of a command by the rules of its entity alone. Wrappers call this for the command that they wrap.
    pub(crate) fn events(&self, command: &Command) -> Result<Vec<Event>, Rejection> {
        command.rules(|rules| rules.decide(self))
    }

    /// Checks that the actor has the permission, or the one that the [`Authority`] demands in its place.
    pub(crate) fn require(&self, permission: Permission, resource: Resource<'_>) -> Result<(), Rejection> {
        let permission = match self.authority {
            Authority::Own => permission,
            Authority::Proposer => permission.for_proposer(),
            Authority::Granted => return Ok(()),
        };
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
