//! What happens to a fleet whatever the change is: deploys, scaling, lost hosts, sickness and faults of nodes.

use crate::promises::Symptom;
use crate::routes::WORKER_LIFE;
use crate::scenario::{Disturbance, Grouping, SECOND, START, pick};
use crate::world::{Ailment, FleetEvent, PRESENT, ProcessEvent, World};
use rand::RngExt;
use rand::seq::SliceRandom;

impl World<'_> {
    /// Starts the fleet, and schedules the rollouts and the disturbances.
    pub fn forecast(&mut self) {
        let scenario = self.scenario;
        let is_small = scenario
            .deployments
            .iter()
            .all(|deployment| deployment.size <= 60 && deployment.startup < 20 * SECOND);
        self.worker_life = if is_small { pick(&mut self.rng, &[45, 120, 300, 900]) } else { 900 } * SECOND;
        if scenario.routes.is_some() {
            self.worker_life = WORKER_LIFE;
        }
        self.host_life_seconds = pick(&mut self.rng, &[1, 4, 12]) * 3600;

        self.add_deployments(false);
        self.schedule(self.now + SECOND, FleetEvent::Tick);
        self.schedule(START - 240 * SECOND, FleetEvent::PlainWrite);
        self.plan_common_writes();
        self.plan_own_crashes();
        self.schedule(START, FleetEvent::Rollout(0));

        let bake = scenario.bake();
        for disturbance in &scenario.disturbances {
            let times = match disturbance {
                Disturbance::Recycling | Disturbance::SpotLosses | Disturbance::SlowStarts => {
                    self.now..self.now + 1
                }
                Disturbance::SickInstances | Disturbance::CrashLoops | Disturbance::BrokenStable => {
                    START - 1200 * SECOND..START - 300 * SECOND
                }
                Disturbance::TwoRollouts => START..START + pick(&mut self.rng, &[SECOND, bake]),
                Disturbance::LateGroup => START + 5 * SECOND..START + bake,
                Disturbance::LeaderKilled | Disturbance::NodeCutOff | Disturbance::NodeFrozen => {
                    START - 5 * SECOND..START + 2 * bake
                }
                Disturbance::DeployNewNames
                | Disturbance::DeploySameNames
                | Disturbance::ScaleOut
                | Disturbance::ScaleIn => START - 30 * SECOND..START + 2 * bake,
            };
            let at = self.rng.random_range(times);
            self.schedule(at, FleetEvent::Disturbance(*disturbance));
        }
    }

    fn add_deployments(&mut self, is_late: bool) {
        for (at, deployment) in self.scenario.deployments.iter().enumerate() {
            if deployment.is_late == is_late {
                (0..deployment.size).for_each(|_| self.add_slot(at));
            }
        }
    }

    pub fn begin_disturbance(&mut self, disturbance: Disturbance) {
        self.note(format_args!("disturbance: {disturbance:?}"));
        let Self { worker_life, host_life_seconds, .. } = *self;
        match disturbance {
            Disturbance::SlowStarts => {}
            Disturbance::Recycling => self.note(format_args!("a worker lives about {worker_life} ms")),
            Disturbance::SpotLosses => {
                self.note(format_args!("a host lives {host_life_seconds} s on average"));
            }
            Disturbance::TwoRollouts => self.schedule(self.now, FleetEvent::Rollout(1)),
            Disturbance::LateGroup => {
                self.oracle.late_since = self.now;
                self.add_deployments(true);
            }
            Disturbance::LeaderKilled | Disturbance::NodeCutOff | Disturbance::NodeFrozen => {
                self.fail_node(disturbance);
            }
            Disturbance::BrokenStable => {
                for slot in self.healthy_slots(0) {
                    self.within(60 * SECOND, FleetEvent::Sicken { slot, ailment: Ailment::CrashingOnStable });
                }
            }
            Disturbance::DeployNewNames | Disturbance::DeploySameNames => {
                self.in_each_deployment(Self::begin_deploy);
            }
            Disturbance::ScaleOut => self.in_each_deployment(Self::scale_out),
            Disturbance::ScaleIn => self.in_each_deployment(Self::scale_in),
            Disturbance::SickInstances => self.in_each_deployment(|world, slots| {
                world.infect(slots, &[Ailment::Failing, Ailment::Stuck, Ailment::Duplicate, Ailment::Dead]);
            }),
            Disturbance::CrashLoops => {
                self.in_each_deployment(|world, slots| world.infect(slots, &[Ailment::Crashing]));
            }
        }
    }

    fn within(&mut self, span: u32, event: FleetEvent) {
        let at = self.now + self.rng.random_range(0..span);
        self.schedule(at, event);
    }

    /// In random order.
    fn healthy_slots(&mut self, deployment: usize) -> Vec<usize> {
        let mut slots = self.running_slots();
        slots.retain(|slot| {
            let own = &self.slots[*slot];
            own.deployment == deployment && !own.is_retired && own.ailment.is_none()
        });
        slots.shuffle(&mut self.rng);
        slots
    }

    fn in_each_deployment(&mut self, act: fn(&mut Self, &[usize])) {
        for deployment in 0..self.scenario.deployments.len() {
            let slots = self.healthy_slots(deployment);
            if !slots.is_empty() {
                act(self, &slots);
            }
        }
    }

    fn begin_deploy(&mut self, slots: &[usize]) {
        let pause = self.deployment(slots[0]).startup + self.rng.random_range(3..20) * SECOND;
        let batches = pick(&mut self.rng, &[4, 10]);
        for (number, batch) in (0..).zip(slots.chunks(slots.len().div_ceil(batches))) {
            for &slot in batch {
                self.schedule(self.now + number * pause, FleetEvent::Deploy { slot });
            }
        }
    }

    /// Under new names, the successor is ready before the old process stops.
    pub fn deploy(&mut self, slot: usize) {
        let deployment = self.deployment(slot);
        if self.scenario.has(Disturbance::DeploySameNames) || deployment.grouping == Grouping::KeyPerHost {
            self.stop_ordinarily(slot);
        } else if !self.slots[slot].is_retired {
            self.add_slot(self.slots[slot].deployment);
            self.schedule(self.now + deployment.startup, FleetEvent::Retire { slot });
        }
    }

    fn scale_out(&mut self, slots: &[usize]) {
        let deployment = self.slots[slots[0]].deployment;
        for _ in 0..self.rng.random_range(1..=slots.len().clamp(20, 200)) {
            self.within(20 * SECOND, FleetEvent::Add { deployment });
        }
    }

    fn scale_in(&mut self, slots: &[usize]) {
        for &slot in &slots[..slots.len() / 2] {
            self.within(2 * SECOND, FleetEvent::Retire { slot });
        }
    }

    fn infect(&mut self, slots: &[usize], ailments: &[Ailment]) {
        let deployment = self.deployment(slots[0]);
        for &slot in &slots[..(slots.len() + 7) / 10] {
            match pick(&mut self.rng, ailments) {
                ailment @ Ailment::Dead => {
                    let at = START - self.rng.random_range(1..80) * SECOND;
                    self.schedule(at, FleetEvent::Sicken { slot, ailment });
                }
                // Its reports could not say that it fails.
                Ailment::Failing if deployment.is_old || !deployment.has_health => {
                    self.sicken(slot, Ailment::Stuck);
                }
                ailment => self.sicken(slot, ailment),
            }
        }
    }

    pub fn sicken(&mut self, slot: usize, ailment: Ailment) {
        if self.slots[slot].process.is_none() {
            return;
        }
        let name = self.slots[slot].identity().name.clone();
        self.note(format_args!("    {name} is sick: {ailment:?}"));
        self.slots[slot].ailment = Some(ailment);
        self.process(slot).is_failing = ailment == Ailment::Failing;
        self.report(slot);
        match ailment {
            Ailment::Failing | Ailment::Stuck | Ailment::Duplicate => return,
            Ailment::Dead => self.end(slot),
            Ailment::Crashing | Ailment::CrashingOnStable => self.crash(slot),
        }
        self.record_ordinary_end(slot, Symptom::Death);
    }

    fn fail_node(&mut self, fault: Disturbance) {
        let is_killed = fault == Disturbance::LeaderKilled;
        let node = if is_killed { 0 } else { pick(&mut self.rng, &[0, 2, 2]) };
        self.note(format_args!("node {node} fails"));
        self.cluster.fail(fault, node, self.now);
        let end = self.now + self.rng.random_range(20..180) * SECOND;
        self.schedule(end, FleetEvent::Heal);
        for slot in self.running_slots() {
            if self.process(slot).watch_node == node && (is_killed || !self.deployment(slot).is_old) {
                let delay =
                    self.rng.random_range(if is_killed { 0..SECOND } else { 3 * SECOND..15 * SECOND });
                self.after(delay, slot, ProcessEvent::LeaveNode);
            }
        }
    }

    pub fn schedule_ordinary_end(&mut self, slot: usize) {
        if self.scenario.has(Disturbance::Recycling) {
            // The first workers are of all ages.
            let is_first = self.now == START - self.scenario.history;
            let shortest = if is_first { 0 } else { self.worker_life * 3 / 4 };
            let life = self.rng.random_range(shortest..self.worker_life * 5 / 4);
            self.after(life, slot, ProcessEvent::Recycle);
        }
        if self.scenario.has(Disturbance::SpotLosses) {
            let seconds = -(1.0 - self.rng.random::<f64>()).ln() * f64::from(self.host_life_seconds);
            let life = std::time::Duration::from_secs_f64(seconds.abs()).as_millis();
            self.after(u32::try_from(life).expect("less than 49 days"), slot, ProcessEvent::LoseHost);
        }
    }

    pub fn stop_ordinarily(&mut self, slot: usize) {
        if self.slots[slot].process.as_ref().is_some_and(|process| !process.is_stopping) {
            self.record_ordinary_end(slot, Symptom::Goodbye);
            self.stop(slot, false);
        }
    }

    pub fn lose_host(&mut self, slot: usize) {
        if self.now < PRESENT {
            self.report(slot);
        }
        self.note_of(slot, format_args!("loses its host"));
        self.record_ordinary_end(slot, Symptom::Death);
        self.vanish(slot, true);
    }

    /// The process ends without a word. Its successor starts once it counts as lost, so that no server can take the
    /// group for larger than it is.
    pub fn vanish(&mut self, slot: usize, is_renamed: bool) {
        self.end(slot);
        let at = self.now + self.rng.random_range(46..120) * SECOND;
        self.schedule(at, FleetEvent::Boot { slot, is_renamed });
    }

    /// The process ends without a goodbye, and starts again after a back-off of up to five minutes.
    pub fn crash(&mut self, slot: usize) {
        self.end(slot);
        let crashes = self.slots[slot].crashes;
        self.slots[slot].crashes += 1;
        let seconds = if crashes == 0 { 1 } else { (5 << crashes.min(6)).min(300) };
        self.schedule(self.now + seconds * SECOND, FleetEvent::Boot { slot, is_renamed: false });
    }
}
