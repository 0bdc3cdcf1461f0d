//! Watches: a watcher receives every change to its keys once, ordered by revision, after its initial state,
//! across all connections and nodes.

use super::report::{Findings, Rule, Violation};
use super::world::World;
use crate::plan::covers;
use crate::truth::{Truth, Version};
use crate::watcher::{WatchRecord, WatchedVersion, Watcher};
use std::collections::BTreeSet;

/// Checks the events of a watcher against the truth (the history that the cluster reports). The watcher must have
/// received all changes up to `truth.revision`. Later changes are ignored.
pub fn check_watcher(watcher: &Watcher, truth: &Truth) -> Vec<Violation> {
    let world = World::new(truth);
    let mut changes = Vec::new();
    for (key, versions) in &truth.keys {
        if covers(&watcher.prefix, key) {
            changes.extend(versions.iter().map(|version| (version.revision, key.as_str())));
        }
    }
    changes.sort_unstable();
    let mut checker = Checker {
        watcher,
        world,
        changes,
        through: None,
        inside: BTreeSet::new(),
        findings: Findings::default(),
    };
    for (at, record) in watcher.records.iter().enumerate() {
        checker.record(at, record);
    }
    if checker.through.is_none_or(|through| through < truth.revision) {
        let through = checker.through;
        let end = truth.revision;
        checker.wrong(
            watcher.records.len(),
            format!("it received events up to revision {through:?}, not {end}"),
        );
    }
    checker.findings.report(0).violations
}

struct Checker<'a> {
    watcher: &'a Watcher,
    world: World<'a>,
    /// Revision and key of every change, in order.
    changes: Vec<(u64, &'a str)>,
    /// The revision up to which everything was received.
    through: Option<u64>,
    /// The received changes whose revision is later than `through`.
    inside: BTreeSet<(u64, &'a str)>,
    findings: Findings,
}

impl<'a> Checker<'a> {
    fn wrong(&mut self, at: usize, text: impl std::fmt::Display) {
        let records = &self.watcher.records;
        let node = records[..at.min(records.len())].iter().rev().find_map(|record| match record {
            WatchRecord::Opened { node, .. } => Some(node.as_str()),
            _ => None,
        });
        let number = self.watcher.number;
        let node = node.unwrap_or("no node");
        self.findings.add(Rule::Watch, format!("watcher {number}, event {at} from {node}: {text}"));
    }

    fn record(&mut self, at: usize, record: &'a WatchRecord) {
        match record {
            WatchRecord::Opened { after, .. } => {
                // If the connection broke in the middle of a revision, the resumed watch receives all changes
                // of that revision again.
                self.inside.clear();
                self.through = *after;
            }
            WatchRecord::Odd { why } => self.wrong(at, why),
            WatchRecord::Bookmark { revision } => {
                if self.through.is_none_or(|through| *revision < through) {
                    let through = self.through;
                    self.wrong(at, format!("a bookmark at {revision} after {through:?}"));
                }
                self.complete(at, *revision);
            }
            WatchRecord::Reset { revision, items } => {
                if let Some(through) = self.through.filter(|through| !self.is_gone(*through, *revision)) {
                    self.wrong(at, format!("a reset, although no change after {through} was pruned"));
                }
                self.state(at, *revision, items);
                self.inside.clear();
                self.through = Some(*revision);
            }
            WatchRecord::Change { changed, complete } => {
                self.change(at, changed);
                if *complete {
                    self.complete(at, changed.revision);
                }
            }
        }
    }

    /// Whether any change after the revision `after` was already pruned at the revision `up_to`.
    fn is_gone(&self, after: u64, up_to: u64) -> bool {
        // The changes of a revision are pruned with its audit entry.
        if self
            .world
            .truth
            .chain_pruned
            .iter()
            .any(|pruning| pruning.revision <= up_to && pruning.oldest > after + 1)
        {
            return true;
        }
        let from = self.changes.partition_point(|(revision, _)| *revision <= after);
        let mut between = self.changes[from..].iter().take_while(|(revision, _)| *revision <= up_to);
        between.any(|(revision, key)| {
            let made = self.world.newest(key, *revision);
            made.is_some_and(|made| made.version < self.world.oldest(key, up_to))
        })
    }

    /// Checks that a reset contains the state at its revision.
    fn state(&mut self, at: usize, revision: u64, items: &[WatchedVersion]) {
        if revision > self.world.truth.revision {
            return;
        }
        let keys: Vec<&String> =
            self.world.truth.keys.keys().filter(|key| covers(&self.watcher.prefix, key)).collect();
        let live = keys.into_iter().filter_map(|key| Some((key, self.world.live(key, revision)?)));
        let live: Vec<(&String, &Version)> = live.collect();
        let received: Vec<&String> = items.iter().map(|item| &item.key).collect();
        if received != live.iter().map(|(key, _)| *key).collect::<Vec<_>>() {
            let is: Vec<&String> = live.iter().map(|(key, _)| *key).collect();
            return self.wrong(at, format!("the keys at {revision} are {is:?}, not {received:?}"));
        }
        for (item, (_, version)) in items.iter().zip(live) {
            if let Some(wrong) = differs(item, version) {
                self.wrong(at, wrong);
            }
        }
    }

    /// Checks that a change is in the truth, that it was not received before, and that no earlier change is missing.
    fn change(&mut self, at: usize, changed: &'a WatchedVersion) {
        let WatchedVersion { key, version, revision, .. } = changed;
        if *revision > self.world.truth.revision {
            return;
        }
        match self.world.version(key, *version) {
            None => self.wrong(at, format!("there is no version {version} of {key}")),
            Some(version) => {
                if let Some(wrong) = differs(changed, version) {
                    self.wrong(at, wrong);
                }
            }
        }
        let late = self.through.is_none_or(|through| *revision <= through);
        if late || self.inside.iter().any(|(inside, _)| inside > revision) {
            let through = self.through;
            self.wrong(at, format!("revision {revision} ({key}) arrives after {through:?}"));
        }
        self.left_out(at, revision.saturating_sub(1));
        if !self.inside.insert((*revision, key.as_str())) {
            self.wrong(at, format!("revision {revision} ({key}) arrives twice"));
        }
    }

    /// Checks that everything up to the revision was received.
    fn complete(&mut self, at: usize, revision: u64) {
        self.left_out(at, revision);
        self.inside.clear();
        self.through = self.through.max(Some(revision));
    }

    fn left_out(&mut self, at: usize, up_to: u64) {
        let through = self.through.unwrap_or(up_to);
        let from = self.changes.partition_point(|(revision, _)| *revision <= through);
        let missing = self.changes[from..]
            .iter()
            .take_while(|(revision, _)| *revision <= up_to.min(self.world.truth.revision))
            .find(|change| !self.inside.contains(*change))
            .copied();
        if let Some((revision, key)) = missing {
            self.wrong(at, format!("revision {revision} ({key}) is missing"));
            // Mark the change as received, so that it is reported only once.
            self.inside.insert((revision, key));
        }
    }
}

fn differs(received: &WatchedVersion, is: &Version) -> Option<String> {
    let digest = is.content.as_ref().map(|content| &content.digest);
    let same = received.version == is.version
        && received.revision == is.revision
        && received.schema == is.schema
        && received.digest.as_ref() == digest;
    (!same).then(|| format!("{received:?} is not version {} at revision {}", is.version, is.revision))
}
