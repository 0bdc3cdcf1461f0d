//! With the default retention of the audit chain, a node's history and its backups stop growing. The test moves the
//! node's clock past the retention before each round of writes.
//!
//! `GUARDIAN_AUDIT_WRITES=10000` is the long variant: ten rounds of that many writes.

use crate::backup::backup_settings;
use serde_json::json;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use testkit::{Metrics, Options, ProcessClock, Project, RunFolder, TestCluster, guardian, print, until};
use tokio::task::JoinSet;

const CONFIGS: u64 = 16;
/// The default numbers of rounds, and of writes in a round.
const SHORT: (u64, u64) = (2, 160);
/// Time between two rounds, in days.
const ROUND_DAYS: u64 = 91;
/// Pause before each backup, so that waiting for a small backup does not load the machine.
const BACKUP_PAUSE: Duration = Duration::from_millis(500);
/// Pruning runs every 5 s, and a checkpoint after it removes the rows from the disk.
const PRUNED_WITHIN: Duration = Duration::from_mins(2);
/// Unused bytes that may stay in the segments, because they are too few for a compaction: 1 MiB in each of the tables of
/// versions, audit entries and changes.
const UNUSED_BYTES_MAX: u64 = 3 * 1024 * 1024;

fn size() -> (u64, u64) {
    let set = std::env::var("GUARDIAN_AUDIT_WRITES");
    set.map_or(SHORT, |text| (10, text.parse().expect("GUARDIAN_AUDIT_WRITES is a number")))
}

/// The size of a folder, in bytes.
fn bytes(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).expect("a folder").flatten();
    entries.filter_map(|entry| entry.metadata().ok()).map(|about| about.len()).sum()
}

/// Writes documents of 140 bytes.
async fn write(project: &Project, round: u64, writes: u64) {
    let mut tasks = JoinSet::new();
    for config in 0..CONFIGS {
        let project = project.clone();
        tasks.spawn(async move {
            for n in 0..writes / CONFIGS {
                project.write(&format!("k{config}"), &json!(format!("{round:069}{n:069}"))).await;
            }
        });
    }
    tasks.join_all().await;
}

/// Runs `guardian` as a client of the node.
fn run(cluster: &TestCluster, arguments: &[&str]) {
    let mut command = Command::new(guardian());
    command.args(arguments).env_clear().env("HOME", cluster.home());
    command.env("GUARDIAN_SERVER", cluster.node(0).url()).env("GUARDIAN_TOKEN", cluster.admin_key());
    let output = command.output().expect("guardian can be run");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
}

/// The size of a backup, once the old versions are pruned and it holds at most `entries_max` audit entries.
async fn backup_bytes(cluster: &TestCluster, project: &Project, entries_max: u64) -> u64 {
    until("the old versions to be pruned", PRUNED_WITHIN, async || {
        let usage = project.client.get(&project.path("")).send().await.is(200).json()["usage"].clone();
        (usage["history_versions"].as_u64().expect("a number") <= CONFIGS * 4).then_some(())
    })
    .await;
    let file = cluster.home().join("round.backup");
    let path = file.to_str().expect("paths are UTF-8");
    until("the backup to hold the entries of one round", PRUNED_WITHIN, async || {
        tokio::time::sleep(BACKUP_PAUSE).await;
        run(cluster, &["cluster", "backup", "--to", path]);
        let content = fs::read(&file).expect("a backup");
        let puts = content.windows(b"config.put".len()).filter(|text| *text == b"config.put").count();
        (puts as u64 <= entries_max).then_some(())
    })
    .await;
    run(cluster, &["backup", "verify", path]);
    fs::metadata(&file).expect("a backup").len()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_history_and_the_backups_level_off() {
    let Some(clock) = ProcessClock::new("the retention of the audit chain on a real node") else { return };
    let options = Options { nodes: 1, env: clock.variables(), ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let project = Project::create(cluster.client(0)).await;
    project
        .client
        .patch(&project.path(""))
        .json(&json!({ "retention": { "versions": 5 } }))
        .send()
        .await
        .is(200);
    for config in 0..CONFIGS {
        project.create_config(&format!("k{config}"), &json!(0)).await;
    }
    let (rounds, writes) = size();
    let data = cluster.node(0).data_dir();
    let mut first = None;
    for round in 1..=rounds {
        write(&project, round, writes).await;
        let backup = backup_bytes(&cluster, &project, writes + CONFIGS).await;
        // The backup has made a checkpoint. Compactions follow, one after each later checkpoint.
        let (first_backup, first_history) = *first.get_or_insert((backup, bytes(&data.join("history"))));
        let history = until("the segments to shrink", PRUNED_WITHIN, async || {
            Some(bytes(&data.join("history"))).filter(|now| *now <= 2 * first_history + UNUSED_BYTES_MAX)
        })
        .await;
        let state = fs::metadata(data.join("state.redb")).expect("a file").len();
        print(format!("{} writes: backup {backup}, history {history}, state {state} bytes", round * writes));
        assert!(
            backup * 10 <= first_backup * 11,
            "{backup} bytes after {round} rounds, {first_backup} after one"
        );
        if round < rounds {
            clock.set(&format!("+{}d", round * ROUND_DAYS));
        }
    }
    let retention = project.client.get("/api/v1/cluster/audit-retention").send().await.is(200).json();
    assert!(
        retention["anchor"]["revision"].as_u64().expect("an anchor") > (rounds - 1) * writes,
        "{retention}"
    );
    let metrics = Metrics::parse(project.client.get("/metrics").send().await.is(200).text());
    assert!((metrics.sum("guardian_audit_chain_retention_seconds", &[]) - 90.0 * 86_400.0).abs() < 1.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn increments_continue_across_a_pruning_and_restore_it() {
    let Some(clock) = ProcessClock::new("a restore of a pruned audit chain") else { return };
    let settings = backup_settings(&[("backup.increment_seconds", "1")]);
    let options = Options { nodes: 1, settings, env: clock.variables(), ..Options::default() };
    let old = TestCluster::with(options).await;
    let folder = old.node(0).folder().join("backups");
    let project = Project::create(old.client(0)).await;
    run(&old, &["cluster", "audit-retention", "--keep-days", "1"]);
    let last = project.create_config("a", &json!(1)).await.revision();
    crate::backup::backed_up(&folder, last).await;
    let backups = crate::backup::backups(&folder);

    // The cluster is idle, so even the entry at which the newest increment ends is pruned.
    clock.set("+2d");
    let read = async |project: &Project| {
        project.client.get("/api/v1/cluster/audit-retention").send().await.is(200).json()
    };
    until("the chain to be pruned", PRUNED_WITHIN, async || {
        (read(&project).await["anchor"]["revision"] == last).then_some(())
    })
    .await;
    crate::backup::backed_up(&folder, project.write("a", &json!(2)).await.revision()).await;
    assert_eq!(crate::backup::backups(&folder), backups, "increments were enough");
    let pruned = read(&project).await;
    old.kill(0);

    let restore = ["--from", folder.to_str().expect("paths are UTF-8")].map(str::to_owned).to_vec();
    let new =
        TestCluster::with(Options { nodes: 1, env: clock.variables(), restore, ..Options::default() }).await;
    let project = project.through(new.client(0));
    assert_eq!(project.read("a").await["content"], 2);
    assert_eq!(read(&project).await, json!({ "age_days": 1, "entries": 3, "anchor": pruned["anchor"] }));
    let file = new.home().join("restored.backup");
    let path = file.to_str().expect("paths are UTF-8");
    run(&new, &["cluster", "backup", "--to", path]);
    run(&new, &["backup", "verify", path]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_database_that_lacks_pruned_entries_names_the_gap_and_continues() {
    let Some(clock) = ProcessClock::new("a gap in the audit on a real node") else { return };
    let folder = RunFolder::new();
    let database = Some(format!("sqlite:{}", folder.path().join("identity.db").display()));
    let options = Options { nodes: 1, database, env: clock.variables(), ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let project = Project::create(cluster.client(0)).await;
    let resources = async |action: &str| {
        let what = format!("a record {action}");
        until(&what, PRUNED_WITHIN, async || {
            let found = project.client.get(&format!("/api/v1/audit?action={action}")).send().await;
            let items = found.json()["items"].as_array().cloned().filter(|items| !items.is_empty())?;
            Some(
                items
                    .iter()
                    .map(|item| item["resource"].as_str().expect("text").to_owned())
                    .collect::<Vec<_>>(),
            )
        })
        .await
    };
    // All entries are copied before they expire, so one pruning removes them all.
    resources("project.create").await;
    clock.set(&format!("+{ROUND_DAYS}d"));
    resources("audit.prune").await;
    cluster.kill(0);
    for file in fs::read_dir(folder.path()).expect("a folder") {
        fs::remove_file(file.expect("a file").path()).expect("the folder is writable");
    }
    cluster.restart(0).await;
    project.create_config("later", &json!(1)).await;
    assert_eq!(resources("config.put").await, [format!("{}/default/later", project.name)]);
    let retention = project.client.get("/api/v1/cluster/audit-retention").send().await.is(200).json();
    assert_eq!(resources("audit.gap").await, [format!("1-{}", retention["anchor"]["revision"])]);
    let metrics = Metrics::parse(project.client.get("/metrics").send().await.is(200).text());
    assert!(metrics.sum("guardian_audit_gaps_total", &[]) > 0.0);
    assert!(cluster.node(0).log_text().contains("the audit has a gap"));
}
