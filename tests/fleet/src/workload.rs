//! The work of each deployment in a scenario, what disturbs it whatever the change is, and the harm that shows only in it.
//! The disturbances are assumed, not measured in real fleets.

use crate::scenario::{Deployment, Disturbance, Harm, HarmKind, SECOND, START, Scenario, pick};
use rand::RngExt;
use rand::rngs::SmallRng;
use std::ops::Range;

/// The harm in which the cohort does not fail openly, or not alone.
pub const QUIET_HARMS: [HarmKind; 7] = [
    HarmKind::Stall,
    HarmKind::ClientErrors,
    HarmKind::Slowdown,
    HarmKind::LostTraffic,
    HarmKind::CpuSpin,
    HarmKind::PoliteExit,
    HarmKind::SharedErrors,
];

/// The work of one instance whose client reports measures.
#[derive(Clone, Copy, Debug)]
pub struct WorkProfile {
    /// It is 0 for an application without a middleware.
    pub per_second: f64,
    pub latency: LatencyShape,
    /// Whether hung requests fill a pool of threads, after which no work starts.
    pub has_pool: bool,
}

#[derive(Clone, Copy, Debug)]
pub enum LatencyShape {
    Narrow,
    HeavyTailed,
    Bimodal,
}

#[derive(Clone, Debug)]
pub struct WorkDisturbance {
    pub kind: WorkDisturbanceKind,
    /// For one that begins or ends.
    pub time: Range<u32>,
    /// For one that hits a single host.
    pub slot: usize,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum WorkDisturbanceKind {
    UnevenWorkers,
    /// Every other instance has no work.
    IdleWorkers,
    /// The work moves to the idle instances.
    BlueToGreen,
    ColdCache,
    Scanner,
    NoisyNeighbour,
    DrainedHost,
    BatchJobs,
    LongPolls,
    TrafficEnds,
    /// On the stable value, most work fails quickly. The change is the fix.
    Outage,
}

impl Scenario {
    /// Has its own random numbers, so that the fleet and the disturbances of a seed do not depend on it.
    pub fn add_work(&mut self, rng: &mut SmallRng) {
        for deployment in self.deployments.iter_mut().filter(|deployment| !deployment.is_old) {
            deployment.work = rng.random_ratio(7, 8).then(|| WorkProfile::of(deployment, rng));
        }
        if let Some(harm) = self.harm.as_mut().filter(|_| rng.random()) {
            let kind = pick(rng, &QUIET_HARMS);
            *harm = Harm {
                kind,
                after: rng.random_range(0..3 * SECOND),
                spares_half: false,
                error_rate: 0.5,
                ..*harm
            };
        }

        // What is promised about error rates depends on a known number of events.
        let has_errors =
            self.harm.is_some_and(|harm| matches!(harm.kind, HarmKind::Errors | HarmKind::SharedErrors));
        if !has_errors && !self.has(Disturbance::BrokenStable) && rng.random_ratio(4, 5) {
            self.work_disturbance = Some(self.choose_work_disturbance(rng));
        }
    }

    pub fn is_disturbed_by(&self, kind: WorkDisturbanceKind) -> bool {
        self.work_disturbance.as_ref().is_some_and(|disturbance| disturbance.kind == kind)
    }

    fn choose_work_disturbance(&self, rng: &mut SmallRng) -> WorkDisturbance {
        use WorkDisturbanceKind as Kind;

        let mut kinds = vec![
            Kind::UnevenWorkers,
            Kind::IdleWorkers,
            Kind::BlueToGreen,
            Kind::ColdCache,
            Kind::Scanner,
            Kind::NoisyNeighbour,
            Kind::DrainedHost,
            Kind::BatchJobs,
            Kind::LongPolls,
            Kind::TrafficEnds,
        ];
        kinds.extend((self.harm.is_none() && self.changes.len() == 1).then_some(Kind::Outage));
        let kind = pick(rng, &kinds);

        let start = if kind == Kind::Outage {
            START - rng.random_range(30..600) * SECOND
        } else {
            rng.random_range(START - 30 * SECOND..START + 2 * self.bake())
        };
        let seconds = rng.random_range(if matches!(kind, Kind::ColdCache | Kind::BatchJobs) {
            20..120
        } else {
            30..300
        });
        let slot = rng.random_range(0..self.deployments[0].size as usize);
        WorkDisturbance { kind, time: start..start + seconds * SECOND, slot }
    }
}

impl WorkProfile {
    fn of(deployment: &Deployment, rng: &mut SmallRng) -> Self {
        let per_second = match deployment.events_per_second {
            0 => pick(rng, &[0.0, 0.002, 0.2, 0.2]),
            events => events.into(),
        };
        let latency = pick(rng, &[LatencyShape::Narrow, LatencyShape::HeavyTailed, LatencyShape::Bimodal]);
        Self { per_second, latency, has_pool: rng.random() }
    }
}

impl LatencyShape {
    /// Durations in milliseconds, each with its share of the requests.
    pub fn mix(self) -> &'static [(u32, f64)] {
        match self {
            Self::Narrow => &[(18, 0.3), (25, 0.5), (40, 0.2)],
            Self::HeavyTailed => {
                &[(8, 0.2), (20, 0.25), (45, 0.25), (120, 0.15), (400, 0.1), (1200, 0.04), (4000, 0.01)]
            }
            Self::Bimodal => &[(12, 0.6), (250, 0.4)],
        }
    }
}
