//! The table of contracts.

use crate::RelatedList;
use crate::{
    ConfigId, ConfigKey, ConsumerName, Contract, ContractId, EnvironmentId, EnvironmentName, ProjectName,
    State,
};

impl State {
    pub fn contract(&self, id: &ContractId) -> Option<&Contract> {
        self.contracts.get(id)
    }

    /// The contracts of all projects, sorted by id.
    pub fn all_contracts(&self) -> impl Iterator<Item = &Contract> {
        self.contracts.values()
    }

    fn contracts_from(&self, config: ConfigId) -> impl Iterator<Item = &Contract> {
        let consumer = ConsumerName::parse("0").expect("a digit is a name");
        self.contracts.range(ContractId { config, consumer }..).map(|(_, contract)| contract)
    }

    /// The contracts of a config, sorted by consumer.
    pub fn contracts_of(&self, id: &ConfigId) -> impl Iterator<Item = &Contract> + use<'_> {
        let id = id.clone();
        self.contracts_from(id.clone()).take_while(move |contract| contract.id.config == id)
    }

    /// The contracts of an environment, sorted by key.
    pub fn contracts_in(&self, id: &EnvironmentId) -> impl Iterator<Item = &Contract> + use<'_> {
        let id = id.clone();
        self.contracts_from(id.config(&ConfigKey::min()))
            .take_while(move |contract| contract.id.config.environment_id() == id)
    }

    /// The contracts of the bases that also hold in the environment, the nearest base first.
    pub fn inherited_contracts(&self, id: &EnvironmentId) -> Vec<&Contract> {
        let chain = self.chain(id);
        let below = chain.iter().skip(1).flat_map(|base| self.contracts_in(base));
        below.filter(|contract| self.is_inherited(contract.is_permanent)).collect()
    }

    /// The configs whose effective documents a contract of this config checks. The documents of an abstract environment
    /// may be incomplete, so it is left out unless it has no other heirs.
    pub fn configs_under_contract(&self, id: &ConfigId, is_permanent: bool) -> Vec<ConfigId> {
        let mut environments = if self.is_inherited(is_permanent) {
            self.subtree(&id.environment_id())
        } else {
            RelatedList::new()
        };
        environments.retain(|environment| !self.is_abstract(environment));
        if environments.is_empty() {
            return vec![id.clone()];
        }
        environments.iter().map(|environment| environment.config(&id.key)).collect()
    }

    /// A contract that lasts only while instances use it speaks for the instances of its own environment.
    pub(super) fn is_inherited(&self, is_permanent: bool) -> bool {
        is_permanent && self.era().inherits_contracts()
    }

    /// The contracts of all environments of a project.
    pub fn project_contracts(&self, project: &ProjectName) -> impl Iterator<Item = &Contract> + use<'_> {
        let first = EnvironmentId { project: project.clone(), name: EnvironmentName::min() };
        self.contracts_from(first.config(&ConfigKey::min()))
            .take_while(move |contract| contract.id.config.project == first.project)
    }

    pub fn has_contracts(&self, project: &ProjectName) -> bool {
        !self.contracts.is_empty() && self.project_contracts(project).next().is_some()
    }

    /// The numbers of contracts that are in force, and that are suspended.
    pub fn contract_counts(&self) -> (u64, u64) {
        let suspended = self.all_contracts().filter(|contract| contract.is_suspended).count();
        ((self.contracts.len() - suspended) as u64, suspended as u64)
    }
}
