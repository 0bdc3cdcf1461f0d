//! A planned state: a snapshot of the real state plus the changes of an import or a plan, in memory only. Use cases run
//! on it as on the real state.
//!
//! Nothing computed here may be cached: later, the number of a planned version may belong to a different
//! schema text.

use crate::commit::{PlannedArchive, PlannedSchemas};
use crate::ports::{Archive, ChangeSignal, Consensus, ConsensusError, Freshness, StateReader, View};
use crate::replica::LocalReplica;
use crate::request::ChangeRoute;
use async_trait::async_trait;
use domain::{Command, EnvironmentId, Outcome, Proposal, State};
use parking_lot::{Mutex, MutexGuard};
use std::fmt;
use std::sync::Arc;

/// A snapshot of the real state with planned changes on top.
#[derive(Clone)]
pub(crate) struct PlannedState {
    real: Arc<dyn StateReader>,
    base: View,
    authority: domain::Authority,
    /// Whether the locks of rollouts refuse its changes. A proposal meets them only when it is applied.
    meets_locks: bool,
    planned: Arc<Mutex<PlannedChanges>>,
}

/// The state after the planned changes, and the versions that they add.
struct PlannedChanges {
    state: State,
    schemas: Arc<PlannedSchemas>,
    /// The real archive with the planned versions of configs.
    configs: Arc<dyn Archive>,
}

impl fmt::Debug for PlannedState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PlannedState").field("base", &self.base).finish_non_exhaustive()
    }
}

impl PlannedState {
    /// Starts from the real state, without changes.
    pub(crate) fn new(replica: &LocalReplica, base: View, route: &ChangeRoute) -> Self {
        let state = State::clone(&base.state);
        let configs = base.archive.clone();
        let planned = Mutex::new(PlannedChanges { state, schemas: Arc::default(), configs });
        let authority = route.authority();
        let meets_locks = *route == ChangeRoute::Direct;
        Self { real: replica.state.clone(), base, authority, meets_locks, planned: Arc::new(planned) }
    }

    /// The view of this state. Use it only to compile submitted schemas: nothing computed from it may be
    /// cached.
    pub(crate) fn now(&self) -> View {
        let planned = self.planned();
        let archive =
            Arc::new(PlannedArchive::with_schemas(planned.configs.clone(), planned.schemas.clone()));
        View { state: Arc::new(planned.state.clone()), archive, stale_for_ms: None }
    }

    fn planned(&self) -> MutexGuard<'_, PlannedChanges> {
        self.planned.lock()
    }
}

#[async_trait]
impl Consensus for PlannedState {
    async fn propose(&self, proposal: Proposal<Command>) -> Result<Outcome, ConsensusError> {
        let mut planned = self.planned();

        // A preview ignores the locks of rollouts. They are checked on its events, so keep a state to return to.
        let before = (self.meets_locks && planned.state.has_rollouts()).then(|| planned.state.clone());
        let applied = planned.state.preview(&proposal, self.authority);
        if let Some((before, committed)) = before.zip(applied.committed.as_ref())
            && let Err(rejection) = before.require_unlocked(&committed.events)
        {
            planned.state = before;
            return Ok(Outcome::Rejected { revision: planned.state.revision(), rejection });
        }

        // The state has no documents, and later changes may need to read those of this one.
        if let Some(committed) = &applied.committed {
            for schema in committed.schema_revisions() {
                Arc::make_mut(&mut planned.schemas).insert((schema.id.clone(), schema.version), schema);
            }
            if committed.config_revisions().next().is_some() {
                planned.configs = Arc::new(PlannedArchive::with_configs(planned.configs.clone(), committed));
            }
        }
        Ok(applied.outcome)
    }
}

#[async_trait]
impl StateReader for PlannedState {
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        let view = self.now();
        match (view.state.revision(), freshness.min_revision) {
            // Nobody else changes a planned state, so a wait for a later revision would never end.
            (at, Some(wanted)) if wanted > at => Err(ConsensusError::Behind { at, wanted }),
            _ => Ok(view),
        }
    }

    fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.real.follow(environment)
    }
}
