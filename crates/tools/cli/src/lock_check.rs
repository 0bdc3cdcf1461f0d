//! Finds the rollout that locks a change, before the change is proposed.

use crate::change::ReviewArgs;
use guardian_client::Call;
use guardian_toolkit::failure::{Failure, Result};

/// Fails if a rollout locks a change that is about to be proposed with `--wait`. `call` is the direct change.
pub async fn require_unlocked(call: &Call, review: &ReviewArgs) -> Result {
    if !review.wait || !review.proposes() || review.at.is_some() {
        return Ok(());
    }
    match call.another().query("dry_run", true).send().await.map_err(Failure::from) {
        Err(failure) if failure.locked_by.is_some() => Err(failure),
        // The proposal itself gets any other refusal that concerns it.
        _ => Ok(()),
    }
}

/// The note on a wait for the rollout of the change request `id`.
pub fn lock_text(id: u64) -> String {
    format!(
        "waiting for the rollout of change request {id}, which locks this change; see `guardian rollout show {id}`"
    )
}
