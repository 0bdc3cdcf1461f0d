//! The process tree of a command: all descendants of the supervisor, except those that existed before the command. A
//! process stays in the tree when it leaves its group or loses its parent, as far as [`ProcessFamily`] can follow it.

use super::spawn::Launch;
use guardian_toolkit::failure::Result;
use guardian_toolkit::process::orphans;
use guardian_toolkit::process::signals::{kill_with_descendants, send};
use nix::unistd::{getpgid, getpgrp};
use operating_system::processes::{Descendant, ProcessFamily};
use rustix::process::{Pid, Signal, WaitStatus, getpid, kill_process_group};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::process::ExitStatusExt as _;
use std::process::ExitStatus;
use tokio::sync::oneshot::{self, error::TryRecvError};

/// A command and the processes that it has started.
#[derive(Debug)]
pub struct ProcessTree {
    family: ProcessFamily,
    /// The process id of the command; `None` once it is reaped, because the id may then be reused.
    command: Option<i32>,
    /// The process group of the command, if it has its own.
    own_group: Option<i32>,
    /// Whether only the command counts.
    is_single: bool,
    /// The descendants that existed before the command, such as the reader in `guardian run … 2> >(logger)`.
    older: BTreeSet<i32>,
    /// The processes that were asked to exit. Many programs take a second request as an order to skip their cleanup.
    asked: BTreeSet<i32>,
    /// The receivers of the exit status of each [`SideCommand`].
    beside: BTreeMap<i32, oneshot::Sender<ExitStatus>>,
}

/// A command that runs beside a tree, and gets none of its signals. The tree reaps it, as it does all children.
/// Dropping it kills the command with its descendants, unless it has exited.
#[derive(Debug)]
pub struct SideCommand {
    id: i32,
    status: oneshot::Receiver<ExitStatus>,
}

impl SideCommand {
    /// Waits for the exit, which is noticed only while the tree is supervised.
    pub async fn wait(&mut self) -> ExitStatus {
        let Ok(status) = (&mut self.status).await else { return std::future::pending().await };
        status
    }
}

impl Drop for SideCommand {
    fn drop(&mut self) {
        if self.status.try_recv() == Err(TryRecvError::Empty) {
            kill_with_descendants(self.id);
        }
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        self.beside.keys().copied().for_each(kill_with_descendants);
    }
}

impl ProcessTree {
    /// Starts the command.
    pub fn start(launch: Launch<'_>, in_own_group: bool) -> Result<Self> {
        let mut family = ProcessFamily::adopt_orphans();
        if !in_own_group {
            family.include_group(getpgrp().as_raw());
        }
        let older = family.members(&BTreeSet::new());

        let is_single = launch.options.single_process;
        let command = launch.spawn(in_own_group)?;
        if in_own_group {
            family.include_group(command);
        }

        Ok(Self {
            family,
            command: Some(command),
            own_group: in_own_group.then_some(command),
            is_single,
            older: older.iter().map(|process| process.id).collect(),
            asked: BTreeSet::new(),
            beside: BTreeMap::new(),
        })
    }

    pub fn start_beside(&mut self, launch: Launch<'_>) -> Result<SideCommand> {
        let id = launch.spawn(true)?;
        let (sender, status) = oneshot::channel();
        self.older.insert(id);
        self.beside.insert(id, sender);
        Ok(SideCommand { id, status })
    }

    /// Reaps the processes that have exited. Returns the status of the command if it has exited or was suspended.
    pub fn reap(&mut self) -> Option<WaitStatus> {
        let mut found = None;
        for (id, status) in orphans::reap() {
            if self.command == Some(id) {
                found = Some(status);
                self.command = self.command.filter(|_| status.stopped());
            } else if !status.stopped() {
                self.older.remove(&id);
                if let Some(receiver) = self.beside.remove(&id) {
                    // Nobody waits for a command that was killed.
                    let _ = receiver.send(ExitStatus::from_raw(status.as_raw()));
                }
            }
        }
        found
    }

    /// The processes, parents first.
    pub fn members(&mut self) -> Vec<Descendant> {
        let mut members = self.family.members(&self.older);
        members.retain(|member| !self.is_single || Some(member.id) == self.command);
        // Without a list of processes, only the command is known.
        let parent = getpid().as_raw_pid();
        let command = |id| Descendant { id, parent, is_stopped: false, handles_interrupt: Some(false) };
        if members.is_empty() { self.command.map(command).into_iter().collect() } else { members }
    }

    /// Whether the command is in the process group of the supervisor, and so gets the same signals from a terminal.
    pub fn shares_group(&self) -> bool {
        self.command.is_none_or(|command| group_of(command) == group_of(0))
    }

    /// Whether a process of the tree was asked to exit.
    pub fn was_asked(&self, id: i32) -> bool {
        self.asked.contains(&id)
    }

    /// Sends a signal to the command alone.
    pub fn signal_command(&self, signal: Signal) {
        if let Some(command) = self.command {
            send(command, signal);
        }
    }

    /// Asks the command alone to exit, unless it was asked before. [`Self::terminate`] then spares its children.
    pub fn ask_command(&mut self, signal: Signal) {
        let command = self.members().into_iter().find(|member| Some(member.id) == self.command);
        if let Some(command) = command.filter(|command| !self.was_asked(command.id)) {
            send(command.id, signal);
            self.note_asked(command);
        }
    }

    /// Sends a signal to every process, once.
    pub fn signal_all(&mut self, signal: Signal) {
        let members = self.members();
        // A signal to the group also reaches a process that is being started.
        let group = self.own_group.filter(|_| self.command.is_some());
        if let Some(group) = group.and_then(Pid::from_raw) {
            let _ = kill_process_group(group, signal);
        }
        for member in members {
            if group.is_none() || group_of(member.id) != group {
                send(member.id, signal);
            }
            if signal == Signal::TERM {
                self.note_asked(member);
            }
        }
    }

    /// Counts the processes that handle Ctrl-C as asked to exit. Returns whether that is unknown for any of them.
    pub fn note_interrupt(&mut self) -> bool {
        let group = self.own_group.or_else(|| group_of(0));
        let mut reached = self.members();
        reached.retain(|member| group_of(member.id) == group);

        let handlers = reached.iter().filter(|member| member.handles_interrupt == Some(true));
        self.asked.extend(handlers.map(|member| member.id));
        reached.iter().any(|member| member.handles_interrupt.is_none())
    }

    /// Sends TERM to the processes that were not asked to exit. Spares the children of processes that were asked
    /// earlier, because those children may be doing the cleanup.
    pub fn terminate(&mut self) {
        if self.asked.is_empty() {
            return self.signal_all(Signal::TERM);
        }
        let mut spared = self.asked.clone();
        for member in self.members() {
            if spared.contains(&member.id) || spared.contains(&member.parent) {
                spared.insert(member.id);
            } else {
                send(member.id, Signal::TERM);
                self.note_asked(member);
            }
        }
    }

    fn note_asked(&mut self, member: Descendant) {
        self.asked.insert(member.id);
        if member.is_stopped {
            send(member.id, Signal::CONT);
        }
    }
}

/// The process group of a process, or of this process for 0.
fn group_of(id: i32) -> Option<i32> {
    getpgid(Some(nix::unistd::Pid::from_raw(id))).ok().map(nix::unistd::Pid::as_raw)
}
