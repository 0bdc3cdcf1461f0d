//! A cache whose size is limited for each project first. It is for values that never change, so it has no invalidation.

use domain::ProjectName;
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::mem::take;

/// When a project reaches its limit, the less recently used half of its entries is dropped. When the node reaches its
/// limit, the project that uses the most is dropped.
#[derive(Debug)]
pub struct ProjectCache<K, V, const PROJECT_BYTES_MAX: usize, const NODE_BYTES_MAX: usize>(
    Mutex<CachedProjects<K, V>>,
);

#[derive(Debug)]
struct CachedProjects<K, V> {
    /// The young and the old generation of each project.
    projects: BTreeMap<ProjectName, [CacheGeneration<K, V>; 2]>,
    bytes: usize,
}

#[derive(Debug)]
struct CacheGeneration<K, V> {
    /// Each value with its size.
    entries: BTreeMap<K, (V, usize)>,
    bytes: usize,
}

impl<K, V> Default for CacheGeneration<K, V> {
    fn default() -> Self {
        Self { entries: BTreeMap::new(), bytes: 0 }
    }
}

impl<K, V, const P: usize, const N: usize> Default for ProjectCache<K, V, P, N> {
    fn default() -> Self {
        Self(Mutex::new(CachedProjects { projects: BTreeMap::new(), bytes: 0 }))
    }
}

impl<K: Clone + Ord, V: Clone, const PROJECT_BYTES_MAX: usize, const NODE_BYTES_MAX: usize>
    ProjectCache<K, V, PROJECT_BYTES_MAX, NODE_BYTES_MAX>
{
    /// The value of a key, which then counts as recently used.
    pub fn get(&self, project: &ProjectName, key: &K) -> Option<V> {
        let all = self.lock();
        let [young, old] = all.projects.get(project)?;
        if let Some((value, _)) = young.entries.get(key) {
            return Some(value.clone());
        }

        // An entry in use is copied to the young generation, so that it outlives the old one. `keep` locks again.
        let (value, bytes) = old.entries.get(key)?.clone();
        drop(all);
        self.keep(project, key.clone(), value.clone(), bytes);
        Some(value)
    }

    /// Adds or replaces an entry that takes `bytes` of memory, at most half of the limit of a project.
    pub fn keep(&self, project: &ProjectName, key: K, value: V, bytes: usize) {
        let all = &mut *self.lock();
        let [young, old] = all.projects.entry(project.clone()).or_default();
        if young.bytes + bytes > PROJECT_BYTES_MAX / 2 {
            all.bytes -= old.bytes;
            *old = take(young);
        }
        let replaced = young.entries.insert(key, (value, bytes)).map_or(0, |(_, bytes)| bytes);
        young.bytes = young.bytes - replaced + bytes;
        all.bytes = all.bytes - replaced + bytes;

        if all.bytes > NODE_BYTES_MAX {
            let sizes =
                all.projects.iter().map(|(name, [young, old])| (young.bytes + old.bytes, name.clone()));
            if let Some((bytes, largest)) = sizes.max() {
                all.projects.remove(&largest);
                all.bytes -= bytes;
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, CachedProjects<K, V>> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    #[test]
    fn the_limits_hold_and_large_projects_do_not_evict_a_small_one() {
        let cache = ProjectCache::<u32, Arc<()>, 100, 300>::default();
        let small = ProjectName::min();
        cache.keep(&small, 0, Arc::default(), 10);
        let values: [Arc<()>; 12] = Default::default();
        let held = |value| (Arc::strong_count(value) - 1) * 10;
        for (project, value) in values.iter().enumerate() {
            let name = ProjectName::parse(&format!("p{project}")).expect("a name");
            for key in 0..40 {
                cache.keep(&name, key, value.clone(), 10);
                assert!(project > 0 || cache.get(&name, &0).is_some(), "an entry in use stays");
                assert!(held(value) <= 100 && values.iter().map(held).sum::<usize>() <= 290);
            }
        }
        assert!(cache.get(&small, &0).is_some());
    }
}
