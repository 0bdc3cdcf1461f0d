//! The classes of requests, each with a separate rate limit.

use super::{LimitRules, RateLimit};
use crate::operation::{Handling, OperationInfo};
use http::Method;

/// The limit of reports on one node. It is enough for all instances that one credential may have.
const REPORT_LIMIT: RateLimit = RateLimit { requests: 60_000, window_seconds: 10 };

/// A class of requests.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Class {
    /// Reads, per principal.
    Read,
    /// Changes, per principal.
    Write,
    /// Opened watches, per principal.
    WatchOpen,
    /// Sign-ins, refreshes and registrations, per address.
    SignIn,
    /// Requests without a credential or with an invalid one, per address.
    Anonymous,
    /// Reports and goodbyes of instances, per principal. Many instances share a key, so reports must not compete with
    /// its other requests.
    Report,
}

impl Class {
    /// All classes.
    pub(super) const ALL: [Self; 6] =
        [Self::Read, Self::Write, Self::WatchOpen, Self::SignIn, Self::Anonymous, Self::Report];

    /// The class of a request; `operation` is `None` if no operation matches it.
    pub(crate) fn of_operation(method: &Method, operation: Option<&OperationInfo>) -> Self {
        match operation {
            Some(known) if matches!(known.id, "report_instance" | "delete_instance") => Self::Report,
            _ => Self::of(method, operation.map_or_default(|known| known.handling)),
        }
    }

    fn of(method: &Method, handling: Handling) -> Self {
        match handling {
            Handling::SignIn | Handling::Login | Handling::Token | Handling::Callback => Self::SignIn,
            Handling::Watch => Self::WatchOpen,
            Handling::DropIn => Self::Read,
            Handling::Standard | Handling::Probe | Handling::Import if method.is_safe() => Self::Read,
            Handling::Standard | Handling::Probe | Handling::Import => Self::Write,
        }
    }

    /// The name in headers.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::WatchOpen => "watch-open",
            Self::SignIn => "sign-in",
            Self::Anonymous => "anonymous",
            Self::Report => "report",
        }
    }

    pub(super) fn limit(self, rules: &LimitRules) -> Option<RateLimit> {
        let limit = match self {
            Self::Read => rules.read,
            Self::Write => rules.write,
            Self::WatchOpen => rules.watch_open,
            Self::SignIn => rules.sign_in,
            Self::Anonymous => rules.anonymous,
            Self::Report => Self::Write.limit(rules).map(|_| REPORT_LIMIT),
        };
        limit.filter(|limit| limit.requests > 0 && limit.window_seconds > 0)
    }
}
