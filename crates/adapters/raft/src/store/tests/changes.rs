//! Tests that a read returns the same changes from the ring, from rows that wait for a checkpoint, and from disk.

use super::*;
use application::KeyFilter;
use application::ports::{ChangePosition, ChangeQuery, Changes};
use domain::Revision;

/// The revision and version of each change after `after`; `None` if they were pruned.
pub(super) fn read(store: &Store, after: u64) -> Option<Vec<(u64, u64)>> {
    let published = store.published();
    let environment = config_id(1).environment_id();
    let through = published.state.revision();
    let archive = published;
    let mut after = ChangePosition::end_of(Revision(after));
    let mut found = Vec::new();
    while after < ChangePosition::end_of(through) {
        let filter = &KeyFilter::prefix("k1");
        let wanted = ChangeQuery { environment: &environment, filter, after, through };
        let Changes::Retained { changes, up_to } = archive.config_changes(&wanted).expect("readable") else {
            return None;
        };
        assert!(changes.iter().all(|change| change.config.content.is_some() && change.last_of_revision));
        found.extend(changes.iter().map(|change| (change.position.revision.0, change.config.version.0)));
        after = up_to;
    }
    Some(found)
}

/// Writes `count` versions of one config from revision 3 on, with a checkpoint after each group of `every` versions.
fn written(store: &Store, count: u64, every: u64) {
    store.apply(items(&first_commands(), 1)).expect("applies");
    for n in 1..=count {
        let expected = if n == 1 { Precondition::Absent } else { Precondition::Present };
        store.apply(items(&[put(1, &n.to_string(), expected)], n + 2)).expect("applies");
        if every > 0 && n % every == 0 {
            store.checkpoint().expect("writes");
        }
    }
}

fn expected(after: u64, count: u64) -> Vec<(u64, u64)> {
    (1..=count).map(|n| (n + 2, n)).filter(|(revision, _)| *revision > after).collect()
}

#[test]
fn changes_are_the_same_from_the_ring_and_from_the_disk() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    written(&store, 100, 7);
    for after in [0, 2, 3, 50, 101, 102] {
        assert_eq!(read(&store, after), Some(expected(after, 100)), "from the ring after {after}");
    }
    store.checkpoint().expect("writes");
    drop(store);
    // The ring of a starting node is empty: earlier changes come from disk, and later ones wait for a
    // checkpoint.
    let store = open(dir.path());
    for after in [0, 2, 3, 50, 101, 102] {
        assert_eq!(read(&store, after), Some(expected(after, 100)), "from the disk after {after}");
    }
    for n in 101..=110 {
        store.apply(items(&[put(1, &n.to_string(), Precondition::Present)], n + 2)).expect("applies");
    }
    for after in [0, 50, 101, 102, 105] {
        assert_eq!(read(&store, after), Some(expected(after, 110)), "from both after {after}");
    }
}

#[test]
fn the_log_is_read_backwards_from_the_backlog_and_the_disk() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    written(&store, 30, 7);
    let archive = store.published();
    for (before, limit) in [(33, 100), (33, 1), (33, 5), (31, 4), (10, 3), (3, 5)] {
        let log = archive.changes_before(ChangePosition { revision: Revision(before), index: 0 }, limit);
        let changes = log.expect("readable").changes;
        let found: Vec<_> = changes.iter().map(|(at, _, version)| (at.revision.0, version.0)).collect();
        let earlier = expected(0, 30).into_iter().rev().filter(|(revision, _)| *revision < before);
        assert_eq!(found, earlier.take(limit).collect::<Vec<_>>(), "{limit} before {before}");
    }
}

#[test]
fn changes_that_left_the_ring_are_read_from_disk() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    let text = format!("\"{}\"", "x".repeat(1024 * 1024 - 2));
    let count = u64::try_from(RECENT_BYTES_MAX / text.len()).expect("few") + 8;
    store.apply(items(&first_commands(), 1)).expect("applies");
    for n in 1..=count {
        let expected = if n == 1 { Precondition::Absent } else { Precondition::Present };
        store.apply(items(&[put(1, &text, expected)], n + 2)).expect("applies");
    }
    // Without a checkpoint, changes that left the ring are in the backlog.
    assert_eq!(read(&store, 2), Some(expected(2, count)));
    store.checkpoint().expect("writes");
    assert_eq!(read(&store, 2), Some(expected(2, count)));
}

/// A recovery loses the revisions after 22. A watch may already have seen them, so it must start over.
#[test]
fn no_watch_resumes_across_a_recovery() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    written(&store, 20, 0);
    store.apply(items(&[Command::Recover], 23)).expect("applies");
    let resumed = store.published().state.revision().0;
    store.apply(items(&[put(1, "21", Precondition::Present)], 24)).expect("applies");
    for is_on_disk in [false, true] {
        assert_eq!((read(&store, 22), read(&store, 30)), (None, None), "on disk: {is_on_disk}");
        let later = read(&store, resumed).expect("retained");
        assert_eq!(later.iter().map(|(revision, _)| *revision).collect::<Vec<_>>(), [resumed + 1]);
        store.checkpoint().expect("writes");
    }
    store.verify_audit().expect("an unbroken chain");
    drop(store);
    assert_eq!(read(&open(dir.path()), 22), None, "after a restart");
}

#[test]
fn a_snapshot_contains_the_changes() {
    let sender = tempfile::tempdir().expect("a folder");
    let receiver = tempfile::tempdir().expect("a folder");
    let source = open(sender.path());
    written(&source, 20, 0);
    let file = sender.path().join("s.snap");
    source.checkpoint().expect("writes");
    // A row that cannot be rebuilt from the versions: a second change at the last revision.
    let second = tables::change_key(ChangePosition { revision: Revision(22), index: 1 }).to_vec();
    let row = crate::codec::row::encode(&tables::ChangeRow { id: config_id(2), version: Version(1) });
    let batch = Batch { changes: vec![(Table::Changes, second.clone(), Some(row.expect("encodes")))] };
    source.engine.commit(&batch).expect("writes");
    source.write_snapshot(&file).expect("writes");
    let target = open(receiver.path());
    let mut signal = target.follow(&config_id(1).environment_id(), &KeyFilter::default());
    target.install(&file).expect("installs");
    assert_eq!(read(&target, 2), Some(expected(2, 20)));
    let kept = target.engine.view().expect("a view").get(Table::Changes, &second).expect("reads");
    assert!(kept.is_some(), "the snapshot contains the table of changes");
    assert_eq!(signal.newest(), Revision(22), "a watcher is notified of an installed snapshot");
    assert_eq!(futures::FutureExt::now_or_never(target.wake_followers()), Some(()));
    assert_eq!(futures::FutureExt::now_or_never(signal.changed()), Some(true));
}

#[test]
fn a_restart_after_a_recovery_changes_no_table() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    written(&store, 20, 0);
    store.apply(items(&[Command::Recover], 23)).expect("applies");
    let hash = store.state_hash().expect("reads");
    drop(store);
    assert_eq!(open(dir.path()).state_hash().expect("reads"), hash);
}

#[test]
fn changes_up_to_a_missing_document_count_as_pruned() {
    let dir = tempfile::tempdir().expect("a folder");
    {
        let store = open(dir.path());
        written(&store, 9, 0);
        store.checkpoint().expect("writes");
    }
    let store = open(dir.path());
    let removed = (Table::Configs, tables::config_key(&config_id(1), Version(4)), None);
    store.engine.commit(&Batch { changes: vec![removed] }).expect("writes");
    assert_eq!(read(&store, 2), None);
    assert_eq!(read(&store, 6), Some(expected(6, 9)), "later changes are still available");
}

/// The keys of one table.
fn keys(store: &Store, table: Table) -> Vec<Vec<u8>> {
    let mut keys = Vec::new();
    let visit = &mut |key: &[u8], _: &[u8]| {
        keys.push(key.to_vec());
        Ok(true)
    };
    let all = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
    store.engine.view().expect("a view").scan(table, all, false, visit).expect("reads");
    keys
}

#[test]
fn pruned_versions_are_deleted_by_the_next_checkpoint() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    written(&store, 9, 4);
    let oldest = domain::PruneRange { id: config_id(1), oldest: Version(7), from: Version(0), bytes: None };
    store.apply(items(&[Command::PruneHistory { pruned: vec![oldest] }], 12)).expect("applies");
    store.checkpoint().expect("writes");
    let kept: Vec<_> = (7..=9).map(|version| tables::config_key(&config_id(1), Version(version))).collect();
    assert_eq!(keys(&store, Table::Configs), kept);
    assert_eq!(read(&store, 2), Some(expected(2, 9)), "the ring still contains the changes");
    drop(store);
    let store = open(dir.path());
    assert_eq!(read(&store, 2), None);
    assert_eq!(read(&store, 8), Some(expected(8, 9)));
}

#[test]
fn changes_are_deleted_after_the_retained_number_of_revisions() {
    let dir = tempfile::tempdir().expect("a folder");
    {
        let store = open(dir.path());
        written(&store, 9, 0);
        store.checkpoint().expect("writes");
        // Skips so many revisions that only the changes from version 5 on are retained.
        let mut header = store.published().state.header().clone();
        header.revision = Revision(7 + tables::CHANGES_RETAINED_REVISIONS);
        let row = crate::codec::row::encode(&domain::Row::Header(header)).expect("encodes");
        let change = (Table::State, domain::RowKey::Header.to_bytes(), Some(row));
        store.engine.commit(&Batch { changes: vec![change] }).expect("writes");
    }
    let store = open(dir.path());
    assert_eq!(read(&store, 5), None);
    assert_eq!(read(&store, 6), Some(expected(6, 9)));
    assert_eq!(keys(&store, Table::Changes).len(), 9);
    let next = 8 + tables::CHANGES_RETAINED_REVISIONS;
    store.apply(items(&[put(2, "1", Precondition::Absent)], 12)).expect("applies");
    store.checkpoint().expect("writes");
    let kept: Vec<_> = [8, 9, 10, 11, next]
        .map(|revision| {
            tables::change_key(ChangePosition { revision: Revision(revision), index: 0 }).to_vec()
        })
        .to_vec();
    assert_eq!(keys(&store, Table::Changes), kept);
}

/// Whether a watcher of the environment `default` is notified by a command.
fn notifies(command: Command) -> bool {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    let environment = |name: &str| EnvironmentId {
        project: config_id(1).project,
        name: EnvironmentName::parse(name).expect("a name"),
    };
    store.apply(items(&first_commands(), 1)).expect("applies");
    let made = [
        Command::CreateEnvironment { id: environment("e") },
        Command::CreateApiKey { project: Some(config_id(1).project), key: new_key(1) },
    ];
    store.apply(items(&made, 3)).expect("applies");
    let mut signal = store.follow(&environment("default"), &KeyFilter::default());
    let outcomes = store.apply(items(&[command], 5)).expect("applies");
    assert!(matches!(outcomes[..], [Some(Outcome::Accepted { .. })]), "{outcomes:?}");
    let woken = futures::FutureExt::now_or_never(store.wake_followers()).is_some();
    let notified = futures::FutureExt::now_or_never(signal.changed()) == Some(true);
    assert_eq!(woken, notified, "the notifying task wakes only if the watcher is notified");
    notified
}

#[test]
fn watchers_are_notified_only_of_relevant_changes() {
    let elsewhere = ConfigId { environment: EnvironmentName::parse("e").expect("a name"), ..config_id(1) };
    let Command::PutConfig {
        write: domain::ConfigWrite { content, binding, checked, expected, kind, keep_same, .. },
        message,
    } = put(1, "1", Precondition::Absent)
    else {
        panic!("a put");
    };
    let other = Command::PutConfig {
        write: domain::ConfigWrite {
            id: elsewhere,
            content,
            binding,
            checked,
            expected,
            kind,
            keep_same,
            mode: domain::LayerMode::Replace,
            digest: None,
            sealing: domain::SealTerms::default(),
            edit: None,
        },
        message,
    };
    assert!(!notifies(other), "a write in another environment");
    assert!(notifies(put(1, "1", Precondition::Absent)), "a write");
    let project = config_id(1).project;
    assert!(notifies(Command::DeleteProject { name: project.clone() }), "the project was deleted");
    let id = EnvironmentName::parse("default").expect("a name");
    let id = EnvironmentId { project: project.clone(), name: id };
    assert!(notifies(Command::DeleteEnvironment { id }), "the environment was deleted");
    assert!(notifies(Command::RaiseEpochs { users: vec![user(1)] }), "a user's rights were revoked");
    let key = domain::KeyRef { project: Some(project), id: new_key(1).id };
    assert!(notifies(Command::RevokeApiKey { key }), "an API key was revoked");
    let admin = domain::KeyRef { project: None, id: new_key(0).id };
    assert!(notifies(Command::RevokeApiKey { key: admin }), "an API key of the platform was revoked");
}

#[test]
fn watchers_are_notified_when_the_node_stops() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    let mut before = store.follow(&config_id(1).environment_id(), &KeyFilter::default());
    store.stop_followers();
    let mut after = store.follow(&config_id(1).environment_id(), &KeyFilter::default());
    for signal in [&mut before, &mut after] {
        assert_eq!(futures::FutureExt::now_or_never(signal.changed()), Some(false));
    }
}

/// The revisions of the audit entries after `after`, read in batches of `limit`.
fn read_audit(store: &Store, after: u64, limit: usize) -> Vec<u64> {
    let archive = store.published();
    let mut after = Revision(after);
    let mut found = Vec::new();
    loop {
        let entries = archive.audit_entries(after, limit).expect("readable");
        assert!(entries.len() <= limit);
        let Some(last) = entries.last() else { return found };
        after = last.revision;
        found.extend(entries.iter().map(|entry| entry.revision.0));
    }
}

#[test]
fn audit_entries_are_the_same_from_the_disk_and_from_what_waits_for_a_checkpoint() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    written(&store, 40, 7);
    let expected = |after: u64, last: u64| (after + 1..=last).collect::<Vec<u64>>();
    for (after, limit) in [(0, 1000), (0, 1), (0, 5), (17, 3), (35, 100), (41, 5), (42, 5), (100, 5)] {
        assert_eq!(read_audit(&store, after, limit), expected(after, 42), "after {after}, {limit} at a time");
    }
    assert!(store.published().audit_entries(Revision(0), 0).expect("readable").is_empty());
    store.checkpoint().expect("writes");
    drop(store);
    let store = open(dir.path());
    assert_eq!(read_audit(&store, 0, 9), expected(0, 42), "from the disk");
    for n in 41..=50 {
        store.apply(items(&[put(1, &n.to_string(), Precondition::Present)], n + 2)).expect("applies");
    }
    assert_eq!(read_audit(&store, 3, 9), expected(3, 52), "from both");
    let mut head = domain::Digest::default();
    for entry in store.published().audit_entries(Revision(0), 1000).expect("readable") {
        assert!(entry.follows(head), "revision {}", entry.revision);
        head = entry.head;
    }
    assert_eq!(head, store.published().state.header().audit_head);
}

#[test]
fn a_read_of_large_audit_entries_ends_early_and_skips_none() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    written(&store, 0, 0);
    for n in 1..=20 {
        let operation = |key| match put(key, &n.to_string(), Precondition::Any) {
            Command::PutConfig { write, .. } => domain::Operation::Put(write),
            other => panic!("{other:?}"),
        };
        let operations = (0..128).map(operation).collect();
        let message = Message::parse(&"m".repeat(1000));
        let command = Command::Transact { operations, message: message.expect("a message") };
        store.apply(items(&[command], n + 2)).expect("applies");
        if n == 10 {
            store.checkpoint().expect("writes");
        }
    }
    for after in [2, 9, 12] {
        let entries = store.published().audit_entries(Revision(after), 500).expect("readable");
        let bytes = |count: usize| entries[..count].iter().map(|entry| entry.record.len()).sum::<usize>();
        let without_last = bytes(entries.len() - 1);
        let all = bytes(entries.len());
        assert!(
            without_last < 1 << 20 && all >= 1 << 20,
            "the entry that fills a megabyte is the last after {after}"
        );
    }
    assert_eq!(read_audit(&store, 0, 500), (1..=22).collect::<Vec<u64>>());
}
