//! The figures of all systems for one number of watchers.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use hdrhistogram::Histogram;
use serde::Serialize;

use super::{count, print_cpu, ratios};
use crate::settings::Settings;
use crate::turns::Spread;

/// With fewer watchers, other changes of a node's memory hide their share.
const MEMORY_WATCHERS_MIN: usize = 1000;

/// One turn of one system.
pub struct WatchTurn {
    pub write_us: Histogram<u64>,
    /// One value for each watcher and change.
    pub event_us: Histogram<u64>,
    /// One value for each change: that of its last watcher.
    pub all_us: Histogram<u64>,
    pub opening: Duration,
    /// Of all nodes, once the watches are open.
    pub resident_kb: u64,
    pub server_cpu_us_per_open: f64,
    /// CPU time of the nodes together, and of the watchers, for all changes.
    pub server_cpu_seconds: f64,
    pub client_cpu_seconds: f64,
    pub idle_cpu_percent: Option<f64>,
}

impl WatchTurn {
    pub fn new() -> Result<Self> {
        Ok(Self {
            write_us: Histogram::new(3)?,
            event_us: Histogram::new(3)?,
            all_us: Histogram::new(3)?,
            opening: Duration::ZERO,
            resident_kb: 0,
            server_cpu_us_per_open: 0.0,
            server_cpu_seconds: 0.0,
            client_cpu_seconds: 0.0,
            idle_cpu_percent: None,
        })
    }
}

/// All turns of one system.
pub struct WatchCell {
    pub name: &'static str,
    /// The resident memory of all nodes before the first watch.
    pub base_kb: u64,
    pub turns: Vec<WatchTurn>,
}

impl WatchCell {
    fn spread(&self, figure: impl Fn(&WatchTurn) -> f64) -> Spread {
        Spread::new(self.turns.iter().map(figure))
    }

    fn latency(&self, histogram: fn(&WatchTurn) -> &Histogram<u64>) -> Result<Latency> {
        let ms = |of: &Histogram<u64>, quantile| count(of.value_at_quantile(quantile)) / 1000.0;
        let mut total = Histogram::new(3)?;
        for turn in &self.turns {
            total.add(histogram(turn))?;
        }
        Ok(Latency {
            p50: ms(&total, 0.5),
            p99: ms(&total, 0.99),
            max: ms(&total, 1.0),
            p50_by_round: self.turns.iter().map(|turn| ms(histogram(turn), 0.5)).collect(),
            p99_by_round: self.turns.iter().map(|turn| ms(histogram(turn), 0.99)).collect(),
        })
    }

    fn numbers(&self, watchers: usize) -> Result<WatchNumbers> {
        let grown_kb = count(self.turns[0].resident_kb) - count(self.base_kb);
        Ok(WatchNumbers {
            write_ms: self.latency(|turn| &turn.write_us)?,
            event_ms: self.latency(|turn| &turn.event_us)?,
            all_ms: self.latency(|turn| &turn.all_us)?,
            opening_seconds: self.spread(|turn| turn.opening.as_secs_f64()),
            server_cpu_us_per_open: self.spread(|turn| turn.server_cpu_us_per_open),
            server_cpu_us_per_event: self
                .spread(|turn| 1e6 * turn.server_cpu_seconds / count(turn.event_us.len())),
            client_cpu_us_per_event: self
                .spread(|turn| 1e6 * turn.client_cpu_seconds / count(turn.event_us.len())),
            server_cpu_seconds: self.spread(|turn| turn.server_cpu_seconds),
            client_cpu_seconds: self.spread(|turn| turn.client_cpu_seconds),
            kb_per_watcher: (watchers >= MEMORY_WATCHERS_MIN).then(|| grown_kb / count(watchers as u64)),
            idle_cpu_percent: self.turns.iter().find_map(|turn| turn.idle_cpu_percent),
        })
    }
}

#[derive(Debug, Serialize)]
struct Latency {
    p50: f64,
    p99: f64,
    max: f64,
    p50_by_round: Vec<f64>,
    p99_by_round: Vec<f64>,
}

#[derive(Debug, Serialize)]
struct WatchNumbers {
    write_ms: Latency,
    event_ms: Latency,
    all_ms: Latency,
    opening_seconds: Spread,
    server_cpu_us_per_open: Spread,
    server_cpu_us_per_event: Spread,
    client_cpu_us_per_event: Spread,
    server_cpu_seconds: Spread,
    client_cpu_seconds: Spread,
    kb_per_watcher: Option<f64>,
    idle_cpu_percent: Option<f64>,
}

impl WatchNumbers {
    fn columns(&self) -> [(&'static str, Option<f64>); 12] {
        [
            ("write p50", Some(self.write_ms.p50)),
            ("event p50", Some(self.event_ms.p50)),
            ("event p99", Some(self.event_ms.p99)),
            ("all p50", Some(self.all_ms.p50)),
            ("all p99", Some(self.all_ms.p99)),
            ("max", Some(self.all_ms.max)),
            ("srv/event", Some(self.server_cpu_us_per_event.median)),
            ("cli/event", Some(self.client_cpu_us_per_event.median)),
            ("srv/open", Some(self.server_cpu_us_per_open.median)),
            ("opening s", Some(self.opening_seconds.median)),
            ("KB each", self.kb_per_watcher),
            ("idle %", self.idle_cpu_percent),
        ]
    }
}

#[derive(Debug, Serialize)]
pub struct WatchRow {
    watchers: usize,
    #[serde(flatten)]
    systems: BTreeMap<&'static str, WatchNumbers>,
    #[serde(flatten)]
    ratios: BTreeMap<String, BTreeMap<&'static str, Spread>>,
}

impl WatchRow {
    pub fn new(watchers: usize, cells: &[WatchCell]) -> Result<Self> {
        let systems =
            cells.iter().map(|cell| Ok((cell.name, cell.numbers(watchers)?))).collect::<Result<_>>()?;
        let ratios = ratios(&systems, |of: &WatchNumbers, to| {
            BTreeMap::from([
                ("all_p50", Spread::ratio(&of.all_ms.p50_by_round, &to.all_ms.p50_by_round)),
                ("all_p99", Spread::ratio(&of.all_ms.p99_by_round, &to.all_ms.p99_by_round)),
                ("event_p99", Spread::ratio(&of.event_ms.p99_by_round, &to.event_ms.p99_by_round)),
            ])
        });
        Ok(Self { watchers, systems, ratios })
    }

    pub fn print_legend(settings: &Settings) {
        println!();
        println!("load       {} changes x {} turns, one at a time", settings.changes, settings.rounds);
        println!("watchers   one connection each, to {}", settings.watch_endpoints.description());
        println!(
            "units      milliseconds from before a write until its response (write), until a watcher has"
        );
        println!(
            "           it (event), and until the last one has it (all); srv and cli: CPU microseconds of"
        );
        println!("           all nodes and of the watchers; KB: growth of the nodes' resident memory in the");
        println!("           first turn; idle: CPU of all nodes with the watchers, in percent of one core");
    }

    pub fn print(&self) {
        for (at, (name, numbers)) in self.systems.iter().enumerate() {
            if at == 0 {
                let titles = numbers.columns().map(|(title, _)| format!("{title:>10}"));
                println!("\nwatchers system  {}", titles.concat());
            }
            let figures = numbers.columns().map(|(_, figure)| match figure {
                Some(figure) => format!("{figure:>10.1}"),
                None => format!("{:>10}", "-"),
            });
            println!("{:>8} {name:<8}{}", self.watchers, figures.concat());
        }
        for (name, numbers) in &self.systems {
            print_cpu(name, &numbers.server_cpu_seconds.by_round, &numbers.client_cpu_seconds.by_round);
        }
        for (pair, figures) in &self.ratios {
            for (figure, ratio) in figures {
                println!("  {:<19} {:<10} {ratio}", pair.replace('_', " "), figure.replace('_', " "));
            }
        }
    }
}
