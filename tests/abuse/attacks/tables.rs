//! Attacks on resources that all tenants share: idempotency keys, imports and exports, watches, the audit.

use crate::flood::{OpenConnections, Stop, client, connect, flood, until_over};
use crate::neighbour::Neighbour;
use crate::tally::Tally;
use crate::test_bed::TestBed;
use serde_json::json;
use std::sync::Arc;
use testkit::Project;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::task::JoinSet;

const WORKERS: u64 = 16;
const IMPORTS: usize = 12;
const EXPORTS: u8 = 24;
/// More than a principal may have by default.
const WATCHES: usize = 11_500;
/// The receive buffer of a client that does not read, in bytes.
const RECEIVES: u32 = 4096;

/// Sends changes with idempotency keys continuously. The other tenant's idempotency key must still be stored
/// afterwards.
pub async fn idempotency(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let neighbour = Project::create(bed.admin()).await;
    let mut faults = Vec::new();
    if let Err(why) = Neighbour::keyed(&neighbour, "the-neighbour", 1).await {
        faults.push(format!("the neighbour's change with an idempotency key: {why}"));
    }
    let http = client(2);
    let nodes = bed.http.clone();
    let hostile = bed.hostile.clone();
    flood(WORKERS, &tally, &stop, move |worker, turn| {
        let node = &nodes[usize::try_from(worker).unwrap_or_default() % nodes.len()];
        let guard = if turn == 0 { ("If-None-Match", "*") } else { ("If-Match", "*") };
        let put = http.put(format!("http://{node}{}", hostile.config(&format!("keyed.{worker}"))));
        let put = put.header(guard.0, guard.1).header("Idempotency-Key", format!("k-{worker}-{turn}"));
        put.bearer_auth(hostile.client.key().unwrap_or_default()).json(&json!({ "content": { "n": turn } }))
    })
    .await;
    match Neighbour::keyed(&neighbour, "the-neighbour", 1).await {
        Ok(true) => {}
        Ok(false) => faults.push("the neighbour's receipt was evicted".to_owned()),
        Err(why) => faults.push(format!("the neighbour's idempotency key: {why}")),
    }
    faults
}

pub async fn slow_imports(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let line = b"1\r\n \r\n";
    let mut holding = JoinSet::new();
    for to in bed.http.clone() {
        let bed = bed.clone();
        let tally = tally.clone();
        let stop = stop.clone();
        holding.spawn(async move {
            let opening = format!(
                "POST {}?dry_run=true HTTP/1.1\r\nHost: {to}\r\nAuthorization: Bearer {}\r\n\
                 Content-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n\r\n",
                bed.hostile.path("/import"),
                bed.viewer
            );
            let slow = OpenConnections {
                count: IMPORTS,
                from: 2,
                sources: 4,
                to: &to,
                opening: opening.as_bytes(),
                drip: Some(line),
            };
            slow.hold(&tally, &stop).await;
        });
    }
    while holding.join_next().await.is_some() {}
    Vec::new()
}

/// Requests exports and never reads them.
pub async fn slow_exports(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let mut tasks = JoinSet::new();
    for number in 0..EXPORTS {
        let bed = bed.clone();
        let tally = tally.clone();
        tasks.spawn(async move {
            let to = &bed.http[usize::from(number) % bed.http.len()];
            let asked = format!(
                "GET {} HTTP/1.1\r\nHost: {to}\r\nAuthorization: Bearer {}\r\n\r\n",
                bed.hostile.path("/export"),
                bed.viewer
            );
            let Ok(mut stream) = connect(2 + number % 8, to, Some(RECEIVES)).await else { return };
            let mut head = [0; 12];
            let asked = stream.write_all(asked.as_bytes()).await.is_ok();
            let answered = asked && stream.read_exact(&mut head).await.is_ok();
            tally.count(if answered {
                String::from_utf8_lossy(&head).into_owned()
            } else {
                "closed".to_owned()
            });
            std::future::pending::<()>().await;
        });
    }
    until_over(&stop).await;
    tasks.shutdown().await;
    Vec::new()
}

/// Opens as many watches as possible on one node, with one read-only API key.
pub async fn watches(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let to = &bed.http[0];
    let opening = format!(
        "GET {} HTTP/1.1\r\nHost: {to}\r\nAuthorization: Bearer {}\r\n\r\n",
        bed.hostile.watched("?prefix=nothing."),
        bed.viewer
    );
    let count = if bed.short { 1_000 } else { WATCHES };
    let held = OpenConnections { count, from: 2, sources: 20, to, opening: opening.as_bytes(), drip: None };
    held.hold(&tally, &stop).await;
    Vec::new()
}

/// Sends requests that are refused, because refusals cause audit records.
pub async fn refused(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let http = client(2);
    let nodes = bed.http.clone();
    let hostile = bed.hostile.clone();
    let viewer = bed.viewer.clone();
    let before = bed.kept_bytes();
    flood(WORKERS, &tally, &stop, move |worker, turn| {
        let node = &nodes[usize::try_from(worker).unwrap_or_default() % nodes.len()];
        let url = format!("http://{node}{}", hostile.config(&format!("no.{turn}")));
        match worker % 3 {
            0 => http.delete(url).header("If-Match", "*").bearer_auth(&viewer),
            1 => http.get(url),
            _ => http.get(url).bearer_auth(format!("gdn_nobody_{turn}")),
        }
    })
    .await;
    tally.add("kB more on the disks", bed.kept_bytes().saturating_sub(before) / 1000);
    Vec::new()
}
