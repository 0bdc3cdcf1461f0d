//! How much snapshots slow down writes, at growing numbers of revisions.
//!
//! Two phases of writes alternate: in one, no snapshots are requested; in the other, every node makes
//! snapshots continuously. With `--behind`, a member is then stopped until it is so far behind that it needs
//! a snapshot of the whole state. Writes are measured while it catches up.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Error, Result, ensure};
use bytes::Bytes;
use clap::Args;
use http::{Method, StatusCode, Uri};
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use crate::cluster::{Cluster as _, Operation};
use crate::document::KEYS;
use crate::guardian::{Guardian, GuardianLoadClient, text};
use crate::load::{Outcome, Window, create_keys, measure};
use crate::report::count;
use crate::settings::Endpoints;

/// Connections that create the keys.
const CREATORS: usize = 16;
/// Duration of one batch of the unmeasured writes, which only add revisions.
const FILL: Duration = Duration::from_secs(2);
/// Interval between two snapshots of a node. A snapshot request has no effect while the node is already making one.
const SNAPSHOT_INTERVAL: Duration = Duration::from_secs(1);
/// Number of revisions after which a stopped member needs the whole state. The log keeps up to 200,000 entries.
const BEHIND_REVISIONS: u64 = 250_000;

/// Measures writes on three nodes while they make snapshots.
#[derive(Debug, Clone, Args)]
pub struct Settings {
    /// Numbers of revisions, each larger than the previous one.
    #[arg(long, value_delimiter = ',', default_value = "200000,1000000")]
    pub revisions: Vec<u64>,
    /// Number of concurrent clients, each with its own connection.
    #[arg(long, default_value_t = 64)]
    pub clients: usize,
    /// Measured seconds of each turn.
    #[arg(long, default_value_t = 4.0)]
    pub seconds: f64,
    /// How often writes without and with snapshots take turns.
    #[arg(long, default_value_t = 4)]
    pub turns: usize,
    /// Also measure writes while a member receives a snapshot of the whole state. Takes half a minute longer for each
    /// size.
    #[arg(long)]
    pub behind: bool,

    /// The `dev.json` of the cluster. Set by the script.
    #[arg(long, default_value = "guardian-dev/dev.json")]
    pub guardian: PathBuf,
}

/// Prints one line for each number of revisions.
pub async fn run(settings: &Settings) -> Result<()> {
    ensure!(settings.revisions.is_sorted_by(|a, b| a < b), "--revisions: each larger than the previous one");
    ensure!(settings.clients * settings.turns > 0, "--clients and --turns: at least 1");
    ensure!(settings.seconds > 0.0, "--seconds: more than 0");
    let measured = Duration::from_secs_f64(settings.seconds);
    let cluster = Guardian::open(&settings.guardian)?;
    cluster.wait_ready().await?;
    cluster.register_schema().await?;
    create_keys(cluster.connect_clients(Endpoints::All, CREATORS).await?, KEYS).await?;
    println!(
        "{} clients; p99 in microseconds; ratios of writes with and without snapshots",
        settings.clients
    );
    println!(
        "{:>10} | {:>8} {:>8} | {:>8} {:>8} | ratios",
        "revisions", "before/s", "p99", "during/s", "p99"
    );
    let mut written = KEYS as u64;
    for &revisions in &settings.revisions {
        while written < revisions {
            let clients = cluster.connect_clients(Endpoints::All, settings.clients).await?;
            written += write(clients, FILL).await?.operations;
        }
        let mut before = Outcome::new()?;
        let mut during = Outcome::new()?;
        let mut lowest = f64::INFINITY;
        let mut highest = 0_f64;
        for _ in 0..settings.turns {
            let clients = cluster.connect_clients(Endpoints::All, settings.clients).await?;
            let without = write(clients, measured).await?;
            let clients = cluster.connect_clients(Endpoints::All, settings.clients).await?;
            let with = tokio::select! {
                with = write(clients, measured) => with?,
                error = make_snapshots(&cluster) => return Err(error.context("request a snapshot")),
            };
            let ratio = per_second(&with) / per_second(&without);
            lowest = lowest.min(ratio);
            highest = highest.max(ratio);
            written += without.operations + with.operations;
            before.add(without)?;
            during.add(with)?;
        }
        print(&revisions.to_string(), &before, &during);
        println!("{:>10}   throughput ratio per turn: {lowest:.2} to {highest:.2}", "");
        if settings.behind {
            written += catch_up(&cluster, settings.clients, measured).await?;
        }
    }
    Ok(())
}

fn print(what: &str, before: &Outcome, during: &Outcome) {
    let p99 = |outcome: &Outcome| outcome.latency_us.value_at_quantile(0.99);
    println!(
        "{what:>10} | {:>8.0} {:>8} | {:>8.0} {:>8} | throughput {:.2}, p99 {:.2}",
        per_second(before),
        p99(before),
        per_second(during),
        p99(during),
        per_second(during) / per_second(before),
        count(p99(during)) / count(p99(before)),
    );
}

/// The number of writes per second in the measured window.
fn per_second(outcome: &Outcome) -> f64 {
    count(outcome.latency_us.len()) / outcome.seconds
}

async fn write(clients: Vec<GuardianLoadClient>, measured: Duration) -> Result<Outcome> {
    let window = Window { warm_up: Duration::ZERO, measured, settling: Duration::ZERO, keys: KEYS };
    let outcome = measure(clients, Operation::Write, window, &[]).await?;
    if let Some(error) = &outcome.first_error {
        anyhow::bail!("{} writes failed: {error}", outcome.errors);
    }
    Ok(outcome)
}

/// Requests snapshots on all nodes repeatedly, until a request fails.
async fn make_snapshots(cluster: &Guardian) -> Error {
    loop {
        for node in 0..cluster.nodes() {
            if let Err(error) = snapshot(cluster, node).await {
                return error;
            }
        }
        sleep(SNAPSHOT_INTERVAL).await;
    }
}

async fn snapshot(cluster: &Guardian, node: usize) -> Result<()> {
    let mut client = cluster.connect(node).await?;
    let path = Uri::from_static("/api/v1/cluster/snapshot");
    let headers = client.headers.read.clone();
    let (status, answer) = client.send(Method::POST, path, headers, Bytes::new()).await?;
    ensure!(status == StatusCode::ACCEPTED, "{status} {}", text(&answer));
    Ok(())
}

/// Stops a follower until it needs the whole state, and measures writes while it catches up. Returns the number of
/// writes.
async fn catch_up(cluster: &Guardian, clients: usize, measured: Duration) -> Result<u64> {
    let mut leader = None;
    let mut follower = None;
    for node in 0..cluster.nodes() {
        *(if cluster.leads(node).await? { &mut leader } else { &mut follower }) = Some(node);
    }
    let (leader, follower) = leader.zip(follower).context("the cluster has no leader or no follower")?;
    let write_to_leader = async |measured: Duration| {
        let mut connected = Vec::new();
        for _ in 0..clients {
            connected.push(cluster.load_client(leader).await?);
        }
        write(connected, measured).await
    };
    let before = write_to_leader(measured).await?;
    signal(cluster, follower, "STOP").await?;
    let mut behind = 0;
    while behind < BEHIND_REVISIONS {
        behind += write_to_leader(FILL).await?.operations;
    }
    signal(cluster, follower, "CONT").await?;
    let began = Instant::now();
    let during = write_to_leader(measured).await?;
    print("behind", &before, &during);
    cluster.wait_ready().await?;
    println!("{:>10}   all members ready after {:.1} s", "", began.elapsed().as_secs_f64());
    Ok(before.operations + behind + during.operations)
}

/// Sends a signal to a node.
async fn signal(cluster: &Guardian, node: usize, name: &str) -> Result<()> {
    let sent = Command::new("kill").args(["-s", name, &cluster.pids()[node].to_string()]).status().await?;
    ensure!(sent.success(), "the signal {name} could not be sent");
    Ok(())
}
