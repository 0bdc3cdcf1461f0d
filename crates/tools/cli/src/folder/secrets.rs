//! Keeps secrets out of a printed plan, and points out values that should be secret.
//!
//! Only the server knows which values a write seals, so a dry run decides. Where there is none, a document whose schema
//! mentions `x-secret` gets no diff.

use super::batch::{body, check_call};
use super::change::PlannedChange;
use super::files::DocumentFile;
use super::plan::Plan;
use super::reader::ServerReader;
use super::server::{KeyTrace, ServerConfigs};
use crate::batches::add_impact;
use crate::invocation::Invocation;
use crate::output::{note, unpermitted_line};
use crate::secret::{SuspectReport, mask, suspect};
use guardian_client::ProjectClient;
use guardian_client::api::{
    BindingField, DryRunAnswer, FolderFileBody, ImpactBody, TransactionAnswer, TransactionBody, operations,
};
use guardian_toolkit::failure::Result;
use guardian_toolkit::{exit, warnings};
use std::collections::{BTreeMap, BTreeSet};

/// The advice for suspects in a folder.
pub const FOLDER_ADVICE: &str = "--seal stores these values as secrets, and `guardian pull` then puts their ciphertext \
    into the files. To keep a password out of Git, enter it with `guardian set KEY --secret POINTER`";

/// The file with its suspects named as secrets; `None` if it has none.
pub(super) fn with_suspects_sealed(key: &str, file: &DocumentFile) -> Option<DocumentFile> {
    let chosen = suspect::sealable(&suspect::find(key, &file.content));
    (!chosen.is_empty()).then(|| DocumentFile {
        content: file.content.clone().with_secrets([file.content.secrets(), &chosen].concat()),
        ..file.clone()
    })
}

/// What the dry runs of a plan have shown. Configs are named `ENVIRONMENT/KEY`.
#[derive(Debug, Default)]
pub struct PlanDryRuns {
    /// The sealed pointers of each resulting document.
    sealed: BTreeMap<String, Vec<String>>,
    /// The configs that were not tried with their schemas.
    untried: BTreeSet<String>,
    unchanged: BTreeSet<String>,
    pub impact: Option<ImpactBody>,
}

impl PlanDryRuns {
    async fn add(
        &mut self,
        allowed: &[String],
        project: &ProjectClient,
        transaction: &TransactionBody,
    ) -> Option<()> {
        if transaction.operations.is_empty() {
            return Some(());
        }
        let call = project.request(operations::transact(transaction)).query("dry_run", true);
        let call = call.query_if("allow", (!allowed.is_empty()).then(|| allowed.join(",")));
        let response = check_call(call.query("prune", true)).await.ok()?;
        let DryRunAnswer::<TransactionAnswer> { body, dry_run } = response.json().ok()?;
        add_impact(&mut self.impact, response.impact().ok()?);
        let unchanged = body.results.iter().filter(|result| result.unchanged == Some(true));
        self.unchanged.extend(unchanged.map(|result| format!("{}/{}", result.environment, result.key)));
        for effect in dry_run.effects.iter().filter(|effect| effect.kind == "config") {
            if let (Some((_, name)), Some(after)) = (effect.name.split_once('/'), &effect.after) {
                self.sealed.entry(name.to_owned()).or_default().extend(mask::sealed_pointers(after));
            }
        }
        Some(())
    }
}

impl Plan {
    /// Remembers the secrets and the schemas that the keys have in an environment.
    pub fn trace(&mut self, configs: &ServerConfigs) {
        for (key, trace) in &configs.traces {
            self.traces.entry(key.clone()).or_default().add(trace.clone());
        }
    }

    /// Finds the values that will be sealed, and drops the changes that only repeat a secret. A plan has no diffs of
    /// configs before this. One that is not printed and has no sign of a secret needs no request.
    pub async fn find_secrets(&mut self, project: &ProjectClient, is_printed: bool) -> Result {
        if !is_printed && !self.configs.iter().any(PlannedChange::concerns_secrets) {
            return Ok(());
        }

        // A dry run cannot show the secrets of a base that is not set yet, so they are read from that base.
        let bases: BTreeSet<String> =
            self.environments.iter().filter_map(|environment| environment.new_base().cloned()).collect();
        for base in bases {
            match ServerReader::new(project).configs(&base, false).await {
                Ok(configs) => self.trace(&configs.unwrap_or_default()),
                // The check of the plan says that the caller may not use this base.
                Err(failure) if failure.status == exit::FORBIDDEN => {}
                Err(failure) => return Err(failure),
            }
        }

        let dry_runs = Box::pin(self.try_configs(project));
        // If schemas or environments change first, only the check of the whole plan has the right warnings.
        let dry_runs =
            if self.changes_only_configs() { dry_runs.await } else { warnings::silently(dry_runs).await };
        self.unpermitted =
            dry_runs.impact.as_ref().and_then(|impact| unpermitted_line(impact.readers.as_ref()?));
        for config in &mut self.configs {
            config.add_secrets(dry_runs.sealed.get(&config.name()).map_or(&[], Vec::as_slice));
            self.traces.entry(config.key.clone()).or_default().add(config.trace());
        }

        // A diff is allowed only if no schema can mark a secret that the dry runs have missed.
        let mut marking = BTreeMap::new();
        let none = KeyTrace::default();
        for config in &mut self.configs {
            let name = config.name();
            let trace = self.traces.get(&config.key).unwrap_or(&none);
            let is_tried = dry_runs.sealed.contains_key(&name) && !dry_runs.untried.contains(&name);
            let mut is_known = true;
            for pin in trace
                .schemas
                .iter()
                .filter(|pin| !is_tried || self.schemas.iter().any(|new| new.name == pin.0))
            {
                if !marking.contains_key(pin) {
                    marking.insert(pin, super::schemas::may_mark_secrets(project, &self.schemas, pin).await);
                }
                is_known &= marking.get(pin) == Some(&false);
            }
            if is_known {
                config.allow_diff(&trace.secrets);
            }
        }

        // Plaintext in a file always differs from the stored ciphertext, so only a dry run shows that it is unchanged.
        if self.changes_only_configs() && dry_runs.untried.is_empty() {
            let repeats = |config: &mut PlannedChange| {
                config.has_secrets()
                    && !config.is_after_pending
                    && dry_runs.unchanged.contains(&config.name())
            };
            for config in self.configs.extract_if(.., repeats) {
                if let Some(marks) = self.marks.as_mut().filter(|_| config.needs_mark) {
                    marks.push(config.mark(&BTreeSet::new()));
                }
            }
            self.dry_runs = Some(dry_runs);
        }
        Ok(())
    }

    async fn try_configs(&self, project: &ProjectClient) -> PlanDryRuns {
        let mut dry_runs = PlanDryRuns::default();
        let has_new_bases = self
            .environments
            .iter()
            .any(|environment| !environment.is_new && environment.new_base().is_some());
        for batch in self.batches() {
            let mut transaction = body(batch, None);
            let is_new = |name: &str| {
                self.environments.iter().any(|environment| environment.is_new && environment.name == name)
            };
            transaction.operations.retain(|operation| !is_new(&operation.environment));
            let is_refused = dry_runs.add(&self.allowed, project, &transaction).await.is_none();
            if is_refused || has_new_bases {
                dry_runs.untried.extend(batch.iter().map(PlannedChange::name));
            }
            if is_refused {
                // Without schemas, the dry run still shows the pointers that stayed sealed after their removal.
                transaction.operations.retain(|operation| operation.content.is_some());
                for operation in &mut transaction.operations {
                    operation.schema = BindingField::Null;
                }
                let allowed = [&self.allowed[..], &["plaintext".to_owned()]].concat();
                warnings::silently(Box::pin(dry_runs.add(&allowed, project, &transaction))).await;
            }
        }
        dry_runs
    }

    /// The marks that a batch sets. A digest must not have a secret, so a dry run shows which values its schemas seal.
    pub(super) async fn marks_of(
        &self,
        project: &ProjectClient,
        batch: &[PlannedChange],
    ) -> Vec<FolderFileBody> {
        let trace = |config: &PlannedChange| {
            let mut trace = config.trace();
            trace.add(self.traces.get(&config.key).cloned().unwrap_or_default());
            trace
        };
        let mut dry_runs = PlanDryRuns::default();
        for pin in batch.iter().flat_map(|config| trace(config).schemas).collect::<BTreeSet<_>>() {
            if super::schemas::may_mark_secrets(project, &self.schemas, &pin).await {
                warnings::silently(Box::pin(dry_runs.add(&self.allowed, project, &body(batch, None)))).await;
                break;
            }
        }

        let sealed = |config: &PlannedChange| {
            dry_runs.sealed.get(&config.name()).into_iter().flatten().cloned().collect()
        };
        let from_files = batch.iter().filter(|config| !config.is_rebinding());
        from_files.map(|config| config.mark(&sealed(config))).collect()
    }

    /// Names the instances that would lose a config, before a plan is applied.
    pub fn report_unpermitted(&self) {
        if let Some(warning) = &self.unpermitted {
            note(warning);
        }
    }

    /// Prints the warnings about secrets and suspects on standard error.
    pub fn report_secrets(&self, invocation: &Invocation, project: &ProjectClient, advice: &str) {
        let mut report = SuspectReport::new(invocation, project);
        for config in &self.configs {
            config.report_secrets(&mut report);
        }
        report.finish(advice);
    }
}
