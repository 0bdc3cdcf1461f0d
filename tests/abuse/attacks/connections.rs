//! Attacks with idle and slow connections.

use crate::flood::{H2_PREFACE, OpenConnections, Stop};
use crate::tally::Tally;
use crate::test_bed::TestBed;
use std::sync::Arc;
use std::time::Duration;

/// The number of idle connections. `--short` uses fewer, because its nodes have fewer file descriptors.
const IDLE: usize = 11_000;
const IDLE_SHORT: usize = 2_500;
const SLOW: usize = 2_000;
const SLOW_BODIES: usize = 400;
const SILENT_PEERS: usize = 300;
/// Maximum time for a member to become ready despite silent connections.
const READY_WITHIN: Duration = Duration::from_secs(20);
/// Time for connections to accumulate before the member starts.
const ACCUMULATION: Duration = Duration::from_secs(2);

fn spread(bed: &TestBed, count: usize) -> usize {
    if bed.short { count / 4 } else { count }
}

pub async fn idle_http2(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let count = if bed.short { IDLE_SHORT } else { IDLE };
    let one =
        OpenConnections { count, from: 2, sources: 1, to: &bed.http[0], opening: H2_PREFACE, drip: None };
    one.hold(&tally, &stop).await;
    Vec::new()
}

pub async fn idle_http1(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let opening = format!("GET /livez HTTP/1.1\r\nHost: {}\r\nX: ", bed.http[1]);
    let count = spread(&bed, SLOW);
    let slow = OpenConnections {
        count,
        from: 2,
        sources: 20,
        to: &bed.http[1],
        opening: opening.as_bytes(),
        drip: Some(b"a"),
    };
    slow.hold(&tally, &stop).await;
    Vec::new()
}

pub async fn slow_bodies(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let key = bed.hostile.client.key().unwrap_or_default();
    let opening = format!(
        "PUT {} HTTP/1.1\r\nHost: {}\r\nAuthorization: Bearer {key}\r\nIf-None-Match: *\r\n\
         Content-Type: application/json\r\nContent-Length: 1000000\r\n\r\n{{\"content\": \"",
        bed.hostile.config("slow"),
        bed.http[2]
    );
    let slow = OpenConnections {
        count: spread(&bed, SLOW_BODIES),
        from: 2,
        sources: 20,
        to: &bed.http[2],
        opening: opening.as_bytes(),
        drip: Some(b"a"),
    };
    slow.hold(&tally, &stop).await;
    Vec::new()
}

/// Opens connections to every member's peer port and sends nothing. After the other tenant's measurement, kills and
/// restarts a member while the connections are still open.
pub async fn peer_port(bed: Arc<TestBed>, tally: Arc<Tally>, stop: Stop) -> Vec<String> {
    let (done, held) = tokio::sync::watch::channel(false);
    let count = spread(&bed, SILENT_PEERS);
    let hold = |to: &str| {
        let tally = tally.clone();
        let held = held.clone();
        let to = to.to_owned();
        tokio::spawn(async move {
            let silent = OpenConnections { count, from: 2, sources: 10, to: &to, opening: b"", drip: None };
            silent.hold(&tally, &held).await;
        })
    };
    let holding: Vec<_> = bed.peers.iter().map(|to| hold(to)).collect();
    crate::flood::until_over(&stop).await;
    tokio::time::sleep(ACCUMULATION).await;
    let faults: Vec<String> = bed.restart(2, READY_WITHIN).await.into_iter().collect();
    done.send_replace(true);
    for task in holding {
        // A task that panicked holds no connections.
        let _ = task.await;
    }
    faults
}
