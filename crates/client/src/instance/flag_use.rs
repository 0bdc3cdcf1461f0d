//! Counts the evaluations of flags, and remembers their keys. An evaluation that succeeds takes no lock.

use super::usage::KeyUsage;
use parking_lot::RwLock;
use std::collections::BTreeMap;
#[cfg(feature = "flags")]
use std::collections::BTreeSet;
use std::sync::Arc;
#[cfg(feature = "flags")]
use std::sync::atomic::AtomicU64;
use std::sync::atomic::{AtomicBool, Ordering};
#[cfg(feature = "flags")]
use thread_local::ThreadLocal;

/// Beyond so many keys, a flag that does not exist is not remembered, and a failure is not logged.
#[cfg(feature = "flags")]
const REMEMBERED_MAX: usize = 10_000;

/// What the evaluations of flags have done. They cause no report, so this is read when one is sent.
#[derive(Debug, Default)]
pub(super) struct FlagUse {
    has_provider: AtomicBool,
    evaluated: RwLock<BTreeMap<String, EvaluationMark>>,
    /// A thread that ends leaves its counts to a later one.
    #[cfg(feature = "flags")]
    counts: ThreadLocal<EvaluationCounts>,
    /// The kinds of failures that were logged for each key.
    #[cfg(feature = "flags")]
    failures: RwLock<BTreeMap<String, BTreeSet<u8>>>,
}

/// Whether a flag was evaluated since [`FlagUse::take_evaluated`]. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct EvaluationMark(Arc<AtomicBool>);

/// The good and the bad evaluations of one thread, in cache lines of their own.
#[cfg(feature = "flags")]
#[derive(Debug, Default)]
#[repr(align(128))]
struct EvaluationCounts {
    good: AtomicU64,
    bad: AtomicU64,
}

#[cfg(feature = "flags")]
impl EvaluationMark {
    #[inline]
    pub(super) fn set(&self) {
        // Most evaluations only read, so threads do not contend for the flag's memory.
        if !self.0.load(Ordering::Relaxed) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
}

/// What evaluations record.
#[cfg(feature = "flags")]
impl FlagUse {
    /// Returns whether it is the first one.
    pub(super) fn note_provider(&self) -> bool {
        !self.has_provider.load(Ordering::Relaxed) && !self.has_provider.swap(true, Ordering::Relaxed)
    }

    /// The mark of a flag that exists.
    pub(super) fn mark_of(&self, key: &str) -> EvaluationMark {
        self.evaluated.write().entry(key.to_owned()).or_default().clone()
    }

    /// A candidate that adds this flag later is not unused.
    pub(super) fn note_missing(&self, key: &str) {
        let evaluated = self.evaluated.read();
        if !evaluated.contains_key(key) && evaluated.len() < REMEMBERED_MAX {
            drop(evaluated);
            self.mark_of(key);
        }
    }

    /// Returns `true` once for a key and a kind of failure.
    pub(super) fn is_new_failure(&self, key: &str, kind: u8) -> bool {
        let failures = self.failures.read();
        if failures.get(key).map_or(failures.len() >= REMEMBERED_MAX, |kinds| kinds.contains(&kind)) {
            return false;
        }
        drop(failures);
        self.failures.write().entry(key.to_owned()).or_default().insert(kind)
    }

    #[inline]
    pub(super) fn count(&self, ok: bool) {
        let counts = self.counts.get_or_default();
        let count = if ok { &counts.good } else { &counts.bad };
        // Only this thread writes it, so it needs no atomic addition.
        count.store(count.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
    }

    /// These counts with the good and the bad evaluations so far.
    pub(super) fn added_to(&self, good: u64, bad: u64) -> (u64, u64) {
        self.counts.iter().fold((good, bad), |(good, bad), counts| {
            (good + counts.good.load(Ordering::Relaxed), bad + counts.bad.load(Ordering::Relaxed))
        })
    }
}

/// What reports read.
impl FlagUse {
    /// The existing flags that were evaluated since the last call.
    pub(super) fn take_evaluated(&self) -> Vec<String> {
        let evaluated = self.evaluated.read();
        let recent = evaluated.iter().filter(|(_, mark)| mark.0.swap(false, Ordering::Relaxed));
        recent.map(|(key, _)| key.clone()).collect()
    }

    /// The usage without the keys that providers have or use.
    pub(super) fn amended(&self, usage: &KeyUsage) -> KeyUsage {
        let mut usage = usage.clone();
        if self.has_provider.load(Ordering::Relaxed) {
            usage.held_back.retain(|key| !usage.provided.contains(key));
            let evaluated = self.evaluated.read();
            usage.unused.retain(|key| !evaluated.contains_key(key));
            usage.at_start.retain(|key| !evaluated.contains_key(key));
        }
        usage
    }
}
