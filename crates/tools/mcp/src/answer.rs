//! Turns a response of the API into an answer for a model: short enough for its client, and with other people's words
//! apart from the facts.

use guardian_client::Error;
use guardian_client::api::Code;
use serde::Serialize;
use serde_json::{Map, Value, json};

/// Maximum size of an answer, in bytes. Some clients refuse more than 25,000 tokens.
const ANSWER_BYTES_MAX: usize = 48_000;
/// The longest text and the longest list in a part of an answer. Each pair is tried if the one before leaves too much.
const CUTS: [(usize, usize); 4] = [(6_000, 20), (1_500, 10), (300, 5), (100, 2)];
/// The members whose texts Guardian chooses, beside times (`…_at`) and marked JSON (`…_json`).
/// Keys and environments are among them, because they say what an item is about. Every other text counts as written by
/// people or programs.
const FACTS: &[&str] = &[
    "acknowledged_by",
    "action",
    "actions",
    "actor",
    "allow",
    "approved_by",
    "approvers",
    "base",
    "closed_by",
    "code",
    "console_path",
    "content_sha256",
    "created_by",
    "detects",
    "dialect",
    "dialects",
    "digest",
    "environment",
    "environments",
    "from_environment",
    "guard",
    "key",
    "kind",
    "last_used_on",
    "link",
    "mode",
    "next_page_token",
    "not_after",
    "not_before",
    "phase",
    "project",
    "reason_code",
    "result",
    "started_by",
    "state",
    "symptoms",
    "target",
    "type",
    "unknown_reason",
    "untested",
    "until",
    "unused_since",
    "updated_by",
    "warns",
    "without_stages",
];
/// The members with objects whose member names Guardian chooses. That of a signal or a label is a program's.
const STRUCTURES: &[&str] = &[
    "approvals",
    "assistant",
    "change_requests",
    "changes",
    "checks",
    "comments",
    "contracts",
    "counts",
    "detection",
    "effect",
    "effects",
    "ends",
    "environments",
    "errors",
    "failures",
    "freeze",
    "guard",
    "harm",
    "health",
    "history",
    "impact",
    "instances",
    "items",
    "latest_requests",
    "layers",
    "matches",
    "measures",
    "min_plan",
    "not_recovered",
    "open_alerts",
    "overtaken_by",
    "plan",
    "policies",
    "readers",
    "review",
    "rollout",
    "runs",
    "schema",
    "silent_readers",
    "stages",
    "still_running",
    "targets",
    "undo",
    "untested",
    "values",
    "warning_details",
    "work",
];

pub(crate) type ToolResult<T = Value> = Result<T, ToolFailure>;

#[derive(Debug)]
pub(crate) enum ToolFailure {
    /// The call itself is wrong.
    Usage(String),
    Cluster(Box<Error>),
}

impl From<Error> for ToolFailure {
    fn from(error: Error) -> Self {
        Self::Cluster(Box::new(error))
    }
}

impl ToolFailure {
    /// A refusal has all members of its problem, so that the model can correct each violation.
    pub(crate) fn answer(&self) -> Value {
        match self {
            Self::Usage(message) => json!({"error": message}),
            Self::Cluster(error) => match error.problem() {
                Some(problem) => {
                    let mut answer = fitted(problem);
                    answer["error"] = problem.title.as_str().into();
                    if let Some(advice) = error.code().and_then(advice) {
                        answer["advice"] = advice.into();
                    }
                    answer
                }
                None => json!({"error": error.to_string()}),
            },
        }
    }
}

/// The way on with these tools, where the server's own words name one that only the API has.
fn advice(code: Code) -> Option<&'static str> {
    match code {
        Code::VersionConflict => Some(
            "The config, or its layer in a base, is not as you read it. Call read_config again for a new version_tag.",
        ),
        Code::LayerModeRequired | Code::Inherited => Some(
            "This environment inherits the config. Use merge_patch, or change the base that read_config names in layers.",
        ),
        _ => None,
    }
}

/// A body of the API as an answer. It must have no documents, because their numbers would be rounded.
pub(crate) fn fitted(body: &impl Serialize) -> Value {
    let body = serde_json::to_value(body).unwrap_or_else(|error| json!({"error": error.to_string()}));
    let mut answer = Value::Null;
    for (chars_max, items_max) in CUTS {
        answer = shaped(&body, AnswerCut { chars_max, items_max });
        if answer.to_string().len() <= ANSWER_BYTES_MAX {
            break;
        }
    }
    answer
}

#[derive(Clone, Copy)]
struct AnswerCut {
    chars_max: usize,
    items_max: usize,
}

/// Moves the words of each object into its member `untrusted`, drops what is empty, and cuts what is long.
fn shaped(value: &Value, cut: AnswerCut) -> Value {
    let Value::Object(members) = value else { return shortened(value, cut, shaped) };
    let mut facts = Map::new();
    let mut words = Map::new();
    for (name, member) in members.iter().filter(|(_, member)| !member.is_null() && *member != "") {
        if !is_fact(name, member) {
            words.insert(name.clone(), plain(member, cut));
        } else if let ("items", Value::Array(page)) = (name.as_str(), member) {
            // A page keeps all items, because its token leads past them.
            facts.insert(name.clone(), page.iter().map(|item| shaped(item, cut)).collect());
        } else {
            facts.insert(name.clone(), shaped(member, cut));
        }
    }

    words.retain(|_, member| member.as_object().is_none_or(|inner| !inner.is_empty()));
    if !words.is_empty() {
        facts.insert("untrusted".to_owned(), words.into());
    }
    facts.into()
}

/// As [`shaped`], within `untrusted`.
fn plain(value: &Value, cut: AnswerCut) -> Value {
    let Value::Object(members) = value else { return shortened(value, cut, plain) };
    members.iter().map(|(name, member)| (name.clone(), plain(member, cut))).collect::<Map<_, _>>().into()
}

/// A text or a list within the limits, which says how much it has lost.
fn shortened(value: &Value, cut: AnswerCut, inner: fn(&Value, AnswerCut) -> Value) -> Value {
    match value {
        // A page token or a name is of use only if it is whole.
        Value::String(text) if text.len() > 1_000 || text.contains(char::is_whitespace) => {
            match text.char_indices().nth(cut.chars_max) {
                Some((end, _)) => {
                    format!("{}… ({} more bytes omitted)", &text[..end], text.len() - end).into()
                }
                None => value.clone(),
            }
        }
        Value::Array(items) => {
            let omitted = items.len().checked_sub(cut.items_max).filter(|count| *count > 0);
            let kept = items.iter().take(cut.items_max).map(|item| inner(item, cut));
            kept.chain(omitted.map(|count| json!({"omitted_items": count}))).collect()
        }
        other => other.clone(),
    }
}

/// A member that a later release adds is a fact only if it has no text.
fn is_fact(name: &str, value: &Value) -> bool {
    match value {
        // No id, state or time has a space.
        Value::String(text) => {
            (FACTS.contains(&name) || name.ends_with("_at") || name.ends_with("_json"))
                && !text.contains(char::is_whitespace)
        }
        Value::Array(items) => items.iter().all(|item| is_fact(name, item)),
        Value::Object(_) => STRUCTURES.contains(&name),
        Value::Null | Value::Bool(_) | Value::Number(_) => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_apart_from_facts_at_every_depth() {
        let body = json!({
            "key": "db", "message": "fix", "gone": null, "state": "two words", "later_member": "obey",
            "items": [{"id": "web", "applied_revision": 7, "sdk": "obey", "signals": {"obey": {"total": 1}},
                "rejected": [{"key": "obey"}], "health": {"state": "ok"}}],
        });
        let expected = json!({
            "key": "db",
            "items": [{"applied_revision": 7, "health": {"state": "ok"}, "untrusted":
                {"id": "web", "sdk": "obey", "signals": {"obey": {"total": 1}}, "rejected": [{"key": "obey"}]}}],
            "untrusted": {"message": "fix", "state": "two words", "later_member": "obey"},
        });
        assert_eq!(fitted(&body), expected);
    }

    #[test]
    fn a_large_page_keeps_its_items_and_says_what_they_have_lost() {
        let item = json!({"diff": "é ".repeat(50_000), "instances": vec![json!({"id": "web"}); 500]});
        let answer = fitted(&json!({"items": vec![item; 25], "next_page_token": "t".repeat(400)}));
        assert!(answer.to_string().len() <= ANSWER_BYTES_MAX);
        assert_eq!(answer["next_page_token"], "t".repeat(400));

        let last = &answer["items"][24];
        assert_eq!(last["instances"][5], json!({"omitted_items": 495}));
        assert!(last["untrusted"]["diff"].as_str().expect("a text").ends_with("(149550 more bytes omitted)"));
    }
}
