//! The limits and quotas that a rejection can name. Variants are only added.

use serde::{Deserialize, Serialize};

/// A limit or a quota.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Limit {
    /// Projects of the cluster.
    Projects,
    /// Environments of a project.
    EnvironmentsPerProject,
    /// Schemas of a project.
    SchemasPerProject,
    /// API keys of a project, or of the platform.
    ApiKeys,
    /// Live documents of a project.
    Documents,
    /// Bytes of the live documents of a project.
    Bytes,
    /// Versions in the history of a project.
    HistoryVersions,
    /// Bytes of the history of a project.
    HistoryBytes,
    /// Schema versions of a project.
    SchemaVersions,
    /// Bytes of the schema versions of a project.
    SchemaBytes,
    /// The value of a quota.
    Quota,
    /// The retention in versions.
    RetentionVersions,
    /// The retention in milliseconds.
    RetentionAgeMs,
    /// How long the previous secret of a rotated API key stays valid, in milliseconds.
    OverlapMs,
    /// Operations of a transaction.
    OperationsPerTransaction,
    /// References of a schema.
    ReferencesPerSchema,
    /// Ids of removed members.
    RetiredMembers,
    /// Users with a raised epoch.
    Epochs,
    /// Users whose epochs one command raises.
    EpochsRaised,
    /// Environments in a chain: an environment, its base, and so on.
    EnvironmentsPerChain,
    /// Environments in a tree: a root environment and all that inherit from it.
    EnvironmentsPerTree,
    /// Changes to the base of one environment.
    BaseChanges,
    /// Effective documents of a project.
    EffectiveDocuments,
    /// Deleted configs that one command purges.
    PurgedConfigs,
    /// Approvals that a policy demands.
    Approvals,
    /// Approvers of a policy or a change request.
    Approvers,
    /// Freezes of a policy.
    Freezes,
    /// Open change requests of a project.
    OpenChanges,
    /// Bytes of the change requests of a project.
    ChangeBytes,
    /// Comments on a change request.
    Comments,
    /// Webhooks of a project.
    Webhooks,
    /// Rollouts in progress per environment.
    Rollouts,
    /// Contracts per project.
    Contracts,
    /// Contracts per config.
    ContractsPerConfig,
    /// Waived consumers per change request.
    Waivers,
    /// Join tokens per project.
    JoinTokens,
    /// Trust rules per project.
    TrustRules,
    /// Enrolled instances per project.
    EnrolledInstances,
    /// Valid API keys for assistants, of one creator in a project.
    AssistantKeys,
    /// Open proposals of an assistant.
    AssistantProposals,
    /// Open proposals of all assistants of a project.
    ProjectProposals,
    /// Bytes of the open proposals of all assistants of a project.
    ProposalBytes,
    /// Change requests of a project that wait only for their turn.
    QueuedChanges,
    /// Alarms of one monitor that can still stop a change.
    Alarms,
}

impl Limit {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Projects => "projects",
            Self::EnvironmentsPerProject => "environments_per_project",
            Self::SchemasPerProject => "schemas_per_project",
            Self::ApiKeys => "api_keys",
            Self::Documents => "documents",
            Self::Bytes => "bytes",
            Self::HistoryVersions => "history_versions",
            Self::HistoryBytes => "history_bytes",
            Self::SchemaVersions => "schema_versions",
            Self::SchemaBytes => "schema_bytes",
            Self::Quota => "quota",
            Self::RetentionVersions => "retention_versions",
            Self::RetentionAgeMs => "retention_age_ms",
            Self::OverlapMs => "overlap_ms",
            Self::OperationsPerTransaction => "operations_per_transaction",
            Self::ReferencesPerSchema => "references_per_schema",
            Self::RetiredMembers => "retired_members",
            Self::Epochs => "epochs",
            Self::EpochsRaised => "epochs_raised",
            Self::EnvironmentsPerChain => "environments_per_chain",
            Self::EnvironmentsPerTree => "environments_per_tree",
            Self::BaseChanges => "base_changes",
            Self::EffectiveDocuments => "effective_documents",
            Self::PurgedConfigs => "purged_configs",
            Self::Approvals => "approvals",
            Self::Approvers => "approvers",
            Self::Freezes => "freezes",
            Self::OpenChanges => "open_changes",
            Self::Alarms => "alarms",
            Self::AssistantKeys => "assistant_keys",
            Self::AssistantProposals => "assistant_proposals",
            Self::ProjectProposals => "project_proposals",
            Self::ProposalBytes => "proposal_bytes",
            Self::QueuedChanges => "queued_changes",
            Self::ChangeBytes => "change_bytes",
            Self::Comments => "comments",
            Self::Webhooks => "webhooks",
            Self::Rollouts => "rollouts",
            Self::Contracts => "contracts",
            Self::ContractsPerConfig => "contracts_per_config",
            Self::Waivers => "waivers",
            Self::JoinTokens => "join_tokens",
            Self::TrustRules => "trust_rules",
            Self::EnrolledInstances => "enrolled_instances",
        }
    }
}

impl std::fmt::Display for Limit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Projects => "projects",
            Self::EnvironmentsPerProject => "environments per project",
            Self::SchemasPerProject => "schemas per project",
            Self::ApiKeys => "API keys",
            Self::Documents => "documents",
            Self::Bytes => "bytes",
            Self::HistoryVersions => "versions of history",
            Self::HistoryBytes => "bytes of history",
            Self::SchemaVersions => "schema versions",
            Self::SchemaBytes => "bytes of schema versions",
            Self::PurgedConfigs => "configs per purge",
            Self::Quota => "for a quota",
            Self::RetentionVersions => "versions of retention",
            Self::RetentionAgeMs => "ms of retention",
            Self::OverlapMs => "ms of overlap",
            Self::OperationsPerTransaction => "operations per transaction",
            Self::ReferencesPerSchema => "references per schema",
            Self::RetiredMembers => "removed members",
            Self::Epochs => "users with a raised epoch",
            Self::EpochsRaised => "users per command",
            Self::EnvironmentsPerChain => "environments per chain of bases",
            Self::EnvironmentsPerTree => "environments per tree of bases",
            Self::BaseChanges => "changes to a base",
            Self::EffectiveDocuments => "effective documents",
            Self::Approvals => "approvals per policy",
            Self::Approvers => "approvers",
            Self::Freezes => "freezes per policy",
            Self::OpenChanges => "open change requests per project",
            Self::Alarms => "alarms per monitor",
            Self::AssistantKeys => "API keys for assistants per creator and project",
            Self::AssistantProposals => "open proposals per assistant",
            Self::ProjectProposals => "open proposals of assistants per project",
            Self::QueuedChanges => "queued change requests per project",
            Self::ProposalBytes => "bytes of open proposals of assistants per project",
            Self::ChangeBytes => "bytes of change requests",
            Self::Comments => "comments per change request",
            Self::Webhooks => "webhooks per project",
            Self::Rollouts => "rollouts in progress per environment",
            Self::Contracts => "contracts per project",
            Self::ContractsPerConfig => "contracts per config",
            Self::Waivers => "waived consumers per change request",
            Self::JoinTokens => "join tokens per project",
            Self::TrustRules => "trust rules per project",
            Self::EnrolledInstances => "enrolled instances per project",
        })
    }
}
