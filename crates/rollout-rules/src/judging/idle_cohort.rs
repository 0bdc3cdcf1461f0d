//! Exchanges a cohort that has no work for instances that have.

use super::group_facts::GroupFacts;
use crate::planted::RolloutFault;
use crate::survey::{ClassifiedInstance, Workload, Workloads};
use domain::CohortTag;
use std::collections::BTreeSet;

/// The instances that have lost their place in this stage for want of work.
#[derive(Debug, Default)]
pub(super) struct IdleMemory {
    dismissed: BTreeSet<CohortTag>,
    is_done: bool,
}

impl IdleMemory {
    /// Rule `idle_cohort`: a cohort without work proves nothing if its peers have work, so they take its places. That
    /// happens once in a stage, or a change that ends the traffic would follow it through the service.
    pub(super) fn dismiss(&mut self, facts: &GroupFacts<'_>) {
        if !self.dismissed.is_empty() || facts.bake_time.is_zero() || facts.moment.cohort().is_none() {
            return;
        }

        let workloads = Workloads::of(facts.group);
        let busy = facts.places.eligible.iter().filter(|peer| workloads.of_instance(peer) == Workload::Busy);
        let selected =
            facts.group.selected_by(facts.moment.stage()).filter(|instance| instance.is_in_cohort());
        let idle = selected
            .filter(|member| member.history.work.is_some() && !RolloutFault::IdleCohortKept.is_planted());
        // A return by a restart would not keep to the pace.
        let idle = idle.filter(|member| !member.report().vitals.reloads_by_restart);
        self.dismissed = idle.take(busy.count()).map(ClassifiedInstance::tag).collect();
    }

    /// Those that the next wave must remove. One that is admitted again stays.
    pub(super) fn leaving<'a>(&mut self, facts: &GroupFacts<'a>) -> Vec<&'a ClassifiedInstance> {
        if self.is_done || self.dismissed.is_empty() {
            return Vec::new();
        }

        let leaving: Vec<_> =
            facts.group.in_cohort().filter(|member| self.dismissed.contains(&member.tag())).collect();
        self.is_done = leaving.is_empty();
        leaving
    }
}
