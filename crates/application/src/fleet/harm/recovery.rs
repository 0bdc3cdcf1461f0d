//! Whether a harmed service group is well again. It needs nothing from before the change but the alert itself, so a new
//! leader can tell too. Silence is no recovery.

use super::group::WatchedGroup;
use super::timeline::{GroupWork, SPANS, WATCHED_FOR, bad_share};
use domain::{EventCounts, HarmSymptom, RateRise};
use rollout_rules::{SteadyTime, fails_more_than};
use std::time::Duration;

/// The bad events that the harm would have caused in the work that shows its end.
const MISSING_EVENTS_MIN: f64 = 20.0;
/// How long processes must stay after the change was replaced. While it is in force, they need [`WATCHED_FOR`].
const STEADY_FOR: Duration = Duration::from_mins(2);
/// Younger open work is not stuck.
const OPEN_MS_MAX: u64 = 10_000;

#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum GroupCondition {
    Harmed,
    /// It has too little work, or no process.
    Unknown,
    Recovered,
}

impl WatchedGroup {
    pub(super) fn condition(
        &self,
        symptom: &HarmSymptom,
        is_change_in_force: bool,
        now: SteadyTime,
    ) -> GroupCondition {
        // The rate of the whole service also falls when a broken route is merely called less.
        if is_change_in_force && self.routes.explain(symptom.code()) {
            return GroupCondition::Harmed;
        }

        match symptom {
            HarmSymptom::FailedWork { signal, rise } => {
                self.by_work(now, |work| of_rate(work.signal(signal), *rise))
            }
            HarmSymptom::ClientErrors(rise) => self.by_work(now, |work| of_rate(work.client_errors(), *rise)),
            HarmSymptom::FailedRoute(failed) => match self.routes.has_run(failed) {
                Some(true) => GroupCondition::Harmed,
                Some(false) => GroupCondition::Recovered,
                None => GroupCondition::Unknown,
            },
            HarmSymptom::Hang { usual_per_hour } => self.by_work(now, |work| of_hang(work, *usual_per_hour)),
            HarmSymptom::Crashes { usual_per_hour } | HarmSymptom::RepeatedExits { usual_per_hour } => {
                let counts_shutdowns = matches!(symptom, HarmSymptom::RepeatedExits { .. });
                let span = if is_change_in_force { WATCHED_FOR } else { STEADY_FOR };
                if now.since(self.first_seen) < span
                    || !self.exits.are_usual(*usual_per_hour, counts_shutdowns, span, now)
                {
                    GroupCondition::Harmed
                } else if self.exits.running_since(now - SPANS[0]) == 0 {
                    GroupCondition::Unknown
                } else {
                    GroupCondition::Recovered
                }
            }
        }
    }

    /// The shortest span with enough work decides.
    fn by_work(&self, now: SteadyTime, judge: impl Fn(&GroupWork) -> GroupCondition) -> GroupCondition {
        let in_span = |span: Duration| {
            let is_observed = now.since(self.first_seen) >= span;
            if is_observed { judge(&self.timeline.before(now, span)) } else { GroupCondition::Harmed }
        };
        let mut conditions = SPANS.into_iter().map(in_span);
        conditions.find(|condition| *condition != GroupCondition::Unknown).unwrap_or(GroupCondition::Unknown)
    }
}

/// At least three quarters of the rise must be gone.
#[expect(clippy::cast_precision_loss, reason = "rates are estimates")]
fn of_rate(recent: EventCounts, rise: RateRise) -> GroupCondition {
    let limit = 0.75 * bad_share(rise.before) + 0.25 * bad_share(rise.after);
    if bad_share(recent) > limit || fails_more_than(recent, rise.before) {
        GroupCondition::Harmed
    } else if recent.total as f64 * bad_share(rise.after) < MISSING_EVENTS_MIN {
        GroupCondition::Unknown
    } else {
        GroupCondition::Recovered
    }
}

fn of_hang(recent: &GroupWork, usual_per_hour: u64) -> GroupCondition {
    let work = &recent.sample.work;
    let keeps_up = work.finished > work.started / 2 && work.oldest_open_ms < OPEN_MS_MAX;
    if keeps_up || recent.finished_per_hour() > usual_per_hour / 2 {
        GroupCondition::Recovered
    } else if work.started == 0 && work.oldest_open_ms == 0 {
        GroupCondition::Unknown
    } else {
        GroupCondition::Harmed
    }
}
