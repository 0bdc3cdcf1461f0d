//! Holds a stage whose instances report to a node that the leader does not hear.

use super::group_facts::GroupFacts;
use super::group_verdict::{GroupVerdict, RuleFinding};
use crate::survey::names_of;
use crate::verdict::Obstacle;

/// Rule `unheard_node`: an instance that fell silent together with its node is neither lost nor known to be well.
pub(super) fn judge(facts: &GroupFacts<'_>) -> RuleFinding {
    let mut unheard: Vec<_> =
        facts.testers.iter().copied().filter(|tester| tester.history.is_node_unheard).collect();

    // The service group may look unhealthy only because its healthy instances are at that node.
    if facts.group.is_all_unhealthy && !facts.moment.is_cohort_open() {
        unheard.extend(facts.group.instances.iter().filter(|instance| instance.is_cut_off()));
    }

    if unheard.is_empty() {
        RuleFinding::NOTHING
    } else {
        RuleFinding::of(GroupVerdict::Suspicious(Obstacle::UnheardNode(names_of(&unheard))))
    }
}
