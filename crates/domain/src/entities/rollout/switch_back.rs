//! A *switch back* gives some instances the earlier documents, to see whether the change is the cause of some trouble.
//! In a stage they lose the candidate. In a guard they get a candidate with the inverse edit.

use super::events::RolloutStep;
use crate::limits::{SWITCH_BACKS_MAX, SWITCHED_INSTANCES_MAX};
use crate::{ChangeRequest, CohortTag, EnvironmentId, ReviewRefusal, Revision, Rollout, State, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SwitchBack {
    /// The service group. It has one switch back at a time.
    pub group: CohortTag,
    pub instances: BTreeSet<CohortTag>,
    pub began_at: Timestamp,
    /// When the instances got the change again.
    pub ended_at: Option<Timestamp>,
    /// Whether the trouble had ended for all instances by then.
    pub has_recovered: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SwitchStep {
    Begin { group: CohortTag, instances: BTreeSet<CohortTag> },
    End { group: CohortTag, has_recovered: bool },
}

impl Rollout {
    /// Those that have not ended.
    pub fn open_switch_backs(&self) -> impl Iterator<Item = &SwitchBack> {
        self.switch_backs.iter().filter(|switch| switch.ended_at.is_none())
    }

    pub fn is_switched_back(&self, instance: CohortTag) -> bool {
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

impl ChangeRequest {
    /// `after` is the revision of the step before. A pause does not prevent a switch, because a failure still aborts.
    pub(super) fn switched(
        &self,
        after: Revision,
        step: &SwitchStep,
        at: Timestamp,
    ) -> Result<RolloutStep, ReviewRefusal> {
        let rollout = self.rollout.as_deref().filter(|_| self.is_rolling() || self.is_guarded());
        let rollout = rollout.ok_or(ReviewRefusal::NotRolling(self.id.number))?;

        let is_open = |group| rollout.open_switch_backs().any(|switch| switch.group == group);
        let is_in_order = match step {
            SwitchStep::Begin { group, instances } => {
                !is_open(*group) && (1..=SWITCHED_INSTANCES_MAX).contains(&instances.len())
            }
            SwitchStep::End { group, .. } => is_open(*group),
        };
        if after != rollout.stepped || !is_in_order {
            return Err(ReviewRefusal::StepOutdated);
        }
        Ok(RolloutStep::Switched { step: step.clone(), at })
    }

    pub fn has_open_switch_back(&self) -> bool {
        self.rollout.as_ref().is_some_and(|rollout| rollout.open_switch_backs().next().is_some())
    }
}

impl State {
    /// The guards that give some instances of the environment their inverse edit.
    pub fn switching_guards<'a>(&'a self, id: &'a EnvironmentId) -> impl Iterator<Item = &'a ChangeRequest> {
        self.guards_of(&id.project)
            .filter(|request| request.environments.contains(&id.name) && request.has_open_switch_back())
    }

    /// Whether an instance of the environment may get other documents than the stable ones.
    pub fn has_candidates(&self, id: &EnvironmentId) -> bool {
        (self.has_rollouts() && self.rollouts_in(id).next().is_some())
            || self.switching_guards(id).next().is_some()
    }
}
