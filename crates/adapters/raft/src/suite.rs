//! openraft's storage test suite on the real log and the real state machine, and tests of its snapshots.

use crate::codec::command::encode_command;
use crate::delta_start::DeltaStart;
use crate::log_store::{LogStore, LogStoreConfig};
use crate::observe::NoRaftObserver;
use crate::space::{Disk, DiskSpace, Space, SpaceLimits};
use crate::state_machine::{BUILDING, CURRENT, StateMachine};
use crate::store::{DiskEngine, Store, snapshot};
use crate::type_config::{LeaderId, LogEntry, LogId, Payload, RaftSnapshot, TypeConfig};
use bytes::Bytes;
use domain::{Actor, Command, DisplayName, ProjectName, Proposal, Provenance, RequestId, Timestamp};
use openraft::storage::{RaftSnapshotBuilder as _, RaftStateMachine as _};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::vote::RaftLeaderId as _;
use openraft::{EntryPayload, StorageError};
use std::io;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tempfile::TempDir;
use tokio_util::sync::CancellationToken;

struct Builder;

impl StoreBuilder<TypeConfig, LogStore, StateMachine, TempDir> for Builder {
    async fn build(&self) -> Result<(TempDir, LogStore, StateMachine), StorageError<TypeConfig>> {
        let dir = tempfile::tempdir().expect("a folder");
        let on_fatal: crate::log_store::OnFatal = Arc::new(|_| {});
        let log = LogStore::open(LogStoreConfig {
            dir: dir.path().join("log"),
            cluster_id: "suite".to_owned(),
            node_id: 1,
            on_fatal: on_fatal.clone(),
            observer: Arc::new(crate::observe::NoRaftObserver),
        })
        .expect("a log");
        let engine = DiskEngine::open(dir.path()).expect("a file");
        let store = Arc::new(Store::open(Arc::new(engine)).expect("a store"));
        let machine =
            StateMachine::new(store, dir.path().join("snapshots"), Arc::new(NoRaftObserver), on_fatal);
        Ok((dir, log, machine.expect("a folder")))
    }
}

#[tokio::test]
async fn the_real_stores_pass_the_suite_of_openraft() {
    Suite::test_all(Builder).await.expect("the whole suite");
}

fn log_id(index: u64) -> LogId {
    LogId::new(LeaderId::new(1, 1), index)
}

async fn apply(machine: &mut StateMachine, indexes: RangeInclusive<u64>) {
    let entry = |index| LogEntry { log_id: log_id(index), payload: EntryPayload::Blank };
    let entries = futures::stream::iter(indexes.map(|index| Ok((entry(index), None))));
    machine.apply(entries).await.expect("applied");
}

async fn current(machine: &mut StateMachine) -> RaftSnapshot {
    machine.get_current_snapshot().await.expect("readable").expect("a snapshot")
}

#[tokio::test]
async fn a_snapshot_file_is_written_for_members_that_need_it() {
    let (dir, _log, mut machine) = Builder.build().await.expect("stores");
    let file = dir.path().join("snapshots").join(CURRENT);
    apply(&mut machine, 1..=3).await;
    let made = machine.build_snapshot().await.expect("a checkpoint");
    assert_eq!(made.meta.last_log_id, Some(log_id(3)));
    apply(&mut machine, 4..=5).await;
    assert!(!file.exists(), "no member needs a file");

    let first = current(&mut machine).await;
    assert_eq!(first.meta.last_log_id, Some(log_id(3)), "the state on disk");
    machine.build_snapshot().await.expect("a checkpoint");
    let late = first.snapshot.written().expect("written");
    snapshot::verify_covers(late.path(), Some(log_id(3))).expect("the state from before the checkpoint");

    // The log may be purged up to the last snapshot, so the first file is too old.
    let second = current(&mut machine).await;
    assert_eq!(second.meta.last_log_id, Some(log_id(5)));
    second.snapshot.written().expect("written");
    apply(&mut machine, 6..=7).await;
    let third = current(&mut machine).await;
    assert!(file.exists() && third.meta.last_log_id == Some(log_id(5)), "the same file");
    machine.build_snapshot().await.expect("a checkpoint");
    assert!(!file.exists(), "the outdated file is deleted");
}

#[tokio::test]
async fn a_member_that_receives_a_snapshot_gets_the_log_after_it() {
    let (_dir, _log, mut machine) = Builder.build().await.expect("stores");
    apply(&mut machine, 1..=3).await;
    machine.build_snapshot().await.expect("a checkpoint");
    for _ in 0..2 {
        let sent = current(&mut machine).await.snapshot;
        assert!(machine.try_create_snapshot_builder(false).await.is_some(), "no member responds yet");
        let transfer = sent.transfer();
        assert!(machine.try_create_snapshot_builder(false).await.is_none(), "the transfer needs the log");
        assert!(machine.try_create_snapshot_builder(true).await.is_some(), "a start needs a snapshot");
        drop(transfer);
        // The next member gets this file.
        sent.written().expect("written");
    }
}

/// A disk with this number of free bytes.
#[derive(Debug)]
struct FreeBytes(AtomicU64);

impl Disk for FreeBytes {
    fn measure(&self, _: &Path) -> io::Result<DiskSpace> {
        Ok(DiskSpace { free: self.0.load(Ordering::Relaxed), total: 1 << 30 })
    }
}

fn new_project() -> Proposal<Command> {
    let name = ProjectName::parse("p").expect("a name");
    Proposal {
        command: Command::CreateProject { name, display_name: DisplayName::default() },
        actor: Actor::System,
        request_id: RequestId::parse("r").expect("an id"),
        at: Timestamp(1),
        idempotency: None,
        user_rights: None,
        provenance: Provenance::default(),
    }
}

async fn snapshot_with_project(machine: &mut StateMachine) -> RaftSnapshot {
    let command = Payload::from(Bytes::from(encode_command(&new_project()).expect("encodes")));
    let entry = LogEntry { log_id: log_id(1), payload: EntryPayload::Normal(command) };
    machine.apply(futures::stream::iter([Ok((entry, None))])).await.expect("applied");
    machine.build_snapshot().await.expect("a checkpoint")
}

#[tokio::test]
async fn a_member_gets_a_delta_although_a_whole_snapshot_exists() {
    let (dir, _log, mut machine) = Builder.build().await.expect("stores");
    let whole = snapshot_with_project(&mut machine).await.snapshot.written().expect("written");
    let receiver = crate::store::DiskEngine::open(&dir.path().join("receiver")).expect("files");
    let receiver = Store::open(Arc::new(receiver)).expect("a store");
    receiver.install(whole.path()).expect("installs");
    let header = receiver.published().state.header().clone();
    let start = Some(DeltaStart { revision: header.revision, audit_head: header.audit_head });
    let running = CancellationToken::new();
    current(&mut machine).await.snapshot.written_for(start, &running).expect_err("not the whole history");
    let retry = current(&mut machine).await.snapshot.written_for(start, &running).expect("written");
    let mut magic = [0; 8];
    io::Read::read_exact(&mut retry.reader().expect("a file"), &mut magic).expect("readable");
    assert_eq!(&magic, b"GDNDELT1");
}

#[tokio::test]
async fn a_snapshot_file_never_causes_refusals_of_commands() {
    const MIB: u64 = 1024 * 1024;
    let (dir, _log, machine) = Builder.build().await.expect("stores");
    let disk = Arc::new(FreeBytes(AtomicU64::new(9 * MIB)));
    let limits = SpaceLimits { free_bytes_min: 8 * MIB };
    let space = Arc::new(Space::watch(dir.path(), &dir.path().join("log"), limits, disk.clone()));
    space.refresh();
    let mut machine = machine.with_space(space.clone());
    snapshot_with_project(&mut machine).await;
    // The file fits, but free space would drop below the limit.
    let refused = current(&mut machine).await.snapshot.written().expect_err("too little space");
    assert_eq!(refused.kind(), io::ErrorKind::StorageFull);
    assert!(!dir.path().join("snapshots").join(BUILDING).exists(), "the partial file is deleted");
    disk.0.store(64 * MIB, Ordering::Relaxed);
    let cancelled = CancellationToken::new();
    cancelled.cancel();
    let ended = current(&mut machine).await.snapshot.written_for(None, &cancelled).expect_err("no transfer");
    assert_eq!(ended.kind(), io::ErrorKind::Interrupted);
    let kept = current(&mut machine).await.snapshot.written().expect("written");
    machine.free_disk().expect("checked");
    assert!(kept.path().exists(), "the file is kept for the next member");
    // Other files fill the disk.
    disk.0.store(7 * MIB, Ordering::Relaxed);
    space.refresh();
    machine.free_disk().expect("deleted");
    assert!(!kept.path().exists());
}

#[tokio::test]
async fn a_snapshot_that_fails_to_install_is_not_tried_at_the_next_start() {
    let (_dir, _log, mut sender) = Builder.build().await.expect("stores");
    apply(&mut sender, 1..=3).await;
    let RaftSnapshot { meta, snapshot } = sender.build_snapshot().await.expect("a checkpoint");
    let file = snapshot.written().expect("written");
    let bytes = std::fs::read(file.path()).expect("readable");
    std::fs::write(file.path(), &bytes[..bytes.len() - 1]).expect("written");
    let (_dir, _log, mut receiver) = Builder.build().await.expect("stores");
    receiver.install_snapshot(&meta, file).await.expect_err("damaged");
    assert!(receiver.get_current_snapshot().await.expect("readable").is_none());
}
