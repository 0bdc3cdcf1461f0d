//! Proposing commands: on this node if it is the leader, otherwise forwarded once to the leader.
//!
//! # Why a write is safe when its leader is lost
//!
//! **An acknowledged write is not lost.** It is acknowledged only after its entry was committed and applied
//! (`state_machine/mod.rs`), and an entry is committed only after a majority has flushed it (`log_store/mod.rs`). The
//! next leader needs the votes of a majority too, so one of its voters has the entry. That voter refuses a candidate
//! whose log is less up to date than its own. This assumes that disks keep what they have flushed; `identity.rs`,
//! `lost_changes.rs` and `network/regression.rs` deal with those that do not.
//!
//! **A write is not applied twice, and not reported as failed if it may still be applied.** This node sends a command
//! again only if it is certain that no log has it. Silence is no such proof.
//!
//! | The leader is lost | The command | This node |
//! |---|---|---|
//! | before the command is sent | is in no log | retries |
//! | before it is appended, and the former leader replies "not proposed" | is in no log | retries |
//! | after it was forwarded, without a reply | may be in a log | returns `OutcomeUnknown` |
//! | after it was appended | is committed or overwritten by a later leader | returns `OutcomeUnknown` |
//! | after it was committed, before the reply | is applied on every node | returns `OutcomeUnknown` |
//!
//! A follower cannot tell the last three cases apart. If a former leader does deliver the outcome in time, as it
//! usually does after a leadership transfer, the caller gets it. Retries that find no leader end in `NoLeader`.
//!
//! After `NoLeader`, `Overloaded` and `DiskFull`, nothing was proposed, and the client may repeat its request. After
//! `OutcomeUnknown` (504 `outcome_unknown`), it should repeat it with the same idempotency key.
//! [`domain::State::apply`] looks the key up in the replicated state when it applies an entry, so of two copies in the
//! log only one takes effect.
//!
//! Read next: `network/forward.rs` decides which case holds on a follower, and `proposal_batches.rs` on the leader.

pub(super) use super::proposal_batches::LocalError;
use super::timing::{FORMER_LEADER_WAIT, RETRY_PAUSE};
use super::{NodeState, RaftNode};
use crate::codec::command::{decode_command, decode_outcome, encode_command, encode_outcome, taken};
use crate::log_store::APPEND_BATCH_BYTES_MAX;
use crate::network::ForwardError;
use crate::network::MESSAGE_BYTES_MAX;
use crate::observe::child_span;
#[cfg(feature = "simulation")]
use crate::planted_faults::{Fault, is};
use crate::type_config::{NodeId, Payload};
use application::ports::{Consensus, ConsensusError, Overload};
use async_trait::async_trait;
use bytes::Bytes;
use domain::{Command, Outcome, Proposal};
use std::pin::pin;
use std::sync::atomic::Ordering;
use tokio::time::{Instant, timeout_at};
use tracing::{Instrument as _, trace_span};

/// Maximum size of an encoded command, in bytes. A log entry that does not fit into a message could never be
/// replicated, and would block all later entries. The rest of the message is for other entries and for metadata.
const PAYLOAD_BYTES_MAX: usize = MESSAGE_BYTES_MAX - APPEND_BATCH_BYTES_MAX - 1024 * 1024;

/// Proposes on this node, which must be the leader, and stamps the command with this node's clock.
pub(super) async fn propose_here(
    shared: &NodeState,
    payload: Bytes,
    deadline: Instant,
) -> Result<Bytes, LocalError> {
    let _window = shared.large.enter_window(payload.len()).await;

    // These checks cannot wait until the command is applied: by then its bytes are in the logs.
    if shared.space.refuses(&payload) {
        return Err(LocalError::DiskFull(shared.space.shortage(&shared.display_name(shared.node_id))));
    }
    if let Some(refusal) = sealing_refusal(shared, &payload) {
        return Ok(refusal);
    }

    let payload = Payload {
        command: taken(&payload, shared.clock.now()),
        trace_parent: shared.observer.trace_parent(),
    };
    shared.batches.propose(payload, deadline).await
}

/// The encoded refusal of a command that was sealed in an outdated state, and so may have a secret in plaintext. `None`
/// if the command may enter the log.
fn sealing_refusal(shared: &NodeState, payload: &[u8]) -> Option<Bytes> {
    let state = &shared.store.published().state;
    // A cluster without a seed has no secret, so the command need not be decoded.
    state.seeds().next()?;

    let mut proposal = decode_command(payload).ok()?;
    let rejection = state.require_sealed(&mut proposal).err()?;
    encode_outcome(&Outcome::Rejected { revision: state.revision(), rejection }).ok().map(Bytes::from)
}

impl RaftNode {
    /// Adds the limiters of this node to the list.
    pub fn list_limiters(&self, list: &limiter::LimiterList) {
        list.add(self.shared.large.queued.clone());
    }
}

#[async_trait]
impl Consensus for RaftNode {
    async fn propose(&self, command: Proposal<Command>) -> Result<Outcome, ConsensusError> {
        let shared = &*self.shared;
        #[cfg(feature = "simulation")]
        let command = if is(Fault::VersionInHandler) {
            crate::planted_faults::compared_here(&shared.store.published().state, command)
        } else {
            command
        };

        // The turn comes before the slot, so that waiting large commands do not use up the slots of small ones.
        let turn = shared.large.turn(&command.command).await;
        let _turn = turn.map_err(|_| ConsensusError::Overloaded(Overload::LargeCommands))?;
        let _slot =
            shared.proposals.try_acquire().map_err(|_| ConsensusError::Overloaded(Overload::Proposals))?;

        let payload =
            Bytes::from(encode_command(&command).map_err(|error| ConsensusError::Failed(error.into()))?);
        if payload.len() > PAYLOAD_BYTES_MAX {
            let message =
                format!("the command has {} bytes, the limit is {PAYLOAD_BYTES_MAX}", payload.len());
            return Err(ConsensusError::Failed(message.into()));
        }

        shared.await_upgrade().await?;
        let began = Instant::now();
        let deadline = began + shared.election_timeout.propose_timeout();
        let elected_by = began + shared.election_timeout.leader_wait();

        // The wait is long enough for an election. If no leader is known by then, assume that there is no majority.
        while let Some(leader) = shared.leader_by(elected_by).await {
            let span = child_span(|| trace_span!(target: "spans", "propose", leader));
            let proposed = shared.propose_to(leader, &payload, deadline).instrument(span);
            // Every error ends the loop. A retry after an unknown outcome could apply the command twice.
            if let Some(reply) = proposed.await? {
                shared.observer.proposed(began.elapsed().as_secs_f64());
                // The command was applied. If this node cannot decode the reply, the outcome is unknown, not a failure.
                return decode_outcome(&reply).map_err(|error| {
                    tracing::error!(%error, "proposal outcome cannot be decoded");
                    ConsensusError::OutcomeUnknown
                });
            }

            // No log has the command. `leader_by` may still name the former leader, so the loop would spin without a
            // pause.
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        Err(ConsensusError::NoLeader)
    }
}

impl NodeState {
    /// The encoded outcome; `None` if the command was certainly not proposed and may be retried.
    pub(super) async fn propose_to(
        &self,
        leader: NodeId,
        payload: &Bytes,
        deadline: Instant,
    ) -> Result<Option<Bytes>, ConsensusError> {
        if leader == self.node_id {
            return match propose_here(self, payload.clone(), deadline).await {
                Ok(reply) => Ok(Some(reply)),
                Err(LocalError::DiskFull(why)) => Err(ConsensusError::DiskFull(why)),
                Err(LocalError::NotProposed(why)) => {
                    tracing::debug!(error = %why, "proposal not accepted");
                    Ok(None)
                }
                Err(LocalError::Unknown(why)) => {
                    tracing::warn!(error = %why, "proposal outcome unknown");
                    Err(ConsensusError::OutcomeUnknown)
                }
            };
        }

        // Before the command is sent, `lost` alone ends the attempt, which can then be repeated with the next leader.
        // Afterwards giving up costs the outcome, so the attempt waits for `grace` too.
        // Both are pinned here, because each function that takes a future by value makes room for another copy.
        let lost = pin!(self.leader_lost(leader, deadline));
        let grace = pin!(self.hand_over_grace(leader, deadline));
        match self.peers.forward(leader, payload.clone(), lost, grace).await {
            Ok(reply) => Ok(Some(reply)),
            Err(ForwardError::NotSent { why, .. }) => {
                tracing::debug!(leader, error = %why, "proposal not forwarded");
                Ok(None)
            }
            #[cfg(feature = "simulation")]
            Err(ForwardError::Unknown { .. }) if is(Fault::ForwardTwice) => Ok(None),
            #[cfg(feature = "simulation")]
            Err(ForwardError::Unknown { .. }) if is(Fault::UnknownAsRefused) => Err(ConsensusError::NoLeader),
            Err(error @ ForwardError::Unknown { .. }) => {
                let leader = self.display_name(leader);
                tracing::warn!(leader, %error, "proposal outcome unknown: the leader did not respond");
                Err(ConsensusError::OutcomeUnknown)
            }
            Err(ForwardError::DiskFull(why)) => Err(ConsensusError::DiskFull(why)),
            Err(error @ ForwardError::Refused { .. }) => Err(ConsensusError::Failed(error.into())),
        }
    }

    /// Completes when it is time to abandon a request to `leader`: at `deadline`, or once `leader` has been
    /// replaced. The second case is needed because a machine that loses power or its network does not close its
    /// connections.
    pub(super) async fn leader_lost(&self, leader: NodeId, deadline: Instant) {
        tokio::time::sleep_until(deadline.min(Instant::now() + FORMER_LEADER_WAIT)).await;
        self.leader_replaced(leader, deadline).await;
    }

    /// Completes once `leader` has been replaced, but only at `deadline` if it was still live then. Abandoning a
    /// proposal that was sent makes its outcome unknown, and a live node will respond.
    async fn hand_over_grace(&self, leader: NodeId, deadline: Instant) {
        self.leader_replaced(leader, deadline).await;
        if self.live_leaders.contains(leader) {
            tokio::time::sleep_until(deadline).await;
        }
    }

    /// Completes once `leader` is no longer the leader, or at `deadline`.
    async fn leader_replaced(&self, leader: NodeId, deadline: Instant) {
        let mut known = self.known_leader.clone();
        drop(timeout_at(deadline, known.wait_for(|known| *known != Some(leader))).await);
    }

    /// Waits until a leader is known, and returns it; `None` if there is none by `deadline`. The result is only a hint
    /// where to send a request: that node may have been replaced already.
    pub(super) async fn leader_by(&self, deadline: Instant) -> Option<u64> {
        if !self.ready.load(Ordering::Acquire) || Instant::now() >= deadline {
            return None;
        }
        let mut known = self.known_leader.clone();
        match timeout_at(deadline, known.wait_for(Option::is_some)).await {
            Ok(Ok(leader)) => *leader,
            // openraft has stopped, or the deadline has passed.
            Ok(Err(_)) | Err(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::limits::{
        COMMAND_CONTENT_BYTES_MAX, CONFIG_KEY_BYTES_MAX, MESSAGE_BYTES_MAX, NAME_BYTES_MAX,
        TRANSACTION_OPERATIONS_MAX,
    };
    use domain::{
        Actor, Binding, BindingChange, ChangeKind, ConfigId, ConfigKey, ConfigWrite, Content,
        EnvironmentName, LayerMode, LayerTag, Message, Operation, Precondition, ProjectName, Provenance,
        RequestId, Revision, SchemaName, SchemaRef, SchemaVersion, Timestamp, Version,
    };

    #[test]
    fn the_largest_transaction_fits_into_a_log_entry() {
        let name = "n".repeat(NAME_BYTES_MAX);
        let most = u64::MAX;
        let environment = EnvironmentName::parse(&name).expect("a name");
        let schema = SchemaName::parse(&name).expect("a name");
        let document = "1".repeat(COMMAND_CONTENT_BYTES_MAX.div_ceil(TRANSACTION_OPERATIONS_MAX));
        let content = Content::from_compact(&document).expect("small");
        let write = ConfigWrite {
            id: ConfigId {
                project: ProjectName::parse(&name).expect("a name"),
                environment: environment.clone(),
                key: ConfigKey::parse(&"k".repeat(CONFIG_KEY_BYTES_MAX)).expect("a key"),
            },
            digest: Some(content.digest()),
            content,
            binding: BindingChange::Set(Some(Binding {
                schema: schema.clone(),
                pinned: Some(SchemaVersion(most)),
            })),
            checked: Some(SchemaRef { name: schema, version: SchemaVersion(most) }),
            expected: Precondition::Tag(LayerTag { version: Version(most), revision: Revision(most) }),
            kind: ChangeKind::Promote { environment, from: Version(most) },
            keep_same: true,
            mode: LayerMode::Merge,
            sealing: domain::SealTerms::default(),
            edit: None,
        };
        let operations = vec![Operation::Put(write); TRANSACTION_OPERATIONS_MAX];
        let message = Message::parse(&"m".repeat(MESSAGE_BYTES_MAX)).expect("a message");
        let proposal = Proposal {
            command: Command::Transact { operations, message },
            actor: Actor::System,
            request_id: RequestId::parse("r").expect("an id"),
            at: Timestamp(0),
            idempotency: None,
            user_rights: None,
            provenance: Provenance::default(),
        };
        let bytes = encode_command(&proposal).expect("encodes").len();
        // A megabyte remains for the rights of a user.
        assert!(bytes + 1024 * 1024 < PAYLOAD_BYTES_MAX, "{bytes}");
    }
}
