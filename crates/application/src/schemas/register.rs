//! Registers the first or a further version of a schema.

use super::{CreateSchema, SchemaDetail, Schemas, UpdateSchema, UpdatedSchema};
use crate::commit::{ChangeResult, CommitMode};
use crate::error::{Error, Hazard};
use crate::ports::{CompiledSchema, Freshness, SchemaWarnings, Validator};
use crate::request::RequestContext;
use crate::write::{Attempts, WriteOutcome};
use domain::{
    Command, Content, Permission, Receipt, Rejection, Resource, Revision, SchemaCreation, SchemaId,
    SchemaMode, SchemaRevision, SchemaUpdate, SchemaUse,
};

impl Schemas {
    /// Creates a schema with its first version.
    pub async fn create(
        &self,
        ctx: &RequestContext,
        request: CreateSchema,
    ) -> Result<WriteOutcome<SchemaDetail>, Error> {
        let change = || self.commit_creation(ctx, request);
        let answer = |earlier| self.read_back(earlier);
        self.writer.unless_replayed(ctx, change, |earlier| earlier.and_then_async(answer)).await
    }

    async fn commit_creation(
        &self,
        ctx: &RequestContext,
        request: CreateSchema,
    ) -> Result<WriteOutcome<SchemaDetail>, Error> {
        let CreateSchema { id, schema, mode } = request;
        let resource = Resource::Project(&id.project);
        let mut attempts = Attempts::linearizable(&self.writer, ctx);
        loop {
            let freshness = attempts.start()?;
            let view =
                self.replica.authorized_view(ctx, freshness, Permission::SchemaWrite, resource).await?;
            let CompiledSchema { dialect, uses, validator } =
                self.engine.compile(&id, &schema, &view).await?;
            refuse_near_miss(ctx, &*validator)?;
            let warnings = self.admit_schema(ctx, &view, &id, &validator).await?;

            let body = Body { schema: schema.clone(), uses: uses.clone(), warnings };
            let id = id.clone();
            let schema = schema.clone();
            let command = Command::CreateSchema(SchemaCreation { id, schema, dialect, mode, uses });
            let changed = self.writer.commit(ctx, command).await;
            if let Some(changed) = attempts.committed(changed, is_outdated).await? {
                return changed.and_then_async(|changed| self.detailed(changed, body)).await;
            }
        }
    }

    /// Registers a new version.
    ///
    /// - Under [`SchemaMode::Strict`], all documents that follow the schema (are bound to it without a pinned version)
    ///   are checked first. If documents change during the check, only the changed documents are checked again.
    /// - Under [`SchemaMode::Ratchet`] only a dry run checks documents, to list those that would fail.
    /// - If documents change faster than they can be checked, writes to them are briefly blocked.
    pub async fn update(
        &self,
        ctx: &RequestContext,
        request: UpdateSchema,
    ) -> Result<WriteOutcome<UpdatedSchema>, Error> {
        let id = request.id.clone();
        let mut held = false;
        let change = || self.update_holding(ctx, request, &mut held);
        let answer = |earlier| async {
            self.read_back(earlier).await?.map(|detail| Ok(UpdatedSchema { detail, breaks: None }))
        };
        let done = self.writer.unless_replayed(ctx, change, |earlier| earlier.and_then_async(answer)).await;
        if held && !matches!(done, Ok(WriteOutcome::Changed(_))) {
            // The block on writes expires by itself; this only releases it earlier.
            drop(self.hold(ctx, &id, false).await);
        }
        done
    }

    /// Blocks or unblocks writes of documents that follow the schema.
    async fn hold(&self, ctx: &RequestContext, id: &SchemaId, hold: bool) -> Result<(), Error> {
        // The idempotency key belongs to the new version. The hold is another command, and must not use it up.
        let ctx = RequestContext { idempotency: None, ..ctx.clone() };
        self.writer.commit(&ctx, Command::HoldSchema { id: id.clone(), hold }).await.map(drop)
    }

    async fn update_holding(
        &self,
        ctx: &RequestContext,
        request: UpdateSchema,
        held: &mut bool,
    ) -> Result<WriteOutcome<UpdatedSchema>, Error> {
        let UpdateSchema { id, schema, mode, expected } = request;
        let resource = Resource::Project(&id.project);
        let mut view = self
            .replica
            .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::SchemaWrite, resource)
            .await?;
        let mut offered = self.engine.compile(&id, &schema, &view).await?;
        refuse_near_miss(ctx, &*offered.validator)?;
        let mut warnings = self.admit_schema(ctx, &view, &id, &offered.validator).await?;

        let mut checked = None;
        let mut attempts = Attempts::linearizable(&self.writer, ctx);
        loop {
            attempts.start()?;
            let Some(current) = view.state.schema(&id) else {
                return Err(Error::no_schema(&id));
            };
            // The caller chooses the schema, and could use it to test guesses of a secret.
            self.secrets.require_secrets(ctx, &view, view.state.secrets_checked_by(&id))?;
            Box::pin(self.refuse_stored_plaintext(ctx, &view, &id, &offered.validator)).await?;

            let strict = mode.unwrap_or(current.mode) == SchemaMode::Strict;
            let mut breaks = None;
            if strict || ctx.dry_run {
                let broken = self.breaks(ctx, &view, &id, &*offered.validator, checked).await?;
                if strict && broken.total > 0 {
                    return Err(Error::SchemaBreaksDocuments(broken));
                }
                checked = Some(view.state.revision());
                breaks = ctx.dry_run.then_some(broken);
            }

            let body =
                Body { schema: schema.clone(), uses: offered.uses.clone(), warnings: warnings.clone() };
            let command = Command::UpdateSchema(SchemaUpdate {
                id: id.clone(),
                schema: schema.clone(),
                dialect: offered.dialect,
                mode,
                expected,
                // A dry run commits nothing, so it need not be retried if documents change. The highest revision makes
                // its check count as current.
                checked: if ctx.dry_run { Revision(u64::MAX) } else { checked.unwrap_or_default() },
                uses: offered.uses.clone(),
            });
            let changed = self.writer.commit(ctx, command).await;
            let outdated = matches!(changed, Err(Error::Rejected(Rejection::ReferencesOutdated(_))));
            if let Some(changed) = attempts.committed(changed, is_outdated).await? {
                let changed = changed.and_then_async(|changed| self.detailed(changed, body)).await?;
                return changed.map(|detail| Ok(UpdatedSchema { detail, breaks }));
            }

            if attempts.needs_hold() {
                self.hold(ctx, &id, true).await?;
                *held = true;
            }
            view = self.replica.view(Freshness::LINEARIZABLE).await?;
            if outdated {
                // The references resolve differently now, so the results of the check are no longer valid.
                offered = self.engine.compile(&id, &schema, &view).await?;
                warnings = self.admit_schema(ctx, &view, &id, &offered.validator).await?;
                checked = None;
            }
        }
    }

    /// Adds the registered body to the receipt of a change.
    async fn detailed(
        &self,
        changed: ChangeResult<Receipt>,
        body: Body,
    ) -> Result<ChangeResult<SchemaDetail>, Error> {
        if matches!(changed.mode, CommitMode::Replayed) {
            return self.read_back(changed).await;
        }
        let revision = changed.revision;
        changed.map(|receipt| {
            let Receipt::Schema { schema, bound_documents } = receipt else {
                return Err(Error::unexpected_receipt());
            };
            let version = SchemaRevision {
                id: schema.id.clone(),
                version: schema.latest,
                revision: schema.revision,
                schema: body.schema,
                dialect: schema.dialect,
                at: schema.created_at,
                by: schema.created_by.clone(),
                uses: body.uses,
            };
            let warnings = body.warnings;
            Ok(SchemaDetail { schema, version, bound_documents, revision, stale_for_ms: None, warnings })
        })
    }

    /// Rebuilds the result of a replayed change from the version that the change registered.
    async fn read_back(&self, earlier: ChangeResult<Receipt>) -> Result<ChangeResult<SchemaDetail>, Error> {
        let revision = earlier.revision;
        let freshness = Freshness { min_revision: Some(revision), ..Freshness::STALE };
        let view = self.replica.view(freshness).await?;

        let mut warnings = SchemaWarnings::default();
        // The change is committed, so a busy engine costs only the warnings.
        if let Receipt::Schema { schema, .. } = &earlier.item
            && let Ok(validator) = self.engine.committed(&schema.id, schema.latest, &*view.archive).await
        {
            warnings = validator.warnings();
        }

        earlier.map(|receipt| {
            let Receipt::Schema { schema, bound_documents } = receipt else {
                return Err(Error::unexpected_receipt());
            };
            let id = &schema.id;
            let version = schema.latest;
            // The lookup cannot find a different schema: version numbers are never reused, not even by a later schema
            // of the same name.
            let gone = || Error::ReplayedSchemaGone { schema: id.clone(), version, revision };
            let version = view.archive.schema_revision(id, version)?.ok_or_else(gone)?;
            Ok(SchemaDetail { schema, version, bound_documents, revision, stale_for_ms: None, warnings })
        })
    }
}

/// Fails if the schema would accept what a misspelt keyword is meant to refuse.
fn refuse_near_miss(ctx: &RequestContext, schema: &dyn Validator) -> Result<(), Error> {
    match schema.warnings().near_miss.filter(|_| ctx.refuses(Hazard::UnknownKeyword)) {
        Some(miss) => Err(Error::unsafe_change(
            Hazard::UnknownKeyword,
            None,
            format!("{}: {}", miss.pointer, miss.message),
        )),
        None => Ok(()),
    }
}

/// Whether documents or references changed after the schema was checked.
fn is_outdated(rejection: &Rejection) -> bool {
    matches!(rejection, Rejection::BoundDocumentsChanged(_) | Rejection::ReferencesOutdated(_))
}

/// The registered body of a schema version.
struct Body {
    schema: Content,
    uses: Vec<SchemaUse>,
    warnings: SchemaWarnings,
}
