//! Folders of test clusters: below `target`, on a real disk, removed when the test passes.

use crate::binary::target_dir;
use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};

/// A folder of one cluster. If the test fails, the folder is kept until a later run removes it.
#[derive(Debug)]
pub struct RunFolder(PathBuf);

impl RunFolder {
    /// Creates an empty folder.
    pub fn new() -> Self {
        static SWEPT: Once = Once::new();
        static NEXT: AtomicU64 = AtomicU64::new(1);
        let root = target_dir().join("tmp").join("e2e");
        fs::create_dir_all(&root).expect("the target folder is writable");
        SWEPT.call_once(|| sweep(&root));
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let path = root.join(format!("{}-{number}", std::process::id()));
        fs::create_dir(&path).expect("a new folder can be created");
        Self(path)
    }

    pub fn path(&self) -> &Path {
        &self.0
    }
}

impl Default for RunFolder {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for RunFolder {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            // If this fails, `sweep` removes the folder in a later run.
            let _ = fs::remove_dir_all(&self.0);
        }
    }
}

/// Copies the data folder of a stopped node to the new folder `to`.
pub fn copy_folder(from: &Path, to: &Path) -> std::io::Result<()> {
    fs::create_dir(to)?;
    fs::set_permissions(to, fs::metadata(from)?.permissions())?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let to = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_folder(&entry.path(), &to)?;
        } else if entry.file_name() != "reserve" {
            // The reserved space of a node is large and has no content.
            fs::copy(entry.path(), to)?;
        }
    }
    Ok(())
}

/// Removes the folders of test processes that have exited.
fn sweep(root: &Path) {
    for entry in fs::read_dir(root).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let owner = name.to_str().and_then(|name| name.split('-').next()?.parse().ok());
        // Any other error means that the process exists, and belongs to another user.
        let has_exited = |owner| test_kill_process(owner) == Err(Errno::SRCH);
        if owner.and_then(Pid::from_raw).is_none_or(has_exited) {
            // Another test program may sweep at the same time.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}
