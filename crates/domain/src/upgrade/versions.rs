//! The format versions that this release supports. This module knows nothing of what they contain.

/// The format version of a state before its bootstrap, and of the first release.
pub(crate) const FORMAT_VERSION_FIRST: u32 = 1;

/// The oldest format version that a node serves: that of the previous release. A node upgrades older data at its start.
pub const FORMAT_VERSION_MIN: u32 = 6;

/// The newest format version that this release supports. It is open: every new command, stored field or permission
/// belongs to it.
///
/// Its activation restarts the rollouts that select their cohorts by a threshold.
pub const FORMAT_VERSION_MAX: u32 = 7;

/// The format version of a bootstrap command that names none.
pub(crate) fn format_version_first() -> u32 {
    FORMAT_VERSION_FIRST
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
pub(crate) fn is_format_version_first(version: &u32) -> bool {
    *version == FORMAT_VERSION_FIRST
}
