//! Rate limit headers of draft-ietf-httpapi-ratelimit-headers-11. Everything specific to the draft is here.

use super::{Class, RateLimit};
use crate::header_value::formatted;
use http::{HeaderMap, HeaderName};

/// The header with the limit.
const POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");
/// The header with the remaining requests.
const LIMIT: HeaderName = HeaderName::from_static("ratelimit");

/// A client's usage of one rate limit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LimitState {
    class: Class,
    limit: RateLimit,
    remaining: u32,
    seconds: u64,
}

impl LimitState {
    /// A state with `remaining` requests.
    pub(super) fn left(class: Class, limit: RateLimit, remaining: u32) -> Self {
        // The time until the full limit is available again, rounded up.
        let used = u64::from(limit.requests.saturating_sub(remaining));
        let seconds = (used * u64::from(limit.window_seconds)).div_ceil(u64::from(limit.requests));
        Self { class, limit, remaining, seconds }
    }

    /// A state in which no requests remain for the next `seconds`.
    pub(super) fn spent(class: Class, limit: RateLimit, seconds: u64) -> Self {
        Self { class, limit, remaining: 0, seconds }
    }

    /// The class of requests that the limit counts.
    pub(super) fn class(&self) -> Class {
        self.class
    }

    /// The number of remaining requests.
    #[cfg(test)]
    pub(super) fn remaining(&self) -> u32 {
        self.remaining
    }

    /// Writes the headers.
    pub(crate) fn write(&self, headers: &mut HeaderMap) {
        let Self { class, limit, remaining, seconds } = self;
        let name = class.as_str();
        let policy = formatted(format_args!("\"{name}\";q={};w={}", limit.requests, limit.window_seconds));
        let limit_state = formatted(format_args!("\"{name}\";r={remaining};t={seconds}"));
        for (header, value) in [(POLICY, policy), (LIMIT, limit_state)] {
            if let Ok(value) = value {
                headers.insert(header, value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_are_structured_fields() {
        let mut headers = HeaderMap::new();
        let limit = RateLimit { requests: 100, window_seconds: 60 };
        LimitState::left(Class::Read, limit, 80).write(&mut headers);
        assert_eq!(headers[POLICY], "\"read\";q=100;w=60");
        assert_eq!(headers[LIMIT], "\"read\";r=80;t=12");
    }
}
