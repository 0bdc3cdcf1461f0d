//! Attacks on environments with a base: many writers of one key, and reads that each need a large merge.

use crate::flood::{Stop, answered, client, flood, over};
use crate::tally::Tally;
use crate::test_bed::{OWN, TestBed};
use serde_json::{Map, Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use testkit::Project;
use tokio::task::JoinSet;

const WRITERS: usize = 8;
/// How long the writers stay in one environment.
const TURN: Duration = Duration::from_millis(400);
const READERS: u64 = 4;
/// The number of environments that merge the large document. Together they exceed the cache of a project.
const MERGING: u64 = 24;
/// The number of members of the large document, which then has about 800 KB.
const MEMBERS: u32 = 45_000;

/// The accepted writes in one environment, the time that they took, and the slowest write of another key meanwhile.
#[derive(Default)]
struct Progress {
    writes: u128,
    time: Duration,
    other_max: Duration,
}

/// Writes documents that all differ.
#[derive(Clone)]
struct Writer {
    http: reqwest::Client,
    project: Project,
    tally: Arc<Tally>,
    serial: Arc<AtomicU64>,
}

impl Writer {
    /// Overwrites a config until the time is up. Returns the number of accepted writes, and the longest write.
    async fn repeat(self, node: String, config: String, until: Instant) -> (u128, Duration) {
        let url =
            format!("http://{node}{}", self.project.path(&format!("/environments/{config}?overwrite=true")));
        let mut accepted = 0;
        let mut longest = Duration::ZERO;
        loop {
            let body = json!({ "content": { "n": self.serial.fetch_add(1, Ordering::Relaxed) } });
            let put = self.http.put(&url).bearer_auth(self.project.client.key().unwrap_or_default());
            let began = Instant::now();
            let answer = answered(put.json(&body)).await;
            longest = longest.max(began.elapsed());
            accepted += u128::from(answer.starts_with('2'));
            self.tally.count(answer);
            if Instant::now() >= until {
                return (accepted, longest);
            }
        }
    }
}

/// Creates a project with these environments; returns a client with a tenant's permissions in it.
async fn project_with(bed: &TestBed, environments: impl IntoIterator<Item = Value>) -> Project {
    let project = Project::create(bed.admin()).await;
    for new in environments {
        project.client.post(&project.path("/environments")).json(&new).send().await.is(201);
    }
    project.key_with(OWN).await
}

/// The rates and times are only reported. A write that is refused because of the other writers is a violation.
pub async fn hot_base(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let preparing = bed.preparing.lock().await;
    let environments =
        vec![json!({ "name": "prod", "base": "default", "unprotected": true }), json!({ "name": "plain" })];
    let project = project_with(&bed, environments).await;
    for config in ["plain/configs/hot", "default/configs/hot", "prod/configs/other"] {
        let put = project.client.put(&project.path(&format!("/environments/{config}")));
        put.if_absent().json(&json!({ "content": {} })).send().await.is(201);
    }
    drop(preparing);
    let writer = Writer { http: client(2), project, tally: tally.clone(), serial: Arc::default() };
    let mut plain = Progress::default();
    let mut base = Progress::default();
    while !over(&stop) {
        for (environment, progress) in [("plain", &mut plain), ("default", &mut base)] {
            let began = Instant::now();
            let mut writers = JoinSet::new();
            for node in bed.http.iter().cycle().take(WRITERS) {
                let hot = format!("{environment}/configs/hot");
                writers.spawn(writer.clone().repeat(node.clone(), hot, began + TURN));
            }
            let other =
                writer.clone().repeat(bed.http[0].clone(), "prod/configs/other".to_owned(), began + TURN);
            progress.other_max = progress.other_max.max(other.await.1);
            progress.writes += writers.join_all().await.iter().map(|(accepted, _)| accepted).sum::<u128>();
            progress.time += began.elapsed();
        }
    }
    let percent = |part: u128, whole: u128| u64::try_from(100 * part / whole.max(1)).unwrap_or(u64::MAX);
    let rate = percent(base.writes * plain.time.as_millis(), plain.writes * base.time.as_millis());
    tally.add("% of the rate without layers", rate);
    let other = percent(base.other_max.as_micros(), plain.other_max.as_micros());
    tally.add("% of another key's slowest write without layers", other);
    let refused = tally.of("409 contended");
    (refused > 0)
        .then(|| format!("{refused} unconditional writes were refused as contended"))
        .into_iter()
        .collect()
}

pub async fn large_merges(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let preparing = bed.preparing.lock().await;
    let environments: Vec<_> =
        (0..MERGING).map(|n| json!({ "name": format!("e{n}"), "base": "default" })).collect();
    let project = project_with(&bed, environments).await;
    let members: Map<String, Value> = (0..MEMBERS).map(|n| (format!("key{n}"), json!(n))).collect();
    project.create_config("large", &Value::Object(members)).await;
    // A caller that may not read gets no merged document in the response, which halves the time to prepare.
    let blind = project.through(bed.admin()).key_with(&["config:document:write"]).await;
    let path =
        |project: &Project, number: u64| project.path(&format!("/environments/e{number}/configs/large"));
    for number in 0..MERGING {
        let layer = json!({ "content": { "key0": number }, "mode": "merge" });
        blind.client.put(&path(&project, number)).if_any().json(&layer).send().await.is(200);
    }
    drop(preparing);
    // Each node has its own cache, so all readers use one node.
    let http = client(2);
    let node = bed.http[0].clone();
    flood(READERS, &tally, &stop, move |reader, turn| {
        let url = format!("http://{node}{}", path(&project, (turn * READERS + reader) % MERGING));
        // Only the head, because the attacker shares the CPU with the nodes.
        http.head(url).bearer_auth(project.client.key().unwrap_or_default())
    })
    .await;
    Vec::new()
}
