//! The usual restart rate of a service group, and how many ends it explains. The stored [`ChurnCounts`] call crashes
//! `deaths`, and shutdowns `goodbyes`.

use super::cohort_ends::CohortEnds;
use crate::observations::{EndKind, RolloutMoment};
use crate::survey::{ServiceGroup, count};
use crate::thresholds::restarts::{
    KNOWN_PAST, OBSERVED_PER_INSTANCE_MIN, RATE_MARGIN, UNEXPLAINED_CHANCE, UNUSUAL_CHANCE,
};
use crate::time::SteadyTime;
use domain::ChurnCounts;
use std::time::Duration;

/// Keeps a rate finite.
const OBSERVED_MIN: Duration = Duration::from_secs(1);

/// How many ends the cohort would have had without the change.
#[derive(Clone, Copy, Debug)]
pub(super) struct ExpectedEnds {
    pub(super) crashes: PoissonMean,
    pub(super) shutdowns: PoissonMean,
}

/// The expected number of events that occur independently of each other.
#[derive(Clone, Copy, Debug)]
pub(super) struct PoissonMean(f64);

impl ExpectedEnds {
    /// Rule `usual_restart_rate`: it is the higher of the rates before the rollout and outside the cohort now.
    pub(super) fn of(
        group: &ServiceGroup,
        cohort: &CohortEnds<'_>,
        earlier: ChurnCounts,
        moment: &RolloutMoment<'_>,
    ) -> Self {
        if !moment.rules.excuses_usual_ends() {
            return Self { crashes: PoissonMean(0.0), shutdowns: PoissonMean(0.0) };
        }

        // During a guard, the few moments without the change would give a wild rate.
        let outside = if moment.is_guard() {
            ChurnCounts::default()
        } else {
            ends_without_candidate(group, cohort.counted_from, moment.now)
        };
        let time_outside = Duration::from_millis(outside.observed_ms);
        let time_before = Duration::from_millis(earlier.observed_ms);
        let padded_time_before = time_before.max(OBSERVED_PER_INSTANCE_MIN * count(group.size()));

        let rate = |ends: u32, observed: Duration| f64::from(ends) / observed.max(OBSERVED_MIN).as_secs_f64();
        let crash_rate = rate(earlier.deaths, padded_time_before).max(rate(outside.deaths, time_outside));
        let shutdown_rate = rate(earlier.goodbyes, time_before).max(rate(outside.goodbyes, time_outside));

        let mean = |rate: f64| PoissonMean(RATE_MARGIN * rate * cohort.running_time.as_secs_f64());
        Self { crashes: mean(crash_rate), shutdowns: mean(shutdown_rate) }
    }
}

impl PoissonMean {
    pub(super) fn is_unusual(self, observed: usize) -> bool {
        self.explained(observed, UNUSUAL_CHANCE) < observed
    }

    /// How many of the observed events are unexplained.
    pub(super) fn unexplained(self, observed: usize) -> usize {
        observed - self.explained(observed, UNEXPLAINED_CHANCE)
    }

    /// The highest number, up to `observed`, that is reached with more than this chance.
    fn explained(self, observed: usize, chance: f64) -> usize {
        // A logarithm, because the chance of no event underflows for a large mean.
        let mut log_chance_of_exactly = -self.0;
        let mut chance_of_more = 1.0;
        for events in 0..observed {
            chance_of_more -= log_chance_of_exactly.exp();
            if chance_of_more <= chance {
                return events;
            }
            log_chance_of_exactly += (self.0 / f64::from(count(events + 1))).ln();
        }
        observed
    }
}

/// The ends without a candidate in about the last hour.
pub(crate) fn earlier_ends(group: &ServiceGroup, now: SteadyTime) -> ChurnCounts {
    ends_without_candidate(group, now - KNOWN_PAST, now)
}

/// Whether more successors have ended than the service group has instances. A deploy ends each process only once.
pub(crate) fn is_recycled(group: &ServiceGroup) -> bool {
    let processes = group.instances.iter().flat_map(|instance| &instance.history.processes);
    let lives = processes.filter_map(|process| Some(process.began..process.ended_at()?));

    let Some(first_end) = lives.clone().map(|life| life.end).min() else { return false };
    lives.filter(|life| life.start >= first_end).count() > group.size()
}

/// How healthy processes behaved while they had the candidate of no rollout.
fn ends_without_candidate(group: &ServiceGroup, from: SteadyTime, now: SteadyTime) -> ChurnCounts {
    let observed = group
        .instances
        .iter()
        .filter(|instance| instance.was_healthy_when_last_heard() && !instance.history.is_node_unheard);

    let mut counts = ChurnCounts::default();
    for instance in observed {
        for (process, run) in instance.runs() {
            let held = process.attempts.values().filter(|attempt| attempt.is_held);
            let took_candidate = run.map(|run| run.began).or_else(|| held.map(|attempt| attempt.took).min());

            let until = took_candidate.or(process.ended_at()).unwrap_or(now);
            let time = until.since(process.began.max(from));
            counts.observed_ms += time.as_secs() * 1000 + u64::from(time.subsec_millis());

            match process.end.filter(|end| took_candidate.is_none() && end.at >= from) {
                Some(end) if end.kind == EndKind::Shutdown => counts.goodbyes += 1,
                // Silence shows late. A crash from before this time must not excuse those in the cohort.
                Some(_) if process.alive_until >= from => counts.deaths += 1,
                Some(_) | None => {}
            }
        }
    }
    counts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mean_explains_events_up_to_the_quantile_of_its_distribution() {
        for (mean, chance, quantile) in [
            (0.0, 0.001, 0),
            (0.01, 0.001, 1),
            (0.05, 0.05, 0),
            (0.05, 0.001, 2),
            (1.0, 0.001, 5),
            (10.0, 0.05, 15),
            (1000.0, 0.05, 1052),
        ] {
            assert_eq!(PoissonMean(mean).explained(5000, chance), quantile, "{mean}");
        }
    }
}
