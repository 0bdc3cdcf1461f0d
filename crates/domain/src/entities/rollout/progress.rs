//! How far a rollout has come, and who is in its cohort.

use super::switch_back::{SwitchBack, SwitchStep};
use super::{cohort::Cohort, findings::StageFindings};
use crate::limits::SWITCH_BACKS_MAX;
use crate::{Actor, ChangeRequestId, InstanceName, Message, Revision, SchemaName, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Rollout {
    /// The revision of the start. Candidates have it, and it seeds the ranks.
    pub revision: Revision,
    pub started_at: Timestamp,
    pub started_by: Actor,
    /// The revision of the last step. The next step of the leader names it.
    pub stepped: Revision,
    /// The schemas that the candidates were checked against.
    pub schemas: BTreeSet<SchemaName>,
    /// The stages that have begun; none until the leader has placed the first cohort.
    pub stages: Vec<StageStart>,
    pub is_paused: bool,
    /// Whether somebody has released the present, manual stage.
    pub is_released: bool,
    /// What the last stage showed when the rollout was aborted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub findings: Option<StageFindings>,
    /// `None` if the stages have thresholds, as before format version 4, and after the end of the rollout and its guard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cohort: Option<Arc<Cohort>>,
    /// `None` until a request whose plan has a guard is applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guard: Option<RolloutGuard>,
    /// Whether instances return to the stable configs all at once after the abort.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub returns_at_once: bool,
    /// `None` unless it is paused, and its request has the rules of format version 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause: Option<RolloutPause>,
    /// The oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub switch_backs: Vec<SwitchBack>,
}

/// The cohort of a stage.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct StageStart {
    /// A selected instance is in the cohort if its [rank](Rollout::rank) is below this. It is 0 if the
    /// leader admits by name.
    pub threshold: u64,
    /// The live instances in the cohort at that time.
    pub expected: u32,
    pub at: Timestamp,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RolloutGuard {
    pub state: GuardState,
    /// Why it undid the change, failed, or ended early.
    pub reason: Message,
    /// The earliest time at which it passes; after its end, the time of the end.
    pub ends_at: Timestamp,
    /// The revision at which it got its state.
    pub revision: Revision,
    /// `None` unless it has waited for a process to start with the change. From format version 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub starts: Option<crate::StartWait>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum GuardState {
    /// It has not ended. It may be waiting for a start.
    Watching,
    Passed,
    Undone,
    /// The undo was refused.
    Failed,
    /// It has ended without an instance or without work, under automatic policies.
    Untested,
}

impl RolloutGuard {
    /// Whether something has ended it before its time, without a verdict.
    pub fn has_ended_early(&self) -> bool {
        self.state == GuardState::Passed && !self.reason.is_empty()
    }
}

impl GuardState {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Watching => "watching",
            Self::Passed => "passed",
            Self::Undone => "undone",
            Self::Failed => "failed",
            Self::Untested => "untested",
        }
    }
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RolloutPause {
    /// `None` if several actors have paused the rollout.
    pub by: Option<Actor>,
    /// When it was last paused.
    pub at: Timestamp,
    /// Whether it has opened an alert since.
    pub is_reported: bool,
}

impl RolloutPause {
    /// A second pause does not take over the first one.
    pub(super) fn after(earlier: Option<&Self>, actor: &Actor, at: Timestamp) -> Self {
        let is_own = earlier.is_none_or(|earlier| earlier.by.as_ref() == Some(actor));
        Self { by: is_own.then(|| actor.clone()), at, is_reported: false }
    }
}

/// The undo of a request during its guard. The approval of the plan covers it, so no policy refuses it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct GuardUndo {
    pub id: ChangeRequestId,
    pub reason: Message,
    pub findings: StageFindings,
}

impl Rollout {
    /// The place of an instance in the order in which a rollout that started at this revision reaches them. Always below
    /// `u64::MAX`. Members of all releases must agree on it, so it never changes.
    pub fn rank(start: Revision, name: &InstanceName) -> u64 {
        let mix = |value: u64| {
            let value = (value ^ (value >> 32)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            (value ^ (value >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9)
        };
        mix(name.as_str().bytes().fold(mix(start.0), |hash, byte| mix(hash ^ u64::from(byte)))) >> 1
    }
}

impl Rollout {
    /// Those that have not ended.
    pub fn open_switch_backs(&self) -> impl Iterator<Item = &SwitchBack> {
        self.switch_backs.iter().filter(|switch| switch.ended_at.is_none())
    }

    pub fn is_switched_back(&self, instance: crate::CohortTag) -> bool {
        self.open_switch_backs().any(|switch| switch.instances.contains(&instance))
    }

    pub fn switch(&mut self, step: &SwitchStep, at: Timestamp) {
        match step {
            SwitchStep::Begin { group, instances } => {
                if self.switch_backs.len() >= SWITCH_BACKS_MAX
                    && let Some(oldest) =
                        self.switch_backs.iter().position(|switch| switch.ended_at.is_some())
                {
                    self.switch_backs.remove(oldest);
                }
                self.switch_backs.push(SwitchBack {
                    group: *group,
                    instances: instances.clone(),
                    began_at: at,
                    ended_at: None,
                    has_recovered: false,
                });
            }
            SwitchStep::End { group, has_recovered } => {
                if let Some(switch) = self.switch_backs.iter_mut().rfind(|switch| switch.group == *group) {
                    switch.ended_at = Some(at);
                    switch.has_recovered = *has_recovered;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranks_spread_evenly_and_differ_between_rollouts() {
        let first_tenth = |start| -> BTreeSet<u32> {
            let rank = |number: &u32| {
                Rollout::rank(
                    Revision(start),
                    &InstanceName::parse(&format!("web-{number}")).expect("a name"),
                )
            };
            (0..10_000).filter(|number| rank(number) < u64::MAX / 20).collect()
        };
        let first = first_tenth(41);
        let second = first_tenth(42);
        assert!((900..1100).contains(&first.len()), "{}", first.len());
        assert!((60..140).contains(&first.intersection(&second).count()));
    }
}
