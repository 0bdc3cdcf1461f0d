//! How a rollout or its guard has ended, whether the instances are back, and what to do next.

use super::words::{command, counted, listed};
use crate::cohorts::returning::ReturnProgress;
use domain::{Actor, ChangeRequest, Ending, GuardState, Message, StopCode, UntestedRule};
use rollout_rules::NameSample;

pub(crate) fn ending(request: &ChangeRequest, returning: &ReturnProgress) -> String {
    if let Some(end) = request.end.as_ref().filter(|end| end.ending != Ending::Applied) {
        let stopped = if end.by == Actor::System { "stopped itself" } else { "was stopped" };
        return format!(
            "The rollout {stopped}{}. {}",
            in_brackets(&end.reason),
            after_stop(request, returning)
        );
    }

    if request.has_skipped_bakes() && request.guard().is_none() {
        return "No instance reads the change, so it was applied at once, and nothing has tested it."
            .to_owned();
    }
    if request.has_skipped_bakes() && request.untested_guard().is_some() {
        return "The change is applied. Only clients without reports read it, and no alarm has stopped it. Nothing else has \
                tested it."
            .to_owned();
    }
    if let Some(untested) = request.untested_guard() {
        return format!("The change is applied, but its guard is untested: {}.", untested.reason());
    }

    let Some(guard) = request.guard() else {
        return "Every stage has passed, and the change is applied.".to_owned();
    };
    let reason = in_brackets(&guard.reason);
    match guard.state {
        GuardState::Undone => {
            format!(
                "The change was applied, and undone during its guard{reason}. {}",
                after_stop(request, returning)
            )
        }
        GuardState::Failed if returning.is_rewritten => {
            format!("The guard could not undo the change{reason}. Its configs have been changed since.")
        }
        GuardState::Failed => {
            format!(
                "The guard could not undo the change{reason}. It is still in force, so take it back with {} if the earlier \
                 values are good, or write good documents yourself, with `guardian set KEY DOCUMENT`. A protected environment \
                 also needs --emergency.",
                command(request, "change undo")
            )
        }
        GuardState::Passed | GuardState::Watching | GuardState::Untested if reason.is_empty() => {
            "Every stage and the guard have passed, and the change is applied.".to_owned()
        }
        GuardState::Passed | GuardState::Watching | GuardState::Untested => {
            format!("The change is applied, but its guard did not watch for its whole time{reason}.")
        }
    }
}

/// The command line finds the reason in this form, and leaves it out where it has already printed it.
fn in_brackets(reason: &Message) -> String {
    if reason.is_empty() { String::new() } else { format!(" ({})", reason.as_str()) }
}

fn after_stop(request: &ChangeRequest, returning: &ReturnProgress) -> String {
    let remaining = remaining_trouble(request, returning);
    if !remaining.is_empty() {
        return remaining.join(" ");
    }

    let retry = command(request, "change retry");
    if lacked_instances(request) {
        return format!(
            "No instance runs the change. Start one that the plan selects and that reads the change, and use {retry}. \
             If nothing is meant to read it, propose it with --allow-untested."
        );
    }

    let state = if returning.is_partial {
        "No instance is known to run the change, but some may not have reported since this node started."
    } else if request.is_undone() {
        "All instances are back on the earlier configs."
    } else {
        "All instances are back on the stable configs."
    };
    // It takes a few reports to know whether they work again.
    let stop_code = request.rollout.as_ref().and_then(|rollout| rollout.findings.as_ref()?.stop_code);
    let caution = if stop_code == Some(StopCode::Hang) {
        format!(
            " That does not end work that already hangs; within a minute, {} names the instances to restart, if any.",
            command(request, "change show")
        )
    } else {
        String::new()
    };
    let findings = request.rollout.as_ref().and_then(|rollout| rollout.findings.as_ref());
    let names_route =
        findings.is_some_and(|found| found.groups.iter().any(|group| group.failed_route.is_some()));
    let options = if names_route { " and the options above" } else { "" };
    format!("{state}{caution} Correct the change, or try it again with {retry}{options}.")
}

/// Whether Guardian aborted the rollout because it found no instance for it.
fn lacked_instances(request: &ChangeRequest) -> bool {
    let Some(rollout) = &request.rollout else { return false };
    let is_by_guardian = request.end.as_ref().is_some_and(|end| end.by == Actor::System);
    let needs_instances =
        request.plan.as_ref().is_some_and(|plan| plan.untested != Some(UntestedRule::Allow));

    is_by_guardian && needs_instances && rollout.stages.iter().all(|stage| stage.expected == 0)
}

fn remaining_trouble(request: &ChangeRequest, returning: &ReturnProgress) -> Vec<String> {
    let mut sentences = Vec::new();

    let running = counted(returning.still_running.len(), "still runs", "still run");
    if returning.waiting > 0 {
        let waiting = counted(returning.waiting, "waits", "wait");
        sentences.push(format!(
            "{running} the change. To keep the service available, {waiting} to restart; {} restarts all at once.",
            command(request, "change abort --now")
        ));
    } else if !returning.still_running.is_empty() {
        sentences.push(format!(
            "{running} the change. Instances return by themselves; if that takes more than a minute, look at their logs."
        ));
    }

    if !returning.needs_restart.is_empty() {
        let names = NameSample::of(returning.needs_restart.iter().collect());
        let started = counted(
            names.count,
            "has started with the change, and keeps",
            "have started with the change, and keep",
        );
        sentences.push(format!("{started} it until the next start; restart {}.", listed(&names)));
    }
    if !returning.silent.is_empty() {
        let names = NameSample::of(returning.silent.iter().collect());
        let silent = counted(names.count, "has", "have");
        sentences
            .push(format!("{silent} not reported since running the change; check on {}.", listed(&names)));
    }
    if !returning.not_recovered.is_empty() {
        let names = NameSample::of(returning.not_recovered.iter().map(|instance| &instance.name).collect());
        let harmed =
            counted(names.count, "no longer runs the change, but has", "no longer run the change, but have");
        sentences.push(format!("{harmed} not recovered; if this lasts, restart {}.", listed(&names)));
    }
    if !returning.unready.is_empty() {
        let names = NameSample::of(returning.unready.iter().collect());
        let unready =
            counted(names.count, "no longer runs the change, but is", "no longer run the change, but are");
        sentences
            .push(format!("{unready} starting or unhealthy; if this lasts, check on {}.", listed(&names)));
    }
    sentences
}
