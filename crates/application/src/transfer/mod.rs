//! Export and import of a whole project or environment as records.
//!
//! An export reads one view, so it is consistent no matter how long it takes. An import applies the same checks as
//! individual changes do. The encoding of records is not defined here.

mod batch;
mod counting;
mod engine;
mod export;
mod import;
mod plan;
mod protection;
mod protection_records;
mod replace;
mod report;
mod review;
mod series;
mod temporary;

pub use export::{Export, ExportLine};
pub use import::{
    IMPORT_PLANNED_BYTES_MAX, IMPORT_RETAINED_MAX, IMPORT_SCHEMA_VERSIONS_MAX, IMPORT_WINDOW_BYTES_MAX,
    Import, ImportMode, ImportRequest,
};
pub use protection_records::{ContractRecord, PolicyRecord, ProtectionRecord};
pub use report::{Counts, ImportFailure, ImportReport};

use crate::contracts::Contracts;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{Freshness, SchemaEngine, View};
use crate::projects::Projects;
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use crate::review::Policies;
use crate::schemas::Schemas;
use crate::secrets::SecretValues;
use crate::transactions::Transactions;
use crate::write::Writer;
use domain::{
    Binding, ConfigKey, Content, Description, Environment, EnvironmentId, EnvironmentName, LayerMode,
    Permission, ProjectName, Resource, ResourceKind, Revision, SchemaMode, SchemaName, SchemaVersion,
};
use export::ExportReader;
use std::fmt;
use std::sync::Arc;

/// Use cases of export and import.
#[derive(Clone)]
pub struct Transfer {
    replica: LocalReplica,
    writer: Arc<Writer>,
    secrets: Arc<SecretValues>,
    engine: Arc<dyn SchemaEngine>,
    projects: Projects,
    schemas: Schemas,
    transactions: Transactions,
    contracts: Contracts,
    policies: Policies,
}

debug_by_name!(Transfer);

/// The source of an export.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ExportHeader {
    pub project: ProjectName,
    /// The environment; `None` for the whole project.
    pub environment: Option<EnvironmentName>,
    /// The revision of the exported view.
    pub revision: Revision,
    /// Whether the configs are the environment's own layers, without inherited configs. The export of a project always
    /// contains layers.
    pub own: bool,
}

/// The number of records of each kind. Contracts and policies are not counted, so that a user can delete their lines.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Totals {
    pub environments: u64,
    /// Schema versions.
    pub schemas: u64,
    pub configs: u64,
}

#[derive(Clone, Debug)]
pub enum ExportRecord {
    /// An environment. A base comes before the environments that inherit from it.
    Environment(EnvironmentRecord),
    /// A schema version. The versions of a schema are in ascending order, and come after the versions that
    /// they refer to.
    Schema(SchemaRecord),
    /// A config with its document.
    Config(ConfigRecord),
    /// A contract or a policy. Only the export of a project has them.
    Protection(ProtectionRecord),
}

#[derive(Clone, Debug)]
pub struct EnvironmentRecord {
    pub name: EnvironmentName,
    /// The base environment, if any.
    pub base: Option<EnvironmentName>,
    pub is_abstract: bool,
    pub description: Description,
    /// See [`CreateEnvironment`](crate::projects::CreateEnvironment). An export never sets it.
    pub is_unprotected: bool,
}

#[derive(Clone, Debug)]
pub struct SchemaRecord {
    pub name: SchemaName,
    /// The version number in the source.
    pub version: SchemaVersion,
    /// What happens if existing documents do not satisfy a new version.
    pub mode: SchemaMode,
    /// The JSON Schema.
    pub schema: Content,
    /// Whether this is the newest version of the schema. With `None`, the order of the records decides: a version is
    /// the newest if the next record does not belong to the same schema.
    pub newest: Option<bool>,
}

/// A config with its document.
#[derive(Clone, Debug)]
pub struct ConfigRecord {
    pub environment: EnvironmentName,
    pub key: ConfigKey,
    /// The binding. A pinned version uses the version number of its [`SchemaRecord`] in the file.
    pub binding: Option<Binding>,
    /// Whether the binding is inherited from the base.
    pub inherits_binding: bool,
    /// How the document combines with the base's document.
    pub mode: LayerMode,
    /// The document; empty for a hidden config. Its places include the sealed pointers that have no value.
    pub content: Content,
}

impl From<EnvironmentName> for EnvironmentRecord {
    /// An environment without a base.
    fn from(name: EnvironmentName) -> Self {
        Self {
            name,
            base: None,
            is_abstract: false,
            description: Description::default(),
            is_unprotected: false,
        }
    }
}

impl From<&Environment> for EnvironmentRecord {
    fn from(environment: &Environment) -> Self {
        Self {
            name: environment.id.name.clone(),
            base: environment.base().cloned(),
            is_abstract: environment.is_abstract(),
            description: environment.description.clone(),
            is_unprotected: false,
        }
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { environments, schemas, configs } = self;
        write!(f, "{environments} environments, {schemas} schema versions and {configs} configs")
    }
}

impl Totals {
    /// Counts a record.
    pub fn count(&mut self, record: &ExportRecord) {
        match record {
            ExportRecord::Environment(_) => self.environments += 1,
            ExportRecord::Schema(_) => self.schemas += 1,
            ExportRecord::Config(_) => self.configs += 1,
            ExportRecord::Protection(_) => {}
        }
    }
}

impl Transfer {
    pub(crate) fn new(
        writer: Arc<Writer>,
        secrets: Arc<SecretValues>,
        engine: Arc<dyn SchemaEngine>,
        contracts: Contracts,
        policies: Policies,
    ) -> Self {
        let engine: Arc<dyn SchemaEngine> = Arc::new(engine::ImportEngine::new(engine));
        Self {
            replica: writer.replica.clone(),
            projects: Projects::new(writer.clone()),
            schemas: Schemas::new(writer.clone(), engine.clone()),
            transactions: Transactions::new(writer.clone()),
            writer,
            secrets,
            engine,
            contracts,
            policies,
        }
    }

    /// Exports a project. The caller must be allowed to read the whole project, because importing an incomplete export
    /// could delete the missing parts.
    pub async fn export_project(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        freshness: Freshness,
    ) -> Result<Export, Error> {
        let resource = Resource::Project(project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await?;
        self.require_frame(ctx, &view, project)?;
        let project = project.clone();
        let revision = view.state.revision();
        let header = ExportHeader { project, environment: None, revision, own: true };
        Export::new(self.reader(ctx), view, header).admitted().await
    }

    /// Exports an environment, with the schemas that its configs are bound to. With `own`, exports the environment's
    /// own layers, otherwise its effective documents.
    pub async fn export_environment(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        own: bool,
        freshness: Freshness,
    ) -> Result<Export, Error> {
        let resource = Resource::Environment(environment);
        let view = self.replica.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await?;
        self.require_frame(ctx, &view, &environment.project)?;
        view.state.environment(environment).ok_or_else(|| Error::no_environment(environment))?;
        let project = environment.project.clone();
        let name = environment.name.clone();
        let header = ExportHeader { project, environment: Some(name), revision: view.state.revision(), own };
        Export::new(self.reader(ctx), view, header).admitted().await
    }

    fn reader(&self, ctx: &RequestContext) -> ExportReader {
        ExportReader { replica: self.replica.clone(), secrets: self.secrets.clone(), ctx: ctx.clone() }
    }

    /// Checks that the project exists and that the caller may read its environments and schemas.
    fn require_frame(&self, ctx: &RequestContext, view: &View, project: &ProjectName) -> Result<(), Error> {
        let now = self.replica.now();
        let resource = Resource::Project(project);
        ctx.require(view, Permission::EnvironmentRead, resource, now)?;
        ctx.require(view, Permission::SchemaRead, resource, now)?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        Ok(())
    }
}
