//! A client that seals a pointer through one node while it overwrites the config through another, without naming the
//! pointer. The audit chain has the digest of every committed document, and so shows which versions are plaintext.

use crate::client::SimCaller;
use crate::stage::Stage;
use domain::{CIPHERTEXT_PREFIX, Digest};
use proof::{Caller as _, Request, Response};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const PROJECT: &str = "sealing";
/// The times are virtual milliseconds: the pause between two rounds, and the delay that decides a race.
const PACE_MS: Range<u64> = 20..200;
const DELAY_MS: Range<u64> = 0..8;
/// The client abandons a request after this time. A write may still be committed.
const PATIENCE: Duration = Duration::from_millis(250);

/// What the client sent and saw.
#[derive(Default)]
pub struct SecretLog {
    /// By number, which is the message of the write.
    writes: Vec<SecretWrite>,
    reads: Vec<SecretRead>,
    faults: Vec<String>,
    /// The committed versions that had to be sealed although their write named no pointer. Set by [`Self::check`].
    pub resealed: u64,
    /// The reads that revealed a sealed version. Set by [`Self::check`].
    pub revealed: u64,
}

struct SecretWrite {
    key: u64,
    names_pointer: bool,
}

struct SecretRead {
    reveals: bool,
    body: Value,
}

/// The document of the write with this number.
fn document(number: usize) -> Value {
    json!({ "password": format!("password {number}") })
}

impl SecretLog {
    /// Checks that exactly the versions from the first sealing write on are sealed, and that each read has the value that
    /// was written to its version, or else ciphertext. `records` are the whole audit chain.
    pub fn check(&mut self, records: &[String]) -> Vec<String> {
        let mut faults = std::mem::take(&mut self.faults);
        let mut sealed_keys = BTreeSet::new();
        let mut versions = BTreeMap::new();
        for record in records.iter().filter(|record| record.contains(PROJECT)) {
            let record: Value = serde_json::from_str(record).expect("an audit record is JSON");
            let revision = &record["revision"];
            let mut changes = record["changes"].as_array().into_iter().flatten();
            let Some(put) = changes.find(|change| change["action"] == "config.put") else { continue };
            let number: usize =
                put["message"].as_str().and_then(|text| text.parse().ok()).expect("a write has its number");
            let SecretWrite { key, names_pointer } = self.writes[number];
            sealed_keys.extend(names_pointer.then_some(key));
            let is_sealed = sealed_keys.contains(&key);
            let plain = Digest::of(&[document(number).to_string().as_bytes()]).to_string();
            match (is_sealed, put["digest"] == plain) {
                (true, true) => {
                    faults.push(format!("revision {revision}: k{key} has plaintext at a sealed pointer"));
                }
                (false, false) => {
                    faults.push(format!("revision {revision}: k{key} is not stored as it was written"));
                }
                _ => self.resealed += u64::from(is_sealed && !names_pointer),
            }
            versions.insert(revision.as_u64(), (number, is_sealed));
        }
        for SecretRead { reveals, body } in &self.reads {
            let is_right = match versions.get(&body["revision"].as_u64()) {
                Some((_, true)) if !reveals => body["content"]["password"]
                    .as_str()
                    .is_some_and(|text| text.starts_with(CIPHERTEXT_PREFIX)),
                Some((number, is_sealed)) => {
                    self.revealed += u64::from(*is_sealed);
                    body["content"] == document(*number)
                }
                None => false,
            };
            if !is_right {
                faults.push(format!("a read with reveal={reveals} returned {body}"));
            }
        }
        faults
    }
}

/// Runs the client until the end of the run. Each round has a new key, because a pointer becomes sealed only once.
pub async fn play_secrets(stage: Rc<Stage>, callers: Vec<SimCaller>, random: StdRng) {
    while !stage.playing.get() && !stage.judging.get() {
        sleep(Duration::from_millis(10)).await;
    }
    stage.busy.set(stage.busy.get() + 1);
    let client =
        SecretClient { log: &stage.secrets, callers, random: random.into(), serving: RefCell::default() };
    let mut exists = false;
    let mut key = 0;
    while stage.playing.get() {
        if exists {
            key += 1;
            client.round(key).await;
        } else {
            let create = Request::new("POST", "/api/v1/projects").json(json!({ "name": PROJECT }));
            exists = client
                .send(create)
                .await
                .is_some_and(|response| response.status == 201 || response.code() == Some("project_exists"));
        }
        sleep(Duration::from_millis(client.within(PACE_MS))).await;
    }
    stage.busy.set(stage.busy.get() - 1);
}

struct SecretClient<'a> {
    log: &'a RefCell<SecretLog>,
    callers: Vec<SimCaller>,
    random: RefCell<StdRng>,
    /// The machines that served their last request.
    serving: RefCell<BTreeSet<usize>>,
}

impl SecretClient<'_> {
    async fn round(&self, key: u64) {
        if self.within(0..2) == 0 {
            self.write(key, false).await;
        }
        futures::future::join3(self.write(key, true), self.write(key, false), self.write(key, false)).await;
        // An older key has been through restarts and snapshots.
        let older = self.within(1..key + 1);
        futures::future::join3(self.write(older, false), self.read(older), self.read(key)).await;
    }

    async fn write(&self, key: u64, names_pointer: bool) {
        let number = self.log.borrow().writes.len();
        self.log.borrow_mut().writes.push(SecretWrite { key, names_pointer });
        let mut body = json!({ "content": document(number), "message": number.to_string() });
        if names_pointer {
            body["secrets"] = json!(["/password"]);
        }
        self.send(Request::new("PUT", path(key, "overwrite=true")).json(body)).await;
    }

    async fn read(&self, key: u64) {
        let reveals = self.within(0..4) > 0;
        let consistency = if self.within(0..2) == 0 { "stale" } else { "linearizable" };
        let get = Request::new("GET", path(key, &format!("reveal={reveals}&consistency={consistency}")));
        if let Some(Response { status: 200, body, .. }) = self.send(get).await {
            self.log.borrow_mut().reads.push(SecretRead { reveals, body });
        }
    }

    /// Sends the request to any machine. All have the root key, so none may refuse it because of a secret.
    async fn send(&self, request: Request) -> Option<Response> {
        sleep(Duration::from_millis(self.within(DELAY_MS))).await;
        let node = self.choose_machine();
        let answer = timeout(PATIENCE, self.callers[node].call(request)).await.ok().and_then(Result::ok);
        if answer.as_ref().is_some_and(|answer| answer.status < 500 && answer.status != 401) {
            self.serving.borrow_mut().insert(node);
        } else {
            self.serving.borrow_mut().remove(&node);
        }
        let answer = answer?;
        if answer.code().is_some_and(|code| code.contains("secret")) {
            self.log.borrow_mut().faults.push(format!("a request was refused: {}", answer.body));
        }
        Some(answer)
    }

    /// Prefers machines that serve, because many are spares or down.
    fn choose_machine(&self) -> usize {
        let random = &mut *self.random.borrow_mut();
        let known = self.serving.borrow().iter().copied().choose(random).filter(|_| random.random_bool(0.85));
        known.unwrap_or_else(|| random.random_range(0..self.callers.len()))
    }

    fn within(&self, range: Range<u64>) -> u64 {
        self.random.borrow_mut().random_range(range)
    }
}

fn path(key: u64, query: &str) -> String {
    format!("/api/v1/projects/{PROJECT}/environments/default/configs/k{key}?{query}")
}
