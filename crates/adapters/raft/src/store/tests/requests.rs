//! The bodies of change requests are in every copy of the state, and leave it with their requests.

use super::super::backup::BackupReader;
use super::super::increment::IncrementWriter;
use super::super::replay::{Replay, RestoreTarget};
use super::*;
use crate::type_config::{LogEntry, Payload};
use application::KeyFilter;
use domain::{ChangeCommand, ChangeRequestId, ChangeWindow, Restore, Submission};
use openraft::EntryPayload;
use std::ops::Bound;

fn id(number: u64) -> ChangeRequestId {
    ChangeRequestId { project: config_id(0).project, number }
}

fn proposed(text: &str) -> Command {
    put(1, text, Precondition::Any)
}

fn submit(text: &str) -> Command {
    let command = Box::new(proposed(text));
    let window = ChangeWindow::default();
    Command::Change(ChangeCommand::Submit(Submission {
        edit: None,
        has_cohort_rules: false,
        direction: None,
        rules_version: 0,
        exemption: None,
        retries: None,
        command,
        message: Message::default(),
        window,
        replaces: None,
        plan: None,
        waive: std::collections::BTreeSet::new(),
    }))
}

/// Deletes the project and creates it again, so that its requests go and their numbers are free.
fn start_over() -> [Command; 2] {
    [Command::DeleteProject { name: id(0).project }, first_commands().remove(1)]
}

/// Applies commands that must be accepted, as one batch. Returns their log entries.
fn accept(store: &Store, commands: &[Command]) -> Vec<ApplyItem> {
    let from = store.published().progress().applied_index + 1;
    for outcome in store.apply(items(commands, from)).expect("applies") {
        assert!(matches!(outcome, Some(Outcome::Accepted { .. })), "{outcome:?}");
    }
    items(commands, from)
}

/// A store in the format of change requests, with requests for these documents.
fn with_requests(dir: &Path, texts: &[&str]) -> Store {
    let store = open(dir);
    accept(&store, &first_commands());
    accept(&store, &[Command::ActivateVersion { version: 3 }]);
    accept(&store, &texts.iter().map(|text| submit(text)).collect::<Vec<_>>());
    store
}

/// Asserts that the requests from number 1 on have these documents, and that no others are stored.
#[track_caller]
fn check(store: &Store, texts: &[&str]) {
    let expected: Vec<Command> = texts.iter().map(|text| proposed(text)).collect();
    let read = || {
        let bodies =
            (1..9).filter_map(|number| store.published().change_body(&id(number).body()).expect("reads"));
        bodies.map(|body| body.command).collect::<Vec<_>>()
    };
    assert_eq!(read(), expected, "before a checkpoint");
    store.checkpoint().expect("writes");
    assert_eq!(read(), expected, "after a checkpoint");
    let keys =
        store.engine.view().expect("a view").keys(Table::Requests, (Bound::Unbounded, Bound::Unbounded));
    assert_eq!(keys.expect("reads").len(), texts.len());
}

#[test]
fn a_body_is_stored_for_as_long_as_its_request() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = with_requests(dir.path(), &["1", "2", "3"]);
    check(&store, &["1", "2", "3"]);
    drop(store);
    let store = open(dir.path());
    check(&store, &["1", "2", "3"]);
    // One batch removes bodies from the disk and from itself, and uses a number again.
    accept(&store, &[&[submit("4")][..], &start_over(), &[submit("5")]].concat());
    check(&store, &["5"]);
    accept(&store, &start_over());
    check(&store, &[]);
}

#[test]
fn snapshots_and_deltas_replace_the_bodies() {
    let dir = tempfile::tempdir().expect("a folder");
    let at = |name: &str| dir.path().join(name);
    let [sender, by_snapshot, by_delta] = ["a", "b", "c"].map(|name| with_requests(&at(name), &["1", "2"]));
    by_snapshot.checkpoint().expect("writes");
    accept(&sender, &[&start_over()[..], &[submit("3")]].concat());
    sender.write_snapshot(&at("whole")).expect("writes");
    delta::write(&sender, delta::start_of(&by_delta), &at("delta"));
    for (receiver, file) in [(by_snapshot, "whole"), (by_delta, "delta")] {
        receiver.install(&at(file)).expect("installs");
        check(&receiver, &["3"]);
        assert_eq!(receiver.state_hash().expect("reads"), sender.state_hash().expect("reads"), "{file}");
    }
    let whole = sender.state_hash().expect("reads");
    let removal = (Table::Requests, tables::request_key(&id(1).body()), None);
    sender.engine.commit(&Batch { changes: vec![removal] }).expect("writes");
    assert_ne!(sender.state_hash().expect("reads"), whole, "the digest covers the bodies");
    std::fs::write(at("backup"), backup::write(&sender)).expect("written");
    let error = BackupReader::open(&at("backup")).and_then(BackupReader::finish).expect_err("refused");
    assert!(error.to_string().contains("it lacks the body of a change request"), "{error}");
}

#[test]
fn a_restore_has_the_bodies_of_the_backup_and_of_its_increments() {
    let dir = tempfile::tempdir().expect("a folder");
    let at = |name: &str| dir.path().join(name);
    let store = with_requests(&at("old"), &["1"]);
    std::fs::write(at("backup"), backup::write(&store)).expect("written");
    let after = store.published().position();
    let ApplyItem { log_id, content: LogContent::Command(command) } =
        accept(&store, &[submit("2")]).remove(0)
    else {
        panic!("the entry is a command");
    };
    let cluster_id = ClusterId::parse("c").expect("a name");
    let origin = IncrementOrigin { cluster_id, after, end: store.published().position() };
    let mut writer = IncrementWriter::begin(&origin).expect("begun");
    writer.entry(LogEntry { log_id, payload: EntryPayload::Normal(Payload::from(command)) }).expect("added");
    writer.finish().expect("ended");
    std::fs::write(at("increment"), writer.take()).expect("written");

    let mut replay = Replay::begin(&at("backup"), &at("replay"), RestoreTarget::Newest).expect("begun");
    replay.add(&at("increment")).expect("it follows the backup");
    replay.finish(&at("later")).expect("written");
    let restore = Restore {
        cluster_id: ClusterId::parse("d").expect("a name"),
        admin_key: new_key(9),
        at: Timestamp(99),
        request_id: RequestId::parse("r-2").expect("an id"),
        invalid: Vec::new(),
        revocations: domain::LostRevocations::default(),
    };
    let verified = BackupReader::open(&at("later")).and_then(BackupReader::finish).expect("a sound backup");
    verified.write_restored(&restore, &store.published().marker, &at("restored")).expect("written");
    let restored = open(&at("new"));
    restored.install(&at("restored")).expect("installs");
    check(&restored, &["1", "2"]);
}

#[test]
fn an_applied_request_and_an_emergency_change_notify_watchers() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = with_requests(dir.path(), &["1"]);
    let signal = store.follow(&config_id(1).environment_id(), &KeyFilter::default());
    let reason = domain::Reason::parse("outage").expect("text");
    for (command, notifies) in [
        (submit("2"), false),
        (Command::Change(ChangeCommand::Apply { id: id(1), command: Box::new(proposed("1")) }), true),
        (Command::Change(ChangeCommand::Emergency { reason, command: Box::new(proposed("3")) }), true),
    ] {
        accept(&store, std::slice::from_ref(&command));
        assert_eq!(signal.newest() == store.published().state.revision(), notifies, "{command:?}");
    }
}
