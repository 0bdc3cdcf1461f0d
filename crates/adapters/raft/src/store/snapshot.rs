//! Snapshot files: all replicated tables, and the position of the state in the log.

use super::delta;
use super::expired::ExpiredRows;
use super::frames::{FrameFormat, FrameReader, FrameWriter, RecordHasher, damaged, each_record};
use super::marker::Marker;
use super::tables;
use super::{Batch, Engine, EngineView, Table};
use crate::codec::row;
use crate::delta_start::DeltaStart;
use crate::disk::PacedFile;
#[cfg(feature = "simulation")]
use crate::planted_faults::{Fault, is};
use crate::type_config::LogId;
use domain::{AuditEntry, Digest, Revision, RowKey, State};
use std::fs::File;
use std::io::{self, BufWriter};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

/// The format of a whole snapshot. The head of the file contains the [`Marker`].
static FORMAT: FrameFormat = FrameFormat { magic: b"GDNSNAP1", name: "snapshot" };
/// The format of a delta. The head of the file contains the [`DeltaStart`], then the [`Marker`].
static DELTA_FORMAT: FrameFormat = FrameFormat { magic: b"GDNDELT1", name: "snapshot" };

/// Bytes written between two calls of `proceed`.
const PROCEED_BYTES: u64 = 4 * 1024 * 1024;

/// The metadata of a snapshot file.
#[derive(Clone, Debug)]
pub struct SnapshotSummary {
    pub(crate) marker: Marker,
    /// `None` if the file has the whole history.
    pub start: Option<DeltaStart>,
    /// The size of the file, in bytes.
    pub bytes: u64,
}

/// The digest of all replicated tables.
pub fn hash(view: &dyn EngineView) -> io::Result<Digest> {
    let mut hasher = RecordHasher::default();
    each_record(view, &Table::REPLICATED, &mut |table, key, value| {
        hasher.add(table, key, value);
        Ok(())
    })?;
    Ok(hasher.finish())
}

/// Writes a snapshot of `view`. The file is on disk when this returns.
pub fn write(view: &dyn EngineView, path: &Path) -> io::Result<SnapshotSummary> {
    write_while(view, None, path, &mut |_, _| Ok(()))
}

/// As [`write()`], but regularly calls `proceed` with the bytes written so far and the bytes to write next. Fails if
/// `proceed` fails. With `start`, writes a delta.
pub fn write_while(
    view: &dyn EngineView,
    start: Option<DeltaStart>,
    path: &Path,
    proceed: &mut dyn FnMut(u64, u64) -> io::Result<()>,
) -> io::Result<SnapshotSummary> {
    let marker = tables::marker(view)?;
    let mut out = match start {
        Some(start) => {
            let head = [start.encode(), marker.encode()].concat();
            FrameWriter::begin(create(path)?, &DELTA_FORMAT, &head)?
        }
        None => begin(path, &marker)?,
    };

    let mut written = 0;
    // The bytes that `proceed` has allowed, and that are not written yet.
    let mut ahead = 0;
    let visit = &mut |table: Table, key: &[u8], value: &[u8]| {
        #[cfg(feature = "simulation")]
        if table == Table::Schemas && is(Fault::SnapshotWithoutSchemas) {
            return Ok(());
        }
        let bytes = (key.len() + value.len()) as u64;
        if ahead < bytes {
            ahead = bytes + PROCEED_BYTES;
            proceed(written, ahead)?;
        }
        ahead -= bytes;
        written += bytes;
        out.record(table, key, value)
    };

    match start {
        Some(start) => start.each_record(view, visit)?,
        None => each_record(view, &Table::REPLICATED, visit)?,
    }
    Ok(SnapshotSummary { marker, start, bytes: end(out)? })
}

fn create(path: &Path) -> io::Result<BufWriter<PacedFile>> {
    Ok(BufWriter::new(PacedFile::new(File::create(path)?)))
}

/// Begins a snapshot file.
pub(super) fn begin(path: &Path, marker: &Marker) -> io::Result<FrameWriter<BufWriter<PacedFile>>> {
    FrameWriter::begin(create(path)?, &FORMAT, &marker.encode())
}

/// Ends a snapshot file, writes it to disk, and returns its size in bytes.
pub(super) fn end(out: FrameWriter<BufWriter<PacedFile>>) -> io::Result<u64> {
    let file = out.finish()?.into_inner().map_err(io::IntoInnerError::into_error)?.file;
    file.sync_all()?;
    Ok(file.metadata()?.len())
}

/// Verifies the whole file and returns its metadata.
pub fn verify(path: &Path) -> io::Result<SnapshotSummary> {
    let (mut reader, summary) = open(path)?;
    while reader.next_records()?.is_some() {}
    Ok(summary)
}

/// Verifies the whole file, and checks that it covers the log up to `expected`.
pub fn verify_covers(path: &Path, expected: Option<LogId>) -> io::Result<()> {
    verify(path)?;
    verify_position(path, expected)
}

/// Verifies only that the file covers the log up to `expected`.
pub fn verify_position(path: &Path, expected: Option<LogId>) -> io::Result<()> {
    if open(path)?.1.marker.applied == expected {
        Ok(())
    } else {
        Err(damaged(&FORMAT, path, "it does not cover the log position that its sender announced"))
    }
}

/// Opens a snapshot file and reads its marker, without verifying the rest.
pub fn head(path: &Path) -> io::Result<(SnapshotSummary, File)> {
    let (reader, summary) = open(path)?;
    Ok((summary, reader.into_file()))
}

/// Whether the audit chain in the file ends before `revision`, or has another head than `audit_head` there.
pub(super) fn lacks_change(path: &Path, revision: Revision, audit_head: Digest) -> io::Result<bool> {
    let mut reader = open(path)?.0;
    let wanted = tables::audit_key(revision);
    let mut ends_before = false;
    while let Some(records) = reader.next_records()? {
        for (_, key, value) in records.iter().filter(|(table, ..)| *table == Table::Audit) {
            if key[..] >= wanted[..] {
                return Ok(key[..] == wanted[..] && row::decode::<AuditEntry>(value)?.head != audit_head);
            }
            ends_before = true;
        }
    }
    Ok(ends_before)
}

/// Fails if the file is a delta, and `view` lacks the history before it.
pub(super) fn verify_start(path: &Path, view: &dyn EngineView) -> io::Result<()> {
    match open(path)?.1.start {
        Some(start) if !start.is_in(view)? => Err(io::Error::other(format!(
            "the snapshot {} starts after revision {}, which this node does not have",
            path.display(),
            start.revision
        ))),
        _ => Ok(()),
    }
}

/// Durably installs the file in the engine. `before` is the engine's current state. Changes nothing if the file is
/// damaged.
pub(super) fn restore(path: &Path, engine: &dyn Engine, before: &State) -> io::Result<()> {
    let (reader, summary) = open(path)?;
    load(reader, &summary.marker, engine, summary.start.map(|_| before))
}

/// Durably writes a marker and the records of a file to the engine. If `delta_to` is given, the records are a delta
/// that is applied on top of that state. Otherwise they replace everything.
pub(super) fn load(
    mut reader: FrameReader,
    marker: &Marker,
    engine: &dyn Engine,
    delta_to: Option<&State>,
) -> io::Result<()> {
    let mut marker = Some(marker.encode());
    let header_key = RowKey::Header.to_bytes();
    let view = engine.view()?;
    let replaced = if delta_to.is_some() { &delta::WHOLE_TABLES[..] } else { &Table::REPLICATED };
    let mut expired: Option<ExpiredRows> = None;
    let mut removals = delta_to.map(delta::DeltaRemovals::new);
    let mut is_read = false;

    // The engine calls this for one batch after another, all in one transaction. So a wrong digest at the end of the
    // file discards everything, including the marker.
    engine.replace(replaced, &mut || {
        if let Some(marker) = marker.take() {
            return Ok(Some(Batch { changes: vec![tables::marker_change(&marker)] }));
        }
        if let Some(expired) = &mut expired
            && let Some(batch) = expired.next_batch()?
        {
            return Ok(Some(batch));
        }

        let records = if is_read { None } else { reader.next_records()? };
        let Some(records) = records else {
            // Only the whole delta shows which configs it lacks. Their removal is the last batch.
            is_read = true;
            return removals.take().map(|removals| removals.finish(&*view)).transpose();
        };

        let mut batch = Batch::default();
        for (table, key, value) in records {
            // The header comes first in the file. It decides which old rows have expired.
            if table == Table::State && key == header_key {
                let header = tables::decode_header(&value)?;
                expired = delta_to.map(|_| ExpiredRows::new(view.clone(), &header));
            }
            batch.changes.push((table, key, Some(value)));
        }
        if let Some(removals) = &mut removals {
            removals.add(&mut batch, &*view)?;
        }
        Ok(Some(batch))
    })
}

fn open(path: &Path) -> io::Result<(FrameReader, SnapshotSummary)> {
    let file = File::open(path)?;
    let mut magic = [0; 8];
    let bytes = file.metadata()?.len();
    let is_delta = file.read_exact_at(&mut magic, 0).is_ok() && &magic == DELTA_FORMAT.magic;
    let (reader, head) = FrameReader::new(file, path, if is_delta { &DELTA_FORMAT } else { &FORMAT })?;

    let (start, marker) = if is_delta {
        let (start, marker) =
            DeltaStart::decode(&head).ok_or_else(|| reader.damaged("its head is too short"))?;
        (Some(start), marker)
    } else {
        (None, head.as_slice())
    };
    Ok((reader, SnapshotSummary { marker: Marker::decode(marker)?, start, bytes }))
}
