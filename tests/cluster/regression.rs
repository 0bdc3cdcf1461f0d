//! An older copy of a member's data folder is put back. The leader reports and repairs the member. If the cluster loses
//! changes because of the copy, the member that still has them says so, and keeps them.

use serde_json::json;
use std::fs;
use std::path::PathBuf;
use testkit::{EVENTUALLY, Metrics, Options, Project, TestCluster, copy_folder, until};

/// The message of the leader.
const WENT_BACKWARDS: &str = "the log of a member went backwards";
/// The number of configs that the older copy lacks.
const LOST: usize = 20;
/// With a snapshot every 10 entries, this many writes purge all earlier entries.
const PURGING: usize = 60;
/// A node with this setting has no room for a snapshot, so it cannot be repaired.
const NO_ROOM: (&str, &str) = ("GUARDIAN__STORAGE__FREE_BYTES_MIN", "1125899906842624");
const EXIT_FATAL: i32 = 70;

/// A cluster, and an older copy of the folder of a follower.
struct Scene {
    cluster: TestCluster,
    /// Goes through the leader.
    project: Project,
    leader: usize,
    copied: usize,
    other: usize,
    copy: PathBuf,
}

impl Scene {
    async fn new(snapshot_every: usize) -> Self {
        let every = ("raft.snapshot_every_entries".to_owned(), snapshot_every.to_string());
        let cluster = TestCluster::with(Options { settings: vec![every], ..Options::default() }).await;
        let project = Project::create(cluster.client(0)).await;
        let leader = cluster.leader().await;
        let copy = cluster.home().join("older-copy");
        let copied = (leader + 1) % 3;
        let other = (leader + 2) % 3;
        cluster.kill(copied);
        copy_folder(&cluster.node(copied).data_dir(), &copy).expect("copied");
        cluster.restart(copied).await;
        Self { project: project.through(cluster.client(leader)), cluster, leader, copied, other, copy }
    }

    /// Replaces the folder of the stopped follower with the copy.
    fn put_back(&self) {
        let data = self.cluster.node(self.copied).data_dir();
        fs::remove_dir_all(&data).expect("removed");
        copy_folder(&self.copy, &data).expect("copied");
    }

    async fn metric(&self, name: &str) -> f64 {
        Metrics::parse(self.project.client.get("/metrics").send().await.is(200).text()).sum(name, &[])
    }

    /// Writes `count` configs, puts the copy back, and starts the follower with `env`. With `alone`, the other follower is
    /// down during the writes. The leader must stay, because no other knows what the follower had acknowledged.
    async fn regressed(snapshot_every: usize, count: usize, alone: bool, env: &[(&str, String)]) -> Self {
        let scene = Self::new(snapshot_every).await;
        let cluster = &scene.cluster;
        if alone {
            cluster.kill(scene.other);
        }
        write(&scene.project, "lost", count).await;
        // After this read, the follower has all writes.
        scene.project.through(cluster.client(scene.copied)).read("lost0").await;

        cluster.kill(scene.copied);
        scene.put_back();
        cluster.node(scene.copied).spawn_under(&[], env).expect("started");
        until("the leader reports the member", EVENTUALLY, async || {
            cluster.node(scene.leader).log_text().contains(WENT_BACKWARDS).then_some(())
        })
        .await;
        scene
    }

    /// Makes the cluster lose `LOST` configs that only the leader still has, and commits `more` other changes. The
    /// former leader is down afterwards.
    async fn lose_changes(&self, more: usize) {
        let cluster = &self.cluster;
        cluster.kill(self.other);
        write(&self.project, "lost", LOST).await;
        cluster.kill(self.copied);
        cluster.term(self.leader);
        assert!(cluster.exited(self.leader, EVENTUALLY).await.success());
        self.put_back();
        cluster.restart_together([self.copied, self.other]).await;
        write(&self.project.through(cluster.client(self.other)), "new", more).await;
    }

    /// Checks that the former leader exits with the reason, at every start, and that its changes can be read.
    async fn check_changes_are_kept(&self) {
        let node = self.cluster.node(self.leader);
        for _ in 0..2 {
            let before = node.log_text().len();
            self.cluster.spawn(self.leader);
            assert_eq!(self.cluster.exited(self.leader, EVENTUALLY).await.code(), Some(EXIT_FATAL));
            let said = node.log_text().split_off(before);
            assert!(said.contains("has committed changes that the cluster has lost"), "{said}");
            assert!(said.contains("Keep the data folder"), "{said}");
        }
        // As in the runbook: the leader does not find the member at another port.
        let elsewhere = format!("127.0.0.1:{}", testkit::free_ports(1)[0]);
        let mut process = node.spawn_second(&[("peer.listen", elsewhere.as_str())]).expect("started");
        let export = self.project.path("/export?consistency=stale");
        let export = until("the member responds", EVENTUALLY, async || {
            self.project.client.get(&export).try_send().await.ok()
        });
        let export = export.await;
        process.kill().expect("the process can be killed");
        process.wait().expect("it exits");
        assert_eq!(export.is(200).text().matches("\"lost").count(), LOST);
    }
}

/// Writes configs. Repeats a write that fails, because an election may happen meanwhile.
async fn write(project: &Project, prefix: &str, count: usize) {
    for n in 0..count {
        let config = project.config(&format!("{prefix}{n}"));
        until("a write", EVENTUALLY, async || {
            let answer = project.client.put(&config).if_absent().json(&json!({ "content": n })).send().await;
            // 412: an earlier attempt with an unknown outcome has created it.
            matches!(answer.status, 201 | 412).then_some(())
        })
        .await;
    }
}

/// Waits until the node of the project has `count` configs in its own state. The older copy may lack even the project.
async fn has_configs(project: &Project, count: usize) {
    until("the member is repaired", EVENTUALLY, async || {
        let list = project.client.get(&project.configs("?consistency=stale&page_size=1000")).send().await;
        (list.status == 200 && list.json()["items"].as_array()?.len() == count).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_reports_and_repairs_an_older_copy() {
    let scene = Scene::regressed(100_000, LOST, false, &[]).await;
    let cluster = &scene.cluster;
    cluster.ready(scene.copied).await;
    let own = scene.project.through(cluster.client(scene.copied));
    has_configs(&own, LOST).await;
    assert!(scene.metric("guardian_raft_log_regressions_total").await >= 1.0);
    // The member counts towards the majority again.
    cluster.kill(scene.other);
    write(&own, "new", 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn until_its_repair_the_member_is_not_ready_and_elects_no_leader_without_the_changes() {
    let scene = Scene::regressed(10, PURGING, true, &[(NO_ROOM.0, NO_ROOM.1.to_owned())]).await;
    let cluster = &scene.cluster;
    let client = scene.cluster.client(scene.copied);
    until("the member is not ready", EVENTUALLY, async || {
        let answer = client.get("/readyz?for=stale").try_send().await.ok()?;
        (answer.status == 503 && answer.text().contains("went backwards")).then_some(())
    })
    .await;

    // Two members run, but only the stopped leader has the changes.
    cluster.kill(scene.leader);
    cluster.spawn(scene.other);
    let other = scene.project.through(cluster.client(scene.other));
    let read = until("the other member responds", EVENTUALLY, async || {
        other.client.get(&other.config("lost0")).try_send().await.ok()
    });
    read.await.refused(503, "no_leader");

    cluster.restart(scene.leader).await;
    cluster.kill(scene.copied);
    cluster.restart(scene.copied).await;
    let own = scene.project.through(client);
    has_configs(&own, PURGING).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_with_changes_that_the_cluster_lost_says_so() {
    let scene = Scene::new(100_000).await;
    scene.lose_changes(1).await;
    scene.check_changes_are_kept().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_snapshot_replaces_changes_that_the_cluster_lost() {
    let scene = Scene::new(10).await;
    scene.lose_changes(LOST + PURGING).await;
    scene.check_changes_are_kept().await;
}
