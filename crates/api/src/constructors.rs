//! A constructor for every request body, so that programs still compile when a body gains a field.
//!
//! The parameters of a constructor never change. A new field is optional, and goes after the `;`.

use crate::{
    AccessRolePut, ApiKeyGrantBody, ApiKeyRequestBody, AuditRetentionChange, BindingBody, BindingField,
    BindingsBody, BootstrapBody, CandidateReportBody, CandidateStateBody, CodeLoginBody, ConfigPut,
    ContractPut, CopyBody, DiscardSeedBody, Document, EnrolBody, EnrolmentRequestBody, EnvironmentChange,
    EnvironmentRollback, EnvironmentRollbackBody, ExpectedVersion, FolderChangeBody, FolderFileBody,
    FreezeBody, GroupPut, HealthStateBody, InstanceAssertionBody, InstanceHealthBody, InstanceReportBody,
    InvitationRole, KeptValueBody, KeyChallengeRequestBody, KeyResponseBody, LogFilterChange, LoginBody,
    MeasuresBody, MemberChange, MemberPut, MetricCheckBody, NamedEnvironmentChange, NewApiKeyBody,
    NewApprovalBody, NewChangeRequestBody, NewCommentBody, NewEnvironment, NewInvitationBody,
    NewJoinTokenBody, NewMemberBody, NewProject, NewSchema, NewSecurityKeyBody, NewTrustRuleBody,
    NewUserBody, NewWebhookBody, OffboardingRequestBody, OrganisationPut, PasswordBody, PasswordProofBody,
    PasswordResetBody, PlanBody, PlanStepBody, PolicyExceptionBody, PolicyPut, ProjectChange, PromotionBody,
    PurgeBody, PurgePolicyChange, QuotasChange, ReadOnlyChange, RedeliveryBody, RefreshBody, RegisterBody,
    RejectedKeyBody, RetentionChange, RollbackBody, RolloutPlanBody, RotateSecretKeyBody, RouteBody,
    RouteCountsBody, RoutePastBody, RouteRunBody, RoutesBody, RunKindBody, SchemaChange, SecondFactorBody,
    SecondFactorCodeBody, Secret, SecretPolicyChange, SignalCountsBody, StageBody, SuspensionPut,
    TokenExchangeBody, TransactionBody, TransactionOperationBody, TransactionOperationKind, TransferBody,
    UserChangeBody, WebhookChangeBody, WeeklyFreezeBody, WorkBody,
};

/// Takes `Body(required: Type, …; optional, …)`. A body without required fields also gets `Default`.
macro_rules! constructors {
    ($($body:ident($($required:ident: $type:ty),*; $($optional:ident),*))*) => {$(
        impl $body {
            /// A body with the required fields. The other fields are not set.
            pub fn new($($required: impl Into<$type>),*) -> Self {
                Self { $($required: $required.into(),)* $($optional: Default::default(),)* }
            }
        }

        constructors!(@default $body $($required)*);
    )*};
    (@default $body:ident) => {
        impl Default for $body {
            fn default() -> Self {
                Self::new()
            }
        }
    };
    (@default $body:ident $($required:ident)+) => {};
}

constructors! {
    AccessRolePut(permissions: Vec<String>; description)
    ApiKeyGrantBody(permissions: Vec<String>;)
    ApiKeyRequestBody(name: String, permissions: Vec<String>; assistant, monitor, environments, key_prefixes, expires_at, networks)
    AuditRetentionChange(age_days: Option<u64>;)
    BindingBody(name: String; version)
    BindingsBody(schema: BindingField; keys, prefixes, message)
    BootstrapBody(token: Secret, email: String, name: String, password: Secret;)
    CodeLoginBody(code: Secret; device)
    ConfigPut(content: Document; mode, schema, inherit_schema, message)
    ContractPut(schema: Document; permanent)
    CopyBody(from: String, to: String; is_move, allow_new_buckets, expected_revision, message)
    DiscardSeedBody(project: String; skip_unreported)
    EnrolBody(token: Secret, instance: String, public_key: String;)
    EnrolmentRequestBody(; password)
    EnvironmentChange(; base, is_abstract, description)
    FolderChangeBody(operations: Vec<TransactionOperationBody>, files: Vec<FolderFileBody>; message)
    FolderFileBody(environment: String, key: String; digest)
    FreezeBody(from: String, until: String, reason: String;)
    GroupPut(display_name: String; parent)
    InstanceAssertionBody(assertion: Secret;)
    InstanceHealthBody(state: HealthStateBody; reason)
    InvitationRole(role: String; project, organisation)
    KeptValueBody(key: String, pointer: String;)
    KeyChallengeRequestBody(challenge: Secret;)
    KeyResponseBody(challenge: Secret, credential: Document;)
    LogFilterChange(filter: String;)
    LoginBody(email: String, password: Secret; device)
    MemberChange(; peer_addr, api_url)
    MemberPut(role: String; environments, all_environments, key_prefixes, all_key_prefixes)
    MetricCheckBody(name: String, server: String, query: String; max, min, interval_seconds)
    NamedEnvironmentChange(name: String, change: EnvironmentChange;)
    NewApiKeyBody(name: String, permissions: Vec<String>; environments, key_prefixes, expires_at)
    NewApprovalBody(digest: String;)
    NewChangeRequestBody(operations: Vec<TransactionOperationBody>; message, not_before, not_after, replaces, plan, waive)
    NewCommentBody(text: String;)
    NewEnvironment(name: String; base, is_abstract, description, unprotected)
    NewInvitationBody(email: String; role)
    NewJoinTokenBody(name: String; permissions, environments, key_prefixes, labels, uses, expires_at, access_ends_at, networks)
    NewMemberBody(id: String, name: String, peer_addr: String, api_url: String; learner, replaces)
    NewProject(name: String; display_name)
    NewSchema(name: String, schema: Document; mode)
    NewSecurityKeyBody(name: String, credential: Document;)
    NewTrustRuleBody(name: String, issuer: String, audience: String, claims: std::collections::BTreeMap<String, String>, permissions: Vec<String>; any_owner, keys, environments, key_prefixes, labels, access_ends_at, networks)
    NewUserBody(email: String, name: String; password, second_factor_required)
    NewWebhookBody(url: String; events, environments, format)
    OffboardingRequestBody(; hand_over)
    OrganisationPut(display_name: String; second_factor_required)
    PasswordBody(current_password: Secret, new_password: Secret;)
    PasswordProofBody(password: Secret;)
    PasswordResetBody(token: Secret, new_password: Secret;)
    PlanBody(steps: Vec<PlanStepBody>;)
    PlanStepBody(; create_environment, update_environment, put_schema, transaction)
    PolicyExceptionBody(; keys, prefixes, schema, approvals, min_plan, rollout)
    ProjectChange(; display_name, quotas, retention)
    PromotionBody(from: String, to: String; keys, prefix, after_revision, strategy, exclude, keep, deletes,
        expected_revision, message)
    PurgeBody(; before, environments)
    PurgePolicyChange(; after_days)
    QuotasChange(; documents, bytes, api_keys, watchers, history_bytes, history_versions, schema_versions,
        schema_bytes, effective_documents)
    ReadOnlyChange(read_only: bool;)
    RedeliveryBody(event_id: String;)
    RefreshBody(; refresh_token)
    RegisterBody(email: String, name: String, password: Secret; invitation)
    RejectedKeyBody(key: String, reason: String;)
    RetentionChange(; versions, age_days)
    RolloutPlanBody(stages: Vec<StageBody>; checks, abort_after_failures, timeout_seconds, enrolled_only,
        max_unavailable_percent, guard_seconds, untested, signals, min_events, ignore, ignore_routes)
    RotateSecretKeyBody(; skip_unreported)
    SchemaChange(schema: Document; mode)
    SecondFactorBody(challenge: Secret; code, recovery_code)
    SecondFactorCodeBody(code: Secret;)
    SecretPolicyChange(; max_age_days)
    SuspensionPut(reason: String;)
    TokenExchangeBody(project: String, rule: String, token: Secret;)
    TransactionBody(operations: Vec<TransactionOperationBody>; message)
    TransactionOperationBody(op: TransactionOperationKind, environment: String, key: String,
        expected_version: ExpectedVersion; expected_etag, content, schema, mode, inherit_schema)
    TransferBody(; to)
    UserChangeBody(; email, name, status, second_factor_required, revoke_api_keys)
    WebhookChangeBody(; url, events, all_events, environments, all_environments, format, enabled)
    WeeklyFreezeBody(from: String, until: String, time_zone: String, reason: String;)
}

// These take a plain `u64`, so that a literal needs no suffix.

impl EnvironmentRollback {
    /// A body with the required field. The other fields are not set.
    pub fn new(to_revision: u64) -> Self {
        Self { to_revision, message: None }
    }
}

impl EnvironmentRollbackBody {
    /// A body with the required field. The other fields are not set.
    pub fn new(to_revision: u64) -> Self {
        Self { to_revision, prefix: None, expected_revision: None, message: None }
    }
}

impl RollbackBody {
    /// A body with the required field. The other fields are not set.
    pub fn new(to_version: u64) -> Self {
        Self { to_version, message: None }
    }
}

impl PolicyPut {
    /// A body with the required field. The other fields are not set.
    pub fn new(approvals: u32) -> Self {
        Self {
            approvals,
            approvers: None,
            freezes: Vec::new(),
            min_plan: None,
            exceptions: None,
            weekly_freezes: None,
            automatic: None,
            after: None,
        }
    }
}

impl StageBody {
    /// A body with the required field. The other fields are not set.
    pub fn new(bake_seconds: u32) -> Self {
        Self {
            percent: None,
            selector: std::collections::BTreeMap::new(),
            bake_seconds,
            manual: None,
            environments: Vec::new(),
        }
    }
}

impl CandidateReportBody {
    /// A body with the required fields. The other fields are not set.
    pub fn new(id: u64, state: CandidateStateBody) -> Self {
        Self { id, state, reason: None, proven_ms: None }
    }
}

impl InstanceReportBody {
    /// A body with the required fields. The other fields are not set.
    pub fn new(boot_id: impl Into<String>, applied_revision: u64) -> Self {
        Self {
            labels: std::collections::BTreeMap::new(),
            boot_id: boot_id.into(),
            applied_revision,
            rejected: Vec::new(),
            changes: Vec::new(),
            keys: Vec::new(),
            prefixes: Vec::new(),
            consumers: Vec::new(),
            health: None,
            stopping: false,
            pending: Vec::new(),
            signals: std::collections::BTreeMap::new(),
            sdk: None,
            reloads_by_restart: false,
            restart_for: None,
            measures: None,
            held_back: Vec::new(),
            held_back_since: None,
            unused: Vec::new(),
            at_start: Vec::new(),
            needs_restart: Vec::new(),
            crash: None,
            routes: None,
            used: Vec::new(),
            uses_more: false,
        }
    }
}

impl SignalCountsBody {
    /// A body with the required fields.
    pub fn new(total: u64, bad: u64) -> Self {
        Self { total, bad }
    }
}

impl MeasuresBody {
    /// A body with the required field. The other fields are not set.
    pub fn new(uptime_ms: u64) -> Self {
        Self { uptime_ms, cpu_ms: None, work: None }
    }
}

impl WorkBody {
    /// A body whose counters are all 0.
    pub fn new() -> Self {
        Self {
            started: 0,
            finished: 0,
            failed: 0,
            client_errors: 0,
            throttled: 0,
            oldest_open_ms: 0,
            durations: vec![0; crate::DURATION_BOUNDS_MS.len() + 1],
        }
    }
}

constructors!(@default WorkBody);

impl RoutesBody {
    /// A body that lists nothing.
    pub fn new() -> Self {
        Self::default()
    }
}

impl RoutePastBody {
    /// A body in which all counts are 0.
    pub fn new() -> Self {
        Self::default()
    }
}

impl RouteCountsBody {
    /// A body in which all counts are 0.
    pub fn new() -> Self {
        Self::default()
    }
}

impl RouteBody {
    /// A body with the required fields. The other fields are not set.
    pub fn new(name: impl Into<String>, past: RoutePastBody, last_call_ms: u64) -> Self {
        Self { name: name.into(), flag: None, variant: None, past, last_call_ms, run: None, counts: None }
    }
}

impl RouteRunBody {
    /// A body with the required fields.
    pub fn new(kind: RunKindBody, results: u64, began_ms: u64, last_ms: u64) -> Self {
        Self { kind, results, began_ms, last_ms }
    }
}
