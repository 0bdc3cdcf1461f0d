//! The report: a plain-text table that grows row by row, and the same numbers as JSON.

mod requests;
mod watches;

use std::collections::BTreeMap;
use std::time::SystemTime;

use anyhow::Result;
use serde::Serialize;

use crate::contender::SUBJECT;
use crate::guardian::API_KEYS;
use crate::machine::Machine;
use crate::settings::Settings;
use crate::turns::Spread;
pub use requests::{Cell, Row};
pub use watches::{WatchCell, WatchRow, WatchTurn};

/// A run counts as disturbed if other processes use more CPU than this, in percent of one core.
const BUSY_PERCENT: f64 = 30.0;

/// The whole run.
#[derive(Debug, Serialize)]
pub struct Report {
    command: String,
    started_unix_seconds: u64,
    versions: Vec<String>,
    machine: Machine,
    seconds: f64,
    warm_up_seconds: f64,
    rounds: usize,
    endpoints: &'static str,
    client_threads: usize,
    keys: usize,
    changed_settings: Vec<String>,
    idle_cpu_percent: BTreeMap<&'static str, Spread>,
    rows: Vec<Row>,
    pub watches: Vec<WatchRow>,
}

impl Report {
    pub fn new(settings: &Settings, machine: Machine, versions: Vec<String>) -> Result<Self> {
        let typed = || std::env::args().collect::<Vec<_>>().join(" ");
        Ok(Self {
            command: settings.command.clone().unwrap_or_else(typed),
            started_unix_seconds: SystemTime::UNIX_EPOCH.elapsed()?.as_secs(),
            versions,
            machine,
            seconds: settings.seconds,
            warm_up_seconds: settings.warm_up,
            rounds: settings.rounds,
            endpoints: settings.endpoints.description(),
            client_threads: settings.threads,
            keys: settings.keys,
            changed_settings: settings.changed.clone(),
            idle_cpu_percent: BTreeMap::new(),
            rows: Vec::new(),
            watches: Vec::new(),
        })
    }

    pub fn print_header(&self) {
        println!("command    {}", self.command);
        println!("versions   {}", self.versions.join(", "));
        self.machine.print();
        println!("values     256 bytes over {} keys; every write a change, flushed on a majority", self.keys);
        println!(
            "guardian   HTTP/1.1 over plain TCP, {API_KEYS} API keys, JSON Schema check, history, audit, access log"
        );
        println!("peers      etcd: gRPC; Consul and nginx: HTTP/1.1; no sign-in, no TLS, no access log");
        print_settings(&self.changed_settings);
        println!("turns      median (lowest to highest) [each turn]; the order of the systems alternates");
    }

    fn print_legend(&self) {
        println!();
        println!(
            "load       closed loop, {} s x {} rounds (warm-up {} s), systems in turns, never two at once",
            self.seconds, self.rounds, self.warm_up_seconds
        );
        println!(
            "clients    one connection each, to {}; {} generator thread(s), on the servers' cores",
            self.endpoints, self.client_threads
        );
        println!(
            "units      p50 and p99 in microseconds; cli and srv: CPU microseconds per operation of the"
        );
        println!("           generator and of all nodes together; B: bytes written per operation and node;");
        println!(
            "           oth: CPU of everything else, in percent of one core (noise, and the idle systems)"
        );
    }

    /// Adds the CPU of a system's idle nodes and prints it.
    pub fn add_idle(&mut self, name: &'static str, percent: Spread) {
        if self.idle_cpu_percent.is_empty() {
            println!(
                "\nCPU of all idle nodes in percent of one core, in the same intervals of {} s",
                self.seconds
            );
        }
        let mean = percent.by_round.iter().sum::<f64>() / count(self.rounds as u64);
        println!("  {name:<9} mean {mean:.2}; {percent}");
        self.idle_cpu_percent.insert(name, percent);
    }

    /// Adds a row and prints it.
    pub fn add(&mut self, row: Row) {
        if self.rows.is_empty() {
            self.print_legend();
        }
        row.print();
        self.rows.push(row);
    }

    /// The number of wrong or missing responses.
    pub fn errors(&self) -> u64 {
        self.rows.iter().flat_map(Row::systems).map(|numbers| numbers.errors).sum()
    }

    pub fn print_footer(&self) {
        println!();
        let busiest = self.rows.iter().flat_map(Row::systems).map(|numbers| numbers.other_cpu_percent);
        let busiest = busiest.fold(0.0, f64::max);
        if busiest > BUSY_PERCENT {
            println!(
                "busy       other processes used up to {busiest:.0} % of a core: measure again when it is quiet"
            );
        }
        println!("errors     {}", self.errors());
        for error in
            self.rows.iter().flat_map(Row::systems).filter_map(|numbers| numbers.first_error.as_ref())
        {
            println!("           {error}");
        }
    }
}

/// Prints the settings that differ from the defaults, as lines of a header.
pub fn print_settings(changed: &[String]) {
    println!("settings   the defaults{}", if changed.is_empty() { "" } else { ", except" });
    for setting in changed {
        println!("           {setting}");
    }
}

fn print_cpu(system: &str, servers: &[f64], generator: &[f64]) {
    println!("  {system:<9} CPU seconds in each turn: servers {servers:.2?}, generator {generator:.2?}");
}

/// Compares Guardian with each other system, under names such as `guardian_to_etcd`.
fn ratios<N, R>(systems: &BTreeMap<&str, N>, divide: impl Fn(&N, &N) -> R) -> BTreeMap<String, R> {
    let Some(subject) = systems.get(SUBJECT) else { return BTreeMap::new() };
    let others = systems.iter().filter(|(name, _)| **name != SUBJECT);
    others.map(|(name, other)| (format!("{SUBJECT}_to_{name}"), divide(subject, other))).collect()
}

#[expect(clippy::cast_precision_loss, reason = "counts and microseconds are far below 2^52")]
pub fn count(number: u64) -> f64 {
    number as f64
}
