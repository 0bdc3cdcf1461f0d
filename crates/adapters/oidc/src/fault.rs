//! Errors of a sign-in: the provider is unavailable, its response is invalid, or the sign-in is refused.
//!
//! No error contains provider data, which may include secrets.

use crate::http::HttpFault;
use application::ports::identity::ProviderError;

/// An error cause with a fixed message.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Cause(&'static str);

pub(crate) fn unavailable(cause: &'static str) -> ProviderError {
    ProviderError::Unavailable(Box::new(Cause(cause)))
}

/// The error for a request that got no response.
pub(crate) fn unreachable(fault: HttpFault) -> ProviderError {
    ProviderError::Unavailable(Box::new(fault))
}

/// The error for an invalid response.
pub(crate) fn invalid(what: &str) -> ProviderError {
    ProviderError::Invalid(what.to_owned())
}

pub(crate) fn refused(why: &str) -> ProviderError {
    ProviderError::Refused(why.to_owned())
}

/// Parses the JSON response of an endpoint. The error names the JSON path of the invalid value, not the value.
pub(crate) fn parse<'a, T: serde::Deserialize<'a>>(
    endpoint: &str,
    body: &'a [u8],
) -> Result<T, ProviderError> {
    let parsed = serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_slice(body));
    parsed.map_err(|error| invalid(&format!("the response of {endpoint} cannot be read at {}", error.path())))
}
