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
        self.harm().is_some()
    }

    pub fn has_routes(&self) -> bool {
        self.scenario.routes.is_some()
    }

    /// Its name; `None` for a harmless change.
    pub fn harm(&self) -> Option<String> {
        let of_route =
            self.scenario.routes.as_ref().map(|routes| routes.case).filter(|case| case.is_harmful());
        self.scenario.harm.map(|harm| format!("{:?}", harm.kind)).or(of_route.map(|case| format!("{case:?}")))
    }

    pub fn is_stopped_harm(&self) -> bool {
        self.is_harmful() && self.result.stops.contains_key(&0)
    }

    pub fn is_false_alarm(&self) -> bool {
        !self.is_harmful() && !self.result.stops.is_empty()
    }

    /// Such as `aborted in stage 1 (lost)`.
    fn first_stop(&self) -> Option<String> {
        let change = self.result.stops.keys().next()?;
        Some(self.result.verdicts[change].to_string())
    }

    fn disturbances(&self) -> Vec<String> {
        let mut names: Vec<_> = self.scenario.disturbances.iter().map(|kind| format!("{kind:?}")).collect();
        names.extend(self.scenario.routes.iter().map(|routes| format!("{:?}", routes.case)));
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
    for (title, family) in families(runs) {
        println!("\n{title}");
        print_family(&family);
    }
}

/// One line for each family of scenarios.
pub fn print_totals(runs: &[SeedRun]) {
    for (title, family) in families(runs) {
        let (harmful, harmless): (Vec<_>, Vec<_>) = family.iter().partition(|run| run.is_harmful());
        let broken: Vec<_> = family.iter().copied().filter(|run| run.has_violation()).collect();
        println!(
            "  {title}: harm stopped {}; false aborts {}; violations {}",
            share(&harmful, SeedRun::is_stopped_harm),
            share(&harmless, SeedRun::is_false_alarm),
            seeds(&broken)
        );
    }
}

fn families(runs: &[SeedRun]) -> BTreeMap<&'static str, Vec<&SeedRun>> {
    let all: Vec<_> = runs.iter().collect();
    grouped(&all, |run| vec![if run.has_routes() { "Small services with routes" } else { "Fleets" }])
}

fn print_family(all: &[&SeedRun]) {
    let (harmful, harmless): (Vec<_>, Vec<_>) = all.iter().partition(|run| run.is_harmful());
    println!("Scenarios with a violation: {}", share(all, SeedRun::has_violation));
    for (kind, runs) in grouped(all, |run| run.result.violations.keys().copied().collect()) {
        println!("  {kind:?}: {}\n    {}", seeds(&runs), runs[0].result.violations[&kind]);
    }

    println!("Harmful changes that were stopped: {}", share(&harmful, SeedRun::is_stopped_harm));
    for (kind, runs) in grouped(&harmful, |run| run.harm().into_iter().collect()) {
        let early = runs.iter().filter(|run| run.result.is_stopped_early).count();
        println!("  {kind:23} {}; {early} before the last stage", share(&runs, SeedRun::is_stopped_harm));
    }
    println!("Harm that left a stage, and is not promised to be caught:");
    for (excuse, runs) in grouped(&harmful, |run| run.result.excuse.into_iter().collect()) {
        let stopped = runs.iter().filter(|run| run.is_stopped_harm()).count();
        println!("  {excuse:?}: {}; {stopped} stopped later", seeds(&runs));
    }

    println!("Harmless changes that were stopped: {}", share(&harmless, SeedRun::is_false_alarm));
    for (reason, runs) in grouped(&harmless, |run| run.first_stop().into_iter().collect()) {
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
    println!("Scenarios in which reports waited: {}", share(all, |run| run.result.delayed_reports > 0));
    println!("Commands of a scenario: {}", spread(all.iter().map(|run| run.result.commands).collect()));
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
