//! A change request as a whole page, for a reviewer or for a person on call.

use super::status::{actor_name, request_status};
use crate::hints::HintOptions;
use crate::output::plan::{plan_facts, reader_lines, unstaged_lines};
use crate::output::rollout::RolloutView;
use crate::output::{ago, effect_diff, inert, span};
use guardian_client::api::{ChangeRequestBody, CommentBody, EffectBody};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// As [`inert`], but keeps the lines, and puts a prefix before each.
fn inert_lines(text: &str, prefix: &str) -> String {
    text.lines().map(|line| format!("{prefix}{}", inert(line))).collect::<Vec<_>>().join("\n")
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
    let diff = effect_diff(effect).unwrap_or_else(|| missing.to_owned());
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
