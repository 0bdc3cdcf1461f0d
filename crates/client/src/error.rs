//! Why a call failed.

use guardian_api::{ChangeRequestBody, Code, ProblemBody, ProblemCode};
use std::error::Error as StdError;
use std::io;

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The server refused the request. [`Error::code`] is the reason.
    #[error("{}: {}", .0.title, .0.detail)]
    Refused(Box<ProblemBody>),
    /// No node responded in time. Nothing was changed.
    #[error("no node of Guardian can be reached at {endpoints}")]
    Unavailable {
        /// The URLs of the nodes.
        endpoints: String,
        /// The id of the request, which is in the logs of the servers that received it.
        request_id: String,
        /// The last failure.
        source: Box<dyn StdError + Send + Sync>,
    },
    /// The change may or may not have been made: the connection failed, and a retry was not safe or did not
    /// succeed.
    #[error("it is not known whether the change was made")]
    OutcomeUnknown {
        request_id: String,
        /// The last failure.
        source: Box<dyn StdError + Send + Sync>,
    },
    /// The response cannot be read or parsed, or is not from Guardian. It may be from a proxy.
    #[error("invalid answer with status {status}: {detail}")]
    InvalidAnswer {
        status: u16,
        /// The read or parse error, or the URLs of the nodes, the sender of the response and the likely cause.
        detail: String,
    },
    /// A proxy decodes the `%2F` that stands for a slash in a name, so the request cannot reach its resource. Nothing
    /// was changed. The proxy must pass paths unchanged.
    #[error("at {endpoints}, {proxy} decodes the %2F in paths, so a name with a slash cannot be used")]
    #[non_exhaustive]
    DecodedSlash {
        /// The URLs of the nodes.
        endpoints: String,
        /// A description of the proxy.
        proxy: String,
    },
    /// The document does not have the requested type.
    #[error("the document of {key} does not have the expected type")]
    Document {
        /// The key of the config.
        key: String,
        /// The deserialization error.
        source: serde_json::Error,
    },
    /// The session has expired or was revoked. The user must sign in again.
    #[error("the session has expired or was revoked")]
    SignedOut,
    /// A file with a credential cannot be used.
    #[error("{path} cannot be used: {source}")]
    CredentialFile {
        path: String,
        /// The reason.
        source: io::Error,
    },
    /// The CI system gave no token to exchange.
    #[error("the CI job got no ID token from its system")]
    #[non_exhaustive]
    JobToken {
        /// Whether a later request may get one.
        is_temporary: bool,
        /// The last failure.
        source: Box<dyn StdError + Send + Sync>,
    },
    /// A setting of the client or a request is invalid.
    #[error("{0}")]
    Invalid(String),
    /// The change was not made: it was stored as this change request. See [`Call::as_proposal`](crate::Call::as_proposal).
    #[error("the change was not made; it is the change request {} of the project {}", .0.id, .0.project)]
    Proposed(Box<ChangeRequestBody>),
    /// A [`Guardian`](crate::Guardian) got no configs in time, and has no usable cache. The text has both causes.
    /// Also the failure of [`EnvironmentClient::stale_configs`](crate::EnvironmentClient::stale_configs).
    #[error("{0}")]
    NotStarted(String),
}

impl Error {
    /// The code of the refusal; `None` for other failures, and for unknown codes of newer servers.
    ///
    /// ```no_run
    /// # fn example(error: &guardian_client::Error) {
    /// use guardian_client::api::Code;
    /// if error.code() == Some(Code::VersionConflict) {
    ///     // Another client changed the config: read it again.
    /// }
    /// # }
    /// ```
    pub fn code(&self) -> Option<Code> {
        match self.problem()?.code {
            ProblemCode::Known(code) => Some(code),
            ProblemCode::Unknown(_) => None,
        }
    }

    /// The complete refusal.
    pub fn problem(&self) -> Option<&ProblemBody> {
        match self {
            Self::Refused(problem) => Some(problem),
            _ => None,
        }
    }

    /// The id of the request, for the logs and the audit.
    pub fn request_id(&self) -> Option<&str> {
        match self {
            Self::Refused(problem) => Some(&problem.instance),
            Self::Unavailable { request_id, .. } | Self::OutcomeUnknown { request_id, .. } => {
                Some(request_id)
            }
            _ => None,
        }
    }

    /// Whether retrying the same call later may succeed.
    pub fn is_temporary(&self) -> bool {
        match self {
            Self::Unavailable { .. } | Self::OutcomeUnknown { .. } | Self::NotStarted(_) => true,
            Self::Refused(problem) => {
                problem.status >= 500
                    || is_watcher_quota(problem)
                    || self.code().is_some_and(|code| code.retry_after().is_some())
            }
            Self::InvalidAnswer { status, .. } => *status >= 500,
            Self::JobToken { is_temporary, .. } => *is_temporary,
            _ => false,
        }
    }
}

/// Whether the node refuses a watch because the project or the principal has too many watchers on that node. This can
/// happen when all watchers of a failed node reconnect to the same node. Another node may still have room.
pub(crate) fn is_watcher_quota(problem: &ProblemBody) -> bool {
    problem.code == ProblemCode::Known(Code::QuotaExceeded)
        && problem.limit.as_ref().is_some_and(|limit| limit == "watchers")
}

/// The innermost cause, which is the most specific one.
pub(crate) fn root(error: &dyn StdError) -> String {
    let mut cause = error;
    while let Some(next) = cause.source() {
        cause = next;
    }
    cause.to_string()
}
