//! Blocks: neighbouring rows of one table under one checksum. A segment is a sequence of blocks.
//!
//! A block is a frame of records, in the same format as in snapshots and backups. A block with several rows is
//! compressed with zstd.

use crate::store::engine::Table;
use crate::store::frames::{KIND_RECORDS, push_record, split_record, write_frame};
use std::io;

/// The kind of a frame with compressed records.
const KIND_COMPRESSED: u8 = 3;
/// The fastest level that still compresses the hexadecimal digests in audit records.
const COMPRESSION_LEVEL: i32 = 1;
/// The size of the length and the checksum of a frame, in bytes.
const HEAD_BYTES: usize = 8;

/// A key and its value.
pub(super) type KeyValue<'a> = (&'a [u8], &'a [u8]);

/// Verified rows, sorted by key.
pub(super) struct Block {
    records: Vec<u8>,
}

impl Block {
    /// A block of these rows.
    pub(super) fn new(table: Table, rows: &[KeyValue<'_>]) -> io::Result<Self> {
        let bytes = rows.iter().map(|(key, value)| key.len() + value.len() + 1 + HEAD_BYTES).sum();
        let mut records = Vec::with_capacity(bytes);
        rows.iter().try_for_each(|(key, value)| push_record(&mut records, table, key, value))?;
        Ok(Self { records })
    }

    /// Appends the frame of the block to `out`.
    pub(super) fn encode(&self, out: &mut Vec<u8>) -> io::Result<()> {
        if self.rows().nth(1).is_none() {
            return write_frame(out, KIND_RECORDS, &self.records);
        }
        write_frame(out, KIND_COMPRESSED, &zstd::bulk::compress(&self.records, COMPRESSION_LEVEL)?)
    }

    /// The size of the frame that begins with these bytes.
    pub(super) fn frame_bytes(start: [u8; 4]) -> u64 {
        HEAD_BYTES as u64 + u64::from(u32::from_le_bytes(start))
    }

    /// Decodes a frame; `None` if it is damaged.
    pub(super) fn decode(mut frame: Vec<u8>) -> Option<Self> {
        let (start, rest) = frame.split_first_chunk()?;
        let (checksum, body) = rest.split_first_chunk()?;
        if Self::frame_bytes(*start) != frame.len() as u64
            || crc32fast::hash(body) != u32::from_le_bytes(*checksum)
        {
            return None;
        }
        match body.split_first()? {
            (&KIND_RECORDS, _) => {
                frame.drain(..=HEAD_BYTES);
                Some(Self { records: frame })
            }
            (&KIND_COMPRESSED, compressed) => Some(Self { records: zstd::decode_all(compressed).ok()? }),
            _ => None,
        }
    }

    /// The size before compression, in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.records.len() as u64
    }

    /// The rows, in order.
    pub(super) fn rows(&self) -> impl Iterator<Item = KeyValue<'_>> {
        let mut rest = self.records.as_slice();
        std::iter::from_fn(move || split_record(&mut rest).map(|(_, key, value)| (key, value)))
    }

    /// The key of the last row, which is the key of this block in the index.
    pub(super) fn last_key(&self) -> &[u8] {
        self.rows().last().map_or_default(|(key, _)| key)
    }
}
