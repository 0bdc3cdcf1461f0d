//! The form in which reads get secret values, and errors that do not quote them.

use crate::call::Call;
use crate::error::Error;
use guardian_api::Code;
use serde::de::Error as _;

/// The query parameter that chooses between plaintext and ciphertext.
pub(crate) const REVEAL: &str = "reveal";

/// How a read treats secret values.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum SecretReading {
    /// Plaintext, which is requested only if there is a secret. Other documents thus need no further permission.
    OnDemand,
    Revealed,
    Sealed,
}

impl SecretReading {
    /// The first attempt.
    pub(crate) fn first<Response>(self, call: Call<Response>) -> Call<Response> {
        call.query_if(REVEAL, (self != Self::OnDemand).then_some(self == Self::Revealed))
    }

    /// Makes a call that the server refuses for a sealed document until it names a form. Also returns whether
    /// plaintext was requested.
    pub(crate) async fn read<T, F: Future<Output = Result<T, Error>>>(
        self,
        call: Call,
        send: impl Fn(Call) -> F,
    ) -> Result<(T, bool), Error> {
        match Box::pin(send(self.first(call.clone()))).await {
            Err(error) if self == Self::OnDemand && error.code() == Some(Code::RevealRequired) => {
                Ok((Box::pin(send(call.query(REVEAL, true))).await.map_err(explained)?, true))
            }
            answer => Ok((answer?, self == Self::Revealed)),
        }
    }
}

/// Says why a permission is needed that the application has not asked for.
pub(crate) fn explained(mut error: Error) -> Error {
    if let (Some(Code::Forbidden), Error::Refused(problem)) = (error.code(), &mut error) {
        problem.detail.insert_str(0, "a selected config has secret values: ");
    }
    error
}

/// The error for a document that does not have the requested type.
pub(crate) fn mismatch(key: &str, source: serde_json::Error, has_secrets: bool) -> Error {
    Error::Document { key: key.to_owned(), source: if has_secrets { unquoted() } else { source } }
}

/// Replaces a parse error, whose text may quote a value and whose position tells the length of one.
pub(crate) fn unquoted() -> serde_json::Error {
    serde_json::Error::custom("the cause is not shown, because it may quote a secret value")
}
