//! The routes, or the variants, that a report may name. Their number is bounded.

use super::call::EvaluatedFlag;
use super::names::number_of;
use super::results::{PAST_MS, ResultHistory};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Debug, Deserialize, Serialize)]
pub(super) struct RouteEntry {
    pub(super) name: String,
    /// Present if it counts only the calls that have got this variant.
    pub(super) flag: Option<EvaluatedFlag>,
    pub(super) history: ResultHistory,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct RouteEntries<const MAX: usize> {
    /// By the hash of their names.
    pub(super) by_key: BTreeMap<u64, RouteEntry>,
    /// No entry can be idle before this time, so a full table is not searched for each call.
    busy_until: u64,
}

impl RouteEntry {
    pub(super) fn new(name: String, now: u64) -> Self {
        Self { name, flag: None, history: ResultHistory::new(now) }
    }

    pub(super) fn number(&self) -> u32 {
        match &self.flag {
            Some(flag) => number_of(&[&self.name, "\n", &flag.key, "\n", &flag.variant]),
            None => number_of(&[&self.name]),
        }
    }
}

impl<const MAX: usize> RouteEntries<MAX> {
    /// Adds an entry, unless it exists or there is no room. Returns the key if it has the entry.
    pub(super) fn admit(&mut self, key: u64, now: u64, new: impl FnOnce() -> RouteEntry) -> Option<u64> {
        if !self.by_key.contains_key(&key) {
            if self.by_key.len() >= MAX {
                let idle = self.idle(now)?;
                self.by_key.remove(&idle);
            }
            self.by_key.insert(key, new());
        }
        Some(key)
    }

    fn idle(&mut self, now: u64) -> Option<u64> {
        if now < self.busy_until {
            return None;
        }
        let (key, entry) = self.by_key.iter().min_by_key(|(_, entry)| entry.history.last_at)?;
        self.busy_until = entry.history.last_at.saturating_add(PAST_MS);
        (now >= self.busy_until).then_some(*key)
    }
}
