//! Folding events into the state. Only writes, and cannot fail: all checks are in `decide`.

use crate::{ApplyRules, AuditEntry, Commit, State};

/// Folds in the events, extends the audit chain, and sets the touched rows of `committed`. The same events give the
/// same state.
pub fn evolve(state: &mut State, committed: &mut Commit) -> AuditEntry {
    for event in &committed.events {
        event.rules(|rules| rules.evolve(state, committed));
    }

    // The entry is made after the events are folded, so the command that activates a format version is already recorded
    // in that version.
    let audit = AuditEntry::seal(state.header.audit_head, committed, state.header.active_version);
    state.header.revision = committed.revision;
    state.header.audit_head = audit.head;
    state.header.name_incarnation(committed);
    // A header without a time is what marks a state of the first release, until it is migrated.
    state.header.time = (committed.rules == ApplyRules::Current).then(|| state.time_of(committed.at));

    // The store writes only these rows.
    committed.touched = state.take_written();
    audit
}
