//! Checks reads from environments that have a base: each document must follow from the history of the layers.

use super::client::LayerRead;
use super::history::{LayerHistory, Members};
use super::{ABSTRACT, KEYS, TREE};
use crate::document::digest;
use crate::plan::{joined, split};
use crate::watcher::{WatchRecord, Watcher};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Checks that no document ever violated its schema, and that every read had the right document.
pub fn check_layers(history: &LayerHistory, reads: &[LayerRead]) -> Vec<String> {
    let mut found = Vec::new();
    let mut broken = BTreeSet::new();
    for revision in history.revisions() {
        let concrete = TREE.into_iter().filter(|name| !ABSTRACT.contains(name));
        for (environment, key) in concrete.flat_map(|name| KEYS.map(|key| (name, key))) {
            let shown = history.shown(environment, key, revision);
            let violates = history.is_bound(environment, key, revision)
                && shown.as_ref().is_some_and(|document| !history.permits(document, revision));
            if !violates {
                broken.remove(&(environment, key));
            } else if broken.insert((environment, key)) {
                found.push(format!("revision {revision} left {environment}/{key} invalid: {shown:?}"));
            }
        }
    }
    for read in reads.iter().filter(|read| read.revision <= history.revision) {
        let LayerRead { environment, key, revision, content } = read;
        let expected = history.shown(environment, key, *revision).map(value);
        if *content != expected {
            let wrong =
                format!("{environment}/{key} at {revision} is {expected:?}, but was read as {content:?}");
            found.push(wrong);
        }
    }
    found
}

/// Checks the events of a watcher. Each event must have the document of its revision. Whenever the watcher has received
/// all events up to a revision, it must have the documents of that revision.
pub fn check_layer_watcher(watcher: &Watcher, history: &LayerHistory) -> Vec<String> {
    let environment = split(&watcher.prefix).0;
    let shown = |key: &str, revision: u64| {
        history.shown(environment, key, revision).map(|members| digest(&value(members)))
    };
    let mut known = BTreeMap::<String, Option<String>>::new();
    let mut found = Vec::new();
    let mut wrong = |at: usize, what: String| found.push(format!("{environment}, event {at}: {what}"));
    for (at, record) in watcher.records.iter().enumerate() {
        let complete = match record {
            WatchRecord::Opened { .. } => None,
            WatchRecord::Odd { why } => {
                wrong(at, why.clone());
                None
            }
            WatchRecord::Bookmark { revision } => Some(*revision),
            WatchRecord::Reset { revision, items } => {
                known = items.iter().map(|item| (item.key.clone(), item.digest.clone())).collect();
                Some(*revision)
            }
            WatchRecord::Change { changed, complete } => {
                let key = split(&changed.key).1;
                if changed.revision <= history.revision && changed.digest != shown(key, changed.revision) {
                    wrong(at, format!("the document is wrong for its revision: {changed:?}"));
                }
                known.insert(changed.key.clone(), changed.digest.clone());
                complete.then_some(changed.revision)
            }
        };
        let Some(revision) = complete.filter(|revision| *revision <= history.revision) else { continue };
        for key in KEYS {
            let received = known.get(&joined(environment, key)).cloned().flatten();
            if received != shown(key, revision) {
                wrong(at, format!("a change to {key} up to revision {revision} is missing"));
                // Each difference is reported once.
                known.insert(joined(environment, key), shown(key, revision));
            }
        }
    }
    found
}

fn value(members: Members) -> Value {
    Value::Object(members.into_iter().collect())
}

#[cfg(test)]
mod tests {
    use super::super::history::Layer;
    use super::super::layer_scene;
    use super::*;
    use serde_json::json;

    fn members(value: &Value) -> Members {
        let members = value.as_object().into_iter().flatten();
        members.map(|(name, value)| (name.clone(), value.clone())).collect()
    }

    /// The layer of `common` has the member `on` until revision 5. From revision 4, `prod` merges with that layer.
    fn history(prod: &Value) -> LayerHistory {
        let mut history = LayerHistory { revision: 9, ..LayerHistory::default() };
        for (at, name, base) in [(1, "common", None), (2, "prod", Some("common"))] {
            history.bases.insert(name.to_owned(), vec![(at, base.map(str::to_owned))]);
        }
        let mut layers = |environment: &str, versions| {
            history.layers.insert((environment.to_owned(), "k0".to_owned()), versions);
        };
        let common = [(3, json!({"on": 1})), (5, json!({"v": 2}))];
        layers("common", common.map(|(at, value)| (at, Some(Layer::Replace(members(&value))))).into());
        layers("prod", vec![(4, Some(Layer::Merge(members(prod))))]);
        history
    }

    fn read(revision: u64, content: Option<Value>) -> LayerRead {
        LayerRead { environment: "prod", key: "k0", revision, content }
    }

    #[test]
    fn a_document_without_the_required_member_is_found() {
        assert_eq!(check_layers(&history(&json!({"on": 3})), &[]), Vec::<String>::new());
        let found = check_layers(&history(&json!({"v": 3})), &[]);
        assert!(found.len() == 1 && found[0].starts_with("revision 5 left prod/k0 invalid"), "{found:?}");
    }

    #[test]
    fn a_document_that_a_new_schema_forbids_is_found() {
        let mut history = history(&json!({"on": 3, "extra": 1}));
        assert_eq!(check_layers(&history, &[]), Vec::<String>::new());
        history.forbids.insert(7, true);
        let found = check_layers(&history, &[]);
        assert!(found.len() == 1 && found[0].starts_with("revision 7 left prod/k0 invalid"), "{found:?}");
    }

    #[test]
    fn a_wrong_read_is_found() {
        let history = history(&json!({"on": null, "w": 3, "on2": 1}));
        let right =
            [read(2, None), read(3, Some(json!({"on": 1}))), read(4, Some(json!({"w": 3, "on2": 1})))];
        let found = check_layers(&history, &right);
        assert!(found.iter().all(|wrong| wrong.contains("invalid")), "{found:?}");
        let found = check_layers(&history, &[read(3, None)]);
        assert!(found.iter().any(|wrong| wrong.contains("was read as None")), "{found:?}");
    }

    #[test]
    fn a_missing_event_is_found() {
        let history = history(&json!({"on": 3}));
        let mut watcher = Watcher::new(0, &layer_scene(), "prod:");
        let put = |revision: u64, content: Value| {
            let data = json!({"key": "k0", "version": 0, "revision": revision, "content": content});
            format!("event: put\nid: {revision}\ndata: {data}\n\n")
        };
        watcher.opened("n1");
        watcher.hear("event: reset\nid: 2\ndata: {\"revision\": 2, \"items\": []}\n\n");
        watcher.hear(&put(3, json!({"on": 1})));
        watcher.hear(&put(4, json!({"on": 3})));
        assert_eq!(check_layer_watcher(&watcher, &history), Vec::<String>::new());
        watcher.hear("event: bookmark\nid: 6\ndata: {\"revision\": 6}\n\n");
        let found = check_layer_watcher(&watcher, &history);
        assert!(
            found.len() == 1 && found[0].contains("a change to k0 up to revision 6 is missing"),
            "{found:?}"
        );
    }
}
