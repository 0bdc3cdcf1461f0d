//! Gives a new file the neighbours that it will have at its target, so that a check finds what the file includes by a
//! relative path. The neighbours are symbolic links in the file's hidden folder.

use super::HIDDEN_PREFIX;
use rustix::fs::{Mode, OFlags, fchmod, mkdirat, openat, renameat, symlinkat};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::{Path, PathBuf};

/// The most neighbours in a folder above that of the target, which may be as large as `/tmp`.
const DISTANT_LINKS_MAX: usize = 1000;
/// The name of the outermost folder of a mirror.
const TOP: &str = ".guardian-top";

/// Creates a folder for its owner only, and opens it. Later steps use the handle, because whoever may write to the
/// folder above could put a link in its place.
pub fn create_folder(parent: impl AsFd, name: &Path) -> io::Result<OwnedFd> {
    mkdirat(&parent, name, Mode::RWXU)?;
    Ok(openat(&parent, name, OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?)
}

/// Moves the new file of `target` from the top of its `hidden` folder among its neighbours. Returns the folder that then
/// has the file, and the path of that folder in the hidden one.
pub fn surround(hidden: &OwnedFd, target: &Path) -> io::Result<(OwnedFd, PathBuf)> {
    let name = target.file_name().unwrap_or_default();
    let real = fs::canonicalize(target.with_file_name("."))?;
    // Every level is needed, because an included file may itself refer to any folder above.
    let levels: Vec<&Path> = real.ancestors().collect();
    // From any level, the way leads up to the target's folder, and from there up to the real level.
    let way_out = PathBuf::from("../".repeat(levels.len() + 1));

    let mut path = PathBuf::from(TOP);
    let mut folder = create_folder(hidden, &path)?;
    for (at, level) in levels.iter().enumerate().rev() {
        // A check may run as another user.
        fchmod(&folder, Mode::from_raw_mode(0o755))?;
        if at == 0 {
            link_entries(level, &folder, &way_out, name, usize::MAX)?;
        } else {
            let inner = levels[at - 1].file_name().unwrap_or_default();
            link_entries(level, &folder, &way_out, inner, DISTANT_LINKS_MAX)?;
            folder = create_folder(&folder, inner.as_ref())?;
            path.push(inner);
        }
    }

    renameat(hidden, name, &folder, name)?;
    fchmod(hidden, Mode::from_raw_mode(0o711))?;
    Ok((folder, path))
}

fn link_entries(real: &Path, mirror: &OwnedFd, way_out: &Path, except: &OsStr, max: usize) -> io::Result<()> {
    // A folder that cannot be listed has no neighbours to offer. The check then names the file that it misses.
    let names = fs::read_dir(real).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let is_hidden = |name: &OsStr| name.as_encoded_bytes().starts_with(HIDDEN_PREFIX.as_bytes());
    for name in names.filter(|name| name != except && !is_hidden(name)).take(max) {
        match symlinkat(way_out.join(&name), mirror, &name) {
            // The file system has no symbolic links.
            Err(Errno::PERM | Errno::OPNOTSUPP) => break,
            // A listing may repeat a name that is replaced meanwhile.
            Err(Errno::EXIST) => {}
            linked => linked?,
        }
    }
    Ok(())
}
