//! The starting point of a delta. A delta is a snapshot without the history that its receiver already has. The network
//! layer asks the receiver for the starting point, and the store writes only the history after it.

use domain::{Digest, Revision};

/// The last change that the receiver of a delta must have.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct DeltaStart {
    pub revision: Revision,
    /// The head of the audit chain at this revision. Equal heads mean equal histories.
    pub audit_head: Digest,
}
