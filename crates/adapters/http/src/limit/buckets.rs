//! The state of a limiter, in a form that can also be charged for the requests of other members. The state of a key is
//! the time at which its whole limit is available again.

use governor::nanos::Nanos;
use governor::state::StateStore;
use governor::state::keyed::{HashMapStateStore, ShrinkableKeyedStateStore};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

/// Clones share the state.
#[derive(Clone, Default)]
pub(super) struct Buckets(Arc<HashMapStateStore<u64>>);

impl Buckets {
    /// Delays the time at which the limit of `key` is available by `cost`, but not beyond `latest`.
    pub(super) fn charge(&self, key: u64, now: Duration, cost: Duration, latest: Duration) {
        let Ok(()) = self.0.measure_and_replace(&key, |available| {
            let charged = available.map_or(now, |at| Duration::from(at).max(now)).saturating_add(cost);
            let nanos = u64::try_from(charged.min(latest).as_nanos()).unwrap_or(u64::MAX);
            Ok::<_, Infallible>(((), Nanos::from(nanos)))
        });
    }
}

impl StateStore for Buckets {
    type Key = u64;

    fn measure_and_replace<T, F, E>(&self, key: &u64, f: F) -> Result<T, E>
    where
        F: Fn(Option<Nanos>) -> Result<(T, Nanos), E>,
    {
        self.0.measure_and_replace(key, f)
    }
}

impl ShrinkableKeyedStateStore<u64> for Buckets {
    fn retain_recent(&self, drop_below: Nanos) {
        self.0.retain_recent(drop_below);
    }

    fn len(&self) -> usize {
        self.0.len()
    }

    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
