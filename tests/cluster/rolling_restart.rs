//! A rolling restart of all nodes under load: no request fails.
//!
//! The clients retry only after a refusal with 503 and after a lost connection.

use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use testkit::{Answer, Call, Project, TestClient, TestCluster, fresh_name, print, report_latency, until};

/// Number of clients, each with its own config.
const CLIENTS: usize = 4;
/// The target for the duration of a request with its retries.
const PAUSE_TARGET: Duration = Duration::from_secs(3);
const SOON: Duration = Duration::from_secs(30);
const RETRY_PAUSE: Duration = Duration::from_millis(10);

/// A client of all nodes.
struct RetryingClient {
    nodes: Vec<TestClient>,
    /// The index of the next node, before it is taken modulo the number of nodes.
    at: usize,
    /// The duration of the longest request with its retries.
    longest: Duration,
}

impl RetryingClient {
    /// Sends a request. After a 503 or a lost connection, retries it at another node.
    async fn send(&mut self, call: impl Fn(&TestClient) -> Call) -> Answer {
        let began = Instant::now();
        loop {
            let node = &self.nodes[self.at % self.nodes.len()];
            if let Ok(answer) = call(node).try_send().await
                && answer.status != 503
            {
                self.longest = self.longest.max(began.elapsed());
                return answer;
            }
            self.at += 1;
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }
}

/// Writes and reads a config through the nodes in turn; returns the duration of the longest request.
async fn work(
    project: Project,
    nodes: Vec<TestClient>,
    done: Arc<AtomicUsize>,
    stop: Arc<AtomicBool>,
) -> Duration {
    let key = fresh_name("k");
    let path = project.config(&key);
    let mut version = project.create_config(&key, &json!(0)).await.etag();
    let mut client = RetryingClient { nodes, at: 0, longest: Duration::ZERO };
    for round in 1_u64.. {
        if stop.load(Ordering::SeqCst) {
            break;
        }
        client.at += 1;
        // Without the idempotency key, the retry of a write whose response was lost would be refused.
        let name = fresh_name("retry");
        let body = json!({ "content": round });
        let put = |node: &TestClient| {
            node.put(&path).if_match(version).header("Idempotency-Key", &name).json(&body)
        };
        let written = client.send(put).await.is(200);
        version = written.etag();
        let read = client.send(|node| node.get(&path)).await.is(200);
        assert_eq!(read.json()["content"], round);
        done.fetch_add(1, Ordering::SeqCst);
    }
    client.longest
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rolling_restart_fails_no_request() {
    let cluster = TestCluster::start().await;
    let project = Project::create(cluster.client(0)).await;
    let done = Arc::new(AtomicUsize::new(0));
    let stop = Arc::new(AtomicBool::new(false));
    let start = |_| tokio::spawn(work(project.clone(), cluster.clients(), done.clone(), stop.clone()));
    let clients: Vec<_> = (0..CLIENTS).map(start).collect();
    let more = async |count: usize| {
        // The deadline is for each request, so that the throughput of the machine does not matter.
        let before = done.load(Ordering::SeqCst);
        for goal in before + 1..=before + count {
            until("the clients continue", SOON, async || {
                let failed = clients.iter().any(tokio::task::JoinHandle::is_finished);
                (done.load(Ordering::SeqCst) >= goal || failed).then_some(())
            })
            .await;
        }
    };
    more(50).await;
    let mut waiting: Vec<usize> = (0..cluster.size()).collect();
    while !waiting.is_empty() {
        // The leader first, so that the leadership is transferred more than once.
        let leader = cluster.leader().await;
        let at = waiting.remove(waiting.iter().position(|at| *at == leader).unwrap_or_default());
        cluster.term(at);
        let status = cluster.exited(at, SOON).await;
        assert!(status.success(), "a clean stop exits with 0, not {status}");
        more(50).await;
        cluster.restart(at).await;
        more(50).await;
    }
    stop.store(true, Ordering::SeqCst);
    let mut longest = Duration::ZERO;
    for client in clients {
        longest = longest.max(client.await.expect("every request succeeds"));
    }
    let count = done.load(Ordering::SeqCst);
    print(format_args!("rolling restart: {count} writes and reads"));
    report_latency("the longest request during a rolling restart", longest, PAUSE_TARGET);
}
