//! One atomic change to the state file and the segments.

use super::block::{Block, KeyValue};
use super::index::{BlockLocation, RowLayout, other};
use super::segments::{SegmentWriter, Segments};
use crate::store::engine::{Batch, RowChange, Table};
use redb::{Database, Durability, ReadableTable as _, WriteTransaction};
use std::collections::BTreeMap;
use std::io;

/// The size at which a block of several rows is full, in bytes before compression.
const BLOCK_BYTES: usize = 32 * 1024;

/// A transaction. Nothing changes if it is dropped.
pub(super) struct DiskTransaction {
    index: WriteTransaction,
    segments: SegmentWriter,
}

impl DiskTransaction {
    pub(super) fn begin(database: &Database, segments: Segments) -> io::Result<Self> {
        let mut index = database.begin_write().map_err(other)?;
        index.set_durability(Durability::Immediate).map_err(other)?;
        // Stores the allocator's state in the commit, so that opening after a crash needs no repair scan.
        index.set_quick_repair(true);
        Ok(Self { index, segments: SegmentWriter::new(segments) })
    }

    pub(super) fn clear(&mut self, table: Table) -> io::Result<()> {
        self.segments.release_all(table);
        self.index.delete_table(table.definition()).map(drop).map_err(other)
    }

    /// Writes a batch. `layout_of` differs from [`Table::layout`] only in tests, which also write rows as the first release did.
    pub(super) fn write(&mut self, batch: &Batch, layout_of: fn(Table) -> RowLayout) -> io::Result<()> {
        for changes in batch.changes.chunk_by(|(table, ..), (next, ..)| table == next) {
            let table = changes[0].0;
            let mut writer = self.table(table, layout_of(table))?;
            if table.layout() == RowLayout::Packed {
                writer.change_blocks(changes)?;
                continue;
            }
            for (_, key, value) in changes {
                match value {
                    Some(value) => writer.insert(&[(key, value)])?,
                    None => writer.remove(key)?,
                }
            }
        }
        Ok(())
    }

    /// Moves blocks to the newest segment, if the index still has them at these locations.
    pub(super) fn relocate(&mut self, table: Table, blocks: &[(BlockLocation, Block)]) -> io::Result<()> {
        let mut writer = self.table(table, table.layout())?;
        for (at, block) in blocks {
            let is_live = writer
                .index
                .get(block.last_key())
                .map_err(other)?
                .is_some_and(|location| location.value() == at.encode());
            if is_live {
                writer.append(block)?;
            }
        }
        Ok(())
    }

    /// Commits durably, and returns the resulting segments.
    pub(super) fn commit(self) -> io::Result<Segments> {
        // The blocks are synced first, so that the index never points to bytes that a power failure can lose.
        let segments = self.segments.finish(&self.index)?;
        self.index.commit().map_err(other)?;
        Ok(segments)
    }

    fn table(&mut self, table: Table, layout: RowLayout) -> io::Result<TableWriter<'_>> {
        let index = self.index.open_table(table.definition()).map_err(other)?;
        Ok(TableWriter { table, layout, index, segments: &mut self.segments })
    }
}

struct TableWriter<'a> {
    table: Table,
    /// The layout of new rows.
    layout: RowLayout,
    index: redb::Table<'a, &'static [u8], &'static [u8]>,
    segments: &'a mut SegmentWriter,
}

impl TableWriter<'_> {
    /// Changes a table whose blocks have many rows. Each affected block is rewritten only once.
    fn change_blocks(&mut self, changes: &[RowChange]) -> io::Result<()> {
        let mut sorted: Vec<&RowChange> = changes.iter().collect();
        // The sort must be stable: of several changes to a key, the last one counts.
        sorted.sort_by_key(|(_, key, _)| key);

        let mut rest = sorted.as_slice();
        while let Some((_, first, _)) = rest.first() {
            let block = self.take_block(first)?;
            let end = block.as_ref().map(Block::last_key);
            let in_block = rest.partition_point(|(_, key, _)| end.is_none_or(|end| key.as_slice() <= end));
            let (within, later) = rest.split_at(in_block);

            let old = block.iter().flat_map(Block::rows).map(|(key, value)| (key, Some(value)));
            let new = within.iter().map(|(_, key, value)| (key.as_slice(), value.as_deref()));
            // The last value of a key wins.
            let merged: BTreeMap<_, _> = old.chain(new).collect();
            let rows: Vec<_> = merged.into_iter().filter_map(|(key, value)| Some((key, value?))).collect();
            self.insert(&rows)?;
            rest = later;
        }
        Ok(())
    }

    /// Removes and returns the block to which a key belongs; `None` if the key is after the last block.
    fn take_block(&mut self, key: &[u8]) -> io::Result<Option<Block>> {
        let block = {
            let Some(entry) = self.index.range(key..).map_err(other)?.next() else { return Ok(None) };
            let (key, value) = entry.map_err(other)?;
            match BlockLocation::decode(value.value()) {
                Some(at) => self.segments.read(key.value(), at)?,
                None => Block::new(self.table, &[(key.value(), value.value())])?,
            }
        };
        self.remove(block.last_key())?;
        Ok(Some(block))
    }

    /// Inserts sorted rows. The table must have no other key between the first and the last row.
    fn insert(&mut self, rows: &[KeyValue<'_>]) -> io::Result<()> {
        if self.layout == RowLayout::Inline {
            return rows.iter().try_for_each(|(key, value)| self.set(key, value));
        }
        let mut start = 0;
        let mut bytes = 0;
        for (at, (key, value)) in rows.iter().enumerate() {
            bytes += key.len() + value.len();
            if bytes >= BLOCK_BYTES || at + 1 == rows.len() {
                self.append(&Block::new(self.table, &rows[start..=at])?)?;
                start = at + 1;
                bytes = 0;
            }
        }
        Ok(())
    }

    fn append(&mut self, block: &Block) -> io::Result<()> {
        let at = self.segments.append(self.table, block)?;
        self.set(block.last_key(), &at.encode())
    }

    fn set(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        if let Some(old) = self.index.insert(key, value).map_err(other)? {
            self.segments.release(old.value());
        }
        Ok(())
    }

    fn remove(&mut self, key: &[u8]) -> io::Result<()> {
        if let Some(old) = self.index.remove(key).map_err(other)? {
            self.segments.release(old.value());
        }
        Ok(())
    }
}
