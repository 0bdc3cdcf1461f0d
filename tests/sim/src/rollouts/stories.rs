//! What the operators of rollouts do: they start good and bad changes, disturb them, and race contracts with writes.

use super::board::{RolloutBoard, now_ms};
use super::cases::RolloutCase;
use super::checks::PROMPT_MS;
use super::client::{FleetClient, action, delete_contract, post, put_contract, until};
use super::instance::readers;
use super::metrics::SERVER;
use super::scene::{
    BASE, CONSUMER, Flaw, HIGH, LOW, LayerEdits, LayerSlot, NARROW, PROD, RACED, ROLLED, RolloutIntent,
    StageIntent, WEB, WIDE, document, path,
};
use crate::client::SimCaller;
use domain::Actor;
use futures::future::{join, join_all, join3};
use proof::{Request, Response};
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use serde_json::{Value, json};
use std::ops::Range;
use std::rc::Rc;

/// The times below are virtual milliseconds. The pause between two rollouts of a key, between two disturbances of a
/// rollout, and between two races of a contract.
const ROLLOUT_PAUSE_MS: Range<u64> = 100..2000;
const DISTURB_MS: Range<u64> = 300..1700;
const RACE_PAUSE_MS: Range<u64> = 1000..3000;
/// The delay of each side of a race.
const OFFSET_MS: Range<u64> = 0..5;
/// A further delay of a write, because the registration of a contract takes longer.
const WRITE_DELAY_MS: Range<u64> = 0..10;
/// The time in which a report reaches every member of a healthy cluster.
const EXCHANGE_MS: u64 = 2000;
/// The simulated network never repeats a lost segment, so any connection between members can be dead after the faults.
/// Its keep-alive ends it within 10 s, of which 2 s have passed when the cluster counts as settled.
const RECONNECTION: std::time::Duration = std::time::Duration::from_secs(9);
/// A bake or a deadline that no run reaches.
pub(super) const NEVER_SECONDS: u64 = 600;
pub(super) const EMERGENCY: &str = "?emergency=outage";

/// A change of what a rollout has locked, or a contract that its candidate may break.
#[derive(Clone, Copy)]
pub(super) enum Disturbance {
    Write,
    Schema,
    Contract,
}

/// Prepares the project, and runs its readers and operators until all rollouts have ended.
pub async fn play_rollouts(board: Rc<RolloutBoard>, callers: Vec<SimCaller>, seed: u64) {
    let random = StdRng::seed_from_u64(seed ^ u64::from(u32::MAX));
    let operator = FleetClient::new(board.clone(), callers, random);
    let secrets = operator.prepare().await;
    board.secrets.get_or_init(|| secrets);
    let readers: Vec<_> = readers(&operator).into_iter().map(tokio::task::spawn_local).collect();
    until(|| board.is_playing.get()).await;

    let silent = if seed.is_multiple_of(2) { Flaw::Hanging } else { Flaw::Mute };
    let [a, b, c, racer] = [(); 4].map(|()| operator.fork());
    let web = async {
        let reconnected = async {
            until(|| board.is_settled()).await;
            tokio::time::sleep(RECONNECTION).await;
        };
        let first = a.direct(ROLLED[0], &[Flaw::Rejected, Flaw::Erring]);
        join3(first, b.direct(ROLLED[1], &[silent]), reconnected).await;
        operator.roll_calmly().await;
    };
    let job = c.direct(ROLLED[2], &[Flaw::RejectedLater, Flaw::Crashing]);
    join3(Box::pin(web), Box::pin(job), Box::pin(racer.race_contracts())).await;

    // The last step on the healthy cluster must reach the watches before the next fault.
    operator.pause(PROMPT_MS..PROMPT_MS + 1).await;
    board.awaits_drill.set(true);
    until(|| board.drill_leader.get().is_some()).await;
    Box::pin(operator.drill(board.drill_leader.get().expect("the drill has begun"))).await;

    board.last_revision.set(Some(board.revision()));
    for ended in join_all(readers).await {
        ended.expect("no reader panics");
    }
    board.is_done.set(true);
}

impl FleetClient {
    /// Rolls out one change with each flaw, and good changes until the faults end.
    async fn direct(&self, slot: LayerSlot, flaws: &[Flaw]) {
        let mut flaws = flaws.to_vec();
        if self.chance(50) {
            flaws.reverse();
        }
        while !flaws.is_empty() || !self.board.is_settled() {
            let flaw = if self.board.is_settled() || self.chance(70) { flaws.pop() } else { None };
            let is_tried = self.roll(slot, flaw, false).await;
            // Its cohort may have been empty, or an emergency change that was meant for an earlier one ended it.
            flaws.extend(flaw.filter(|_| !is_tried));
            if !self.board.is_settled() {
                self.pause(ROLLOUT_PAUSE_MS).await;
            }
        }
    }

    /// Rolls out a good and a bad change on the healthy cluster, once all readers watch and the leader must know them.
    async fn roll_calmly(&self) {
        until(|| {
            let board = &self.board;
            let is_there =
                |name: &str| board.heard.borrow().contains(name) && board.connected.borrow().contains(name);
            let log = board.log.borrow();
            log.instances.iter().all(|reader| reader.prefix != WEB || is_there(&reader.name))
        })
        .await;
        self.await_members().await;
        self.pause(EXCHANGE_MS..EXCHANGE_MS + 1).await;
        let [good, bad] = self.pick(&[[ROLLED[0], ROLLED[1]], [ROLLED[1], ROLLED[0]]]);
        join(self.roll(good, None, true), self.fork().roll(bad, Some(Flaw::Rejected), true)).await;
    }

    /// Starts a rollout and waits for its end; returns whether an instance got it and the cluster ended it.
    async fn roll(&self, slot: LayerSlot, flaw: Option<Flaw>, is_calm: bool) -> bool {
        let number = loop {
            if let Some(number) = self.start(slot, flaw, is_calm).await {
                break number;
            }
            self.pause(50..200).await;
        };
        let ended_by =
            || self.board.request(number, |request| Some(request.end.as_ref()?.by.clone())).flatten();
        loop {
            let due_ms = now_ms() + self.within(DISTURB_MS);
            until(|| ended_by().is_some() || now_ms() >= due_ms).await;
            if let Some(actor) = ended_by() {
                let log = self.board.log.borrow();
                return actor == Actor::System
                    && log.sights.iter().any(|sight| sight.served.requests.contains(&number));
            }
            match flaw {
                _ if is_calm => drop(self.attempt(action(number, "advance")).await),
                None if self.board.is_settled() => self.stop(slot, number).await,
                None if self.chance(60) => self.steer(slot, number).await,
                _ => self.disturb(slot).await,
            }
        }
    }

    /// Proposes and applies a change. Returns its number if its rollout has started.
    async fn start(&self, slot: LayerSlot, flaw: Option<Flaw>, is_calm: bool) -> Option<u64> {
        let label = self.label();
        let is_high = !is_calm && self.chance(50);
        let content = document(&label, if is_high { HIGH } else { LOW }, flaw);
        let mut edits: LayerEdits = [(slot, Some(content.clone()))].into();
        if self.chance(60) {
            edits.insert(slot.companion(), self.chance(55).then_some(content));
        }
        let waives = is_high && self.chance(45);
        // Only silence may end at the deadline: the cluster must notice each other flaw.
        let timeout_seconds = match flaw {
            Some(Flaw::Hanging | Flaw::Mute) => 3,
            None if !is_calm => 5,
            _ => NEVER_SECONDS,
        };
        let stages = self.stages(flaw, is_calm);
        let intent = RolloutIntent { edits, stages, timeout_seconds, flaw, waives, is_calm };
        let number = self.propose(slot, label, intent).await?;

        let rival = match self.within(0..100) {
            0..35 if is_high => Some(put_contract(slot)),
            35..60 if is_high => Some(self.schema_version(slot, NARROW)),
            60..70 if !is_calm => Some(self.write(slot, Some(LOW), "")),
            _ => None,
        };
        self.apply(number, rival).await
    }

    /// Returns the number of the request, unless it is refused.
    pub(super) async fn propose(&self, slot: LayerSlot, label: String, intent: RolloutIntent) -> Option<u64> {
        let body = json!({
            "operations": self.operations(&intent.edits),
            "message": label,
            "plan": self.plan(&intent, &label),
            "waive": Vec::from_iter(intent.waives.then_some(CONSUMER)),
        });
        self.board.log.borrow_mut().intents.insert(label.clone(), intent);
        let proposed = self.send(post("changes", body).header("idempotency-key", label)).await;
        let Some(number) = proposed.body["id"].as_u64().filter(|_| proposed.status < 300) else {
            self.make_way(slot, &proposed).await;
            return None;
        };
        Some(number)
    }

    /// Applies a request while another client sends `rival`. Returns its number if its rollout has started.
    pub(super) async fn apply(&self, number: u64, rival: Option<Request>) -> Option<u64> {
        let other = self.fork();
        let racing = async { other.race(rival?).await };
        if join(self.send(action(number, "apply")), racing).await.0.status == 200 {
            return Some(number);
        }
        // An earlier attempt may have started it, or may still do so.
        if self.send(Request::new("GET", path(&format!("changes/{number}")))).await.body["state"] == "open" {
            self.board.cases.count(RolloutCase::RefusedStart);
            self.send(action(number, "withdraw")).await;
        }
        let request = self.send(Request::new("GET", path(&format!("changes/{number}")))).await;
        request.body["rollout"].is_object().then_some(number)
    }

    /// Removes the contract or the narrow schema that has refused a proposal.
    async fn make_way(&self, slot: LayerSlot, refusal: &Response) {
        if refusal.code() == Some("contract_violated") {
            self.send(delete_contract(slot)).await;
        } else if matches!(refusal.code(), Some("validation_failed" | "change_breaks_documents")) {
            self.send(self.schema_version(slot, WIDE)).await;
        }
    }

    /// A bad change that instances apply at first has a bake that outlasts every delay of their reports.
    fn stages(&self, flaw: Option<Flaw>, is_calm: bool) -> Vec<StageIntent> {
        let is_late = matches!(flaw, Some(Flaw::RejectedLater | Flaw::Crashing));
        let stage = |percent, zone| StageIntent {
            percent,
            zone,
            bake_seconds: match flaw {
                _ if is_late => NEVER_SECONDS,
                Some(Flaw::Erring) => 2,
                _ if is_calm => 1,
                _ => self.pick(&[0, 0, 1]),
            },
            is_manual: flaw.is_none() && percent < 100 && self.chance(if is_calm { 50 } else { 25 }),
        };
        // The instances of zone b come and go, so they may never answer.
        let zone = (is_late || self.chance(30)).then_some("a");
        let percent = if flaw.is_some() || is_calm { 50 } else { self.pick(&[1, 25, 25, 50, 50]) };
        let mut stages = vec![stage(percent, zone)];
        if !is_calm && self.chance(25) {
            stages.push(stage(75, None));
        }
        stages.push(stage(100, None));
        stages
    }

    fn plan(&self, intent: &RolloutIntent, label: &str) -> Value {
        let stages = intent.stages.iter().map(|stage| {
            let selector = stage.zone.map_or_else(|| json!({}), |zone| json!({ "zone": zone }));
            json!({ "percent": stage.percent, "selector": selector, "bake_seconds": stage.bake_seconds,
                "manual": stage.is_manual })
        });
        let mut plan =
            json!({ "stages": stages.collect::<Vec<_>>(), "timeout_seconds": intent.timeout_seconds });
        // The model follows these stages. Guardian adds none to a plan that names its environments.
        plan["stages"][0]["environments"] = json!([BASE, PROD]);
        if intent.flaw == Some(Flaw::Erring) || self.chance(20) {
            let check = json!({ "name": "errors", "server": SERVER, "query": label, "max": 0.5, "interval_seconds": 1 });
            plan["checks"] = json!([check]);
        }
        plan
    }

    /// Releases, pauses or ends a good rollout.
    async fn steer(&self, slot: LayerSlot, number: u64) {
        match self.within(0..100) {
            0..16 => self.stop(slot, number).await,
            16..36 => {
                self.attempt(action(number, "pause")).await;
                self.pause(500..2500).await;
                self.send(action(number, "resume")).await;
            }
            _ => drop(self.attempt(action(number, "advance")).await),
        }
    }

    async fn stop(&self, slot: LayerSlot, number: u64) {
        let request =
            if self.chance(50) { action(number, "abort") } else { self.write(slot, Some(LOW), EMERGENCY) };
        self.attempt(request).await;
    }

    async fn disturb(&self, slot: LayerSlot) {
        let disturbance = match self.within(0..100) {
            0..50 => Disturbance::Write,
            50..75 => Disturbance::Schema,
            _ => Disturbance::Contract,
        };

        self.roam();
        if let Some(answer) = self.attempt(self.disturbing_request(disturbance, slot)).await {
            self.count_refusal(disturbance, &answer);
        }
    }

    pub(super) fn disturbing_request(&self, disturbance: Disturbance, slot: LayerSlot) -> Request {
        match disturbance {
            Disturbance::Write => {
                let near = self.pick(&[slot, slot, LayerSlot { environment: BASE, ..slot }]);
                self.write(near, Some(LOW), "")
            }
            Disturbance::Schema => self.schema_version(slot, NARROW),
            Disturbance::Contract => put_contract(slot),
        }
    }

    pub(super) fn count_refusal(&self, disturbance: Disturbance, answer: &Response) {
        let case = match (disturbance, answer.code()) {
            (Disturbance::Write, Some("rollout_in_progress")) => RolloutCase::RefusedLockedWrite,
            (Disturbance::Schema, Some("rollout_in_progress")) => RolloutCase::RefusedLockedSchema,
            (Disturbance::Contract, Some("contract_violated")) => RolloutCase::RefusedContract,
            _ => return,
        };
        self.board.cases.count(case);
    }

    async fn race_contracts(&self) {
        let other = self.fork();
        while !self.board.is_settled() {
            self.race_contract(self.pick(&RACED), &other).await;
            self.pause(RACE_PAUSE_MS).await;
        }
    }

    /// Registers a contract and breaks it at the same moment. Each is valid alone, so exactly one must be refused.
    pub(super) async fn race_contract(&self, slot: LayerSlot, other: &Self) {
        self.send(self.write(slot, Some(LOW), "")).await;
        self.send(delete_contract(slot)).await;

        let write = self.write(slot, self.chance(80).then_some(HIGH), "");
        let writing = async {
            self.pause(WRITE_DELAY_MS).await;
            self.race(write).await
        };
        let (written, registered) = join(writing, other.race(put_contract(slot))).await;

        let is_refused = |answer: Option<Response>| {
            answer.is_some_and(|response| response.code() == Some("contract_violated"))
        };
        if is_refused(registered) {
            self.board.cases.count(RolloutCase::RaceWonByWrite);
        } else if is_refused(written) {
            self.board.cases.count(RolloutCase::RaceWonByContract);
            if self.chance(50) {
                self.attempt(self.write(slot, Some(HIGH), EMERGENCY)).await;
            }
        }
    }

    async fn race(&self, request: Request) -> Option<Response> {
        self.pause(OFFSET_MS).await;
        self.attempt(request).await
    }
}
