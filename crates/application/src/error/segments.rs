//! The refusals that keep flags and their segments consistent.

/// Why a change to a flag or a segment is refused. Each text names only what the caller may read.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum SegmentRefusal {
    /// A flag cannot get a copy of a segment.
    #[error("{0}")]
    Unusable(String),
    /// The change would take a segment away from a flag.
    #[error("{0}")]
    InUse(String),
    /// The caller may not read the segment, or may not write one of its flags.
    #[error("{0}")]
    Forbidden(String),
    /// A change request would leave a flag with an outdated copy.
    #[error("{0}")]
    Outdated(String),
}
