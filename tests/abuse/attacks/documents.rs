//! Attacks that write or patch documents of the maximum size as fast as possible.

use crate::flood::{Stop, client, flood};
use crate::tally::Tally;
use crate::test_bed::TestBed;
use serde_json::json;
use std::sync::Arc;

const WORKERS: u64 = 6;
const KEYS: u64 = 12;
const DOCUMENT_BYTES: usize = 1_000_000;
/// The number of values in the patched document, which then has about 900 KB.
const VALUES: u32 = 150_000;

pub async fn large(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let project = bed.project(json!({ "documents": 100, "bytes": 50_000_000 })).await;
    let http = client(2);
    let nodes = bed.http.clone();
    let text = "x".repeat(DOCUMENT_BYTES);
    flood(WORKERS, &tally, &stop, move |worker, turn| {
        let node = &nodes[usize::try_from(worker).unwrap_or_default() % nodes.len()];
        let guard = if turn < KEYS { ("If-None-Match", "*") } else { ("If-Match", "*") };
        let url = format!("http://{node}{}", project.config(&format!("w{worker}.{}", turn % KEYS)));
        let put = http.put(url).header(guard.0, guard.1);
        // Cheap to generate, because the attacker shares the CPU with the nodes.
        let body = format!(r#"{{"content": {{"n": {turn}, "text": "{text}"}}}}"#);
        let put = put.header("Content-Type", "application/json").body(body);
        put.bearer_auth(project.client.key().unwrap_or_default())
    })
    .await;
    Vec::new()
}

/// Each patch is small and fails, but the node has to parse the whole document to find that out.
pub async fn patches(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let project = bed.project(json!({ "documents": 1 })).await;
    project.create_config("one", &json!({ "n": 0, "list": Vec::from_iter(0..VALUES) })).await;
    let http = client(2);
    let nodes = bed.http.clone();
    flood(WORKERS, &tally, &stop, move |worker, _| {
        let node = &nodes[usize::try_from(worker).unwrap_or_default() % nodes.len()];
        let patch = http.patch(format!("http://{node}{}", project.config("one"))).header("If-Match", "*");
        let patch = patch.header("Content-Type", "application/json-patch+json");
        let patch = patch.body(r#"[{"op": "test", "path": "/n", "value": 1}]"#);
        patch.bearer_auth(project.client.key().unwrap_or_default())
    })
    .await;
    Vec::new()
}
