//! A cache of merged documents. The cache key is the list of the document's layer versions. A version never changes, so
//! entries never need invalidation.

use super::MergeFault;
use super::derived::DerivedChanges;
use super::merge::merged;
use crate::project_cache::ProjectCache;
use domain::{ConfigKey, ConfigRevision, Content, EnvironmentName, LayerMode, Revision, Version};
use std::sync::atomic::{AtomicU64, Ordering};

/// Maximum size of the merged documents of one project, in bytes.
const PROJECT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum size of all merged documents on this node, in bytes.
const NODE_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Size of an entry without its document, in bytes.
const ENTRY_BYTES: usize = 256;

/// The revision tells a version from one with the same number that is only scheduled.
type Key = (ConfigKey, Vec<(EnvironmentName, Version, Revision)>);

#[derive(Debug, Default)]
pub(crate) struct MergeCache {
    documents: ProjectCache<Key, Content, PROJECT_BYTES_MAX, NODE_BYTES_MAX>,
    hits: AtomicU64,
    misses: AtomicU64,
    /// The cached changes to effective documents, which watchers share.
    pub(super) changes: DerivedChanges,
}

impl MergeCache {
    /// The merged document if it needs no merge: the layer is a whole document, or the cache has the result.
    pub(super) fn ready(&self, layers: &[ConfigRevision]) -> Option<Content> {
        let first = layers.first()?;
        if first.mode == LayerMode::Replace {
            return first.content.clone();
        }
        let content = self.documents.get(&first.id.project, &key(first, layers))?;
        self.hits.fetch_add(1, Ordering::Relaxed);
        Some(content)
    }

    /// Merges the layers on this thread, and keeps the result. They are ordered from the environment itself down
    /// through its bases.
    pub(super) fn merge(&self, layers: &[ConfigRevision]) -> Result<Content, MergeFault> {
        let first = layers.first().ok_or(MergeFault::Unreadable)?;
        self.misses.fetch_add(1, Ordering::Relaxed);
        let content = merged(layers)?;
        let bytes = content.as_str().len() + ENTRY_BYTES;
        self.documents.keep(&first.id.project, key(first, layers), content.clone(), bytes);
        Ok(content)
    }

    /// The hits and misses.
    pub(crate) fn lookups(&self) -> (u64, u64) {
        (self.hits.load(Ordering::Relaxed), self.misses.load(Ordering::Relaxed))
    }
}

fn key(first: &ConfigRevision, layers: &[ConfigRevision]) -> Key {
    let versions = layers.iter().map(|layer| (layer.id.environment.clone(), layer.version, layer.revision));
    (first.id.key.clone(), versions.collect())
}
