//! One turn of one system: opens the watches, makes the changes, and closes the watches.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use tokio::time::sleep;

use super::Watchable;
use super::audience::Audience;
use super::listener::Protocol;
use super::value::{KEY, value};
use crate::contender::{Contender, Servers};
use crate::cpu;
use crate::report::{WatchTurn, count};
use crate::settings::Settings;
use crate::stopwatch::CpuStopwatch;
use crate::worker::now_us;

/// The pause after all watchers have a change.
const PACE: Duration = Duration::from_millis(100);
/// The pause in which the nodes finish opening or closing connections.
const CALM: Duration = Duration::from_secs(1);
/// Time limit for the nodes to close the connections of the watchers.
const CLOSED_WITHIN: Duration = Duration::from_mins(1);
/// The descriptors that the nodes may open meanwhile for other purposes.
const DESCRIPTORS_SPARE: usize = 100;

/// After the changes, the watchers stay connected for `idle`.
pub async fn turn(
    system: &Contender,
    settings: &Settings,
    watchers: usize,
    idle: Duration,
) -> Result<WatchTurn> {
    match &system.servers {
        Servers::Etcd(etcd) => measure(etcd, Protocol::Etcd, settings, watchers, idle).await,
        Servers::Guardian(guardian) => {
            let protocol = Protocol::Guardian { requests: guardian.watch_requests(KEY) };
            measure(guardian, protocol, settings, watchers, idle).await
        }
        Servers::Consul(_) | Servers::Nginx(_) => bail!("this system has no watch streams"),
    }
}

async fn measure(
    cluster: &impl Watchable,
    protocol: Protocol,
    settings: &Settings,
    watchers: usize,
    idle: Duration,
) -> Result<WatchTurn> {
    let nodes = cluster.select_nodes(settings.watch_endpoints).await?;
    let pids = cluster.pids();
    let addresses = nodes.iter().map(|node| cluster.address(*node)).collect::<Result<Vec<_>>>()?;
    cluster.writer(nodes[0], KEY).await?(value(0)).await?;
    // An etcd follower that has not applied this write would send it as an event.
    cluster.wait_ready().await?;
    let mut turn = WatchTurn::new()?;

    let servers = CpuStopwatch::start(pids)?;
    let started = Instant::now();
    let per_process = settings.watchers_per_process.min(watchers.div_ceil(settings.threads));
    let mut audience = Audience::open(&addresses, &protocol, watchers, per_process).await?;
    turn.opening = started.elapsed();
    turn.server_cpu_us_per_open = 1e6 * servers.seconds()? / count(watchers as u64);
    sleep(CALM).await;
    turn.resident_kb = cpu::resident_kb(pids)?;

    let mut write = cluster.writer(nodes[0], KEY).await?;
    let servers = CpuStopwatch::start(pids)?;
    let clients = CpuStopwatch::start(&audience.pids())?;
    for number in 1..=settings.changes {
        let sent_us = now_us()?;
        let since = |time_us: u64| time_us.checked_sub(sent_us).context("the clock was set back");
        write(value(number)).await?;
        turn.write_us.record(since(now_us()?)?)?;
        let mut last_us = 0;
        for arrival_us in audience.arrivals_us().await? {
            turn.event_us.record(since(arrival_us)?)?;
            last_us = last_us.max(arrival_us);
        }
        turn.all_us.record(since(last_us)?)?;
        sleep(PACE).await;
    }
    turn.server_cpu_seconds = servers.seconds()?;
    turn.client_cpu_seconds = clients.seconds()?;

    if !idle.is_zero() {
        // Heartbeats come in one wave, an interval after the last change. The pause puts all of it into the window.
        sleep(idle / 3).await;
        let servers = CpuStopwatch::start(pids)?;
        sleep(idle).await;
        turn.idle_cpu_percent = Some(servers.percent()?);
    }
    let descriptors_max = cpu::descriptors(pids)?.saturating_sub(watchers) + DESCRIPTORS_SPARE;
    audience.close().await?;
    let closed = || async move {
        ensure!(
            cpu::descriptors(pids)? <= descriptors_max,
            "the nodes keep the connections of closed watches"
        );
        Ok(())
    };
    testkit::until_ok(CLOSED_WITHIN, PACE, closed).await?;
    sleep(CALM).await;
    Ok(turn)
}
