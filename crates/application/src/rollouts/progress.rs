//! The progress of a rollout, as any node shows it.

use super::judge::RolloutPhase;
use domain::{MetricResult, Revision, StageFindings, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Maximum size of a note, in bytes.
const NOTE_BYTES_MAX: usize = 16 * 1024;

#[derive(Clone, Debug)]
pub struct RolloutProgress {
    pub phase: RolloutPhase,
    /// What happens now, as a sentence.
    pub detail: String,
    pub bake_ends_at: Option<Timestamp>,
    pub deadline_at: Option<Timestamp>,
    /// For each stage of the plan, the size of its cohort; an estimate if it has not begun.
    pub expected: Vec<u32>,
    /// Without the members that the caller may not see.
    pub findings: StageFindings,
}

/// What only the leader knows about a rollout. It reaches the other members with the reports of the instances.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct StageNote {
    /// The step of the rollout that it describes.
    pub(super) stepped: Revision,
    pub(super) phase: RolloutPhase,
    pub(super) detail: String,
    pub(super) bake_ends_at: Option<Timestamp>,
    pub(super) deadline_at: Option<Timestamp>,
    pub(super) checks: Vec<MetricResult>,
}

impl StageNote {
    pub(super) fn text(mut self) -> Arc<str> {
        let text = |note: &Self| serde_json::to_string(note).expect("notes always serialise");
        // Escapes can make queries that long.
        if text(&self).len() > NOTE_BYTES_MAX {
            for check in &mut self.checks {
                check.query = check.query.chars().take(400).chain(['…']).collect();
            }
        }
        text(&self).into()
    }
}
