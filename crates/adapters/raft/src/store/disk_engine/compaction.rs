//! Finds the blocks that are still in use (live) in a sparse segment: a history file that is at least half unused. The
//! segment file is deleted after all live blocks have been moved.

use super::block::Block;
use super::folder::SegmentFile;
use super::index::BlockLocation;
use super::segments::Segments;
use super::view::DiskView;
use crate::store::engine::Table;
use std::io;
use std::sync::{Arc, Weak};

/// Maximum disk space for one step, in bytes. This also bounds memory use.
const STEP_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Disk space needed to update the index for one moved block, in bytes: an index page plus a share of its parent pages.
const INDEX_BYTES: u64 = 4096 + 1024;
/// Disk space for every commit, in bytes.
const COMMIT_BYTES: u64 = 256 * 1024;

/// The progress of the compaction of one segment.
pub(super) struct Compaction {
    segment: u32,
    table: Table,
    offset: u64,
    pub(super) file: Weak<dyn SegmentFile>,
}

/// The blocks to move in one transaction.
pub(super) struct CompactionStep {
    pub(super) table: Table,
    pub(super) blocks: Vec<(BlockLocation, Block)>,
    /// The disk space that the transaction may need.
    pub(super) bytes: u64,
}

impl Compaction {
    /// Starts compacting the sparsest segment; `None` if no segment is sparse.
    pub(super) fn begin(segments: &Segments) -> Option<Self> {
        segments.sparsest().map(|(segment, sparsest)| Self {
            segment,
            table: sparsest.table,
            offset: 0,
            file: Arc::downgrade(&sparsest.file),
        })
    }

    /// The next live blocks to move. The step is empty at the end of the segment.
    pub(super) fn next_step(&mut self, view: &DiskView) -> io::Result<CompactionStep> {
        let mut step = CompactionStep { table: self.table, blocks: Vec::new(), bytes: COMMIT_BYTES };
        while step.bytes < STEP_BYTES_MAX
            && let Some((at, block)) = view.segments.read_at(self.segment, self.offset)?
        {
            self.offset += u64::from(at.bytes);
            // A block is live only while the index points to this very copy of it.
            if view.location(self.table, block.last_key())? == Some(at) {
                step.bytes += INDEX_BYTES + block.bytes();
                step.blocks.push((at, block));
            }
        }
        Ok(step)
    }
}
