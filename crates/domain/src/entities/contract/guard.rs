//! The rule that no change reaches a contract unchecked. Like the gate, it examines the events of every command. The
//! proposer validates the documents; the state knows whether that result still holds, and who may break a contract.

use super::commands::ContractCommand;
use super::events::ContractEvent;
use crate::RelatedList;
use crate::entities::change::review_outcome;
use crate::planted::planted;
use crate::{
    AlertCause, AlertKind, ChangeRequest, Command, ConfigId, Contract, ContractId, Environment,
    EnvironmentId, Event, LayerMode, NewEnvironmentVersion, Proposal, Rejection, ReviewOutcome,
    ReviewRefusal, Revision, RolloutStep, State,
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
            let of_key = |environment: &EnvironmentId| self.contracts_of(&environment.config(&id.key));
            let above = self.subtree(&id.environment_id());
            let chain = self.chain(&id.environment_id());
            let inherited = chain
                .iter()
                .skip(1)
                .flat_map(of_key)
                .filter(|contract| self.is_inherited(contract.is_permanent));
            above.iter().flat_map(of_key).chain(inherited).collect::<Vec<_>>()
        };
        let reached = events.iter().flat_map(|event| match event {
            Event::ConfigPut(new) => of_layer(&new.id),
            Event::ConfigDeleted(gone) => of_layer(&gone.id),
            Event::EnvironmentDefined(new) => self.contracts_of_definition(new),
            _ => Vec::new(),
        });

        // The start of a rollout writes no config, but consumers will read its candidates.
        let candidates =
            self.starting(events).into_iter().flat_map(ChangeRequest::changed_layers).flat_map(of_layer);
        let reached: BTreeMap<_, _> =
            reached.chain(candidates).map(|contract| (&contract.id, contract)).collect();
        reached.into_values().collect()
    }

    /// The contracts that get other documents to check if an environment is created, gets another base, or stops being
    /// abstract.
    fn contracts_of_definition(&self, new: &NewEnvironmentVersion) -> Vec<&Contract> {
        let old = self.environment(&new.id);
        let is_rebased = old.is_some_and(|old| old.base() != new.base.as_ref());
        let is_checked_anew =
            self.era().inherits_contracts() && !new.is_abstract && old.is_none_or(Environment::is_abstract);
        if !is_rebased && !is_checked_anew {
            return Vec::new();
        }

        let contracts_in = |environment: &EnvironmentId| self.contracts_in(environment);
        let above = self.subtree(&new.id);
        let below: Vec<_> = new.base.iter().flat_map(|base| self.chain(&new.id.sibling(base))).collect();
        let inherited =
            below.iter().flat_map(contracts_in).filter(|contract| self.is_inherited(contract.is_permanent));
        above.iter().flat_map(contracts_in).chain(inherited).collect()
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

    /// The environments whose layers make the documents that a contract of this config checks.
    fn sources_of(&self, id: &ConfigId, is_permanent: bool) -> RelatedList<EnvironmentId> {
        let environment = id.environment_id();
        if self.is_inherited(is_permanent) { self.near(&environment) } else { self.chain(&environment) }
    }

    /// Whether the documents under a contract, or their candidates, may differ from those at the revision.
    pub(super) fn may_have_changed_since(&self, id: &ConfigId, is_permanent: bool, since: Revision) -> bool {
        let is_new = |request: &ChangeRequest| {
            request.rollout.as_ref().is_some_and(|rollout| rollout.revision > since)
        };
        let has_new_candidate = |config: &ConfigId| {
            let environment = config.environment_id();
            self.rollouts_in(&environment).any(is_new)
        };
        self.has_moved(&self.sources_of(id, is_permanent), id, since, &BTreeSet::new())
            || self.configs_under_contract(id, is_permanent).iter().any(has_new_candidate)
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
            let chain = [&self.sources_of(config, contract.is_permanent)[..], &new_chain].concat();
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
