//! Attacks by hostile clients on a fresh cluster of three real nodes, one after the other, while a second
//! tenant (the neighbour) measures its latency and errors. Run by `scripts/abuse`; loopback only, bounded duration.
//!
//! During each attack:
//!
//! - no request of the neighbour fails;
//! - every node answers `/livez`;
//! - no node exits.
//!
//! The neighbour's p99 and the duration of `/livez` are reported with their targets, and never fail the run.

mod attacks;
mod flood;
mod neighbour;
mod table;
mod tally;
mod test_bed;

use attacks::{ATTACKS, Attack};
use neighbour::{Neighbour, Sample};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use table::Row;
use tally::Tally;
use test_bed::TestBed;
use testkit::report_latency;
use tokio::sync::watch;

/// Duration of each attack, and of the measurement without attack.
const SECONDS: u64 = 12;
const SECONDS_SHORT: u64 = 3;
/// Time between the start of an attack and the first sample.
const WARM_UP: Duration = Duration::from_millis(500);
/// Pause between two attacks.
const ATTACK_PAUSE: Duration = Duration::from_millis(1500);
/// The target for the ratio of the neighbour's p99 during an attack to its p99 without one.
const SLOWER_TARGET: f64 = 10.0;
/// The target for the duration of `/livez`.
const LIVE_TARGET: Duration = Duration::from_secs(1);
/// Maximum additional memory of a node during an attack, in MiB.
const MEMORY_MIB_MAX: u64 = 512;

const USAGE: &str = "scripts/abuse [--short] [--seconds N] [--only NAME[,NAME]] [--list]";

#[derive(Debug, Default)]
struct CommandLine {
    short: bool,
    seconds: Option<u64>,
    only: Vec<String>,
    list: bool,
}

impl CommandLine {
    fn parse() -> Result<Self, String> {
        let mut asked = Self::default();
        let mut args = std::env::args().skip(1);
        while let Some(arg) = args.next() {
            let mut value = || args.next().ok_or_else(|| format!("{arg} needs a value; {USAGE}"));
            match arg.as_str() {
                "--short" => asked.short = true,
                "--list" => asked.list = true,
                "--seconds" => asked.seconds = Some(value()?.parse().map_err(|_| USAGE.to_owned())?),
                "--only" => asked.only = value()?.split(',').map(str::to_owned).collect(),
                // Flags that cargo adds.
                "--nocapture" | "--quiet" => {}
                _ => return Err(format!("unknown argument {arg}. {USAGE}")),
            }
        }
        Ok(asked)
    }

    fn wants(&self, attack: &Attack) -> bool {
        if self.only.is_empty() {
            !self.short || attack.short
        } else {
            self.only.iter().any(|name| name == attack.name)
        }
    }

    fn time(&self) -> Duration {
        let usual = if self.short { SECONDS_SHORT } else { SECONDS };
        Duration::from_secs(self.seconds.unwrap_or(usual))
    }
}

fn main() -> ExitCode {
    let asked = match CommandLine::parse() {
        Ok(asked) => asked,
        Err(why) => {
            testkit::print(why);
            return ExitCode::from(2);
        }
    };
    if asked.list {
        for attack in ATTACKS {
            testkit::print(format_args!("{:<18} {}", attack.name, attack.what));
        }
        return ExitCode::SUCCESS;
    }
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("a runtime");
    runtime.block_on(play(&asked))
}

async fn play(asked: &CommandLine) -> ExitCode {
    let chosen: Vec<&Attack> = ATTACKS.iter().filter(|attack| asked.wants(attack)).collect();
    if chosen.is_empty() || asked.only.iter().any(|name| chosen.iter().all(|attack| attack.name != name)) {
        testkit::print(USAGE);
        return ExitCode::from(2);
    }
    let bed = Arc::new(TestBed::prepare(asked.short).await);
    let neighbour = Neighbour::prepare(&bed).await;
    neighbour.measure(Duration::from_secs(2)).await;
    let quiet = neighbour.measure(asked.time()).await;
    testkit::print(table::heading());
    let mut bad = usize::from(!quiet.failures.is_empty());
    testkit::print(Row {
        name: "quiet",
        sample: &quiet,
        quiet: &quiet,
        memory_mib: 0,
        faults: &[],
        note: "",
    });
    table::explain(&quiet.failures);
    let attacks = chosen.len();
    let mut requests = quiet.times.len();
    for attack in chosen {
        let (held, more) = one(&bed, &neighbour, attack, asked.time(), &quiet).await;
        bad += usize::from(!held);
        requests += more;
        tokio::time::sleep(ATTACK_PAUSE).await;
    }
    // Parsed by scripts/prove: attacks, histories, requests of the neighbour, violations.
    testkit::print(format_args!("sums: {attacks} - {requests} {bad}"));
    if bad == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs one attack and prints its row; returns whether all conditions held, and the neighbour's request count.
async fn one(
    bed: &Arc<TestBed>,
    neighbour: &Neighbour,
    attack: &Attack,
    time: Duration,
    quiet: &Sample,
) -> (bool, usize) {
    let before = bed.memory_mib();
    let (stop, stopped) = watch::channel(false);
    let tally = Arc::new(Tally::default());
    let attacking = tokio::spawn((attack.act)(bed.clone(), tally.clone(), stopped));
    tokio::time::sleep(WARM_UP).await;
    drop(bed.preparing.lock().await);
    let sample = neighbour.measure(time).await;
    let memory_mib = bed.memory_mib().saturating_sub(before);
    // Signals the attack to stop. Some attacks then make their checks before they close their connections.
    stop.send_replace(true);
    let mut faults = match tokio::time::timeout(Duration::from_mins(1), attacking).await {
        Ok(Ok(faults)) => faults,
        Ok(Err(error)) => vec![format!("the attack failed: {error}")],
        Err(_) => vec!["the attack does not end".to_owned()],
    };
    faults.extend(bed.ended());
    if tally.of("404 route_not_found") > 0 {
        faults.push("the attack uses a route that does not exist".to_owned());
    }
    if memory_mib > MEMORY_MIB_MAX {
        faults.push(format!("the memory of a node grew by {memory_mib} MiB"));
    }
    let note = tally.line();
    testkit::print(Row {
        name: attack.name,
        sample: &sample,
        quiet,
        memory_mib,
        faults: &faults,
        note: &note,
    });
    table::explain(&sample.failures);
    table::explain(&faults);
    // A short run has too few requests for a p99.
    if !bed.short {
        let name = attack.name;
        report_latency(format_args!("p99 during {name}"), sample.p99(), quiet.p99().mul_f64(SLOWER_TARGET));
        report_latency(format_args!("/livez during {name}"), sample.live_max, LIVE_TARGET);
    }
    (sample.failures.is_empty() && faults.is_empty(), sample.times.len())
}

fn ms(time: Duration) -> f64 {
    time.as_secs_f64() * 1000.0
}
