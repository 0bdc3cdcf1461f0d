//! Exchanges a cohort that has no work for instances that have.

use super::bake::BakeMemory;
use super::group_facts::GroupFacts;
use super::group_verdict::{GroupVerdict, RuleFinding};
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
        let applies = facts.moment.rules.exchanges_idle_cohort() && facts.moment.cohort().is_some();
        if !applies || !self.dismissed.is_empty() || facts.bake_time.is_zero() {
            return;
        }

        let workloads = Workloads::of(facts.group);
        let busy = facts.places.eligible.iter().filter(|peer| workloads.of_instance(peer) == Workload::Busy);
        let selected =
            facts.group.selected_by(facts.moment.stage()).filter(|instance| instance.is_in_cohort());
        let measured = selected.filter(|instance| instance.history.work.is_some());
        // A return by a restart would not keep to the pace.
        let idle = measured.filter(|instance| !instance.report().vitals.reloads_by_restart);
        self.dismissed = idle.take(busy.count()).map(ClassifiedInstance::tag).collect();
    }

    /// Notes when all dismissed instances have left the cohort. One that is admitted again then stays.
    pub(super) fn observe(&mut self, facts: &GroupFacts<'_>) {
        self.is_done = !self.dismissed.is_empty() && self.leaving(facts).is_empty();
    }

    /// While dismissed instances are in the cohort, it is incomplete. Their replacements get a bake of their own.
    pub(super) fn judge(&self, facts: &GroupFacts<'_>, bake: &mut BakeMemory) -> RuleFinding {
        if self.leaving(facts).is_empty() {
            return RuleFinding::NOTHING;
        }

        *bake = BakeMemory::new(facts.moment.now);
        RuleFinding::of(GroupVerdict::Admitting)
    }

    /// Those that the next wave must remove.
    pub(super) fn leaving<'a>(&self, facts: &GroupFacts<'a>) -> Vec<&'a ClassifiedInstance> {
        if self.is_done || self.dismissed.is_empty() {
            return Vec::new();
        }
        facts.group.in_cohort().filter(|instance| self.dismissed.contains(&instance.tag())).collect()
    }
}
