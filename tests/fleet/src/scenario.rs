//! What a seed stands for: a fleet, a plan, the disturbances and the harm. All times are in milliseconds.

use crate::routes::RouteScenario;
use crate::workload::{WorkDisturbance, WorkProfile};
use domain::{EnvironmentName, PlanStage, RolloutPlan};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use std::collections::BTreeSet;

pub const SECOND: u32 = 1000;
/// The time at which the first rollout starts.
pub const START: u32 = 3600 * SECOND;
const GUARD_SECONDS: u32 = 240;

#[derive(Clone, Debug)]
pub struct Scenario {
    pub seed: u64,
    pub history: u32,
    pub layout: Layout,
    pub deployments: Vec<Deployment>,
    /// The keys of each change. Only the first change can be harmful.
    pub changes: Vec<&'static [&'static str]>,
    pub plan: RolloutPlan,
    pub disturbances: BTreeSet<Disturbance>,
    pub work_disturbance: Option<WorkDisturbance>,
    pub harm: Option<Harm>,
    /// Whether reports may wait; see `delay.rs`.
    pub allows_delays: bool,
    /// `None` if the clients report no routes.
    pub routes: Option<RouteScenario>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Layout {
    OnlyProd,
    /// The changes go to the base of staging and prod.
    Base,
    /// As `Base`, but staging overrides every key.
    Overridden,
}

/// Instances that are alike.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the traits are independent")]
pub struct Deployment {
    pub service: usize,
    pub environment: &'static str,
    pub keys: &'static [&'static str],
    pub size: u32,
    pub grouping: Grouping,
    /// Whether its client is minimal: its reports name no SDK.
    pub is_old: bool,
    pub restarts: bool,
    pub has_health: bool,
    /// Whether the successor of a harmed process has the same id.
    pub keeps_names: bool,
    pub is_late: bool,
    pub startup: u32,
    pub events_per_second: u32,
    /// `None` if its client reports no measures.
    pub work: Option<WorkProfile>,
    pub error_rate: f64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Grouping {
    Label,
    Credential,
    KeyPerHost,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Disturbance {
    DeployNewNames,
    DeploySameNames,
    ScaleOut,
    ScaleIn,
    Recycling,
    SpotLosses,
    SickInstances,
    CrashLoops,
    SlowStarts,
    TwoRollouts,
    LateGroup,
    LeaderKilled,
    NodeCutOff,
    NodeFrozen,
    /// The whole first deployment crashes on the stable value, and the change is the fix.
    BrokenStable,
}

pub const NODE_FAULTS: [Disturbance; 3] =
    [Disturbance::LeaderKilled, Disturbance::NodeCutOff, Disturbance::NodeFrozen];
pub const CHURN: [Disturbance; 6] = [
    Disturbance::DeployNewNames,
    Disturbance::DeploySameNames,
    Disturbance::ScaleOut,
    Disturbance::ScaleIn,
    Disturbance::Recycling,
    Disturbance::SpotLosses,
];
const OTHER_DISTURBANCES: [Disturbance; 5] = [
    Disturbance::SickInstances,
    Disturbance::CrashLoops,
    Disturbance::SlowStarts,
    Disturbance::TwoRollouts,
    Disturbance::LateGroup,
];

#[derive(Clone, Copy, Debug)]
pub struct Harm {
    pub kind: HarmKind,
    /// The harmed deployment; `None` for all.
    pub target: Option<usize>,
    pub spares_half: bool,
    /// From loading the value to the harm.
    pub after: u32,
    /// From a hang to the TERM of the probe.
    pub probe: u32,
    pub error_rate: f64,
    /// Whether it begins only after the last stage.
    pub is_in_guard: bool,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum HarmKind {
    Rejection,
    Exit,
    Unhealthy,
    /// A liveness probe ends it.
    Hang,
    Death,
    Errors,
    /// A hang that no probe notices.
    Stall,
    ClientErrors,
    Slowdown,
    LostTraffic,
    CpuSpin,
    /// A crash in which the client still reports a shutdown.
    PoliteExit,
    /// One harmed process gives errors to its whole deployment.
    SharedErrors,
}

pub fn pick<T: Copy>(rng: &mut SmallRng, choices: &[T]) -> T {
    choices[rng.random_range(0..choices.len())]
}

impl Scenario {
    pub fn new(seed: u64) -> Self {
        let rng = &mut SmallRng::seed_from_u64(seed);
        let all = [&CHURN[..], &OTHER_DISTURBANCES, &NODE_FAULTS].concat();
        let mut disturbances = BTreeSet::new();
        for _ in 0..pick(rng, &[0, 1, 1, 1, 2, 2, 3]) {
            let next = pick(rng, &all);
            // One fault of a node leaves a quorum, and a fleet has one deploy at a time.
            for exclusive in [&NODE_FAULTS[..], &CHURN[..2]] {
                disturbances.retain(|other| !(exclusive.contains(other) && exclusive.contains(&next)));
            }
            disturbances.insert(next);
        }
        if rng.random_ratio(1, 40) {
            disturbances = [Disturbance::BrokenStable].into();
        }
        let layout = pick(rng, &[Layout::OnlyProd, Layout::OnlyProd, Layout::Base, Layout::Overridden]);
        let mut changes = vec![pick(rng, &[&["a"][..], &["a", "b"]])];
        if disturbances.contains(&Disturbance::TwoRollouts) {
            changes.push(&["c"]);
        }
        let mut scenario = Self {
            seed,
            history: rng.random_range(1800..=3600) * SECOND,
            layout,
            deployments: deployments(rng, layout, &disturbances),
            changes,
            plan: plan(rng, layout),
            disturbances,
            work_disturbance: None,
            harm: None,
            allows_delays: false,
            routes: None,
        };
        if !scenario.has(Disturbance::BrokenStable) && rng.random() {
            scenario.harm = Some(scenario.choose_harm(rng));
        }
        scenario
    }

    /// A harmless change for one calm service of 10,000 instances.
    pub fn large() -> Self {
        let any = Deployment::new(&mut SmallRng::seed_from_u64(0), 0, false);
        let grouping = Grouping::Label;
        Self {
            seed: 0,
            history: 300 * SECOND,
            layout: Layout::OnlyProd,
            deployments: vec![Deployment { size: 10_000, grouping, is_old: false, restarts: true, ..any }],
            changes: vec![&["a"]],
            plan: RolloutPlan::new([1, 10, 50].map(|percent| PlanStage::new(percent, 60)).into()),
            disturbances: BTreeSet::new(),
            work_disturbance: None,
            harm: None,
            allows_delays: false,
            routes: None,
        }
    }

    pub fn has(&self, disturbance: Disturbance) -> bool {
        self.disturbances.contains(&disturbance)
    }

    pub fn node_fault(&self) -> Option<Disturbance> {
        NODE_FAULTS.into_iter().find(|fault| self.has(*fault))
    }

    /// All stages have the same bake.
    pub fn bake(&self) -> u32 {
        self.plan.stages[0].bake_seconds * SECOND
    }

    /// The keys of a change whose documents change for a deployment.
    pub fn changed_keys(&self, change: usize, deployment: &Deployment) -> Vec<&'static str> {
        let is_reached = self.layout != Layout::Overridden || deployment.environment == "prod";
        self.changes[change]
            .iter()
            .copied()
            .filter(|key| is_reached && deployment.keys.contains(key))
            .collect()
    }

    /// How many of `size` instances may run a candidate once this number of stages has begun.
    pub fn share(&self, stages: usize, environment: &str, size: u32) -> u32 {
        let reaching = self.plan.stages[..stages].iter().filter(|stage| {
            stage.environments.is_empty()
                || stage.environments.iter().any(|name| name.as_str() == environment)
        });
        (reaching.map(|stage| u32::from(stage.percent)).max().unwrap_or(0) * size).div_ceil(100)
    }

    /// How many of `size` instances may be unavailable.
    pub fn pace(&self, size: u32) -> u32 {
        (size * u32::from(self.plan.max_unavailable_percent.unwrap_or(25)) / 100).max(1)
    }

    fn choose_harm(&self, rng: &mut SmallRng) -> Harm {
        use HarmKind::{Death, Errors, Exit, Hang, Rejection, Unhealthy};
        let kind = pick(rng, &[Rejection, Exit, Unhealthy, Hang, Hang, Death, Death, Errors, Errors]);
        let readers: Vec<usize> = (0..self.deployments.len())
            .filter(|at| !self.changed_keys(0, &self.deployments[*at]).is_empty())
            .collect();
        let target = rng.random_ratio(2, 3).then(|| pick(rng, &readers));
        let is_in_guard = self.plan.guard_seconds.is_some() && kind != Rejection && rng.random_ratio(2, 3);
        let probe = rng.random_range(4..=15) * SECOND;
        let span = if is_in_guard { 30 * SECOND } else { self.bake() };
        let after = match kind {
            Rejection | Errors => 0,
            Hang => rng.random_range(100..span - probe),
            _ => rng.random_range(100..span),
        };
        let error_rate = pick(rng, &[0.05, 0.1, 0.25, 0.5]);
        Harm {
            kind,
            target,
            spares_half: target.is_some() && rng.random(),
            after,
            probe,
            error_rate,
            is_in_guard,
        }
    }
}

impl Deployment {
    fn new(rng: &mut SmallRng, service: usize, is_slow: bool) -> Self {
        let size = match rng.random_range(0..1000) {
            0..300 => rng.random_range(1..=3),
            300..850 => rng.random_range(4..=12),
            850..985 => rng.random_range(13..=60),
            985..998 => rng.random_range(61..=300),
            _ => rng.random_range(1000..=2000),
        };
        let grouping = match rng.random_range(0..6) {
            0 if size <= 40 => Grouping::KeyPerHost,
            1 => Grouping::Credential,
            _ => Grouping::Label,
        };
        let is_old = rng.random_ratio(1, 4);
        Self {
            service,
            environment: "prod",
            keys: &["a", "c"],
            size,
            grouping,
            is_old,
            restarts: rng.random(),
            has_health: rng.random_ratio(2, 3),
            keeps_names: rng.random(),
            is_late: false,
            work: None,
            startup: rng.random_range(if is_slow { 20..=60 } else { 1..=6 }) * SECOND,
            events_per_second: if is_old { 0 } else { pick(rng, &[0, 2, 20, 20, 50]) },
            error_rate: pick(rng, &[0.0, 0.002, 0.01]),
        }
    }
}

fn deployments(rng: &mut SmallRng, layout: Layout, disturbances: &BTreeSet<Disturbance>) -> Vec<Deployment> {
    let is_slow = disturbances.contains(&Disturbance::SlowStarts);
    let first = Deployment::new(rng, 0, is_slow);
    let mut all = vec![first];
    for service in 1..pick(rng, &[1, 1, 2, 2, 3]) {
        let keys = pick(rng, &[&["a"][..], &["b"], &["a", "b", "c"]]);
        all.push(Deployment { keys, ..Deployment::new(rng, service, is_slow) });
    }
    if first.size > 1 && first.grouping == Grouping::Label && rng.random_ratio(1, 8) {
        all.push(Deployment { keys: &["b"], size: rng.random_range(2..=8), ..first });
    }
    if layout != Layout::OnlyProd {
        all.push(Deployment { environment: "staging", size: rng.random_range(1..=6), ..first });
    }
    if disturbances.contains(&Disturbance::LateGroup) {
        let size = rng.random_range(4..=24);
        all.push(Deployment {
            is_late: true,
            size,
            grouping: Grouping::Label,
            ..Deployment::new(rng, 3, is_slow)
        });
    }
    all
}

fn plan(rng: &mut SmallRng, layout: Layout) -> RolloutPlan {
    let bake = pick(rng, &[20, 60, 60, 60, 120]);
    let percents = pick(rng, &[&[10][..], &[25], &[50], &[5, 50], &[1, 25]]);
    let mut stages: Vec<_> = percents.iter().map(|percent| PlanStage::new(*percent, bake)).collect();
    if layout == Layout::Base && rng.random() {
        let environments = [EnvironmentName::parse("staging").expect("a name")].into();
        stages.insert(0, PlanStage { environments, ..stages[0].clone() });
    }
    RolloutPlan {
        guard_seconds: rng.random_ratio(1, 5).then_some(GUARD_SECONDS),
        max_unavailable_percent: pick(rng, &[None, None, None, None, Some(10), Some(50)]),
        ..RolloutPlan::new(stages)
    }
}
