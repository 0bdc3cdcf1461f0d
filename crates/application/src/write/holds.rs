//! Waits for the end of a hold: a short lock with which one change blocks the writes that keep outdating its check.

use super::writer::Writer;
use crate::error::Error;
use crate::ports::{ConsensusError, Freshness};
use domain::{ConfigId, ProjectName, RequestId, SchemaId, State};

impl Writer {
    /// Waits while a change to the schema blocks writes to the documents that follow it.
    pub(super) async fn wait_for_schema_release(&self, id: &SchemaId) -> Result<(), Error> {
        self.wait_while(|state| state.schema(id).is_some_and(|schema| schema.is_held(self.replica.now())))
            .await
    }

    /// Waits while another request blocks changes to layers in the project.
    pub(super) async fn wait_for_layers_release(
        &self,
        project: &ProjectName,
        own: &RequestId,
    ) -> Result<(), Error> {
        let hold = |state: &State| state.project(project).and_then(|project| project.layers_hold.clone());
        self.wait_while(|state| hold(state).is_some_and(|hold| hold.holds(own, self.replica.now()))).await
    }

    /// Waits while another request blocks changes to the layers with the key of this config.
    pub(super) async fn wait_for_key_release(&self, id: &ConfigId, own: &RequestId) -> Result<(), Error> {
        let hold = |state: &State| state.project(&id.project)?.key_holds.get(&id.key).cloned();
        self.wait_while(|state| hold(state).is_some_and(|hold| hold.holds(own, self.replica.now()))).await
    }

    async fn wait_while(&self, is_held: impl Fn(&State) -> bool) -> Result<(), Error> {
        // A stale view may not have the hold yet, and the wait would end at once.
        let mut view = self.replica.view(Freshness::LINEARIZABLE).await?;
        while is_held(&view.state) {
            let next = Some(view.state.revision().next());
            view = match self.replica.view(Freshness { min_revision: next, ..Freshness::STALE }).await {
                // No new revision arrived in time: the blocking change was abandoned, and its hold has expired.
                Err(ConsensusError::Behind { .. }) => return Ok(()),
                later => later?,
            };
        }
        Ok(())
    }
}
