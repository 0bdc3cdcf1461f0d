//! The error rates from before the change. Waves replicate them, because a later leader can no longer measure them.

use super::counting::{SIGNALS_MAX, events_between};
use super::rates::{EventSum, InstanceEvents, error_rate};
use crate::survey::{ClassifiedInstance, ServiceGroup};
use crate::thresholds::signals::{
    COUNTERS_OUTDATED_AFTER, NOISY_BAD_EVENTS_MIN, NOISY_FACTOR, NOISY_MARGIN, RELIABLE_EVENTS,
};
use domain::{EventCounts, LabelName, SignalCounts};
use std::collections::BTreeMap;

/// Fills in the earlier rates of a service group from its stable instances, where they are missing or rest on few events.
pub(crate) fn add_earlier_rates(earlier: &mut SignalCounts, group: &ServiceGroup) {
    let mut samples: BTreeMap<LabelName, Vec<_>> = BTreeMap::new();
    for instance in group.representatives().filter(|instance| shows_stable_rate(instance)) {
        for (name, counts) in recent_events(instance) {
            samples.entry(name).or_default().push(InstanceEvents::of(counts));
        }
    }

    for (name, instances) in samples {
        let sum = EventSum::weighted(instances.into_iter(), group.has_several_services);
        let is_better = match earlier.get(&name) {
            Some(known) => (known.total as f64) < sum.total.min(RELIABLE_EVENTS),
            None => earlier.len() < SIGNALS_MAX,
        };
        if is_better {
            earlier.insert(name, EventCounts { total: sum.total as u64, bad: sum.bad.round() as u64 });
        }
    }
}

/// Rule `noisy_instance`: an instance that had more errors than its service group before its admission is compared with
/// its own earlier rate. Returns the signals in which that is so.
pub(crate) fn own_earlier_rates(instance: &ClassifiedInstance, of_group: &SignalCounts) -> SignalCounts {
    let mut own = recent_events(instance);
    own.retain(|name, counts| {
        let group_rate = of_group.get(name).copied().map_or(0.0, error_rate);
        counts.bad >= NOISY_BAD_EVENTS_MIN && error_rate(*counts) > NOISY_FACTOR * group_rate + NOISY_MARGIN
    });
    own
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
    match &instance.history.earlier_counters {
        Some(earlier) => events_between(earlier, counters),
        None => counters.clone(),
    }
}
