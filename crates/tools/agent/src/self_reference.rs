//! Finds out whether a new tree refers to itself by its absolute path, as nginx's main file does. A check of that tree
//! in its hidden folder would follow the path to the old files.

use std::fs;
use std::path::{self, Path, PathBuf};

/// Whether one of the words of the check, or a file below `content`, names the absolute path of the tree at `link`.
pub fn is_named_in(link: &Path, check: &[String], content: &Path) -> bool {
    let names = absolute_names(link);
    let has_name = |text: &str| names.iter().any(|name| has_path(text, name));
    if check.iter().any(|word| has_name(word)) {
        return true;
    }

    let mut waiting = vec![content.to_owned()];
    while let Some(path) = waiting.pop() {
        if path.is_dir() {
            waiting.extend(fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path()));
            continue;
        }
        // A file that cannot be searched may have the path.
        let Ok(bytes) = fs::read(path) else { return true };
        let is_use = |line: &str| !line.trim_start().starts_with('#') && has_name(line);
        if String::from_utf8_lossy(&bytes).lines().any(is_use) {
            return true;
        }
    }
    false
}

/// The path as the settings have it, and without the links and the `..` above it.
fn absolute_names(link: &Path) -> Vec<String> {
    let given = path::absolute(link).ok().map(|path| path.components().collect::<PathBuf>());
    let folder = link.with_file_name(".").canonicalize().ok();
    let real = folder.zip(link.file_name()).map(|(folder, name)| folder.join(name));
    given.into_iter().chain(real).map(|path| path.display().to_string()).collect()
}

/// Whether the text has this path, and not only a longer name that begins like it.
fn has_path(text: &str, path: &str) -> bool {
    let continues = |c: char| c.is_alphanumeric() || "-_.".contains(c);
    let text = text.replace("//", "/");
    text.match_indices(path).any(|(at, _)| !text[at + path.len()..].starts_with(continues))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `HOME` stands for the folder above the tree `conf`, which the settings name as `link`.
    fn check(link: &str, word: &str, file: &str, expected: bool) {
        let folder = tempfile::tempdir().expect("a folder");
        let home = folder.path().canonicalize().expect("it exists");
        let filled = |text: &str| text.replace("HOME", &home.display().to_string());
        fs::create_dir_all(home.join("new/sites")).expect("a folder");
        fs::write(home.join("new/sites/a"), filled(file)).expect("the file is writable");
        assert_eq!(
            is_named_in(&home.join(link), &[filled(word)], &home.join("new")),
            expected,
            "{word} {file}"
        );
    }

    #[test]
    fn an_absolute_path_into_the_tree_is_found() {
        check("conf", "{path}", "include HOME//conf/sites/*;", true);
        check("conf/", "{path}", "ServerRoot \"HOME/conf\"", true);
        check("new/../conf", "{path}", "include HOME/conf/sites/*;", true);
        check("conf", "--rules=HOME/conf/rules", "", true);
        check("conf", "{path}", "include sites/*;\n # include HOME/conf/a;\nroot HOME/conf2/;", false);
    }
}
