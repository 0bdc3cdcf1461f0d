//! Pending steps with an expiry, each bound to the session or the sign-in that began it.

use super::challenge::text;
use super::durations::later;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{PendingStep, PendingStepStore};
use crate::request::Env;
use domain::{Timestamp, UserId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

pub(super) const STEP_VALIDITY: Duration = Duration::from_mins(10);

#[derive(Clone)]
pub(super) struct PendingSteps {
    pub(super) env: Env,
    pub(super) store: Arc<dyn PendingStepStore>,
}

debug_by_name!(PendingSteps);

/// Names a step.
#[derive(Clone, Copy, Debug)]
pub(super) struct StepId<'a> {
    pub(super) user: &'a UserId,
    pub(super) kind: PendingStep,
    /// The id of the session, sign-in or code that may finish the step.
    pub(super) owner: &'a str,
}

#[derive(Deserialize, Serialize)]
struct StoredStep {
    owner: String,
    expires_at: Timestamp,
    state: String,
}

impl PendingSteps {
    pub(super) async fn begin(&self, id: StepId<'_>, state: String) -> Result<(), Error> {
        let expires_at = later(self.env.clock.now(), STEP_VALIDITY);
        let stored = StoredStep { owner: id.owner.to_owned(), expires_at, state };
        Ok(self.store.put(id.user, id.kind, &text(&stored)).await?)
    }

    /// The state of a step; `None` if it is missing, expired or of another owner.
    pub(super) async fn state(&self, id: StepId<'_>) -> Result<Option<String>, Error> {
        Ok(self.find(id).await?.map(|(_, state)| state))
    }

    /// As [`Self::state`], and removes the step. Of several calls, only one gets the state.
    pub(super) async fn finish(&self, id: StepId<'_>) -> Result<Option<String>, Error> {
        let Some((content, state)) = self.find(id).await? else { return Ok(None) };
        Ok(self.store.take(id.user, id.kind, &content).await?.then_some(state))
    }

    async fn find(&self, id: StepId<'_>) -> Result<Option<(String, String)>, Error> {
        let Some(content) = self.store.get(id.user, id.kind).await? else { return Ok(None) };
        let stored: StoredStep =
            serde_json::from_str(&content).map_err(|error| Error::Internal(error.into()))?;
        let is_valid = stored.owner == id.owner && self.env.clock.now() < stored.expires_at;
        Ok(is_valid.then_some((content, stored.state)))
    }
}
