//! What the command of `guardian watch` has yet to get: stable changes, the repetitions of those that have failed,
//! candidates, and the way back from them. It runs nothing, and knows no clock.

use super::watched_change::WatchedChange;
use guardian_client::{InstanceStatus, OfferedCandidates};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

#[derive(Debug, Default)]
pub struct WatchBacklog {
    due: VecDeque<WatchedChange>,
    /// The newest stable change of each key, if the command has failed with it, and the exit status.
    failed: BTreeMap<String, (WatchedChange, u8)>,
    /// For an instance: the stable configs, to which the command returns from a candidate.
    stable: BTreeMap<String, WatchedChange>,
    /// The last complete revision, and its candidates.
    revision: u64,
    offered: Arc<OfferedCandidates>,
    /// The candidates that the command should have, and the requests of those that it has got, by key.
    wanted: BTreeMap<String, WatchedChange>,
    given: BTreeMap<String, Option<u64>>,
    /// The offered requests that the command has failed with, each with the reason.
    rejections: BTreeMap<u64, String>,
}

impl WatchBacklog {
    /// Adds a stable change. It replaces an earlier one that has failed, and a candidate.
    pub fn push(&mut self, change: WatchedChange) {
        self.failed.remove(&change.key);
        self.wanted.remove(&change.key);
        self.due.push_back(change);
    }

    /// Sets the stable config of a key, whether or not the command needs it now.
    pub fn set_stable(&mut self, key: &str, config: Option<WatchedChange>) {
        match config {
            Some(config) => drop(self.stable.insert(key.to_owned(), config)),
            None => drop(self.stable.remove(key)),
        }
    }

    pub fn stable_keys(&self) -> BTreeSet<String> {
        self.stable.keys().cloned().collect()
    }

    /// Ends a revision, which has these candidates.
    pub fn offer(&mut self, revision: u64, offered: Arc<OfferedCandidates>) {
        self.rejections.retain(|id, _| offered.contains(*id));
        self.wanted.clear();
        for id in offered.requests().filter(|id| !self.rejections.contains_key(id)) {
            for (key, config) in offered.configs(id) {
                let change = match config {
                    Some(config) => WatchedChange::put(config.as_ref().clone()),
                    None => WatchedChange::deletion(key.to_owned(), revision, None),
                };
                self.wanted.insert(key.to_owned(), WatchedChange { request: Some(id), ..change });
            }
        }
        self.revision = revision;
        self.offered = offered;
    }

    /// Leaves nothing to do but the way back from the candidates.
    pub fn leave(&mut self) {
        self.due.clear();
        self.wanted.clear();
    }

    /// The next change for the command, which must be passed to [`Self::fail`] if the command fails.
    pub fn take(&mut self) -> Option<WatchedChange> {
        let change = self.due.pop_front().or_else(|| self.way_back()).or_else(|| self.new_candidate())?;
        self.failed.remove(&change.key);
        if change.request.is_some() {
            self.given.insert(change.key.clone(), change.request);
        } else {
            self.given.remove(&change.key);
        }
        Some(change)
    }

    fn way_back(&self) -> Option<WatchedChange> {
        let key = self.given.keys().find(|key| !self.wanted.contains_key(*key))?;
        let deletion = || WatchedChange::deletion(key.clone(), self.revision, None);
        Some(self.stable.get(key).cloned().unwrap_or_else(deletion))
    }

    fn new_candidate(&self) -> Option<WatchedChange> {
        self.wanted.values().find(|change| self.given.get(&change.key) != Some(&change.request)).cloned()
    }

    /// Rejects a candidate, or keeps a stable change for [`Self::repeat`].
    pub fn fail(&mut self, change: WatchedChange, status: u8) {
        let Some(id) = change.request else {
            self.failed.insert(change.key.clone(), (change, status));
            return;
        };
        let mut rejected = self.offered.inseparable([id]);
        rejected.insert(id);
        self.wanted.retain(|_, wanted| wanted.request.is_none_or(|id| !rejected.contains(&id)));
        self.rejections.extend(rejected.into_iter().map(|id| (id, failure_reason(&change, status))));
    }

    /// Makes the failed changes due again.
    pub fn repeat(&mut self) {
        self.due.extend(self.failed.values().map(|(change, _)| change.clone()));
    }

    /// The exit status of a stable change that is still not handled.
    pub fn failure(&self) -> Option<u8> {
        self.failed.values().next().map(|(_, status)| *status)
    }

    /// The offered requests that are not rejected.
    pub fn running(&self) -> BTreeSet<u64> {
        self.offered.requests().filter(|id| !self.rejections.contains_key(id)).collect()
    }

    /// What the fleet learns once [`Self::take`] has nothing left.
    pub fn status(&self) -> InstanceStatus {
        let rejected =
            self.failed.iter().map(|(key, (change, status))| (key.clone(), failure_reason(change, *status)));
        let verdict = |id: u64| (id, self.rejections.get(&id).cloned().map_or(Ok(()), Err));
        InstanceStatus {
            revision: self.revision,
            rejected: rejected.collect(),
            changes: self.offered.requests().map(verdict).collect(),
        }
    }
}

pub fn failure_reason(change: &WatchedChange, status: u8) -> String {
    format!("the command for {} exited with status {status}", change.key)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(key: &str, revision: u64) -> WatchedChange {
        WatchedChange::deletion(key.to_owned(), revision, None)
    }

    /// Takes all changes, and fails those of the key `bad`.
    fn deliver(backlog: &mut WatchBacklog) -> Vec<String> {
        let mut taken = Vec::new();
        while let Some(change) = backlog.take() {
            taken.push(format!("{}@{}", change.key, change.revision));
            if change.key == "bad" {
                backlog.fail(change, 3);
            }
        }
        taken
    }

    #[test]
    fn a_failed_change_is_repeated_until_a_newer_one_replaces_it_and_holds_no_other_back() {
        let mut backlog = WatchBacklog::default();
        backlog.push(change("bad", 1));
        backlog.push(change("good", 2));
        assert_eq!(deliver(&mut backlog), ["bad@1", "good@2"]);
        assert_eq!(backlog.status().rejected["bad"], "the command for bad exited with status 3");

        backlog.repeat();
        assert_eq!(deliver(&mut backlog), ["bad@1"]);
        backlog.push(change("bad", 3));
        backlog.repeat();
        assert_eq!(deliver(&mut backlog), ["bad@3"]);

        backlog.repeat();
        assert_eq!(backlog.failure(), Some(3));
        backlog.take().expect("the repetition");
        assert_eq!(backlog.failure(), None);
    }
}
