//! Use cases for schemas: creating, updating, reading, deleting.

mod built_in;
mod followers;
mod listing;
mod secret_marks;

pub use followers::{PLAN_FAILURES_LISTED_MAX, PLAN_VIOLATIONS_MAX};

use crate::commit::{ChangeResult, CommitMode};
use crate::debug::debug_by_name;
use crate::error::{BrokenDocuments, DocumentFailure, Error};
use crate::ports::{CompiledSchema, Freshness, SchemaEngine, SchemaWarnings, Validator, View};
use crate::replica::LocalReplica;
use crate::request::{Page, PageRequest, RequestContext};
use crate::schemas::followers::{FollowerCheck, PlanBounds};
use crate::secrets::SecretValues;
use crate::write::{Attempts, WriteOutcome, Writer};
use domain::{
    Command, ConfigId, Content, Permission, ProjectName, Receipt, Rejection, Resource, ResourceKind,
    Revision, Schema, SchemaCreation, SchemaId, SchemaMode, SchemaName, SchemaRevision, SchemaUpdate,
    SchemaUse, SchemaVersion,
};
use std::sync::Arc;

/// Approximate number of documents that are checked for one page of failures. At this limit the page ends early,
/// possibly empty, with a continuation key.
pub const FAILURES_SCANNED_MAX: usize = 10_000;

/// Use cases for schemas.
#[derive(Clone)]
pub struct Schemas {
    replica: LocalReplica,
    writer: Arc<Writer>,
    secrets: Arc<SecretValues>,
    engine: Arc<dyn SchemaEngine>,
}

debug_by_name!(Schemas);

/// A schema to create.
#[derive(Clone, Debug)]
pub struct CreateSchema {
    pub id: SchemaId,
    /// The JSON Schema.
    pub schema: Content,
    /// What happens if existing documents do not satisfy a new version.
    pub mode: SchemaMode,
}

/// A new version of a schema.
#[derive(Clone, Debug)]
pub struct UpdateSchema {
    pub id: SchemaId,
    /// The JSON Schema.
    pub schema: Content,
    /// What happens if existing documents do not satisfy this or a later version; `None` keeps the mode.
    pub mode: Option<SchemaMode>,
    /// The expected newest version; `None` for any.
    pub expected: Option<SchemaVersion>,
}

/// A version of a schema, with the metadata of the schema.
#[derive(Clone, Debug)]
pub struct SchemaDetail {
    /// The current metadata of the schema.
    pub schema: Schema,
    /// The version with its body.
    pub version: SchemaRevision,
    /// The number of configs with a binding to the schema, excluding configs that inherit the binding.
    pub bound_documents: u64,
    /// The revision at which the schema was read.
    pub revision: Revision,
    /// For a stale read: time since this node last heard from a leader, in milliseconds.
    pub stale_for_ms: Option<u64>,
    /// Only in the result of a change: the keywords that check nothing.
    pub warnings: SchemaWarnings,
}

/// The result of registering a new version.
#[derive(Clone, Debug)]
pub struct UpdatedSchema {
    /// The new version.
    pub detail: SchemaDetail,
    /// Only in a dry run: the documents that would not satisfy the new version, but that the schema mode tolerates.
    pub breaks: Option<BrokenDocuments>,
}

/// A page of the documents that do not satisfy the newest version.
#[derive(Clone, Debug)]
pub struct FailuresPage {
    /// The documents that the caller may read.
    pub page: Page<DocumentFailure, ConfigId>,
    /// The number of failing documents that are left out of the page because the caller may not read them.
    pub hidden: u64,
    /// The newest version, which the documents were checked against.
    pub version: SchemaVersion,
}

impl Schemas {
    pub(crate) fn new(writer: Arc<Writer>, engine: Arc<dyn SchemaEngine>) -> Self {
        Self { replica: writer.replica.clone(), secrets: writer.checks.secrets.clone(), writer, engine }
    }

    /// Creates a schema with its first version.
    pub async fn create(
        &self,
        ctx: &RequestContext,
        request: CreateSchema,
    ) -> Result<WriteOutcome<SchemaDetail>, Error> {
        let CreateSchema { id, schema, mode } = request;
        if let Some(earlier) = self.writer.replayed(ctx).await? {
            return earlier.and_then_async(|earlier| self.read_back(earlier)).await;
        }
        let resource = Resource::Project(&id.project);
        let mut attempts = Attempts::linearizable(&self.writer, ctx);
        loop {
            let freshness = attempts.start()?;
            let view =
                self.replica.authorized_view(ctx, freshness, Permission::SchemaWrite, resource).await?;
            let CompiledSchema { dialect, uses, validator } =
                self.engine.compile(&id, &schema, &view).await?;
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
        let done = self.update_holding(ctx, request, &mut held).await;
        if held && !matches!(done, Ok(WriteOutcome::Changed(_))) {
            // The block on writes expires by itself; this only releases it earlier.
            drop(self.hold(ctx, &id, false).await);
        }
        done
    }

    /// Blocks or unblocks writes of documents that follow the schema.
    async fn hold(&self, ctx: &RequestContext, id: &SchemaId, hold: bool) -> Result<(), Error> {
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
        if let Some(earlier) = self.writer.replayed(ctx).await? {
            let earlier = earlier.and_then_async(|earlier| self.read_back(earlier)).await?;
            return earlier.map(|detail| Ok(UpdatedSchema { detail, breaks: None }));
        }
        let resource = Resource::Project(&id.project);
        let mut view = self
            .replica
            .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::SchemaWrite, resource)
            .await?;
        let mut offered = self.engine.compile(&id, &schema, &view).await?;
        let mut warnings = self.admit_schema(ctx, &view, &id, &offered.validator).await?;
        let mut checked = None;
        let mut attempts = Attempts::linearizable(&self.writer, ctx);
        loop {
            attempts.start()?;
            let Some(current) = view.state.schema(&id) else {
                return Err(Error::no_schema(&id));
            };
            self.secrets.require_secrets(ctx, &view, view.state.secrets_checked_by(&id))?;
            let strict = mode.unwrap_or(current.mode) == SchemaMode::Strict;
            let mut breaks = None;
            if strict || ctx.dry_run {
                let found = self.breaks(ctx, &view, &id, &*offered.validator, checked).await?;
                if strict && found.total > 0 {
                    return Err(Error::SchemaBreaksDocuments(found));
                }
                checked = Some(view.state.revision());
                breaks = ctx.dry_run.then_some(found);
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

    /// Checks the documents that changed after `since`, and counts the failing ones. Lists only the failures that the
    /// caller may read.
    pub(crate) async fn breaks(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &SchemaId,
        validator: &dyn Validator,
        since: Option<Revision>,
    ) -> Result<BrokenDocuments, Error> {
        let may_read = self.may_read(ctx, view);
        let bounds = if ctx.dry_run { PlanBounds::PLAN } else { PlanBounds::REFUSAL };
        let Self { replica, secrets, .. } = self;
        FollowerCheck { view, schema: id, validator, may_read: &may_read, replica, secrets }
            .failing(since, bounds)
            .await
    }

    /// Whether the caller may read a document.
    fn may_read<'a>(
        &self,
        ctx: &'a RequestContext,
        view: &'a View,
    ) -> impl Fn(&ConfigId) -> bool + Sync + use<'a> {
        let now = self.replica.now();
        move |config| ctx.require(view, Permission::DocumentRead, Resource::Config(config), now).is_ok()
    }

    /// The documents that follow the schema (no pinned version) and do not satisfy its newest version, sorted by
    /// environment and key. Documents that the caller may not read are only counted.
    pub async fn failures(
        &self,
        ctx: &RequestContext,
        id: &SchemaId,
        page: PageRequest<ConfigId>,
        freshness: Freshness,
    ) -> Result<FailuresPage, Error> {
        let resource = Resource::Project(&id.project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::SchemaRead, resource).await?;
        view.state
            .project(&id.project)
            .ok_or_else(|| Error::not_found(ResourceKind::Project, &id.project))?;
        let stored = view.state.schema(id).map(|schema| schema.latest);
        let version = stored.or(view.state.is_built_in(id).then_some(domain::BUILT_IN_VERSION));
        let version = version.ok_or_else(|| Error::no_schema(id))?;
        let validator = self.engine.committed(id, version, &*view.archive).await?;
        let may_read = self.may_read(ctx, &view);
        let Self { replica, secrets, .. } = self;
        let check = FollowerCheck {
            view: &view,
            schema: id,
            validator: &*validator,
            may_read: &may_read,
            replica,
            secrets,
        };
        let after = page.after.as_ref().filter(|after| after.project == id.project);
        let stretch = check.stretch(after, page.size, FAILURES_SCANNED_MAX).await?;
        let revision = view.state.revision();
        let stale_for_ms = view.stale_for_ms;
        let page = Page { items: stretch.failures, next: stretch.more_after, revision, stale_for_ms };
        Ok(FailuresPage { page, hidden: stretch.hidden, version })
    }

    /// Deletes a schema. Fails if a config is bound to it or another schema refers to it.
    pub async fn delete(
        &self,
        ctx: &RequestContext,
        id: SchemaId,
        expected: Option<SchemaVersion>,
    ) -> Result<WriteOutcome<()>, Error> {
        self.writer.commit(ctx, Command::DeleteSchema { id, expected }).await?.map(|_| Ok(()))
    }

    /// The newest versions of a project's schemas, sorted by name.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        page: PageRequest<SchemaName>,
        freshness: Freshness,
    ) -> Result<Page<SchemaDetail, SchemaName>, Error> {
        let resource = Resource::Project(project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::SchemaRead, resource).await?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        let schemas = view
            .state
            .schemas(project)
            .filter(|schema| page.after.as_ref().is_none_or(|after| schema.id.name > *after))
            .cloned();
        let page = Page::take(schemas, page.size, &view, |schema| schema.id.name.clone());
        let items =
            page.items.iter().map(|schema| detail(&view, schema, schema.latest)).collect::<Result<_, _>>()?;
        Ok(Page { items, next: page.next, revision: page.revision, stale_for_ms: page.stale_for_ms })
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

fn detail(view: &View, schema: &Schema, version: SchemaVersion) -> Result<SchemaDetail, Error> {
    let missing = || Error::no_schema_version(&schema.id, version);
    if !schema.has(version) {
        return Err(missing());
    }
    let version = view.archive.schema_revision(&schema.id, version)?.ok_or_else(missing)?;
    Ok(SchemaDetail {
        schema: schema.clone(),
        version,
        bound_documents: view.state.bound_count(&schema.id),
        revision: view.state.revision(),
        stale_for_ms: view.stale_for_ms,
        warnings: SchemaWarnings::default(),
    })
}
