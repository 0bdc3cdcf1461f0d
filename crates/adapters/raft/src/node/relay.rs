//! Passes a proposal from a command on this machine, such as `guardian recover-access`, to the leader.

use super::NodeState;
use super::timing::RETRY_PAUSE;
use crate::codec::command::decode_command;
use crate::network::ProposeError;
use application::ports::ConsensusError;
use bytes::Bytes;
use tokio::time::{Instant, sleep};

/// Returns the encoded outcome. Waits for a leader as long as a client's change does.
pub(super) async fn to_leader(shared: &NodeState, payload: &Bytes) -> Result<Bytes, ProposeError> {
    shared.await_upgrade().await.map_err(|error| ProposeError::NotProposed(error.to_string()))?;

    // The command may be of a newer release than the node, and an entry that a member cannot decode stops that member.
    let active = shared.store.published().state.header().active_version;
    if !decode_command(payload).is_ok_and(|proposal| proposal.command.properties().format_version <= active) {
        return Err(ProposeError::Refused("the program is newer than the cluster".to_owned()));
    }

    let began = Instant::now();
    let deadline = began + shared.election_timeout.propose_timeout();
    let elected_by = began + shared.election_timeout.leader_wait();
    // As in `propose.rs`, only a command that is certainly in no log is sent again.
    while let Some(leader) = shared.leader_by(elected_by).await {
        match shared.propose_to(leader, payload, deadline).await {
            Ok(Some(reply)) => return Ok(reply),
            Ok(None) => sleep(RETRY_PAUSE).await,
            Err(error @ ConsensusError::OutcomeUnknown) => {
                return Err(ProposeError::Unknown(error.to_string()));
            }
            Err(error) => return Err(ProposeError::Refused(error.to_string())),
        }
    }
    Err(ProposeError::NotProposed(
        "the member reaches no leader; a majority of the members must run".to_owned(),
    ))
}
