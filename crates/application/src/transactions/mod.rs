//! Transactions: several changes to a project as one revision, all or none.

mod bind;
mod copy;
mod diverged;
mod portion;
mod promote;
mod renames;
mod rollback;

pub use bind::BindConfigs;
pub use copy::CopyConfig;
pub use diverged::DivergedConfig;
pub use portion::Portion;
pub(crate) use portion::{Capacity, unchanged_since};
pub use promote::{Promote, PromotionStrategy};
pub use rollback::RestoreEnvironment;

use crate::checks::{CheckedChange, keeps_same};
use crate::commit::{ChangeResult, CommitMode, ScheduledView};
use crate::configs::layer_mode;
use crate::debug::debug_by_name;
use crate::documents::history;
use crate::edits::KillHandling;
use crate::error::{Error, StepFailure};
use crate::layers::is_based;
use crate::ports::{Freshness, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::{ChangeRoute, RequestContext, yield_now};
use crate::secrets::{SealOutcome, with_seals};
use crate::write::{Attempts, Preparation, WriteOutcome, Writer};
use domain::limits::{SMALL_TRANSACTION_OPERATIONS_MAX, TRANSACTION_OPERATIONS_MAX};
use domain::{
    Binding, BindingChange, ChangeKind, Command, ConfigId, ConfigRevision, ConfigWrite, EnvironmentId,
    LayerMode, Message, Operation, Permission, Precondition, Receipt, Rejection, Resource, Revision,
    SealTerms, State, Version, WriteReceipt,
};
use std::collections::BTreeSet;
use std::sync::Arc;

pub use crate::edits::Step;

/// Use cases that change several configs atomically.
#[derive(Clone)]
pub struct Transactions {
    replica: LocalReplica,
    writer: Arc<Writer>,
}

debug_by_name!(Transactions);

/// The kind of an operation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum StepKind {
    Check,
    Put,
    Delete,
}

#[derive(Clone, Debug)]
pub struct Transact {
    /// The operations: 1 to [`TRANSACTION_OPERATIONS_MAX`], each on a different config.
    pub steps: Vec<Step>,
    pub message: Message,
}

#[derive(Clone, Debug)]
pub struct TransactionResult {
    /// One result for each operation, in order.
    pub results: Vec<StepResult>,
    /// In a promotion: the keys and pointers of the source that it does not copy, because they are secret.
    pub secrets_left_out: Vec<(domain::ConfigKey, String)>,
}

/// The result of an operation.
#[derive(Clone, Debug)]
pub struct StepResult {
    pub step: StepKind,
    pub id: ConfigId,
    /// The config's version after the transaction; for a delete, the version of the deletion; 0 if it does not exist.
    pub version: Version,
    /// Whether the put changed nothing, so that the version is the same.
    pub unchanged: bool,
}

impl StepKind {
    fn of(step: &Step) -> Self {
        match step {
            Step::Check { .. } => Self::Check,
            Step::Put { .. } => Self::Put,
            Step::Delete { .. } => Self::Delete,
        }
    }
}

impl Transactions {
    pub(crate) fn new(writer: Arc<Writer>) -> Self {
        Self { replica: writer.replica.clone(), writer }
    }

    /// Applies all operations as one revision, or none. Documents are checked as for single writes.
    pub async fn transact(
        &self,
        ctx: &RequestContext,
        request: Transact,
    ) -> Result<WriteOutcome<TransactionResult>, Error> {
        shape(&request.steps)?;

        let writes = request.steps.iter().any(|step| !matches!(step, Step::Check { .. }))
            || !ctx.write_options().files.is_empty();
        // A transaction that has only checks, and marks no files, changes nothing, so it is not committed.
        let asked = ctx;
        let ctx = RequestContext { dry_run: asked.dry_run || !writes, ..asked.clone() };
        let prepare = |freshness| self.prepare(&ctx, &request, freshness);
        let change = || async {
            let attempts = Attempts::stale_first(&self.writer, &ctx);
            let (checked, mut outcome) =
                attempts.commit(prepare, |checked| &checked.command, |_| false).await?;
            if !writes && !asked.dry_run {
                // The log has not seen the key. The checks have made a linearizable read.
                let view = self.replica.view(Freshness::STALE).await?;
                if let Some(earlier) = self.writer.replayed_in(asked, &view).await? {
                    return Ok(earlier);
                }
                if let WriteOutcome::Changed(changed) = &mut outcome {
                    changed.mode = CommitMode::Committed;
                }
            }
            Ok(outcome.with_layers(checked.effects))
        };
        let outcome = self.writer.unless_replayed(asked, change, async |earlier| Ok(earlier)).await?;
        results(&request.steps, outcome)
    }

    /// For a retry: rebuilds the result of the rollback that the first request committed.
    async fn restored_before(
        &self,
        id: &EnvironmentId,
        earlier: ChangeResult<Receipt>,
    ) -> Result<ChangeResult<TransactionResult>, Error> {
        let revision = earlier.revision;
        let freshness = Freshness { min_revision: Some(revision), ..Freshness::STALE };
        let view = self.replica.view(freshness).await?;
        let written = history::made_by(&view, id, revision).await?;
        let result = |written: ConfigRevision| StepResult {
            step: if written.kind == ChangeKind::Delete { StepKind::Delete } else { StepKind::Put },
            id: written.id,
            version: written.version,
            unchanged: false,
        };
        let results = written.into_iter().map(result).collect();
        earlier.map(|_| Ok(TransactionResult { results, secrets_left_out: Vec::new() }))
    }

    /// Checks the documents in a view, and builds the command.
    async fn prepare(
        &self,
        ctx: &RequestContext,
        request: &Transact,
        freshness: Freshness,
    ) -> Result<Preparation<CheckedChange>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();

        let layers: Vec<_> = request.steps.iter().map(Step::id).collect();
        let ahead = ScheduledView::of(ctx, view, &layers, now).await?;
        let view = ahead.view.clone();

        let renamed = self.seals_of_renames(ctx, &view, &request.steps).await?;
        let mut operations = Vec::with_capacity(request.steps.len());
        let mut failures = Vec::new();
        for (number, step) in request.steps.iter().enumerate() {
            if (number + 1).is_multiple_of(SMALL_TRANSACTION_OPERATIONS_MAX) {
                yield_now().await;
            }
            let failed = |error| Error::Step { step: number, error: Box::new(error) };
            let permission = match step {
                Step::Check { .. } => Permission::DocumentRead,
                Step::Delete { id, .. } if is_hidden(&view, id) => Permission::DocumentWrite,
                Step::Put { mode: Some(LayerMode::Hide), .. } | Step::Delete { .. } => {
                    Permission::DocumentDelete
                }
                Step::Put { .. } => Permission::DocumentWrite,
            };
            // An undo during a guard needs the right to stop the rollout instead.
            if !matches!(ctx.route, ChangeRoute::Undo(_)) {
                ctx.require(&view, permission, Resource::Config(step.id()), now).map_err(failed)?;
            }
            require_environment(&view, &step.id().environment_id()).map_err(failed)?;

            operations.push(match step.clone() {
                Step::Check { id, expected } => {
                    Operation::Check { expected: own_version(&view, &id, ahead.expected(&id, expected)), id }
                }
                // An earlier request deletes it already.
                Step::Delete { id, expected } if ahead.changes(&id) && view.state.config(&id).is_none() => {
                    Operation::Check { expected: ahead.expected(&id, expected), id }
                }
                Step::Delete { id, expected } => {
                    Operation::Delete { expected: ahead.expected(&id, expected), id }
                }
                Step::Put { id, content, mode, binding, expected, kind } => {
                    let content = match renamed.get(&id) {
                        Some(seals) => with_seals(content, &seals.pointers),
                        None => content,
                    };
                    let may_be_skipped = keeps_same(ctx, &view, &id, &kind, now);
                    let mut write = ConfigWrite {
                        mode: layer_mode(&view, &id, mode).map_err(failed)?,
                        keep_same: !ahead.changes(&id) && may_be_skipped,
                        expected: own_version(&view, &id, ahead.expected(&id, expected)),
                        id,
                        content,
                        binding,
                        checked: None,
                        kind,
                        digest: None,
                        sealing: SealTerms::default(),
                        edit: None,
                    };
                    if self.seal(ctx, &view, &mut write, &request.steps).await.map_err(failed)?
                        == SealOutcome::NeedsSeed
                    {
                        self.writer.create_seed(ctx, &write.id.project).await.map_err(failed)?;
                        return Ok(Preparation::Again);
                    }
                    let kill =
                        self.writer.keep_kill(ctx, &view, &mut write, expected).await.map_err(failed)?;
                    if kill == KillHandling::Outdated {
                        return Ok(Preparation::Again);
                    }
                    ahead.add_edit(ctx, &mut write, expected, may_be_skipped, kill).await.map_err(failed)?;
                    match self.check(ctx, &view, &mut write).await {
                        Ok(()) => Operation::Put(write),
                        // Go on, so that the refusal names every invalid document.
                        Err(Error::ValidationFailed { mut violations, .. }) => {
                            // This bounds the size of the refusal.
                            if failures.len() >= SMALL_TRANSACTION_OPERATIONS_MAX {
                                violations.truncate(1);
                            }
                            failures.push(StepFailure { step: number, violations });
                            continue;
                        }
                        Err(error) => return Err(failed(error)),
                    }
                }
            });
        }
        if !failures.is_empty() {
            return Err(Error::StepsInvalid(failures));
        }

        let command = Command::Transact { operations, message: request.message.clone() };
        self.writer.checks.check_layers(ctx, &view, command, None).await.map(Preparation::Ready)
    }

    async fn seal(
        &self,
        ctx: &RequestContext,
        view: &View,
        write: &mut ConfigWrite,
        steps: &[Step],
    ) -> Result<SealOutcome, Error> {
        let is_layered = view.state.is_layered(&write.id.environment_id());
        let others = if is_layered { bindings_near(&view.state, write, steps) } else { Vec::new() };
        self.writer.sealer(ctx, view).seal(write, &others).await
    }

    /// Checks one document against its schema. In layered environments, the documents of the whole transaction are later
    /// checked at once.
    async fn check(&self, ctx: &RequestContext, view: &View, write: &mut ConfigWrite) -> Result<(), Error> {
        if !view.state.is_layered(&write.id.environment_id()) {
            write.checked = self.writer.checks.check_document(ctx, view, write).await?;
        }
        Ok(())
    }
}

/// The bindings that the transaction gives to the layers above and below the written one. They may mark secrets.
fn bindings_near(state: &State, write: &ConfigWrite, steps: &[Step]) -> Vec<Binding> {
    let near = state.seed(&write.id.project).map(|_| state.near(&write.id.environment_id()));
    let is_near = |id: &ConfigId| {
        id.key == write.id.key && near.iter().flatten().any(|environment| environment.name == id.environment)
    };
    let others = near.iter().flat_map(|_| steps).filter_map(|step| match step {
        Step::Put { id, binding, .. } if is_near(id) && *binding != BindingChange::Keep => {
            state.binding_with(id, binding).cloned()
        }
        Step::Delete { id, .. } if is_near(id) => state.binding_with(id, &BindingChange::Inherit).cloned(),
        _ => None,
    });
    others.collect()
}

/// Whether the environment's own layer hides the config of its base.
fn is_hidden(view: &View, id: &ConfigId) -> bool {
    view.state.config(id).is_some_and(|layer| layer.mode == LayerMode::Hide)
}

/// Converts an expected version of 0 to `Absent` if the environment has no base. Version 0 requires that the
/// environment has no layer of its own. Without a base, this means that the config does not exist.
fn own_version(view: &View, id: &ConfigId, expected: Precondition) -> Precondition {
    match expected {
        Precondition::Version(Version(0)) if !is_based(view, &id.environment_id()) => Precondition::Absent,
        expected => expected,
    }
}

/// Whether a config was changed or deleted concurrently.
pub(crate) fn is_conflict(rejection: &Rejection) -> bool {
    matches!(
        rejection,
        Rejection::VersionConflict { .. } | Rejection::ConfigNotFound(_) | Rejection::Inherited(_)
    )
}

/// The result of a request that has nothing to change at this revision.
fn unchanged(ctx: &RequestContext, revision: Revision) -> WriteOutcome<TransactionResult> {
    let mode = if ctx.dry_run { CommitMode::DryRun(Vec::new()) } else { CommitMode::Committed };
    let nothing = TransactionResult { results: Vec::new(), secrets_left_out: Vec::new() };
    WriteOutcome::Changed(ChangeResult::new(nothing, revision, mode))
}

/// Validates the operations without reading any state.
fn shape(steps: &[Step]) -> Result<(), Error> {
    if steps.is_empty() || steps.len() > TRANSACTION_OPERATIONS_MAX {
        let message = format!("has {} items, 1 to {TRANSACTION_OPERATIONS_MAX} are allowed", steps.len());
        return Err(Error::Invalid { field: "operations", message });
    }
    let mut seen = BTreeSet::new();
    for (number, step) in steps.iter().enumerate() {
        if !seen.insert(step.id()) {
            let rejection = Box::new(Rejection::ConfigRepeated(step.id().clone()));
            let operation = u32::try_from(number).unwrap_or(u32::MAX);
            return Err(Error::Rejected(Rejection::Operation { operation, rejection }));
        }
    }
    Ok(())
}

/// Builds one result for each operation; the receipt has the versions of the writes.
fn results(steps: &[Step], changed: WriteOutcome<Receipt>) -> Result<WriteOutcome<TransactionResult>, Error> {
    changed.map(|receipt| {
        let made = |version| WriteReceipt { version, unchanged: false };
        let writes = match receipt {
            Receipt::Versions(versions) => versions.into_iter().map(made).collect(),
            Receipt::Writes(writes) => writes,
            Receipt::Config(config) => vec![made(config.version)],
            Receipt::ConfigUnchanged(config) => {
                vec![WriteReceipt { version: config.version, unchanged: true }]
            }
            Receipt::ConfigDeleted(version) => vec![made(version)],
            Receipt::Nothing => Vec::new(),
            _ => return Err(Error::unexpected_receipt()),
        };

        let mut writes = writes.into_iter();
        let result = |step: &Step| {
            let write = match step {
                Step::Check { expected, .. } => Some(made(expected.version().unwrap_or_default())),
                Step::Put { .. } | Step::Delete { .. } => writes.next(),
            };
            let WriteReceipt { version, unchanged } = write.ok_or_else(Error::unexpected_receipt)?;
            Ok(StepResult { step: StepKind::of(step), id: step.id().clone(), version, unchanged })
        };
        let results = steps.iter().map(result).collect::<Result<_, Error>>()?;
        Ok(TransactionResult { results, secrets_left_out: Vec::new() })
    })
}
