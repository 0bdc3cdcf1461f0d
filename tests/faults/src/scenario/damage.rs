//! F13 and F14: files of a stopped node are truncated or modified.

use crate::stage::Stage;
use crate::trace::{Fault, Trace};
use crate::wal::{self, Kind, WalRecord};
use anyhow::Context as _;
use rand::RngExt as _;
use reqwest::Method;
use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

const WRITTEN_WITHIN: Duration = Duration::from_secs(15);
/// Maximum time until a node with damaged files refuses to start.
const REFUSED_WITHIN: Duration = Duration::from_secs(10);
/// The exit code of a node that cannot start.
const EXIT_FAILURE: i32 = 1;
/// The sector size in bytes.
const SECTOR: usize = 512;
/// Number of records at the tail that a truncation may reach.
const TORN_RECORDS: usize = 2;
/// Minimum number of truncations.
const CUTS_MIN: usize = 4;
/// Size of a document that is searched for in a file.
const DOCUMENT_BYTES: usize = 2000;
/// Maximum number of attempts to kill a node while it has unflushed data.
const TRIES_MAX: usize = 200;
/// Duration of a slowed flush, so that a kill leaves unflushed data.
const SLOW: Duration = Duration::from_millis(500);

/// The message of a leader that finds that a member lacks acknowledged entries.
const WENT_BACKWARDS: &str = "the log of a member went backwards";

/// The newest log file of a node at the time when it was killed.
struct Tail {
    at: usize,
    path: PathBuf,
    bytes: Vec<u8>,
    records: Vec<WalRecord>,
}

/// Waits until the other nodes have everything that this node may lose, and kills it.
async fn die(stage: &mut Stage, at: usize) -> anyhow::Result<Tail> {
    stage.writes_go_on(5, WRITTEN_WITHIN).await?;
    stage.calm().await?;
    stage.cluster.node(at).kill()?;
    stage.load.hold(false);
    let path = wal::newest(&stage.cluster.node(at).data_dir())?;
    let bytes = fs::read(&path)?;
    let records = wal::records(&bytes);
    anyhow::ensure!(records.len() > TORN_RECORDS, "{} has too few records", path.display());
    Ok(Tail { at, path, bytes, records })
}

/// Checks that the node refuses to start and states the reason; then restores the file.
async fn refused(stage: &mut Stage, tail: &Tail, damaged: usize, what: &str) -> anyhow::Result<()> {
    let node = stage.cluster.node(tail.at);
    let before = node.log_text().len();
    node.spawn()?;
    let status = node.exited(REFUSED_WITHIN).await.with_context(|| format!("{what} was not detected"))?;
    let said = node.log_text().split_off(before);
    let last = said.lines().last().unwrap_or_default().to_owned();
    let named = last.contains("is damaged") && last.contains(&tail.path.display().to_string());
    let offset = last.split("at byte ").nth(1).and_then(|rest| {
        rest.split(|c: char| !c.is_ascii_digit()).next().and_then(|digits| digits.parse::<usize>().ok())
    });
    let holds = offset.is_some_and(|offset| offset <= damaged);
    let code = status.code();
    stage.demand(code == Some(EXIT_FAILURE), || format!("{what}: exited with {status}, not {EXIT_FAILURE}"));
    stage.demand(named && holds, || format!("{what} at byte {damaged}: the node reports only: {last}"));
    stage.writes_go_on(10, WRITTEN_WITHIN).await.context("while one node is damaged")?;
    fs::write(&tail.path, &tail.bytes)?;
    stage.cluster.restart(tail.at).await.with_context(|| format!("{what}, repaired"))
}

/// F13: the tail of a dead node's log is torn: truncated within the unflushed bytes, or followed by zeros.
/// The node must start and get the lost entries from the others.
///
/// Only unflushed bytes are truncated. To find them, the scenario slows down the flushes of a node and cuts its power.
/// Flushed bytes are left intact, because a crash cannot affect them. F13-acked covers their loss.
///
/// If the last sector is zeroed and the zeros begin inside a complete record, the node must refuse to start: it cannot
/// distinguish that record from a damaged acknowledged record. Real power cuts leave zeros too (ext4 extends a file to
/// the next block before it writes the data). Those zeros begin where a flush ended, between two records, so the node
/// truncates them and starts.
pub async fn torn(stage: &mut Stage) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut rounds = 0;
    let mut tries = 0;
    let mut refusals = 0;
    while rounds < CUTS_MIN || began.elapsed() < stage.time {
        tries += 1;
        anyhow::ensure!(tries <= TRIES_MAX, "nothing was left unflushed in {tries} kills");
        let at = stage.anyone();
        if let Some((tail, flushed)) = unflushed(stage, at).await? {
            let length = tail.bytes.len();
            let sector = flushed.max((length - 1) / SECTOR * SECTOR);
            let mut torn = tail.bytes.clone();
            stage.injected += 1;
            rounds += 1;
            if rounds % 4 == 2 {
                // The file was extended, but the data was not written.
                torn.resize(length + stage.random.random_range(1..10_000), 0);
            } else if rounds % 4 == 3 && splits(&tail, sector) {
                torn[sector..].fill(0);
                fs::write(&tail.path, &torn)?;
                refused(stage, &tail, sector, "a zeroed last sector").await?;
                refusals += 1;
                continue;
            } else {
                torn.truncate(stage.random.random_range(flushed..length));
            }
            fs::write(&tail.path, &torn)?;
        }
        stage.cluster.restart(at).await.context("with a torn log")?;
        stage.calm().await.context("the node did not catch up")?;
        stage.load.hold(false);
    }
    stage.note(format!("{refusals} starts were refused because of a zeroed sector inside a record"));
    Ok(())
}

/// Whether zeroing the file from offset `at` leaves a partial record. A record starts with zero bytes. If
/// only those lie before `at`, the whole record becomes zeros, so it does not count as partial.
fn splits(tail: &Tail, at: usize) -> bool {
    let inside = |record: &&WalRecord| record.bytes.contains(&at);
    let record = tail.records.iter().find(inside);
    record.is_some_and(|record| tail.bytes[record.bytes.start..at].iter().any(|byte| *byte != 0))
}

/// Kills a node with slow flushes and cuts its power; returns the written bytes, and how many of them were flushed.
/// `None` if everything was flushed.
async fn unflushed(stage: &mut Stage, at: usize) -> anyhow::Result<Option<(Tail, usize)>> {
    stage.writes_go_on(5, WRITTEN_WITHIN).await?;
    let slow = Trace::attach(Fault::Slow(SLOW), stage.cluster.node(at).pid()?).await?;
    stage.pause(400..1000).await;
    stage.cluster.node(at).kill()?;
    drop(slow);
    let path = wal::newest(&stage.cluster.node(at).data_dir())?;
    let bytes = fs::read(&path)?;
    stage.cluster.disk(at)?.cut_power().await?;
    let flushed = fs::read(&path).unwrap_or_default();
    let records = wal::records(&bytes);
    let same = bytes.iter().zip(&flushed).take_while(|(written, kept)| written == kept).count();
    // ext4 may have extended the file to its next block without writing the data.
    if flushed[same..].iter().any(|byte| *byte != 0) {
        fs::write(stage.folder.join("written.wal"), &bytes)?;
        fs::write(stage.folder.join("flushed.wal"), &flushed)?;
        anyhow::bail!("{} was changed by the power cut", path.display());
    }
    let some_left = bytes.len() > same && same > 0;
    Ok(some_left.then_some((Tail { at, path, bytes, records }, same)))
}

/// F13-acked: a follower loses entries that it has flushed and acknowledged. No crash does that, but a bad disk or a
/// volume snapshot may. In turn, its log is truncated, and an older copy of its folder is put back. The leader must
/// report the loss and repair the follower.
///
/// No change is lost here, because both other nodes have every entry that the follower loses. If only the leader had
/// them, and the other two elected a new leader, acknowledged changes would be lost (`tests/cluster/regression.rs`).
pub async fn forgotten(stage: &mut Stage) -> anyhow::Result<()> {
    let began = Instant::now();
    let copy = stage.folder.join("older-copy");
    let mut rounds = 0;
    let mut reported = 0;
    while rounds < 2 || began.elapsed() < stage.time {
        let at = stage.follower().await?;
        let data = stage.cluster.node(at).data_dir();
        if rounds % 2 == 1 {
            die(stage, at).await?;
            testkit::copy_folder(&data, &copy)?;
            stage.cluster.restart(at).await?;
        }
        let leader = stage.cluster.leader().await?;
        let term = stage.cluster.term().await;
        let before = regressions(stage);
        let tail = die(stage, at).await?;
        if rounds % 2 == 1 {
            fs::remove_dir_all(&data)?;
            fs::rename(&copy, &data)?;
        } else {
            let mut entries = tail.records.iter().filter(|record| record.kind == Kind::Entry);
            let first = entries.nth_back(TORN_RECORDS).context("the log has too few entries")?.bytes.start;
            OpenOptions::new().write(true).open(&tail.path)?.set_len(first as u64)?;
        }
        stage.injected += 1;
        rounds += 1;
        stage.cluster.restart(at).await?;
        stage.calm().await.context("the node did not catch up")?;
        stage.load.hold(false);
        let is_reported = regressions(stage) > before;
        reported += usize::from(is_reported);
        // A new leader does not know what the follower had acknowledged. And a checkpoint may cover the truncated
        // entries, so that the follower lacks nothing.
        let must_report = rounds % 2 == 0 && leader != at && stage.cluster.term().await == term;
        stage.demand(is_reported || !must_report, || "the leader did not report the older copy".to_owned());
    }
    stage.note(format!("a leader reported {reported} of {rounds} losses"));
    Ok(())
}

/// How often a leader has reported that a member lacks acknowledged entries.
pub fn regressions(stage: &Stage) -> usize {
    stage.cluster.nodes().iter().map(|node| node.log_text().matches(WENT_BACKWARDS).count()).sum()
}

/// F14: while a node is down, one bit is flipped in a vote or in an entry in the middle of its log. The node must
/// refuse to start, and must report the file and the offset. The bit is restored afterwards; replacing a node is
/// covered by F15.
pub async fn flipped(stage: &mut Stage, kind: Kind) -> anyhow::Result<()> {
    let began = Instant::now();
    for round in 0.. {
        if round >= 2 && began.elapsed() >= stage.time {
            break;
        }
        let at = stage.anyone();
        let tail = die(stage, at).await?;
        let of_kind: Vec<&WalRecord> = tail.records.iter().filter(|record| record.kind == kind).collect();
        if of_kind.is_empty() {
            // Votes are written only at elections, so a new log file may contain none.
            stage.cluster.restart(at).await?;
            continue;
        }
        let record = of_kind[stage.random.random_range(0..of_kind.len())].bytes.clone();
        let byte = stage.random.random_range(record);
        flip(stage, &tail.path, &tail.bytes, byte)?;
        refused(stage, &tail, byte, &format!("a flipped bit in a record ({kind:?})")).await?;
    }
    stage.demand(stage.injected > 0, || "no record of that kind was found".to_owned());
    Ok(())
}

fn flip(stage: &mut Stage, path: &Path, bytes: &[u8], at: usize) -> anyhow::Result<()> {
    let byte = bytes.get(at).context("a byte of the file")? ^ (1 << stage.random.random_range(0..8));
    let file = OpenOptions::new().write(true).open(path)?;
    stage.injected += 1;
    Ok(file.write_all_at(&[byte], at as u64)?)
}

/// F14: while a node is down, one bit of a document is flipped in a segment (a history file). The node must refuse to
/// read the document, and must log the file and the offset. The bit is restored afterwards.
pub async fn rotten(stage: &mut Stage) -> anyhow::Result<()> {
    let at = stage.follower().await?;
    stage.write_beside(at, "rotten", DOCUMENT_BYTES).await?;
    stage.calm().await?;
    // Wait for a checkpoint, which is made every 5 seconds, so that the document is in a segment on disk.
    tokio::time::sleep(Duration::from_secs(7)).await;
    stage.cluster.node(at).kill()?;
    let text = [b'x'; DOCUMENT_BYTES / 2];
    let found = fs::read_dir(stage.cluster.node(at).data_dir().join("history"))?.flatten().find_map(|file| {
        let bytes = fs::read(file.path()).ok()?;
        let offset = bytes.windows(text.len()).position(|window| window == text)?;
        Some((file.path(), bytes, offset))
    });
    let (path, bytes, offset) = found.context("the document is in no segment")?;
    flip(stage, &path, &bytes, offset)?;
    stage.cluster.restart(at).await?;
    let key = "/api/v1/projects/beside/environments/default/configs/rotten";
    let (status, answer) = stage.cluster.ask(at, Method::GET, key, None, None).await?;
    stage.demand(status == 500, || format!("a document with a flipped bit: {status} {answer}"));
    let named = format!("{} is damaged: a block's checksum does not match (at byte ", path.display());
    let node = stage.cluster.node(at);
    let logged =
        testkit::within(REFUSED_WITHIN, async || node.log_text().contains(&named).then_some(())).await;
    stage.demand(logged.is_some(), || "the log does not name the damaged segment".to_owned());
    OpenOptions::new().write(true).open(&path)?.write_all_at(&bytes[offset..=offset], offset as u64)?;
    stage.load.hold(false);
    Ok(())
}
