//! How far a service group has come: from an incomplete cohort, through the bake, to the conditions for passing.

use super::bake::BakeMemory;
use super::group_facts::GroupFacts;
use super::group_verdict::{GroupVerdict, RuleFinding};
use super::passing::{judge_after_bake, reports_after_guard};

/// `events` are those of its signals in this stage.
pub(super) fn judge(facts: &GroupFacts<'_>, bake: &mut BakeMemory, events: Option<u64>) -> RuleFinding {
    if facts.moment.is_guard() {
        return RuleFinding::of(reports_after_guard(facts));
    }
    if !facts.is_in_stage || facts.is_untested() {
        return RuleFinding::of(GroupVerdict::Untested);
    }

    // A cohort that has lost the candidate as a whole bakes again.
    if facts.open_switch_back().is_some() && facts.testers.is_empty() {
        *bake = BakeMemory::new(facts.moment.now);
        return RuleFinding::of(GroupVerdict::Baking);
    }

    // The bake begins even while too many instances reject the change.
    let bake_end = bake.try_begin(facts);
    if facts.places.is_complete()
        && let Some(obstacle) = facts.failures.most_must_run(facts.testers.len())
    {
        return RuleFinding::of(GroupVerdict::Waiting(obstacle));
    }

    RuleFinding::of(match bake_end {
        Err(not_begun) => not_begun,
        Ok(end) if facts.moment.now < end => GroupVerdict::Baking,
        Ok(end) => judge_after_bake(facts, bake, end, events),
    })
}
