//! Tests that a restart, a snapshot and a replay of the log always result in the same state.

mod audit_chain;
mod backup;
mod changes;
mod current_versions;
mod delta;
mod first_release;
mod formats;
mod increment;
mod requests;

use super::*;
use crate::codec::command::encode_command;
use crate::type_config::LeaderId;
use application::ports::Archive as _;
use domain::{
    Actor, BindingChange, ChangeKind, ClusterBootstrap, ClusterId, Command, ConfigId, ConfigKey, ConfigWrite,
    Content, DeletionRequest, Digest, DisplayName, EnvironmentId, EnvironmentName, FORMAT_VERSION_MAX,
    KeyLabel, Message, NewApiKey, Precondition, ProjectName, Proposal, RequestId, SchemaCreation, SchemaId,
    SchemaName, SchemaRef, SchemaUpdate, SchemaVersion, Timestamp, Version,
};
use futures::FutureExt as _;
use openraft::vote::RaftLeaderId as _;
use proptest::prelude::*;
use std::path::Path;

fn log_id(index: u64) -> LogId {
    LogId::new(LeaderId::new(1, 1), index)
}

fn open(dir: &Path) -> Store {
    let engine = DiskEngine::open(dir).expect("a file");
    Store::open(Arc::new(engine)).expect("a store")
}

fn content(text: &str) -> Content {
    Content::from_compact(text).expect("small")
}

fn config_id(key: u8) -> ConfigId {
    ConfigId {
        project: ProjectName::parse("p").expect("a name"),
        environment: EnvironmentName::parse("default").expect("a name"),
        // Some keys have several segments and share a prefix with others.
        key: ConfigKey::parse(&if key % 3 == 2 { format!("k{key}/A:x+y") } else { format!("k{key}") })
            .expect("a key"),
    }
}

fn schema_id(name: u8) -> SchemaId {
    SchemaId {
        project: ProjectName::parse("p").expect("a name"),
        name: SchemaName::parse(&format!("s{name}")).expect("a name"),
    }
}

fn user(n: u8) -> domain::UserId {
    domain::UserId::parse(&format!("u{n}")).expect("an id")
}

fn new_key(id: u8) -> NewApiKey {
    NewApiKey {
        id: domain::ApiKeyId::parse(&format!("ak-{id}")).expect("an id"),
        name: KeyLabel::parse("key").expect("a label"),
        hash: Digest([id; 32]),
        prefix: "gdn_sk_".to_owned(),
        permissions: domain::Permission::ALL.iter().copied().collect(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

/// Permissions are declared in the order of their format versions.
fn permissions_of_format_2() -> std::collections::BTreeSet<domain::Permission> {
    domain::Permission::ALL
        .iter()
        .copied()
        .take_while(|permission| *permission != domain::Permission::ChangePropose)
        .collect()
}

fn put(key: u8, text: &str, expected: Precondition) -> Command {
    Command::PutConfig {
        write: ConfigWrite {
            id: config_id(key),
            content: content(text),
            binding: BindingChange::Keep,
            checked: None,
            expected,
            kind: ChangeKind::Update,
            keep_same: false,
            mode: domain::LayerMode::Replace,
            digest: None,
            sealing: domain::SealTerms::default(),
            edit: None,
        },
        message: Message::default(),
    }
}

/// Accepted and rejected commands of every kind.
fn command() -> impl Strategy<Value = Command> {
    let project = || ProjectName::parse("p").expect("a name");
    let environment = |n: u8| EnvironmentId {
        project: ProjectName::parse("p").expect("a name"),
        name: EnvironmentName::parse(&format!("e{n}")).expect("a name"),
    };
    let binding = prop_oneof![
        Just((BindingChange::Keep, None)),
        (0..2_u8, 1..3_u64).prop_map(|(name, version)| {
            let name = schema_id(name).name;
            let binding = domain::Binding { schema: name.clone(), pinned: Some(SchemaVersion(version)) };
            let checked = SchemaRef { name, version: SchemaVersion(version) };
            (BindingChange::Set(Some(binding)), Some(checked))
        }),
    ];
    let put = (0..6_u8, any::<u16>(), binding, prop::bool::ANY).prop_map(
        move |(key, n, (binding, checked), new)| Command::PutConfig {
            write: ConfigWrite {
                id: config_id(key),
                content: content(&format!("{{\"n\":{n}}}")),
                binding,
                checked,
                expected: if new { Precondition::Absent } else { Precondition::Present },
                kind: ChangeKind::Update,
                keep_same: false,
                mode: domain::LayerMode::Replace,
                digest: None,
                sealing: domain::SealTerms::default(),
                edit: None,
            },
            message: Message::default(),
        },
    );
    prop_oneof![
        8 => put,
        2 => (0..6_u8).prop_map(|key| Command::DeleteConfig(DeletionRequest {
            id: config_id(key),
            expected: Precondition::Present,
            message: Message::default(),
        })),
        1 => (0..6_u8, 1..9_u64).prop_map(|(key, oldest)| Command::PruneHistory {
            pruned: vec![domain::PruneRange {
                id: config_id(key), oldest: Version(oldest), from: Version(0), bytes: None,
            }],
        }),
        3 => (0..6_u8).prop_map(|key| {
            let domain::ConfigId { project, environment, key } = config_id(key);
            let target = |version| domain::PurgeTarget {
                environment: environment.clone(), key: key.clone(), version: Version(version), deleted_at: Timestamp(1),
            };
            Command::PurgeDeleted(domain::PurgeRequest { project, configs: (1..40).map(target).collect() })
        }),
        1 => (0..2_u8).prop_map(|name| Command::CreateSchema(SchemaCreation { id: schema_id(name), schema: content("true"), dialect: domain::Dialect::Draft202012, mode: domain::SchemaMode::Strict, uses: Vec::new() })),
        1 => (0..2_u8).prop_map(|name| Command::UpdateSchema(SchemaUpdate { id: schema_id(name), schema: content("{}"), dialect: domain::Dialect::Draft7, mode: None, expected: None, checked: domain::Revision(u64::MAX), uses: Vec::new() })),
        1 => (0..2_u8).prop_map(|name| Command::DeleteSchema { id: schema_id(name), expected: None }),
        1 => (0..2_u8).prop_map(move |n| Command::CreateEnvironment { id: environment(n) }),
        1 => (0..2_u8).prop_map(move |n| Command::DeleteEnvironment { id: environment(n) }),
        1 => (1..5_u8).prop_map(move |id| Command::CreateApiKey { project: Some(project()), key: new_key(id) }),
        1 => (0..3_u8).prop_map(|n| Command::RaiseEpochs { users: vec![user(n)] }),
        1 => (1..5_u8).prop_map(move |id| Command::RevokeApiKey {
            key: domain::KeyRef { project: Some(project()), id: new_key(id).id },
        }),
    ]
}

fn proposal(command: Command, at: i64) -> Proposal<Command> {
    Proposal {
        command,
        actor: Actor::System,
        request_id: RequestId::parse("r-1").expect("an id"),
        at: Timestamp(at),
        idempotency: None,
        user_rights: None,
        provenance: domain::Provenance::default(),
    }
}

fn items(commands: &[Command], from: u64) -> Vec<ApplyItem> {
    let numbered = commands.iter().zip(from..);
    numbered
        .map(|(command, index)| {
            let bytes = encode_command(&proposal(command.clone(), i64::try_from(index).expect("small")));
            ApplyItem { log_id: log_id(index), content: LogContent::Command(bytes.expect("encodes").into()) }
        })
        .collect()
}

fn first_commands() -> Vec<Command> {
    let name = ProjectName::parse("p").expect("a name");
    vec![
        Command::Bootstrap(ClusterBootstrap {
            cluster_id: ClusterId::parse("c").expect("a name"),
            // The golden files are compared in the newest released format, which both releases of a cluster write.
            admin_key: NewApiKey { permissions: permissions_of_format_2(), ..new_key(0) },
            active_version: 2,
        }),
        Command::CreateProject { name, display_name: DisplayName::default() },
    ]
}

/// Applies in batches of varying size, with a checkpoint after some.
fn apply_all(store: &Store, commands: &[Command], from: u64, batch: usize, checkpoint_every: usize) {
    for (n, chunk) in commands.chunks(batch.max(1)).enumerate() {
        let offset = u64::try_from(n * batch.max(1)).expect("small");
        store.apply(items(chunk, from + offset)).expect("applies");
        if checkpoint_every > 0 && n % checkpoint_every == 0 {
            store.checkpoint().expect("writes");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// Replaying the whole log, replaying it with a restart in between, and installing a snapshot before
    /// replaying the rest all result in the same hash of all tables.
    #[test]
    fn a_snapshot_with_the_rest_of_the_log_equals_the_whole_log(
        commands in prop::collection::vec(command(), 1..80),
        cut in 0..80_usize,
        batch in 1..7_usize,
        checkpoint_every in 0..4_usize,
    ) {
        let commands = [first_commands(), commands].concat();
        let cut = cut.min(commands.len());
        let (head, tail) = commands.split_at(cut);
        let tail_index = 1 + u64::try_from(cut).expect("small");
        let folder = || tempfile::tempdir().expect("a folder");

        let whole = (folder(), ());
        let log = open(whole.0.path());
        apply_all(&log, &commands, 1, batch, checkpoint_every);

        let restarted = folder();
        {
            let store = open(restarted.path());
            apply_all(&store, head, 1, batch, checkpoint_every);
            store.checkpoint().expect("writes");
        }
        let store = open(restarted.path());
        prop_assert_eq!(store.progress().borrow().applied_index, cut as u64);
        apply_all(&store, tail, tail_index, batch, checkpoint_every);
        prop_assert_eq!(store.state_hash().expect("reads"), log.state_hash().expect("reads"));

        let sender = folder();
        let receiver = folder();
        let source = open(sender.path());
        apply_all(&source, head, 1, batch, checkpoint_every);
        let file = sender.path().join("s.snap");
        source.write_snapshot(&file).expect("writes");
        let target = open(receiver.path());
        // The previous content of the receiver must be replaced.
        apply_all(&target, &first_commands(), 1, 1, 1);
        target.install(&file).expect("installs");
        apply_all(&target, tail, tail_index, batch, checkpoint_every);
        prop_assert_eq!(target.state_hash().expect("reads"), log.state_hash().expect("reads"));
        prop_assert_eq!(
            target.published().state.header().audit_head,
            log.published().state.header().audit_head
        );
    }
}

#[test]
fn documents_are_readable_before_during_and_after_a_checkpoint() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    let puts = |n: u64| {
        let expected = if n == 1 { Precondition::Absent } else { Precondition::Present };
        put(1, &n.to_string(), expected)
    };
    store.apply(items(&first_commands(), 1)).expect("applies");
    for n in 1..=9 {
        store.apply(items(&[puts(n)], n + 2)).expect("applies");
        if n % 4 == 0 {
            store.checkpoint().expect("writes");
        }
    }
    let archive = store.published();
    for n in 1..=9 {
        let read = archive.config_revision(&config_id(1), Version(n)).expect("reads").expect("exists");
        assert_eq!(read.content, Some(content(&n.to_string())));
    }
    let history = archive.config_history(&config_id(1), Some(Version(8)), 3).expect("reads");
    assert_eq!(history.iter().map(|v| v.version.0).collect::<Vec<_>>(), [7, 6, 5]);
    assert_eq!(archive.config_history(&config_id(1), None, 100).expect("reads").len(), 9);
}

/// Only the task that writes the periodic checkpoints stops the node.
#[test]
fn a_checkpoint_that_fails_for_a_backup_makes_the_next_one_due() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    store.apply(items(&first_commands(), 1)).expect("applies");
    std::fs::remove_dir_all(dir.path().join("history")).expect("the folder exists");
    let cause = store.backup_view(Timestamp(0)).err().expect("the history cannot be written").to_string();
    assert!(store.checkpoint_due().now_or_never().is_some());
    let next = store.checkpoint().expect_err("no later checkpoint succeeds").to_string();
    assert_eq!(next, format!("an earlier checkpoint failed: {cause}"));
}

#[test]
fn a_put_is_not_simple_while_its_project_has_a_guard() {
    let guarded = include_bytes!("../../../fixtures/rows/request_watching_start.bin");
    let row = crate::codec::row::decode(guarded).expect("a row");
    let domain::Row::ChangeRequest(request) = &row else { panic!("not a request: {row:?}") };
    let project = request.id.project.clone();
    let mut state = State::default();
    state.insert(row);

    let are_simple = |project: &ProjectName| {
        let mut plain = put(1, "1", Precondition::Any);
        plain.writes_mut()[0].id.project = project.clone();
        let command = Box::new(plain.clone());
        let layered = Command::Layered { checked: Revision(1), command, overwrites: None, segments: None };
        let items = ApplyItem::decode_all(items(&[plain, layered], 1)).expect("they decode");
        items.iter().map(|item| item.is_simple_put(&state)).collect::<Vec<_>>()
    };
    assert_eq!(are_simple(&project), [false, false]);
    assert_eq!(are_simple(&ProjectName::parse("other").expect("a name")), [true, true]);
}

#[test]
fn a_checkpoint_is_due_when_much_waits_for_it() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    let is_due = || store.checkpoint_due().now_or_never().is_some();
    store.apply(items(&first_commands(), 1)).expect("applies");
    let document = format!("\"{}\"", "x".repeat(1_000_000));
    let put = Command::PutConfig {
        write: ConfigWrite {
            id: config_id(1),
            content: content(&document),
            binding: BindingChange::Keep,
            checked: None,
            expected: Precondition::Any,
            kind: ChangeKind::Update,
            keep_same: false,
            mode: domain::LayerMode::Replace,
            digest: None,
            sealing: domain::SealTerms::default(),
            edit: None,
        },
        message: Message::default(),
    };
    let puts = PENDING_BYTES_MAX / 2 / document.len();
    let mut next = 3..;
    let mut apply = |count: usize| {
        for index in next.by_ref().take(count) {
            store.apply(items(std::slice::from_ref(&put), index)).expect("applies");
        }
    };
    apply(puts);
    assert!(!is_due());
    apply(2);
    assert!(is_due());
    apply(2);
    assert!(!is_due(), "once for each checkpoint");
    store.checkpoint().expect("writes");
    apply(puts);
    assert!(!is_due());
}

#[test]
fn a_damaged_snapshot_changes_nothing() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    store.apply(items(&first_commands(), 1)).expect("applies");
    let file = dir.path().join("s.snap");
    store.write_snapshot(&file).expect("writes");
    let before = store.state_hash().expect("reads");
    let bytes = std::fs::read(&file).expect("reads");
    for at in (0..bytes.len()).step_by(7) {
        let mut damaged = bytes.clone();
        damaged[at] ^= 0x10;
        std::fs::write(&file, &damaged).expect("writes");
        assert!(store.install(&file).is_err(), "a flipped bit at byte {at} went unnoticed");
    }
    for length in (0..bytes.len()).step_by(11) {
        std::fs::write(&file, &bytes[..length]).expect("writes");
        assert!(store.install(&file).is_err(), "a file cut to {length} bytes went unnoticed");
    }
    assert_eq!(store.state_hash().expect("reads"), before);
}

#[test]
fn a_command_of_a_newer_release_fails_and_changes_nothing() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = open(dir.path());
    let newer = proposal(Command::ActivateVersion { version: FORMAT_VERSION_MAX + 1 }, 1);
    let newer = encode_command(&newer).expect("encodes");
    for bytes in [&[9_u8, 1, 2][..], &[1, 0xff], &[], &newer] {
        let item = ApplyItem {
            log_id: log_id(1),
            content: LogContent::Command(bytes::Bytes::copy_from_slice(bytes)),
        };
        assert!(store.apply(vec![item]).is_err());
    }
    assert_eq!(store.progress().borrow().applied_index, 0);
}
