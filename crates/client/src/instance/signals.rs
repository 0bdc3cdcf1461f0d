//! Counts the good and bad events of an application, for its reports.

use super::options::{InstanceOptions, is_label_name};
use guardian_api::SignalCountsBody;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

/// The number of signals that a report may have.
const SIGNALS_MAX: usize = 8;

/// The signals of an instance. A rollout aborts if its candidate raises the share of bad events. Clones share their
/// counts, and work on any thread.
#[derive(Clone, Debug)]
pub struct InstanceSignals(Arc<SignalCounters>);

#[derive(Debug)]
struct SignalCounters {
    slots: [OnceLock<SignalCounter>; SIGNALS_MAX],
    options: InstanceOptions,
    has_warned: AtomicBool,
}

/// The total is not stored, so that no report can see more bad events than events.
#[derive(Debug, Default)]
struct SignalCounter {
    name: String,
    good: AtomicU64,
    bad: AtomicU64,
}

impl InstanceSignals {
    pub(super) fn new(options: InstanceOptions) -> Self {
        let slots = [const { OnceLock::new() }; SIGNALS_MAX];
        Self(Arc::new(SignalCounters { slots, options, has_warned: AtomicBool::new(false) }))
    }

    /// Counts one event, such as a response. After the first event of a name, it neither locks nor allocates.
    ///
    /// A name has the form of a label's name, such as `http`. Invalid names, and those after the eighth, are ignored
    /// with one notice.
    pub fn observe(&self, name: &str, ok: bool) {
        if let Some(counter) = self.counter(name) {
            let count = if ok { &counter.good } else { &counter.bad };
            count.fetch_add(1, Ordering::Relaxed);
        } else if !self.0.has_warned.swap(true, Ordering::Relaxed) {
            self.0.options.notify(&format!(
                "the signal {name:?} is ignored: an instance has at most {SIGNALS_MAX} signals, named like labels"
            ));
        }
    }

    pub(super) fn counts(&self) -> BTreeMap<String, SignalCountsBody> {
        let counts = self.0.slots.iter().filter_map(OnceLock::get).map(|counter| {
            let bad = counter.bad.load(Ordering::Relaxed);
            (counter.name.clone(), SignalCountsBody::new(counter.good.load(Ordering::Relaxed) + bad, bad))
        });
        counts.collect()
    }

    fn counter(&self, name: &str) -> Option<&SignalCounter> {
        let new = || SignalCounter { name: name.to_owned(), ..SignalCounter::default() };
        let usable = self.0.slots.iter().take_while(|slot| slot.get().is_some() || is_label_name(name));
        usable.map(|slot| slot.get_or_init(new)).find(|counter| counter.name == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_count_together_and_no_name_can_spoil_the_report() {
        let notices = Arc::new(AtomicU64::new(0));
        let counted = notices.clone();
        let signals = InstanceSignals::new(InstanceOptions::new("web").on_notice(move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
        }));
        signals.observe("GET /", true);
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| (0..1000).for_each(|at| signals.observe(&format!("s{}", at % 10), at >= 100)));
            }
        });
        let expected = (0..8).map(|at| (format!("s{at}"), SignalCountsBody::new(400, 40)));
        assert_eq!(signals.counts(), expected.collect());
        assert_eq!(notices.load(Ordering::Relaxed), 1);
    }
}
