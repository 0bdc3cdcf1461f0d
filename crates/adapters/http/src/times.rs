//! Times in requests and responses: RFC 3339, in UTC with milliseconds.

use domain::Timestamp;
use jiff::SignedDuration;
use jiff::civil::{DateTime, datetime};
use jiff::fmt::temporal::{DateTimePrinter, Pieces};

/// Times are civil times in UTC here, because the timestamps of `jiff` end a day before the year 9999 does.
const EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);
const PRINTER: DateTimePrinter = DateTimePrinter::new().precision(Some(3));

/// Formats a time as RFC 3339, in UTC with milliseconds; empty for a time beyond the calendar. This is the text of
/// `Display` at a fraction of its cost: each config in a response has two times.
pub(crate) fn rfc3339(at: Timestamp) -> String {
    let time = EPOCH.checked_add(SignedDuration::from_millis(at.0));
    time.map_or_default(|time| PRINTER.datetime_to_string(&time) + "Z")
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
        let with_plus = text.rsplit_once(' ').map(|(time, offset)| format!("{time}+{offset}"));
        if with_plus.is_some_and(|text| Pieces::parse(&text).is_ok()) {
            Self::SpaceForPlus
        } else {
            Self::Form
        }
    }
}

/// Parses an RFC 3339 time with any offset, truncated to milliseconds. The offset may lack its colon, because `%z` of
/// `strftime` writes `+0000`, and generated Python clients use it.
pub(crate) fn from_rfc3339(text: &str) -> Result<Timestamp, NotATime> {
    let pieces = Pieces::parse(text).map_err(|_| NotATime::of(text))?;
    // The name of a time zone, in brackets, could contradict the offset.
    let time = pieces.time().filter(|_| pieces.time_zone_annotation().is_none());
    let local = pieces.date().to_datetime(time.ok_or(NotATime::Form)?);
    let offset = pieces.to_numeric_offset().ok_or(NotATime::NoOffset)?;
    // Responses use UTC, and RFC 3339 can express only the years from 0 to 9999.
    let utc = local.checked_sub(SignedDuration::from_secs(offset.seconds().into())).ok();
    let utc = utc.filter(|utc| utc.year() >= 0).ok_or(NotATime::Range)?;
    let ms = utc.duration_since(EPOCH).as_nanos().div_euclid(1_000_000);
    i64::try_from(ms).map(Timestamp).map_err(|_| NotATime::Range)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_has_the_text_that_the_domain_gives_it() {
        let millennia = (-600..3000).map(|step| step * 98_765_432_101);
        for at in millennia.chain([-1, 1, i64::MIN, i64::MAX]).map(Timestamp) {
            assert_eq!(rfc3339(at), at.to_string());
        }
    }

    #[test]
    fn a_time_is_read_with_any_offset_or_refused_with_the_cause() {
        for (text, expected) in [
            ("2027-01-31T00:00:00Z", Ok("2027-01-31T00:00:00.000Z")),
            ("2027-01-31t00:00:00.123999z", Ok("2027-01-31T00:00:00.123Z")),
            ("2027-01-31T00:00:00-05:30", Ok("2027-01-31T05:30:00.000Z")),
            ("2027-01-31T00:00:00.000000+0000", Ok("2027-01-31T00:00:00.000Z")),
            ("1969-12-31T23:59:59.9999Z", Ok("1969-12-31T23:59:59.999Z")),
            ("9999-12-31T23:59:59.999Z", Ok("9999-12-31T23:59:59.999Z")),
            ("9999-12-31T23:59:59-01:00", Err(NotATime::Range)),
            ("0000-01-01T00:00:00+01:00", Err(NotATime::Range)),
            ("2027-01-31T00:00:00", Err(NotATime::NoOffset)),
            ("2027-01-31T00:00:00 01:00", Err(NotATime::SpaceForPlus)),
            ("2027-01-31T00:00:00+01:00[Asia/Tokyo]", Err(NotATime::Form)),
            ("2027-01-31", Err(NotATime::Form)),
            ("2027-02-30T00:00:00Z", Err(NotATime::Form)),
        ] {
            assert_eq!(from_rfc3339(text).map(rfc3339), expected.map(str::to_owned), "{text}");
        }
    }

    #[test]
    fn times_have_milliseconds() {
        assert_eq!(rfc3339(Timestamp(0)), "1970-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(Timestamp(1_795_251_633_007)), "2026-11-21T09:00:33.007Z");
    }
}
