//! The progress of a rollout, as any node shows it.

use crate::exchange::NOTE_BYTES_MAX;
use domain::{MetricCheck, MetricResult, MetricVerdict, Revision, StageFindings, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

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
    /// The changed configs that no instance reads.
    pub untested: Vec<domain::ConfigId>,
    /// After an abort or an undo: the instances that still run the change.
    pub still_running: Vec<domain::CohortMember>,
}

/// What a rollout is doing.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RolloutPhase {
    /// For instances or for metrics.
    Waiting,
    Baking,
    /// It waits to be released.
    Manual,
    Paused,
    /// A policy or the cluster refuses the next step.
    Blocked,
    Ended,
}

impl RolloutPhase {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Baking => "baking",
            Self::Manual => "manual",
            Self::Paused => "paused",
            Self::Blocked => "blocked",
            Self::Ended => "ended",
        }
    }
}

/// What only the leader knows about a rollout. It reaches the other members with the reports of the instances.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct StageNote {
    /// The step of the rollout that it describes.
    pub(crate) stepped: Revision,
    pub(crate) phase: RolloutPhase,
    pub(crate) detail: String,
    pub(crate) bake_ends_at: Option<Timestamp>,
    pub(crate) deadline_at: Option<Timestamp>,
    pub(crate) checks: Vec<MetricResult>,
}

impl StageNote {
    pub(crate) fn text(mut self) -> Arc<str> {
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

/// The result of a check before its first query has ended.
pub(crate) fn pending_result(check: &MetricCheck) -> MetricResult {
    MetricResult {
        name: check.name.clone(),
        query: check.query.clone(),
        verdict: MetricVerdict::Pending,
        value: None,
        failures: 0,
        history: Vec::new(),
    }
}
