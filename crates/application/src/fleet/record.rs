//! The record of one instance: its last report, its recent boots and its goodbyes.
//!
//! Restarts and duplicates are derived from the boots and goodbyes, not counted as they arrive. So nodes that learn the
//! same facts in different orders agree.

use super::report::{InstanceReport, KnownInstance, LOST_AFTER};
use domain::{Actor, Revision};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// A new boot counts as a restart only after this time, because another node may have received a goodbye.
const RESTART_CONFIRMED_AFTER: Duration = Duration::from_secs(2);
/// Maximum number of boots in a record.
const BOOTS_MAX: usize = 8;
/// Maximum number of goodbyes in a record: more than there are gaps around the boots.
const GOODBYES_MAX: usize = BOOTS_MAX + 1;
/// What a record counts for besides the texts of its report, in bytes.
const RECORD_BYTES: usize = 1280;

/// A time on the steady clock of one node, in microseconds. Negative if it is before the start of that clock.
pub(crate) type Micros = i64;

pub(super) fn micros(duration: Duration) -> Micros {
    Micros::try_from(duration.as_micros()).unwrap_or(Micros::MAX)
}

/// The time from `then` to `now`; zero if `then` is later.
pub(crate) fn age(then: Micros, now: Micros) -> Duration {
    Duration::from_micros(u64::try_from(now.saturating_sub(then)).unwrap_or_default())
}

/// The arrival of a report or a goodbye at a node.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) struct Arrival {
    /// The process that received it.
    pub(crate) origin: u64,
    /// Its position among the arrivals of that process.
    pub(crate) sequence: u64,
    pub(crate) at: Micros,
}

impl Arrival {
    pub(super) fn id(self) -> (u64, u64) {
        (self.origin, self.sequence)
    }

    pub(crate) fn is_after(self, other: Self) -> bool {
        if self.origin == other.origin {
            self.sequence > other.sequence
        } else {
            (self.at, self.origin) > (other.at, other.origin)
        }
    }
}

/// What an update did to a record.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum RecordChange {
    None,
    /// Only the time of the last contact is new.
    Contact,
    Content,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct LastReport {
    pub(super) report: Arc<InstanceReport>,
    /// The revision of the instance's enrolment.
    pub(super) enrolment: Option<Revision>,
    /// The id of the arrival that first had this content.
    pub(crate) edition: (u64, u64),
    pub(crate) arrival: Arrival,
}

/// The first and the last report with one boot id.
#[derive(Clone, Debug, Deserialize, Serialize)]
struct BootSpan {
    id: String,
    first: Arrival,
    last: Arrival,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct InstanceRecord {
    /// The revision that created the environment.
    pub(super) created: Revision,
    /// `None` if this node has only seen a goodbye.
    pub(crate) last: Option<LastReport>,
    /// The oldest first.
    boots: Vec<BootSpan>,
    /// The oldest first.
    goodbyes: Vec<Arrival>,
    /// The restarts after boots that are no longer in the record.
    earlier_restarts: u32,
}

impl InstanceRecord {
    pub(super) fn of_report(created: Revision, last: LastReport) -> Self {
        let boot = BootSpan { id: last.report.boot_id.clone(), first: last.arrival, last: last.arrival };
        Self { created, last: Some(last), boots: vec![boot], goodbyes: Vec::new(), earlier_restarts: 0 }
    }

    pub(super) fn of_goodbye(created: Revision, arrival: Arrival) -> Self {
        Self { created, last: None, boots: Vec::new(), goodbyes: vec![arrival], earlier_restarts: 0 }
    }

    /// What it counts for in the quotas, in bytes.
    pub(super) fn bytes(&self) -> usize {
        RECORD_BYTES + self.last.as_ref().map_or(0, |last| last.report.bytes())
    }

    /// The last report or goodbye.
    pub(super) fn newest(&self) -> Option<Arrival> {
        let goodbye = self.goodbyes.last().copied();
        if self.has_left() { goodbye } else { self.last.as_ref().map(|last| last.arrival) }
    }

    pub(crate) fn silent(&self, now: Micros) -> Duration {
        self.newest().map_or(Duration::MAX, |newest| age(newest.at, now))
    }

    pub(super) fn has_left(&self) -> bool {
        let Some(last) = &self.last else { return true };
        self.goodbyes.last().is_some_and(|goodbye| goodbye.is_after(last.arrival))
    }

    /// Converts all times to another clock.
    pub(crate) fn shift(&mut self, by: Micros) {
        let boots = self.boots.iter_mut().flat_map(|boot| [&mut boot.first, &mut boot.last]);
        for arrival in boots.chain(&mut self.goodbyes).chain(self.last.as_mut().map(|last| &mut last.arrival))
        {
            arrival.at = arrival.at.saturating_add(by);
        }
    }

    /// Records that the last report arrived again.
    pub(super) fn repeat(&mut self, arrival: Arrival) -> RecordChange {
        let had_left = self.has_left();
        let Some(last) = self.last.as_mut().filter(|last| arrival.is_after(last.arrival)) else {
            return RecordChange::None;
        };
        last.arrival = arrival;
        if let Some(boot) = self.boots.iter_mut().find(|boot| boot.id == last.report.boot_id) {
            boot.last = arrival;
        }
        if had_left == self.has_left() { RecordChange::Contact } else { RecordChange::Content }
    }

    /// Adds what another record of the same instance knows.
    pub(super) fn merge(&mut self, other: Self) -> RecordChange {
        if self.created != other.created {
            if self.created > other.created {
                return RecordChange::None;
            }
            *self = other;
            return RecordChange::Content;
        }
        let (before, mut change) = (self.outline(), RecordChange::None);
        if let Some(new) = other.last
            && self.last.as_ref().is_none_or(|old| new.arrival.is_after(old.arrival))
        {
            let is_same = |old: &LastReport| old.report == new.report && old.enrolment == new.enrolment;
            let is_repeated = self.last.as_ref().is_some_and(is_same);
            change = if is_repeated { RecordChange::Contact } else { RecordChange::Content };
            self.last = Some(new);
        }
        for goodbye in other.goodbyes {
            if self.goodbyes.iter().all(|known| known.id() != goodbye.id()) {
                let after = self.goodbyes.iter().rposition(|known| goodbye.is_after(*known));
                self.goodbyes.insert(after.map_or(0, |at| at + 1), goodbye);
            }
        }
        for boot in other.boots {
            self.add_boot(boot);
        }
        self.earlier_restarts = self.earlier_restarts.max(other.earlier_restarts);
        self.trim_goodbyes();
        if self.outline() == before { change } else { RecordChange::Content }
    }

    /// What tells whether a merge has added a boot or a goodbye.
    fn outline(&self) -> (bool, Vec<(u64, u64)>) {
        let arrivals = self.boots.iter().map(|boot| &boot.first).chain(&self.goodbyes);
        (self.has_left(), arrivals.map(|arrival| arrival.id()).collect())
    }

    fn add_boot(&mut self, mut boot: BootSpan) {
        if let Some(at) = self.boots.iter().position(|known| known.id == boot.id) {
            let known = self.boots.remove(at);
            boot.first = if known.first.is_after(boot.first) { boot.first } else { known.first };
            boot.last = if boot.last.is_after(known.last) { boot.last } else { known.last };
        }
        let after = self.boots.iter().rposition(|known| boot.first.is_after(known.first));
        self.boots.insert(after.map_or(0, |at| at + 1), boot);
        if self.boots.len() > BOOTS_MAX {
            // A boot that is older than all others was dropped and counted before.
            let is_counted = after.is_some() && self.is_restart(&self.boots[0], &self.boots[1]);
            self.earlier_restarts = self.earlier_restarts.saturating_add(is_counted.into());
            self.boots.remove(0);
        }
    }

    /// Drops goodbyes that another one follows before the next boot.
    fn trim_goodbyes(&mut self) {
        while self.goodbyes.len() > GOODBYES_MAX {
            let has_boot = |pair: &[Arrival]| {
                self.boots.iter().any(|boot| boot.first.is_after(pair[0]) && pair[1].is_after(boot.first))
            };
            let redundant = self.goodbyes.windows(2).position(|pair| !has_boot(pair));
            self.goodbyes.remove(redundant.unwrap_or_default());
        }
    }

    /// Whether the process `old` ended without a goodbye before `new` began.
    fn is_restart(&self, old: &BootSpan, new: &BootSpan) -> bool {
        let is_between = |goodbye: &Arrival| goodbye.is_after(old.last) && new.first.is_after(*goodbye);
        new.first.is_after(old.last) && !self.goodbyes.iter().any(is_between)
    }

    /// Whether a process has reported after the start of a later one, and neither is lost.
    fn is_duplicate(&self, now: Micros) -> bool {
        let live = || self.boots.iter().filter(|boot| age(boot.last.at, now) < LOST_AFTER);
        live().enumerate().any(|(at, old)| live().skip(at + 1).any(|new| old.last.is_after(new.first)))
    }

    /// `None` without a report.
    pub(super) fn instance(&self, credential: &Actor, now: Micros) -> Option<KnownInstance> {
        let (mut restarted, mut restarts) = (None, self.earlier_restarts);
        for pair in self.boots.windows(2) {
            let since = age(pair[1].first.at, now);
            if since >= RESTART_CONFIRMED_AFTER && self.is_restart(&pair[0], &pair[1]) {
                (restarted, restarts) = (Some(since), restarts.saturating_add(1));
            }
        }
        Some(KnownInstance {
            credential: credential.clone(),
            report: self.last.as_ref()?.report.clone(),
            silent: self.silent(now),
            has_left: self.has_left(),
            restarted,
            restarts,
            is_duplicate: self.is_duplicate(now),
        })
    }
}
