//! Symbolic links at the path of a file. The link stays, and the file that it points to is replaced.

use rustix::process::geteuid;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// Maximum length of a chain of links, as in Linux.
const LINKS_MAX: usize = 40;

/// The path at the end of the links; it may not exist. Fails for a link of a user other than the agent's or root,
/// because that user could make the agent overwrite any file.
pub fn follow(path: &Path) -> io::Result<PathBuf> {
    let mut path = path.to_owned();
    for _ in 0..=LINKS_MAX {
        let Some(link) = fs::symlink_metadata(&path).ok().filter(fs::Metadata::is_symlink) else {
            return Ok(path);
        };
        let owner = link.uid();
        if owner != 0 && owner != geteuid().as_raw() {
            let path = path.display();
            return Err(io::Error::other(format!(
                "{path} is a symbolic link of the user {owner}; only links of root and of the agent's user are followed"
            )));
        }
        path = path.with_file_name(fs::read_link(&path)?);
    }
    Err(io::Error::other("its symbolic links form a loop"))
}

/// As [`follow`], but fails if there is something other than a regular file, such as a device.
pub fn regular_file(path: &Path) -> io::Result<PathBuf> {
    let file = follow(path)?;
    // `path` is used here, because only the kernel can follow a link such as `/dev/stdout`.
    if fs::metadata(path).is_ok_and(|found| !found.is_file()) {
        return Err(io::Error::other(format!("{} is not a regular file", path.display())));
    }
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::{lchown, symlink};

    #[test]
    fn only_trusted_links_to_files_are_followed() {
        let home = tempfile::tempdir().expect("a folder");
        let path = |name: &str| home.path().join(name);
        for (link, to) in [("a", "b"), ("b", "real/file"), ("loop", "loop"), ("folder", ".")] {
            symlink(to, path(link)).expect("a link");
        }
        assert_eq!(regular_file(&path("a")).expect("a dangling link"), path("real/file"));
        let refusal = |name| regular_file(&path(name)).expect_err(name).to_string();
        assert!(refusal("loop").contains("form a loop"));
        assert!(refusal("folder").contains("not a regular file"));
        // Only root can give a link away.
        if lchown(path("b"), Some(4711), None).is_ok() {
            assert!(refusal("a").contains("link of the user 4711"));
        }
    }
}
