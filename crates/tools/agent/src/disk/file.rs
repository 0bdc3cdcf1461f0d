//! Atomic replacement of a file.

use super::{Attributes, absent, beside};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

/// A new file next to the file that it replaces.
#[derive(Debug)]
pub struct NewFile {
    path: PathBuf,
    target: PathBuf,
    /// Whether the file was moved, so that there is nothing to remove.
    moved: bool,
}

impl NewFile {
    /// Writes the file to the disk. Missing folders are created.
    pub fn write(path: &Path, content: &[u8], attributes: Attributes) -> io::Result<Self> {
        // From here on, an error drops `new`, which removes the file.
        let new = Self { path: beside(path, None), target: path.to_owned(), moved: false };
        match write(&new.path, content, attributes) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                attributes.create_parents(path)?;
                write(&new.path, content, attributes)?;
            }
            written => written?,
        }
        Ok(new)
    }

    /// The temporary path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Moves the file to its final path.
    pub fn replace(mut self) -> io::Result<()> {
        fs::rename(&self.path, &self.target)?;
        self.moved = true;
        Ok(())
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        if !self.moved {
            // The file may not have been created.
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// Creates a file and flushes it to the disk. The flush happens before the rename, so that a power loss cannot leave an
/// empty file.
pub fn write(path: &Path, content: &[u8], attributes: Attributes) -> io::Result<()> {
    let create = || File::options().write(true).create_new(true).mode(0o600).open(path);
    let mut file = match create() {
        // The path is taken, by a file that a killed agent left behind or by a link that another user created. Remove
        // it instead of writing to it.
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            absent(fs::remove_file(path))?;
            create()?
        }
        file => file?,
    };
    file.write_all(content)?;
    attributes.set(&file)?;
    file.sync_all()
}

/// Whether a path is a file with this content.
pub fn is_written(path: &Path, content: &[u8], attributes: Attributes) -> bool {
    let same = |found: fs::Metadata| {
        found.is_file() && found.len() == content.len() as u64 && attributes.are_of(&found)
    };
    fs::symlink_metadata(path).is_ok_and(same) && fs::read(path).is_ok_and(|found| found == content)
}
