//! What a client counts about its routes, and lists in a report. It follows `sdks/conformance/routes.md`, and shares no
//! code with the product's client. A scenario ends with its only change, so no results ever have to leave the counts.

use super::scenario::FLAG;
use crate::scenario::SECOND;
use crate::work::duration_bucket;
use domain::{ConfigKey, RouteId, RouteName, RouteVariant, RunKind};
use rollout_rules::{CallCounts, RoutePast, RouteReport, RouteReports, RouteRun};
use std::collections::BTreeMap;

const PERIOD: u32 = 15 * 60 * SECOND;
const UNLIKELY_CHANCE: f64 = 0.1;
const USUAL_CHANCE: f64 = 0.02;
const UNLIKELY_RUNS_MAX: usize = 8;
const OWN_PAST_MIN: u32 = 5;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CallResult {
    Success,
    Redirect,
    ClientError,
    Failure,
}

/// How one call has ended.
#[derive(Clone, Copy)]
pub struct CallEnd {
    pub result: CallResult,
    /// Whether a client error has the status 429.
    pub is_throttled: bool,
    pub duration_ms: u64,
}

/// The counts of one id. They outlast a process that ends cleanly.
#[derive(Default)]
pub struct RouteCounts {
    entries: BTreeMap<EntryKey, RouteEntry>,
    /// The numbers in the reply to the last report.
    pub asked: Vec<u32>,
    /// Whether that reply has asked for all routes.
    pub lists_all: bool,
}

#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
struct EntryKey {
    route: &'static str,
    variant: Option<&'static str>,
}

#[derive(Default)]
struct RouteEntry {
    counts: CallCounts,
    older: PastCounts,
    newer: PastCounts,
    last_call: u32,
    failures: Option<CountedRun>,
    /// Of redirects or of client errors.
    refusals: Option<CountedRun>,
}

#[derive(Clone, Copy, Default)]
struct PastCounts {
    since: u32,
    /// By [`CallResult`].
    results: [u32; 4],
}

#[derive(Clone, Copy)]
struct CountedRun {
    result: CallResult,
    length: u32,
    first: u32,
    began: u32,
    last: u32,
    past: PastCounts,
}

impl RouteCounts {
    /// Counts a call under its route, and a request also under `*`.
    pub fn count(
        &mut self,
        route: &'static str,
        is_request: bool,
        variant: Option<&'static str>,
        end: CallEnd,
        at: u32,
    ) {
        let route_past = self.entry(EntryKey { route, variant: None }, at).past();

        for route in [route].into_iter().chain(is_request.then_some("*")) {
            let entry = self.entry(EntryKey { route, variant: None }, at);
            entry.add(end, entry.past(), at);

            if variant.is_some() {
                let entry = self.entry(EntryKey { route, variant }, at);
                let past = Some(entry.past()).filter(|own| own.total() >= OWN_PAST_MIN).unwrap_or(route_past);
                entry.add(end, past, at);
                entry.refusals = None;
            }
        }
    }

    /// `changed_at` is when the running configs last changed.
    pub fn report(&self, changed_at: u32, now: u32) -> RouteReports {
        if self.lists_all {
            return self.report_all(now);
        }

        let runs =
            self.entries.iter().flat_map(|(key, entry)| entry.runs().map(move |run| (*key, entry, run)));
        let mut listed: Vec<_> =
            runs.filter(|(_, _, run)| run.is_unlikely() && now - run.began < 2 * PERIOD).collect();
        listed.sort_by(|(_, _, left), (_, _, right)| {
            (left.began < changed_at)
                .cmp(&(right.began < changed_at))
                .then(left.chance().total_cmp(&right.chance()))
        });
        listed.truncate(UNLIKELY_RUNS_MAX);

        let mut report = RouteReports::default();
        for number in &self.asked {
            let Some((key, entry)) = self.entries.iter().find(|(key, _)| key.number() == *number) else {
                report.unknown.push(*number);
                continue;
            };
            listed.retain(|(other, _, _)| other != key);
            listed.extend(entry.runs().map(|run| (*key, entry, run)));
            if entry.runs().next().is_none() {
                report.items.push(entry.item(*key, None, now));
            }
        }
        report.items.extend(listed.into_iter().map(|(key, entry, run)| entry.item(key, Some(run), now)));
        report
    }

    fn report_all(&self, now: u32) -> RouteReports {
        let mut report = RouteReports::default();
        for (key, entry) in &self.entries {
            let runs: Vec<_> = entry.runs().map(Some).collect();
            let items = if runs.is_empty() { vec![None] } else { runs }
                .into_iter()
                .map(|run| entry.item(*key, run, now));
            report.items.extend(items.map(|item| RouteReport { counts: Some(entry.counts.clone()), ..item }));
        }

        let is_unknown = |number: &u32| self.entries.keys().all(|key| key.number() != *number);
        report.unknown = self.asked.iter().copied().filter(is_unknown).collect();
        report
    }

    fn entry(&mut self, key: EntryKey, now: u32) -> &mut RouteEntry {
        let empty = PastCounts { since: now, ..PastCounts::default() };
        let entry = self.entries.entry(key).or_insert_with(|| RouteEntry {
            older: empty,
            newer: empty,
            ..RouteEntry::default()
        });

        while now - entry.newer.since >= PERIOD {
            entry.older = entry.newer;
            entry.newer = PastCounts { since: entry.older.since + PERIOD, ..empty };
        }
        entry
    }
}

impl EntryKey {
    fn number(self) -> u32 {
        let text = self
            .variant
            .map_or(self.route.to_owned(), |variant| format!("{}\n{FLAG}\n{variant}", self.route));
        text.bytes().fold(2_166_136_261, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(16_777_619))
    }
}

impl RouteEntry {
    /// `past` is for a run that begins with this result.
    fn add(&mut self, end: CallEnd, past: PastCounts, at: u32) {
        let CallEnd { result, is_throttled, duration_ms } = end;
        let counts = &mut self.counts;
        counts.total += 1;
        match result {
            CallResult::Failure => counts.failures += 1,
            CallResult::ClientError if is_throttled => counts.throttled += 1,
            CallResult::ClientError => counts.refusals += 1,
            CallResult::Success | CallResult::Redirect => {
                let bucket = duration_bucket(duration_ms);
                counts.durations.resize(counts.durations.len().max(bucket + 1), 0);
                counts.durations[bucket] += 1;
                counts.redirects += u64::from(result == CallResult::Redirect);
            }
        }

        let continued = |run: Option<CountedRun>| match run.filter(|run| run.result == result) {
            Some(run) if run.may_be_usual() => {
                CountedRun { length: run.length + 1, began: at, last: at, ..run }
            }
            Some(run) => CountedRun { length: run.length + 1, last: at, ..run },
            None => CountedRun { result, length: 1, first: at, began: at, last: at, past },
        };

        self.failures = (result == CallResult::Failure).then(|| continued(self.failures));
        match result {
            CallResult::Success => self.refusals = None,
            CallResult::Redirect | CallResult::ClientError => self.refusals = Some(continued(self.refusals)),
            CallResult::Failure => {}
        }
        self.newer.results[result as usize] += 1;
        self.last_call = at;
    }

    fn past(&self) -> PastCounts {
        let results = std::array::from_fn(|kind| self.older.results[kind] + self.newer.results[kind]);
        PastCounts { since: self.older.since, results }
    }

    fn runs(&self) -> impl Iterator<Item = CountedRun> + use<> {
        self.failures.into_iter().chain(self.refusals)
    }

    fn item(&self, key: EntryKey, run: Option<CountedRun>, now: u32) -> RouteReport {
        let age = |time: u32| u64::from(now - time);
        let (past, until) = run.map_or((self.past(), now), |run| (run.past, run.first));
        let [successes, redirects, client_errors, failures] = past.results.map(u64::from);

        let variant = |name| RouteVariant::new(ConfigKey::parse(FLAG).expect("a key"), name).expect("a name");
        RouteReport {
            route: RouteId {
                name: RouteName::parse(key.route).expect("a name"),
                variant: key.variant.map(variant),
            },
            past: RoutePast {
                elapsed_ms: (until - past.since).into(),
                successes,
                redirects,
                client_errors,
                failures,
            },
            last_call_ms: age(self.last_call),
            run: run.map(|run| RouteRun {
                kind: match run.result {
                    CallResult::Redirect => RunKind::Redirect,
                    CallResult::ClientError => RunKind::ClientError,
                    CallResult::Success | CallResult::Failure => RunKind::Failure,
                },
                results: run.length.into(),
                began_ms: age(run.began),
                last_ms: age(run.last),
            }),
            counts: None,
        }
    }
}

impl PastCounts {
    fn total(self) -> u32 {
        self.results.iter().sum()
    }
}

impl CountedRun {
    fn is_unlikely(self) -> bool {
        self.length >= 2 && self.has_other_past() && self.chance() < UNLIKELY_CHANCE
    }

    /// Whether its results so far may have come before a change, so that it has not begun yet.
    fn may_be_usual(self) -> bool {
        self.length == 1 || (self.has_other_past() && self.chance() >= USUAL_CHANCE)
    }

    fn has_other_past(self) -> bool {
        self.past.results[self.result as usize] < self.past.total()
    }

    fn chance(self) -> f64 {
        let alike = self.past.results[self.result as usize];
        (f64::from(alike + 1) / f64::from(self.past.total() + 2)).powf(self.length.into())
    }
}
