//! The times of scheduled backups: a cron expression in UTC, as in a Kubernetes `CronJob`.

use application::ports::BackupTimes;
use chrono::{DateTime, Utc};
use croner::Cron;
use croner::parser::{CronParser, Seconds, Year};
use domain::Timestamp;

/// The last minute, hour, day of the month, month and day of the week.
const LAST_VALUES: [u8; 5] = [59, 23, 31, 12, 6];

/// The value of `backup.schedule`.
#[derive(Clone, Debug)]
pub struct CronTimes(Cron);

impl CronTimes {
    /// Parses five fields, or a name such as `@daily`. `None` if the text is invalid, or if no date matches it.
    pub fn parse(text: &str) -> Option<Self> {
        let parser = CronParser::builder().seconds(Seconds::Disallowed).year(Year::Disallowed).build();
        let times = Self(parser.parse(&with_ranges(text)).ok()?);
        times.after(Timestamp(0)).map(|_| times)
    }

    fn before(&self, time: Timestamp) -> Option<Timestamp> {
        Some(Timestamp(self.0.find_previous_occurrence(&utc(time)?, false).ok()?.timestamp_millis()))
    }
}

impl BackupTimes for CronTimes {
    fn after(&self, time: Timestamp) -> Option<Timestamp> {
        Some(Timestamp(self.0.find_next_occurrence(&utc(time)?, false).ok()?.timestamp_millis()))
    }

    /// The time between two scheduled backups, in seconds. It can vary, for example if the schedule skips weekends, so
    /// this is the longer of two intervals: the one that contains `now`, and the one before it.
    fn interval_seconds(&self, now: Timestamp) -> Option<i64> {
        let next = self.after(now)?;
        let last = self.before(next)?;
        Some((next.0 - last.0).max(last.0 - self.before(last)?.0) / 1000)
    }
}

/// Rewrites `START/STEP` as `START-LAST/STEP`, which is what Kubernetes means. The parser's own option for this form
/// would end the week at 7, and so add Sundays.
fn with_ranges(text: &str) -> String {
    let fields = text.split_whitespace().enumerate().map(|(at, field)| {
        let items = field.split(',').map(|item| match (item.split_once('/'), LAST_VALUES.get(at)) {
            (Some((start, step)), Some(last))
                if !start.is_empty() && start.chars().all(char::is_alphanumeric) =>
            {
                format!("{start}-{last}/{step}")
            }
            _ => item.to_owned(),
        });
        items.collect::<Vec<_>>().join(",")
    });
    fields.collect::<Vec<_>>().join(" ")
}

/// The time, rounded down to a second.
fn utc(time: Timestamp) -> Option<DateTime<Utc>> {
    DateTime::from_timestamp(time.0.div_euclid(1000), 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: i64 = 3_600_000;

    /// A time in the week from Monday, 2027-01-04.
    fn at(day: i64, hour: i64) -> Timestamp {
        Timestamp(1_799_020_800_000 + (day * 24 + hour) * HOUR_MS)
    }

    #[test]
    fn the_interval_includes_a_weekend_without_backups() {
        let times = CronTimes::parse("0 3 * * MON-FRI").expect("valid");
        let hours = |day| times.interval_seconds(at(day, 12)).map(|seconds| seconds / 3600);
        assert_eq!([0, 1, 4, 6].map(hours), [72, 24, 72, 72].map(Some));
    }

    #[test]
    fn a_step_may_follow_a_single_start() {
        let first = |text: &str| {
            let times = CronTimes::parse(text).expect(text);
            std::iter::successors(Some(at(0, 0)), |time| times.after(*time)).take(20).collect::<Vec<_>>()
        };
        assert_eq!(first("0/15 * * * *"), first("0,15,30,45 * * * *"));
        assert_eq!(first("5 1,2/8 3/14 FEB/5 ?"), first("5 1,2,10,18 3,17,31 2,7,12 *"));
        assert_eq!(first("0 0 * * MON/2"), first("0 0 * * MON,WED,FRI"));
    }

    #[test]
    fn a_schedule_without_times_is_refused() {
        for text in ["", "daily", "61 * * * *", "* * * * * *", "0 0 30 2 *", "@reboot"] {
            assert!(CronTimes::parse(text).is_none(), "{text:?}");
        }
    }
}
