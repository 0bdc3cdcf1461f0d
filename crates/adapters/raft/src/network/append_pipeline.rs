//! Sends the appends of a leader to one member without waiting for the replies, within a bounded window.
//!
//! # A reply belongs to the oldest request
//!
//! Replies carry no position, and a reply that is taken for another request would acknowledge entries that the member
//! lacks. So the pipeline owns the gRPC stream, and gives it back only when every request has its reply. An error, a
//! timeout, a cancellation, or a rejection with further requests on the way drops the stream with all its replies.
//!
//! # A commit notice names only acknowledged entries
//!
//! A commit notice is an append without entries. A member takes the conflict of such an append as proof that it has lost
//! an entry (`regression.rs`), so a notice must not follow an entry that is merely on its way. It waits until the member
//! has acknowledged what is committed, and then names that acknowledgement. Later entries overtake it, and replace it,
//! because they carry the commit too.
//!
//! The reply to a lone notice would only repeat that acknowledgement, so the member is asked to omit it. openraft then gets
//! no response either, so the notice confirms no leader. A lost notice is made up for by the next heartbeat.

use std::collections::VecDeque;
use std::time::Duration;

use futures::{Stream, StreamExt as _};
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesRequest, AppendResult};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::append_stream::AppendStream;
use super::append_window::{WINDOW_BYTES, WINDOW_REQUESTS};
use super::peer_network::PeerNetwork;
use super::regression::Acknowledged;
use super::rpc_error::{RpcError, nonsense};
use crate::codec::{AppendRange, proto};
use crate::space::Level;
use crate::type_config::{LogEntry, LogId, TypeConfig, Vote};

type Append = AppendEntriesRequest<TypeConfig>;

/// Time limit of an append without entries. openraft proposes less than one heartbeat interval, so a member with a longer
/// round trip or flush would never acknowledge anything.
const APPEND_TIMEOUT: Duration = Duration::from_secs(1);
/// The lowest supported rate at which a follower receives and flushes entries, in bytes per millisecond (1 MB/s).
const APPEND_BYTES_PER_MS_MIN: u64 = 1000;

/// An append that has no reply yet.
struct SentAppend {
    range: AppendRange,
    vote: Vote,
    leader_commit: Option<LogId>,
    bytes: u64,
    /// What the member had acknowledged when the append was sent. A conflict proves a loss only of those entries.
    before: Acknowledged,
    /// When the append was sent, if nothing was ahead of it and it has no entries. Its reply then times a round trip.
    timed_since: Option<Instant>,
}

/// Sends the appends of `input`, and returns their responses in order.
pub(super) struct AppendPipeline<'a, S> {
    network: &'a mut PeerNetwork,
    /// `None` once no further append may be sent.
    input: Option<S>,
    stream: Option<AppendStream>,
    sent: VecDeque<SentAppend>,
    /// When the oldest of `sent` became the oldest.
    waiting_since: Instant,
    /// The last entry that a reply in this pipeline has acknowledged.
    acknowledged: Option<LogId>,
    /// Whether the member has accepted an entry in this pipeline.
    has_appended: bool,
    /// A commit notice that waits for an acknowledgement.
    notice: Option<Append>,
}

impl<'a, S: Stream<Item = Append> + Unpin> AppendPipeline<'a, S> {
    pub(super) fn new(network: &'a mut PeerNetwork, input: S) -> Self {
        Self {
            network,
            input: Some(input),
            stream: None,
            sent: VecDeque::new(),
            waiting_since: Instant::now(),
            acknowledged: None,
            has_appended: false,
            notice: None,
        }
    }

    /// The next response. `None` after the last one, and after an error, a rejection or a partial acknowledgement.
    pub(super) async fn next(&mut self) -> Option<Result<AppendResult<TypeConfig>, RpcError>> {
        let response = self.next_response().await;
        if response.is_err() {
            self.abandon();
        }
        response.transpose()
    }

    async fn next_response(&mut self) -> Result<Option<AppendResult<TypeConfig>>, RpcError> {
        loop {
            if let Some(notice) = self.due_notice() {
                self.send_notice(notice).await?;
            }
            let is_waiting = !self.sent.is_empty();
            if !is_waiting && self.input.is_none() {
                return Ok(None);
            }

            let limit = self.time_limit();
            let has_room = !is_waiting || self.has_room();
            let (stream, input) = (self.stream.as_mut(), self.input.as_mut());
            tokio::select! {
                biased;
                Some(reply) = async { Some(stream?.reply().await) }, if is_waiting => {
                    return self.answered(reply?).await.map(Some);
                }
                () = sleep_until(self.waiting_since + limit), if is_waiting => {
                    return Err(self.network.append_timeout(limit));
                }
                Some(append) = async { Some(input?.next().await) }, if has_room => match append {
                    None => self.input = None,
                    Some(notice) if notice.entries.is_empty() => self.notice = Some(notice),
                    Some(append) => {
                        self.notice = None;
                        self.send(append).await?;
                    }
                },
            }
        }
    }

    /// Whether one more append may be on its way.
    fn has_room(&self) -> bool {
        // After a failure, openraft pauses before each further append until it has a response.
        self.stream.as_ref().is_some_and(|stream| stream.has_replied)
            && self.sent.len() < WINDOW_REQUESTS
            && self.bytes_sent() < WINDOW_BYTES
    }

    /// The waiting commit notice, if it can be sent now.
    fn due_notice(&mut self) -> Option<Append> {
        // With nothing on the way, the notice follows an entry that openraft knows to be acknowledged.
        if self.sent.is_empty() {
            return self.notice.take();
        }
        let has_room = self.sent.len() < WINDOW_REQUESTS;
        let acknowledged = self.acknowledged;
        let notice = self
            .notice
            .take_if(|notice| has_room && notice.leader_commit.min(notice.prev_log_id) <= acknowledged)?;
        Some(Append { prev_log_id: acknowledged, ..notice })
    }

    async fn send_notice(&mut self, notice: Append) -> Result<(), RpcError> {
        // A heartbeat or a probe follows no entry in its pipeline, and so always gets a reply.
        let repeats_acknowledgement = self.has_appended && notice.prev_log_id == self.acknowledged;
        let is_unanswered = |stream: &mut AppendStream| repeats_acknowledgement && stream.takes_unanswered();
        let Some(stream) = self.network.idle_stream.take_if(is_unanswered) else {
            return self.send(notice).await;
        };
        stream.send(proto::AppendRequest { omit_reply: true, ..notice.into() })?;
        self.network.idle_stream = Some(stream);
        Ok(())
    }

    async fn send(&mut self, append: Append) -> Result<(), RpcError> {
        let now = Instant::now();
        let is_first = self.sent.is_empty();
        if is_first {
            self.waiting_since = now;
            self.stream = self.network.idle_stream.take();
        }
        self.sent.push_back(SentAppend {
            range: AppendRange::from(&append),
            vote: append.vote,
            leader_commit: append.leader_commit,
            bytes: command_bytes(&append.entries),
            before: self.network.peers.acknowledged(self.network.target, append.vote),
            timed_since: (is_first && append.entries.is_empty()).then_some(now),
        });

        if let Some(stream) = &self.stream {
            return stream.send(append.into());
        }
        let limit = self.time_limit();
        let opened =
            timeout_at(now + limit, AppendStream::open(&mut self.network.append, append.into())).await;
        self.stream = Some(opened.map_err(|_| self.network.append_timeout(limit))??);
        Ok(())
    }

    /// The response to the oldest append.
    async fn answered(&mut self, reply: proto::AppendReply) -> Result<AppendResult<TypeConfig>, RpcError> {
        let (append, response, has_regressed) = self.record(reply)?;
        match response {
            Ok(accepted) if accepted == append.range.last => {
                self.acknowledged = self.acknowledged.max(accepted);
                self.has_appended |= accepted != append.range.previous;
            }
            // The later appends build on what the member has not accepted.
            _ => self.abandon(),
        }

        // Tells the member what it has lost: at once, and with every heartbeat in case it restarts.
        if (has_regressed || append.timed_since.is_some())
            && self.sent.is_empty()
            && let Err(error) = self.tell_loss(&append).await
        {
            tracing::debug!(member = self.network.name, %error, "member not told of its lost entries");
            self.abandon();
        }
        Ok(response)
    }

    /// Matches a reply with the oldest append. Also returns whether it reveals that the member's log went backwards.
    fn record(
        &mut self,
        reply: proto::AppendReply,
    ) -> Result<(SentAppend, AppendResult<TypeConfig>, bool), RpcError> {
        let append = self.sent.pop_front().expect("a reply is read only while an append waits for it");
        self.waiting_since = Instant::now();
        if self.sent.is_empty() {
            self.network.idle_stream = self.stream.take();
        }

        let PeerNetwork { peers, target, name, .. } = &*self.network;
        if let Some(since) = append.timed_since {
            peers.answered(*target, name, since.elapsed());
        }
        peers.heard_space(*target, name, Level::from_number(reply.space));
        let range = append.range;
        #[cfg(feature = "simulation")]
        let range = crate::planted_faults::shifted(range, self.sent.front().map(|next| next.range));
        let response = reply.into_result(range).map_err(|cause| nonsense(&cause))?;
        let has_regressed = peers.heard_append(*target, name, &append.before, &response);
        Ok((SentAppend { range, ..append }, response, has_regressed))
    }

    /// Names the last lost entry to the member, if there is one. Nothing else may be on the way.
    async fn tell_loss(&mut self, after: &SentAppend) -> Result<(), RpcError> {
        let SentAppend { vote, leader_commit, .. } = *after;
        let Some(lost) = self.network.peers.acknowledged(self.network.target, vote).lost else {
            return Ok(());
        };
        self.send(Append { vote, prev_log_id: Some(lost), entries: Vec::new(), leader_commit }).await?;

        let limit = self.time_limit();
        let stream = self.stream.as_mut().expect("an append was just sent");
        let reply = timeout_at(self.waiting_since + limit, stream.reply()).await;
        let reply = reply.map_err(|_| self.network.append_timeout(limit))??;
        self.record(reply).map(drop)
    }

    /// Ends the pipeline. If appends still wait for replies, their stream ends too.
    fn abandon(&mut self) {
        self.input = None;
        self.notice = None;
        self.stream = None;
        self.sent.clear();
    }

    /// How long the oldest append may wait. Without time for the entries, a large entry could time out at every attempt,
    /// and no later write would be committed.
    fn time_limit(&self) -> Duration {
        let transfer = Duration::from_millis(self.bytes_sent() / APPEND_BYTES_PER_MS_MIN);
        APPEND_TIMEOUT.max(self.network.peers.lease()) + transfer
    }

    fn bytes_sent(&self) -> u64 {
        self.sent.iter().map(|append| append.bytes).sum()
    }
}

fn command_bytes(entries: &[LogEntry]) -> u64 {
    let bytes = |entry: &LogEntry| match &entry.payload {
        EntryPayload::Normal(payload) => payload.command.len() as u64,
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    };
    entries.iter().map(bytes).sum()
}
