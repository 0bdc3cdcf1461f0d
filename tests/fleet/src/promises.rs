//! The harm that a rollout does not promise to catch. Any other harm that leaves its stage is a violation. The rules
//! use only what really happened, and every escape under them is counted.

use crate::groups::Group;
use crate::scenario::{CHURN, Disturbance, HarmKind, SECOND, START};
use crate::world::World;

/// A process that has suffered the harm.
#[derive(Clone, Copy, Debug)]
pub struct Victim {
    pub slot: usize,
    pub deployment: usize,
    pub symptom: Symptom,
    pub at: u32,
    pub ran_for: u32,
    /// Whether it started during the rollout; in the guard, whether it started during that.
    pub is_young: bool,
    pub was_sick: bool,
}

/// The end of a process that a disturbance has caused.
pub struct OrdinaryEnd {
    pub deployment: usize,
    pub symptom: Symptom,
    pub at: u32,
}

/// How harm shows.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Symptom {
    /// A rejection, or a failed health check.
    Complaint,
    Death,
    Goodbye,
    Errors,
    /// In a measure of its work.
    Work,
    WrongBlame,
    Unchecked,
    Uncounted,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Excuse {
    /// No member suffered: the cohort missed the harmed half, environment or part of a pool, or its processes ended
    /// before the harm.
    NoMemberHarmed,
    /// A member that was sick before neither passes nor fails a stage.
    AlreadySick,
    /// The harm came after the bake, or to a member that churn brought in too late for its silence to show.
    AfterTheBake,
    /// The application has no health check, or an old client does not run it on stable configs.
    NoHealthCheck,
    /// An error rate shows only in signals. Old clients have none.
    NoSignals,
    /// A client with two candidates blames the newer one first.
    OtherChangeBlamed,
    /// At twice the rate of the group's ordinary ends, as many have a chance above 0.1 %.
    BackgroundExplains,
    /// One crash only prolongs a guard.
    SingleCrash,
    /// Only three goodbyes abort, two of them of young processes; from the last stage on, three of young ones.
    FewGoodbyes,
    /// One instance does not decide for three or more members by its numbers.
    ErrorsOfOneMember,
    /// Less than 10 % of the members' events were bad, or less than 20 events a second were counted for 30 seconds.
    WeakSignal,
    /// The client is of an earlier release.
    NoMeasures,
    /// No member had two requests a second.
    LittleWork,
    /// Some members were not harmed, or only for a few seconds.
    PartOfCohort,
    /// The measure needs stable instances or the cohort's own past, and there were none.
    NoReference,
    /// A disturbance has raised the reference.
    MaskedByDisturbance,
    /// The broken route has had too few calls, before the change or with it.
    FewCalls,
}

/// A stage, or the guard, that has just passed.
#[derive(Clone, Copy)]
pub struct PassedStage {
    pub began: u32,
    /// The number of stages that had begun.
    pub stages: usize,
    pub is_guard: bool,
}

impl World<'_> {
    /// Why the stage may pass in spite of this victim; `None` if it must not.
    pub fn excuse(&self, stage: PassedStage, group: &Group, victim: &Victim) -> Option<Excuse> {
        let bake = self.scenario.bake();
        let has_churn = CHURN.iter().any(|disturbance| self.scenario.has(*disturbance));
        let is_recent = victim.at > stage.began + bake && self.now < victim.at + 45 * SECOND;
        let is_late = victim.ran_for >= bake || (has_churn && is_recent && victim.symptom == Symptom::Death);
        if victim.was_sick {
            return Some(Excuse::AlreadySick);
        }
        if is_late && !stage.is_guard {
            return Some(Excuse::AfterTheBake);
        }
        let alike = self.oracle.victims.iter().filter(|other| {
            group.has(other.deployment) && other.symptom == victim.symptom && !other.was_sick
        });
        let count = alike.clone().count();
        let is_shared = self.scenario.harm.is_some_and(|harm| harm.kind == HarmKind::SharedErrors);
        match victim.symptom {
            Symptom::Unchecked => Some(Excuse::NoHealthCheck),
            Symptom::Uncounted => Some(Excuse::NoSignals),
            Symptom::WrongBlame => Some(Excuse::OtherChangeBlamed),
            Symptom::Death | Symptom::Goodbye
                if poisson_tail(2.0 * self.expected_ends(stage, group, victim.symptom), count) > 0.001 =>
            {
                Some(Excuse::BackgroundExplains)
            }
            Symptom::Death if stage.is_guard && self.oracle.victims.len() == 1 => Some(Excuse::SingleCrash),
            Symptom::Complaint | Symptom::Death => None,
            Symptom::Goodbye => {
                let needed = if stage.stages == self.scenario.plan.stages.len() { 3 } else { 2 };
                (count < 3 || alike.filter(|other| other.is_young).count() < needed)
                    .then_some(Excuse::FewGoodbyes)
            }
            Symptom::Work => self.excuse_work(stage, group, victim),
            Symptom::Errors if is_shared && self.scenario.deployments[victim.deployment].is_late => {
                Some(Excuse::NoReference)
            }
            Symptom::Errors => self.excuse_errors(group),
        }
    }

    /// For how long one process of each group must have run the candidate before a stage passes. Where the usual life
    /// is shorter than the bake, that life is enough. A life varies, so half of its mean is demanded.
    pub fn required_run(&self) -> u32 {
        let bake = self.scenario.bake();
        let is_short = self.scenario.has(Disturbance::Recycling) && self.worker_life * 3 / 4 < bake;
        if is_short { self.worker_life / 2 } else { bake }
    }

    /// The ordinary ends among the members during a stage, at the higher of the group's earlier and present rate.
    fn expected_ends(&self, stage: PassedStage, group: &Group, symptom: Symptom) -> f64 {
        let rate_since = |since: u32| {
            let ends = self.oracle.ordinary_ends.iter();
            let ends =
                ends.filter(|end| group.has(end.deployment) && end.symptom == symptom && end.at >= since);
            ends.map(|_| 1.0).sum::<f64>() / f64::from(self.now - since)
        };
        let rate = rate_since(START - self.scenario.history).max(rate_since(stage.began));
        let members = self.scenario.share(stage.stages, group.environment, group.size);
        rate * f64::from(self.now - stage.began) * f64::from(members) / f64::from(group.size)
    }

    fn excuse_errors(&self, group: &Group) -> Option<Excuse> {
        let mut members = 0;
        let mut erring = 0;
        let mut events = 0;
        let mut erring_events = 0;
        for (slot, process) in self.processes(group).filter(|(_, process)| process.changes[0].since.is_some())
        {
            let deployment = &self.scenario.deployments[slot.deployment];
            members += 1;
            events += deployment.events_per_second;
            let is_lasting =
                process.errs_since.is_some_and(|at| at + deployment.startup + 30 * SECOND <= self.now);
            if is_lasting && slot.ailment.is_none() && deployment.events_per_second > 0 {
                erring += 1;
                erring_events += deployment.events_per_second;
            }
        }
        if erring == 1 && members >= 3 {
            return Some(Excuse::ErrorsOfOneMember);
        }
        let bad = f64::from(erring_events) * self.scenario.harm?.error_rate;
        (erring_events < 20 || bad < 0.1 * f64::from(events)).then_some(Excuse::WeakSignal)
    }
}

/// The chance of at least `count` events where `mean` are expected.
fn poisson_tail(mean: f64, count: usize) -> f64 {
    let mut log_term = -mean;
    let mut tail = 1.0;
    for next in (1..u32::MAX).take(count) {
        tail -= log_term.exp();
        log_term += (mean.abs() / f64::from(next)).ln();
    }
    tail
}
