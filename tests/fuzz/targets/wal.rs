//! Damaged Raft log files. The log is either refused, or contains exactly a prefix of the written records.

use crate::scratch;
use crate::snapshot::damaged;
use adapter_raft::log_store::{LogOpenError, LogStore, LogStoreConfig};
use adapter_raft::observe::NoRaftObserver;
use adapter_raft::type_config::{LeaderId, LogEntry, LogId, Payload, Vote};
use fuzz::{Source, Target};
use openraft::EntryPayload;
use openraft::storage::{RaftLogReader as _, RaftLogStorage as _, RaftLogStorageExt as _};
use openraft::vote::RaftLeaderId as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::runtime::Runtime;

/// The content of a log.
#[derive(Clone, Debug, Default, PartialEq)]
struct Content {
    entries: Vec<LogEntry>,
    purged: Option<LogId>,
    vote: Option<Vote>,
    committed: Option<LogId>,
}

/// A log that was written and closed, and its content after each record.
struct LogFixture {
    name: PathBuf,
    bytes: Vec<u8>,
    /// Oldest first; the last is the content of the whole file.
    states: Vec<Content>,
}

fn runtime() -> Runtime {
    tokio::runtime::Builder::new_current_thread().build().expect("a runtime")
}

fn open(dir: &Path) -> Result<LogStore, LogOpenError> {
    LogStore::open(LogStoreConfig {
        dir: dir.to_owned(),
        cluster_id: "fuzz".to_owned(),
        node_id: 1,
        on_fatal: Arc::new(|cause| panic!("{cause}")),
        observer: Arc::new(NoRaftObserver),
    })
}

fn id(term: u64, index: u64) -> LogId {
    LogId::new(LeaderId::new(term, 1), index)
}

fn entry(term: u64, index: u64) -> LogEntry {
    let command =
        format!("command {index} of term {term} {}", "x".repeat(usize::try_from(index * 7).expect("small")));
    let payload = if index == 3 {
        EntryPayload::Blank
    } else {
        EntryPayload::Normal(Payload { command: command.into_bytes().into(), ..Payload::default() })
    };
    LogEntry { log_id: id(term, index), payload }
}

async fn content(log: &mut LogStore) -> std::io::Result<Content> {
    Ok(Content {
        entries: log.try_get_log_entries(..).await?,
        purged: log.get_log_state().await?.last_purged_log_id,
        vote: log.read_vote().await?,
        committed: log.read_committed().await?,
    })
}

/// Writes every kind of record, each flushed before the next.
async fn write(dir: &Path) -> std::io::Result<Vec<Content>> {
    let mut log = open(dir).map_err(std::io::Error::other)?;
    let mut states = vec![content(&mut log).await?];
    let vote = |term, committed| Vote { leader_id: LeaderId::new(term, 1), committed };
    log.save_vote(&vote(1, false)).await?;
    states.push(content(&mut log).await?);
    log.save_vote(&vote(1, true)).await?;
    states.push(content(&mut log).await?);
    for index in 0..=6 {
        log.blocking_append([entry(1, index)]).await?;
        states.push(content(&mut log).await?);
        log.save_committed(Some(id(1, index.saturating_sub(2)))).await?;
        states.push(content(&mut log).await?);
    }
    log.truncate_after(Some(id(1, 5))).await?;
    states.push(content(&mut log).await?);
    log.save_vote(&vote(2, true)).await?;
    states.push(content(&mut log).await?);
    for index in 6..=9 {
        log.blocking_append([entry(2, index)]).await?;
        states.push(content(&mut log).await?);
    }
    log.purge(id(1, 2)).await?;
    states.push(content(&mut log).await?);
    log.blocking_append([entry(2, 10)]).await?;
    states.push(content(&mut log).await?);
    Ok(states)
}

impl LogFixture {
    fn new(runtime: &Runtime) -> Self {
        let dir = scratch::folder();
        let states = runtime.block_on(write(dir.path())).expect("a log can be written");
        let files = fs::read_dir(dir.path()).expect("a folder").map(|file| file.expect("a file").path());
        let mut logs: Vec<PathBuf> =
            files.filter(|path| path.extension().is_some_and(|e| e == "wal")).collect();
        let path = logs.pop().expect("a file of the log");
        assert!(logs.is_empty(), "a short log has one file");
        let name = path.file_name().expect("a name").into();
        Self { name, bytes: fs::read(&path).expect("the log exists"), states }
    }

    /// Opens the log with these bytes; `None` if they are refused.
    fn with(&self, runtime: &Runtime, bytes: &[u8]) -> Option<Content> {
        let dir = scratch::folder();
        scratch::write(&dir.path().join(&self.name), bytes);
        match open(dir.path()) {
            Ok(mut log) => {
                let found = runtime.block_on(content(&mut log)).ok()?;
                drop(log);
                // An accepted log is accepted again with the same content.
                let mut log = open(dir.path()).expect("the log opens again");
                assert_eq!(runtime.block_on(content(&mut log)).expect("the log is readable again"), found);
                Some(found)
            }
            Err(error) => {
                let text = error.to_string();
                assert!(text.contains(&*dir.path().to_string_lossy()), "{text} does not contain the folder");
                None
            }
        }
    }

    /// The index of this content among the states; panics if the log never had it.
    #[track_caller]
    fn place(&self, found: &Content, what: &str) -> usize {
        let place = self.states.iter().rposition(|state| state == found);
        place.unwrap_or_else(|| panic!("{what}: the log never contained {found:?}"))
    }
}

/// A truncated file contains a prefix of the records. A longer file never has fewer records than a shorter file.
#[test]
fn a_truncated_log_contains_a_prefix_of_the_records() {
    let runtime = runtime();
    let written = LogFixture::new(&runtime);
    let mut least = 0;
    for length in 1..=written.bytes.len() {
        let what = format!("truncated to {length} of {} bytes", written.bytes.len());
        let found = written.with(&runtime, &written.bytes[..length]);
        let found = found.unwrap_or_else(|| panic!("{what}: a truncated log was refused"));
        let place = written.place(&found, &what);
        assert!(place >= least, "{what}: fewer records than in a shorter file");
        least = place;
    }
    assert_eq!(least, written.states.len() - 1, "the whole file contains all records");
}

/// After a bit is flipped, the log is either refused or opens with its content unchanged.
#[test]
fn a_flipped_bit_in_the_log_loses_no_record() {
    let runtime = runtime();
    let written = LogFixture::new(&runtime);
    for at in 0..written.bytes.len() {
        // This test flips only one bit of each byte. The unit tests in `adapter_raft::log_store` flip all eight.
        let bit = at % 8;
        let mut flipped = written.bytes.clone();
        flipped[at] ^= 1 << bit;
        if let Some(found) = written.with(&runtime, &flipped) {
            assert_eq!(
                Some(&found),
                written.states.last(),
                "bit {bit} of byte {at}: the log opened, but records are missing"
            );
        }
    }
}

/// The file with typical disk corruption: each byte stays at its offset.
fn damaged_in_place(sound: &[u8], source: &mut Source<'_>) -> Vec<u8> {
    let mut file = sound.to_vec();
    while !source.is_empty() && !file.is_empty() {
        let at = source.below(file.len());
        let end = (at + source.below(600)).min(file.len());
        match source.below(4) {
            0 => file[at] ^= 1 << source.below(8),
            1 => file[at] = source.byte(),
            2 => file.truncate(at),
            _ => file[at..end].fill(0),
        }
    }
    file
}

#[test]
fn wal() {
    let runtime = runtime();
    let written = LogFixture::new(&runtime);
    let entries: Vec<_> = written.states.iter().flat_map(|state| &state.entries).collect();
    Target::new("wal").rounds(800).bytes_max(256).check(|bytes| {
        let mut source = Source::new(bytes);
        match source.below(4) {
            // Arbitrary bytes are refused, or result in an empty log.
            0 => drop(written.with(&runtime, source.rest())),
            // Parts are removed, repeated and inserted. A checksum for each record cannot detect that a whole
            // record is missing, so votes may be lost. But if the log opens, it contains only entries that
            // the fixture wrote, and their indexes have no gaps.
            1 => {
                if let Some(found) = written.with(&runtime, &damaged(&written.bytes, source.rest())) {
                    let first = found.purged.map_or(0, |purged| purged.index + 1);
                    for (index, entry) in (first..).zip(&found.entries) {
                        assert_eq!(entry.log_id.index, index, "the log has a gap");
                        assert!(entries.contains(&entry), "{entry:?} was never written");
                    }
                }
            }
            _ => {
                let damaged = damaged_in_place(&written.bytes, &mut source);
                if let Some(found) = written.with(&runtime, &damaged) {
                    written.place(&found, "damaged");
                }
            }
        }
    });
}
