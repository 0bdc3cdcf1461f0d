//! Guardian's HTTP API: its [`operations`], and their request and response bodies, problems and watch events.
//!
//! - Used by the server and by clients: every type can be serialized and deserialized.
//! - An unknown JSON member is an error in a request body, and is ignored in a response body.
//! - Later releases add fields and codes. Build a request with its `new`, and give a `match` on [`Code`] a last arm `_`.
//! - Strings such as names and times are not validated here. The server validates them when it converts a body.
//!
//! This crate does no I/O and does not depend on the server. Only the generator of `openapi.yaml` compiles it with the
//! feature `openapi`. In its schemas, a value such as `pattern = "name"` is a placeholder, which the generator replaces
//! with the regular expression.

mod access;
mod account;
mod alarm;
mod alert;
mod all_projects;
mod api_key;
mod audit;
mod audit_retention;
mod auth;
#[cfg(feature = "openapi")]
pub mod body_schemas;
mod change_request;
mod cluster;
mod code;
mod config;
mod constructors;
mod contract;
mod copy;
mod document;
mod dry_run;
mod environment;
mod folder;
mod group;
mod health;
mod history;
mod instance;
mod job;
mod join_token;
mod key_overview;
mod known_members;
mod last_use;
mod limited;
mod list;
mod measure;
mod member;
mod members;
mod offboarding;
pub mod operation;
pub mod operations;
mod overview;
mod patch;
mod personal_data;
mod plan;
mod policy;
mod problem;
mod project;
mod promotion;
mod purge;
mod reader_effect;
mod role;
mod rollout;
mod rollout_evidence;
mod route;
mod schema;
mod schema_warning;
mod secret;
mod secret_key;
mod secret_members;
mod secret_policy;
mod security_key;
mod segment;
mod transaction;
mod transfer;
mod trust_warning;
mod user;
mod warning;
mod watch;
mod watch_state;
mod webhook;

pub use access::{AccessGrantBody, AccessReportBody, BaseAccessBody, WithheldAccessBody};
pub use account::{
    ApiKeyCallerBody, CallerBody, GrantBody, PasswordBody, PasswordResetBody, RevokedSessionsBody,
    SessionBody, UserCallerBody, UserLockBody,
};
pub use alarm::{AlarmBody, AlarmsBody};
pub use alert::{AlertBody, HarmBody, SuspectChangeBody, SuspectRequestBody, SuspectUndoBody};
pub use all_projects::{FeedItem, ProjectAlertItem, ProjectSearchItem};
pub use api_key::{
    ApiKeyBody, ApiKeyGrantBody, ApiKeyRequestBody, CreatedApiKeyBody, KEY_PREFIX_PATTERN, KeyLeftoverBody,
    KeyLeftoversBody, NewApiKeyBody, PERMISSIONS,
};
pub use audit::{AuditEventsBody, AuditRecordBody, AuditResumptionBody, AuditVerificationBody};
pub use audit_retention::{AuditRetentionBody, AuditRetentionChange, ChainAnchorBody};
pub use auth::{
    BootstrapBody, EnrolmentBody, EnrolmentRequestBody, LoginBody, PasswordProofBody, ProviderBody,
    ProviderRedirectBody, RecoveryCodesBody, RefreshBody, RegisterBody, SecondFactorBody,
    SecondFactorChallengeBody, SecondFactorCodeBody, SignInBody, SignInResultBody,
};
pub use change_request::{
    ApprovalBody, AssistantBody, ChangeCheckBody, ChangeRequestBody, ChangeTargetBody, CommentBody,
    NewApprovalBody, NewChangeRequestBody, NewCommentBody, OvertakingChangeBody, ReviewBody,
    TemporaryChangeBody, TemporaryValueBody,
};
pub use cluster::{
    ActiveVersionBody, ClusterBody, DiagnosticsBody, LeaderBody, LogFilterBody, LogFilterChange, MemberBody,
    MemberChange, NewMemberBody, RaftRoleBody, ReadOnlyChange, TransferBody,
};
pub use code::{Code, ProblemCode, errors_markdown};
pub use config::{
    BindingBody, BindingField, BindingsBody, BoundConfigBody, ConfigBody, ConfigItem, ConfigMeta, ConfigPut,
    RollbackBody, SchemaRefBody,
};
pub use contract::{ContractBody, ContractPut, ContractVerdictBody};
pub use copy::CopyBody;
pub use document::{CIPHERTEXT_PREFIX, Document};
pub use dry_run::{ConfigNameBody, DryRunAnswer, DryRunBody, EffectBody, NoBody, UnboundAnswer};
pub use environment::{
    BaseField, EnvironmentBody, EnvironmentChange, EnvironmentDetail, LayerBody, LayerModeBody,
    NewEnvironment,
};
pub use folder::{FileMarkBody, FolderChangeBody, FolderFileBody, ProposedFileBody};
pub use group::{GroupBody, GroupMemberBody, GroupPut, OrganisationBody, OrganisationPut, OwnedProjectBody};
pub use health::{Health, HealthCheck};
pub use history::{HistoryItem, HistoryVersion};
pub use instance::{
    BUILT_IN_SIGNALS, CHANGE_REQUESTS_HEADER, CandidateReportBody, CandidateStateBody, HealthStateBody,
    INSTANCE_HEADER, InstanceBody, InstanceCountsBody, InstanceHealthBody, InstanceListBody,
    InstanceReportBody, InstancesByKeyBody, KeyReadersBody, KeyRejectionBody, NEWEST_REPORT_VERSION,
    PrefixReadersBody, REPORT_AFTER_HEADER, REPORT_VERSION, REPORT_VERSION_HEADER, RESTART_HEADER,
    RejectedKeyBody, RunningVersionBody, SignalCountsBody, SilentReaderBody,
};
pub use job::{JobBody, JobListBody, JobProgressBody, JobRunBody};
pub use join_token::{
    CreatedJoinTokenBody, EnrolBody, EnrolledInstanceBody, EntryAccessBody, InstanceAssertionBody,
    InstanceCertificateBody, JOIN_TOKEN_PREFIX, JoinTokenBody, NewJoinTokenBody, NewTrustRuleBody,
    SHORT_LIVED_TOKEN_PREFIX, ShortLivedTokenBody, TokenExchangeBody, TrustRuleBody,
};
pub use key_overview::{KeyGroupBody, KeyNeedBody, KeyOverviewBody, KeyStandingBody, PlatformKeyAgeBody};
pub use last_use::{EnvironmentUseBody, KeyUseItem, LastUseBody, MANAGEMENT, PURPOSE_HEADER, USED_KEYS_MAX};
pub use limited::{LimitedListBody, LimitedPrincipalBody, SignInDelayBody};
pub use list::List;
pub use measure::{
    DURATION_BOUNDS_MS, DetectionBody, MEASURES, MeasurePointBody, MeasureResultBody, MeasuresBody, WorkBody,
};
pub use member::{MemberPut, RoleMemberBody};
pub use offboarding::{OffboardingBody, OffboardingItemBody, OffboardingRequestBody};
pub use overview::{
    ActionItem, ActivityItem, Authored, BlameBody, BlameValueBody, CellDifferenceBody, ChangedKeysBody,
    MatrixBody, MatrixCellBody, MatrixColumnBody, MatrixRowBody, ProjectEventBody, SearchItem,
    SearchMatchBody,
};
pub use patch::{DiffBody, DiffOperation, JsonPatch, PatchOperation};
pub use personal_data::{PersonalDataBody, PersonalFactBody};
pub use plan::{NamedEnvironmentChange, PlanBody, PlanCheckBody, PlanStepBody};
pub use policy::{
    FreezeBody, ImpactAnswer, ImpactBody, PolicyBody, PolicyDemandBody, PolicyExceptionBody, PolicyPut,
    WeeklyFreezeBody,
};
pub use problem::{DocumentFailureBody, ProblemBody, ProblemType, ViolationBody};
pub use project::{
    NewProject, ProjectBody, ProjectChange, QuotasBody, QuotasChange, RetentionBody, RetentionChange,
    SuspensionBody, SuspensionPut, UsageBody,
};
pub use promotion::{
    ComparedConfigBody, ConfigDifferenceBody, DifferenceList, DifferenceState, KeptValueBody,
    PromotionAnswer, PromotionBody, PromotionConflictBody, PromotionStrategyBody, SecretPlaceBody,
};
pub use purge::{PurgeBody, PurgePolicyBody, PurgePolicyChange, PurgeReportBody};
pub use reader_effect::{ChangedValueBody, ReaderEffectBody, WithEffect};
pub use role::{AccessRoleBody, AccessRolePut};
pub use rollout::{
    CohortCountsBody, CohortInstanceBody, MetricCheckBody, MetricResultBody, OrderBody, ReadersBody,
    ResetCandidates, RolloutBody, RolloutPlanBody, StageBody, StageProgressBody, Staged, UntestedBody,
};
pub use rollout_evidence::{
    AwaitedServiceBody, CohortGroupBody, ComparisonBody, GuardBody, MeasurementBody, SignalBody,
    SwitchBackBody, UntestedKeyBody,
};
pub use route::{
    ALL_ROUTES_HEADER, ROUTES_HEADER, ROUTES_REPORT_VERSION, RouteBody, RouteCountsBody, RoutePastBody,
    RouteRunBody, RoutesBody, RunKindBody,
};
pub use schema::{
    FailureListBody, NewSchema, SchemaChange, SchemaItem, SchemaModeBody, SchemaUseBody, SchemaVersionBody,
    UpdatedSchemaBody,
};
pub use schema_warning::{SchemaAnswer, SchemaWarningBody, SchemaWarningsBody};
pub use secret::Secret;
pub use secret_key::{
    DiscardSeedBody, KeyRotationBody, MemberKeysBody, RotateSecretKeyBody, SecretKeyBody, SeedBody,
};
pub use secret_policy::{OverdueSecretBody, SecretPolicyBody, SecretPolicyChange};
pub use security_key::{
    AddedSecurityKeyBody, CodeLoginBody, KeyChallengeBody, KeyChallengeRequestBody, KeyOptionsBody,
    KeyResponseBody, NewSecurityKeyBody, SecondFactorsBody, SecurityKeyBody, SignInCodeBody,
};
pub use segment::{SegmentUseBody, SegmentUsesBody};
pub use transaction::{
    EnvironmentRollback, EnvironmentRollbackBody, ExpectedVersion, TransactionAnswer, TransactionBody,
    TransactionOperationBody, TransactionOperationKind, TransactionOperationResultBody,
};
pub use transfer::{
    BindingLine, ConfigLine, ContractLine, EndLine, ExportLineBody, HeaderLine, ImportCountsBody,
    ImportReportBody, PolicyLine, RefusedLine, SchemaLine,
};
pub use trust_warning::trust_warning;
pub use user::{
    CreatedInvitationBody, InvitationBody, InvitationRole, InvitationRoleBody, NewInvitationBody,
    NewUserBody, PasswordResetTokenBody, UpdatedUserBody, UserApiKeysBody, UserBody, UserChangeBody,
    UserIdBody,
};
pub use warning::{StoppedRequestBody, WarningBody};
pub use watch::{WatchBookmark, WatchDelete, WatchEvent, WatchMeta, WatchPut, WatchReset};
pub use watch_state::{
    HEARTBEAT_HEADER, HeartbeatBody, REPORT_WITHIN_MS_MAX, RETRY_HEADER, StateBody, StateCandidate,
    StateDeletion, UnreadableConfig,
};
pub use webhook::{
    NewWebhookBody, RedeliveryBody, WebhookAttemptBody, WebhookBody, WebhookChangeBody, WebhookFormatBody,
};
