//! Tests of watchers whose node is killed or stopped, and of watchers that never read.

use serde_json::json;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use testkit::{EventStream, Metrics, Options, Project, TestClient, TestCluster, print};
use tokio::task::JoinSet;

/// Number of watchers of the killed node.
const WATCHERS: usize = 1000;
/// Pause between two writes, which leaves CPU time for the nodes and the watchers.
const PACE: Duration = Duration::from_millis(20);
/// Maximum time until all watchers have received the last event.
const DEADLINE: Duration = Duration::from_mins(3);

/// Writes seven configs in turn through the given nodes until stopped. Counts acknowledged writes in `acked`.
async fn write(project: Project, clients: Vec<TestClient>, acked: Arc<AtomicU64>, stop: Arc<AtomicBool>) {
    for n in 0_usize.. {
        if stop.load(Ordering::SeqCst) {
            return;
        }
        let own = project.through(clients[n % clients.len()].clone());
        let path = own.config(&format!("k{}", n % 7));
        let call = own.client.put(&path).if_any().json(&json!({ "content": n }));
        if call.try_send().await.is_ok_and(|answer| answer.status == 200) {
            acked.fetch_add(1, Ordering::SeqCst);
        }
        tokio::time::sleep(PACE).await;
    }
}

/// Opens a watch after `last` at the first node that accepts it.
async fn open(project: &Project, clients: &[TestClient], last: u64, first: usize) -> EventStream {
    for n in first.. {
        let client = &clients[n % clients.len()];
        let call = client.get(&project.watched("")).header("Last-Event-ID", &last.to_string());
        if let Ok(watching) = call.try_watch().await {
            return watching;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    unreachable!("the loop ends only by returning")
}

/// Watches from `start` until the revision `end` (once known) is received, and resumes at another node when
/// the stream ends. Returns the revisions in order, and the number of ended streams.
async fn hear(
    project: Project,
    clients: Vec<TestClient>,
    start: u64,
    end: Arc<AtomicU64>,
    ready: Arc<AtomicU64>,
) -> (Vec<u64>, usize) {
    let mut last = start;
    let mut heard = Vec::new();
    let mut moves = 0;
    let mut watching = open(&project, &clients, last, 0).await;
    ready.fetch_add(1, Ordering::SeqCst);
    loop {
        let Ok(Some(event)) = watching.try_next().await else {
            moves += 1;
            watching = open(&project, &clients, last, moves).await;
            continue;
        };
        let id = event.id.expect("every revision has one change");
        if event.event == "bookmark" {
            assert!(id >= last, "bookmarks never decrease");
        } else {
            assert_ne!(event.event, "reset", "no change was pruned");
            heard.push(id);
        }
        last = id;
        if end.load(Ordering::SeqCst) <= last {
            return (heard, moves);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watchers_of_a_lost_node_resume_without_gaps_or_duplicates() {
    let often = ("http.watch_heartbeat_ms".to_owned(), "2000".to_owned());
    let cluster = TestCluster::with(Options { settings: vec![often], ..Options::default() }).await;
    let project = Project::create(cluster.client(0)).await;
    let mut start = 0;
    for n in 0..7 {
        start = project.create_config(&format!("k{n}"), &json!(null)).await.revision();
    }
    let acked = Arc::new(AtomicU64::new(0));
    let stop = Arc::new(AtomicBool::new(false));
    let end = Arc::new(AtomicU64::new(u64::MAX));
    let ready = Arc::new(AtomicU64::new(0));
    let mut watchers = JoinSet::new();
    for _ in 0..WATCHERS {
        let end = end.clone();
        let ready = ready.clone();
        watchers.spawn(hear(project.clone(), cluster.clients(), start, end, ready));
    }
    testkit::until("everybody watches", DEADLINE, async || {
        (ready.load(Ordering::SeqCst) == WATCHERS as u64).then_some(())
    })
    .await;
    let others = vec![cluster.client(1), cluster.client(2)];
    let writer = tokio::spawn(write(project.clone(), others, acked.clone(), stop.clone()));
    let more = async |count: u64| {
        let goal = acked.load(Ordering::SeqCst) + count;
        testkit::until("writes continue", DEADLINE, async || {
            (acked.load(Ordering::SeqCst) >= goal).then_some(())
        })
        .await;
    };
    more(60).await;
    cluster.kill(0);
    more(60).await;
    cluster.restart(0).await;
    cluster.term(1);
    let status = cluster.exited(1, Duration::from_mins(1)).await;
    assert!(status.success(), "open streams do not prevent a clean stop: {status}");
    more(60).await;
    stop.store(true, Ordering::SeqCst);
    writer.await.expect("the writer succeeds");
    let own = project.through(cluster.client(2));
    let last = own.create_config("the.end", &json!(null)).await.revision();
    end.store(last, Ordering::SeqCst);
    let all = tokio::time::timeout(DEADLINE, watchers.join_all())
        .await
        .expect("every watcher receives the last event");
    let expected = history(&own, start).await;
    print(format_args!("watch: {} events for each of {WATCHERS} watchers", expected.len()));
    assert!(expected.len() > 180);
    let moved = all.iter().filter(|(_, moves)| *moves > 0).count();
    assert_eq!(moved, WATCHERS, "every watcher lost its node");
    for (heard, _) in all {
        assert!(heard == expected, "received {heard:?}, not {expected:?}");
    }
}

/// The revisions of all changes after `start`, from the histories of all configs.
async fn history(project: &Project, start: u64) -> Vec<u64> {
    let mut revisions = Vec::new();
    for key in project.all(&project.configs("")).await {
        let key = key["key"].as_str().expect("a key").to_owned();
        let items = project.all(&project.config(&format!("{key}/history"))).await;
        revisions.extend(items.iter().filter_map(|item| item["revision"].as_u64()));
    }
    revisions.sort_unstable();
    revisions.into_iter().filter(|revision| *revision > start).collect()
}

/// Number of watchers that never read; `WRITTEN_MB` megabytes are written meanwhile.
const SLOW: usize = 40;
const WRITTEN_MB: u64 = 32;
/// Maximum memory growth of a node, in bytes. Buffering the unread events for each slow watcher would need far more.
/// Normal growth stays far below this limit. It comes from the ring buffer of events, one second of writes, and the
/// state file's cache.
const GROWTH_MAX: f64 = 500e6;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watcher_that_never_reads_uses_little_memory_and_delays_no_other() {
    // By default, a node closes a connection that is not read for a minute. A slow run of this test takes longer.
    let settings = vec![("http.write_timeout_ms".to_owned(), "600000".to_owned())];
    let cluster = TestCluster::with(Options { nodes: 1, settings, ..Options::default() }).await;
    let project = Project::create(cluster.client(0)).await;
    let start = project.create_config("a", &json!(null)).await.revision();
    let path = project.watched(&format!("?after_revision={start}"));
    // Each watcher gets its own connection. On a shared connection, other requests would drain its socket.
    let mut slow = Vec::new();
    for _ in 0..SLOW {
        slow.push(cluster.client(0).get(&path).watch().await);
    }
    let mut fast = cluster.client(0).get(&path).watch().await;
    let memory = async || {
        let text = project.client.get("/metrics").send().await.is(200);
        Metrics::parse(text.text()).sum("process_resident_memory_bytes", &[])
    };
    let before = memory().await;
    let text = "x".repeat(512 * 1024);
    let mut revisions = Vec::new();
    for n in 0..WRITTEN_MB * 2 {
        revisions.push(project.write("a", &json!([n, text])).await.revision());
        let heard = tokio::time::timeout(Duration::from_secs(10), fast.change()).await;
        assert_eq!(heard.expect("the fast watcher is not delayed").id, revisions.last().copied());
    }
    let growth = memory().await - before;
    print(format_args!("watch: {:.0} MB growth, {SLOW} slow watchers, {WRITTEN_MB} MB sent", growth / 1e6));
    assert!(growth < GROWTH_MAX, "memory grew by {growth} bytes");
    let late = &mut slow[SLOW / 2];
    for revision in revisions {
        assert_eq!(
            late.change().await.id,
            Some(revision),
            "a slow watcher that reads again receives all events"
        );
    }
}
