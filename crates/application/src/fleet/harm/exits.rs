//! The ended processes of one service group, and whether they end far more often than before a change.
//!
//! A deploy or a scale-in ends each old process once, and the new ones stay. A harmful change also ends the new ones.

use super::requests::{CandidateSet, EnvironmentRequests};
use super::timeline::WATCHED_FOR;
use domain::{CohortTag, HarmSymptom};
use rollout_rules::{EndKind, InstanceHistory, ProcessSpan, SteadyTime};
use std::collections::BTreeMap;
use std::time::Duration;

/// Ends are unusual at more than so many times their earlier rate.
const USUAL_FACTOR: u64 = 3;
/// The shortest time over which a rate is taken.
const RATE_SPAN_MIN: Duration = Duration::from_mins(1);
/// A shorter past does not show what is usual.
const PAST_MIN: Duration = Duration::from_secs(15);
/// So many processes must have started and left one after the other. Three deploys in a row cause two.
const GENERATIONS_MIN: usize = 3;

struct ProcessExit {
    began: SteadyTime,
    at: SteadyTime,
    kind: EndKind,
    /// The end of a process with a candidate counts against its rollout instead, until that is applied.
    candidates: CandidateSet,
}

#[derive(Default)]
pub(super) struct GroupExits {
    /// By instance. The record of an instance has only its last few processes.
    exits: BTreeMap<CohortTag, Vec<ProcessExit>>,
    /// When each of the running processes began.
    running: Vec<SteadyTime>,
}

impl ProcessExit {
    fn of(process: &ProcessSpan) -> Option<Self> {
        let end = process.end.filter(|end| end.kind != EndKind::Suspected)?;
        let held = process.attempts.iter().filter(|(_, attempt)| attempt.is_held).map(|(number, _)| *number);
        Some(Self { began: process.began, at: end.at, kind: end.kind, candidates: held.collect() })
    }

    fn is_crash(&self) -> bool {
        self.kind != EndKind::Shutdown
    }
}

impl GroupExits {
    pub(super) fn follow(
        &mut self,
        instances: &[InstanceHistory],
        requests: EnvironmentRequests<'_>,
        now: SteadyTime,
    ) {
        for instance in instances.iter().filter(|instance| !instance.is_node_unheard) {
            let recorded_from = instance.processes.iter().map(|process| process.began).min();
            let exits = self.exits.entry(instance.tag).or_default();
            exits.retain(|exit| Some(exit.began) < recorded_from);
            exits.extend(instance.processes.iter().filter_map(ProcessExit::of));
        }
        self.exits.retain(|_, exits| {
            exits.retain_mut(|exit| {
                let Some(rolling) = requests.still_rolling(exit.candidates.iter().copied()) else {
                    return false;
                };
                exit.candidates = rolling;
                now.since(exit.at) < 2 * WATCHED_FOR
            });
            !exits.is_empty()
        });

        let present = instances.iter().filter(|instance| instance.is_present());
        self.running = present.filter_map(|instance| Some(instance.processes.last()?.began)).collect();
    }

    /// The number of running processes that had begun by this time.
    pub(super) fn running_since(&self, time: SteadyTime) -> usize {
        self.running.iter().filter(|began| **began <= time).count()
    }

    pub(super) fn first_after(&self, time: SteadyTime, counts_shutdowns: bool) -> Option<SteadyTime> {
        let exits = self.between(time, SteadyTime::NEVER).filter(|exit| counts_shutdowns || exit.is_crash());
        exits.map(|exit| exit.at).min()
    }

    /// `size` is the number of processes that ran before the change. The past begins at `known_from`.
    pub(super) fn symptom(
        &self,
        known_from: SteadyTime,
        changed: SteadyTime,
        size: usize,
        now: SteadyTime,
    ) -> Option<HarmSymptom> {
        if size == 0 || changed.since(known_from) < PAST_MIN {
            return None;
        }
        let usual_rate = |counts: fn(&ProcessExit) -> bool| {
            let rate = |span: Duration| {
                let span = span.min(changed.since(known_from));
                per_hour(self.between(changed - span, changed).filter(|exit| counts(exit)).count(), span)
            };
            rate(WATCHED_FOR).max(rate(RATE_SPAN_MIN))
        };
        let rate = |count| per_hour(count, now.since(changed).max(RATE_SPAN_MIN));

        // Old processes that fell silent and were replaced may have been killed by a deploy.
        let has_halved = 2 * self.running.len() <= size;
        let is_telling =
            |exit: &&ProcessExit| exit.kind != EndKind::Silence || exit.began > changed || has_halved;
        let crashes = self.between(changed, now).filter(|exit| exit.is_crash()).filter(is_telling).count();
        let crashes_min = if self.running.is_empty() { size.min(2) } else { (size / 10).max(2) };
        let usual_per_hour = usual_rate(ProcessExit::is_crash);
        if crashes >= crashes_min && rate(crashes) > USUAL_FACTOR * usual_per_hour {
            return Some(HarmSymptom::Crashes { usual_per_hour });
        }

        // Short jobs come and go beside processes that stay.
        let have_old_ones_left = 2 * self.running_since(changed) <= size;
        // A life that is longer than the known past may be the usual one.
        let is_young = |exit: &&ProcessExit| {
            exit.began > changed && exit.at.since(exit.began) < changed.since(known_from)
        };
        let young: Vec<_> = self.between(changed, now).filter(is_young).collect();
        let usual_per_hour = usual_rate(|_| true);
        let keep_leaving =
            rate(young.len()) > USUAL_FACTOR * usual_per_hour && generations(young) >= GENERATIONS_MIN;
        (have_old_ones_left && keep_leaving).then_some(HarmSymptom::RepeatedExits { usual_per_hour })
    }

    /// Whether the crashes in this span, and the shutdowns if they count, are near their usual rate.
    pub(super) fn are_usual(
        &self,
        usual_per_hour: u64,
        counts_shutdowns: bool,
        span: Duration,
        now: SteadyTime,
    ) -> bool {
        let count = self.between(now - span, now).filter(|exit| counts_shutdowns || exit.is_crash()).count();
        per_hour(count, span) <= 2 * usual_per_hour
    }

    fn between(&self, from: SteadyTime, until: SteadyTime) -> impl Iterator<Item = &ProcessExit> {
        let stable = self.exits.values().flatten().filter(|exit| exit.candidates.is_empty());
        stable.filter(move |exit| exit.at > from && exit.at <= until)
    }
}

fn per_hour(count: usize, span: Duration) -> u64 {
    count as u64 * 3600 / span.as_secs().max(1)
}

/// The length of the longest series of processes in which each began after the end of the one before.
fn generations(mut exits: Vec<&ProcessExit>) -> usize {
    exits.sort_by_key(|exit| exit.at);
    exits.dedup_by(|later, earlier| later.began < earlier.at);
    exits.len()
}
