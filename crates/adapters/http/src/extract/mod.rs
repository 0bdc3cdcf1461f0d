//! Extractors for handlers. They refuse invalid input with a problem document that locates the error.

mod access;
mod api_keys;
mod audit;
mod auth;
mod batch;
mod body;
mod caller;
mod change;
mod compare;
mod contracts;
mod enrolment;
mod history;
mod identity_path;
mod instance_header;
mod instances;
mod keep_header;
mod lines;
mod overview;
mod patch;
mod path;
mod plain_parameters;
mod precondition;
mod query;
mod ready;
mod review;
mod route;
mod secrets;
mod user_ids;
mod watch;

pub(crate) use access::AccessQuery;
pub(crate) use api_keys::{CreatedByQuery, OverlapQuery};
pub(crate) use audit::{AuditFormat, AuditSearch, AuditStart};
pub(crate) use auth::{
    CallbackQuery, ExceptCurrentQuery, ModeQuery, RedirectQuery, RequestHead, RevokeKeysQuery,
};
pub(crate) use batch::BatchQuery;
pub(crate) use body::any_body;
pub(crate) use body::{BoundedBody, JsonBody, PlanBytes, TransactionBytes};
pub(crate) use caller::{Anonymous, Caller, by_cookie, enrolments, has_credential};
pub(crate) use change::ChangeContext;
pub(crate) use compare::CompareQuery;
pub(crate) use contracts::{ContractListQuery, ContractPath};
pub(crate) use enrolment::{DeregisterQuery, EnrolledPath, JoinTokenPath, TrustRulePath};
pub(crate) use history::{DiffQuery, HistoryQuery, MessageQuery, MomentQuery, StateQuery, StateSelector};
pub(crate) use identity_path::{
    GroupPath, GroupUserPath, InvitationPath, OrganisationMemberPath, OrganisationPath,
    OrganisationProjectPath, PlatformMemberPath, ProjectMemberPath, ProviderPath, RolePath, SecurityKeyPath,
    SessionPath, UserPath, UserSessionPath,
};
pub(crate) use instance_header::ReadingCaller;
pub(crate) use instances::{InstanceListQuery, InstancePath, NamesUsedKeys, ReportBytes};
pub(crate) use keep_header::KeepHeader;
pub(crate) use lines::Lines;
pub(crate) use overview::{
    ActionsQuery, ActivityQuery, BlameQuery, EventsQuery, LastUseQuery, MatrixQuery, SearchQuery,
};
pub(crate) use patch::PatchBody;
pub(crate) use path::{
    ApiKeyPath, ConfigPath, ConfigVersionPath, EnvironmentPath, MemberPath, PlatformKeyPath, ProjectPath,
    SchemaPath, SchemaVersionPath,
};
pub(crate) use precondition::{
    CreateOnly, EnvironmentPrecondition, IfMatch, IfNoneMatch, PolicyPrecondition, PutPrecondition,
    RollbackPrecondition, SchemaPrecondition,
};
#[cfg(test)]
pub(crate) use query::OverwriteQuery;
pub(crate) use query::{
    ConfigListQuery, DryRunQuery, ImportQuery, Include, InheritedQuery, KeyQuery, OwnLayerQuery, PageQuery,
    Query, ReadQuery, check_parameters,
};
pub(crate) use ready::ReadyQuery;
pub(crate) use review::{
    AbortQuery, AlertListQuery, AlertPath, BriefQuery, ChangeListQuery, ChangePath, InboxQuery, RetryQuery,
    WebhookPath,
};
pub(crate) use route::{PruneQuery, RouteQuery, SetsQuery};
pub(crate) use secrets::{RevealQuery, SealQuery};
pub(crate) use user_ids::UserIdQuery;
pub(crate) use watch::{LastEventId, LastStateMark, SnapshotForm, WaitQuery, WatchQuery, asked_wait};
