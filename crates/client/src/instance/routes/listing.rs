//! What a report says of the routes: the runs that a change may have caused, and the routes that a node has asked for.

use super::entries::RouteEntry;
use super::results::{PAST_MS, ResultKind, ResultRun};
use super::table::RouteTable;
use guardian_api::{RouteBody, RoutePastBody, RouteRunBody, RoutesBody, RunKindBody};
use std::cmp::Reverse;
use std::ptr;

const UNLIKELY_RUNS_MAX: usize = 8;
const ASKED_MAX: usize = 16;
/// How many entries `Guardian-All-Routes` adds.
const ALL_ROUTES_MAX: usize = 100;

impl RouteTable {
    /// Takes the header `Guardian-Routes` of a response to a report.
    pub(crate) fn ask(&mut self, header: Option<&str>) {
        let numbers =
            header.unwrap_or_default().split(',').filter_map(|number| number.trim().parse::<u32>().ok());
        self.asked = numbers.take(ASKED_MAX).collect();
        self.asked.sort_unstable();
        self.asked.dedup();
    }

    /// Takes the header `Guardian-All-Routes` of a response to a report.
    pub(crate) fn ask_for_all(&mut self, header: Option<&str>) {
        self.lists_all = header == Some("true");
    }

    pub(crate) fn report(&mut self, now: u64) -> RoutesBody {
        self.drop_unwatched(now);
        let unlikely = self.unlikely_runs(now);
        let (asked, unknown) = self.asked_entries(now);

        let mut listed: Vec<_> = unlikely.iter().map(|(entry, run)| (*entry, Some(*run))).collect();
        let is_listed = |run: &ResultRun| unlikely.iter().any(|(_, listed)| ptr::eq(*listed, run));
        for entry in asked {
            if entry.history.runs().next().is_none() {
                listed.push((entry, None));
            }
            listed.extend(entry.history.runs().filter(|run| !is_listed(run)).map(|run| (entry, Some(run))));
        }

        let mut body = RoutesBody::new();
        body.unknown = unknown;
        for (entry, run) in listed {
            let mut item = item(entry, run, now);
            item.counts = self.lists_all.then(|| entry.history.counts.clone());
            body.items.push(item);
        }
        body
    }

    /// Each entry that either header has asked for, once, and the numbers that belong to no entry.
    fn asked_entries(&self, now: u64) -> (Vec<&RouteEntry>, Vec<u32>) {
        let mut entries = Vec::new();
        let mut unknown = Vec::new();
        if self.lists_all {
            entries
                .extend(self.entries().filter(|entry| now.saturating_sub(entry.history.last_at) <= PAST_MS));
            entries.sort_by_key(|entry| Reverse(entry.history.last_at));
            entries.truncate(ALL_ROUTES_MAX);
        }
        if self.asked.is_empty() {
            return (entries, unknown);
        }

        let numbered: Vec<_> = self.entries().map(|entry| (entry.number(), entry)).collect();
        for asked in &self.asked {
            match numbered.iter().find(|(number, _)| number == asked) {
                None => unknown.push(*asked),
                Some((_, entry)) if entries.iter().any(|listed| ptr::eq(*listed, *entry)) => {}
                Some((_, entry)) => entries.push(*entry),
            }
        }
        (entries, unknown)
    }

    fn unlikely_runs(&self, now: u64) -> Vec<(&RouteEntry, &ResultRun)> {
        let runs = self.entries().flat_map(|entry| entry.history.runs().map(move |run| (entry, run)));
        let mut runs: Vec<_> = runs
            .filter(|(_, run)| now.saturating_sub(run.began_at) <= PAST_MS && run.is_unlikely())
            .collect();

        let precedes_change = |run: &ResultRun| Some(run.began_at) < self.changes.changed_at;
        runs.sort_by(|(_, left), (_, right)| {
            let by_change = precedes_change(left).cmp(&precedes_change(right));
            by_change.then(left.log_chance().total_cmp(&right.log_chance()))
        });
        runs.truncate(UNLIKELY_RUNS_MAX);
        runs
    }
}

fn item(entry: &RouteEntry, run: Option<&ResultRun>, now: u64) -> RouteBody {
    let counted = run.map_or_else(|| entry.history.past(now), |run| run.past);
    let mut past = RoutePastBody::new();
    past.elapsed_ms = counted.elapsed_ms;
    past.successes = counted.count(ResultKind::Success).into();
    past.redirects = counted.count(ResultKind::Redirect).into();
    past.client_errors = counted.count(ResultKind::ClientError).into();
    past.failures = counted.count(ResultKind::Failure).into();

    let age = |at: u64| now.saturating_sub(at);
    let mut item = RouteBody::new(&entry.name, past, age(entry.history.last_at));
    item.flag = entry.flag.as_ref().map(|flag| flag.key.clone());
    item.variant = entry.flag.as_ref().map(|flag| flag.variant.clone());
    item.run = run.and_then(|run| {
        let kind = match run.kind {
            ResultKind::Success => return None,
            ResultKind::Redirect => RunKindBody::Redirect,
            ResultKind::ClientError => RunKindBody::ClientError,
            ResultKind::Failure => RunKindBody::Failure,
        };
        Some(RouteRunBody::new(kind, run.results.into(), age(run.began_at), age(run.last_at)))
    });
    item
}
