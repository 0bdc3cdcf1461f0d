//! Drops the counters of a report that cannot be true. The rest of the report counts: an instance whose reports were
//! refused would be lost, and abort its rollout.

use domain::{EventCounts, RunKind};
use rollout_rules::{CallCounts, InstanceVitals, MeasureCounters, RouteReport, WorkCounters};
use std::collections::BTreeMap;
use std::time::Duration;

/// More events or milliseconds than a process can count in years.
const COUNT_MAX: u64 = 100_000_000_000_000;
/// More events than one process can count in a second.
const EVENTS_PER_SECOND_MAX: u64 = 10_000_000;

/// `earlier` is from the previous report of the same process, which is `elapsed` old.
pub(super) fn drop_implausible(
    vitals: &mut InstanceVitals,
    earlier: Option<&InstanceVitals>,
    elapsed: Duration,
) {
    let earlier_measures = earlier.and_then(|earlier| earlier.measures.as_deref());
    if let Some(fault) =
        vitals.measures.as_deref().and_then(|measures| measures_fault(measures, earlier_measures))
    {
        vitals.measure_fault = Some(format!("measures: {fault}"));
        vitals.measures = None;
    }

    vitals.signals.retain(|name, counts| {
        let before = earlier.and_then(|earlier| earlier.signals.get(name)).copied();
        let Some(fault) = signal_fault(*counts, before, elapsed) else { return true };
        vitals.measure_fault.get_or_insert_with(|| format!("signals: {name} {fault}"));

        // It keeps its last reading. If it vanished, all its events would look new at its return.
        *counts = before.unwrap_or_default();
        before.is_some()
    });
    drop_implausible_routes(vitals, earlier, elapsed);
}

fn drop_implausible_routes(vitals: &mut InstanceVitals, earlier: Option<&InstanceVitals>, elapsed: Duration) {
    let Some(routes) = vitals.routes.as_deref_mut() else { return };

    // The counts of a variant begin again with each candidate.
    let earlier_items = earlier.iter().flat_map(|earlier| &earlier.routes).flat_map(|routes| &routes.items);
    let known: BTreeMap<_, _> = earlier_items
        .filter(|item| item.route.variant.is_none())
        .filter_map(|item| Some((&item.route, item.counts.as_ref()?)))
        .collect();
    routes.items.retain_mut(|item| {
        let before = known.get(&item.route).copied();
        let of_counts = || item.counts.as_ref().and_then(|counts| counts_fault(counts, before, elapsed));
        let is_too_large = has_too_many_results(item);
        let Some(fault) = is_too_large.then_some("are too large").or_else(of_counts) else { return true };
        // More people may read this text than the names of the routes.
        vitals.measure_fault.get_or_insert_with(|| format!("routes: the counts of a route {fault}"));

        // It keeps its last reading, like a signal. Otherwise the next report would have nothing to contradict.
        item.counts = before.cloned();
        before.is_some() && !is_too_large
    });
}

fn has_too_many_results(item: &RouteReport) -> bool {
    let most = |ms: u64| EVENTS_PER_SECOND_MAX.saturating_mul(ms / 1000 + 1).min(COUNT_MAX);
    item.past.counts_of(RunKind::Failure).total > most(item.past.elapsed_ms)
        || item.run.is_some_and(|run| run.results > most(run.began_ms))
}

fn counts_fault(
    counts: &CallCounts,
    earlier: Option<&CallCounts>,
    elapsed: Duration,
) -> Option<&'static str> {
    let earlier = earlier.unwrap_or(counts);
    if counts.total > COUNT_MAX {
        Some("are too large")
    } else if counts.durations.iter().fold(0, |sum, calls| calls.saturating_add(sum)) > counts.total {
        Some("have more durations than calls")
    } else if counts.runs_backwards_from(earlier) {
        Some("run backwards; they may start again only with a new boot_id")
    } else if counts.total - earlier.total > EVENTS_PER_SECOND_MAX.saturating_mul(elapsed.as_secs() + 1) {
        Some("grew faster than a process can count")
    } else {
        None
    }
}

fn measures_fault(measures: &MeasureCounters, earlier: Option<&MeasureCounters>) -> Option<&'static str> {
    if measures.uptime_ms > COUNT_MAX || measures.cpu_ms > Some(COUNT_MAX) {
        return Some("uptime_ms or cpu_ms is too large");
    }
    measures.work.as_ref().and_then(work_fault).or_else(|| measures.fault_after(earlier?))
}

fn work_fault(work: &WorkCounters) -> Option<&'static str> {
    // A response that is cut off counts as failed, and also under the status with which it started.
    let by_status = work.durations.into_iter().chain([work.client_errors, work.throttled]);
    if work.started.max(work.oldest_open_ms) > COUNT_MAX {
        Some("started or oldest_open_ms is too large")
    } else if work.finished > work.started {
        Some("more work has finished than started")
    } else if by_status.fold(0, u64::saturating_add).max(work.failed) > work.finished {
        Some("there are more outcomes than finished work")
    } else {
        None
    }
}

fn signal_fault(counts: EventCounts, earlier: Option<EventCounts>, elapsed: Duration) -> Option<String> {
    let earlier = earlier.unwrap_or(counts);
    if counts.bad > counts.total {
        Some("has more bad events than its total".to_owned())
    } else if counts.total > COUNT_MAX {
        Some(format!("must have a total of at most {COUNT_MAX}"))
    } else if counts.total < earlier.total || counts.bad < earlier.bad {
        Some("runs backwards; it may start again only with a new boot_id".to_owned())
    } else if counts.total - earlier.total > EVENTS_PER_SECOND_MAX.saturating_mul(elapsed.as_secs() + 1) {
        Some(format!("grew by more than {EVENTS_PER_SECOND_MAX} events a second"))
    } else {
        None
    }
}
