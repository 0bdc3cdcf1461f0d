//! Decides which documents an application runs. The stable configs and each candidate are tried apart, so that a
//! failure is blamed on its cause.

use super::values::{BoundValues, DocumentSet, ReasonsByKey, SwitchKind};
use crate::instance::InstanceOptions;
use crate::watch::Selection;
use guardian_api::Document;
use std::collections::BTreeMap;

/// The documents of a candidate by key; `None` for a config that it deletes.
pub(super) type CandidateDocuments = BTreeMap<String, Option<Document>>;

pub(super) struct RunningConfigs {
    pub(super) values: BoundValues,
    /// The stable configs that were accepted last.
    pub(super) accepted: DocumentSet,
    /// Why `newest` was refused; empty if it was not.
    pub(super) refused: ReasonsByKey,
    newest: DocumentSet,
    candidates: BTreeMap<u64, CandidateDocuments>,
}

impl RunningConfigs {
    pub(super) fn new(options: InstanceOptions, selection: Selection, first: DocumentSet) -> Self {
        Self {
            values: BoundValues::new(options, selection, first.clone()),
            accepted: first.clone(),
            refused: ReasonsByKey::new(),
            newest: first,
            candidates: BTreeMap::new(),
        }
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
        if self.candidates.insert(request, documents).is_none() {
            let failures = self.values.switch(self.covered(&self.newest), SwitchKind::Trial).await;
            if let Some(reason) = failures.into_values().next() {
                self.candidates.remove(&request);
                return Err(reason);
            }
        }
        Ok(())
    }

    pub(super) fn candidate_with(&self, key: &str) -> Option<u64> {
        self.candidates.iter().find(|(_, documents)| documents.contains_key(key)).map(|(id, _)| *id)
    }

    pub(super) async fn drop_candidate(&mut self, request: u64) {
        let mut others = self.candidates.clone();
        others.remove(&request);
        self.take_stable(self.newest.clone(), &others).await;
    }

    /// The application has not seen the stable documents that a candidate covers, so those are not accepted.
    fn accept_newest(&mut self) {
        let mut earlier = std::mem::replace(&mut self.accepted, self.newest.clone()).documents;
        for key in self.candidates.values().flat_map(BTreeMap::keys) {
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
