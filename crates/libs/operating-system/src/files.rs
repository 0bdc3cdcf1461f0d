//! Replacing a file, mount points, and the limit of open files.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;

/// The limit of open files that every version of macOS grants (`OPEN_MAX`).
const OPEN_FILES_GRANTED: u64 = 10_240;

/// Replaces a file atomically, or creates it. After an error or a crash, the path has the old content or the new one.
///
/// `fill` writes the new file, which has `mode` less the umask, and is flushed to the disk before it gets its name. A link
/// at the path is replaced, not followed. Only one writer may replace a path at a time.
pub fn replace(path: &Path, mode: u32, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    // The name is fixed, so that killed processes leave at most one copy, which may hold secrets.
    let temporary = path.with_added_extension("tmp");
    let (Some(folder), Some(name)) = (temporary.parent(), temporary.file_name()) else {
        return Err(io::Error::other(format!("{} is not the path of a file", path.display())));
    };
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }

    let mut builder = tempfile::Builder::new();
    let mut new =
        builder.prefix(name).rand_bytes(0).permissions(Permissions::from_mode(mode)).tempfile_in(folder)?;
    fill(new.as_file_mut())?;
    new.as_file().sync_all()?;
    new.persist(path)?;
    Ok(())
}

/// Whether something is mounted at the path, or at the target of its link.
pub fn is_mount_point(path: &Path) -> bool {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        use rustix::fs::{AtFlags, CWD, StatxAttributes, StatxFlags, statx};
        let found = statx(CWD, path, AtFlags::empty(), StatxFlags::empty());
        return found.is_ok_and(|found| found.stx_attributes.contains(StatxAttributes::MOUNT_ROOT));
    }
    begins_file_system(path).unwrap_or(false)
}

/// Whether the path is on another device than its folder. This misses only bind mounts, which macOS does not have.
fn begins_file_system(path: &Path) -> Option<bool> {
    let path = fs::canonicalize(path).ok()?;
    let Some(folder) = path.parent() else { return Some(true) };
    Some(fs::metadata(&path).ok()?.dev() != fs::metadata(folder).ok()?.dev())
}

/// Raises the limit of open files as far as the system permits. On failure the previous limit stays.
pub fn raise_open_files() {
    let limit = getrlimit(Resource::Nofile);
    let raise_to = |current| setrlimit(Resource::Nofile, Rlimit { current, ..limit });

    // macOS starts with 256 files and names no maximum, but some of its versions refuse an unlimited number.
    if raise_to(limit.maximum).is_err() && limit.current.is_some_and(|files| files < OPEN_FILES_GRANTED) {
        let _ = raise_to(Some(OPEN_FILES_GRANTED));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;

    #[test]
    fn a_file_is_replaced_as_a_whole_and_nothing_else_remains() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("a.json");
        let names = || fs::read_dir(folder.path()).expect("the folder").count();
        fs::write(&path, "old").expect("a file");

        let failing =
            |file: &mut File| file.write_all(b"half").and(Err(io::Error::other("the disk is full")));
        replace(&path, 0o600, failing).expect_err("it cannot be filled");
        assert_eq!(fs::read_to_string(&path).expect("the file"), "old");
        assert_eq!(names(), 1);

        fs::write(folder.path().join("a.json.tmp"), "of a killed process").expect("a file");
        replace(&path, 0o600, |file| file.write_all(b"new")).expect("it can be replaced");
        assert_eq!(fs::read_to_string(&path).expect("the file"), "new");
        assert_eq!(fs::metadata(&path).expect("the file").mode() & 0o777, 0o600);
        assert_eq!(names(), 1);
    }

    #[test]
    fn both_forms_find_mount_points() {
        let package = env!("CARGO_MANIFEST_DIR");
        for (path, expected) in [
            ("/".to_owned(), true),
            ("/dev".to_owned(), true),
            (format!("{package}/src"), false),
            (format!("{package}/Cargo.toml"), false),
            (format!("{package}/missing"), false),
        ] {
            assert_eq!(is_mount_point(path.as_ref()), expected, "{path}");
            assert_eq!(begins_file_system(path.as_ref()).unwrap_or(false), expected, "{path}");
        }
    }
}
