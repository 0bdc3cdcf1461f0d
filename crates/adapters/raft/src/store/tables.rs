//! The layout of state and archive in the tables of the engine.

use super::audit_chain::AuditChain;
use super::expired::ExpiredRows;
use super::marker::Marker;
use super::published::PublishedState;
use super::{Batch, EngineView, Table};
use crate::codec::command::check_supported;
use crate::codec::row;
use application::ports::ChangePosition;
use domain::limits::RESTORED_REVISIONS_SKIPPED;
use domain::{
    AuditEntry, ChangeBodyId, ConfigId, ConfigRevision, Header, Revision, Row, RowKey, SchemaId,
    SchemaVersion, State, Version,
};
use serde::{Deserialize, Serialize};
use std::collections::HashSet;
use std::io;
use std::ops::{Bound, Range};

/// Maximum number of revisions with retained changes. A watcher that is further behind starts with a reset.
pub(super) const CHANGES_RETAINED_REVISIONS: u64 = 1_000_000;
const _: () = assert!(CHANGES_RETAINED_REVISIONS < RESTORED_REVISIONS_SKIPPED);

/// The one key of the marker table.
const MARKER_KEY: &[u8] = b"applied";

/// The table key: project, environment, config key and version, separated by zero bytes. This keeps the versions of a
/// config together, in order.
pub(super) fn config_key(id: &ConfigId, version: Version) -> Vec<u8> {
    let parts = [id.project.as_str(), id.environment.as_str(), id.key.as_str()];
    versioned(&parts, version.0)
}

/// The table key: project, schema name and version, separated by zero bytes.
pub(super) fn schema_key(id: &SchemaId, version: SchemaVersion) -> Vec<u8> {
    versioned(&[id.project.as_str(), id.name.as_str()], version.0)
}

/// The table key: project and number, separated by a zero byte.
pub(super) fn request_key(id: &ChangeBodyId) -> Vec<u8> {
    versioned(&[id.project.as_str()], id.number)
}

fn versioned(parts: &[&str], version: u64) -> Vec<u8> {
    let mut key = Vec::with_capacity(parts.iter().map(|part| part.len() + 1).sum::<usize>() + 8);
    for part in parts {
        key.extend_from_slice(part.as_bytes());
        key.push(0);
    }
    key.extend_from_slice(&version.to_be_bytes());
    key
}

pub(super) fn audit_key(revision: Revision) -> Vec<u8> {
    revision.0.to_be_bytes().to_vec()
}

/// The config version that a change created.
#[derive(Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct ChangeRow {
    pub(super) id: ConfigId,
    pub(super) version: Version,
}

/// The table key: the revision, then the index within that revision. This keeps changes in order.
pub(super) fn change_key(position: ChangePosition) -> [u8; 12] {
    let mut key = [0; 12];
    key[..8].copy_from_slice(&position.revision.0.to_be_bytes());
    key[8..].copy_from_slice(&position.index.to_be_bytes());
    key
}

pub(super) fn change_place(key: &[u8]) -> io::Result<ChangePosition> {
    let malformed = || io::Error::new(io::ErrorKind::InvalidData, "a change has a malformed key");
    let (revision, index) = key.split_first_chunk::<8>().ok_or_else(malformed)?;
    let index = <[u8; 4]>::try_from(index).map_err(|_| malformed())?;
    Ok(ChangePosition { revision: Revision(u64::from_be_bytes(*revision)), index: u32::from_be_bytes(index) })
}

/// The key and the row of a change.
pub(super) fn change(position: ChangePosition, row: &ConfigRevision) -> io::Result<(Vec<u8>, Vec<u8>)> {
    let value = ChangeRow { id: row.id.clone(), version: row.version };
    Ok((change_key(position).to_vec(), row::encode(&value)?))
}

fn change_row(
    position: ChangePosition,
    row: &ConfigRevision,
) -> io::Result<(Table, Vec<u8>, Option<Vec<u8>>)> {
    let (key, value) = change(position, row)?;
    Ok((Table::Changes, key, Some(value)))
}

/// See [`super::Store::verify_audit`].
pub(super) fn verify_audit(view: &dyn EngineView) -> io::Result<u64> {
    let (state, _) = load(view)?;
    let mut chain = AuditChain::default();
    view.scan(Table::Audit, (Bound::Unbounded, Bound::Unbounded), false, &mut |_, value| {
        chain.add(&row::decode(value)?, state.header())?;
        Ok(true)
    })?;
    chain.finish(&state)
}

/// See [`super::Store::audit_records`].
pub(super) fn audit_records(view: &dyn EngineView) -> io::Result<Vec<String>> {
    let mut records = Vec::new();
    view.scan(Table::Audit, (Bound::Unbounded, Bound::Unbounded), false, &mut |_, value| {
        let entry: AuditEntry = row::decode(value)?;
        records.push(entry.record);
        Ok(true)
    })?;
    Ok(records)
}

/// The first revision whose changes are retained for resumed watches. Changes are pruned with their audit entries.
pub(super) fn changes_from(header: &Header) -> Revision {
    let by_count = Revision(header.revision.0.saturating_sub(CHANGES_RETAINED_REVISIONS));
    header.chain_anchor.map_or(by_count, |anchor| by_count.max(anchor.revision.next()))
}

/// Writes a checkpoint of `published` in one durable commit.
pub(super) fn write(published: &PublishedState, dirty: HashSet<RowKey>) -> io::Result<()> {
    let mut rows = Some(batch(published, dirty)?);
    let mut expired = ExpiredRows::new(published.engine.view()?, published.state.header());

    // No table is emptied. Unlike `commit`, `replace` takes several batches, so the removals need not fit into memory.
    published.engine.replace(&[], &mut || match rows.take() {
        Some(rows) => Ok(Some(rows)),
        None => expired.next_batch(),
    })
}

/// The rows that a checkpoint of `published` writes. The rows of each table are written in order, so that
/// neighbouring writes share pages.
fn batch(published: &PublishedState, dirty: HashSet<RowKey>) -> io::Result<Batch> {
    let mut batch = Batch::default();
    let mut dirty: Vec<RowKey> = dirty.into_iter().collect();
    dirty.sort_unstable();
    for key in dirty {
        let value = published.state.row(&key).map(|row| row::encode_state(&row)).transpose()?;
        batch.changes.push((Table::State, key.to_bytes(), value));
    }

    let sealed = published.sealed.read();
    let view = published.engine.view()?;
    for (id, from, oldest) in &sealed.pruned {
        remove_versions(&mut batch, &*view, id, *from..*oldest)?;
    }
    let mut configs: Vec<_> = sealed.configs.iter().collect();
    configs.sort_unstable_by_key(|(id, _)| *id);
    for row in configs.into_iter().flat_map(|(_, versions)| versions) {
        batch.changes.push((Table::Configs, config_key(&row.id, row.version), Some(row::encode(&**row)?)));
    }

    // `ExpiredRows` sees only what is already on disk, so expired changes and audit entries are left out here.
    let header = published.state.header();
    let first = ChangePosition { revision: changes_from(header), index: 0 };
    for (position, row) in sealed.changes_from(first) {
        batch.changes.push(change_row(*position, row)?);
    }

    for (id, version) in &sealed.schemas_gone {
        let keys = schema_key(id, SchemaVersion(0))..schema_key(id, version.next());
        remove_range(&mut batch, &*view, Table::Schemas, keys)?;
    }
    for ((id, version), row) in &sealed.schemas {
        batch.changes.push((Table::Schemas, schema_key(id, *version), Some(row::encode(&**row)?)));
    }

    for (id, body) in &sealed.requests {
        batch.changes.push((Table::Requests, request_key(id), body.as_ref().map(row::encode).transpose()?));
    }
    for row in sealed.audit.iter().filter(|row| row.revision > header.audit_pruned()) {
        batch.changes.push((Table::Audit, audit_key(row.revision), Some(row::encode(row)?)));
    }

    // The marker is in the same commit as the rows, so the replay after a crash neither skips nor repeats an entry.
    batch.changes.push((Table::Marker, MARKER_KEY.to_vec(), Some(published.marker.encode())));
    Ok(batch)
}

/// The rows that the first release encoded differently. The migration writes them again, so that the tables are equal on
/// all members, whichever release applied the earlier entries.
pub(super) fn reencoded_rows(state: &State) -> impl Iterator<Item = RowKey> + '_ {
    let differs = |row: &Row| matches!(row, Row::Schema(_) | Row::RetiredConfig(..) | Row::Answer(..));
    state.rows().filter(differs).map(|row| row.key())
}

/// Adds the removal of these versions of a config.
pub(super) fn remove_versions(
    batch: &mut Batch,
    view: &dyn EngineView,
    id: &ConfigId,
    versions: Range<Version>,
) -> io::Result<()> {
    // Remove by range: the version numbers may have a gap that is too large to iterate over.
    remove_range(batch, view, Table::Configs, config_key(id, versions.start)..config_key(id, versions.end))
}

fn remove_range(
    batch: &mut Batch,
    view: &dyn EngineView,
    table: Table,
    keys: Range<Vec<u8>>,
) -> io::Result<()> {
    let Range { start, end } = keys;
    let keys = view.keys(table, (Bound::Included(&start), Bound::Excluded(&end)))?;
    batch.changes.extend(keys.into_iter().map(|key| (table, key, None)));
    Ok(())
}

/// Reads the header of the state; `None` before the first change.
pub(super) fn header(view: &dyn EngineView) -> io::Result<Option<Header>> {
    view.get(Table::State, &RowKey::Header.to_bytes())?.map(|value| decode_header(&value)).transpose()
}

pub(super) fn decode_header(value: &[u8]) -> io::Result<Header> {
    match row::decode(value)? {
        Row::Header(header) => Ok(header),
        _ => Err(io::Error::new(io::ErrorKind::InvalidData, "the state's header row has the wrong type")),
    }
}

/// The row change that writes an encoded marker.
pub(super) fn marker_change(marker: &[u8]) -> (Table, Vec<u8>, Option<Vec<u8>>) {
    (Table::Marker, MARKER_KEY.to_vec(), Some(marker.to_vec()))
}

/// Reads the marker of this node.
pub(super) fn marker(view: &dyn EngineView) -> io::Result<Marker> {
    view.get(Table::Marker, MARKER_KEY)?.map_or_else(|| Ok(Marker::default()), |bytes| Marker::decode(&bytes))
}

/// Reads the whole state and the marker.
pub(super) fn load(view: &dyn EngineView) -> io::Result<(State, Marker)> {
    let mut state = State::default();
    view.scan(Table::State, (Bound::Unbounded, Bound::Unbounded), false, &mut |_, value| {
        state.insert(row::decode(value)?);
        Ok(true)
    })?;
    check_supported(state.header().active_version)?;
    Ok((state, marker(view)?))
}
