//! Decides which documents an application runs. The stable configs and each candidate are tried apart, so that a
//! failure is blamed on its cause.

use super::document::{LiveDocument, LiveDocuments, is_flag_change, is_key};
use super::start::StartValues;
use super::values::{AnyValue, BoundType, BoundValues, DocumentSet, ReasonsByKey, SwitchKind};
use crate::flag::FLAG_SCHEMA;
use crate::instance::InstanceOptions;
use crate::instance::usage::KeyUsage;
use crate::snapshot::SnapshotState;
use crate::watch::Selection;
use std::collections::{BTreeMap, BTreeSet};

/// The documents of a candidate by key; `None` for a config that it deletes.
pub(super) type CandidateDocuments = BTreeMap<String, Option<LiveDocument>>;

pub(super) struct RunningConfigs {
    pub(super) values: BoundValues,
    /// The stable configs that were accepted last.
    pub(super) accepted: DocumentSet,
    /// Why configs that exist beside `accepted` have no document in it.
    pub(super) left_out: ReasonsByKey,
    /// Why `newest` was refused; empty if it was not.
    pub(super) refused: ReasonsByKey,
    /// The cached documents that may stand in for stable ones that fail their first read.
    pub(super) fallbacks: LiveDocuments,
    starts: StartValues,
    /// The keys that the application has asked for as values for the start, even in vain.
    start_keys: BTreeSet<String>,
    pub(super) newest: DocumentSet,
    candidates: BTreeMap<u64, CandidateDocuments>,
}

impl RunningConfigs {
    pub(super) fn new(options: InstanceOptions, selection: Selection, first: DocumentSet) -> Self {
        Self {
            values: BoundValues::new(options, selection, first.clone()),
            accepted: first.clone(),
            left_out: ReasonsByKey::new(),
            refused: ReasonsByKey::new(),
            fallbacks: BTreeMap::new(),
            starts: StartValues::default(),
            start_keys: BTreeSet::new(),
            newest: first,
            candidates: BTreeMap::new(),
        }
    }

    /// Records what a node withholds, and which cached versions its state rules out.
    pub(super) fn note_state(&mut self, stable: &SnapshotState) {
        self.fallbacks.retain(|key, cached| cached.secrets().is_empty() && may_fall_back(stable, key));
        for (key, cached) in &mut self.fallbacks {
            // Equal documents share their text, or each config would take twice its size.
            if let Some(item) = stable.item(key) {
                let newest = LiveDocument::new(item.content.clone(), false);
                if newest == *cached {
                    *cached = newest;
                }
            }
        }

        self.values.withheld =
            stable.unreadable().map(|config| (config.key.clone(), config.detail.clone())).collect();
    }

    /// Tries stable configs, with the running candidates that are still offered.
    pub(super) async fn take_stable(
        &mut self,
        stable: DocumentSet,
        offered: &BTreeMap<u64, CandidateDocuments>,
    ) {
        let count = self.candidates.len();
        self.candidates.retain(|id, documents| offered.get(id) == Some(documents));
        let is_known = stable.documents == self.newest.documents;
        self.newest = stable;
        if self.newest.documents == self.accepted.documents {
            self.accepted.revision = self.newest.revision;
            self.left_out.clone_from(&self.values.withheld);
            self.refused.clear();
        } else if !is_known || self.refused.is_empty() {
            self.refused = self.values.switch(self.covered(&self.newest), SwitchKind::Trial).await;
            if self.refused.is_empty() {
                return self.accept_newest();
            }
        } else if count == self.candidates.len() {
            return;
        }
        let stuck = self.values.switch(self.covered(&self.accepted), SwitchKind::Return).await;
        self.refused.extend(stuck);
    }

    /// Tries a candidate on the newest stable configs, unless it runs already.
    pub(super) async fn take_candidate(
        &mut self,
        request: u64,
        documents: CandidateDocuments,
    ) -> Result<(), String> {
        if !self.candidates.contains_key(&request) {
            for (key, document) in &documents {
                self.check_for_start(key, document.as_ref())?;
            }
        }
        if self.candidates.insert(request, documents).is_none() {
            let failures = self.values.switch(self.covered(&self.newest), SwitchKind::Trial).await;
            if let Some(reason) = failures.into_values().next() {
                self.candidates.remove(&request);
                return Err(reason);
            }
        }
        Ok(())
    }

    pub(super) fn check_for_start(
        &mut self,
        key: &str,
        document: Option<&LiveDocument>,
    ) -> Result<(), String> {
        self.starts.check(&mut self.values, key, document)
    }

    /// Prepares the first bind of a key. If the type refuses the stable config, the cached one takes its place, as if the
    /// application had run before that change. Under a candidate, it is what an abort returns to.
    pub(super) fn fall_back(&mut self, bound: &BoundType) {
        let key = &bound.key;
        let is_covered = self.candidate_with(key).is_some();
        let documents = if is_covered { &self.accepted.documents } else { &self.values.documents };
        let stable = documents.get(key).cloned();
        if self.fallbacks.get(key).is_none_or(|cached| Some(cached) == stable.as_ref()) || self.is_bound(key)
        {
            return;
        }

        let Err(reason) = self.values.try_parse(bound, stable.as_ref()) else { return };
        let Some(cached) = self.cached_for(bound, &reason) else { return };
        if stable.as_ref() == self.newest.documents.get(key) {
            self.refused.insert(key.clone(), reason);
        }
        if !is_covered {
            self.values.documents.insert(key.clone(), cached.clone());
        }
        self.accepted.documents.insert(key.clone(), cached);
    }

    /// Parses the newest stable config, or else the cached one, and checks later documents of the key from now on.
    pub(super) fn read_for_start(&mut self, bound: &BoundType) -> Result<AnyValue, String> {
        if self.values.is_selected(&bound.key) && is_key(&bound.key) {
            self.start_keys.insert(bound.key.clone());
        }

        let document = self.newest.documents.get(&bound.key);
        match self.values.try_parse(bound, document) {
            Ok(value) => {
                if document.is_none() {
                    self.values.log_default(&bound.key);
                }
                self.starts.add(bound, document.cloned());
                Ok(value)
            }
            Err(reason) => {
                let cached = self.cached_for(bound, &reason).ok_or(reason)?;
                self.starts.add(bound, Some(cached.clone()));
                self.values.try_parse(bound, Some(&cached))
            }
        }
    }

    /// The stable configs that the application refuses, unless a running candidate repairs them.
    pub(super) fn rejections(&mut self) -> ReasonsByKey {
        let mut rejections = self.starts.check_stable(&mut self.values, &self.newest);
        rejections.extend(self.refused.clone());
        rejections.retain(|key, _| self.candidate_with(key).is_none());
        rejections
    }

    pub(super) fn usage(&self) -> KeyUsage {
        let used = self.used_keys();
        let offered = self.candidates.values().flat_map(BTreeMap::keys);
        let mut usage = KeyUsage {
            unused: offered.filter(|key| !used.contains(key.as_str())).cloned().collect(),
            needs_restart: self.starts.outdated(&self.newest).collect(),
            at_start: self.start_keys.iter().filter(|key| !self.is_bound(key)).cloned().collect(),
            ..KeyUsage::default()
        };

        if !self.refused.is_empty() {
            let wanted = self.covered(&self.newest).documents;
            let running = &self.values.documents;
            let differing =
                wanted.keys().chain(running.keys()).filter(|key| wanted.get(*key) != running.get(*key));
            usage.held_back = differing.filter(|key| !self.refused.contains_key(*key)).cloned().collect();
            let is_provided = |key: &&String| is_flag_change(key, running, &wanted) && !self.is_bound(key);
            usage.provided = usage.held_back.iter().filter(is_provided).cloned().collect();
            usage.held_back_since = Some(self.accepted.revision);
        }
        usage
    }

    /// What flag providers evaluate: the running documents, with the newest flags even during a refusal.
    #[cfg(feature = "flags")]
    pub(super) fn flags(&self) -> LiveDocuments {
        super::document::with_newest_flags(&self.values.documents, &self.covered(&self.newest).documents)
    }

    /// Has the next state tried anew, after a panic has left open how far a trial had come.
    pub(super) fn forget_trials(&mut self) {
        self.refused.clear();
        self.candidates.clear();
    }

    /// The documents in `accepted` that all their types have parsed.
    pub(super) fn parsed(&self) -> LiveDocuments {
        let is_parsed = |key: &&str| {
            let document = self.accepted.documents.get(*key);
            (document == self.values.documents.get(*key) || !self.is_bound(key))
                && self.starts.is_valid(key, document)
        };
        let keys = self.used_keys().into_iter().filter(is_parsed);
        keys.filter_map(|key| Some((key.to_owned(), self.accepted.documents.get(key)?.clone()))).collect()
    }

    pub(super) fn candidate_with(&self, key: &str) -> Option<u64> {
        self.candidates.iter().find(|(_, documents)| documents.contains_key(key)).map(|(id, _)| *id)
    }

    pub(super) async fn drop_candidate(&mut self, request: u64) {
        let mut others = self.candidates.clone();
        others.remove(&request);
        self.take_stable(self.newest.clone(), &others).await;
    }

    pub(super) fn used_keys(&self) -> BTreeSet<&str> {
        self.values.bound_keys().chain(self.starts.keys()).collect()
    }

    /// The used keys that have a stable config.
    pub(super) fn held_keys(&self) -> BTreeSet<String> {
        let exists =
            |key: &&str| self.newest.documents.contains_key(*key) || self.values.withheld.contains_key(*key);
        self.used_keys().into_iter().filter(exists).map(str::to_owned).collect()
    }

    fn is_bound(&self, key: &str) -> bool {
        self.values.bound_keys().any(|bound| bound == key)
    }

    /// The cached document, if the type accepts it. Warns with the reason why it is needed.
    fn cached_for(&mut self, bound: &BoundType, reason: &str) -> Option<LiveDocument> {
        let cached = self.fallbacks.get(&bound.key)?;
        self.values.try_parse(bound, Some(cached)).ok()?;
        self.values
            .options
            .notify(&format!("the application uses the version in its cache, and rejects {reason}"));
        Some(cached.clone())
    }

    /// The application has not seen the stable documents that a candidate covers, so those are not accepted.
    fn accept_newest(&mut self) {
        let mut earlier = std::mem::replace(&mut self.accepted, self.newest.clone()).documents;
        let mut left_out = std::mem::replace(&mut self.left_out, self.values.withheld.clone());
        for key in self.candidates.values().flat_map(BTreeMap::keys) {
            self.left_out.extend(left_out.remove_entry(key));
            self.accepted.documents.remove(key);
            self.accepted.documents.extend(earlier.remove_entry(key));
        }
    }

    fn covered(&self, stable: &DocumentSet) -> DocumentSet {
        let mut set = stable.clone();
        for (key, document) in self.candidates.values().flatten() {
            match document {
                Some(document) => set.documents.insert(key.clone(), document.clone()),
                None => set.documents.remove(key),
            };
        }
        set
    }
}

/// A cached version must bring back no deleted config, no old password, and no flag that was switched off.
fn may_fall_back(stable: &SnapshotState, key: &str) -> bool {
    let Some(item) = stable.item(key) else { return false };
    let is_flag = item.schema.as_ref().is_some_and(|schema| schema.name == FLAG_SCHEMA);
    !is_flag && item.content.secrets().is_empty() && stable.unreadable().all(|config| config.key != key)
}
