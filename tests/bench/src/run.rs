//! One comparison: prepares the systems, then measures each load on one system after the other.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use tokio::time::sleep;

use crate::cluster::Operation;
use crate::contender::Contender;
use crate::machine::Machine;
use crate::report::{Cell, Report, Row};
use crate::settings::{Load, Settings};
use crate::stopwatch::CpuStopwatch;
use crate::turns::{Spread, order};
use crate::{cpu, watch};

/// Runs every load, prints each result, and fails if any response was wrong.
pub async fn run(settings: &Settings) -> Result<()> {
    settings.check()?;
    let machine = Machine::look(&settings.data_dir).context("examine the machine")?;
    ensure!(
        machine.filesystem != "tmpfs",
        "{} is on tmpfs, where nothing is flushed",
        settings.data_dir.display()
    );
    let systems = Contender::all(settings).await?;
    let versions = systems.iter().map(|system| format!("{} {}", system.name, system.version)).collect();
    let mut report = Report::new(settings, machine, versions)?;
    report.print_header();
    fill(settings, &systems).await?;
    if settings.watchers.is_empty() {
        loads(settings, &systems, &mut report).await?;
    } else {
        report.watches = watch::compare(settings, &systems).await?;
    }
    report.print_footer();
    if let Some(path) = &settings.json {
        std::fs::write(path, serde_json::to_vec_pretty(&report)?).context("write the JSON report")?;
    }
    let errors = report.errors();
    ensure!(errors == 0, "{errors} wrong or missing responses: the run is invalid");
    Ok(())
}

async fn fill(settings: &Settings, systems: &[Contender]) -> Result<()> {
    for system in systems.iter().filter(|system| system.supports(Operation::Create)) {
        let started = Instant::now();
        system.fill(settings.keys).await.context(system.name)?;
        println!(
            "filled     {} in {:.1} s; its {} nodes have {} MiB of resident memory",
            system.name,
            started.elapsed().as_secs_f64(),
            system.pids().len(),
            cpu::resident_kb(system.pids())? / 1024
        );
    }
    sleep(settings.settling(Operation::Write)).await;
    Ok(())
}

async fn loads(settings: &Settings, systems: &[Contender], report: &mut Report) -> Result<()> {
    if settings.measures(Load::Idle) {
        idle(settings, systems, report).await?;
    }
    for operation in
        Operation::MEASURED.into_iter().filter(|operation| settings.measures((*operation).into()))
    {
        let systems: Vec<_> = systems.iter().filter(|system| system.supports(operation)).collect();
        for &clients in &settings.clients {
            let cells = systems.iter().map(|system| Cell::new(system.name, system.pids().len()));
            let mut cells = cells.collect::<Result<Vec<_>>>()?;
            for at in order(systems.len(), settings.rounds) {
                cells[at]
                    .add(systems[at].turn(settings, operation, clients).await.context(systems[at].name)?)?;
            }
            report.add(Row::new(operation, clients, &cells));
        }
    }
    Ok(())
}

/// Measures all systems in the same intervals.
async fn idle(settings: &Settings, systems: &[Contender], report: &mut Report) -> Result<()> {
    let mut rounds = Vec::new();
    for _ in 0..settings.rounds {
        let started =
            systems.iter().map(|system| CpuStopwatch::start(system.pids())).collect::<Result<Vec<_>>>()?;
        sleep(settings.measured()).await;
        rounds.push(started.iter().map(CpuStopwatch::percent).collect::<Result<Vec<_>>>()?);
    }
    for (at, system) in systems.iter().enumerate() {
        report.add_idle(system.name, Spread::new(rounds.iter().map(|round| round[at])));
    }
    Ok(())
}
