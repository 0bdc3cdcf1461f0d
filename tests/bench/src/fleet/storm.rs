//! A fleet that starts at once, gets changes, and loses a node: Guardian, an earlier build and etcd in alternating turns.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::time::sleep;

use super::crowd::{Arrivals, Crowd};
use super::figures::{Column, Figures, compare};
use super::listing::FleetLister;
use super::nodes::Site;
use super::writer::SteadyWriter;
use super::{Common, configs};
use crate::contender::SUBJECT;
use crate::etcd::Etcd;
use crate::guardian::Guardian;
use crate::report::count;
use crate::server::End;
use crate::stopwatch::CpuStopwatch;
use crate::turns::{Spread, order};
use crate::worker::now_us;

/// The pause after all instances have a change and have reported it.
const PACE: Duration = Duration::from_millis(300);
/// The SDKs' timeout of the start.
const START_TIMEOUT_US: u64 = 5_000_000;

#[derive(Debug, Clone, clap::Args)]
pub struct Settings {
    /// How often the systems take turns.
    #[arg(long, default_value_t = 3)]
    turns: usize,
    /// Measured changes in each turn.
    #[arg(long, default_value_t = 10)]
    changes: u32,
    /// Seconds for which the writer is measured without instances, and again with idle ones.
    #[arg(long, default_value_t = 3.0)]
    quiet: f64,
    /// The pace of the steady writer.
    #[arg(long, default_value_t = 100)]
    writes_per_second: u32,
    #[command(flatten)]
    common: Common,
}

enum StormSite {
    Guardian(Site<Guardian>),
    Etcd(Site<Etcd>),
}

pub async fn run(settings: &Settings) -> Result<()> {
    let common = &settings.common;
    ensure!(
        settings.turns > 0 && settings.changes > 0 && settings.writes_per_second > 0,
        "--turns, --changes and --writes-per-second: at least 1"
    );
    let mut sites = Vec::new();
    let mut columns = Vec::new();
    let mut etcd_version = None;
    for launch in common.launches()? {
        if launch.api_key.is_some() {
            sites.push(StormSite::Guardian(launch.guardian().await.context(launch.name.clone())?));
        } else {
            let site = launch.etcd().await.context("etcd")?;
            etcd_version = Some(site.cluster.version().await?);
            sites.push(StormSite::Etcd(site));
        }
        columns.push(Column { name: launch.name, turns: Vec::new() });
    }
    let header = common.header(etcd_version)?;
    println!(
        "etcd       an instance reads the range and then watches it; it has started once the watch is created"
    );
    println!(
        "figures    the median of the turns, then [each turn]; CPU time and writes count until all have reported"
    );

    for at in order(columns.len(), settings.turns) {
        let Column { name, turns } = &mut columns[at];
        let figures = match &mut sites[at] {
            StormSite::Guardian(site) => turn(name, site, settings).await,
            StormSite::Etcd(site) => turn(name, site, settings).await,
        };
        turns.push(figures.context(name.clone())?);
    }
    columns.sort_by_key(|column| column.name != SUBJECT);
    let mut report = compare(&columns);
    report["header"] = header;
    common.write_json(&report)
}

async fn turn(name: &str, site: &mut Site<impl FleetLister>, settings: &Settings) -> Result<Figures> {
    sleep(settings.common.settling()).await;
    let crowd = Crowd::prepare(site, settings.common.instances).await?;
    let nodes = site.roles().await?;
    let mut turn = Turn { name, site, settings, crowd, nodes, figures: Figures::default() };
    turn.write_quietly("quiet").await?;
    turn.start().await?;
    // A new watch of etcd catches up in the background. After this change, all have.
    turn.awaited_change().await?;
    sleep(settings.common.settling()).await;
    turn.crowd.count("settling", &mut turn.figures).await?;
    turn.changes().await?;
    turn.write_quietly("connected").await?;
    sleep(settings.common.settling()).await;
    turn.crowd.count("connected", &mut turn.figures).await?;
    let killed = turn.kill().await?;

    let Turn { site, crowd, nodes, mut figures, .. } = turn;
    crowd.close().await?;
    if !site.cluster.leads(nodes[0]).await? {
        figures.count("the leader changed", 1);
    }
    site.servers[killed].start_again()?;
    site.cluster.wait_ready().await?;
    Ok(figures)
}

struct Turn<'a, C> {
    name: &'a str,
    site: &'a mut Site<C>,
    settings: &'a Settings,
    crowd: Crowd,
    /// The running nodes, the leader first.
    nodes: Vec<usize>,
    figures: Figures,
}

impl<C: FleetLister> Turn<'_, C> {
    async fn write_quietly(&mut self, phase: &str) -> Result<()> {
        let clocks = self.begin(phase)?;
        let waiting = async {
            sleep(Duration::from_secs_f64(self.settings.quiet)).await;
            Ok(())
        };
        writer(&self.site.cluster, self.nodes[0], self.settings)
            .during(phase, &mut self.figures, waiting)
            .await?;
        self.figures.add(format!("{phase}: CPU of the servers, s"), clocks.servers.seconds()?);
        Ok(())
    }

    async fn start(&mut self) -> Result<()> {
        let clocks = self.begin("start")?;
        let starting = async {
            let since_us = now_us()?;
            self.crowd.start().await?;
            let arrivals = self.crowd.arrivals(self.site.change).await?;
            self.crowd.reported().await?;
            Ok((since_us, arrivals))
        };
        let writer = writer(&self.site.cluster, self.nodes[0], self.settings);
        let (since_us, arrivals) = writer.during("start", &mut self.figures, starting).await?;
        let late = arrivals.instances() - arrivals.before(since_us + START_TIMEOUT_US).instances();
        self.figures.add("start: instances that took over 5 s", count(late as u64));
        self.end("start", &clocks, since_us, &arrivals).await
    }

    /// A change whose CPU time does not count, because a follower is asked for its instances, as by `--wait`.
    async fn awaited_change(&mut self) -> Result<()> {
        let began = Instant::now();
        self.change().await?;
        if self.site.cluster.until_current(self.nodes[1], self.settings.common.instances).await? {
            self.figures.add("change: until --wait would return, s", began.elapsed().as_secs_f64());
        }
        Ok(())
    }

    async fn changes(&mut self) -> Result<()> {
        let clocks = self.begin("change")?;
        let began = Instant::now();
        let mut all_ms = Vec::new();
        for _ in 0..self.settings.changes {
            all_ms.push(1000.0 * self.change().await?);
            sleep(PACE).await;
        }
        let all_ms = Spread::new(all_ms);
        let changes = f64::from(self.settings.changes);
        self.figures.add("change: until all have it, median, ms", all_ms.median);
        self.figures.add("change: until all have it, slowest, ms", all_ms.range.1);
        self.figures
            .add("change: time in which the CPU of one counts, s", began.elapsed().as_secs_f64() / changes);
        self.figures.add(
            "change: CPU of the servers for one with reports, ms",
            1000.0 * clocks.servers.seconds()? / changes,
        );
        self.figures
            .add("change: CPU of the generator for one, ms", 1000.0 * clocks.generator.seconds()? / changes);
        self.crowd.count("change", &mut self.figures).await
    }

    /// Returns the seconds from before the write until all have it.
    async fn change(&mut self) -> Result<f64> {
        let mut write = self.site.cluster.writer(self.nodes[0], configs::key(0)).await?;
        self.site.change += 1;
        let since_us = now_us()?;
        write(configs::document(0, self.site.change)).await?;
        let arrivals = self.crowd.arrivals(self.site.change).await?;
        self.crowd.reported().await?;
        arrivals.seconds(since_us, 100)
    }

    /// Kills a follower, and writes a change at once. Returns the number of the node.
    async fn kill(&mut self) -> Result<usize> {
        let roles = self.site.roles().await?;
        let leader = roles[0];
        // Instances move to the next node, so with this one they reach a follower first in every turn.
        let killed = (leader + 1) % roles.len();
        self.nodes.retain(|node| *node != killed);
        let clocks = self.begin("kill")?;
        let Site { cluster, servers, change, .. } = &mut *self.site;
        *change += 1;
        let mut write = cluster.writer(leader, configs::key(0)).await?;
        let recovering = async {
            let since_us = now_us()?;
            tokio::try_join!(biased; servers[killed].end(End::Kill), write(configs::document(0, *change)))?;
            let arrivals = self.crowd.arrivals(*change).await?;
            self.crowd.reported().await?;
            Ok((since_us, arrivals))
        };
        let writer = writer(cluster, leader, self.settings);
        let (since_us, arrivals) = writer.during("kill", &mut self.figures, recovering).await?;
        drop(write);
        self.end("kill", &clocks, since_us, &arrivals).await?;
        Ok(killed)
    }

    fn begin(&self, phase: &str) -> Result<Clocks> {
        let pids = self.site.pids(&self.nodes);
        println!("phase      {} {phase}; nodes {pids:?}, the leader first", self.name);
        let generator = [self.crowd.pids(), vec![std::process::id()]].concat();
        Ok(Clocks { servers: CpuStopwatch::start(&pids)?, generator: CpuStopwatch::start(&generator)? })
    }

    async fn end(&mut self, phase: &str, clocks: &Clocks, since_us: u64, arrivals: &Arrivals) -> Result<()> {
        let figures = &mut self.figures;
        let slowdown =
            figures.get(&format!("{phase}: write p99, ms"))? / figures.get("quiet: write p99, ms")?;
        figures.add(format!("{phase}: write p99, times the quiet one"), slowdown);
        figures.add(format!("{phase}: until half are current, s"), arrivals.seconds(since_us, 50)?);
        figures.add(format!("{phase}: until all are current, s"), arrivals.seconds(since_us, 100)?);
        figures.add(format!("{phase}: CPU of the servers, s"), clocks.servers.seconds()?);
        figures.add(format!("{phase}: CPU of the generator, s"), clocks.generator.seconds()?);
        self.crowd.count(phase, figures).await
    }
}

struct Clocks {
    servers: CpuStopwatch,
    generator: CpuStopwatch,
}

fn writer<'a, C>(cluster: &'a C, node: usize, settings: &Settings) -> SteadyWriter<'a, C> {
    SteadyWriter { cluster, node, per_second: settings.writes_per_second }
}
