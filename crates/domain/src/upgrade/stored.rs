//! The [eras](super::era) of what is stored: a state, a change request, a policy and a permission.

use super::era::{Era, RequestEra};
use super::versions::{FORMAT_VERSION_FIRST, FORMAT_VERSION_MIN};
use crate::{ChangeRequest, Header, Permission, PolicyRules, State, Submission};

/// Stands for the first release, which has the format version 1 too, but older rules than the release after it.
const FIRST_RELEASE: u32 = 0;

impl Era {
    pub(crate) fn has(self, permission: Permission) -> bool {
        permission.format_version() <= self.0.max(FORMAT_VERSION_FIRST)
    }
}

impl Header {
    pub(crate) fn era(&self) -> Era {
        // No later release writes a header without a time.
        Era(if self.time.is_some() { self.active_version } else { FIRST_RELEASE })
    }

    /// A recovery of the first release's data raises the version before the migration gives the header a time.
    pub(crate) fn records_member_changes(&self) -> bool {
        Era(self.active_version).records_member_changes()
    }
}

impl State {
    pub(crate) fn era(&self) -> Era {
        self.header().era()
    }

    /// Whether all members know of edits, the queue, temporary changes and the marks of files.
    pub fn has_edits(&self) -> bool {
        self.era().has_edits()
    }

    /// Whether an older release wrote this state. A node does not serve it before [`Self::upgrade_command`] is applied.
    pub fn needs_upgrade(&self) -> bool {
        self.header().cluster_id.is_some() && self.era().0 < FORMAT_VERSION_MIN
    }
}

impl Submission {
    /// The oldest format version whose members judge it correctly.
    pub(crate) fn format_version(&self) -> u32 {
        if self.edit.is_some() { Era::EDITS_VERSION } else { self.era().version() }
    }

    pub(crate) fn era(&self) -> RequestEra {
        RequestEra::of(self.has_cohort_rules, self.direction.is_some(), self.rules_version)
    }
}

impl ChangeRequest {
    pub(crate) fn era(&self) -> RequestEra {
        RequestEra::of(self.has_cohort_rules, self.direction.is_some(), self.rules_version)
    }

    /// Whether [`ChangeTarget::was_pinned`](crate::ChangeTarget::was_pinned) is known for its targets.
    pub fn knows_pins(&self) -> bool {
        self.era().records_pins()
    }
}

impl PolicyRules {
    /// The rules by which these are compared with the rules that they replace. Format 4 began to store the exceptions.
    pub(crate) fn era(&self) -> RequestEra {
        RequestEra::of(self.exceptions.is_some(), false, 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Members of the previous release cannot decode a newer permission. Until its version is active, it must be kept out
    /// of API keys, roles and the rights in a proposal, which nothing does today.
    #[test]
    fn every_served_format_has_all_permissions() {
        assert!(Permission::ALL.iter().all(|permission| Era(FORMAT_VERSION_MIN).has(*permission)));
    }
}
