//! The job that retires contracts without a live instance, and puts suspended ones in force again when the rollout that
//! broke them is aborted. Every node watches the instances, so that a new leader knows how long a consumer has been away.

use super::service::Contracts;
use crate::error::Error;
use crate::fleet::LOST_AFTER;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::{Freshness, View};
use crate::request::RequestContext;
use async_trait::async_trait;
use domain::{Command, Contract, ContractCommand, ContractId, Rejection, Revision, State};
use std::collections::BTreeMap;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(1);
/// How often the instances of the contracts are looked up.
const SWEEP_INTERVAL: Duration = Duration::from_secs(30);
/// A contract is retired after this long without a live instance.
const RETIRED_AFTER: Duration = Duration::from_hours(24);

struct ContractJob {
    own: Contracts,
    /// For each contract: the revision of its registration, and the uptime at which it last had a live instance.
    seen: BTreeMap<ContractId, (Revision, Duration)>,
    swept: Duration,
    /// For each suspended contract that was found broken: the last step of a rollout in its environment then.
    tried: BTreeMap<ContractId, Revision>,
}

impl Contracts {
    pub fn job(&self) -> Box<dyn Job> {
        Box::new(ContractJob {
            own: self.clone(),
            seen: BTreeMap::new(),
            swept: Duration::ZERO,
            tried: BTreeMap::new(),
        })
    }
}

impl ContractJob {
    /// The suspended contracts whose documents may have changed without a write.
    fn untried<'a>(&self, state: &'a State) -> Vec<&'a Contract> {
        let has_news = |contract: &Contract| {
            let mark = last_step(state, contract);
            mark > contract.revision && self.tried.get(&contract.id) != Some(&mark)
        };
        state.all_contracts().filter(|contract| contract.is_suspended && has_news(contract)).collect()
    }

    /// Notes which contracts have a live instance, and returns those to retire.
    fn sweep<'a>(&mut self, state: &'a State, time: JobTime) -> Vec<&'a Contract> {
        let mut before = std::mem::take(&mut self.seen);
        let mut live = None;
        let mut unused = Vec::new();
        for contract in state.all_contracts().filter(|contract| !contract.is_permanent) {
            let id = &contract.id;
            let environment = contract.id.config.environment_id();
            // Neighbouring contracts of one environment share one look at its instances.
            live.take_if(|(loaded, _)| *loaded != environment);
            let (_, instances) = live
                .get_or_insert_with(|| (environment.clone(), self.own.fleet.instances(state, &environment)));
            let is_used = instances.iter().filter(|instance| instance.silent < LOST_AFTER).any(|instance| {
                let consumers = &instance.report.consumers;
                instance.report.reads.covers(&id.config.key)
                    && (consumers.is_empty() || consumers.contains(&id.consumer))
            });

            // The time without an instance starts again when the contract is used or registered anew.
            let earlier =
                before.remove(id).filter(|(revision, _)| *revision == contract.revision && !is_used);
            let since = earlier.map_or(time.uptime, |(_, since)| since);
            unused.extend(time.left(since, RETIRED_AFTER).is_zero().then_some(contract));
            self.seen.insert(id.clone(), (contract.revision, since));
        }

        self.swept = time.uptime;
        unused
    }

    async fn resume(&self, ctx: &RequestContext, view: &View, contract: &Contract) -> Result<(), Error> {
        let id = contract.id.clone();
        let checked = view.state.revision();
        let configs = view.state.configs_under_contract(&id.config, contract.is_permanent);
        if configs.iter().any(|config| view.state.stack(config).exists()) {
            let validator = self.own.checks.validator_of(view, contract).await?;
            self.own.require_satisfied(ctx, view, &id, contract.is_permanent, &*validator).await?;
            self.own
                .committer
                .commit(ctx, Command::Contract(ContractCommand::Resume { id, checked }))
                .await?;
        }
        Ok(())
    }
}

/// The last step of a rollout in an environment in which the contract holds.
fn last_step(state: &State, contract: &Contract) -> Revision {
    let configs = state.configs_under_contract(&contract.id.config, contract.is_permanent);
    configs.iter().map(|config| state.rollout_mark(&config.environment_id())).max().unwrap_or_default()
}

#[async_trait]
impl Job for ContractJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "contracts",
            failure: "contracts not retired or resumed",
            is_of_leader: false,
            interval: INTERVAL,
        }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        let state = self.own.replica.view(Freshness::STALE).await.ok()?.state;

        state.all_contracts().next()?;
        let has_work = time.term.is_some() && !state.header().read_only && !self.untried(&state).is_empty();
        Some(if has_work {
            INTERVAL.saturating_sub(time.rested)
        } else {
            time.left(self.swept, SWEEP_INTERVAL)
        })
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let view = self.own.replica.view(Freshness::STALE).await?;
            let ctx = self.own.replica.system_context();
            let state = &view.state;

            // Followers sweep too, so that a new leader does not begin the wait for a retirement again.
            let unused = if time.left(self.swept, SWEEP_INTERVAL).is_zero() {
                self.sweep(state, time)
            } else {
                Vec::new()
            };
            if time.term.is_none() || state.header().read_only {
                return Ok(None);
            }

            self.tried.retain(|id, _| state.contract(id).is_some_and(|contract| contract.is_suspended));
            let mut failure = None;
            for contract in self.untried(state) {
                match self.resume(&ctx, &view, contract).await {
                    Ok(()) | Err(Error::ContractViolated(_) | Error::CheckTooExpensive { .. }) => {
                        self.tried.insert(contract.id.clone(), last_step(state, contract));
                    }
                    // Something has changed since the view.
                    Err(Error::Rejected(Rejection::Review(_))) => {}
                    Err(error) => failure = Some(error),
                }
            }

            for Contract { id, revision, .. } in &unused {
                // The precondition spares a contract that was registered again after the view.
                let retire = ContractCommand::Delete { id: id.clone(), expected: Some(*revision) };
                failure = self.own.committer.commit(&ctx, Command::Contract(retire)).await.err().or(failure);
            }

            let done = (!unused.is_empty()).then(|| format!("contracts retired: {}", unused.len()));
            failure.map_or(Ok(done), |error| Err(error.into()))
        })
    }
}
