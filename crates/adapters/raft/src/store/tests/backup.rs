//! Tests of backups: they are complete, and any damage is found.

use super::super::backup::{self, BackupReader};
use super::*;
use domain::{DeletionRequest, EnvironmentDefinition, Revision};

/// Wraps a command as if it had been checked against the layers of other environments.
fn layered(command: Command) -> Command {
    Command::Layered {
        checked: Revision(u64::MAX),
        command: Box::new(command),
        overwrites: None,
        segments: None,
    }
}

/// A command that hides the config in the environment `up`, which inherits from the config's own environment.
fn hide(key: u8) -> Command {
    Command::PutConfig {
        write: ConfigWrite {
            id: ConfigId { environment: EnvironmentName::parse("up").expect("a name"), ..config_id(key) },
            content: Content::empty(),
            binding: BindingChange::Inherit,
            checked: None,
            expected: Precondition::Any,
            kind: ChangeKind::Update,
            keep_same: false,
            mode: domain::LayerMode::Hide,
            digest: None,
            sealing: domain::SealTerms::default(),
            edit: None,
        },
        message: Message::default(),
    }
}

/// A store with a project and several versions of two configs, one of them deleted and the other hidden.
pub(super) fn filled(dir: &Path) -> Store {
    let store = open(dir);
    let put = |key: u8, n: u64, expected: Precondition| Command::PutConfig {
        write: ConfigWrite {
            id: config_id(key),
            content: content(&n.to_string()),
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
    };
    let commands = [
        first_commands(),
        vec![
            put(1, 1, Precondition::Absent),
            put(1, 2, Precondition::Present),
            put(2, 3, Precondition::Absent),
            Command::DeleteConfig(DeletionRequest {
                id: config_id(2),
                expected: Precondition::Present,
                message: Message::default(),
            }),
            layered(Command::DefineEnvironment(EnvironmentDefinition {
                id: EnvironmentId {
                    project: config_id(1).project,
                    name: EnvironmentName::parse("up").expect("a name"),
                },
                expected: Version(0),
                base: Some(config_id(1).environment),
                is_abstract: false,
                description: domain::Description::default(),
                inherits_secrets: false,
                policy: None,
            })),
            layered(hide(1)),
        ],
    ]
    .concat();
    apply_all(&store, &commands, 1, 2, 2);
    assert_eq!(store.published().state.config_count(), 2, "one config and the layer that hides it");
    store
}

pub(super) fn write(store: &Store) -> Vec<u8> {
    let (origin, view) = store.backup_view(Timestamp(9)).expect("a view");
    let mut bytes = Vec::new();
    backup::write(&*view, &origin, &mut bytes).expect("written");
    bytes
}

/// The current documents in a valid backup.
fn read(file: &Path, bytes: &[u8]) -> io::Result<Vec<String>> {
    std::fs::write(file, bytes).expect("written");
    let mut reader = BackupReader::open(file)?;
    let mut found = Vec::new();
    while let Some(documents) = reader.next_documents()? {
        found
            .extend(documents.into_iter().filter_map(|document| Some(document.content?.as_str().to_owned())));
    }
    reader.finish().map(|_| found)
}

#[test]
fn a_backup_has_the_current_documents_and_any_damage_is_found() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = filled(dir.path());
    let file = dir.path().join("backup");
    let sound = write(&store);
    assert_eq!(read(&file, &sound).expect("a sound backup"), ["2"]);
    for at in 0..sound.len() {
        let mut damaged = sound.clone();
        damaged[at] ^= 0x10;
        assert!(read(&file, &damaged).is_err(), "a flipped bit at byte {at} went unnoticed");
    }
    for length in (0..sound.len()).step_by(11) {
        assert!(read(&file, &sound[..length]).is_err(), "a file cut to {length} bytes went unnoticed");
    }
    assert!(read(&file, &[sound.as_slice(), b"x"].concat()).is_err(), "a longer file went unnoticed");
}

#[test]
fn a_backup_does_not_contain_later_changes() {
    let dir = tempfile::tempdir().expect("a folder");
    let store = filled(dir.path());
    let file = dir.path().join("backup");
    let (origin, view) = store.backup_view(Timestamp(9)).expect("a view");
    let gone = layered(Command::DeleteConfig(DeletionRequest {
        id: config_id(1),
        expected: Precondition::Present,
        message: Message::default(),
    }));
    store.apply(items(&[gone], 20)).expect("applies");
    store.checkpoint().expect("writes");
    let mut bytes = Vec::new();
    backup::write(&*view, &origin, &mut bytes).expect("written");
    assert_eq!(read(&file, &bytes).expect("a sound backup"), ["2"]);
    assert_eq!(read(&file, &write(&store)).expect("a sound backup"), Vec::<String>::new());
}
