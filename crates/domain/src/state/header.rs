//! The part of the state that is not a table.

use crate::upgrade::versions::FORMAT_VERSION_FIRST;
use crate::{
    AuditAnchor, ChainAnchor, ClusterId, Digest, Incarnation, MemberChanges, NumberGaps, Revision, Timestamp,
};
use serde::{Deserialize, Serialize};

/// The values of the cluster as a whole.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Header {
    /// The cluster id; `None` before bootstrap.
    pub cluster_id: Option<ClusterId>,
    /// `None` in an era without incarnations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incarnation: Option<Incarnation>,
    /// The revision of the last accepted command.
    pub revision: Revision,
    /// The head of the audit chain.
    pub audit_head: Digest,
    /// The active format version.
    pub active_version: u32,
    /// The recorded time of the last accepted command. It never decreases, even if a leader's clock is behind.
    /// `None` while [the rules of the first release](crate::ApplyRules::FirstRelease) are in force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit_anchor: Option<AuditAnchor>,
    /// For how long the entries of the audit chain are retained, in milliseconds; `None` retains all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit_retention_ms: Option<i64>,
    /// The last pruned entry of the audit chain; `None` if no entry was pruned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chain_anchor: Option<ChainAnchor>,
    /// Whether the cluster is read-only. It then accepts only upkeep, such as pruning and revocations.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub read_only: bool,
    /// The version that the identity database has at least; `None` until a change of rights is recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rights_version: Option<crate::RightsVersion>,
    /// The revision numbers that were skipped because of a restore.
    #[serde(default, skip_serializing_if = "NumberGaps::is_empty")]
    pub gaps: NumberGaps,
    /// The newest changes to the members.
    #[serde(default, skip_serializing_if = "MemberChanges::is_empty")]
    pub member_changes: MemberChanges,
}

impl Default for Header {
    fn default() -> Self {
        Self {
            cluster_id: None,
            incarnation: None,
            revision: Revision(0),
            audit_head: Digest::default(),
            // This value must be the same in all releases, because every replica starts from it.
            active_version: FORMAT_VERSION_FIRST,
            time: Some(Timestamp::default()),
            audit_anchor: None,
            audit_retention_ms: None,
            chain_anchor: None,
            read_only: false,
            rights_version: None,
            member_changes: MemberChanges::default(),
            gaps: NumberGaps::default(),
        }
    }
}

impl Header {
    /// The revision of the last pruned entry of the audit chain; 0 if no entry was pruned.
    pub fn audit_pruned(&self) -> Revision {
        self.chain_anchor.unwrap_or_default().revision
    }

    /// The number of retained entries of the audit chain.
    pub fn audit_entries(&self) -> u64 {
        self.gaps.rank(self.revision.0).saturating_sub(self.gaps.rank(self.audit_pruned().0))
    }
}

/// The rules by which a command is applied.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ApplyRules {
    /// The rules of the first release. They differ from the current rules as follows:
    ///
    /// - Recorded times may decrease.
    /// - The history and the schema versions have no quotas, and their sizes are not counted.
    /// - The versions of a deleted schema stay in the archive.
    /// - Receipts are limited only in total, and name no project.
    /// - A principal may revoke an API key that has more rights than the principal.
    /// - A deleted environment stays in the scopes of API keys.
    /// - Audit records have a display name in `message`, and the references of a schema in `schema`.
    FirstRelease,
    Current,
}
