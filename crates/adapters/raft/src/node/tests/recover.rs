//! Tests of the recovery from the data of one member.

use super::*;
use crate::log_store::{LogStore, LogStoreConfig};
use crate::node::identity::DataFolder;
use crate::type_config::{LeaderId, LogEntry, LogId};
use crate::{Survivor, SurvivorConfig};
use domain::limits::RESTORED_REVISIONS_SKIPPED;
use domain::{LostRevocations, Revocation};
use openraft::EntryPayload;
use openraft::storage::{RaftLogStorage as _, RaftLogStorageExt as _};
use openraft::vote::RaftLeaderId as _;

fn survivor(trio: &Trio, n: usize) -> SurvivorConfig {
    SurvivorConfig {
        cluster_id: trio.cluster.clone(),
        node_id: trio.members[n].id,
        data_dir: trio.folder(n),
        peer_tls: trio.tls[n].clone(),
    }
}

/// Writes a log whose first entries are purged.
async fn write_purged_log(config: &SurvivorConfig) {
    let mut log = LogStore::open(LogStoreConfig {
        dir: config.data_dir.join("log"),
        cluster_id: config.cluster_id.to_string(),
        node_id: config.node_id,
        on_fatal: Arc::new(|error| panic!("{error}")),
        observer: Arc::new(NoRaftObserver),
    })
    .expect("a new log");
    let log_id = |index| LogId::new(LeaderId::new(1, 11), index);
    let entry = |index| LogEntry { log_id: log_id(index), payload: EntryPayload::Blank };
    log.blocking_append((0..6).map(entry).collect::<Vec<_>>()).await.expect("appended");
    log.purge(log_id(3)).await.expect("purged");
    // This append also waits until the purge is complete.
    log.blocking_append([entry(6)]).await.expect("appended");
}

#[tokio::test]
async fn a_node_with_an_emptied_state_file_names_it_and_does_not_start() {
    let trio = Trio::new();
    let config = survivor(&trio, 0);
    drop(DataFolder::claim(&config.data_dir, &config.cluster_id, config.node_id).expect("a new folder"));
    write_purged_log(&config).await;
    std::fs::write(config.data_dir.join("state.redb"), []).expect("written");

    let started = RaftNode::start(trio.config(0, &config.data_dir)).await;
    let text = started.map(drop).expect_err("the state is lost").to_string();
    assert!(text.contains("state.redb is damaged") && text.contains("cluster replace"), "{text}");
}

#[tokio::test]
async fn data_without_its_state_file_is_refused() {
    let trio = Trio::new();
    let config = survivor(&trio, 0);
    write_purged_log(&config).await;
    let refused = Survivor::open(config).await.expect_err("the state is lost");
    let cause = std::error::Error::source(&refused).expect("a cause").to_string();
    assert!(cause.contains("no longer has entry 0"), "{cause}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_one_member_becomes_a_cluster() {
    let mut trio = Trio::new();
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    // Make sure that this node is not the leader. Otherwise the other nodes would hold an election after its log was
    // copied, and the recovery from the copy would reuse the term of that election.
    trio.node(2).hand_over().await;
    until("another leader", || !trio.node(2).shared.raft.is_leader()).await;
    trio.stop(2).await;
    let folder = trio.folder(2);
    let aside = trio.dir.path().join("aside");
    copy_folder(&folder.join("log"), &aside.join("log"));
    std::fs::copy(folder.join("state.redb"), aside.join("state.redb")).expect("a copy");
    trio.start(2).await;
    trio.ready().await;
    assert!(matches!(create(trio.node(0), "kept").await, Outcome::Accepted { .. }));
    assert!(has(trio.node(2), "kept").await);
    let revision = trio.node(2).applied().revision;
    trio.node(2).shared.store.write_snapshot(&aside.join("current.snap")).expect("a snapshot");
    trio.stop(2).await;
    // The process was killed while it installed a snapshot: only the snapshot contains the change.
    std::fs::remove_dir_all(folder.join("log")).expect("removes");
    copy_folder(&aside.join("log"), &folder.join("log"));
    std::fs::copy(aside.join("state.redb"), folder.join("state.redb")).expect("a copy");
    let snapshot = folder.join("snapshots/current.snap");
    let bytes = std::fs::read(aside.join("current.snap"));
    let bytes = bytes.expect("a snapshot");
    std::fs::write(&snapshot, &bytes[..bytes.len() - 1]).expect("a copy");
    for attempt in ["the installation fails", "a retry does not fall back to the older state"] {
        Survivor::open(survivor(&trio, 2)).await.expect_err(attempt);
    }
    std::fs::write(&snapshot, bytes).expect("a copy");
    let found = Survivor::open(survivor(&trio, 2)).await.expect("undamaged data");
    assert_eq!(
        (found.revision(), found.others()),
        (revision, vec!["node11".to_owned(), "node22".to_owned()])
    );
    assert_eq!(found.running().await, ["node11", "node22"]);
    trio.stop(0).await;
    trio.stop(1).await;
    assert!(found.running().await.is_empty());
    found.make_sole_member(Timestamp(7), &LostRevocations::default()).await.expect("written");

    // A second run, before the node starts, can still learn what was lost, and revokes even the only key.
    let again = Survivor::open(survivor(&trio, 2)).await.expect("undamaged data");
    assert_eq!(again.confirmed_revision(), revision);
    let key = again.state().api_keys(None).next().expect("the administrator key").key.clone();
    let lost = LostRevocations { steps: vec![Revocation::ApiKey(key.clone())], message: None };
    again.make_sole_member(Timestamp(8), &lost).await.expect("written");

    trio.start(2).await;
    trio.ready().await;
    assert!(has(trio.node(2), "kept").await);
    assert!(matches!(create(trio.node(2), "after").await, Outcome::Accepted { .. }));
    let resumed = trio.node(2).applied().revision;
    assert!(resumed.0 > revision.0 + RESTORED_REVISIONS_SKIPPED, "{resumed} may be a lost revision");
    let members = trio.node(2).status().await.members;
    assert_eq!(members.iter().map(|member| member.id.get()).collect::<Vec<_>>(), [33]);
    let state = trio.node(2).shared.store.published().state.clone();
    assert!(state.api_key(&key).is_none());
    assert!(state.is_retired_member(domain::MemberId::new(11).expect("an id")));
    trio.stop(2).await;
}
