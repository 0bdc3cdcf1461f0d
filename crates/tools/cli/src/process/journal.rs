//! The journal of `guardian watch`: the versions that its command has handled. After a restart, the command misses no
//! change. It repeats only a change that has failed or was interrupted.

use guardian_client::Selection;
use guardian_client::api::WatchMeta;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::StateFolder;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

/// The handled version of each config.
#[derive(Debug)]
pub struct Journal {
    folder: StateFolder,
    /// The name of the journal in the folder. Each environment has its own.
    file: String,
    /// Revision and time of each handled config. The time distinguishes equal revisions of different clusters.
    handled: BTreeMap<String, (u64, String)>,
    /// The selected configs that a previous run handled and this run has not received yet.
    unseen: BTreeSet<String>,
}

impl Journal {
    /// Opens the journal of an environment in a folder. Fails if the journal is damaged: starting with an empty journal
    /// would run the command again for every config.
    pub fn open(path: &Path, project: &str, environment: &str, selection: &Selection) -> Result<Self> {
        let file = format!("handled.{project}.{environment}");
        let failed = |error| {
            let failure = Failure::usage(format!("the folder {} cannot be used: {error}", path.display()));
            failure.advise("remove it to run the command for every config again")
        };
        let folder = StateFolder::open(path).map_err(failed)?;
        let handled: BTreeMap<String, _> =
            folder.read(&file).map_err(failed)?.map_or_default(|(handled, _)| handled);
        // A previous run may have selected other configs. They are not in this run's snapshot, but they still exist.
        let unseen = handled.keys().filter(|key| selects(selection, key)).cloned().collect();
        Ok(Self { folder, file, handled, unseen })
    }

    /// Records that this run has received an event of a config.
    pub fn see(&mut self, key: &str) {
        self.unseen.remove(key);
    }

    /// Whether a version was handled.
    pub fn has(&self, meta: &WatchMeta) -> bool {
        self.handled.get(&meta.key) == Some(&(meta.revision, meta.updated_at.clone()))
    }

    /// Returns the configs that were deleted since the previous run. Must be called after the first snapshot.
    pub fn missing(&mut self) -> Vec<String> {
        std::mem::take(&mut self.unseen).into_iter().collect()
    }

    /// Stores that the command may have left a config in any state, so that the next start passes it on again.
    pub fn doubt(&mut self, key: &str) -> Result {
        // No config has this revision.
        self.note(key, Some((0, String::new())))
    }

    /// Stores a handled version, or a handled deletion.
    pub fn note(&mut self, key: &str, version: Option<(u64, String)>) -> Result {
        match version {
            Some(version) => drop(self.handled.insert(key.to_owned(), version)),
            None => drop(self.handled.remove(key)),
        }
        let written = self.folder.write(&self.file, &self.handled, Duration::ZERO);
        written.map_err(|error| Failure::io("cannot store what the command has handled", &error))
    }
}

/// Whether a watch receives the config with this key. An empty selection means every config.
fn selects(Selection { keys, prefixes }: &Selection, key: &str) -> bool {
    (keys.is_empty() && prefixes.is_empty())
        || keys.iter().any(|selected| selected == key)
        || prefixes.iter().any(|prefix| key.starts_with(prefix))
}
