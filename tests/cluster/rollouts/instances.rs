//! Applications that take part in rollouts over plain HTTP, and remember every document that they got.

use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};
use testkit::Project;

pub const KEY: &str = "web";
pub const COUNT: usize = 8;
/// The time after which an unchanged report is repeated.
const HEARTBEAT: Duration = Duration::from_secs(3);

#[derive(Default)]
pub struct ApplicationState {
    pub id: String,
    pub has_traffic: bool,
    /// Whether it rejects every candidate.
    pub rejects: bool,
    pub requests: u64,
    pub errors: u64,
    documents: BTreeMap<String, String>,
    seen: BTreeSet<String>,
    reported: Option<(Value, Instant)>,
}

impl ApplicationState {
    /// Its document of a config; empty without one.
    pub fn runs(&self, key: &str) -> &str {
        self.documents.get(key).map_or("", String::as_str)
    }

    /// Takes the configs of a list. Returns the report, if one is due.
    fn apply(&mut self, items: &[Value], revision: u64) -> Option<Value> {
        let text = |value: &Value| value.as_str().expect("a string").to_owned();
        self.documents = items.iter().map(|item| (text(&item["key"]), text(&item["content"]))).collect();
        self.seen.extend(self.documents.values().cloned());
        let candidates = items.iter().filter_map(|item| item["change_request"].as_u64());
        let changes = candidates.map(|id| {
            if self.rejects {
                json!({ "id": id, "state": "rejected", "reason": "the pool is exhausted" })
            } else {
                json!({ "id": id, "state": "applied" })
            }
        });
        let report =
            json!({ "boot_id": "1", "applied_revision": revision, "changes": changes.collect::<Value>() });
        let is_known = |(last, at): &(Value, Instant)| *last == report && at.elapsed() < HEARTBEAT;
        (!self.reported.as_ref().is_some_and(is_known)).then_some(report)
    }
}

#[derive(Clone)]
pub struct Applications(Arc<Mutex<Vec<ApplicationState>>>);

impl Applications {
    /// Applications without traffic. The dot in their ids must be escaped in a query.
    pub fn new() -> Self {
        let one = |at| ApplicationState { id: format!("web.{at}"), ..ApplicationState::default() };
        Self(Arc::new(Mutex::new((0..COUNT).map(one).collect())))
    }

    pub fn lock(&self) -> MutexGuard<'_, Vec<ApplicationState>> {
        self.0.lock()
    }

    /// Each application reads its configs from this node, which needs no leader, and reports to it.
    pub async fn poll(&self, project: &Project) {
        for at in 0..COUNT {
            let id = self.lock()[at].id.clone();
            let read = project.client.get(&project.configs("?include=content&consistency=stale"));
            let list = read.header("Guardian-Instance", &format!("\"{id}\"")).send().await.is(200);
            let due = self.lock()[at].apply(list.json()["items"].as_array().expect("items"), list.revision());
            if let Some(report) = due {
                let path = project.path(&format!("/environments/default/instances/{id}"));
                project.client.put(&path).json(&report).send().await.is(204);
                self.lock()[at].reported = Some((report, Instant::now()));
            }
        }
    }

    /// The ids of the applications that have ever got this document.
    pub fn saw(&self, document: &str) -> Vec<String> {
        self.lock()
            .iter()
            .filter(|application| application.seen.contains(document))
            .map(|application| application.id.clone())
            .collect()
    }

    /// The number of applications that have this document of [`KEY`] now.
    pub fn running(&self, document: &str) -> usize {
        self.lock().iter().filter(|application| application.runs(KEY) == document).count()
    }

    pub fn start_traffic(&self) {
        self.lock().iter_mut().for_each(|application| application.has_traffic = true);
    }
}
