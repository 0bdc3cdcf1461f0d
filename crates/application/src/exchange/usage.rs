//! The requests that this node has admitted under rate limits, kept for a moment so that the other members can count
//! them too.

use rollout_rules::SteadyTime;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// Usage that a peer has not pulled within this time is dropped: the limits then hold for each node.
const USAGE_LIFETIME: Duration = Duration::from_secs(3);
/// Maximum number of buckets in one batch, and about the maximum in one message.
const BUCKETS_MAX: usize = 16 * 1024;

/// One rate limit of one principal. All nodes must use the same numbers for it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct UsageBucket {
    pub class: u8,
    pub principal: u64,
}

#[derive(Debug)]
struct UsageBatch {
    number: u64,
    closed: SteadyTime,
    requests: BTreeMap<UsageBucket, u32>,
}

#[derive(Debug, Default)]
pub(super) struct UsageLog {
    /// The requests since the last batch, and the time of the first one.
    open: (BTreeMap<UsageBucket, u32>, SteadyTime),
    batches: VecDeque<UsageBatch>,
    /// The number of the last batch.
    closed: u64,
    /// The number of the last batch that peers should learn at once. It may be the open one.
    pub(super) urgent: u64,
}

impl UsageLog {
    /// Counts one request. Returns whether it makes the open batch urgent.
    pub(super) fn count(
        &mut self,
        bucket: UsageBucket,
        urgent_at: u32,
        now: impl Fn() -> SteadyTime,
    ) -> bool {
        let (open, since) = &mut self.open;
        if open.is_empty() {
            *since = now();
        }
        if open.len() >= BUCKETS_MAX && !open.contains_key(&bucket) {
            return false;
        }
        let requests = open.entry(bucket).or_default();
        *requests = requests.saturating_add(1);
        let turns_urgent = *requests >= urgent_at && self.urgent <= self.closed;
        if turns_urgent {
            self.urgent = self.closed + 1;
        }
        turns_urgent
    }

    pub(super) fn has_news(&self, after: u64) -> bool {
        self.closed > after || !self.open.0.is_empty()
    }

    /// The requests after the batch `after`, and the number of the last batch that they include.
    pub(super) fn read(&mut self, after: u64, now: SteadyTime) -> (Vec<(UsageBucket, u32)>, u64) {
        let (requests, since) = std::mem::take(&mut self.open);
        if !requests.is_empty() {
            self.closed += 1;
            if now.since(since) < USAGE_LIFETIME {
                self.batches.push_back(UsageBatch { number: self.closed, closed: now, requests });
            }
        }
        self.batches.retain(|batch| now.since(batch.closed) < USAGE_LIFETIME);

        let mut usage = Vec::new();
        for batch in self.batches.iter().filter(|batch| batch.number > after) {
            if usage.len() >= BUCKETS_MAX {
                return (usage, batch.number - 1);
            }
            usage.extend(batch.requests.iter().map(|(bucket, requests)| (*bucket, *requests)));
        }
        (usage, self.closed)
    }
}
