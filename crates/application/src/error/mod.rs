//! The errors of use cases: a closed set, mapped to responses in one place.

mod address;
mod audit;
mod documents;
mod failures;
mod from;
mod hazard;
mod secrets;
mod segments;

pub use address::AddressRefusal;
pub use audit::AuditStop;
pub use documents::DocumentFault;
pub use failures::{
    BrokenDocuments, ContractViolation, DocumentFailure, FAILURES_LISTED_MAX, PromotionConflict,
    PromotionConflicts, StepFailure,
};
pub use hazard::{Hazard, UnsafeChange};
pub use secrets::SecretError;
pub use segments::SegmentRefusal;

use crate::ports::identity::{EmailFault, IdentityLimit, UniqueField};
use crate::ports::{MemberRefusal, Overload, Violation};
use domain::access::Denial;
use domain::{
    ApiKeyId, ConfigId, EnvironmentId, EnvironmentName, Rejection, ResourceKind, Revision, SchemaId,
    SchemaVersion, Timestamp, Version,
};

/// A number, followed by the words for one or for several.
fn counted(count: u64, one: &str, several: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { several })
}

/// The reason why a use case failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The request has no valid credential.
    #[error("{0}")]
    Unauthenticated(String),
    /// The token of another system has a valid signature, but is not accepted.
    #[error("{0}")]
    ForeignToken(ForeignTokenFault),
    /// The caller lacks a permission.
    #[error("{0}")]
    Forbidden(Denial),
    #[error("{0}")]
    NetworkNotAllowed(Box<AddressRefusal>),
    /// A named entity does not exist.
    #[error("{what} {name} does not exist")]
    NotFound { what: ResourceKind, name: String },
    /// The config is deleted.
    #[error("config {} was deleted", .0.key)]
    ConfigDeleted(ConfigId),
    /// The version of the config is a deletion, which has no document.
    #[error("version {version} of config {} is a deletion", .id.key)]
    VersionIsDeletion { id: ConfigId, version: Version },
    /// A value in the request is not allowed.
    #[error("{field}: {message}")]
    Invalid {
        /// The field, as the API contract names it.
        field: &'static str,
        /// The explanation, including the limit if one was exceeded.
        message: String,
    },
    /// The patch is malformed.
    #[error("{place}: {message}")]
    PatchInvalid {
        /// The index of the operation, from 0; `None` for the patch as a whole.
        operation: Option<usize>,
        /// The position in the patch: `[2].path`, or `.` for the patch as a whole.
        place: String,
        /// The explanation, including the limit if one was exceeded.
        message: String,
    },
    /// An operation of a patch cannot be applied to the document.
    #[error("operation {operation} at {pointer:?}: {message}")]
    PatchFailed {
        /// The index of the operation, from 0.
        operation: usize,
        /// The path of the operation, as a JSON Pointer.
        pointer: String,
        message: String,
    },
    /// The requested revision does not exist yet.
    #[error("revision {wanted} does not exist yet, the newest is {newest}")]
    FutureRevision {
        wanted: Revision,
        /// The newest revision in the cluster.
        newest: Revision,
    },
    /// The requested revision was lost: the cluster was restored from an earlier backup.
    #[error(
        "revision {wanted} was lost: the cluster was restored from a backup of revision {backup_revision}"
    )]
    RevisionLost { wanted: Revision, backup_revision: Revision },
    /// The requested time is in the future.
    #[error("the requested time is in the future")]
    FutureTime {
        /// The current time of this node.
        now: Timestamp,
    },
    /// More configs differ than one change may contain.
    #[error(
        "at least {at_least} configs differ, at most {max} can be changed in one transaction; select fewer configs, or change them in batches"
    )]
    TooManyChanges {
        /// The number of differing configs that were found before the search stopped.
        at_least: usize,
        max: usize,
    },
    /// The text is not a valid document, regardless of any schema.
    #[error(transparent)]
    Document(#[from] DocumentFault),
    #[error(transparent)]
    Secret(#[from] SecretError),
    #[error(transparent)]
    Segment(#[from] SegmentRefusal),
    #[error("{0}")]
    Unsafe(Box<UnsafeChange>),
    /// The replicated state rejected the command.
    #[error("{0}")]
    Rejected(Rejection),
    /// The replicated state rejected the command, and the caller may not read the details. Only the kind of the
    /// rejection and the names from the request may be returned.
    #[error("refused; the caller may not read the details")]
    Withheld(Rejection),
    /// The document does not satisfy its schema.
    #[error("the document does not satisfy {schema}")]
    ValidationFailed {
        /// The schema and version, as a message: `schema limits version 3`.
        schema: String,
        violations: Vec<Violation>,
    },
    /// The document was not checked, because the check exceeds the step limit.
    #[error("the check of the document needs more than {steps_max} steps")]
    CheckTooExpensive {
        /// The limit, in steps.
        steps_max: u64,
    },
    /// Too many pending schema checks. Nothing was changed; retry later.
    #[error("too many schema checks of the project are waiting")]
    ChecksBusy,
    /// The submitted schema is invalid.
    #[error("the schema is not valid")]
    SchemaInvalid(Vec<Violation>),
    /// Bound documents do not satisfy the new schema version.
    #[error("{} not satisfy the new version", counted(.0.total, "bound document does", "bound documents do"))]
    SchemaBreaksDocuments(BrokenDocuments),
    /// The change would make valid effective documents break their schemas.
    #[error("{}", counted(.0.total, "document would break its schema", "documents would break their schemas"))]
    ChangeBreaksDocuments(BrokenDocuments),
    #[error("{0}")]
    ContractViolated(Box<ContractViolation>),
    /// The candidate of this change request is that the config does not exist.
    #[error("config {} does not exist in the candidate of change request {number}", .id.key)]
    CandidateAbsent { id: ConfigId, number: u64 },
    /// The pages of an instance's list would not have the same candidates.
    #[error("a rollout has taken a step since the first page; start the list again")]
    CandidatesChanged,
    #[error("the cursor is too old: the audit records up to number {through} were pruned")]
    AuditCursorPruned { through: u64 },
    #[error("the audit has no record with this cursor: its database was restored, or is another one")]
    AuditCursorUnknown,
    #[error(transparent)]
    AuditStopped(AuditStop),
    /// A merge patch, or the document that it would apply to, is not an object.
    #[error("config {0}: a merge patch and the document that it applies to must be objects")]
    MergeNeedsObject(ConfigId),
    /// An effective document would be too large.
    #[error("the merged document of config {config} would have {bytes} bytes")]
    MergeTooLarge {
        config: ConfigId,
        /// The size of the document, in bytes.
        bytes: usize,
    },
    /// A write of an inherited or merged config does not say how its document combines with the base.
    #[error("config {0} is inherited or merged; choose the mode replace or merge")]
    LayerModeRequired(ConfigId),
    /// Both environments of a promotion changed the same values.
    #[error("{} changed in both environments", counted(.0.total, "value was", "values were"))]
    PromotionConflicts(PromotionConflicts),
    /// A config changed after the promotion or rollback was planned.
    #[error("config {config} changed at revision {newest}, after the plan of revision {expected}")]
    PlanOutdated {
        config: ConfigId,
        /// The revision of the change.
        newest: Revision,
        /// The revision of the plan.
        expected: Revision,
    },
    /// Operations of a transaction have documents that do not satisfy their schemas.
    #[error("{}", counted(.0.len() as u64, "operation has a document that does not satisfy its schema",
        "operations have documents that do not satisfy their schemas"))]
    StepsInvalid(Vec<StepFailure>),
    /// The requested version of a config was pruned.
    #[error("the versions of {config} before {oldest} were pruned")]
    HistoryPruned {
        config: ConfigId,
        /// The config's oldest version in the history.
        oldest: Version,
    },
    /// The requested moment is before the deletion of a config that was purged.
    #[error("configs that environment {} had before revision {revision} were purged", .environment.name)]
    HistoryPurged {
        environment: EnvironmentId,
        /// The first revision at which all configs of the environment are known.
        revision: Revision,
    },
    /// The environment to delete inherits configs.
    #[error("environment {} inherits configs from its base", .0.name)]
    EnvironmentInherits(EnvironmentId),
    /// The base that an environment had at the requested moment was deleted later.
    #[error("at that time, environment {} had the base {base}, which has since been deleted", .environment.name)]
    BaseDeleted {
        environment: EnvironmentId,
        /// The deleted base.
        base: EnvironmentName,
    },
    /// The request is a retry of a committed change, and the version that the change created was pruned.
    #[error(
        "an earlier request made this change: it created version {version} of {config} at revision {revision}; \
         that version was pruned, and the oldest version is now {oldest}"
    )]
    ReplayPruned {
        config: ConfigId,
        /// The version that the original request created.
        version: Version,
        /// The revision of the original request.
        revision: Revision,
        /// The oldest version of the config in the history.
        oldest: Version,
    },
    /// The request is a retry of a committed change, and the schema version that the change created was deleted with
    /// its schema or project.
    #[error("an earlier request made this change: it created version {version} of schema {} of project {} at revision {revision}; the schema has since been deleted", .schema.name, .schema.project)]
    ReplayedSchemaGone {
        schema: SchemaId,
        /// The version that the original request created.
        version: SchemaVersion,
        /// The revision of the original request.
        revision: Revision,
    },
    /// The request is a retry of the request that created this API key. The secret is not stored, so it cannot be
    /// returned again.
    #[error("API key {0} was created by an earlier request; its secret is shown only once")]
    SecretShownOnce(ApiKeyId),
    /// An operation of a transaction failed, so the whole transaction failed.
    #[error("operation {step}: {error}")]
    Step {
        /// The index of the operation, from 0.
        step: usize,
        error: Box<Error>,
    },
    /// A URL leads to an address that the operator does not allow.
    #[error("{0}")]
    AddressNotAllowed(String),
    /// The membership change is not possible with the current members.
    #[error(transparent)]
    Member(MemberRefusal),
    /// Every attempt failed because documents or schemas changed between its check and its commit; retry.
    #[error("other requests repeatedly changed the data between validation and commit")]
    Contended,
    /// The change needs a newer format version, which members with an older release would be unable to read. Nothing
    /// was changed.
    #[error(
        "the change needs format version {needed}, but the cluster uses {active}: upgrade all members, then activate the new version"
    )]
    VersionNotActive {
        /// The format version that the change requires.
        needed: u32,
        /// The active format version.
        active: u32,
    },
    /// No leader is reachable. Nothing was changed; retry later.
    #[error("no leader is reachable")]
    NoLeader,
    /// A queue is full. Nothing was changed; retry later.
    #[error("too many requests are waiting at the limit {}; try again later", .0.name())]
    Overloaded(Overload),
    /// A member is low on disk space. Nothing was changed. Reads, deletes and pruning are still accepted.
    /// The text names the member.
    #[error("{0}; changes that need space are refused until space is freed")]
    DiskFull(String),
    /// This node did not reach the requested revision in time.
    #[error("this node is at revision {at}, behind the requested {wanted}")]
    Behind {
        /// The revision of this node.
        at: Revision,
        wanted: Revision,
    },
    /// The change may or may not have been committed, and a new leader may still commit it. A retry with the same
    /// idempotency key is safe: it gets the stored receipt, or makes the change.
    #[error("the outcome of the change is unknown")]
    OutcomeUnknown,
    /// Wrong e-mail address or password, or a deactivated user; the response does not say which.
    #[error("the e-mail address or the password is wrong")]
    SignInFailed,
    /// The challenge is invalid, expired or used up, or the code is wrong; the response does not say which.
    #[error("the code is wrong, or the sign-in took too long; sign in again")]
    SecondFactorFailed,
    /// The refresh token is unknown or used, or its session has ended.
    #[error("the refresh token is not valid; sign in again")]
    SessionOver,
    /// Too many failed attempts; nothing was checked.
    #[error("too many attempts; try again in {retry_after_ms} ms")]
    TooManyAttempts {
        /// The delay before the next attempt, in milliseconds.
        retry_after_ms: i64,
    },
    /// The registration mode does not allow this registration.
    #[error("registration needs an invitation or an administrator")]
    RegistrationClosed,
    /// Nobody could accept an invitation.
    #[error("invitations are turned off: set identity.registration to \"invitation\" on every node")]
    InvitationsOff,
    /// A user of an identity provider cannot be registered without an address.
    #[error("registration needs a verified email address: {0}")]
    EmailUnusable(EmailFault),
    /// An administrator locked the user, or the identity database lacks changes to the user's rights.
    #[error("the account is locked until an administrator confirms it")]
    UserLocked,
    /// The user must set up a second factor before anything else.
    #[error("a second factor is required; set it up first")]
    SecondFactorRequired,
    /// The change would grant or revoke rights that the caller does not have.
    #[error("the change would grant or revoke rights that the caller does not have")]
    BeyondOwnRights,
    /// The value of a unique field is in use.
    #[error("this {0} is already in use")]
    Taken(UniqueField),
    /// A write that may only create found a record of its name.
    #[error("this {0} already exists, and was not changed")]
    AlreadyExists(ResourceKind),
    /// The change would leave the platform without an active administrator.
    #[error("this is the last active administrator")]
    LastAdministrator,
    /// A limit is reached.
    #[error("the limit is {max} {limit}")]
    LimitReached { limit: IdentityLimit, max: u64 },
    /// The identity provider is unreachable or too slow. Nothing was changed.
    #[error("the identity provider is not available")]
    ProviderUnavailable(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The response of the identity provider is malformed or unusable.
    #[error("the identity provider's response cannot be used: {0}")]
    ProviderInvalid(String),
    /// The response of the identity provider fails a check, or the sign-in is unknown.
    #[error("the sign-in through the identity provider failed")]
    ProviderRefused,
    /// This node cannot decrypt the secret of the user's authenticator.
    #[error(
        "the code cannot be checked, because this node lacks the cluster key that decrypts your second factor; use a \
         recovery code, and ask an operator to run `guardian cluster keys`"
    )]
    ClusterKeyMissing,
    /// The node has no identity database, or it is unavailable. Nothing was changed; retry later.
    #[error("the identity database is not available")]
    IdentityUnavailable(#[source] Option<Box<dyn std::error::Error + Send + Sync>>),
    #[error("internal error")]
    Internal(#[source] Box<dyn std::error::Error + Send + Sync>),
}

/// The kind of the receipt does not match the command: the state and the program are inconsistent.
#[derive(Debug, thiserror::Error)]
#[error("the replicated state returned an unexpected receipt")]
pub(crate) struct UnexpectedReceipt;

/// Why the claims of another system's token are refused.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum ForeignTokenFault {
    #[error("the token has expired")]
    Expired,
    /// The text never quotes what the rule demands.
    #[error("{0}")]
    RuleNotMet(String),
    #[error("{0}")]
    Invalid(&'static str),
}

impl Error {
    pub(crate) fn unexpected_receipt() -> Self {
        Self::Internal(Box::new(UnexpectedReceipt))
    }

    /// The refusal of a change that has a hazard. `cause` may quote only what the caller may read.
    pub(crate) fn unsafe_change(hazard: Hazard, config: Option<&ConfigId>, cause: impl Into<String>) -> Self {
        Self::Unsafe(Box::new(UnsafeChange {
            hazard,
            config: config.cloned(),
            cause: cause.into(),
            is_sealable: false,
        }))
    }

    /// The refusal of plaintext that the parameter `seal` would store as secrets.
    pub(crate) fn sealable_plaintext(config: &ConfigId, cause: &str) -> Self {
        let cause = format!("{cause}; seal=true stores such values as secrets");
        Self::Unsafe(Box::new(UnsafeChange {
            hazard: Hazard::Plaintext,
            config: Some(config.clone()),
            cause,
            is_sealable: true,
        }))
    }

    /// The error for a config that does not exist.
    pub(crate) fn no_config(id: &ConfigId) -> Self {
        Self::not_found(
            ResourceKind::Config,
            format!("{} of environment {} of project {}", id.key, id.environment, id.project),
        )
    }

    /// The error for a schema that does not exist.
    pub(crate) fn no_schema(id: &SchemaId) -> Self {
        let other = if [domain::FLAG_SCHEMA, domain::SEGMENT_SCHEMA].contains(&id.name.as_str()) {
            ", other than the built-in one,"
        } else {
            ""
        };
        Self::not_found(ResourceKind::Schema, format!("{} of project {}{other}", id.name, id.project))
    }

    /// The error for a schema version that does not exist.
    pub(crate) fn no_schema_version(id: &SchemaId, version: SchemaVersion) -> Self {
        Self::not_found(
            ResourceKind::SchemaVersion,
            format!("{version} of schema {} of project {}", id.name, id.project),
        )
    }

    /// The error for an environment that does not exist.
    pub(crate) fn no_environment(id: &EnvironmentId) -> Self {
        Self::not_found(ResourceKind::Environment, format!("{} of project {}", id.name, id.project))
    }

    #[expect(
        clippy::needless_pass_by_value,
        reason = "accepts both owned and borrowed names; only for errors"
    )]
    pub(crate) fn not_found(what: ResourceKind, name: impl ToString) -> Self {
        Self::NotFound { what, name: name.to_string() }
    }
}
