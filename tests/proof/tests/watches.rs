//! Events of watchers: a correct sequence is accepted, and each modification is detected.

use crate::run::run;
use proof::{Rule, Truth, Version, WatchRecord, WatchedVersion, Watcher, check_watcher};

fn changed_of(key: &str, version: &Version) -> WatchedVersion {
    WatchedVersion {
        key: key.to_owned(),
        version: version.version,
        revision: version.revision,
        schema: version.schema.clone(),
        digest: version.content.as_ref().map(|content| content.digest.clone()),
    }
}

/// The correct events of a watcher of `prefix`: the initial state, the later changes, a final bookmark.
fn story(truth: &Truth, prefix: &str) -> Watcher {
    let mut watcher = Watcher::new(1, &truth.scene, prefix);
    let mut all: Vec<WatchedVersion> = Vec::new();
    let is_watched = |key: &str| key.contains(':') == prefix.contains(':') && key.starts_with(prefix);
    for (key, versions) in truth.keys.iter().filter(|(key, _)| is_watched(key)) {
        all.extend(versions.iter().map(|version| changed_of(key, version)));
    }
    all.sort_by_key(|changed| changed.revision);
    let is_last = |at: usize| all.get(at + 1).is_none_or(|next| next.revision != all[at].revision);
    let first = (all.len() / 3..all.len()).find(|at| is_last(*at)).expect("a revision ends");
    let (before, after) = all.split_at(first + 1);
    let begin = before.last().expect("a first change").revision;
    let mut live: std::collections::BTreeMap<&str, &WatchedVersion> = std::collections::BTreeMap::new();
    for changed in before {
        live.insert(&changed.key, changed);
    }
    let items = live.into_values().filter(|changed| changed.digest.is_some()).cloned().collect();
    watcher.opened("n1");
    watcher.records.push(WatchRecord::Reset { revision: begin, items });
    let halfway = (after.len() / 2..after.len()).find(|n| is_last(first + n)).expect("a revision ends");
    for (n, changed) in after.iter().enumerate() {
        if n == halfway {
            let after = Some(after[n - 1].revision);
            watcher.records.push(WatchRecord::Opened { node: "n2".to_owned(), after });
        }
        let complete = is_last(first + 1 + n);
        watcher.records.push(WatchRecord::Change { changed: changed.clone(), complete });
    }
    watcher.records.push(WatchRecord::Bookmark { revision: truth.revision });
    watcher
}

/// Asserts that a modification of the correct sequence is detected.
fn found(spoil: impl Fn(&mut Vec<WatchRecord>)) {
    let truth = run(3, 100, None).truth;
    let mut watcher = story(&truth, "");
    spoil(&mut watcher.records);
    let violations = check_watcher(&watcher, &truth);
    assert!(!violations.is_empty(), "no violation was found");
    assert!(violations.iter().all(|violation| violation.rule == Rule::Watch), "{violations:?}");
}

/// The index of the first change after `from`.
fn change_after(records: &[WatchRecord], from: usize) -> usize {
    let is_change = |record: &WatchRecord| matches!(record, WatchRecord::Change { .. });
    records.iter().skip(from).position(is_change).expect("a later change") + from
}

#[test]
fn correct_events_are_accepted() {
    for seed in 0..6 {
        let truth = run(seed, 100, None).truth;
        for prefix in ["", "hot.", "many.", "other:"] {
            assert_eq!(check_watcher(&story(&truth, prefix), &truth), [], "seed {seed}, {prefix:?}");
        }
    }
}

#[test]
fn the_events_of_a_revision_may_be_repeated_after_a_reconnection() {
    let mut truth = run(3, 100, None).truth;
    // Two changes at one revision: a copy of a key's last change under another key.
    let (key, versions) = truth.keys.iter().find(|(_, versions)| versions.len() > 5).expect("a busy key");
    let twin = (format!("{key}.twin"), vec![Version { version: 1, ..versions[versions.len() - 1].clone() }]);
    let revision = twin.1[0].revision;
    let second = changed_of(&twin.0, &twin.1[0]);
    truth.keys.insert(twin.0, twin.1);
    let story = story(&truth, "");
    let is_twice = |record: &WatchRecord| match record {
        WatchRecord::Change { changed, .. } => changed.revision == revision,
        _ => false,
    };
    let at = story.records.iter().position(is_twice).expect("events of the revision");
    let spoilt = |spoil: &dyn Fn(&mut Vec<WatchRecord>)| {
        let mut watcher = story.clone();
        spoil(&mut watcher.records);
        check_watcher(&watcher, &truth)
    };
    assert_eq!(spoilt(&|_| {}), [], "the first change has no id");
    let again = |records: &mut Vec<WatchRecord>| {
        let first = records[at].clone();
        let before = match &records[at - 1] {
            WatchRecord::Change { changed, .. } => changed.revision,
            WatchRecord::Reset { revision, .. } => *revision,
            other => panic!("{other:?}"),
        };
        records.insert(at + 1, WatchRecord::Opened { node: "n3".to_owned(), after: Some(before) });
        records.insert(at + 2, first);
    };
    assert_eq!(spoilt(&again), [], "the first change is repeated after a reconnection");
    let cut = |records: &mut Vec<WatchRecord>| {
        records.retain(|record| !matches!(record, WatchRecord::Change { changed, .. } if *changed == second));
    };
    assert_ne!(spoilt(&cut), [], "the second change is missing");
    let both = |records: &mut Vec<WatchRecord>| {
        if let WatchRecord::Change { complete, .. } = &mut records[at] {
            *complete = true;
        }
    };
    assert_ne!(spoilt(&both), [], "both changes complete the revision");
}

#[test]
fn a_missing_change_is_detected() {
    found(|records| {
        let at = change_after(records, 5);
        records.remove(at);
    });
}

#[test]
fn a_missing_last_change_is_detected() {
    found(|records| {
        records.remove(records.len() - 2);
    });
}

#[test]
fn a_duplicate_change_is_detected() {
    found(|records| {
        let at = change_after(records, 5);
        records.insert(at, records[at].clone());
    });
}

#[test]
fn a_change_repeated_without_need_is_detected() {
    found(|records| {
        let at = records
            .iter()
            .skip(1)
            .position(|record| matches!(record, WatchRecord::Opened { .. }))
            .expect("a break")
            + 1;
        records.insert(at + 1, records[at - 1].clone());
    });
}

#[test]
fn changes_out_of_order_are_detected() {
    found(|records| {
        let at = change_after(records, 8);
        records.swap(at - 1, at);
    });
}

#[test]
fn a_wrong_document_is_detected() {
    found(|records| {
        let is_put = |record: &&mut WatchRecord| match record {
            WatchRecord::Change { changed, .. } => changed.digest.is_some(),
            _ => false,
        };
        let Some(WatchRecord::Change { changed, .. }) = records.iter_mut().find(is_put) else {
            panic!("a put")
        };
        changed.digest = Some("0".repeat(64));
    });
}

#[test]
fn a_reset_with_a_wrong_state_is_detected() {
    found(|records| {
        let WatchRecord::Reset { items, .. } = &mut records[1] else { panic!("a reset") };
        items.pop();
    });
    found(|records| {
        let WatchRecord::Reset { items, .. } = &mut records[1] else { panic!("a reset") };
        items[0].version += 1;
    });
}

#[test]
fn a_bookmark_with_a_wrong_revision_is_detected() {
    for by in [-1_i64, 3] {
        found(|records| {
            let at = change_after(records, 8);
            let WatchRecord::Change { changed, .. } = &records[at] else { panic!("a change") };
            let revision = changed.revision.saturating_add_signed(by);
            records.insert(if by > 0 { at - 2 } else { at + 1 }, WatchRecord::Bookmark { revision });
        });
    }
}

#[test]
fn an_unnecessary_reset_and_missing_last_events_are_detected() {
    found(|records| {
        let reset = records[1].clone();
        records.insert(4, reset);
    });
    found(|records| {
        records.pop();
        records.pop();
    });
}

#[test]
fn a_reset_requires_that_missed_changes_were_pruned() {
    let mut truth = run(3, 100, None).truth;
    let story = story(&truth, "");
    let at = change_after(&story.records, 5);
    let again = |truth: &Truth| {
        let mut watcher = story.clone();
        let WatchRecord::Change { changed, .. } = &watcher.records[at] else { panic!("a change") };
        let key = changed.key.clone();
        let version = changed.version;
        let revision = truth.revision;
        let live = truth.keys.iter().filter(|(key, _)| !key.contains(':'));
        let live = live.filter_map(|(key, versions)| Some(changed_of(key, versions.last()?)));
        let items = live.filter(|changed| changed.digest.is_some()).collect();
        watcher.records.truncate(at);
        watcher.records.push(WatchRecord::Reset { revision, items });
        (check_watcher(&watcher, truth), key, version)
    };
    let (wrong, key, version) = again(&truth);
    assert!(wrong.iter().any(|wrong| wrong.text.contains("was pruned")), "{wrong:?}");
    let revision = truth.revision;
    let oldest = version + 1;
    truth.pruned.insert(key, vec![proof::Pruning { revision, oldest }]);
    assert_eq!(again(&truth).0, []);
}

#[test]
fn events_are_parsed_and_invalid_ones_recorded() {
    let truth = run(3, 20, None).truth;
    let mut watcher = Watcher::new(1, &truth.scene, "");
    watcher.opened("n1");
    assert_eq!(watcher.resume(), None);
    watcher.hear("event: reset\nid: 7\ndata: {\"revision\":7,\"items\":[]}\n\n");
    let change = |id: &str, more: &str| {
        let data = r#"{"key":"a","version":1,"revision":8,"schema":null"#;
        format!("event: put\ndata: {data}{more}}}\n{id}\n")
    };
    watcher.hear(&change("", ",\"content\":1"));
    assert_eq!(watcher.resume(), Some(7), "an incomplete revision is not a resume point");
    watcher.hear(&change("id: 8\n", ",\"content\":1"));
    watcher.hear("event: bookmark\ndata: {\"revision\":9}\nid: 9\n\n");
    assert_eq!(watcher.resume(), Some(9));
    let kinds: Vec<bool> =
        watcher.records.iter().map(|record| matches!(record, WatchRecord::Odd { .. })).collect();
    assert_eq!(kinds, [false; 5]);
    for odd in [
        change("id: 8\n", ""),
        change("id: 7\n", ",\"content\":1"),
        "event: bookmark\ndata: {\"revision\":9}\nid: 10\n\n".to_owned(),
        "event: bookmark\ndata: {}\nid: 10\n\n".to_owned(),
        "event: surprise\ndata: {}\n\n".to_owned(),
        "event: put\ndata: {\n\n".to_owned(),
    ] {
        watcher.hear(&odd);
        assert!(matches!(watcher.records.last(), Some(WatchRecord::Odd { .. })), "{odd}");
    }
    watcher.forget();
    assert_eq!(watcher.resume(), None);
}
