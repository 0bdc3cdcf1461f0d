//! Measures a cluster under a load of many times its capacity.
//!
//! A busy tenant sends writes and reads in an open loop, and a second tenant sends a few requests per second. The
//! generator shares the cores with the nodes. If writes are cheap, the nodes answer so many that the generator cannot
//! send ten times that number. Most writes then wait in the generator for a free connection. If writes are costly (slow
//! to validate), the whole load reaches the nodes.

mod load;
mod settings;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use guardian_api::ClusterBody;

use crate::cluster::Cluster as _;
use crate::guardian::Guardian;
use crate::machine::Machine;
use load::{Pace, Sample, Tenant, float, send, send_apart};
pub use settings::Settings;

/// The load of the other tenant: connections, and requests per second.
const OTHER_CONNECTIONS: usize = 30;
const OTHER_RATE: f64 = 60.0;
/// How many times a naive client retries a refused request.
const NAIVE_RETRIES: u32 = 3;
/// Maximum number of connections if writes are costly.
const COSTLY_CONNECTIONS_MAX: usize = 18_000;
/// The fraction of the intended load that must reach the nodes if writes are costly.
const OFFERED_MIN: f64 = 0.9;
/// The time between two requests of one connection if writes are costly, in seconds. It exceeds the default of
/// `http.request_timeout_ms`, for which a node may queue a request, so that no request waits for its connection.
const COSTLY_INTERVAL_SECONDS: f64 = 12.0;
/// Duration of a load before its measurement.
const WARM_UP: Duration = Duration::from_secs(5);
/// The same for a flood. It exceeds `http.request_timeout_ms`, so that queued requests reach their deadline.
const FLOOD_WARM_UP: Duration = Duration::from_secs(15);

/// Measures and prints one line for each load. Fails if a limit is exceeded.
pub async fn run(settings: &Settings) -> Result<()> {
    ensure!(settings.factor > 0.0 && settings.seconds > 0.0, "--factor and --seconds: more than 0");
    let counts = [settings.connections, settings.clients, settings.turns];
    ensure!(!counts.contains(&0), "--connections, --clients and --turns: at least 1");
    print_header(settings)?;
    let guardian = Guardian::open(&settings.guardian)?;
    guardian.wait_ready().await?;
    let other = Tenant::create(&guardian, "other", false).await?;
    let before = leadership(&guardian).await?;
    let mut exceeded = Vec::new();
    for (name, is_costly) in [("cheap", false), ("costly", true)] {
        let busy = Tenant::create(&guardian, name, is_costly).await?;
        let results = Results::measure(&guardian, &busy, &other, settings).await?;
        println!(
            "\n{:<28} {:>9} {:>9} {:>10} {:>8} {:>12} {:>16} {:>10}",
            format!("{name} writes"),
            "good/s",
            "writes/s",
            "refused/s",
            "failed",
            "other's p99",
            "other's refused",
            "memory"
        );
        print_row("none", None, Some(&results.alone), &guardian, settings)?;
        print_row("as much as possible", Some(&results.peak), None, &guardian, settings)?;
        for flood in &results.floods {
            print_row(flood.name, Some(&flood.busy), Some(&flood.other), &guardian, settings)?;
            let reached = float(flood.busy.offered) / float(results.peak.good);
            println!("  {reached:.1} times the highest throughput reached the nodes");
            let mut faults = results.faults(flood, settings);
            // Loads with retries are not checked: a client that is busy retrying sends fewer new requests than planned.
            if is_costly && flood.retries == 0 && reached < OFFERED_MIN * settings.factor {
                faults.push("too few requests reached the nodes".to_owned());
            }
            exceeded.extend(faults.iter().map(|fault| format!("{name} writes, {}: {fault}", flood.name)));
        }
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

/// The sums of all turns.
struct Results {
    /// The other tenant while the busy tenant is idle.
    alone: Sample,
    /// The busy tenant in a closed loop, while the other tenant also sends requests.
    peak: Sample,
    floods: Vec<Flood>,
}

/// Both tenants while the busy one sends in an open loop.
struct Flood {
    name: &'static str,
    retries: u32,
    busy: Sample,
    other: Sample,
}

impl Results {
    /// Alternates between the loads, so that changes in the speed of a shared machine affect all of them.
    async fn measure(
        guardian: &Guardian,
        busy: &Tenant,
        other: &Tenant,
        settings: &Settings,
    ) -> Result<Self> {
        let measured = Duration::from_secs_f64(settings.seconds);
        let few = Pace {
            connections: OTHER_CONNECTIONS,
            rate: Some(OTHER_RATE),
            retries: 0,
            warm_up: WARM_UP,
            measured,
        };
        let closed = Pace { connections: settings.clients, rate: None, ..few };
        let mut results = Self { alone: Sample::new()?, peak: Sample::new()?, floods: Vec::new() };
        for (name, retries) in [("open loop", 0), ("open loop, naive retries", NAIVE_RETRIES)] {
            results.floods.push(Flood { name, retries, busy: Sample::new()?, other: Sample::new()? });
        }
        for _ in 0..settings.turns {
            results.alone.add(send_apart(guardian, other, few).await?)?;
            let (peak, _) = tokio::try_join!(send(guardian, busy, closed), send_apart(guardian, other, few))?;
            ensure!(peak.good > 0 && peak.failed == 0, "the peak load failed: {:?}", peak.failure);
            let rate = float(peak.good) / settings.seconds * settings.factor;
            results.peak.add(peak)?;
            let needed = Duration::from_secs_f64(rate * COSTLY_INTERVAL_SECONDS).as_secs();
            let connections = usize::try_from(needed)?.min(if busy.is_costly() {
                COSTLY_CONNECTIONS_MAX
            } else {
                settings.connections
            });
            for flood in &mut results.floods {
                let few = Pace { warm_up: FLOOD_WARM_UP, ..few };
                let open = Pace { connections, rate: Some(rate), retries: flood.retries, ..few };
                let (own, beside) =
                    tokio::join!(send(guardian, busy, open), send_apart(guardian, other, few));
                flood.busy.add(own?)?;
                flood.other.add(beside?)?;
            }
        }
        Ok(results)
    }

    /// The limits that were exceeded during a flood.
    fn faults(&self, Flood { busy, other, .. }: &Flood, settings: &Settings) -> Vec<String> {
        let Settings { good_min, .. } = *settings;
        let mut faults: Vec<String> =
            [busy, other].iter().filter_map(|outcome| outcome.failure.clone()).collect();
        if other.refused > 0 || other.good == 0 {
            faults.push(format!(
                "the other tenant had {} refusals and {} successes",
                other.refused, other.good
            ));
        }
        if float(busy.good) < good_min * float(self.peak.good) {
            faults.push(format!("the throughput is below {good_min} of the highest"));
        }
        // Reads are cheap, so they could hide that no write succeeds. The limit for writes is lower: schema checks have
        // a low priority, and get only the CPU time that the generator, the reads and the refusals leave.
        let written_min = good_min / 2.0;
        if float(busy.written) < written_min * float(self.peak.written) {
            faults.push(format!("the rate of writes is below {written_min} of the highest"));
        }
        if busy.unannounced > 0 {
            faults.push(format!("{} refusals without Retry-After", busy.unannounced));
        }
        faults
    }
}

fn print_header(settings: &Settings) -> Result<()> {
    let machine = Machine::look(&settings.data_dir).context("examine the machine")?;
    let typed = || std::env::args().collect::<Vec<_>>().join(" ");
    println!("command    {}", settings.command.clone().unwrap_or_else(typed));
    println!("machine    {} cores ({}), Linux {}", machine.cores, machine.cpu, machine.kernel);
    println!("version    guardian {}", settings.guardian_version);
    println!(
        "load       a write, then a linearizable read; the open loop offers {} times the highest",
        settings.factor
    );
    println!("           throughput; {} turns of {} s", settings.turns, settings.seconds);
    println!("units      milliseconds from when a request was due; peak resident MB of the largest node");
    Ok(())
}

fn print_row(
    name: &str,
    busy: Option<&Sample>,
    other: Option<&Sample>,
    guardian: &Guardian,
    settings: &Settings,
) -> Result<()> {
    let seconds = settings.seconds * float(settings.turns as u64);
    let rate = |count: fn(&Sample) -> u64| {
        busy.map_or_default(|sample| format!("{:.0}", float(count(sample)) / seconds))
    };
    let failed = busy.map_or_default(|sample| sample.failed.to_string());
    let latency = other.map_or_default(|sample| format!("{:.1}", float(p99(sample)) / 1000.0));
    let refused = other.map_or_default(|sample| sample.refused.to_string());
    println!(
        "{name:<28} {:>9} {:>9} {:>10} {failed:>8} {latency:>12} {refused:>16} {:>10}",
        rate(|sample| sample.good),
        rate(|sample| sample.written),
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
async fn leadership(guardian: &Guardian) -> Result<(Option<String>, u64)> {
    let mut client = guardian.connect(0).await?;
    let (status, answer) = client.get("/api/v1/cluster".parse()?).await?;
    ensure!(status.is_success(), "read the cluster: {status}");
    let cluster: ClusterBody = serde_json::from_slice(&answer)?;
    Ok((cluster.leader_id, cluster.term))
}
