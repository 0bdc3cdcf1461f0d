//! Opens the state file and verifies all its checksums, which redb does not do when it reads a row.
//!
//! Every commit has two phases. redb therefore refuses a damaged commit, and does not fall back to the one before it.
//! What it repairs is only its own bookkeeping, such as the list of free pages.

use super::index::other;
use redb::{Database, DatabaseError, StorageBackend};
use std::io::{self, ErrorKind};
use std::mem::ManuallyDrop;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use tokio::time::Instant;

/// What an operator does about a damaged state file.
pub(crate) const DAMAGE_ADVICE: &str = "Do not delete the file or copy it from another member. Replace this member with `guardian \
    add-member` and `guardian cluster replace`, or restore a backup if no other member has the data \
    (docs/incidents/writes-fail.md#a-file-is-damaged)";

/// Opens or creates the state file, and reads all of it. `path` is for messages.
pub(super) fn open_checked(
    file: impl StorageBackend,
    path: &Path,
    cache_bytes: usize,
) -> io::Result<Database> {
    let began = Instant::now();
    // redb parses some pages before it has verified them, and may panic on damaged ones.
    let cause = match catch_unwind(AssertUnwindSafe(|| check(file, path, cache_bytes))) {
        Ok(Ok(database)) => {
            tracing::info!(seconds = began.elapsed().as_secs_f64(), "state file checked");
            return Ok(database);
        }
        Ok(Err(error)) => other(error),
        Err(_) => io::Error::other("its pages cannot be parsed"),
    };

    let path = path.display();
    Err(match cause.kind() {
        ErrorKind::Other | ErrorKind::InvalidData | ErrorKind::UnexpectedEof => {
            io::Error::new(ErrorKind::InvalidData, format!("{path} is damaged: {cause}. {DAMAGE_ADVICE}"))
        }
        kind @ ErrorKind::StorageFull => io::Error::new(kind, format!("{path} cannot be opened: {cause}")),
        kind => io::Error::new(kind, format!("{path} cannot be checked: {cause}. {DAMAGE_ADVICE}")),
    })
}

fn check(file: impl StorageBackend, path: &Path, cache_bytes: usize) -> Result<Database, DatabaseError> {
    let database = Database::builder().set_cache_size(cache_bytes).create_with_backend(file)?;
    // Closing a database commits to it, which must not happen to a damaged file.
    let mut database = ManuallyDrop::new(database);
    if !database.check_integrity()? {
        tracing::warn!(file = %path.display(), "bookkeeping of the state file repaired: its rows are intact");
    }
    Ok(ManuallyDrop::into_inner(database))
}

#[cfg(test)]
mod tests {
    use crate::store::disk_engine::{DiskEngine, STATE_FILE};
    use crate::store::engine::{Batch, Engine as _, Table};
    use std::ops::Bound;
    use std::path::Path;
    use std::{fs, io};

    const PAGE_BYTES: usize = 4096;
    const ROWS: u8 = 100;
    const OLD: [u8; 100] = [b'o'; 100];
    const NEW: [u8; 100] = [b'n'; 100];

    /// A state file with two commits, as a crash leaves it and as a clean stop does.
    fn state_files() -> [Vec<u8>; 2] {
        let dir = tempfile::tempdir().expect("a folder");
        let engine = DiskEngine::open(dir.path()).expect("a new file");
        for value in [OLD, NEW] {
            let changes = (0..ROWS).map(|key| (Table::State, vec![key], Some(value.to_vec()))).collect();
            engine.commit(&Batch { changes }).expect("a commit");
        }
        let read = || fs::read(dir.path().join(STATE_FILE)).expect("the file");
        let crashed = read();
        drop(engine);
        [crashed, read()]
    }

    fn rows(dir: &Path) -> io::Result<Vec<(Vec<u8>, Vec<u8>)>> {
        let engine = DiskEngine::open(dir)?;
        let mut rows = Vec::new();
        engine.view()?.scan(
            Table::State,
            (Bound::Unbounded, Bound::Unbounded),
            false,
            &mut |key, value| {
                rows.push((key.to_vec(), value.to_vec()));
                Ok(true)
            },
        )?;
        Ok(rows)
    }

    /// A file must either be refused at every start, or have exactly the rows of the last commit.
    fn is_refused(file: &[u8]) -> bool {
        let dir = tempfile::tempdir().expect("a folder");
        fs::write(dir.path().join(STATE_FILE), file).expect("written");
        match rows(dir.path()) {
            Ok(found) => {
                assert!(found.into_iter().eq((0..ROWS).map(|key| (vec![key], NEW.to_vec()))), "wrong rows");
                false
            }
            Err(error) => {
                let text = error.to_string();
                assert!(text.contains("state.redb is damaged") && text.contains("cluster replace"), "{text}");
                rows(dir.path()).expect_err("the second start fails too");
                true
            }
        }
    }

    fn flipped(file: &[u8], offset: usize) -> Vec<u8> {
        let mut damaged = file.to_vec();
        damaged[offset] ^= 0x10;
        damaged
    }

    #[test]
    fn a_damaged_row_and_a_truncated_file_are_refused() {
        for file in state_files() {
            assert!(!is_refused(&file));
            let row = file.windows(NEW.len()).position(|bytes| bytes == NEW).expect("a row");
            assert!(is_refused(&flipped(&file, row)));
            assert!(is_refused(&file[..row]));
        }
    }

    #[test]
    fn damage_to_any_page_never_gives_other_rows() {
        for file in state_files() {
            let pages = file.chunks(PAGE_BYTES).enumerate();
            let used = pages.filter(|(_, page)| page.iter().any(|byte| *byte != 0));
            let offsets = used.flat_map(|(number, _)| [0, 5, 80].map(|within| number * PAGE_BYTES + within));
            let refused = offsets.filter(|offset| is_refused(&flipped(&file, *offset))).count();
            assert!(refused >= 10, "{refused}");
        }
    }
}
