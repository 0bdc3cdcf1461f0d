//! Fault injection: crashes, power cuts, partitions, slow and failing disks, clock skew, restarts, and
//! membership changes.

mod members;
mod network;
mod race;
mod steps;

pub use steps::STEP_KILLS;

use crate::disk::Crash;
use crate::node::Machine;
use crate::operator::OperatorLog;
use crate::trace::Trace;
use proof::Recorder;
use race::Race;
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use steps::StepKills;
use turmoil::Sim;

/// Maximum duration of a flush on a healthy disk.
const FLUSH: Duration = Duration::from_millis(2);
/// Maximum latency of a message on a healthy network.
const LATENCY: Duration = Duration::from_millis(4);
/// Maximum clock skew in either direction, in milliseconds.
pub const SKEW_MS: i64 = 3_600_000;

/// Injects faults and heals them.
pub struct Nemesis {
    pub machines: Vec<Arc<Machine>>,
    clients: Vec<String>,
    random: StdRng,
    next_ms: u64,
    /// Stopped machines, with the time of their next start.
    down: BTreeMap<usize, u64>,
    /// Machines that are stopping, with their deadline.
    stopping: BTreeMap<usize, u64>,
    /// Machines whose disk fails, with the time of the fault.
    broken: BTreeMap<usize, u64>,
    /// Machines still to be restarted in a rolling restart.
    rolling: Vec<usize>,
    network_until: Option<u64>,
    /// Tells the clients which race to provoke. The race ends at `race_until`.
    recorder: Recorder,
    race_until: Option<u64>,
    /// The kinds of races left in this round; when none is left, a new round of all kinds begins.
    races: Vec<Race>,
    next_race_ms: u64,
    /// From this time on, kill the leader as soon as enough followers have an entry that it has not applied
    /// yet.
    unanswered_from: Option<u64>,
    /// The time of a power cut of all machines during flushes.
    cut_at: Option<u64>,
    /// Cut the power of all machines as soon as a leader is elected in a term later than this term.
    election_after: Option<u64>,
    step_kills: StepKills,
    slow_until: BTreeMap<usize, u64>,
    operator_log: Rc<OperatorLog>,
    /// The members, according to the API responses that the simulated operator received.
    members: BTreeSet<usize>,
    /// The initial number of members; removals never go below it.
    least: usize,
    /// Machines that were never started.
    spares: Vec<usize>,
    /// Machines that have lost their disk.
    gone: BTreeSet<usize>,
    /// Machines that have lost their disk and will restart with an empty one, with the time of the restart.
    coming_back: BTreeMap<usize, u64>,
    /// Machines that were started with an empty disk. Their process must refuse to run.
    doomed: BTreeSet<usize>,
}

impl Nemesis {
    pub fn new(
        machines: Vec<Arc<Machine>>,
        clients: Vec<String>,
        operator_log: Rc<OperatorLog>,
        recorder: Recorder,
        random: StdRng,
    ) -> Self {
        let (members, spares): (Vec<usize>, Vec<usize>) =
            (0..machines.len()).partition(|at| machines[*at].on.load(Ordering::Relaxed));
        for machine in &machines {
            machine.disks.log.set_flush(FLUSH);
        }
        Self {
            machines,
            clients,
            random,
            next_ms: 0,
            down: BTreeMap::new(),
            stopping: BTreeMap::new(),
            broken: BTreeMap::new(),
            rolling: Vec::new(),
            network_until: None,
            recorder,
            race_until: None,
            races: Vec::new(),
            next_race_ms: 0,
            unanswered_from: None,
            cut_at: None,
            election_after: None,
            step_kills: StepKills::default(),
            slow_until: BTreeMap::new(),
            operator_log,
            least: members.len(),
            members: members.into_iter().collect(),
            spares,
            gone: BTreeSet::new(),
            coming_back: BTreeMap::new(),
            doomed: BTreeSet::new(),
        }
    }

    /// Performs due actions. With `inject`, also injects new faults at random.
    pub fn step(&mut self, sim: &mut Sim<'_>, trace: &mut Trace, inject: bool) {
        self.handle_exits(sim, trace);
        self.follow_members(sim, trace);
        self.end_faults(sim, trace);
        self.cut_election(sim, trace);
        self.kill_unanswered(sim, trace);
        self.cut_flushes(sim, trace);
        self.end_race(trace);
        if inject || self.step_kills.are_certain {
            self.kill_at_step(sim, trace);
        }
        if inject && trace.now_ms >= self.next_race_ms {
            self.next_race(sim, trace);
        }
        if inject && trace.now_ms >= self.next_ms {
            self.next_ms = trace.now_ms + self.random.random_range(100..2500);
            self.inject(sim, trace);
        }
    }

    /// Heals all faults and restarts stopped machines.
    pub fn heal(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        self.rolling.clear();
        self.election_after = None;
        self.cut_at = None;
        self.race_until = self.race_until.map(|_| trace.now_ms);
        self.end_race(trace);
        self.repair(sim, trace);
        for at in std::mem::take(&mut self.slow_until).into_keys() {
            self.machines[at].disks.log.set_flush(FLUSH);
        }
        for at in std::mem::take(&mut self.broken).into_keys() {
            // If the process has not noticed the disk error yet, it keeps running.
            self.machines[at].disks.set_broken(false);
        }
        for up_ms in self.down.values_mut().chain(self.coming_back.values_mut()) {
            *up_ms = trace.now_ms;
        }
        trace.line(format_args!("heal"));
    }

    /// Whether no machine is down or stopping.
    pub fn all_up(&self) -> bool {
        self.down.is_empty() && self.stopping.is_empty()
    }

    /// Handles processes that have stopped, or that reported a fatal error.
    fn handle_exits(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        for at in 0..self.machines.len() {
            let machine = self.machines[at].clone();
            if let Some(why) = machine.take_fatal() {
                if self.handle_doomed_exit(sim, trace, at, &why) {
                    continue;
                }
                let outage = self.random.random_range(100..3000);
                if self.broken.remove(&at).is_some() {
                    trace.count("disk-error-ended-node", format_args!("{}: {why}", machine.host()));
                } else {
                    trace.violation(format_args!("{} exited unexpectedly: {why}", machine.host()));
                }
                self.crash(sim, trace, at, Crash::PowerCut, outage);
                machine.disks.set_broken(false);
            }
            let Some(late_ms) = self.stopping.get(&at).copied() else { continue };
            if machine.stopped.swap(false, Ordering::Relaxed) {
                self.stopping.remove(&at);
                let outage = self.random.random_range(50..1500);
                self.crash(sim, trace, at, Crash::Kill, outage);
            } else if trace.now_ms > late_ms {
                self.stopping.remove(&at);
                trace.violation(format_args!("{} did not stop in time", machine.host()));
                self.crash(sim, trace, at, Crash::Kill, 50);
            }
        }
    }

    fn end_faults(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        let now = trace.now_ms;
        let up: Vec<usize> =
            self.down.iter().filter(|(_, up_ms)| **up_ms <= now).map(|(at, _)| *at).collect();
        for at in up {
            self.down.remove(&at);
            trace.line(format_args!("start {}", self.machines[at].host()));
            sim.bounce(self.machines[at].host());
        }
        if self.network_until.is_some_and(|until| until <= now) {
            self.repair(sim, trace);
        }
        let fast: Vec<usize> =
            self.slow_until.iter().filter(|(_, until)| **until <= now).map(|(at, _)| *at).collect();
        for at in fast {
            self.slow_until.remove(&at);
            self.machines[at].disks.log.set_flush(FLUSH);
        }
        if self.all_up()
            && let Some(at) = self.rolling.pop()
        {
            self.terminate(trace, at);
        }
    }

    fn repair(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        if self.network_until.take().is_none() {
            return;
        }
        let hosts: Vec<String> = self.hosts().chain(self.clients.iter().cloned()).collect();
        for (at, a) in hosts.iter().enumerate() {
            for b in &hosts[at + 1..] {
                sim.release(a.as_str(), b.as_str());
                sim.repair(a.as_str(), b.as_str());
                sim.set_link_max_message_latency(a.as_str(), b.as_str(), LATENCY);
            }
        }
        sim.set_fail_rate(0.0);
        trace.line(format_args!("network repaired"));
    }

    fn hosts(&self) -> impl Iterator<Item = String> + use<'_> {
        self.machines.iter().map(|machine| machine.host())
    }

    fn crash(&mut self, sim: &mut Sim<'_>, trace: &mut Trace, at: usize, crash: Crash, outage_ms: u64) {
        if self.down.contains_key(&at) {
            return;
        }
        self.stopping.remove(&at);
        let machine = &self.machines[at];
        // The disk crashes first, because the teardown of the process must not write to it.
        let lost = machine.disks.crash(crash, &mut self.random);
        sim.crash(machine.host());
        machine.take_fatal();
        machine.drop_signal();
        let name = if crash == Crash::Kill { "kill" } else { "power-cut" };
        trace.count(name, format_args!("{} for {outage_ms} ms, {lost} writes lost", machine.host()));
        if lost > 0 {
            *trace.counts.entry("power-cut-with-loss".to_owned()).or_default() += 1;
        }
        if self.broken.remove(&at).is_some() {
            machine.disks.set_broken(false);
        }
        self.down.insert(at, trace.now_ms + outage_ms);
    }

    fn terminate(&mut self, trace: &mut Trace, at: usize) {
        let gone = self.gone.contains(&at) || self.down.contains_key(&at);
        if gone || self.stopping.contains_key(&at) || self.broken.contains_key(&at) {
            return;
        }
        trace.count("sigterm", format_args!("{}", self.machines[at].host()));
        self.machines[at].terminate();
        self.stopping.insert(at, trace.now_ms + 20_000);
    }

    /// The current leader, if any machine knows it.
    pub fn leader(&self) -> Option<usize> {
        let leads = |machine: &&Arc<Machine>| machine.node().is_some_and(|node| node.stats().leads());
        self.machines.iter().filter(leads).max_by_key(|machine| term(machine)).map(|machine| machine.number)
    }

    fn any(&mut self) -> usize {
        match self.leader() {
            Some(leader) if self.random.random_bool(0.4) => leader,
            _ => self.active().choose(&mut self.random).copied().unwrap_or_default(),
        }
    }

    /// Cuts the power after an election: counted votes and acknowledged entries must survive.
    fn cut_election(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        let Some(old) = self.election_after else { return };
        if self.leader().is_some_and(|leader| term(&self.machines[leader]) > old) {
            self.election_after = None;
            trace.count("power-cut-at-election", format_args!("all"));
            for at in self.active() {
                let outage = self.random.random_range(1..60);
                self.crash(sim, trace, at, Crash::PowerCut, outage);
            }
        }
    }

    fn inject(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        match self.random.random_range(0..112) {
            0..5 => {
                let Some(leader) = self.leader() else { return };
                self.election_after = Some(term(&self.machines[leader]));
                for at in self.active() {
                    self.machines[at].disks.log.set_flush(Duration::from_millis(200));
                    self.slow_until.insert(at, trace.now_ms + 3000);
                }
                self.crash(sim, trace, leader, Crash::PowerCut, 3000);
            }
            5..30 => self.crashes(sim, trace),
            30..62 => self.network(sim, trace),
            62..72 => {
                let at = self.any();
                let ms = self.random.random_range(20..800);
                self.machines[at].disks.log.set_flush(Duration::from_millis(ms));
                self.slow_until.insert(at, trace.now_ms + self.random.random_range(500..4000));
                trace.count("slow-disk", format_args!("{} up to {ms} ms", self.machines[at].host()));
            }
            72..80 => {
                let at = self.any();
                if !self.down.contains_key(&at) && !self.stopping.contains_key(&at) {
                    self.machines[at].disks.set_broken(true);
                    self.broken.insert(at, trace.now_ms);
                    trace.count("disk-error", format_args!("{}", self.machines[at].host()));
                }
            }
            80..88 => {
                let at = self.any();
                let by_ms = self.random.random_range(-SKEW_MS..=SKEW_MS);
                self.machines[at].clock.wrong_by_ms.store(by_ms, Ordering::Relaxed);
                trace.count("clock-skew", format_args!("{} by {by_ms} ms", self.machines[at].host()));
            }
            88..96 => {
                let at = self.any();
                self.terminate(trace, at);
            }
            96..100 if self.rolling.is_empty() => {
                self.rolling = self.active();
                trace.count("rolling-restart", format_args!(""));
            }
            96..100 => {}
            100..104 => self.transfer(trace),
            _ => self.change_members(sim, trace),
        }
    }

    fn crashes(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        let mut victims = self.active();
        victims.shuffle(&mut self.random);
        let count = match self.random.random_range(0..20) {
            0 => victims.len(),
            1..4 => victims.len() / 2 + 1,
            _ => 1,
        };
        if count == 1 {
            victims[0] = self.any();
        }
        let crash = if self.random.random_bool(0.6) { Crash::PowerCut } else { Crash::Kill };
        for at in victims.into_iter().take(count) {
            let range = match self.random.random_range(0..10) {
                // A downtime so short that no other machine starts an election.
                0..3 => 1..60,
                3..7 => 60..1500,
                _ => 3000..9000,
            };
            let outage = self.random.random_range(range);
            self.crash(sim, trace, at, crash, outage);
        }
    }
}

fn term(machine: &Arc<Machine>) -> u64 {
    machine.node().map_or(0, |node| node.stats().term)
}
