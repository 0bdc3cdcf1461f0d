//! Root keys in a folder: the files `root-N.key`. The highest number is the newest key.

use super::cipher::FileRootKey;
use crate::SecretSource;
use crate::secrets::{KEYS_MAX, decode_key};
use application::jobs::with_causes;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, fs, io};

/// The root keys of a folder at one moment.
#[derive(Default)]
pub struct RootKeyFiles {
    /// The newest first.
    pub(super) keys: Vec<(PathBuf, Arc<FileRootKey>)>,
    /// Why files, or the folder, cannot be used.
    pub faults: Vec<String>,
}

impl fmt::Debug for RootKeyFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

impl RootKeyFiles {
    /// Reads the keys. A missing folder has none. Blocks on disk I/O.
    pub fn read(folder: &Path) -> Self {
        let mut found = Self::default();
        let paths = Self::paths(folder).unwrap_or_else(|error| {
            found.faults.push(format!("{} cannot be read: {error}", folder.display()));
            Vec::new()
        });
        if paths.len() > KEYS_MAX {
            found.faults.push(format!(
                "{} has more than {KEYS_MAX} root keys: the oldest are ignored",
                folder.display()
            ));
        }
        for (_, path) in paths.into_iter().take(KEYS_MAX) {
            match SecretSource::file("the root key", &path).parse(decode_key) {
                Ok(bytes) => found.keys.push((path, Arc::new(FileRootKey::new(bytes)))),
                Err(fault) => found.faults.push(with_causes(&fault)),
            }
        }
        found
    }

    /// The files with the names of their keys, the newest first.
    pub fn names(&self) -> impl Iterator<Item = (&Path, &str)> {
        self.keys.iter().map(|(path, key)| (path.as_path(), key.name.as_str()))
    }

    /// The numbers and paths of the key files, usable or not, the newest first.
    pub fn paths(folder: &Path) -> io::Result<Vec<(u32, PathBuf)>> {
        let entries = match fs::read_dir(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?,
        };
        let mut paths = Vec::new();
        for entry in entries {
            let entry = entry?;
            paths.extend(
                entry.file_name().to_str().and_then(Self::number).map(|number| (number, entry.path())),
            );
        }
        paths.sort_by(|left, right| right.cmp(left));
        Ok(paths)
    }

    pub fn file_name(number: u32) -> String {
        format!("root-{number}.key")
    }

    /// The number in the name of a key file; `None` for other files.
    pub fn number(file_name: &str) -> Option<u32> {
        file_name.strip_prefix("root-")?.strip_suffix(".key")?.parse().ok()
    }
}
