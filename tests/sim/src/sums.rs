//! The sums of the counters of many runs, and the situations that none of them has reached.

use crate::many::{RunResult, out};
use crate::nemesis::STEP_KILLS;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::process::ExitCode;

#[derive(Default)]
pub struct Sums {
    runs: u64,
    numbers: BTreeMap<String, u64>,
    faults: BTreeMap<String, u64>,
    reviews: BTreeMap<String, u64>,
    rollouts: BTreeMap<String, u64>,
    bad: Vec<u64>,
}

impl Sums {
    pub fn add(&mut self, ended: &RunResult) {
        self.runs += 1;
        if !ended.good {
            self.bad.push(ended.seed);
        }
        for (name, value) in ended.report.as_object().into_iter().flatten() {
            if let Some(number) = value.as_u64().filter(|_| name != "seed" && name != "nodes") {
                *self.numbers.entry(name.clone()).or_default() += number;
            }
        }
        for (group, sums) in
            [("faults", &mut self.faults), ("reviews", &mut self.reviews), ("rollouts", &mut self.rollouts)]
        {
            for (name, value) in ended.report[group].as_object().into_iter().flatten() {
                *sums.entry(name.clone()).or_default() += value.as_u64().unwrap_or_default();
            }
        }
    }

    fn is_good(&self) -> bool {
        self.bad.is_empty()
    }

    /// The situations of protected environments, rollouts, the queue and secrets that never occurred.
    fn missed(&self) -> Vec<&str> {
        let numbers = self.numbers.iter().filter(|(name, _)| {
            matches!(
                name.as_str(),
                "rebased_requests"
                    | "resealed_versions"
                    | "revealed_reads"
                    | "stopped_requests"
                    | "temporary_ends"
            )
        });
        let counts = self.reviews.iter().chain(&self.rollouts).chain(numbers);

        let cases = counts.filter(|(_, count)| **count == 0).map(|(name, _)| name.as_str());
        let kills = STEP_KILLS.into_iter().filter(|name| !self.faults.contains_key(*name));
        cases.chain(kills).collect()
    }

    pub fn to_json(&self) -> Value {
        json!({
            "runs": self.runs, "sums": self.numbers, "faults": self.faults, "reviews": self.reviews,
            "rollouts": self.rollouts, "bad_seeds": self.bad,
        })
    }

    /// Prints the table. Fails on a violation, and with `demands_coverage` also on a missed situation.
    pub fn conclude(&self, demands_coverage: bool) -> anyhow::Result<ExitCode> {
        self.print_counters()?;

        let missed = self.missed();
        if !missed.is_empty() {
            let verdict = if demands_coverage { "FAILED: the runs" } else { "these few runs" };
            out(format_args!("{verdict} never reached: {}", missed.join(", ")))?;
        }

        out(format_args!("{:<28} {:>9}", "histories with violations", self.bad.len()))?;
        let faults: u64 = self.faults.values().sum();
        let operations = self.numbers.get("operations").copied().unwrap_or_default();
        out(format_args!("sums: {faults} {} {operations} {}", self.runs, self.bad.len()))?;

        let is_covered = missed.is_empty() || !demands_coverage;
        Ok(if self.is_good() && is_covered { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }

    fn print_counters(&self) -> anyhow::Result<()> {
        out(format_args!("{:<28} {:>9}", "histories checked", self.runs))?;
        for (name, number) in &self.numbers {
            out(format_args!("{name:<28} {number:>9}"))?;
        }
        for (title, group) in [
            ("protected environments", &self.reviews),
            ("rollouts", &self.rollouts),
            ("faults injected", &self.faults),
        ] {
            out(format_args!("{title}"))?;
            for (name, number) in group {
                out(format_args!("  {name:<26} {number:>9}"))?;
            }
        }
        Ok(())
    }
}
