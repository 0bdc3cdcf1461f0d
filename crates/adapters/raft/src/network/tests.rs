//! Tests of authorisation, of the outcomes of forwarded proposals, and of Raft between real nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::metrics::Wait;
use tokio::time::Instant;

use super::barrier_serve::confirms;
use super::fixture::{Ca, DISTANT_NODE, Node, name, pair, soon, write};
use super::{ANY_NODE, ForwardError, PeerError, PeerTls, Peers, Tcp, TlsError};
use crate::type_config::{PeerInfo, TypeConfig};

fn wait(node: &Node) -> Wait<TypeConfig> {
    node.raft.wait(Some(Duration::from_secs(30)))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_is_admitted() {
    let (_ca, _node, peers) = pair().await;
    let status = peers.status(1, soon()).await.expect("a response");
    assert_eq!((status.node_id, status.revision), (1, 5));
    let hello = peers.hello(1, 1, soon()).await.expect("a response");
    assert_eq!(hello.command_max, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_with_an_outdated_release_is_named_even_beside_a_silent_one() {
    use crate::node::upgrade::ask_versions;
    let (ca, node, peers) = pair().await;
    let outdated = Node::start(&ca, super::fixture::OUTDATED_NODE).await;
    let [current, outdated] = [&node, &outdated].map(|node| (node.id, node.info().into()));
    // Its certificate has another name, so no request reaches it.
    let silent = (9, crate::type_config::PeerInfo { name: "member-9".to_owned(), ..node.info() }.into());
    // A busy machine makes a member look silent.
    let first_answer = async |members: &[_]| {
        let deadline = soon();
        loop {
            match ask_versions(&peers, members).await.transpose() {
                Some(answer) => break answer,
                None => assert!(Instant::now() < deadline, "no member responds"),
            }
        }
    };

    let versions = first_answer(std::slice::from_ref(&current)).await.expect("a current release");
    assert_eq!(versions, [domain::FORMAT_VERSION_MAX]);
    assert_eq!(ask_versions(&peers, &[current.clone(), silent.clone()]).await.expect("no refusal"), None);
    let refusal = first_answer(&[current, silent, outdated]).await.expect_err("it is outdated").to_string();
    assert!(refusal.starts_with("member member-29 runs a release before"), "{refusal}");
}

#[tokio::test(flavor = "multi_thread")]
async fn silent_connections_do_not_delay_a_member() {
    // A node that waits for the silent connections is late every time, and a pause of the machine only once.
    for _ in 0..3 {
        let (_ca, node, peers) = pair().await;
        let address = node.info().peer_addr;
        let mut silent = Vec::new();
        for _ in 0..3 * super::HANDSHAKES_MAX {
            silent.push(tokio::net::TcpStream::connect(&address).await.expect("a connection"));
        }
        if let Ok(status) = peers.status(1, Instant::now() + Duration::from_secs(2)).await {
            assert_eq!(status.node_id, 1);
            return;
        }
    }
    panic!("no response in time");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_node_without_a_process_refuses_connections() {
    let (_ca, node, peers) = pair().await;
    let limit = Duration::from_secs(5);
    assert!(!peers.refuses_connections(1, limit).await);
    assert!(!peers.refuses_connections(9, limit).await, "an unknown node");
    peers.status(1, soon()).await.expect("the node serves");
    assert_eq!(node.failed_handshakes.count(), 0, "the probe causes a failed handshake at a running node");
    node.shutdown.cancel();
    let deadline = soon();
    while !peers.refuses_connections(1, limit).await {
        assert!(Instant::now() < deadline, "the closed port was not detected");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    // If a host does not respond, it is unknown whether the process is running.
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let peer_addr = silent.local_addr().expect("an address").to_string();
    peers.learn(3, &PeerInfo { peer_addr, ..node.info() });
    assert!(!peers.refuses_connections(3, Duration::from_millis(50)).await);
    // Simulates a deleted container, whose name does not resolve. A name that is too long for DNS fails in the same
    // way, without sending a query.
    let peer_addr = format!("{}:1", "x".repeat(64));
    peers.learn(4, &PeerInfo { peer_addr, ..node.info() });
    assert!(peers.refuses_connections(4, limit).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn another_ca_is_refused() {
    let (_ca, node, _peers) = pair().await;
    let stranger = Peers::new(Arc::new(Tcp), Ca::new().tls(2));
    stranger.learn(1, &node.info());
    let refused = stranger.status(1, soon()).await;
    assert!(matches!(refused, Err(PeerError::Unreachable { .. })), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_certificate_of_another_ca_is_refused() {
    let (ca, node, _peers) = pair().await;
    let tls = ca.tls_with(2, &Ca::new().issue(&name(2))).expect("credentials");
    let stranger = Peers::new(Arc::new(Tcp), tls);
    stranger.learn(1, &node.info());
    let refused = stranger.status(1, soon()).await;
    assert!(matches!(refused, Err(PeerError::Unreachable { .. })), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_certificate_of_another_node_is_refused_by_the_server() {
    let (ca, node, _peers) = pair().await;
    let liar = Peers::new(Arc::new(Tcp), ca.tls(2).claiming(3));
    liar.learn(1, &node.info());
    match liar.status(1, soon()).await {
        Err(PeerError::Refused { cause, .. }) => {
            assert_eq!(cause.code(), tonic::Code::PermissionDenied);
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_is_another_member_is_refused_by_the_client() {
    let (_ca, node, peers) = pair().await;
    peers.learn(4, &PeerInfo { name: name(4), ..node.info() });
    let refused = peers.status(4, soon()).await;
    assert!(matches!(refused, Err(PeerError::Unreachable { .. })), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_is_found_by_name_and_its_former_node_id_is_refused() {
    let (_ca, node, peers) = pair().await;
    let status = peers.status_at(ANY_NODE, &node.info(), soon()).await.expect("a response");
    assert_eq!(status.node_id, 1);
    peers.learn(9, &node.info());
    let refused = peers.status(9, soon()).await;
    assert!(matches!(refused, Err(PeerError::Refused { .. })), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn certificates_with_the_node_id_and_for_every_member_are_accepted() {
    let (ca, node, _peers) = pair().await;
    for names in ["node-2", "*"] {
        let peers = Peers::new(Arc::new(Tcp), ca.tls_with(2, &ca.issue(names)).expect("credentials"));
        peers.learn(1, &node.info());
        assert!(peers.status(1, soon()).await.is_ok(), "{names} as the client");
    }
    for names in ["node-1", "*"] {
        let tls = ca.tls_with(1, &ca.issue(names)).expect("credentials");
        let peers = Peers::new(Arc::new(Tcp), ca.tls(2));
        let node = Node::start_with(tls, 1).await;
        peers.learn(1, &node.info());
        assert!(peers.status(1, soon()).await.is_ok(), "{names} as the server");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_is_named_like_a_node_id_is_not_that_node() {
    let (ca, node, _peers) = pair().await;
    let liar = Peers::new(Arc::new(Tcp), ca.tls_with(3, &ca.issue("node-3")).expect("credentials"));
    liar.learn(1, &node.info());
    let refused = liar.status(1, soon()).await;
    assert!(matches!(refused, Err(PeerError::Refused { .. })), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn new_credentials_are_used_for_new_connections() {
    let first = Ca::new();
    let second = Ca::new();
    let both = first.pem.clone() + &second.pem;
    let server = first.tls(1);
    let client = first.tls(2);
    let node = Node::start_with(server.clone(), 1).await;
    let replace = |tls: &PeerTls, trusted: &str, ca: &Ca| {
        let (certificate, key) = ca.issue(&name(tls.node_id()));
        tls.replace(trusted.as_bytes(), certificate.as_bytes(), key.as_bytes()).expect("credentials");
    };
    // Each new `Peers` opens a new connection, so every stage of the rotation is tested.
    let connects = async || {
        let peers = Peers::new(Arc::new(Tcp), client.clone());
        peers.learn(1, &node.info());
        peers.status(1, soon()).await.is_ok()
    };
    assert!(connects().await);
    for (server_ca, client_ca) in [(&first, &first), (&second, &first), (&second, &second)] {
        replace(&server, &both, server_ca);
        replace(&client, &both, client_ca);
        assert!(connects().await, "both authorities are trusted");
    }
    replace(&server, &second.pem, &second);
    assert!(connects().await);
    replace(&client, &both, &first);
    assert!(!connects().await, "the first authority is no longer trusted");
    let certificate = first.issue(&name(2)).0;
    let key = second.issue(&name(2)).1;
    client.replace(both.as_bytes(), certificate.as_bytes(), key.as_bytes()).expect_err("another key");
}

#[test]
fn credentials_of_another_node_are_not_accepted_at_start() {
    let ca = Ca::new();
    let wrong = ca.tls_with(3, &ca.issue(&name(2)));
    assert!(matches!(wrong, Err(TlsError::WrongName(_))));
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_forwards_each_get_their_own_response() {
    let (_ca, _node, peers) = pair().await;
    let calls = (0..100).map(|n| {
        let payload = Bytes::from(format!("proposal {n}"));
        let peers = peers.clone();
        async move {
            let answer = peers.forward(1, payload.clone(), tokio::time::sleep_until(soon()), async {}).await;
            assert_eq!(answer.expect("a response"), payload);
        }
    });
    join_all(calls).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_outcomes_of_a_forward_are_distinguished() {
    let (_ca, node, peers) = pair().await;
    let forward =
        |payload: &'static str| peers.forward(1, payload.into(), tokio::time::sleep_until(soon()), async {});
    let arrived = async || {
        tokio::time::timeout_at(soon(), node.unanswered.notified()).await.expect("the proposal arrives");
    };
    let outcome = forward("follower").await;
    assert!(matches!(outcome, Err(ForwardError::NotSent { .. })), "{outcome:?}");
    let outcome = forward("bad").await;
    assert!(matches!(outcome, Err(ForwardError::Refused { .. })), "{outcome:?}");
    let outcome = forward("lost").await;
    assert!(matches!(outcome, Err(ForwardError::Unknown { .. })), "{outcome:?}");
    let outcome = peers.forward(1, "never".into(), arrived(), async {}).await;
    assert!(matches!(outcome, Err(ForwardError::Unknown { .. })), "{outcome:?}");

    let waiting = forward("never");
    let stop = async {
        arrived().await;
        node.shutdown.cancel();
    };
    let (outcome, ()) = tokio::join!(waiting, stop);
    assert!(matches!(outcome, Err(ForwardError::Unknown { .. })), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_forward_to_an_unreachable_peer_was_not_sent() {
    let ca = Ca::new();
    let free = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let info =
        PeerInfo { peer_addr: free.local_addr().expect("an address").to_string(), ..PeerInfo::default() };
    drop(free);
    let peers = Peers::new(Arc::new(Tcp), ca.tls(2));
    let outcome = peers.forward(1, "x".into(), tokio::time::sleep_until(soon()), async {}).await;
    assert!(matches!(outcome, Err(ForwardError::NotSent { .. })), "{outcome:?}");
    peers.learn(1, &info);
    let outcome = peers.forward(1, "x".into(), tokio::time::sleep_until(soon()), async {}).await;
    assert!(matches!(outcome, Err(ForwardError::NotSent { .. })), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restarted_peer_is_reached_again() {
    let (ca, mut node, peers) = pair().await;
    for round in 0..3 {
        let deadline = soon();
        let mut outcome = peers.forward(1, "x".into(), tokio::time::sleep_until(deadline), async {}).await;
        while outcome.is_err() && Instant::now() < deadline {
            tokio::time::sleep(Duration::from_millis(20)).await;
            outcome = peers.forward(1, "x".into(), tokio::time::sleep_until(deadline), async {}).await;
        }
        assert!(outcome.is_ok(), "round {round}: {outcome:?}");
        assert!(peers.status(1, deadline).await.is_ok());
        node.restart_listener(&ca).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_elects_replicates_transfers_and_sends_snapshots() {
    let ca = Ca::new();
    let mut nodes = join_all([1, 2, 3, 4].map(|id| Node::start(&ca, id))).await;
    let members: BTreeMap<_, _> = nodes[..3].iter().map(|n| (n.id, Arc::new(n.info()))).collect();
    // Otherwise a pause of the machine could move the leadership.
    for node in &nodes[1..] {
        node.raft.runtime_config().elect(false);
    }
    nodes[0].raft.initialize(members).await.expect("initialized");
    wait(&nodes[0]).current_leader(1, "the first node leads").await.expect("a leader");

    for n in 0..10 {
        write(&nodes[0], format!("{n}")).await;
    }
    nodes[1].peers.learn(1, &nodes[0].info());
    nodes[1].peers.learn(3, &nodes[2].info());
    let vote = nodes[0].raft.with_raft_state(|state| *state.vote_ref()).await.expect("it runs");
    let mut later = vote;
    later.leader_id.term += 1;
    assert!(confirms(&nodes[0].raft, 2, vote).await);
    assert!(!confirms(&nodes[0].raft, 2, later).await, "the sender has voted again");
    assert!(!confirms(&nodes[0].raft, 4, vote).await, "the sender is no voter");
    assert!(!confirms(&nodes[2].raft, 2, vote).await, "the receiver does not lead");
    // The followers have only the time of a heartbeat to confirm the leader.
    let deadline = soon();
    let barrier = loop {
        match nodes[1].peers.read_barrier(1, vote, deadline).await {
            Ok(barrier) => break barrier,
            Err(error) => assert!(Instant::now() < deadline, "{error:?}"),
        }
    };
    wait(&nodes[1]).applied_index_at_least(Some(barrier.index), "caught up").await.expect("applied");
    assert_eq!(nodes[1].machine.count(), 10);
    let elsewhere = nodes[1].peers.read_barrier(3, vote, soon()).await;
    assert!(matches!(elsewhere, Err(PeerError::NotLeader { .. })), "{elsewhere:?}");

    // A node that joins after the log was purged receives a snapshot.
    nodes[0].raft.trigger().snapshot().await.expect("triggered");
    wait(&nodes[0]).snapshot(barrier, "built").await.expect("a snapshot");
    nodes[0].raft.trigger().purge_log(u64::MAX).await.expect("triggered");
    let joined = nodes[0].raft.add_learner(4, nodes[3].info().into(), true).await;
    let index = joined.expect("joined").log_id.index;
    wait(&nodes[3]).applied_index_at_least(Some(index), "caught up").await.expect("applied");
    assert_eq!(nodes[3].machine.count(), 10);
    assert!(nodes[3].raft.metrics().borrow_watched().snapshot.is_some());

    wait(&nodes[1])
        .applied_index_at_least(Some(nodes[0].machine.applied_index()), "caught up")
        .await
        .expect("applied");
    // A follower is reachable again after its connections broke.
    nodes[2].restart_listener(&ca).await;
    write(&nodes[0], "one more".into()).await;
    let applied = nodes[0].machine.applied_index();
    wait(&nodes[2]).applied_index_at_least(Some(applied), "caught up").await.expect("applied");
    assert_eq!(nodes[2].machine.count(), 11);

    nodes[0].raft.runtime_config().elect(false);
    nodes[1].raft.runtime_config().elect(true);
    nodes[0].raft.trigger().transfer_leader(2).await.expect("triggered");
    wait(&nodes[2]).current_leader(2, "leadership moved").await.expect("a new leader");
    let voters: BTreeSet<_> = nodes[1].raft.voter_ids().collect();
    assert_eq!(voters, BTreeSet::from([1, 2, 3]));
    for node in &nodes {
        node.shutdown.cancel();
        node.raft.shutdown().await.expect("stopped");
    }
}

/// Forwards connections to `target` at about 5 MB/s each. Returns the address to connect to.
async fn slow_link(target: String) -> String {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    tokio::spawn(async move {
        while let Ok((source, _)) = listener.accept().await {
            let target = tokio::net::TcpStream::connect(&target).await.expect("a connection");
            source.set_nodelay(true).and(target.set_nodelay(true)).expect("a socket option");
            let (mut requests, mut to_source) = source.into_split();
            let (mut responses, mut to_target) = target.into_split();
            tokio::spawn(async move { tokio::io::copy(&mut responses, &mut to_source).await });
            tokio::spawn(async move {
                let mut buffer = vec![0; 100_000];
                while let Ok(bytes @ 1..) = requests.read(&mut buffer).await
                    && to_target.write_all(&buffer[..bytes]).await.is_ok()
                {
                    tokio::time::sleep(Duration::from_micros(bytes as u64 / 5)).await;
                }
            });
        }
    });
    address
}

#[tokio::test(flavor = "multi_thread")]
async fn an_entry_that_takes_longer_than_a_heartbeat_is_replicated() {
    let ca = Ca::new();
    let leader = Node::start(&ca, 1).await;
    let follower = Node::start(&ca, 2).await;
    leader.raft.initialize(BTreeMap::from([(1, Arc::new(leader.info()))])).await.expect("a new cluster");
    write(&leader, "small".to_owned()).await;
    let behind_link = PeerInfo { peer_addr: slow_link(follower.info().peer_addr).await, ..follower.info() };
    leader.raft.add_learner(2, behind_link.into(), true).await.expect("a learner");
    let written = leader.raft.client_write(Bytes::from(vec![b'x'; 4_000_000]).into()).await;
    let last = Some(written.expect("committed by the only voter").log_id.index);
    let is_acknowledged = |metrics: &openraft::RaftMetrics<TypeConfig>| {
        let matched = metrics.replication.as_ref().and_then(|followers| *followers.get(&2)?);
        matched.map(|id| id.index) >= last
    };
    leader
        .raft
        .wait(Some(Duration::from_secs(30)))
        .metrics(is_acknowledged, "the large entry")
        .await
        .expect("acknowledged");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_whose_round_trip_is_longer_than_a_heartbeat_gets_entries() {
    let ca = Ca::new();
    let leader = Node::start(&ca, 1).await;
    let distant = Node::start(&ca, DISTANT_NODE).await;
    leader.raft.initialize(BTreeMap::from([(1, Arc::new(leader.info()))])).await.expect("a new cluster");
    write(&leader, "first".to_owned()).await;
    leader.raft.add_learner(DISTANT_NODE, distant.info().into(), false).await.expect("a learner");
    let applied = Some(leader.machine.applied_index());
    wait(&distant).applied_index_at_least(applied, "caught up").await.expect("applied");
    assert_eq!(distant.machine.count(), 1);
}
