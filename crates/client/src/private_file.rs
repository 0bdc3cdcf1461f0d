//! Files with secrets, which only their owner may read.

use crate::error::Error;
use std::fs::{self, File, Metadata};
use std::io::{self, BufWriter, Write};
use std::path::Path;

/// Reads a file. On Unix, fails if other users have permission to read the file.
pub(crate) fn read(path: &Path) -> io::Result<String> {
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt as _;
        let mode = fs::metadata(path)?.permissions().mode() & 0o777;
        if mode & 0o077 != 0 {
            let advice = format!("others may read it (mode {mode:o}): run `chmod 600 {}`", path.display());
            return Err(io::Error::new(io::ErrorKind::PermissionDenied, advice));
        }
    }
    fs::read_to_string(path)
}

/// Replaces a file atomically, or creates it.
pub(crate) fn replace(path: &Path, text: &[u8]) -> io::Result<()> {
    replace_with(path, |out| out.write_all(text)).map(drop)
}

/// As [`replace`], with a function that writes the text. Returns the metadata of the new file.
pub(crate) fn replace_with(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<Metadata> {
    let temporary = path.with_extension(format!("tmp{}", std::process::id()));
    let written =
        write_new(&temporary, write).and_then(|metadata| fs::rename(&temporary, path).map(|()| metadata));
    written.inspect_err(|_| drop(fs::remove_file(&temporary)))
}

/// Creates a file that only its owner can read. An existing file is removed first, because it may have another mode or
/// be a link.
fn write_new(path: &Path, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<Metadata> {
    if let Err(error) = fs::remove_file(path)
        && error.kind() != io::ErrorKind::NotFound
    {
        return Err(error);
    }
    let mut options = File::options();
    options.write(true).create_new(true);
    #[cfg(unix)]
    {
        use std::os::unix::fs::OpenOptionsExt as _;
        options.mode(0o600);
    }

    let mut out = BufWriter::new(options.open(path)?);
    write(&mut out)?;
    let file = out.into_inner()?;
    file.sync_all()?;
    file.metadata()
}

/// The error for a file that cannot be used.
pub(crate) fn error(path: &Path, source: io::Error) -> Error {
    Error::CredentialFile { path: path.display().to_string(), source }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    #[test]
    fn a_secret_is_not_written_through_a_link() {
        let folder = std::env::temp_dir().join(format!("guardian-client-{}", std::process::id()));
        fs::create_dir_all(&folder).expect("a folder");
        let path = folder.join("session.json");
        let other = folder.join("other");
        fs::write(&other, "mine").expect("a file");
        symlink(&other, path.with_extension(format!("tmp{}", std::process::id()))).expect("a link");
        replace(&path, b"secret").expect("it can be written");
        assert_eq!(fs::read_to_string(&other).expect("the file"), "mine");
        assert_eq!(read(&path).expect("only the owner can read it"), "secret");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).expect("the mode can be changed");
        assert!(read(&path).expect_err("others can read it").to_string().contains("mode 640"));
        fs::remove_dir_all(&folder).expect("it exists");
    }
}
