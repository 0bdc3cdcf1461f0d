//! Sets up one run from its seed: a cluster, its clients and its faults.

use crate::audit::{AuditPlan, ChainCopy};
use crate::client::SimCaller;
use crate::driver::{Driver, Report};
use crate::invariants::Invariants;
use crate::large::play_large;
use crate::layers::{CLIENTS, play_layers};
use crate::nemesis::Nemesis;
use crate::node::{Machine, Plan, host};
use crate::operator::{OperatorLog, operate};
use crate::queue::play_queue;
use crate::reviews::play_reviews;
use crate::rollouts::{RolloutBoard, play_rollouts};
use crate::secrets::play_secrets;
use crate::stage::{READ_RACERS, Stage, WATCHED, play, stage_hand, watch_all};
use crate::stale_members::play_stale_members;
use crate::trace::Trace;
use futures::future::{FutureExt as _, TryFutureExt as _, join, join5, try_join, try_join_all, try_join3};
use proof::Recorder;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use turmoil::Builder;

/// Number of machines that may be added to the cluster.
const SPARES: usize = 2;
/// Step of the virtual time.
const TICK: Duration = Duration::from_millis(1);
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

/// Runs one seed. The nodes keep their ordinary files in `dir`.
pub fn run(options: &Options, dir: &Path) -> anyhow::Result<Report> {
    let mut random = StdRng::seed_from_u64(options.seed);
    let nodes = options.nodes.unwrap_or(if random.random_bool(0.25) { 5 } else { 3 });
    // Half of the clusters make snapshots often, so that a node needs a snapshot to catch up after a downtime.
    let every =
        if random.random_bool(0.5) { random.random_range(20..60) } else { random.random_range(20..400) };
    let housekeeping = Duration::from_millis(random.random_range(HOUSEKEEPING_MS));
    let audit = Arc::new(audit_plan(options.seed));
    let plan = Arc::new(Plan::new(nodes, SPARES, every, housekeeping, audit.clone())?);
    let machines: Vec<Arc<Machine>> = (0..nodes + SPARES)
        .map(|number| Machine::new(number, dir.join(host(number)), plan.clone()))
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
    let stage = Rc::new(Stage::default());
    let recorder = Recorder::new();
    let callers: Vec<SimCaller> = (0..nodes + SPARES)
        .map(|number| SimCaller { host: host(number), secret: plan.secret.clone() })
        .collect();
    let retention = random.random_bool(FORGETS).then(|| random.random_range(KEPT));
    let rollouts = Rc::new(RolloutBoard::new(plan.metrics.clone()));
    // The CPU time of a simulation step grows with the number of hosts, so a watcher shares the host of a client.
    let clients: Vec<String> =
        (0..random.random_range(WATCHED.len()..7)).map(|number| format!("c{number}")).collect();
    for (number, name) in clients.iter().enumerate() {
        let own = StdRng::seed_from_u64(random.random());
        let playing = play(number, stage.clone(), recorder.clone(), callers.clone(), own);
        let own = StdRng::seed_from_u64(random.random());
        let layering = play_layers(number, stage.clone(), callers.clone(), own);
        let rolling = Box::pin(play_rollouts(rollouts.clone(), callers.clone(), options.seed)).map(Ok);
        let playing = async move {
            match number {
                0 => try_join3(playing, layering, rolling).await.map(|_| ()),
                1..CLIENTS => try_join(playing, layering).await.map(|_| ()),
                _ => playing.await,
            }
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
    let queueing =
        play_queue(stage.clone(), callers.clone(), StdRng::seed_from_u64(options.seed.rotate_left(17)));
    let purging = join(purging, Box::pin(queueing));
    let sealing =
        play_secrets(stage.clone(), callers.clone(), StdRng::seed_from_u64(options.seed.swap_bytes()));
    let drilling = Box::pin(play_stale_members(stage.clone(), callers.clone()));
    let operator = join5(operator, purging, Box::pin(reviewing), Box::pin(sealing), drilling).map(Ok);
    let racing = READ_RACERS.map(|number| {
        let own = StdRng::seed_from_u64(random.random());
        play(number, stage.clone(), recorder.clone(), callers.clone(), own)
    });
    let large = play_large(stage.clone(), callers.clone(), StdRng::seed_from_u64(!options.seed));
    let stage_hand = try_join(stage_hand(stage.clone(), callers, retention), large);
    sim.client("stage", try_join3(stage_hand, operator, try_join_all(racing)).map_ok(|_| ()));
    let chance = StdRng::seed_from_u64(random.random());
    let nemesis = Nemesis::new(machines, clients, operator_log, recorder.clone(), chance);
    let mut driver = Driver {
        sim,
        nemesis,
        trace: Trace::default(),
        invariants: Invariants::default(),
        audit: ChainCopy::new(audit),
        backups: plan.backups.clone(),
        reviews: stage.reviews.clone(),
        rollouts,
    };
    driver.trace.line(format_args!("seed {}, {nodes} nodes", options.seed));
    driver.play(&stage, options.seconds * 1000);
    Ok(driver.finish(options.seed, nodes, &stage, &recorder))
}

fn audit_plan(seed: u64) -> AuditPlan {
    let mut random = StdRng::seed_from_u64(!seed);
    AuditPlan::new(random.random_bool(PRUNES_AUDIT).then(|| random.random_range(AUDIT_RETENTION_MS)))
}
