//! Walks a folder, and accounts for everything in it: an entry is a document, or is skipped for a reason. An entry that
//! cannot be examined is an error.

use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Maximum folder depth. A deeper path could not be a config key, which has at most 255 bytes.
const DEPTH_MAX: usize = 128;

/// The content of a folder and its subfolders.
#[derive(Debug, Default)]
pub struct FolderScan {
    /// The paths of the documents by name. The name of `a/b.json` is `a/b`.
    pub documents: BTreeMap<String, PathBuf>,
    pub skipped: Vec<SkippedEntry>,
}

/// A file or a folder that is not read.
#[derive(Clone, Debug)]
pub struct SkippedEntry {
    pub path: PathBuf,
    pub is_folder: bool,
    pub reason: &'static str,
}

impl SkippedEntry {
    pub fn new(path: PathBuf, reason: &'static str) -> Self {
        Self { is_folder: path.is_dir(), path, reason }
    }
}

impl fmt::Display for SkippedEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slash = if self.is_folder { "/" } else { "" };
        write!(f, "skipped {}{slash}: {}", self.path.display(), self.reason)
    }
}

/// Finds the files below a folder that `is_document` accepts. A folder that does not exist has none.
pub fn scan(folder: &Path, is_document: fn(&Path) -> bool) -> Result<FolderScan> {
    let mut found = FolderScan::default();
    if is_present(folder)? {
        found.collect(&canonical(folder)?, folder, "", is_document)?;
    }
    Ok(found)
}

impl FolderScan {
    fn collect(
        &mut self,
        root: &Path,
        folder: &Path,
        prefix: &str,
        is_document: fn(&Path) -> bool,
    ) -> Result {
        if prefix.matches('/').count() > DEPTH_MAX {
            return Err(Failure::usage(format!("{} is nested too deeply", folder.display())));
        }
        for path in entries(folder)? {
            let Some(name) = path.file_name().and_then(|name| name.to_str()) else {
                return Err(Failure::usage(format!("the name of {} is not UTF-8", path.display())));
            };
            if name.starts_with('.') {
                self.skipped.push(SkippedEntry::new(path, "it is hidden"));
                continue;
            }
            if path.is_symlink() {
                check_link_in(&path, root)?;
            }
            let kind = fs::metadata(&path).map_err(|error| unreadable(&path, &error))?;
            let stem = name.rsplit_once('.').map(|(stem, _)| stem).filter(|_| is_document(&path));
            // Docker creates an empty folder in the place of a mounted file that is missing.
            if kind.is_dir() && (stem.is_none() || !entries(&path)?.is_empty()) {
                self.collect(root, &path, &format!("{prefix}{name}/"), is_document)?;
                continue;
            }
            match stem {
                None => self.skipped.push(SkippedEntry::new(path, "its extension is not that of a document")),
                Some(_) if !kind.is_file() => {
                    self.skipped.push(SkippedEntry::new(path, "it is not a regular file"));
                }
                Some(stem) => {
                    if let Some(other) = self.documents.insert(format!("{prefix}{stem}"), path.clone()) {
                        return Err(repeated(&other, &path));
                    }
                }
            }
        }
        Ok(())
    }
}

/// The paths in a folder, sorted.
pub fn entries(folder: &Path) -> Result<Vec<PathBuf>> {
    let listed = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> = listed.map_err(|error| unreadable(folder, &error))?;
    paths.sort();
    Ok(paths)
}

/// Whether there is anything at a path, even a dangling link. Fails if that cannot be found out.
pub fn is_present(path: &Path) -> Result<bool> {
    match path.symlink_metadata() {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(unreadable(path, &error)),
    }
}

/// Refuses a symbolic link that points outside its parent folder.
pub fn check_link(path: &Path) -> Result {
    let around = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if path.is_symlink() { check_link_in(path, &canonical(around)?) } else { Ok(()) }
}

fn check_link_in(path: &Path, root: &Path) -> Result {
    if canonical(path)?.starts_with(root) {
        return Ok(());
    }
    Err(Failure::usage(format!("{} is a symbolic link out of {}", path.display(), root.display())))
}

/// The failure for two files with the same name.
pub fn repeated(one: &Path, other: &Path) -> Failure {
    let both = format!("{} and {} are the same document", one.display(), other.display());
    Failure::usage(both).advise("remove one of them")
}

pub fn canonical(path: &Path) -> Result<PathBuf> {
    path.canonicalize().map_err(|error| Failure::io(format_args!("cannot follow {}", path.display()), &error))
}

fn unreadable(path: &Path, error: &std::io::Error) -> Failure {
    Failure::io(format_args!("cannot read {}", path.display()), error)
}
