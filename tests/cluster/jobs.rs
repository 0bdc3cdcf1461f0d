//! Every member shows the background jobs of all members, with their failures, and they move with the leadership.

use serde_json::Value;
use testkit::{EVENTUALLY, Metrics, Options, TestCluster, until};

/// Waits until the member `asked` reports this result of the last backup run on the member `of`. Returns the list too.
async fn backup_job(cluster: &TestCluster, asked: usize, of: usize, result: &str) -> (Value, Value) {
    until(&format!("a backup has the result {result}"), EVENTUALLY, async || {
        let list = cluster.client(asked).get("/api/v1/cluster/jobs").send().await.is(200).json();
        let is_it = |job: &&Value| job["name"] == "backup" && job["member"] == cluster.node(of).name();
        let job = list["items"].as_array()?.iter().find(is_it)?.clone();
        (job["last_run"]["result"] == result && job["state"] == "waiting").then_some((job, list))
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_member_shows_the_jobs_of_the_leader() {
    let settings = vec![("backup.dir".to_owned(), "backups".to_owned())];
    let cluster = TestCluster::with(Options { settings, ..Options::default() }).await;
    let first = cluster.leader().await;
    let others = [(first + 1) % 3, (first + 2) % 3];
    let (job, list) = backup_job(&cluster, others[0], first, "ok").await;
    assert!(job["last_run"]["message"].as_str().is_some_and(|text| text.ends_with(".backup")), "{job}");
    assert!(job["next_run_at"].as_str().is_some_and(|at| at.contains("T00:00:0")), "daily: {job}");
    let standby = |job: &&Value| job["name"] == "backup" && job["state"] == "standby";
    assert_eq!(list["items"].as_array().expect("a list").iter().filter(standby).count(), 2, "{list}");

    // A file is in the way of the next leader's folder.
    for other in others {
        let folder = cluster.node(other).folder().join("backups");
        drop(std::fs::remove_dir_all(&folder));
        std::fs::write(folder, "").expect("written");
    }
    cluster.kill(first);
    let next = cluster.leader().await;
    let asked = others[usize::from(others[0] == next)];
    let (job, list) = backup_job(&cluster, asked, next, "failed").await;
    let message = job["last_run"]["message"].as_str().expect("a message");
    assert!(message.starts_with("cannot list ") && message.contains("backups: Not a directory"), "{job}");
    assert_eq!(list["unreported"], serde_json::json!([cluster.node(first).name()]));
    let metrics = Metrics::parse(cluster.client(next).get("/metrics").send().await.is(200).text());
    assert!(metrics.sum("guardian_job_runs_total", &[r#"name="backup""#, r#"result="failed""#]) >= 1.0);
    assert!(metrics.sum("guardian_job_failing", &[r#"name="backup""#]) >= 1.0);
    assert!(metrics.sum("guardian_limit_max", &[r#"limit="requests""#]) >= 256.0);
}
