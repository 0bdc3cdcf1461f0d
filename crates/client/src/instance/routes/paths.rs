//! What is kept of the paths that callers choose. It has only hashes, and a bounded number of them.

use super::results::{ResultHistory, ResultKind, TimedResult};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::mem;

const PATHS_MAX: usize = 1000;
const TRIALS_MAX: usize = 200;
/// The number of responses below 400 after which segments are a route.
const GOOD_RESPONSES_MIN: u8 = 5;

/// The route that each path has last matched. A path that is not used while half of the places fill is forgotten.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct MatchedRoutes {
    newer: HashMap<u64, u64>,
    older: HashMap<u64, u64>,
}

/// The segments that are not yet a route.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct SegmentTrials {
    trials: BTreeMap<u64, SegmentTrial>,
    /// Their keys, the oldest first.
    order: VecDeque<u64>,
}

#[derive(Debug, Deserialize, Serialize)]
struct SegmentTrial {
    good_responses: u8,
    history: ResultHistory,
}

impl MatchedRoutes {
    pub(super) fn remember(&mut self, path: u64, route: u64) {
        self.newer.insert(path, route);
        if self.newer.len() >= PATHS_MAX / 2 {
            mem::swap(&mut self.newer, &mut self.older);
            self.newer.clear();
        }
    }

    pub(super) fn recall(&mut self, path: u64) -> Option<u64> {
        let route = *self.newer.get(&path).or_else(|| self.older.get(&path))?;
        self.remember(path, route);
        Some(route)
    }

    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.newer.len() + self.older.len()
    }
}

impl SegmentTrials {
    /// Whether these segments are a route with this result.
    pub(super) fn passes(&self, key: u64, kind: ResultKind) -> bool {
        let earlier = self.trials.get(&key).map_or(0, |trial| trial.good_responses);
        earlier.saturating_add(kind.is_good().into()) >= GOOD_RESPONSES_MIN
    }

    pub(super) fn record(&mut self, key: u64, result: TimedResult) {
        let trial = self.trials.entry(key).or_insert_with(|| {
            self.order.push_back(key);
            SegmentTrial { good_responses: 0, history: ResultHistory::new(result.at) }
        });
        trial.good_responses = trial.good_responses.saturating_add(result.kind.is_good().into());
        trial.history.record(result);

        if self.order.len() > TRIALS_MAX
            && let Some(oldest) = self.order.pop_front()
        {
            self.trials.remove(&oldest);
        }
    }

    pub(super) fn take(&mut self, key: u64) -> Option<ResultHistory> {
        self.order.retain(|other| *other != key);
        self.trials.remove(&key).map(|trial| trial.history)
    }

    pub(super) fn histories(&mut self) -> impl Iterator<Item = &mut ResultHistory> {
        self.trials.values_mut().map(|trial| &mut trial.history)
    }
}
