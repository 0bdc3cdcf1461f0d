//! Durations as Go writes them, such as `60000ms`, `1.5s` and `2m30s`.

use std::time::Duration;

/// The units, in seconds. Go accepts both the micro sign and the Greek letter.
const UNITS: [(&str, f64); 8] = [
    ("ns", 1e-9),
    ("us", 1e-6),
    ("\u{b5}s", 1e-6),
    ("\u{3bc}s", 1e-6),
    ("ms", 1e-3),
    ("s", 1.0),
    ("m", 60.0),
    ("h", 3600.0),
];
/// Go counts nanoseconds in 63 bits.
const SECONDS_MAX: f64 = 9_223_372_036.854_776;

/// `None` if the text is no duration. A negative duration is zero.
pub(super) fn parse(text: &str) -> Option<Duration> {
    let mut rest = text.strip_prefix(['+', '-']).unwrap_or(text);
    if rest == "0" {
        return Some(Duration::ZERO);
    }
    let is_numeric = |c: char| c.is_ascii_digit() || c == '.';
    let mut seconds = 0.0;
    loop {
        let (number, later) = rest.split_at(rest.find(|c| !is_numeric(c))?);
        let (unit, later) = later.split_at(later.find(is_numeric).unwrap_or(later.len()));
        let (_, factor) = UNITS.iter().find(|(name, _)| *name == unit)?;
        seconds += number.parse::<f64>().ok()? * factor;
        if later.is_empty() {
            break;
        }
        rest = later;
    }
    let duration = Duration::try_from_secs_f64(seconds).ok().filter(|_| seconds <= SECONDS_MAX)?;
    Some(if text.starts_with('-') { Duration::ZERO } else { duration })
}
