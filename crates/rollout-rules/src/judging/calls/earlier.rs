//! The rates of signals from before the change. Waves replicate them, because a later leader can no longer measure them.

use super::evidence::{is_noisy, rate_of, weight_cap};
use crate::observations::LOGS_SIGNAL;
use crate::survey::{ClassifiedInstance, ServiceGroup};
use crate::thresholds::calls::{COUNTERS_OUTDATED_AFTER, OUTLIER_INSTANCES_MIN, RELIABLE_EVENTS};
use domain::{EventCounts, LabelName, Measure, SignalCounts};
use std::collections::BTreeMap;

/// Maximum number of signals of one service group.
pub(super) const SIGNALS_MAX: usize = 16;

/// Fills in the earlier rates of a service group from its stable instances, where they are missing or rest on few events.
pub(crate) fn add_earlier_rates(earlier: &mut SignalCounts, group: &ServiceGroup) {
    let mut samples: BTreeMap<LabelName, Vec<_>> = BTreeMap::new();
    for instance in group.representatives().filter(|instance| shows_stable_rate(instance)) {
        for (name, counts) in recent_events(instance) {
            samples.entry(name).or_default().push(counts);
        }
    }

    for (name, instances) in samples {
        let sum = weighted(instances, group.has_several_services);
        let is_better = match earlier.get(&name) {
            Some(known) => known.total < sum.total.min(RELIABLE_EVENTS),
            None => earlier.len() < SIGNALS_MAX,
        };
        if is_better {
            earlier.insert(name, sum);
        }
    }
}

/// The signals in which the instance had more errors than its service group.
pub(crate) fn own_earlier_rates(instance: &ClassifiedInstance, of_group: &SignalCounts) -> SignalCounts {
    let mut own = recent_events(instance);
    own.retain(|name, counts| is_noisy(*counts, of_group.get(name).copied().map_or(0.0, rate_of)));
    own
}

/// One noisy instance must not raise the limit of all, so the worst counts with the rate of the second worst.
fn weighted(mut instances: Vec<EventCounts>, has_several_services: bool) -> EventCounts {
    instances.retain(|counts| counts.total > 0);
    instances.sort_by(|left, right| rate_of(*right).total_cmp(&rate_of(*left)));
    let may_have_outlier = instances.len() >= OUTLIER_INSTANCES_MIN && !has_several_services;
    let rate_cap = if may_have_outlier { rate_of(instances[1]) } else { 1.0 };

    let cap = weight_cap(instances.iter().map(|counts| counts.total));
    let bad = instances.iter().map(|counts| counts.total.min(cap) as f64 * rate_of(*counts).min(rate_cap));
    EventCounts {
        total: instances.iter().fold(0, |sum, counts| counts.total.min(cap).saturating_add(sum)),
        bad: bad.sum::<f64>().round() as u64,
    }
}

fn shows_stable_rate(instance: &ClassifiedInstance) -> bool {
    let has_ended_with_a_candidate = instance.is_gone && !instance.report().changes.is_empty();
    !instance.is_in_cohort()
        && instance.attempt.is_none()
        && instance.silent_for() < COUNTERS_OUTDATED_AFTER
        && !has_ended_with_a_candidate
}

/// The events of the last minutes.
fn recent_events(instance: &ClassifiedInstance) -> SignalCounts {
    let counters = &instance.report().vitals.signals;
    let mut events = match &instance.history.earlier_counters {
        Some(earlier) => events_between(earlier, counters),
        None => counters.clone(),
    };

    // Counters end with their process. The history of work also covers the earlier processes of a recycled worker, but
    // it has only the sum of the signals of errors.
    let Some(work) = instance
        .history
        .work
        .as_ref()
        .filter(|_| instance.history.processes.len() > 1)
        .and_then(|work| work.recent())
    else {
        return events;
    };
    let is_of_errors =
        |name: &LabelName| Measure::of_signal(name) == Measure::Errors && name.as_str() != LOGS_SIGNAL;
    let is_alone = events.keys().filter(|name| is_of_errors(name)).count() == 1;
    for (name, counts) in &mut events {
        let longer = if name.as_str() == LOGS_SIGNAL {
            Some(work.logs)
        } else {
            (is_alone && is_of_errors(name)).then_some(work.signals)
        };
        *counts = longer.filter(|longer| longer.total > counts.total).unwrap_or(*counts);
    }
    events
}

/// The events between two readings of the counters of one process.
pub(super) fn events_between(earlier: &SignalCounts, later: &SignalCounts) -> SignalCounts {
    let mut events = later.clone();
    for (name, counts) in &mut events {
        let before = earlier.get(name).copied().unwrap_or_default();
        counts.total = counts.total.saturating_sub(before.total);
        counts.bad = counts.bad.saturating_sub(before.bad).min(counts.total);
    }
    events
}
