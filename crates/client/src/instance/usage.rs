//! The keys of which an application does not have, or does not use, what the cluster has sent.

use parking_lot::RwLock;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct KeyUsage {
    /// Keys whose newest stable version waits for another key, which is refused.
    pub(super) held_back: BTreeSet<String>,
    /// Those of `held_back` that a flag provider has, if there is one.
    pub(super) provided: BTreeSet<String>,
    /// During a refusal: the revision of the stable configs that run.
    pub(super) held_back_since: Option<u64>,
    /// Keys of the running candidates that the application has never read.
    pub(super) unused: BTreeSet<String>,
    /// Keys that were read for the start, and have changed since.
    pub(super) needs_restart: BTreeSet<String>,
    /// Keys that were read for the start, and have no live binding.
    pub(super) at_start: BTreeSet<String>,
}

/// What flag providers have done. Evaluations cause no report, so this is read when one is sent.
#[derive(Debug, Default)]
pub(super) struct FlagUse {
    has_provider: AtomicBool,
    /// Each key with whether its flag was evaluated since [`Self::take_evaluated`].
    evaluated: RwLock<BTreeMap<String, AtomicBool>>,
}

impl FlagUse {
    #[cfg(feature = "open-feature")]
    pub(super) fn note_provider(&self) {
        self.has_provider.store(true, Ordering::Relaxed);
    }

    #[cfg(feature = "open-feature")]
    pub(super) fn note_evaluation(&self, key: &str, exists: bool) {
        /// Beyond so many keys, the evaluation of a flag that does not exist is not remembered.
        const EVALUATED_MAX: usize = 10_000;

        let evaluated = self.evaluated.read();
        if let Some(is_recent) = evaluated.get(key) {
            // Most evaluations only read, so threads do not contend for the flag's memory.
            if exists && !is_recent.load(Ordering::Relaxed) {
                is_recent.store(true, Ordering::Relaxed);
            }
        } else if exists || evaluated.len() < EVALUATED_MAX {
            drop(evaluated);
            let mut evaluated = self.evaluated.write();
            *evaluated.entry(key.to_owned()).or_default().get_mut() |= exists;
        }
    }

    /// The existing flags that were evaluated since the last call.
    pub(super) fn take_evaluated(&self) -> Vec<String> {
        let evaluated = self.evaluated.read();
        let recent = evaluated.iter().filter(|(_, is_recent)| is_recent.swap(false, Ordering::Relaxed));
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
