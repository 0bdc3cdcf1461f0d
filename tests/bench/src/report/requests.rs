//! The figures of all systems for one operation with one number of clients.

use std::collections::BTreeMap;

use anyhow::Result;
use serde::Serialize;

use super::{count, print_cpu, ratios};
use crate::cluster::Operation;
use crate::load::Outcome;
use crate::turns::Spread;

/// One system under one load, all rounds together.
#[derive(Debug)]
pub struct Cell {
    name: &'static str,
    nodes: usize,
    total: Outcome,
    rounds: Vec<f64>,
    cpu_us_by_round: Vec<f64>,
    cpu_seconds_by_round: Vec<(f64, f64)>,
}

impl Cell {
    pub fn new(name: &'static str, nodes: usize) -> Result<Self> {
        Ok(Self {
            name,
            nodes,
            total: Outcome::new()?,
            rounds: Vec::new(),
            cpu_us_by_round: Vec::new(),
            cpu_seconds_by_round: Vec::new(),
        })
    }

    /// Adds a round.
    pub fn add(&mut self, round: Outcome) -> Result<()> {
        self.rounds.push(count(round.latency_us.len()) / round.seconds);
        self.cpu_us_by_round.push(1e6 * round.in_all.cpu_seconds / count(round.operations.max(1)));
        self.cpu_seconds_by_round.push((round.server_cpu_seconds, round.client_cpu_seconds));
        self.total.add(round)
    }

    fn numbers(&self) -> Numbers {
        let latency = &self.total.latency_us;
        let seconds = self.total.seconds;
        let in_all = self.total.in_all;
        let operations = count(self.total.operations.max(1));
        Numbers {
            ops: latency.len(),
            ops_per_second: Spread::new(self.rounds.clone()).median,
            ops_per_second_by_round: self.rounds.clone(),
            p50_us: latency.value_at_quantile(0.5),
            p99_us: latency.value_at_quantile(0.99),
            max_us: latency.max(),
            server_cpu_us_per_op: Spread::new(self.cpu_us_by_round.clone()).median,
            server_cpu_us_per_op_by_round: self.cpu_us_by_round.clone(),
            server_cpu_seconds_by_round: self.cpu_seconds_by_round.iter().map(|round| round.0).collect(),
            client_cpu_seconds_by_round: self.cpu_seconds_by_round.iter().map(|round| round.1).collect(),
            client_cpu_us_per_op: 1e6 * self.total.client_cpu_seconds / count(latency.len().max(1)),
            written_bytes_per_op_and_node: count(in_all.written_bytes)
                / operations
                / count(self.nodes as u64),
            client_cpu_percent: 100.0 * self.total.client_cpu_seconds / seconds,
            server_cpu_percent: 100.0 * self.total.server_cpu_seconds / seconds,
            other_cpu_percent: 100.0 * self.total.other_cpu_seconds / seconds,
            errors: self.total.errors,
            first_error: self.total.first_error.clone(),
        }
    }
}

#[derive(Debug, Serialize)]
pub struct Numbers {
    ops: u64,
    ops_per_second: f64,
    ops_per_second_by_round: Vec<f64>,
    p50_us: u64,
    p99_us: u64,
    max_us: u64,
    /// CPU time of the three nodes together, including the background work after writes.
    server_cpu_us_per_op: f64,
    server_cpu_us_per_op_by_round: Vec<f64>,
    /// CPU time of the nodes together, and of the load generator, in the measured window of each round.
    server_cpu_seconds_by_round: Vec<f64>,
    client_cpu_seconds_by_round: Vec<f64>,
    /// CPU time of the load generator.
    client_cpu_us_per_op: f64,
    /// Bytes that each node wrote to disk, including the background work after writes.
    written_bytes_per_op_and_node: f64,
    /// CPU of the load generator, in percent of one core.
    client_cpu_percent: f64,
    /// CPU of the three nodes together, in percent of one core.
    server_cpu_percent: f64,
    /// CPU of all other processes of the machine, including the idle systems' nodes, in percent of one core.
    pub other_cpu_percent: f64,
    pub errors: u64,
    pub first_error: Option<String>,
}

impl Numbers {
    fn text(&self) -> String {
        format!(
            "{:>8.0} {:>8} {:>8} {:>6.1} {:>7.1} {:>6.0} {:>4.0}%",
            self.ops_per_second,
            self.p50_us,
            self.p99_us,
            self.client_cpu_us_per_op,
            self.server_cpu_us_per_op,
            self.written_bytes_per_op_and_node,
            self.other_cpu_percent
        )
    }
}

/// Guardian's number divided by that of another system.
#[derive(Debug, Serialize)]
struct Ratio {
    ops_per_second: Spread,
    server_cpu_per_op: Spread,
    p50: f64,
    p99: f64,
}

#[derive(Debug, Serialize)]
pub struct Row {
    operation: Operation,
    clients: usize,
    #[serde(flatten)]
    systems: BTreeMap<&'static str, Numbers>,
    #[serde(flatten)]
    ratios: BTreeMap<String, Ratio>,
}

impl Row {
    pub fn new(operation: Operation, clients: usize, cells: &[Cell]) -> Self {
        let systems = cells.iter().map(|cell| (cell.name, cell.numbers())).collect();
        let ratios = ratios(&systems, |of: &Numbers, to| Ratio {
            ops_per_second: Spread::ratio(&of.ops_per_second_by_round, &to.ops_per_second_by_round),
            server_cpu_per_op: Spread::ratio(
                &of.server_cpu_us_per_op_by_round,
                &to.server_cpu_us_per_op_by_round,
            ),
            p50: count(of.p50_us) / count(to.p50_us),
            p99: count(of.p99_us) / count(to.p99_us),
        });
        Self { operation, clients, systems, ratios }
    }

    pub fn systems(&self) -> impl Iterator<Item = &Numbers> {
        self.systems.values()
    }

    pub fn print(&self) {
        let load = format!("{}, {} clients", self.operation.name(), self.clients);
        println!("\n{load:<30}    ops/s   p50 us   p99 us    cli     srv      B   oth");
        for (name, numbers) in &self.systems {
            println!("  {name:<28} {}", numbers.text());
        }
        for (name, numbers) in &self.systems {
            print_cpu(name, &numbers.server_cpu_seconds_by_round, &numbers.client_cpu_seconds_by_round);
        }
        for (pair, Ratio { ops_per_second, server_cpu_per_op, p50, p99 }) in &self.ratios {
            let pair = pair.replace('_', " ");
            let cpu = server_cpu_per_op.median;
            println!("  {pair:<19} ops/s {ops_per_second}; srv {cpu:.2}, p50 {p50:.2}, p99 {p99:.2}");
        }
    }
}
