//! What a service group must show to pass, once its bake or the guard is over. Each condition returns `None` if it is
//! met, and otherwise the verdict.

use super::bake::{BakeMemory, vacancy};
use super::group_facts::GroupFacts;
use super::group_verdict::GroupVerdict;
use crate::survey::{ClassifiedInstance, awaited};
use crate::thresholds::restarts::SCALE_IN_CERTAIN_AFTER;
use crate::thresholds::stages::{OLDER_CLIENT_REPORT_DELAY, REPORT_DELAY};
use crate::time::SteadyTime;
use crate::verdict::Obstacle;

pub(super) fn judge_after_bake(
    facts: &GroupFacts<'_>,
    bake: &BakeMemory,
    bake_end: SteadyTime,
    events: Option<u64>,
) -> GroupVerdict {
    if facts.testers.is_empty() {
        return vacancy(&facts.places);
    }

    health_after_bake(facts, bake_end)
        .or_else(|| recent_shutdown(facts, bake, bake_end))
        .or_else(|| whole_bake(facts, bake_end))
        .or_else(|| min_events(facts, events))
        .unwrap_or(GroupVerdict::Passed)
}

/// Rule `reports_after_guard`: a guard passes only on reports from after its end. That needs no timeout, because an
/// instance reports or is lost within a minute.
pub(super) fn reports_after_guard(facts: &GroupFacts<'_>) -> GroupVerdict {
    let guard_end = facts.moment.guard_end();
    if facts.testers.iter().all(|tester| tester.process().last_report >= guard_end) {
        GroupVerdict::Passed
    } else {
        GroupVerdict::Baking
    }
}

/// Rule `health_after_bake`: each instance has reported good health from after the end of the bake.
fn health_after_bake(facts: &GroupFacts<'_>, bake_end: SteadyTime) -> Option<GroupVerdict> {
    let has_reported = |tester: &ClassifiedInstance| {
        tester.healthy_until.is_some_and(|until| until >= bake_end || is_applying_enough(facts))
    };
    let mut missing: Vec<_> = facts.testers.iter().copied().filter(|tester| !has_reported(tester)).collect();

    // Where processes come and go all the time, one of them is always starting.
    if facts.unusual.has_constant_turnover && missing.len() < facts.testers.len() {
        missing.retain(|tester| {
            tester.process().began <= bake_end && tester.membership.admitted.is_none_or(|at| at <= bake_end)
        });
    }

    let is_on_time = |tester: &&ClassifiedInstance| {
        let reports_early = !tester.report().vitals.proven_ms.is_empty();
        facts.moment.now.since(bake_end)
            < if reports_early { REPORT_DELAY } else { OLDER_CLIENT_REPORT_DELAY }
    };
    if missing.is_empty() {
        None
    } else if !missing.iter().all(|tester| tester.is_ready_with_change()) {
        Some(GroupVerdict::Waiting(Obstacle::NotApplied(awaited(&missing))))
    } else if missing.iter().all(is_on_time) {
        Some(GroupVerdict::Baking)
    } else {
        Some(GroupVerdict::Waiting(Obstacle::NoHealthReport(awaited(&missing))))
    }
}

/// Rule `recent_shutdown`: after an unusual shutdown at the end of the bake, the stage waits to see whether a successor
/// starts. If one does, the bake begins again.
fn recent_shutdown(facts: &GroupFacts<'_>, bake: &BakeMemory, bake_end: SteadyTime) -> Option<GroupVerdict> {
    let wait = SCALE_IN_CERTAIN_AFTER.min(facts.bake_time);
    let mut shutdowns = facts.unusual.shutdowns.ends.iter();

    let is_undecided =
        shutdowns.any(|shutdown| shutdown.at < bake_end && facts.moment.now < shutdown.at + wait);
    (is_undecided && !bake.has_begun_again()).then_some(GroupVerdict::Baking)
}

/// Rule `whole_bake`: at least half of the cohort has run the candidate for a whole bake without a restart. Harm that
/// needs time would otherwise hide behind the usual restarts.
fn whole_bake(facts: &GroupFacts<'_>, bake_end: SteadyTime) -> Option<GroupVerdict> {
    let GroupFacts { moment, group, testers, .. } = facts;
    let has_baked = |instance: &ClassifiedInstance| {
        instance.runs().any(|(process, run)| {
            process.end.is_none_or(|end| end.at >= moment.stage_began)
                && run.and_then(|run| run.healthy_for).is_some_and(|time| time >= facts.whole_run)
        })
    };
    let baked = group.instances.iter().filter(|instance| instance.is_judged && has_baked(instance)).count();
    if 2 * baked >= testers.len() || is_applying_enough(facts) || !moment.rules.needs_whole_bake() {
        return None;
    }

    // The newest replacement gets one bake before the timeout begins, but replacements cannot put that off for ever.
    let last_admission =
        testers.iter().filter_map(|tester| tester.membership.admitted).max().unwrap_or(bake_end);
    let extended_end = last_admission.clamp(bake_end, bake_end + moment.timeout()) + facts.bake_time;
    Some(if moment.now < extended_end {
        GroupVerdict::Baking
    } else {
        GroupVerdict::Waiting(Obstacle::NoWholeBake { group: group.name.clone() })
    })
}

/// Rule `min_events`: in a service group with signals, the cohort has counted the plan's `min_events` in this stage.
fn min_events(facts: &GroupFacts<'_>, events: Option<u64>) -> Option<GroupVerdict> {
    let wanted = u64::from(facts.moment.plan.min_events?);
    let counted = events?;

    (counted < wanted).then(|| {
        GroupVerdict::Waiting(Obstacle::TooFewEvents { group: facts.group.name.clone(), wanted, counted })
    })
}

/// A stage without a bake asks only that the instances apply the change.
fn is_applying_enough(facts: &GroupFacts<'_>) -> bool {
    facts.bake_time.is_zero() || !facts.moment.rules.needs_reports_after_bake()
}
