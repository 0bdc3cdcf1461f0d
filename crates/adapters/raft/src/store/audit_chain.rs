//! Verification of the audit chain.

use domain::{AuditEntry, Digest, NumberGaps, State};
use std::io;

/// The part of an audit chain that has been verified so far.
#[derive(Debug, Default)]
pub(super) struct AuditChain {
    entries: u64,
    head: Digest,
}

impl AuditChain {
    /// Verifies the next entry. Every revision has an entry, except the revisions in `gaps`.
    pub(super) fn add(&mut self, entry: &AuditEntry, gaps: &NumberGaps) -> io::Result<()> {
        let revision = gaps.member(self.entries + 1);
        if entry.revision.0 != revision {
            return Err(broken(revision, &format!("the next entry is for revision {}", entry.revision)));
        }
        if !entry.follows(self.head) {
            return Err(broken(revision, "the entry does not follow from the previous head"));
        }
        self.entries += 1;
        self.head = entry.head;
        Ok(())
    }

    /// Verifies that the chain ends at the head in the state. Returns the number of entries.
    pub(super) fn finish(self, state: &State) -> io::Result<u64> {
        let header = state.header();
        if header.revision.0 != header.gaps.member(self.entries) {
            return Err(broken(header.revision.0, &format!("there are {} entries", self.entries)));
        }
        if header.audit_head != self.head {
            return Err(broken(header.revision.0, "the chain head in the state is different"));
        }
        Ok(self.entries)
    }
}

fn broken(revision: u64, why: &str) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("the audit chain breaks at revision {revision}: {why}"),
    )
}
