//! Folding events into the state. Only writes, and cannot fail: all checks are in `decide`.

use crate::{ApplyRules, AuditEntry, Commit, State};

/// Folds in the events, extends the audit chain, and sets the touched rows of `committed`. The same events give the
/// same state.
pub fn evolve(state: &mut State, committed: &mut Commit) -> AuditEntry {
    for event in &committed.events {
        event.rules(|rules| rules.evolve(state, committed));
    }
    let audit = AuditEntry::seal(state.header.audit_head, committed, state.header.active_version);
    state.header.revision = committed.revision;
    state.header.audit_head = audit.head;
    state.header.name_incarnation(committed);
    state.header.time = (committed.rules == ApplyRules::Current).then(|| state.time_of(committed.at));
    committed.touched = state.take_written();
    audit
}
