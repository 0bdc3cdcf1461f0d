//! Which of the offered candidates an instance runs, and what it has found out about them.

use crate::watch::OfferedCandidates;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The candidates that an instance is offered, each with a verdict once it was tried.
#[derive(Clone, Debug, Default)]
pub struct CandidateVerdicts {
    offered: Arc<OfferedCandidates>,
    verdicts: BTreeMap<u64, Result<(), String>>,
}

impl CandidateVerdicts {
    /// Takes over the rejections of an earlier process, so that their candidates are not tried again.
    pub fn with_rejections(rejections: BTreeMap<u64, String>) -> Self {
        let verdicts = rejections.into_iter().map(|(id, reason)| (id, Err(reason))).collect();
        Self { offered: Arc::default(), verdicts }
    }

    pub fn offered(&self) -> &Arc<OfferedCandidates> {
        &self.offered
    }

    /// For each change request that was tried: `Ok` if its candidates work, or the reason of their rejection.
    pub fn by_request(&self) -> &BTreeMap<u64, Result<(), String>> {
        &self.verdicts
    }

    pub fn is_rejected(&self, request: u64) -> bool {
        self.verdicts.get(&request).is_some_and(Result::is_err)
    }

    /// The offered requests that are not rejected.
    pub fn running(&self) -> BTreeSet<u64> {
        self.offered.requests().filter(|id| !self.is_rejected(*id)).collect()
    }

    /// Takes the candidates of the next revision. A verdict lasts as long as the documents that it is about. Returns
    /// the requests that are newly rejected because the instance cannot read them.
    pub fn offer(&mut self, candidates: Arc<OfferedCandidates>) -> BTreeSet<u64> {
        self.forget(&candidates.replaced_since(&self.offered));
        self.verdicts.retain(|id, _| candidates.contains(*id));

        let mut unreadable = BTreeSet::new();
        for id in candidates.requests() {
            let Some(reason) = candidates.error(id) else { continue };
            if !self.is_rejected(id) {
                self.verdicts.insert(id, Err(reason.to_owned()));
                unreadable.insert(id);
            }
        }
        self.offered = candidates;
        unreadable
    }

    /// Ends all candidates, because a watch that is refused would never learn of an abort. Rejections stay, since the
    /// same candidates may be offered again.
    pub fn withdraw(&mut self) {
        self.offered = Arc::default();
        self.verdicts.retain(|_, verdict| verdict.is_err());
    }

    pub fn forget(&mut self, requests: &BTreeSet<u64>) {
        self.verdicts.retain(|id, _| !requests.contains(id));
    }

    /// Records that a candidate works. Returns false if it has a verdict already, or is no longer offered.
    pub fn accept(&mut self, request: u64) -> bool {
        let is_untried = self.offered.contains(request) && !self.verdicts.contains_key(&request);
        if is_untried {
            self.verdicts.insert(request, Ok(()));
        }
        is_untried
    }

    /// Rejects these requests, and those that cannot run without them. Returns the ones that were running: the first
    /// reason of a rejection stays.
    pub fn reject(&mut self, requests: impl IntoIterator<Item = u64>, reason: &str) -> BTreeSet<u64> {
        let rejected = &self.offered.inseparable(requests) & &self.running();
        self.verdicts.extend(rejected.iter().map(|id| (*id, Err(reason.to_owned()))));
        rejected
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each request puts one config of its own, with this number as its document.
    fn offer(requests: &[(u64, u64)]) -> Arc<OfferedCandidates> {
        let mut candidates = OfferedCandidates::default();
        for (id, document) in requests {
            let text = format!(
                r#"{{"id":{id},"delete":[],"errors":[],"put":[{{"project":"p","environment":"e","key":"k{id}","version":1,"revision":1,
                "schema":null,"message":"","created_at":"","updated_at":"","updated_by":"","content":{document}}}]}}"#
            );
            candidates.add(serde_json::from_str(&text).expect("a candidate"));
        }
        Arc::new(candidates)
    }

    #[test]
    fn a_verdict_lasts_as_long_as_its_documents() {
        let mut verdicts = CandidateVerdicts::default();
        verdicts.offer(offer(&[(7, 1), (8, 1), (9, 1)]));
        assert_eq!(verdicts.reject([7, 8, 9], "first"), [7, 8, 9].into());
        assert!(verdicts.reject([7], "second").is_empty() && !verdicts.accept(7));

        verdicts.offer(offer(&[(7, 1), (8, 2)]));
        assert_eq!(verdicts.by_request(), &[(7, Err("first".to_owned()))].into());
        assert_eq!(verdicts.running(), [8].into());
    }

    #[test]
    fn only_a_rejection_outlasts_a_refused_watch() {
        let mut verdicts = CandidateVerdicts::default();
        verdicts.offer(offer(&[(7, 1), (8, 1)]));
        verdicts.reject([7], "broken");
        assert!(verdicts.accept(8));

        verdicts.withdraw();
        assert!(verdicts.running().is_empty() && !verdicts.accept(8));

        verdicts.offer(offer(&[(7, 1), (8, 1)]));
        assert_eq!(verdicts.by_request(), &[(7, Err("broken".to_owned()))].into());
        assert_eq!(verdicts.running(), [8].into());
    }
}
