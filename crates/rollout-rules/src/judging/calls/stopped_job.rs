//! A job that no longer runs has no calls to compare. The reports show its last run and its earlier pace, so this rule
//! needs no memory.

use super::excluded::is_ignored;
use crate::judging::group_facts::GroupFacts;
use crate::judging::group_verdict::RuleFinding;
use crate::judging::measures::confirmation_time;
use crate::observations::RouteReport;
use crate::survey::ClassifiedInstance;
use crate::thresholds::calls::{HOLD_TIME_MAX, MISSED_RUNS_MIN, ROUTE_PAST_CALLS_MIN};
use crate::thresholds::instances::OVERDUE;
use crate::thresholds::measures::STUCK_AFTER_MIN_MS;
use crate::time::SteadyTime;
use crate::verdict::{AbortReason, Obstacle, StoppedJob};
use domain::{Measure, RouteId};
use std::collections::BTreeMap;
use std::time::Duration;

/// How the instances that used to run one job stand now.
#[derive(Default)]
struct JobWitnesses {
    cohort: usize,
    /// The last runs of those in the cohort on which it has stopped.
    last_runs: Vec<SteadyTime>,
    control: usize,
    continuing: usize,
}

/// Rule `stopped_job`: a regular job that has missed ten runs on most of the cohort, and goes on in most of the control, holds
/// the stage. It aborts the rollout two minutes after its last run.
pub(crate) fn stopped_job(facts: &GroupFacts<'_>, bake_end: Option<SteadyTime>) -> RuleFinding {
    let GroupFacts { group, moment, .. } = facts;
    let applies =
        moment.plan.judges_signals() && moment.judges(Measure::Traffic) && moment.rules.judges_jobs();
    if !applies || group.has_several_services || moment.is_cohort_open() {
        return RuleFinding::NOTHING;
    }

    let mut jobs = BTreeMap::<&RouteId, JobWitnesses>::new();
    for instance in group.instances.iter().filter(|instance| instance.silent_for() < OVERDUE) {
        let items = instance.report().vitals.routes.iter().flat_map(|routes| routes.fullest_items());
        for item in items.filter(|item| item.route.name.is_job() && item.route.variant.is_none()) {
            jobs.entry(&item.route).or_default().add(item, instance);
        }
    }

    let stopped = jobs.into_iter().filter(|(route, job)| {
        2 * job.last_runs.len() > job.cohort && 2 * job.continuing > job.control && !is_ignored(route, facts)
    });
    let with_time = stopped.filter_map(|(route, job)| Some((job.last_runs.into_iter().max()?, route)));
    let Some((last_run, route)) = with_time.min() else { return RuleFinding::NOTHING };

    let job = StoppedJob { group: group.name.clone(), route: route.name.clone() };
    let abort_time = last_run + confirmation_time(moment);
    let is_held = bake_end.is_none_or(|end| moment.now < end + HOLD_TIME_MAX);
    RuleFinding::of_harm(
        (abort_time <= moment.now).then(|| AbortReason::StoppedJob(job.clone())),
        is_held.then_some(Obstacle::StoppedJob(job)),
        Some(abort_time),
    )
}

impl JobWitnesses {
    fn add(&mut self, item: &RouteReport, instance: &ClassifiedInstance) {
        let past = item.earlier_calls();
        if past.total < ROUTE_PAST_CALLS_MIN {
            return;
        }
        let interval_ms = past.elapsed_ms.saturating_sub(item.last_call_ms).max(1) as f64 / past.total as f64;
        let is_overdue = |time: Duration| {
            time.as_millis() as f64 >= (MISSED_RUNS_MIN * interval_ms).max(STUCK_AFTER_MIN_MS as f64)
        };
        let idle = Duration::from_millis(item.last_call_ms);

        // An instance that restarts still counts, or the stage could pass in that moment.
        if !instance.is_in_cohort() && instance.is_healthy_by_itself() {
            self.control += 1;
            self.continuing += usize::from(!is_overdue(2 * idle));
        } else if instance.is_in_cohort() && instance.is_judged {
            // A job that had paused before the change is not regular, and a worker with a long job takes no other.
            let last_run = instance.process().last_report - idle;
            let had_paused =
                instance.membership.admitted.is_some_and(|at| is_overdue(2 * at.since(last_run)));
            let open_ms = instance.history.work.as_ref().map_or(0, |work| work.total().work.oldest_open_ms);

            self.cohort += 1;
            if is_overdue(idle) && !had_paused && open_ms.saturating_mul(2) < item.last_call_ms {
                self.last_runs.push(last_run);
            }
        }
    }
}
