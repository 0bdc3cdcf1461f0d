//! Change requests and the demands of policies as text for users.

use super::amount::named;
use super::plan::{plan_facts, reader_lines, stages_text, unstaged_lines};
use super::rollout::{RolloutView, stage_text};
use super::{ago, inert, parse_time, span};
use crate::hints::HintOptions;
use guardian_client::api::{
    ChangeRequestBody, CommentBody, EffectBody, GuardBody, ImpactBody, PolicyDemandBody,
};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// As [`inert`], but keeps the lines, and puts a prefix before each.
fn inert_lines(text: &str, prefix: &str) -> String {
    text.lines().map(|line| format!("{prefix}{}", inert(line))).collect::<Vec<_>>().join("\n")
}

/// The name of an actor, or its id if the caller may not see the name.
pub fn actor_name(names: &BTreeMap<String, String>, actor: &str) -> String {
    inert(names.get(actor).map_or(actor, String::as_str))
}

fn approvals(count: u32) -> String {
    format!("{count} approval{}", if count == 1 { "" } else { "s" })
}

/// What a policy demands of a change, in sentences.
fn demands(policy: &PolicyDemandBody, is_automatic: bool) -> Vec<String> {
    let name = &policy.environment;
    let required = policy.approvals_required;
    let approvals =
        (required > 0).then(|| format!("{name} is protected: the change needs {}.", approvals(required)));
    let freeze = policy.freeze.as_ref();
    let freeze =
        freeze.map(|freeze| format!("{name} is frozen until {}: {}", freeze.until, inert(&freeze.reason)));
    let plan = policy.min_plan.as_ref().map(|plan| {
        let stages = stages_text(plan);
        if is_automatic {
            format!("{name} is protected: the change would be rolled out, with at least the stages {stages}.")
        } else {
            format!("{name} is protected: changes to documents need a rollout, at least {stages}.")
        }
    });
    plan.into_iter().chain(approvals).chain(freeze).collect()
}

/// What a change reaches and needs; empty if it concerns no instance, contract or policy.
pub fn impact_lines(impact: &ImpactBody) -> Vec<String> {
    let is_automatic = impact.automatic && impact.approvals_needed == 0;
    let mut lines: Vec<String> =
        impact.policies.iter().flat_map(|policy| demands(policy, is_automatic)).collect();
    if !lines.is_empty() && impact.environments.len() > 1 {
        lines.insert(0, format!("The change reaches {}.", impact.environments.join(", ")));
    }
    reader_lines(impact).into_iter().chain(lines).collect()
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
        ("passed", _) if reason.starts_with(": ended early") => format!(", and its guard{}", &reason[1..]),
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

/// A comment with its author.
pub fn comment_text(names: &BTreeMap<String, String>, comment: &CommentBody) -> String {
    let author = actor_name(names, &comment.created_by);
    let when = ago(&comment.created_at);
    format!("{author}, {when}:\n{}", inert_lines(&comment.text, "  > "))
}

/// All that a reviewer needs: the facts, the checks, the diffs and the discussion.
pub fn request_page(request: &ChangeRequestBody, link: &str, hints: &HintOptions) -> String {
    let name = |actor: &str| actor_name(&request.names, actor);
    let approvers: Vec<String> =
        request.approvals.iter().map(|approval| name(&approval.created_by)).collect();
    let listed = request.impact.policies.iter().filter_map(|policy| {
        let names: Vec<String> =
            policy.approvers.as_ref()?.iter().map(|id| name(&format!("user:{id}"))).collect();
        Some(format!("{} for {}", names.join(", "), policy.environment))
    });
    let starts_when_ready =
        request.state == "open" && request.starts_by_itself && request.not_before.is_none();
    let ended = request.ends.iter().flat_map(|ends| &ends.values).map(crate::temporary::value_name);

    let mut facts = vec![
        ("Message", inert(&request.message)),
        ("Author", format!("{}, {}", name(&request.created_by), ago(&request.created_at))),
        ("Assistant", request.assistant.as_ref().map_or_default(|assistant| inert(&assistant.name))),
        ("Reaches", request.impact.environments.join(", ")),
        ("Approvers", listed.collect::<Vec<_>>().join("; ")),
        ("Approved", approvers.join(", ")),
        ("Starts", if starts_when_ready { "by itself, once it is ready".to_owned() } else { String::new() }),
        ("Lasts", request.for_seconds.map_or_default(span)),
        ("Ends", ended.collect::<Vec<_>>().join(", ")),
        (
            "Expires",
            if request.state == "open" && request.ends.is_none() {
                request.expires_at.clone()
            } else {
                String::new()
            },
        ),
        ("Replaces", request.replaces.map_or_default(|id| id.to_string())),
    ];
    facts.extend(request.plan.iter().flat_map(plan_facts));
    facts.push(("Waives", inert(&request.waive.join(", "))));
    facts.extend([("Digest", request.digest.clone()), ("Link", link.to_owned())]);
    let mut page = page_head(request, &facts, RolloutView::of(request, hints).map(RolloutView::block));

    // Writing to a `String` cannot fail.
    for (at, check) in request.checks.iter().flatten().enumerate() {
        let gap = if at == 0 { "\n" } else { "" };
        let mark = if check.passed { "yes" } else { "NO" };
        let _ = write!(page, "{gap}\n{mark:<3}  {:<9}  {}", check.name, inert(&check.detail));
    }
    for (at, warning) in request.impact.warnings.iter().enumerate() {
        let gap = if at == 0 { "\n" } else { "" };
        let _ = write!(page, "{gap}\nwarning: {}", inert(warning));
    }

    let effects = request.effects.as_deref().unwrap_or_default();
    let (copies, others): (Vec<_>, Vec<_>) = effects.iter().partition(|effect| is_copy(effect, effects));
    for effect in others {
        let _ = write!(page, "\n\n{}", effect_text(effect));
    }
    for (at, flag) in copies.iter().enumerate() {
        let gap = if at == 0 { "\n" } else { "" };
        let _ =
            write!(page, "{gap}\nupdate config {}: only its copies of the segments above", inert(&flag.name));
    }

    for comment in request.comments.iter().flatten() {
        let _ = write!(page, "\n\n{}", comment_text(&request.names, comment));
    }
    page
}

/// What a person on call needs: why a rollout waits or has stopped, and the evidence that does not pass.
pub fn rollout_page(request: &ChangeRequestBody, targets: &str, link: &str, hints: &HintOptions) -> String {
    let Some(view) = RolloutView::of(request, hints) else { return request_page(request, link, hints) };
    let author = actor_name(&request.names, &request.created_by);
    let facts = [
        ("Changes", inert(targets)),
        ("Message", inert(&request.message)),
        ("Author", format!("{author}, {}", ago(&request.created_at))),
        ("Link", link.to_owned()),
    ];
    page_head(request, &facts, Some(view.folded_block()))
}

/// The status, the facts that have a value, and the progress or else the readers.
fn page_head(request: &ChangeRequestBody, facts: &[(&str, String)], progress: Option<Vec<String>>) -> String {
    let mut lines = vec![format!("Change request {} {}.", request.id, request_status(request))];
    let known = facts.iter().filter(|(_, value)| !value.is_empty());
    lines.extend(known.map(|(label, value)| format!("{label:<9} {value}")));

    let progress = match progress {
        Some(block) => {
            block.into_iter().chain(request.impact.readers.iter().flat_map(unstaged_lines)).collect()
        }
        None => reader_lines(&request.impact),
    };
    if !progress.is_empty() {
        lines.push(String::new());
        lines.extend(progress);
    }
    lines.join("\n")
}

/// Whether a flag only gets new copies of segments whose own diffs are among the effects.
fn is_copy(effect: &EffectBody, effects: &[EffectBody]) -> bool {
    let Some((before, after)) = effect.before.as_ref().zip(effect.after.as_ref()) else { return false };
    let segments = flag_rules::refreshed_segments(before.as_str(), after.as_str());
    let is_shown = |segment: &String| {
        let is_it = |other: &&EffectBody| other.name.splitn(3, '/').nth(2) == Some(segment);
        effects.iter().filter(is_it).any(|other| other.kind == "config" && other.text.is_some())
    };
    effect.unbound != Some(true) && !segments.is_empty() && segments.iter().all(is_shown)
}

fn effect_text(effect: &EffectBody) -> String {
    let EffectBody { action, kind, name, .. } = effect;
    let unbound = if effect.unbound == Some(true) { " (loses its schema)" } else { "" };
    let missing = if kind == "config" || kind == "schema" { "(no diff is available)" } else { "" };
    let diff = super::effect_diff(effect).unwrap_or_else(|| missing.to_owned());
    format!("{action} {} {}{unbound}\n{diff}", kind.replace('_', " "), inert(name)).trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_users_cannot_control_the_terminal() {
        assert_eq!(inert("größe\n\u{1b}[2J\r\u{9b}\u{202e}"), r"größe \u{1b}[2J\u{d}\u{9b}\u{202e}");
        assert_eq!(inert_lines("fine\nDigest  00", "> "), "> fine\n> Digest  00");
    }
}
