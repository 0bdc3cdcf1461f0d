//! The event loop of one scenario in virtual time, and the places in which its processes run.

use crate::client::Process;
use crate::cluster::SimulatedCluster;
use crate::digest::DecisionDigest;
use crate::oracle::{Oracle, RunResult};
use crate::routes::{RouteCounts, RouteTraffic};
use crate::scenario::{Deployment, Disturbance, Grouping, SECOND, START, Scenario};
use application::{InstanceIdentity, RequestContext};
use domain::{InstanceName, LabelName, LabelValue, Labels, Revision};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Arguments;
use std::sync::Arc;

/// The resolution of time.
const STEP: u32 = 50;
/// Before this time, reports are coarse and the controller does not run.
pub const PRESENT: u32 = START - 90 * SECOND;

pub struct World<'a> {
    pub scenario: &'a Scenario,
    pub cluster: SimulatedCluster,
    pub oracle: Oracle,
    pub slots: Vec<Slot>,
    pub rng: SmallRng,
    pub now: u32,
    /// The usual life of a process under [`Disturbance::Recycling`].
    pub worker_life: u32,
    /// The mean life of a host under [`Disturbance::SpotLosses`], in seconds.
    pub host_life_seconds: u32,
    /// Those that have the errors of a harmed process.
    pub broken_deployments: BTreeSet<usize>,
    pub route_traffic: RouteTraffic,
    queue: BTreeMap<u32, Vec<FleetEvent>>,
    /// By service; services with a label share one.
    credentials: BTreeMap<Option<usize>, RequestContext>,
    announced: Revision,
    pub trace: Option<Vec<String>>,
    digest: Option<DecisionDigest>,
}

/// What a run records besides its verdict.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Recording {
    Nothing,
    Trace,
    Digest,
}

/// A place in a deployment. It has one process at a time.
pub struct Slot {
    pub deployment: usize,
    pub ctx: RequestContext,
    pub process: Option<Process>,
    pub boots: u32,
    pub crashes: u32,
    pub routes: RouteCounts,
    pub ailment: Option<Ailment>,
    /// Whether its process gets no successor.
    pub is_retired: bool,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Ailment {
    Failing,
    Stuck,
    Duplicate,
    Dead,
    Crashing,
    CrashingOnStable,
}

#[derive(Clone, Copy, Debug)]
pub enum FleetEvent {
    Tick,
    PlainWrite,
    CommonWrite,
    Rollout(usize),
    Disturbance(Disturbance),
    Heal,
    OwnCrash,
    Add {
        deployment: usize,
    },
    Boot {
        slot: usize,
        is_renamed: bool,
    },
    Deploy {
        slot: usize,
    },
    Retire {
        slot: usize,
    },
    Sicken {
        slot: usize,
        ailment: Ailment,
    },
    /// It is dropped if the process has ended.
    Process {
        slot: usize,
        boot: u32,
        event: ProcessEvent,
    },
}

/// Events with a `load` are dropped if the application has loaded its configs again.
#[derive(Clone, Copy, Debug)]
pub enum ProcessEvent {
    Report { number: u32 },
    Ready { load: u32 },
    Harm { load: u32 },
    Probe { load: u32 },
    Crash { load: u32 },
    LeaveNode,
    Recycle,
    LoseHost,
    Drained { is_renamed: bool },
}

impl Slot {
    pub fn identity(&self) -> &InstanceIdentity {
        self.ctx.instance.as_deref().expect("a slot has a name")
    }
}

impl<'a> World<'a> {
    pub fn run(scenario: &'a Scenario, recording: Recording) -> RunResult {
        let now = START - scenario.history;
        let mut world = Self {
            scenario,
            cluster: SimulatedCluster::new(scenario, now),
            oracle: Oracle::new(scenario),
            slots: Vec::new(),
            rng: SmallRng::seed_from_u64(!scenario.seed),
            now,
            worker_life: 0,
            host_life_seconds: 0,
            broken_deployments: BTreeSet::new(),
            route_traffic: RouteTraffic::default(),
            queue: BTreeMap::new(),
            credentials: BTreeMap::new(),
            announced: Revision(0),
            trace: (recording == Recording::Trace).then(Vec::new),
            digest: (recording == Recording::Digest).then(DecisionDigest::default),
        };
        world.forecast();
        while !world.oracle.is_finished {
            let (now, events) = world.queue.pop_first().expect("a tick is always due");
            world.now = now;
            world.cluster.set_time(now);
            for event in events {
                world.handle(event);
            }
            if now >= PRESENT && std::mem::take(&mut world.oracle.has_news) {
                world.check_limits();
            }
        }
        RunResult {
            trace: world.trace.unwrap_or_default(),
            digest: world.digest.as_ref().map(DecisionDigest::finish),
            ..world.oracle.result
        }
    }

    pub fn schedule(&mut self, at: u32, event: FleetEvent) {
        self.queue.entry(at.max(self.now + 1).next_multiple_of(STEP)).or_default().push(event);
    }

    /// Schedules an event for the present process of a slot.
    pub fn after(&mut self, delay: u32, slot: usize, event: ProcessEvent) {
        self.schedule(self.now + delay, FleetEvent::Process { slot, boot: self.slots[slot].boots, event });
    }

    pub fn deployment(&self, slot: usize) -> &'a Deployment {
        &self.scenario.deployments[self.slots[slot].deployment]
    }

    pub fn process(&mut self, slot: usize) -> &mut Process {
        self.slots[slot].process.as_mut().expect("the slot has a process")
    }

    pub fn running_slots(&self) -> Vec<usize> {
        (0..self.slots.len()).filter(|slot| self.slots[*slot].process.is_some()).collect()
    }

    pub fn note(&mut self, text: Arguments<'_>) {
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{:8.2} {text}", (f64::from(self.now) - f64::from(START)) / 1000.0));
        }
    }

    pub fn note_of(&mut self, slot: usize, text: Arguments<'_>) {
        if self.trace.is_some() && self.now >= PRESENT {
            let name = self.slots[slot].identity().name.clone();
            self.note(format_args!("    {name} {text}"));
        }
    }

    pub fn add_slot(&mut self, deployment: usize) {
        let Deployment { grouping, service, .. } = self.scenario.deployments[deployment];
        let ctx = if grouping == Grouping::KeyPerHost {
            self.cluster.create_credential()
        } else {
            let owner = (grouping == Grouping::Credential).then_some(service);
            self.credentials.entry(owner).or_insert_with(|| self.cluster.create_credential()).clone()
        };
        let slot = self.slots.len();
        self.slots.push(Slot {
            deployment,
            ctx,
            process: None,
            boots: 0,
            crashes: 0,
            routes: RouteCounts::default(),
            ailment: None,
            is_retired: false,
        });
        self.rename(slot);
        self.boot(slot);
    }

    fn rename(&mut self, slot: usize) {
        let Deployment { service, environment, grouping, .. } = *self.deployment(slot);
        let mut labels = Labels::new();
        if grouping == Grouping::Label {
            let value = LabelValue::parse(&format!("s{service}")).expect("a value");
            labels.insert(LabelName::parse("service").expect("a name"), value);
        }
        let name = format!("{environment}-s{service}-{slot}.{}", self.slots[slot].boots);
        let name = InstanceName::parse(&name).expect("a name");
        self.slots[slot].ctx.instance =
            Some(Arc::new(InstanceIdentity { name, labels: labels.into(), is_enrolled: false }));
    }

    fn handle(&mut self, event: FleetEvent) {
        match event {
            FleetEvent::Tick => self.tick(),
            FleetEvent::PlainWrite => self.cluster.write_plainly(),
            FleetEvent::CommonWrite => self.write_common(),
            FleetEvent::Rollout(change) => {
                self.oracle.begin(self.cluster.test.node.proposals());
                self.cluster.start_rollout(self.scenario, change);
            }
            FleetEvent::Disturbance(disturbance) => self.begin_disturbance(disturbance),
            FleetEvent::Heal => {
                self.note(format_args!("the node is back"));
                self.cluster.heal();
                self.announced = Revision(0);
            }
            FleetEvent::OwnCrash => self.crash_by_itself(),
            FleetEvent::Add { deployment } => self.add_slot(deployment),
            FleetEvent::Boot { slot, .. } if self.slots[slot].is_retired => {}
            FleetEvent::Boot { slot, is_renamed } => {
                if is_renamed && self.deployment(slot).grouping != Grouping::KeyPerHost {
                    self.rename(slot);
                }
                self.boot(slot);
            }
            FleetEvent::Deploy { slot } => self.deploy(slot),
            FleetEvent::Retire { slot } => {
                self.slots[slot].is_retired = true;
                self.stop_ordinarily(slot);
            }
            FleetEvent::Sicken { slot, ailment } => self.sicken(slot, ailment),
            FleetEvent::Process { slot, boot, event } => {
                if self.slots[slot].boots == boot && self.slots[slot].process.is_some() {
                    self.handle_process(slot, event);
                }
            }
        }
    }

    fn handle_process(&mut self, slot: usize, event: ProcessEvent) {
        let process = self.process(slot);
        match event {
            ProcessEvent::Report { number } if number != process.reports => {}
            ProcessEvent::Ready { load }
            | ProcessEvent::Harm { load }
            | ProcessEvent::Probe { load }
            | ProcessEvent::Crash { load }
                if load != process.loads || process.is_stopping => {}
            ProcessEvent::Report { .. } => self.report(slot),
            ProcessEvent::Ready { .. } => self.become_ready(slot),
            ProcessEvent::Harm { .. } => self.suffer(slot),
            ProcessEvent::Probe { .. } => self.fail_probe(slot),
            ProcessEvent::Crash { .. } => self.crash(slot),
            ProcessEvent::LeaveNode => self.leave_node(slot),
            ProcessEvent::Recycle | ProcessEvent::LoseHost if self.slots[slot].ailment.is_some() => {}
            ProcessEvent::Recycle => self.stop_ordinarily(slot),
            ProcessEvent::LoseHost => self.lose_host(slot),
            ProcessEvent::Drained { is_renamed } => {
                self.say_goodbye(slot);
                self.end(slot);
                self.schedule(self.now + SECOND / 2, FleetEvent::Boot { slot, is_renamed });
            }
        }
    }

    fn tick(&mut self) {
        self.cluster.exchange(self.now);
        if self.now >= PRESENT {
            self.cluster.control(self.now);
            self.observe_rollouts();
            if let Some(digest) = &mut self.digest {
                digest.observe(&self.cluster, self.now);
            }
        }
        if self.announced != self.cluster.revision {
            self.announced = self.cluster.revision;
            for slot in self.running_slots() {
                self.watch(slot);
            }
        }
        let next = if self.now < PRESENT { PRESENT.min(self.now + 60 * SECOND) } else { self.now + SECOND };
        self.schedule(next, FleetEvent::Tick);
    }
}
