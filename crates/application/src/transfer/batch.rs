//! Executes the planned changes of an import: environments and schemas one by one, documents in transactions.

use super::import::{Import, PlannedRecord};
use super::plan::ImportAction;
use super::series::{ResolvedBinding, VersionSlot};
use super::{ConfigRecord, SchemaRecord};
use crate::commit::add_warnings;
use crate::error::Error;
use crate::ports::Freshness;
use crate::schemas::{CreateSchema, UpdateSchema};
use crate::transactions::{Step, Transact};
use crate::write::{Attempts, WriteOutcome};
use domain::limits::SMALL_TRANSACTION_OPERATIONS_MAX;
use domain::{BindingChange, ChangeKind, Precondition, Rejection, SchemaId, Version};

/// Maximum total size of the documents in one transaction of an import, in bytes. A larger document gets its own
/// transaction.
const BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;

/// A document to write.
#[derive(Debug)]
struct Write {
    line: u64,
    record: ConfigRecord,
    expected: Precondition,
}

/// Moves the segments before the other configs, because their flags may be in another transaction.
fn segments_first(planned: &mut [PlannedRecord]) {
    fn config(planned: &PlannedRecord) -> Option<&ConfigRecord> {
        if let ImportAction::Config { record, .. } = &planned.action { Some(record) } else { None }
    }
    let is_segment = |record: &&ConfigRecord| {
        record.binding.as_ref().is_some_and(|binding| binding.schema.as_str() == domain::SEGMENT_SCHEMA)
    };
    let keys: std::collections::BTreeSet<_> =
        planned.iter().filter_map(config).filter(is_segment).map(|record| record.key.clone()).collect();

    // Only runs of configs are sorted, so that no config moves before its environment or its schema.
    for configs in planned.chunk_by_mut(|previous, next| config(previous).is_some() && config(next).is_some())
    {
        configs.sort_by_key(|entry| config(entry).is_none_or(|record| !keys.contains(&record.key)));
    }
}

impl Import {
    /// Executes the changes in order, until one fails.
    pub(super) async fn execute(&mut self, mut planned: Vec<PlannedRecord>) {
        segments_first(&mut planned);

        let mut batch = Vec::new();
        let mut bytes = 0;
        for PlannedRecord { line, action } in planned {
            if self.report.has_failures() {
                return;
            }
            match action {
                ImportAction::Config { record, expected } => {
                    let size = record.content.as_str().len();
                    let full =
                        batch.len() == SMALL_TRANSACTION_OPERATIONS_MAX || bytes + size > BATCH_BYTES_MAX;
                    if full && !batch.is_empty() {
                        let rest = batch.split_off(whole_keys(&batch, &record));
                        self.write(std::mem::replace(&mut batch, rest)).await;
                        bytes = batch.iter().map(|write| write.record.content.as_str().len()).sum();
                    }
                    bytes += size;
                    batch.push(Write { line, record, expected });
                }
                other => {
                    // The documents of earlier lines are written first, to keep the order of the file.
                    self.write(std::mem::take(&mut batch)).await;
                    bytes = 0;
                    if !self.report.has_failures()
                        && let Err(error) = self.establish(other).await
                    {
                        self.report.fail(line, error);
                    }
                }
            }
        }

        self.write(batch).await;
    }

    async fn establish(&mut self, action: ImportAction) -> Result<(), Error> {
        match action {
            ImportAction::Environment(new) => {
                let made = self.tools.projects.create_environment(&self.ctx, new).await?.changed()?;
                self.report.revision = made.revision;
                self.report.environments.created += 1;
            }
            ImportAction::Rebase(moved) => {
                let made = self.tools.projects.update_environment(&self.ctx, moved).await?.changed()?;
                self.report.revision = made.revision;
                self.report.environments.updated += 1;
                add_warnings(&mut self.report.warnings, made.warnings);
            }
            ImportAction::Schema { id, record, new } => self.register(id, record, new).await?,
            ImportAction::Config { .. } => {}
        }
        Ok(())
    }

    async fn register(&mut self, id: SchemaId, record: SchemaRecord, new: bool) -> Result<(), Error> {
        let SchemaRecord { name, version, mode, schema, newest: _ } = record;
        let (revision, registered) = if new {
            let made =
                self.tools.schemas.create(&self.ctx, CreateSchema { id, schema, mode }).await?.changed()?;
            (made.revision, made.item.version.version)
        } else {
            let request = UpdateSchema { id, schema, mode: Some(mode), expected: None };
            let made = self.tools.schemas.update(&self.ctx, request).await?.changed()?;
            (made.revision, made.item.detail.version.version)
        };

        self.report.revision = revision;
        let counts = &mut self.report.schemas;
        *(if new { &mut counts.created } else { &mut counts.updated }) += 1;
        self.known.set(&name, version, VersionSlot::Registered(registered));
        Ok(())
    }

    /// Writes the documents as one revision. After a concurrent change, plans them again.
    async fn write(&mut self, mut batch: Vec<Write>) {
        let mut attempts = Attempts::linearizable(&self.tools.writer, &self.ctx);
        while !batch.is_empty() && !self.report.has_failures() {
            if let Err(error) = attempts.start() {
                self.report.stopped.get_or_insert(error);
                return;
            }
            let (line, written) = match self.try_write(&batch).await {
                Ok(()) => return,
                Err((line, error)) => (line, Err(error)),
            };
            let is_outdated = |rejection: &Rejection| matches!(rejection, Rejection::VersionConflict { .. });
            match attempts.committed::<()>(written, is_outdated).await {
                Ok(_) => batch = self.replan(batch).await,
                Err(error) => return self.report.fail(line, error),
            }
        }
    }

    async fn try_write(&mut self, batch: &[Write]) -> Result<(), (u64, Error)> {
        let first = batch.first().map_or(0, |write| write.line);
        let line_of = |step: usize| batch.get(step).map_or(first, |write| write.line);
        let steps = batch
            .iter()
            .map(|write| self.step(&write.record, write.expected).map_err(|error| (write.line, error)));
        let request = Transact { steps: steps.collect::<Result<_, _>>()?, message: self.message.clone() };

        // The report names lines of the file, so the step of a failure is translated into its line.
        let made = self
            .tools
            .transactions
            .transact(&self.ctx, request)
            .await
            .and_then(WriteOutcome::changed)
            .map_err(|error| match error {
                Error::Step { step, error } => (line_of(step), *error),
                Error::Rejected(Rejection::Operation { operation, rejection }) => {
                    (line_of(usize::try_from(operation).unwrap_or(usize::MAX)), Error::Rejected(*rejection))
                }
                Error::StepsInvalid(mut failures) if !failures.is_empty() => {
                    let failure = failures.swap_remove(0);
                    let violations = failure.violations;
                    (
                        line_of(failure.step),
                        Error::ValidationFailed { schema: "its schema".to_owned(), violations },
                    )
                }
                other => (first, other),
            })?;

        add_warnings(&mut self.report.warnings, made.warnings);
        self.report.revision = made.revision;
        let created = batch.iter().filter(|write| write.expected == Precondition::Absent).count() as u64;
        self.report.configs.created += created;
        self.report.configs.updated += batch.len() as u64 - created;
        Ok(())
    }

    pub(super) fn step(&self, record: &ConfigRecord, expected: Precondition) -> Result<Step, Error> {
        let id = self.config_id(record);
        let binding =
            match record.binding.as_ref().map(|binding| (binding, self.known.resolve_binding(binding))) {
                None => None,
                Some((_, ResolvedBinding::Registered(binding))) => Some(binding),
                Some((binding, ResolvedBinding::Planned(_) | ResolvedBinding::Unknown)) => {
                    let id = id.schema_id(&binding.schema);
                    let version = binding.pinned;
                    return Err(Error::Rejected(Rejection::BindingUnknown { id, version }));
                }
            };

        Ok(Step::Put {
            id,
            content: record.content.clone(),
            mode: self.has_modes.then_some(record.mode),
            binding: if record.inherits_binding {
                BindingChange::Inherit
            } else {
                BindingChange::Set(binding)
            },
            // `Absent` would fail if the config is inherited from a base. Version 0 only requires that the environment
            // has no layer of its own.
            expected: match expected {
                Precondition::Absent => Precondition::Version(Version(0)),
                expected => expected,
            },
            kind: ChangeKind::Import,
        })
    }

    /// Plans the documents again on the current state.
    async fn replan(&mut self, batch: Vec<Write>) -> Vec<Write> {
        let view = match self.tools.replica.view(Freshness::LINEARIZABLE).await {
            Ok(view) => view,
            Err(error) => {
                self.report.stopped.get_or_insert(error.into());
                return Vec::new();
            }
        };

        let mut still = Vec::with_capacity(batch.len());
        for write in batch {
            match self.plan_config(&view, &write.record).await {
                Ok(Some(ImportAction::Config { record, expected })) => {
                    still.push(Write { line: write.line, record, expected });
                }
                Ok(_) => self.report.configs.unchanged += 1,
                Err(error) => self.report.fail(write.line, error),
            }
        }
        still
    }
}

/// The number of writes to send now. Trailing writes with the same key as `next` are held back: all layers of a key
/// must be written together, because a single layer may not satisfy the schema. If all writes in the batch have this
/// key, none is held back.
fn whole_keys(batch: &[Write], next: &ConfigRecord) -> usize {
    match batch.iter().rposition(|write| write.record.key != next.key) {
        Some(last) => last + 1,
        None => batch.len(),
    }
}
