//! Repeats recorded requests, and compares the responses with those of the released program.
//!
//! A response may have new fields. Every recorded field must have its recorded value, except as `may_differ`,
//! `RENAMED` and `migrated.rs` say.

use crate::archive::Exchange;
use crate::migrated::{correct_watchers, drop_warnings, migrate_projects, restart_rollouts};
use crate::node::UpgradedNode;
use serde_json::{Value, json};

/// Maximum number of differences that a failure shows for one response.
const SHOWN_MAX: usize = 3;

/// Members of list items that have lost their old name: the end of the list's path, the old name, and the present one.
const RENAMED: [(&str, &str, &str); 8] = [
    ("/api/v1/audit", "at", "created_at"),
    ("/api/v1/groups", "label", "display_name"),
    ("/api/v1/invitations", "invited_by", "created_by"),
    ("/api/v1/organisations", "label", "display_name"),
    ("/members", "given_at", "created_at"),
    ("/members", "given_by", "created_by"),
    ("/sessions", "present", "current"),
    ("/sessions", "used_at", "last_used_at"),
];

/// Panics with all responses that differ.
pub async fn check_responses<'a>(
    node: &UpgradedNode,
    exchanges: impl Iterator<Item = &'a Exchange>,
    when: &str,
) {
    let client = node.admin();
    let format_version = node.archive.manifest.format_version;
    let mut compared = 0;
    let mut found = Vec::new();
    for exchange in exchanges {
        // The only recorded route that has a new name.
        let path = exchange.path.replace("/groups/on-call/people", "/groups/on-call/members");
        let mut call =
            client.anonymous().call(exchange.method.parse().expect("a method"), &path).undocumented();
        for (name, value) in &exchange.headers {
            call = call.header(name, value);
        }
        if let Some(body) = &exchange.body {
            call = call.text("application/json", body.as_str());
        }
        let answer = call.send().await;
        let differences =
            differences(exchange, format_version, answer.status, answer.text()).into_iter().take(SHOWN_MAX);
        found.extend(differences.map(|difference| format!("{}: {difference}", answer.request)));
        compared += 1;
    }
    assert!(compared >= 100, "only {compared} responses are recorded");
    assert!(found.is_empty(), "{when}, responses differ from the recorded ones:\n{}", found.join("\n"));
}

fn differences(recorded: &Exchange, format_version: u64, status: u16, text: &str) -> Vec<String> {
    // A document is compared as text, because parsing rounds its numbers.
    let is_document = recorded.path.ends_with("/content");
    if status != recorded.status || (is_document && text != recorded.response) {
        return vec![format!("{status} {text}, was {} {:.200}", recorded.status, recorded.response)];
    }
    // An export has several values.
    let values = |text: &str| -> Value {
        let all = serde_json::Deserializer::from_str(text).into_iter::<Value>();
        let all = all.map(|value| value.expect("JSON"));
        all.map(|value| if status < 400 { value } else { value["code"].clone() }).collect()
    };
    let mut expected = values(&recorded.response);
    let mut found = Vec::new();
    if format_version == 1 {
        migrate_projects(&mut expected);
    }
    if let (3, Some(response)) = (format_version, expected.get_mut(0)) {
        restart_rollouts(&recorded.path, response);
    }
    expected.get_mut(0).into_iter().for_each(drop_warnings);
    correct_watchers(&mut expected);
    rename_members(&recorded.path, &mut expected);
    compare("", &expected, &values(text), &mut found);
    found
}

/// Gives the members in `RENAMED` their present names, so that their values are still compared.
fn rename_members(path: &str, recorded: &mut Value) {
    let route = path.split_once('?').map_or(path, |(route, _)| route);
    let Some(Value::Array(items)) = recorded.pointer_mut("/0/items") else { return };
    for item in items.iter_mut().filter_map(Value::as_object_mut) {
        for (_, old, new) in RENAMED.iter().filter(|(end, ..)| route.ends_with(end)) {
            if let Some(value) = item.remove(*old) {
                item.entry(*new).or_insert(value);
            }
        }
    }
}

fn compare(pointer: &str, old: &Value, new: &Value, found: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(members), Value::Object(_)) => {
            for (name, value) in members {
                let pointer = format!("{pointer}/{name}");
                match new.get(name) {
                    Some(now) if may_differ(&pointer, old, value, now) => {}
                    Some(now) => compare(&pointer, value, now, found),
                    None => found.push(format!("{pointer} is missing")),
                }
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (at, (old, new)) in old.iter().zip(new).enumerate() {
                compare(&format!("{pointer}/{at}"), old, new, found);
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            found.push(format!("{pointer} has {} items, had {}", new.len(), old.len()));
        }
        _ if old == new => {}
        _ => found.push(format!("{pointer} is {new}, was {old}")),
    }
}

/// Whether a field of the recorded object `parent` may change from `old` to `new`.
fn may_differ(pointer: &str, parent: &Value, old: &Value, new: &Value) -> bool {
    match (pointer.rsplit('/').next(), old, new) {
        // The revision of the whole cluster.
        _ if pointer == "/0/export/revision" => new.as_u64() >= old.as_u64(),
        // Opaque. The request for the next page shows that the recorded token works.
        (Some("next_page_token"), Value::String(old), Value::String(new)) => old.is_empty() == new.is_empty(),
        // Built-in roles gain the permissions of new format versions.
        (Some("permissions"), Value::Array(old), Value::Array(new)) => {
            matches!(parent["role"].as_str(), Some("viewer" | "editor"))
                && old.iter().all(|item| new.contains(item))
        }
        _ => false,
    }
}

#[test]
fn only_new_fields_are_no_difference() {
    let recorded = json!({ "items": [{ "a": 1, "b": null }], "permissions": ["read"] });
    for (new, expected) in [
        (json!({ "items": [{ "a": 1, "b": null, "c": 2 }], "permissions": ["read"] }), None),
        (
            json!({ "items": [{ "a": 2, "b": null }], "permissions": ["read"] }),
            Some("/items/0/a is 2, was 1"),
        ),
        (json!({ "items": [{ "a": 1 }], "permissions": ["read"] }), Some("/items/0/b is missing")),
        (json!({ "items": [], "permissions": ["read"] }), Some("/items has 0 items, had 1")),
        (
            json!({ "items": [{ "a": 1, "b": null }], "permissions": ["read", "write"] }),
            Some("/permissions has 2 items, had 1"),
        ),
    ] {
        let mut found = Vec::new();
        compare("", &recorded, &new, &mut found);
        assert_eq!(found, Vec::from_iter(expected), "{new}");
    }
}
