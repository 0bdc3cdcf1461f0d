//! The continuous backups of a running cluster are restored into a new cluster, at a point in time. No revision or
//! version that clients remember is reused for a different change.

use serde_json::json;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, SystemTime};
use testkit::{Metrics, Options, Project, TestCluster, guardian, until};
use tokio::time::sleep;

/// The average length of a month.
const MONTH_SECONDS: u64 = 2_629_746;

/// Settings for backups in the folder `backups`. The second one is due in about half a year, and not at midnight.
pub fn backup_settings(more: &[(&str, &str)]) -> Vec<(String, String)> {
    let months = SystemTime::UNIX_EPOCH.elapsed().expect("after 1970").as_secs() / MONTH_SECONDS;
    let schedule = format!("0 0 1 {} *", (months + 6) % 12 + 1);
    let common = [("backup.dir", "backups"), ("backup.schedule", schedule.as_str())];
    common.iter().chain(more).map(|&(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// Whether the state at a revision can be restored from a folder with backups.
pub fn has_revision(folder: &Path, revision: u64) -> bool {
    let mut verify = Command::new(guardian());
    verify.args(["backup", "verify"]).arg(folder).args(["--to-revision", &revision.to_string()]);
    verify.output().expect("guardian can be run").status.success()
}

/// The complete backups in a folder.
pub(crate) fn backups(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|file| file.path());
    paths.filter(|path| path.extension().is_some_and(|ending| ending == "backup")).collect()
}

pub async fn first_backup(folder: &Path) -> PathBuf {
    until("the first backup is complete", Duration::from_mins(1), async || backups(folder).pop()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_backup_is_replaced_and_only_the_newest_is_retained() {
    let settings = backup_settings(&[("backup.keep", "1"), ("backup.increment_seconds", "0")]);
    let cluster = TestCluster::with(Options { nodes: 1, settings, ..Options::default() }).await;
    let folder = cluster.node(0).folder().join("backups");
    let first = first_backup(&folder).await;
    let project = Project::create(cluster.client(0)).await;
    project.create_config("a", &json!(1)).await;
    cluster.kill(0);
    std::fs::write(&first, [0; 4096]).expect("the file is writable");
    cluster.restart(0).await;
    until("the new backup is the only one", Duration::from_mins(1), async || {
        matches!(backups(&folder).as_slice(), [only] if *only != first).then_some(())
    })
    .await;
    let verified = Command::new(guardian()).args(["backup", "verify"]).arg(&folder).output();
    let printed = String::from_utf8(verified.expect("guardian can be run").stdout).expect("text");
    assert!(printed.contains("configs: 1"), "{printed}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backups_and_increments_become_a_new_cluster() {
    let settings = backup_settings(&[("backup.increment_seconds", "1")]);
    let old = TestCluster::with(Options { nodes: 1, settings, ..Options::default() }).await;
    let folder = old.node(0).folder().join("backups");
    first_backup(&folder).await;
    let project = Project::create(old.client(0)).await;
    let limits = json!({ "type": "object", "properties": { "max": { "type": "integer" } } });
    project.create_schema("limits", &limits).await;
    project.create_bound("kept", "limits", &json!({ "max": 1 })).await;
    project.write("kept", &json!({ "max": 2 })).await;
    let time = project.read("kept").await["updated_at"].as_str().expect("a time").to_owned();
    // Timestamps have millisecond resolution.
    sleep(Duration::from_millis(5)).await;

    // The backups will contain the next two changes, but the restore stops at `time` and omits them.
    assert_eq!(project.write("kept", &json!({ "max": 3 })).await.etag(), 3);
    let lost = project.create_config("lost", &json!(null)).await.revision();
    let page = project.client.get(&project.configs("?page_size=1")).send().await.is(200).json();
    let token = page["next_page_token"].as_str().expect("a token").to_owned();
    until("the backups contain all changes", Duration::from_mins(1), async || {
        has_revision(&folder, lost).then_some(())
    })
    .await;
    assert!(!has_revision(&folder, lost + 1_000_000));
    old.term(0);
    assert!(old.exited(0, Duration::from_mins(1)).await.success());

    let from = folder.to_str().expect("paths are UTF-8");
    let restore = ["--from", from, "--to-time", &time].map(str::to_owned).to_vec();
    let new = TestCluster::with(Options { restore, ..Options::default() }).await;
    // Use the old cluster's administrator key, at a node that copied its state from the restored node.
    let project = project.through(new.client(1).with_key(old.admin_key()));
    let client = &project.client;
    let kept = project.read("kept").await;
    assert_eq!((&kept["content"], &kept["version"]), (&json!({ "max": 2 }), &json!(2)));
    let history = project.all(&project.config("kept/history")).await;
    assert_eq!(history.len(), 2, "{history:?}");
    client.get(&project.config("lost")).send().await.refused(404, "config_not_found");

    client.get(&project.configs(&format!("?revision={lost}"))).send().await.refused(410, "history_pruned");
    let page = project.configs(&format!("?page_size=1&page_token={token}"));
    client.get(&page).send().await.refused(410, "history_pruned");
    let watch = client.get(&project.watched("")).header("Last-Event-ID", &lost.to_string());
    assert_eq!(watch.watch().await.next().await.event, "reset");
    let put = || client.put(&project.config("kept"));
    let stale = put().if_match(3).json(&json!({ "content": { "max": 4 } })).send().await;
    stale.refused(412, "version_conflict");
    let broken = put().if_match(2).json(&json!({ "content": { "max": "many" } })).send().await;
    broken.refused(422, "validation_failed");

    let written = project.write("kept", &json!({ "max": 4 })).await;
    assert!(written.etag() > 3 && written.revision() > lost, "a version or revision was reused");
    new.agreed_audit_head(written.revision()).await;
    // The other members have the whole state: the cluster works without the member on which the backup was restored.
    new.kill(0);
    let found = until("the others serve reads", Duration::from_mins(1), async || {
        let answer = client.get(&project.config("kept")).try_send().await.ok()?;
        (answer.status == 200).then(|| answer.json())
    })
    .await;
    assert_eq!(found["content"], json!({ "max": 4 }));
}

/// One node that writes an increment every second, and its backup folder.
async fn with_increments() -> (TestCluster, PathBuf) {
    let settings = backup_settings(&[("backup.increment_seconds", "1")]);
    let cluster = TestCluster::with(Options { nodes: 1, settings, ..Options::default() }).await;
    let folder = cluster.node(0).folder().join("backups");
    (cluster, folder)
}

/// Waits until a revision can be restored from the folder.
pub(crate) async fn backed_up(folder: &Path, revision: u64) {
    let restorable = async || has_revision(folder, revision).then_some(());
    until(&format!("revision {revision} is in the backups"), Duration::from_mins(1), restorable).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_with_changes_that_the_cluster_lacks_stops_new_backups() {
    let (cluster, folder) = with_increments().await;
    let first = first_backup(&folder).await;
    cluster.kill(0);
    let (id, _) = first.to_str().and_then(|path| path.rsplit_once('-')).expect("an id and a revision");
    let earlier = PathBuf::from(format!("{id}-5000.backup"));
    std::fs::rename(&first, &earlier).expect("the file exists");
    cluster.restart(0).await;
    until("the failure is counted", Duration::from_mins(1), async || {
        let metrics = Metrics::parse(cluster.client(0).get("/metrics").send().await.is(200).text());
        (metrics.sum("guardian_backup_failures_total", &[]) > 0.0).then_some(())
    })
    .await;
    assert_eq!(backups(&folder), [earlier.as_path()]);
    std::fs::remove_file(earlier).expect("the file exists");
    first_backup(&folder).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_backup_is_replaced_without_a_restart() {
    let (cluster, folder) = with_increments().await;
    let first = first_backup(&folder).await;
    let project = Project::create(cluster.client(0)).await;
    backed_up(&folder, project.create_config("a", &json!(1)).await.revision()).await;
    std::fs::remove_file(first).expect("the file exists");
    backed_up(&folder, project.write("a", &json!(2)).await.revision()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_can_be_verified_while_its_last_increment_is_replaced() {
    let (cluster, folder) = with_increments().await;
    let first = first_backup(&folder).await;
    let project = Project::create(cluster.client(0)).await;
    backed_up(&folder, project.create_config("a", &json!(1)).await.revision()).await;
    // A named pipe in place of the backup stops `verify` after it has listed the files, until the test closes it.
    let moved = first.with_extension("moved");
    let pipe = first.with_extension("pipe");
    std::fs::hard_link(&first, &moved).expect("the file exists");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("mkfifo can be run").success());
    std::fs::rename(pipe, &first).expect("the pipe exists");
    let mut verify = Command::new(guardian());
    let verify = verify.args(["backup", "verify"]).arg(&folder).stdout(Stdio::piped()).stderr(Stdio::piped());
    let verify = verify.spawn().expect("guardian can be run");
    let pipe = std::fs::File::options().write(true).open(&first).expect("verify opens the pipe");
    std::fs::rename(&moved, &first).expect("the file exists");
    let listed: Vec<PathBuf> =
        std::fs::read_dir(&folder).expect("the folder").flatten().map(|file| file.path()).collect();
    project.create_config("b", &json!(1)).await;
    let is_replaced =
        |path: &PathBuf| path.extension().is_some_and(|kind| kind == "increment") && !path.exists();
    until("the increment is replaced", Duration::from_mins(1), async || {
        listed.iter().any(is_replaced).then_some(())
    })
    .await;
    drop(pipe);
    let output = verify.wait_with_output().expect("it exits");
    assert!(String::from_utf8_lossy(&output.stdout).contains("configs: 2"), "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_member_of_a_restored_cluster_accepts_a_key_that_was_revoked_after_the_backup() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = Some(format!("sqlite:{}", folder.path().join("identity.db").display()));
    let old = TestCluster::with(Options { nodes: 1, database, ..Options::default() }).await;
    let admin = old.client(0);
    let project = Project::create(old.client(0)).await;
    let key = json!({ "name": "leaked", "permissions": ["config:document:read"] });
    let key = admin.post(&project.path("/api-keys")).json(&key).send().await.is(201).json();
    let field = |name: &str| key[name].as_str().expect("a text");
    let backup = folder.path().join("old.backup").display().to_string();
    std::fs::write(&backup, &admin.get("/api/v1/cluster/backup").send().await.is(200).body).expect("written");

    admin.delete(&project.path(&format!("/api-keys/{}", field("id")))).send().await.is(204);
    until("the audit log has the revocation", Duration::from_mins(1), async || {
        let page = admin.get("/api/v1/audit?action=api_key.revoke").send().await.is(200).json();
        page["items"].get(0).map(|_| ())
    })
    .await;
    old.kill(0);

    let setting = format!("identity.database_file={}", old.home().join("database").display());
    let restore = ["--from", &backup, "--set", &setting].map(str::to_owned).to_vec();
    let new = TestCluster::with(Options { restore, ..Options::default() }).await;
    for at in 0..3 {
        new.client(at).with_key(old.admin_key()).get(&project.configs("")).send().await.is(200);
        new.client(at).with_key(field("key")).get(&project.configs("")).send().await.is(401);
    }
}
