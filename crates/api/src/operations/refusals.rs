//! The sets of refusals that several operations have.

use crate::Code;

/// Refusals of every API operation that requires authentication. A declaration does not name them.
pub const COMMON: &[Code] = &[
    Code::UnknownParameter,
    Code::InvalidPrecondition,
    Code::ConflictingCredentials,
    Code::InvalidHost,
    Code::NotAcceptable,
    Code::Unauthenticated,
    Code::Forbidden,
    Code::NetworkNotAllowed,
    Code::CsrfFailed,
    Code::SecondFactorRequired,
    Code::UriTooLong,
    Code::HeadersTooLarge,
    Code::RateLimited,
    Code::Internal,
    Code::NoLeader,
    Code::Overloaded,
];
/// Additional refusals of operations on users.
pub const IDENTITY: &[Code] = &[
    Code::InvalidParameter,
    Code::OutcomeUnknown,
    Code::Unavailable,
    Code::Behind,
    Code::IdentityUnavailable,
];
/// Refusals of operations without authentication.
pub const ANONYMOUS: &[Code] = &[
    Code::UnknownParameter,
    Code::InvalidParameter,
    Code::InvalidHost,
    Code::NotAcceptable,
    Code::CsrfFailed,
    Code::TooManyAttempts,
    Code::UriTooLong,
    Code::HeadersTooLarge,
    Code::RateLimited,
    Code::Internal,
    Code::NoLeader,
    Code::Overloaded,
    Code::Behind,
    Code::OutcomeUnknown,
    Code::IdentityUnavailable,
];
/// Refusals of reads.
pub const READ: &[Code] = &[Code::InvalidParameter, Code::Behind, Code::Unavailable];
/// Refusals of lists.
pub const LIST: &[Code] = &[Code::InvalidPageToken];
/// Refusals of changes.
pub const CHANGE: &[Code] = &[
    Code::InvalidParameter,
    Code::InvalidIdempotencyKey,
    Code::IdempotencyKeyReused,
    Code::DiskFull,
    Code::ReadOnly,
    Code::ProjectSuspended,
    Code::UpgradeIncomplete,
    Code::OutcomeUnknown,
];
/// Refusals of operations with a body.
pub const BODY: &[Code] = &[
    Code::InvalidJson,
    Code::RequestTimeout,
    Code::BodyTooLarge,
    Code::UnsupportedMediaType,
    Code::InvalidBody,
    Code::UnknownField,
    Code::NestingTooDeep,
];
/// Refusals of operations below a project.
pub const IN_PROJECT: &[Code] = &[Code::InvalidName, Code::ProjectNotFound];
/// Refusals of operations below an environment.
pub const IN_ENVIRONMENT: &[Code] = &[Code::InvalidName, Code::ProjectNotFound, Code::EnvironmentNotFound];
/// Refusals of config changes.
pub const PRECONDITION: &[Code] =
    &[Code::InvalidPrecondition, Code::PreconditionRequired, Code::VersionConflict];

/// Additional refusals of config changes in environments that have a base or are a base.
pub const LAYERS: &[Code] = &[
    Code::BaseRequired,
    Code::ChangeBreaksDocuments,
    Code::ChangeRepeated,
    Code::Contended,
    Code::ContractViolated,
    Code::DocumentTooLarge,
    Code::Inherited,
    Code::LayerModeRequired,
    Code::SegmentInUse,
    Code::SegmentUnusable,
    Code::MergeNeedsObject,
    Code::SchemaCheckTooExpensive,
    Code::SchemaChecksBusy,
    Code::ValidationFailed,
    Code::InvalidSecret,
    Code::SecretsNotConfigured,
    Code::SecretKeyUnavailable,
    Code::SecretLost,
    Code::SecretNotInherited,
    Code::SecretOmitted,
    Code::UnsafeChange,
];
/// Refusals of reads that can reveal secrets.
pub const REVEAL: &[Code] =
    &[Code::RevealRequired, Code::SecretKeyUnavailable, Code::SecretLost, Code::SecretNotInherited];
/// Refusals of other operations that check or mark secrets.
pub const SECRETS: &[Code] = &[Code::SecretsNotConfigured, Code::SecretKeyUnavailable, Code::SecretLost];
/// Refusals of operations on one change request.
pub const OF_CHANGE: &[Code] =
    &[Code::InvalidName, Code::ProjectNotFound, Code::ChangeNotFound, Code::Behind];
