//! The state of a change request in one sentence: how it has ended, or what it waits for.

use super::demands::approvals;
use crate::output::amount::named;
use crate::output::rollout::stage_text;
use crate::output::{inert, parse_time};
use guardian_client::api::{ChangeRequestBody, GuardBody};
use std::collections::BTreeMap;

/// The name of an actor, or its id if the caller may not see the name.
pub fn actor_name(names: &BTreeMap<String, String>, actor: &str) -> String {
    inert(names.get(actor).map_or(actor, String::as_str))
}

/// Whether the author of a request is an assistant.
pub fn needs_confirmation(request: &ChangeRequestBody) -> bool {
    request.assistant.as_ref().is_some_and(|assistant| assistant.actor == request.created_by)
}

/// How a request has ended, or what it waits for. The text can follow "It".
pub fn request_status(request: &ChangeRequestBody) -> String {
    if request.state == "rolling" {
        let is_paused = request.rollout.as_ref().is_some_and(|rollout| rollout.phase == "paused");
        return format!("is {} in {}", if is_paused { "paused" } else { "rolling out" }, stage_text(request));
    }
    if let Some(id) = request.confirmed_as {
        return format!("was confirmed as change request {id}");
    }
    if let Some(by) = &request.overtaken_by {
        let named =
            by.created_by.as_ref().map(|actor| by.detail.replace(actor, &actor_name(&request.names, actor)));
        return format!("is stale: {}", inert(named.as_ref().unwrap_or(&by.detail)));
    }

    if request.state != "open" {
        // The cluster ends most rollouts, and its name adds nothing to the reason.
        let is_named = |actor: &&String| request.rollout.is_none() || *actor != "system";
        let by = request.closed_by.as_ref().filter(|_| request.state != "expired").filter(is_named);
        let by = by.map_or_default(|actor| format!(" by {}", actor_name(&request.names, actor)));
        let reason = request.reason.as_deref().filter(|reason| !reason.is_empty());
        let reason = reason.map_or_default(|reason| format!(": {}", inert(reason.trim_end_matches('.'))));

        return match request.applied_revision {
            Some(revision) if request.rollout.as_ref().is_some_and(|rollout| rollout.skipped_bakes) => {
                let untested = "but nothing has tested it: no instance reads it";
                match request.guard.as_ref() {
                    Some(guard) if guard.state == "watching" => format!(
                        "was applied{by} at revision {revision}, {untested}, only clients without reports do. An alarm \
                         undoes it until {}",
                        guard.ends_at
                    ),
                    Some(guard) if !guard.untested => {
                        format!("was applied{by} at revision {revision}{}", guard_text(guard))
                    }
                    Some(_) | None => format!("was applied{by} at revision {revision}, {untested}"),
                }
            }
            Some(revision) => {
                let guard = request.guard.as_ref().map_or_default(guard_text);
                format!("was applied{by} at revision {revision}{guard}")
            }
            None if request.state == "expired" => format!("expired at {}", request.expires_at),
            None => format!("was {}{by}{reason}", request.state),
        };
    }

    if request.stale && !request.follows.is_empty() {
        return "is stale: a request before it cannot be applied, or what it changes was changed".to_owned();
    }
    if request.stale {
        return "is stale: what it changes was changed after it was proposed".to_owned();
    }
    if needs_confirmation(request) {
        return format!("is not live, and waits for a person: guardian change confirm {}", request.id);
    }

    let needed = request.impact.approvals_needed;
    let freezes = request.impact.policies.iter().filter_map(|policy| policy.freeze.as_ref());
    let parts = [
        (needed > 0).then(|| format!("needs {}", approvals(needed))),
        request.not_before.as_ref().map(|time| format!("is scheduled for {time}")),
        request.follows.last().map(|step| format!("follows change request {step}")),
        freezes.map(|freeze| &freeze.until).max().map(|until| format!("is held by a freeze until {until}")),
        match (request.waits_for, request.locked_by) {
            (Some(other), _) => Some(format!("waits in the queue for change request {other}")),
            (None, other) => other.map(|other| format!("is locked by the rollout of change request {other}")),
        },
    ];

    let parts: Vec<String> = parts.into_iter().flatten().collect();
    match (parts.is_empty(), request.starts_by_itself) {
        (true, true) => "is about to start".to_owned(),
        (true, false) => "is ready to be applied".to_owned(),
        (false, _) => parts.join(", and "),
    }
}

/// What has followed the last stage. The text continues "It was applied".
fn guard_text(guard: &GuardBody) -> String {
    let reason = guard.reason.as_ref().map(|reason| format!(": {}", inert(reason.trim_end_matches('.'))));
    let reason = reason.unwrap_or_default();
    match (guard.state.as_str(), guard.undone_revision) {
        (_, Some(revision)) => format!(", and undone at revision {revision}{reason}"),
        _ if guard.untested => format!(", but its guard could not test it{reason}"),
        ("watching", _)
            if parse_time(&guard.ends_at).is_some_and(|end| end < time::OffsetDateTime::now_utc()) =>
        {
            format!(", and its guard still watches, although its time ended at {}", guard.ends_at)
        }
        ("watching", _) => format!(", and its guard watches until {}", guard.ends_at),
        ("waiting", _) => {
            format!(
                ", but only a restart tests it. Its guard waits for {} until {}",
                awaited(guard),
                guard.ends_at
            )
        }
        ("failed", _) => format!(", and its guard could not undo it{reason}"),
        ("passed", _) if reason.is_empty() => ", and has passed its guard".to_owned(),
        // Only a guard that has ended early passes with a reason, which begins with those words.
        ("passed", _) => format!(", and its guard{}", &reason[1..]),
        _ => format!(", and its guard has ended{reason}"),
    }
}

/// Such as `the next start of checkout in prod`.
fn awaited(guard: &GuardBody) -> String {
    let services = guard.awaited.iter().map(|awaited| {
        inert(&format!("{} in {}", awaited.service.as_deref().unwrap_or("an instance"), awaited.environment))
    });
    format!("the next start of {}", named(services).unwrap_or_else(|| "an instance".to_owned()))
}
