//! A cluster restored from a backup: no number that a client may have seen is used again, and the history continues.

use super::layers::{defined, layer, layered, tree};
use super::*;
use crate::limits::HISTORY_ROW_BYTES;
use crate::{
    ApiKeyId, ClusterBootstrap, ClusterId, Digest, Epoch, FORMAT_VERSION_MAX, KeyLabel, LayerMode, NewApiKey,
    PruneRange, Restore, RestoreError, UserId, Version,
};
use std::collections::BTreeSet;

/// The time of the restore, in milliseconds.
const RESTORED_AT: i64 = 1_800_000_000_000;

fn cluster(name: &str) -> ClusterId {
    ClusterId::parse(name).expect("an id")
}

fn admin_key(secret: u8) -> NewApiKey {
    NewApiKey {
        id: ApiKeyId::parse("admin").expect("an id"),
        name: KeyLabel::parse("first administrator").expect("a label"),
        hash: Digest([secret; 32]),
        prefix: String::new(),
        permissions: BTreeSet::new(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

fn restore(at: i64, invalid: &[&ConfigId]) -> Restore {
    Restore {
        cluster_id: cluster("new"),
        admin_key: admin_key(2),
        at: Timestamp(at),
        request_id: crate::RequestId::parse("restore").expect("an id"),
        invalid: invalid.iter().map(|id| (*id).clone()).collect(),
        revocations: crate::LostRevocations::default(),
    }
}

fn bootstrap() -> Command {
    Command::Bootstrap(ClusterBootstrap {
        cluster_id: cluster("old"),
        admin_key: admin_key(1),
        active_version: FORMAT_VERSION_MAX,
    })
}

fn kept(key: &str) -> ConfigId {
    config("p", "default", key)
}

fn write(state: &mut State, key: &str) -> Version {
    accept(state, put(&kept(key), BindingChange::Keep, None, Precondition::Any));
    state.config(&kept(key)).expect("written").version
}

/// A cluster with the config `a` at version 3 and the schema `s0` at version 1.
fn backup() -> State {
    let mut state = State::default();
    accept(&mut state, bootstrap());
    accept(&mut state, create_project("p"));
    accept(&mut state, create_schema(&schema("p", "s0")));
    for _ in 0..3 {
        write(&mut state, "a");
    }
    state
}

#[test]
fn revisions_and_versions_continue_above_all_that_clients_may_have_seen() {
    let backup = backup();
    let mut lost = backup.clone();
    let seen = (0..50).map(|_| write(&mut lost, "a")).max().expect("versions");
    let mut state = backup.clone();
    let (commit, audit) = state.restore(&restore(RESTORED_AT, &[])).expect("restored");
    assert_eq!((state.revision(), audit.revision), (commit.revision, commit.revision));
    assert!(commit.revision > lost.revision() && audit.follows(backup.header().audit_head));
    assert_eq!(state.config(&kept("a")), backup.config(&kept("a")), "configs keep their versions");
    let old = write(&mut state, "a");
    let new = write(&mut state, "b");
    assert!(old > seen && new > seen, "{old} and {new}, {seen} was seen");
    assert_eq!(write(&mut state, "a"), old.next(), "then versions are consecutive again");
    let checked = state.revision();
    accept(&mut state, update_schema(&schema("p", "s0"), checked));
    let series = state.schema(&schema("p", "s0")).expect("a schema").clone();
    let versions: Vec<SchemaVersion> = series.all_versions().collect();
    assert_eq!((versions.len(), versions[0]), (2, SchemaVersion(1)));
    assert!(versions[1].0 >= commit.revision.0 && series.versions() == 2);
    assert!(series.has(versions[1]) && !series.has(SchemaVersion(2)), "a lost version does not exist");

    // A minute later the same backup is restored again.
    let mut again = backup;
    let (second, _) = again.restore(&restore(RESTORED_AT + 60_000, &[])).expect("restored");
    assert!(second.revision > state.revision() && write(&mut again, "a") > old.next());
}

#[test]
fn a_recovery_skips_the_numbers_of_lost_changes() {
    let mut state = backup();
    let kept = state.revision();
    let mut lost = state.clone();
    let seen = (0..50).map(|_| write(&mut lost, "a")).max().expect("versions");
    let revision = accept(&mut state, Command::Recover);
    assert!(revision > lost.revision() && write(&mut state, "a") > seen);
    assert_eq!(state.header().cluster_id, Some(cluster("old")));
    let gaps = &state.header().gaps;
    assert_eq!((gaps.rank(revision.0), gaps.has(kept.next().0)), (kept.next().0, false));
}

#[test]
fn every_bootstrap_restore_and_recovery_begins_an_incarnation() {
    let incarnation = |state: &State| state.header().incarnation.expect("an incarnation");
    let mut first = State::default();
    accept(&mut first, bootstrap());
    assert_eq!(incarnation(&backup()), incarnation(&first), "changes keep the incarnation");
    let mut recovered = backup();
    let mut restored = backup();
    let mut again = backup();
    accept(&mut recovered, Command::Recover);
    restored.restore(&restore(RESTORED_AT, &[])).expect("restored");
    let request_id = crate::RequestId::parse("another").expect("an id");
    again.restore(&Restore { request_id, ..restore(RESTORED_AT, &[]) }).expect("restored");
    let all = [&first, &recovered, &restored, &again].map(incarnation);
    assert_eq!(BTreeSet::from(all.map(|incarnation| incarnation.id)).len(), 4);
    assert_eq!(all.map(|incarnation| incarnation.upgraded_at), [None; 4]);
}

#[test]
fn an_upgraded_cluster_gets_its_incarnation_with_the_activation() {
    let cluster_id = cluster("old");
    let admin_key = admin_key(1);
    let mut state = State::default();
    accept(&mut state, Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key, active_version: 2 }));
    let before = accept(&mut state, Command::Recover);
    assert_eq!(state.header().incarnation, None, "members of the previous release would not have it");
    let activated = accept(&mut state, Command::ActivateVersion { version: 3 });
    let incarnation = state.header().incarnation.expect("an incarnation");
    assert!(incarnation.was_unnamed_at(before) && !incarnation.was_unnamed_at(activated));
}

#[test]
fn a_recovery_activates_the_format_version_that_it_needs() {
    for (before, after) in [(1, 2), (3, 3)] {
        let cluster_id = cluster("old");
        let admin_key = admin_key(1);
        let mut state = State::default();
        accept(
            &mut state,
            Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key, active_version: before }),
        );
        accept(&mut state, Command::Recover);
        assert_eq!(state.header().active_version, after, "from version {before}");
    }
}

#[test]
fn skipped_versions_are_not_part_of_the_history() {
    let mut state = backup();
    state.restore(&restore(RESTORED_AT, &[])).expect("restored");
    let first = write(&mut state, "a");
    write(&mut state, "a");
    let history = |state: &State| state.usage(&project("p")).history;
    let expected = |versions: u64| (versions, versions * (HISTORY_ROW_BYTES + 1));
    assert_eq!((history(&state).versions, history(&state).bytes), expected(4));
    let pruned = PruneRange { id: kept("a"), oldest: first, from: Version(0), bytes: None };
    accept(&mut state, Command::PruneHistory { pruned: vec![pruned] });
    assert_eq!((history(&state).versions, history(&state).bytes), expected(1));
    accept(&mut state, delete(&kept("a")));
    assert_eq!(history(&state).versions, 3);
    let mut again = State::default();
    state.rows().for_each(|row| again.insert(row));
    assert_eq!((rows(&again), again.usage(&project("p"))), (rows(&state), state.usage(&project("p"))));
}

#[test]
fn old_tokens_are_refused_and_the_new_administrator_key_works() {
    let mut state = backup();
    let ann = UserId::parse("ann").expect("an id");
    accept(&mut state, Command::RaiseEpochs { users: vec![ann.clone()] });
    let before = state.epoch(&ann);
    state.restore(&restore(RESTORED_AT, &[])).expect("restored");
    let restored = state.epoch(&ann);
    assert!(restored > before.next() && state.epoch(&UserId::parse("bob").expect("an id")) > Epoch(0));
    accept(&mut state, Command::RaiseEpochs { users: vec![ann.clone()] });
    assert_eq!(state.epoch(&ann), restored.next());
    for secret in [1, 2] {
        assert!(state.api_key_by_hash(&Digest([secret; 32])).is_some(), "the key {secret} is valid");
    }
    assert_eq!(state.header().cluster_id, Some(cluster("new")));
}

#[test]
fn a_config_that_breaks_its_schema_is_deleted_with_its_history_kept() {
    let mut state = backup();
    write(&mut state, "b");
    let (commit, _) = state.restore(&restore(RESTORED_AT, &[&kept("a")])).expect("restored");
    assert!(state.config(&kept("a")).is_none() && state.config(&kept("b")).is_some());
    let row = commit.config_revisions().next().expect("the deletion");
    assert_eq!((row.version.0, row.kind), (commit.revision.0, ChangeKind::Delete));
    assert_eq!(state.retired_config(&kept("a")).expect("deleted").history().versions, 4);
    assert_eq!(write(&mut state, "a"), row.version.next());
}

#[test]
fn a_merged_document_that_breaks_its_schema_is_hidden_with_all_that_is_made_from_it() {
    let mut state = tree();
    accept(&mut state, bootstrap());
    let checked = state.revision();
    accept(&mut state, layered(checked, defined("eu", 0, Some("staging"))));
    for (name, mode) in
        [("default", LayerMode::Replace), ("staging", LayerMode::Merge), ("eu", LayerMode::Merge)]
    {
        let written = layer(&state, name, mode, Precondition::Any);
        accept(&mut state, written);
    }
    let own = |name: &str| config("p", name, "a");
    state.restore(&restore(RESTORED_AT, &[&own("staging")])).expect("restored");
    let shown = ["default", "prod", "staging", "eu"].map(|name| state.stack(&own(name)).exists());
    assert_eq!(shown, [true, true, false, false]);
    assert_eq!(state.config(&own("staging")).map(|layer| layer.mode), Some(LayerMode::Hide));
    let checked = state.revision();
    accept(&mut state, layered(checked, defined("eu", 1, Some("prod"))));
    let version = state.environment(&environment("p", "eu")).expect("it exists").version;
    assert!(
        version.0 > u64::try_from(RESTORED_AT).expect("positive"),
        "version 2 may belong to a lost change"
    );
}

#[test]
fn a_restored_cluster_accepts_changes() {
    let mut state = backup();
    accept(&mut state, Command::SetReadOnly { on: true });
    state.restore(&restore(RESTORED_AT, &[])).expect("restored");
    write(&mut state, "a");
}

#[test]
fn a_restore_needs_another_cluster_id() {
    let mut state = backup();
    let same = Restore { cluster_id: cluster("old"), ..restore(RESTORED_AT, &[]) };
    assert_eq!(state.restore(&same).expect_err("refused"), RestoreError::SameCluster(cluster("old")));
    let empty = State::default().restore(&restore(RESTORED_AT, &[]));
    assert_eq!(empty.expect_err("refused"), RestoreError::NoCluster);
}
