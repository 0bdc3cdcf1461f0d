//! Keeps the current versions of recently read configs decoded, so that a read does not search the files.
//!
//! The key is the revision that the reader's own state has for the config. So an entry needs no invalidation: after a
//! change, a deletion or a purge, no newer state leads to it.

use application::ProjectCache;
use domain::{Config, ConfigKey, ConfigRevision, EnvironmentName, Revision};
use std::io;
use std::sync::Arc;

const PROJECT_BYTES_MAX: usize = 16 * 1024 * 1024;
const NODE_BYTES_MAX: usize = 48 * 1024 * 1024;
/// Size of an entry without its texts, in bytes.
const ENTRY_BYTES: usize = 640;
/// A larger entry is not kept, so that a list of large documents does not evict the small ones.
const ENTRY_BYTES_MAX: usize = 64 * 1024;

type CurrentKey = (Revision, EnvironmentName, ConfigKey);

/// Clones share the entries.
#[derive(Clone, Debug, Default)]
pub(super) struct CurrentVersions(
    Arc<ProjectCache<CurrentKey, Arc<ConfigRevision>, PROJECT_BYTES_MAX, NODE_BYTES_MAX>>,
);

impl CurrentVersions {
    /// The version that `config` refers to. `load` reads it if it is not kept.
    pub(super) fn get(
        &self,
        config: &Config,
        load: impl FnOnce() -> io::Result<Option<ConfigRevision>>,
    ) -> io::Result<Option<ConfigRevision>> {
        let id = &config.id;
        let key = (config.revision, id.environment.clone(), id.key.clone());
        if let Some(cached) = self.0.get(&id.project, &key) {
            return Ok(Some(ConfigRevision::clone(&cached)));
        }

        Ok(load()?.inspect(|row| {
            let content = row.content.as_ref().map_or("", |content| content.as_str());
            let bytes = ENTRY_BYTES + id.key.as_str().len() + row.message.as_str().len() + content.len();
            if bytes <= ENTRY_BYTES_MAX {
                self.0.keep(&id.project, key, Arc::new(row.clone()), bytes);
            }
        }))
    }
}
