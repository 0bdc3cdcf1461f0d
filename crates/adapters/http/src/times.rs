//! Times in requests and responses: RFC 3339, in UTC with milliseconds.

use domain::Timestamp;
use time::format_description::well_known::Rfc3339;
use time::{OffsetDateTime, UtcOffset};

/// Formats a time as RFC 3339, in UTC with milliseconds. This is the text of `Display` at a fraction of its cost: each
/// config in a response has two times.
pub(crate) fn rfc3339(at: Timestamp) -> String {
    let time = OffsetDateTime::from_unix_timestamp(at.0.div_euclid(1000)).ok();
    let Some(time) = time.filter(|time| (0..=9999).contains(&time.year())) else { return at.to_string() };
    let (year, month, day) = time.to_calendar_date();
    let mut text = *b"0000-00-00T00:00:00.000Z";
    let mut put = |mut end: usize, number: i64| {
        let mut rest = number.unsigned_abs();
        while rest > 0 {
            end -= 1;
            text[end] += (rest % 10) as u8;
            rest /= 10;
        }
    };
    put(4, year.into());
    put(7, u8::from(month).into());
    put(10, day.into());
    put(13, time.hour().into());
    put(16, time.minute().into());
    put(19, time.second().into());
    put(23, at.0.rem_euclid(1000));
    str::from_utf8(&text).unwrap_or_default().to_owned()
}

/// Why a text is not a valid time.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum NotATime {
    /// The text is not RFC 3339.
    Form,
    /// The text would be a time with an offset at its end.
    NoOffset,
    /// The offset begins with a space, which is what a `+` in a query means.
    SpaceForPlus,
    /// The time is out of range in UTC.
    Range,
}

impl NotATime {
    /// The rest of a sentence that begins with the name of the parameter or the member.
    pub(crate) fn reason(self) -> &'static str {
        match self {
            Self::Form => "must be an RFC 3339 time such as 2027-01-31T00:00:00Z",
            Self::NoOffset => "has no time zone; end it with Z for UTC, or with an offset such as -05:00",
            Self::SpaceForPlus => {
                "has a space in place of the sign of its offset; in a URL, write a + as %2B"
            }
            Self::Range => "is out of range",
        }
    }

    /// Finds out why a text does not parse.
    fn of(text: &str) -> Self {
        if text.rsplit_once(' ').is_some_and(|(time, offset)| parse(&format!("{time}+{offset}")).is_some()) {
            Self::SpaceForPlus
        } else if parse(&format!("{text}Z")).is_some() {
            Self::NoOffset
        } else {
            Self::Form
        }
    }
}

/// Parses an RFC 3339 time with any offset, truncated to milliseconds. The offset may lack its colon, because `%z` of
/// `strftime` writes `+0000`, and generated Python clients use it.
pub(crate) fn from_rfc3339(text: &str) -> Result<Timestamp, NotATime> {
    let time = parse(text).ok_or_else(|| NotATime::of(text))?;
    // Refuse a time that is after the year 9999 in UTC. Responses use UTC, and RFC 3339 cannot express such a year.
    let utc = time.checked_to_offset(UtcOffset::UTC).ok_or(NotATime::Range)?;
    let ms = utc.unix_timestamp_nanos().div_euclid(1_000_000);
    i64::try_from(ms).map(Timestamp).map_err(|_| NotATime::Range)
}

fn parse(text: &str) -> Option<OffsetDateTime> {
    OffsetDateTime::parse(text, &Rfc3339).ok().or_else(|| {
        let (start, minutes) = text.split_at_checked(text.len().checked_sub(2)?)?;
        let has_offset = matches!(start.as_bytes(), [.., b'+' | b'-', _, _]);
        OffsetDateTime::parse(&format!("{start}:{minutes}"), &Rfc3339).ok().filter(|_| has_offset)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_has_the_text_that_the_domain_gives_it() {
        let millennia = (-1000..3000).map(|step| step * 98_765_432_101);
        for at in millennia.chain([-1, 1, i64::MIN, i64::MAX]).map(Timestamp) {
            assert_eq!(rfc3339(at), at.to_string());
        }
    }

    #[test]
    fn times_have_milliseconds() {
        assert_eq!(rfc3339(Timestamp(0)), "1970-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(Timestamp(1_795_251_633_007)), "2026-11-21T09:00:33.007Z");
    }
}
