//! Protected environments in the simulation: the clients' shared state, and the checks of the driver. The rules are in
//! [`ReviewModel`].

mod client;
mod drill;
mod stories;
mod users;

pub use stories::play_reviews;
pub use users::with_users;

use crate::audit::ChainCopy;
use crate::nemesis::SKEW_MS;
use crate::node::Machine;
use crate::platform::BEGIN_MS;
use crate::trace::Trace;
use proof::{ReviewCase, ReviewModel};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// State that these clients share with the driver.
pub struct ReviewStage {
    pub model: RefCell<ReviewModel>,
    /// The number of audit entries that the model has judged.
    judged: Cell<usize>,
    /// The secret of the project's API key, once the project is prepared.
    secret: RefCell<Option<String>>,
    /// Whether the faults have ended.
    pub is_healed: Cell<bool>,
    /// The number of changes that the clients have made up.
    serial: Cell<u64>,
    /// Requests that may still be open, the oldest first.
    leftovers: RefCell<VecDeque<u64>>,
    /// The scheduled request that was approved after the faults.
    last_request: Cell<Option<u64>>,
    /// The acknowledged applies: request and revision.
    acknowledged: RefCell<Vec<(u64, u64)>>,
    reads: RefCell<Vec<EffectiveRead>>,
}

/// The digests of the documents of an environment, by key.
struct EffectiveRead {
    environment: &'static str,
    revision: u64,
    digests: BTreeMap<String, String>,
}

impl Default for ReviewStage {
    fn default() -> Self {
        Self {
            model: RefCell::new(ReviewModel::new(BEGIN_MS - SKEW_MS)),
            judged: Cell::default(),
            secret: RefCell::default(),
            is_healed: Cell::default(),
            serial: Cell::default(),
            leftovers: RefCell::default(),
            last_request: Cell::default(),
            acknowledged: RefCell::default(),
            reads: RefCell::default(),
        }
    }
}

impl ReviewStage {
    pub fn is_prepared(&self) -> bool {
        self.secret.borrow().is_some()
    }

    /// Judges the entries that are new in the copy.
    pub fn judge(&self, audit: &ChainCopy, trace: &mut Trace) {
        for entry in &audit.entries()[self.judged.replace(audit.entries().len())..] {
            if let Err(why) = self.model.borrow_mut().judge(&entry.record) {
                trace.violation(format_args!("protection: {why}"));
            }
        }
    }

    /// The approved requests that are due by the leader's clock at the virtual time `at_ms`; `None` without a leader.
    pub fn overdue(&self, machines: &[Arc<Machine>], at_ms: u64) -> Option<Vec<u64>> {
        let leader =
            machines.iter().find(|machine| machine.node().is_some_and(|node| node.stats().leads()))?;
        let now = BEGIN_MS + at_ms.cast_signed() + leader.clock.wrong_by_ms.load(Ordering::Relaxed);
        Some(self.model.borrow().overdue(now))
    }

    /// Compares what the clients saw with the whole audit chain.
    pub fn finish(&self, audit: &ChainCopy, trace: &mut Trace) {
        self.judge(audit, trace);
        let mut model = self.model.borrow_mut();
        for EffectiveRead { environment, revision, digests } in self.reads.take() {
            if let Err(why) = model.check_read(environment, revision, &digests) {
                trace.violation(format_args!("protection: {why}"));
            }
        }
        for (number, revision) in self.acknowledged.take() {
            let applied = model.applied(number);
            if applied != Some(revision) {
                trace.violation(format_args!(
                    "protection: a response says that revision {revision} applied request {number}, but the \
                     audit chain has {applied:?}"
                ));
            }
        }
        if self.last_request.get().and_then(|number| model.applied(number)).is_some() {
            model.count(ReviewCase::AppliedAfterHealing);
        }
    }
}
