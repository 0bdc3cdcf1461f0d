//! Use cases for schemas: creating, updating, reading, deleting.

mod built_in;
mod followers;
mod listing;
mod register;
mod secret_marks;

pub use followers::{PLAN_FAILURES_LISTED_MAX, PLAN_VIOLATIONS_MAX};

use crate::debug::debug_by_name;
use crate::error::{BrokenDocuments, DocumentFailure, Error};
use crate::ports::{Freshness, SchemaEngine, SchemaWarnings, Validator, View};
use crate::replica::LocalReplica;
use crate::request::{Page, PageRequest, RequestContext};
use crate::schemas::followers::{FollowerCheck, PlanBounds};
use crate::secrets::SecretValues;
use crate::write::{WriteOutcome, Writer};
use domain::{
    Command, ConfigId, Content, Permission, ProjectName, Resource, ResourceKind, Revision, Schema, SchemaId,
    SchemaMode, SchemaName, SchemaRevision, SchemaVersion,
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
