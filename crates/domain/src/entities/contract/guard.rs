//! The rule that no change reaches a contract unchecked. Like the gate, it examines the events of every command. The
//! proposer validates the documents; the state knows whether that result still holds, and who may break a contract.

use super::commands::ContractCommand;
use super::events::ContractEvent;
use crate::entities::change::review_outcome;
use crate::planted::planted;
use crate::{
    AlertCause, AlertKind, ChangeRequest, Command, ConfigId, Contract, ContractId, EnvironmentId, Event,
    LayerMode, Proposal, Rejection, ReviewOutcome, ReviewRefusal, Revision, RolloutStep, State,
};
use std::collections::{BTreeMap, BTreeSet};

impl State {
    /// The request whose rollout these events start.
    fn starting(&self, events: &[Event]) -> Option<&ChangeRequest> {
        let Event::Rollout(first) = events.first()? else { return None };
        self.change(&first.label.id).filter(|_| matches!(first.step, RolloutStep::Started { .. }))
    }

    /// The contracts whose effective documents these events can change. `self` is the state before them.
    pub fn contracts_reached(&self, events: &[Event]) -> Vec<&Contract> {
        if self.contracts.is_empty() {
            return Vec::new();
        }

        let of_layer = |id: &ConfigId| {
            let above = self.subtree(&id.environment_id());
            above
                .iter()
                .flat_map(|environment| self.contracts_of(&environment.config(&id.key)))
                .collect::<Vec<_>>()
        };
        let reached = events.iter().flat_map(|event| match event {
            Event::ConfigPut(new) => of_layer(&new.id),
            Event::ConfigDeleted(gone) => of_layer(&gone.id),
            Event::EnvironmentDefined(new)
                if self.environment(&new.id).is_some_and(|old| old.base() != new.base.as_ref()) =>
            {
                self.subtree(&new.id).iter().flat_map(|environment| self.contracts_in(environment)).collect()
            }
            _ => Vec::new(),
        });

        // The start of a rollout writes no config, but consumers will read its candidates.
        let candidates =
            self.starting(events).into_iter().flat_map(ChangeRequest::changed_layers).flat_map(of_layer);
        let reached: BTreeMap<_, _> =
            reached.chain(candidates).map(|contract| (&contract.id, contract)).collect();
        reached.into_values().collect()
    }

    /// Whether a layer of the key, or a base, has changed after the revision in one of these environments.
    fn has_moved(
        &self,
        chain: &[EnvironmentId],
        id: &ConfigId,
        since: Revision,
        ignored: &BTreeSet<&ConfigId>,
    ) -> bool {
        chain.iter().any(|below| {
            let layer = below.config(&id.key);
            self.environment(below).is_none_or(|environment| environment.linked() > since)
                || (!ignored.contains(&layer) && self.layer_changed(&layer) > Some(since))
        })
    }

    /// Whether the effective document or a candidate of it may differ from those at the revision.
    pub(super) fn may_have_changed_since(&self, id: &ConfigId, since: Revision) -> bool {
        let environment = id.environment_id();
        let is_new = |request: &ChangeRequest| {
            request.rollout.as_ref().is_some_and(|rollout| rollout.revision > since)
        };
        self.has_moved(&self.chain(&environment), id, since, &BTreeSet::new())
            || self.rollouts_in(&environment).any(is_new)
    }

    /// Refuses events that may break a contract, and adds those that suspend contracts or put them in force again.
    pub(crate) fn keep_contracts(
        &self,
        proposal: &Proposal<Command>,
        events: &mut Vec<Event>,
    ) -> Result<(), Rejection> {
        let reached = self.contracts_reached(events);
        if reached.is_empty() {
            return Ok(());
        }

        // A command without verdicts was not checked, for example because the first contract is newer than its check.
        let Command::Contract(ContractCommand::Checked { verdicts, .. }) = &proposal.command else {
            return if planted!(StaleContract) {
                Ok(())
            } else {
                Err(ReviewRefusal::ContractsOutdated.into())
            };
        };

        // What the change overwrites was no input of the check.
        let mut overwritten = BTreeSet::new();
        let mut new_chain = Vec::new();
        for event in events.iter() {
            match event {
                Event::ConfigPut(new) if new.mode != LayerMode::Hide => drop(overwritten.insert(&new.id)),
                Event::EnvironmentDefined(new) => {
                    new_chain.extend(new.base.iter().flat_map(|base| self.chain(&new.id.sibling(base))));
                }
                _ => {}
            }
        }
        let is_outdated = |contract: &&Contract| {
            let config = &contract.id.config;
            let chain = [self.chain(&config.environment_id()), new_chain.clone()].concat();
            contract.revision > verdicts.checked
                || self.has_moved(&chain, config, verdicts.checked, &overwritten)
        };
        if reached.iter().any(is_outdated) && !planted!(StaleContract) {
            return Err(ReviewRefusal::ContractsOutdated.into());
        }

        let starting = self.starting(events);
        let (is_emergency, request) = match review_outcome(events) {
            Some((id, review_outcome)) => {
                (matches!(review_outcome, ReviewOutcome::Emergency { .. }), self.change(id))
            }
            None => (false, starting),
        };
        // The review outcome must stay the last event, so it is taken off here and put back at the end.
        let passed = if review_outcome(events).is_some() { events.pop() } else { None };

        // Only an emergency change or a waiver may break a contract that is in force.
        let mut resumed = Vec::new();
        let mut causes = Vec::new();
        for Contract { id, is_suspended, .. } in &reached {
            match (verdicts.broken.contains(id), is_suspended) {
                (true, false)
                    if is_emergency
                        || request.is_some_and(|request| request.waive.contains(&id.consumer)) =>
                {
                    events.push(Event::Contract(ContractEvent::Suspended(id.clone())));
                    let message = format!(
                        "the contract of {} is suspended: a document does not satisfy it",
                        id.consumer
                    );
                    causes.push(AlertCause::new(
                        AlertKind::ContractSuspended,
                        Some(id.config.environment.clone()),
                        message,
                    ));
                }
                // The proposer let the change pass because it saw the contract suspended, but it is in force now.
                (true, false) => return Err(ReviewRefusal::ContractsOutdated.into()),
                // During a rollout, the stable document still breaks it.
                (false, true) if starting.is_none() => {
                    events.push(Event::Contract(ContractEvent::Resumed(id.clone())));
                    resumed.push(id);
                }
                _ => {}
            }
        }

        // An environment has one alert for all its contracts, which a new suspension keeps open. The contracts are
        // sorted by id, so the causes of one environment are adjacent.
        causes.dedup_by(|later, earlier| later.environment == earlier.environment);
        resumed.retain(|id| {
            causes.iter().all(|cause| cause.environment.as_ref() != Some(&id.config.environment))
        });
        events.extend(self.end_of_suspensions(&resumed));
        self.add_alerts(events, &reached[0].id.config.project, &crate::Actor::System, causes);
        events.extend(passed);
        Ok(())
    }

    /// The events that resolve the alerts of environments in which no contract but these is suspended.
    pub(super) fn end_of_suspensions(&self, ended: &[&ContractId]) -> Vec<Event> {
        let environments: BTreeSet<_> = ended.iter().map(|id| id.config.environment_id()).collect();
        let is_clear = |id: &&EnvironmentId| {
            self.contracts_in(id).all(|contract| !contract.is_suspended || ended.contains(&&contract.id))
        };
        environments
            .iter()
            .filter(is_clear)
            .flat_map(|id| self.resolve_alerts_in(id, AlertKind::ContractSuspended))
            .collect()
    }
}
