//! Imports records in batches, called windows. A window is checked completely before any of its records is applied.
//!
//! A file that fits into one window is checked completely before its first change. After the first failure
//! the remaining records are only checked, so that one report lists all problems.

use super::plan::ImportAction;
use super::protection_records::MissingProtections;
use super::series::ImportIndex;
use super::{ExportHeader, ExportRecord, ImportReport, ProtectionRecord, SchemaRecord, Totals, Transfer};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::projects::{BaseChange, UpdateEnvironment};
use crate::request::{RequestContext, yield_now};
use crate::write::{PlannedState, WriteOutcome};
use domain::access::authorize_somewhere;
use domain::{
    Binding, ConfigId, Digest, EnvironmentId, EnvironmentName, Message, Permission, ProjectName, Rejection,
    Resource, ResourceKind, SchemaName,
};
use std::collections::{BTreeSet, HashSet};

/// Maximum total size of the records in one window, in bytes.
pub const IMPORT_WINDOW_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum total size of the schemas that are planned but not registered yet, in bytes. A dry run registers nothing, so
/// there the limit applies to all new schemas of the file.
pub const IMPORT_PLANNED_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Maximum number of schema versions in one import.
pub const IMPORT_SCHEMA_VERSIONS_MAX: usize = 100_000;
/// Maximum number of configs in an import with the mode `Replace`.
pub const IMPORT_RETAINED_MAX: usize = 200_000;
/// The overhead of a record on top of its document, in bytes.
const RECORD_BYTES: usize = 512;

/// How an import treats existing entities.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum ImportMode {
    /// Fails if an existing entity differs.
    Create,
    /// Updates entities that differ, and keeps entities that are not in the file.
    #[default]
    Merge,
    /// Updates entities that differ and deletes those that are not in the file.
    Replace,
}

/// An import to begin.
#[derive(Clone, Debug)]
pub struct ImportRequest {
    /// The target project.
    pub project: ProjectName,
    /// How existing entities are treated.
    pub mode: ImportMode,
    /// Whether to change the bases of existing environments to those of the file. Otherwise, a file with other bases is
    /// refused.
    pub change_bases: bool,
    /// The change message; if empty, the message names the source.
    pub message: Message,
    /// The source of the records. If the source is a single environment, the import changes only the target's
    /// environment of the same name.
    pub source: ExportHeader,
}

/// An import in progress. Dropping this value keeps the changes made so far. To resume the import, import the same
/// records again.
#[derive(Debug)]
pub struct Import {
    pub(super) tools: Transfer,
    pub(super) ctx: RequestContext,
    pub(super) project: ProjectName,
    pub(super) scope: Option<EnvironmentName>,
    pub(super) mode: ImportMode,
    pub(super) change_bases: bool,
    /// Whether the file's configs are layers, each with a mode that says how it combines with the base.
    pub(super) has_modes: bool,
    pub(super) message: Message,
    pub(super) known: ImportIndex,
    pub(super) report: ImportReport,
    /// A copy of the state plus the schemas that are planned but not registered yet.
    pub(super) planned_state: Option<PlannedState>,
    /// With `Replace`: the configs not to delete. In a scheduled import: those of the file.
    pub(super) configs_to_keep: BTreeSet<ConfigId>,
    /// With `Replace`: the schemas that these configs are bound to.
    pub(super) bound_schemas: BTreeSet<SchemaName>,
    /// New environments that are temporarily marked abstract, because their documents may be incomplete until all
    /// layers are imported. Each comes with its line number in the file.
    pub(super) unfinished: Vec<(u64, EnvironmentId)>,
    pub(super) missing_protections: MissingProtections,
    /// What the changes so far concern; environments stand for their configs.
    pub(super) subjects: BTreeSet<domain::ChangeSubject>,
    /// The truncated digests of all configs that were read.
    seen: HashSet<u64>,
    window: Vec<WindowRecord>,
    window_bytes: usize,
    /// The last schema record, held back until the next record shows whether it is the newest version of its schema.
    pending: Option<(u64, SchemaRecord)>,
    totals: Totals,
}

/// A record that waits to be checked with the others of its window.
#[derive(Debug)]
struct WindowRecord {
    line: u64,
    record: ExportRecord,
    /// Whether the record is the newest version of a schema.
    newest: bool,
}

/// A planned change, with its line.
#[derive(Debug)]
pub(super) struct PlannedRecord {
    pub(super) line: u64,
    pub(super) action: ImportAction,
}

impl Transfer {
    /// Checks that the caller may begin an import into the project. Must be called before the file is read.
    pub async fn may_import(&self, ctx: &RequestContext, project: &ProjectName) -> Result<(), Error> {
        self.import_view(ctx, project).await.map(drop)
    }

    /// Begins an import. In a dry run everything is checked and nothing changed.
    pub async fn import(&self, ctx: &RequestContext, request: ImportRequest) -> Result<Import, Error> {
        let ImportRequest { project, mode, change_bases, message: given, source } = request;
        let view = self.import_view(ctx, &project).await?;

        let mut ctx = ctx.with_write_options(|options| options.prunes = true);
        self.writer.settle_terms(&mut ctx, &project).await?;

        let message = format!("import of {} at revision {}", source.project, source.revision);
        Ok(Import {
            tools: self.clone(),
            // An import commits many commands, and an idempotency key stands for only one.
            ctx: RequestContext { idempotency: None, ..ctx },
            has_modes: source.environment.is_none() || source.own,
            scope: source.environment,
            project,
            mode,
            change_bases,
            message: if given.as_str().is_empty() {
                Message::parse(&message).unwrap_or_default()
            } else {
                given
            },
            known: ImportIndex::default(),
            planned_state: None,
            report: ImportReport { revision: view.state.revision(), ..ImportReport::default() },
            configs_to_keep: BTreeSet::new(),
            bound_schemas: BTreeSet::new(),
            unfinished: Vec::new(),
            missing_protections: MissingProtections::default(),
            subjects: BTreeSet::new(),
            seen: HashSet::new(),
            window: Vec::new(),
            window_bytes: 0,
            pending: None,
            totals: Totals::default(),
        })
    }

    async fn import_view(&self, ctx: &RequestContext, project: &ProjectName) -> Result<View, Error> {
        let permission = Permission::EnvironmentRead;
        let resource = Resource::Project(project);
        let view = self.replica.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await?;
        // A read-only caller must not occupy one of the limited import slots.
        let writes = [Permission::DocumentWrite, Permission::SchemaWrite, Permission::EnvironmentWrite];
        let writes = if ctx.route.is_proposal() { writes.map(Permission::for_proposer) } else { writes };
        let now = self.replica.now();
        authorize_somewhere(&view.state, ctx.principal(), &writes, project, now)?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        Ok(view)
    }
}

impl Import {
    /// Adds the record of a line. Line numbers start at 1.
    pub async fn add(&mut self, line: u64, record: ExportRecord) {
        if self.window_bytes >= IMPORT_WINDOW_BYTES_MAX && !self.continues_key(&record) {
            if self.is_proposal() {
                let message = format!("a proposed import may have at most {IMPORT_WINDOW_BYTES_MAX} bytes");
                self.report.stopped.get_or_insert(Error::Invalid { field: "propose", message });
            }
            self.finish_window(false).await;
        }

        self.totals.count(&record);
        if let Some((earlier, schema)) = self.pending.take() {
            let another = matches!(&record, ExportRecord::Schema(next) if next.name == schema.name);
            let newest = schema.newest.unwrap_or(!another);
            self.window.push(WindowRecord { line: earlier, record: ExportRecord::Schema(schema), newest });
        }

        let bytes = match &record {
            ExportRecord::Environment(_) | ExportRecord::Protection(ProtectionRecord::Policy(_)) => 0,
            ExportRecord::Protection(ProtectionRecord::Contract(contract)) => contract.schema.as_str().len(),
            ExportRecord::Schema(schema) => schema.schema.as_str().len(),
            ExportRecord::Config(config) => config.content.as_str().len(),
        };
        match record {
            ExportRecord::Schema(schema) => self.pending = Some((line, schema)),
            record => self.window.push(WindowRecord { line, record, newest: false }),
        }
        self.window_bytes += bytes + RECORD_BYTES;
    }

    /// Whether the record is another layer of the same config key as the previous record. The layers of a key must be
    /// in one window and one transaction. A window can therefore grow to twice its normal size.
    fn continues_key(&self, record: &ExportRecord) -> bool {
        let ExportRecord::Config(next) = record else { return false };
        let last = self.window.last();
        let continues = last
            .is_some_and(|last| matches!(&last.record, ExportRecord::Config(last) if last.key == next.key));
        continues && self.window_bytes < 2 * IMPORT_WINDOW_BYTES_MAX
    }

    /// Counts a line that is not a valid record as a failure, which stops all further changes. The calling code must
    /// add the details to the report.
    pub fn note_invalid_line(&mut self) {
        self.report.failed += 1;
    }

    /// Whether the import was stopped by a failure of the cluster, such as a lost leader. Adding more records is then
    /// pointless.
    pub fn is_stopped(&self) -> bool {
        self.report.stopped.is_some()
    }

    /// Ends the import. `end` is the last line of a complete file: its line number, and the totals that it states.
    /// Without `end`, nothing is deleted.
    pub async fn finish(mut self, end: Option<(u64, Totals)>) -> ImportReport {
        if let Some((line, schema)) = self.pending.take() {
            let newest = schema.newest.unwrap_or(true);
            self.window.push(WindowRecord { line, record: ExportRecord::Schema(schema), newest });
        }

        // These checks come before the last window, so that a failure keeps that window from being applied.
        if let Some((line, totals)) = end.filter(|(_, totals)| *totals != self.totals) {
            let message = format!("states {totals}, but the file has {}", self.totals);
            self.report.fail(line, Error::Invalid { field: "end", message });
        }
        if end.is_none() && self.mode == ImportMode::Replace {
            let message = "is missing: the file may be incomplete, so nothing is deleted".to_owned();
            self.report.fail(0, Error::Invalid { field: "end", message });
        }

        self.finish_window(true).await;
        self.report.read = self.totals;
        if self.report.proposed.is_some() {
            self.note_later_steps();
            return self.report;
        }

        Box::pin(self.finish_environments()).await;
        let may_delete =
            self.mode == ImportMode::Replace && !self.report.has_failures() && !self.is_proposal();
        if let Some((line, _)) = end
            && may_delete
            && let Err(error) = Box::pin(self.delete_the_rest()).await
        {
            self.report.fail(line, error);
        }
        Box::pin(self.add_protections()).await;
        self.report
    }

    /// Clears the temporary abstract flag of the new environments. Clearing the flag validates their documents.
    async fn finish_environments(&mut self) {
        for (line, id) in std::mem::take(&mut self.unfinished) {
            if self.ctx.dry_run || self.report.has_failures() {
                return;
            }
            let expected = None;
            let base = BaseChange::Keep;
            let description = None;
            let complete = UpdateEnvironment { id, expected, base, is_abstract: Some(false), description };
            let updated = self.tools.projects.update_environment(&self.direct_context(), complete).await;
            match updated.and_then(WriteOutcome::changed) {
                Ok(made) => self.report.revision = made.revision,
                Err(error) => self.report.fail(line, error),
            }
        }
    }

    pub(super) fn require(
        &self,
        view: &View,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<(), Error> {
        self.ctx.require(view, permission, resource, self.tools.replica.now())
    }

    pub(super) fn mentions(&self, schema: &SchemaName) -> bool {
        self.known.has_schema(schema)
    }

    /// Checks the window. Executes it only if no record has failed so far.
    async fn finish_window(&mut self, is_last: bool) {
        let window = std::mem::take(&mut self.window);
        self.window_bytes = 0;
        if self.is_stopped() {
            return;
        }

        let view = match self.tools.replica.view(Freshness::LINEARIZABLE).await {
            Ok(view) => view,
            Err(error) => {
                self.report.stopped.get_or_insert(error.into());
                return;
            }
        };
        self.report.revision = self.report.revision.max(view.state.revision());

        let planned = self.plan(&view, window).await;
        self.refuse_lasting_steps(&view, &planned, is_last);
        self.meet_policies(&view, &planned, is_last).await;
        Box::pin(self.take_turn(&view, &planned, is_last)).await;
        if self.ctx.dry_run || self.report.has_failures() {
            if self.ctx.dry_run {
                for planned in &planned {
                    self.count(&planned.action);
                }
            }
            return;
        }

        if self.is_proposal() {
            return Box::pin(self.propose(&view, planned)).await;
        }

        // The planned schemas are registered now, so the next window finds them in the real state.
        self.planned_state = None;
        Box::pin(self.execute(planned)).await;
        self.known.planned_bytes = 0;
    }

    async fn plan(&mut self, view: &View, window: Vec<WindowRecord>) -> Vec<PlannedRecord> {
        let mut planned = Vec::new();
        for WindowRecord { line, record, newest } in window {
            yield_now().await;
            let action = match &record {
                ExportRecord::Environment(environment) => self.plan_environment(view, line, environment),
                ExportRecord::Schema(schema) => self.plan_schema(view, schema, newest).await,
                ExportRecord::Config(config) => {
                    let id = self.config_id(config);
                    match self.first(&id).and_then(|()| self.keep(&id, config.binding.as_ref())) {
                        Ok(()) => self.plan_config(view, config).await,
                        Err(error) => Err(error),
                    }
                }
                ExportRecord::Protection(protection) => {
                    Box::pin(self.plan_protection(view, line, protection)).await.map(|()| None)
                }
            };
            match action {
                Ok(Some(action)) => planned.push(PlannedRecord { line, action }),
                Ok(None) => self.count_without_action(line, &record),
                Err(error) => self.report.fail(line, error),
            }
        }
        planned
    }

    /// Marks a config as part of the file, so that the mode `Replace` does not delete it.
    fn keep(&mut self, id: &ConfigId, binding: Option<&Binding>) -> Result<(), Error> {
        if self.mode != ImportMode::Replace && self.ctx.route.schedule().is_none() {
            return Ok(());
        }
        if self.configs_to_keep.len() >= IMPORT_RETAINED_MAX {
            let message =
                format!("mode replace allows at most {IMPORT_RETAINED_MAX} configs; use mode merge");
            return Err(Error::Invalid { field: "config", message });
        }
        self.configs_to_keep.insert(id.clone());
        self.bound_schemas.extend(binding.map(|binding| binding.schema.clone()));
        Ok(())
    }

    /// Fails if the file has already listed this config. To save memory, stores only the first eight bytes of a hash of
    /// each config id.
    fn first(&mut self, id: &ConfigId) -> Result<(), Error> {
        let name = [id.environment.as_str().as_bytes(), b"/", id.key.as_str().as_bytes()];
        let digest = Digest::of(&name);
        let (short, _) = digest.0.split_first_chunk().unwrap_or((&[0; 8], &[]));
        if self.seen.insert(u64::from_be_bytes(*short)) {
            return Ok(());
        }
        Err(Error::Rejected(Rejection::ConfigRepeated(id.clone())))
    }
}
