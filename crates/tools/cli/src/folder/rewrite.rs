//! The changes that `pull` makes to files. All are worked out before the first is made, so that a refusal leaves the
//! folder as it was.

use super::comments::{remove_file, write_file};
use super::files::new_file;
use super::layout::DocumentFolder;
use super::scan::{canonical, is_present};
use super::texts::declaration;
use crate::output::{compact, counted, inert, note, pretty};
use crate::text_file::{self, text_of};
use clap::ValueEnum;
use guardian_client::api::{Document, LayerModeBody};
use guardian_toolkit::document::{Syntax, convert_file};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::replacement::replace;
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
    /// The documents of the existing files that `apply` could read.
    present: BTreeMap<PathBuf, Document>,
    writes: Vec<FileWrite>,
    removals: Vec<PathBuf>,
    /// What each existing file must contain afterwards, by its real path: a path that leads to it, and the compact
    /// document or `None`. Symbolic links can give one file several names.
    results: BTreeMap<PathBuf, (PathBuf, Option<String>)>,
    /// The keys of undeclared texts that get a new file in JSON or YAML.
    wrapped_texts: BTreeSet<String>,
}

#[derive(Debug)]
struct FileWrite {
    path: PathBuf,
    text: String,
    is_new: bool,
    /// Whether the file is a text, whose comments are a part of its content.
    is_text: bool,
}

impl FolderRewrite {
    pub fn new(present: BTreeMap<PathBuf, Document>) -> Self {
        Self { present, ..Self::default() }
    }

    /// The existing files whose content would be gone afterwards.
    pub fn replaced(&self) -> BTreeSet<&PathBuf> {
        let overwritten = self.writes.iter().filter(|write| !write.is_new).map(|write| &write.path);
        overwritten.chain(self.removals.iter().filter(|path| !path.is_symlink())).collect()
    }

    /// What a file may have been stored as. Empty if it cannot be read.
    pub fn readings(&self, path: &Path, is_text: bool) -> Vec<Document> {
        if is_text {
            return text_file::document(path).into_iter().collect();
        }
        // An earlier release has stored each value whose type is open as a string.
        let untyped = convert_file(path).ok().map(|file| Document::from_checked(file.untyped().into()));
        let mut readings: Vec<Document> =
            self.present.get(path).cloned().into_iter().chain(untyped).collect();
        readings.dedup();
        readings
    }

    /// Plans that a folder has this document. A file that has it in another spelling stays unchanged.
    pub fn put(
        &mut self,
        folder: &DocumentFolder,
        name: &str,
        document: &Document,
        format: FileFormat,
    ) -> Result {
        let text = if folder.mode == LayerModeBody::Hide { Some(String::new()) } else { text_of(document) };
        if let Some(text) = text.as_ref().filter(|_| folder.texts.matches(name)) {
            return self.put_text(folder, name, text);
        }

        let present = folder.documents.get(name);
        let Some(path) = present.filter(|path| !folder.is_text(path)) else {
            if let Some(former_text) = present {
                self.remove(former_text)?;
            }
            if text.is_some_and(|text| text.contains('\n')) {
                self.wrapped_texts.insert(name.to_owned());
            }
            let is_yaml = matches!(format, FileFormat::Yaml) && yaml::is_exact(document);
            return self.create(folder, name, if is_yaml { ".yaml" } else { ".json" }, document);
        };

        let wanted = compact(document.as_str());
        let is_same = self.present.get(path).is_some_and(|old| compact(old.as_str()) == wanted);
        // YAML cannot represent every document exactly, so such a document moves to a JSON file.
        if !is_same && Syntax::of(path) == Some(Syntax::Yaml) && !yaml::is_exact(document) {
            self.remove(path)?;
            return self.create(folder, name, ".json", document);
        }
        self.settle(path, Some(&wanted))?;
        if is_same { Ok(()) } else { self.write(path.clone(), document, false) }
    }

    /// Plans that a file has exactly this text. It replaces a file that has the config as JSON or YAML.
    fn put_text(&mut self, folder: &DocumentFolder, name: &str, text: &str) -> Result {
        let path = new_file(&folder.path, name, "")?;
        let present = folder.documents.get(name);
        let is_new = present != Some(&path);

        if is_new {
            if is_present(&path)? {
                return Err(occupied(&path));
            }
            if let Some(wrapper) = present {
                self.remove(wrapper)?;
            }
        } else {
            self.settle(&path, Some(text))?;
            // A file that hides a config may have a comment.
            if folder.mode == LayerModeBody::Hide || fs::read(&path).is_ok_and(|old| old == text.as_bytes()) {
                return Ok(());
            }
        }

        self.writes.push(FileWrite { path, text: text.to_owned(), is_new, is_text: true });
        Ok(())
    }

    /// Plans a new file for a document, unless `apply` would take that file for a text with another key.
    fn create(
        &mut self,
        folder: &DocumentFolder,
        name: &str,
        extension: &str,
        document: &Document,
    ) -> Result {
        let path = new_file(&folder.path, name, extension)?;
        if folder.is_text(&path) {
            let clash =
                format!("{name} is no text, but guardian.yaml declares its file {} as one", path.display());
            return Err(Failure::usage(clash).advise("narrow the pattern in `texts`, or rename the config"));
        }
        self.write(path, document, true)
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

        for FileWrite { path, text, is_new, is_text } in &self.writes {
            // Two new names are one file if the file system ignores letter case.
            if *is_new && is_present(path)? && fs::read_to_string(path).ok().as_ref() != Some(text) {
                return Err(occupied(path));
            }
            let folder = path.parent().unwrap_or(Path::new("."));
            let write = if *is_text { replace } else { write_file };
            let written = fs::create_dir_all(folder).and_then(|()| write(path, text));
            written.map_err(|error| Failure::io(format_args!("cannot write {}", path.display()), &error))?;
        }

        // Last, so that a failed write loses no document that moves to another file.
        for path in &self.removals {
            let failed = |error| Failure::io(format_args!("cannot remove {}", path.display()), &error);
            remove_file(path).map_err(failed)?;
            note(&inert(&format!("Removed {}.", path.display())));
        }

        if let Some(name) = self.wrapped_texts.first() {
            note(&inert(&format!(
                "note: wrote {} as JSON or YAML. To get a text as a plain file, declare it in guardian.yaml and pull \
                 again: {}",
                counted(&self.wrapped_texts.len(), "text"),
                declaration(name)
            )));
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
        self.writes.push(FileWrite { path, text, is_new, is_text: false });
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
