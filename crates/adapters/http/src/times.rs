//! Times in requests and responses: RFC 3339, in UTC with milliseconds.

use domain::Timestamp;
use time::format_description::well_known::Rfc3339;
use time::{OffsetDateTime, UtcOffset};

/// Formats a time as RFC 3339, in UTC with milliseconds.
pub(crate) fn rfc3339(at: Timestamp) -> String {
    at.to_string()
}

/// Why a text is not a valid time.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum NotATime {
    /// The text is not RFC 3339.
    Form,
    /// The time is out of range in UTC.
    Range,
}

/// Parses an RFC 3339 time with any offset, truncated to milliseconds.
pub(crate) fn from_rfc3339(text: &str) -> Result<Timestamp, NotATime> {
    let time = OffsetDateTime::parse(text, &Rfc3339).map_err(|_| NotATime::Form)?;
    // Refuse a time that is after the year 9999 in UTC. Responses use UTC, and RFC 3339 cannot express such a year.
    let utc = time.checked_to_offset(UtcOffset::UTC).ok_or(NotATime::Range)?;
    let ms = utc.unix_timestamp_nanos().div_euclid(1_000_000);
    i64::try_from(ms).map(Timestamp).map_err(|_| NotATime::Range)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_milliseconds() {
        assert_eq!(rfc3339(Timestamp(0)), "1970-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(Timestamp(1_795_251_633_007)), "2026-11-21T09:00:33.007Z");
    }
}
