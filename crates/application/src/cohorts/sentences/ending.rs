//! How a rollout or its guard has ended, whether the instances are back, and what to do next.

use super::words::{command, counted};
use crate::cohorts::returning::ReturnProgress;
use domain::{Actor, ChangeRequest, Ending, GuardState, Message};

pub(crate) fn ending(request: &ChangeRequest, returning: &ReturnProgress) -> String {
    if let Some(end) = request.end.as_ref().filter(|end| end.ending != Ending::Applied) {
        let stopped = if end.by == Actor::System { "stopped itself" } else { "was stopped" };
        return format!(
            "The rollout {stopped}{}. {}",
            in_brackets(&end.reason),
            after_stop(request, returning)
        );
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
        GuardState::Failed => {
            format!(
                "The guard could not undo the change{reason}. It is still in force, so write good documents yourself."
            )
        }
        GuardState::Passed | GuardState::Watching if reason.is_empty() => {
            "Every stage and the guard have passed, and the change is applied.".to_owned()
        }
        GuardState::Passed | GuardState::Watching => {
            format!("The change is applied, and its guard has ended early{reason}.")
        }
    }
}

/// Released command lines find the reason in this form, and leave it out where they have already printed it.
fn in_brackets(reason: &Message) -> String {
    if reason.is_empty() { String::new() } else { format!(" ({})", reason.as_str()) }
}

fn after_stop(request: &ChangeRequest, returning: &ReturnProgress) -> String {
    let remaining = remaining_trouble(request, returning);
    if !remaining.is_empty() {
        return remaining.join(" ");
    }

    let retry = command(request, "change retry");
    let is_by_guardian = request.end.as_ref().is_some_and(|end| end.by == Actor::System);
    let reached_nobody = request
        .rollout
        .as_ref()
        .is_some_and(|rollout| rollout.stages.iter().all(|stage| stage.expected == 0));
    if is_by_guardian && reached_nobody && !request.is_undone() {
        return format!(
            "No instance runs the change. Start an instance that reads it and use {retry}, or propose it with \
             --allow-untested."
        );
    }

    let state = if returning.is_partial {
        "No instance is known to run the change, but some may not have reported since this node started."
    } else if request.is_undone() {
        "All instances are back on the earlier configs."
    } else {
        "All instances are back on the stable configs."
    };
    format!("{state} Correct the change, or try it again with {retry}.")
}

fn remaining_trouble(request: &ChangeRequest, returning: &ReturnProgress) -> Vec<String> {
    let mut sentences = Vec::new();

    let running = counted(returning.still_running.len(), "still runs", "still run");
    if returning.paced > 1 {
        sentences.push(format!(
            "{running} the change. They restart a few at a time to keep their service available; {} restarts them \
             all at once.",
            command(request, "rollout abort --now")
        ));
    } else if !returning.still_running.is_empty() {
        sentences.push(format!(
            "{running} the change, and should be back in a moment; check that with {}.",
            command(request, "rollout show")
        ));
    }

    if returning.silent > 0 {
        let silent = counted(returning.silent, "has", "have");
        sentences.push(format!("{silent} not reported since running the change, and may need a restart."));
    }
    if returning.failing > 0 {
        let failing = counted(
            returning.failing,
            "no longer runs the change, but is",
            "no longer run the change, but are",
        );
        sentences.push(format!("{failing} still unhealthy."));
    }
    if returning.silent + returning.failing > 0 {
        sentences.push("See `guardian instance list`.".to_owned());
    }
    sentences
}
