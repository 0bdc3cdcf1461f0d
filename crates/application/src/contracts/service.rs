//! Use cases for contracts.

use crate::candidates::Candidates;
use crate::checks::{ContractChecks, absence_violation, contract_schema};
use crate::commit::{ChangeResult, CommitMode, Committer};
use crate::error::Error;
use crate::fleet::FleetTable;
use crate::layers::present;
use crate::ports::{Freshness, SchemaWarnings, Validator, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::{AtRevision, RequestContext};
use crate::secrets::SecretValues;
use crate::write::{Attempts, Writer};
use domain::{
    Command, ConfigKey, Content, Contract, ContractCommand, ContractId, ContractRegistration, EnvironmentId,
    Permission, Receipt, Resource, ReviewRefusal,
};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct Contracts {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) writer: Arc<Writer>,
    pub(crate) checks: Arc<ContractChecks>,
    pub(crate) candidates: Arc<Candidates>,
    pub(crate) secrets: Arc<SecretValues>,
    /// Tells which contracts still have an instance.
    pub(crate) fleet: Arc<FleetTable>,
}

impl Contracts {
    /// Registers a contract that the present document and its candidates satisfy. The config need not exist. Writes
    /// nothing if the same contract is in force.
    pub async fn register(
        &self,
        ctx: &RequestContext,
        id: ContractId,
        schema: Content,
        is_permanent: bool,
    ) -> Result<ChangeResult<Contract>, Error> {
        let attempt = || async {
            let resource = Resource::Config(&id.config);
            let view = self
                .replica
                .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::ContractWrite, resource)
                .await?;
            ctx.require(&view, Permission::DocumentRead, resource, self.replica.now())?;
            require_environment(&view, &id.config.environment_id())?;

            if let Some(earlier) = self.writer.replayed_in(ctx, &view).await? {
                return earlier.changed();
            }

            let is_same = |old: &&Contract| {
                (old.digest, old.is_permanent, old.is_suspended) == (schema.digest(), is_permanent, false)
            };
            // A request with an idempotency key is committed anyway, so that its response is stored for retries.
            let is_plain_write = !ctx.dry_run && ctx.idempotency.is_none();
            if let Some(same) = view.state.contract(&id).filter(is_same)
                && is_plain_write
            {
                return Ok(ChangeResult::new(
                    Receipt::Contract(Box::new(same.clone())),
                    view.state.revision(),
                    CommitMode::Committed,
                ));
            }

            let validator = self.checks.compile_contract(&view, &id, &schema).await?;
            self.require_satisfied(ctx, &view, &id, is_permanent, &*validator).await?;
            let new = ContractRegistration {
                id: id.clone(),
                schema: schema.clone(),
                is_permanent,
                checked: view.state.revision(),
            };
            self.committer.commit(ctx, Command::Contract(ContractCommand::Register(new))).await
        };

        // `Attempts` itself retries if `decide` finds that the config has changed since the check.
        Attempts::repeat(&self.writer, ctx, attempt, |_| false).await?.map(|receipt| match receipt {
            Receipt::Contract(contract) => Ok(*contract),
            _ => Err(Error::unexpected_receipt()),
        })
    }

    /// The keywords of a contract's schema that check nothing. For a caller who has just registered it.
    pub async fn warnings(&self, id: &ContractId, schema: &Content) -> Result<SchemaWarnings, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        Ok(self.checks.compile_contract(&view, id, schema).await?.warnings())
    }

    /// Fails unless the documents under the contract satisfy the validator. The result would reveal something of an
    /// inheriting config that the caller may not read, so it is left out, and `decide` refuses the contract.
    pub(super) async fn require_satisfied(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ContractId,
        is_permanent: bool,
        validator: &dyn Validator,
    ) -> Result<(), Error> {
        for config in view.state.configs_under_contract(&id.config, is_permanent) {
            if ctx
                .require(view, Permission::DocumentRead, Resource::Config(&config), self.replica.now())
                .is_ok()
            {
                let id = ContractId { config, consumer: id.consumer.clone() };
                self.require_satisfied_in(ctx, view, &id, validator).await?;
            }
        }
        Ok(())
    }

    /// Fails unless every document that is served for the config satisfies the validator.
    async fn require_satisfied_in(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ContractId,
        validator: &dyn Validator,
    ) -> Result<(), Error> {
        let config = &id.config;
        let environment = id.config.environment_id();
        let mut served = vec![(present(view, config, self.replica.merger(ctx)).await?, None)];
        let requests: Vec<_> = view.state.rollouts_in(&environment).collect();
        for request in requests {
            let candidate = self.candidates.candidate(ctx, view, request).await?;
            if candidate.keys.get(&config.environment).is_some_and(|keys| keys.contains(&config.key)) {
                served.push((candidate.config(ctx, view, config).await?, Some(candidate.number)));
            }
        }

        for (resolved, candidate) in served {
            let violations = match resolved.and_then(|resolved| resolved.config.content) {
                Some(document) => {
                    // The caller chooses the schema, and could use it to test guesses of a secret.
                    self.secrets.require_secrets(ctx, view, document.has_secrets().then_some(config))?;
                    self.secrets.stored_violations(ctx, view, config, &document, validator).await?
                }
                // A config that does not exist yet breaks no contract, but a candidate that lacks it does.
                None => candidate.map(|_| absence_violation()).into_iter().collect(),
            };
            if !violations.is_empty() {
                return Err(self.checks.violated(ctx, view, id, violations, candidate));
            }
        }
        Ok(())
    }

    pub async fn delete(&self, ctx: &RequestContext, id: ContractId) -> Result<ChangeResult<()>, Error> {
        Ok(self
            .committer
            .commit(ctx, Command::Contract(ContractCommand::Delete { id, expected: None }))
            .await?
            .done())
    }

    /// A contract with its schema: that of the environment, or else the nearest inherited one.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        id: &ContractId,
        freshness: Freshness,
    ) -> Result<AtRevision<(Contract, Content)>, Error> {
        let view = self
            .replica
            .authorized_view(ctx, freshness, Permission::DocumentRead, Resource::Config(&id.config))
            .await?;
        require_environment(&view, &id.config.environment_id())?;
        let missing = || Error::Rejected(ReviewRefusal::NoContract(id.consumer.clone()).into());
        let inherited = || {
            let mut all = view.state.inherited_contracts(&id.config.environment_id()).into_iter();
            all.find(|contract| {
                contract.id.config.key == id.config.key && contract.id.consumer == id.consumer
            })
        };
        let contract = view.state.contract(id).or_else(inherited).ok_or_else(missing)?;
        Ok(AtRevision::new((contract.clone(), contract_schema(&view, contract)?), &view))
    }

    /// The contracts of one key, or of all configs of the environment that the caller may read, with the inherited
    /// ones.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        key: Option<&ConfigKey>,
        freshness: Freshness,
    ) -> Result<AtRevision<Vec<Contract>>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        let reads =
            |id: &domain::ConfigId| ctx.require(&view, Permission::DocumentRead, Resource::Config(id), now);
        match key {
            Some(key) => reads(&environment.config(key))?,
            None => ctx
                .require(&view, Permission::DocumentRead, Resource::Configs(environment, ""), now)
                .or_else(|_| {
                    ctx.require(&view, Permission::EnvironmentRead, Resource::Environment(environment), now)
                })?,
        }
        require_environment(&view, environment)?;

        let is_wanted = |contract: &&Contract| {
            let own = &contract.id.config.key;
            key.is_none_or(|key| own == key) && reads(&environment.config(own)).is_ok()
        };
        let all = view.state.contracts_in(environment).chain(view.state.inherited_contracts(environment));
        let mut contracts: Vec<_> = all.filter(is_wanted).cloned().collect();
        contracts.sort_by_key(|contract| (contract.id.config.key.clone(), contract.id.consumer.clone()));
        Ok(AtRevision::new(contracts, &view))
    }
}
