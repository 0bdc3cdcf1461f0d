//! F4 to F8: network partitions; one-way, flapping and lossy links; silent connections.

use crate::network::{self, Direction, NODES, others};
use crate::stage::Stage;
use anyhow::Context as _;
use reqwest::Method;
use serde_json::json;
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;

/// Maximum time until a majority accepts writes again.
const WRITTEN_WITHIN: Duration = Duration::from_secs(10);
/// Minimum duration of a partition.
const CUT: Duration = Duration::from_secs(3);
/// The target for the time until a node without a majority refuses requests.
const REFUSAL_TARGET: Duration = Duration::from_secs(7);
/// Maximum number of new Raft terms per fault.
const TERMS_MAX: u64 = 3;
/// How long a flapping link stays up, and how long it stays down.
const FLAP: Duration = Duration::from_millis(200);
/// The fraction of packets that each node loses.
const LOSS: f64 = 0.05;
/// Number of silent connections per port and node.
const SILENT: usize = 40;

/// F4: first the leader is isolated, then a follower. Finally, all nodes are isolated from each other.
///
/// A node without a majority must refuse requests within 7 s. Before it refuses, the node waits up to 3 s for a leader,
/// so that requests survive an election.
pub async fn symmetric(stage: &mut Stage) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut slowest = Duration::ZERO;
    for round in 0.. {
        if round >= 2 && began.elapsed() >= stage.time {
            break;
        }
        let leader = stage.cluster.leader().await?;
        let lone = if round % 3 == 0 { leader } else { others(leader)[0] };
        network::cut(lone, &others(lone), Direction::Both).await?;
        stage.injected += 1;
        if round % 3 == 2 {
            let rest = others(lone);
            network::cut(rest[0], &rest[1..], Direction::Both).await?;
            tokio::time::sleep(CUT).await;
        } else {
            stage.writes_go_on(5, WRITTEN_WITHIN).await.context("with a majority")?;
            slowest = slowest.max(refuses(stage, lone).await);
        }
        heal().await?;
        stage.writes_go_on(5, WRITTEN_WITHIN).await.context("after healing")?;
    }
    testkit::report_latency("an isolated node refuses requests", slowest, REFUSAL_TARGET);
    stage.note(format!("a minority refused within {:.1} s", slowest.as_secs_f64()));
    Ok(())
}

/// Checks that an isolated node refuses a write and a linearizable read, but serves a stale read; returns the duration.
async fn refuses(stage: &mut Stage, lone: usize) -> Duration {
    let path = "/api/v1/projects/beside/environments/default/configs/alone";
    let body = json!({ "content": 1 });
    let began = Instant::now();
    let cluster = &stage.cluster;
    let (write, fresh, marked) = tokio::join!(
        cluster.ask(lone, Method::PUT, path, Some(("If-Match", "*")), Some(&body)),
        cluster.ask(lone, Method::GET, path, None, None),
        cluster.ask(lone, Method::GET, "/api/v1/projects/beside?consistency=stale", None, None),
    );
    let took = began.elapsed();
    let code = |came: &anyhow::Result<(u16, serde_json::Value)>| match came {
        Ok((status, answer)) => format!("{status} {}", answer["code"].as_str().unwrap_or_default()),
        Err(error) => format!("{error:#}"),
    };
    let write = code(&write);
    let fresh = code(&fresh);
    let marked = code(&marked);
    let refused = |code: &str| matches!(code, "503 no_leader" | "504 outcome_unknown");
    stage.demand(refused(&write), || format!("an isolated node responded to a write with {write}"));
    stage.demand(fresh == "503 no_leader", || format!("an isolated node responded to a read with {fresh}"));
    stage.demand(marked.starts_with("200"), || {
        format!("an isolated node responded to a stale read with {marked}")
    });
    took
}

/// F5: the leader or a follower receives nothing, or cannot send. Pre-vote prevents term inflation.
pub async fn asymmetric(stage: &mut Stage) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut gained = Vec::new();
    let ways =
        [(true, Direction::In), (true, Direction::Out), (false, Direction::In), (false, Direction::Out)];
    for (round, (leads, way)) in ways.iter().copied().cycle().enumerate() {
        if round >= ways.len() && began.elapsed() >= stage.time {
            break;
        }
        let leader = stage.cluster.leader().await?;
        let victim = if leads { leader } else { stage.follower().await? };
        let before = stage.cluster.term().await;
        let cut = Instant::now();
        network::cut(victim, &others(victim), way).await?;
        stage.injected += 1;
        stage.writes_go_on(5, WRITTEN_WITHIN).await.with_context(|| format!("cut {way:?}"))?;
        tokio::time::sleep(CUT.saturating_sub(cut.elapsed())).await;
        heal().await?;
        stage.writes_go_on(5, WRITTEN_WITHIN).await.context("after healing")?;
        let terms = stage.cluster.term().await.saturating_sub(before);
        gained.push(terms);
        stage.demand(terms <= TERMS_MAX, || format!("{terms} terms while {way:?} was cut"));
    }
    stage.note(format!("new Raft terms per partition: {gained:?}"));
    Ok(())
}

/// F6: the links of one node flap every 200 ms, first on the leader and then on a follower.
///
/// The throughput is recorded, but only a complete stall is a violation: when the leader's links are down for half of
/// the time, TCP backoff consumes most of the other half.
pub async fn flapping(stage: &mut Stage) -> anyhow::Result<()> {
    let usual = stage.rate(CUT).await;
    for leads in [true, false] {
        let before = stage.cluster.term().await;
        let leader = stage.cluster.leader().await?;
        let victim = if leads { leader } else { stage.follower().await? };
        let began = Instant::now();
        let acked = stage.load.acknowledged();
        while began.elapsed() < stage.time / 2 {
            network::cut(victim, &others(victim), Direction::Both).await?;
            tokio::time::sleep(FLAP).await;
            network::heal(victim).await?;
            tokio::time::sleep(FLAP).await;
            stage.injected += 1;
        }
        let done = u32::try_from(stage.load.acknowledged() - acked).unwrap_or(u32::MAX);
        let part = 100.0 * f64::from(done) / began.elapsed().as_secs_f64() / usual;
        let terms = stage.cluster.term().await.saturating_sub(before);
        let who = if leads { "leader" } else { "follower" };
        stage.demand(done > 0, || format!("nothing was written while the {who} flapped"));
        stage.note(format!("{who}: {part:.0} % of normal throughput, {terms} terms"));
    }
    Ok(())
}

/// F7: every node loses 5 % of the packets from its peers. Latency and bandwidth limits are not covered,
/// because the test machine's kernel lacks netem. A TCP proxy is no substitute: it would hide the packet loss
/// from the nodes.
pub async fn lossy(stage: &mut Stage) -> anyhow::Result<()> {
    let usual = stage.rate(CUT).await;
    let before = stage.cluster.term().await;
    for at in 0..NODES {
        network::lose(at, LOSS).await?;
        stage.injected += 1;
    }
    let lossy = stage.rate(stage.time).await;
    let terms = stage.cluster.term().await.saturating_sub(before);
    heal().await?;
    stage.demand(lossy > 0.0, || "nothing was written".to_owned());
    stage.demand(terms <= TERMS_MAX, || format!("{terms} terms because of lost packets"));
    stage.note(format!("{:.0} % of normal throughput, {terms} terms", 100.0 * lossy / usual));
    Ok(())
}

/// F8: silent connections and incomplete requests; then the leader's machine vanishes, which leaves the other nodes
/// with connections that are never closed. Truncated frames are not covered.
pub async fn silent(stage: &mut Stage) -> anyhow::Result<()> {
    let usual = stage.rate(CUT).await;
    let mut held = Vec::new();
    for at in 0..NODES {
        for port in [8080, 9080] {
            for number in 0..SILENT {
                let mut stream = TcpStream::connect((network::address(at), port)).await?;
                if number % 2 == 0 {
                    // The start of a TLS handshake or of a request, and nothing more.
                    let piece: &[u8] = if port == 9080 { &[22, 3, 1, 2, 0] } else { b"GET /api/v1/pro" };
                    stream.write_all(piece).await?;
                }
                held.push(stream);
                stage.injected += 1;
            }
        }
    }
    let beset = stage.rate(stage.time / 3).await;
    stage.demand(beset > 0.0, || "nothing was written during silent connections".to_owned());
    drop(held);
    let leader = stage.cluster.leader().await?;
    network::cut(leader, &others(leader), Direction::Both).await?;
    stage.cluster.node(leader).kill()?;
    stage.injected += 1;
    let took = stage.writes_go_on(1, WRITTEN_WITHIN).await.context("after the leader vanished")?;
    tokio::time::sleep(CUT).await;
    heal().await?;
    stage.cluster.restart(leader).await?;
    stage.note(format!("{:.0} % of normal throughput", 100.0 * beset / usual));
    stage.note(format!("{:.1} s without writes after the leader vanished", took.as_secs_f64()));
    Ok(())
}

async fn heal() -> anyhow::Result<()> {
    for at in 0..NODES {
        network::heal(at).await?;
    }
    Ok(())
}
