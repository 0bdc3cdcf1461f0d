//! Begins the bake again after unusual ends, and aborts a rollout in which they keep coming. Single crashes abort it in
//! the judgement of the stage, which counts them over all service groups.

use super::bake::BakeMemory;
use super::group_facts::GroupFacts;
use super::group_verdict::{GroupVerdict, RuleFinding};
use crate::thresholds::restarts::{EXTRA_REPLACEMENTS, REPLACEMENTS_PER_PLACE};
use crate::verdict::AbortReason;

/// `replacements` are those of this stage that had an unusual reason.
pub(super) fn judge(facts: &GroupFacts<'_>, bake: &mut BakeMemory, replacements: u32) -> RuleFinding {
    let GroupFacts { moment, unusual, .. } = facts;
    let can_compare = facts.is_in_stage && facts.takes_only_a_part();
    let begins_again = !moment.is_guard() && bake.begin_again_after_ends(facts, can_compare);

    let failure = if unusual.shutdowns.is_restart_loop {
        Some(AbortReason::RestartLoop(unusual.instances()))
    } else if begins_again && bake.is_repeated_too_often(moment) {
        Some(AbortReason::RepeatedBakes(unusual.instances()))
    } else {
        too_many_replacements(facts, replacements)
    };
    RuleFinding::of(failure.map_or(GroupVerdict::Passed, GroupVerdict::Failed))
}

/// Rule `too_many_replacements`: a stage that needs n instances may replace 2n + 3 of them for unusual reasons. This
/// bounds how far a change that ends its processes can walk through a service. `choosing/group_wave.rs` counts them.
fn too_many_replacements(facts: &GroupFacts<'_>, replacements: u32) -> Option<AbortReason> {
    let allowed = REPLACEMENTS_PER_PLACE * facts.places.share + EXTRA_REPLACEMENTS;
    (replacements as usize > allowed)
        .then(|| AbortReason::TooManyReplacements { group: facts.group.name.clone(), replacements })
}
