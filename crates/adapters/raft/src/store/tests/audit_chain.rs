//! A pruned audit chain is verifiable, and equal on all nodes, whether they replay the log or install a snapshot.

use super::super::backup::BackupReader;
use super::*;
use crate::codec::row;
use domain::{ChainAnchor, Header, Revision, Row};

/// A store and the commands that it has applied. Every command is accepted, so indexes, revisions and times are equal.
struct Chain {
    store: Store,
    commands: Vec<Command>,
}

impl Chain {
    /// A chain with a retention of 1 ms, and puts from revision 5 to revision `end`.
    fn new(dir: &Path, end: usize) -> Self {
        let mut chain = Self { store: open(dir), commands: Vec::new() };
        chain.apply(first_commands());
        chain.apply(vec![
            Command::ActivateVersion { version: 3 },
            Command::SetAuditRetention { age_ms: Some(1) },
        ]);
        chain.apply(vec![put(1, "1", Precondition::Any); end - 4]);
        chain
    }

    fn apply(&mut self, commands: Vec<Command>) {
        let outcomes = self.store.apply(items(&commands, self.commands.len() as u64 + 1)).expect("applies");
        assert!(
            outcomes.iter().all(|outcome| matches!(outcome, Some(Outcome::Accepted { .. }))),
            "{outcomes:?}"
        );
        self.commands.extend(commands);
    }

    fn prune(&mut self, revision: u64) {
        self.apply(vec![Command::PruneAudit { through: anchor(&self.store, revision) }]);
    }

    /// Another store that has applied the first `count` commands.
    fn replica(&self, dir: &Path, count: usize, checkpoint_every: usize) -> Store {
        let store = open(dir);
        apply_all(&store, &self.commands[..count], 1, 50, checkpoint_every);
        store
    }
}

pub(super) fn anchor(store: &Store, revision: u64) -> ChainAnchor {
    let entry = store.published().audit_entries(Revision(revision - 1), 1).expect("reads").remove(0);
    ChainAnchor { revision: entry.revision, head: entry.head, at: entry.at().expect("a time") }
}

fn rows(store: &Store, table: Table) -> usize {
    let all = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
    store.engine.view().expect("a view").keys(table, all).expect("reads").len()
}

fn verified_backup(store: &Store, file: &Path) -> io::Result<State> {
    std::fs::write(file, backup::write(store))?;
    Ok(BackupReader::open(file)?.finish()?.state().clone())
}

#[test]
fn replicas_agree_wherever_their_checkpoints_and_snapshots_fall() {
    let dir = tempfile::tempdir().expect("a folder");
    let at = |name: &str| dir.path().join(name);
    let mut chain = Chain::new(&at("a"), 300);
    chain.store.checkpoint().expect("writes");
    chain.prune(20);
    chain.prune(150);
    assert_eq!(
        anchor(&chain.store, 1).revision,
        Revision(151),
        "pruned entries are hidden before the checkpoint"
    );
    assert_eq!(chain.store.verify_audit().expect("intact"), 152);
    assert_eq!((rows(&chain.store, Table::Audit), rows(&chain.store, Table::Changes)), (152, 150));
    let hash = chain.store.state_hash().expect("reads");
    for every in [0, 1, 4] {
        let replica = chain.replica(&at(&format!("log-{every}")), 302, every);
        assert_eq!(replica.state_hash().expect("reads"), hash, "a checkpoint after every {every} batches");
    }

    // A delta removes what its receiver has not pruned yet.
    let behind = chain.replica(&at("behind"), 200, 1);
    delta::write(&chain.store, delta::start_of(&behind), &at("delta"));
    behind.install(&at("delta")).expect("installs");
    assert_eq!(behind.state_hash().expect("reads"), hash);

    // The entries and changes that this member lacks are pruned in part, so it needs a whole snapshot.
    let far = chain.replica(&at("far"), 149, 1);
    assert!(!delta::start_of(&far).is_possible(&*chain.store.engine.view().expect("a view")).expect("reads"));
    chain.store.write_snapshot(&at("whole")).expect("writes");
    far.install(&at("whole")).expect("installs");
    assert_eq!(far.state_hash().expect("reads"), hash);
    let backed_up = verified_backup(&far, &at("backup")).expect("valid");
    assert_eq!(backed_up.header().audit_pruned(), Revision(150));
}

#[test]
fn a_long_chain_leaves_the_disk_in_one_checkpoint() {
    let dir = tempfile::tempdir().expect("a folder");
    let mut chain = Chain::new(dir.path(), 4);
    let audit_bytes = || {
        let files = std::fs::read_dir(dir.path().join(disk_engine::HISTORY_FOLDER)).expect("a folder");
        files.map(|file| file.expect("a file").metadata().expect("a size").len()).sum::<u64>()
    };
    // More entries than one batch of removals holds, and enough bytes for a compaction.
    chain.apply(vec![Command::RaiseEpochs { users: vec![user(1)] }; 25_000]);
    chain.store.checkpoint().expect("writes");
    let before = audit_bytes();
    chain.prune(24_990);
    assert_eq!(chain.store.verify_audit().expect("intact"), 15);
    chain.store.compact(&|_| true).expect("compacts");
    assert!(audit_bytes() * 100 < before, "{} of {before} bytes are left", audit_bytes());
}

#[test]
fn a_watch_does_not_resume_across_pruned_changes() {
    let dir = tempfile::tempdir().expect("a folder");
    let mut chain = Chain::new(dir.path(), 12);
    chain.store.checkpoint().expect("writes");
    drop(chain.store);
    // After a restart, the changes come from the disk.
    chain.store = open(dir.path());
    let older = chain.store.published();
    chain.prune(9);
    chain.store.checkpoint().expect("writes");
    assert_eq!(changes::read(&chain.store, 8), None);
    assert_eq!(changes::read(&chain.store, 9), Some(vec![(10, 6), (11, 7), (12, 8)]));
    let wanted = application::ports::ChangeQuery {
        environment: &config_id(1).environment_id(),
        filter: &application::KeyFilter::prefix(""),
        after: application::ports::ChangePosition::end_of(Revision(8)),
        through: Revision(12),
    };
    let found = older.config_changes(&wanted).expect("reads");
    assert!(matches!(found, application::ports::Changes::Gone), "a reader with an older state got {found:?}");
}

#[test]
fn entries_that_were_removed_without_a_pruning_are_noticed() {
    let dir = tempfile::tempdir().expect("a folder");
    let check = |name: &str, moves_anchor: bool, why: &str| {
        let mut chain = Chain::new(&dir.path().join(name), 12);
        chain.prune(5);
        chain.store.checkpoint().expect("writes");
        let mut changes = vec![(Table::Audit, tables::audit_key(Revision(6)), None)];
        if moves_anchor {
            let header = chain.store.published().state.header().clone();
            let header = Row::Header(Header { chain_anchor: Some(anchor(&chain.store, 6)), ..header });
            changes.push((
                Table::State,
                RowKey::Header.to_bytes(),
                Some(row::encode(&header).expect("encodes")),
            ));
        }
        chain.store.engine.commit(&Batch { changes }).expect("writes");
        let in_backup = verified_backup(&chain.store, &dir.path().join("backup")).map(drop);
        for result in [chain.store.verify_audit().map(drop), in_backup] {
            assert_eq!(
                result.expect_err(name).to_string(),
                format!("the audit chain breaks at revision 6: {why}")
            );
        }
    };
    check("removed", false, "the next entry is for revision 7");
    check("moved", true, "no entry records a pruning up to this revision");
}
