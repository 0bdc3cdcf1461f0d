//! The contracts and policies of an export. An import adds them after all else, because they would govern its own
//! changes. It never changes or deletes those that the project has.

use super::import::Import;
use super::protection_records::{ContractRecord, ProtectionRecord};
use crate::commit::{ChangeWarning, WarningCode, add_warnings};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::write::WriteOutcome;
use domain::{
    ContractId, EffectAction, EnvironmentId, EnvironmentName, Permission, PolicyRules, Resource,
    ResourceKind, Revision,
};

/// Maximum number of contracts and policies that one import adds.
const ADDED_MAX: usize = 10_000;
/// Maximum total size of the schemas of these contracts, in bytes.
const ADDED_BYTES_MAX: usize = 32 * 1024 * 1024;

/// A policy without stages builds on those that the environment has, as with `guardian policy set`.
fn keep_stages(rules: &mut PolicyRules, present: &PolicyRules) {
    if rules.min_plan.is_none() && present.min_plan.is_some() {
        rules.min_plan.clone_from(&present.min_plan);
        rules.automatic = Some(present.is_automatic());
    }
}

impl Import {
    fn environment_id(&self, name: &EnvironmentName) -> EnvironmentId {
        EnvironmentId { project: self.project.clone(), name: name.clone() }
    }

    fn contract_id(&self, record: &ContractRecord) -> ContractId {
        let config = self.environment_id(&record.environment).config(&record.key);
        ContractId { config, consumer: record.consumer.clone() }
    }

    fn warn(&mut self, code: WarningCode, message: String) {
        add_warnings(&mut self.report.warnings, [ChangeWarning::new(code, message)]);
    }

    /// Checks the record, and keeps it for the end of the import if the project lacks it.
    pub(super) async fn plan_protection(
        &mut self,
        view: &View,
        line: u64,
        record: &ProtectionRecord,
    ) -> Result<(), Error> {
        let (name, bytes) = match record {
            ProtectionRecord::Contract(contract) => (&contract.environment, contract.schema.as_str().len()),
            ProtectionRecord::Policy(policy) => (&policy.environment, 0),
        };
        self.within_scope(name)?;
        let environment = self.environment_id(name);
        if view.state.environment(&environment).is_none() && !self.known.has_environment(name) {
            return Err(Error::no_environment(&environment));
        }

        let is_missing = match record {
            ProtectionRecord::Contract(contract) => self.lacks_contract(view, contract).await?,
            ProtectionRecord::Policy(policy) => self.lacks_policy(view, &environment, &policy.rules).await?,
        };
        if !is_missing {
            return Ok(());
        }
        let missing = &mut self.missing_protections;
        if missing.records.len() >= ADDED_MAX || missing.bytes + bytes > ADDED_BYTES_MAX {
            let message = format!(
                "an import adds at most {ADDED_MAX} contracts and policies, and {ADDED_BYTES_MAX} bytes"
            );
            return Err(Error::Invalid { field: "contract", message });
        }
        missing.records.push((line, record.clone()));
        missing.bytes += bytes;
        Ok(())
    }

    async fn lacks_contract(&mut self, view: &View, record: &ContractRecord) -> Result<bool, Error> {
        let id = self.contract_id(record);
        let name = format!("the contract of {} for {}/{}", record.consumer, record.environment, record.key);
        self.require(view, Permission::DocumentRead, Resource::Config(&id.config))?;

        if let Some(present) = view.state.contract(&id) {
            if (present.digest, present.is_permanent) != (record.schema.digest(), record.is_permanent) {
                self.warn(
                    WarningCode::Kept,
                    format!("{name} stays as it is, and differs from that of the file"),
                );
            }
            self.report.contracts.unchanged += 1;
            return Ok(false);
        }
        if record.is_suspended {
            self.warn(
                WarningCode::Incomplete,
                format!("{name} is not imported, because the document breaks it"),
            );
            return Ok(false);
        }

        self.require(view, Permission::ContractWrite, Resource::Config(&id.config))?;
        self.tools.contracts.checks.compile_contract(view, &id, &record.schema).await?;
        Ok(true)
    }

    async fn lacks_policy(
        &mut self,
        view: &View,
        id: &EnvironmentId,
        rules: &PolicyRules,
    ) -> Result<bool, Error> {
        self.require(view, Permission::EnvironmentRead, Resource::Environment(id))?;
        let Some(present) = view.state.policy(id).filter(|policy| !policy.is_by_name) else {
            self.require(view, Permission::PolicyWrite, Resource::Environment(id))?;
            self.tools.policies.require_approvers(&PolicyRules::default(), rules).await?;
            return Ok(true);
        };

        let mut rules = rules.clone();
        rules.settle_exception_plans(&PolicyRules::default(), &view.state);
        keep_stages(&mut rules, &present.rules);
        if !present.rules.is_as_strict_as(&rules, &id.name, self.tools.replica.now()) {
            let message =
                format!("{} keeps its policy, which lacks demands of the policy in the file", id.name);
            self.warn(WarningCode::Kept, message);
        }
        self.report.policies.unchanged += 1;
        Ok(false)
    }

    /// Adds the missing contracts and policies, until one fails.
    pub(super) async fn add_protections(&mut self) {
        for (line, record) in std::mem::take(&mut self.missing_protections).records {
            if self.report.has_failures() {
                return;
            }
            if let Err(error) = Box::pin(self.add_protection(record)).await {
                self.report.fail(line, error);
            }
        }
    }

    async fn add_protection(&mut self, record: ProtectionRecord) -> Result<(), Error> {
        let ctx = self.direct_context();
        match record {
            ProtectionRecord::Contract(record) => {
                let id = self.contract_id(&record);
                if ctx.dry_run {
                    let name = format!("{}/{}", id.config, id.consumer);
                    self.report.effect(EffectAction::Create, ResourceKind::Contract, name);
                } else {
                    let added = self.tools.contracts.register(&ctx, id, record.schema, record.is_permanent);
                    self.report.revision = added.await?.revision;
                }
                self.report.contracts.created += 1;
            }
            ProtectionRecord::Policy(record) => {
                let id = self.environment_id(&record.environment);
                if ctx.dry_run {
                    self.report.effect(EffectAction::Create, ResourceKind::Policy, id.to_string());
                } else {
                    let mut rules = record.rules;
                    let view = self.tools.replica.view(Freshness::LINEARIZABLE).await?;
                    if let Some(by_name) = view.state.policy(&id) {
                        keep_stages(&mut rules, &by_name.rules);
                    }
                    let added = self.tools.policies.set(&ctx, id, rules, Some(Revision(0)));
                    self.report.revision = added.await.and_then(WriteOutcome::changed)?.revision;
                }
                self.report.policies.created += 1;
            }
        }
        Ok(())
    }
}
