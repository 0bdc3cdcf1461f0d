//! Counts the good and bad events and the work of an application, for its reports.

use super::faults::ClientFaults;
use super::flag_use::FlagUse;
use super::lock::locked;
use super::options::{InstanceOptions, is_label_name};
use super::routes::RouteCounter;
use super::work::{WorkOutcome, WorkTally};
use guardian_api::{BUILT_IN_SIGNALS, SignalCountsBody, WorkBody};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The number of signals that a report may have, beside the built-in ones.
const SIGNALS_MAX: usize = 8;
pub(super) const SLOW_SIGNAL: &str = "http_slow";
const LOGS_SIGNAL: &str = "logs";

/// The signals of an instance. A rollout aborts if its candidate raises the share of bad events. Clones share their
/// counts, and work on any thread.
#[derive(Clone, Debug)]
pub struct InstanceSignals(Arc<SignalCounters>);

#[derive(Debug)]
struct SignalCounters {
    slots: [OnceLock<SignalCounter>; SIGNALS_MAX],
    built_in: [SignalCounter; BUILT_IN_SIGNALS.len()],
    /// Present once the client is attached to the application's logging.
    logged_errors: OnceLock<Arc<AtomicU64>>,
    work: Mutex<WorkTally>,
    routes: RouteCounter,
    flag_use: FlagUse,
    faults: ClientFaults,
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

/// The counters at one moment.
pub(super) struct SignalsAndWork {
    pub(super) signals: BTreeMap<String, SignalCountsBody>,
    pub(super) work: Option<WorkBody>,
    logged_errors: Option<u64>,
}

/// A request or a job, which counts as abandoned if this is dropped without an end. A panic is a failure.
#[derive(Debug)]
pub(super) struct WorkTimer {
    signals: InstanceSignals,
    /// `None` for a probe, of which only a failure counts.
    number: Option<u64>,
    /// The signal that counts a failure. The owner counts a success, because a response may still be cut off.
    signal: &'static str,
    has_ended: bool,
}

impl InstanceSignals {
    pub(super) fn new(options: InstanceOptions) -> Self {
        let slots = [const { OnceLock::new() }; SIGNALS_MAX];
        let built_in = BUILT_IN_SIGNALS.map(SignalCounter::new);
        Self(Arc::new(SignalCounters {
            slots,
            built_in,
            logged_errors: OnceLock::new(),
            work: Mutex::default(),
            routes: RouteCounter::new(),
            flag_use: FlagUse::default(),
            faults: ClientFaults::new(options.clone()),
            options,
            has_warned: AtomicBool::new(false),
        }))
    }

    /// Counts one event, such as a response. After the first event of a name, it neither locks nor allocates.
    ///
    /// A name has the form of a label's name, such as `http`. Invalid names, and those after the eighth, are ignored
    /// with one notice. So is `logs` while the client counts logged errors.
    pub fn observe(&self, name: &str, ok: bool) {
        self.observe_many(name, ok, 1);
    }

    pub(super) fn observe_many(&self, name: &str, ok: bool, events: u64) {
        if name == LOGS_SIGNAL && self.logged_errors().get().is_some() {
            self.warn_once(name, "the client counts logged errors under this name");
        } else if let Some(counter) = self.counter(name) {
            let count = if ok { &counter.good } else { &counter.bad };
            count.fetch_add(events, Ordering::Relaxed);
        } else {
            self.warn_once(
                name,
                format_args!("an instance has at most {SIGNALS_MAX} signals, named like labels"),
            );
        }
    }

    fn warn_once(&self, name: &str, reason: impl Display) {
        if !self.0.has_warned.swap(true, Ordering::Relaxed) {
            self.0.options.notify(&format!("the signal {name:?} is ignored: {reason}"));
        }
    }

    #[cfg(feature = "flags")]
    pub(super) fn notify(&self, text: &str) {
        self.0.options.notify(text);
    }

    pub(super) fn logged_errors(&self) -> &OnceLock<Arc<AtomicU64>> {
        &self.0.logged_errors
    }

    pub(super) fn work(&self) -> MutexGuard<'_, WorkTally> {
        locked(&self.0.work)
    }

    pub(super) fn routes(&self) -> &RouteCounter {
        &self.0.routes
    }

    pub(super) fn flag_use(&self) -> &FlagUse {
        &self.0.flag_use
    }

    pub(super) fn faults(&self) -> &ClientFaults {
        &self.0.faults
    }

    pub(super) fn read(&self) -> SignalsAndWork {
        let slow = self.work().take_slow();
        for _ in 0..slow {
            self.observe(SLOW_SIGNAL, false);
        }

        let logged_errors = self.logged_errors().get().map(|errors| errors.load(Ordering::Relaxed));
        let work = self.work();
        SignalsAndWork { signals: self.counts(), work: work.counts(), logged_errors }
    }

    fn counts(&self) -> BTreeMap<String, SignalCountsBody> {
        let counters = self.0.slots.iter().filter_map(OnceLock::get).chain(&self.0.built_in);
        let counts = counters.map(|counter| {
            let (good, bad) = (counter.good.load(Ordering::Relaxed), counter.bad.load(Ordering::Relaxed));
            #[cfg(feature = "flags")]
            let (good, bad) =
                if counter.name == "flags" { self.0.flag_use.added_to(good, bad) } else { (good, bad) };
            (counter.name.clone(), SignalCountsBody::new(good + bad, bad))
        });
        counts.filter(|(_, counts)| counts.total > 0).collect()
    }

    fn counter(&self, name: &str) -> Option<&SignalCounter> {
        if let Some(counter) = self.0.built_in.iter().find(|counter| counter.name == name) {
            return Some(counter);
        }
        let new = || SignalCounter::new(name);
        let usable = self.0.slots.iter().take_while(|slot| slot.get().is_some() || is_label_name(name));
        usable.map(|slot| slot.get_or_init(new)).find(|counter| counter.name == name)
    }
}

impl SignalCounter {
    fn new(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }
}

impl SignalsAndWork {
    /// Grows whenever a counter does.
    pub(super) fn events(&self) -> u64 {
        let signals: u64 = self.signals.values().map(|counts| counts.total).sum();
        let work = self.work.as_ref().map_or(0, |work| work.started + work.finished + work.failed);
        signals + work + self.logged_errors.unwrap_or(0)
    }

    /// Adds the signal `logs`, if it is counted and a report has room for it. Each second is a good event, so that an
    /// idle process has some too.
    pub(super) fn add_logs(&mut self, uptime: Duration) {
        let Some(bad) = self.logged_errors else { return };
        let is_other = |name: &&String| *name != LOGS_SIGNAL && !BUILT_IN_SIGNALS.contains(&name.as_str());
        if self.signals.keys().filter(is_other).count() < SIGNALS_MAX {
            let good = self.work.as_ref().map_or(0, |work| work.finished) + uptime.as_secs();
            self.signals.insert(LOGS_SIGNAL.to_owned(), SignalCountsBody::new(good + bad, bad));
        }
    }
}

impl WorkTimer {
    pub(super) fn begin(
        signals: &InstanceSignals,
        signal: &'static str,
        slow_after: Option<Duration>,
    ) -> Self {
        signals.faults().note_work();
        let number = Some(signals.work().begin(slow_after));
        Self { signals: signals.clone(), number, signal, has_ended: false }
    }

    pub(super) fn of_probe(signals: &InstanceSignals, signal: &'static str) -> Self {
        Self { signals: signals.clone(), number: None, signal, has_ended: false }
    }

    /// Returns the duration that the work has counted; `None` for a probe.
    pub(super) fn end(mut self, outcome: WorkOutcome) -> Option<Duration> {
        self.count(outcome)
    }

    /// Only the first call counts.
    fn count(&mut self, outcome: WorkOutcome) -> Option<Duration> {
        if std::mem::replace(&mut self.has_ended, true) {
            return None;
        }
        let outcome = if std::thread::panicking() { WorkOutcome::Failed } else { outcome };
        if outcome == WorkOutcome::Failed {
            self.signals.observe(self.signal, false);
        }

        let duration = self.signals.work().end(self.number?, outcome)?;
        if let Some(is_in_time) = duration.is_in_time {
            self.signals.observe(SLOW_SIGNAL, is_in_time);
        }
        Some(duration.took)
    }
}

impl Drop for WorkTimer {
    fn drop(&mut self) {
        self.count(WorkOutcome::Abandoned);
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
