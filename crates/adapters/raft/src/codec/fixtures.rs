//! One encoded command of each kind, in the form in which it was first written. The files are never edited:
//! if a file no longer decodes to the same command, clusters with such a log cannot be upgraded.

mod first_release;
mod growth;
mod layers;
mod reviews;
mod rollouts;
mod secrets;

use super::command::{decode_command, encode_command, taken};
use domain::{
    Actor, AdmissionRequest, ApiKeyId, Binding, BindingChange, ChangeKind, ClusterBootstrap, ClusterId,
    Command, ConfigId, ConfigKey, ConfigWrite, Content, DeletionRequest, Dialect, Digest, DisplayName,
    EnvironmentId, EnvironmentName, Epoch, Grant, Idempotency, KeyLabel, KeyRef, KeyRotation, MemberAddress,
    MemberId, MemberName, Message, NewApiKey, NewMember, Operation, Permission, Precondition, ProjectName,
    ProjectUpdate, Proposal, Provenance, PruneRange, Quotas, RequestId, Retention, Revision, RoleName,
    SchemaCreation, SchemaId, SchemaMode, SchemaName, SchemaRef, SchemaUpdate, SchemaUse, SchemaVersion,
    Timestamp, TraceId, UserId, UserRights, Version,
};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

fn project() -> ProjectName {
    ProjectName::parse("shop").expect("a name")
}

fn environment() -> EnvironmentName {
    EnvironmentName::parse("prod").expect("a name")
}

fn config() -> ConfigId {
    let key = ConfigKey::parse("web.limits").expect("a key");
    ConfigId { project: project(), environment: environment(), key }
}

fn schema() -> SchemaId {
    SchemaId { project: project(), name: SchemaName::parse("limits").expect("a name") }
}

fn port() -> SchemaName {
    SchemaName::parse("port").expect("a name")
}

fn key_ref() -> KeyRef {
    KeyRef { project: Some(project()), id: ApiKeyId::parse("ak-1").expect("an id") }
}

fn new_key() -> NewApiKey {
    NewApiKey {
        id: key_ref().id,
        name: KeyLabel::parse("deploy").expect("a label"),
        hash: Digest([0xab; 32]),
        prefix: "gdn_sk_abcde".to_owned(),
        permissions: BTreeSet::from([Permission::DocumentRead, Permission::DocumentWrite]),
        environments: Some(BTreeSet::from([environment()])),
        key_prefixes: Some(BTreeSet::from(["web.".to_owned()])),
        expires_at: Some(Timestamp(1_900_000_000_000)),
    }
}

fn new_member() -> NewMember {
    let address = |text: &str| MemberAddress::parse(text).expect("an address");
    NewMember {
        id: MemberId::new(MemberId::MAX).expect("an id"),
        name: MemberName::parse("node4").expect("a name"),
        peer_addr: address("10.0.0.4:9080"),
        api_url: address("https://node4.example:8443"),
    }
}

fn put(binding: BindingChange, expected: Precondition, kind: ChangeKind) -> Command {
    Command::PutConfig {
        write: ConfigWrite {
            id: config(),
            content: Content::from_compact("{\"rate\":1.50,\"big\":12345678901234567890}").expect("small"),
            binding,
            checked: Some(SchemaRef { name: schema().name, version: SchemaVersion(3) }),
            expected,
            kind,
            keep_same: false,
            mode: domain::LayerMode::Replace,
            digest: None,
            sealing: domain::SealTerms::default(),
        },
        message: Message::parse("why").expect("short"),
    }
}

/// A put that creates no version if it changes nothing.
fn quiet(expected: Precondition, kind: ChangeKind) -> Command {
    let mut command = put(BindingChange::Keep, expected, kind);
    if let Command::PutConfig { write: ConfigWrite { keep_same, .. }, .. } = &mut command {
        *keep_same = true;
    }
    command
}

/// A transaction that creates no version if it changes nothing.
fn quiet_transact() -> Command {
    let mut command = transact();
    if let Command::Transact { operations, .. } = &mut command {
        for operation in operations {
            if let Operation::Put(ConfigWrite { keep_same, expected, .. }) = operation {
                (*keep_same, *expected) = (true, Precondition::Any);
            }
        }
    }
    command
}

/// A transaction with every kind of operation.
fn transact() -> Command {
    let put = put(BindingChange::Keep, Precondition::Version(Version(7)), ChangeKind::Update);
    let Command::PutConfig { write, message } = put else { unreachable!("expected a put") };
    let id = write.id.clone();
    let operations = vec![
        Operation::Check { id: id.clone(), expected: Precondition::Absent },
        Operation::Put(write),
        Operation::Delete { id, expected: Precondition::Present },
    ];
    Command::Transact { operations, message }
}

/// A transaction of an import.
fn import() -> Command {
    let binding = BindingChange::Set(Some(Binding { schema: schema().name, pinned: None }));
    let put = put(binding, Precondition::Absent, ChangeKind::Import);
    let Command::PutConfig { write, message } = put else { unreachable!("expected a put") };
    Command::Transact { operations: vec![Operation::Put(write)], message }
}

fn user() -> UserId {
    UserId::parse("0198c0de").expect("an id")
}

/// Rights with every kind of scope.
fn user_rights() -> UserRights {
    let grant = Grant {
        role: RoleName::parse("editor").expect("a name"),
        permissions: [Permission::DocumentRead, Permission::DocumentWrite].into(),
        project: Some(project()),
        environments: Some([environment()].into()),
        key_prefixes: Some(["app.".to_owned()].into()),
    };
    let everywhere = Grant { project: None, environments: None, key_prefixes: None, ..grant.clone() };
    UserRights { epoch: Epoch(3), grants: vec![grant, everywhere], as_of: None }
}

fn rotate_api_key() -> Command {
    Command::RotateApiKey(KeyRotation {
        key: key_ref(),
        hash: Digest([0xcd; 32]),
        prefix: "gdn_sk_fghij".to_owned(),
        overlap_ms: 0,
    })
}

fn change_project() -> Command {
    Command::ChangeProject(ProjectUpdate {
        name: project(),
        display_name: Some(DisplayName::parse("The shop").expect("short")),
        quotas: Some(Quotas { documents: Some(5), ..Quotas::default() }),
        retention: Some(Retention { versions: Some(10), age_ms: Some(86_400_000) }),
    })
}

fn pruned() -> PruneRange {
    PruneRange { id: config(), oldest: Version(4), from: Version(0), bytes: None }
}

fn create_project() -> Command {
    Command::CreateProject { name: project(), display_name: DisplayName::default() }
}

fn bootstrap(active_version: u32) -> Command {
    let cluster_id = ClusterId::parse("c-1").expect("a name");
    Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key: new_key(), active_version })
}

/// Every kind of command, with every form of its fields.
#[expect(clippy::too_many_lines, reason = "one line for each kind")]
fn commands() -> Vec<(&'static str, Command)> {
    let text = || Content::from_compact("{\"type\":\"object\"}").expect("small");
    let name = DisplayName::parse("The shop").expect("short");
    let pinned = Binding { schema: schema().name, pinned: Some(SchemaVersion(2)) };
    let follow = Binding { schema: schema().name, pinned: None };
    let environment_id = EnvironmentId { project: project(), name: environment() };
    let rollback = ChangeKind::Rollback { from: Version(4) };
    vec![
        ("bootstrap", bootstrap(1)),
        ("bootstrap_version", bootstrap(2)),
        ("activate_version", Command::ActivateVersion { version: 2 }),
        ("create_project", Command::CreateProject { name: project(), display_name: name }),
        ("delete_project", Command::DeleteProject { name: project() }),
        ("create_environment", Command::CreateEnvironment { id: environment_id.clone() }),
        ("delete_environment", Command::DeleteEnvironment { id: environment_id }),
        (
            "create_schema",
            Command::CreateSchema(SchemaCreation {
                id: schema(),
                schema: text(),
                dialect: Dialect::Draft202012,
                mode: SchemaMode::Strict,
                uses: Vec::new(),
            }),
        ),
        (
            "update_schema",
            Command::UpdateSchema(SchemaUpdate {
                id: schema(),
                schema: text(),
                dialect: Dialect::Draft4,
                mode: Some(SchemaMode::Strict),
                expected: Some(SchemaVersion(2)),
                checked: Revision(77),
                uses: Vec::new(),
            }),
        ),
        (
            "update_schema_ratchet",
            Command::UpdateSchema(SchemaUpdate {
                id: schema(),
                schema: text(),
                dialect: Dialect::Draft7,
                mode: Some(SchemaMode::Ratchet),
                expected: None,
                checked: Revision(0),
                uses: Vec::new(),
            }),
        ),
        (
            "create_schema_uses",
            Command::CreateSchema(SchemaCreation {
                id: schema(),
                schema: Content::from_compact("{\"$ref\":\"schema:port@2\"}").expect("small"),
                dialect: Dialect::Draft202012,
                mode: SchemaMode::Strict,
                uses: vec![SchemaUse { name: port(), version: SchemaVersion(2), newest: false }],
            }),
        ),
        (
            "update_schema_uses",
            Command::UpdateSchema(SchemaUpdate {
                id: schema(),
                schema: Content::from_compact("{\"$ref\":\"schema:port\"}").expect("small"),
                dialect: Dialect::Draft202012,
                mode: None,
                expected: None,
                checked: Revision(78),
                uses: vec![SchemaUse { name: port(), version: SchemaVersion(3), newest: true }],
            }),
        ),
        ("hold_schema", Command::HoldSchema { id: schema(), hold: true }),
        ("delete_schema", Command::DeleteSchema { id: schema(), expected: None }),
        ("put_keep", put(BindingChange::Keep, Precondition::Version(Version(7)), ChangeKind::Update)),
        ("put_pinned", put(BindingChange::Set(Some(pinned)), Precondition::Absent, ChangeKind::Create)),
        ("put_follow", put(BindingChange::Set(Some(follow)), Precondition::Present, ChangeKind::Update)),
        ("put_patch", put(BindingChange::Keep, Precondition::Version(Version(8)), ChangeKind::Patch)),
        ("put_any", quiet(Precondition::Any, ChangeKind::Update)),
        ("put_undelete", quiet(Precondition::Absent, ChangeKind::Undelete { from: Version(4) })),
        ("transact_any", quiet_transact()),
        ("put_unbound", put(BindingChange::Set(None), Precondition::Present, rollback)),
        (
            "delete_config",
            Command::DeleteConfig(DeletionRequest {
                id: config(),
                expected: Precondition::Version(Version(9)),
                message: Message::default(),
            }),
        ),
        ("transact", transact()),
        ("change_project", change_project()),
        ("prune_history", Command::PruneHistory { pruned: vec![pruned()] }),
        ("transact_import", import()),
        ("create_api_key", Command::CreateApiKey { project: Some(project()), key: new_key() }),
        ("revoke_api_key", Command::RevokeApiKey { key: key_ref() }),
        ("rotate_api_key", rotate_api_key()),
        (
            "admit_member",
            Command::AdmitMember(AdmissionRequest { member: new_member(), learner: false, replaces: None }),
        ),
        (
            "admit_learner",
            Command::AdmitMember(AdmissionRequest { member: new_member(), learner: true, replaces: None }),
        ),
        ("raise_epochs", Command::RaiseEpochs { users: vec![user()] }),
        (
            "record_rights_change",
            Command::RecordRightsChange { users: vec![user()], version: domain::RightsVersion(7) },
        ),
        ("anchor_audit", anchor_audit()),
        ("by_a_person", create_project()),
        ("from_somewhere", create_project()),
        ("with_a_message", create_project()),
        ("retire_member", Command::RetireMember { id: new_member().id }),
        ("update_member", Command::UpdateMember { member: new_member() }),
        ("set_read_only", Command::SetReadOnly { on: true }),
        ("recover", Command::Recover),
        ("migrate", Command::Migrate),
        (
            "replace_member",
            Command::AdmitMember(AdmissionRequest {
                member: new_member(),
                learner: false,
                replaces: MemberId::new(3).ok(),
            }),
        ),
    ]
}

/// The commands that a cluster with format version 1 refuses.
const OF_VERSION_2: &[&str] = &[
    "admit_learner",
    "record_rights_change",
    "set_read_only",
    "recover",
    "replace_member",
    "define_environment",
    "hold_key",
    "put_overwrite",
    "hold_layers",
    "put_merge",
    "transact_promote",
];

fn anchor_audit() -> Command {
    let place = |number, byte| domain::AuditPosition { number, head: Digest([byte; 32]) };
    Command::AnchorAudit { cut: place(5, 6), end: place(70, 7) }
}

#[test]
fn every_command_ever_written_still_decodes() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/commands");
    for (n, (name, command)) in commands().into_iter().chain(layers::commands()).enumerate() {
        let proposal = Proposal {
            command,
            actor: match (n, name) {
                (0, _) => Actor::System,
                (_, "by_a_person") => Actor::User(user()),
                _ => Actor::ApiKey(key_ref()),
            },
            request_id: RequestId::parse("req-1").expect("an id"),
            at: Timestamp(1_780_000_000_123),
            idempotency: (name == "transact")
                .then_some(Idempotency { key: Digest([1; 32]), request: Digest([2; 32]) }),
            user_rights: (name == "by_a_person").then(|| Arc::new(user_rights())),
            provenance: match name {
                "from_somewhere" => Provenance {
                    address: Some([192, 0, 2, 1].into()),
                    trace_id: Some(TraceId::parse("0af7651916cd43dd8448eb211c80319c").expect("an id")),
                    message: None,
                },
                "with_a_message" => Provenance {
                    message: Some(Message::parse("why").expect("text")),
                    ..Provenance::default()
                },
                _ => Provenance::default(),
            },
        };
        let path = dir.join(format!("{name}.bin"));
        if std::env::var_os("NEW_FIXTURES").is_some() && !path.exists() {
            std::fs::write(&path, encode_command(&proposal).expect("encodes")).expect("writes");
        }
        let bytes = std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        assert_eq!(decode_command(&bytes).expect(name), proposal, "{name}");
        // Members that run an older release must decode the commands that this release writes.
        assert_eq!(encode_command(&proposal).expect("encodes"), bytes, "the encoding of {name} has changed");
        assert_eq!(proposal.command.properties().format_version > 1, OF_VERSION_2.contains(&name), "{name}");
    }
}

#[test]
fn a_command_in_the_log_has_the_time_of_the_leader() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures");
    let asked = std::fs::read(folder.join("commands/transact.bin")).expect("a fixture");
    let at = Timestamp(1_790_000_000_321);
    let path = folder.join("commands-taken/transact.bin");
    if std::env::var_os("NEW_FIXTURES").is_some() && !path.exists() {
        std::fs::create_dir_all(folder.join("commands-taken")).expect("a folder");
        std::fs::write(&path, taken(&asked, at)).expect("writes");
    }
    let bytes = std::fs::read(&path).expect("a fixture");
    assert_eq!(taken(&asked, at), bytes);
    let expected = Proposal { at, ..decode_command(&asked).expect("a command") };
    assert_eq!(decode_command(&bytes).expect("an accepted command"), expected);
    for end in 0..bytes.len() {
        assert!(decode_command(&bytes[..end]).is_err(), "cut at {end}");
    }
    assert!(decode_command(&taken(&bytes, at)).is_err(), "taken twice");
}

#[test]
fn malformed_commands_are_refused() {
    for bytes in [&[][..], &[1], &[2, 0x80], &[1, 0x80], &[1, 0xff, 0xff], &[1, 0xdf, 0xff, 0xff, 0xff, 0xff]]
    {
        assert!(decode_command(bytes).is_err(), "{bytes:?}");
    }
}
