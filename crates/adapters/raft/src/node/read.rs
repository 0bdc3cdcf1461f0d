//! Reads: provides a view of the state with the requested freshness.
//!
//! Every read is served from this node's own state. Freshness only decides what the read waits for first. `barrier.rs`
//! explains why that wait makes a read linearizable.

use super::RaftNode;
use super::timing::{CATCH_UP_TIMEOUT, FIRST_CONTACT_TIMEOUT, READ_TIMEOUT};
use crate::observe::child_span;
use application::KeyFilter;
use application::ports::{ChangeSignal, ConsensusError, Consistency, Freshness, StateReader, View};
use async_trait::async_trait;
use domain::EnvironmentId;
use domain::Revision;
use tokio::time::{Instant, timeout_at};
use tracing::{Instrument as _, trace_span};

#[async_trait]
impl StateReader for RaftNode {
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        #[cfg(feature = "simulation")]
        let freshness = planted(freshness).await;

        let began = Instant::now();
        let confirmed = match freshness.consistency {
            Consistency::Linearizable => self.confirm().await.map(|()| true)?,
            Consistency::Stale => false,
            Consistency::LinearizableOrStale => self.confirmed_if_led().await?,
        };
        if confirmed {
            self.shared.observer.read_confirmed(began.elapsed().as_secs_f64());
        }
        if let Some(wanted) = freshness.min_revision {
            self.wait_for_revision(wanted).await?;
        }

        // The state must be taken after the waits. It may be newer than they demand, which is harmless: it contains
        // only committed entries.
        if let Some(view) = self.applied_view(freshness.consistency, confirmed) {
            return Ok(view);
        }
        self.shared.await_upgrade().await?;
        self.applied_view(freshness.consistency, confirmed).ok_or(ConsensusError::NoLeader)
    }

    fn stale_view(&self) -> Option<View> {
        self.applied_view(Consistency::Stale, false)
    }

    fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.follow_keys(environment, &KeyFilter::default())
    }

    fn follow_keys(&self, environment: &EnvironmentId, filter: &KeyFilter) -> Box<dyn ChangeSignal> {
        self.shared.store.follow(environment, filter)
    }
}

/// Injects the faults of the simulation into a read.
#[cfg(feature = "simulation")]
async fn planted(mut freshness: Freshness) -> Freshness {
    use crate::planted_faults::{Fault, is};
    if is(Fault::ReadWithoutBarrier) {
        freshness.consistency = Consistency::Stale;
    }
    if is(Fault::NoMinimum) && freshness.min_revision.take().is_some() {
        // The caller may repeat the read until the revision exists. Sleep, so that virtual time advances in that loop.
        tokio::time::sleep(std::time::Duration::from_millis(1)).await;
    }
    freshness
}

impl RaftNode {
    /// The state that this node has applied; `None` while it waits for its upgrade.
    fn applied_view(&self, consistency: Consistency, is_confirmed: bool) -> Option<View> {
        let published = self.shared.store.published();
        if published.state.needs_upgrade() {
            return None;
        }
        let stale_for_ms = match consistency {
            _ if is_confirmed => None,
            Consistency::Stale => self.shared.age_of_state_ms(),
            // The read fell back to the local state. It always gets an age, because `None` would look like a
            // confirmed read.
            _ => Some(self.shared.stale_for_ms().unwrap_or_else(|| self.shared.elapsed_ms())),
        };
        Some(View { state: published.state.clone(), archive: published, stale_for_ms })
    }

    /// Waits up to 3 s until a restarted node has received the changes that it missed. Does not wait for an election.
    pub async fn catch_up(&self) {
        let shared = &self.shared;
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        // The second round gets the changes that were committed during the first.
        for _ in 0..2 {
            let contact_by = Instant::now() + FIRST_CONTACT_TIMEOUT;
            let Some(leader) = shared.leader_by(contact_by).await else { return };
            let Some(index) = shared.committed_index(leader, contact_by).await else { return };
            let mut progress = shared.store.progress();
            if timeout_at(deadline, progress.wait_for(|now| now.applied_index >= index)).await.is_err() {
                return;
            }
        }
    }

    /// Waits until a majority has confirmed the leader, and this node has applied all previously committed entries.
    async fn confirm(&self) -> Result<(), ConsensusError> {
        self.barrier.pass().instrument(child_span(|| trace_span!(target: "spans", "read barrier"))).await
    }

    /// Like [`Self::confirm`], but returns `false` instead of failing if there is no leader. Returns `false`
    /// immediately if this node currently knows no leader.
    async fn confirmed_if_led(&self) -> Result<bool, ConsensusError> {
        if !self.shared.knows_leader() {
            return Ok(false);
        }
        match self.confirm().await {
            Ok(()) => Ok(true),
            Err(ConsensusError::NoLeader) => Ok(false),
            Err(error) => Err(error),
        }
    }

    async fn wait_for_revision(&self, wanted: Revision) -> Result<(), ConsensusError> {
        let mut progress = self.shared.store.progress();
        let deadline = Instant::now() + READ_TIMEOUT;
        let arrived = timeout_at(deadline, progress.wait_for(|now| now.revision >= wanted.0)).await;
        if matches!(arrived, Ok(Ok(_))) {
            return Ok(());
        }
        Err(ConsensusError::Behind { at: self.shared.store.published().state.revision(), wanted })
    }
}
