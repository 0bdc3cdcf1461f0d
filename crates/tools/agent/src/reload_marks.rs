//! The marker files of pending reloads. A marker is named after the targets that wait for the reload, so it stays valid
//! when the operator repairs the command or raises its time limit.

use super::reload::Reload;
use guardian_toolkit::follow::StateFolder;
use std::collections::BTreeSet;
use std::fs;
use std::path::{self, Path};

const PREFIX: &str = "reload.";

/// The names of the marker of one application.
#[derive(Debug)]
pub struct ReloadMark {
    pub name: String,
    /// The name that release 0.2.0 gives it.
    former: String,
}

impl ReloadMark {
    pub fn new<'a>(reload: &Reload, targets: impl Iterator<Item = &'a Path>) -> Self {
        let absolute = |target| path::absolute(target).as_deref().unwrap_or(target).display().to_string();
        let paths: BTreeSet<String> = targets.map(absolute).collect();
        let name = |text: String| format!("{PREFIX}{:08x}", crc32fast::hash(text.as_bytes()));
        Self { name: name(paths.into_iter().collect()), former: name(reload.action_text()) }
    }
}

/// Gives the markers of an earlier run their present names. One that fits no application counts for all of them: a
/// needless reload does less harm than a lost one.
pub fn adopt(folder: &StateFolder, marks: &[ReloadMark]) {
    let files = fs::read_dir(folder.path()).into_iter().flatten().flatten();
    // The copies of a project with the name `reload` have the same prefix, but are not empty.
    let files = files.filter(|file| file.metadata().is_ok_and(|found| found.len() == 0));
    let names = files.filter_map(|file| file.file_name().into_string().ok());
    for left in names.filter(|name| name.starts_with(PREFIX) && marks.iter().all(|mark| mark.name != *name)) {
        let is_known = marks.iter().any(|mark| mark.former == left);
        let mut heirs = marks.iter().filter(|mark| !is_known || mark.former == left);
        if heirs.all(|mark| folder.mark(&mark.name).is_ok()) {
            folder.remove(&left);
        }
    }
}
