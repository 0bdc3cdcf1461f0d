//! The answer to a report: when to report again, on which routes, and whether the instance may restart. Any node gives
//! it without the leader.

use super::table::{FleetTable, locked};
use domain::{Actor, ChangeRequest, CohortTag, EnvironmentId, Revision, State, Timestamp};
use rollout_rules::{EnvironmentPace, InstanceReport, PacedChanges, RuleSet};
use std::time::Duration;

const USUAL_MS: i64 = 15_000;
/// The longest pause of a member of a cohort, and of an instance whose signals or measures a rollout compares.
const JUDGED_MS: i64 = 5_000;
const SHORTEST_MS: i64 = 250;
/// The rate at which all members together report while they wait for the end of a stage. A large stage lasts longer, so
/// without this limit its reports would grow faster than the fleet.
const WAITING_REPORTS_PER_SECOND: usize = 1_000;
/// The pause of an instance that waits for its turn to restart.
const TURN_MS: i64 = 1_000;
/// For this long, all reports of an environment get their turns from one look at its instances.
const TURNS_LIFETIME: Duration = Duration::from_millis(200);

/// What a node answers to a report.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ReportReply {
    /// When the instance should report again.
    pub report_after: Duration,
    /// `None` unless the report asks.
    pub may_restart: Option<bool>,
    /// The numbers of the routes that the next report should list.
    pub asked_routes: Vec<u32>,
    /// Whether it should list all its routes, with their counts.
    pub asks_all_routes: bool,
}

impl ReportReply {
    /// The pause of an instance that nothing waits for.
    pub const USUAL_PAUSE: Duration = Duration::from_millis(USUAL_MS.unsigned_abs());
}

impl FleetTable {
    pub(super) fn reply(
        &self,
        state: &State,
        environment: &EnvironmentId,
        credential: &Actor,
        report: &InstanceReport,
        time: Timestamp,
    ) -> ReportReply {
        let tag = || CohortTag::of_instance(&environment.name, credential, &report.identity.name);
        let may_restart = report.vitals.restart_for.map(|revision| {
            !RuleSet::general().paces_returns()
                || self.has_turn(state, environment, tag(), report, revision, time)
        });

        let guards = state
            .guards_of(&environment.project)
            .filter(|request| request.environments.contains(&environment.name))
            .filter(|request| request.is_watched() || has_just_started(report));
        let reads_change =
            |request: &&ChangeRequest| request.changed_layers().any(|layer| report.reads.covers(&layer.key));
        let judging: Vec<_> = state.rollouts_in(environment).chain(guards).filter(reads_change).collect();
        let pauses = judging.iter().filter_map(|request| pause_ms(request, report, time));
        let pause = pauses.chain((may_restart == Some(false)).then_some(TURN_MS)).min().unwrap_or(USUAL_MS);

        let report_after = Duration::from_millis(pause.unsigned_abs());
        let mut reply =
            ReportReply { report_after, may_restart, asked_routes: Vec::new(), asks_all_routes: false };
        if report.vitals.routes.is_none() {
            return reply;
        }

        let asked = &mut locked(&self.rows).asked;
        reply.asked_routes = asked.numbers(environment, report, self.now());
        if judging.iter().any(|request| request.plan.as_ref().is_some_and(|plan| plan.judges_signals())) {
            let tag = tag();
            let mut rollouts = judging.iter().filter_map(|request| request.rollout.as_ref());
            let is_switched_back = rollouts.any(|rollout| rollout.is_switched_back(tag));
            reply.asks_all_routes =
                asked.samples(environment, (tag, credential), report, is_switched_back, self.now());
        }
        reply
    }

    fn has_turn(
        &self,
        state: &State,
        environment: &EnvironmentId,
        tag: CohortTag,
        report: &InstanceReport,
        revision: Revision,
        time: Timestamp,
    ) -> bool {
        if state.revision() < revision {
            // This node has not seen the cause yet. It can be an abort or an undo only if there is something to stop.
            let mut stoppable = state.rollouts_in(environment).chain(state.guards_of(&environment.project));
            if stoppable.next().is_some() {
                return false;
            }
        }

        let changes = PacedChanges::of(state, environment, time);
        if !changes.recalled.iter().any(|change| change.is_run_by(report)) {
            return true;
        }

        let now = self.now();
        let mut turns = locked(&self.turns);
        turns.retain(|id, known| {
            now.since(known.at) < TURNS_LIFETIME && (id != environment || known.revision >= revision)
        });
        let known = turns.entry(environment.clone()).or_insert_with(|| {
            let instances = self.histories(state, environment);
            let waiting = EnvironmentPace::new(&instances, &changes, RuleSet::general(), now, time).waiting;
            super::table::ReturnTurns { at: now, revision: state.revision(), waiting }
        });
        !known.waiting.contains(&tag)
    }
}

/// A guard that waits for a start is about to judge such a process, and must not lose its first seconds.
fn has_just_started(report: &InstanceReport) -> bool {
    report.vitals.measures.as_ref().is_some_and(|measures| measures.uptime_ms < USUAL_MS.unsigned_abs())
}

/// The pause that one rollout or guard asks for. Only the leader knows the end of a bake, so a member reports at the
/// earliest time at which it can end, and then at growing intervals.
fn pause_ms(request: &ChangeRequest, report: &InstanceReport, now: Timestamp) -> Option<i64> {
    let plan = request.plan.as_ref()?;
    let rollout = request.rollout.as_ref()?;

    let has_measures = report.vitals.measures.is_some();
    let is_compared = plan.judges_signals() && (has_measures || !report.vitals.signals.is_empty());
    let usual = if is_compared { JUDGED_MS } else { USUAL_MS };
    if let Some(guard) = request.guard() {
        let left = guard.ends_at.0.saturating_sub(now.0);
        return Some(left.saturating_abs().saturating_add(SHORTEST_MS).min(usual));
    }

    let present = rollout.stages.iter().zip(&plan.stages).next_back();
    let Some((begun, stage)) = present.filter(|_| report.changes.contains_key(&request.id.number)) else {
        return Some(usual);
    };
    let bake = i64::from(stage.bake_seconds) * 1000;
    let proven = report.vitals.proven_ms.get(&request.id.number).and_then(|ms| i64::try_from(*ms).ok());
    let elapsed = now.0.saturating_sub(begun.at.0).max(0);
    let left = bake - elapsed.min(proven.unwrap_or(i64::MAX));
    let members = rollout.cohort.as_ref().map_or(0, |cohort| cohort.members.len());
    Some(member_pause_ms(left, bake, members))
}

/// The pause of a member with `left` milliseconds until the end of its own bake.
fn member_pause_ms(left: i64, bake: i64, members: usize) -> i64 {
    let spread = i64::try_from(members * 1000 / WAITING_REPORTS_PER_SECOND).unwrap_or(JUDGED_MS);
    let pause = if left > 0 { left } else { (-left / 4).max(bake / 30).max(spread) };
    pause.clamp(SHORTEST_MS, JUDGED_MS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_members_of_a_large_cohort_wait_longer_after_their_bake() {
        let pauses = |left| [10, 2_000, 30_000].map(|members| member_pause_ms(left, 3_000, members));
        assert_eq!(pauses(0), [SHORTEST_MS, 2_000, JUDGED_MS]);
        assert_eq!(pauses(400), [400; 3], "each reports at the end of its own bake");
    }
}
