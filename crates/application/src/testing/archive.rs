//! A fake archive in memory.

use crate::ports::{
    Archive, ArchiveError, ChangePosition, ChangeQuery, ChangeSelector, Changes, LoggedChanges,
};
use domain::{
    AuditEntry, Commit, ConfigId, ConfigRevision, Event, Revision, SchemaId, SchemaRevision, SchemaVersion,
    Version,
};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

/// An archive in memory. Like a real archive, it may contain versions newer than a view.
#[derive(Debug, Default)]
pub struct MemoryArchive(Mutex<Tables>);

#[derive(Debug, Default)]
struct Tables {
    configs: BTreeMap<(ConfigId, Version), ConfigRevision>,
    schemas: BTreeMap<(SchemaId, SchemaVersion), SchemaRevision>,
    changes: BTreeMap<ChangePosition, (ConfigId, Version)>,
    audit: BTreeMap<Revision, AuditEntry>,
    bodies: BTreeMap<domain::ChangeBodyId, domain::ChangeBody>,
    /// Changes up to this revision were pruned.
    pruned: Revision,
    broken: bool,
}

/// The error of a broken archive.
#[derive(Debug, thiserror::Error)]
#[error("the test broke the archive")]
struct BrokenArchive;

impl MemoryArchive {
    /// Stores the versions of these events.
    pub fn record(&self, committed: &Commit) {
        let mut tables = self.0.lock();
        for (found, index) in committed.config_revisions().zip(0..) {
            let position = ChangePosition { revision: found.revision, index };
            tables.changes.insert(position, (found.id, found.version));
        }
        tables
            .configs
            .extend(committed.config_revisions().map(|found| ((found.id.clone(), found.version), found)));

        for (id, from, oldest) in committed.pruned() {
            let range = (id.clone(), from)..(id.clone(), oldest);
            let gone: Vec<_> = tables.configs.range(range).map(|(key, _)| key.clone()).collect();
            for key in gone {
                tables.configs.remove(&key);
            }
        }
        for event in &committed.events {
            if let Event::AuditPruned { through } = event {
                tables.audit.retain(|revision, _| *revision > through.revision);
                tables.pruned = tables.pruned.max(through.revision);
            }
        }

        for id in committed.change_bodies_gone() {
            tables.bodies.remove(&id);
        }
        tables.bodies.extend(committed.change_bodies().map(|body| (body.id.clone(), body.clone())));

        for (id, version) in committed.schemas_gone() {
            tables.schemas.retain(|(other, own), _| other != id || *own > version);
        }
        tables
            .schemas
            .extend(committed.schema_revisions().map(|found| ((found.id.clone(), found.version), found)));
    }

    /// Stores an entry of the audit chain.
    pub fn record_audit(&self, entry: AuditEntry) {
        let mut tables = self.0.lock();
        tables.audit.insert(entry.revision, entry);
    }

    /// Prunes the change log up to this revision, so that watchers cannot resume from an earlier position. The config
    /// versions stay readable.
    pub fn prune_changes(&self, up_to: Revision) {
        self.0.lock().pruned = up_to;
    }

    /// Makes every later read fail, or succeed again.
    pub fn set_broken(&self, broken: bool) {
        self.0.lock().broken = broken;
    }

    fn read<T>(&self, get: impl FnOnce(&Tables) -> T) -> Result<T, ArchiveError> {
        let tables = self.0.lock();
        if tables.broken { Err(ArchiveError(Box::new(BrokenArchive))) } else { Ok(get(&tables)) }
    }
}

impl Archive for MemoryArchive {
    fn config_revision(
        &self,
        id: &ConfigId,
        version: Version,
    ) -> Result<Option<ConfigRevision>, ArchiveError> {
        self.read(|tables| tables.configs.get(&(id.clone(), version)).cloned())
    }

    fn config_history(
        &self,
        id: &ConfigId,
        before: Option<Version>,
        limit: usize,
    ) -> Result<Vec<ConfigRevision>, ArchiveError> {
        let end = before.unwrap_or(Version(u64::MAX));
        self.read(|tables| {
            let range = (id.clone(), Version(0))..(id.clone(), end);
            tables.configs.range(range).rev().take(limit).map(|(_, found)| found.clone()).collect()
        })
    }

    fn config_changes(&self, wanted: &ChangeQuery<'_>) -> Result<Changes, ArchiveError> {
        self.read(|tables| {
            if wanted.after < ChangePosition::end_of(tables.pruned) {
                return Changes::Gone;
            }
            let mut selection = ChangeSelector::new(wanted);
            let range = (Bound::Excluded(wanted.after), Bound::Unbounded);
            for (position, (id, version)) in tables.changes.range(range) {
                let shown = || {
                    let found = tables.configs.get(&(id.clone(), *version)).cloned();
                    Ok::<_, std::convert::Infallible>(found.map(Arc::new))
                };
                if !matches!(selection.offer(*position, id, shown), Ok(true)) {
                    break;
                }
            }
            selection.finish()
        })
    }

    fn changes_before(&self, position: ChangePosition, limit: usize) -> Result<LoggedChanges, ArchiveError> {
        self.read(|tables| {
            let earlier = tables.changes.range(..position).rev().take(limit);
            let retained = earlier.take_while(|(position, _)| position.revision > tables.pruned);
            let changes =
                retained.map(|(position, (id, version))| (*position, id.clone(), *version)).collect();
            LoggedChanges { changes, retained_from: tables.pruned.next() }
        })
    }

    fn schema_revision(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
    ) -> Result<Option<SchemaRevision>, ArchiveError> {
        self.read(|tables| tables.schemas.get(&(id.clone(), version)).cloned())
    }

    fn change_body(&self, id: &domain::ChangeBodyId) -> Result<Option<domain::ChangeBody>, ArchiveError> {
        self.read(|tables| tables.bodies.get(id).cloned())
    }

    fn audit_entries(&self, after: Revision, limit: usize) -> Result<Vec<AuditEntry>, ArchiveError> {
        self.read(|tables| {
            let range = (Bound::Excluded(after), Bound::Unbounded);
            tables.audit.range(range).take(limit).map(|(_, entry)| entry.clone()).collect()
        })
    }
}
