//! A failed attempt, and whether the call can be retried.

use crate::error::{Error, is_watcher_quota, root};
use guardian_api::{Code, ProblemBody, ProblemCode};
use std::error::Error as StdError;
use std::time::Duration;
use tokio::time::error::Elapsed;

/// A failed attempt to make a call.
#[derive(Debug)]
pub(crate) enum AttemptFailure {
    /// The server refused the request.
    Refused {
        problem: Box<ProblemBody>,
        /// The pause that the server requests.
        retry_after: Option<Duration>,
        /// What `Guardian-Retry` says.
        advice: Option<Disposition>,
        /// A description of the proxy that passed the refusal on, if there was one.
        proxy: String,
    },
    /// A proxy decodes the `%2F` in paths.
    DecodedSlash { proxy: String },
    /// The response is not from Guardian. It may be from a proxy.
    Foreign {
        status: u16,
        /// The sender and the likely cause.
        detail: String,
    },
    /// There is no response, or only a part of it.
    Transport {
        source: Box<dyn StdError + Send + Sync>,
        /// Whether the node may have received the request.
        sent: bool,
    },
}

/// How a failed attempt affects the next one.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Disposition {
    /// The same request would fail again.
    Final,
    /// Nothing was changed; the same node may accept the request later.
    Later,
    /// Nothing was changed; another node may accept the request.
    Elsewhere,
    /// The request may have taken effect.
    Unknown,
}

impl Disposition {
    /// Reads `Guardian-Retry`. Unlike a known code, `next-node` does not say whether a change was made.
    pub(crate) fn advised(header: &str) -> Option<Self> {
        match header {
            "never" => Some(Self::Final),
            "later" => Some(Self::Later),
            "next-node" => Some(Self::Unknown),
            _ => None,
        }
    }
}

impl AttemptFailure {
    /// Whether and where the request can be sent again.
    pub(crate) fn disposition(&self) -> Disposition {
        match self {
            Self::Refused { problem, .. } if is_watcher_quota(problem) => Disposition::Elsewhere,
            Self::Refused { problem, .. } => match problem.code {
                ProblemCode::Known(code) => of_code(code),
                ProblemCode::Unknown(_) => self.advice().unwrap_or(Disposition::Final),
            },
            Self::Foreign { status: 429, .. } => Disposition::Later,
            Self::Foreign { status: 500.., .. } | Self::Transport { sent: true, .. } => Disposition::Unknown,
            Self::Foreign { .. } | Self::DecodedSlash { .. } => Disposition::Final,
            Self::Transport { sent: false, .. } => Disposition::Elsewhere,
        }
    }

    /// Whether the failure shows what became of the earlier attempts of a change. A proxy cannot know that, and a node
    /// checks the credential before the idempotency key: the change itself may have ended that credential.
    pub(crate) fn settles_earlier_attempts(&self) -> bool {
        matches!(self, Self::Refused { .. })
            && self.disposition() == Disposition::Final
            && self.code() != Some(Code::Unauthenticated)
    }

    /// Whether the node lacks a setting for the request. Another node may have it, but waiting does not help.
    pub(crate) fn is_unconfigured(&self) -> bool {
        matches!(self, Self::Refused { problem, .. } if problem.other.get("configured") == Some(&false.into()))
    }

    /// What the `Guardian-Retry` of a refusal says.
    pub(crate) fn advice(&self) -> Option<Disposition> {
        match self {
            Self::Refused { advice, .. } => *advice,
            _ => None,
        }
    }

    /// The code of a refusal.
    pub(crate) fn code(&self) -> Option<Code> {
        match self {
            Self::Refused { problem, .. } => match problem.code {
                ProblemCode::Known(code) => Some(code),
                ProblemCode::Unknown(_) => None,
            },
            _ => None,
        }
    }

    /// Whether the attempt has timed out, or has lost its connection.
    pub(crate) fn is_silence(&self) -> bool {
        let Self::Transport { source, sent } = self else { return false };
        *sent || source.downcast_ref().is_some_and(reqwest::Error::is_timeout)
    }

    /// Whether the attempt has waited in vain, for a connection or for the response.
    pub(crate) fn is_timeout(&self) -> bool {
        let Self::Transport { source, .. } = self else { return false };
        source.is::<Elapsed>() || source.downcast_ref().is_some_and(reqwest::Error::is_timeout)
    }

    /// The failure in words, without the node.
    pub(crate) fn cause(&self) -> String {
        match self {
            Self::Refused { problem, .. } => format!("{}: {}", problem.title, problem.detail),
            Self::Foreign { status, detail } => format!("status {status}: {detail}"),
            Self::DecodedSlash { proxy } => format!("{proxy} decodes the %2F in paths"),
            Self::Transport { source, .. } => root(source.as_ref()),
        }
    }

    /// The failure to report. An attempt without a response must not hide what a node or a proxy said before.
    pub(crate) fn or_earlier(self, earlier: Option<Self>) -> Self {
        match (&self, earlier) {
            (Self::Transport { .. }, Some(answer @ (Self::Refused { .. } | Self::Foreign { .. }))) => answer,
            _ => self,
        }
    }

    /// The error of a call that certainly changed nothing.
    pub(crate) fn into_error(self, endpoints: String, request_id: String) -> Error {
        match self {
            Self::Refused { problem, .. } => Error::Refused(problem),
            Self::Foreign { status, detail } => {
                Error::InvalidAnswer { status, detail: format!("at {endpoints}, {detail}") }
            }
            Self::DecodedSlash { proxy } => Error::DecodedSlash { endpoints, proxy },
            Self::Transport { source, .. } => Error::Unavailable { endpoints, request_id, source },
        }
    }

    /// The error of a change that may have taken effect.
    pub(crate) fn into_unknown(self, request_id: String) -> Error {
        let source = match self {
            Self::Refused { problem, .. } => problem.detail.into(),
            Self::Foreign { status, detail } => format!("status {status}: {detail}").into(),
            Self::DecodedSlash { proxy } => proxy.into(),
            Self::Transport { source, .. } => source,
        };
        Error::OutcomeUnknown { request_id, source }
    }

    /// The pause that the server requests.
    pub(crate) fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Refused { retry_after, .. } => *retry_after,
            _ => None,
        }
    }
}

fn of_code(code: Code) -> Disposition {
    match code {
        Code::Contended | Code::RateLimited | Code::SchemaChecksBusy => Disposition::Later,
        Code::NoLeader
        | Code::Behind
        | Code::Overloaded
        | Code::Unavailable
        | Code::IdentityUnavailable
        | Code::SecretKeyUnavailable
        | Code::TooManyWatchers => Disposition::Elsewhere,
        Code::OutcomeUnknown | Code::Internal => Disposition::Unknown,
        _ => Disposition::Final,
    }
}
