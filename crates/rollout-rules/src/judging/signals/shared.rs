//! Errors that the stable instances share with the cohort. One instance can break all, as through a database.

use crate::judging::measures::confirmation_time;
use crate::observations::{RolloutMoment, WorkSample};
use crate::survey::ServiceGroup;
use crate::thresholds::measures::VERDICT_EVENTS;
use crate::thresholds::signals::{ONSET_TIME, RISE_FACTOR, RISE_MARGIN};
use crate::time::SteadyTime;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SharedOnset {
    /// `None` before the first look at the service group.
    was_rising_before: Option<bool>,
    /// Since when a signal has been suspicious, for the cohort alone or for all.
    since: Option<SteadyTime>,
    began_with_change: bool,
}

impl SharedOnset {
    pub(super) fn observe(&mut self, has_errors: bool, group: &ServiceGroup, moment: &RolloutMoment<'_>) {
        let was_rising_before = *self.was_rising_before.get_or_insert_with(|| are_errors_rising(group));
        if has_errors && self.since.is_none() {
            let mut applied = group.in_cohort().filter_map(|instance| {
                instance.history.attempts_of(moment.candidate()).find_map(|attempt| attempt.applied)
            });
            self.began_with_change =
                !was_rising_before && applied.any(|at| moment.now.since(at) <= ONSET_TIME);
        }
        self.since = has_errors.then(|| self.since.unwrap_or(moment.now));
    }

    /// Rule `shared_failure`: shared errors that began with the change abort it after 120 seconds. Returns that time.
    pub(super) fn abort_time(&self, moment: &RolloutMoment<'_>) -> Option<SteadyTime> {
        self.since.filter(|_| self.began_with_change).map(|since| since + confirmation_time(moment))
    }
}

fn are_errors_rising(group: &ServiceGroup) -> bool {
    let mut latest = WorkSample::default();
    let mut recent = WorkSample::default();
    for work in group.representatives().filter_map(|instance| instance.history.work.as_ref()) {
        latest = latest.plus(work.latest());
        recent = recent.plus(&work.recent().unwrap_or_default());
    }

    latest.signals.bad as f64 >= VERDICT_EVENTS
        && latest.signal_error_rate() > RISE_FACTOR * recent.signal_error_rate() + RISE_MARGIN
}
