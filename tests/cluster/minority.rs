//! A node without a majority refuses writes and linearizable reads, and reports the age of stale reads.

use serde_json::json;
use std::time::{Duration, Instant};
use testkit::{Answer, EVENTUALLY, Options, Project, TestCluster, report_latency, until};

/// The target for the time until the node refuses a request.
const REFUSAL_TARGET: Duration = Duration::from_secs(7);

async fn start() -> TestCluster {
    // The default election timeout, because it sets how long a request waits for a leader.
    let settings = vec![("raft.election_timeout_ms".to_owned(), "300".to_owned())];
    TestCluster::with(Options { settings, ..Options::default() }).await
}

/// Takes the other nodes down with `cut`, then checks the remaining node, `lone`.
async fn check(cluster: &TestCluster, lone: usize, writes_are_refused: bool, cut: impl Fn(usize)) -> Project {
    let project = Project::create(cluster.client(lone)).await;
    let made = project.create_config("a", &json!("before")).await;
    // A linearizable read waits until this node has applied the write, so that later stale reads include it.
    project.read("a").await;
    (0..cluster.size()).filter(|at| *at != lone).for_each(cut);
    let path = project.config("a");
    let write =
        async || project.client.put(&path).if_match(1).json(&json!({ "content": "during" })).send().await;
    if writes_are_refused {
        let refused = until("writes are refused", EVENTUALLY, async || {
            let answer = write().await;
            assert!(matches!(answer.status, 503 | 504), "{}: {}", answer.status, answer.text());
            (answer.status == 503).then_some(answer)
        });
        no_leader(refused.await);
    } else {
        // The node still considers itself the leader, and may append the write to its log. A later leader could commit
        // that entry, so the outcome may be unknown.
        let answer = write().await;
        assert!(matches!(answer.code().as_str(), "no_leader" | "outcome_unknown"), "{}", answer.text());
    }
    let began = Instant::now();
    let list = project.configs("");
    let (read, listed) = tokio::join!(project.client.get(&path).send(), project.client.get(&list).send());
    report_latency("a minority refuses reads", began.elapsed(), REFUSAL_TARGET);
    no_leader(read);
    no_leader(listed);
    let age = |answer: &Answer| answer.header("guardian-stale-for-ms").and_then(|ms| ms.parse::<u64>().ok());
    let stale = project.client.get(&format!("{path}?consistency=stale")).send().await.is(200);
    assert_eq!(
        (stale.header("guardian-consistency"), &stale.json()["content"]),
        (Some("stale"), &json!("before"))
    );
    assert!(stale.revision() >= made.revision());
    let either =
        project.client.get(&format!("{path}?consistency=linearizable-or-stale")).send().await.is(200);
    assert_eq!(either.header("guardian-consistency"), Some("stale"));
    let first = age(&stale).expect("an age");
    let mut later = None;
    until("the age grows", EVENTUALLY, async || {
        let again = project.client.get(&format!("{path}?consistency=stale")).send().await.is(200);
        later = age(&again).filter(|ms| *ms > first);
        later.map(|_| ())
    })
    .await;
    project.client.get("/livez").send().await.is(200);
    until("the node reports that it is not ready", EVENTUALLY, async || {
        (project.client.get("/readyz").send().await.status == 503).then_some(())
    })
    .await;
    project.client.get("/startupz").send().await.is(200);
    let for_stale = project.client.get("/readyz?for=stale").send().await.is(200);
    assert_eq!(for_stale.json()["status"], "degraded");
    project
}

fn no_leader(answer: Answer) {
    let wait = answer.header("retry-after").map(str::to_owned);
    assert!(wait.is_some_and(|seconds| seconds.parse::<u64>().is_ok_and(|seconds| seconds > 0)));
    answer.refused(503, "no_leader");
}

/// Checks that writes work again. A refused write must not have been applied. A write with an unknown outcome may have
/// been applied.
async fn recovers(project: &Project) {
    let now = until("writes work again", Duration::from_secs(30), async || {
        let call = project.client.put(&project.config("b")).if_absent().json(&json!({ "content": 1 }));
        let answer = call.send().await;
        assert!(matches!(answer.status, 201 | 412 | 503 | 504), "{}", answer.text());
        matches!(answer.status, 201 | 412).then_some(())
    });
    now.await;
    let read = project.read("a").await;
    assert!(read["content"] == "before" || read["content"] == "during", "{read}");
}

#[tokio::test]
async fn a_follower_without_running_peers_refuses_writes() {
    let cluster = start().await;
    let lone = (cluster.leader().await + 1) % cluster.size();
    let project = check(&cluster, lone, true, |at| cluster.kill(at)).await;
    cluster.restart_together((0..cluster.size()).filter(|at| *at != lone)).await;
    recovers(&project).await;
}

#[tokio::test]
async fn a_follower_with_paused_peers_refuses_writes() {
    let cluster = start().await;
    let lone = (cluster.leader().await + 1) % cluster.size();
    let project = check(&cluster, lone, true, |at| cluster.pause(at)).await;
    (0..cluster.size()).filter(|at| *at != lone).for_each(|at| cluster.resume(at));
    recovers(&project).await;
}

#[tokio::test]
async fn a_leader_without_running_peers_acknowledges_nothing() {
    let cluster = start().await;
    let lone = cluster.leader().await;
    let project = check(&cluster, lone, false, |at| cluster.kill(at)).await;
    cluster.restart_together((0..cluster.size()).filter(|at| *at != lone)).await;
    recovers(&project).await;
}

#[tokio::test]
async fn the_only_member_of_a_cluster_is_never_stale() {
    let cluster = TestCluster::with(Options { nodes: 1, ..Options::default() }).await;
    let project = Project::create(cluster.client(0)).await;
    project.create_config("a", &json!(1)).await;
    // The age of a node that waits for a majority's response would only grow from here.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let read = project.client.get(&format!("{}?consistency=stale", project.config("a"))).send().await.is(200);
    let age_ms: u64 = read.header("guardian-stale-for-ms").expect("an age").parse().expect("a number");
    assert!(age_ms <= 500, "{age_ms} ms");
}
