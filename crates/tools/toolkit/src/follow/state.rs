//! The configs of an environment at one revision, and the rules for removing configs.
//!
//! When the server no longer has a config, the local copy is normally removed. It is retained, with a reason, in two
//! cases: the config may have been lost rather than deleted, or it is the last config of a target (a file or folder
//! that the agent writes). The first case ends when an operator accepts the cluster.

use super::{Pattern, secrets};
use crate::exit;
use crate::failure::Failure;
use guardian_client::api::{UnreadableConfig, WatchPut};
use guardian_client::follow::WatchRevision;
use guardian_client::{ConfigOrigin, OfferedCandidates, WatchUpdate};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// When a recovery loses changes, the cluster's revision jumps ahead by at least this number.
const SKIPPED_AFTER_LOSS: u64 = 1 << 24;

pub type ConfigsByKey = BTreeMap<String, Arc<WatchPut>>;

/// The configs of an environment at one revision.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct ReplicaState {
    pub origin: ConfigOrigin,
    pub revision: u64,
    /// The configs, including retained ones.
    pub configs: ConfigsByKey,
    /// The retained configs, which the server no longer has, by key.
    pub retained: BTreeMap<String, RetentionReason>,
    /// The configs whose newest documents the server does not send, by key. Each keeps its earlier document.
    #[serde(skip)]
    pub unreadable: BTreeMap<String, UnreadableConfig>,
}

/// The reason for retaining a config that the server no longer has.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct RetentionReason {
    /// What happened to the config on the server.
    pub reason: String,
    /// Why the config may have been lost rather than deleted. `None` if the deletion is certain; the config is then
    /// retained only because it is the last config of a target.
    pub doubt: Option<String>,
}

impl RetentionReason {
    /// The reason as a text, for the config with this key.
    pub fn explain(&self, key: &str) -> String {
        let Self { reason, doubt } = self;
        let why = doubt.as_deref().unwrap_or("it is the last config (see allow_empty)");
        format!("{key} is {reason}, but is retained because {why}")
    }
}

impl ReplicaState {
    /// The state after a batch. A `protected` pattern never loses its last config.
    #[must_use]
    pub fn next(&self, batch: WatchRevision, protected: &[Pattern]) -> Self {
        let WatchRevision { whole, changes, revision, origin, unreadable, .. } = batch;
        let doubt = self.doubt(revision, &origin);
        let missing =
            || RetentionReason { reason: format!("missing since revision {revision}"), doubt: doubt.clone() };
        let mut next = self.clone();
        next.revision = revision;
        next.origin = origin.as_ref().clone();
        if whole {
            let unexplained = self.configs.keys().filter(|key| !self.retained.contains_key(*key));
            next.retained.extend(unexplained.map(|key| (key.clone(), missing())));
        }
        for event in changes {
            match event {
                WatchUpdate::Put(put) => {
                    next.retained.remove(&put.meta.key);
                    // An unchanged config keeps its `Arc`, so that no file is rewritten.
                    if next.configs.get(&put.meta.key).is_none_or(|known| **known != *put) {
                        next.configs.insert(put.meta.key.clone(), Arc::new(*put));
                    }
                }
                WatchUpdate::Deleted(deleted) => {
                    let retained = match deleted.deleted_by {
                        Some(by) => RetentionReason {
                            reason: format!("deleted by {by} at revision {}", deleted.revision),
                            doubt: None,
                        },
                        None => missing(),
                    };
                    next.retained.insert(deleted.key, retained);
                }
                WatchUpdate::Synced { .. } => {}
            }
        }
        next.retained.retain(|key, _| !unreadable.contains_key(key));
        next.unreadable = Arc::unwrap_or_clone(unreadable);
        next.remove_gone(protected);
        next
    }

    /// The state with the candidates of these change requests, as it would be if they were applied.
    pub(super) fn covered(
        &self,
        candidates: &OfferedCandidates,
        requests: &BTreeSet<u64>,
        protected: &[Pattern],
    ) -> Self {
        let mut covered = self.clone();
        for id in requests {
            for (key, config) in candidates.configs(*id) {
                covered.unreadable.remove(key);
                if let Some(config) = config {
                    covered.retained.remove(key);
                    covered.configs.insert(key.to_owned(), config.clone());
                } else {
                    let reason = format!("deleted by the change request {id}");
                    covered.retained.insert(key.to_owned(), RetentionReason { reason, doubt: None });
                }
            }
        }
        covered.remove_gone(protected);
        covered
    }

    /// Why missing configs may have been lost rather than deleted; `None` if their deletion is certain.
    fn doubt(&self, revision: u64, origin: &ConfigOrigin) -> Option<String> {
        if self.revision == 0 {
            return None;
        }
        if origin.cluster_id != self.origin.cluster_id {
            return Some(format!("another cluster answers: {}", origin.cluster_id));
        }
        if origin.environment_revision != self.origin.environment_revision {
            return Some("the environment was recreated".to_owned());
        }
        if revision < self.revision {
            return Some(format!("the cluster went back to revision {revision}"));
        }
        let is_recovered = revision - self.revision >= SKIPPED_AFTER_LOSS;
        is_recovered.then(|| "the cluster was recovered and lost changes".to_owned())
    }

    /// Removes the configs whose deletion is certain, except the last ones of a protected pattern.
    fn remove_gone(&mut self, protected: &[Pattern]) {
        let Self { configs, retained, .. } = self;
        retained.retain(|key, _| configs.contains_key(key));
        let is_gone = |key: &str| retained.get(key).is_some_and(|retained| retained.doubt.is_none());
        let remains = |pattern: &Pattern| configs.keys().any(|key| pattern.matches(key) && !is_gone(key));
        let emptied: Vec<&Pattern> = protected.iter().filter(|pattern| !remains(pattern)).collect();
        let removed: Vec<String> = configs
            .keys()
            .filter(|key| is_gone(key) && !emptied.iter().any(|pattern| pattern.matches(key)))
            .cloned()
            .collect();
        for key in removed {
            configs.remove(&key);
            retained.remove(&key);
        }
    }

    /// The configs that match a pattern.
    pub fn select(&self, patterns: &[Pattern]) -> ConfigsByKey {
        let meant =
            self.configs.iter().filter(|(key, _)| patterns.iter().any(|pattern| pattern.matches(key)));
        meant.map(|(key, config)| (key.clone(), config.clone())).collect()
    }

    /// The unreadable configs that match a pattern.
    pub fn unreadable_among(&self, patterns: &[Pattern]) -> impl Iterator<Item = &UnreadableConfig> {
        self.unreadable.values().filter(|error| patterns.iter().any(|pattern| pattern.matches(&error.key)))
    }

    /// Whether there is a document for the key, be it an earlier one.
    pub fn has_document(&self, key: &str) -> bool {
        self.configs.get(key).is_some_and(|config| !secrets::is_withheld(config))
    }

    /// Fails with the cause if an unreadable config has no earlier document.
    pub fn require_readable(&self) -> Result<(), Failure> {
        let Some(error) = self.unreadable.values().find(|error| !self.has_document(&error.key)) else {
            return Ok(());
        };
        Err(Failure::new(
            if error.is_forbidden() { exit::FORBIDDEN } else { exit::UNAVAILABLE },
            error.detail.clone(),
        ))
    }

    /// Treats the configs that may have been lost as deleted.
    pub fn accept(&mut self, protected: &[Pattern]) {
        self.retained.values_mut().for_each(|retained| retained.doubt = None);
        self.remove_gone(protected);
    }

    /// The reason for the retained configs among `configs`; `None` if the server has all of them. `step` says how to
    /// accept a cluster, and is followed by the option with the cluster's id.
    pub fn retained_among(&self, configs: &ConfigsByKey, step: &str) -> Option<String> {
        let (key, retained) = self.retained.iter().find(|(key, _)| configs.contains_key(*key))?;
        Some(self.doubted_among(configs, step).unwrap_or_else(|| retained.explain(key)))
    }

    /// As [`Self::retained_among`], but only for configs that may have been lost.
    pub fn doubted_among(&self, configs: &ConfigsByKey, step: &str) -> Option<String> {
        let mut doubted = self
            .retained
            .iter()
            .filter(|(key, retained)| retained.doubt.is_some() && configs.contains_key(*key));
        let (key, retained) = doubted.next()?;
        let more = match doubted.count() {
            0 => String::new(),
            count => format!(" (and {count} more)"),
        };
        let reason = retained.explain(key);
        let id = &self.origin.cluster_id;
        Some(format!("{reason}{more}; if the cluster is right, {step} --accept-cluster {id}"))
    }
}

#[cfg(test)]
#[path = "state_tests.rs"]
mod tests;
