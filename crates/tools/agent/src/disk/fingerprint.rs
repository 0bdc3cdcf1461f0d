//! A cheap way to notice that a file or a folder was changed: a hash of its metadata. It does not depend on the path,
//! so it can be taken before new content is moved into place.

use std::fs::{self, Metadata};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// The names, sizes, times, modes and owners of the files at a path. The default stands for a missing path.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Fingerprint {
    hash: u64,
    /// The number of files and folders.
    pub entries: u32,
}

impl Fingerprint {
    /// Follows a symbolic link at the path itself, but not in a folder.
    pub fn of(path: &Path) -> Self {
        let mut fingerprint = Self::default();
        if let Ok(found) = fs::metadata(path) {
            fingerprint.add(path, Path::new(""), &found);
        }
        fingerprint
    }

    fn add(&mut self, root: &Path, name: &Path, found: &Metadata) {
        let mut hasher = DefaultHasher::new();
        (name, found.mode(), found.uid(), found.gid()).hash(&mut hasher);
        if found.is_dir() {
            for entry in fs::read_dir(root.join(name)).into_iter().flatten().flatten() {
                if let Ok(inner) = entry.metadata() {
                    self.add(root, &name.join(entry.file_name()), &inner);
                }
            }
        } else {
            (found.len(), found.mtime(), found.mtime_nsec()).hash(&mut hasher);
        }
        // A sum does not depend on the order in which a folder is listed.
        self.hash = self.hash.wrapping_add(hasher.finish());
        self.entries = self.entries.saturating_add(1);
    }
}
