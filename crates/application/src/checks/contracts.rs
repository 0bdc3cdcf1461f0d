//! Validates a change against the contracts that it reaches. Every write passes here, and `decide` refuses a command
//! that has not.

use super::contract_cache::ContractCache;
use crate::commit::{PlannedArchive, ScheduledView, apply_to_copy};
use crate::debug::debug_by_name;
use crate::error::{ContractViolation, Error};
use crate::layers::{MergeCache, Merger, present};
use crate::ports::{Clock, Freshness, SchemaEngine, Validator, View, Violation};
use crate::replica::LocalReplica;
use crate::request::{ChangeRoute, RequestContext};
use crate::secrets::SecretValues;
use domain::{
    Command, Commit, ConfigId, ConsumerName, Content, Contract, ContractCommand, ContractId, ContractResult,
    ContractVerdicts, Permission, Proposal, Resource, SchemaId, SchemaName, State,
};
use std::sync::Arc;

pub(crate) struct ContractChecks {
    engine: Arc<dyn SchemaEngine>,
    secrets: Arc<SecretValues>,
    clock: Arc<dyn Clock>,
    compiled: ContractCache,
}

debug_by_name!(ContractChecks);

impl ContractChecks {
    pub(crate) fn new(
        engine: Arc<dyn SchemaEngine>,
        secrets: Arc<SecretValues>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { engine, secrets, clock, compiled: ContractCache::default() }
    }

    /// The verdicts for `decide`; `None` if the proposal reaches no contract. Fails as [`Self::results`] does.
    pub(crate) async fn verdicts(
        &self,
        ctx: &RequestContext,
        replica: &LocalReplica,
        proposal: &Arc<Proposal<Command>>,
    ) -> Result<Option<ContractVerdicts>, Error> {
        // A stale view is enough to accept, because `decide` knows what has changed since.
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            let view = replica.view(freshness).await?;
            let view = ScheduledView::of(ctx, view, &proposal.command.layers(), proposal.at).await?.view;
            let (after, applied) = apply_to_copy(ctx, &view, proposal, ctx.route.authority()).await?;
            let Some(committed) = applied.committed else { continue };

            // A violation ends the request without `decide`, so a linearizable view must confirm it.
            let results = match self.results(ctx, &view, &after, &committed).await {
                Err(Error::ContractViolated(_)) if freshness == Freshness::STALE => continue,
                results => results?,
            };
            if results.is_empty() {
                break;
            }
            let broken =
                results.into_iter().filter(|result| !result.is_satisfied).map(|result| result.id).collect();
            return Ok(Some(ContractVerdicts { checked: view.state.revision(), broken }));
        }
        Ok(None)
    }

    /// The results of the contracts that a previewed change reaches. Fails if it breaks one that its route may not break.
    pub(crate) async fn results(
        &self,
        ctx: &RequestContext,
        view: &View,
        after: &State,
        committed: &Commit,
    ) -> Result<Vec<ContractResult>, Error> {
        let reached = view.state.contracts_reached(&committed.events);
        let mut results = Vec::new();
        if reached.is_empty() {
            return Ok(results);
        }

        // The new versions are not committed, so their merges must stay out of the cache of the node.
        let archive = Arc::new(PlannedArchive::with_configs(view.archive.clone(), committed));
        let after = View { state: Arc::new(after.clone()), archive, stale_for_ms: None };
        let cache = Arc::default();

        for contract in reached {
            if after.state.environment(&contract.id.config.environment_id()).is_some() {
                let is_satisfied = self.result(ctx, view, &after, contract, &cache).await?;
                results.push(ContractResult { id: contract.id.clone(), is_satisfied });
            }
        }
        Ok(results)
    }

    /// Whether the changed documents satisfy a contract. A suspended one is in force again only if all its documents do.
    async fn result(
        &self,
        ctx: &RequestContext,
        before: &View,
        after: &View,
        contract: &Contract,
        cache: &Arc<MergeCache>,
    ) -> Result<bool, Error> {
        let Contract { id, is_permanent, is_suspended, .. } = contract;
        let checked = before.state.configs_under_contract(&id.config, *is_permanent);
        let configs = after.state.configs_under_contract(&id.config, *is_permanent);
        let has_heirs = configs != std::slice::from_ref(&id.config);

        let mut is_satisfied = true;
        for config in &configs {
            let is_same = before.state.stack(config).layers == after.state.stack(config).layers;
            if has_heirs && is_same && !is_suspended && checked.contains(config) {
                continue;
            }
            let violations = match self.violations(ctx, after, contract, config, cache).await? {
                Some(violations) => violations,
                None if (*is_suspended && !has_heirs) || before.state.stack(config).exists() => {
                    vec![absence_violation()]
                }
                None => Vec::new(),
            };
            if violations.is_empty() {
                continue;
            }

            let earlier =
                if has_heirs { self.violations(ctx, before, contract, config, cache).await? } else { None };
            // An heir may have broken the contract since before it was inherited. That must not bar its kill or rollback.
            let was_broken = earlier.as_ref().is_some_and(|old| !old.is_empty());
            if was_broken && !is_suspended && checked.contains(config) {
                continue;
            }

            // A waiver in one environment does not end the contract in the others.
            is_satisfied = false;
            let is_in_force = !is_suspended || earlier.is_some_and(|old| old.is_empty());
            if is_in_force && !may_break(ctx, &before.state, &id.consumer) {
                let broken = ContractId { config: config.clone(), consumer: id.consumer.clone() };
                return Err(self.violated(ctx, before, &broken, violations, None));
            }
        }
        Ok(is_satisfied)
    }

    /// `None` if the config does not exist.
    async fn violations(
        &self,
        ctx: &RequestContext,
        view: &View,
        contract: &Contract,
        config: &ConfigId,
        cache: &Arc<MergeCache>,
    ) -> Result<Option<Vec<Violation>>, Error> {
        let resolved = present(view, config, Merger { cache, ctx }).await?;
        let Some(document) = resolved.and_then(|resolved| resolved.config.content) else { return Ok(None) };
        let validator = self.validator_of(view, contract).await?;
        Ok(Some(self.secrets.stored_violations(ctx, view, config, &document, &*validator).await?))
    }

    /// The refusal. Violations quote the document and the schema, so they need the right to read the config.
    pub(crate) fn violated(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ContractId,
        violations: Vec<Violation>,
        candidate: Option<u64>,
    ) -> Error {
        let may_read = ctx
            .require(view, Permission::DocumentRead, Resource::Config(&id.config), self.clock.now())
            .is_ok();
        let (config, violations) =
            if may_read { (Some(id.config.clone()), violations) } else { (None, Vec::new()) };
        Error::ContractViolated(Box::new(ContractViolation {
            consumer: id.consumer.clone(),
            config,
            candidate,
            violations,
        }))
    }

    pub(crate) async fn validator_of(
        &self,
        view: &View,
        contract: &Contract,
    ) -> Result<Arc<dyn Validator>, Error> {
        match self.compiled.get(&contract.id.config.project, &contract.digest) {
            Some(compiled) => Ok(compiled),
            None => self.compile_contract(view, &contract.id, &contract_schema(view, contract)?).await,
        }
    }

    pub(crate) async fn compile_contract(
        &self,
        view: &View,
        id: &ContractId,
        schema: &Content,
    ) -> Result<Arc<dyn Validator>, Error> {
        let project = &id.config.project;
        let digest = schema.digest();
        if let Some(compiled) = self.compiled.get(project, &digest) {
            return Ok(compiled);
        }
        let name = SchemaName::parse(id.consumer.as_str()).map_err(|error| Error::Internal(error.into()))?;
        // Without schemas in the view, a reference to one fails, and quotes nothing of it.
        let alone = View { state: Arc::default(), ..view.clone() };
        let compiled =
            self.engine.compile(&SchemaId { project: project.clone(), name }, schema, &alone).await?;
        self.compiled.keep(project, digest, compiled.validator.clone());
        Ok(compiled.validator)
    }
}

/// Whether the command may reach a contract, as far as this node knows.
pub(crate) async fn may_reach_contracts(replica: &LocalReplica, command: &Command) -> Result<bool, Error> {
    let is_of_documents =
        command.writes_documents() || matches!(command.unlayered(), Command::DefineEnvironment(_));
    let Some(project) = command.properties().project.filter(|_| is_of_documents) else {
        return Ok(false);
    };
    Ok(replica.view(Freshness::STALE).await?.state.has_contracts(project))
}

pub(crate) fn contract_schema(view: &View, contract: &Contract) -> Result<Content, Error> {
    match view.archive.change_body(&contract.body())?.map(|body| body.command) {
        Some(Command::Contract(ContractCommand::Register(stored))) => Ok(stored.schema),
        // The contract was replaced or deleted after the view was taken.
        _ => Err(Error::Rejected(domain::ReviewRefusal::ContractsOutdated.into())),
    }
}

pub(crate) fn absence_violation() -> Violation {
    let message = "the config would not exist".to_owned();
    Violation { pointer: String::new(), schema_pointer: String::new(), keyword: "exists".to_owned(), message }
}

fn may_break(ctx: &RequestContext, state: &State, consumer: &ConsumerName) -> bool {
    match &ctx.route {
        ChangeRoute::Direct | ChangeRoute::Undo(_) => false,
        ChangeRoute::Emergency(_) => true,
        ChangeRoute::Propose(terms) => terms.waive.contains(consumer),
        ChangeRoute::Apply(id)
        | ChangeRoute::Finish(id, ..)
        | ChangeRoute::Review(id)
        | ChangeRoute::Rebase(id) => state.change(id).is_some_and(|request| request.waive.contains(consumer)),
    }
}
