//! Mapping of use case errors to problems.

use super::violation::{conflict_bodies, failure_bodies, step_violation_bodies, violation_bodies};
use super::{Code, Problem};
use crate::times::rfc3339;
use application::identity::AuditStop;
use application::ports::{MemberFault, MemberRefusal};
use application::{
    DocumentFault, Error, ForeignTokenFault, PATCH_OPERATIONS_MAX, ResourceKind, SegmentRefusal,
};
use domain::limits::{DOCUMENT_BYTES_MAX, MEMBERS_MAX, NESTING_MAX};
use domain::{ConfigId, EnvironmentName, NameError, Rejection, SchemaName, TextError};
use guardian_api::ViolationBody;
use serde_json::{Value, json};

fn segment_code(refusal: &SegmentRefusal) -> Code {
    match refusal {
        SegmentRefusal::Unusable(_) => Code::SegmentUnusable,
        SegmentRefusal::InUse(_) => Code::SegmentInUse,
        SegmentRefusal::Forbidden(_) => Code::Forbidden,
        SegmentRefusal::Outdated(_) => Code::ChangeStale,
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let detail = error.to_string();
        match error {
            Error::Unauthenticated(_) => Self::new(Code::Unauthenticated, detail),
            Error::ForeignToken(fault) => {
                let problem = Self::new(Code::Unauthenticated, detail);
                match fault {
                    ForeignTokenFault::Expired => problem.with("case", "token_expired"),
                    ForeignTokenFault::RuleNotMet(_) => problem.with("case", "trust_rule_not_met"),
                    ForeignTokenFault::Invalid(_) => problem,
                }
            }
            Error::Forbidden(_) => Self::new(Code::Forbidden, detail),
            Error::NetworkNotAllowed(_) => Self::new(Code::NetworkNotAllowed, detail),
            Error::NotFound { what, .. } => Self::new(not_found(what), detail),
            Error::ConfigDeleted(_) | Error::VersionIsDeletion { .. } => {
                Self::new(Code::ConfigNotFound, detail)
            }
            Error::Invalid { field, message } => Self::new(Code::InvalidBody, message).with("field", field),
            Error::PatchInvalid { operation, place, .. } => {
                let problem = Self::new(Code::InvalidBody, detail).with("field", place);
                match operation {
                    Some(at) => problem.with("operation", at),
                    None => problem.with("limit", PATCH_OPERATIONS_MAX),
                }
            }
            Error::PatchFailed { operation, pointer, .. } => {
                Self::new(Code::PatchFailed, detail).with("operation", operation).with("pointer", pointer)
            }
            Error::FutureRevision { wanted, newest } => Self::new(Code::FutureRevision, detail)
                .with("parameter", "revision")
                .with("revision", wanted.0)
                .with("newest_revision", newest.0),
            Error::RevisionLost { wanted, .. } => {
                Self::new(Code::HistoryPruned, detail).with("revision", wanted.0)
            }
            Error::FutureTime { now } => {
                Self::new(Code::FutureRevision, detail).with("parameter", "at").with("now", rfc3339(now))
            }
            Error::TooManyChanges { at_least, max } => {
                Self::new(Code::TooManyChanges, detail).with("at_least", at_least).with("limit", max)
            }
            Error::Document(fault) => fault.into(),
            Error::Secret(error) => super::secret::refused(&error),
            Error::Unsafe(change) => {
                let problem = Self::new(Code::UnsafeChange, detail).with("allow", change.hazard.as_str());
                let problem = if change.is_sealable { problem.with("case", "sealable") } else { problem };
                match &change.config {
                    Some(id) => problem.with_config(id),
                    None => problem,
                }
            }
            Error::Rejected(rejection) => rejection.into(),
            Error::Withheld(rejection) => withheld(&rejection),
            Error::ValidationFailed { violations, .. } => Self::new(Code::ValidationFailed, detail)
                .with("errors", errors(&violation_bodies(&violations))),
            Error::ContractViolated(violation) => super::review::violated(&violation),
            Error::CandidateAbsent { number, .. } => {
                Self::new(Code::ConfigNotFound, detail).with("change_request", number)
            }
            Error::AuditCursorPruned { .. } => Self::new(Code::AuditCursorPruned, detail),
            Error::AuditCursorUnknown => Self::new(Code::AuditCursorUnknown, detail),
            Error::AuditStopped(_) => Self::new(Code::AuditStopped, detail),
            Error::CandidatesChanged => Self::new(Code::HistoryPruned, detail),
            Error::CheckTooExpensive { steps_max } => {
                Self::new(Code::SchemaCheckTooExpensive, detail).with("limit", steps_max)
            }
            Error::ChecksBusy => Self::new(Code::SchemaChecksBusy, detail).at_limit("schema_checks"),
            Error::SchemaInvalid(violations) => {
                Self::new(Code::InvalidSchema, detail).with("errors", errors(&violation_bodies(&violations)))
            }
            Error::SchemaBreaksDocuments(breaks) => Self::new(Code::SchemaBreaksDocuments, detail)
                .with("total", breaks.total)
                .with("failures", serde_json::to_value(failure_bodies(&breaks.failures)).unwrap_or_default()),
            Error::ChangeBreaksDocuments(breaks) => Self::new(Code::ChangeBreaksDocuments, detail)
                .with("total", breaks.total)
                .with("failures", serde_json::to_value(failure_bodies(&breaks.failures)).unwrap_or_default()),
            Error::MergeNeedsObject(id) => Self::new(Code::MergeNeedsObject, detail).with_config(&id),
            Error::MergeTooLarge { config, bytes } => Self::new(Code::DocumentTooLarge, detail)
                .with_config(&config)
                .with("bytes", bytes)
                .with("limit_bytes", DOCUMENT_BYTES_MAX),
            Error::PromotionConflicts(promotion) => {
                Self::new(Code::PromotionConflicts, detail).with("total", promotion.total).with(
                    "conflicts",
                    serde_json::to_value(conflict_bodies(&promotion.conflicts)).unwrap_or_default(),
                )
            }
            Error::PlanOutdated { config, newest, expected } => Self::new(Code::VersionConflict, detail)
                .with_config(&config)
                .with("expected_revision", expected.0)
                .with("current_revision", newest.0),
            Error::LayerModeRequired(id) => {
                Self::new(Code::LayerModeRequired, detail).with("key", id.key.as_str())
            }
            Error::Segment(refusal) => Self::new(segment_code(&refusal), detail),
            Error::EnvironmentInherits(_) => Self::new(Code::Inherited, detail),
            Error::BaseDeleted { base, .. } => {
                Self::new(Code::HistoryPruned, detail).with("environment", base.as_str())
            }
            Error::HistoryPurged { environment, revision } => Self::new(Code::HistoryPruned, detail)
                .with("environment", environment.name.as_str())
                .with("min_revision", revision.0),
            Error::StepsInvalid(failures) => Self::new(Code::ValidationFailed, detail)
                .with("operation", failures.first().map(|failure| failure.step))
                .with("errors", errors(&step_violation_bodies(&failures))),
            Error::HistoryPruned { config, oldest } => Self::new(Code::HistoryPruned, detail)
                .with("key", config.key.as_str())
                .with("oldest_version", oldest.0),
            Error::ReplayPruned { config, revision, oldest, .. } => Self::new(Code::HistoryPruned, detail)
                .with("key", config.key.as_str())
                .with("revision", revision.0)
                .with("oldest_version", oldest.0),
            Error::ReplayedSchemaGone { schema, revision, .. } => Self::new(Code::HistoryPruned, detail)
                .with("schema", schema.name.as_str())
                .with("revision", revision.0),
            Error::Step { step, error } => Self::from(*error).with("operation", step),
            Error::SecretShownOnce(id) => Self::new(Code::SecretShownOnce, detail).with("id", id.as_str()),
            Error::AddressNotAllowed(_) => Self::new(Code::AddressNotAllowed, detail).with("field", "url"),
            Error::Member(refusal) => refusal.into(),
            Error::Contended => Self::new(Code::Contended, detail),
            Error::VersionNotActive { .. } => Self::new(Code::UpgradeIncomplete, detail),
            Error::NoLeader => Self::new(Code::NoLeader, detail),
            Error::DiskFull(_) => Self::new(Code::DiskFull, detail),
            Error::Overloaded(limit) => Self::new(Code::Overloaded, detail).with("limit", limit.name()),
            Error::Behind { at, wanted } => {
                Self::new(Code::Behind, detail).with("revision", at.0).with("min_revision", wanted.0)
            }
            Error::OutcomeUnknown => Self::new(Code::OutcomeUnknown, detail),
            Error::SignInFailed => Self::new(Code::SignInFailed, detail),
            Error::SecondFactorFailed => Self::new(Code::SecondFactorFailed, detail),
            Error::SessionOver => Self::new(Code::SessionOver, detail),
            Error::TooManyAttempts { retry_after_ms } => {
                let seconds = u64::try_from(retry_after_ms).unwrap_or_default().div_ceil(1000).max(1);
                let detail = format!("too many attempts failed; try again in {seconds} s");
                Self::new(Code::TooManyAttempts, detail).retry_after(seconds)
            }
            Error::RegistrationClosed | Error::InvitationsOff | Error::EmailUnusable(_) => {
                Self::new(Code::RegistrationClosed, detail)
            }
            Error::UserLocked => Self::new(Code::UserLocked, detail),
            Error::SecondFactorRequired => Self::new(Code::SecondFactorRequired, detail),
            Error::BeyondOwnRights => Self::new(Code::BeyondOwnRights, detail),
            Error::Taken(what) => Self::new(Code::Taken, detail).with("field", what.as_str()),
            Error::AlreadyExists(_) => Self::new(Code::AlreadyExists, detail),
            Error::LastAdministrator => Self::new(Code::LastAdministrator, detail),
            Error::LimitReached { limit, max } => {
                Self::new(Code::QuotaExceeded, detail).with("limit", limit.as_str()).with("max", max)
            }
            Error::ProviderUnavailable(cause) => Self::new(Code::ProviderUnavailable, detail).because(cause),
            Error::ProviderInvalid(_) => Self::new(Code::ProviderInvalid, detail),
            Error::ClusterKeyMissing => Self::new(Code::ClusterKeyMissing, detail),
            Error::ProviderRefused => Self::new(Code::ProviderRefused, detail),
            Error::IdentityUnavailable(Some(cause)) => {
                let detail = cause.downcast_ref::<AuditStop>().map_or(detail, ToString::to_string);
                Self::new(Code::IdentityUnavailable, detail).because(cause)
            }
            Error::IdentityUnavailable(None) => {
                let detail =
                    "no identity database is configured; an operator must set identity.database_file";
                Self::new(Code::IdentityUnavailable, detail).with("configured", false)
            }
            Error::Internal(cause) => Self::internal(cause),
        }
    }
}

impl Problem {
    /// Adds the environment and key of a config, which may not appear in the request.
    pub(super) fn with_config(self, id: &ConfigId) -> Self {
        self.with("environment", id.environment.as_str()).with("key", id.key.as_str())
    }
}

/// The code for a missing entity.
fn not_found(kind: ResourceKind) -> Code {
    match kind {
        ResourceKind::Alert => Code::AlertNotFound,
        ResourceKind::ChangeRequest => Code::ChangeNotFound,
        ResourceKind::Contract => Code::ContractNotFound,
        ResourceKind::Instance => Code::InstanceNotFound,
        ResourceKind::JoinToken => Code::JoinTokenNotFound,
        ResourceKind::TrustRule => Code::TrustRuleNotFound,
        ResourceKind::Policy => Code::PolicyNotFound,
        ResourceKind::Webhook => Code::WebhookNotFound,
        ResourceKind::WebhookEvent => Code::EventNotFound,
        ResourceKind::Project => Code::ProjectNotFound,
        ResourceKind::Environment => Code::EnvironmentNotFound,
        ResourceKind::Config => Code::ConfigNotFound,
        ResourceKind::Schema => Code::SchemaNotFound,
        ResourceKind::Version | ResourceKind::SchemaVersion => Code::VersionNotFound,
        ResourceKind::ApiKey => Code::ApiKeyNotFound,
        ResourceKind::User => Code::UserNotFound,
        ResourceKind::Session => Code::SessionNotFound,
        ResourceKind::Invitation => Code::InvitationNotFound,
        ResourceKind::Member => Code::MemberNotFound,
        ResourceKind::Role => Code::RoleNotFound,
        ResourceKind::Group => Code::GroupNotFound,
        ResourceKind::Organisation => Code::OrganisationNotFound,
        ResourceKind::IdentityProvider => Code::ProviderNotFound,
        ResourceKind::SecondFactor => Code::SecondFactorNotFound,
    }
}

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Self {
        let detail = rejection.to_string();
        let code = match rejection {
            Rejection::Denied(denied) => return Error::from(denied).into(),
            Rejection::GrantExceedsOwn => Code::GrantExceedsOwn,
            Rejection::LastAdministratorKey(_) => Code::LastAdministrator,
            Rejection::AlreadyBootstrapped => Code::AlreadyBootstrapped,
            Rejection::ProjectExists(_) => Code::ProjectExists,
            Rejection::ProjectNotFound(_) => Code::ProjectNotFound,
            Rejection::ProjectNotEmpty(_) => Code::ProjectNotEmpty,
            Rejection::EnvironmentExists(_) => Code::EnvironmentExists,
            Rejection::EnvironmentNotFound(_) => Code::EnvironmentNotFound,
            Rejection::EnvironmentNotEmpty(_) => Code::EnvironmentNotEmpty,
            Rejection::SchemaExists(_) => Code::SchemaExists,
            Rejection::SchemaNotFound(_) => Code::SchemaNotFound,
            Rejection::BindingUnknown { id, version } => {
                return Self::new(Code::UnknownSchema, detail)
                    .with("schema", json!({ "name": id.name.as_str(), "version": version.map(|v| v.0) }));
            }
            Rejection::SchemaInUse { bound_documents, .. } => {
                return Self::new(Code::SchemaInUse, detail).with("bound_documents", bound_documents);
            }
            Rejection::SchemaUsed { by, .. } => {
                let by: Vec<&str> = by.iter().map(SchemaName::as_str).collect();
                return Self::new(Code::SchemaInUse, detail).with("used_by", by);
            }
            Rejection::SchemaVersionConflict { expected, current, .. } => {
                return Self::new(Code::SchemaVersionConflict, detail)
                    .with("expected_version", expected.0)
                    .with("current_version", current.0);
            }
            // These are races with other changes, and not faults of the request, which may succeed if it is repeated.
            Rejection::CheckOutdated(_)
            | Rejection::BoundDocumentsChanged(_)
            | Rejection::ReferencesOutdated(_)
            | Rejection::SchemaHeld(_)
            | Rejection::KeyHeld(_)
            | Rejection::LayersChanged(_)
            | Rejection::TreeChanged(_)
            | Rejection::LayersHeld(_) => Code::Contended,
            Rejection::BaseUnknown(_) => Code::UnknownBase,
            Rejection::BaseCycle(_) => Code::BaseCycle,
            Rejection::BaseRequired(id) => return Self::new(Code::BaseRequired, detail).with_config(&id),
            Rejection::Inherited(_) => Code::Inherited,
            Rejection::EnvironmentIsBase { by, .. } => {
                let by: Vec<&str> = by.iter().map(EnvironmentName::as_str).collect();
                return Self::new(Code::EnvironmentIsBase, detail).with("used_by", by);
            }
            Rejection::EnvironmentVersionConflict { expected, current, .. } => {
                return Self::new(Code::VersionConflict, detail)
                    .with("expected_version", expected.0)
                    .with("current_version", current.0);
            }
            Rejection::ConfigNotFound(_) => Code::ConfigNotFound,
            Rejection::VersionConflict { expected, current, updated_by, updated_at, .. } => {
                return Self::new(Code::VersionConflict, detail)
                    .with("expected_version", expected.map(|version| version.0))
                    .with("current_version", current.0)
                    .with("updated_by", updated_by.map(|actor| actor.to_string()))
                    .with("updated_at", updated_at.map(rfc3339));
            }
            Rejection::Operation { operation, rejection } => {
                return Self::from(*rejection).with("operation", operation);
            }
            Rejection::ConfigRepeated(_) => Code::ConfigRepeated,
            Rejection::IdempotencyKeyReused => Code::IdempotencyKeyReused,
            Rejection::ApiKeyExists(_) => Code::ApiKeyExists,
            Rejection::ApiKeyNotFound(_) => Code::ApiKeyNotFound,
            Rejection::NothingToPrune => return Self::internal(detail),
            Rejection::QuotaExceeded { limit, max, used, .. } => {
                return Self::new(Code::QuotaExceeded, detail)
                    .with("limit", limit.name())
                    .with("max", max)
                    .with("used", used);
            }
            Rejection::MemberRetired(_) => Code::MemberRemoved,
            Rejection::Review(refusal) => return (*refusal).into(),
            Rejection::Enrolment(refusal) => return super::enrolment::refused(&refusal),
            Rejection::ReadOnly => Code::ReadOnly,
            Rejection::ProjectSuspended(_) => Code::ProjectSuspended,
            Rejection::LimitReached { limit, max } => {
                return Self::new(Code::QuotaExceeded, detail).with("limit", limit.name()).with("max", max);
            }
        };

        Self::new(code, detail)
    }
}

/// The refusal for a caller who may not read the details. It contains only the code and values from the request itself.
fn withheld(rejection: &Rejection) -> Problem {
    let needs = |what: &str, permission: &str| format!("{what}; the details need {permission}");
    match rejection {
        Rejection::Operation { operation, rejection } => withheld(rejection).with("operation", *operation),
        Rejection::VersionConflict { id, expected, .. } => {
            let what = format!("config {id} does not meet the precondition");
            Problem::new(Code::VersionConflict, needs(&what, "config:document:read"))
                .with("expected_version", expected.map(|version| version.0))
        }
        Rejection::SchemaVersionConflict { id, expected, .. } => {
            let what = format!("schema {} does not have the expected version", id.name);
            Problem::new(Code::SchemaVersionConflict, needs(&what, "config:schema:read"))
                .with("expected_version", expected.0)
        }
        Rejection::SchemaInUse { id, .. } | Rejection::SchemaUsed { id, .. } => {
            let what = format!("schema {} is in use", id.name);
            Problem::new(Code::SchemaInUse, needs(&what, "config:schema:read"))
        }
        Rejection::EnvironmentIsBase { id, .. } => {
            let what = format!("environment {} is a base", id.name);
            Problem::new(Code::EnvironmentIsBase, needs(&what, "project:environment:read"))
        }
        Rejection::BaseRequired(_) => {
            let what = "a config merges with or hides a config of the base, but the environment has no base";
            Problem::new(Code::BaseRequired, needs(what, "config:document:read"))
        }
        Rejection::Review(refusal) => super::review::withheld(refusal),
        other => Problem::internal(format!("this refusal has no stored values to withhold: {other}")),
    }
}

impl From<MemberRefusal> for Problem {
    fn from(refusal: MemberRefusal) -> Self {
        let code = match refusal.fault {
            MemberFault::Exists => Code::MemberExists,
            MemberFault::NotFound => Code::MemberNotFound,
            MemberFault::TooMany => {
                return Self::new(Code::QuotaExceeded, refusal.detail)
                    .with("limit", "members")
                    .with("max", MEMBERS_MAX);
            }
            MemberFault::Unreachable => Code::MemberUnreachable,
            MemberFault::NotJoining => Code::MemberNotJoining,
            MemberFault::Behind => Code::MemberBehind,
            MemberFault::LastVoter => Code::LastVoter,
            MemberFault::QuorumAtRisk => Code::QuorumAtRisk,
            MemberFault::NoSuccessor => Code::NoSuccessor,
            MemberFault::Busy => Code::Contended,
            MemberFault::Outdated => Code::UpgradeIncomplete,
        };
        Self::new(code, refusal.detail)
    }
}

impl From<DocumentFault> for Problem {
    fn from(fault: DocumentFault) -> Self {
        let detail = fault.to_string();
        match fault {
            DocumentFault::Syntax { field, .. } => Self::new(Code::InvalidJson, detail).with("field", field),
            DocumentFault::TooDeep { field } => {
                Self::new(Code::NestingTooDeep, detail).with("limit", NESTING_MAX).with("field", field)
            }
            DocumentFault::TooLarge { field, bytes, bytes_max } => {
                let code = if field == "schema" { Code::SchemaTooLarge } else { Code::DocumentTooLarge };
                Self::new(code, detail).with("bytes", bytes).with("limit_bytes", bytes_max)
            }
        }
    }
}

impl From<NameError> for Problem {
    fn from(error: NameError) -> Self {
        Self::new(Code::InvalidName, error.to_string())
            .with("field", error.field)
            .with("pattern", error.pattern)
            .with("limit_bytes", error.bytes_max)
    }
}

impl From<TextError> for Problem {
    fn from(error: TextError) -> Self {
        Self::new(Code::InvalidBody, error.to_string())
            .with("field", error.field)
            .with("limit_bytes", error.bytes_max)
    }
}

/// The violations as a JSON member of a problem.
fn errors(violations: &[ViolationBody]) -> Value {
    serde_json::to_value(violations).unwrap_or_default()
}
