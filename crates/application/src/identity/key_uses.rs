//! The last use of each API key. Uses are recorded in memory, accurate to five minutes, and saved in the background.

use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::KeyUseStore;
use crate::request::Env;
use domain::{ApiKey, KeyRef, Timestamp};
use parking_lot::RwLock;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

/// The accuracy, in milliseconds. A use is ignored if the last recorded use is more recent than this.
const ACCURACY_MS: i64 = 300_000;
/// Maximum number of keys in memory. While the database is unavailable, uses of further keys are not recorded.
const RECORDED_MAX: usize = 100_000;
/// Maximum number of uses that are saved in one transaction.
const BATCH: usize = 500;

/// Records and reads the last uses of API keys.
#[derive(Clone)]
pub struct KeyUses {
    env: Env,
    store: Arc<dyn KeyUseStore>,
    recorded: Arc<RwLock<BTreeMap<KeyRef, Use>>>,
}

#[derive(Clone, Copy)]
struct Use {
    at: Timestamp,
    saved: bool,
}

debug_by_name!(KeyUses);

impl KeyUses {
    pub(super) fn new(env: Env, store: Arc<dyn KeyUseStore>) -> Self {
        Self { env, store, recorded: Arc::default() }
    }

    /// Records a use of a key now. Cheap enough to be called for each request. Returns whether it is the first use
    /// on this node for five minutes.
    pub fn record(&self, key: &KeyRef) -> bool {
        let at = self.env.clock.now();
        let fresh = |last: &Use| (at.0 - last.at.0).abs() < ACCURACY_MS;
        if self.recorded.read().get(key).is_some_and(fresh) {
            return false;
        }
        let mut recorded = self.recorded.write();
        let room = key.project.is_none() || recorded.len() < RECORDED_MAX;
        match recorded.entry(key.clone()) {
            Entry::Vacant(entry) if room => drop(entry.insert(Use { at, saved: false })),
            Entry::Vacant(_) => return false,
            Entry::Occupied(entry) if fresh(entry.get()) => return false,
            Entry::Occupied(mut entry) => *entry.get_mut() = Use { at, saved: false },
        }
        true
    }

    /// Saves the recorded uses and returns their number. Uses that cannot be saved stay in memory.
    pub async fn save(&self) -> Result<usize, Error> {
        let mut saved = 0;
        loop {
            let batch: Vec<(KeyRef, Timestamp)> = {
                let recorded = self.recorded.read();
                let unsaved = recorded.iter().filter(|(_, last)| !last.saved).take(BATCH);
                unsaved.map(|(key, last)| (key.clone(), last.at)).collect()
            };
            if batch.is_empty() {
                break;
            }
            self.store.save(&batch).await?;
            saved += batch.len();
            let mut recorded = self.recorded.write();
            for (key, at) in batch {
                recorded.entry(key).and_modify(|last| last.saved |= last.at == at);
            }
        }
        let old = Timestamp(self.env.clock.now().0 - ACCURACY_MS);
        let mut recorded = self.recorded.write();
        recorded.retain(|_, last| !last.saved || last.at >= old);
        Ok(saved)
    }

    /// The last use of each of these keys, in the same order.
    ///
    /// - An item is `None` if the key was not used within [`super::KEY_USE_RETENTION_DAYS`]. All items are `None` while
    ///   the identity database is unavailable.
    /// - The keys must be sorted by id, and must all belong to one project or all to the platform. This method does not
    ///   check the permission to read them.
    pub async fn last(&self, keys: &[ApiKey]) -> Vec<Option<Timestamp>> {
        self.last_if_available(keys).await.unwrap_or_else(|| vec![None; keys.len()])
    }

    /// As [`Self::last`], but `None` while the identity database is unavailable.
    pub(crate) async fn last_if_available(&self, keys: &[ApiKey]) -> Option<Vec<Option<Timestamp>>> {
        let (Some(first), Some(last)) = (keys.first(), keys.last()) else { return Some(Vec::new()) };
        let project = first.key.project.as_ref();
        let stored = match self.store.last(project, &first.key.id, &last.key.id).await {
            Ok(stored) => stored,
            Err(error) => {
                tracing::debug!(%error, "last uses of API keys cannot be read");
                return None;
            }
        };
        let stored: BTreeMap<_, _> = stored.into_iter().collect();
        let recorded = self.recorded.read();
        let of = |key: &ApiKey| {
            let recorded = recorded.get(&key.key).map(|last| last.at);
            stored.get(&key.key.id).copied().max(recorded)
        };
        Some(keys.iter().map(of).collect())
    }
}
