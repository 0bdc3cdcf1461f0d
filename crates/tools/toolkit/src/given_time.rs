//! Times and durations on the command line: the one parser for every option that takes one.
//!
//! A time is a timestamp (RFC 3339), a date in UTC, or a distance from this machine's clock. The parser accepts all that
//! the tables print. It refuses what has more than one meaning, such as a time of day without a zone, or a month.

use crate::output::{note, parse_time};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

const DAY: i64 = 24 * 60 * 60;
/// The spellings of each unit, and its length in seconds.
const UNITS: [(&[&str], i64); 5] = [
    (&["w", "week", "weeks"], 7 * DAY),
    (&["d", "day", "days"], DAY),
    (&["h", "hr", "hrs", "hour", "hours"], 60 * 60),
    (&["m", "min", "mins", "minute", "minutes"], 60),
    (&["s", "sec", "secs", "second", "seconds"], 1),
];
const CALENDAR_UNITS: [&str; 8] = ["mo", "month", "months", "y", "yr", "yrs", "year", "years"];
const EXPECTED: &str =
    "expected a time such as 2026-11-21T08:00:00Z, 2h30m, '10 minutes ago' or 'in 30 days'";
const OUT_OF_RANGE: &str = "this is out of range";

/// The time that a user gave.
#[derive(Clone, Debug)]
pub struct GivenTime {
    text: String,
    instant: OffsetDateTime,
    timestamp: String,
}

impl GivenTime {
    /// Parses the time of something that has happened: `10m` is ten minutes ago.
    pub fn past(text: &str) -> Result<Self, String> {
        Self::parse(text, -1, OffsetDateTime::now_utc())
    }

    /// Parses the time of something that will happen: `10m` is in ten minutes.
    pub fn future(text: &str) -> Result<Self, String> {
        Self::parse(text, 1, OffsetDateTime::now_utc())
    }

    /// Parses the time at which a change is to be made. A minute of the past is accepted, because clocks differ.
    pub fn scheduled(text: &str) -> Result<Self, String> {
        let time = Self::future(text)?;
        if time.instant < OffsetDateTime::now_utc() - Duration::MINUTE {
            return Err(
                "this time has passed. --at says when to make the change, such as now or 2h; a rollback \
                        takes the time to return to with --to"
                    .to_owned(),
            );
        }
        Ok(time)
    }

    pub fn instant(&self) -> OffsetDateTime {
        self.instant
    }

    /// The time in RFC 3339.
    pub fn timestamp(&self) -> &str {
        &self.timestamp
    }

    /// Returns the time in RFC 3339. Also prints it on standard error, unless the user gave it in that form.
    pub fn announce(&self) -> &str {
        if self.text != self.timestamp {
            note(&format!("`{}` is {}.", self.text, self.timestamp));
        }
        &self.timestamp
    }

    /// `sign` is the direction of a duration that has none.
    fn parse(text: &str, sign: i64, now: OffsetDateTime) -> Result<Self, String> {
        let text = text.trim();
        if let Some(instant) = parse_time(text) {
            return Ok(Self { text: text.to_owned(), instant, timestamp: text.to_owned() });
        }
        let instant = if let Some(midnight) = parse_time(&format!("{text}T00:00:00Z")) {
            midnight
        } else {
            // The server stores milliseconds.
            let now = now.replace_millisecond(now.millisecond()).unwrap_or(now);
            now.checked_add(Duration::seconds(distance(text, sign)?)).ok_or(OUT_OF_RANGE)?
        };
        let timestamp = instant.format(&Rfc3339).map_err(|_| OUT_OF_RANGE)?;
        Ok(Self { text: text.to_owned(), instant, timestamp })
    }
}

/// Parses the value of an option in seconds: a number, or a duration such as `2h30m`.
pub fn seconds<T: TryFrom<u64>>(text: &str) -> Result<T, String> {
    let seconds = match text.parse() {
        Ok(seconds) => seconds,
        Err(_) => duration(text)?.ok_or("expected seconds, or a duration such as 2h30m")?.unsigned_abs(),
    };
    T::try_from(seconds).map_err(|_| OUT_OF_RANGE.to_owned())
}

/// The seconds from now to a relative time; negative for the past.
fn distance(text: &str, sign: i64) -> Result<i64, String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let is = |word: &str, expected: &str| word.eq_ignore_ascii_case(expected);
    let (sign, amount) = match words[..] {
        [word] if is(word, "now") => return Ok(0),
        [word] if is(word, "yesterday") => return Ok(-DAY),
        [word] if is(word, "tomorrow") => return Ok(DAY),
        [word] if word.parse::<u64>().is_ok() => {
            return Err(format!("a number needs a unit, such as {word}m or {word}d"));
        }
        _ if text.contains(':') => {
            return Err("a time of day needs a date, seconds and a zone, as in 2026-11-21T08:00:00Z or \
                        2026-11-21T09:00:00+01:00"
                .to_owned());
        }
        [first, ref rest @ ..] if is(first, "in") => (1, rest),
        [ref rest @ .., last] if is(last, "ago") => (-1, rest),
        ref all => (sign, all),
    };
    let amount = match amount {
        [first, unit] if is(first, "a") || is(first, "an") => format!("1 {unit}"),
        _ => amount.join(" "),
    };
    Ok(sign * duration(&amount)?.ok_or(EXPECTED)?)
}

/// The seconds of a duration such as `2h30m` or `1 hour 30 minutes`; `None` if the text has another form.
fn duration(text: &str) -> Result<Option<i64>, String> {
    let mut rest = text.trim();
    let mut total = None;
    let mut previous = i64::MAX;
    while !rest.is_empty() {
        let (number, after) = split(rest, char::is_ascii_digit);
        let (unit, after) = split(after, char::is_ascii_alphabetic);
        if number.is_empty() {
            return Ok(None);
        }
        let name = unit.to_ascii_lowercase();
        if unit == "M" {
            return Err(format!("`M` may be minutes or months; write {number}m, or a number of days"));
        }
        if CALENDAR_UNITS.contains(&name.as_str()) {
            return Err("months and years differ in length; write days, such as 30d, or a date".to_owned());
        }
        let Some(&(_, length)) = UNITS.iter().find(|(names, _)| names.contains(&name.as_str())) else {
            return Ok(None);
        };
        if length >= previous {
            return Err("write each unit once, the largest first, as in 2h30m".to_owned());
        }
        let part = number.parse::<i64>().ok().and_then(|number| number.checked_mul(length));
        let sum = part.and_then(|part| part.checked_add(total.unwrap_or(0))).ok_or(OUT_OF_RANGE)?;
        rest = after;
        total = Some(sum);
        previous = length;
    }
    Ok(total)
}

/// The leading characters of one kind, and the text after them without leading spaces.
fn split(text: &str, is_kind: fn(&char) -> bool) -> (&str, &str) {
    let (first, rest) = text.split_at(text.find(|c| !is_kind(&c)).unwrap_or(text.len()));
    (first, rest.trim_start())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::ago;

    fn parse(text: &str, sign: i64) -> Result<String, String> {
        let now = parse_time("2026-11-21T12:00:00.000400Z").expect("a time");
        GivenTime::parse(text, sign, now).map(|time| time.timestamp)
    }

    #[test]
    fn a_time_is_a_timestamp_a_date_or_a_distance() {
        for (text, expected) in [
            ("2026-01-01T09:00:00+01:00", "2026-01-01T09:00:00+01:00"),
            ("2025-11-21", "2025-11-21T00:00:00Z"),
            ("now", "2026-11-21T12:00:00Z"),
            ("Yesterday", "2026-11-20T12:00:00Z"),
            ("tomorrow", "2026-11-22T12:00:00Z"),
            ("10m", "2026-11-21T11:50:00Z"),
            (" 10  Minutes ago ", "2026-11-21T11:50:00Z"),
            ("2h30m", "2026-11-21T09:30:00Z"),
            ("1 hour 30 min 5s ago", "2026-11-21T10:29:55Z"),
            ("an hour ago", "2026-11-21T11:00:00Z"),
            ("90m", "2026-11-21T10:30:00Z"),
            ("1w1d", "2026-11-13T12:00:00Z"),
            ("in 2h", "2026-11-21T14:00:00Z"),
        ] {
            assert_eq!(parse(text, -1).as_deref(), Ok(expected), "{text}");
        }
        assert_eq!(parse("30d", 1).as_deref(), Ok("2026-12-21T12:00:00Z"));
        assert_eq!(parse("1d ago", 1).as_deref(), Ok("2026-11-20T12:00:00Z"));
    }

    #[test]
    fn what_has_no_single_meaning_is_refused() {
        for (text, cause) in [
            ("10", "needs a unit"),
            ("1M", "minutes or months"),
            ("2 months ago", "differ in length"),
            ("1y", "differ in length"),
            ("10:30", "zone"),
            ("2026-11-21T08:00:00", "zone"),
            ("2026-11-21 08:00", "zone"),
            ("5m10m", "each unit once"),
            ("30m2h", "largest first"),
            ("99999999999999999999s", "out of range"),
            ("9999999999999999w", "out of range"),
            ("999999d", "out of range"),
        ] {
            assert!(parse(text, -1).is_err_and(|error| error.contains(cause)), "{text}");
        }
        for text in [
            "",
            "ago",
            "in",
            "today",
            "1h30",
            "1.5h",
            "-5m",
            "in 5m ago",
            "5ms",
            "01/02/2026",
            "2026-02-30",
            "5 µs",
        ] {
            assert_eq!(parse(text, -1), Err(EXPECTED.to_owned()), "{text}");
        }
    }

    #[test]
    fn all_that_tables_print_is_accepted() {
        let now = OffsetDateTime::now_utc();
        for seconds in [0, 59, 61, 3_700, 90_000, 59 * DAY, 61 * DAY].into_iter().flat_map(|n| [n, -n]) {
            let time = now + Duration::seconds(seconds);
            let shown = ago(&time.format(&Rfc3339).expect("a timestamp"));
            let parsed = GivenTime::past(&shown).expect(&shown).instant;
            assert!((parsed - time).abs() < Duration::seconds(DAY + 3_600), "{shown}");
        }
    }

    #[test]
    fn a_bare_number_stays_seconds() {
        assert_eq!(seconds("90"), Ok(90_u32));
        assert_eq!(seconds("1h 30m"), Ok(5_400_u32));
        for text in ["", "5m ago", "-1", "4294967296"] {
            assert!(seconds::<u32>(text).is_err(), "{text}");
        }
    }
}
