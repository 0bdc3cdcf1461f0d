//! The commands of contracts.

use super::events::ContractEvent;
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::limits::{CONTRACTS_PER_CONFIG_MAX, CONTRACTS_PER_PROJECT_MAX};
use crate::{
    ChangeBody, Command, CommandProperties, CommandWeight, Content, Contract, ContractId, ContractVerdicts,
    Event, Limit, Permission, Rejection, Resource, ReviewRefusal, Revision,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ContractCommand {
    Register(ContractRegistration),
    /// With `expected`, only if that is still the revision of its registration.
    Delete {
        id: ContractId,
        expected: Option<Revision>,
    },
    /// Puts a suspended contract in force: at the revision `checked`, the document and its candidates satisfied it.
    /// System actor only.
    Resume {
        id: ContractId,
        checked: Revision,
    },
    /// Wraps a change that reaches contracts. It is the outermost wrapper.
    Checked {
        verdicts: ContractVerdicts,
        command: Box<Command>,
    },
}

/// A contract that the document and its candidates satisfied at the revision `checked`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ContractRegistration {
    pub id: ContractId,
    pub schema: Content,
    pub is_permanent: bool,
    pub checked: Revision,
}

impl<'a> EntityCommand<'a> for &'a ContractCommand {
    fn properties(&self) -> CommandProperties<'a> {
        let (id, weight) = match *self {
            ContractCommand::Register(new) => {
                (&new.id, CommandWeight::Grows { content_bytes: new.schema.as_str().len() })
            }
            ContractCommand::Delete { id, .. } | ContractCommand::Resume { id, .. } => {
                (id, CommandWeight::Steady)
            }
            ContractCommand::Checked { command, .. } => return command.properties(),
        };
        CommandProperties::new(Some(&id.config.project), weight)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let state = decision.state;
        let existing = |id: &ContractId| {
            state.contract(id).ok_or_else(|| ReviewRefusal::NoContract(id.consumer.clone()))
        };
        let (event, id) = match *self {
            ContractCommand::Checked { command, .. } => return decision.events(command),
            ContractCommand::Register(new) => (decision.register(new)?, &new.id),
            ContractCommand::Delete { id, expected } => {
                decision.require(Permission::ContractWrite, Resource::Config(&id.config))?;
                decision.existing_environment(&id.config.environment_id())?;
                let contract = existing(id)?;
                if expected.is_some_and(|expected| expected != contract.revision) {
                    return Err(ReviewRefusal::ContractsOutdated.into());
                }
                (contract.deleted(), id)
            }
            ContractCommand::Resume { id, checked } => {
                decision.require_system()?;
                let contract = existing(id)?;
                if contract.revision > *checked
                    || state.may_have_changed_since(&id.config, contract.is_permanent, *checked)
                {
                    return Err(ReviewRefusal::ContractsOutdated.into());
                }
                (Event::Contract(ContractEvent::Resumed(id.clone())), id)
            }
        };
        Ok([event].into_iter().chain(state.end_of_suspensions(&[id])).collect())
    }
}

impl Decision<'_> {
    fn register(&self, new: &ContractRegistration) -> Result<Event, Rejection> {
        let state = self.state;
        let config = &new.id.config;
        self.require(Permission::ContractWrite, Resource::Config(config))?;
        // Whether a schema is accepted reveals something about the document, and about its secrets.
        self.require(Permission::DocumentRead, Resource::Config(config))?;
        self.existing_environment(&config.environment_id())?;
        let checked = state.configs_under_contract(config, new.is_permanent);
        // So does each later refusal of a change, about the documents of the heirs.
        for heir in &checked {
            self.require(Permission::DocumentRead, Resource::Config(heir))?;
        }
        self.require_secrets(checked.iter().filter(|checked| state.is_marked(checked)))?;

        let replaced = state.contract(&new.id).map(Contract::body);
        if replaced.is_none() {
            within(Limit::ContractsPerConfig, state.contracts_of(config).count(), CONTRACTS_PER_CONFIG_MAX)?;
            within(
                Limit::Contracts,
                state.project_contracts(&config.project).count(),
                CONTRACTS_PER_PROJECT_MAX,
            )?;
        }

        // A write since the check did not know this contract, and the check did not know that write.
        if state.may_have_changed_since(config, new.is_permanent, new.checked) {
            return Err(ReviewRefusal::ContractsOutdated.into());
        }

        let contract = Contract {
            id: new.id.clone(),
            digest: new.schema.digest(),
            bytes: new.schema.as_str().len() as u64,
            is_permanent: new.is_permanent,
            is_suspended: false,
            revision: state.revision().next(),
            updated_at: state.time_of(self.proposal.at),
            updated_by: self.proposal.actor.clone(),
        };
        let body = ChangeBody {
            id: contract.body(),
            command: Command::Contract(ContractCommand::Register(new.clone())),
        };
        Ok(Event::Contract(ContractEvent::Registered {
            contract: Box::new(contract),
            body: Box::new(body),
            replaced,
        }))
    }
}
