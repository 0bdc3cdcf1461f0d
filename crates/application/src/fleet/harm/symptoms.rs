//! Whether the work of a service group fails, hangs or is refused far more than before a change. The comparisons are
//! those of rollouts.

use super::timeline::{GroupWork, WATCHED_FOR, WorkTimeline, bad_share};
use domain::{HarmSymptom, Measure, RateRise};
use rollout_rules::{SteadyTime, WorkSample, fails_more_than};
use std::time::Duration;

const LATEST_PAST: Duration = Duration::from_secs(20);
const USUAL_PAST: Duration = Duration::from_mins(2);
/// With fewer events in [`USUAL_PAST`], the whole timeline is used.
const USUAL_EVENTS_MIN: u64 = 100;
/// The work that each half of a span must be expected to finish.
const EXPECTED_EVENTS_MIN: f64 = 10.0;

/// The work before a change.
pub(super) struct EarlierWork {
    usual: GroupWork,
    /// It shows an outage that began just before the change, which may be its fix.
    latest: GroupWork,
}

/// The work in a span that ends now. Harm must show in both halves, so that one burst opens no alert.
pub(super) struct RecentWork {
    pub(super) began: SteadyTime,
    /// Harm that began later would be too weak in the first half.
    pub(super) latest_onset: SteadyTime,
    whole: GroupWork,
    halves: [GroupWork; 2],
}

impl EarlierWork {
    pub(super) fn before(timeline: &WorkTimeline, end: SteadyTime) -> Self {
        let mut usual = timeline.before(end, USUAL_PAST);
        if usual.signals.values().all(|counts| counts.total < USUAL_EVENTS_MIN) {
            usual = timeline.before(end, WATCHED_FOR);
        }
        Self { usual, latest: timeline.before(end, LATEST_PAST) }
    }
}

impl RecentWork {
    pub(super) fn of(timeline: &WorkTimeline, now: SteadyTime, span: Duration) -> Self {
        let half = span / 2;
        Self {
            began: now - span,
            latest_onset: now - span + span / 3,
            whole: timeline.before(now, span),
            halves: [timeline.before(now - half, half), timeline.before(now, half)],
        }
    }

    pub(super) fn symptom(
        &self,
        earlier: &EarlierWork,
        is_judged: impl Fn(Measure) -> bool,
    ) -> Option<HarmSymptom> {
        let usual = &earlier.usual;
        if self.began_to(WorkSample::hangs_compared_with, earlier) && is_judged(Measure::Hang) {
            Some(HarmSymptom::Hang { usual_per_hour: usual.finished_per_hour() })
        } else if self.began_to(WorkSample::floods_compared_with, earlier) && is_judged(Measure::ClientErrors)
        {
            Some(HarmSymptom::ClientErrors(RateRise {
                before: usual.client_errors(),
                after: self.whole.client_errors(),
            }))
        } else {
            self.failed_work(earlier).filter(|_| is_judged(Measure::Errors))
        }
    }

    fn began_to(&self, is_worse: fn(&WorkSample, &WorkSample) -> bool, earlier: &EarlierWork) -> bool {
        let usual = &earlier.usual.sample;
        let shows = |half: &GroupWork| {
            half.sample.expected_events(usual) >= EXPECTED_EVENTS_MIN && is_worse(&half.sample, usual)
        };
        self.halves.iter().all(shows) && !is_worse(&earlier.latest.sample, usual)
    }

    fn failed_work(&self, earlier: &EarlierWork) -> Option<HarmSymptom> {
        self.whole.signals.iter().find_map(|(name, after)| {
            let before = earlier.usual.signal(name);
            let halfway = bad_share(before).midpoint(bad_share(*after));
            let is_raised = |work: &GroupWork| bad_share(work.signal(name)) > halfway;

            let has_begun = self.halves.iter().all(is_raised) && !is_raised(&earlier.latest);
            (has_begun && fails_more_than(*after, before)).then(|| HarmSymptom::FailedWork {
                signal: name.clone(),
                rise: RateRise { before, after: *after },
            })
        })
    }
}
