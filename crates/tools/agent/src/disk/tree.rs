//! Atomic replacement of a folder. The target path is a symbolic link to the real folder, because a link can be
//! replaced atomically. Files that do not change are hard links to those of the previous folder.

use super::file::{is_written as is_file_written, write};
use super::flush::TreeFlush;
use super::{Attributes, TreeFiles, absent, beside};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long a folder stays after it was replaced. PHP remembers for two minutes where a link leads.
const OLD_FOLDER_TIME: Duration = Duration::from_mins(5);
const OLD_FOLDERS_MAX: u64 = 64;
/// The file that appears in a replaced folder for a moment.
const NOTICE: &str = ".guardian-replaced";

/// A new folder next to the link that will point to it.
#[derive(Debug)]
pub struct NewTree {
    folder: PathBuf,
    link: PathBuf,
    /// The folder to which the link points now.
    old: Option<PathBuf>,
    replaced: bool,
}

impl NewTree {
    /// Writes the files to the disk.
    pub fn write(path: &Path, files: &TreeFiles, attributes: Attributes) -> io::Result<Self> {
        let old = present(path)?;
        let number = old.as_deref().and_then(|old| number(old, path)).unwrap_or_default() + 1;
        let new = Self { folder: beside(path, Some(number)), link: path.to_owned(), old, replaced: false };
        absent(fs::remove_dir_all(&new.folder))?;
        attributes.create_parents(path)?;
        fs::create_dir(&new.folder)?;
        attributes.set_at(&new.folder)?;
        let mut parent = None;
        let mut flush = TreeFlush::default();
        for (name, content) in files {
            if parent != name.parent() {
                parent = name.parent();
                new.create_folders(name, attributes)?;
            }
            if let Some(written) = new.add(name, content.as_deref(), attributes)? {
                flush.add(written)?;
            }
        }
        flush.finish()?;
        Ok(new)
    }

    /// Creates the missing folders above a file.
    fn create_folders(&self, name: &Path, attributes: Attributes) -> io::Result<()> {
        for folder in name.ancestors().skip(1).collect::<Vec<_>>().into_iter().rev() {
            let folder = self.folder.join(folder);
            if !folder.exists() {
                fs::create_dir(&folder)?;
                attributes.set_at(&folder)?;
            }
        }
        Ok(())
    }

    /// Adds a file. It is written and returned only if the old folder does not have it, or if the file system has no hard
    /// links.
    fn add(&self, name: &Path, content: Option<&[u8]>, attributes: Attributes) -> io::Result<Option<File>> {
        let old = self.old.as_ref().unwrap_or(&self.link).join(name);
        let new = self.folder.join(name);
        let is_same = content.is_none_or(|content| is_file_written(&old, content, attributes));
        if is_same && fs::hard_link(&old, &new).is_ok() {
            return Ok(None);
        }
        match content {
            Some(content) => write(&new, content, attributes).map(Some),
            None => write(&new, &fs::read(old)?, attributes).map(Some),
        }
    }

    /// The path of the new folder.
    pub fn path(&self) -> &Path {
        &self.folder
    }

    /// The path of the target.
    pub fn link(&self) -> &Path {
        &self.link
    }

    /// Makes the link point to the new folder.
    pub fn replace(mut self) -> io::Result<()> {
        if self.old.is_none() && self.link.is_dir() {
            fs::remove_dir(&self.link)?;
        }
        let link = beside(&self.link, None);
        absent(fs::remove_file(&link))?;
        // A relative link also works if the parent folder is mounted at another path, as in a container.
        symlink(self.folder.file_name().unwrap_or_default(), &link)?;
        fs::rename(&link, &self.link)?;
        self.replaced = true;
        Ok(())
    }
}

impl Drop for NewTree {
    fn drop(&mut self) {
        if !self.replaced {
            // If this fails, the next change removes the leftovers.
            let _ = fs::remove_dir_all(&self.folder);
        }
    }
}

/// Must be called once the link of a tree has its new folder for good. Does nothing for a file.
pub fn retire_previous(link: &Path) {
    if let Some(current) = linked_folder(link).and_then(|folder| number(&folder, link)) {
        notify_watchers(&beside(link, Some(current.saturating_sub(1))));
        remove_expired_folders(link);
    }
}

/// Causes an event in a replaced folder and those below it, because a watch stays with the folder that the link led to.
/// This also sets the time of the folder, from which its age is counted.
fn notify_watchers(folder: &Path) {
    let notice = folder.join(NOTICE);
    // The new content is in place, so a failure here must not reject it.
    let _ = fs::File::create_new(&notice).and_then(|_| fs::remove_file(&notice));
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            notify_watchers(&entry.path());
        }
    }
}

/// Removes the old folders of a tree that no reader should need any more. The previous one stays until the next change.
pub fn remove_expired_folders(link: &Path) {
    let Some(current) = linked_folder(link).and_then(|folder| number(&folder, link)) else { return };
    let is_old = |folder: &Path| {
        // If the clock was set back, the time may be in the future.
        let time = fs::metadata(folder).and_then(|found| found.modified());
        time.is_ok_and(|time| time.elapsed().unwrap_or_else(|error| error.duration()) > OLD_FOLDER_TIME)
    };

    for entry in fs::read_dir(link.with_file_name(".")).into_iter().flatten().flatten() {
        let folder = entry.path();
        let is_expired = match number(&folder, link).map(|number| current.checked_sub(number)) {
            None | Some(Some(0 | 1)) => false,
            Some(Some(changes)) => changes > OLD_FOLDERS_MAX || is_old(&folder),
            // A higher number is being written, or is from before the link was removed.
            Some(None) => is_old(&folder),
        };
        if is_expired {
            // If this fails, the next search finds the leftovers.
            let _ = fs::remove_dir_all(folder);
        }
    }
}

/// The folder of the agent to which the link points, if it is such a link.
pub fn linked_folder(link: &Path) -> Option<PathBuf> {
    present(link).ok()?
}

/// The folder that the agent's symbolic link at `path` points to; `None` if `path` is missing or an empty folder. Fails
/// for anything else, because the agent must not replace what it did not write.
fn present(path: &Path) -> io::Result<Option<PathBuf>> {
    let foreign = || io::Error::other("there is something that the agent did not write; remove it first");
    match fs::read_link(path) {
        Ok(target) => {
            let folder = path.with_file_name(&target);
            number(&folder, path).is_some().then_some(Some(folder)).ok_or_else(|| {
                let link = format!("it is a symbolic link to {}", target.display());
                io::Error::other(format!(
                    "{link}, which the agent did not write; remove it, or use that path"
                ))
            })
        }
        Err(_) if !path.exists() => Ok(None),
        Err(_) if path.is_dir() && fs::read_dir(path)?.next().is_none() => Ok(None),
        Err(_) => Err(foreign()),
    }
}

/// The number in the name of a folder that the agent created.
fn number(folder: &Path, path: &Path) -> Option<u64> {
    let name = folder.file_name()?.to_str()?.strip_prefix(".guardian.")?;
    let (number, rest) = name.split_once('.')?;
    (Some(rest) == path.file_name()?.to_str()).then(|| number.parse().ok())?
}

/// Whether a path is a folder with exactly these files.
pub fn is_written(path: &Path, files: &TreeFiles, attributes: Attributes) -> bool {
    let is_there = |(name, content): (&PathBuf, &Option<Vec<u8>>)| {
        content.as_ref().is_none_or(|content| is_file_written(&path.join(name), content, attributes))
    };
    matches!(present(path), Ok(Some(_)))
        && files.iter().all(is_there)
        && count(path).is_ok_and(|count| count == files.len())
}

/// The number of files in a folder and below it.
fn count(folder: &Path) -> io::Result<usize> {
    let mut files = 0;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        files += if entry.file_type()?.is_dir() { count(&entry.path())? } else { 1 };
    }
    Ok(files)
}
