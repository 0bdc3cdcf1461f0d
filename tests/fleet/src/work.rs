//! The requests that a process serves, and what its middleware counts.

#![expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "these are random numbers")]

use crate::client::Process;
use crate::scenario::{HarmKind, SECOND};
use crate::workload::{WorkDisturbanceKind, WorkProfile};
use crate::world::World;
use rand::RngExt;
use rand::rngs::SmallRng;
use rollout_rules::{DURATION_BOUNDS_MS, WorkCounters};

const POOL_THREADS: u64 = 4;
const LONG_POLL: u32 = 45 * SECOND;
const BATCH_INTERVAL: u32 = 600 * SECOND;

/// What one process has done.
#[derive(Default)]
pub struct ProcessWork {
    pub counters: WorkCounters,
    pub cpu_ms: u64,
    /// Since when the change harms its work.
    pub harmed_since: Option<u32>,
    hung_since: Option<u32>,
}

/// What the requests of one process meet at one moment.
#[derive(Default)]
struct WorkConditions {
    per_second: f64,
    scans_per_second: f64,
    error_rate: f64,
    slowness: f64,
    extra_cores: f64,
    harm: Option<HarmKind>,
}

impl World<'_> {
    /// The requests a second that callers send to this slot, apart from the change.
    pub fn demand(&self, slot: usize) -> f64 {
        let usual = self.deployment(slot).work.map_or(0.0, |work| work.per_second);
        let Some(disturbance) = &self.scenario.work_disturbance else { return usual };
        let has_begun = self.now >= disturbance.time.start;
        let is_odd = slot % 2 == 1;

        match disturbance.kind {
            WorkDisturbanceKind::UnevenWorkers => usual * [2.0, 1.0, 0.5, 0.25][slot % 4],
            WorkDisturbanceKind::IdleWorkers if is_odd => 0.0,
            WorkDisturbanceKind::BlueToGreen if is_odd != has_begun => 0.0,
            WorkDisturbanceKind::DrainedHost
                if slot == disturbance.slot && disturbance.time.contains(&self.now) =>
            {
                0.0
            }
            WorkDisturbanceKind::TrafficEnds if has_begun => 0.0,
            _ => usual,
        }
    }

    /// Serves the requests since that time.
    pub fn serve(&mut self, slot: usize, profile: WorkProfile, since: u32) {
        let conditions = self.conditions(slot);
        let seconds = f64::from(self.now - since) / 1000.0;
        let process = self.slots[slot].process.as_mut().expect("the slot has a process");
        let ProcessWork { counters, cpu_ms, hung_since, .. } = &mut process.work;
        let before = counters.clone();
        let mut draw = |per_second: f64| poisson(&mut self.rng, per_second * seconds);

        *cpu_ms +=
            ((0.02 + 0.004 * conditions.per_second + conditions.extra_cores) * seconds * 1000.0) as u64;
        if process.is_hung || conditions.harm == Some(HarmKind::Stall) {
            let limit = if profile.has_pool { counters.finished + POOL_THREADS } else { u64::MAX };
            counters.started = (counters.started + draw(conditions.per_second)).min(limit);
            *hung_since = hung_since.or((counters.started > counters.finished).then_some(since));
            counters.oldest_open_ms = hung_since.map_or(0, |at| (self.now - at).into());
            return;
        }
        *hung_since = None;

        let refused_rate = if conditions.harm == Some(HarmKind::ClientErrors) { 1.0 } else { 0.02 };
        let failed = draw(conditions.per_second * conditions.error_rate);
        let sound_per_second = conditions.per_second * (1.0 - conditions.error_rate);
        let refused = draw(sound_per_second * refused_rate + conditions.scans_per_second);
        counters.failed += failed;
        counters.client_errors += refused;
        counters.finished += failed + refused;
        for (ms, share) in profile.latency.mix() {
            let duration_ms = (f64::from(*ms) * conditions.slowness) as u64;
            add_good(counters, duration_ms, draw(sound_per_second * (1.0 - refused_rate) * share));
        }

        counters.oldest_open_ms = 0;
        if self.scenario.is_disturbed_by(WorkDisturbanceKind::LongPolls)
            && conditions.per_second > 0.0
            && conditions.harm.is_none()
        {
            let polls = |time: u32| (time - process.started) / LONG_POLL;
            add_good(counters, LONG_POLL.into(), (polls(self.now) - polls(since)).into());
            counters.oldest_open_ms = ((self.now - process.started) % LONG_POLL).into();
        }

        let finished = counters.finished - before.finished;
        counters.started += finished;
        process.events.total += finished;
        process.events.bad += failed;
        if process.changes[0].since.is_some() {
            self.oracle.work_with_change[self.slots[slot].deployment] += finished;
        }
    }

    /// The share of events that fail in this process.
    pub fn error_rate(&self, slot: usize, process: &Process) -> f64 {
        let is_shared = self.broken_deployments.contains(&self.slots[slot].deployment);
        let harm = self.scenario.harm.filter(|_| process.errs_since.is_some() || is_shared);
        harm.map_or(self.deployment(slot).error_rate, |harm| harm.error_rate)
    }

    fn conditions(&self, slot: usize) -> WorkConditions {
        let process = self.slots[slot].process.as_ref().expect("the slot has a process");
        if process.is_starting {
            return WorkConditions::default();
        }

        let mut conditions = WorkConditions {
            per_second: self.demand(slot),
            error_rate: self.error_rate(slot, process),
            slowness: 1.0,
            harm: process.work.harmed_since.and(self.scenario.harm).map(|harm| harm.kind),
            ..WorkConditions::default()
        };
        self.disturb(&mut conditions, slot, process);

        match conditions.harm {
            Some(HarmKind::Slowdown) => conditions.slowness *= 20.0,
            Some(HarmKind::CpuSpin) => conditions.extra_cores += 1.0,
            Some(HarmKind::LostTraffic) => {
                conditions.per_second = 0.0;
                conditions.scans_per_second = 0.0;
            }
            _ => {}
        }
        conditions
    }

    fn disturb(&self, conditions: &mut WorkConditions, slot: usize, process: &Process) {
        let Some(disturbance) = &self.scenario.work_disturbance else { return };
        let length = disturbance.time.end - disturbance.time.start;
        let is_hit = slot == disturbance.slot && disturbance.time.contains(&self.now);
        let changed_at = process.changes[0].since;

        match disturbance.kind {
            // A new process is as cold with the change as without it.
            WorkDisturbanceKind::ColdCache
                if changed_at.is_some_and(|at| at > process.started && self.now < at + length) =>
            {
                conditions.slowness = 6.0;
                conditions.extra_cores = 0.7;
            }
            WorkDisturbanceKind::Scanner if is_hit => {
                conditions.scans_per_second = 4.0 * conditions.per_second;
            }
            WorkDisturbanceKind::NoisyNeighbour if is_hit => conditions.slowness = 5.0,
            WorkDisturbanceKind::BatchJobs => {
                let phase = disturbance.time.start + slot as u32 * 137 * SECOND;
                conditions.extra_cores = if (self.now + phase) % BATCH_INTERVAL < length { 0.9 } else { 0.0 };
            }
            // The work that still succeeds is the cheap one.
            WorkDisturbanceKind::Outage if self.now >= disturbance.time.start && changed_at.is_none() => {
                conditions.error_rate = 0.7;
            }
            WorkDisturbanceKind::Outage => conditions.slowness = 8.0,
            _ => {}
        }
    }
}

pub fn add_good(counters: &mut WorkCounters, duration_ms: u64, count: u64) {
    counters.durations[duration_bucket(duration_ms)] += count;
    counters.finished += count;
}

pub fn duration_bucket(duration_ms: u64) -> usize {
    DURATION_BOUNDS_MS.partition_point(|bound| *bound < duration_ms)
}

/// A number of independent events. For a large mean, the normal distribution stands in.
fn poisson(rng: &mut SmallRng, mean: f64) -> u64 {
    let uniform: f64 = rng.random();
    if mean > 30.0 {
        let normal =
            (-2.0 * (1.0 - uniform).ln()).sqrt() * (std::f64::consts::TAU * rng.random::<f64>()).cos();
        return (mean + normal * mean.sqrt()).round() as u64;
    }

    let mut count = 0_u32;
    let mut chance = (-mean).exp();
    let mut at_most = chance;
    while at_most < uniform && chance > 0.0 {
        count += 1;
        chance *= mean / f64::from(count);
        at_most += chance;
    }
    count.into()
}
