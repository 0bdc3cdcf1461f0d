//! Converts errors of the ports to errors of the use cases.

use super::Error;
use crate::ports::identity::{IdentityError, PasswordError, ProviderError};
use crate::ports::{ArchiveError, CheckFault, ConsensusError, MembershipError, Overload, SchemaFault};
use domain::ResourceKind;

impl From<ConsensusError> for Error {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::NoLeader => Self::NoLeader,
            ConsensusError::Behind { at, wanted } => Self::Behind { at, wanted },
            ConsensusError::Overloaded(limit) => Self::Overloaded(limit),
            ConsensusError::DiskFull(shortage) => Self::DiskFull(shortage),
            ConsensusError::OutcomeUnknown => Self::OutcomeUnknown,
            ConsensusError::Failed(source) => Self::Internal(source),
        }
    }
}

impl From<MembershipError> for Error {
    fn from(error: MembershipError) -> Self {
        match error {
            MembershipError::Consensus(error) => error.into(),
            MembershipError::Rejected(rejection) => Self::Rejected(rejection),
            MembershipError::Refused(refusal) => Self::Member(refusal),
        }
    }
}

impl From<ArchiveError> for Error {
    fn from(error: ArchiveError) -> Self {
        match error.0.downcast() {
            Ok(secret) => Self::Secret(*secret),
            Err(other) => Self::Internal(Box::new(ArchiveError(other))),
        }
    }
}

impl From<IdentityError> for Error {
    fn from(error: IdentityError) -> Self {
        match error {
            IdentityError::Unavailable(source) => Self::IdentityUnavailable(Some(source)),
            IdentityError::Taken(what) => Self::Taken(what),
            IdentityError::Exists(what) => Self::AlreadyExists(what),
            IdentityError::Missing(what) => Self::NotFound { what, name: "named in the request".to_owned() },
            IdentityError::StaleCredentials => Self::SignInFailed,
            IdentityError::LastAdministrator => Self::LastAdministrator,
            IdentityError::Nesting(_) => Self::Invalid { field: "parent", message: error.to_string() },
            IdentityError::Full(limit, max) => Self::LimitReached { limit, max },
            IdentityError::Failed(source) => Self::Internal(source),
        }
    }
}

impl From<PasswordError> for Error {
    fn from(error: PasswordError) -> Self {
        match error {
            PasswordError::Busy => Self::Overloaded(Overload::PasswordHashes),
        }
    }
}

impl From<ProviderError> for Error {
    fn from(error: ProviderError) -> Self {
        match error {
            ProviderError::Unknown => Self::not_found(ResourceKind::IdentityProvider, "of this name"),
            ProviderError::Unavailable(source) => Self::ProviderUnavailable(source),
            ProviderError::Invalid(what) => Self::ProviderInvalid(what),
            ProviderError::Refused(_) => Self::ProviderRefused,
        }
    }
}

impl From<CheckFault> for Error {
    fn from(fault: CheckFault) -> Self {
        match fault {
            CheckFault::TooExpensive { steps_max } => Self::CheckTooExpensive { steps_max },
            CheckFault::Busy => Self::ChecksBusy,
            CheckFault::Archive(error) => error.into(),
            CheckFault::Failed => Self::Internal(Box::new(fault)),
        }
    }
}

impl From<SchemaFault> for Error {
    fn from(fault: SchemaFault) -> Self {
        match fault {
            SchemaFault::Invalid(violations) => Self::SchemaInvalid(violations),
            SchemaFault::Check(fault) => fault.into(),
            fault @ (SchemaFault::Archive(_) | SchemaFault::Missing(..)) => Self::Internal(Box::new(fault)),
        }
    }
}
