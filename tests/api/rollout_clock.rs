//! A node whose clocks the test moves, so that the minutes of a rollout pass in a moment.

use crate::fleet_fixture::{Farm, FarmHost};
use serde_json::Value;
use std::cell::Cell;
use std::time::Instant;
use testkit::{EVENTUALLY, Options, ProcessClock, TestCluster, within};

/// The time between two turns of the instances.
const TURN_SECONDS: u64 = 4;

pub struct TimedFarm {
    pub farm: Farm,
    pub node: TestCluster,
    clock: ProcessClock,
    started: Instant,
    skipped_seconds: Cell<u64>,
}

impl TimedFarm {
    /// `None` without libfaketime.
    pub async fn new() -> Option<Self> {
        let clock = ProcessClock::new("rollouts that last for minutes")?;
        let options = Options { nodes: 1, env: clock.steady_variables(), ..Options::default() };
        let node = TestCluster::with(options).await;
        let farm = Farm::on(vec![node.client(0).without_reuse()]).await;
        Some(Self { farm, node, clock, started: Instant::now(), skipped_seconds: Cell::new(0) })
    }

    /// The time that has passed for the node.
    pub fn seconds(&self) -> u64 {
        self.started.elapsed().as_secs() + self.skipped_seconds.get()
    }

    pub async fn skip(&self, seconds: u64) {
        self.skipped_seconds.set(self.skipped_seconds.get() + seconds);
        self.clock.set(&format!("+{}", self.skipped_seconds.get()));
        testkit::wait_ready(&self.farm.nodes[0]).await;
    }

    /// Lets this time pass, while the instances report as rarely as real ones.
    pub async fn idle(&self, seconds: u64, hosts: &[&FarmHost]) {
        let end = self.seconds() + seconds;
        while self.seconds() < end {
            for host in hosts {
                host.follows().await;
            }
            self.skip(15).await;
        }
    }

    /// Gives the instances one turn after the other, until the rollout ends. It must end in this state.
    pub async fn run(&self, request: &Value, state: &str, mut turn: impl AsyncFnMut()) -> Value {
        let mut last = Value::Null;
        within(EVENTUALLY, async || {
            turn().await;
            self.skip(TURN_SECONDS).await;
            last = self.farm.once(request, "it is read", |_| true).await;
            (last["state"] != "rolling").then_some(())
        })
        .await;
        assert_eq!(last["state"], state, "{last}");
        last
    }
}
