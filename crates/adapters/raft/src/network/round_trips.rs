//! How far away the members are, as the leader's heartbeats measure it. Only speed depends on these figures.

use crate::type_config::NodeId;
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// The shortest of this many round trips is a member's distance. The longer ones include the waits of a busy machine.
const SAMPLES: usize = 64;

#[derive(Debug, Default)]
pub(super) struct RoundTrips(Mutex<BTreeMap<NodeId, VecDeque<Duration>>>);

impl RoundTrips {
    pub(super) fn record(&self, member: NodeId, took: Duration) {
        let mut members = self.members();
        let samples = members.entry(member).or_default();
        if samples.len() == SAMPLES {
            samples.pop_front();
        }
        samples.push_back(took);
    }

    /// The time until a majority of the voters has answered `leader`. `None` if too few of them were measured.
    pub(super) fn to_majority(
        &self,
        leader: NodeId,
        voters: impl Iterator<Item = NodeId>,
    ) -> Option<Duration> {
        let members = self.members();
        let distance = |voter| {
            if voter == leader { Some(Duration::ZERO) } else { members.get(&voter)?.iter().min().copied() }
        };
        let distances: Vec<Option<Duration>> = voters.map(distance).collect();
        let mut measured: Vec<Duration> = distances.iter().flatten().copied().collect();
        measured.sort_unstable();
        measured.get(distances.len() / 2).copied()
    }

    /// Forgets all nodes that are not in `members`.
    pub(super) fn retain(&self, members: &BTreeSet<NodeId>) {
        self.members().retain(|id, _| members.contains(id));
    }

    fn members(&self) -> MutexGuard<'_, BTreeMap<NodeId, VecDeque<Duration>>> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_distance_is_the_shortest_recent_round_trip_of_the_voter_that_completes_a_majority() {
        let ms = Duration::from_millis;
        let round_trips = RoundTrips::default();
        assert_eq!(round_trips.to_majority(1, 1..=3), None);
        for (member, took) in [(2, 9), (2, 1), (3, 40), (4, 30), (9, 0)] {
            round_trips.record(member, ms(took));
        }
        assert_eq!(round_trips.to_majority(1, 1..=1), Some(Duration::ZERO));
        assert_eq!(round_trips.to_majority(1, 1..=3), Some(ms(1)), "the learner 9 does not count");
        assert_eq!(round_trips.to_majority(1, 1..=5), Some(ms(30)));
        for _ in 0..SAMPLES {
            round_trips.record(2, ms(20));
        }
        assert_eq!(round_trips.to_majority(1, 1..=3), Some(ms(20)), "the member has moved");
    }
}
