//! Proposes commands in batches. Commands that arrive during a batch go into the next one. Among near voters, that one
//! begins when the first has ended. Among distant voters the batches overlap, so that no command waits for a round trip.
//!
//! A whole batch needs no more messages, flushes and thread switches than a single command. Without load, a command is
//! proposed immediately.
//!
//! This is the leader's part of the argument in `propose.rs`. Once a command is queued, only openraft's refusal to
//! append it proves that no log has it. Every other failure is [`LocalError::Unknown`].
//!
//! Read next: `log_store/mod.rs` flushes the entry, and `state_machine/mod.rs` sends its outcome.

use super::gathering::Gathering;
use crate::network::Peers;
use crate::state_machine::StateMachine;
use crate::type_config::{Payload, TypeConfig};
use bytes::Bytes;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use openraft::Raft;
use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::ClientWriteError;
use openraft::raft::WriteOption;
use parking_lot::{Mutex, MutexGuard};
use std::mem;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout, timeout_at};

/// Maximum time for which a batch delays the next batch. A batch can take longer than this if latency to the majority
/// is high, or if there is no majority.
const DELAY_MAX: Duration = Duration::from_millis(10);
/// Replaces [`DELAY_MAX`] if the round trip to a majority is longer than this.
const DISTANT_DELAY_MAX: Duration = Duration::from_millis(1);

/// The reason why a local proposal has no outcome.
#[derive(Debug)]
pub(super) enum LocalError {
    /// The command is not in any log; safe to retry.
    NotProposed(String),
    /// The command may be in a log.
    Unknown(String),
    /// The command is not in any log, because a member is low on disk space. The text names the member.
    DiskFull(String),
}

/// The encoded outcome of a local proposal.
type LocalOutcome = Result<Bytes, LocalError>;

/// A command that waits for its outcome.
struct PendingProposal {
    payload: Payload,
    reply: oneshot::Sender<LocalOutcome>,
}

/// Proposes a batch and replies to all of its callers.
type ProposeBatch = dyn Fn(Vec<PendingProposal>) -> BoxFuture<'static, ()> + Send + Sync;

/// The round trip to a majority, if it is known.
type RoundTrip = dyn Fn() -> Option<Duration> + Send + Sync;

/// The proposal queue of this node. The queue is bounded, because each local or forwarded proposal must first acquire
/// one of a limited number of slots.
pub(super) struct ProposalBatches {
    propose: Box<ProposeBatch>,
    round_trip: Box<RoundTrip>,
    queue: Mutex<Queue>,
    /// Signals that the queue has the awaited length.
    gathered: Notify,
    /// The runtime of the node, which a proposer may not be on.
    runtime: Handle,
}

#[derive(Default)]
struct Queue {
    /// Whether a task is draining the queue.
    is_served: bool,
    /// The length at which the wait for more commands ends.
    awaited: usize,
    waiting: Vec<PendingProposal>,
}

impl ProposalBatches {
    /// Batches for the log of this node.
    pub(super) fn new(raft: Raft<TypeConfig, StateMachine>, peers: Peers) -> Arc<Self> {
        let metrics = raft.server_metrics();
        let round_trip = move || {
            let membership = metrics.borrow_watched().membership_config.clone();
            peers.round_trip_to_majority(membership.voter_ids())
        };
        Self::with(move |batch| Box::pin(propose_batch(raft.clone(), batch)), round_trip)
    }

    fn with(
        propose: impl Fn(Vec<PendingProposal>) -> BoxFuture<'static, ()> + Send + Sync + 'static,
        round_trip: impl Fn() -> Option<Duration> + Send + Sync + 'static,
    ) -> Arc<Self> {
        Arc::new(Self {
            propose: Box::new(propose),
            round_trip: Box::new(round_trip),
            queue: Mutex::default(),
            gathered: Notify::new(),
            runtime: Handle::current(),
        })
    }

    /// Proposes a command on this node, which must be the leader, and waits for its encoded outcome until `deadline`.
    pub(super) async fn propose(self: &Arc<Self>, payload: Payload, deadline: Instant) -> LocalOutcome {
        let (reply, outcome) = oneshot::channel();
        // `next_batch` clears the flag under the same lock, so no command is left in the queue without a task.
        let is_served = {
            let mut queue = self.queue();
            queue.waiting.push(PendingProposal { payload, reply });
            if queue.waiting.len() == queue.awaited {
                self.gathered.notify_waiters();
            }
            mem::replace(&mut queue.is_served, true)
        };
        if !is_served {
            self.runtime.spawn(self.clone().serve());
        }

        // A timeout does not withdraw the command. It stays in the queue or in the log, and may still be committed.
        match timeout_at(deadline, outcome).await {
            Ok(Ok(outcome)) => outcome,
            Ok(Err(_)) => Err(LocalError::Unknown("the node is stopping".to_owned())),
            Err(_) => Err(LocalError::Unknown("no majority responded in time".to_owned())),
        }
    }

    /// Proposes the queued commands in batches until the queue is empty.
    async fn serve(self: Arc<Self>) {
        while let Some(batch) = self.next_batch() {
            let began = Instant::now();
            let served = batch.len();
            let mut proposing = (self.propose)(batch);
            let is_distant = (self.round_trip)().is_some_and(|round_trip| round_trip > DISTANT_DELAY_MAX);
            let delay = if is_distant { DISTANT_DELAY_MAX } else { DELAY_MAX };
            if timeout(delay, &mut proposing).await.is_err() {
                // The slow batch goes on beside the next one. Dropping it would lose the outcomes that its callers wait
                // for.
                tokio::spawn(proposing);
            } else {
                self.gather(began, served).await;
            }

            // Let requests that have already arrived join the next batch.
            tokio::task::yield_now().await;
        }
    }

    /// Under load, waits briefly for more commands; see [`Gathering`].
    async fn gather(&self, began: Instant, served: usize) {
        // Created before `awaited` is set, because `notify_waiters` wakes only futures that already exist.
        let gathered = self.gathered.notified();
        let deadline = {
            let mut queue = self.queue();
            let Some(gathering) = Gathering::after(began, served, queue.waiting.len()) else { return };
            queue.awaited = gathering.requests;
            gathering.deadline
        };
        let _either_way = timeout_at(deadline, gathered).await;
    }

    /// Takes all queued commands. `None` if the queue is empty; the next proposal then starts a new task.
    fn next_batch(&self) -> Option<Vec<PendingProposal>> {
        let mut queue = self.queue();
        queue.is_served = !queue.waiting.is_empty();
        queue.is_served.then(|| mem::take(&mut queue.waiting))
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock()
    }
}

/// Hands the commands to openraft, and sends each caller its result.
async fn propose_batch(raft: Raft<TypeConfig, StateMachine>, batch: Vec<PendingProposal>) {
    let (payloads, replies): (Vec<_>, Vec<_>) =
        batch.into_iter().map(|proposal| (proposal.payload, proposal.reply)).unzip();
    let mut results = match raft.client_write_many(payloads, WriteOption::default()).await {
        // The stream must not be polled after its end.
        Ok(results) => results.fuse(),
        Err(error) => {
            for reply in replies {
                drop(reply.send(Err(LocalError::Unknown(error.to_string()))));
            }
            return;
        }
    };

    // The results come in the order of the commands.
    for reply in replies {
        let outcome = match results.next().await {
            Some(Ok(Ok(written))) => Ok(written.response.0),
            // openraft returns this error only before it appends: the node does not lead, is transferring the
            // leadership, or has not heard from a majority within its lease.
            Some(Ok(Err(ClientWriteError::ForwardToLeader(forward)))) => {
                Err(LocalError::NotProposed(format!("this node is not the leader ({:?})", forward.reason)))
            }
            // A new leader overwrote the entry in this node's log. Another node may have a copy, which can still be
            // committed.
            Some(Ok(Err(error))) => Err(LocalError::Unknown(error.to_string())),
            Some(Err(error)) => Err(LocalError::Unknown(error.to_string())),
            None => Err(LocalError::Unknown("the node is stopping".to_owned())),
        };
        // The caller may have stopped waiting.
        drop(reply.send(outcome));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::future::{join, join_all};
    use std::ops::Range;
    use tokio::sync::mpsc;
    use tokio::time::sleep;

    /// A queue with fake batches. Each batch runs for the duration `takes`, and returns each command as its own
    /// outcome. The channel receives the start time and size of each batch.
    fn batches(takes: Duration) -> (Arc<ProposalBatches>, mpsc::Receiver<(Duration, usize)>) {
        batches_at(None, takes)
    }

    fn batches_at(
        round_trip: Option<Duration>,
        takes: Duration,
    ) -> (Arc<ProposalBatches>, mpsc::Receiver<(Duration, usize)>) {
        let (started, starts) = mpsc::channel(16);
        let began = Instant::now();
        let propose = move |batch: Vec<PendingProposal>| -> BoxFuture<'static, ()> {
            started.try_send((began.elapsed(), batch.len())).expect("few batches");
            Box::pin(async move {
                sleep(takes).await;
                for proposal in batch {
                    drop(proposal.reply.send(Ok(proposal.payload.command)));
                }
            })
        };
        (ProposalBatches::with(propose, move || round_trip), starts)
    }

    /// Proposes these commands concurrently and checks that each gets its own outcome.
    async fn propose(batches: &Arc<ProposalBatches>, commands: Range<u8>) {
        let deadline = Instant::now() + Duration::from_secs(5);
        let proposals = commands.map(|n| async move {
            let command = Bytes::from(vec![n]);
            let outcome = batches.propose(Payload::from(command.clone()), deadline).await;
            assert!(matches!(&outcome, Ok(reply) if *reply == command), "{outcome:?}");
        });
        join_all(proposals).await;
    }

    #[tokio::test(start_paused = true)]
    async fn commands_that_arrive_during_a_batch_form_the_next_one() {
        let (batches, mut starts) = batches(DELAY_MAX / 2);
        let later = async {
            sleep(DELAY_MAX / 4).await;
            propose(&batches, 1..6).await;
        };
        join(propose(&batches, 0..1), later).await;
        assert_eq!(starts.recv().await.map(|(_, size)| size), Some(1));
        assert_eq!(starts.recv().await.map(|(_, size)| size), Some(5));
        propose(&batches, 6..7).await;
        assert_eq!(starts.recv().await.map(|(_, size)| size), Some(1), "after a time without proposals");
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_batch_under_load_waits_for_the_clients_of_the_previous_one() {
        let ms = Duration::from_millis;
        // The size of the first batch, the commands 1 ms after its end, and the start of the second batch.
        for (first, second, start) in [(3, 1, 6), (8, 8, 6), (8, 7, 8)] {
            let (batches, mut starts) = batches(ms(5));
            propose(&batches, 0..first).await;
            sleep(ms(1)).await;
            propose(&batches, 0..second).await;
            assert_eq!(starts.recv().await, Some((ms(0), first.into())));
            assert_eq!(starts.recv().await, Some((ms(start), second.into())));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn batches_overlap_only_among_distant_voters() {
        let ms = Duration::from_millis;
        for (round_trip, start) in [(ms(1), ms(8)), (ms(6), ms(2))] {
            let (batches, mut starts) = batches_at(Some(round_trip), ms(8));
            let later = async {
                sleep(ms(2)).await;
                propose(&batches, 1..2).await;
            };
            join(propose(&batches, 0..1), later).await;
            assert_eq!(starts.recv().await, Some((ms(0), 1)));
            assert_eq!(starts.recv().await, Some((start, 1)));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_batch_delays_the_next_one_for_a_bounded_time() {
        let takes = DELAY_MAX * 100;
        let (batches, mut starts) = batches(takes);
        let later = async {
            sleep(DELAY_MAX / 4).await;
            propose(&batches, 1..2).await;
        };
        join(propose(&batches, 0..1), later).await;
        assert_eq!(starts.recv().await, Some((Duration::ZERO, 1)));
        let (began, size) = starts.recv().await.expect("a second batch");
        assert_eq!(size, 1);
        assert!(began >= DELAY_MAX && began < takes, "{began:?}");
    }
}
