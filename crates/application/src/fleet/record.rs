//! The record of one instance: its last report, its recent boots and its goodbyes.
//!
//! Restarts and duplicates are derived from the boots and goodbyes, not counted as they arrive. So nodes that learn the
//! same facts in different orders agree.

use super::arrival::Arrival;
use super::boot::{BootSpan, TRIAL_BYTES};
use super::counters::CounterMarks;
use super::report::{differs_only_in_progress, is_harmless, report_bytes};
use domain::{Actor, Revision};
use rollout_rules::{
    ClockOffset, EndKind, InstanceReport, KnownInstance, LOST_AFTER, OVERDUE, ProcessEnd, ProcessSpan,
    SteadyTime, WorkHistory,
};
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

/// What an update did to a record.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum RecordChange {
    None,
    /// Only the time of the last contact is new.
    Contact,
    /// Only counters have grown, which peers may learn a second later.
    Counters,
    /// The instance has applied another revision, and its counters may have grown.
    Progress,
    /// More has changed, but nothing that could abort a rollout: the instance is new, or takes a candidate, for example.
    Harmless,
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
    /// The id of an arrival whose report differed from this one only in progress.
    pub(super) base: (u64, u64),
}

impl LastReport {
    /// A report that has arrived at this node after `earlier`.
    pub(super) fn new(
        report: Arc<InstanceReport>,
        enrolment: Option<Revision>,
        arrival: Arrival,
        earlier: Option<&Self>,
    ) -> Self {
        let is_progress = |earlier: &&Self| {
            enrolment == earlier.enrolment && differs_only_in_progress(&earlier.report, &report)
        };
        let base = earlier.filter(is_progress).map_or(arrival.id(), |earlier| earlier.base);
        Self { report, enrolment, edition: arrival.id(), arrival, base }
    }
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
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
    /// The goodbyes that name their process, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    named_goodbyes: Vec<(String, Arrival)>,
    #[serde(skip)]
    pub(super) marks: Option<Arc<CounterMarks>>,
    #[serde(skip)]
    pub(super) work: Option<Arc<WorkHistory>>,
}

impl InstanceRecord {
    pub(super) fn of_report(created: Revision, last: LastReport) -> Self {
        Self {
            created,
            boots: vec![BootSpan::of(&last.report, last.arrival)],
            last: Some(last),
            ..Self::default()
        }
    }

    pub(super) fn of_goodbye(created: Revision, boot_id: Option<&str>, arrival: Arrival) -> Self {
        match boot_id {
            Some(id) => Self { created, named_goodbyes: vec![(id.to_owned(), arrival)], ..Self::default() },
            None => Self { created, goodbyes: vec![arrival], ..Self::default() },
        }
    }

    /// What it means to a table that did not know the instance.
    pub(super) fn as_change(&self) -> RecordChange {
        let is_first_process = self.boots.len() == 1 && !self.has_left();
        if is_first_process && self.last.as_ref().is_some_and(|last| is_harmless(&last.report)) {
            RecordChange::Harmless
        } else {
            RecordChange::Content
        }
    }

    /// What it counts for in the quotas, in bytes.
    pub(super) fn bytes(&self) -> usize {
        let trials: usize = self.boots.iter().map(|boot| boot.trials.len()).sum();
        RECORD_BYTES + trials * TRIAL_BYTES + self.last.as_ref().map_or(0, |last| report_bytes(&last.report))
    }

    /// The last report or goodbye.
    pub(super) fn newest(&self) -> Option<Arrival> {
        self.farewell().or(self.last.as_ref().map(|last| last.arrival))
    }

    /// The goodbye after the last report.
    fn farewell(&self) -> Option<Arrival> {
        let last = self.last.as_ref();
        let named =
            self.named_goodbyes.iter().filter(|(id, _)| last.is_none_or(|last| last.report.boot_id == *id));
        let mut goodbyes = self.goodbyes.last().into_iter().chain(named.map(|(_, goodbye)| goodbye));
        goodbyes.find(|goodbye| last.is_none_or(|last| goodbye.is_after(last.arrival))).copied()
    }

    pub(crate) fn silent(&self, now: SteadyTime) -> Duration {
        self.newest().map_or(Duration::MAX, |newest| now.since(newest.at))
    }

    pub(super) fn has_left(&self) -> bool {
        self.last.is_none() || self.farewell().is_some()
    }

    /// Converts all times to another clock.
    pub(crate) fn shift(&mut self, offset: ClockOffset) {
        for boot in &mut self.boots {
            boot.shift(offset);
        }
        let named = self.named_goodbyes.iter_mut().map(|(_, goodbye)| goodbye);
        for arrival in named.chain(&mut self.goodbyes).chain(self.last.as_mut().map(|last| &mut last.arrival))
        {
            arrival.at = offset.convert(arrival.at);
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
        // The environment was deleted and created again. Only the record of the newer one counts.
        if self.created != other.created {
            if self.created > other.created {
                return RecordChange::None;
            }
            *self = other;
            return RecordChange::Content;
        }

        let before = self.outline();
        for goodbye in other.goodbyes {
            if self.goodbyes.iter().all(|known| known.id() != goodbye.id()) {
                let after = self.goodbyes.iter().rposition(|known| goodbye.is_after(*known));
                self.goodbyes.insert(after.map_or(0, |at| at + 1), goodbye);
            }
        }
        for (id, goodbye) in other.named_goodbyes {
            if self.named_goodbyes.iter().all(|(_, known)| known.id() != goodbye.id()) {
                let after = self.named_goodbyes.iter().rposition(|(_, known)| goodbye.is_after(*known));
                self.named_goodbyes.insert(after.map_or(0, |at| at + 1), (id, goodbye));
            }
        }
        self.named_goodbyes.drain(..self.named_goodbyes.len().saturating_sub(GOODBYES_MAX));

        // The boots come before the report, because `replace_report` compares the places of two processes.
        for boot in other.boots {
            self.add_boot(boot);
        }
        let change = other.last.map_or(RecordChange::None, |new| self.replace_report(new));

        self.earlier_restarts = self.earlier_restarts.max(other.earlier_restarts);
        self.trim_goodbyes();
        if self.outline() == before { change } else { RecordChange::Content }
    }

    /// Takes a report if it is the newer one. A process that still drains does not displace its successor.
    fn replace_report(&mut self, new: LastReport) -> RecordChange {
        let Some(old) = &self.last else {
            self.last = Some(new);
            return RecordChange::Content;
        };

        let place = |last: &LastReport| self.boots.iter().position(|boot| boot.id == last.report.boot_id);
        let yields = |last: &LastReport, other| last.report.vitals.is_stopping && place(last) < place(other);
        let may_replace = new.arrival.is_after(old.arrival) || yields(old, &new);
        if yields(&new, old) || !may_replace {
            return RecordChange::None;
        }

        let change = if new.base != old.base {
            let is_same_process = old.report.boot_id == new.report.boot_id;
            if is_same_process && is_harmless(&new.report) {
                RecordChange::Harmless
            } else {
                RecordChange::Content
            }
        } else if old.report.applied != new.report.applied {
            RecordChange::Progress
        } else if old.report.vitals == new.report.vitals {
            RecordChange::Contact
        } else {
            RecordChange::Counters
        };

        if self.marks.is_some() || !new.report.vitals.signals.is_empty() {
            Arc::make_mut(self.marks.get_or_insert_default()).follow(
                &old.report,
                &new.report,
                new.arrival.at,
            );
        }
        // A process that reports beside its successor would have all its work counted again with each report.
        let is_next = old.report.boot_id == new.report.boot_id
            || place(&new).is_some_and(|at| self.boots[at].first.is_after(old.arrival));
        if is_next && (self.work.is_some() || new.report.vitals.measures.is_some()) {
            Arc::make_mut(self.work.get_or_insert_default()).follow(&old.report, &new.report);
        }
        self.last = Some(new);
        change
    }

    /// What tells whether a merge has added a boot or a goodbye.
    fn outline(&self) -> (bool, Vec<(u64, u64)>) {
        let arrivals = self
            .boots
            .iter()
            .map(|boot| &boot.first)
            .chain(&self.goodbyes)
            .chain(self.named_goodbyes.iter().map(|(_, goodbye)| goodbye));
        (self.has_left(), arrivals.map(|arrival| arrival.id()).collect())
    }

    fn add_boot(&mut self, mut boot: BootSpan) {
        if let Some(at) = self.boots.iter().position(|known| known.id == boot.id) {
            let mut known = self.boots.remove(at);
            known.merge(&boot);
            boot = known;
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
        new.first.is_after(old.last) && self.goodbye_of(old, Some(new)).is_none()
    }

    /// When a process said that it leaves.
    fn goodbye_of(&self, boot: &BootSpan, next: Option<&BootSpan>) -> Option<SteadyTime> {
        let named = self.named_goodbyes.iter().filter(|(id, _)| *id == boot.id).map(|(_, goodbye)| goodbye);
        let unnamed =
            self.goodbyes.iter().filter(|goodbye| next.is_none_or(|next| next.first.is_after(**goodbye)));
        boot.stopping.or_else(|| {
            named.chain(unnamed).find(|goodbye| goodbye.is_after(boot.last)).map(|goodbye| goodbye.at)
        })
    }

    /// Its processes, the one of the last report last. `heard` says when this node last heard each peer.
    pub(super) fn processes(
        &self,
        seen: &KnownInstance,
        heard: &std::collections::BTreeMap<u64, SteadyTime>,
        now: SteadyTime,
    ) -> Vec<ProcessSpan> {
        let span = |(at, boot): (usize, &BootSpan)| {
            let next = self.boots.get(at + 1);
            let overdue = boot.last.at + OVERDUE;
            let successor = next.filter(|next| next.first.is_after(boot.last)).map(|next| next.first.at);
            let goodbye = self.goodbye_of(boot, next);
            let end = match (goodbye, successor) {
                _ if boot.has_crashed => Some((EndKind::CrashAndRestart, boot.last.at)),
                (Some(at), _) => Some((EndKind::Shutdown, at)),
                (None, Some(at)) if now.since(at) < RESTART_CONFIRMED_AFTER => {
                    Some((EndKind::Suspected, at.min(overdue)))
                }
                // Its node may have a goodbye that it could not pass on.
                (None, Some(at)) if heard.get(&boot.last.origin).is_some_and(|heard| *heard < at) => {
                    Some((EndKind::Shutdown, at))
                }
                (None, Some(at)) => Some((EndKind::CrashAndRestart, at.min(overdue))),
                // Its credential was revoked, or it was one of two processes with this id.
                (None, None) if seen.has_left || (now >= overdue && boot.id != seen.report.boot_id) => {
                    Some((EndKind::Shutdown, boot.last.at))
                }
                (None, None) if seen.silent >= LOST_AFTER => Some((EndKind::Silence, overdue)),
                (None, None) => (now >= overdue).then_some((EndKind::Suspected, overdue)),
            };

            ProcessSpan {
                began: boot.first.at,
                last_report: boot.last.at,
                alive_until: goodbye.unwrap_or(boot.last.at),
                starting_since: boot.starting,
                was_never_ready: boot.was_never_ready,
                end: end.map(|(kind, at)| ProcessEnd { kind, at }),
                attempts: boot.trials.clone(),
            }
        };

        let mut processes: Vec<_> = self.boots.iter().enumerate().map(span).collect();
        if let Some(at) = self.boots.iter().rposition(|boot| boot.id == seen.report.boot_id) {
            processes[at..].rotate_left(1);
        }
        processes
    }

    /// Whether a process has reported after the start of a later one, and neither is lost.
    fn is_duplicate(&self, now: SteadyTime) -> bool {
        let live = || {
            self.boots.iter().filter(|boot| now.since(boot.last.at) < LOST_AFTER && boot.stopping.is_none())
        };
        live().enumerate().any(|(at, old)| live().skip(at + 1).any(|new| old.last.is_after(new.first)))
    }

    /// `None` without a report.
    pub(super) fn instance(&self, credential: &Actor, now: SteadyTime) -> Option<KnownInstance> {
        let mut restarted = None;
        let mut restarts = self.earlier_restarts;
        for pair in self.boots.windows(2) {
            let since = now.since(pair[1].first.at);
            if since >= RESTART_CONFIRMED_AFTER && self.is_restart(&pair[0], &pair[1]) {
                restarted = Some(since);
                restarts = restarts.saturating_add(1);
            }
        }

        let report = self.last.as_ref()?.report.clone();
        let silent = self.silent(now);
        Some(KnownInstance {
            credential: credential.clone(),

            // A process that was killed while it drained has still left in good order.
            has_left: self.has_left() || (report.vitals.is_stopping && silent >= OVERDUE),
            report,
            silent,
            restarted,
            restarts,
            is_duplicate: self.is_duplicate(now),
        })
    }
}
