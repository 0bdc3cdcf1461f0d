//! A data folder that the first release (commit 2733500) wrote and closed cleanly: its whole log, and the state that
//! this release reached by applying it. The files are compressed and never edited.
//!
//! The log has the requests whose effect has changed since: a put of the same text, a rotation, a revocation by a weaker
//! key, the deletion of an environment in a key's scope, display names, references between schemas, the deletion of a
//! schema, a deleted and recreated config, pruning, and idempotency keys.

use super::formats::copy_folder;
use super::*;
use crate::log_store::{LogStore, LogStoreConfig};
use crate::state_machine::item;
use openraft::storage::RaftLogReader as _;

/// The store with the state that the first release applied, and the entries of the log.
async fn written(dir: &Path) -> (Store, Vec<ApplyItem>) {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/data-first-release");
    copy_folder(&fixture, dir, |bytes| zstd::decode_all(bytes));
    let log = LogStore::open(LogStoreConfig {
        dir: dir.join("log"),
        cluster_id: "first".into(),
        node_id: 53_197_900_892_594_703,
        on_fatal: Arc::new(|cause| panic!("{cause}")),
        observer: Arc::new(crate::observe::NoRaftObserver),
    });
    let entries = log.expect("an undamaged log").try_get_log_entries(..).await.expect("readable");
    (open(dir), entries.into_iter().map(item).collect())
}

fn rows(store: &Store) -> Vec<domain::Row> {
    store.published().state.rows().collect()
}

/// Applies the migration, and returns the digest of all tables.
fn migrated(store: &Store) -> Digest {
    assert!(store.published().state.needs_migration());
    store.apply(items(&[Command::Migrate], 1000)).expect("applies");
    assert!(!store.published().state.needs_migration());
    store.verify_audit().expect("an unbroken chain");
    store.state_hash().expect("reads")
}

#[tokio::test]
async fn a_member_that_replays_agrees_with_a_member_that_had_applied() {
    let dir = tempfile::tempdir().expect("a folder");
    let (applied, mut entries) = written(&dir.path().join("applied")).await;
    assert!(entries.len() > 30, "{} entries", entries.len());
    // This member restarts half way.
    let folder = dir.path().join("replayed");
    let rest = entries.split_off(entries.len() / 2);
    let replayed = open(&folder);
    replayed.apply(entries).expect("applies");
    replayed.checkpoint().expect("writes");
    drop(replayed);
    let replayed = open(&folder);
    replayed.apply(rest).expect("applies");
    assert_eq!(replayed.audit_records().expect("reads"), applied.audit_records().expect("reads"));
    assert_eq!(rows(&replayed), rows(&applied));
    assert_eq!(migrated(&replayed), migrated(&applied));
}

#[tokio::test]
async fn a_snapshot_from_before_the_migration_still_needs_it() {
    let dir = tempfile::tempdir().expect("a folder");
    let (sender, _) = written(&dir.path().join("sender")).await;
    let receiver = open(&dir.path().join("receiver"));
    let file = dir.path().join("snapshot");
    sender.write_snapshot(&file).expect("writes");
    receiver.install(&file).expect("installs");
    assert_eq!(migrated(&receiver), migrated(&sender));
}
