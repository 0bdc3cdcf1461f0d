//! What a stage waits for, and what a person can do about it.

use super::calls::{intent_option, located, stopped};
use super::measure::harm;
use super::route::ignore_option;
use super::words::{command, counted, instances, listed};
use domain::CheckName;
use rollout_rules::{CHECK_FAILURES_MAX, CheckObstacle, EmptyCohort, Obstacle, RolloutMoment, StageWait};

/// Follows "waits for".
pub(super) fn awaited(wait: &StageWait) -> String {
    let text = match &wait.obstacle {
        Obstacle::UnheardNode(names) => {
            instances(names, "to report again, whose node the leader does not hear")
        }
        Obstacle::Outage => {
            "lost instances to return; instances outside the cohort are silent too".to_owned()
        }
        Obstacle::OverdueReports(names) => instances(names, "to report again"),
        Obstacle::WorseCalls(calls)
        | Obstacle::SharedErrors(calls)
        | Obstacle::SharedFailure(calls)
        | Obstacle::UnexplainedCalls(calls) => format!("more calls to compare: {}", located(calls)),
        Obstacle::SwitchedBack { calls, instances } => {
            let switched = counted(*instances, "runs", "run");
            format!("a switch back, in which {switched} the earlier configs: {}", located(calls))
        }
        Obstacle::GivenAgain { group } => {
            format!("group {group} to run the change for a minute after its switch back")
        }
        Obstacle::StoppedJob(job) => format!("a job to run again: {}", stopped(job)),
        Obstacle::WorseMeasure { group, measure } => {
            format!("the cohort of group {group} to recover, where {}", harm(*measure))
        }
        Obstacle::AwaitingWork { group } => {
            format!("the cohort of group {group} to finish some work with the change")
        }
        Obstacle::UnexplainedExits(names) => {
            format!("the fleet to settle, because {}", instances(names, "shut down with the change"))
        }
        Obstacle::MostFailed { failed, cohort_size } => {
            format!("most of the cohort to run the change; {failed} of {cohort_size} failed")
        }
        Obstacle::NotApplied(awaited) => instances(&awaited.names, "to report the change as applied"),
        Obstacle::NoHealthReport(awaited) => {
            instances(&awaited.names, "to report good health after the bake")
        }
        Obstacle::NoWholeBake { group } => {
            format!(
                "half of the cohort in group {group} to run the change for a whole bake without a restart"
            )
        }
        Obstacle::TooFewEvents { group, wanted, counted } => {
            format!("{wanted} events in group {group}, which has counted {counted}")
        }
        Obstacle::NoSignals => {
            "events, because the plan has min_events, but no instance counts any".to_owned()
        }
        Obstacle::BusyInstances => {
            "instances that are busy with another change, or whose node the leader does not hear".to_owned()
        }
        Obstacle::NoHealthyInstance => "an instance that is healthy and ready to take the change".to_owned(),
        Obstacle::FailingVictims(names) => {
            instances(names, "to recover from an earlier change of these keys")
        }
        Obstacle::EmptyCohort(cause) => awaited_instance(cause),
        Obstacle::Check(name, obstacle) => awaited_result(name, obstacle),
    };

    if wait.has_other_groups { format!("{text}, and for other groups") } else { text }
}

/// Whole sentences.
pub(super) fn advice(obstacle: &Obstacle, moment: &RolloutMoment<'_>) -> String {
    let stop = command(moment.request, "change undo");
    let unless_intended = |option: String| {
        format!(
            "If that goes on, Guardian takes the change back by itself; {stop} does so now. If it is intended, propose \
             the change again with {option}."
        )
    };

    match obstacle {
        Obstacle::UnheardNode(_) | Obstacle::EmptyCohort(EmptyCohort::NodesUnheard) => {
            "See `guardian cluster status`.".to_owned()
        }
        Obstacle::Outage => "This looks like an outage, so check their hosts and their network.".to_owned(),
        Obstacle::OverdueReports(_) => {
            "This may be a crash, which can stop the change within seconds.".to_owned()
        }
        Obstacle::WorseCalls(calls) => unless_intended(intent_option(calls)),
        Obstacle::StoppedJob(job) => unless_intended(ignore_option(&job.route)),
        Obstacle::SwitchedBack { .. } => format!(
            "If only those instances recover, Guardian takes the change back by itself; {stop} does so now. If all \
             recover, they get the change again."
        ),
        Obstacle::GivenAgain { .. } => {
            "The trouble has ended. If it returns now, Guardian takes the change back by itself.".to_owned()
        }
        Obstacle::SharedErrors(_) => {
            "The stable instances have more errors too, so look for an outage of something that they share."
                .to_owned()
        }
        Obstacle::SharedFailure(_) => format!(
            "The stable instances began to fail too when the cohort took the change. If that goes on, Guardian takes \
             the change back by itself; {stop} does so now."
        ),
        Obstacle::UnexplainedCalls(_) => format!(
            "No instance runs without the change, so this may be an outage of something that they share. If it \
             goes on, Guardian takes the change back by itself; {stop} does so now."
        ),
        Obstacle::WorseMeasure { measure, .. } => unless_intended(format!("--ignore {}", measure.name())),
        Obstacle::AwaitingWork { .. } => {
            "If too little comes, the stage passes, and its measures are shown as untested.".to_owned()
        }
        Obstacle::UnexplainedExits(_) => {
            "After a scale-in or a deploy, the rollout goes on by itself. Otherwise look at their logs."
                .to_owned()
        }
        Obstacle::MostFailed { .. } => format!("Read their reasons, and stop the change with {stop}."),
        Obstacle::NotApplied(_) | Obstacle::NoHealthReport(_) => {
            "If this lasts, look at the application's logs.".to_owned()
        }
        Obstacle::NoWholeBake { .. } => "Find out why its instances restart.".to_owned(),
        Obstacle::TooFewEvents { .. } => "Send traffic to its instances in the cohort.".to_owned(),
        Obstacle::NoSignals => "Send traffic, or make the instances report signals.".to_owned(),
        Obstacle::BusyInstances | Obstacle::NoHealthyInstance => {
            "If this lasts, see `guardian instance list`.".to_owned()
        }
        Obstacle::FailingVictims(_) => {
            "Until then, the last healthy instance does not get the change. A restart may end their failures."
                .to_owned()
        }
        Obstacle::EmptyCohort(EmptyCohort::OnlyUnhealthy) => "Start or restart one.".to_owned(),
        Obstacle::EmptyCohort(EmptyCohort::NoneSelected) => {
            format!("Start one, or use {stop} and correct the plan.")
        }
        Obstacle::EmptyCohort(EmptyCohort::NoReaders(_)) => format!(
            "Start one, or use {stop} and propose the change with --allow-untested, which a policy's minimum plan \
             must allow too."
        ),
        Obstacle::Check(_, CheckObstacle::Failing | CheckObstacle::FailsOften { .. }) => format!(
            "After {CHECK_FAILURES_MAX} failures in a row, Guardian takes the change back by itself; {stop} does so now."
        ),
        Obstacle::Check(_, CheckObstacle::NoResult | CheckObstacle::NoData(_)) => {
            "If this lasts, look at the query and its server.".to_owned()
        }
    }
}

fn awaited_instance(cause: &EmptyCohort) -> String {
    let because = |clause: &str| format!("an instance: the cohort is empty, because {clause}");
    match cause {
        EmptyCohort::OnlyUnhealthy => {
            "an unhealthy instance to take the change, because no healthy one reads it".to_owned()
        }
        EmptyCohort::NoneSelected => {
            because("none with the labels of the stage reports and reads a changed key")
        }
        EmptyCohort::NoReaders(keys) => because(&format!("none reports and reads {}", listed(keys))),
        EmptyCohort::NodesUnheard => {
            "all nodes, because only then is it certain that no instance reads the change".to_owned()
        }
    }
}

fn awaited_result(name: &CheckName, obstacle: &CheckObstacle) -> String {
    match obstacle {
        CheckObstacle::NoResult => format!("a result of check {name}"),
        CheckObstacle::Failing => format!("check {name} to pass"),
        CheckObstacle::FailsOften { failed, total } => {
            format!("check {name} to fail less than a third of the time; it failed {failed} of {total} times")
        }
        CheckObstacle::NoData(cause) => format!("data from check {name}: {cause}"),
    }
}
