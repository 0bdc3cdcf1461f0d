//! Measures a cluster under a load of many times its capacity.
//!
//! A busy tenant sends writes and reads in an open loop, and a second tenant sends a few requests per second. The
//! generator shares the cores with the nodes, so it may not reach the offered rate.

mod load;
mod settings;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::cluster::Cluster as _;
use crate::guardian::Guardian;
use crate::machine::Machine;
use load::{Pace, Sample, Tenant, float, send};
pub use settings::Settings;

/// The load of the other tenant: connections, and requests per second.
const OTHER_CONNECTIONS: usize = 6;
const OTHER_RATE: f64 = 60.0;
/// How many times a naive client retries a refused request.
const NAIVE_RETRIES: u32 = 3;
/// The fraction of the peak throughput that must remain under overload.
const GOOD_MIN: f64 = 0.8;
/// The factor by which the p99 of the other tenant may grow.
const P99_GROWTH_MAX: u64 = 5;

/// Measures and prints one line for each load. Fails if a limit is exceeded.
pub async fn run(settings: &Settings) -> Result<()> {
    ensure!(settings.factor > 0.0 && settings.seconds > 0.0, "--factor and --seconds: more than 0");
    ensure!(settings.connections > 0 && settings.clients > 0, "--connections and --clients: at least 1");
    print_header(settings)?;
    let guardian = Guardian::open(&settings.guardian)?;
    guardian.wait_ready().await?;
    let (busy, other) = (Tenant::create(&guardian, "busy").await?, Tenant::create(&guardian, "other").await?);
    let measured = Duration::from_secs_f64(settings.seconds);
    let few = Pace { connections: OTHER_CONNECTIONS, rate: Some(OTHER_RATE), retries: 0, measured };
    let closed = Pace { connections: settings.clients, rate: None, retries: 0, measured };
    println!(
        "{:<28} {:>9} {:>10} {:>8} {:>12} {:>16} {:>10}",
        "load of the busy tenant",
        "good/s",
        "refused/s",
        "failed",
        "other's p99",
        "other's refused",
        "memory"
    );

    let alone = send(&guardian, &other, few).await?;
    print_row("none", None, Some(&alone), &guardian, settings)?;
    let peak = send(&guardian, &busy, closed).await?;
    print_row("as much as possible", Some(&peak), None, &guardian, settings)?;
    ensure!(peak.good > 0 && peak.failed == 0, "the highest throughput: {:?}", peak.failure);

    let (before, mut exceeded) = (leadership(&guardian).await?, Vec::new());
    let rate = Some(float(peak.good) / settings.seconds * settings.factor);
    for (name, retries) in [("open loop", 0), ("open loop, naive retries", NAIVE_RETRIES)] {
        let flood = Pace { connections: settings.connections, rate, retries, measured };
        let (flood, beside) = tokio::join!(send(&guardian, &busy, flood), send(&guardian, &other, few));
        let (flood, beside) = (flood?, beside?);
        print_row(name, Some(&flood), Some(&beside), &guardian, settings)?;
        let reached = float(flood.offered) / float(peak.good);
        println!("  offered {reached:.1} times the highest throughput, of {} intended", settings.factor);
        if beside.refused > 0 || beside.good == 0 {
            let Sample { good, refused, .. } = &beside;
            exceeded.push(format!("{name}: the other tenant had {refused} refusals and {good} successes"));
        }
        if float(flood.good) < GOOD_MIN * float(peak.good) {
            exceeded.push(format!("{name}: the throughput is below {GOOD_MIN} of the highest"));
        }
        if p99(&beside) > P99_GROWTH_MAX * p99(&alone) {
            exceeded
                .push(format!("{name}: the other tenant's p99 is more than {P99_GROWTH_MAX} times as long"));
        }
        if flood.unannounced > 0 {
            exceeded.push(format!("{name}: {} refusals without Retry-After", flood.unannounced));
        }
        let failures = [&flood, &beside].map(|sample| sample.failure.clone());
        exceeded.extend(failures.into_iter().flatten().map(|failure| format!("{name}: {failure}")));
    }
    if leadership(&guardian).await? != before {
        exceeded.push("another leader was elected".to_owned());
    }
    if peak_memory_mb(&guardian)? > settings.memory_mb {
        exceeded.push(format!("a node used more than {} MB", settings.memory_mb));
    }
    ensure!(exceeded.is_empty(), "over the limit: {}", exceeded.join(", "));
    Ok(())
}

fn print_header(settings: &Settings) -> Result<()> {
    let machine = Machine::look(&settings.data_dir).context("examine the machine")?;
    let typed = || std::env::args().collect::<Vec<_>>().join(" ");
    println!("command    {}", settings.command.clone().unwrap_or_else(typed));
    println!("machine    {} cores ({}), Linux {}", machine.cores, machine.cpu, machine.kernel);
    println!("version    guardian {}", settings.guardian_version);
    println!(
        "load       a write, then a linearizable read; the open loop offers {} times as much as",
        settings.factor
    );
    println!("           possible through {} connections", settings.connections);
    println!("units      milliseconds from when a request was due; peak resident MB of the largest node");
    println!();
    Ok(())
}

fn print_row(
    name: &str,
    busy: Option<&Sample>,
    other: Option<&Sample>,
    guardian: &Guardian,
    settings: &Settings,
) -> Result<()> {
    let rate = |count: fn(&Sample) -> u64| {
        busy.map(|sample| format!("{:.0}", float(count(sample)) / settings.seconds)).unwrap_or_default()
    };
    let failed = busy.map(|sample| sample.failed.to_string()).unwrap_or_default();
    let latency = other.map(|sample| format!("{:.1}", float(p99(sample)) / 1000.0)).unwrap_or_default();
    let refused = other.map(|sample| sample.refused.to_string()).unwrap_or_default();
    println!(
        "{name:<28} {:>9} {:>10} {failed:>8} {latency:>12} {refused:>16} {:>10}",
        rate(|sample| sample.good),
        rate(|sample| sample.refused),
        peak_memory_mb(guardian)?
    );
    Ok(())
}

/// The peak resident memory of a node since it started.
fn peak_memory_mb(guardian: &Guardian) -> Result<u64> {
    let mut peak_kb = 0_u64;
    for pid in guardian.pids() {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status"))?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).context("no VmHWM")?;
        peak_kb = peak_kb.max(line.trim().trim_end_matches(" kB").parse()?);
    }
    Ok(peak_kb / 1024)
}

/// The p99 in microseconds.
fn p99(sample: &Sample) -> u64 {
    sample.latency_us.value_at_quantile(0.99)
}

/// The leader and its term.
async fn leadership(guardian: &Guardian) -> Result<(Value, Value)> {
    let mut client = guardian.connect(0).await?;
    let (status, answer) = client.get("/api/v1/cluster".parse()?).await?;
    ensure!(status.is_success(), "read the cluster: {status}");
    let cluster: Value = serde_json::from_slice(&answer)?;
    Ok((cluster["leader_id"].clone(), cluster["term"].clone()))
}
