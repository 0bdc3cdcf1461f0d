//! Writes the snapshot file for a member that is far behind.

use super::{BUILDING, CURRENT, StateMachine, remove, replace};
use crate::delta_start::DeltaStart;
use crate::network::SnapshotFile;
use crate::store::{EngineView, snapshot};
use std::io;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// How long the size of a snapshot file that did not fit is remembered. During this time, a retry starts only if that
/// much space is free.
const FULL_AGAIN: Duration = Duration::from_hours(1);

impl StateMachine {
    /// Wraps the full snapshot file `whole`, so that it is sent only to a receiver that needs all of it. If a delta is
    /// enough, the transfer deletes the file and fails on purpose; openraft's retry then writes a delta.
    pub(super) fn unless_delta(&self, whole: SnapshotFile) -> SnapshotFile {
        let store = self.store.clone();
        let choose = move |start: Option<DeltaStart>, _: &CancellationToken| match start {
            Some(start) if start.is_possible(&*store.view_on_disk()?.1)? => {
                remove(whole.path())?;
                Err(io::Error::new(io::ErrorKind::Interrupted, "the member needs only a delta"))
            }
            _ => Ok(whole),
        };
        SnapshotFile::deferred(choose).counted(&self.transfers)
    }

    /// Writes a snapshot file, as a delta from `start` if possible. Blocks on disk I/O. Fails if free space would drop
    /// below the limit, because the cluster would then refuse commands.
    pub(super) fn write_file(
        &self,
        view: &dyn EngineView,
        start: Option<DeltaStart>,
        cancelled: &CancellationToken,
    ) -> io::Result<SnapshotFile> {
        let start = match start {
            Some(start) if start.is_possible(view)? => Some(start),
            _ => None,
        };

        // The lock is held to the end, because all transfers write to the same temporary file.
        let mut shortages = self.writing.lock();
        let began = Instant::now();
        let building = self.dir.join(BUILDING);
        let current = self.dir.join(CURRENT);
        let no_room = || io::Error::from(io::ErrorKind::StorageFull);

        // Shortages are remembered separately for deltas, because a delta may fit even if a full snapshot did not.
        let shortage = &mut shortages[usize::from(start.is_some())];
        let needed_before =
            shortage.filter(|(_, at)| at.elapsed() < FULL_AGAIN).map_or(0, |(bytes, _)| bytes);
        if !self.space.has_room_above_limit(needed_before) {
            return Err(no_room());
        }

        let mut needed = 0;
        let mut proceed = |written: u64, next: u64| {
            if cancelled.is_cancelled() {
                return Err(io::Error::from(io::ErrorKind::Interrupted));
            }
            needed = written + next;
            if self.space.has_room_above_limit(next) { Ok(()) } else { Err(no_room()) }
        };
        let written = snapshot::write_while(view, start, &building, &mut proceed).inspect_err(|_| {
            // The incomplete file is useless, so free its space.
            let _ = std::fs::remove_file(&building);
        });
        let is_full = written.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::StorageFull);
        *shortage = is_full.then(|| (needed, Instant::now()));
        let written = written?;

        let seconds = began.elapsed().as_secs_f64();
        let after_revision = start.map(|start| start.revision.0);
        tracing::info!(
            bytes = written.bytes,
            seconds,
            after_revision,
            "snapshot written for a member that is far behind"
        );

        // Opened before it is unlinked or renamed, so that the transfer reads this file whatever happens to the name.
        let file = std::fs::File::open(&building)?;
        if start.is_some() {
            // No other member can use this delta, so unlink the file. Its space is freed when the transfer closes it.
            remove(&building)?;
            return Ok(SnapshotFile::borrowed(PathBuf::new(), written.bytes, file));
        }
        let _covered = self.covered();
        replace(&building, &current, &self.dir)?;
        Ok(SnapshotFile::borrowed(current, written.bytes, file))
    }
}
