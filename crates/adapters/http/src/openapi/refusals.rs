//! The documented refusals of operations, as sets of codes. Each status of an operation gets one entry that
//! lists its codes.

use crate::problem::Code;
use std::collections::BTreeMap;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::{Ref, RefOr, Response};

/// Refusals of every API operation that requires authentication.
pub(crate) const COMMON: &[Code] = &[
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
pub(crate) const IDENTITY: &[Code] = &[
    Code::InvalidParameter,
    Code::OutcomeUnknown,
    Code::Unavailable,
    Code::Behind,
    Code::IdentityUnavailable,
];
/// Refusals of operations without authentication.
pub(crate) const ANONYMOUS: &[Code] = &[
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
pub(crate) const READ: &[Code] = &[Code::InvalidParameter, Code::Behind, Code::Unavailable];
/// Refusals of lists.
pub(crate) const LIST: &[Code] = &[Code::InvalidPageToken];
/// Refusals of changes.
pub(crate) const CHANGE: &[Code] = &[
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
pub(crate) const BODY: &[Code] = &[
    Code::InvalidJson,
    Code::RequestTimeout,
    Code::BodyTooLarge,
    Code::UnsupportedMediaType,
    Code::InvalidBody,
    Code::UnknownField,
    Code::NestingTooDeep,
];
/// Refusals of operations below a project.
pub(crate) const IN_PROJECT: &[Code] = &[Code::InvalidName, Code::ProjectNotFound];
/// Refusals of operations below an environment.
pub(crate) const IN_ENVIRONMENT: &[Code] =
    &[Code::InvalidName, Code::ProjectNotFound, Code::EnvironmentNotFound];
/// Refusals of config changes.
pub(crate) const PRECONDITION: &[Code] =
    &[Code::InvalidPrecondition, Code::PreconditionRequired, Code::VersionConflict];

/// Additional refusals of config changes in environments that have a base or are a base.
pub(crate) const LAYERS: &[Code] = &[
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
pub(crate) const REVEAL: &[Code] =
    &[Code::RevealRequired, Code::SecretKeyUnavailable, Code::SecretLost, Code::SecretNotInherited];
/// Refusals of other operations that check or mark secrets.
pub(crate) const SECRETS: &[Code] =
    &[Code::SecretsNotConfigured, Code::SecretKeyUnavailable, Code::SecretLost];

/// One response for each status of these codes.
pub(crate) fn problems(sets: &[&[Code]]) -> BTreeMap<String, RefOr<Response>> {
    let mut codes: BTreeMap<u16, Vec<Code>> = BTreeMap::new();
    for code in sets.iter().copied().flatten() {
        let same = codes.entry(code.status()).or_default();
        if !same.contains(code) {
            same.push(*code);
        }
    }
    let entry = |(status, codes): (u16, Vec<Code>)| (status.to_string(), RefOr::T(response(&codes)));
    codes.into_iter().map(entry).collect()
}

fn response(codes: &[Code]) -> Response {
    let lines: Vec<String> =
        codes.iter().map(|code| format!("`{}`: {}.", code.as_str(), code.title())).collect();
    let schema = Ref::from_schema_name("Problem");
    ResponseBuilder::new()
        .description(lines.join(" "))
        .content("application/problem+json", ContentBuilder::new().schema(Some(schema)).build())
        .build()
}

/// Names the refusals of an operation, for `responses(…)`.
macro_rules! refusals {
    ($($name:ident: $($set:expr),*;)*) => {
        $(
            struct $name;

            impl utoipa::IntoResponses for $name {
                fn responses() -> std::collections::BTreeMap<
                    String,
                    utoipa::openapi::RefOr<utoipa::openapi::response::Response>,
                > {
                    crate::openapi::problems(&[$($set),*])
                }
            }
        )*
    };
}

pub(crate) use refusals;
