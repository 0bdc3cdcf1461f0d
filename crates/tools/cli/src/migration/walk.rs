//! Lists the files below a folder, and names every entry that it leaves out.

use super::findings::Findings;
use guardian_toolkit::document::Syntax;
use guardian_toolkit::failure::{Failure, Result};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Maximum folder depth. A deeper path could not be a config key, which has at most 255 bytes.
const DEPTH_MAX: usize = 128;

/// A regular file, or a link to one in the same folder tree.
#[derive(Debug)]
pub struct FoundFile {
    pub path: PathBuf,
    /// The path within the folder, with slashes.
    pub name: String,
}

impl FoundFile {
    /// The name without its extension. `.env` and `.env.local` have none.
    pub fn stem(&self) -> &str {
        self.name.rsplit_once('.').filter(|_| !self.is_hidden()).map_or(&self.name, |(stem, _)| stem)
    }

    pub fn is_hidden(&self) -> bool {
        self.name.rsplit('/').next().is_some_and(|name| name.starts_with('.'))
    }
}

/// The files below `folder` in the order of their names. Of the hidden files, only `.env` files are listed.
///
/// Entries for which `is_wanted` is false are left out without a remark. It gets the path within the folder, which for
/// a subfolder ends with a slash.
pub fn files(
    folder: &Path,
    is_wanted: &dyn Fn(&str) -> bool,
    findings: &mut Findings,
) -> Result<Vec<FoundFile>> {
    if !folder.is_dir() {
        return Err(Failure::usage(format!("{} is not a folder", folder.display())));
    }
    let root = folder.canonicalize().map_err(|error| unreadable(folder, &error))?;
    let mut walk = FolderWalk { open: vec![root], is_wanted, findings, files: Vec::new() };
    walk.enter(folder, "")?;
    Ok(walk.files)
}

/// Whether a file can have a name with the prefix, or a folder can contain such a file.
pub fn has_prefix(name: &str, prefix: &str) -> bool {
    name.starts_with(prefix) || (name.ends_with('/') && prefix.starts_with(name))
}

pub fn unreadable(path: &Path, error: &io::Error) -> Failure {
    Failure::usage(format!("cannot read {}: {error}", path.display()))
}

struct FolderWalk<'a> {
    /// The canonical paths of the folders that are being read, the root first.
    open: Vec<PathBuf>,
    is_wanted: &'a dyn Fn(&str) -> bool,
    findings: &'a mut Findings,
    files: Vec<FoundFile>,
}

impl FolderWalk<'_> {
    fn enter(&mut self, folder: &Path, prefix: &str) -> Result {
        if self.open.len() > DEPTH_MAX {
            return Err(Failure::usage(format!("{} is nested too deeply", folder.display())));
        }
        let paths = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
        let mut paths: Vec<PathBuf> = paths.map_err(|error| unreadable(folder, &error))?;
        if paths.is_empty() {
            self.findings.skip(folder.display(), "the folder is empty");
        }
        paths.sort();
        paths.into_iter().try_for_each(|path| self.visit(path, prefix))
    }

    fn visit(&mut self, path: PathBuf, prefix: &str) -> Result {
        let own = path.file_name().unwrap_or_default();
        let name = format!("{prefix}{}{}", own.to_string_lossy(), if path.is_dir() { "/" } else { "" });
        if !(self.is_wanted)(&name) {
            return Ok(());
        }

        let is_dotenv = path.is_file() && matches!(Syntax::of(&path), Some(Syntax::Env(_)));
        let is_hidden = own.as_encoded_bytes().starts_with(b".");
        let reason = match (own.to_str(), path.canonicalize()) {
            (None, _) => "its name is not UTF-8",
            _ if is_hidden && !is_dotenv => "it is hidden",
            (_, Err(_)) if path.is_symlink() => "the link cannot be followed",
            (_, Err(error)) => return Err(unreadable(&path, &error)),
            (_, Ok(real)) if !real.starts_with(&self.open[0]) => "the link leads out of the folder",
            (_, Ok(real)) if self.open.contains(&real) => "the link leads to a folder that contains it",
            (_, Ok(real)) if real.is_dir() => {
                self.open.push(real);
                self.enter(&path, &name)?;
                self.open.pop();
                return Ok(());
            }
            (_, Ok(real)) if real.is_file() => {
                self.files.push(FoundFile { path, name });
                return Ok(());
            }
            (_, Ok(_)) => "it is not a regular file",
        };

        if path.is_symlink() && !name.ends_with('/') && Syntax::of(&path).is_some() && !is_hidden {
            self.findings.unread_links.push(path.display().to_string());
        }
        self.findings.skip(path.display(), reason);
        Ok(())
    }
}
