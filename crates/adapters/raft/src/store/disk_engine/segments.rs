//! The segments (append-only history files) at one commit. Each segment contains blocks of one table, and tracks how
//! many of its bytes are still in use.

use super::block::Block;
use super::folder::{SegmentFile, SegmentFolder};
use super::index::{BlockLocation, existing, other};
use crate::store::engine::Table;
use redb::{ReadTransaction, ReadableTable as _, TableDefinition, WriteTransaction};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

/// The segments by number: table, size, and size in use.
const SEGMENTS: TableDefinition<'_, u32, (u8, u64, u64)> = TableDefinition::new("segments");
/// Blocks are buffered up to this size, in bytes, before they are written.
const BUFFER_BYTES: usize = 256 * 1024;
/// A segment is compacted only if that frees at least `full_bytes / UNUSED_FRACTION_MIN` bytes.
const UNUSED_FRACTION_MIN: u64 = 64;

#[derive(Clone)]
pub(super) struct Segment {
    pub(super) table: Table,
    /// The end of the last block. After a crash, the file may be longer.
    bytes: u64,
    /// The size of the blocks that the index refers to.
    used_bytes: u64,
    pub(super) file: Arc<dyn SegmentFile>,
}

/// All segments, open. A clone stays readable after later commits.
#[derive(Clone)]
pub(super) struct Segments {
    folder: Arc<dyn SegmentFolder>,
    full_bytes: u64,
    all: BTreeMap<u32, Segment>,
}

impl Segments {
    pub(super) fn load(
        read: &ReadTransaction,
        folder: Arc<dyn SegmentFolder>,
        full_bytes: u64,
    ) -> io::Result<Self> {
        let mut segments = Self { folder, full_bytes, all: BTreeMap::new() };
        let Some(rows) = existing(read.open_table(SEGMENTS))? else { return Ok(segments) };

        for row in rows.iter().map_err(other)? {
            let (number, row) = row.map_err(other)?;
            let number = number.value();
            let (table, bytes, used_bytes) = row.value();

            let file = segments.folder.open(number).map_err(|error| {
                let path = segments.folder.path(number);
                io::Error::new(
                    error.kind(),
                    format!("the segment {} cannot be opened: {error}", path.display()),
                )
            })?;
            // A longer file is normal after a crash, and its end is overwritten. A shorter one has lost committed
            // blocks.
            if file.bytes()? < bytes {
                return Err(segments.damaged(number, file.bytes()?, "it ends too early"));
            }

            let table = Table::from_number(table).ok_or_else(|| {
                let message =
                    format!("the table {table} is of a newer format version: install a newer release");
                io::Error::new(io::ErrorKind::InvalidData, message)
            })?;
            segments.all.insert(number, Segment { table, bytes, used_bytes, file });
        }
        Ok(segments)
    }

    /// Reads the block at `at`, which the index stores under `key`.
    pub(super) fn read(&self, key: &[u8], at: BlockLocation) -> io::Result<Block> {
        let block = self.block(at.segment, at.offset.into(), at.bytes.into())?;
        if block.last_key() != key {
            return Err(self.damaged(at.segment, at.offset.into(), "a block's key does not match the index"));
        }
        Ok(block)
    }

    /// Reads the block at an offset; `None` at the end of the segment, or if the segment no longer exists.
    pub(super) fn read_at(&self, number: u32, offset: u64) -> io::Result<Option<(BlockLocation, Block)>> {
        let Some(segment) = self.all.get(&number).filter(|segment| offset < segment.bytes) else {
            return Ok(None);
        };
        let mut start = [0; 4];
        segment
            .file
            .read(offset, &mut start)
            .map_err(|error| self.damaged(number, offset, &error.to_string()))?;
        let bytes = Block::frame_bytes(start);
        let block = self.block(number, offset, bytes)?;
        Ok(Some((BlockLocation::new(number, offset, bytes)?, block)))
    }

    fn block(&self, number: u32, offset: u64, bytes: u64) -> io::Result<Block> {
        let damaged = |why: &str| self.damaged(number, offset, why);
        let segment = self.all.get(&number).filter(|segment| offset + bytes <= segment.bytes);
        let segment = segment.ok_or_else(|| damaged("a block has an impossible length"))?;
        let mut frame = vec![0; usize::try_from(bytes).map_err(io::Error::other)?];
        segment.file.read(offset, &mut frame).map_err(|error| damaged(&error.to_string()))?;
        Block::decode(frame).ok_or_else(|| damaged("a block's checksum does not match"))
    }

    /// The segment whose compaction frees the most space, with its number.
    pub(super) fn sparsest(&self) -> Option<(u32, &Segment)> {
        let sparse = self.all.iter().filter(|(_, segment)| self.is_sparse(segment));
        let sparsest = sparse.max_by_key(|(_, segment)| segment.bytes - segment.used_bytes);
        sparsest.map(|(number, segment)| (*number, segment))
    }

    /// Whether at least half of a segment is unused. This threshold ensures that a compaction never writes more than it
    /// frees.
    fn is_sparse(&self, segment: &Segment) -> bool {
        segment.bytes - segment.used_bytes >= segment.used_bytes.max(self.full_bytes / UNUSED_FRACTION_MIN)
    }

    /// Deletes the files of emptied segments, and any files left by a crash.
    pub(super) fn delete_other_files(&self) -> io::Result<()> {
        let mut others = self.folder.list()?.into_iter().filter(|number| !self.all.contains_key(number));
        others.try_for_each(|number| self.folder.delete(number))
    }

    fn damaged(&self, number: u32, offset: u64, why: &str) -> io::Error {
        let path = self.folder.path(number);
        let message = format!("the segment {} is damaged: {why} (at byte {offset})", path.display());
        io::Error::new(io::ErrorKind::InvalidData, message)
    }
}

/// The changes of one transaction to the segments.
pub(super) struct SegmentWriter {
    segments: Segments,
    /// The segment of the last block.
    current: Option<u32>,
    /// The unwritten end of the current segment.
    buffer: Vec<u8>,
    appended: BTreeSet<u32>,
    released: BTreeSet<u32>,
}

impl SegmentWriter {
    pub(super) fn new(segments: Segments) -> Self {
        Self {
            segments,
            current: None,
            buffer: Vec::new(),
            appended: BTreeSet::new(),
            released: BTreeSet::new(),
        }
    }

    /// As [`Segments::read`], including the blocks of this transaction.
    pub(super) fn read(&mut self, key: &[u8], at: BlockLocation) -> io::Result<Block> {
        self.write_buffer()?;
        self.segments.read(key, at)
    }

    pub(super) fn append(&mut self, table: Table, block: &Block) -> io::Result<BlockLocation> {
        let number = self.segment_for(table)?;
        if self.current != Some(number) || self.buffer.len() >= BUFFER_BYTES {
            self.write_buffer()?;
            self.current = Some(number);
            self.appended.insert(number);
        }

        let before = self.buffer.len();
        block.encode(&mut self.buffer)?;
        let offset = self.segments.all[&number].bytes;
        let bytes = (self.buffer.len() - before) as u64;
        self.segments.all.entry(number).and_modify(|segment| {
            segment.bytes += bytes;
            segment.used_bytes += bytes;
        });
        BlockLocation::new(number, offset, bytes)
    }

    /// The newest segment of a table, or a new segment if the newest is full or awaits compaction.
    fn segment_for(&mut self, table: Table) -> io::Result<u32> {
        let segments = &mut self.segments;
        if let Some((number, newest)) = segments.all.iter().rev().find(|(_, segment)| segment.table == table)
            && newest.bytes < segments.full_bytes
            && !segments.is_sparse(newest)
        {
            return Ok(*number);
        }
        let number = segments.all.last_key_value().map_or(1, |(last, _)| last + 1);
        let file = segments.folder.create(number)?;
        segments.all.insert(number, Segment { table, bytes: 0, used_bytes: 0, file });
        Ok(number)
    }

    /// Marks the block that this index value points to as unused.
    pub(super) fn release(&mut self, value: &[u8]) {
        if let Some(at) = BlockLocation::decode(value)
            && let Some(segment) = self.segments.all.get_mut(&at.segment)
        {
            segment.used_bytes = segment.used_bytes.saturating_sub(at.bytes.into());
            self.released.insert(at.segment);
        }
    }

    /// Records that a table is empty.
    pub(super) fn release_all(&mut self, table: Table) {
        for (number, segment) in self.segments.all.iter_mut().filter(|(_, segment)| segment.table == table) {
            segment.used_bytes = 0;
            self.released.insert(*number);
        }
    }

    /// Makes the blocks durable, and writes the sizes of the segments to the transaction.
    pub(super) fn finish(mut self, transaction: &WriteTransaction) -> io::Result<Segments> {
        self.write_buffer()?;
        #[cfg(feature = "simulation")]
        if planted::is(planted::Fault::SegmentWithoutFsync) {
            self.released.append(&mut self.appended);
        }
        self.appended.iter().try_for_each(|number| self.segments.all[number].file.sync())?;

        let mut rows = transaction.open_table(SEGMENTS).map_err(other)?;
        for number in self.appended.union(&self.released) {
            let Segment { table, bytes, used_bytes, .. } = self.segments.all[number];
            if used_bytes == 0 {
                self.segments.all.remove(number);
                rows.remove(number).map_err(other)?;
            } else {
                rows.insert(number, (table as u8, bytes, used_bytes)).map_err(other)?;
            }
        }
        Ok(self.segments)
    }

    fn write_buffer(&mut self) -> io::Result<()> {
        if let Some(number) = self.current.filter(|_| !self.buffer.is_empty()) {
            let segment = &self.segments.all[&number];
            segment.file.write(segment.bytes - self.buffer.len() as u64, &self.buffer)?;
            self.buffer.clear();
        }
        Ok(())
    }
}
