//! The waves of the rollouts in one environment. They are told from the reports, because a wave of a rollout with
//! several environments may admit nobody in this one.

use super::requests::{EnvironmentRequests, candidates_of};
use domain::ChangeRequest;
use rollout_rules::InstanceHistory;
use std::collections::BTreeMap;

/// By change request: the largest number of instances that have had its candidate at once.
#[derive(Default)]
pub(super) struct RolloutWaves(BTreeMap<u64, usize>);

impl RolloutWaves {
    /// The rollouts that have reached more instances than ever before. A replaced member is no wave.
    pub(super) fn follow<'a>(
        &mut self,
        instances: &[InstanceHistory],
        requests: EnvironmentRequests<'a>,
    ) -> Vec<&'a ChangeRequest> {
        let earlier = std::mem::take(&mut self.0);
        let mut grown = Vec::new();
        for request in requests.state.rollouts_in(requests.environment) {
            let number = request.id.number;
            let has_candidate = |instance: &&InstanceHistory| {
                !instance.latest.has_left && candidates_of(instance.report()).any(|held| held == number)
            };
            let reached = instances.iter().filter(has_candidate).count();
            let known = earlier.get(&number).copied().unwrap_or_default();

            self.0.insert(number, reached.max(known));
            if reached > known {
                grown.push(request);
            }
        }
        grown
    }
}
