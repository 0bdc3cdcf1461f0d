//! Files that are readable by their owner only.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

pub(crate) const OWNER_ONLY: u32 = 0o600;

/// Writes a new file; fails if it exists.
pub(crate) fn create(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = File::options().write(true).create_new(true).mode(OWNER_ONLY).open(path)?;
    file.write_all(content)?;
    file.sync_all()
}

/// Copies a file to a new one; fails if that exists.
pub(crate) fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let named = |error: io::Error| {
        io::Error::new(error.kind(), format!("{} cannot be read: {error}", from.display()))
    };
    create(to, &fs::read(from).map_err(named)?)
}

/// Replaces a file atomically, or creates it.
pub(crate) fn replace(path: &Path, content: &[u8]) -> io::Result<()> {
    operating_system::files::replace(path, OWNER_ONLY, |file| file.write_all(content))
}
