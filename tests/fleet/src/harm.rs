//! What the new value of a harmful change does to a process that runs it.

use crate::promises::{Symptom, Victim};
use crate::scenario::{HarmKind, SECOND, START};
use crate::world::{FleetEvent, ProcessEvent, World};

impl World<'_> {
    /// Schedules the harm, if the process runs the new value and is open to it.
    pub fn expose(&mut self, slot: usize) {
        let Some(harm) = self.scenario.harm else { return };
        let is_spared = harm.target.is_some_and(|target| target != self.slots[slot].deployment)
            || (harm.spares_half && slot % 2 == 1)
            || (harm.is_in_guard && !self.oracle.is_first_applied());
        let process = self.process(slot);
        if !is_spared && process.changes[0].since.is_some() {
            let load = process.loads;
            self.after(harm.after, slot, ProcessEvent::Harm { load });
        }
    }

    pub fn suffer(&mut self, slot: usize) {
        let harm = self.scenario.harm.expect("the change is harmful");
        let deployment = self.deployment(slot);
        self.note_of(slot, format_args!("SUFFERS {:?}", harm.kind));
        self.count_events(slot);
        let now = self.now;
        let process = self.process(slot);
        let candidates =
            (0..2).filter(|at| process.changes[*at].is_candidate && process.changes[*at].since.is_some());
        let newest = candidates.max_by_key(|at| process.changes[*at].since);
        match (harm.kind, newest) {
            (HarmKind::Rejection, _) if process.changes[0].is_candidate => self.reject(slot, 0),
            (HarmKind::Rejection, _) => {}
            (HarmKind::Unhealthy, _) if process.is_failing => {}
            (HarmKind::Exit, Some(blamed)) if deployment.restarts => {
                process.is_failing = true;
                self.reject(slot, blamed);
            }
            (HarmKind::Unhealthy, Some(blamed)) if deployment.has_health => {
                process.is_failing = true;
                self.reject(slot, blamed);
            }
            (HarmKind::Unhealthy, None) if deployment.has_health && !deployment.is_old => {
                process.is_failing = true;
                self.record_victim(slot, Symptom::Complaint);
                self.report(slot);
            }
            (HarmKind::Unhealthy, _) => self.record_victim(slot, Symptom::Unchecked),
            (HarmKind::Exit, _) => {
                self.record_victim(slot, Symptom::Death);
                self.crash(slot);
            }
            (HarmKind::Death, _) => {
                self.record_victim(slot, Symptom::Death);
                self.vanish(slot, !deployment.keeps_names);
            }
            (HarmKind::Hang, _) => {
                process.is_hung = true;
                let load = process.loads;
                self.after(harm.probe, slot, ProcessEvent::Probe { load });
            }
            (HarmKind::PoliteExit, _) => {
                self.record_victim(slot, Symptom::Goodbye);
                self.say_goodbye(slot);
                self.end(slot);
                let pause = if deployment.has_health { 10 } else { 300 } * SECOND;
                self.schedule(now + pause, FleetEvent::Boot { slot, is_renamed: !deployment.keeps_names });
            }
            (
                HarmKind::Stall
                | HarmKind::ClientErrors
                | HarmKind::Slowdown
                | HarmKind::LostTraffic
                | HarmKind::CpuSpin,
                _,
            ) => {
                process.work.harmed_since.get_or_insert(now);
                self.record_victim(slot, Symptom::Work);
            }
            (HarmKind::Errors | HarmKind::SharedErrors, _) => {
                process.errs_since.get_or_insert(now);
                if harm.kind == HarmKind::SharedErrors {
                    self.broken_deployments.insert(self.slots[slot].deployment);
                }
                let has_signals = deployment.events_per_second > 0;
                self.record_victim(slot, if has_signals { Symptom::Errors } else { Symptom::Uncounted });
            }
        }
    }

    pub fn fail_probe(&mut self, slot: usize) {
        self.record_victim(slot, Symptom::Goodbye);
        self.stop(slot, !self.deployment(slot).keeps_names);
    }

    fn reject(&mut self, slot: usize, change: usize) {
        self.record_victim(slot, if change == 0 { Symptom::Complaint } else { Symptom::WrongBlame });
        self.process(slot).changes[change].is_rejected = true;
        self.report(slot);
        self.load(slot);
    }

    fn record_victim(&mut self, slot: usize, symptom: Symptom) {
        let at = self.now;
        let judged_since = self.oracle.guard_began().unwrap_or(START);
        let process = self.process(slot);
        let victim = Victim {
            slot,
            symptom,
            at,
            ran_for: at - process.changes[0].since.expect("it runs the new value"),
            is_young: process.started > judged_since,
            was_sick: self.slots[slot].ailment.is_some(),
            deployment: self.slots[slot].deployment,
        };
        self.oracle.victims.push(victim);
    }
}
