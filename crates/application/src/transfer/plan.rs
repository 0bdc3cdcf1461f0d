//! Plans the change for a record: makes all checks and changes nothing.

use super::engine::ImportEngine;
use super::import::Import;
use super::series::{ResolvedBinding, VersionSlot};
use super::{
    ConfigRecord, EnvironmentRecord, IMPORT_PLANNED_BYTES_MAX, IMPORT_SCHEMA_VERSIONS_MAX, ImportMode,
    SchemaRecord,
};
use crate::configs::layer_mode;
use crate::error::{Error, Hazard};
use crate::layers::{is_based, present, read_error};
use crate::ports::{CompiledSchema, SchemaFault, View};
use crate::projects::{BaseChange, CreateEnvironment, UpdateEnvironment};
use crate::request::RequestContext;
use crate::schemas::{CreateSchema, Schemas, UpdateSchema};
use crate::write::PlannedState;
use domain::limits::SCHEMA_BYTES_MAX;
use domain::{
    Binding, BindingChange, ChangeKind, ConfigId, ConfigWrite, Content, Environment, EnvironmentId,
    EnvironmentName, LayerMode, Permission, Precondition, Rejection, Resource, Schema, SchemaId, SchemaUse,
    SealTerms, SecretForm, SecretPlace,
};
use std::ops::Bound;

/// The change that a record requires.
#[derive(Debug)]
pub(super) enum ImportAction {
    /// Creates the environment.
    Environment(CreateEnvironment),
    /// Changes the base of an existing environment.
    Rebase(UpdateEnvironment),
    /// Registers the version; `new` if it creates the schema.
    Schema { id: SchemaId, record: SchemaRecord, new: bool },
    /// Writes the document.
    Config { record: ConfigRecord, expected: Precondition },
}

/// The schema binding of a config in the file.
#[derive(Debug)]
enum PlannedBinding {
    /// The bound schema version is registered, or the config has no binding.
    Registered(Option<Binding>),
    /// The bound schema version is on an earlier line of the file and is not registered yet.
    NotRegistered,
}

/// The write of a line, before it is sealed and checked.
pub(super) fn imported_write(
    id: ConfigId,
    content: Content,
    binding: BindingChange,
    mode: LayerMode,
) -> ConfigWrite {
    ConfigWrite {
        id,
        content,
        binding,
        checked: None,
        expected: Precondition::Any,
        kind: ChangeKind::Import,
        keep_same: false,
        mode,
        digest: None,
        sealing: SealTerms::default(),
        edit: None,
    }
}

impl Import {
    pub(super) fn config_id(&self, record: &ConfigRecord) -> ConfigId {
        ConfigId {
            project: self.project.clone(),
            environment: record.environment.clone(),
            key: record.key.clone(),
        }
    }

    /// Fails if the record is outside of the environment that the import is limited to.
    pub(super) fn within_scope(&self, name: &EnvironmentName) -> Result<(), Error> {
        match &self.scope {
            Some(scope) if scope != name => {
                let message = format!("is {name}, but the file is an export of the environment {scope}");
                Err(Error::Invalid { field: "environment", message })
            }
            _ => Ok(()),
        }
    }

    pub(super) fn plan_environment(
        &mut self,
        view: &View,
        line: u64,
        record: &EnvironmentRecord,
    ) -> Result<Option<ImportAction>, Error> {
        let EnvironmentRecord { name, base, is_abstract, description, is_unprotected } = record;
        self.within_scope(name)?;
        let id = EnvironmentId { project: self.project.clone(), name: name.clone() };
        let resource = Resource::Project(&self.project);
        let present = view.state.environment(&id);
        let exists = present.is_some() || self.known.has_environment(name);
        let permission = if exists { Permission::EnvironmentRead } else { Permission::EnvironmentWrite };
        self.require(view, permission, resource)?;

        // If an environment with a base is abstract here but not in the file, assume that an interrupted import left it so.
        let is_unfinished = present.is_some_and(Environment::is_abstract) && !is_abstract && base.is_some();
        let is_same = |present: &Environment| {
            present.base() == base.as_ref() && (present.is_abstract() == *is_abstract || is_unfinished)
        };
        let is_moved = present.is_some_and(|present| self.scope.is_none() && !is_same(present));
        // A new project has empty environments. Giving them their first base takes nothing away.
        let is_blank = present.is_some_and(|present| present.base().is_none() && !present.is_abstract())
            && view.state.layer_keys(&view.state.subtree(&id), Bound::Unbounded).next().is_none();
        if is_moved && !is_blank && !self.change_bases {
            let message = "differs from the base or the abstract flag of the existing environment; make them \
                           equal, or import with bases=change";
            return Err(Error::Invalid { field: "base", message: message.to_owned() });
        }

        self.known.add_environment(name.clone());
        if base.is_some() || *is_abstract {
            self.known.layered.extend(base.iter().chain([name]).cloned());
        }

        if is_moved {
            self.require(view, Permission::EnvironmentWrite, resource)?;
            let expected = None;
            let base = BaseChange::Set(base.clone());
            let is_abstract = Some(*is_abstract);
            let moved = UpdateEnvironment { id, expected, base, is_abstract, description: None };
            return Ok(Some(ImportAction::Rebase(moved)));
        }

        // Without all its layers, an environment would have invalid documents. So the environment stays abstract until
        // the import is complete.
        let is_new = !exists && base.is_some() && !is_abstract;
        if self.scope.is_none() && (is_new || is_unfinished) {
            self.require(view, Permission::EnvironmentWrite, resource)?;
            self.unfinished.push((line, id.clone()));
        }

        if !exists && name.is_production() && !is_unprotected {
            self.known.protected.insert(name.clone());
        }
        let base = base.clone();
        let description = description.clone();
        let is_abstract = *is_abstract || is_new;
        let new = CreateEnvironment { id, base, is_abstract, description, is_unprotected: *is_unprotected };
        Ok((!exists).then_some(ImportAction::Environment(new)))
    }

    /// Plans a schema version. The file's newest version is added unless the target already has it as its newest. A
    /// missing older version is added only if the schema is new, or if the version before it in the file is the
    /// target's newest. Otherwise it is skipped: it would become the target's newest version for a moment, and existing
    /// documents would have to satisfy this outdated schema. An older version is also skipped if one of its references
    /// would change its meaning.
    pub(super) async fn plan_schema(
        &mut self,
        view: &View,
        record: &SchemaRecord,
        newest: bool,
    ) -> Result<Option<ImportAction>, Error> {
        let id = SchemaId { project: self.project.clone(), name: record.name.clone() };
        self.require(view, Permission::SchemaRead, Resource::Project(&self.project))?;
        if self.known.last_number(&record.name) >= Some(record.version) {
            let message = "must be higher than the schema's previous version: list the oldest version first";
            return Err(Error::Invalid { field: "version", message: message.to_owned() });
        }
        let previous = self.known.last(&record.name).cloned();
        self.known.mention(&record.name);
        if self.known.versions >= IMPORT_SCHEMA_VERSIONS_MAX {
            let message = format!("at most {IMPORT_SCHEMA_VERSIONS_MAX} schema versions may be imported");
            return Err(Error::Invalid { field: "schema", message });
        }

        let live = view.state.schema(&id);
        let with_planned = self.planned_state.as_ref().map_or_else(|| view.clone(), PlannedState::now);
        let equal_version = match live {
            Some(live) => self.known.find(&with_planned, live, record, newest)?,
            None => None,
        };
        let goes_on = match (&previous, live) {
            (Some(VersionSlot::Planned(..)), _) | (_, None) => true,
            (Some(VersionSlot::Registered(version)), Some(live)) => *version == live.latest,
            (Some(VersionSlot::Skipped) | None, Some(_)) => false,
        };
        let planned_before = self.known.is_planned(&record.name);

        // If the file continues the target's history, even a version that repeats an earlier one is added, because
        // later references may mean it.
        let continues = goes_on && self.known.last_number(&record.name) == live.map(|live| live.latest);
        let is_up_to_date = |version, live: &Schema| {
            if newest { version == live.latest && record.mode == live.mode } else { !continues }
        };
        if let (Some(version), Some(live)) = (equal_version, live)
            && !planned_before
            && is_up_to_date(version, live)
        {
            self.known.set(&record.name, record.version, VersionSlot::Registered(version));
            return Ok(None);
        }
        if !newest && !goes_on {
            self.known.set(&record.name, record.version, VersionSlot::Skipped);
            return Ok(None);
        }

        if live.is_some() && self.mode == ImportMode::Create {
            return Err(Error::Rejected(Rejection::SchemaExists(id)));
        }
        self.require(view, Permission::SchemaWrite, Resource::Project(&self.project))?;
        let bytes = record.schema.as_str().len();
        if bytes > SCHEMA_BYTES_MAX {
            let message = format!("has {bytes} bytes, at most {SCHEMA_BYTES_MAX} are allowed");
            return Err(Error::Invalid { field: "schema", message });
        }
        if self.known.planned_bytes + bytes > IMPORT_PLANNED_BYTES_MAX {
            let message =
                format!("at most {IMPORT_PLANNED_BYTES_MAX} bytes of new schemas are checked at a time");
            return Err(Error::Invalid { field: "schema", message });
        }

        let new = live.is_none() && !planned_before;
        let slot = self.try_schema(&id, record, new, newest, view).await?;
        let is_skipped = matches!(slot, VersionSlot::Skipped);
        self.known.set(&record.name, record.version, slot);
        if is_skipped {
            return Ok(None);
        }
        self.known.planned_bytes += bytes;
        Ok(Some(ImportAction::Schema { id, record: record.clone(), new }))
    }

    /// Registers the version in the in-memory planned state, with the same use case as the real import. If a reference
    /// would change its meaning, refuses the newest version and skips an older one.
    async fn try_schema(
        &mut self,
        id: &SchemaId,
        record: &SchemaRecord,
        new: bool,
        newest: bool,
        view: &View,
    ) -> Result<VersionSlot, Error> {
        let writer = &self.tools.writer;
        let route = &self.ctx.route;
        let planned_state = self
            .planned_state
            .get_or_insert_with(|| PlannedState::new(&writer.replica, view.clone(), route))
            .clone();
        let engine = std::sync::Arc::new(ImportEngine::for_planning(self.tools.engine.clone()));
        let schemas = Schemas::new(writer.on_planned_state(planned_state.clone(), engine.clone()), engine);
        let view = planned_state.now();
        // The write goes to the copy of the state. It is no dry run, because later records must see this version.
        let ctx = RequestContext { dry_run: false, ..self.ctx.clone() };

        let CompiledSchema { validator, uses, .. } =
            match self.tools.engine.compile(id, &record.schema, &view).await {
                // An older version cannot be compiled if it refers to a skipped version.
                Err(SchemaFault::Invalid(_)) if !newest && self.known.has_skipped => {
                    return Ok(VersionSlot::Skipped);
                }
                compiled => compiled?,
            };

        if let Some(SchemaUse { name, version, .. }) = self.known.changed_reference(&view, id, &uses)? {
            let message = format!(
                "would refer to version {version} of {name} in this project, which differs from the version in the \
                 file; in the source, register {} again with a reference to the newest version of {name}",
                id.name
            );
            return if newest {
                Err(Error::Invalid { field: "schema", message })
            } else {
                Ok(VersionSlot::Skipped)
            };
        }

        let id = id.clone();
        let schema = record.schema.clone();
        let made = if new {
            schemas.create(&ctx, CreateSchema { id, schema, mode: record.mode }).await?.changed()?.item
        } else {
            let request = UpdateSchema { id, schema, mode: Some(record.mode), expected: None };
            schemas.update(&ctx, request).await?.changed()?.item.detail
        };
        Ok(VersionSlot::Planned(made.version.version, validator))
    }

    pub(super) async fn plan_config(
        &self,
        view: &View,
        record: &ConfigRecord,
    ) -> Result<Option<ImportAction>, Error> {
        self.within_scope(&record.environment)?;
        let id = self.config_id(record);
        // Read permission is required, because the result "unchanged" reveals the stored document. Permission to read
        // the whole project is enough, even for an abstract environment that the API key's scope does not name.
        self.require(view, Permission::DocumentRead, Resource::Config(&id)).or_else(|error| {
            match self.require(view, Permission::DocumentRead, Resource::Project(&self.project)) {
                Ok(()) => Ok(()),
                Err(_) => Err(error),
            }
        })?;
        self.require(view, Permission::DocumentWrite, Resource::Config(&id))?;
        let environment = id.environment_id();
        if view.state.environment(&environment).is_none() && !self.known.has_environment(&environment.name) {
            return Err(Error::no_environment(&environment));
        }

        let resolve_binding = record.binding.as_ref().map(|binding| self.known.resolve_binding(binding));
        let write = self.sealed(view, record, resolve_binding.as_ref()).await?;
        let binding = self.check(view, &write, record, resolve_binding).await?;
        if Box::pin(self.is_in_effect(view, record, &binding)).await? {
            return Ok(None);
        }

        let Some(current) = view.state.config(&id) else {
            self.check_mode(view, &id, record)?;
            return Ok(Some(ImportAction::Config { record: record.clone(), expected: Precondition::Absent }));
        };
        let same_binding =
            matches!(binding, PlannedBinding::Registered(binding) if binding == current.binding);
        let same_layer = (current.mode, current.inherits_binding) == (record.mode, record.inherits_binding);
        let same_seals = write.sealing.marked.is_empty();
        if same_binding && same_layer && same_seals && current.digest == write.content.digest() {
            return Ok(None);
        }

        if self.mode == ImportMode::Create {
            return Err(Error::Rejected(Rejection::VersionConflict {
                id,
                expected: None,
                current: current.version,
                updated_by: Some(current.updated_by.clone()),
                updated_at: Some(current.updated_at),
            }));
        }
        self.check_mode(view, &id, record)?;
        let expected = Precondition::Version(current.version);
        Ok(Some(ImportAction::Config { record: record.clone(), expected }))
    }

    /// Whether the file has effective documents, and the layers of the environment already give this one.
    async fn is_in_effect(
        &self,
        view: &View,
        record: &ConfigRecord,
        binding: &PlannedBinding,
    ) -> Result<bool, Error> {
        let ctx = &self.ctx;
        let id = self.config_id(record);
        if self.has_modes
            || !is_based(view, &id.environment_id())
            || !matches!(binding, PlannedBinding::Registered(own) if own.as_ref() == view.state.stack(&id).binding())
        {
            return Ok(false);
        }

        let merger = self.tools.writer.replica.merger(ctx);
        let resolved = present(view, &id, merger).await.map_err(|fault| read_error(view, fault))?;
        let Some(effective) = resolved.and_then(|resolved| resolved.config.content) else { return Ok(false) };
        let chain = view.state.chain(&id.environment_id());
        let is_sealed = |place: &SecretPlace| {
            let mut marks = chain.iter().filter_map(|below| view.state.marks(&below.config(&id.key)));
            effective.secrets().iter().any(|own| own.pointer == place.pointer)
                || (place.form == SecretForm::Marked
                    && marks.any(|marks| marks.pointers.contains(&place.pointer)))
        };
        if !record.content.secrets().iter().all(is_sealed) {
            return Ok(false);
        }
        if effective.as_str() == record.content.as_str() {
            return Ok(true);
        }

        // The file may have plaintext. Without the permission, a comparison would confirm a guess.
        let secrets = &self.tools.secrets;
        if secrets.require_secrets(ctx, view, [&id]).is_err() {
            return Ok(false);
        }
        let opened = secrets.opened(ctx, view, &id, &effective).await;
        // An import may replace secrets whose key is lost.
        Ok(opened.is_ok_and(|opened| opened.as_str() == record.content.as_str()))
    }

    /// Refuses a mode that the write would refuse, unless the file itself may change the bases before that.
    fn check_mode(&self, view: &View, id: &ConfigId, record: &ConfigRecord) -> Result<(), Error> {
        if self.known.layered.contains(&id.environment) {
            return Ok(());
        }
        layer_mode(view, id, self.has_modes.then_some(record.mode)).map(drop)
    }

    /// The write of a record as a dry run seals it.
    async fn sealed(
        &self,
        view: &View,
        record: &ConfigRecord,
        resolved: Option<&ResolvedBinding>,
    ) -> Result<ConfigWrite, Error> {
        let id = self.config_id(record);
        let binding = match resolved {
            Some(ResolvedBinding::Registered(binding)) => BindingChange::Set(Some(binding.clone())),
            Some(ResolvedBinding::Planned(_) | ResolvedBinding::Unknown) => {
                // A schema of the file could test guesses of a stored secret.
                self.tools.secrets.require_secrets(
                    &self.ctx,
                    view,
                    view.state.is_marked(&id).then_some(&id),
                )?;
                BindingChange::Set(record.binding.clone())
            }
            None if record.inherits_binding => BindingChange::Inherit,
            None => BindingChange::Set(None),
        };

        let mut write = imported_write(id, record.content.clone(), binding, record.mode);

        let mut ctx = RequestContext { dry_run: true, ..self.ctx.clone() };
        // What a schema of the file seals is known only once it is registered, so only the write itself is judged.
        let may_be_sealed = match resolved {
            Some(ResolvedBinding::Planned(validator)) => validator.marks_secrets(),
            _ => record.inherits_binding && self.planned_state.is_some(),
        };
        if may_be_sealed {
            ctx = ctx.with_write_options(|options| options.allowed.push(Hazard::Plaintext));
        }
        // A dry run needs no seed.
        let sealer = self.tools.writer.sealer(&ctx, view);
        _ = sealer.seal(&mut write, &[]).await?;
        let is_new = view.state.environment(&write.id.environment_id()).is_none();
        if is_new && self.known.protected.contains(&write.id.environment) && ctx.refuses(Hazard::Plaintext) {
            Box::pin(sealer.refuse_credentials(&write)).await?;
        }
        Ok(write)
    }

    /// Checks the document. Returns the binding of the config.
    async fn check(
        &self,
        view: &View,
        write: &ConfigWrite,
        record: &ConfigRecord,
        resolve_binding: Option<ResolvedBinding>,
    ) -> Result<PlannedBinding, Error> {
        let ctx = &self.ctx;
        let id = &write.id;
        let Some(binding) = &record.binding else { return Ok(PlannedBinding::Registered(None)) };
        // In a layered environment, the effective documents are checked when they are written.
        let is_layered =
            self.known.layered.contains(&id.environment) || view.state.is_layered(&id.environment_id());

        match resolve_binding {
            None | Some(ResolvedBinding::Unknown) => {
                let id = id.schema_id(&binding.schema);
                let version = binding.pinned;
                Err(Error::Rejected(Rejection::BindingUnknown { id, version }))
            }
            Some(ResolvedBinding::Registered(binding)) if is_layered => {
                Ok(PlannedBinding::Registered(Some(binding)))
            }
            Some(ResolvedBinding::Planned(_)) if is_layered => Ok(PlannedBinding::NotRegistered),
            Some(ResolvedBinding::Registered(binding)) => {
                self.tools.writer.checks.check_document(ctx, view, write).await?;
                Ok(PlannedBinding::Registered(Some(binding)))
            }
            Some(ResolvedBinding::Planned(validator)) => {
                let violations =
                    self.tools.secrets.stored_violations(ctx, view, id, &write.content, &*validator).await?;
                if violations.is_empty() {
                    return Ok(PlannedBinding::NotRegistered);
                }
                let schema = format!("schema {} of the file", binding.schema);
                Err(Error::ValidationFailed { schema, violations })
            }
        }
    }
}
