//! Delta snapshots: for a member that already has the history up to a revision, the *start* of the delta.
//!
//! A delta contains the whole state, all schemas and all bodies of change requests, but only the versions, changes and
//! audit entries after its start. The receiver works out from the state which versions were pruned or purged.

use super::engine::{Batch, EngineView, Table};
use super::frames::{VisitRecord, each_record};
use super::tables::{self, ChangeRow, audit_key, change_key, changes_from, config_key};
use crate::codec::row;
use crate::delta_start::DeltaStart;
use application::ports::ChangePosition;
use domain::{AuditEntry, ConfigId, Digest, NumberGaps, Revision, Row, State, Version};
use std::io;
use std::ops::Bound;

/// The tables that a delta contains completely.
pub(super) const WHOLE_TABLES: [Table; 3] = [Table::State, Table::Schemas, Table::Requests];

impl DeltaStart {
    /// Whether the history in `view` contains this change.
    pub fn is_in(&self, view: &dyn EngineView) -> io::Result<bool> {
        let Some(entry) = view.get(Table::Audit, &audit_key(self.revision))? else { return Ok(false) };
        Ok(row::decode::<AuditEntry>(&entry)?.head == self.audit_head)
    }

    /// Whether a delta of `view` can start here. `view` must still retain all later changes.
    pub fn is_possible(&self, view: &dyn EngineView) -> io::Result<bool> {
        let has_changes = tables::header(view)?.is_some_and(|header| changes_from(&header) <= self.revision);
        Ok(has_changes && self.is_in(view)?)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        [&self.revision.0.to_le_bytes()[..], &self.audit_head.0].concat()
    }

    /// Decodes a `DeltaStart` from the front of `bytes`. Also returns the remaining bytes.
    pub(super) fn decode(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (revision, rest) = bytes.split_first_chunk()?;
        let (head, rest) = rest.split_first_chunk()?;
        Some((Self { revision: Revision(u64::from_le_bytes(*revision)), audit_head: Digest(*head) }, rest))
    }

    /// Visits the records of the delta, table by table.
    pub(super) fn each_record(&self, view: &dyn EngineView, visit: VisitRecord<'_>) -> io::Result<()> {
        each_record(view, &WHOLE_TABLES, visit)?;

        let change = change_key(ChangePosition::end_of(self.revision));
        let audit = audit_key(self.revision);
        let after = |key| (Bound::Excluded(key), Bound::Unbounded);
        // Versions are sorted by config, not by revision, so the new ones are found through the changes.
        view.scan(Table::Changes, after(&change[..]), false, &mut |_, value| {
            let ChangeRow { id, version } = row::decode(value)?;
            let key = config_key(&id, version);
            // The version is missing if it was pruned.
            if let Some(value) = view.get(Table::Configs, &key)? {
                visit(Table::Configs, &key, &value)?;
            }
            Ok(true)
        })?;

        for (table, last) in [(Table::Audit, &audit[..]), (Table::Changes, &change[..])] {
            view.scan(table, after(last), false, &mut |key, value| visit(table, key, value).map(|()| true))?;
        }
        Ok(())
    }
}

/// Works out from the state rows of a delta which history was pruned or purged.
pub(super) struct DeltaRemovals<'a> {
    /// The receiver's state.
    before: &'a State,
    /// The receiver's live and deleted configs, sorted, each with whether the delta has it too.
    configs: Vec<(&'a ConfigId, bool)>,
}

impl<'a> DeltaRemovals<'a> {
    pub(super) fn new(before: &'a State) -> Self {
        let mut configs: Vec<_> = before.config_ids().map(|id| (id, false)).collect();
        configs.sort();
        Self { before, configs }
    }

    /// Adds the deletions that follow from the state rows in `batch`. `view` has the receiver's tables.
    pub(super) fn add(&mut self, batch: &mut Batch, view: &dyn EngineView) -> io::Result<()> {
        // A config that was purged and created again starts after a gap.
        let first = |oldest: Version, gaps: &NumberGaps| oldest.max(Version(gaps.member(1)));
        let mut removals = Batch::default();
        let rows = batch.changes.iter().filter(|(table, ..)| *table == Table::State);
        for value in rows.filter_map(|(.., value)| value.as_ref()) {
            let (id, oldest) = match row::decode(value)? {
                Row::Config(config) => (config.id, first(config.oldest, &config.gaps)),
                Row::RetiredConfig(id, deleted) => (id, first(deleted.oldest, &deleted.gaps)),
                _ => continue,
            };

            let Ok(at) = self.configs.binary_search_by_key(&&id, |(known, _)| *known) else { continue };
            self.configs[at].1 = true;
            let from = first(self.before.oldest_retained(&id), &self.before.version_gaps(&id));
            if from < oldest {
                tables::remove_versions(&mut removals, view, &id, from..oldest)?;
            }
        }
        batch.changes.append(&mut removals.changes);
        Ok(())
    }

    /// The deletion of the configs that the whole delta lacks: they were purged.
    pub(super) fn finish(self, view: &dyn EngineView) -> io::Result<Batch> {
        let mut batch = Batch::default();
        #[cfg(feature = "simulation")]
        if planted::is(planted::Fault::PurgeMissedInDelta) {
            return Ok(batch);
        }
        for (id, _) in self.configs.into_iter().filter(|(_, stays)| !stays) {
            tables::remove_versions(&mut batch, view, id, Version(0)..Version(u64::MAX))?;
        }
        Ok(batch)
    }
}
