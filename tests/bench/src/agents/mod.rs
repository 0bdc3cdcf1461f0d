//! Many agents on one cluster: measures the time until a change is in their files, and the CPU time of the nodes. Then
//! measures the memory of a single agent.
//!
//! In production, each agent runs on a separate machine. Here, all agents share the cores with the nodes. Keep their
//! files on an in-memory file system. Otherwise 1,000 agents would flush to the same disk, which does not happen in
//! production.

mod alone;
mod file;
mod fleet;
mod settings;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hdrhistogram::Histogram;
use tokio::time::{Instant, sleep};

use crate::cluster::Cluster as _;
use crate::cpu;
use crate::guardian::Guardian;
use crate::machine::{Machine, filesystem};
use file::{document, now_us, wait};
use fleet::{Fleet, key};
pub use settings::Settings;

/// Size of the padding in a changed document.
const PADDING_BYTES: usize = 232;
/// Pause after a change. It lets the agents save the change in their on-disk state, which takes up to a second.
const PACE: Duration = Duration::from_millis(1500);
/// Maximum latency of the histogram, in microseconds.
const LONGEST_US: u64 = 120_000_000;
/// The p99 above which the run fails, in microseconds.
const LATENCY_MAX_US: u64 = 100_000;

/// Measures and prints one line for each number of receivers. Fails if a limit is exceeded.
pub async fn run(settings: &Settings) -> Result<()> {
    let Settings { agents, processes, receivers, changes, idle, .. } = settings;
    ensure!((1..=*agents).contains(processes), "--processes: from 1 to the number of agents");
    ensure!(
        receivers.iter().all(|one| (1..=*agents).contains(one)),
        "--receivers: from 1 to the number of agents"
    );
    ensure!(*changes > 0 && *idle > 0.0, "--changes and --idle: more than 0");
    print_header(settings)?;
    let guardian = Guardian::open(&settings.guardian)?;
    guardian.wait_ready().await?;
    let mut writer = guardian.connect(0).await?;
    for &receivers in receivers {
        guardian.put_unbound(&mut writer, &key(receivers), &document(0, PADDING_BYTES)).await?;
    }

    let without_agents = idle_share(&guardian, *idle).await?;
    let mut fleet = Fleet::start(settings, &guardian)?;
    for &receivers in receivers {
        wait(&fleet.files(receivers), 0, 0).await.context("the agents do not start")?;
    }
    // Give the agents time to save their first copy of the state on disk.
    sleep(PACE).await;
    let with_agents = idle_share(&guardian, *idle).await?;
    let each = Duration::from_secs_f64((with_agents - without_agents).max(0.0)) / u32::try_from(*agents)?;
    println!("idle agent: {} us of the nodes' CPU time per second", each.as_micros());
    println!();
    println!("{:>9} | {:>9} {:>9} {:>9} | {:>14}", "receivers", "p50", "p99", "max", "CPU of nodes");
    let mut exceeded = Vec::new();
    for &receivers in receivers {
        let latency_us = row(settings, &guardian, &fleet, receivers, with_agents).await?;
        let p99 = latency_us.value_at_quantile(0.99);
        if p99 > LATENCY_MAX_US {
            exceeded.push(format!("p99 of {receivers} receivers: {} ms", ms(p99)));
        }
    }
    fleet.end().await?;

    let memory = alone::measure(settings, &guardian).await.context("one agent alone")?;
    println!();
    println!(
        "one agent with 100 configs of 10 KB: {} KB resident, {} KB of them without file pages, {} KB at its peak",
        memory.resident, memory.anonymous, memory.peak
    );
    ensure!(exceeded.is_empty(), "over the limit: {}", exceeded.join(", "));
    Ok(())
}

fn print_header(settings: &Settings) -> Result<()> {
    let machine = Machine::look(&settings.data_dir).context("examine the machine")?;
    let files = filesystem(&settings.agents_dir).context("examine the folder of the agents")?;
    let typed = || std::env::args().collect::<Vec<_>>().join(" ");
    println!("command    {}", settings.command.clone().unwrap_or_else(typed));
    println!("machine    {} cores ({}), Linux {}", machine.cores, machine.cpu, machine.kernel);
    println!("version    guardian {}", settings.guardian_version);
    println!("agents     {} in {} processes, files on {files}", settings.agents, settings.processes);
    println!("load       {} changes of 256 bytes for each line, one after the other", settings.changes);
    println!(
        "units      milliseconds from before a change is sent until a file has it, accurate to one kernel"
    );
    println!("           clock tick; microseconds of the nodes' CPU time for each change and receiver");
    println!();
    Ok(())
}

/// The CPU usage of the idle nodes, in CPU seconds per second.
async fn idle_share(guardian: &Guardian, seconds: f64) -> Result<f64> {
    let before = cpu::total_seconds(guardian.pids())?;
    let began = Instant::now();
    sleep(Duration::from_secs_f64(seconds)).await;
    Ok((cpu::total_seconds(guardian.pids())? - before) / began.elapsed().as_secs_f64())
}

/// Repeatedly changes the config that has `receivers` subscribed agents, and prints a line of results.
async fn row(
    settings: &Settings,
    guardian: &Guardian,
    fleet: &Fleet,
    receivers: usize,
    idle_share: f64,
) -> Result<Histogram<u64>> {
    let files = fleet.files(receivers);
    let mut writer = guardian.connect(0).await?;
    let mut latency_us = Histogram::<u64>::new_with_bounds(1, LONGEST_US, 3)?;
    let before = cpu::total_seconds(guardian.pids())?;
    let began = Instant::now();
    for number in 1..=settings.changes {
        let sent = now_us()?;
        guardian.put_unbound(&mut writer, &key(receivers), &document(number, PADDING_BYTES)).await?;
        for time in wait(&files, number, sent).await? {
            latency_us.saturating_record(time.saturating_sub(sent).max(1));
        }
        sleep(PACE).await;
    }
    let used = cpu::total_seconds(guardian.pids())? - before - idle_share * began.elapsed().as_secs_f64();
    let events = u32::try_from(latency_us.len())?;
    println!(
        "{receivers:>9} | {:>9} {:>9} {:>9} | {:>14}",
        ms(latency_us.value_at_quantile(0.5)),
        ms(latency_us.value_at_quantile(0.99)),
        ms(latency_us.max()),
        (Duration::from_secs_f64(used.max(0.0)) / events).as_micros()
    );
    Ok(latency_us)
}

/// Microseconds as milliseconds.
fn ms(us: u64) -> String {
    format!("{}.{:02}", us / 1000, us % 1000 / 10)
}
