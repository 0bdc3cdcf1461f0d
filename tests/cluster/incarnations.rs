//! Several incarnations of a cluster have the same id and the same `backup.dir`. None continues, overwrites or deletes
//! the backups of another, and a restore never chooses between them by itself.

use crate::backup::{backup_settings, backups, first_backup};
use crate::lost_majority::recover;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::{EVENTUALLY, Metrics, Options, Project, TestCluster, guardian, until, workspace};

/// What `guardian backup verify` prints, as an error if it fails.
fn verify(folder: &Path, options: &[&str]) -> Result<String, String> {
    let output = Command::new(guardian()).args(["backup", "verify"]).arg(folder).args(options).output();
    let output = output.expect("guardian can be run");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    if output.status.success() { Ok(text) } else { Err(text) }
}

/// Waits until the newest state in the folder has this number of configs. Returns what `verify` prints.
async fn backed_up(folder: &Path, options: &[&str], configs: usize) -> String {
    until(&format!("the backups have {configs} configs"), EVENTUALLY, async || {
        verify(folder, options).ok().filter(|text| text.contains(&format!("configs: {configs}\n")))
    })
    .await
}

fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).expect("a folder").flatten().map(|file| file.path());
    let is_complete = |path: &PathBuf| path.extension().is_some_and(|kind| kind != "part");
    paths.filter(is_complete).filter_map(|path| Some((path.clone(), fs::read(path).ok()?))).collect()
}

/// Backs up a cluster with one config, and lets `begin` start another incarnation of the stopped node. That one gets
/// three more configs, and then has `configs`.
async fn check(begin: impl Fn(&TestCluster), configs: usize) {
    let settings = backup_settings(&[("backup.increment_seconds", "1"), ("backup.keep", "1")]);
    let cluster = TestCluster::with(Options { nodes: 1, settings, ..Options::default() }).await;
    let folder = cluster.node(0).folder().join("backups");
    first_backup(&folder).await;
    Project::create(cluster.client(0)).await.create_config("old", &json!(1)).await;
    let printed = backed_up(&folder, &[], 1).await;
    cluster.kill(0);
    let before = contents(&folder);
    let count = backups(&folder).len();

    begin(&cluster);
    cluster.restart(0).await;
    let project = Project::create(cluster.client(0)).await;
    for key in ["a", "b", "c"] {
        project.create_config(key, &json!(2)).await;
    }
    let refusal = until("the mixture is refused", EVENTUALLY, async || verify(&folder, &[]).err()).await;
    assert!(refusal.contains("2 incarnations") && refusal.contains("--incarnation"), "{refusal}");
    let listed = refusal.lines().skip(1).filter_map(|line| line.split_whitespace().next());
    let (old, new): (Vec<&str>, Vec<&str>) = listed.partition(|id| printed.contains(id));
    assert!(backed_up(&folder, &["--incarnation", new[0]], configs).await.contains(new[0]));
    assert!(verify(&folder, &["--incarnation", old[0]]).expect("valid").contains("configs: 1\n"));
    let unknown = verify(&folder, &["--incarnation", "none"]).expect_err("no such incarnation");
    assert!(unknown.contains(old[0]) && unknown.contains(new[0]), "{unknown}");

    // Once when the node began to lead, and once when it deleted old backups.
    let warnings = || cluster.node(0).log_text().matches("files of another incarnation").count();
    until("old backups are deleted", EVENTUALLY, async || (warnings() >= 2).then_some(())).await;
    let metrics = Metrics::parse(cluster.client(0).get("/metrics").send().await.is(200).text());
    assert_eq!(metrics.sum("guardian_backup_foreign_files", &[]).to_string(), count.to_string());
    let after = contents(&folder);
    assert!(before.iter().all(|(path, bytes)| after.get(path) == Some(bytes)), "an earlier file has changed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_with_the_same_id_keeps_its_backups_apart() {
    check(|cluster| fs::remove_dir_all(cluster.node(0).data_dir()).expect("removed"), 3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovered_cluster_keeps_the_backups_from_before() {
    let begin = |cluster: &TestCluster| {
        let name = backups(&cluster.node(0).folder().join("backups")).remove(0);
        let name = name.file_name().and_then(|name| name.to_str()?.rsplit_once('-')).expect("a name");
        let (done, text) = recover(cluster, 0, &["--unsafe"], name.0);
        assert!(done, "{text}");
    };
    check(begin, 4).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_later_backup_without_an_incarnation_is_from_another_cluster() {
    let settings = backup_settings(&[("backup.increment_seconds", "1")]);
    // This backup has format version 2 and two configs.
    let old = workspace().join("crates/adapters/raft/fixtures/formats/backup-2.bin");
    let restore = vec!["--from".to_owned(), old.display().to_string()];
    let options = Options { nodes: 1, settings, restore, ..Options::default() };
    let cluster = TestCluster::with(options).await;
    let folder = cluster.node(0).folder().join("backups");
    let first = first_backup(&folder).await;
    assert!(backed_up(&folder, &[], 2).await.contains("incarnation"));

    cluster.kill(0);
    let (stem, _) = first.to_str().and_then(|path| path.rsplit_once('-')).expect("a name");
    fs::copy(old, format!("{stem}-{}.backup", u64::MAX)).expect("copied");
    assert!(verify(&folder, &[]).expect_err("a mixture").contains("\n  none "));
}
