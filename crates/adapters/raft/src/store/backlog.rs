//! Archive rows (versions, changes, bodies of change requests and audit entries) that were applied but are not on disk
//! yet.
//!
//! Rows are only added, except that pruned versions and bodies are removed. One backlog serves all readers, although they
//! read the state at different revisions. This is safe: a reader looks up only the versions that exist at its own
//! revision, so it never sees a newer row.

use application::ports::ChangePosition;
use domain::{
    AuditEntry, ChangeBody, ChangeBodyId, Commit, ConfigId, ConfigRevision, SchemaId, SchemaRevision,
    SchemaVersion, Version,
};
use parking_lot::{RwLock, RwLockReadGuard};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// The archive rows that wait for a checkpoint. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Backlog(Arc<RwLock<Rows>>);

/// The rows of a backlog.
#[derive(Debug, Default)]
pub(super) struct Rows {
    /// The versions of each config, in order.
    pub(super) configs: HashMap<ConfigId, Vec<Arc<ConfigRevision>>>,
    /// The changes to configs, in order.
    pub(super) changes: Vec<(ChangePosition, Arc<ConfigRevision>)>,
    pub(super) schemas: BTreeMap<(SchemaId, SchemaVersion), Arc<SchemaRevision>>,
    /// The bodies of change requests; `None` for one that must be deleted from disk.
    pub(super) requests: BTreeMap<ChangeBodyId, Option<ChangeBody>>,
    pub(super) audit: Vec<AuditEntry>,
    /// Config versions to delete from disk, as half-open ranges.
    pub(super) pruned: Vec<(ConfigId, Version, Version)>,
    /// Schemas whose versions must be deleted from disk, up to the given version.
    pub(super) schemas_gone: Vec<(SchemaId, SchemaVersion)>,
}

impl Rows {
    /// A version of a config.
    pub(super) fn config(&self, id: &ConfigId, version: Version) -> Option<&ConfigRevision> {
        let versions = self.configs.get(id)?;
        let at = versions.binary_search_by_key(&version, |row| row.version).ok()?;
        Some(&versions[at])
    }

    /// The versions of a config before `before`, in order.
    pub(super) fn config_history(&self, id: &ConfigId, before: Version) -> &[Arc<ConfigRevision>] {
        let versions = self.configs.get(id).map_or_default(Vec::as_slice);
        &versions[..versions.partition_point(|row| row.version < before)]
    }

    /// The changes at or after a position, in order.
    pub(super) fn changes_from(&self, first: ChangePosition) -> &[(ChangePosition, Arc<ConfigRevision>)] {
        &self.changes[self.changes.partition_point(|(position, _)| *position < first)..]
    }

    /// The changes before a position, in order.
    pub(super) fn changes_before(&self, end: ChangePosition) -> &[(ChangePosition, Arc<ConfigRevision>)] {
        &self.changes[..self.changes.partition_point(|(position, _)| *position < end)]
    }

    /// The changes after a position, in order.
    pub(super) fn changes_after(&self, after: ChangePosition) -> &[(ChangePosition, Arc<ConfigRevision>)] {
        &self.changes[self.changes.partition_point(|(position, _)| *position <= after)..]
    }
}

/// The archive rows of one batch of entries.
#[derive(Debug, Default)]
pub(super) struct NewRows {
    configs: Vec<(ChangePosition, Arc<ConfigRevision>)>,
    schemas: Vec<SchemaRevision>,
    /// In order: a project that is created again uses the same numbers.
    requests: Vec<(ChangeBodyId, Option<ChangeBody>)>,
    audit: Vec<AuditEntry>,
    pruned: Vec<(ConfigId, Version, Version)>,
    schemas_gone: Vec<(SchemaId, SchemaVersion)>,
}

impl NewRows {
    pub(super) fn rows(&mut self, committed: &Commit) {
        let placed = committed.config_revisions().zip(0..).map(|(row, index)| {
            let position = ChangePosition { revision: committed.revision, index };
            (position, Arc::new(row))
        });
        self.configs.extend(placed);
        for (id, version) in committed.schemas_gone() {
            self.schemas.retain(|row| row.id != *id || row.version > version);
            self.schemas_gone.push((id.clone(), version));
        }
        self.schemas.extend(committed.schema_revisions());
        self.requests.extend(committed.change_bodies_gone().map(|id| (id, None)));
        self.requests.extend(committed.change_bodies().map(|body| (body.id.clone(), Some(body.clone()))));
        self.pruned.extend(committed.pruned().map(|(id, from, oldest)| (id.clone(), from, oldest)));
    }

    /// The changes to configs, in order.
    pub(super) fn changes(&self) -> impl Iterator<Item = (ChangePosition, Arc<ConfigRevision>)> + '_ {
        self.configs.iter().cloned()
    }

    pub(super) fn audit(&mut self, entry: AuditEntry) {
        self.audit.push(entry);
    }
}

impl Backlog {
    pub(super) fn add(&self, added: NewRows) {
        let mut rows = self.0.write();
        for (position, row) in added.configs {
            rows.changes.push((position, row.clone()));
            rows.configs.entry(row.id.clone()).or_default().push(row);
        }

        for (id, version) in added.schemas_gone {
            let range = (id.clone(), SchemaVersion(0))..=(id.clone(), version);
            let gone: Vec<_> = rows.schemas.range(range).map(|(key, _)| key.clone()).collect();
            for key in gone {
                rows.schemas.remove(&key);
            }
            rows.schemas_gone.push((id, version));
        }
        for row in added.schemas {
            rows.schemas.insert((row.id.clone(), row.version), Arc::new(row));
        }

        rows.requests.extend(added.requests);
        rows.audit.extend(added.audit);

        // Pruning comes last, because it may cover versions that the same batch has added.
        for (id, from, oldest) in added.pruned {
            if let Some(versions) = rows.configs.get_mut(&id) {
                versions.retain(|row| !(from..oldest).contains(&row.version));
            }
            rows.pruned.push((id, from, oldest));
        }
    }

    pub(super) fn read(&self) -> RwLockReadGuard<'_, Rows> {
        self.0.read()
    }
}
