//! An instance of the Rust client whose node is cut off, hangs, or lacks the root key.

use super::{MAY_REVEAL, READER, roll_out, seal, step};
use guardian_client::{Client, InstanceClient, InstanceOptions, InstanceSnapshot, Method, Selection};
use serde_json::json;
use std::process::Child;
use std::time::Duration;
use testkit::{EVENTUALLY, Options, Project, TestCluster, free_ports, until, wait_ready};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::timeout;

/// The promised time in which an instance at a failed node learns of an abort.
const TOLD_WITHIN: Duration = Duration::from_secs(15);

struct MovingInstance {
    client: InstanceClient,
    /// The nodes that have answered its watches, in order.
    watched: watch::Receiver<Vec<String>>,
}

impl MovingInstance {
    /// Knows all nodes, and begins at this one.
    async fn start(cluster: &TestCluster, project: &Project, at: usize) -> Self {
        until("a client chooses the node", EVENTUALLY, async || {
            let (nodes, watched) = watch::channel(Vec::new());
            let urls = (0..cluster.size()).map(|at| cluster.node(at).url().to_owned());
            let builder = Client::builder().endpoints(urls).api_key(project.client.key().expect("a key"));
            let builder = builder.on_attempt(move |attempt| {
                if attempt.method == Method::GET && attempt.status == Some(200) {
                    nodes.send_modify(|nodes| nodes.push(attempt.endpoint.to_owned()));
                }
            });
            let environment = builder.build().expect("a client").environment(&project.name, "default");
            environment.watch(Selection::all().key("a")).await.expect("a watch");
            if watched.borrow()[0] != cluster.node(at).url() {
                return None;
            }
            let client = environment.instance(InstanceOptions::new("web-1"), Selection::all()).await;
            Some(Self { client: client.expect("an instance"), watched })
        })
        .await
    }

    /// Accepts snapshots until the config `a` has this value.
    async fn gets(&mut self, value: u64, limit: Duration) -> InstanceSnapshot {
        let found = timeout(limit, async {
            loop {
                let snapshot = self.client.next().await;
                snapshot.accept();
                if snapshot.get("a").expect("a number") == Some(value) {
                    return snapshot;
                }
            }
        });
        found.await.unwrap_or_else(|_| panic!("no {value} from {:?}", self.watched.borrow()))
    }
}

/// Waits until the project's node lists an instance with this text, or without it.
async fn is_listed(project: &Project, text: &str, is_wanted: bool) {
    until(text, EVENTUALLY, async || {
        let list = project.client.get(&project.path("/environments/default/instances")).send().await;
        (list.status == 200 && list.json()["items"].get(0)?.to_string().contains(text) == is_wanted)
            .then_some(())
    })
    .await;
}

/// Starts a node again, behind a task that relays its peer address. Aborting the task cuts the node off.
async fn relay(cluster: &TestCluster, at: usize) -> (JoinHandle<()>, Child) {
    let client = cluster.client(cluster.leader().await);
    let status = client.get("/api/v1/cluster").send().await.is(200).json();
    let mut members = status["members"].as_array().expect("members").iter();
    let member = members.find(|member| member["name"] == cluster.node(at).name()).expect("the member");
    cluster.kill(at);
    let listener =
        TcpListener::bind(member["peer_addr"].as_str().expect("an address")).await.expect("its port");
    let target = format!("127.0.0.1:{}", free_ports(1)[0]);
    let process = cluster.node(at).spawn_second(&[("peer.listen", &target)]).expect("a node");
    let task = tokio::spawn(async move {
        let mut connections = JoinSet::new();
        while let Ok((mut peer, _)) = listener.accept().await {
            let Ok(mut node) = TcpStream::connect(&target).await else { continue };
            connections.spawn(async move { copy_bidirectional(&mut peer, &mut node).await });
        }
    });
    wait_ready(&cluster.client(at)).await;
    (task, process)
}

/// Aborts a rollout after the node of its only instance has failed.
async fn check_abort(cluster: &TestCluster, at: usize, fail: impl AsyncFnOnce(&mut MovingInstance)) {
    let project = Project::create(cluster.client((at + 1) % 3)).await;
    project.create_config("a", &json!(1)).await;
    let mut instance = MovingInstance::start(cluster, &project, at).await;
    instance.gets(1, EVENTUALLY).await;
    is_listed(&project, "current", true).await;
    let id = roll_out(&project, json!([{ "op": "put", "key": "a", "content": 2 }])).await;
    instance.gets(2, EVENTUALLY).await;
    is_listed(&project, "changes", true).await;
    fail(&mut instance).await;
    until("a leader aborts", EVENTUALLY, async || {
        (!step(&project, id, "abort").await.is_interrupted()).then_some(())
    })
    .await;
    instance.gets(1, TOLD_WITHIN).await;
    assert!(instance.watched.borrow().iter().any(|url| url != cluster.node(at).url()), "it has moved");
    is_listed(&project, "changes", false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_abort_reaches_an_instance_whose_node_hangs_or_is_cut_off() {
    let cluster = TestCluster::start().await;
    let at = (cluster.leader().await + 1) % 3;
    check_abort(&cluster, at, async |_| cluster.pause(at)).await;
    cluster.resume(at);
    let (relay, mut process) = relay(&cluster, at).await;
    check_abort(&cluster, at, async |_| relay.abort()).await;
    process.kill().expect("it runs");
    process.wait().expect("it ends");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_without_a_leader_changes_nothing() {
    let cluster = TestCluster::start().await;
    check_abort(&cluster, 0, async |instance| {
        cluster.kill(0);
        cluster.kill(2);
        let before = instance.watched.borrow().len();
        let searched = timeout(EVENTUALLY, instance.watched.wait_for(|nodes| nodes.len() >= before + 3));
        tokio::select! {
            snapshot = instance.client.next() => panic!("it changed to {snapshot:?}"),
            searched = searched => assert!(searched.is_ok(), "it looks for a node with a leader"),
        }
        cluster.restart(2).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_missing_root_key_stops_no_other_config() {
    let settings = vec![("http.watch_heartbeat_ms".to_owned(), "200".to_owned())];
    let cluster = TestCluster::with(Options { settings, ..Options::default() }).await;
    let project = Project::create(cluster.client(0)).await;
    project.create_config("a", &json!(1)).await;
    seal(&project, "db", "").await;
    let file = |at| cluster.node(at).folder().join("secrets/root-1.key");
    let away = |at| cluster.node(at).folder().join("away");
    let lose = async |at| {
        cluster.kill(at);
        std::fs::rename(file(at), away(at)).expect("a key");
        cluster.restart(at).await;
    };
    lose(0).await;
    let first = MovingInstance::start(&cluster, &project, 0).await.gets(1, EVENTUALLY).await;
    assert_eq!(first.get("db").expect("another node has the key"), Some(json!({ "pin": 7 })));

    lose(1).await;
    lose(2).await;
    let mut instance = MovingInstance::start(&cluster, &project, 0).await;
    assert!(instance.gets(1, EVENTUALLY).await.get::<u64>("db").is_err());
    project.write("a", &json!(2)).await;
    instance.gets(2, EVENTUALLY).await;
    is_listed(&project, "the secret values of db cannot be read", true).await;
    (0..3).for_each(|at| std::fs::rename(away(at), file(at)).expect("a key"));
    assert_eq!(instance.gets(2, EVENTUALLY).await.item("db"), first.item("db"));
    is_listed(&project, "cannot be read", false).await;
}

#[tokio::test]
async fn a_candidate_with_an_unreadable_secret_aborts_and_names_the_permission() {
    let cluster = TestCluster::with(Options { nodes: 1, ..Options::default() }).await;
    let project = Project::create(cluster.client(0)).await;
    project.create_config("a", &json!(1)).await;
    let mut instance = MovingInstance::start(&cluster, &project.key_with(&READER).await, 0).await;
    instance.gets(1, EVENTUALLY).await;
    is_listed(&project, "current", true).await;
    let put = json!({ "op": "put", "key": "db", "content": { "pin": 7 }, "secrets": ["/pin"] });
    let path = project.path(&format!("/changes/{}", roll_out(&project, json!([put])).await));
    let aborted = async || {
        Some(project.client.get(&path).send().await.json()).filter(|request| request["state"] == "aborted")
    };
    let request = until("it is aborted", EVENTUALLY, aborted).await;
    assert!(request.to_string().contains(MAY_REVEAL), "{request}");
}
