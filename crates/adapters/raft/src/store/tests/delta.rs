//! A delta snapshot gives the same state as replaying the log, and has only the history that its receiver lacks.

use super::*;
use crate::delta_start::DeltaStart;

pub(super) fn start_of(store: &Store) -> DeltaStart {
    let header = store.published().state.header().clone();
    DeltaStart { revision: header.revision, audit_head: header.audit_head }
}

/// Writes a delta, and returns its size in bytes.
pub(super) fn write(store: &Store, start: DeltaStart, file: &Path) -> u64 {
    store.checkpoint().expect("writes");
    let view = store.engine.view().expect("a view");
    assert!(start.is_possible(&*view).expect("reads"));
    snapshot::write_while(&*view, Some(start), file, &mut |_, _| Ok(())).expect("writes").bytes
}

fn with_puts(dir: &Path, puts: usize, text: &str) -> Store {
    let store = open(dir);
    apply_all(&store, &[first_commands(), vec![put(1, text, Precondition::Any); puts]].concat(), 1, 100, 0);
    store
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// `meanwhile` holds the commands that the receiver applies between reporting its revision and getting the delta.
    #[test]
    fn a_delta_equals_the_log(
        before in prop::collection::vec(command(), 0..120),
        meanwhile in prop::collection::vec(command(), 0..10),
        missed in prop::collection::vec(command(), 0..80),
    ) {
        let dir = tempfile::tempdir().expect("a folder");
        let sender = open(&dir.path().join("a"));
        let receiver = open(&dir.path().join("b"));
        let before = [first_commands(), before].concat();
        let file = dir.path().join("delta");
        apply_all(&receiver, &before, 1, 20, 3);
        let start = start_of(&receiver);
        apply_all(&receiver, &meanwhile, 1 + before.len() as u64, 20, 0);
        apply_all(&sender, &[before, meanwhile, missed].concat(), 1, 20, 4);
        write(&sender, start, &file);
        receiver.install(&file).expect("installs");
        prop_assert_eq!(receiver.persisted(), sender.persisted());
        prop_assert_eq!(receiver.state_hash().expect("reads"), sender.state_hash().expect("reads"));
    }
}

#[test]
fn a_delta_is_small_and_needs_the_history_before_it() {
    let dir = tempfile::tempdir().expect("a folder");
    let at = |name: &str| dir.path().join(name);
    let sender = with_puts(&at("a"), 500, "1");
    let start = start_of(&with_puts(&at("b"), 495, "1"));
    let bytes = write(&sender, start, &at("delta"));
    assert!(bytes * 20 < sender.write_snapshot(&at("whole")).expect("writes").bytes, "{bytes} bytes");
    for receiver in [with_puts(&at("shorter"), 494, "1"), with_puts(&at("different"), 495, "2")] {
        let before = receiver.state_hash().expect("reads");
        let error = receiver.install(&at("delta")).expect_err("refused").to_string();
        assert!(error.ends_with("after revision 497, which this node does not have"), "{error}");
        assert_eq!(receiver.state_hash().expect("reads"), before);
    }
    // `Recover` skips many revisions. `start` is then too old for a delta: the sender retains only recent changes.
    sender.apply(items(&[Command::Recover], 503)).expect("applies");
    sender.checkpoint().expect("writes");
    assert!(!start.is_possible(&*sender.engine.view().expect("a view")).expect("reads"));
}
