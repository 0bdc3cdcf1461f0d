//! Judges each step of a rollout by what the processes really ran. From the server it takes only the number of the
//! stage, and how the request and its guard have ended.

use crate::cluster::request_id;
use crate::promises::{Excuse, OrdinaryEnd, PassedStage, Symptom, Victim};
use crate::scenario::{Disturbance, SECOND, START, Scenario};
use crate::world::World;
use domain::{ChangeRequest, Ending, GuardState, StopCode};
use std::collections::BTreeMap;
use std::fmt::{self, Arguments, Display, Formatter};

/// By this time every rollout has ended.
const END: u32 = START + 2 * 3600 * SECOND;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Violation {
    Share,
    LateGroupUnbaked,
    Pace,
    PaceOfReturn,
    HarmLeftStage,
    HarmPassedGuard,
    HarmLasted,
    EmptyGuardPassed,
    RouteNotNamed,
    PassingAboveLimit,
    Unproven,
    NoWorkShown,
    ExitsSpread,
    SharedFailureLasted,
    NotBackOnStable,
    FixAborted,
    NeverEnded,
    Panic,
}

#[derive(Clone, Copy)]
pub enum Verdict {
    Applied,
    Aborted { stage: usize, code: Option<StopCode> },
    Undone { code: Option<StopCode> },
}

impl Display for Verdict {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let name = |code: &Option<StopCode>| code.map_or("no code", StopCode::name);
        match self {
            Self::Applied => write!(out, "applied"),
            Self::Aborted { stage, code } => write!(out, "aborted in stage {stage} ({})", name(code)),
            Self::Undone { code } => write!(out, "undone by its guard ({})", name(code)),
        }
    }
}

#[derive(Default)]
pub struct RunResult {
    /// The first one of each kind.
    pub violations: BTreeMap<Violation, String>,
    /// Why the harm could leave a stage. Of several reasons, the last in their order.
    pub excuse: Option<Excuse>,
    /// By change: the server's reason for its abort or undo.
    pub stops: BTreeMap<usize, String>,
    /// By change: how it has ended.
    pub verdicts: BTreeMap<usize, Verdict>,
    /// Whether the first change was stopped before its last stage.
    pub is_stopped_early: bool,
    pub duration_ratio: Option<f64>,
    pub commands: u64,
    pub delayed_reports: u64,
    pub trace: Vec<String>,
    pub digest: Option<u64>,
}

#[derive(Default)]
pub struct Oracle {
    pub result: RunResult,
    pub rollouts: Vec<RolloutCourse>,
    /// By deployment: its largest size.
    pub sizes: Vec<u32>,
    /// By deployment and change: the longest run in one process.
    pub runs: Vec<[u32; 2]>,
    /// By deployment: the requests that were served with the first change.
    pub work_with_change: Vec<u64>,
    /// Those of the present stage.
    pub victims: Vec<Victim>,
    pub ordinary_ends: Vec<OrdinaryEnd>,
    pub late_since: u32,
    /// When a process last ended.
    pub last_end: u32,
    /// Whether a process has loaded configs since the last check of the limits.
    pub has_news: bool,
    pub is_finished: bool,
    /// The commands that are not of the rollouts.
    pub other_commands: u64,
    last_outage_at: u32,
}

#[derive(Default)]
pub struct RolloutCourse {
    pub stages: usize,
    pub first_stage_at: u32,
    pub stopped_at: Option<u32>,
    stage_at: u32,
    is_applied: bool,
    is_over: bool,
    detail: String,
}

impl Oracle {
    pub fn new(scenario: &Scenario) -> Self {
        let count = scenario.deployments.len();
        Self {
            sizes: vec![0; count],
            runs: vec![[0; 2]; count],
            work_with_change: vec![0; count],
            ..Self::default()
        }
    }

    pub fn begin(&mut self, commands: u64) {
        if self.rollouts.is_empty() {
            self.other_commands = commands;
        }
        self.rollouts.push(RolloutCourse::default());
    }

    /// `None` before the first change is applied.
    pub fn guard_began(&self) -> Option<u32> {
        self.rollouts.first().filter(|first| first.is_applied).map(|first| first.stage_at)
    }

    pub fn is_first_applied(&self) -> bool {
        self.rollouts.first().is_some_and(|first| first.is_applied)
    }
}

impl World<'_> {
    pub fn violate(&mut self, kind: Violation, text: Arguments<'_>) {
        if !self.oracle.result.violations.contains_key(&kind) {
            self.note(format_args!("VIOLATION {kind:?}: {text}"));
            self.oracle.result.violations.insert(kind, text.to_string());
        }
    }

    pub fn record_runs(&mut self, slot: usize) {
        let changes = self.process(slot).changes;
        for (longest, change) in self.oracle.runs[self.slots[slot].deployment].iter_mut().zip(changes) {
            *longest = change.since.map_or(0, |since| self.now - since).max(*longest);
        }
    }

    pub fn record_ordinary_end(&mut self, slot: usize, symptom: Symptom) {
        self.oracle.ordinary_ends.push(OrdinaryEnd {
            deployment: self.slots[slot].deployment,
            symptom,
            at: self.now,
        });
    }

    pub fn observe_rollouts(&mut self) {
        if self.cluster.outage.is_some() {
            self.oracle.last_outage_at = self.now;
        }
        let state = self.cluster.test.node.state();
        for change in 0..self.oracle.rollouts.len() {
            match self.oracle.rollouts[change] {
                RolloutCourse { is_over: true, .. } => continue,
                RolloutCourse { stopped_at: Some(at), .. } => self.check_return(change, at),
                _ => self.observe(change, state.change(&request_id(change)).expect("a request")),
            }
            if self.trace.is_some() {
                let detail = self.cluster.detail(change);
                if detail != self.oracle.rollouts[change].detail {
                    self.note(format_args!("#{} says: {detail}", change + 1));
                    self.oracle.rollouts[change].detail = detail;
                }
            }
        }
        let over = self.oracle.rollouts.iter().filter(|rollout| rollout.is_over).count();
        self.oracle.is_finished = over == self.scenario.changes.len() || self.now >= END;
        self.oracle.result.commands = self.cluster.test.node.proposals() - self.oracle.other_commands;
        if self.now >= END {
            self.violate(Violation::NeverEnded, format_args!("{}", self.cluster.detail(0)));
        }
    }

    fn observe(&mut self, change: usize, request: &ChangeRequest) {
        let RolloutCourse { stages, stage_at, is_applied, .. } = self.oracle.rollouts[change];
        let begun = request.rollout.as_ref().map_or(0, |rollout| rollout.stages.len());
        if begun > stages {
            self.note(format_args!("#{} BEGINS STAGE {begun}", change + 1));
            self.pass(change);
            self.oracle.rollouts[change].stages = begun;
        }
        let Some(end) = &request.end else { return };
        if end.ending != Ending::Applied {
            let verdict = Verdict::Aborted { stage: begun, code: request.stop_code() };
            return self.record_stop(change, verdict, end.reason.as_str());
        }
        if !is_applied {
            return self.record_applied(change);
        }
        match request.guard() {
            Some(guard) if guard.state == GuardState::Undone => {
                let verdict = Verdict::Undone { code: request.stop_code() };
                self.record_stop(change, verdict, guard.reason.as_str());
            }
            Some(guard) if guard.state == GuardState::Watching => {}
            // A guard that ends early is still answerable for its whole time.
            _ if self.now < stage_at + self.scenario.plan.guard_seconds.unwrap_or(0) * SECOND => {}
            _ => {
                self.check_untested_guard(change, request);
                self.pass(change);
                self.oracle.rollouts[change].is_over = true;
            }
        }
    }

    /// A guard may end without any instance, as after a scale-in, but must say so.
    fn check_untested_guard(&mut self, change: usize, request: &ChangeRequest) {
        let is_empty = self.slots.iter().all(|slot| slot.process.is_none());
        let is_settled = self.cluster.outage.is_none() && self.now > self.oracle.last_end + 45 * SECOND;
        let has_run_out = request.guard().is_some_and(|guard| !guard.has_ended_early());
        if is_empty && is_settled && has_run_out && request.untested_guard().is_none() {
            self.violate(Violation::EmptyGuardPassed, format_args!("#{} counts as tested", change + 1));
        }
    }

    fn record_applied(&mut self, change: usize) {
        self.note(format_args!("#{} IS APPLIED", change + 1));
        self.oracle.result.verdicts.insert(change, Verdict::Applied);
        self.pass(change);
        self.oracle.rollouts[change].is_applied = true;
        self.oracle.rollouts[change].is_over = self.scenario.plan.guard_seconds.is_none();
        if change == 0 {
            self.oracle.result.duration_ratio = Some(self.duration_ratio());
            if self.scenario.harm.is_some_and(|harm| harm.is_in_guard) {
                for slot in self.running_slots() {
                    self.expose(slot);
                }
            }
        }
    }

    fn record_stop(&mut self, change: usize, verdict: Verdict, reason: &str) {
        self.note(format_args!("#{} IS STOPPED: {reason}", change + 1));
        self.oracle.rollouts[change].stopped_at = Some(self.now);
        self.oracle.result.verdicts.insert(change, verdict);
        self.oracle.result.stops.insert(change, reason.to_owned());
        if change == 0 {
            self.check_spread();
            self.broken_deployments.clear();
            self.oracle.result.is_stopped_early =
                self.oracle.rollouts[0].stages < self.scenario.plan.stages.len();
        }
        if self.scenario.routes.is_some() {
            self.check_route_is_named(reason);
            self.check_stop_is_quick();
        }
        if self.scenario.has(Disturbance::BrokenStable) {
            self.violate(Violation::FixAborted, format_args!("{reason}"));
        }
    }

    /// The present stage, or the guard, has let the change through.
    fn pass(&mut self, change: usize) {
        let course = &mut self.oracle.rollouts[change];
        let began = std::mem::replace(&mut course.stage_at, self.now);
        let stage = PassedStage { began, stages: course.stages, is_guard: course.is_applied };
        if stage.stages == 0 {
            course.first_stage_at = self.now;
            return;
        }
        if !stage.is_guard {
            self.check_proof(change, stage.stages);
            self.check_work(stage.stages);
        }
        if self.scenario.routes.is_some() {
            self.check_routes(stage);
        }
        if change == 0 && self.scenario.harm.is_some_and(|harm| harm.is_in_guard == stage.is_guard) {
            self.check_spread();
            self.check_victims(stage);
            self.oracle.victims.clear();
        }
    }

    fn check_victims(&mut self, stage: PassedStage) {
        let groups = self.groups(Some(0));
        let mut gravest = self.oracle.result.excuse.take().unwrap_or(Excuse::NoMemberHarmed);
        for victim in self.oracle.victims.clone() {
            let group =
                groups.iter().find(|group| group.has(victim.deployment)).expect("it reads a changed key");
            let Some(excuse) = self.excuse(stage, group, &victim) else {
                let kind = if stage.is_guard { Violation::HarmPassedGuard } else { Violation::HarmLeftStage };
                let ago = self.now - victim.at;
                return self.violate(kind, format_args!("{:?} {ago} ms ago in {group:?}", victim.symptom));
            };
            gravest = gravest.max(excuse);
        }
        self.note(format_args!("the harm escapes: {gravest:?}"));
        self.oracle.result.excuse = Some(gravest);
    }

    /// A process that needs no turn is back on stable within 2 seconds. The others have a restart and a report for each
    /// wave. The time of a node's fault does not count.
    fn check_return(&mut self, change: usize, stopped_at: u32) {
        let waited = self.now - stopped_at.max(self.oracle.last_outage_at);
        let slowest =
            self.scenario.deployments.iter().map(|deployment| deployment.startup).max().unwrap_or(0);
        let waves = 200 / self.scenario.pace(100) * if self.scenario.changes.len() > 1 { 2 } else { 1 };
        let mut left = self.running_slots();
        left.retain(|slot| {
            self.process(*slot).changes[change].since.is_some() && !self.process(*slot).is_stopping
        });
        let overdue = left.iter().find(|slot| {
            let deployment = self.deployment(**slot);
            waited
                > if deployment.restarts && !deployment.is_old {
                    waves * (slowest + 15 * SECOND)
                } else {
                    2 * SECOND
                }
        });
        if let Some(slot) = overdue {
            let name = self.slots[*slot].identity().name.clone();
            self.violate(Violation::NotBackOnStable, format_args!("{name} runs it after {waited} ms"));
        }
        self.oracle.rollouts[change].is_over = left.is_empty() || overdue.is_some();
    }
}
