//! Exporting a view, record by record. Keeps names in memory, but never more than one document at a time.

use super::protection_records::UnwrittenProtections;
use super::{ConfigRecord, EnvironmentRecord, ExportHeader, ExportRecord, SchemaRecord, Totals};
use crate::candidates::StagedConfigs;
use crate::error::{Error, SecretError};
use crate::layers::{is_based, present};
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use crate::request::{RequestContext, yield_now};
use crate::secrets::{SecretValues, with_seals};
use domain::{
    ConfigId, ConfigKey, Content, Environment, EnvironmentId, EnvironmentName, KeyFilter, LayerMode,
    Permission, ProjectName, Resource, ResourceKind, Revision, Schema, SchemaId, SchemaName, SchemaRevision,
    SchemaVersion,
};
use exact_json::{JsonNode, parse};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

/// An item of an export.
#[derive(Clone, Debug)]
pub enum ExportLine {
    /// The header; comes first.
    Header(ExportHeader),
    Record(ExportRecord),
    /// The totals; comes last and proves that the export is complete.
    End(Totals),
}

/// An export in progress. All its records are from one view.
#[derive(Debug)]
pub struct Export {
    view: View,
    header: Option<ExportHeader>,
    /// The environment; `None` for the whole project.
    only: Option<EnvironmentName>,
    /// Whether to export the effective documents of the environment instead of its layers.
    is_effective: bool,
    project: ProjectName,
    environments: VecDeque<EnvironmentRecord>,
    schemas: VecDeque<(SchemaName, SchemaVersion)>,
    /// Whether `schemas` are in an order in which they can be registered.
    ordered: bool,
    /// The environments whose configs are not exported yet, grouped by inheritance tree. In each tree, bases come
    /// first.
    trees: VecDeque<Vec<EnvironmentId>>,
    /// The last exported key of the current tree, which is the first entry of `trees`.
    after: Option<ConfigKey>,
    /// The layers of the key `after` that are not exported yet.
    layers: VecDeque<ConfigId>,
    protections: UnwrittenProtections,
    totals: Totals,
    done: bool,
    /// The receiver, whose rights are checked again during the export.
    reader: ExportReader,
}

/// The receiver of an export.
#[derive(Debug)]
pub(super) struct ExportReader {
    pub(super) replica: LocalReplica,
    pub(super) secrets: Arc<SecretValues>,
    pub(super) ctx: RequestContext,
}

impl Export {
    pub(super) fn new(reader: ExportReader, view: View, header: ExportHeader) -> Self {
        let project = header.project.clone();
        let only = header.environment.clone();
        let (environments, trees) = if let Some(only) = &only {
            let id = EnvironmentId { project: project.clone(), name: only.clone() };
            (VecDeque::from([only.clone().into()]), VecDeque::from([vec![id]]))
        } else {
            let mut sorted: Vec<&Environment> = view.state.environments(&project).collect();
            // An import needs each base before the environments that inherit from it.
            sorted.sort_by_key(|environment| view.state.chain(&environment.id).len());
            let roots = sorted.iter().filter(|environment| environment.base().is_none());
            let trees = roots.map(|root| view.state.subtree(&root.id).into_vec()).collect();
            (sorted.into_iter().map(EnvironmentRecord::from).collect(), trees)
        };

        let bound = only.as_ref().map(|name| {
            bound_schemas(&view, &EnvironmentId { project: project.clone(), name: name.clone() })
        });
        let wanted = |name: &SchemaName| bound.as_ref().is_none_or(|bound| bound.contains(name));
        let schemas: Vec<_> = view.state.schemas(&project).filter(|schema| wanted(&schema.id.name)).collect();
        let ordered = schemas.iter().all(|schema| schema.uses.is_empty());
        let versions = |schema: &&Schema| {
            let versions: Vec<SchemaVersion> = schema.all_versions().collect();
            let name = schema.id.name.clone();
            versions.into_iter().map(move |version| (name.clone(), version))
        };
        let schemas: VecDeque<_> = schemas.iter().flat_map(versions).collect();

        let protections = only.is_none().then(|| UnwrittenProtections::of(&view, &project));
        Self {
            protections: protections.unwrap_or_default(),
            is_effective: !header.own,
            header: Some(header),
            only,
            trees,
            schemas,
            ordered,
            environments,
            after: None,
            layers: VecDeque::new(),
            totals: Totals::default(),
            done: false,
            project,
            view,
            reader,
        }
    }

    /// Checks that the caller may still read the export: the API key, the session and the rights still exist. The
    /// expiry of the access token does not end an export. Must be called regularly during the export.
    pub async fn still_allowed(&self) -> Result<(), Error> {
        let ExportReader { replica, ctx, .. } = &self.reader;
        let ctx = RequestContext { expires_at: None, ..ctx.clone() };
        let view = replica.view(Freshness::STALE).await?;
        let project = &self.project;
        let now = replica.now();
        let environment = self.only.clone().map(|name| EnvironmentId { project: project.clone(), name });
        let resource = environment.as_ref().map_or(Resource::Project(project), Resource::Environment);
        if ctx.reveal == Some(true) {
            ctx.require(&view, Permission::SecretRead, resource, now)?;
        }
        ctx.require(&view, Permission::DocumentRead, resource, now)
    }

    /// The revision of the view.
    pub fn revision(&self) -> Revision {
        self.view.state.revision()
    }

    /// For a stale view: time since this node last heard from a leader, in milliseconds.
    pub fn stale_for_ms(&self) -> Option<u64> {
        self.view.stale_for_ms
    }

    /// The next item; `None` after the end. After an error the export is incomplete.
    pub async fn next(&mut self) -> Result<Option<ExportLine>, Error> {
        if let Some(header) = self.header.take() {
            return Ok(Some(ExportLine::Header(header)));
        }

        yield_now().await;
        let record = match self.environments.pop_front() {
            Some(environment) => Some(ExportRecord::Environment(environment)),
            None => match self.schema().await? {
                Some(record) => Some(ExportRecord::Schema(record)),
                None => match self.served_config().await? {
                    Some(record) => Some(ExportRecord::Config(record)),
                    None => self.protections.next(&self.view)?.map(ExportRecord::Protection),
                },
            },
        };
        if let Some(record) = record {
            self.totals.count(&record);
            return Ok(Some(ExportLine::Record(record)));
        }

        let first = !std::mem::replace(&mut self.done, true);
        Ok(first.then_some(ExportLine::End(self.totals)))
    }

    async fn schema(&mut self) -> Result<Option<SchemaRecord>, Error> {
        if !std::mem::replace(&mut self.ordered, true) {
            self.order().await?;
        }
        let Some((name, version)) = self.schemas.pop_front() else { return Ok(None) };

        let schema = self.live(&name)?;
        let mode = schema.mode;
        let newest = version == schema.latest;
        let looks_newest = self.schemas.front().is_none_or(|(next, _)| *next != name);
        let body = self.body(&name, version)?;
        // The record says whether it is the newest only if an import could not tell that from the order.
        let newest = (newest != looks_newest).then_some(newest);
        Ok(Some(SchemaRecord { name, version, mode, schema: body.schema, newest }))
    }

    /// Sorts the schema versions by the revisions that registered them. In this order, a version comes after the
    /// versions that it refers to. On import, a reference without a version then resolves to the same version as in the
    /// source.
    async fn order(&mut self) -> Result<(), Error> {
        let mut by_revision = BTreeMap::new();
        for (name, version) in std::mem::take(&mut self.schemas) {
            yield_now().await;
            by_revision.insert(self.body(&name, version)?.revision, (name, version));
        }
        self.schemas = by_revision.into_values().collect();
        Ok(())
    }

    fn live(&self, name: &SchemaName) -> Result<&Schema, Error> {
        let id = SchemaId { project: self.project.clone(), name: name.clone() };
        self.view.state.schema(&id).ok_or_else(|| Error::not_found(ResourceKind::Schema, name))
    }

    fn body(&self, name: &SchemaName, version: SchemaVersion) -> Result<SchemaRevision, Error> {
        let id = SchemaId { project: self.project.clone(), name: name.clone() };
        let body = self.view.archive.schema_revision(&id, version)?;
        body.ok_or_else(|| Error::not_found(ResourceKind::SchemaVersion, version))
    }

    /// Fails if the export is to reveal secrets and could not, while the caller can still be told why.
    pub(super) async fn admitted(self) -> Result<Self, Error> {
        let ExportReader { replica, secrets, ctx } = &self.reader;
        if ctx.reveal != Some(true) {
            return Ok(self);
        }
        self.still_allowed().await?;

        for environment in self.trees.iter().flatten() {
            let all = KeyFilter::default();
            let stable = StagedConfigs::default();
            match secrets.require_servable(ctx, replica, &self.view, environment, &all, &stable).await {
                // A layer has no secrets of a base.
                Err(Error::Secret(SecretError::NotInherited { .. })) if !self.is_effective => {}
                other => other?,
            }
        }
        Ok(self)
    }

    async fn served_config(&mut self) -> Result<Option<ConfigRecord>, Error> {
        let Some(mut record) = self.config().await? else { return Ok(None) };
        let ExportReader { secrets, ctx, .. } = &self.reader;
        let id = ConfigId {
            project: self.project.clone(),
            environment: record.environment.clone(),
            key: record.key.clone(),
        };
        let seals = self.seals_without_value(&id, &record.content).await?;
        if ctx.reveal == Some(true) && record.content.has_secrets() {
            let ctx = RequestContext { expires_at: None, ..ctx.clone() };
            record.content = secrets.revealed(&ctx, &self.view, &id, &record.content).await?;
        }
        record.content = with_seals(record.content, &seals);
        Ok(Some(record))
    }

    /// The sealed pointers at which the exported document has no value.
    async fn seals_without_value(&self, id: &ConfigId, content: &Content) -> Result<BTreeSet<String>, Error> {
        let state = &self.view.state;
        let mut sources = state.chain(&id.environment_id());
        sources.truncate(if self.is_effective { usize::MAX } else { 1 });
        let marks = sources.iter().filter_map(|source| state.marks(&source.config(&id.key)));
        let mut pointers: BTreeSet<String> = marks.flat_map(|marks| marks.pointers.iter().cloned()).collect();
        pointers.retain(|pointer| content.secrets().iter().all(|place| place.pointer != *pointer));
        if pointers.is_empty() {
            return Ok(pointers);
        }

        let content = content.clone();
        let bytes = content.as_str().len();
        let without_value = move || {
            if let Some(document) = parse(content.as_str()) {
                pointers.retain(|pointer| document.place(pointer).ok().is_none_or(JsonNode::is_null));
            }
            pointers
        };
        self.reader.ctx.work(bytes, without_value).await
    }

    async fn config(&mut self) -> Result<Option<ConfigRecord>, Error> {
        loop {
            if let Some(id) = self.layers.pop_front() {
                return self.layer(&id).map(Some);
            }
            let Some(tree) = self.trees.front() else { return Ok(None) };
            if let [environment] = &tree[..]
                && self.is_effective
                && is_based(&self.view, environment)
            {
                // The export does not include the environment's bases, so it must contain the effective documents.
                if let Some(record) = self.effective(environment).await? {
                    self.after = Some(record.key.clone());
                    return Ok(Some(record));
                }
            } else {
                let from = self.after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
                let key = self.view.state.layer_keys(tree, from).next().cloned();
                if let Some(key) = key {
                    let layers = tree.iter().map(|environment| environment.config(&key));
                    self.layers = layers.filter(|id| self.view.state.config(id).is_some()).collect();
                    self.after = Some(key);
                    continue;
                }
            }
            self.trees.pop_front();
            self.after = None;
        }
    }

    /// The record of one layer.
    fn layer(&self, id: &ConfigId) -> Result<ConfigRecord, Error> {
        let config = self.view.state.config(id).ok_or(Error::Contended)?;
        let body = self.view.archive.config_revision(id, config.version)?.ok_or(Error::Contended)?;
        let hidden = (config.mode == LayerMode::Hide).then(Content::empty);
        Ok(ConfigRecord {
            environment: config.id.environment.clone(),
            key: config.id.key.clone(),
            binding: config.binding.clone(),
            inherits_binding: config.inherits_binding,
            mode: config.mode,
            content: body.content.or(hidden).ok_or(Error::Contended)?,
        })
    }

    /// The next config of the environment, with its effective document.
    async fn effective(&self, environment: &EnvironmentId) -> Result<Option<ConfigRecord>, Error> {
        let view = &self.view;
        let from = self.after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        let chain = view.state.chain(environment);
        let merger = self.reader.replica.merger(&self.reader.ctx);
        for key in view.state.layer_keys(&chain, from) {
            let id = environment.config(key);
            if let Some(content) =
                present(view, &id, merger).await?.and_then(|resolved| resolved.config.content)
            {
                return Ok(Some(ConfigRecord {
                    binding: view.state.stack(&id).binding().cloned(),
                    inherits_binding: false,
                    mode: LayerMode::Replace,
                    content,
                    environment: id.environment,
                    key: id.key,
                }));
            }
        }
        Ok(None)
    }
}

/// The schemas that the environment's configs are bound to, and the schemas that they reference.
fn bound_schemas(view: &View, environment: &EnvironmentId) -> BTreeSet<SchemaName> {
    let mut names = BTreeSet::new();
    let mut unvisited: Vec<SchemaName> = Vec::new();
    let chain = view.state.chain(environment);
    for key in view.state.layer_keys(&chain, Bound::Unbounded) {
        let stack = view.state.stack(&environment.config(key));
        if let Some(binding) = stack.binding().filter(|binding| !names.contains(&binding.schema)) {
            names.insert(binding.schema.clone());
            unvisited.push(binding.schema.clone());
        }
    }

    while let Some(name) = unvisited.pop() {
        let id = SchemaId { project: environment.project.clone(), name };
        for used in view.state.schema(&id).into_iter().flat_map(|schema| &schema.uses) {
            if names.insert(used.clone()) {
                unvisited.push(used.clone());
            }
        }
    }

    // Every cluster has the built-in schema.
    let project = &environment.project;
    names.retain(|name| !view.state.is_built_in(&SchemaId { project: project.clone(), name: name.clone() }));
    names
}
