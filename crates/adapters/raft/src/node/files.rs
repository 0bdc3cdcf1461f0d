//! The sizes of a node's files, for metrics.

use super::start::{LOG_FOLDER, SNAPSHOTS_FOLDER};
use crate::store::disk_engine::{HISTORY_FOLDER, STATE_FILE};
use std::path::Path;

/// The sizes of the files of a node, in bytes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct StoredBytes {
    /// The Raft log.
    pub log: u64,
    /// The state and the history.
    pub state: u64,
    /// The newest snapshot, and snapshots being written or received.
    pub snapshots: u64,
}

impl StoredBytes {
    /// Measures the files in a data folder; missing ones count as empty. Blocks on disk I/O.
    pub fn measure(data_dir: &Path) -> Self {
        let state = std::fs::metadata(data_dir.join(STATE_FILE));
        Self {
            log: folder_bytes(&data_dir.join(LOG_FOLDER)),
            state: state.map_or(0, |metadata| metadata.len()) + folder_bytes(&data_dir.join(HISTORY_FOLDER)),
            snapshots: folder_bytes(&data_dir.join(SNAPSHOTS_FOLDER))
                + folder_bytes(&data_dir.join("incoming")),
        }
    }
}

fn folder_bytes(folder: &Path) -> u64 {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
    files.filter_map(|file| file.metadata().ok()).map(|metadata| metadata.len()).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_of_a_folder_includes_every_file() {
        let dir = tempfile::tempdir().expect("a folder");
        assert_eq!(StoredBytes::measure(dir.path()), StoredBytes::default());
        for folder in [LOG_FOLDER, HISTORY_FOLDER, SNAPSHOTS_FOLDER, "incoming"] {
            std::fs::create_dir(dir.path().join(folder)).expect("created");
        }
        for (file, bytes) in [
            ("log/a", 1),
            ("log/b", 2),
            ("state.redb", 4),
            ("snapshots/a", 8),
            ("incoming/a", 16),
            ("history/a", 32),
        ] {
            std::fs::write(dir.path().join(file), vec![0_u8; bytes]).expect("written");
        }
        assert_eq!(StoredBytes::measure(dir.path()), StoredBytes { log: 3, state: 36, snapshots: 24 });
    }
}
