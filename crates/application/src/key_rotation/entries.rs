//! Joins the reports of the members and the needs of the data into one entry for each key. Pure computation.

use super::advice::{keep_because, next_step};
use super::needs::{KeyNeed, StoredNeeds};
use super::reports::{HeldKeysNote, ReportedKeys};
use crate::ports::{HeldKey, HeldKeyKind, KeyStage};
use domain::Timestamp;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The keys of one kind.
#[derive(Clone, Debug)]
pub struct KeyGroup {
    pub kind: HeldKeyKind,
    /// Sorted by stage, and then the newest first.
    pub keys: Vec<KeyOverviewEntry>,
    pub differing_members: Vec<String>,
    /// `None` if nothing is left to do.
    pub next_step: Option<String>,
}

/// A key in the whole cluster.
#[derive(Clone, Debug)]
pub struct KeyOverviewEntry {
    /// It is current if any member uses it.
    pub key: HeldKey,
    pub held_by: Vec<String>,
    pub used_by: Vec<String>,
    pub needs: Vec<KeyNeed>,
    /// Why it must not be removed yet.
    pub keep_because: Option<String>,
    /// The e-mail addresses of the users who need it, unless it is current.
    pub users: Vec<String>,
}

impl KeyOverviewEntry {
    fn new(key: HeldKey) -> Self {
        Self {
            key,
            held_by: Vec::new(),
            used_by: Vec::new(),
            needs: Vec::new(),
            keep_because: None,
            users: Vec::new(),
        }
    }
}

/// One group for each kind that has keys.
pub(super) fn groups(reported: &ReportedKeys, stored: &StoredNeeds, now: Timestamp) -> Vec<KeyGroup> {
    let all = HeldKeyKind::ALL.into_iter().map(|kind| group(kind, reported, stored, now));
    all.filter(|group| !group.keys.is_empty()).collect()
}

fn group(kind: HeldKeyKind, reported: &ReportedKeys, stored: &StoredNeeds, now: Timestamp) -> KeyGroup {
    let mut keys = held(kind, reported);
    for reference in stored.references(kind) {
        if !keys.iter().any(|entry| entry.key.reference == *reference) {
            keys.push(KeyOverviewEntry::new(HeldKey::unnamed(kind, reference, KeyStage::Missing)));
        }
    }
    keys.sort_by_key(|entry| (entry.key.stage, Reverse(entry.key.created_at)));

    for entry in &mut keys {
        let holders: Vec<&HeldKeysNote> =
            entry.held_by.iter().filter_map(|name| reported.notes.get(name)).collect();
        entry.needs.extend(stored.stored(&entry.key));
        entry.needs.extend(stored.issued(&entry.key, &holders, now));
        entry.keep_because = keep_because(entry, reported, now);
    }

    let next_step = next_step(&keys, reported);
    KeyGroup { kind, keys, differing_members: reported.differing(kind), next_step }
}

fn held(kind: HeldKeyKind, reported: &ReportedKeys) -> Vec<KeyOverviewEntry> {
    let mut keys: BTreeMap<&str, KeyOverviewEntry> = BTreeMap::new();
    for (member, note) in &reported.notes {
        for key in note.of_kind(kind) {
            let entry = keys.entry(&key.fingerprint).or_insert_with(|| KeyOverviewEntry::new(key.clone()));
            entry.key.stage = entry.key.stage.min(key.stage);
            if !entry.held_by.contains(member) {
                entry.held_by.push(member.clone());
            }
            if key.stage == KeyStage::Current && !entry.used_by.contains(member) {
                entry.used_by.push(member.clone());
            }
        }
    }
    keys.into_values().collect()
}
