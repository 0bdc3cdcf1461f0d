//! Schedules the routine reports of a large fleet so that they arrive in small groups.
//!
//! A lone report wakes a thread whose caches are cold, and costs several times as much as one that follows another.
//! An instance is only ever asked to report sooner, and by at most as much as some SDKs vary their pause by themselves.

use application::fleet::ReportReply;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// The time between two groups. It divides the usual pause, so an instance stays in its group.
const GROUP_INTERVAL_MS: u64 = 150;
/// Maximum number of reports in a group. Other requests may have to wait for all of them.
const GROUP_MAX: usize = 40;
/// With fewer reports due than this, a group would have only one or two, so the pause stays as it is.
const DUE_MIN: usize = 200;

pub(crate) struct ReportGroups {
    began: Instant,
    schedule: Mutex<ReportSchedule>,
}

#[derive(Default)]
struct ReportSchedule {
    /// The number of reports in each future group, by its time.
    groups: BTreeMap<u64, usize>,
    /// Their sum.
    due: usize,
}

impl ReportGroups {
    pub(crate) fn new() -> Self {
        Self { began: Instant::now(), schedule: Mutex::default() }
    }

    /// The pause for an instance that has just reported, in milliseconds. A pause other than the usual one belongs to a
    /// rollout or a restart, and is not changed.
    pub(crate) fn pause_ms(&self, asked: Duration) -> u64 {
        let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        if asked != ReportReply::USUAL_PAUSE {
            return millis(asked);
        }
        self.schedule.lock().add(millis(self.began.elapsed()), millis(asked))
    }
}

impl ReportSchedule {
    /// Returns the time until the last group with room in the last fifth of the pause. If all are full, reports are so
    /// frequent that they need no groups, and the pause stays as it is.
    fn add(&mut self, now_ms: u64, pause_ms: u64) -> u64 {
        while let Some(past) = self.groups.first_entry().filter(|group| *group.key() <= now_ms) {
            self.due -= past.remove();
        }

        // Some SDKs vary a pause that is not shorter than the usual one.
        let end_ms = now_ms + pause_ms;
        let numbers = (end_ms - pause_ms / 5).div_ceil(GROUP_INTERVAL_MS)..end_ms.div_ceil(GROUP_INTERVAL_MS);
        let mut times = numbers.rev().map(|number| number * GROUP_INTERVAL_MS);
        let Some(time) = times.find(|time| self.groups.get(time).is_none_or(|reports| *reports < GROUP_MAX))
        else {
            return pause_ms;
        };

        *self.groups.entry(time).or_default() += 1;
        self.due += 1;
        if self.due < DUE_MIN { pause_ms } else { time - now_ms }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAUSE_MS: u64 = 15_000;

    /// Instances start at these times and follow their pauses for five minutes. Returns the number of reports in each
    /// millisecond of the last usual pause.
    fn arrivals(starts: impl Iterator<Item = u64>) -> Vec<usize> {
        let mut schedule = ReportSchedule::default();
        let mut next = BTreeMap::<u64, usize>::new();
        starts.for_each(|start| *next.entry(start).or_default() += 1);
        while let Some(first) = next.first_entry().filter(|first| *first.key() < 300_000) {
            let (now, reports) = first.remove_entry();
            for _ in 0..reports {
                let pause = schedule.add(now, PAUSE_MS);
                assert!((12_000..=PAUSE_MS).contains(&pause), "{pause}");
                // The round trip takes 2 ms.
                *next.entry(now + pause + 2).or_default() += 1;
            }
        }
        next.into_values().collect()
    }

    #[test]
    fn a_large_fleet_reports_in_bounded_groups() {
        let arrivals = arrivals((0..3000).map(|instance| instance * 5));
        assert!(
            arrivals.len() <= 100 && arrivals.iter().all(|reports| *reports <= GROUP_MAX),
            "{arrivals:?}"
        );
    }

    #[test]
    fn reports_that_find_no_room_in_a_group_keep_the_usual_pause() {
        let mut schedule = ReportSchedule::default();
        let pauses: Vec<u64> = (0..3000).map(|_| schedule.add(0, PAUSE_MS)).collect();
        assert_eq!(schedule.groups.values().copied().collect::<Vec<_>>(), [GROUP_MAX; 20]);
        assert!(pauses[20 * GROUP_MAX..].iter().all(|pause| *pause == PAUSE_MS));
    }

    #[test]
    fn a_small_fleet_keeps_the_usual_pause() {
        let mut schedule = ReportSchedule::default();
        assert!((0..1000).all(|report| schedule.add(report * 100, PAUSE_MS) == PAUSE_MS));
    }

    #[test]
    fn the_pause_of_a_rollout_is_not_changed() {
        let groups = ReportGroups::new();
        let usual: Vec<_> = (0..DUE_MIN).map(|_| groups.pause_ms(ReportReply::USUAL_PAUSE)).collect();
        assert!(usual[DUE_MIN - 1] < PAUSE_MS);
        assert_eq!(groups.pause_ms(Duration::from_millis(14_321)), 14_321);
    }
}
