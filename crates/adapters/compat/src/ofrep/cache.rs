//! Prepared flags. An entry is valid for the document that it was parsed from, so a new version replaces the old one.

use super::evaluation::PreparedFlag;
use domain::{ConfigId, Content};
use moka::policy::EvictionPolicy;
use moka::sync::Cache;
use std::fmt;
use std::sync::Arc;

/// The memory of all entries, in bytes.
pub(super) const CACHED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The memory of an entry besides its flag and document, in bytes.
const ENTRY_OVERHEAD_BYTES: usize = 512;

/// A clone shares the entries.
#[derive(Clone)]
pub(super) struct FlagCache(Arc<Cache<ConfigId, (Content, Arc<PreparedFlag>)>>);

impl Default for FlagCache {
    fn default() -> Self {
        let cache = Cache::builder()
            .max_capacity(CACHED_BYTES_MAX as u64)
            // By frequency, a busy project could keep the flags of all others out.
            .eviction_policy(EvictionPolicy::lru())
            .weigher(|_: &ConfigId, (document, flag): &(Content, Arc<PreparedFlag>)| {
                let bytes = ENTRY_OVERHEAD_BYTES + document.as_str().len() + flag.weight();
                u32::try_from(bytes).unwrap_or(u32::MAX)
            });
        Self(Arc::new(cache.build()))
    }
}

impl FlagCache {
    pub(super) fn get(&self, id: &ConfigId, document: &Content) -> Option<Arc<PreparedFlag>> {
        self.0.get(id).and_then(|(parsed_from, flag)| (parsed_from == *document).then_some(flag))
    }

    pub(super) fn keep(&self, id: ConfigId, document: Content, flag: Arc<PreparedFlag>) {
        self.0.insert(id, (document, flag));
    }
}

impl fmt::Debug for FlagCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FlagCache").finish_non_exhaustive()
    }
}
