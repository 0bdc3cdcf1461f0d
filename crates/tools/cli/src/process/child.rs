//! Supervises a command: forwards signals, follows it into suspension, and stops its process tree.
//!
//! With a controlling terminal, the command stays in the process group of the supervisor. The shell's job control then
//! works for it, and for a script or a pipeline around it. Without a terminal, the command gets its own group, so that
//! a signal to the group of the supervisor reaches it only once.

use super::options::CommandOptions;
use super::signals::ProcessSignals;
use super::spawn::Launch;
use super::terminal::ControllingTerminal;
use super::tree::{ProcessTree, SideCommand};
use crate::output::note;
use futures_util::FutureExt as _;
use guardian_client::InstanceReporter;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::process::signals::exit_status;
use nix::unistd::{getpid, getsid};
use operating_system::signals::{ReceivedSignal, act_on};
use rustix::process::{Signal, WaitStatus};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// The signals after which the command is not started again, because the new command would never get them.
pub const SHUTDOWN: [Signal; 2] = [Signal::INT, Signal::TERM];
/// The signals that reach the whole tree, as they do from a terminal or a service manager. Other signals have a meaning
/// that the command defines, and would kill its workers.
const FOR_ALL: [Signal; 6] =
    [Signal::TERM, Signal::INT, Signal::QUIT, Signal::TSTP, Signal::CONT, Signal::WINCH];
/// Longest pause between two looks at a tree that is stopping. Only the exit of a direct child causes a signal.
const STOP_PAUSE: Duration = Duration::from_millis(200);
/// The time that processes get before TERM when their command exits by itself. A `tee` that reads the output of the
/// command needs it to write the last lines.
const DRAIN_TIME: Duration = Duration::from_secs(1);
/// Maximum wait for processes after KILL.
const KILL_TIMEOUT: Duration = Duration::from_secs(10);

/// A command that was started.
#[derive(Debug)]
pub struct Child {
    /// For an instance: learns of a shutdown when the signal arrives.
    pub reporter: Option<Arc<InstanceReporter>>,
    tree: ProcessTree,
    terminal: Option<ControllingTerminal>,
    options: CommandOptions,
    /// The signal that the command gets instead of TERM.
    stop_signal: Option<Signal>,
    /// The status of the command, once it has exited.
    status: Option<WaitStatus>,
    /// The signals that arrived and would have ended this process.
    fatal: Vec<Signal>,
    /// The signal that asked this process to suspend itself. It does so when the command has done so.
    suspension: Option<Signal>,
    /// When the processes are killed.
    deadline: Option<Instant>,
}

impl Child {
    /// Starts a command.
    pub fn start(launch: Launch<'_>) -> Result<Self> {
        let terminal = ControllingTerminal::open();
        let options = launch.options;
        let tree = ProcessTree::start(launch, terminal.is_none() && !options.single_process)?;
        Ok(Self {
            reporter: None,
            tree,
            terminal,
            options,
            stop_signal: None,
            status: None,
            fatal: Vec::new(),
            suspension: None,
            deadline: None,
        })
    }

    /// Sets the signal that asks the command to exit. Only the command gets it, because it could kill its workers.
    pub fn stopped_by(self, stop_signal: Option<Signal>) -> Self {
        Self { stop_signal, ..self }
    }

    pub fn start_beside(&mut self, launch: Launch<'_>) -> Result<SideCommand> {
        self.tree.start_beside(launch)
    }

    /// Forwards signals until the command exits. Returns its exit status, or 128 plus the number of the signal that
    /// killed it. Other processes of its tree may still run. The wait can be cancelled and repeated.
    pub async fn wait(&mut self, signals: &mut ProcessSignals) -> u8 {
        loop {
            if let Some(status) = self.status {
                self.take_terminal_back();
                return code(status);
            }
            let next = match self.deadline {
                Some(deadline) => timeout_at(deadline, signals.next()).await,
                None => Ok(signals.next().await),
            };
            if let Ok(received) = next {
                self.handle(received);
            } else {
                self.note_kill();
                self.tree.signal_all(Signal::KILL);
                self.deadline = None;
            }
        }
    }

    /// The first of these signals that has arrived.
    pub fn received(&self, signals: &[Signal]) -> Option<Signal> {
        self.fatal.iter().copied().find(|signal| signals.contains(signal))
    }

    /// Sends a signal to the command, unless it has exited.
    pub fn signal(&self, signal: Signal) {
        self.tree.signal_command(signal);
    }

    /// Ends the whole tree: with the stop signal and TERM, and with KILL after the stop timeout. Fails if processes
    /// survive even that.
    pub async fn stop(&mut self, signals: &mut ProcessSignals) -> Result {
        let was_interrupted = self.received(&[Signal::INT]).is_some()
            && self.status.map(code) == Some(exit_status(Signal::INT));
        // A process that may be cleaning up after Ctrl-C, or may have ignored it, gets time before TERM.
        let is_in_doubt = was_interrupted && self.tree.note_interrupt();
        let grace = if is_in_doubt { self.options.patience() / 2 } else { Duration::ZERO };

        let drains =
            self.status.is_some() && self.received(&[Signal::TERM, Signal::INT, Signal::QUIT]).is_none();
        let begin = Instant::now() + if drains { DRAIN_TIME } else { grace };
        let deadline = self.deadline.unwrap_or(begin + self.options.patience());

        if let Some(signal) = self.stop_signal {
            self.tree.ask_command(signal);
        }

        let mut killed_at = None;
        while let members @ [_, ..] = &self.tree.members()[..] {
            if Instant::now() < deadline {
                if Instant::now() >= begin {
                    self.tree.terminate();
                }
            } else {
                let since = killed_at.get_or_insert_with(|| {
                    self.note_kill();
                    Instant::now()
                });
                if since.elapsed() > KILL_TIMEOUT {
                    let ids: Vec<String> = members.iter().map(|member| member.id.to_string()).collect();
                    let message =
                        format!("these processes of the command cannot be killed: {}", ids.join(", "));
                    return Err(Failure::new(exit::FAILED, message));
                }
                self.tree.signal_all(Signal::KILL);
            }
            if let Ok(received) = timeout(STOP_PAUSE, signals.next()).await {
                self.handle_while_stopping(received);
            }
        }

        // A request to shut down that arrived during the last look must still prevent a restart.
        while let Some(received) = signals.next().now_or_never() {
            self.handle_while_stopping(received);
        }
        self.take_terminal_back();
        Ok(())
    }

    fn handle_while_stopping(&mut self, received: ReceivedSignal) {
        // A script that ends its own group with `kill 0` does not mean the supervisor.
        if received.signal == Signal::CHILD || !self.tree.was_asked(received.sender) {
            self.handle(received);
        }
    }

    fn handle(&mut self, received: ReceivedSignal) {
        let signal = received.signal;
        if signal == Signal::CHILD {
            return self.reap();
        }
        if received.is_fatal() && !self.fatal.contains(&signal) {
            self.fatal.push(signal);
        }
        if let Some(reporter) = self.reporter.as_ref().filter(|_| SHUTDOWN.contains(&signal)) {
            reporter.stopping();
        }
        if signal == Signal::TERM && self.options.limits_shutdown() {
            self.deadline.get_or_insert(Instant::now() + self.options.patience());
        }
        if let Some(stop_signal) = self.stop_signal.filter(|_| signal == Signal::TERM) {
            self.tree.ask_command(stop_signal);
        } else if !self.has_reached_command(received) {
            if FOR_ALL.contains(&signal) {
                self.tree.signal_all(signal);
            } else {
                self.tree.signal_command(signal);
            }
        }
        if received.suspends() && self.status.is_some() {
            act_on(signal);
        } else if received.suspends() || signal == Signal::CONT {
            self.suspension = received.suspends().then_some(signal);
        }
    }

    /// Whether the terminal has sent the signal to the whole process group, including the command.
    fn has_reached_command(&self, received: ReceivedSignal) -> bool {
        let is_for_group = match received.signal {
            Signal::INT | Signal::QUIT | Signal::WINCH => true,
            // When a terminal is closed, only the leader of its session is notified.
            Signal::HUP | Signal::CONT => getsid(None) != Ok(getpid()),
            _ => received.suspends(),
        };
        received.is_from_kernel && is_for_group && self.tree.shares_group()
    }

    fn reap(&mut self) {
        let Some(status) = self.tree.reap() else { return };
        let Some(stopped_by) = status.stopping_signal() else {
            self.status = Some(status);
            return;
        };
        // A program that reads Ctrl-Z as a key suspends only itself, but the shell waits for the supervisor.
        let by_itself = Signal::from_named_raw(stopped_by).filter(|signal| *signal != Signal::STOP);
        if let Some(signal) = self.suspension.take().or(by_itself.filter(|_| self.terminal.is_some())) {
            act_on(signal);
        }
    }

    fn take_terminal_back(&self) {
        if let Some(terminal) = &self.terminal {
            terminal.take_back(self.status.is_some_and(WaitStatus::signaled));
        }
    }

    fn note_kill(&self) {
        let seconds = self.options.patience().as_secs();
        note(&format!("killing the processes of the command that did not exit within {seconds} s"));
    }
}

fn code(status: WaitStatus) -> u8 {
    let code = status.exit_status().or_else(|| status.terminating_signal().map(|signal| 128 + signal));
    code.and_then(|code| u8::try_from(code).ok()).unwrap_or(exit::FAILED)
}
