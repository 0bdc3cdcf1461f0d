//! The counters of signals in the reports of one process: which ones are believable, and what they said recently.

use super::report::InstanceReport;
use super::time::{Micros, SECOND};
use domain::{EventCounts, SignalCounts};

/// More events than one process can count in a second.
const EVENTS_PER_SECOND_MAX: u64 = 10_000_000;
/// The recent events of a process are those of one to two such periods.
const PERIOD: Micros = 120 * SECOND;

/// Why a report cannot follow the one before, which is `elapsed` old; `None` if it can.
pub(super) fn counter_fault(old: &InstanceReport, new: &InstanceReport, elapsed: Micros) -> Option<String> {
    if old.boot_id != new.boot_id {
        return None;
    }
    let most = EVENTS_PER_SECOND_MAX.saturating_mul((elapsed / SECOND).unsigned_abs() + 1);
    new.vitals.signals.iter().find_map(|(name, new)| {
        let old = old.vitals.signals.get(name)?;
        let fault = if new.total < old.total || new.bad < old.bad {
            "run backwards; they may start again only with a new boot_id".to_owned()
        } else if new.total - old.total > most {
            format!("grew by more than {EVENTS_PER_SECOND_MAX} events a second")
        } else {
            return None;
        };
        Some(format!("signals: the counters of {name} {fault}"))
    })
}

/// The events that were counted between two readings.
pub(crate) fn counted_since(old: &SignalCounts, new: &SignalCounts) -> SignalCounts {
    let mut counted = new.clone();
    for (name, counts) in &mut counted {
        let old = old.get(name).copied().unwrap_or_default();
        let total = counts.total.saturating_sub(old.total);
        *counts = EventCounts { total, bad: counts.bad.saturating_sub(old.bad).min(total) };
    }
    counted
}

/// Earlier readings of the counters of one process. Each node keeps its own.
#[derive(Clone, Debug, Default)]
pub(crate) struct CounterMarks {
    older: SignalCounts,
    newer: SignalCounts,
    turned: Option<Micros>,
    /// The candidate that it gave up last, with the time and the counters of that moment.
    dropped: Option<(u64, Micros, SignalCounts)>,
}

impl CounterMarks {
    pub(super) fn follow(&mut self, old: &InstanceReport, new: &InstanceReport, at: Micros) {
        if old.boot_id != new.boot_id {
            *self = Self::default();
            return;
        }
        if at - *self.turned.get_or_insert(at) >= PERIOD {
            self.older = std::mem::replace(&mut self.newer, old.vitals.signals.clone());
            self.turned = Some(at);
            self.dropped.take_if(|(_, since, _)| at - *since > 2 * PERIOD);
        }
        if let Some(number) = old.changes.keys().find(|number| !new.changes.contains_key(number)) {
            self.dropped = Some((*number, at, new.vitals.signals.clone()));
        }
    }

    /// The events of the last minutes. Those under an aborted candidate would excuse its retry, so they are left out.
    pub(crate) fn recent(&self, report: &InstanceReport, was_aborted: impl Fn(u64) -> bool) -> SignalCounts {
        let dropped = self.dropped.as_ref().filter(|(number, ..)| was_aborted(*number));
        counted_since(dropped.map_or(&self.older, |(.., counts)| counts), &report.vitals.signals)
    }
}
