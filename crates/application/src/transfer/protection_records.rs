//! The records of contracts and policies, and the lists of those that an export or an import has not reached yet.

use crate::checks::contract_schema;
use crate::error::Error;
use crate::ports::View;
use domain::{ConfigKey, ConsumerName, Content, ContractId, EnvironmentName, PolicyRules, ProjectName};
use std::collections::VecDeque;

/// What protects the configs of a project.
#[derive(Clone, Debug)]
pub enum ProtectionRecord {
    Contract(ContractRecord),
    Policy(Box<PolicyRecord>),
}

#[derive(Clone, Debug)]
pub struct ContractRecord {
    pub environment: EnvironmentName,
    pub key: ConfigKey,
    pub consumer: ConsumerName,
    pub schema: Content,
    pub is_permanent: bool,
    /// Whether the exported document breaks it.
    pub is_suspended: bool,
}

#[derive(Clone, Debug)]
pub struct PolicyRecord {
    pub environment: EnvironmentName,
    pub rules: PolicyRules,
}

/// The contracts and policies that an export has not written yet.
#[derive(Debug, Default)]
pub(super) struct UnwrittenProtections {
    contracts: VecDeque<ContractId>,
    policies: VecDeque<PolicyRecord>,
}

impl UnwrittenProtections {
    pub(super) fn of(view: &View, project: &ProjectName) -> Self {
        let state = &view.state;
        // An environment gets a protection by name again when it is created.
        let policies = state.policies(project).filter(|policy| !policy.is_by_name).map(|policy| {
            let mut rules = policy.rules.clone();
            rules.automatic = Some(rules.is_automatic());
            if let Some(after) = &mut rules.after {
                after.retain(|name| state.environment(&policy.id.sibling(name)).is_some());
            }
            PolicyRecord { environment: policy.id.name.clone(), rules }
        });
        let contracts = state.project_contracts(project).map(|contract| contract.id.clone());
        Self { contracts: contracts.collect(), policies: policies.collect() }
    }

    pub(super) fn next(&mut self, view: &View) -> Result<Option<ProtectionRecord>, Error> {
        let Some(id) = self.contracts.pop_front() else {
            return Ok(self.policies.pop_front().map(Box::new).map(ProtectionRecord::Policy));
        };
        let contract = view.state.contract(&id).ok_or(Error::Contended)?;
        Ok(Some(ProtectionRecord::Contract(ContractRecord {
            schema: contract_schema(view, contract)?,
            is_permanent: contract.is_permanent,
            is_suspended: contract.is_suspended,
            environment: id.config.environment,
            key: id.config.key,
            consumer: id.consumer,
        })))
    }
}

/// The contracts and policies that the project lacks, each with its line.
#[derive(Debug, Default)]
pub(super) struct MissingProtections {
    pub(super) records: Vec<(u64, ProtectionRecord)>,
    pub(super) bytes: usize,
}
