//! The client of large transactions: those with more than 128 operations.
//!
//! It has a project of its own, and every transaction writes its serial number to all configs there. So whichever node
//! is asked, and whatever the outcome of a request, all configs must have one number and one revision.

use crate::client::SimCaller;
use crate::stage::Stage;
use proof::{CallError, Caller as _, Request, Response};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const PROJECT: &str = "/api/v1/projects/large";
/// The number of configs of a run.
const CONFIGS: RangeInclusive<usize> = 129..=160;
/// Pause after a transaction that may have been committed, in virtual milliseconds. Each costs much CPU time.
const PAUSE_MS: Range<u64> = 4000..10_000;
/// Pause after a request that was not served.
const RETRY_PAUSE: Duration = Duration::from_millis(300);

/// State that this client shares with the driver.
#[derive(Default)]
pub struct LargeStage {
    /// The number of acknowledged transactions.
    pub acknowledged: Cell<u64>,
    pub violations: RefCell<Vec<String>>,
}

/// What the responses so far say about the transactions, by their serial numbers.
struct LargeLedger {
    configs: usize,
    /// The revision of each acknowledged transaction.
    acknowledged: BTreeMap<u64, u64>,
    /// The transactions whose outcome is unknown.
    unknown: BTreeSet<u64>,
}

impl LargeLedger {
    /// Checks a list of all configs. A linearizable one must include every acknowledged transaction.
    fn check(&self, list: &Value, is_linearizable: bool) -> Result<(), String> {
        let items = list["items"].as_array().ok_or("a list has no items")?;
        let mut states: BTreeMap<(u64, u64), usize> = BTreeMap::new();
        for item in items {
            let state = item["content"].as_u64().zip(item["revision"].as_u64());
            *states.entry(state.ok_or_else(|| format!("a config is malformed: {item}"))?).or_default() += 1;
        }
        if states.len() > 1 || ![0, self.configs].contains(&items.len()) {
            let configs = self.configs;
            return Err(format!(
                "not atomic: of {configs} configs, these have each (serial, revision): {states:?}"
            ));
        }
        let seen = states.into_keys().next();
        if let Some((serial, revision)) = seen
            && self.acknowledged.get(&serial) != Some(&revision)
            && !self.unknown.contains(&serial)
        {
            return Err(format!(
                "number {serial} was read at revision {revision}, but was not committed there"
            ));
        }
        let newest = self.acknowledged.values().max().copied();
        if is_linearizable && seen.map(|(_, revision)| revision) < newest {
            return Err(format!("revision {newest:?} was acknowledged, but a read has {seen:?}"));
        }
        Ok(())
    }
}

/// Runs the client until the end of the run.
pub async fn play_large(stage: Rc<Stage>, callers: Vec<SimCaller>, mut random: StdRng) -> turmoil::Result {
    while !stage.playing.get() && !stage.judging.get() {
        sleep(Duration::from_millis(10)).await;
    }
    stage.busy.set(stage.busy.get() + 1);
    let configs = random.random_range(CONFIGS);
    let mut ledger = LargeLedger { configs, acknowledged: BTreeMap::new(), unknown: BTreeSet::new() };
    let violation =
        |text: String| stage.large.violations.borrow_mut().push(format!("large transactions: {text}"));
    let mut serial = 0;
    let mut has_project = false;
    let mut next = Instant::now();
    while stage.playing.get() {
        sleep(RETRY_PAUSE).await;
        let [writer, reader] = [(); 2].map(|()| &callers[random.random_range(0..callers.len())]);
        if Instant::now() < next {
            continue;
        }
        if !has_project {
            let made =
                writer.call(Request::new("POST", "/api/v1/projects").json(json!({ "name": "large" }))).await;
            has_project = made.is_ok_and(|made| made.status == 201 || made.code() == Some("project_exists"));
            continue;
        }
        serial += 1;
        match writer.call(transaction(configs, serial)).await {
            Ok(answer) if answer.status == 200 => {
                ledger.acknowledged.insert(serial, answer.revision().unwrap_or_default());
            }
            Err(CallError::Unsent(_)) => continue,
            Ok(answer) if is_unserved(&answer) => continue,
            Ok(answer) if answer.status < 500 => violation(format!("refused: {}", answer.body)),
            Ok(_) | Err(CallError::Unknown(_)) => {
                ledger.unknown.insert(serial);
            }
        }
        if let Some(list) = read(reader, "stale").await {
            ledger.check(&list, false).unwrap_or_else(violation);
        }
        next = Instant::now() + Duration::from_millis(random.random_range(PAUSE_MS));
    }
    for caller in callers.iter().cycle().take_while(|_| has_project) {
        if let Some(list) = read(caller, "linearizable").await {
            ledger.check(&list, true).unwrap_or_else(violation);
            break;
        }
        sleep(RETRY_PAUSE).await;
    }
    stage.large.acknowledged.set(ledger.acknowledged.len() as u64);
    stage.busy.set(stage.busy.get() - 1);
    Ok(())
}

fn transaction(configs: usize, serial: u64) -> Request {
    let put = |number| {
        json!({ "op": "put", "environment": "default", "key": format!("k{number}"), "content": serial,
            "expected_version": "any" })
    };
    let operations: Vec<Value> = (0..configs).map(put).collect();
    Request::new("POST", format!("{PROJECT}/transactions")).json(json!({ "operations": operations }))
}

/// Whether the node changed nothing because of a fault. A node that has not caught up does not know the API key.
fn is_unserved(answer: &Response) -> bool {
    matches!(answer.status, 401 | 408 | 503 | 507)
}

async fn read(caller: &SimCaller, consistency: &str) -> Option<Value> {
    let query = format!("page_size=1000&include=content&consistency={consistency}");
    let answer =
        caller.call(Request::new("GET", format!("{PROJECT}/environments/default/configs?{query}"))).await;
    answer.ok().filter(|answer| answer.status == 200).map(|answer| answer.body)
}
