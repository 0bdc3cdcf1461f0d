//! Mount points, and the limit of open files.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// The limit of open files that every version of macOS grants (`OPEN_MAX`).
const OPEN_FILES_GRANTED: u64 = 10_240;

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
