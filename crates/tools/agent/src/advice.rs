//! Finds targets whose valid settings will probably not do what the operator expects.

use super::target::AgentTarget;
use std::fs::{self, File};
use std::io::Read as _;
use std::path::{self, Path, PathBuf};

/// How much of a target is searched for its own path.
const ENTRIES_MAX: usize = 10_000;
const FILE_BYTES_MAX: u64 = 1 << 20;

/// The remarks of `check-config` about a target.
pub fn remarks(target: &AgentTarget) -> Vec<String> {
    let path = target.path.display();
    let mut remarks = Vec::new();
    if let Some(reason) = misdirected_check(target, &target.path) {
        remarks.push(format!("warning: {path}: {reason}"));
    } else if target.is_tree() && target.checks_elsewhere() && !target.exists() {
        remarks.push(format!(
            "{path}: if its files will include each other by absolute paths, set `check_in_place = true`"
        ));
    }

    if target.is_tree() && target.reload.is_none() {
        remarks.push(format!(
            "warning: {path}: a tree is a link that changes, and this one has no `reload`. A program that caches \
             resolved links, as PHP does, sees a change minutes after it counts as applied. Add a `reload`, or use \
             [[file]]"
        ));
    }
    remarks
}

/// Why the check would judge the old content instead of the new one, if it would. `content` is the path of either.
pub fn misdirected_check(target: &AgentTarget, content: &Path) -> Option<String> {
    let check = target.check.as_ref().filter(|_| target.checks_elsewhere())?;
    let cause = if !check.words.iter().any(|word| word.contains("{path}")) {
        "`check` has no {path}".to_owned()
    } else if target.is_tree() {
        let own = format!("{}/", path::absolute(&target.path).ok()?.display());
        format!("{} has an absolute path into the tree", file_with(content, &own)?.display())
    } else {
        return None;
    };
    Some(format!("{cause}, so the check may read the old content; set `check_in_place = true`"))
}

/// A file below `root` with this text outside a comment, by its relative path.
fn file_with(root: &Path, text: &str) -> Option<PathBuf> {
    let mut waiting = vec![PathBuf::new()];
    for _ in 0..ENTRIES_MAX {
        let name = waiting.pop()?;
        let path = root.join(&name);
        if path.is_dir() {
            let entries = fs::read_dir(path).into_iter().flatten().flatten().take(ENTRIES_MAX);
            waiting.extend(entries.map(|entry| name.join(entry.file_name())));
        } else if path.is_file() && has_line_with(&path, text) {
            return Some(name);
        }
    }
    None
}

fn has_line_with(file: &Path, text: &str) -> bool {
    let mut bytes = Vec::new();
    let read = File::open(file).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes));
    let is_use = |line: &str| line.contains(text) && !line.trim_start().starts_with('#');
    read.is_ok() && String::from_utf8_lossy(&bytes).lines().any(is_use)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::Kind;

    const CHECK: &str = "check = ['nginx', '-c', '{path}/nginx.conf']\nreload = { command = ['r'] }";

    /// `HOME` in the file of the tree stands for the folder above it.
    fn check(settings: &str, file: Option<&str>, expected: Option<&str>) {
        let home = tempfile::tempdir().expect("a folder");
        if let Some(text) = file {
            fs::create_dir_all(home.path().join("conf/sites")).expect("a folder");
            let text = text.replace("HOME", &home.path().display().to_string());
            fs::write(home.path().join("conf/sites/a"), text).expect("the file is writable");
        }
        let settings = toml::from_str(&format!("path = 'conf'\nprefix = 'a'\n{settings}")).expect("TOML");
        let remarks = remarks(&AgentTarget::new(Kind::Tree, settings, home.path()).expect("a target"));
        assert_eq!(remarks.len(), usize::from(expected.is_some()), "{remarks:?}");
        assert!(remarks.concat().contains(expected.unwrap_or_default()), "{remarks:?}");
    }

    #[test]
    fn a_check_that_would_read_the_old_tree_and_a_missing_reload_are_named() {
        let absolute = Some("include HOME/conf/sites/*;");
        check(CHECK, absolute, Some("sites/a has an absolute path into the tree"));
        check(&format!("{CHECK}\ncheck_in_place = true"), absolute, None);
        check(CHECK, Some("include sites/*;\n # include HOME/conf/a;\nroot HOME/conf2/;"), None);
        check(CHECK, None, Some("if its files will include each other"));
        check(&CHECK.replace("{path}", "/etc"), None, Some("`check` has no {path}"));
        check("", None, Some("as PHP does"));
    }
}
