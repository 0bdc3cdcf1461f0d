//! What the signals of one process said recently.

use domain::SignalCounts;
use rollout_rules::{InstanceReport, SteadyTime};
use std::sync::Arc;
use std::time::Duration;

/// The recent events of a process are those of one to two such periods.
const PERIOD: Duration = Duration::from_mins(2);

/// Earlier readings of the counters of one process. Each node keeps its own.
#[derive(Clone, Debug, Default)]
pub(super) struct CounterMarks {
    older: Arc<SignalCounts>,
    newer: Arc<SignalCounts>,
    turned: Option<SteadyTime>,
    /// The candidate that it gave up last, with the time and the counters of that moment.
    dropped: Option<(u64, SteadyTime, Arc<SignalCounts>)>,
}

impl CounterMarks {
    pub(super) fn follow(&mut self, old: &InstanceReport, new: &InstanceReport, at: SteadyTime) {
        if old.boot_id != new.boot_id {
            *self = Self::default();
            return;
        }

        if at.since(*self.turned.get_or_insert(at)) >= PERIOD {
            self.older = std::mem::replace(&mut self.newer, old.vitals.signals.clone().into());
            self.turned = Some(at);
            self.dropped.take_if(|(_, since, _)| at.since(*since) > 2 * PERIOD);
        }
        if let Some(number) = old.changes.keys().find(|number| !new.changes.contains_key(number)) {
            self.dropped = Some((*number, at, new.vitals.signals.clone().into()));
        }
    }

    /// The reading from which its recent events count. Those under an aborted candidate would excuse its retry, so they
    /// are left out.
    pub(super) fn earlier_counters(&self, was_aborted: impl Fn(u64) -> bool) -> Arc<SignalCounts> {
        let dropped = self.dropped.as_ref().filter(|(number, ..)| was_aborted(*number));
        dropped.map_or(&self.older, |(.., counts)| counts).clone()
    }
}
