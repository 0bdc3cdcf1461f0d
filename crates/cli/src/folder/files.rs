//! The files of the folder. A key with slashes is a path: `a/b` is in `a/b.json`.

use crate::document::{Syntax, file};
use crate::exit;
use crate::failure::{Failure, Result};
use guardian_client::api::{Document, LayerModeBody};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Maximum folder depth. A deeper path could not be a config key, which has at most 255 bytes.
const DEPTH_MAX: usize = 128;

/// A document in a file.
#[derive(Clone, Debug)]
pub struct DocumentFile {
    pub path: PathBuf,
    pub content: Document,
    /// How the document combines with the base's document.
    pub mode: LayerModeBody,
}

/// The folder, within the environment's folder, that holds the documents with this layer mode.
pub fn mode_folder(environment: &Path, mode: LayerModeBody) -> PathBuf {
    match mode {
        LayerModeBody::Replace => environment.to_owned(),
        LayerModeBody::Merge => environment.join(".merge"),
        LayerModeBody::Hide => environment.join(".hide"),
    }
}

/// The path for a new document in a folder. The name comes from the server and must not escape the folder.
pub fn new_file(folder: &Path, name: &str, extension: &str) -> Result<PathBuf> {
    let is_plain = |part: &str| !part.is_empty() && !part.starts_with('.') && !part.contains(['\\', '\0']);
    if name.split('/').all(is_plain) {
        return Ok(folder.join(format!("{name}.{extension}")));
    }
    Err(Failure::new(exit::FAILED, format!("{name:?} cannot name a file in {}", folder.display())))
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

/// Finds the documents below a folder, and maps their names to their paths. Hidden files and files of other types are
/// ignored. Fails if the folder is a symbolic link that points outside its parent.
pub fn find(folder: &Path) -> Result<BTreeMap<String, PathBuf>> {
    check_link(folder)?;
    find_by(folder, |path| Syntax::of(path).is_some())
}

/// Like [`find`], but selects the files that `is_document` accepts.
pub fn find_by(folder: &Path, is_document: fn(&Path) -> bool) -> Result<BTreeMap<String, PathBuf>> {
    let mut found = BTreeMap::new();
    if folder.exists() {
        let root = canonical(folder)?;
        collect(&root, folder, "", is_document, &mut found)?;
    }
    Ok(found)
}

/// Reads the documents below a folder into a map keyed by name.
pub fn read(folder: &Path) -> Result<BTreeMap<String, DocumentFile>> {
    read_mode(folder, LayerModeBody::Replace)
}

/// Reads all layers of an environment.
pub fn read_layers(environment: &Path) -> Result<BTreeMap<String, DocumentFile>> {
    let mut found = read(environment)?;
    for mode in [LayerModeBody::Merge, LayerModeBody::Hide] {
        for (key, file) in read_mode(&mode_folder(environment, mode), mode)? {
            if mode == LayerModeBody::Hide && file.content.as_str().trim() != "null" {
                return Err(Failure::usage(format!(
                    "{} must be null: it hides a config",
                    file.path.display()
                )));
            }
            if let Some(other) = found.get(&key) {
                return Err(repeated(&other.path, &file.path));
            }
            found.insert(key, file);
        }
    }
    Ok(found)
}

fn read_mode(folder: &Path, mode: LayerModeBody) -> Result<BTreeMap<String, DocumentFile>> {
    let read = |(name, path): (String, PathBuf)| {
        let content = file(&path)?;
        Ok((name, DocumentFile { path, content, mode }))
    };
    find(folder)?.into_iter().map(read).collect()
}

fn repeated(one: &Path, other: &Path) -> Failure {
    let both = format!("{} and {} are the same document", one.display(), other.display());
    Failure::usage(both).advise("remove one of them")
}

fn collect(
    root: &Path,
    folder: &Path,
    prefix: &str,
    is_document: fn(&Path) -> bool,
    found: &mut BTreeMap<String, PathBuf>,
) -> Result {
    let failed = |error| Failure::io(format_args!("cannot read {}", folder.display()), &error);
    if prefix.matches('/').count() > DEPTH_MAX {
        return Err(Failure::usage(format!("{} is nested too deeply", folder.display())));
    }
    for entry in fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let Some(name) = path.file_name().and_then(|name| name.to_str()) else {
            return Err(Failure::usage(format!("the name of {} is not UTF-8", path.display())));
        };
        if name.starts_with('.') {
            continue;
        }
        if path.is_symlink() {
            check_link_in(&path, root)?;
        }
        if path.is_dir() {
            collect(root, &path, &format!("{prefix}{name}/"), is_document, found)?;
        } else if let (true, Some((stem, _))) = (is_document(&path), name.rsplit_once('.'))
            && let Some(other) = found.insert(format!("{prefix}{stem}"), path.clone())
        {
            return Err(repeated(&other, &path));
        }
    }
    Ok(())
}

fn canonical(path: &Path) -> Result<PathBuf> {
    path.canonicalize().map_err(|error| Failure::io(format_args!("cannot follow {}", path.display()), &error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_server_cannot_name_a_file_elsewhere() {
        let folder = Path::new("f/prod");
        assert_eq!(new_file(folder, "a/b.c", "json").expect("a key"), Path::new("f/prod/a/b.c.json"));
        for name in ["../a", "a/../../b", "/etc/a", "a//b", "", ".git/a", "a/.b", "a\\b"] {
            assert_eq!(new_file(folder, name, "json").expect_err(name).status, exit::FAILED);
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
        assert_eq!(find(&path("f/near")).expect("it is in the folder").len(), 0);
        let refused = find(&path("f/far")).expect_err("it is outside");
        assert!(refused.message().contains("f/far is a symbolic link out of"), "{}", refused.message());
        assert_eq!(find_by(&path("f/far"), |_| true).expect("the user names it").len(), 1);
    }
}
