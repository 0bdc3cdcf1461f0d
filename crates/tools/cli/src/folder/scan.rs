//! Walks a folder, and accounts for everything in it: an entry is a document, or is skipped for a reason. An entry that
//! cannot be examined is an error.

use super::texts::{TextPatterns, declaration, is_key, require_key};
use guardian_toolkit::document::Syntax;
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
    /// The paths of the documents by name. The name of `a/b.json` is `a/b`, unless the file is a text.
    pub documents: BTreeMap<String, PathBuf>,
    pub skipped: Vec<SkippedEntry>,
}

/// A file or a folder that is not read.
#[derive(Clone, Debug)]
pub struct SkippedEntry {
    pub path: PathBuf,
    pub is_folder: bool,
    pub reason: &'static str,
    /// The name under which the manifest could declare the file as a text.
    text_name: Option<String>,
}

impl SkippedEntry {
    pub fn new(path: PathBuf, reason: &'static str) -> Self {
        Self { is_folder: path.is_dir(), path, reason, text_name: None }
    }
}

impl fmt::Display for SkippedEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slash = if self.is_folder { "/" } else { "" };
        write!(f, "skipped {}{slash}: {}", self.path.display(), self.reason)?;
        match &self.text_name {
            Some(name) => {
                write!(f, "; to apply it as a text, declare it in guardian.yaml: {}", declaration(name))
            }
            None => Ok(()),
        }
    }
}

/// Finds the texts below a folder, and the documents: JSON, YAML and TOML. Other formats are not uploaded unless they are
/// declared, because a `.env` or a `.properties` beside the configs often has secrets. A folder that does not exist has
/// no files. `texts` is `None` for a folder that cannot have any.
pub fn scan(folder: &Path, texts: Option<&TextPatterns>) -> Result<FolderScan> {
    let mut found = FolderScan::default();
    if is_present(folder)? {
        found.collect(&canonical(folder)?, folder, "", texts)?;
    }
    Ok(found)
}

impl FolderScan {
    fn collect(&mut self, root: &Path, folder: &Path, prefix: &str, texts: Option<&TextPatterns>) -> Result {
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
            let syntax = Syntax::of(&path);
            let whole_name = format!("{prefix}{name}");
            let is_text = !kind.is_dir() && texts.is_some_and(|texts| texts.matches(&whole_name));
            let stem = if is_text {
                require_key(&whole_name, &path)?;
                Some(name)
            } else {
                name.rsplit_once('.')
                    .map(|(stem, _)| stem)
                    .filter(|_| syntax.is_some_and(Syntax::is_structured))
            };

            // Docker creates an empty folder in the place of a mounted file that is missing.
            if kind.is_dir() && (stem.is_none() || !entries(&path)?.is_empty()) {
                self.collect(root, &path, &format!("{whole_name}/"), texts)?;
                continue;
            }

            match stem {
                None => {
                    let may_be_text =
                        texts.is_some() && is_key(&whole_name) && !matches!(syntax, Some(Syntax::Env(_)));
                    let entry = SkippedEntry::new(path, "its extension is not that of a document");
                    self.skipped.push(SkippedEntry { text_name: may_be_text.then_some(whole_name), ..entry });
                }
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
