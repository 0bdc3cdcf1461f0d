//! The format versions that this release supports. This module knows nothing of what they contain.

/// The oldest format version. A cluster uses this version until a newer version is activated.
pub const FORMAT_VERSION_MIN: u32 = 1;

/// The newest format version that this release supports.
///
/// Version 2 adds environments with a base, promotions, the read-only mode, the quota of effective documents,
/// members that remain learners, the replacement of a member in one command, history segments, delta
/// snapshots, and the origin of API keys.
///
/// Version 3 adds policies, change requests, rollouts, contracts, alerts, webhooks, enrolment, flags, secret values,
/// purges, large transactions, holds on keys, incarnations, versions of rights, and the retention of the audit chain.
///
/// Version 4 adds service groups, paces, guards and signals in rollouts, exceptions and weekly freezes in policies,
/// sealed webhooks, the networks of credentials, erasure, warnings, and the suspension of projects.
///
/// Version 5 adds measures, segments and hand-overs.
///
/// Version 6 adds automatic policies, kills and rollbacks without stages, routes, untested guards and skipped bakes.
///
/// All six are closed: every new command, stored field or permission needs version 7.
pub const FORMAT_VERSION_MAX: u32 = 6;

/// The default format version for commands and rows that do not specify a version.
pub(crate) fn format_version_min() -> u32 {
    FORMAT_VERSION_MIN
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
pub(crate) fn is_format_version_min(version: &u32) -> bool {
    *version == FORMAT_VERSION_MIN
}
