//! A fixed sequence at the end of a run. It brings about the situations that the random operators often miss, and takes
//! every kind of step, so that the leader can be killed at each. The model judges it like the rest of the run.

use super::board::SightSource;
use super::cases::RolloutCase;
use super::checks::PROMPT_MS;
use super::client::{FleetClient, action, delete_contract, put_contract, until};
use super::scene::{
    HIGH, LOW, LayerSlot, PROD, RACED, ROLLED, RolloutIntent, SimReader, StageIntent, WIDE, document, path,
};
use super::stories::{Disturbance, EMERGENCY, NEVER_SECONDS};
use crate::node::host;
use futures::future::join;
use proof::{Caller as _, Request};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::timeout;

const SLOT: LayerSlot = ROLLED[1];
/// Less than the 5 s after which a node gives up on a read or a write.
const FAILOVER_MAX: Duration = Duration::from_secs(4);
/// Each side wins about every second race.
const RACES_MAX: usize = 20;
/// The pause between two attempts to release a manual stage, in virtual milliseconds.
const ADVANCE_MS: Range<u64> = 200..400;

impl FleetClient {
    /// Expects a healthy cluster with this leader, and no rollout.
    pub(super) async fn drill(&self, leader: usize) {
        self.suspend_and_resume_contract().await;
        self.race_until_each_side_has_won().await;

        self.send(self.schema_version(SLOT, WIDE)).await;
        self.start_stale_request().await;
        self.abort_behind_silent_leader(leader).await;

        self.board.awaits_kills.set(true);
        self.end_rollouts_early().await;
        self.take_every_step().await;
    }

    /// Cuts the leader off during a rollout. It then still serves the candidate that the others have aborted.
    async fn abort_behind_silent_leader(&self, leader: usize) {
        let number = self.start_manual(LOW).await.expect("a healthy cluster starts a rollout");
        let instance = self.first_member(number).await.expect("a healthy cluster admits an instance");

        let members = self.board.members.get().expect("the cluster has recovered");
        let followers: Vec<_> = members.iter().copied().filter(|member| *member != leader).collect();
        for follower in &followers {
            turmoil::hold(host(leader), host(*follower));
        }

        self.turn_to(self.pick(&followers));
        self.expect_prompt_failover().await;
        self.send(action(number, "abort")).await;
        self.pause(2 * PROMPT_MS..3 * PROMPT_MS).await;

        let secrets = self.board.secrets.get().expect("the project is prepared");
        let reader = self.fork().with_secret(&secrets.instances);
        reader.turn_to(leader);
        reader.read_here(&instance, SightSource::List, "stale").await;

        for follower in followers {
            turmoil::release(host(leader), host(follower));
        }
    }

    /// A leader that vanishes closes no connection. Requests must not wait for it once it is replaced.
    async fn expect_prompt_failover(&self) {
        let follower = self.caller();
        let read =
            follower.call(Request::new("GET", path(&format!("environments/{PROD}/configs/{}", SLOT.key))));
        let write = follower.call(self.write(RACED[1], Some(LOW), ""));
        let (read, write) =
            timeout(FAILOVER_MAX, join(read, write)).await.expect("no request waits for a replaced leader");

        let read = read.expect("the follower responds");
        assert_eq!(read.status, 200, "the read is not repeated at the new leader: {}", read.body);
        let write = write.expect("the follower responds");
        assert!(matches!(write.status, 200 | 504), "a write during a failover got {}", write.body);
    }

    async fn suspend_and_resume_contract(&self) {
        self.renew_contract(RACED[0]).await;
        self.send(self.write(RACED[0], Some(HIGH), EMERGENCY)).await;
        self.send(self.write(RACED[0], Some(LOW), "")).await;
    }

    async fn race_until_each_side_has_won(&self) {
        let cases = &self.board.cases;
        for _ in 0..RACES_MAX {
            if cases.has(RolloutCase::RaceWonByContract) && cases.has(RolloutCase::RaceWonByWrite) {
                return;
            }

            self.roam();
            self.race_contract(RACED[1], &self.fork()).await;
        }
    }

    async fn start_stale_request(&self) -> Option<u64> {
        let number = self.propose_manual(LOW).await?;
        self.send(self.write(SLOT, Some(LOW), "")).await;
        self.apply(number, None).await
    }

    async fn end_rollouts_early(&self) -> Option<()> {
        let number = self.start_manual(LOW).await?;
        self.send(action(number, "abort")).await;

        self.start_manual(LOW).await?;
        self.send(self.write(SLOT, Some(LOW), EMERGENCY)).await;
        Some(())
    }

    /// Rolls out a change that waives a contract. It is disturbed and paused while its first stage waits.
    async fn take_every_step(&self) -> Option<()> {
        self.renew_contract(SLOT).await;
        let number = self.start_manual(HIGH).await?;
        self.first_member(number).await?;

        self.send(delete_contract(SLOT)).await;
        for disturbance in [Disturbance::Write, Disturbance::Schema, Disturbance::Contract] {
            let answer = self.send(self.disturbing_request(disturbance, SLOT)).await;
            self.count_refusal(disturbance, &answer);
        }

        self.send(action(number, "pause")).await;
        self.send(action(number, "resume")).await;

        while !self.has_ended(number) {
            self.attempt(action(number, "advance")).await;
            self.pause(ADVANCE_MS).await;
        }
        Some(())
    }

    /// Waits for an instance that runs the candidate; `None` if the rollout ends without one.
    async fn first_member(&self, number: u64) -> Option<Rc<SimReader>> {
        let find = || {
            let log = self.board.log.borrow();
            log.instances
                .iter()
                .find(|instance| log.applied.contains_key(&(number, instance.name.clone())))
                .cloned()
        };
        until(|| find().is_some() || self.has_ended(number)).await;
        find()
    }

    fn has_ended(&self, number: u64) -> bool {
        self.board.request(number, |request| request.end.is_some()) == Some(true)
    }

    /// Leaves a contract that is not suspended.
    async fn renew_contract(&self, slot: LayerSlot) {
        self.send(self.write(slot, Some(LOW), "")).await;
        self.send(delete_contract(slot)).await;
        self.send(put_contract(slot)).await;
    }

    async fn start_manual(&self, limit: u64) -> Option<u64> {
        self.apply(self.propose_manual(limit).await?, None).await
    }

    /// Proposes a good change that also deletes a config, and whose first stage waits for an operator.
    async fn propose_manual(&self, limit: u64) -> Option<u64> {
        self.send(self.write(SLOT.companion(), Some(LOW), "")).await;

        let label = self.label();
        let stage = |percent, is_manual| StageIntent { percent, zone: None, bake_seconds: 0, is_manual };
        let intent = RolloutIntent {
            edits: [(SLOT, Some(document(&label, limit, None))), (SLOT.companion(), None)].into(),
            stages: vec![stage(50, true), stage(100, false)],
            timeout_seconds: NEVER_SECONDS,
            flaw: None,
            waives: limit == HIGH,
            is_calm: false,
        };
        self.propose(SLOT, label, intent).await
    }
}
