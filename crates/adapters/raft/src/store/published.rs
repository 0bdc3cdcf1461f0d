//! A consistent snapshot of the applied state, with the archive rows that are not on disk yet.

use super::backlog::Backlog;
use super::change_ring::ChangeRing;
use super::current_versions::CurrentVersions;
use super::marker::Marker;
use super::{ApplyProgress, Engine};
use crate::type_config::LogId;
use domain::LogPosition;
use domain::State;
use std::sync::Arc;

/// The snapshot that readers use. Immutable; replaced by the next one.
#[derive(Clone, Debug)]
pub struct PublishedState {
    pub state: Arc<State>,
    /// The last applied log id, and the membership.
    pub(crate) marker: Marker,
    /// The log id up to which the state on disk is complete.
    pub(crate) persisted: Option<LogId>,
    /// Rows applied since the last checkpoint began.
    pub(super) active: Backlog,
    /// Rows that a checkpoint is writing.
    pub(super) sealed: Backlog,
    /// The newest changes to configs.
    pub(super) change_ring: ChangeRing,
    pub(super) current_versions: CurrentVersions,
    pub(super) engine: Arc<dyn Engine>,
}

impl PublishedState {
    pub(super) fn new(state: State, marker: Marker, engine: Arc<dyn Engine>) -> Self {
        Self {
            change_ring: ChangeRing::new(state.revision()),
            state: Arc::new(state),
            persisted: marker.applied,
            marker,
            active: Backlog::default(),
            sealed: Backlog::default(),
            current_versions: CurrentVersions::default(),
            engine,
        }
    }

    /// The same snapshot, with the `active` rows moved to `sealed`, so that a checkpoint can write them.
    pub(super) fn seal(&self) -> Self {
        Self { sealed: self.active.clone(), active: Backlog::default(), ..self.clone() }
    }

    /// The same snapshot, after the checkpoint has written the sealed rows to disk.
    pub(super) fn persisted_up_to(&self, log_id: Option<LogId>) -> Self {
        Self { sealed: Backlog::default(), persisted: log_id, ..self.clone() }
    }

    /// The position of this state in the log.
    pub fn position(&self) -> LogPosition {
        self.marker.position(self.state.header())
    }

    pub(super) fn progress(&self) -> ApplyProgress {
        ApplyProgress {
            applied_index: self.marker.applied.map_or(0, |log_id| log_id.index),
            revision: self.state.revision().0,
        }
    }
}
