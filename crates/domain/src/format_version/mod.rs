//! Format versions. They let members of two consecutive releases form one cluster.
//!
//! A cluster has one *active version*. The active version never decreases, and is raised only when all members support
//! the next version. Until it is raised, no node proposes a command that the older release cannot decode, so every
//! member can still be downgraded.

pub(crate) mod supported;

use crate::{FORMAT_VERSION_MIN, Permission, UserRights};
use std::collections::BTreeSet;

impl Permission {
    /// The oldest format version that has all of these permissions.
    pub fn format_version_of(permissions: &BTreeSet<Self>) -> u32 {
        permissions.iter().map(|permission| permission.format_version()).max().unwrap_or(FORMAT_VERSION_MIN)
    }
}

impl crate::RightsVersion {
    /// The format version from which changes of rights are recorded.
    pub const FORMAT_VERSION: u32 = 3;
}

impl UserRights {
    /// The rights without the permissions that are newer than the format version.
    #[must_use]
    pub fn in_format(mut self, version: u32) -> Self {
        for grant in &mut self.grants {
            grant.permissions.retain(|permission| permission.format_version() <= version);
        }
        self
    }
}
