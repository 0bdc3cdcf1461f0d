//! The start of a delta snapshot. The network layer gets the start from the receiver, and the store writes the history
//! after that point.

use domain::{Digest, Revision};

/// The last change that the receiver of a delta must have.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct DeltaStart {
    pub revision: Revision,
    /// The head of the audit chain at this revision. Equal heads mean equal histories.
    pub audit_head: Digest,
}
