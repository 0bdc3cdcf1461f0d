//! Holds a service group that has shown its health, until its cohort has also done work.

use super::group_facts::GroupFacts;
use super::group_verdict::{GroupVerdict, RuleFinding};
use super::idle_cohort::IdleMemory;
use super::measures::MeasureMemory;
use domain::Measure;

pub(super) fn judge(facts: &GroupFacts<'_>, measures: &MeasureMemory, idle: &mut IdleMemory) -> RuleFinding {
    if facts.moment.is_guard() {
        return RuleFinding::NOTHING;
    }

    // A cohort keeps its places for as long as its work may still come.
    let awaited = measures.awaited_work(facts);
    if awaited.is_none() && measures.is_cohort_idle() && facts.moment.judges(Measure::Traffic) {
        idle.dismiss(facts);
    }

    let obstacle = awaited.or_else(|| measures.demanded_work(facts));
    RuleFinding::of(obstacle.map_or(GroupVerdict::Passed, GroupVerdict::Waiting))
}
