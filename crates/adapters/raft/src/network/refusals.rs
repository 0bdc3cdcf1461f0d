//! The gRPC statuses with which this node refuses the message of a peer.

use std::io;

use tonic::Status;

use super::authorize::Sender;
use crate::codec::{DecodeError, proto, required};

pub(super) fn nonsense(cause: &DecodeError) -> Status {
    Status::invalid_argument(cause.to_string())
}

/// The error for a snapshot that cannot be installed.
pub(super) fn unfit(cause: &io::Error) -> Status {
    match cause.kind() {
        io::ErrorKind::StorageFull => {
            Status::resource_exhausted("this node has no disk space for a snapshot")
        }
        _ => Status::data_loss(cause.to_string()),
    }
}

/// The error for a node that is stopping or has stopped.
pub(super) fn stopped(cause: &impl std::error::Error) -> Status {
    Status::unavailable(cause.to_string())
}

/// Checks that the vote in a message names the sender of the message.
pub(super) fn own_vote(sender: Sender, vote: Option<&proto::Vote>) -> Result<(), Status> {
    let vote = required(vote, "vote").map_err(|cause| nonsense(&cause))?;
    sender.must_be(vote.node_id)
}
