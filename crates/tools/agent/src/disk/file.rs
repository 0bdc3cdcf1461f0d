//! Atomic replacement of a file.

use super::mirror::{create_folder, surround};
use super::{Attributes, absent, beside, hidden};
use rustix::fs::{CWD, Mode, OFlags, openat, renameat};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::os::fd::OwnedFd;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

/// A new file in a hidden folder beside the file that it replaces. There it has its final name, from which a check may
/// tell its format, but a program that loads `*.json` does not find it.
#[derive(Debug)]
pub struct NewFile {
    hidden: PathBuf,
    /// The folder that has the file: the hidden one, or one inside it.
    folder: OwnedFd,
    path: PathBuf,
    target: PathBuf,
}

impl NewFile {
    /// Writes the file to the disk. Missing folders are created.
    pub fn write(
        path: &Path,
        content: &[u8],
        attributes: Attributes,
        needs_neighbours: bool,
    ) -> io::Result<Self> {
        let name = path.file_name().unwrap_or_default();
        let hidden = hidden(path, "new");
        attributes.create_parents(path)?;
        // A killed agent may have left the folder, or up to 0.4.0 a file.
        absent(fs::remove_dir_all(&hidden))?;
        let _ = fs::remove_file(beside(path, None));

        // From here on, an error drops `new`, which removes the folder.
        let folder = create_folder(CWD, &hidden)?;
        let mut new = Self { path: hidden.join(name), hidden, folder, target: path.to_owned() };
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let file = openat(&new.folder, name, flags, Mode::RUSR | Mode::WUSR)?;
        fill(file.into(), content, attributes)?.sync_all()?;

        if needs_neighbours {
            let (folder, inner) = surround(&new.folder, path)?;
            new.folder = folder;
            new.path = new.hidden.join(inner).join(name);
        }
        Ok(new)
    }

    /// The temporary path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The final path.
    pub fn target(&self) -> &Path {
        &self.target
    }

    /// Moves the file to its final path.
    pub fn replace(self) -> io::Result<()> {
        Ok(renameat(&self.folder, self.target.file_name().unwrap_or_default(), CWD, &self.target)?)
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        // If this fails, the next change removes the leftovers.
        let _ = fs::remove_dir_all(&self.hidden);
    }
}

/// Creates a file. The caller flushes it before the rename, so that a power loss cannot leave an empty file.
pub fn write(path: &Path, content: &[u8], attributes: Attributes) -> io::Result<File> {
    let create = || File::options().write(true).create_new(true).mode(0o600).open(path);
    let file = match create() {
        // The path is taken, by a file that a killed agent left behind or by a link that another user created. Remove
        // it instead of writing to it.
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            absent(fs::remove_file(path))?;
            create()?
        }
        file => file?,
    };
    fill(file, content, attributes)
}

fn fill(mut file: File, content: &[u8], attributes: Attributes) -> io::Result<File> {
    file.write_all(content)?;
    attributes.set(&file)?;
    Ok(file)
}

/// Whether a path is a file with this content.
pub fn is_written(path: &Path, content: &[u8], attributes: Attributes) -> bool {
    let same = |found: fs::Metadata| {
        found.is_file() && found.len() == content.len() as u64 && attributes.are_of(&found)
    };
    fs::symlink_metadata(path).is_ok_and(same) && fs::read(path).is_ok_and(|found| found == content)
}
