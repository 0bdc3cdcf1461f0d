//! Lets schema checks read effective documents (merged from layers) through the archive interface.

use crate::layers::{MergeCache, present_blocking};
use crate::ports::{Archive, ArchiveError, ChangeQuery, Changes, View, Violation};
use crate::secrets::{Opener, redacted};
use domain::{
    AuditEntry, ConfigId, ConfigRevision, Content, Revision, SchemaId, SchemaRevision, SchemaVersion, Version,
};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// An archive that returns the current effective document of a config, whichever version is requested. Validators read
/// this archive on their own threads, so the documents are merged and opened on those threads.
pub(crate) struct EffectiveArchive {
    view: View,
    cache: Arc<MergeCache>,
    opener: Opener,
    /// The secret places of the documents that were read, without their text.
    opened: Mutex<BTreeMap<ConfigId, Content>>,
}

impl EffectiveArchive {
    pub(crate) fn new(view: View, cache: Arc<MergeCache>, opener: Opener) -> Arc<Self> {
        Arc::new(Self { view, cache, opener, opened: Mutex::default() })
    }

    /// Removes what the violations of a document of this archive say about its secrets.
    pub(crate) fn redacted(&self, id: &ConfigId, violations: Vec<Violation>) -> Vec<Violation> {
        match self.opened.lock().get(id) {
            Some(places) => redacted(places, violations),
            None => violations,
        }
    }
}

impl Archive for EffectiveArchive {
    fn config_revision(&self, id: &ConfigId, _: Version) -> Result<Option<ConfigRevision>, ArchiveError> {
        let mut config = present_blocking(&self.view, id, &self.cache)?.map(|resolved| resolved.config);
        let content = config.as_mut().and_then(|config| config.content.as_mut());
        if let Some(content) = content.filter(|content| content.has_secrets()) {
            *content = self.opener.open(id, content).map_err(|error| ArchiveError(Box::new(error)))?;
            let places = Content::empty().with_secrets(content.secrets().to_vec());
            self.opened.lock().insert(id.clone(), places);
        }
        Ok(config)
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

    fn change_body(&self, id: &domain::ChangeBodyId) -> Result<Option<domain::ChangeBody>, ArchiveError> {
        self.view.archive.change_body(id)
    }

    fn audit_entries(&self, after: Revision, limit: usize) -> Result<Vec<AuditEntry>, ArchiveError> {
        self.view.archive.audit_entries(after, limit)
    }
}
