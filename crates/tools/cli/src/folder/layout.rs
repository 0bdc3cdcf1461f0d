//! The files of a folder with `guardian.yaml`, by their role: schemas, the layers of each environment, and the rest.

use super::files::{DocumentFile, MODES, find, mode_folder};
use super::manifest::{FILE, Manifest, SECRETS_FILE};
use super::scan::{FolderScan, SkippedEntry, entries, is_present, repeated};
use super::server::KeyTrace;
use super::texts::TextPatterns;
use crate::config_reader::ConfigReader;
use crate::output::{inert, note};
use guardian_client::api::LayerModeBody;
use guardian_toolkit::document::convert_file;
use guardian_toolkit::failure::Result;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The names of all files. No document is read yet.
#[derive(Debug)]
pub struct FolderLayout {
    pub schemas: DocumentFolder,
    /// For each environment of the manifest, the folder of each layer mode.
    pub environments: BTreeMap<String, Vec<DocumentFolder>>,
    /// Everything that is no document, sorted by path.
    pub skipped: Vec<SkippedEntry>,
    pub root: PathBuf,
}

/// A folder with documents. It may be missing.
#[derive(Debug)]
pub struct DocumentFolder {
    pub path: PathBuf,
    pub mode: LayerModeBody,
    /// The paths of the documents by name.
    pub documents: BTreeMap<String, PathBuf>,
    pub texts: TextPatterns,
}

impl DocumentFolder {
    /// Whether a file at this path is a text.
    pub fn is_text(&self, path: &Path) -> bool {
        path.strip_prefix(&self.path).is_ok_and(|name| self.texts.matches(&name.to_string_lossy()))
    }
}

impl FolderLayout {
    pub fn scan(folder: &Path, manifest: &Manifest) -> Result<Self> {
        let mut skipped = Vec::new();
        if is_present(folder)? {
            let paths = entries(folder)?.into_iter();
            skipped.extend(paths.map(|path| SkippedEntry::new(path, "guardian.yaml does not name it")));
        }
        let mut read = vec![folder.join(FILE), folder.join(super::pulled::FILE), folder.join(SECRETS_FILE)];
        read.extend([".git", ".gitignore"].map(|name| folder.join(name)));
        let mut scan = |path: PathBuf, mode, texts: Option<&TextPatterns>| -> Result<DocumentFolder> {
            let FolderScan { documents, skipped: others } = find(&path, texts)?;
            skipped.extend(others);
            read.push(path.clone());
            Ok(DocumentFolder { path, mode, documents, texts: texts.cloned().unwrap_or_default() })
        };
        let schemas = scan(folder.join(&manifest.schemas), LayerModeBody::Replace, None)?;
        let mut environments = BTreeMap::new();
        for name in manifest.environments.keys() {
            let layers = MODES
                .into_iter()
                .map(|mode| scan(mode_folder(&folder.join(name), mode), mode, Some(&manifest.texts)));
            environments.insert(name.clone(), layers.collect::<Result<_>>()?);
        }
        skipped.retain(|entry| !read.contains(&entry.path));
        skipped.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(Self { schemas, environments, skipped, root: folder.to_owned() })
    }

    /// The folders of an environment.
    pub fn layers(&self, environment: &str) -> &[DocumentFolder] {
        self.environments.get(environment).map_or(&[], Vec::as_slice)
    }

    /// Reads all layers of an environment, by key. `config` says what is known of a key.
    pub async fn read_layers(
        &self,
        environment: &str,
        reader: &mut ConfigReader,
        config: impl Fn(&str) -> Result<KeyTrace>,
    ) -> Result<BTreeMap<String, DocumentFile>> {
        let mut files = BTreeMap::new();
        for folder in self.layers(environment) {
            for (key, path) in &folder.documents {
                let mode = folder.mode;
                let file = if mode == LayerModeBody::Hide || folder.is_text(path) {
                    DocumentFile::read(path, mode, folder.is_text(path))?
                } else {
                    let content = reader.document(&convert_file(path)?, &config(key)?).await?;
                    DocumentFile { path: path.clone(), content, mode, is_text: false }
                };
                if let Some(other) = files.insert(key.clone(), file) {
                    return Err(repeated(&other.path, path));
                }
            }
        }
        Ok(files)
    }

    /// Warns of the bindings and texts of the manifest that match no file.
    pub fn note_unused_patterns(&self, manifest: &Manifest) {
        let keys: Vec<_> =
            self.environments.values().flatten().flat_map(|folder| folder.documents.keys()).collect();
        for pattern in manifest.unused_bindings(&keys) {
            note(&format!(
                "warning: guardian.yaml: the binding `{}` matches no file, so it checks nothing",
                inert(pattern)
            ));
        }
        for pattern in manifest.texts.unused(&keys) {
            note(&format!(
                "warning: guardian.yaml: `{pattern}` in `texts` matches no file; a pattern is a path inside an \
                 environment's folder"
            ));
        }
    }

    /// Names every skipped file and folder on standard error.
    pub fn note_skipped(&self) {
        for entry in &self.skipped {
            note(&inert(&entry.to_string()));
        }
    }
}
