//! The files that the settings of a member name, such as keys, when a new member takes over these settings.

use crate::private_file;
use guardian_settings::Settings;
use std::path::{Component, Path};
use toml::Value;

/// A file that settings name, and that the folder of the new member does not have.
#[derive(Debug)]
pub(crate) struct OutsideFile {
    /// The setting, such as `backup.key_file`.
    pub(crate) key: String,
    pub(crate) path: String,
}

/// Copies the files that `settings` name from the folder of one member to that of another, unless they are there
/// already. Returns the other files: those that are outside the folder or missing.
pub(crate) fn copy(settings: &mut Settings, from: &Path, to: &Path) -> anyhow::Result<Vec<OutsideFile>> {
    let mut values = Value::try_from(&*settings)?;
    let mut outside = Vec::new();
    let folders = [std::path::absolute(from)?, from.canonicalize()?];
    let mut files = Vec::new();
    find_files(&mut values, "", &mut files);
    // Each member gets its own certificate for peers.
    for (key, path) in files.into_iter().filter(|(key, _)| !key.starts_with("peer.")) {
        let named = Path::new(path.as_str());
        let inner =
            folders.iter().find_map(|folder| named.strip_prefix(folder).ok()).unwrap_or(named).to_owned();
        let is_inside =
            inner.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
        let source = from.join(&inner);
        let target = to.join(&inner);
        if !is_inside || !(source.exists() || target.exists()) {
            outside.push(OutsideFile { key, path: path.clone() });
            continue;
        }
        if !target.exists() {
            std::fs::create_dir_all(target.parent().unwrap_or(to))?;
            private_file::copy(&source, &target)?;
        }
        *path = inner.display().to_string();
    }
    *settings = values.try_into()?;
    Ok(outside)
}

/// Collects the settings below `key` that name a file. Their keys end with `_file`.
fn find_files<'v>(value: &'v mut Value, key: &str, found: &mut Vec<(String, &'v mut String)>) {
    match value {
        Value::String(path) => {
            let is_file = key.ends_with("_file") && !path.is_empty();
            found.extend(is_file.then_some((key.to_owned(), path)));
        }
        Value::Table(table) => {
            for (name, value) in table.iter_mut() {
                find_files(value, format!("{key}.{name}").trim_start_matches('.'), found);
            }
        }
        Value::Array(items) => {
            for (at, item) in items.iter_mut().enumerate() {
                find_files(item, &format!("{key}[{at}]"), found);
            }
        }
        _ => {}
    }
}
