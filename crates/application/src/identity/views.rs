//! The view of the replicated state for use cases that also work without a leader.

use crate::error::Error;
use crate::ports::{ConsensusError, Freshness, View};
use crate::replica::LocalReplica;

/// The newest available view, and a flag that is true if no leader confirmed the view.
pub(super) async fn newest_view(replica: &LocalReplica) -> Result<(View, bool), Error> {
    match replica.view(Freshness::LINEARIZABLE).await {
        Ok(view) => Ok((view, false)),
        Err(ConsensusError::Failed(source)) => Err(Error::Internal(source)),
        Err(_) => Ok((replica.view(Freshness::STALE).await?, true)),
    }
}
