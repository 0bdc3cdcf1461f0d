//! Weekly freezes. Each carries the offsets of its time zone, so all members decide alike, and need no zone data.

use crate::{Freeze, Reason, Timestamp};
use serde::{Deserialize, Serialize};
use std::fmt;

const DAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const MINUTE_MS: i64 = 60_000;
const DAY_MINUTES: u16 = 24 * 60;
const WEEK_MS: i64 = 7 * 24 * 60 * MINUTE_MS;
/// 5 January 1970.
const FIRST_MONDAY_MS: i64 = 4 * 24 * 60 * MINUTE_MS;

/// A freeze that is in force whenever the clocks of a zone show a time from `from` until `until`. So a skipped hour is
/// never frozen, and a repeated one is frozen twice. The fields are in alphabetical order.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct WeeklyFreeze {
    pub from: WeekTime,
    /// Sorted by time. The first offset also applies before its time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offsets: Vec<ZoneOffset>,
    pub reason: Reason,
    /// The IANA name of the zone, for users.
    pub time_zone: String,
    /// The end, exclusive. It may be in the next week.
    pub until: WeekTime,
}

/// By how much the clocks of a zone are ahead of UTC, from a time on.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ZoneOffset {
    pub from: Timestamp,
    pub seconds: i32,
}

/// A day of the week with a time of day, such as `fri 16:00`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(into = "String", try_from = "String")]
pub struct WeekTime {
    /// Since the start of Monday.
    minutes: u16,
}

impl WeekTime {
    fn parse(text: &str) -> Option<Self> {
        let (day, time) = text.split_once(' ')?;
        let (_, day) = DAYS.iter().zip(0..7).find(|(name, _)| day == &name[..3] || day == **name)?;
        let (hour, minute) = time.split_once(':')?;
        let number = |text: &str, end: u16| (0..end).find(|number| format!("{number:02}") == text);
        Some(Self { minutes: day * DAY_MINUTES + number(hour, 24)? * 60 + number(minute, 60)? })
    }

    fn ms(self) -> i64 {
        i64::from(self.minutes) * MINUTE_MS
    }

    fn ms_until(self, later: Self) -> i64 {
        (later.ms() - self.ms()).rem_euclid(WEEK_MS)
    }
}

impl TryFrom<String> for WeekTime {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(&text.to_ascii_lowercase())
            .ok_or("must be a day from mon to sun and a time from 00:00 to 23:59, such as `fri 16:00`")
    }
}

impl From<WeekTime> for String {
    fn from(time: WeekTime) -> Self {
        time.to_string()
    }
}

impl fmt::Display for WeekTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let day = DAYS[usize::from(self.minutes / DAY_MINUTES)];
        write!(f, "{day:.3} {:02}:{:02}", self.minutes % DAY_MINUTES / 60, self.minutes % 60)
    }
}

impl WeeklyFreeze {
    /// The period that is in force at this time, or else the next one.
    pub fn period_from(&self, at: Timestamp) -> Option<Freeze> {
        // A change of the clocks can skip a period, or the pause between two.
        let mut time = Timestamp(at.0.saturating_sub(3 * WEEK_MS));
        let mut start = None;
        while time.0 < at.0.saturating_add(3 * WEEK_MS) {
            let (is_frozen, next) = self.state_at(time);
            if is_frozen {
                start.get_or_insert(time);
            } else if let Some(from) = start.take().filter(|_| at < time) {
                return Some(Freeze { from, reason: self.reason.clone(), until: time });
            }
            time = next;
        }
        None
    }

    /// Whether it is in force whenever `other` is, from the time `at` on. False if their clocks ever differ.
    pub(super) fn includes(&self, other: &Self, at: Timestamp) -> bool {
        self.offsets_from(at) == other.offsets_from(at)
            && self.from.ms_until(other.from) + other.from.ms_until(other.until)
                <= self.from.ms_until(self.until)
    }

    /// Whether it is in force, and the next time at which that may change.
    fn state_at(&self, at: Timestamp) -> (bool, Timestamp) {
        let (offset_ms, later) = self.offsets_from(at);
        let elapsed_ms = (at.0 % WEEK_MS + offset_ms - FIRST_MONDAY_MS - self.from.ms()).rem_euclid(WEEK_MS);
        let length_ms = self.from.ms_until(self.until);
        let is_frozen = elapsed_ms < length_ms;
        let edge = Timestamp(at.0.saturating_add(if is_frozen { length_ms } else { WEEK_MS } - elapsed_ms));
        (is_frozen, later.first().map_or(edge, |change| change.from.min(edge)))
    }

    /// The offset at this time in milliseconds, and the later changes.
    fn offsets_from(&self, at: Timestamp) -> (i64, &[ZoneOffset]) {
        let (past, later) = self.offsets.split_at(self.offsets.partition_point(|offset| offset.from <= at));
        (past.last().or(later.first()).map_or(0, |offset| i64::from(offset.seconds) * 1000), later)
    }
}
