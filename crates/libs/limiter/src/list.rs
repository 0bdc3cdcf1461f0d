//! The limiters of a node, for its metrics.

use crate::{Limiter, LimiterLoad};
use parking_lot::Mutex;
use std::fmt;
use std::sync::Arc;

type LoadReader = Box<dyn Fn() -> LimiterLoad + Send>;

/// A list of limiters. Clones share it.
#[derive(Clone, Default)]
pub struct LimiterList(Arc<Mutex<Vec<LoadReader>>>);

impl fmt::Debug for LimiterList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.loads()).finish()
    }
}

impl LimiterList {
    /// Adds a limiter, and returns it.
    pub fn add<K: Clone + Ord + Send + 'static>(&self, limiter: Limiter<K>) -> Limiter<K> {
        let listed = limiter.clone();
        self.0.lock().push(Box::new(move || listed.load()));
        limiter
    }

    /// Adds a limiter that requests pass besides the listed one of the same name. Only its waiters count.
    pub fn add_queue<K: Clone + Ord + Send + 'static>(&self, limiter: Limiter<K>) -> Limiter<K> {
        let listed = limiter.clone();
        let reader = move || LimiterLoad { used: 0, max: None, ..listed.load() };
        self.0.lock().push(Box::new(reader));
        limiter
    }

    /// One load for each name.
    pub fn loads(&self) -> Vec<LimiterLoad> {
        let mut loads: Vec<LimiterLoad> = Vec::new();
        for load in self.0.lock().iter().map(|load| load()) {
            match loads.iter_mut().find(|sum| sum.name == load.name) {
                Some(sum) => {
                    sum.used += load.used;
                    sum.waiting += load.waiting;
                    sum.max = sum.max.or(load.max);
                }
                None => loads.push(load),
            }
        }
        loads
    }
}
