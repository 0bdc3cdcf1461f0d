//! Files that are replaced as a whole: an interruption or a full disk leaves the old content.

use std::fs::{self, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// Maximum number of symbolic links in a row, as in Linux.
const LINKS_MAX: usize = 40;

/// The new content of a path.
#[derive(Debug)]
pub enum Replacement {
    /// A temporary file, and the path of the file that it replaces.
    File(NamedTempFile, PathBuf),
    /// A device, a pipe or an open file such as `/dev/fd/3`. It must not be replaced, so it is written directly.
    Device(File),
}

impl Replacement {
    /// The new content of a file that only its owner can read.
    pub fn private(path: &Path) -> io::Result<Self> {
        Self::new(path, 0o600)
    }

    fn new(path: &Path, mode: u32) -> io::Result<Self> {
        if fs::metadata(path).is_ok_and(|found| !found.is_file()) {
            return File::options().write(true).open(path).map(Self::Device);
        }
        let mut path = path.to_owned();
        for _ in 0..LINKS_MAX {
            let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
            let folder = folder.unwrap_or(Path::new(".")).canonicalize()?;
            if folder == Path::new("/dev/fd") || folder.starts_with("/proc") && folder.ends_with("fd") {
                // The shell has opened the file, and has emptied it if the user wanted that.
                return File::options().append(true).open(path).map(Self::Device);
            }
            if !path.is_symlink() {
                let file =
                    tempfile::Builder::new().permissions(Permissions::from_mode(mode)).tempfile_in(folder)?;
                return Ok(Self::File(file, path));
            }
            // A symbolic link is kept; its target is replaced.
            path = folder.join(fs::read_link(&path)?);
        }
        Err(io::Error::other("too many levels of symbolic links"))
    }

    /// Flushes the content to the disk. Call it before [`Self::complete`] if the content must survive a power loss.
    pub fn sync(&self) -> io::Result<()> {
        match self {
            Self::File(file, _) => file.as_file().sync_all(),
            Self::Device(_) => Ok(()),
        }
    }

    /// Replaces the old content.
    pub fn complete(self) -> io::Result<()> {
        match self {
            Self::File(file, path) => file.persist(path).map(drop).map_err(|error| error.error),
            Self::Device(_) => Ok(()),
        }
    }
}

impl Write for Replacement {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::File(file, _) => file.write(bytes),
            Self::Device(file) => file.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::File(file, _) => file.flush(),
            Self::Device(file) => file.flush(),
        }
    }
}

/// Replaces a text file that is not secret. An existing file keeps its permissions.
pub fn replace(path: &Path, text: &str) -> io::Result<()> {
    let mut new = Replacement::new(path, 0o666)?;
    if let (Replacement::File(file, _), Ok(present)) = (&new, fs::metadata(path)) {
        file.as_file().set_permissions(present.permissions())?;
    }
    new.write_all(text.as_bytes())?;
    new.complete()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::{FileTypeExt as _, symlink};
    use std::process::Command;

    #[test]
    fn a_link_and_the_permissions_of_a_file_stay() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("file");
        let link = folder.path().join("link");
        fs::write(&file, "old").expect("a file");
        fs::set_permissions(&file, Permissions::from_mode(0o666)).expect("the mode can be changed");
        symlink("file", &link).expect("a link");
        replace(&link, "new").expect("it can be replaced");
        assert!(link.is_symlink());
        assert_eq!(fs::read_to_string(&file).expect("the file"), "new");
        assert_eq!(fs::metadata(&file).expect("the file").permissions().mode() & 0o777, 0o666);
        drop(Replacement::private(&file).expect("a temporary file"));
        assert_eq!(fs::read_to_string(&file).expect("the file"), "new", "it was not completed");
        assert_eq!(fs::read_dir(folder.path()).expect("the folder").count(), 2, "nothing remains");
    }

    #[test]
    fn a_pipe_is_written_and_not_replaced() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("pipe");
        assert!(Command::new("mkfifo").arg(&path).status().expect("mkfifo can be run").success());
        let reader = {
            let path = path.clone();
            std::thread::spawn(move || fs::read_to_string(path))
        };
        let mut new = Replacement::private(&path).expect("there is a reader");
        new.write_all(b"text").expect("it can be written");
        new.complete().expect("it is complete");
        assert!(fs::metadata(&path).expect("the pipe").file_type().is_fifo());
        assert_eq!(reader.join().expect("no panic").expect("a text"), "text");
    }
}
