//! The leader's note on a rollout: what the other nodes cannot see in their own tables.

use crate::exchange::NOTE_BYTES_MAX;
use domain::{
    CallComparison, ChangeRequest, CohortTag, MeasureResult, MeasureVerdict, MetricResult, Revision,
    SignalResult, SignalVerdict, Timestamp,
};
use rollout_rules::HoldReason;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// By service group.
pub(crate) type Comparisons = BTreeMap<CohortTag, CallComparison>;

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
    pub(crate) fn of(reason: &HoldReason) -> Self {
        match reason {
            HoldReason::Waiting(_)
            | HoldReason::NewLeader
            | HoldReason::AwaitingReaders
            | HoldReason::AwaitingStart
            | HoldReason::NewerGuard
            | HoldReason::Admitting
            | HoldReason::NextStepNeedsNode => Self::Waiting,
            HoldReason::Baking
            | HoldReason::BakingUntested
            | HoldReason::ConfirmingBake
            | HoldReason::Guarding
            | HoldReason::ConfirmingGuard
            | HoldReason::GuardingAfresh
            | HoldReason::GuardingAfterCrash(_)
            | HoldReason::GuardingBesideRollout => Self::Baking,
            HoldReason::Manual => Self::Manual,
            HoldReason::Paused => Self::Paused,
            HoldReason::Blocked(_) | HoldReason::BrokenInvariant(_) => Self::Blocked,
        }
    }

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
    pub(crate) reason_code: Option<String>,
    pub(crate) bake_ends_at: Option<Timestamp>,
    pub(crate) deadline_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) earliest_abort_at: Option<Timestamp>,
    pub(crate) checks: Vec<MetricResult>,
    /// By group.
    #[serde(default)]
    pub(crate) signals: BTreeMap<CohortTag, Vec<SignalResult>>,
    #[serde(default)]
    pub(crate) measures: BTreeMap<CohortTag, Vec<MeasureResult>>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) comparisons: Comparisons,
}

impl StageNote {
    /// The revision of the last step, or of the start of the guard.
    pub(crate) fn step_of(request: &ChangeRequest) -> Revision {
        let stepped = request.rollout.as_ref().map(|rollout| rollout.stepped);
        request.guard().map(|guard| guard.revision).or(stepped).unwrap_or_default()
    }

    /// The note as JSON. If it is too large, long queries are cut, and harmless signals and measures lose their
    /// history. If that is not enough, half of the service groups are dropped at a time, the healthy ones first.
    pub(crate) fn text(mut self) -> Arc<str> {
        let mut round = 0;
        loop {
            let text = serde_json::to_string(&self).expect("notes always serialise");
            if text.len() <= NOTE_BYTES_MAX
                || (round > 0
                    && self.signals.is_empty()
                    && self.measures.is_empty()
                    && self.comparisons.is_empty())
            {
                return text.into();
            }

            for check in self.checks.iter_mut().filter(|check| check.query.len() > 400) {
                check.query = check.query.chars().take(400).chain(['…']).collect();
            }
            let is_good = |signal: &SignalResult| {
                matches!(
                    signal.verdict,
                    SignalVerdict::Passing | SignalVerdict::Pending | SignalVerdict::Warning
                )
            };
            for signal in self.signals.values_mut().flatten().filter(|signal| is_good(signal)) {
                signal.history.clear();
            }
            let is_harmless = |measure: &MeasureResult| measure.verdict != MeasureVerdict::Worse;
            for measure in self.measures.values_mut().flatten().filter(|measure| is_harmless(measure)) {
                measure.history.clear();
            }

            if round > 0 {
                self.signals = worse_half(self.signals, is_good);
                self.measures = worse_half(self.measures, is_harmless);
                let kept = self.comparisons.len() / 2;
                self.comparisons = self.comparisons.into_iter().take(kept).collect();
            }
            round += 1;
        }
    }
}

fn worse_half<T>(
    groups: BTreeMap<CohortTag, Vec<T>>,
    is_good: impl Fn(&T) -> bool,
) -> BTreeMap<CohortTag, Vec<T>> {
    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.sort_by_key(|(_, results)| results.iter().all(&is_good));
    groups.truncate(groups.len() / 2);
    groups.into_iter().collect()
}
