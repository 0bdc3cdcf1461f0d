//! What a rollout promises about the work of its cohort, and about how far and for how long certain harm can spread.

use crate::groups::Group;
use crate::oracle::Violation;
use crate::promises::{Excuse, PassedStage, Victim};
use crate::scenario::{Disturbance, HarmKind, SECOND, START};
use crate::workload::WorkDisturbanceKind;
use crate::world::World;
use std::collections::BTreeSet;

/// Harm is promised to be caught from so many requests a second and instance, once it has lasted [`LASTING`].
const PROMISED_RATE: f64 = 2.0;
const LASTING: u32 = 15 * SECOND;
/// A process has reported its work after this time.
const REPORTED_PAST: u32 = 15 * SECOND;
/// The design's 120 seconds, and the time to notice the errors.
const SHARED_FAILURE_MAX: u32 = 180 * SECOND;
const MOVING_WORK: [WorkDisturbanceKind; 4] = [
    WorkDisturbanceKind::UnevenWorkers,
    WorkDisturbanceKind::IdleWorkers,
    WorkDisturbanceKind::BlueToGreen,
    WorkDisturbanceKind::DrainedHost,
];

impl World<'_> {
    /// Why a stage may pass although the change harms the work of this victim; `None` if it must not.
    pub fn excuse_work(&self, stage: PassedStage, group: &Group, victim: &Victim) -> Option<Excuse> {
        let kind = self.scenario.harm?.kind;
        let deployment = &self.scenario.deployments[victim.deployment];
        if deployment.work.is_none() {
            return Some(Excuse::NoMeasures);
        }

        let (members, stable) = self.members_and_stable(group);
        let process = |slot: &usize| self.slots[*slot].process.as_ref().expect("it runs");
        let is_harmed = |slot| {
            process(slot).work.harmed_since.is_some_and(|at| at + deployment.startup + LASTING <= self.now)
        };
        let has_work = |slot: &usize| self.demand(*slot) >= PROMISED_RATE;
        let is_reference = |slot: &usize| has_work(slot) && process(slot).started < START;

        let needs_stable = matches!(kind, HarmKind::Slowdown | HarmKind::CpuSpin | HarmKind::LostTraffic);
        // Traffic that moves to new instances is a switch from blue to green, so its reference needs a past of its own.
        let had_traffic = |slot: &usize| process(slot).started + deployment.startup + REPORTED_PAST < START;
        let is_peer =
            |slot: &usize| is_reference(slot) && (kind != HarmKind::LostTraffic || had_traffic(slot));
        let has_stable = !stage.is_guard && deployment.size > 1 && stable.iter().any(is_peer);
        let has_past = members.iter().any(is_reference) || (has_stable && kind != HarmKind::LostTraffic);

        if !members.iter().any(has_work) {
            Some(Excuse::LittleWork)
        } else if group.deployments.len() > 1 || !members.iter().all(is_harmed) {
            Some(Excuse::PartOfCohort)
        } else if !has_past || (needs_stable && !has_stable) {
            Some(Excuse::NoReference)
        } else {
            self.is_masked(kind).then_some(Excuse::MaskedByDisturbance)
        }
    }

    /// Where processes and nodes stay, a stage passes only after its cohort has done work, if the service has any.
    pub fn check_work(&mut self, stages: usize) {
        let is_mild = |disturbance: &Disturbance| {
            matches!(
                disturbance,
                Disturbance::SickInstances | Disturbance::CrashLoops | Disturbance::SlowStarts
            )
        };
        if !self.scenario.disturbances.iter().all(is_mild)
            || self.scenario.harm.is_some_and(|harm| !harm.is_in_guard)
        {
            return;
        }
        let moves_work = MOVING_WORK.iter().any(|kind| self.scenario.is_disturbed_by(*kind));

        for group in self.groups(Some(0)) {
            let [deployment] = group.deployments[..] else { continue };
            let (members, stable) = self.members_and_stable(&group);
            let least_rate = if moves_work { PROMISED_RATE } else { 0.2 };
            let is_due = !members.is_empty() && stable.iter().any(|slot| self.demand(*slot) >= least_rate);

            let done = self.oracle.work_with_change[deployment];
            // An idle instance that must restart for a change keeps its place.
            let is_kept = self.scenario.deployments[deployment].restarts && moves_work;
            if is_due && !is_kept && done < 5 {
                self.violate(
                    Violation::NoWorkShown,
                    format_args!("{done} requests until stage {stages} in {group:?}"),
                );
            }
        }
    }

    /// Without disturbances, polite exits reach at most two instances beyond the cohort, and a shared failure ends soon.
    pub fn check_spread(&mut self) {
        let Some(harm) =
            self.scenario.harm.filter(|harm| self.scenario.disturbances.is_empty() && !harm.is_in_guard)
        else {
            return;
        };
        let stages = self.oracle.rollouts[0].stages;

        for group in self.groups(Some(0)) {
            let [deployment] = group.deployments[..] else { continue };
            let victims = self.oracle.victims.iter().filter(|victim| victim.deployment == deployment);
            let reached = victims.clone().map(|victim| victim.slot).collect::<BTreeSet<_>>().len();
            let lasted = victims.map(|victim| self.now - victim.at).max().unwrap_or(0);

            let share = self.scenario.share(stages, group.environment, group.size) as usize;
            let has_events = self.scenario.deployments[deployment].events_per_second >= 20;
            if harm.kind == HarmKind::PoliteExit && reached > share + 2 {
                self.violate(Violation::ExitsSpread, format_args!("{reached} have exited in {group:?}"));
            } else if harm.kind == HarmKind::SharedErrors && has_events && lasted > SHARED_FAILURE_MAX {
                self.violate(Violation::SharedFailureLasted, format_args!("for {lasted} ms in {group:?}"));
            }
        }
    }

    /// Whether a disturbance changes the same measure in the past or on the stable instances.
    fn is_masked(&self, harm: HarmKind) -> bool {
        let alike: &[WorkDisturbanceKind] = match harm {
            HarmKind::Slowdown => &[WorkDisturbanceKind::NoisyNeighbour],
            HarmKind::CpuSpin => &[WorkDisturbanceKind::BatchJobs],
            HarmKind::LostTraffic => &[WorkDisturbanceKind::BlueToGreen, WorkDisturbanceKind::DrainedHost],
            _ => &[],
        };
        alike.iter().any(|kind| self.scenario.is_disturbed_by(*kind))
    }

    /// The slots of healthy processes.
    fn members_and_stable(&self, group: &Group) -> (Vec<usize>, Vec<usize>) {
        let mut slots = self.running_slots();
        slots.retain(|slot| group.has(self.slots[*slot].deployment) && self.slots[*slot].ailment.is_none());
        slots.into_iter().partition(|slot| {
            self.slots[*slot].process.as_ref().is_some_and(|process| process.changes[0].since.is_some())
        })
    }
}
