//! The candidates in the watch of an instance, kept apart from the stable configs that they cover.

use guardian_api::{StateCandidate, UnreadableConfig, WatchPut};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The configs of one change request by key; `None` for a config that it deletes.
type RequestConfigs = BTreeMap<String, Option<Arc<WatchPut>>>;

/// The candidates that an instance is offered: the configs of the rollouts whose cohort it is in.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OfferedCandidates {
    configs: BTreeMap<u64, RequestConfigs>,
    /// The first unreadable config of each request that has one.
    pub(super) errors: BTreeMap<u64, UnreadableConfig>,
}

impl OfferedCandidates {
    /// The ids of the change requests, in ascending order.
    pub fn requests(&self) -> impl Iterator<Item = u64> {
        self.configs.keys().copied()
    }

    /// Whether this change request is among them.
    pub fn contains(&self, request: u64) -> bool {
        self.configs.contains_key(&request)
    }

    /// The configs of a change request by key, with `None` for a config that it deletes.
    pub fn configs(&self, request: u64) -> impl Iterator<Item = (&str, Option<&Arc<WatchPut>>)> {
        let configs = self.configs.get(&request).into_iter().flatten();
        configs.map(|(key, config)| (key.as_str(), config.as_ref()))
    }

    /// Why the instance cannot get all configs of a change request. It must then reject the request with this reason.
    pub fn error(&self, request: u64) -> Option<&str> {
        self.errors.get(&request).map(|error| error.detail.as_str())
    }

    /// The requests that had other documents in an earlier offer, and so are new candidates. The candidate of a guard has
    /// the id of its change, and follows that change's own candidate directly if states were skipped.
    pub fn replaced_since(&self, earlier: &Self) -> BTreeSet<u64> {
        let is_readable = |id: u64| self.error(id).is_none() && earlier.error(id).is_none();
        let differs = |id: u64| {
            let [now, before] = [self, earlier]
                .map(|offer| offer.configs(id).map(|(key, put)| (key, put.map(|put| &put.content))));
            now.ne(before)
        };
        self.requests().filter(|id| earlier.contains(*id) && is_readable(*id) && differs(*id)).collect()
    }

    /// Adds a candidate of a state stream, or a part of one.
    pub(crate) fn add(&mut self, part: StateCandidate) {
        let configs = self.configs.entry(part.id).or_default();
        configs.extend(part.put.into_iter().map(|put| (put.meta.key.clone(), Some(Arc::new(put)))));
        configs.extend(part.delete.into_iter().map(|deletion| (deletion.key, None)));
        if let Some(error) = part.errors.into_iter().next() {
            self.errors.entry(part.id).or_insert(error);
        }
    }

    /// The requests that must be rejected together with these. Only a state stream says which request deletes a config.
    /// In other watches, requests that arrive together share their deletions.
    pub fn inseparable(&self, requests: impl IntoIterator<Item = u64>) -> BTreeSet<u64> {
        let mut found: BTreeSet<u64> = requests.into_iter().filter(|id| self.contains(*id)).collect();
        let keys: BTreeSet<&str> =
            found.iter().flat_map(|id| self.configs(*id)).map(|(key, _)| key).collect();
        found.extend(self.requests().filter(|id| self.configs(*id).any(|(key, _)| keys.contains(key))));
        found
    }
}

/// A snapshot with candidates that is being received.
#[derive(Debug)]
pub(super) struct MixedSnapshot {
    candidates: OfferedCandidates,
    /// Its stable configs.
    stable: Vec<WatchPut>,
}

impl MixedSnapshot {
    pub(super) fn new(requests: Vec<u64>) -> Self {
        let configs = requests.into_iter().map(|id| (id, BTreeMap::new())).collect();
        let candidates = OfferedCandidates { configs, errors: BTreeMap::new() };
        Self { candidates, stable: Vec::new() }
    }

    /// Adds a config, which may be the candidate of a request.
    pub(super) fn add(&mut self, put: WatchPut, request: Option<u64>) {
        match request {
            Some(id) => {
                self.candidates
                    .configs
                    .entry(id)
                    .or_default()
                    .insert(put.meta.key.clone(), Some(Arc::new(put)));
            }
            None => self.stable.push(put),
        }
    }

    /// Returns the stable configs and the candidates of the snapshot at `revision`. `listed` has the stable configs at
    /// that revision or a later one.
    pub(super) fn separate(
        self,
        revision: u64,
        listed: Vec<WatchPut>,
        previous: &OfferedCandidates,
    ) -> (Vec<WatchPut>, OfferedCandidates) {
        let Self { mut candidates, mut stable } = self;
        let sent: BTreeSet<String> = stable.iter().map(|put| put.meta.key.clone()).collect();
        for put in listed.into_iter().filter(|put| !sent.contains(&put.meta.key)) {
            let key = &put.meta.key;
            if !candidates.configs.values().any(|configs| configs.contains_key(key)) {
                if put.meta.revision > revision {
                    // It was created after the snapshot, so the watch will deliver it.
                    continue;
                }
                for id in deleting(key, &candidates, previous) {
                    candidates.configs.entry(id).or_default().insert(key.clone(), None);
                }
            }
            stable.push(put);
        }
        (stable, candidates)
    }
}

/// The requests that may be the one that deletes a config: those that did so before, or else the new ones.
fn deleting(key: &str, present: &OfferedCandidates, previous: &OfferedCandidates) -> Vec<u64> {
    let had_key = |id: &u64| previous.configs.get(id).is_some_and(|configs| configs.contains_key(key));
    let earlier: Vec<u64> = present.requests().filter(had_key).collect();
    let new: Vec<u64> = present.requests().filter(|id| !previous.contains(*id)).collect();
    [earlier, new].into_iter().find(|ids| !ids.is_empty()).unwrap_or_else(|| present.requests().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(key: &str, revision: u64) -> WatchPut {
        let text = format!(
            r#"{{"project":"p","environment":"e","key":"{key}","version":1,"revision":{revision},"schema":null,
            "message":"","created_at":"","updated_at":"","updated_by":"","content":{revision}}}"#
        );
        serde_json::from_str(&text).expect("a config")
    }

    fn keys(candidates: &OfferedCandidates, request: u64) -> Vec<(&str, bool)> {
        candidates.configs(request).map(|(key, config)| (key, config.is_some())).collect()
    }

    #[test]
    fn candidates_are_separated_from_the_stable_configs() {
        let mut snapshot = MixedSnapshot::new(vec![7]);
        snapshot.add(put("changed", 9), Some(7));
        snapshot.add(put("created", 9), Some(7));
        snapshot.add(put("other", 2), None);
        let listed = vec![put("changed", 1), put("deleted", 3), put("later", 12), put("other", 11)];
        let (stable, candidates) = snapshot.separate(10, listed, &OfferedCandidates::default());
        let stable: Vec<_> = stable.iter().map(|put| (put.meta.key.as_str(), put.meta.revision)).collect();
        assert_eq!(stable, [("other", 2), ("changed", 1), ("deleted", 3)]);
        assert_eq!(keys(&candidates, 7), [("changed", true), ("created", true), ("deleted", false)]);
    }

    #[test]
    fn only_other_documents_replace_a_candidate() {
        let offer = |configs: [(u64, WatchPut); 2]| {
            let mut snapshot = MixedSnapshot::new(Vec::new());
            for (id, put) in configs {
                snapshot.add(put, Some(id));
            }
            snapshot.candidates
        };
        let mut same_document = put("b", 1);
        same_document.meta.revision = 2;

        let earlier = offer([(7, put("a", 1)), (8, put("b", 1))]);
        assert_eq!(offer([(7, put("a", 2)), (8, same_document)]).replaced_since(&earlier), [7].into());
        assert!(earlier.replaced_since(&OfferedCandidates::default()).is_empty());
    }

    #[test]
    fn a_deletion_belongs_to_the_requests_that_arrived_with_it() {
        let separate = |requests: &[u64], deleted: &[&str], previous: &OfferedCandidates| {
            let listed = deleted.iter().map(|key| put(key, 1)).collect();
            MixedSnapshot::new(requests.to_vec()).separate(5, listed, previous).1
        };
        let first = separate(&[7], &["a"], &OfferedCandidates::default());
        let second = separate(&[7, 8, 9], &["a", "b"], &first);
        assert_eq!((keys(&second, 7), keys(&second, 8)), (vec![("a", false)], vec![("b", false)]));
        assert_eq!(second.inseparable([7]), [7].into());
        assert_eq!(second.inseparable([9, 10]), [8, 9].into());
    }
}
