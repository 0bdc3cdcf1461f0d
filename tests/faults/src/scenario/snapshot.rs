//! F19 and a part of F14: interrupted and damaged snapshots.

use crate::network::others;
use crate::stage::Stage;
use anyhow::Context as _;
use rand::RngExt as _;
use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use testkit::Node;
use testkit::{try_until, within};

/// Log entries between two snapshots: few, so that there are many snapshots.
pub const EVERY: u64 = 60;
const WRITTEN_WITHIN: Duration = Duration::from_secs(20);
/// The number of documents that make a snapshot large enough to be interrupted, and their size.
const DOCUMENTS: usize = 240;
const DOCUMENT_BYTES: usize = 100_000;
const WRITERS: usize = 4;
/// Maximum time until a started node begins to receive a snapshot.
const BEGUN_WITHIN: Duration = Duration::from_secs(8);
const KILLS_MIN: usize = 4;
const ROUNDS_MIN: usize = 2;
/// Maximum number of rounds. With more, the documents would exceed the quota of the project.
const ROUNDS_MAX: usize = 5;
/// The log text of a node that installed a snapshot.
const INSTALLED: &str = "state replaced by a snapshot";

/// F19: a node is killed while it receives or installs a snapshot, or the sender of the snapshot is killed. In the end
/// the receiver catches up, and no partial snapshot is left.
pub async fn broken_off(stage: &mut Stage) -> anyhow::Result<()> {
    let away = stage.follower().await?;
    stage.cluster.node(away).kill()?;
    fill(stage, others(away)[0], 0).await?;
    let began = Instant::now();
    let mut caught = 0;
    for round in 0.. {
        if round >= KILLS_MIN && began.elapsed() >= stage.time {
            break;
        }
        stage.cluster.node(away).spawn()?;
        let incoming = stage.cluster.node(away).data_dir().join("incoming");
        if within(BEGUN_WITHIN, async || half(&incoming).then_some(())).await.is_some() {
            caught += 1;
        }
        stage.pause(0..400).await;
        if round % 4 == 3 {
            let leader = stage.cluster.leader().await?;
            if leader != away {
                stage.cluster.node(leader).kill()?;
                stage.injected += 1;
                stage.pause(0..500).await;
                stage.cluster.restart(leader).await.context("the sender")?;
            }
        }
        stage.cluster.node(away).kill()?;
        stage.injected += 1;
        stage.writes_go_on(EVERY / 2, WRITTEN_WITHIN).await.context("after an interrupted snapshot")?;
    }
    stage.cluster.restart(away).await?;
    stage.calm().await.context("the node did not catch up")?;
    stage.load.hold(false);
    let installed = installs(stage.cluster.node(away));
    let left = half(&stage.cluster.node(away).data_dir().join("incoming"));
    stage.demand(!left, || "a partial snapshot is left in the folder `incoming`".to_owned());
    stage.demand(caught > 0, || "no snapshot was being transferred when the node was killed".to_owned());
    stage.note(format!(
        "{caught} transfers interrupted by a kill; {installed} snapshots installed in the end"
    ));
    Ok(())
}

/// Writes many large documents, in addition to those of the clients.
async fn fill(stage: &Stage, at: usize, round: usize) -> anyhow::Result<()> {
    let write = async |writer: usize| {
        for n in (writer..DOCUMENTS).step_by(WRITERS) {
            let key = format!("large.{round}.{n}");
            try_until("a large document is written", WRITTEN_WITHIN, async || {
                stage.write_beside(at, &key, DOCUMENT_BYTES).await.is_ok().then_some(())
            })
            .await?;
        }
        anyhow::Ok(())
    };
    futures::future::try_join_all((0..WRITERS).map(write)).await.map(drop)
}

fn half(incoming: &Path) -> bool {
    partial(incoming).is_some()
}

/// The file of a snapshot that is being received.
fn partial(incoming: &Path) -> Option<PathBuf> {
    let mut files = fs::read_dir(incoming).into_iter().flatten().flatten().map(|entry| entry.path());
    files.find(|path| path.is_file())
}

/// The number of snapshots that a node has installed.
fn installs(node: &Node) -> usize {
    node.log_text().lines().filter(|line| line.contains(INSTALLED)).count()
}

/// F14: one bit of a snapshot is flipped, either while a node receives it, or in the file that the sender
/// keeps for other members. No node installs the damaged snapshot, and the receiver catches up with an intact
/// snapshot. Damage to the sender's file while it is down is harmless, because a node deletes that file when
/// it starts.
pub async fn flipped(stage: &mut Stage) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut received = 0;
    for round in 0.. {
        if round == ROUNDS_MAX || round >= ROUNDS_MIN && received > 0 && began.elapsed() >= stage.time {
            break;
        }
        let away = stage.follower().await?;
        stage.cluster.node(away).kill()?;
        // A snapshot contains only the data that the node lacks, so each round needs new documents to make it
        // large.
        fill(stage, others(away)[0], round).await?;
        let incoming = stage.cluster.node(away).data_dir().join("incoming");
        stage.cluster.node(away).spawn()?;
        // Flipping fails while the file is still empty, so it is retried. If the transfer ends first, nothing
        // is damaged in this round.
        let damaged = within(BEGUN_WITHIN, async || flip(stage, &partial(&incoming)?).ok()).await;
        received += usize::from(damaged.is_some());
        let ready = stage.cluster.ready(away).await;
        if stage.cluster.node(away).ended().is_some() {
            // The node exited because the bit was flipped after the node had verified the file, but before the
            // installation ended.
            stage.cluster.restart(away).await?;
        } else {
            ready.context("after a damaged snapshot")?;
        }
        own(stage).await?;
    }
    stage.demand(received > 0, || "no snapshot was damaged while it was received".to_owned());
    stage.note(format!("{received} snapshots damaged while they were received"));
    Ok(())
}

/// Kills the leader, damages the snapshot file that it keeps for other members (if any), and restarts the node.
async fn own(stage: &mut Stage) -> anyhow::Result<()> {
    let at = stage.cluster.leader().await?;
    stage.cluster.node(at).kill()?;
    let file = stage.cluster.node(at).data_dir().join("snapshots").join("current.snap");
    if file.is_file() {
        flip(stage, &file)?;
    }
    stage.cluster.restart(at).await.context("with a damaged snapshot of its own")?;
    stage.writes_go_on(3 * EVERY, WRITTEN_WITHIN).await.map(drop)
}

/// Flips one bit in the bytes that a file has so far. The file may still be growing.
fn flip(stage: &mut Stage, path: &Path) -> anyhow::Result<()> {
    let file = OpenOptions::new().read(true).write(true).open(path)?;
    let at = stage.random.random_range(0..file.metadata()?.len().max(1));
    let mut byte = [0];
    file.read_exact_at(&mut byte, at)?;
    byte[0] ^= 1 << stage.random.random_range(0..8);
    file.write_all_at(&byte, at)?;
    stage.injected += 1;
    Ok(())
}
