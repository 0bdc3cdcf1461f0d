//! Replays increments on a backup, with the same code as a running node, up to a revision or a time.

use super::backup::{self, BackupOrigin, BackupReader};
use super::increment::IncrementReader;
use super::{ApplyItem, DiskEngine, LogContent, Store};
use crate::codec::command::{command_time, decode_command};
use crate::state_machine::item;
use domain::LogPosition;
use domain::{Revision, State, Timestamp};
use std::fs::File;
use std::io::{self, BufWriter};
use std::path::Path;
use std::sync::Arc;

/// Maximum number of entries that are applied together.
const BATCH_MAX: u64 = 512;

/// The state to restore.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RestoreTarget {
    /// The newest state.
    Newest,
    /// The state at a revision.
    Revision(Revision),
    /// The state after the last change at or before a time.
    Time(Timestamp),
}

/// A backup to which increments are applied.
#[derive(Debug)]
pub struct Replay {
    store: Store,
    origin: BackupOrigin,
    target: RestoreTarget,
}

impl Replay {
    /// Loads a backup into the new folder `data_dir`. Needs about twice the size of the backup on disk.
    pub fn begin(backup: &Path, data_dir: &Path, target: RestoreTarget) -> io::Result<Self> {
        let origin = BackupReader::open(backup)?.origin().clone();
        let position = origin.position.as_ref();
        let position = position
            .ok_or_else(|| refused("increments cannot be applied: an older release made the backup"))?;
        let engine = DiskEngine::open(data_dir)?;
        backup::load(backup, position, &engine)?;
        Ok(Self { store: Store::open(Arc::new(engine))?, origin, target })
    }

    /// The position of the current state.
    pub fn position(&self) -> LogPosition {
        self.store.published().position()
    }

    /// Applies the next increment. Returns whether the target is reached. Fails if the increment is damaged, does not
    /// follow the current state, or does not produce the state declared in its head.
    pub fn add(&mut self, increment: &Path) -> io::Result<bool> {
        let mut reader = IncrementReader::open(increment)?;
        let before = self.position();
        let origin = reader.origin().clone();
        // There must be no gap: the increment either overlaps the state or starts at its audit head. A gap in the log
        // indexes is harmless if the audit heads match, because the missing entries then changed nothing.
        let follows = origin.after.revision < before.revision || origin.after.audit_head == before.audit_head;
        if origin.cluster_id != self.origin.cluster_id || !follows {
            return Err(reader.damaged("it does not follow the backup and the increments before it"));
        }

        let mut batch = Vec::new();
        // Once the target is reached, the remaining entries are applied to this copy of the state instead of the store.
        // The copy only serves to verify the end position that the increment declares.
        let mut later = Some(self.state()).filter(|state| self.is_reached(state));
        while let Some(entry) = reader.next_entry()? {
            // Increments may overlap after a change of the leader.
            if entry.log_id.index <= before.index {
                continue;
            }

            let item = item(entry);
            if later.is_none() && self.ends_before(&item)? {
                later = Some(self.apply(&mut batch)?);
            }
            if let Some(state) = &mut later {
                if let LogContent::Command(command) = &item.content {
                    state.apply(&decode_command(command)?);
                }
                continue;
            }

            batch.push(item);
            if batch.len() as u64 >= self.batch_max() {
                later = Some(self.apply(&mut batch)?).filter(|state| self.is_reached(state));
            }
        }

        let is_reached = later.is_some();
        let last = match later {
            Some(state) => state,
            None => self.apply(&mut batch)?,
        };
        if (last.revision(), last.header().audit_head) != (origin.end.revision, origin.end.audit_head) {
            return Err(reader.damaged("its entries do not produce the state declared in its head"));
        }
        Ok(is_reached)
    }

    /// Writes the current state as a backup.
    pub fn finish(self, to: &Path) -> io::Result<()> {
        let at = self.position().time;
        let (origin, view) = self.store.backup_view(at)?;
        let file = BufWriter::new(File::create(to)?);
        backup::write(&*view, &origin, file)
    }

    /// Whether the target is before this entry.
    fn ends_before(&self, next: &ApplyItem) -> io::Result<bool> {
        match (self.target, &next.content) {
            (RestoreTarget::Time(last), LogContent::Command(command)) => Ok(command_time(command)? > last),
            _ => Ok(false),
        }
    }

    fn is_reached(&self, state: &State) -> bool {
        matches!(self.target, RestoreTarget::Revision(wanted) if state.revision() >= wanted)
    }

    /// The number of entries that can be applied without passing the target: each entry creates at most one revision.
    fn batch_max(&self) -> u64 {
        match self.target {
            RestoreTarget::Revision(wanted) => {
                wanted.0.saturating_sub(self.position().revision.0).clamp(1, BATCH_MAX)
            }
            RestoreTarget::Newest | RestoreTarget::Time(_) => BATCH_MAX,
        }
    }

    /// Applies entries. Returns the state after them.
    fn apply(&self, batch: &mut Vec<ApplyItem>) -> io::Result<State> {
        if self.store.is_full() {
            self.store.checkpoint()?;
        }
        self.store.apply(std::mem::take(batch))?;
        Ok(self.state())
    }

    fn state(&self) -> State {
        State::clone(&self.store.published().state)
    }
}

fn refused(why: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}
