//! The files of the folder. A key with slashes is a path: `a/b` is in `a/b.json`.

use super::scan::{FolderScan, check_link, scan};
use super::texts::TextPatterns;
use crate::text_file;
use guardian_client::api::{Document, LayerModeBody};
use guardian_toolkit::document::{file, read};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::path::{Path, PathBuf};

/// The layer modes. The folder of the first one contains the folders of the others.
pub const MODES: [LayerModeBody; 3] = [LayerModeBody::Replace, LayerModeBody::Merge, LayerModeBody::Hide];

/// A document in a file.
#[derive(Clone, Debug)]
pub struct DocumentFile {
    pub path: PathBuf,
    pub content: Document,
    /// How the document combines with the base's document.
    pub mode: LayerModeBody,
    /// Whether the file is declared as a text.
    pub is_text: bool,
}

/// The folder, within the environment's folder, that holds the documents with this layer mode.
pub fn mode_folder(environment: &Path, mode: LayerModeBody) -> PathBuf {
    match mode {
        LayerModeBody::Replace => environment.to_owned(),
        LayerModeBody::Merge => environment.join(".merge"),
        LayerModeBody::Hide => environment.join(".hide"),
    }
}

/// The path for a new file in a folder. The name comes from the server and must not escape the folder. The extension
/// has its dot, or is empty.
pub fn new_file(folder: &Path, name: &str, extension: &str) -> Result<PathBuf> {
    let is_plain = |part: &str| !part.is_empty() && !part.starts_with('.') && !part.contains(['\\', '\0']);
    if name.split('/').all(is_plain) {
        return Ok(folder.join(format!("{name}{extension}")));
    }
    Err(Failure::new(exit::FAILED, format!("{name:?} cannot name a file in {}", folder.display())))
}

/// Finds the documents and texts below a folder. Fails if the folder is a symbolic link that points outside its parent.
pub fn find(folder: &Path, texts: Option<&TextPatterns>) -> Result<FolderScan> {
    check_link(folder)?;
    scan(folder, texts)
}

impl DocumentFile {
    /// Reads a document, or a layer with this mode.
    pub fn read(path: &Path, mode: LayerModeBody, is_text: bool) -> Result<Self> {
        let content = match mode {
            LayerModeBody::Hide => hiding(path)?,
            _ if is_text => text_file::document(path)?,
            _ => file(path)?,
        };
        Ok(Self { path: path.to_owned(), content, mode, is_text: is_text && mode != LayerModeBody::Hide })
    }
}

/// The content of a file that hides a config. Its name says everything, so it may be empty.
fn hiding(path: &Path) -> Result<Document> {
    let is_blank = read(path)?.lines().map(str::trim).all(|line| line.is_empty() || line.starts_with('#'));
    if is_blank || file(path)?.as_str().trim() == "null" {
        return Ok(Document::from_checked("null".into()));
    }
    Err(Failure::usage(format!("{} must be null: it hides a config", path.display())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_server_cannot_name_a_file_elsewhere() {
        let folder = Path::new("f/prod");
        assert_eq!(new_file(folder, "a/b.c", ".json").expect("a key"), Path::new("f/prod/a/b.c.json"));
        for name in ["../a", "a/../../b", "/etc/a", "a//b", "", ".git/a", "a/.b", "a\\b"] {
            assert_eq!(new_file(folder, name, ".json").expect_err(name).status, exit::FAILED);
        }
    }

    #[test]
    fn a_link_to_another_folder_is_refused() {
        let home = tempfile::tempdir().expect("a folder");
        let path = |name: &str| home.path().join(name);
        for folder in ["f/real", "secrets"] {
            fs::create_dir_all(path(folder)).expect("a folder");
        }
        fs::write(path("secrets/a.json"), "1").expect("a file");
        symlink("real", path("f/near")).expect("a link");
        symlink("../secrets", path("f/far")).expect("a link");
        assert_eq!(find(&path("f/near"), None).expect("it is in the folder").documents.len(), 0);
        let refused = find(&path("f/far"), None).expect_err("it is outside");
        assert!(refused.message().contains("f/far is a symbolic link out of"), "{}", refused.message());
        assert_eq!(scan(&path("f/far"), None).expect("the user names it").documents.len(), 1);
    }
}
