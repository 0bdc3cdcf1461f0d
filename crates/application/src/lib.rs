//! The use cases of Guardian, and the ports through which they access the outside world.
//!
//! One service for each area, one method for each use case: authorise, decide, commit, respond. Nothing here
//! knows how requests arrive, where state is stored, or how nodes communicate.
//!
//! The modules form layers, the lowest first. `tests/tidy/layers.rs` has their exact order. They import from each other;
//! the re-exports in this file are only for other crates.

// Basics: small values, ports, errors and the request.
mod debug;
mod error;
pub mod jobs;
mod layer_ref;
pub mod ports;
mod project_cache;
mod request;

// State: reading it, and committing commands to it.
mod commit;
mod documents;
mod layers;
mod node_ports;
mod replica;

// Shared services.
mod candidates;
mod cohorts;
pub mod exchange;
pub mod fleet;
pub mod identity;
mod last_use;
mod secrets;

// The way of a write.
mod change_warnings;
mod checks;
mod write;

// Use cases.
mod api_keys;
pub mod backups;
mod cluster;
mod configs;
mod contracts;
pub mod drop_in;
mod edits;
pub mod enrolment;
mod housekeeping;
pub mod key_rotation;
mod offboarding;
pub mod overview;
mod plans;
mod projects;
mod review;
mod rollouts;
mod schemas;
mod transactions;
mod transfer;
mod warnings;
mod watch;
mod webhooks;

// Wiring.
mod services;
#[cfg(any(test, feature = "testing"))]
pub mod testing;

pub use api_keys::{Access, CreateApiKey, CreatedApiKey, KeyLeftover, KeyLeftovers};
pub use backups::{BackupCheck, BackupSchemas};
pub use cluster::{AddedMember, Cluster, UpdateMember};
pub use cohorts::{RolloutPhase, RolloutProgress};
pub use commit::{ChangeResult, ChangeWarning, CommitMode, Effect, StoppedRequests, WarningCode};
pub use configs::{
    CompareEnvironments, ComparedConfig, Configs, DeleteConfig, DifferingConfigs, FileMark,
    PATCH_OPERATIONS_MAX, Patch, PatchConfig, ProposedFile, PutConfig, Rollback, WrittenConfig,
};
pub use contracts::Contracts;
pub use documents::{
    ComparedDocument, ConfigList, Difference, LIST_CONTENT_BYTES_MAX, Moment, Versions, compact, difference,
    difference_between,
};
pub use domain::{EffectAction, KeyFilter, ResourceKind};
pub use error::{
    AddressRefusal, BrokenDocuments, ContractViolation, DocumentFailure, DocumentFault, Error,
    FAILURES_LISTED_MAX, ForeignTokenFault, Hazard, PromotionConflict, PromotionConflicts, SecretError,
    SegmentRefusal, StepFailure, UnsafeChange,
};
pub use housekeeping::{AuditCopy, Housekeeping, PurgeReport, PurgeSelection, Purges};
pub use last_use::{ConfigUses, LastUse, ReportedUses, UnknownUse, UseState};
pub use layer_ref::LayerRef;
pub use layers::{ConfigTag, EffectiveChange, ResolvedConfig};
pub use node_ports::Ports;
pub use offboarding::{Holding, OffboardUser, Offboarding, OffboardingItem, OffboardingReport};
pub use plans::{CheckedPlan, PLAN_STEPS_MAX, PlanRefusal, PlanStep, Plans};
pub use ports::Overload;
pub use ports::identity::{IdentityLimit, UniqueField};
pub use project_cache::ProjectCache;
pub use projects::{
    BaseChange, ChangeProject, ChangedProject, CreateEnvironment, ProjectDetail, Projects, UpdateEnvironment,
};
pub use request::{
    AtRevision, BlockingThreads, ChangeRoute, DetachedWork, EnrolledCaller, Env, INLINE_BYTES_MAX, Origin,
    Page, PageRequest, RequestContext,
};
pub use request::{NamedValue, QueueManner, WriteOptions, WriteTurn};
pub use review::{
    Alerts, ChangeDetail, ChangeFilter, ChangeOffer, ChangeRequests, ChangeStates, InboxSelection,
    IntendedEffects, Policies, RequestRemedy, SuspectRequest, SuspectUndo, VisibleAlert, VisibleHarm,
    VisibleSuspect,
};
pub use rollout_rules::InstanceIdentity;
pub use rollouts::Rollouts;
pub use schemas::{
    CreateSchema, FailuresPage, PLAN_FAILURES_LISTED_MAX, PLAN_VIOLATIONS_MAX, SchemaDetail, Schemas,
    UpdateSchema, UpdatedSchema,
};
pub use secrets::{
    KeyStatus, MemberKeys, RootKeyRotation, SecretCounts, SecretKeys, SecretValues, require_reveal_choice,
};
pub use services::{Application, OptionalPorts, TransferredLeadership};
pub use transactions::{
    BindConfigs, CopyConfig, DivergedConfig, Portion, Promote, PromotionStrategy, RestoreEnvironment, Step,
    StepKind, StepResult, Transact, TransactionResult, Transactions,
};
pub use transfer::{
    ConfigRecord, ContractRecord, Counts, EnvironmentRecord, Export, ExportHeader, ExportLine, ExportRecord,
    IMPORT_PLANNED_BYTES_MAX, IMPORT_RETAINED_MAX, IMPORT_SCHEMA_VERSIONS_MAX, IMPORT_WINDOW_BYTES_MAX,
    Import, ImportFailure, ImportMode, ImportReport, ImportRequest, PolicyRecord, ProtectionRecord,
    SchemaRecord, Totals, Transfer,
};
pub use warnings::{OverdueSecret, ProjectWarnings, SecretPolicy};
pub use watch::{
    ActiveWatch, OpenWatch, StateEntries, StateEntry, StateMark, StatePart, StateWatch, WatchPart, Watches,
};
pub use webhooks::{ChangedWebhook, SecurityEndpoint, SecurityWebhook, WebhookPorts, Webhooks};
pub use write::{ChangeSummary, RollbackSecrets, WriteOutcome};
