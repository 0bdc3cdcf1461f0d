//! Reads the archive (versions, changes, bodies of change requests and audit entries) from the disk and from the
//! backlogs, which hold the rows that wait for a checkpoint.

use super::backlog::Backlog;
use super::published::PublishedState;
use super::tables::{
    self, ChangeRow, audit_key, change_key, change_place, changes_from, config_key, request_key, schema_key,
};
use super::{EngineView, Table};
use crate::codec::row;
use application::ports::{
    Archive, ArchiveError, ChangePosition, ChangeQuery, ChangeSelector, Changes, LoggedChanges,
};
use domain::{
    AuditEntry, ChangeBody, ChangeBodyId, ConfigId, ConfigRevision, Revision, SchemaId, SchemaRevision,
    SchemaVersion, Version,
};
use std::collections::BTreeMap;
use std::io;
use std::ops::Bound;
use std::sync::Arc;

/// A read of audit entries ends once their records have this size, in bytes. The record of one large transaction can
/// have several megabytes.
const AUDIT_READ_BYTES_MAX: usize = 1024 * 1024;

impl PublishedState {
    /// The backlogs, the newer one first.
    fn backlogs(&self) -> [&Backlog; 2] {
        [&self.active, &self.sealed]
    }

    fn read_config(&self, id: &ConfigId, version: Version) -> io::Result<Option<ConfigRevision>> {
        for backlog in self.backlogs() {
            if let Some(revision) = backlog.read().config(id, version) {
                return Ok(Some(ConfigRevision::clone(revision)));
            }
        }

        let load = || {
            let bytes = self.engine.view()?.get(Table::Configs, &config_key(id, version))?;
            bytes.map(|bytes| row::decode(&bytes)).transpose()
        };
        match self.state.config(id) {
            Some(config) if config.version == version => self.current_versions.get(config, load),
            _ => load(),
        }
    }

    fn read_history(
        &self,
        id: &ConfigId,
        before: Option<Version>,
        limit: usize,
    ) -> io::Result<Vec<ConfigRevision>> {
        let before = before.unwrap_or(Version(u64::MAX));
        let mut versions = BTreeMap::new();
        for backlog in self.backlogs() {
            for revision in backlog.read().config_history(id, before).iter().rev().take(limit) {
                versions.insert(revision.version, ConfigRevision::clone(revision));
            }
        }

        // A checkpoint may have written a backlog meanwhile, so a version can be in both places. The map keeps it once.
        let low = config_key(id, Version(0));
        let high = config_key(id, before);
        let range = (Bound::Included(low.as_slice()), Bound::Excluded(high.as_slice()));
        let mut read = 0;
        if limit > 0 {
            self.engine.view()?.scan(Table::Configs, range, true, &mut |_, value| {
                let revision: ConfigRevision = row::decode(value)?;
                versions.entry(revision.version).or_insert(revision);
                read += 1;
                Ok(read < limit)
            })?;
        }
        Ok(versions.into_values().rev().take(limit).collect())
    }

    /// A later checkpoint may have removed changes that this state still retains.
    fn changes_retained_from(&self, view: &dyn EngineView) -> io::Result<Revision> {
        let on_disk = tables::header(view)?.map_or_default(|header| changes_from(&header));
        Ok(changes_from(self.state.header()).max(on_disk))
    }

    /// Reads backwards: first from the backlogs, then from the disk. A change may be in both, so each source continues
    /// before the last change that was read.
    fn read_changes_before(&self, mut end: ChangePosition, limit: usize) -> io::Result<LoggedChanges> {
        let mut changes = Vec::new();
        for backlog in self.backlogs() {
            for (position, row) in backlog.read().changes_before(end).iter().rev().take(limit - changes.len())
            {
                changes.push((*position, row.id.clone(), row.version));
                end = *position;
            }
        }

        let view = self.engine.view()?;
        if changes.len() < limit {
            let high = change_key(end);
            view.scan(
                Table::Changes,
                (Bound::Unbounded, Bound::Excluded(high.as_slice())),
                true,
                &mut |key, value| {
                    let ChangeRow { id, version } = row::decode(value)?;
                    changes.push((change_place(key)?, id, version));
                    Ok(changes.len() < limit)
                },
            )?;
        }

        let retained_from = self.changes_retained_from(&*view)?;
        changes.retain(|(position, ..)| position.revision >= retained_from);
        Ok(LoggedChanges { changes, retained_from })
    }

    /// Reads changes that are too old for the in-memory change ring: first from the disk, then from the backlogs.
    fn read_changes(&self, wanted: &ChangeQuery<'_>) -> io::Result<Changes> {
        let view = self.engine.view()?;
        let last_pruned = self.changes_retained_from(&*view)?.0.checked_sub(1).map(Revision);
        if last_pruned.is_some_and(|pruned| wanted.after < ChangePosition::end_of(pruned)) {
            return Ok(Changes::Gone);
        }

        let mut selection = ChangeSelector::new(wanted);
        let low = change_key(wanted.after);
        let high = change_key(ChangePosition::end_of(wanted.through));
        let range = (Bound::Excluded(low.as_slice()), Bound::Included(high.as_slice()));
        let mut go_on = true;
        view.scan(Table::Changes, range, false, &mut |key, value| {
            let ChangeRow { id, version } = row::decode(value)?;
            let load = || Ok::<_, io::Error>(self.read_config(&id, version)?.map(Arc::new));
            go_on = selection.offer(change_place(key)?, &id, load)?;
            Ok(go_on)
        })?;

        // A checkpoint may already have written part of a backlog to disk, so continue after the last change read.
        for backlog in self.backlogs().into_iter().rev() {
            if !go_on {
                break;
            }
            for (position, config) in backlog.read().changes_after(selection.at()) {
                go_on =
                    selection.offer(*position, &config.id, || Ok::<_, io::Error>(Some(config.clone())))?;
                if !go_on {
                    break;
                }
            }
        }
        Ok(selection.finish())
    }

    fn read_schema(&self, id: &SchemaId, version: SchemaVersion) -> io::Result<Option<SchemaRevision>> {
        let key = (id.clone(), version);
        for backlog in self.backlogs() {
            if let Some(schema) = backlog.read().schemas.get(&key) {
                return Ok(Some(SchemaRevision::clone(schema)));
            }
        }
        let bytes = self.engine.view()?.get(Table::Schemas, &schema_key(id, version))?;
        bytes.map(|bytes| row::decode(&bytes)).transpose()
    }

    fn read_request(&self, id: &ChangeBodyId) -> io::Result<Option<ChangeBody>> {
        for backlog in self.backlogs() {
            if let Some(body) = backlog.read().requests.get(id) {
                return Ok(body.clone());
            }
        }
        let bytes = self.engine.view()?.get(Table::Requests, &request_key(id))?;
        bytes.map(|bytes| row::decode(&bytes)).transpose()
    }

    /// Reads audit entries: first from the disk, then from the backlogs. An entry may be in both.
    fn read_audit(&self, after: Revision, limit: usize) -> io::Result<Vec<AuditEntry>> {
        // Pruned entries stay on disk and in the backlogs until the next checkpoint.
        let after = after.max(self.state.header().audit_pruned());
        let mut entries = Vec::<AuditEntry>::new();
        let mut bytes = 0;
        // Returns whether there is room for another entry.
        let mut add = |entry: AuditEntry| {
            if entries.last().is_none_or(|last| last.revision < entry.revision) {
                bytes += entry.record.len();
                entries.push(entry);
            }
            entries.len() < limit && bytes < AUDIT_READ_BYTES_MAX
        };

        let low = audit_key(after);
        let mut has_room = limit > 0;
        if has_room {
            let range = (Bound::Excluded(low.as_slice()), Bound::Unbounded);
            self.engine.view()?.scan(Table::Audit, range, false, &mut |_, value| {
                has_room = add(row::decode(value)?);
                Ok(has_room)
            })?;
        }

        for backlog in self.backlogs().into_iter().rev() {
            let rows = backlog.read();
            let from = rows.audit.partition_point(|entry| entry.revision <= after);
            has_room = has_room && rows.audit[from..].iter().cloned().all(&mut add);
        }
        Ok(entries)
    }
}

impl Archive for PublishedState {
    fn config_revision(
        &self,
        id: &ConfigId,
        version: Version,
    ) -> Result<Option<ConfigRevision>, ArchiveError> {
        self.read_config(id, version).map_err(fault)
    }

    fn config_history(
        &self,
        id: &ConfigId,
        before: Option<Version>,
        limit: usize,
    ) -> Result<Vec<ConfigRevision>, ArchiveError> {
        self.read_history(id, before, limit).map_err(fault)
    }

    fn config_changes(&self, wanted: &ChangeQuery<'_>) -> Result<Changes, ArchiveError> {
        self.change_ring.read(wanted).map_or_else(|| self.read_changes(wanted).map_err(fault), Ok)
    }

    fn changes_before(&self, position: ChangePosition, limit: usize) -> Result<LoggedChanges, ArchiveError> {
        self.read_changes_before(position, limit).map_err(fault)
    }

    fn schema_revision(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
    ) -> Result<Option<SchemaRevision>, ArchiveError> {
        self.read_schema(id, version).map_err(fault)
    }

    fn change_body(&self, id: &ChangeBodyId) -> Result<Option<ChangeBody>, ArchiveError> {
        self.read_request(id).map_err(fault)
    }

    fn audit_entries(&self, after: Revision, limit: usize) -> Result<Vec<AuditEntry>, ArchiveError> {
        self.read_audit(after, limit).map_err(fault)
    }
}

fn fault(error: io::Error) -> ArchiveError {
    ArchiveError(Box::new(error))
}
