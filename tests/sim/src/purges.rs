//! A client that writes, deletes and purges the configs of its own project, and checks that no version is reused.

use crate::client::SimCaller;
use crate::stage::Stage;
use proof::{Caller as _, Request};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::json;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

const PROJECT: &str = "/api/v1/projects/purges";
/// Many keys, so that a purged key often stays unused while a member catches up.
const KEYS: usize = 24;
/// Pause between two requests, in milliseconds.
const PACE_MS: std::ops::Range<u64> = 20..200;

/// What the client saw.
#[derive(Default)]
pub struct PurgeLog {
    pub purged: Cell<u64>,
    pub faults: RefCell<Vec<String>>,
}

/// Runs the client until the end of the run.
pub async fn play_purges(stage: Rc<Stage>, callers: Vec<SimCaller>, mut random: StdRng) {
    while !stage.playing.get() && !stage.judging.get() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    stage.busy.set(stage.busy.get() + 1);
    let mut newest = [0; KEYS];
    let mut exists = false;
    let mut number = 0_u64;
    let mut node = 0;
    while stage.playing.get() {
        tokio::time::sleep(Duration::from_millis(random.random_range(PACE_MS))).await;
        number += 1;
        let key = random.random_range(0..KEYS);
        let config = format!("{PROJECT}/environments/default/configs/k{key}");
        let request = match random.random_range(0..10) {
            _ if !exists => Request::new("POST", "/api/v1/projects").json(json!({ "name": "purges" })),
            0..5 => {
                Request::new("PUT", format!("{config}?overwrite=true")).json(json!({ "content": number }))
            }
            5..9 => Request::new("DELETE", config).header("if-match", "*"),
            _ => Request::new("POST", format!("{PROJECT}/purge")).json(json!({})),
        };
        let is_put = request.method == "PUT";
        let Some(answer) = callers[node].call(request).await.ok().filter(|answer| answer.status < 500) else {
            node = random.random_range(0..callers.len());
            continue;
        };
        exists |= answer.status == 201 || answer.code() == Some("project_exists");
        stage.purges.purged.set(stage.purges.purged.get() + answer.body["purged"].as_u64().unwrap_or(0));
        if let Some(version) = answer.etag().filter(|_| is_put && answer.status < 300) {
            if version <= newest[key] {
                let fault = format!("purges: k{key} got version {version} after version {}", newest[key]);
                stage.purges.faults.borrow_mut().push(fault);
            }
            newest[key] = version;
        }
    }
    stage.busy.set(stage.busy.get() - 1);
}
