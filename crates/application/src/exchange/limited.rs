//! The principals whose requests were refused at a limit. Each node counts its own refusals in memory, and tells the
//! other members the highest counts.

use domain::{Actor, Timestamp};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Maximum number of counts of one node.
const COUNTS_MAX: usize = 256;
/// Maximum number of counts in a message, and in a report.
const SHOWN_MAX: usize = 50;
/// A count is dropped this long after its last refusal.
const LIFETIME_MS: i64 = 60 * 60 * 1000;

/// The refusals of one principal at one limit.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct LimitedPrincipal {
    pub actor: Actor,
    pub limit: String,
    pub refused: u64,
    pub last_refused_at: Timestamp,
}

#[derive(Clone, Debug)]
pub struct LimitedReport {
    /// The highest count first.
    pub principals: Vec<LimitedPrincipal>,
    /// The number of members whose counts are missing or outdated.
    pub unreported_members: usize,
}

/// The counts of one node.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct RefusalCounts {
    /// Grows with each refusal.
    pub(super) edition: u64,
    counts: Vec<LimitedPrincipal>,
}

#[derive(Debug, Default)]
pub(super) struct LimitedTable {
    pub(super) own: RefusalCounts,
    /// By node id.
    pub(super) peers: BTreeMap<u64, RefusalCounts>,
}

impl LimitedPrincipal {
    fn is_recent(&self, now: Timestamp) -> bool {
        now.0.saturating_sub(self.last_refused_at.0) < LIFETIME_MS
    }
}

impl RefusalCounts {
    pub(super) fn count(&mut self, actor: &Actor, limit: &str, now: Timestamp) {
        self.edition += 1;
        self.counts.retain(|count| count.is_recent(now));
        if let Some(known) =
            self.counts.iter_mut().find(|count| count.actor == *actor && count.limit == limit)
        {
            known.refused += 1;
            known.last_refused_at = now;
            return;
        }

        if self.counts.len() >= COUNTS_MAX {
            // Half of the table is freed, so that new principals do not keep replacing each other.
            self.counts.sort_by_key(|count| Reverse(count.refused));
            self.counts.truncate(COUNTS_MAX / 2);
        }
        self.counts.push(LimitedPrincipal {
            actor: actor.clone(),
            limit: limit.to_owned(),
            refused: 1,
            last_refused_at: now,
        });
    }

    /// What the other members are told.
    pub(super) fn news(&self) -> Self {
        Self { edition: self.edition, counts: highest(self.counts.clone()) }
    }
}

impl LimitedTable {
    /// The highest sums over all nodes.
    pub(super) fn sums(&self, now: Timestamp) -> Vec<LimitedPrincipal> {
        let mut sums = BTreeMap::new();
        let all = self.peers.values().chain([&self.own]).flat_map(|node| &node.counts);
        for count in all.filter(|count| count.is_recent(now)) {
            let sum = sums
                .entry((&count.actor, &count.limit))
                .or_insert_with(|| LimitedPrincipal { refused: 0, ..count.clone() });
            sum.refused = sum.refused.saturating_add(count.refused);
            sum.last_refused_at = sum.last_refused_at.max(count.last_refused_at);
        }
        highest(sums.into_values().collect())
    }
}

fn highest(mut counts: Vec<LimitedPrincipal>) -> Vec<LimitedPrincipal> {
    counts.sort_by_key(|count| Reverse(count.refused));
    counts.truncate(SHOWN_MAX);
    counts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_high_count_outlasts_many_low_ones_but_not_a_quiet_hour() {
        let mut table = LimitedTable::default();
        for number in 0..1000 {
            table.own.count(&Actor::System, &number.to_string(), Timestamp(0));
            table.own.count(&Actor::System, "read", Timestamp(0));
        }
        assert!(table.own.counts.len() <= COUNTS_MAX);
        table.peers.insert(2, table.own.news());
        let sums = table.sums(Timestamp(1));
        assert_eq!((sums.len(), sums[0].refused), (SHOWN_MAX, 2000));
        table.own.count(&Actor::System, "read", Timestamp(LIFETIME_MS));
        let sums = table.sums(Timestamp(LIFETIME_MS));
        assert_eq!((sums.len(), sums[0].refused), (1, 1));
    }
}
