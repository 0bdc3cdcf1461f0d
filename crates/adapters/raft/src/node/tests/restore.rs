//! Tests of restoring a backup into a new cluster.

use super::*;
use crate::store::backup::{BackupReader, VerifiedBackup};
use crate::store::replay::{Replay, RestoreTarget};
use application::ports::BackupLog as _;
use application::ports::BackupSource as _;
use domain::{Restore, Revision};

/// The time of the restores, in milliseconds.
const RESTORED_AT: i64 = 1_800_000_000_000;

async fn back_up(node: &RaftNode, to: &Path) -> VerifiedBackup {
    let mut backup = node.backup(Timestamp(5)).await.expect("a backup begins");
    let mut bytes = Vec::new();
    while let Some(chunk) = backup.content.next().await.expect("the backup continues") {
        bytes.extend(chunk);
    }
    std::fs::write(to, bytes).expect("written");
    let verified = BackupReader::open(to).expect("a backup").finish().expect("a sound backup");
    assert_eq!(verified.origin().revision, backup.revision);
    verified
}

/// Extends the backup in `dir` with all later changes in the log of `node`.
async fn continued(node: &RaftNode, backup: &VerifiedBackup, dir: &Path) -> VerifiedBackup {
    let position = backup.origin().position.as_ref().expect("every new backup has a position");
    let made = node.increment(position).await.expect("the log can be read");
    let mut increment = made.expect("the log has the later changes");
    let mut bytes = Vec::new();
    while let Some(chunk) = increment.content.next().await.expect("the increment continues") {
        bytes.extend(chunk);
    }
    let [from, file, later] = ["backup", "increment", "later"].map(|name| dir.join(name));
    std::fs::write(&file, bytes).expect("written");
    let mut replay = Replay::begin(&from, &dir.join("replay.redb"), RestoreTarget::Newest).expect("begun");
    replay.add(&file).expect("it follows the backup");
    assert_eq!(replay.position(), increment.end);
    replay.finish(&later).expect("written");
    BackupReader::open(&later).expect("a backup").finish().expect("a sound backup")
}

/// Restores the backup on one member of a cluster that was not started yet.
fn restored(trio: &Trio, n: usize, backup: &VerifiedBackup) -> Result<Revision, NodeError> {
    let restore = Restore {
        cluster_id: trio.cluster.clone(),
        admin_key: NewApiKey { hash: Digest([8; 32]), ..admin_key() },
        at: Timestamp(RESTORED_AT),
        request_id: crate::random_request_id("restore").expect("an id"),
        invalid: Vec::new(),
        revocations: domain::LostRevocations::default(),
    };
    let NodeConfig { node_id: id, members, .. } = trio.config(n, &trio.folder(n));
    restore_member(backup, &restore, &RestoredMember { id, data_dir: trio.folder(n), members })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_becomes_the_state_of_a_new_cluster() {
    let mut old = Trio::new();
    for n in 0..3 {
        old.start(n).await;
    }
    old.ready().await;
    assert!(matches!(create(old.node(0), "kept").await, Outcome::Accepted { .. }));
    let follower = (old.leader().await + 1) % 3;
    assert!(has(old.node(follower), "kept").await);
    let backup = back_up(old.node(follower), &old.dir.path().join("backup")).await;
    assert!(matches!(create(old.node(0), "later").await, Outcome::Accepted { .. }));
    assert!(has(old.node(1), "later").await);
    let backup = continued(old.node(1), &backup, old.dir.path()).await;
    assert!(matches!(create(old.node(0), "lost").await, Outcome::Accepted { .. }));
    assert!(matches!(restored(&old, 0, &backup), Err(NodeError::DataFolder(_))), "the folder is in use");

    let mut new = Trio::of("other");
    // Restore on the second member, because the first member would form the cluster even without a backup.
    let revision = restored(&new, 1, &backup).expect("restored");
    assert!(matches!(restored(&new, 1, &backup), Err(NodeError::DataFolder(_))), "the folder has data");
    for n in 0..3 {
        new.start(n).await;
    }
    new.ready().await;
    for n in 0..3 {
        assert!(has(new.node(n), "kept").await && has(new.node(n), "later").await, "node {n}");
        assert!(!has(new.node(n), "lost").await, "node {n}");
    }
    let Outcome::Accepted { revision: next, .. } = create(new.node(0), "lost").await else {
        panic!("the name is free")
    };
    assert_eq!(next, revision.next());
    // Even the node that took the write may not have applied it yet. A read waits for that.
    for n in 0..3 {
        assert!(has(new.node(n), "lost").await, "node {n}");
    }
    let hash = |n: usize| new.node(n).state_hash().expect("reads");
    assert_eq!((hash(0), hash(1)), (hash(1), hash(2)));
    assert_eq!(new.node(0).verify_audit().expect("the chain has no break"), backup.origin().revision.0 + 2);
    for n in 0..3 {
        new.stop(n).await;
        old.stop(n).await;
    }
    for n in 0..3 {
        new.start(n).await;
    }
    new.ready().await;
    assert!(has(new.node(0), "lost").await);
    for n in 0..3 {
        new.stop(n).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_that_are_known_by_name_join_the_restored_one() {
    let mut old = Trio::new();
    for n in 0..3 {
        old.start(n).await;
    }
    old.ready().await;
    assert!(matches!(create(old.node(0), "kept").await, Outcome::Accepted { .. }));
    let backup = back_up(old.node(0), &old.dir.path().join("backup")).await;

    let mut new = Trio::of("other");
    new.by_name = true;
    // Restore on the second member, because the first member would form the cluster even without a backup.
    restored(&new, 1, &backup).expect("restored");
    for n in 0..3 {
        new.start(n).await;
    }
    new.ready().await;
    until("three voters", || {
        let metrics = new.node(1).shared.raft.server_metrics();
        let seen = metrics.borrow_watched();
        seen.membership_config.membership().voter_ids().count() == 3
    })
    .await;
    for n in 0..3 {
        assert!(has(new.node(n), "kept").await, "node {n}");
    }
    for n in 0..3 {
        new.stop(n).await;
        old.stop(n).await;
    }
}
