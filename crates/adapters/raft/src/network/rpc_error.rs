//! The errors that the client of a peer returns to openraft. The kind of an error decides when openraft retries.

use openraft::errors::{NetworkError, RPCError, Unreachable};
use tonic::Status;

use crate::codec::DecodeError;
use crate::type_config::TypeConfig;

pub(super) type RpcError = RPCError<TypeConfig>;

/// An error after which openraft backs off before it retries.
pub(super) fn unreachable(status: &Status) -> RpcError {
    Unreachable::new(status).into()
}

/// An error after which openraft retries immediately, on a new stream.
pub(super) fn broken(status: &Status) -> RpcError {
    NetworkError::new(status).into()
}

pub(super) fn nonsense(cause: &DecodeError) -> RpcError {
    NetworkError::new(cause).into()
}
