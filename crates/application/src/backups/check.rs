//! Checks the documents of a backup before a restore: no effective document may break its schema.

use crate::checks::EffectiveArchive;
use crate::debug::debug_by_name;
use crate::documents::stored_numbers::survey;
use crate::error::{DocumentFailure, Error, SecretError};
use crate::layer_ref::LayerRef;
use crate::ports::{Archive, ArchiveError, ChangeQuery, Changes, Keyring, SchemaEngine, View, Violation};
use crate::secrets::Opener;
use domain::{
    AuditEntry, Config, ConfigId, ConfigRevision, Revision, SchemaId, SchemaMode, SchemaRef, SchemaRevision,
    SchemaVersion, SecretForm, State, Version,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Number of documents that are checked in one batch.
const BATCH_DOCUMENTS: usize = 512;

/// A schema version.
type SchemaKey = (SchemaId, SchemaVersion);
/// The documents that must satisfy each schema version.
type BoundDocuments = BTreeMap<SchemaKey, Vec<(ConfigId, Version)>>;

/// The layers of each config in a tree of environments: a root environment and all that inherit from it. The map key is
/// the config id in the root environment.
type LayersByRoot = BTreeMap<ConfigId, Vec<ConfigRevision>>;

/// The schema versions of a backup.
pub type BackupSchemas = BTreeMap<SchemaKey, SchemaRevision>;

/// Checks the documents of a backup in batches, while the backup is being read.
pub struct BackupCheck {
    engine: Arc<dyn SchemaEngine>,
    /// The layers read so far, for each config that still has unread layers. The key is the config id in the root
    /// environment. All layers of a config are needed to build its effective documents.
    waiting: LayersByRoot,
    failures: Vec<DocumentFailure>,
    keyring: Option<Arc<dyn Keyring>>,
    allows_missing_keys: bool,
    unchecked: u64,
}

debug_by_name!(BackupCheck);

impl BackupCheck {
    /// Begins a check.
    pub fn new(engine: Arc<dyn SchemaEngine>) -> Self {
        Self {
            engine,
            waiting: LayersByRoot::new(),
            failures: Vec::new(),
            keyring: None,
            allows_missing_keys: false,
            unchecked: 0,
        }
    }

    /// Adds the keys with which secrets are checked. A document that needs a missing key fails the whole check.
    #[must_use]
    pub fn with_keyring(self, keyring: Arc<dyn Keyring>) -> Self {
        Self { keyring: Some(keyring), ..self }
    }

    /// Leaves the documents that need a missing key unchecked, instead of failing.
    #[must_use]
    pub fn allowing_missing_keys(self) -> Self {
        Self { allows_missing_keys: true, ..self }
    }

    /// The number of bound documents with secrets that could not be opened. They never count as invalid.
    pub fn unchecked(&self) -> u64 {
        self.unchecked
    }

    /// The number of documents that are kept in memory until the other layers of their configs are read.
    pub fn waiting(&self) -> usize {
        self.waiting.values().map(Vec::len).sum()
    }

    /// Checks the next batch of current documents. `state` and `schemas` come from the backup.
    pub async fn add(
        &mut self,
        state: &State,
        schemas: &Arc<BackupSchemas>,
        documents: Vec<ConfigRevision>,
    ) -> Result<(), Error> {
        let mut alone = Vec::new();
        let mut complete = LayersByRoot::new();
        for document in documents {
            if state.is_layered(&document.id.environment_id()) {
                complete.extend(self.complete(state, document));
            } else {
                alone.push(document);
            }
        }
        self.check_layers(state, schemas, complete).await?;
        let mut bound = BoundDocuments::new();
        for document in &alone {
            if let Some(schema) = required(state, &document.id, document.schema.as_ref()) {
                bound.entry(schema).or_default().push((document.id.clone(), document.version));
            }
        }
        self.check(state, &archive(schemas, alone), bound).await
    }

    /// Checks the remaining documents. Returns the documents that break their schemas.
    pub async fn finish(
        &mut self,
        state: &State,
        schemas: &Arc<BackupSchemas>,
    ) -> Result<Vec<DocumentFailure>, Error> {
        let rest = std::mem::take(&mut self.waiting);
        self.check_layers(state, schemas, rest).await?;
        self.failures.sort_by(|left, right| left.id.cmp(&right.id));
        Ok(std::mem::take(&mut self.failures))
    }

    /// Adds a layer. If it is the last layer of its config, returns all layers of that config. Drops configs without a
    /// binding.
    fn complete(&mut self, state: &State, layer: ConfigRevision) -> Option<(ConfigId, Vec<ConfigRevision>)> {
        let root = state.chain(&layer.id.environment_id()).pop()?;
        let configs = state.subtree(&root).into_iter().map(|environment| environment.config(&layer.id.key));
        let all: Vec<&Config> = configs.filter_map(|id| state.config(&id)).collect();
        if all.iter().all(|config| config.binding.is_none()) {
            return None;
        }
        let root = root.config(&layer.id.key);
        let read = self.waiting.entry(root.clone()).or_default();
        read.push(layer);
        if read.len() == all.len() { self.waiting.remove_entry(&root) } else { None }
    }

    /// Checks the effective documents of configs in all environments of their trees.
    async fn check_layers(
        &mut self,
        state: &State,
        schemas: &Arc<BackupSchemas>,
        layers: LayersByRoot,
    ) -> Result<(), Error> {
        let mut bound = BoundDocuments::new();
        for root in layers.keys() {
            let tree = state.subtree(&root.environment_id()).into_iter();
            let configs = tree
                .filter(|environment| !state.is_abstract(environment))
                .map(|environment| environment.config(&root.key));
            for id in configs.filter(|id| state.stack(id).exists()) {
                // `required` returns `None` for an unpinned binding to a schema in ratchet mode, so such an effective
                // document is skipped. It may legitimately be invalid: a change to its base is accepted if the document
                // was already failing.
                if let Some(schema) = required(state, &id, None) {
                    let version = state.config(&id).map_or_default(|layer| layer.version);
                    bound.entry(schema).or_default().push((id, version));
                }
            }
        }
        if bound.is_empty() {
            return Ok(());
        }
        self.check(state, &archive(schemas, layers.into_values().flatten().collect()), bound).await
    }

    /// Leaves out the documents with a secret that stays sealed: its key is missing, its seed was discarded, or a base
    /// withholds it.
    fn without_sealed(
        &mut self,
        effective: &dyn Archive,
        documents: Vec<(ConfigId, Version)>,
    ) -> Result<Vec<(ConfigId, Version)>, Error> {
        let mut open = Vec::new();
        for (id, version) in documents {
            let is_sealed = match effective.config_revision(&id, version).map_err(Error::from) {
                Ok(found) => found.and_then(|found| found.content).is_some_and(|content| {
                    content.secrets().iter().any(|place| place.form != SecretForm::Open)
                }),
                Err(Error::Secret(SecretError::Lost(_))) => true,
                Err(Error::Secret(SecretError::KeyUnavailable(_))) if self.allows_missing_keys => true,
                Err(error) => return Err(error),
            };
            self.unchecked += u64::from(is_sealed);
            open.extend((!is_sealed).then_some((id, version)));
        }
        Ok(open)
    }

    async fn check(
        &mut self,
        state: &State,
        archive: &Arc<dyn Archive>,
        bound: BoundDocuments,
    ) -> Result<(), Error> {
        let view = View { state: Arc::new(state.clone()), archive: archive.clone(), stale_for_ms: None };
        for ((schema, version), mut documents) in bound {
            let opener = Opener::new(self.keyring.as_ref(), view.state.clone(), &schema.project).await;
            let effective = EffectiveArchive::new(view.clone(), Arc::default(), opener);
            let archive: &Arc<dyn Archive> = &(effective.clone() as _);
            if state.seed(&schema.project).is_some() {
                documents = self.without_sealed(&**archive, documents)?;
            }
            let validator = self.engine.committed(&schema, version, &**archive).await?;
            for batch in documents.chunks(BATCH_DOCUMENTS) {
                let found = survey(&*validator, archive, batch).await?;
                for ((id, version), violations) in batch.iter().zip(found) {
                    let violations = effective.redacted(id, violations.unwrap_or_default());
                    if !violations.is_empty() {
                        self.failures.push(failure(state, id, *version, violations));
                    }
                }
            }
        }
        Ok(())
    }
}

fn failure(state: &State, id: &ConfigId, version: Version, violations: Vec<Violation>) -> DocumentFailure {
    let layers = if state.is_layered(&id.environment_id()) {
        state.stack(id).layers.into_iter().map(LayerRef::from).collect()
    } else {
        Vec::new()
    };
    DocumentFailure { id: id.clone(), version, layers, violations }
}

/// The schema version that a document must satisfy; `None` without a binding. Under [`SchemaMode::Ratchet`], a document
/// may fail the newest version until it is written again, but must satisfy the version it was `checked` against.
fn required(state: &State, id: &ConfigId, checked: Option<&SchemaRef>) -> Option<SchemaKey> {
    let binding = state.stack(id).binding()?;
    let schema = id.schema_id(&binding.schema);
    if state.is_built_in(&schema) {
        return Some((schema, domain::BUILT_IN_VERSION));
    }
    let newest = state.schema(&schema).filter(|schema| schema.mode == SchemaMode::Strict);
    let version =
        binding.pinned.or(newest.map(|schema| schema.latest)).or(checked.map(|checked| checked.version))?;
    Some((schema, version))
}

fn archive(schemas: &Arc<BackupSchemas>, documents: Vec<ConfigRevision>) -> Arc<dyn Archive> {
    let documents =
        documents.into_iter().map(|document| ((document.id.clone(), document.version), document)).collect();
    Arc::new(BackupArchive { schemas: schemas.clone(), documents })
}

/// All schemas of a backup, and some of its documents.
struct BackupArchive {
    schemas: Arc<BackupSchemas>,
    documents: BTreeMap<(ConfigId, Version), ConfigRevision>,
}

impl Archive for BackupArchive {
    fn config_revision(
        &self,
        id: &ConfigId,
        version: Version,
    ) -> Result<Option<ConfigRevision>, ArchiveError> {
        Ok(self.documents.get(&(id.clone(), version)).cloned())
    }

    fn config_history(
        &self,
        _: &ConfigId,
        _: Option<Version>,
        _: usize,
    ) -> Result<Vec<ConfigRevision>, ArchiveError> {
        Ok(Vec::new())
    }

    fn config_changes(&self, _: &ChangeQuery<'_>) -> Result<Changes, ArchiveError> {
        Ok(Changes::Gone)
    }

    fn schema_revision(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
    ) -> Result<Option<SchemaRevision>, ArchiveError> {
        Ok(self.schemas.get(&(id.clone(), version)).cloned())
    }

    fn change_body(&self, _: &domain::ChangeBodyId) -> Result<Option<domain::ChangeBody>, ArchiveError> {
        Ok(None)
    }

    fn audit_entries(&self, _: Revision, _: usize) -> Result<Vec<AuditEntry>, ArchiveError> {
        Ok(Vec::new())
    }
}
