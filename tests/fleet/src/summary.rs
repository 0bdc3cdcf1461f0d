//! The figures of many runs.

use crate::oracle::RunResult;
use crate::scenario::Scenario;
use std::collections::BTreeMap;

pub struct SeedRun {
    pub scenario: Scenario,
    pub result: RunResult,
}

impl SeedRun {
    pub fn has_violation(&self) -> bool {
        !self.result.violations.is_empty()
    }

    pub fn is_harmful(&self) -> bool {
        self.scenario.harm.is_some()
    }

    pub fn is_stopped_harm(&self) -> bool {
        self.is_harmful() && self.result.stops.contains_key(&0)
    }

    pub fn is_false_alarm(&self) -> bool {
        !self.is_harmful() && !self.result.stops.is_empty()
    }

    fn disturbances(&self) -> Vec<String> {
        let names: Vec<_> = self.scenario.disturbances.iter().map(|kind| format!("{kind:?}")).collect();
        if names.is_empty() { vec!["Calm".to_owned()] } else { names }
    }

    fn work_disturbance(&self) -> Vec<String> {
        self.scenario.work_disturbance.iter().map(|disturbance| format!("{:?}", disturbance.kind)).collect()
    }

    fn clients(&self) -> Vec<String> {
        let has_old = self.scenario.deployments.iter().any(|deployment| deployment.is_old);
        let kind = if has_old { "with old clients" } else { "only new clients" };
        let calm = self.scenario.disturbances.is_empty().then(|| format!("{kind}, calm"));
        calm.into_iter().chain([kind.to_owned()]).collect()
    }
}

pub fn print(runs: &[SeedRun]) {
    let all: Vec<_> = runs.iter().collect();
    let (harmful, harmless): (Vec<_>, Vec<_>) = runs.iter().partition(|run| run.is_harmful());
    println!("Scenarios with a violation: {}", share(&all, SeedRun::has_violation));
    for (kind, runs) in grouped(&all, |run| run.result.violations.keys().copied().collect()) {
        println!("  {kind:?}: {}\n    {}", seeds(&runs), runs[0].result.violations[&kind]);
    }

    println!("Harmful changes that were stopped: {}", share(&harmful, SeedRun::is_stopped_harm));
    for (kind, runs) in
        grouped(&harmful, |run| run.scenario.harm.iter().map(|harm| format!("{:?}", harm.kind)).collect())
    {
        let early = runs.iter().filter(|run| run.result.is_stopped_early).count();
        println!("  {kind:23} {}; {early} before the last stage", share(&runs, SeedRun::is_stopped_harm));
    }
    println!("Harm that left a stage, and is not promised to be caught:");
    for (excuse, runs) in grouped(&harmful, |run| run.result.excuse.into_iter().collect()) {
        let stopped = runs.iter().filter(|run| run.is_stopped_harm()).count();
        println!("  {excuse:?}: {}; {stopped} stopped later", seeds(&runs));
    }

    println!("Harmless changes that were stopped: {}", share(&harmless, SeedRun::is_false_alarm));
    for (reason, runs) in
        grouped(&harmless, |run| run.result.stops.values().take(1).map(|stop| gist(stop)).collect())
    {
        println!("  {reason}: {}", seeds(&runs));
    }
    println!("Harmless changes: how many were stopped, and their duration over bakes and restarts:");
    for (name, runs) in grouped(&harmless, SeedRun::clients)
        .into_iter()
        .chain(grouped(&harmless, SeedRun::disturbances))
        .chain(grouped(&harmless, SeedRun::work_disturbance))
    {
        let ratios = spread(runs.iter().filter_map(|run| run.result.duration_ratio).collect());
        println!("  {name:23} {:24} {ratios}", share(&runs, SeedRun::is_false_alarm));
    }
    println!("Scenarios in which reports waited: {}", share(&all, |run| run.result.delayed_reports > 0));
    println!("Commands of a scenario: {}", spread(runs.iter().map(|run| run.result.commands).collect()));
}

fn grouped<'a, K: Ord>(
    runs: &[&'a SeedRun],
    keys: impl Fn(&SeedRun) -> Vec<K>,
) -> BTreeMap<K, Vec<&'a SeedRun>> {
    let mut groups: BTreeMap<K, Vec<&SeedRun>> = BTreeMap::new();
    for run in runs {
        for key in keys(run) {
            groups.entry(key).or_default().push(run);
        }
    }
    groups
}

fn seeds(runs: &[&SeedRun]) -> String {
    let first: Vec<_> = runs.iter().take(8).map(|run| run.scenario.seed.to_string()).collect();
    format!("{} (seeds {})", runs.len(), first.join(" "))
}

fn share(runs: &[&SeedRun], counts: impl Fn(&SeedRun) -> bool) -> String {
    let count = runs.iter().filter(|run| counts(run)).count();
    let points = count * 10_000 / runs.len().max(1);
    format!("{count} of {} ({}.{:02} %)", runs.len(), points / 100, points % 100)
}

fn spread<T: PartialOrd + std::fmt::Display>(mut values: Vec<T>) -> String {
    values.sort_by(|value, other| value.partial_cmp(other).expect("numbers"));
    let Some(most) = values.last() else { return "none".to_owned() };
    format!(
        "median {:.2}, p95 {:.2}, most {most:.2}",
        values[values.len() / 2],
        values[values.len() * 95 / 100]
    )
}

/// The start of a reason, without its names and numbers.
fn gist(reason: &str) -> String {
    let is_name =
        |word: &str| word.contains(char::is_numeric) || word.contains("prod") || word.contains("staging");
    let mut words: Vec<_> = reason.split(' ').map(|word| if is_name(word) { "_" } else { word }).collect();
    words.dedup();
    words.truncate(16);
    words.join(" ")
}
