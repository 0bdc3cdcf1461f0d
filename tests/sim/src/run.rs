//! One run: a cluster with clients, a phase of faults, a phase of healing, and the checks.

use crate::audit::{AuditPlan, ChainCopy};
use crate::backups::SimBackups;
use crate::client::SimCaller;
use crate::invariants::Invariants;
use crate::large::play_large;
use crate::layers::{CLIENTS, play_layers};
use crate::nemesis::Nemesis;
use crate::node::{Machine, Plan, host};
use crate::operator::{OperatorLog, operate};
use crate::reviews::{ReviewStage, play_reviews};
use crate::stage::{READ_RACERS, Stage, WATCHED, play, stage_hand, watch_all};
use crate::trace::Trace;
use anyhow::Context as _;
use futures::future::{FutureExt as _, TryFutureExt as _, try_join, try_join_all, try_join3};
use proof::{Event, Recorder, Truth, check_watcher};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use turmoil::{Builder, Sim};

/// Number of machines that may be added to the cluster.
const SPARES: usize = 2;
/// Step of the virtual time.
const TICK: Duration = Duration::from_millis(1);
/// Maximum time to form the cluster and prepare the test project, in virtual milliseconds.
const READY_MS: u64 = 30_000;
/// Maximum time after the healing until everything works and all nodes agree, in virtual milliseconds.
const HEAL_MS: u64 = 30_000;
/// Maximum time until the leader applies a request that is due, in virtual milliseconds. After a refusal, for example
/// by a freeze that has just begun, it waits 30 seconds.
const SCHEDULE_MS: u64 = 40_000;
/// Maximum time to read every version that the clients made, in virtual milliseconds.
const READ_MS: u64 = 90_000;
/// Interval between two comparisons of the nodes, in virtual milliseconds.
const COMPARE_INTERVAL_MS: u64 = 5;
/// Probability that a project prunes versions. If it does, the next two constants give the housekeeping interval and
/// the number of versions retained per config.
const FORGETS: f64 = 0.6;
const HOUSEKEEPING_MS: std::ops::RangeInclusive<u64> = 200..=5000;
const KEPT: std::ops::RangeInclusive<u64> = 1..=8;
/// Probability that the audit chain is pruned, and its retention in that case.
const PRUNES_AUDIT: f64 = 0.7;
const AUDIT_RETENTION_MS: std::ops::RangeInclusive<i64> = 100..=4000;

#[derive(Clone, Debug)]
pub struct Options {
    pub seed: u64,
    /// Duration of faults, in virtual seconds.
    pub seconds: u64,
    /// Number of nodes; drawn from the seed if `None`.
    pub nodes: Option<usize>,
}

#[derive(Debug)]
pub struct Report {
    pub trace: String,
    pub violations: Vec<String>,
    pub json: Value,
}

/// Runs one seed.
pub fn run(options: &Options) -> anyhow::Result<Report> {
    let mut random = StdRng::seed_from_u64(options.seed);
    let nodes = options.nodes.unwrap_or(if random.random_bool(0.25) { 5 } else { 3 });
    let dir = tempfile::tempdir().context("a folder for the nodes")?;
    // Half of the clusters make snapshots often, so that a node needs a snapshot to catch up after a downtime.
    let every =
        if random.random_bool(0.5) { random.random_range(20..60) } else { random.random_range(20..400) };
    let housekeeping = Duration::from_millis(random.random_range(HOUSEKEEPING_MS));
    let audit = Arc::new(audit_plan(options.seed));
    let plan = Arc::new(Plan::new(nodes, SPARES, every, housekeeping, audit.clone())?);
    let machines: Vec<Arc<Machine>> = (0..nodes + SPARES)
        .map(|number| Machine::new(number, dir.path().join(host(number)), plan.clone()))
        .collect();
    let mut sim = Builder::new()
        .tick_duration(TICK)
        .simulation_duration(Duration::from_hours(1))
        .min_message_latency(Duration::from_micros(200))
        .max_message_latency(Duration::from_millis(4))
        .tcp_capacity(4096)
        .enable_random_order()
        .rng_seed(random.random())
        .build();
    for machine in &machines {
        let machine = machine.clone();
        sim.host(machine.host(), move || machine.clone().run());
    }
    let (stage, recorder) = (Rc::new(Stage::default()), Recorder::new());
    let callers: Vec<SimCaller> = (0..nodes + SPARES)
        .map(|number| SimCaller { host: host(number), secret: plan.secret.clone() })
        .collect();
    let retention = random.random_bool(FORGETS).then(|| random.random_range(KEPT));
    // The CPU time of a simulation step grows with the number of hosts, so a watcher shares the host of a client.
    let clients: Vec<String> =
        (0..random.random_range(WATCHED.len()..7)).map(|number| format!("c{number}")).collect();
    for (number, name) in clients.iter().enumerate() {
        let own = StdRng::seed_from_u64(random.random());
        let playing = play(number, stage.clone(), recorder.clone(), callers.clone(), own);
        let own = StdRng::seed_from_u64(random.random());
        let layering = play_layers(number, stage.clone(), callers.clone(), own);
        let playing = async move {
            if number < CLIENTS { try_join(playing, layering).await.map(|_| ()) } else { playing.await }
        };
        if number < WATCHED.len() {
            let own = StdRng::seed_from_u64(random.random());
            let watching = watch_all(number, stage.clone(), callers.clone(), own);
            sim.client(name.as_str(), try_join(playing, watching).map_ok(|_| ()));
        } else {
            sim.client(name.as_str(), playing);
        }
    }
    let operator_log = Rc::new(OperatorLog::default());
    let own = StdRng::seed_from_u64(random.random());
    let operator = operate(operator_log.clone(), callers.clone(), plan.requests(), own);
    let purging =
        crate::purges::play_purges(stage.clone(), callers.clone(), StdRng::seed_from_u64(random.random()));
    let reviewing = play_reviews(stage.clone(), callers.clone(), StdRng::seed_from_u64(random.random()));
    let operator = futures::future::join3(operator, purging, Box::pin(reviewing)).map(Ok);
    let racing = READ_RACERS.map(|number| {
        let own = StdRng::seed_from_u64(random.random());
        play(number, stage.clone(), recorder.clone(), callers.clone(), own)
    });
    let large = play_large(stage.clone(), callers.clone(), StdRng::seed_from_u64(!options.seed));
    let stage_hand = try_join(stage_hand(stage.clone(), callers, retention), large);
    sim.client("stage", try_join3(stage_hand, operator, try_join_all(racing)).map_ok(|_| ()));
    let chance = StdRng::seed_from_u64(random.random());
    let nemesis = Nemesis::new(machines.clone(), clients, operator_log, recorder.clone(), chance);
    let mut driver = Driver {
        sim,
        nemesis,
        trace: Trace::default(),
        invariants: Invariants::default(),
        audit: ChainCopy::new(audit),
        backups: plan.backups.clone(),
        reviews: stage.reviews.clone(),
    };
    driver.trace.line(format_args!("seed {}, {nodes} nodes", options.seed));
    driver.play(&stage, options.seconds * 1000);
    Ok(driver.finish(options, &machines, &stage, &recorder))
}

fn audit_plan(seed: u64) -> AuditPlan {
    let mut random = StdRng::seed_from_u64(!seed);
    AuditPlan::new(random.random_bool(PRUNES_AUDIT).then(|| random.random_range(AUDIT_RETENTION_MS)))
}

/// The number of pruned versions.
fn gone(truth: &Truth) -> u64 {
    truth.pruned.values().filter_map(|pruned| pruned.last()).map(|one| one.oldest - 1).sum()
}

struct Driver<'a> {
    sim: Sim<'a>,
    nemesis: Nemesis,
    trace: Trace,
    invariants: Invariants,
    audit: ChainCopy,
    backups: Arc<SimBackups>,
    reviews: Rc<ReviewStage>,
}

impl Driver<'_> {
    /// Runs all phases; stops early on a fatal error of the run.
    fn play(&mut self, stage: &Stage, harm_ms: u64) {
        if !self.until(READY_MS, false, |_| stage.scene.borrow().is_some() && stage.reviews.is_prepared()) {
            let why = stage.why_not.borrow().clone();
            return self.trace.violation(format_args!("the cluster did not form in time: {why}"));
        }
        self.trace.line(format_args!("the scene is prepared"));
        stage.playing.set(true);
        let end = self.trace.now_ms + harm_ms;
        self.backups.is_faulty.store(true, Ordering::Relaxed);
        self.until(harm_ms, true, |driver| driver.trace.now_ms >= end);
        self.backups.is_faulty.store(false, Ordering::Relaxed);
        self.nemesis.heal(&mut self.sim, &mut self.trace);
        self.reviews.is_healed.set(true);
        let healed = self.trace.now_ms;
        // Clients continue for a while on a healthy cluster.
        let healthy = self.until(HEAL_MS, false, |driver| {
            let nemesis = &driver.nemesis;
            nemesis.all_up() && nemesis.settled() && driver.trace.now_ms > healed + 2000
        });
        if !healthy && self.trace.violations.is_empty() {
            let why = self.nemesis.unsettled();
            self.trace.violation(format_args!(
                "the cluster had not recovered {HEAL_MS} ms after the healing: {why}"
            ));
        }
        stage.playing.set(false);
        // The truth is the history that the cluster reports. To be complete, it must be read after the last change.
        if !self.until(HEAL_MS, false, |_| stage.busy.get() == 0) {
            return self
                .trace
                .violation(format_args!("a client had no response {HEAL_MS} ms after the healing"));
        }
        self.await_schedule();
        stage.judging.set(true);
        if !self.until(READ_MS, false, |_| stage.truth.borrow().is_some()) {
            let why = stage.why_not.borrow().clone();
            return self.trace.violation(format_args!("not everything could be read in {READ_MS} ms: {why}"));
        }
        if !self.until(HEAL_MS, false, |_| stage.watching.get() == 0) {
            self.trace.violation(format_args!(
                "a watcher had not received everything {HEAL_MS} ms after the truth was read"
            ));
        }
        let machines = self.nemesis.member_machines();
        if !self.until(HEAL_MS, false, |driver| driver.audit.is_pruned(&machines, healed)) {
            self.trace
                .violation(format_args!("the audit chain was not pruned {HEAL_MS} ms after the healing"));
        }
        let last =
            machines.iter().filter_map(|machine| machine.node()).map(|node| node.applied().revision).max();
        if !self.until(HEAL_MS, false, |driver| driver.backups.restorable().map(|end| end.revision) >= last) {
            self.trace
                .violation(format_args!("the backup files lack changes {HEAL_MS} ms after the last one"));
        }
        if self.until(HEAL_MS, false, |_| Invariants::agreed(&machines).is_some()) {
            self.trace.line(format_args!("all nodes agree"));
        } else {
            self.trace.violation(format_args!("the nodes did not agree {HEAL_MS} ms after the healing"));
        }
    }

    /// Checks that the leader applies every scheduled request that is approved and due.
    fn await_schedule(&mut self) {
        self.audit.copy(&self.nemesis.machines, &mut self.trace);
        self.reviews.judge(&self.audit, &mut self.trace);
        let machines = self.nemesis.member_machines();
        let overdue = |driver: &Self| driver.reviews.overdue(&machines, driver.trace.now_ms);
        let is_done = |driver: &Self| overdue(driver).is_some_and(|overdue| overdue.is_empty());
        if !self.until(SCHEDULE_MS, false, is_done) && self.trace.violations.is_empty() {
            let overdue = overdue(self);
            self.trace.violation(format_args!(
                "approved requests were not applied on schedule within {SCHEDULE_MS} ms: {overdue:?}"
            ));
        }
    }

    /// Advances time until the condition holds, at most `longest_ms`; returns whether it holds.
    fn until(&mut self, longest_ms: u64, inject: bool, done: impl Fn(&Self) -> bool) -> bool {
        let late = self.trace.now_ms + longest_ms;
        while !done(self) {
            if self.trace.now_ms >= late {
                return false;
            }
            if let Err(error) = self.sim.step() {
                self.trace.violation(format_args!("the simulation failed: {error}"));
                return false;
            }
            self.trace.now_ms = u64::try_from(self.sim.elapsed().as_millis()).unwrap_or(u64::MAX);
            self.nemesis.step(&mut self.sim, &mut self.trace, inject);
            if self.trace.now_ms.is_multiple_of(COMPARE_INTERVAL_MS) {
                self.invariants.check(&self.nemesis.machines, &mut self.trace);
            }
            self.audit.step(&self.nemesis.machines, &mut self.trace, inject);
            self.reviews.judge(&self.audit, &mut self.trace);
            if !self.trace.violations.is_empty() {
                return false;
            }
        }
        true
    }

    fn finish(
        mut self,
        options: &Options,
        machines: &[Arc<Machine>],
        stage: &Stage,
        recorder: &Recorder,
    ) -> Report {
        let events = recorder.events();
        for event in &events {
            writeln!(self.trace.text, "{event}").expect("writing to a string succeeds");
        }
        let mut operations = events.len();
        let mut truth = stage.truth.borrow_mut();
        if let Some(truth) = &mut *truth {
            self.complete(truth, &events);
            let report = proof::check(&events, truth);
            operations = report.operations;
            for violation in report.violations {
                self.trace.violation(format_args!("{violation}"));
            }
            let mut received = 0;
            for watcher in &*stage.watchers.borrow() {
                let watcher = watcher.borrow();
                received += watcher.records.len();
                for violation in check_watcher(&watcher, truth) {
                    self.trace.violation(format_args!("{violation}"));
                }
            }
            self.trace.line(format_args!("the watchers received {received} events"));
            for violation in
                stage.layers.check(&self.audit_records()).into_iter().chain(stage.purges.faults.take())
            {
                self.trace.violation(format_args!("{violation}"));
            }
            self.reviews.finish(&self.audit, &mut self.trace);
            let members = self.nemesis.member_machines();
            self.compare_hashes(&members);
        }
        let backups =
            self.backups.violations.lock().unwrap_or_else(std::sync::PoisonError::into_inner).clone();
        for violation in stage.large.violations.take().into_iter().chain(backups) {
            self.trace.violation(format_args!("{violation}"));
        }
        let counts = recorder.summary();
        let sum = |which: fn(&Machine) -> u64| machines.iter().map(|machine| which(machine)).sum::<u64>();
        let json = json!({
            "seed": options.seed,
            "nodes": machines.len() - SPARES,
            "virtual_ms": self.trace.now_ms,
            "faults": self.trace.counts,
            "operations": operations,
            "acknowledged": counts.acknowledged,
            "transactions": counts.transactions,
            "large_transactions": stage.large.acknowledged.get(),
            "replayed": counts.replayed,
            "pruned_versions": truth.as_ref().map_or(0, gone),
            "pruned_audit_entries": self.audit.pruned(),
            "purged_configs": stage.purges.purged.get(),
            "backup_files": self.backups.written.load(Ordering::Relaxed),
            "reviews": self.reviews.model.borrow().cases(),
            "refused": counts.refused,
            "unknown": counts.unknown,
            "reads": counts.reads,
            "terms": self.invariants.terms(),
            "snapshots_built": sum(|machine| machine.seen.snapshots_built.load(Ordering::Relaxed)),
            "snapshots_installed": sum(|machine| machine.seen.snapshots_installed.load(Ordering::Relaxed)),
            "violations": self.trace.violations,
        });
        Report { trace: self.trace.text, violations: self.trace.violations, json }
    }

    /// Adds the pruned versions to the truth, using the nodes' audit entries.
    fn complete(&mut self, truth: &mut Truth, events: &[Event]) {
        proof::complete(truth, &self.audit_records(), events);
    }

    /// The records of the whole audit chain, including the pruned ones.
    fn audit_records(&mut self) -> Vec<String> {
        self.audit.copy(&self.nemesis.machines, &mut self.trace);
        self.audit.records()
    }

    /// Checks that every table is equal on every node.
    fn compare_hashes(&mut self, machines: &[Arc<Machine>]) {
        let mut first = None;
        for machine in machines {
            let Some(node) = machine.node() else { continue };
            match node.verify_audit() {
                Ok(entries) => self.trace.line(format_args!("{}: {entries} audit entries", machine.host())),
                Err(error) => self.trace.violation(format_args!("{}: {error}", machine.host())),
            }
            match node.state_hash() {
                Ok(hash) if *first.get_or_insert(hash) == hash => {}
                Ok(hash) => {
                    let name = machine.host();
                    self.trace.violation(format_args!(
                        "the tables of {name} differ from those of the first node: {hash}"
                    ));
                }
                Err(error) => self.trace.violation(format_args!("{}: no hash: {error}", machine.host())),
            }
        }
        if let Some(hash) = first {
            self.trace.line(format_args!("hash of all tables: {hash}"));
        }
    }
}
