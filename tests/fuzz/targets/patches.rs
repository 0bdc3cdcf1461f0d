//! Patches: the first line of the input is the document, the rest is the patch. The result must be a
//! document, and must agree with a simpler implementation of the RFC and with the computed difference.

use application::{Error, PATCH_OPERATIONS_MAX, Patch, RequestContext, Versions, compact, difference};
use domain::limits::DOCUMENT_BYTES_MAX;
use domain::{Actor, Content, RequestId, Version};
use exact_json::JsonChange;
use fuzz::Target;
use serde_json::Value;
use tokio::runtime::Runtime;

fn value(content: &Content) -> Value {
    serde_json::from_str(content.as_str()).expect("a document is JSON")
}

/// The algorithm of RFC 7396.
fn merged(target: Value, patch: &Value) -> Value {
    let Value::Object(changes) = patch else { return patch.clone() };
    let mut target = match target {
        Value::Object(members) => members,
        _ => serde_json::Map::new(),
    };
    for (name, change) in changes {
        if change.is_null() {
            target.remove(name);
        } else {
            let before = target.get(name).cloned().unwrap_or_default();
            target.insert(name.clone(), merged(before, change));
        }
    }
    Value::Object(target)
}

fn text(changes: &[JsonChange]) -> String {
    let one = |change: &JsonChange| {
        let value = change.value.as_ref().map_or_default(|value| format!(",\"value\":{value}"));
        format!("{{\"op\":\"{}\",\"path\":{}{value}}}", change.op, Value::from(change.path.as_str()))
    };
    format!("[{}]", changes.iter().map(one).collect::<Vec<_>>().join(","))
}

/// The document after the patch; `None` if the patch fails.
fn applied(runtime: &Runtime, patch: &Patch, document: &Content) -> Option<Content> {
    let ctx = RequestContext::new(Actor::System, RequestId::parse("fuzz").expect("an id"));
    match runtime.block_on(patch.apply(&ctx, document)) {
        Ok(after) => {
            let again = compact("content", after.as_str(), DOCUMENT_BYTES_MAX).expect("a document");
            assert_eq!(again, after, "{:?} is not compact", after.as_str());
            Some(after)
        }
        Err(Error::PatchFailed { operation, .. }) => {
            assert!(operation < PATCH_OPERATIONS_MAX);
            None
        }
        Err(Error::Document(_)) => None,
        Err(other) => panic!("{other:?}"),
    }
}

fn check_difference(runtime: &Runtime, from: &Content, to: &Content) {
    let versions = Versions {
        key: None,
        from: Version(1),
        from_content: Some(from.clone()),
        to: Version(2),
        to_content: Some(to.clone()),
    };
    let found = difference(&versions).expect("both are documents");
    assert!(found.patch.is_empty() || !found.text.is_empty(), "a difference without a text");
    assert!(value(from) == value(to) || !found.patch.is_empty(), "a difference is missing");
    assert!(from == to || !found.text.is_empty(), "a difference is missing");
    if found.patch.len() <= PATCH_OPERATIONS_MAX {
        let patch = Patch::operations(&text(&found.patch)).expect("a difference is a patch");
        let after = applied(runtime, &patch, from).expect("the difference applies");
        assert_eq!(value(&after), value(to), "the difference results in another document");
    }
}

fn check(runtime: &Runtime, bytes: &[u8]) {
    let input = String::from_utf8_lossy(bytes);
    let (document, patch) = input.split_once('\n').unwrap_or((&input, ""));
    let Ok(document) = compact("content", document, DOCUMENT_BYTES_MAX) else { return };
    if let Ok(merge) = Patch::merge(patch) {
        let Patch::Merge(patch) = &merge else { panic!("a merge patch") };
        if let Some(after) = applied(runtime, &merge, &document) {
            assert_eq!(value(&after), merged(value(&document), &value(patch)));
            check_difference(runtime, &document, &after);
        }
    }
    match Patch::operations(patch) {
        Ok(operations) => {
            if let Some(after) = applied(runtime, &operations, &document) {
                check_difference(runtime, &document, &after);
            }
        }
        Err(Error::Document(_) | Error::PatchInvalid { .. }) => {}
        Err(other) => panic!("{other:?}"),
    }
}

#[test]
fn patches() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
    Target::new("patches").rounds(10_000).check(|bytes| check(&runtime, bytes));
}
