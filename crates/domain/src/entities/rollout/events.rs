//! The events of a rollout.

use crate::audit::change::AuditChange;
use crate::entities::rules::EntityEvent;
use crate::{
    ChangeAction, ChangeLabel, Cohort, CohortWave, Commit, EffectAction, Event, EventEffect, GuardState,
    Message, Permission, Receipt, Resource, ResourceKind, Rollout, RolloutGuard, RolloutPause, SchemaName,
    StageFindings, StageStart, StartStep, State, SwitchStep, Timestamp, WaveCounts,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RolloutEvent {
    pub label: ChangeLabel,
    pub step: RolloutStep,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RolloutStep {
    Started {
        schemas: BTreeSet<SchemaName>,
    },
    /// A stage began, or began again, perhaps with a wider cohort.
    Placed {
        stage: usize,
        start: StageStart,
    },
    Admitted {
        wave: Box<CohortWave>,
        /// Whether the wave is the first of its stage.
        begins: bool,
        /// By the leader's clock. The time of a commit never falls, so it can be far ahead of that clock.
        at: Timestamp,
    },
    /// The upgrade has taken a rollout with thresholds back to its start.
    Restarted,
    Paused,
    Resumed,
    Released,
    /// Comes before the event that ends the request as aborted, or that ends its guard.
    Found(StageFindings),
    GuardStarted {
        ends_at: Timestamp,
    },
    GuardEnded {
        state: GuardState,
        reason: Message,
    },
    /// The instances return to the stable configs all at once.
    Recalled,
    PauseReported,
    Switched {
        step: SwitchStep,
        /// By the leader's clock.
        at: Timestamp,
    },
    /// A guard waits for a process to start with the change, or watches one.
    StartAwaited {
        step: StartStep,
        ends_at: Timestamp,
    },
}

impl RolloutEvent {
    /// Whether the step lets the change reach more instances, so that policies apply to it.
    pub(crate) fn spreads(&self) -> bool {
        matches!(
            self.step,
            RolloutStep::Started { .. } | RolloutStep::Placed { .. } | RolloutStep::Admitted { .. }
        )
    }
}

impl<'a> EntityEvent<'a> for &'a Box<RolloutEvent> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        if matches!(self.step, RolloutStep::Started { .. }) {
            state.update_reach(&self.label.id);
        }

        // The end of a guard or of its switch back takes the inverse edit away, so the mark comes before either.
        let is_switching =
            state.change(&self.label.id).is_some_and(crate::ChangeRequest::has_open_switch_back);
        if is_switching && matches!(self.step, RolloutStep::GuardEnded { .. } | RolloutStep::Switched { .. })
        {
            state.mark_rollout(&self.label.id, committed.revision);
        }

        let guard = |state, reason, ends_at, starts| {
            Some(RolloutGuard { state, reason, ends_at, revision: committed.revision, starts })
        };
        // A guard needs a cohort, which it lacks after skipped bakes, and when it begins again after its end.
        let everyone = || {
            let environments = self.label.environments.clone();
            Arc::new(Cohort { environments, opened_at: Some(committed.at), ..Cohort::default() })
        };
        state.edit_change(&self.label.id, |request| {
            let records_pauses = request.era().records_pauses();
            let rollout = request.rollout.get_or_insert_with(|| {
                Box::new(Rollout {
                    revision: committed.revision,
                    started_at: committed.at,
                    started_by: committed.actor.clone(),
                    stepped: committed.revision,
                    schemas: BTreeSet::new(),
                    stages: Vec::new(),
                    is_paused: false,
                    is_released: false,
                    findings: None,
                    cohort: None,
                    guard: None,
                    returns_at_once: false,
                    pause: None,
                    switch_backs: Vec::new(),
                })
            });

            // Every step, even a pause, outdates the commands that the leader has based on the step before.
            rollout.stepped = committed.revision;
            match &self.step {
                RolloutStep::Started { schemas } => rollout.schemas.clone_from(schemas),
                RolloutStep::Placed { stage, start } => {
                    let is_same =
                        rollout.stages.get(*stage).is_some_and(|old| old.threshold == start.threshold);
                    rollout.stages.truncate(*stage);
                    rollout.stages.push(*start);
                    // A manual stage was released for the cohort that it had. A wider one must be released again.
                    rollout.is_released &= is_same;
                }
                RolloutStep::Admitted { wave, begins, at: now } => {
                    // A later wave keeps the start of its stage. The start only moves back, in case the clock of the
                    // previous leader was ahead.
                    let at = rollout.stages.get(wave.stage).map_or(*now, |begun| begun.at.min(*now));
                    rollout.stages.truncate(wave.stage);
                    rollout.stages.push(StageStart { threshold: 0, expected: wave.expected, at });
                    rollout.is_released &= !begins;
                    Arc::make_mut(rollout.cohort.get_or_insert_default()).admit(wave, *now);
                }
                RolloutStep::Restarted => {
                    rollout.stages.clear();
                    rollout.is_released = false;
                }
                RolloutStep::Paused => {
                    rollout.is_paused = true;
                    let pause = RolloutPause::after(rollout.pause.as_ref(), &committed.actor, committed.at);
                    rollout.pause = records_pauses.then_some(pause);
                }
                RolloutStep::Resumed => {
                    rollout.is_paused = false;
                    rollout.pause = None;
                }
                RolloutStep::Released => rollout.is_released = true,
                RolloutStep::Found(findings) => rollout.findings = Some(findings.clone()),
                RolloutStep::GuardStarted { ends_at } => {
                    rollout.guard = guard(GuardState::Watching, Message::default(), *ends_at, None);
                    if rollout.stages.is_empty() {
                        rollout.cohort = Some(everyone());
                    }
                }
                RolloutStep::StartAwaited { step, ends_at } => {
                    if let Some(guard) = &mut rollout.guard {
                        guard.take(step, *ends_at, committed.at);
                        guard.revision = committed.revision;
                    }
                    rollout.cohort.get_or_insert_with(everyone);
                }
                RolloutStep::GuardEnded { state, reason } => {
                    let starts = rollout.guard.take().and_then(|guard| guard.starts);
                    rollout.guard = guard(*state, reason.clone(), committed.at, starts);
                }
                RolloutStep::Recalled => rollout.returns_at_once = true,
                RolloutStep::Switched { step, at } => rollout.switch(step, *at),
                RolloutStep::PauseReported => {
                    if let Some(pause) = &mut rollout.pause {
                        pause.is_reported = true;
                    }
                }
            }
        });

        // The mark tells watches that an instance may now get other documents, although no config was written.
        if self.spreads() || matches!(self.step, RolloutStep::Restarted | RolloutStep::Switched { .. }) {
            state.mark_rollout(&self.label.id, committed.revision);
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let event: &'a RolloutEvent = self;
        Some(match event.step {
            RolloutStep::Started { .. } | RolloutStep::Restarted => {
                event.label.audited(ChangeAction::RolloutStart)
            }
            RolloutStep::Placed { stage, .. } => {
                AuditChange { stage: Some(stage + 1), ..event.label.audited(ChangeAction::RolloutStage) }
            }
            RolloutStep::Admitted { ref wave, begins, .. } => {
                let action = if begins { ChangeAction::RolloutStage } else { ChangeAction::RolloutAdmit };
                let cohort = Some(WaveCounts {
                    admitted: wave.admitted.len(),
                    expected: wave.expected,
                    removed: wave.removed.len(),
                });
                AuditChange { cohort, stage: Some(wave.stage + 1), ..event.label.audited(action) }
            }
            RolloutStep::Paused => event.label.audited(ChangeAction::RolloutPause),
            RolloutStep::Resumed => event.label.audited(ChangeAction::RolloutResume),
            RolloutStep::Released => event.label.audited(ChangeAction::RolloutRelease),
            RolloutStep::StartAwaited { step: StartStep::Wait(_), .. } => {
                AuditChange { kind: Some("waiting"), ..event.label.audited(ChangeAction::RolloutGuard) }
            }
            RolloutStep::GuardStarted { .. } | RolloutStep::StartAwaited { .. } => AuditChange {
                kind: Some(GuardState::Watching.name()),
                ..event.label.audited(ChangeAction::RolloutGuard)
            },
            RolloutStep::GuardEnded { state, ref reason } => {
                let is_undo = state == GuardState::Undone;
                let action = if is_undo { ChangeAction::RolloutUndo } else { ChangeAction::RolloutGuard };
                AuditChange {
                    kind: Some(state.name()),
                    reason: Some(reason.as_str()).filter(|text| !text.is_empty()),
                    ..event.label.audited(action)
                }
            }
            RolloutStep::Recalled => event.label.audited(ChangeAction::RolloutRecall),
            RolloutStep::Switched { ref step, .. } => AuditChange {
                kind: Some(if matches!(step, SwitchStep::Begin { .. }) { "began" } else { "ended" }),
                ..event.label.audited(ChangeAction::RolloutSwitchBack)
            },
            RolloutStep::Found(_) | RolloutStep::PauseReported => return None,
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let event: &'a RolloutEvent = self;
        let id = &event.label.id;
        let needs = Some((Permission::DocumentRead, Resource::Project(&id.project)));
        let effect = EventEffect::new(EffectAction::Update, ResourceKind::ChangeRequest, &id.path(), needs);
        (!matches!(event.step, RolloutStep::Found(_))).then_some(effect)
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}
