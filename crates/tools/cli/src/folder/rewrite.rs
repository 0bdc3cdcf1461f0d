//! The changes that `pull` makes to files. All are worked out before the first is made, so that a refusal leaves the
//! folder as it was.

use super::comments::{remove_file, write_file};
use super::files::new_file;
use super::layout::DocumentFolder;
use super::scan::{canonical, is_present};
use crate::output::{compact, inert, note, pretty};
use clap::ValueEnum;
use guardian_client::api::Document;
use guardian_toolkit::document::{Syntax, file};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::writer::yaml;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The format of new files.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum FileFormat {
    Json,
    Yaml,
}

/// The files to write and to remove.
#[derive(Debug, Default)]
pub struct FolderRewrite {
    writes: Vec<FileWrite>,
    removals: Vec<PathBuf>,
    /// What each existing file must contain afterwards, by its real path: a path that leads to it, and the compact
    /// document or `None`. Symbolic links can give one file several names.
    results: BTreeMap<PathBuf, (PathBuf, Option<String>)>,
}

#[derive(Debug)]
struct FileWrite {
    path: PathBuf,
    text: String,
    is_new: bool,
}

impl FolderRewrite {
    /// Plans that a folder has this document. A file that has it in another spelling stays unchanged.
    pub fn put(
        &mut self,
        folder: &DocumentFolder,
        name: &str,
        document: &Document,
        format: FileFormat,
    ) -> Result {
        let Some(path) = folder.documents.get(name) else {
            let is_yaml = matches!(format, FileFormat::Yaml) && yaml::is_exact(document);
            return self.write(
                new_file(&folder.path, name, if is_yaml { "yaml" } else { "json" })?,
                document,
                true,
            );
        };
        let wanted = compact(document.as_str());
        let is_same = file(path).is_ok_and(|old| compact(old.as_str()) == wanted);
        if !is_same && Syntax::of(path) == Some(Syntax::Yaml) && !yaml::is_exact(document) {
            self.remove(path)?;
            return self.write(path.with_extension("json"), document, true);
        }
        self.settle(path, Some(&wanted))?;
        if is_same { Ok(()) } else { self.write(path.clone(), document, false) }
    }

    /// Plans to remove a file. Of a symbolic link, only the link is removed.
    pub fn remove(&mut self, path: &Path) -> Result {
        if path.is_symlink() || self.settle(path, None)? {
            self.removals.push(path.to_owned());
        }
        Ok(())
    }

    /// Makes the changes. Returns the numbers of written and of removed files.
    pub fn run(self) -> Result<(usize, usize)> {
        let paths: BTreeSet<&Path> = self.writes.iter().map(|write| write.path.as_path()).collect();
        for path in &paths {
            if let Some(file) = path.ancestors().skip(1).find(|folder| paths.contains(folder)) {
                let message =
                    format!("{} would be both a file and the folder of {}", file.display(), path.display());
                return Err(
                    Failure::usage(message).advise("rename one of the configs, or use another --format")
                );
            }
        }
        for FileWrite { path, text, is_new } in &self.writes {
            // Two new names are one file if the file system ignores letter case.
            if *is_new && is_present(path)? && fs::read_to_string(path).ok().as_ref() != Some(text) {
                return Err(occupied(path));
            }
            let folder = path.parent().unwrap_or(Path::new("."));
            let written = fs::create_dir_all(folder).and_then(|()| write_file(path, text));
            written.map_err(|error| Failure::io(format_args!("cannot write {}", path.display()), &error))?;
        }
        // Last, so that a failed write loses no document that moves to another file.
        for path in &self.removals {
            let failed = |error| Failure::io(format_args!("cannot remove {}", path.display()), &error);
            remove_file(path).map_err(failed)?;
            note(&inert(&format!("Removed {}.", path.display())));
        }
        Ok((self.writes.len(), self.removals.len()))
    }

    fn write(&mut self, path: PathBuf, document: &Document, is_new: bool) -> Result {
        if is_new && is_present(&path)? {
            return Err(occupied(&path));
        }
        let text = match Syntax::of(&path) {
            Some(Syntax::Json) => pretty(document.as_str(), false) + "\n",
            Some(Syntax::Yaml) => yaml::from_json(document.as_str())?,
            _ => {
                let refused = Failure::usage("TOML files cannot be rewritten").during(path.display());
                return Err(refused.advise("edit the file, or remove it to get the document as JSON"));
            }
        };
        self.writes.push(FileWrite { path, text, is_new });
        Ok(())
    }

    /// Records the result for an existing file. Returns whether this is the first name of the file.
    fn settle(&mut self, path: &Path, result: Option<&str>) -> Result<bool> {
        match self.results.insert(canonical(path)?, (path.to_owned(), result.map(str::to_owned))) {
            Some((other, different)) if different.as_deref() != result => {
                let other = other.display();
                let path = path.display();
                let shared =
                    Failure::usage(format!("{other} and {path} are one file, but differ on the server"));
                Err(shared.advise("replace the symbolic link with a copy"))
            }
            earlier => Ok(earlier.is_none()),
        }
    }
}

fn occupied(path: &Path) -> Failure {
    Failure::usage(format!("{} is in the way of a new file", path.display())).advise("rename or remove it")
}
