//! Tests of increments: applying them to a backup gives each later state, and damage is detected.

use super::super::backup;
use super::super::increment::{IncrementReader, IncrementWriter};
use super::super::replay::{Replay, RestoreTarget};
use super::*;
use crate::type_config::{LogEntry, Payload};
use domain::LogPosition;
use domain::Revision;
use openraft::EntryPayload;
use std::path::PathBuf;

/// The first and the last log entry after the backup.
const ENTRIES: (u64, u64) = (3, 20);

/// A history, with the expected backup content after each log entry.
struct History {
    dir: tempfile::TempDir,
    commands: Vec<Command>,
    /// The position and the backup after each log entry, starting with the entry before [`ENTRIES`].
    after: Vec<(LogPosition, Vec<u8>)>,
}

impl History {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let store = open(dir.path());
        store.apply(items(&first_commands(), 1)).expect("applies");
        let mut commands = Vec::new();
        let mut after = vec![stored(&store)];
        for index in ENTRIES.0..=ENTRIES.1 {
            let command = match index {
                // These commands are refused, so that log indexes differ from revisions.
                5 | 6 | 12 => first_commands().remove(1),
                // The audit chain is pruned past the backup, and then past the start of the last increments.
                7 => Command::SetAuditRetention { age_ms: Some(1) },
                10 | 17 => Command::PruneAudit { through: audit_chain::anchor(&store, index - 5) },
                n => put(1, &n.to_string(), Precondition::Any),
            };
            store.apply(items(std::slice::from_ref(&command), index)).expect("applies");
            commands.push(command);
            after.push(stored(&store));
        }
        assert_eq!(store.published().state.header().audit_pruned(), Revision(12));
        Self { dir, commands, after }
    }

    fn file(&self, name: &str, bytes: &[u8]) -> PathBuf {
        let path = self.dir.path().join(name);
        std::fs::write(&path, bytes).expect("written");
        path
    }

    fn backup(&self) -> PathBuf {
        self.file("backup", &self.after[0].1)
    }

    /// The content of a backup made after this log entry.
    fn at(&self, index: u64) -> &(LogPosition, Vec<u8>) {
        &self.after[usize::try_from(index + 1 - ENTRIES.0).expect("small")]
    }

    /// The increment with these log entries.
    fn increment(&self, first: u64, last: u64) -> Vec<u8> {
        let after = self.at(first - 1).0.clone();
        let end = self.at(last).0.clone();
        self.increment_to(first, &IncrementOrigin { cluster_id: cluster(), after, end })
    }

    fn increment_to(&self, first: u64, origin: &IncrementOrigin) -> Vec<u8> {
        let mut writer = IncrementWriter::begin(origin).expect("begun");
        let commands = &self.commands[usize::try_from(first - ENTRIES.0).expect("small")..];
        let count = usize::try_from(origin.end.index + 1 - first).expect("small");
        for item in items(&commands[..count], first) {
            let LogContent::Command(command) = item.content else { panic!("all entries are commands") };
            let payload = EntryPayload::Normal(Payload::from(command));
            writer.entry(LogEntry { log_id: item.log_id, payload }).expect("added");
        }
        writer.finish().expect("ended");
        writer.take()
    }

    /// The backup after these increments, up to the target.
    fn restored(&self, target: RestoreTarget, increments: &[(u64, u64)]) -> io::Result<Vec<u8>> {
        let data_dir = self.dir.path().join("replay");
        let mut replay = Replay::begin(&self.backup(), &data_dir, target)?;
        for (first, last) in increments {
            if replay.add(&self.file("increment", &self.increment(*first, *last)))? {
                break;
            }
        }
        let to = self.dir.path().join("later");
        replay.finish(&to)?;
        std::fs::remove_dir_all(data_dir)?;
        std::fs::read(to)
    }
}

fn cluster() -> ClusterId {
    ClusterId::parse("c").expect("a name")
}

/// The position of a store, and its backup at the time of its newest change.
fn stored(store: &Store) -> (LogPosition, Vec<u8>) {
    let position = store.published().position();
    let (origin, view) = store.backup_view(position.time).expect("a view");
    let mut bytes = Vec::new();
    backup::write(&*view, &origin, &mut bytes).expect("written");
    (position, bytes)
}

#[test]
fn increments_give_the_state_at_every_revision_and_time() {
    let history = History::new();
    let increments = [(3, 9), (8, 14), (15, 20)];
    let newest = history.restored(RestoreTarget::Newest, &increments).expect("restored");
    assert!(newest == history.at(20).1, "the newest state");
    // The entries 5 and 6 were refused and changed nothing, so the increments may omit them.
    let newest = history.restored(RestoreTarget::Newest, &[(3, 4), (7, 20)]).expect("restored");
    assert!(newest == history.at(20).1, "without refused entries");
    // The times are equal to the indexes of the log.
    for index in [2, 3, 5, 8, 9, 12, 14, 19] {
        let time = RestoreTarget::Time(Timestamp(i64::try_from(index).expect("small")));
        let found = history.restored(time, &increments).expect("restored");
        assert!(found == history.at(index).1, "at the time {index}");
    }
    let first = history.at(2).0.revision;
    for (revision, index) in [(1, 3), (2, 4), (3, 7), (6, 10), (7, 11), (15, 20)] {
        let target = Revision(first.0 + revision);
        assert_eq!(history.at(index).0.revision, target, "the history of this test");
        let found = history.restored(RestoreTarget::Revision(target), &increments).expect("restored");
        assert!(found == history.at(index).1, "at the revision {target}");
    }
}

#[test]
fn any_damage_to_an_increment_is_found() {
    let history = History::new();
    let read = |bytes: &[u8]| {
        let mut reader = IncrementReader::open(&history.file("damaged", bytes))?;
        while reader.next_entry()?.is_some() {}
        Ok::<_, io::Error>(())
    };
    let sound = history.increment(3, 6);
    read(&sound).expect("a sound increment");
    for at in 0..sound.len() {
        let mut damaged = sound.clone();
        damaged[at] ^= 0x10;
        let error = read(&damaged).expect_err("damage").to_string();
        assert!(
            error.contains("damaged") && error.contains("at byte "),
            "a flipped bit at byte {at}: {error}"
        );
    }
    for length in (0..sound.len()).step_by(7) {
        assert!(read(&sound[..length]).is_err(), "a file cut to {length} bytes went unnoticed");
    }
}

#[test]
fn increments_that_do_not_continue_the_backup_are_refused() {
    let history = History::new();
    let gap = history.restored(RestoreTarget::Newest, &[(3, 9), (11, 20)]).expect_err("a gap");
    assert!(gap.to_string().contains("does not follow"), "{gap}");
    // The end position and the entries belong to different histories.
    let after = history.at(2).0.clone();
    let mut end = history.at(9).0.clone();
    end.audit_head = Digest([1; 32]);
    let other = history.increment_to(3, &IncrementOrigin { cluster_id: cluster(), after, end });
    let data_dir = history.dir.path().join("other.redb");
    let mut replay = Replay::begin(&history.backup(), &data_dir, RestoreTarget::Newest).expect("begun");
    let refused = replay.add(&history.file("other", &other)).expect_err("another state");
    assert!(refused.to_string().contains("do not produce"), "{refused}");
}
