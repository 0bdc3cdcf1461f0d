//! Tests of pipelined appends, against a real follower behind a link that can hold its replies back.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, StreamExt as _};
use openraft::network::{RPCOption, RaftNetworkV2 as _};
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use openraft::{EntryPayload, RaftNetworkFactory as _};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::append_window::{WINDOW_BYTES, WINDOW_REQUESTS};
use super::fixture::{Ca, Node};
use super::{PeerHandler as _, PeerNetwork, Peers, Tcp};
use crate::codec::proto;
use crate::type_config::{LogEntry, LogId, PeerInfo, TypeConfig, Vote};

type Append = AppendEntriesRequest<TypeConfig>;

const LEADER: u64 = 2;

fn id(index: u64) -> LogId {
    proto::LogId { term: 1, node_id: LEADER, index }.into()
}

/// The append of one entry.
fn entry(index: u64) -> Append {
    let entries = vec![LogEntry { log_id: id(index), payload: EntryPayload::Blank }];
    let prev_log_id = index.checked_sub(1).map(id);
    Append { vote: Vote::new_committed(1, LEADER), prev_log_id, entries, leader_commit: None }
}

/// A commit notice as openraft makes it: it follows the last entry that was sent.
fn notice(last_sent: u64, committed: u64) -> Append {
    Append { entries: Vec::new(), leader_commit: Some(id(committed)), ..entry(last_sent + 1) }
}

/// Forwards connections to `target`, but their replies only while `replies_pass`. Returns the address to connect to.
async fn link(target: String, replies_pass: watch::Receiver<bool>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    tokio::spawn(async move {
        while let Ok((source, _)) = listener.accept().await {
            let target = TcpStream::connect(&target).await.expect("a connection");
            let (mut requests, mut to_source) = source.into_split();
            let (mut replies, mut to_target) = target.into_split();
            let mut replies_pass = replies_pass.clone();
            tokio::spawn(async move { tokio::io::copy(&mut requests, &mut to_target).await });
            tokio::spawn(async move {
                let mut buffer = vec![0; 10_000];
                while let Ok(bytes @ 1..) = replies.read(&mut buffer).await
                    && replies_pass.wait_for(|passes| *passes).await.is_ok()
                    && to_source.write_all(&buffer[..bytes]).await.is_ok()
                {}
            });
        }
    });
    address
}

/// A follower that has acknowledged entry 0, and the leader's connection to it.
struct Pair {
    follower: Node,
    network: PeerNetwork,
    replies_pass: watch::Sender<bool>,
}

impl Pair {
    async fn new() -> Self {
        let ca = Ca::new();
        let follower = Node::start(&ca, 1).await;
        let (replies_pass, passes) = watch::channel(true);
        let info = PeerInfo { peer_addr: link(follower.info().peer_addr, passes).await, ..follower.info() };
        // The lease lengthens the time limit of an append, so that a slow machine does not reach it.
        let observer = Arc::new(crate::observe::NoRaftObserver);
        let lease = Duration::from_mins(1);
        let mut peers = Peers::with_observer(Arc::new(Tcp), ca.tls(LEADER), Arc::default(), observer, lease);
        let mut pair = Self { follower, network: peers.new_client(1, &info.into()).await, replies_pass };
        assert_eq!(responses(&mut pair.network, vec![entry(0)]).await, [Ok(Some(id(0)))]);
        pair
    }

    /// The responses to appends. No reply passes before the follower has the entry `index`.
    async fn responses_after(&mut self, index: u64, appends: Vec<Append>) -> Vec<AppendResult<TypeConfig>> {
        self.replies_pass.send_replace(false);
        let release = async {
            has_entry(&self.follower, index).await;
            self.replies_pass.send_replace(true);
        };
        tokio::join!(responses(&mut self.network, appends), release).0
    }
}

async fn responses(
    network: &mut PeerNetwork,
    appends: impl IntoIterator<Item = Append, IntoIter: Send + 'static>,
) -> Vec<AppendResult<TypeConfig>> {
    let responses = network.stream_append(stream::iter(appends), RPCOption::new(Duration::ZERO)).await;
    responses.expect("a stream").map(|response| response.expect("a reply")).collect().await
}

async fn has_entry(follower: &Node, index: u64) {
    let wait = follower.raft.wait(Some(Duration::from_secs(30)));
    wait.log_index_at_least(Some(index), "the entry is sent").await.expect("appended");
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_an_entry_nor_a_notice_holds_up_a_later_entry() {
    let mut pair = Pair::new().await;
    let responses = pair.responses_after(2, vec![notice(0, 0), entry(1), entry(2)]).await;
    assert_eq!(responses, [0, 1, 2].map(|index| Ok(Some(id(index)))));
}

#[tokio::test(flavor = "multi_thread")]
async fn appends_beyond_the_window_wait_for_replies() {
    for (window, bytes) in [(WINDOW_REQUESTS as u64, 1), (4, WINDOW_BYTES / 4)] {
        let Pair { follower, mut network, replies_pass } = Pair::new().await;
        let taken = Arc::new(AtomicU64::new(0));
        let counter = taken.clone();
        let appends = (1..=2 * window).map(move |index| {
            counter.store(index, Ordering::Relaxed);
            let mut append = entry(index);
            let command = Bytes::from(vec![0; usize::try_from(bytes).expect("small")]);
            append.entries[0].payload = EntryPayload::Normal(command.into());
            append
        });

        replies_pass.send_replace(false);
        let release = async {
            has_entry(&follower, window).await;
            assert_eq!(taken.load(Ordering::Relaxed), window);
            replies_pass.send_replace(true);
        };
        let (responses, ()) = tokio::join!(responses(&mut network, appends), release);
        assert_eq!(responses, (1..=2 * window).map(|index| Ok(Some(id(index)))).collect::<Vec<_>>());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_notice_waits_for_the_acknowledgement_of_what_it_commits() {
    let mut pair = Pair::new().await;
    let responses = pair.responses_after(2, vec![entry(1), entry(2), notice(2, 1)]).await;
    assert_eq!(responses, [1, 2, 1].map(|index| Ok(Some(id(index)))), "the notice names entry 1");
    let wait = pair.follower.raft.wait(Some(Duration::from_secs(30)));
    wait.applied_index(Some(1), "the commit arrives").await.expect("applied");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lone_notice_gets_no_reply_but_a_heartbeat_does() {
    let mut pair = Pair::new().await;
    assert_eq!(responses(&mut pair.network, vec![entry(1), notice(1, 1)]).await, [Ok(Some(id(1)))]);
    let wait = pair.follower.raft.wait(Some(Duration::from_secs(30)));
    wait.applied_index(Some(1), "the commit arrives").await.expect("applied");

    let next = responses(&mut pair.network, vec![entry(9)]).await;
    assert!(matches!(next[..], [Err(_)]), "a reply to the notice has acknowledged another append: {next:?}");
    assert_eq!(responses(&mut pair.network, vec![notice(1, 1)]).await, [Ok(Some(id(1)))]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_notice_behind_a_conflict_is_no_proof_of_lost_entries() {
    let mut pair = Pair::new().await;
    // When the follower has entry 1, it has seen all that was sent before.
    let rejected = pair.responses_after(1, vec![entry(6), notice(6, 6), entry(1)]).await;
    assert_eq!(rejected, [Err(AppendError::Conflict { log_id: id(5), hint: None })]);
    assert_eq!(pair.follower.handler.lost_entries().last(), None);

    let next = responses(&mut pair.network, vec![entry(9)]).await;
    assert!(matches!(next[..], [Err(_)]), "the reply to entry 1 has acknowledged another append: {next:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_reply_to_a_cancelled_append_acknowledges_no_other() {
    let mut pair = Pair::new().await;
    pair.replies_pass.send_replace(false);
    tokio::select! {
        early = responses(&mut pair.network, vec![entry(1)]) => panic!("{early:?} has passed the link"),
        () = has_entry(&pair.follower, 1) => {}
    }
    pair.replies_pass.send_replace(true);
    let next = responses(&mut pair.network, vec![entry(9)]).await;
    assert_eq!(next, [Err(AppendError::Conflict { log_id: id(8), hint: None })]);
}
