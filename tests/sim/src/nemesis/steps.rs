//! Kills the leader in the middle of the steps of rollouts.

use super::Nemesis;
use crate::disk::Crash;
use crate::rollouts::PROJECT;
use crate::trace::Trace;
use adapter_raft::codec::command::decode_command;
use adapter_raft::type_config::LogEntry;
use domain::{ChangeCommand, Command, ContractCommand, RolloutAction};
use openraft::EntryPayload;
use rand::RngExt as _;
use std::ops::Range;
use turmoil::Sim;

/// The time from the step's entry in the leader's log to the kill, in virtual milliseconds. The entry is then lost,
/// replicated or committed.
const DELAY_MS: Range<u64> = 0..12;
/// The leader's downtime.
const AWAY_MS: Range<u64> = 1..600;
/// For each kind, the probability that a step is taken as the occasion. The rare steps get more.
const CHANCES: [f64; 5] = [0.1, 0.1, 0.4, 1.0, 0.2];

/// The names of these kills among the faults.
pub const STEP_KILLS: [&str; 5] = [
    "kill-at-rollout-start",
    "kill-at-first-cohort",
    "kill-at-next-stage",
    "kill-at-rollout-apply",
    "kill-at-rollout-abort",
];

/// The state of these kills. A run has one for each kind of step, so that the cluster also gets work done.
#[derive(Default)]
pub(super) struct StepKills {
    /// Whether each kill that is left takes its next occasion.
    pub(super) are_certain: bool,
    done: Vec<&'static str>,
    /// The next log index to look at.
    index: u64,
    /// The time, the machine and the name of the next kill.
    due: Option<(u64, usize, &'static str)>,
}

impl Nemesis {
    /// From now on, kills the leader at the next step of each kind that has had no kill yet.
    pub fn complete_step_kills(&mut self) {
        self.step_kills.are_certain = true;
        self.step_kills.due = None;
    }

    pub(super) fn kill_at_step(&mut self, sim: &mut Sim<'_>, trace: &mut Trace) {
        if self.step_kills.due.is_none() {
            self.step_kills.due = self.find_step(trace.now_ms);
        }
        let Some((_, at, name)) = self.step_kills.due.take_if(|(due_ms, ..)| *due_ms <= trace.now_ms) else {
            return;
        };
        if self.leader() == Some(at) {
            self.step_kills.done.push(name);
            // The next leader's log may be shorter.
            self.step_kills.index = 0;
            trace.count(name, format_args!("{}", self.machines[at].host()));
            let outage = self.random.random_range(AWAY_MS);
            self.crash(sim, trace, at, Crash::Kill, outage);
        }
    }

    /// Looks at the entries that the leader has appended and not yet applied.
    fn find_step(&mut self, now_ms: u64) -> Option<(u64, usize, &'static str)> {
        let next = self.step_kills.index;
        self.machines.iter().any(|machine| machine.disks.log.last_index() >= next).then_some(())?;
        let leader = self.leader()?;
        let machine = &self.machines[leader];
        let entries = machine.disks.log.entries_from(next.max(machine.node()?.applied().index + 1));
        self.step_kills.index = machine.disks.log.last_index() + 1;
        let (name, chance) =
            entries.iter().filter_map(kill_at).find(|(name, _)| !self.step_kills.done.contains(name))?;
        let is_taken = self.step_kills.are_certain || self.random.random_bool(chance);
        is_taken.then(|| (now_ms + self.random.random_range(DELAY_MS), leader, name))
    }
}

/// The name and the probability of a kill at this entry; `None` unless it is a step of a rollout.
fn kill_at(entry: &LogEntry) -> Option<(&'static str, f64)> {
    let EntryPayload::Normal(payload) = &entry.payload else { return None };
    let command = match decode_command(&payload.command).ok()?.command {
        Command::Contract(ContractCommand::Checked { command, .. }) => *command,
        other => other,
    };
    let [start, first_cohort, next_stage, apply, abort] =
        std::array::from_fn(|kind| (STEP_KILLS[kind], CHANCES[kind]));
    match command {
        Command::Change(ChangeCommand::Apply { id, .. }) if id.project.as_str() == PROJECT => Some(start),
        Command::Change(ChangeCommand::Finish { .. }) => Some(apply),
        Command::Rollout(step) => match step.action {
            RolloutAction::Admit(wave) if wave.stage == 0 => Some(first_cohort),
            RolloutAction::Admit(_) => Some(next_stage),
            RolloutAction::Abort { .. } | RolloutAction::AbortAtOnce { .. } => Some(abort),
            RolloutAction::Place(_)
            | RolloutAction::Pause
            | RolloutAction::Resume
            | RolloutAction::Release
            | RolloutAction::PassGuard { .. }
            | RolloutAction::FailGuard { .. }
            | RolloutAction::AwaitStart { .. }
            | RolloutAction::Switch { .. }
            | RolloutAction::ReportPause => None,
        },
        _ => None,
    }
}
