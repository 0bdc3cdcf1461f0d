//! Each member's cost of a start, an idle fleet, a change and a rollout. Each turn has a new cluster.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use http::Method;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::crowd::Crowd;
use super::figures::{Column, Figures, compare};
use super::listing::FleetLister as _;
use super::nodes::{Launch, Site};
use super::writer::SteadyWriter;
use super::{Common, configs};
use crate::cluster::Cluster as _;
use crate::guardian::Guardian;
use crate::report::count;
use crate::stopwatch::CpuStopwatch;
use crate::watch::Watchable as _;
use crate::worker::now_us;

const STAGE_PERCENTS: [usize; 3] = [5, 25, 100];
const VOTERS: usize = 3;
/// The numbers of the change that all get at once, and of the one that is rolled out.
const PLAIN_CHANGE: u64 = 1;
const CHANGE: u64 = 2;
/// The pause between two looks at the cluster. No measured time of the rollout depends on it.
const POLL: Duration = Duration::from_secs(1);
const ROLLED_OUT_WITHIN: Duration = Duration::from_mins(15);
/// The time that the members get to pass the last reports of a change on.
const EXCHANGE_TIME: Duration = Duration::from_secs(1);
const DAY_US: u64 = 86_400_000_000;

#[derive(Debug, Clone, clap::Args)]
pub struct Settings {
    /// The bake time of each stage, in seconds.
    #[arg(long, default_value_t = 5)]
    bake: u32,
    /// Seconds for which the idle fleet is measured; best a multiple of 15, the interval of heartbeats and reports.
    #[arg(long, default_value_t = 30.0)]
    quiet: f64,
    /// The pace of the steady writer.
    #[arg(long, default_value_t = 10)]
    writes_per_second: u32,
    #[command(flatten)]
    common: Common,
}

pub async fn run(settings: &Settings) -> Result<()> {
    let common = &settings.common;
    ensure!(
        common.instances >= 200,
        "--instances: at least 200, so that every stage of a tenth has new members"
    );
    ensure!(settings.writes_per_second > 0, "--writes-per-second: at least 1");
    let header = common.header(None)?;
    println!("rollout    stages of {STAGE_PERCENTS:?} %, each with a bake of {} s", settings.bake);
    let mut columns: Vec<Column> = Vec::new();
    let mut faults = Vec::new();
    for launch in common.launches()? {
        let instances = launch.instances;
        let figures = measure(&launch, settings).await.context(launch.name.clone())?;
        for percent in STAGE_PERCENTS {
            let got = figures.get(&reached(percent))?;
            let cohort = (instances * percent).div_ceil(100);
            if got.total_cmp(&count(cohort as u64)).is_ne() {
                faults.push(format!("the stage of {percent} % reached {got} instances instead of {cohort}"));
            }
        }
        match columns.iter_mut().find(|column| column.name == launch.name) {
            Some(column) => column.turns.push(figures),
            None => columns.push(Column { name: launch.name, turns: vec![figures] }),
        }
    }
    let mut report = compare(&columns);
    report["header"] = header;
    common.write_json(&report)?;
    ensure!(faults.is_empty(), faults.join("; "));
    println!(
        "\nEach stage reached exactly its cohort, and nobody had the change as stable before the last one."
    );
    Ok(())
}

fn reached(percent: usize) -> String {
    format!("stage {percent} %: instances with the candidate")
}

async fn measure(launch: &Launch, settings: &Settings) -> Result<Figures> {
    let site = launch.guardian().await?;
    let nodes = site.roles().await?;
    let mut crowd = Crowd::prepare(&site, launch.instances).await?;
    let run = Run { site: &site, nodes, workers: crowd.pids(), launch };
    let writer =
        SteadyWriter { cluster: &site.cluster, node: run.nodes[0], per_second: settings.writes_per_second };
    let mut figures = Figures::default();
    sleep(settings.common.settling()).await;
    run.add_memory("empty", &mut figures)?;

    let clocks = run.begin("start")?;
    let since_us = now_us()?;
    let connecting = async {
        crowd.start().await?;
        let arrivals = crowd.arrivals(0).await?;
        crowd.reported().await?;
        Ok(arrivals)
    };
    let arrivals = writer.during("start", &mut figures, connecting).await?;
    figures.add("start: until all have the configs, s", arrivals.seconds(since_us, 100)?);
    figures.add("start: until all have reported, s", count(now_us()? - since_us) / 1e6);
    run.end("start", &clocks, &mut crowd, &mut figures).await?;
    run.until_listed().await?;
    sleep(settings.common.settling()).await;
    crowd.count("settling", &mut figures).await?;

    let clocks = run.begin("idle")?;
    sleep(Duration::from_secs_f64(settings.quiet)).await;
    run.end("idle", &clocks, &mut crowd, &mut figures).await?;

    run.change(&mut crowd, &mut figures).await?;

    let clocks = run.begin("rollout")?;
    let rolling = async {
        let rolled = timeout(ROLLED_OUT_WITHIN, run.roll_out(settings.bake)).await;
        let stages_us = rolled.context("the rollout does not end")??;
        let stable = crowd.arrivals(CHANGE).await?;
        crowd.reported().await?;
        Ok((stages_us, stable))
    };
    let (stages_us, stable) = writer.during("rollout", &mut figures, rolling).await?;
    run.end("rollout", &clocks, &mut crowd, &mut figures).await?;

    let candidates = crowd.candidates(CHANGE).await?;
    let bake = f64::from(settings.bake);
    for (at, (percent, &start_us)) in STAGE_PERCENTS.into_iter().zip(&stages_us).enumerate() {
        ensure!(
            stable.before(start_us).instances() == 0,
            "the change was stable before the stage of {percent} %"
        );
        let (cohort, seconds) = match stages_us.get(at + 1) {
            Some(&end_us) => (candidates.before(end_us), count(end_us - start_us) / 1e6),
            None => (candidates.before(u64::MAX), stable.seconds(start_us, 100)?),
        };
        figures.add(reached(percent), count(cohort.instances() as u64));
        figures.add(format!("stage {percent} %: until its cohort has it, s"), cohort.seconds(start_us, 100)?);
        figures.add(format!("stage {percent} %: beyond its bake, s"), seconds - bake);
    }
    let bakes = bake * count(stages_us.len() as u64);
    figures.add("all stages: until stable, beyond the bakes, s", stable.seconds(stages_us[0], 100)? - bakes);
    if !site.cluster.leads(run.nodes[0]).await? {
        figures.count("the leader changed", 1);
    }
    crowd.close().await?;
    site.stop().await?;
    Ok(figures)
}

struct Run<'a> {
    site: &'a Site<Guardian>,
    /// The leader first.
    nodes: Vec<usize>,
    workers: Vec<u32>,
    launch: &'a Launch,
}

impl Run<'_> {
    fn mark(&self, phase: &str) {
        let pids = self.site.pids(&self.nodes);
        println!("phase      {} {phase}; nodes {pids:?}, the leader first", self.launch.name);
    }

    /// Returns a stopwatch for each node, one for all, and one for the generator.
    fn begin(&self, phase: &str) -> Result<Vec<(String, CpuStopwatch)>> {
        self.mark(phase);
        let mut clocks = Vec::new();
        for (at, node) in self.nodes.iter().enumerate() {
            self.site.servers[*node].reset_peak()?;
            clocks.push((role(at), CpuStopwatch::start(&self.site.pids(&[*node]))?));
        }
        clocks.push(("all members".to_owned(), CpuStopwatch::start(&self.site.pids(&self.nodes))?));
        clocks.push(("the generator".to_owned(), CpuStopwatch::start(&self.workers)?));
        Ok(clocks)
    }

    async fn end(
        &self,
        phase: &str,
        clocks: &[(String, CpuStopwatch)],
        crowd: &mut Crowd,
        figures: &mut Figures,
    ) -> Result<()> {
        for (name, clock) in clocks {
            figures.add(format!("{phase}: CPU of {name}, s"), clock.seconds()?);
        }
        self.add_memory(phase, figures)?;
        for (at, node) in self.nodes.iter().enumerate() {
            let peak_kb = self.site.servers[*node].memory()?.peak;
            figures.add(format!("{phase}: peak memory of {}, MiB", role(at)), count(peak_kb) / 1024.0);
        }
        crowd.count(phase, figures).await
    }

    fn add_memory(&self, phase: &str, figures: &mut Figures) -> Result<()> {
        for (at, node) in self.nodes.iter().enumerate() {
            let resident_kb = self.site.servers[*node].memory()?.resident;
            figures
                .add(format!("{phase}: resident memory of {}, MiB", role(at)), count(resident_kb) / 1024.0);
        }
        Ok(())
    }

    async fn until_listed(&self) -> Result<()> {
        for &node in &self.nodes {
            self.site.cluster.until_current(node, self.launch.instances).await?;
        }
        Ok(())
    }

    /// Measures a change without a rollout, and its reports.
    async fn change(&self, crowd: &mut Crowd, figures: &mut Figures) -> Result<()> {
        let mut write = self.site.cluster.writer(self.nodes[0], configs::key(0)).await?;
        let clocks = self.begin("change")?;
        let since_us = now_us()?;
        write(configs::document(0, PLAIN_CHANGE)).await?;
        let arrivals = crowd.arrivals(PLAIN_CHANGE).await?;
        crowd.reported().await?;
        figures.add("change: until all have it, s", arrivals.seconds(since_us, 100)?);
        figures.add("change: until all have reported, s", count(now_us()? - since_us) / 1e6);
        sleep(EXCHANGE_TIME).await;
        self.end("change", &clocks, crowd, figures).await?;
        self.until_listed().await
    }

    /// Waits until the change is applied. Returns when each stage began, by the clock of the leader.
    async fn roll_out(&self, bake_seconds: u32) -> Result<Vec<u64>> {
        let guardian = &self.site.cluster;
        let leader = self.nodes[0];
        let stages = STAGE_PERCENTS.map(|percent| json!({"percent": percent, "bake_seconds": bake_seconds}));
        let plan = json!({"stages": stages}).to_string();
        let plan = plan.bytes().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat();
        let config = format!("{}/configs/{}", guardian.environment_path(), configs::key(0));
        let body = json!({"content": serde_json::from_str::<Value>(&configs::document(0, CHANGE))?});
        let path = format!("{config}?overwrite=true&propose=true&plan={plan}");
        let proposed = guardian.call(leader, Method::PUT, &path, Some(body)).await?;
        let path = format!("{}/changes/{}", guardian.project_path(), proposed["id"]);
        let mut request = guardian.call(leader, Method::POST, &format!("{path}/apply"), None).await?;
        let mut stage = Value::Null;
        while request["state"] == "rolling" {
            if request["stage"] != stage {
                stage = request["stage"].clone();
                self.mark(&format!("stage {stage}"));
            }
            sleep(POLL).await;
            match guardian.call(leader, Method::GET, &format!("{path}?brief=true"), None).await {
                Ok(newer) => request = newer,
                Err(error) => println!("retry      {error:#}"),
            }
        }
        ensure!(request["state"] == "applied", "the rollout is {}: {}", request["state"], request["reason"]);
        let started = |at: usize| {
            recent_us(request["rollout"]["stages"][at]["started_at"].as_str().context("no start")?)
        };
        (0..STAGE_PERCENTS.len()).map(started).collect()
    }
}

fn role(at: usize) -> String {
    match at {
        0 => "the leader".to_owned(),
        1..VOTERS => format!("follower {at}"),
        _ => format!("learner {}", at + 1 - VOTERS),
    }
}

/// The microseconds of the wall clock for a time of the last 24 hours, such as `2026-01-31T12:00:00.250Z`.
fn recent_us(text: &str) -> Result<u64> {
    let parts =
        text.split(['T', ':', '.', 'Z']).skip(1).take(4).map(str::parse).collect::<Result<Vec<u64>, _>>();
    let Ok(&[hours, minutes, seconds, ms]) = parts.as_deref() else {
        bail!("{text} is no time with milliseconds")
    };
    let of_day_us = (((hours * 60 + minutes) * 60 + seconds) * 1000 + ms) * 1000;
    let now_us = now_us()?;
    Ok(now_us - (now_us - of_day_us) % DAY_US)
}
