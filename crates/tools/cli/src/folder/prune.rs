//! The evidence that `--prune` needs. A config is deleted because its file was removed from a folder that is otherwise
//! there. A folder that is missing as a whole, or a file that was skipped, is more likely an accident.

use super::change::{Action, PlannedChange};
use super::layout::{DocumentFolder, FolderLayout};
use super::manifest::Manifest;
use super::scan::entries;
use crate::output::counted;
use clap::Args;
use guardian_client::api::{BaseField, LayerModeBody};
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;
use std::path::Path;

/// Maximum number of configs that a message names for one cause.
const NAMED_MAX: usize = 5;

/// The options of `plan` and `apply` that delete configs.
#[derive(Args, Clone, Copy, Debug)]
pub struct PruneArgs {
    /// Also delete configs that the folder does not have
    #[arg(long)]
    pub prune: bool,
    /// With --prune: also delete a config if its whole folder is missing or empty, or if its file is skipped
    #[arg(long, requires = "prune")]
    pub allow_missing: bool,
    /// With --prune: rename a flag although its percentages then select other users
    #[arg(long, requires = "prune")]
    pub allow_new_buckets: bool,
}

/// Fails if one of the changes deletes a config without evidence that the user wants that.
pub fn require_evidence(changes: &[PlannedChange], layout: &FolderLayout, manifest: &Manifest) -> Result {
    let mut doubts = BTreeMap::<String, Vec<String>>::new();
    for deletion in changes.iter().filter(|change| change.action == Action::Delete) {
        let missing = missing_folder(deletion, layout).filter(|_| !is_moved(deletion, changes, manifest));
        if let Some(cause) = missing.or(skipped_file(deletion, layout)?) {
            doubts.entry(cause).or_default().push(deletion.place());
        }
    }
    if doubts.is_empty() {
        return Ok(());
    }
    let count = counted(&doubts.values().map(Vec::len).sum::<usize>(), "config");
    let mut failure =
        Failure::usage(format!("--prune would delete {count} only because input is missing or skipped"));
    for (cause, configs) in doubts {
        let more = if configs.len() > NAMED_MAX { ", …" } else { "" };
        failure =
            failure.detail(format!("{cause}: {}{more}", configs[..configs.len().min(NAMED_MAX)].join(", ")));
    }
    Err(failure.advise(
        "nothing was changed. Restore or rename the files; to delete these configs, add --allow-missing",
    ))
}

/// Describes the folder of the config if it has no document at all.
fn missing_folder(deletion: &PlannedChange, layout: &FolderLayout) -> Option<String> {
    let layers = layout.layers(&deletion.environment);
    let is_empty = |folder: &&DocumentFolder| folder.documents.is_empty();
    let folder = if layers.iter().all(|folder| is_empty(&folder)) {
        layers.first()
    } else {
        // The environment's own folder also holds the other two, so it is not empty.
        let mode = deletion.old_mode().filter(|mode| *mode != LayerModeBody::Replace)?;
        layers.iter().find(|folder| folder.mode == mode).filter(is_empty)
    }?;
    let state = if folder.path.exists() { "has no documents" } else { "does not exist" };
    Some(format!("{} {state}", folder.path.display()))
}

/// Whether the config moves from a base into an environment above it.
fn is_moved(deletion: &PlannedChange, changes: &[PlannedChange], manifest: &Manifest) -> bool {
    changes.iter().filter(|change| change.action == Action::Create && change.key == deletion.key).any(
        |change| {
            let base = manifest.environments.get(&change.environment).map(|settings| &settings.base);
            change.is_whole() && matches!(base, Some(BaseField::Named(base)) if *base == deletion.environment)
        },
    )
}

/// Describes a skipped entry that may be the file of the config, or may contain it.
fn skipped_file(deletion: &PlannedChange, layout: &FolderLayout) -> Result<Option<String>> {
    let layers = layout.layers(&deletion.environment);
    let Some(own) = layers.first() else { return Ok(None) };
    for entry in &layout.skipped {
        let within = layers.iter().rev().find_map(|folder| entry.path.strip_prefix(&folder.path).ok());
        let is_file = within.is_some_and(|path| resembles(path, &deletion.key));
        // A folder such as `prod/.old`, or `Prod` beside `prod`.
        let is_near = within.is_some() || entry.path.as_os_str().eq_ignore_ascii_case(&own.path);
        if is_file || entry.is_folder && is_near && contains(&entry.path, &deletion.key)? {
            return Ok(Some(format!("{} is skipped", entry.path.display())));
        }
    }
    Ok(None)
}

/// Whether a folder has a file that resembles the file of a key.
fn contains(folder: &Path, key: &str) -> Result<bool> {
    let (parents, name) = key.rsplit_once('/').unwrap_or(("", key));
    let folder = folder.join(parents);
    let is_file = |path: &Path| path.file_name().is_some_and(|file| resembles(Path::new(file), name));
    Ok(folder.is_dir() && entries(&folder)?.iter().any(|path| is_file(path)))
}

/// Whether a relative path is the file of a key or one of its folders, apart from letter case, a leading dot and what
/// follows the name: `DB.yaml.bak`, `.db.yaml` and `db` for the key `db`; `.team` for `team/web`.
fn resembles(path: &Path, key: &str) -> bool {
    let path = path.to_string_lossy().to_ascii_lowercase();
    let key = key.to_ascii_lowercase();
    let parts: Vec<&str> = path.split('/').map(|part| part.trim_start_matches(['.', '#'])).collect();
    let path = parts.join("/");
    path.strip_prefix(&key).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '~', '#', ' ', ',']))
        || key.strip_prefix(&path).is_some_and(|rest| rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skipped_file_belongs_to_the_key_that_it_is_named_after() {
        for path in [
            "team/db.yaml.bak",
            "Team/DB.jsonc",
            "team/db",
            "team/.db.yaml",
            "team/#db.yml#",
            ".team",
            "team",
        ] {
            assert!(resembles(Path::new(path), "team/db"), "{path}");
        }
        for path in
            ["README.md", "db.txt", "team/dbx.txt", "team/db-old.txt", "team/.gitkeep", "team.md", "tea"]
        {
            assert!(!resembles(Path::new(path), "team/db"), "{path}");
        }
    }
}
