//! Advances the virtual time of a run through a phase of faults and a phase of healing, and makes the checks.

use crate::audit::ChainCopy;
use crate::backups::SimBackups;
use crate::invariants::Invariants;
use crate::nemesis::Nemesis;
use crate::node::Machine;
use crate::reviews::ReviewStage;
use crate::rollouts::{RolloutBoard, check_rollouts};
use crate::stage::Stage;
use crate::trace::Trace;
use proof::{Event, Recorder, Truth, check_watcher};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use turmoil::Sim;

/// Maximum time to form the cluster and prepare the test project, in virtual milliseconds.
const READY_MS: u64 = 30_000;
/// Maximum time after the healing until everything works and all nodes agree, in virtual milliseconds.
const HEAL_MS: u64 = 30_000;
/// Maximum time until the leader applies a request that is due, in virtual milliseconds. After a refusal, for example
/// by a freeze that has just begun, it waits 30 seconds.
const SCHEDULE_MS: u64 = 40_000;
/// Maximum time after that until all rollouts have ended, and for each half of the drill, in virtual milliseconds.
const ROLLOUTS_MS: u64 = 60_000;
/// Maximum time to read every version that the clients made, in virtual milliseconds.
const READ_MS: u64 = 90_000;
/// Interval between two comparisons of the nodes, in virtual milliseconds.
const COMPARE_INTERVAL_MS: u64 = 5;

#[derive(Debug)]
pub struct Report {
    pub trace: String,
    pub violations: Vec<String>,
    pub json: Value,
}

/// The number of pruned versions.
fn gone(truth: &Truth) -> u64 {
    truth.pruned.values().filter_map(|pruned| pruned.last()).map(|pruning| pruning.oldest - 1).sum()
}

pub struct Driver<'a> {
    pub sim: Sim<'a>,
    pub nemesis: Nemesis,
    pub trace: Trace,
    pub invariants: Invariants,
    pub audit: ChainCopy,
    pub backups: Arc<SimBackups>,
    pub reviews: Rc<ReviewStage>,
    pub rollouts: Rc<RolloutBoard>,
}

impl Driver<'_> {
    /// Runs all phases; stops early on a fatal error of the run.
    pub fn play(&mut self, stage: &Stage, harm_ms: u64) {
        let are_prepared = |driver: &Self| driver.reviews.is_prepared() && driver.rollouts.is_prepared();
        if !self.until(READY_MS, false, |driver| stage.scene.borrow().is_some() && are_prepared(driver)) {
            let why = stage.why_not.borrow().clone();
            return self.trace.violation(format_args!("the cluster did not form in time: {why}"));
        }
        self.trace.line(format_args!("the scene is prepared"));
        stage.playing.set(true);
        self.rollouts.is_playing.set(true);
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
        let machines = self.nemesis.member_machines();
        self.rollouts.members.get_or_init(|| machines.iter().map(|machine| machine.number).collect());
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
        self.await_rollouts();
        self.drill_stale_members(stage);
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

    /// Checks that the cluster ends every rollout, and that all readers get there.
    fn await_rollouts(&mut self) {
        let is_ready =
            |driver: &Self| driver.rollouts.awaits_drill.get() && driver.nemesis.leader().is_some();
        if self.until(ROLLOUTS_MS, false, is_ready) && self.drill() {
            self.trace.line(format_args!("all rollouts have ended"));
        } else if self.trace.violations.is_empty() {
            let rolling = self.rollouts.rolling();
            self.trace.violation(format_args!(
                "rollouts or their readers had not finished after {ROLLOUTS_MS} ms; still rolling: {rolling:?}"
            ));
        }
    }

    /// Lets the operator of rollouts play its drill; returns whether that has ended in time.
    fn drill(&mut self) -> bool {
        self.trace.line(format_args!("the drill begins"));
        self.rollouts.drill_leader.set(self.nemesis.leader());
        if !self.until(ROLLOUTS_MS, false, |driver| driver.rollouts.awaits_kills.get()) {
            return false;
        }

        self.nemesis.complete_step_kills();
        self.until(ROLLOUTS_MS, false, |driver| driver.rollouts.is_done.get() && driver.nemesis.all_up())
    }

    /// Plays the drill of `stale_members.rs`, unless the run has failed already.
    fn drill_stale_members(&mut self, stage: &Stage) {
        let drill = &stage.stale_members;
        let mut members: Vec<usize> =
            self.nemesis.member_machines().iter().map(|machine| machine.number).collect();
        if self.trace.violations.is_empty()
            && self.until(HEAL_MS, false, |driver| driver.nemesis.leader().is_some())
        {
            members.sort_by_key(|member| Some(*member) != self.nemesis.leader());
            drill.members.get_or_init(|| members);
            self.until(HEAL_MS, false, |_| drill.is_done.get());
        }

        if !drill.is_done.get() && self.trace.violations.is_empty() {
            self.trace.violation(format_args!("the drill of stale members had not ended after {HEAL_MS} ms"));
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
            self.rollouts.observe_machines(&self.nemesis.machines);
            self.nemesis.step(&mut self.sim, &mut self.trace, inject);
            if self.trace.now_ms.is_multiple_of(COMPARE_INTERVAL_MS) {
                self.invariants.check(&self.nemesis.machines, &mut self.trace);
                self.rollouts.observe(
                    self.nemesis.machines.iter().filter_map(|machine| machine.node()),
                    self.trace.now_ms,
                );
            }
            self.audit.step(&self.nemesis.machines, &mut self.trace, inject);
            self.reviews.judge(&self.audit, &mut self.trace);
            if !self.trace.violations.is_empty() {
                return false;
            }
        }
        true
    }

    pub fn finish(mut self, seed: u64, nodes: usize, stage: &Stage, recorder: &Recorder) -> Report {
        self.judge_rollouts();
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
            self.judge_secrets(stage);
            self.reviews.finish(&self.audit, &mut self.trace);
            let members = self.nemesis.member_machines();
            self.compare_hashes(&members);
        }
        for violation in stage.queue.faults.take() {
            self.trace.violation(format_args!("queue: {violation}"));
        }
        let backups = self.backups.violations.lock().clone();
        // The drill comes last, so that it does not hide whether the checkers find a planted fault.
        let drilled = stage.stale_members.faults.take();
        for violation in stage.large.violations.take().into_iter().chain(backups).chain(drilled) {
            self.trace.violation(format_args!("{violation}"));
        }
        let counts = recorder.summary();
        let machines = &self.nemesis.machines;
        let sum = |which: fn(&Machine) -> u64| machines.iter().map(|machine| which(machine)).sum::<u64>();
        let json = json!({
            "seed": seed,
            "nodes": nodes,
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
            "rebased_requests": stage.queue.rebased.get(),
            "stopped_requests": stage.queue.stopped.get(),
            "temporary_ends": stage.queue.ended.get(),
            "resealed_versions": stage.secrets.borrow().resealed,
            "revealed_reads": stage.secrets.borrow().revealed,
            "backup_files": self.backups.written.load(Ordering::Relaxed),
            "reviews": self.reviews.model.borrow().cases(),
            "rollouts": self.rollouts.cases.named(),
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

    /// Checks the rollouts, also those of a run that stopped early, and writes their audit records to the trace.
    fn judge_rollouts(&mut self) {
        self.audit.copy(&self.nemesis.machines, &mut self.trace);
        for line in self.rollouts.timeline(self.audit.entries()) {
            writeln!(self.trace.text, "{line}").expect("writing to a string succeeds");
        }
        for violation in check_rollouts(&self.rollouts, self.audit.entries()) {
            self.trace.violation(format_args!("rollouts: {violation}"));
        }
    }

    fn judge_secrets(&mut self, stage: &Stage) {
        for violation in stage.secrets.borrow_mut().check(&self.audit_records()) {
            self.trace.violation(format_args!("secrets: {violation}"));
        }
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
