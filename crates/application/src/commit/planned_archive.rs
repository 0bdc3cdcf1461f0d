//! A real archive plus versions that are not committed.

use crate::ports::{Archive, ArchiveError, ChangeQuery, Changes};
use domain::{
    AuditEntry, Commit, ConfigId, ConfigRevision, Revision, SchemaId, SchemaRevision, SchemaVersion, Version,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Schema versions that are not committed.
pub(crate) type PlannedSchemas = BTreeMap<(SchemaId, SchemaVersion), SchemaRevision>;

/// Config versions that are not committed.
pub(crate) type PlannedConfigs = BTreeMap<(ConfigId, Version), ConfigRevision>;

pub(crate) fn planned_configs(planned: &Commit) -> Arc<PlannedConfigs> {
    Arc::new(planned.config_revisions().map(|config| ((config.id.clone(), config.version), config)).collect())
}

pub(crate) struct PlannedArchive {
    base: Arc<dyn Archive>,
    configs: Arc<PlannedConfigs>,
    schemas: Arc<PlannedSchemas>,
}

impl PlannedArchive {
    /// The archive `base` plus schema versions that are not committed.
    pub(crate) fn with_schemas(base: Arc<dyn Archive>, schemas: Arc<PlannedSchemas>) -> Self {
        Self { base, configs: Arc::default(), schemas }
    }

    /// The archive `base` plus the config versions of events that are not committed.
    pub(crate) fn with_configs(base: Arc<dyn Archive>, planned: &Commit) -> Self {
        Self::with_planned(base, planned_configs(planned))
    }

    pub(crate) fn with_planned(base: Arc<dyn Archive>, configs: Arc<PlannedConfigs>) -> Self {
        Self { base, configs, schemas: Arc::default() }
    }
}

impl Archive for PlannedArchive {
    fn config_revision(
        &self,
        id: &ConfigId,
        version: Version,
    ) -> Result<Option<ConfigRevision>, ArchiveError> {
        match self.configs.get(&(id.clone(), version)) {
            Some(planned) => Ok(Some(planned.clone())),
            None => self.base.config_revision(id, version),
        }
    }

    fn config_history(
        &self,
        id: &ConfigId,
        before: Option<Version>,
        limit: usize,
    ) -> Result<Vec<ConfigRevision>, ArchiveError> {
        self.base.config_history(id, before, limit)
    }

    fn config_changes(&self, wanted: &ChangeQuery<'_>) -> Result<Changes, ArchiveError> {
        self.base.config_changes(wanted)
    }

    fn schema_revision(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
    ) -> Result<Option<SchemaRevision>, ArchiveError> {
        match self.schemas.get(&(id.clone(), version)) {
            Some(planned) => Ok(Some(planned.clone())),
            None => self.base.schema_revision(id, version),
        }
    }

    fn change_body(&self, id: &domain::ChangeBodyId) -> Result<Option<domain::ChangeBody>, ArchiveError> {
        self.base.change_body(id)
    }

    fn audit_entries(&self, after: Revision, limit: usize) -> Result<Vec<AuditEntry>, ArchiveError> {
        self.base.audit_entries(after, limit)
    }
}
