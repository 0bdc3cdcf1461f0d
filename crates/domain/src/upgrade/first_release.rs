//! The state and the log of the first release (commit 2733500).
//!
//! That release decided and recorded some commands differently. Its members stop at different log positions, so a
//! member that replays an entry must get what another member got when the first release applied it. The old rules
//! therefore stay in force until [`Command::Migrate`], which the first leader with a later release proposes.
//!
//! Format version 1 does not identify these rules: release 0.1.0 applies the current rules under that version too. The
//! first release is recognised by two things that no later release writes: a header without a time, and a bootstrap
//! command at the time 0.

use super::versions::FORMAT_VERSION_FIRST;
use crate::limits::{ANSWERS_CLEARED_MAX, ANSWERS_MAX, QUOTA_MAX};
use crate::{
    ApplyRules, Command, Digest, Event, Project, ProjectBounds, Proposal, Quotas, Retention, State, Timestamp,
};

impl State {
    /// Whether the first release wrote this state, and [`Command::Migrate`] is still to come.
    pub fn needs_migration(&self) -> bool {
        self.header().time.is_none()
    }

    /// The next command of a state that [needs an upgrade](Self::needs_upgrade) to this format version.
    pub fn upgrade_command(&self, version: u32) -> Command {
        if self.needs_migration() { Command::Migrate } else { Command::ActivateVersion { version } }
    }

    /// The size to store in a row; `None` under the rules of the first release, which counts no sizes.
    pub(crate) fn counted(&self, bytes: u64) -> Option<u64> {
        self.era().counts_sizes().then_some(bytes)
    }

    /// The rules that are in force.
    pub(crate) fn rules(&self) -> ApplyRules {
        if self.needs_migration() { ApplyRules::FirstRelease } else { ApplyRules::Current }
    }

    /// The rules that apply to this command and, if it is accepted, to the following commands.
    pub(crate) fn rules_from(&self, proposal: &Proposal<Command>) -> ApplyRules {
        match &proposal.command {
            Command::Migrate => ApplyRules::Current,
            Command::Bootstrap(bootstrap)
                if proposal.at == Timestamp(0) && bootstrap.active_version == FORMAT_VERSION_FIRST =>
            {
                ApplyRules::FirstRelease
            }
            _ => self.rules(),
        }
    }

    /// The events of [`Command::Migrate`]: each project gets explicit values where the defaults have changed, so that
    /// no version is pruned and no write is refused because of the upgrade.
    pub(crate) fn migration(&self) -> Vec<Event> {
        let unlimited = Some(QUOTA_MAX);
        let bounds = |project: &Project| ProjectBounds {
            name: project.name.clone(),
            quotas: Quotas {
                history_bytes: unlimited,
                history_versions: unlimited,
                schema_versions: unlimited,
                schema_bytes: unlimited,
                ..project.quotas
            },
            retention: if project.retention.is_chosen() { project.retention } else { Retention::UNLIMITED },
        };
        self.projects.values().map(bounds).map(Event::ProjectBounded).collect()
    }

    /// The receipts that the first release removes before it stores one at the time `at`: the expired receipts, and the
    /// oldest ones if there are too many.
    pub(crate) fn first_release_evictions(&self, at: Timestamp) -> Vec<Event> {
        let excess = (self.answers.len() + 1).saturating_sub(ANSWERS_MAX);
        let is_evicted = |(rank, key): &(usize, &Digest)| *rank < excess || self.answer(key, at).is_none();
        let oldest =
            self.answers_by_age.values().enumerate().take_while(is_evicted).take(ANSWERS_CLEARED_MAX);
        oldest.map(|(_, key)| Event::ReceiptExpired { key: *key }).collect()
    }
}
