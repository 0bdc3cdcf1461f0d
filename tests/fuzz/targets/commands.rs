//! Encoded commands. Invalid bytes are refused. A decoded command survives a round trip through the encoding. Applying
//! a command never panics, and a refused command changes nothing.

use adapter_raft::codec::command::{decode_command, decode_outcome, encode_command, encode_outcome};
use domain::{Actor, Command, ConfigWrite, Outcome, Precondition, Proposal, Row, State};
use fuzz::Target;
use std::cell::RefCell;
use std::path::{Path, PathBuf};

/// The fixtures: one encoded command of each kind.
fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/adapters/raft/fixtures/commands")
}

fn fixture(name: &str) -> Proposal<Command> {
    let path = fixtures().join(format!("{name}.bin"));
    let bytes = std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    decode_command(&bytes).expect("a fixture is a command")
}

/// The commands that create a state in which the fixtures have an effect.
pub fn settled_commands() -> Vec<Proposal<Command>> {
    let names = ["bootstrap", "create_project", "create_environment", "create_schema", "create_api_key"];
    let by_the_cluster = |name: &str| Proposal { actor: Actor::System, ..fixture(name) };
    let mut put = by_the_cluster("put_unbound");
    if let Command::PutConfig { write: ConfigWrite { expected, checked, .. }, .. } = &mut put.command {
        *expected = Precondition::Absent;
        *checked = None;
    }
    names.iter().map(|name| by_the_cluster(name)).chain([put]).collect()
}

fn settled() -> State {
    let mut state = State::default();
    for command in settled_commands() {
        state.apply(&command);
    }
    assert!(state.revision().0 >= 5, "only {} of the commands were accepted", state.revision());
    state
}

fn rows(state: &State) -> Vec<Row> {
    state.rows().collect()
}

/// Applies a command, and checks the invariants that hold for every outcome.
fn apply(state: &mut State, command: &Proposal<Command>) {
    let before = rows(state);
    let revision = state.revision();
    let applied = state.apply(command);
    match &applied.outcome {
        Outcome::Accepted { revision: made, .. } if applied.committed.is_none() => {
            assert_eq!((*made, state.revision()), (revision, revision));
            assert_eq!(rows(state), before, "a command without a commit changed the state: {command:?}");
        }
        Outcome::Accepted { revision: made, .. } => {
            assert_eq!((*made, state.revision()), (revision.next(), revision.next()));
        }
        Outcome::Rejected { revision: at, .. } => {
            assert_eq!((*at, state.revision()), (revision, revision));
            assert_eq!(rows(state), before, "a refused command changed the state: {command:?}");
            assert!(applied.committed.is_none());
        }
        Outcome::Replayed { .. } => {
            assert_eq!(rows(state), before, "a replayed command changed the state: {command:?}");
            assert!(applied.committed.is_none());
        }
    }
    let bytes = encode_outcome(&applied.outcome).expect("an outcome can be encoded");
    assert_eq!(decode_outcome(&bytes).expect("bytes that were just encoded"), applied.outcome);
}

fn check(bytes: &[u8]) {
    thread_local!(static SETTLED: RefCell<Option<State>> = const { RefCell::new(None) });
    let Ok(command) = decode_command(bytes) else { return };
    let written = encode_command(&command).expect("a command can be encoded");
    assert_eq!(decode_command(&written).expect("bytes that were just encoded"), command);
    let again = encode_command(&decode_command(&written).expect("bytes that were just encoded"))
        .expect("a command can be encoded");
    assert_eq!(again, written, "the second encoding differs");
    let mut state = SETTLED.with_borrow_mut(|settled| settled.get_or_insert_with(self::settled).clone());
    let mut twin = state.clone();
    apply(&mut state, &command);
    apply(&mut twin, &command);
    assert_eq!(rows(&state), rows(&twin), "equal commands give equal states");
    // Applies the command a second time, to cover cases such as creating what exists or deleting what is
    // gone.
    apply(&mut state, &command);
}

#[test]
fn commands() {
    Target::new("commands").with_folder(&fixtures()).check(check);
}
