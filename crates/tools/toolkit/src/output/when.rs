//! Times relative to now.

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

const MINUTE: i64 = 60;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;
/// A time that is at least this many seconds from now is shown as a date.
const RELATIVE_MAX: i64 = 60 * DAY;

/// Parses an RFC 3339 timestamp.
pub fn parse_time(text: &str) -> Option<OffsetDateTime> {
    OffsetDateTime::parse(text, &Rfc3339).ok()
}

/// Formats a timestamp from the API relative to now, such as `5m ago`. Text that is not a timestamp stays unchanged.
pub fn ago(text: &str) -> String {
    parse_time(text).map_or_else(|| text.to_owned(), |time| since(time, OffsetDateTime::now_utc()))
}

fn since(time: OffsetDateTime, now: OffsetDateTime) -> String {
    let seconds = (now - time).whole_seconds();
    let size = seconds.abs();
    let future = seconds < 0;
    let amount = match size {
        0..MINUTE => format!("{size}s"),
        MINUTE..HOUR => format!("{}m", size / MINUTE),
        HOUR..DAY => format!("{}h", size / HOUR),
        DAY..RELATIVE_MAX => format!("{}d", size / DAY),
        _ => return time.date().to_string(),
    };
    if future { format!("in {amount}") } else { format!("{amount} ago") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_relative_until_they_are_old() {
        let now = parse_time("2026-11-21T12:00:00Z").expect("a time");
        for (text, shown) in [
            ("2026-11-21T11:59:58.5Z", "1s ago"),
            ("2026-11-21T11:01:00Z", "59m ago"),
            ("2026-11-20T13:00:00Z", "23h ago"),
            ("2026-11-01T12:00:00Z", "20d ago"),
            ("2025-11-21T12:00:00Z", "2025-11-21"),
            ("2026-11-21T14:00:00Z", "in 2h"),
        ] {
            assert_eq!(since(parse_time(text).expect("a time"), now), shown, "{text}");
        }
    }
}
