//! Lets schema checks read effective documents (merged from layers) through the archive interface.

use super::MergeCache;
use super::present::present_blocking;
use crate::ports::{Archive, ArchiveError, ChangeQuery, Changes, View};
use domain::{
    AuditEntry, ConfigId, ConfigRevision, Revision, SchemaId, SchemaRevision, SchemaVersion, Version,
};
use std::sync::Arc;

/// An archive that returns the current effective document of a config, whichever version is requested. Validators read
/// this archive on their own threads, so the documents are merged on those threads.
pub(crate) struct EffectiveArchive {
    pub(crate) view: View,
    pub(crate) cache: Arc<MergeCache>,
}

impl Archive for EffectiveArchive {
    fn config_revision(&self, id: &ConfigId, _: Version) -> Result<Option<ConfigRevision>, ArchiveError> {
        Ok(present_blocking(&self.view, id, &self.cache)?.map(|found| found.config))
    }

    fn config_history(
        &self,
        id: &ConfigId,
        before: Option<Version>,
        limit: usize,
    ) -> Result<Vec<ConfigRevision>, ArchiveError> {
        self.view.archive.config_history(id, before, limit)
    }

    fn config_changes(&self, wanted: &ChangeQuery<'_>) -> Result<Changes, ArchiveError> {
        self.view.archive.config_changes(wanted)
    }

    fn schema_revision(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
    ) -> Result<Option<SchemaRevision>, ArchiveError> {
        self.view.archive.schema_revision(id, version)
    }

    fn change_body(&self, id: &domain::NumberedId) -> Result<Option<domain::ChangeBody>, ArchiveError> {
        self.view.archive.change_body(id)
    }

    fn audit_entries(&self, after: Revision, limit: usize) -> Result<Vec<AuditEntry>, ArchiveError> {
        self.view.archive.audit_entries(after, limit)
    }
}
