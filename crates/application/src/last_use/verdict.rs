//! Says from the stored days whether a config is in use. It does no I/O, and knows nothing of permissions.

use crate::ports::identity::{ConfigUse, ConfigUseKind, UseDay};
use domain::{ConfigId, EnvironmentName, SEGMENT_SCHEMA, State};
use std::collections::BTreeMap;

/// A key is in use for this many days after a use, so that a weekly job keeps it in use.
const IN_USE_DAYS: i64 = 7;
/// How many days a use is stored.
pub(crate) const RETAINED_DAYS: i64 = 400;
/// Maximum number of a project's prefixes that are read from the database.
pub(super) const PREFIXES_MAX: u32 = 5_000;

/// The last use of a config.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct LastUse {
    pub state: UseState,
    /// `None` if no use is stored.
    pub day: Option<UseDay>,
}

/// Whether a config is in use. Of two states, the greater one is the more cautious.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum UseState {
    /// No program can have used it after this day.
    Unused {
        since: UseDay,
    },
    Unknown(UnknownUse),
    Used,
}

/// Why it is not known whether a config is in use.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum UnknownUse {
    /// The config is older than the record, which is too short to have seen a weekly job.
    NewRecord,
    /// The caller may not read an environment that inherits it.
    NoAccess,
    /// A program reads it without saying whether it uses it.
    Bulk,
    /// Segments are copied into flags, so no program reads them.
    Segment,
    NoDatabase,
}

impl LastUse {
    pub(crate) fn unknown(reason: UnknownUse) -> Self {
        Self { state: UseState::Unknown(reason), day: None }
    }

    /// The last use of a key in both environments together.
    #[must_use]
    pub(crate) fn with(self, other: Self) -> Self {
        Self { state: self.state.max(other.state), day: self.day.max(other.day) }
    }
}

/// The stored uses of some keys of one project.
#[derive(Debug)]
pub(crate) struct KnownUses {
    pub(crate) today: UseDay,
    /// The first day of the record.
    began: UseDay,
    /// If the list of prefixes is cut, any key may have been read in bulk until this day.
    cut_at: Option<UseDay>,
    days: BTreeMap<EnvironmentName, BTreeMap<ConfigUseKind, BTreeMap<String, UseDay>>>,
}

impl KnownUses {
    /// `prefixes` are the newest ones, at most [`PREFIXES_MAX`].
    pub(super) fn new(today: UseDay, began: UseDay, prefixes: Vec<ConfigUse>) -> Self {
        let cut_at = prefixes.get(PREFIXES_MAX as usize - 1).map(|oldest| oldest.day);
        let mut known = Self { today, began, cut_at, days: BTreeMap::new() };
        known.extend(prefixes);
        known
    }

    pub(super) fn extend(&mut self, uses: impl IntoIterator<Item = ConfigUse>) {
        for ConfigUse { environment, kind, name, day } in uses {
            let names = self.days.entry(environment.name).or_default().entry(kind).or_default();
            names.entry(name).and_modify(|last| *last = day.max(*last)).or_insert(day);
        }
    }

    /// Whether a program may have read the config today or yesterday, by its name or with others.
    pub(super) fn was_read_lately(&self, state: &State, id: &ConfigId) -> bool {
        let (day, bulk) = self.last_reads(state, id);
        day.max(bulk).is_some_and(|day| self.today.0 - day.0 <= 1)
    }

    /// The last use of a config in its own environment; `None` if the config does not exist.
    pub(crate) fn of(&self, state: &State, id: &ConfigId) -> Option<LastUse> {
        let born = UseDay::of(state.environment(&id.environment_id())?.created_at);
        let oldest_layer = state.stack(id).layers.iter().map(|layer| layer.created_at).min()?;
        let created = born.max(UseDay::of(oldest_layer));

        let (day, bulk) = self.last_reads(state, id);
        let is_recent = |day: UseDay| self.today.0 - day.0 <= IN_USE_DAYS;
        let state = if day.is_some_and(is_recent) {
            UseState::Used
        } else if state.has_built_in(id, SEGMENT_SCHEMA) {
            UseState::Unknown(UnknownUse::Segment)
        } else if bulk.is_some_and(is_recent) {
            UseState::Unknown(UnknownUse::Bulk)
        } else if self.began <= created || !is_recent(self.began) {
            let retained = UseDay(self.today.0 - RETAINED_DAYS);
            let days = [day, bulk].into_iter().flatten().chain([created, retained]);
            UseState::Unused { since: days.fold(self.began, Ord::max) }
        } else {
            UseState::Unknown(UnknownUse::NewRecord)
        };
        Some(LastUse { state, day })
    }

    /// The last day on which a program used the config, and the last on which one read it without saying whether it uses it.
    fn last_reads(&self, state: &State, id: &ConfigId) -> (Option<UseDay>, Option<UseDay>) {
        // Earlier days belong to another environment of this name, which may have been another tenant's.
        let born =
            state.environment(&id.environment_id()).map(|environment| UseDay::of(environment.created_at));
        let last = |kind, name: &str| {
            let day = self.days.get(&id.environment)?.get(&kind)?.get(name).copied();
            day.filter(|day| Some(*day) >= born)
        };

        let key = id.key.as_str();
        let prefixes = (0..=key.len()).filter_map(|end| last(ConfigUseKind::Prefix, key.get(..end)?));
        let bulk = prefixes.chain(last(ConfigUseKind::Followed, key)).chain(self.cut_at).max();
        (last(ConfigUseKind::Used, key), bulk)
    }
}
