//! Lets the instances of a service share one copy of their labels, keys and credential. A survey reads these for every
//! instance, and would otherwise spend much of its time waiting for memory.

use domain::{Actor, EnvironmentId, KeyFilter, Labels};
use rollout_rules::InstanceReport;
use std::collections::VecDeque;
use std::sync::Arc;

/// The instances of a service mostly start together, so a few recent values are enough.
const RECENT_MAX: usize = 16;

#[derive(Debug, Default)]
pub(super) struct CommonParts {
    labels: VecDeque<Arc<Labels>>,
    reads: VecDeque<Arc<KeyFilter>>,
    environments: VecDeque<EnvironmentId>,
    credentials: VecDeque<Actor>,
}

impl CommonParts {
    /// `earlier` is the last report of the same instance.
    pub(super) fn share_report(&mut self, report: &mut InstanceReport, earlier: Option<&InstanceReport>) {
        share(&mut report.identity.labels, earlier.map(|earlier| &earlier.identity.labels), &mut self.labels);
        share(&mut report.reads, earlier.map(|earlier| &earlier.reads), &mut self.reads);
    }

    pub(super) fn share_names(&mut self, environment: &mut EnvironmentId, credential: &mut Actor) {
        share(environment, None, &mut self.environments);
        share(credential, None, &mut self.credentials);
    }
}

/// Replaces `value` by an equal one that is already in memory, or else remembers it.
fn share<T: Clone + Eq>(value: &mut T, earlier: Option<&T>, recent: &mut VecDeque<T>) {
    if let Some(equal) = earlier.into_iter().chain(recent.iter()).find(|known| **known == *value) {
        value.clone_from(equal);
    } else {
        recent.truncate(RECENT_MAX - 1);
        recent.push_front(value.clone());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_are_shared_and_few_are_remembered() {
        let mut recent = VecDeque::new();
        let mut shared = |number: usize, earlier: Option<&Arc<usize>>| {
            let mut value = Arc::new(number);
            share(&mut value, earlier, &mut recent);
            assert_eq!(*value, number);
            value
        };
        let first = shared(0, None);
        assert!(Arc::ptr_eq(&shared(0, None), &first));

        for number in 1..=RECENT_MAX {
            shared(number, Some(&first));
        }
        assert_eq!(Arc::strong_count(&first), 1, "it is no longer recent");
        assert!(Arc::ptr_eq(&shared(0, Some(&first)), &first));
    }
}
