//! When the running configs have changed, which candidates they have, and which flags are watched.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How long a flag is watched after its document has changed.
const WATCH_MS: u64 = 15 * 60_000;
/// How long after a change the end of a run is put down to it.
const REPAIR_MS: u64 = 60_000;
/// With fewer results, nothing shows that the application has worked before a candidate.
const EARLIER_RESULTS_MIN: u64 = 5;

/// How the configs that an application gets differ from those that it had.
#[derive(Debug, Default)]
pub(crate) struct RunningChange {
    pub(crate) has_other_documents: bool,
    /// The flags among the documents that differ.
    pub(crate) flags: Vec<String>,
    /// All candidates that it has now, with the keys of their flags.
    pub(crate) candidates: BTreeMap<u64, Vec<String>>,
    /// The earlier candidates that have become stable.
    pub(crate) promoted: BTreeSet<u64>,
}

/// All requests and jobs so far, also those of earlier processes with the same id.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub(super) struct ResultTotals {
    pub(super) results: u64,
    pub(super) failures: u64,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct RecentChanges {
    pub(super) changed_at: Option<u64>,
    /// When the document of each flag has changed.
    flags: BTreeMap<String, u64>,
    candidates: BTreeMap<u64, RunningCandidate>,
    /// Whether the watched flags may differ from those that [`Self::take_watched`] has last returned.
    #[serde(skip)]
    has_other_flags: bool,
}

#[derive(Debug, Deserialize, Serialize)]
struct RunningCandidate {
    taken_at: u64,
    flags: Vec<String>,
    before: ResultTotals,
}

impl RecentChanges {
    /// If the change discards candidates, returns when the first of them was taken.
    pub(super) fn take(&mut self, change: RunningChange, before: ResultTotals, now: u64) -> Option<u64> {
        self.has_other_flags = true;
        let ended = self.candidates.extract_if(.., |id, _| !change.candidates.contains_key(id));
        let discarded = ended.filter(|(id, _)| !change.promoted.contains(id));
        let discarded_since = discarded.map(|(_, candidate)| candidate.taken_at).min();
        if change.has_other_documents || discarded_since.is_some() {
            self.changed_at = Some(now);
        }
        self.flags.extend(change.flags.into_iter().map(|key| (key, now)));

        // The first configs of a process differ from none, but a candidate that its predecessor lacked is a change.
        for (id, flags) in change.candidates {
            self.candidates.entry(id).or_insert_with(|| {
                self.changed_at = Some(now);
                self.flags.extend(flags.iter().map(|key| (key.clone(), now)));
                RunningCandidate { taken_at: now, flags, before }
            });
        }
        discarded_since
    }

    pub(super) fn is_recent(&self, now: u64) -> bool {
        self.changed_at.is_some_and(|at| now.saturating_sub(at) <= REPAIR_MS)
    }

    pub(super) fn is_watched(&self, key: &str, now: u64) -> bool {
        self.flags.get(key).is_some_and(|at| now.saturating_sub(*at) < WATCH_MS)
            || self.candidates.values().any(|candidate| candidate.flags.iter().any(|flag| flag == key))
    }

    /// The flags that may be watched. A flag stays among them until [`Self::forget_old_flags`] is called.
    pub(super) fn watched(&self) -> BTreeSet<String> {
        let of_candidates = self.candidates.values().flat_map(|candidate| &candidate.flags);
        self.flags.keys().chain(of_candidates).cloned().collect()
    }

    /// As [`Self::watched`]; `None` if nothing has changed since the last call.
    pub(super) fn take_watched(&mut self) -> Option<BTreeSet<String>> {
        std::mem::take(&mut self.has_other_flags).then(|| self.watched())
    }

    pub(super) fn forget_old_flags(&mut self, now: u64) {
        self.has_other_flags |= !self.flags.is_empty();
        self.flags.retain(|_, at| now.saturating_sub(*at) < WATCH_MS);
    }

    /// The newest candidate, if most work had succeeded before it, with the share that had failed.
    #[expect(clippy::cast_precision_loss, reason = "shares are estimates")]
    pub(super) fn suspect(&self) -> Option<(u64, f64)> {
        let (id, candidate) = self.candidates.iter().max_by_key(|(_, candidate)| candidate.taken_at)?;
        let ResultTotals { results, failures } = candidate.before;
        (results >= EARLIER_RESULTS_MIN && failures < results.div_ceil(2))
            .then(|| (*id, failures as f64 / results as f64))
    }
}
