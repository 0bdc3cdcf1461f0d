//! The domain of Guardian: names, documents, schemas, API keys, and the replicated state.
//!
//! Everything here is a value or a pure function. [`state::decide`] turns a [`Command`] into [`Event`]s or a
//! [`Rejection`], [`state::evolve`] folds the events into the state, and [`State::apply`] does both. Nothing
//! here waits, reads a clock, draws a random number, or fails for a reason outside of its arguments. Replicas that
//! apply the same commands therefore have the same state.
//!
//! Terms: a *project* owns *environments*, *schemas* and *API keys*. An environment holds *configs*: JSON
//! documents under a key. The *revision* counts the accepted commands of the whole cluster. The *version*
//! counts the changes to one config. The *archive* holds the document bodies, schema bodies and audit
//! entries, which the state does not carry.

pub mod access;
mod anchor;
pub mod archive;
pub mod audit;
mod authorize;
mod chain_anchor;
mod digest;
mod document;
mod email;
pub mod entities;
mod gaps;
mod idempotency;
mod ids;
mod incarnation;
mod ip_range;
mod kept_fields;
mod key_filter;
mod large_transaction;
mod layer;
pub mod limits;
mod log_position;
mod name;
mod networks;
mod number;
mod outcome;
mod parse_str;
mod planted;
mod proposal;
mod quota;
mod rejection;
pub mod role;
mod secret_place;
pub mod state;
mod text;
mod upgrade;

pub use access::{Actor, Authority, Permission, Resource};
pub use anchor::{AuditAnchor, AuditPosition};
pub use archive::{ChangeKind, ConfigRevision, SchemaRevision};
pub use audit::AuditEntry;
pub use audit::change::WaveCounts;
pub use audit::reader::{RecordedChange, RecordedCommand, RecordedSubject};
pub use chain_anchor::ChainAnchor;
pub use digest::Digest;
pub use document::{Content, ContentError};
pub use email::EmailError;
pub use entities::alert::harm::{
    ChangeHarm, EarlierLayer, HarmSymptom, LayerContent, RateRise, SuspectChange,
};
pub use entities::alert::{Alert, AlertCause, AlertCommand, AlertEvent, AlertKind, AlertState};
pub use entities::api_key::{
    Alarm, AlarmArrival, AlarmDelivery, AlarmNotice, ApiKey, AssistantGrant, KeyExtension, KeyRotation,
    MonitorState, NewApiKey, NewKeySecret, PreviousSecret,
};
pub use entities::change::consequences::WriteConsequences;
pub use entities::change::edit::{
    EditTerms, FileMarkChange, OvertakeKind, OvertakingChange, RebaseMark, RequestEdit, RequestStart,
    TemporaryValue, TemporaryValues,
};
pub use entities::change::exemption::StageExemption;
pub use entities::change::outcome::{ExemptionKind, ProposingAssistant, ReviewOutcome};
pub use entities::change::queue::{QueueSelection, QueueWait};
pub use entities::change::rebase::RequestRebase;
pub use entities::change::refusal::ReviewRefusal;
pub use entities::change::target::{ChangeSubject, ChangeTarget, EarlierStep, ScheduledVersion};
pub use entities::change::temporary::TemporaryEnd;
pub use entities::change::{
    Approval, ChangeBody, ChangeCommand, ChangeComment, ChangeDirection, ChangeEnd, ChangeEvent, ChangeLabel,
    ChangeRequest, ChangeWindow, Ending, RequestTerms, Submission,
};
pub use entities::cluster::ClusterBootstrap;
pub use entities::config::edit::{EditedValue, LayerEdit};
pub use entities::config::segments::SegmentStamp;
pub use entities::config::write::{
    BindingChange, ConfigTombstone, ConfigWrite, DeferredUnseal, DeletionRequest, NewConfigVersion,
    Operation, Precondition, SealTerms,
};
pub use entities::config::{Binding, Config, DeletedConfig, LayerForm, SecretDate, SecretDates, SecretMarks};
pub use entities::contract::commands::{ContractCommand, ContractRegistration};
pub use entities::contract::events::ContractEvent;
pub use entities::contract::row::{Contract, ContractId, ContractVerdicts};
pub use entities::enrolment::*;
pub use entities::environment::{BaseLink, Environment, EnvironmentDefinition, NewEnvironmentVersion};
pub use entities::hand_over::{HandOver, HandOverEvent, HandOverItem};
pub use entities::history::{PruneRange, PrunedVersions, PurgeMark, PurgeRequest, PurgeTarget, PurgedConfig};
pub use entities::member::{
    Admission, AdmissionRequest, MemberChanges, MemberId, MemberIdError, NewMember, peer_dns_name,
};
pub use entities::policy::{
    FollowedMoves, Freeze, LoweringMove, Policy, PolicyClause, PolicyCommand, PolicyEvent, PolicyException,
    PolicyRules, ShadowedException, WeekTime, WeeklyFreeze, ZoneOffset,
};
pub use entities::project::{
    FIRST_ENVIRONMENT, Project, ProjectBounds, ProjectUpdate, Suspension, SuspensionChange,
};
pub use entities::receipt::NewReceipt;
pub use entities::rollout::alarms::AlarmStop;
pub use entities::rollout::cohort::{
    ChurnCounts, Cohort, CohortSeat, CohortTag, CohortWave, EventCounts, GroupBaseline, Sickness,
    SignalCounts,
};
pub use entities::rollout::commands::{RolloutAction, RolloutCommand};
pub use entities::rollout::events::{RolloutEvent, RolloutStep};
pub use entities::rollout::findings::{
    CallComparison, CohortCounts, CohortMember, CohortStatus, GroupFindings, MetricResult, MetricVerdict,
    SignalResult, SignalVerdict, StageFindings, StartReaders, TimedValue, UntestedGuard,
};

pub use entities::rollout::measure::{Measure, MeasurePoint, MeasureResult, MeasureVerdict};
pub use entities::rollout::plan::{
    EnvironmentOrder, MetricCheck, MetricValue, PlanStage, RolloutPlan, UntestedRule,
};
pub use entities::rollout::progress::{
    GuardState, GuardUndo, Rollout, RolloutGuard, RolloutPause, StageStart,
};
pub use entities::rollout::route::{FailedRoute, RouteId, RouteName, RouteVariant, RunKind};
pub use entities::rollout::start_wait::{AwaitedService, StartStep, StartWait, StartWatch};
pub use entities::rollout::stop_code::StopCode;
pub use entities::rollout::switch_back::{SwitchBack, SwitchStep};
pub use entities::rules::{
    ArchivedContent, CommandProperties, CommandWeight, Commit, EffectAction, EventEffect, NamedEffects,
};
pub use entities::schema::{
    BUILT_IN_VERSION, Dialect, FLAG_SCHEMA, NewSchemaVersion, SEGMENT_SCHEMA, Schema, SchemaCreation,
    SchemaMode, SchemaRef, SchemaUpdate, SchemaUse,
};
pub use entities::seed::{EarlierSeed, ProjectSeed, SeedChange, SeedCommand, SeedEvent, WrappedSeed};
pub use entities::webhook::{
    Webhook, WebhookCommand, WebhookEvent, WebhookFormat, WebhookHolders, WebhookPatch, WebhookPause,
    WebhookProgress, WebhookSealing, WebhookSecret, WebhookSettings, WebhookState,
};
pub use entities::{ChangeAction, Command, Event, ResourceKind};
pub use gaps::NumberGaps;
pub use idempotency::Idempotency;
pub use ids::{
    AlertId, ChangeBodyId, ChangeRequestId, ConfigId, EnvironmentId, KeyRef, LastNumbers, SchemaId, WebhookId,
};
pub use incarnation::{Incarnation, IncarnationId};
pub use ip_range::IpRange;
pub use kept_fields::{KeptField, KeptFields};
pub use key_filter::{KeyFilter, KeyRange};
pub use layer::{LayerMode, LayerTag, LayersHold};
pub use log_position::LogPosition;
pub use name::{
    ApiKeyId, CheckName, ClusterId, ConfigKey, ConsumerName, Email, EnvironmentName, GroupName, InstanceName,
    LabelName, LabelValue, Labels, MemberAddress, MemberName, MetricServerName, NameError, OrganisationName,
    ProjectName, ProviderName, RequestId, RoleName, SchemaName, SessionId, TraceId, UserId,
};
pub use networks::Networks;
pub use number::{Epoch, Revision, RightsVersion, SchemaVersion, Timestamp, Version};
pub use outcome::{Outcome, Receipt, StoredReceipt, WriteReceipt};
pub use planted::{
    is_cohort_ignored, is_edit_ignored, is_queue_left_to_clients, is_receipt_missed, is_silence_success,
    is_value_slipped_in,
};
pub use proposal::{Proposal, Provenance};
pub use quota::{HistorySize, Quotas, Retention, Usage};
pub use rejection::{Limit, Rejection};
pub use role::{BuiltInRole, Grant, UserRights};
pub use secret_place::{CIPHERTEXT_PREFIX, SecretForm, SecretPlace, is_within};
pub use state::gate::ReviewCounts;
pub use state::impact::{ContractResult, Impact, PlanDetection, PlannedOrder, PolicyDemand, Readers};
pub use state::revocations::{LostRevocations, RepeatedRevocation, Revocation};
pub use state::{
    ApplyResult, ApplyRules, Header, LayerStack, RelatedList, Restore, RestoreError, Row, RowKey, State,
};
pub use text::{CommentText, Description, DisplayName, KeyLabel, Message, Reason, TextError};
pub use upgrade::thresholds::CohortPlacement;
pub use upgrade::versions::{FORMAT_VERSION_MAX, FORMAT_VERSION_MIN};
