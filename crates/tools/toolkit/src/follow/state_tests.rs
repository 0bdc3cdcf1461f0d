//! Tests of removed and retained configs.

use super::*;
use guardian_client::ConfigDeletion;
use guardian_client::api::Document;
use serde_json::json;

/// The config `key` with the revision as its document.
fn config(key: &str, revision: u64) -> WatchPut {
    let text = json!({"project": "p", "environment": "e", "key": key, "version": 1, "revision": revision,
        "schema": null, "message": "", "created_at": "", "updated_at": "", "updated_by": "", "content": null});
    let mut put: WatchPut = serde_json::from_str(&text.to_string()).expect("a config");
    put.content = Document::from_value(&revision).expect("a number");
    put
}

/// Applies batches such as `all +a +b @5`, then compares the configs with `expected`, where `(key)` stands for a
/// retained config. In a batch, `all` marks a snapshot. `+key` writes a config, `-key` deletes it, and `?key` reports
/// it as missing. `@5` sets the revision, `cluster=x` sets the cluster id, and `creation=2` sets the revision at which
/// the environment was created. The batch `accept` accepts the cluster.
fn check(protected: &[&str], batches: &[&str], expected: &str) {
    let protected: Vec<Pattern> = protected.iter().map(|text| Pattern::parse(text)).collect();
    let mut state = ReplicaState::default();
    for batch in batches {
        if *batch == "accept" {
            state.accept(&protected);
            continue;
        }
        let mut origin = ConfigOrigin { cluster_id: "c".to_owned(), environment_revision: 1 };
        let mut next = WatchRevision { revision: state.revision + 1, ..WatchRevision::default() };
        for word in batch.split(' ') {
            let deleted = |by: Option<&str>| {
                let by = by.map(str::to_owned);
                WatchUpdate::Deleted(ConfigDeletion {
                    key: word[1..].to_owned(),
                    revision: 9,
                    deleted_by: by,
                    deleted_at: None,
                })
            };
            match word.split_at(1) {
                ("+", key) => next.changes.push(WatchUpdate::Put(Box::new(config(key, 1)))),
                ("-", _) => next.changes.push(deleted(Some("ed"))),
                ("?", _) => next.changes.push(deleted(None)),
                ("@", revision) => next.revision = revision.parse().expect("a revision"),
                _ if word == "all" => next.whole = true,
                _ => match word.split_once('=').expect("a word of a batch") {
                    ("cluster", id) => id.clone_into(&mut origin.cluster_id),
                    (_, revision) => origin.environment_revision = revision.parse().expect("a revision"),
                },
            }
        }
        next.origin = Arc::new(origin);
        state = state.next(next, &protected);
    }
    let shown = state
        .configs
        .keys()
        .map(|key| if state.retained.contains_key(key) { format!("({key})") } else { key.clone() });
    assert_eq!(shown.collect::<Vec<_>>().join(" "), expected, "{batches:?}");
}

#[test]
fn deleted_and_missing_configs_are_removed() {
    check(&[], &["all +a +b +c +d", "-a", "?b", "all +d"], "d");
    check(&["x*"], &["all +a", "-a"], "");
}

#[test]
fn the_last_config_of_a_target_stays() {
    check(&["a", "x*"], &["all +a +x1 +x2", "-a -x1"], "(a) x2");
    check(&["a", "x*"], &["all +a +x1 +x2", "-x1 -x2", "all"], "(a) (x1) (x2)");
    // A retained config is removed once the target has another config. A write makes it a normal config again.
    check(&["x*"], &["all +x1", "-x1", "+x2"], "x2");
    check(&["x*"], &["all +x1", "-x1", "+x1"], "x1");
}

#[test]
fn configs_that_may_be_missing_by_mistake_are_retained() {
    check(&[], &["all +a +b", "all +a cluster=other"], "a (b)");
    check(&[], &["all +a +b", "?b creation=7"], "a (b)");
    check(&[], &["all +a +b @5", "all +a @4"], "a (b)");
    check(&[], &["all +a +b @5", "?b @20000000"], "a (b)");
    // The config is retained until it is written or deleted.
    check(&[], &["all +a +b", "all +a cluster=other", "all +a cluster=other"], "a (b)");
    check(&[], &["all +a +b", "all +a cluster=other", "-b cluster=other"], "a");
}

#[test]
fn the_missing_configs_of_an_accepted_cluster_count_as_deleted() {
    check(&[], &["all +a +b", "all +a cluster=other", "accept"], "a");
    check(&["b", "x*"], &["all +b +x1 +x2 @5", "?b ?x2 @20000000", "accept"], "(b) x1");
    // A later loss needs another acceptance.
    check(&[], &["all +a +b +c @5", "?c @20000000", "accept", "?b @40000000"], "a (b)");
}

#[test]
fn an_unchanged_config_stays_the_same_value() {
    let batch = || {
        let changes = vec![WatchUpdate::Put(Box::new(config("a", 1)))];
        WatchRevision { whole: true, changes, revision: 1, ..WatchRevision::default() }
    };
    let first = ReplicaState::default().next(batch(), &[]);
    assert!(Arc::ptr_eq(&first.configs["a"], &first.next(batch(), &[]).configs["a"]));
}
