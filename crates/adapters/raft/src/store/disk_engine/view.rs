//! Reads the tables at one commit. Every block is verified before it is used.

use super::index::{BlockLocation, RowLayout, existing, other};
use super::segments::Segments;
use crate::store::engine::{EngineView, Table, Visit};
use redb::{ReadOnlyTable, ReadTransaction, ReadableTable as _};
use std::collections::BTreeMap;
use std::io;
use std::ops::{Bound, RangeBounds};

pub(super) struct DiskView {
    tables: BTreeMap<Table, ReadOnlyTable<&'static [u8], &'static [u8]>>,
    pub(super) segments: Segments,
}

impl DiskView {
    pub(super) fn new(read: &ReadTransaction, segments: Segments) -> io::Result<Self> {
        let mut tables = BTreeMap::new();
        for table in Table::REPLICATED.into_iter().chain([Table::Marker]) {
            tables.extend(existing(read.open_table(table.definition()))?.map(|open| (table, open)));
        }
        Ok(Self { tables, segments })
    }

    /// The location of the block that ends with this key.
    pub(super) fn location(&self, table: Table, key: &[u8]) -> io::Result<Option<BlockLocation>> {
        let Some(index) = self.tables.get(&table) else { return Ok(None) };
        Ok(index.get(key).map_err(other)?.and_then(|value| BlockLocation::decode(value.value())))
    }
}

impl EngineView for DiskView {
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        let Some(index) = self.tables.get(&table) else { return Ok(None) };
        if table.layout() == RowLayout::Packed {
            let mut found = None;
            self.scan(table, (Bound::Included(key), Bound::Included(key)), false, &mut |_, value| {
                found = Some(value.to_vec());
                Ok(false)
            })?;
            return Ok(found);
        }

        let Some(value) = index.get(key).map_err(other)? else { return Ok(None) };
        match BlockLocation::decode(value.value()) {
            Some(at) => Ok(self.segments.read(key, at)?.rows().next().map(|(_, value)| value.to_vec())),
            None => Ok(Some(value.value().to_vec())),
        }
    }

    fn keys(&self, table: Table, range: (Bound<&[u8]>, Bound<&[u8]>)) -> io::Result<Vec<Vec<u8>>> {
        let Some(index) = self.tables.get(&table) else { return Ok(Vec::new()) };
        if table.layout() != RowLayout::Packed {
            let entries = index.range(range).map_err(other)?;
            return entries.map(|entry| Ok(entry.map_err(other)?.0.value().to_vec())).collect();
        }
        let mut keys = Vec::new();
        self.scan(table, range, false, &mut |key, _| {
            keys.push(key.to_vec());
            Ok(true)
        })?;
        Ok(keys)
    }

    fn scan(
        &self,
        table: Table,
        range: (Bound<&[u8]>, Bound<&[u8]>),
        reverse: bool,
        visit: Visit<'_>,
    ) -> io::Result<()> {
        let Some(index) = self.tables.get(&table) else { return Ok(()) };

        // A block is indexed by its last key, so a block indexed after the range may still contain rows of the range.
        // Extend the scan to that block.
        let last_block = match (table.layout(), range.1) {
            (RowLayout::Packed, Bound::Included(end) | Bound::Excluded(end)) => {
                index.range(end..).map_err(other)?.next().transpose().map_err(other)?
            }
            _ => None,
        };
        let end = last_block.as_ref().map_or(range.1, |(key, _)| Bound::Included(key.value()));
        let mut visit = |key: &[u8], value: &[u8]| {
            if RangeBounds::<[u8]>::contains(&range, key) { visit(key, value) } else { Ok(true) }
        };

        let mut entries = index.range((range.0, end)).map_err(other)?;
        while let Some(entry) = if reverse { entries.next_back() } else { entries.next() } {
            let (key, value) = entry.map_err(other)?;
            let Some(at) = BlockLocation::decode(value.value()) else {
                // The value is the row itself: its table is inline, or it was written in a format without segments.
                if visit(key.value(), value.value())? {
                    continue;
                }
                return Ok(());
            };

            let block = self.segments.read(key.value(), at)?;
            let mut rows: Vec<_> = block.rows().collect();
            if reverse {
                rows.reverse();
            }
            for (key, value) in rows {
                if !visit(key, value)? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }
}
